//! Timeouts and votes from `corosync.conf`.

use std::path::Path;

use change::corosync::Section;
use commands::corosync_conf::{Fitted, fit};
use commands::{Problem, exit};

/// Corosync's defaults, in milliseconds.
const TOKEN: u64 = 3000;
const TOKEN_OF_COROSYNC_2: &str = "1000";
const TOKEN_COEFFICIENT: u64 = 650;

/// Larger values count as this.
const LONGEST_TIMEOUT: u64 = 600_000;

/// The given file, or else the report's, or else this host's if it is of the same cluster.
pub fn read(
    file: Option<&Path>,
    known: &super::Known,
    cib: &xml::Document,
) -> Result<Option<Fitted>, Problem> {
    let Some(path) = file else {
        let own = || {
            let fitted = fit(host::Places::system().read_corosync_conf().ok()?, cib).ok()?;
            // a saved CIB with more nodes may be a plan to add them
            (known.is_live || fitted.leftovers.is_empty())
                .then(|| Fitted { conf: with_installed_token(fitted.conf), ..fitted })
        };
        return Ok(known.corosync.as_ref().and_then(|it| fit(it.clone(), cib).ok()).or_else(own));
    };
    let invalid = |why: String| Problem::new(exit::DATA, format!("{}: {why}", path.display()));
    let conf = change::corosync::parse(&super::read(file)?).map_err(invalid)?;
    check_timeouts(&conf).map_err(invalid)?;
    fit(conf, cib).map(Some).map_err(|node| {
        invalid(format!("its nodelist has no node {node}: use the file of the CIB's cluster"))
    })
}

/// Corosync does not start with a unit or a comment after one of them.
fn check_timeouts(conf: &Section) -> Result<(), String> {
    for name in ["token", "token_coefficient", "consensus"] {
        let value = conf.section("totem").and_then(|it| it.get(name));
        if let Some(value) = value.filter(|it| it.parse::<u64>().is_err()) {
            return Err(format!(
                "totem.{name} is '{value}': write milliseconds, without a unit or a comment"
            ));
        }
    }
    Ok(())
}

fn with_installed_token(mut conf: Section) -> Section {
    if conf.values("totem.token").is_empty() && host::facts::corosync_major() == Some(2) {
        conf.section_mut("totem").set("token", TOKEN_OF_COROSYNC_2);
    }
    conf
}

/// The token, and the time until there is a membership without a lost host (`docs/install/corosync.md`), in milliseconds.
pub fn timeouts(conf: Option<&Section>, nodes: usize, given_token: Option<u64>) -> (u64, u64) {
    let totem = |name| Some(number(conf?.section("totem")?, name)?.min(LONGEST_TIMEOUT));
    let token = given_token.or(totem("token")).unwrap_or(TOKEN);
    let in_force =
        token + nodes.saturating_sub(2) as u64 * totem("token_coefficient").unwrap_or(TOKEN_COEFFICIENT);
    (token, in_force + totem("consensus").filter(|_| given_token.is_none()).unwrap_or(in_force * 6 / 5))
}

fn number(section: &Section, name: &str) -> Option<u64> {
    section.get(name)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn conf(rest: &str) -> Section {
        let nodes = "nodelist {;node {;name: a;nodeid: 7;};node {;name: b;nodeid: 3;quorum_votes: 2;};};";
        change::corosync::parse(&format!("{nodes}{rest};").replace(';', "\n")).unwrap()
    }

    #[test]
    fn a_timeout_that_corosync_refuses_is_an_error() {
        for line in ["token: 10s", "token: 5000 # slow", "consensus: 6,000", "token_coefficient: -1"] {
            assert!(check_timeouts(&conf(&format!("totem {{;{line};}}"))).is_err(), "{line}");
        }
        assert_eq!(check_timeouts(&conf("totem {;token: 5000;}")), Ok(()));
    }

    #[test]
    fn a_configured_consensus_counts() {
        let conf = conf("totem {;token: 5000;consensus: 30000;}");
        assert_eq!(timeouts(Some(&conf), 3, None), (5000, 35_650));
        assert_eq!(timeouts(Some(&conf), 2, Some(1000)), (1000, 2200));
        assert_eq!(timeouts(None, 2, None), (3000, 6600));
    }
}
