//! Whether Corosync has loaded its file. A node that refuses a reload says so only in its own log (rule 6.4.3).

use std::io;
use std::time::Duration;

use change::corosync::Section;

use crate::wire::WARNING;
use crate::{Places, program};

/// The reload travels through the membership, and may arrive after the question.
const ATTEMPTS: usize = 20;

/// A warning if it has not.
pub fn check(places: &Places) -> io::Result<Option<String>> {
    let conf = places.read_corosync_conf()?;
    let mut keys = Vec::new();
    for _ in 0..ATTEMPTS {
        keys = differing(&conf, &program::output(&["corosync-cmapctl", "totem.", "nodelist."])?);
        if keys.is_empty() {
            return Ok(None);
        }
        std::thread::sleep(Duration::from_millis(100));
    }
    Ok(Some(format!(
        "{WARNING}Corosync has not loaded {}: 'journalctl -u corosync' there says why",
        keys.join(", ")
    )))
}

/// `loaded` has lines of `KEY (TYPE) = VALUE`.
fn differing(conf: &Section, loaded: &str) -> Vec<String> {
    let nodes = conf.section("nodelist").into_iter().flat_map(Section::sections).enumerate();
    let sections = nodes.map(|(at, node)| (format!("nodelist.node.{at}"), node));
    let sections = sections.chain(conf.section("totem").map(|totem| ("totem".to_owned(), totem)));
    let wanted = sections.flat_map(|(path, section)| {
        section.settings().map(move |(name, value)| (format!("{path}.{name}"), value))
    });
    let value_of = |key: &str| {
        loaded.lines().find_map(|line| Some(line.strip_prefix(key)?.strip_prefix(" (")?.split_once(" = ")?.1))
    };
    wanted.filter(|(key, value)| value_of(key) != Some(value)).map(|(key, _)| key).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rule_6_4_3_settings_that_were_not_loaded_are_named() {
        let conf = change::corosync::parse(
            "totem {\ntoken: 5000\n}\nnodelist {\nnode {\nname: a\nring1_addr: x\n}\n}",
        )
        .unwrap();
        let loaded =
            "totem.token_warning (u32) = 5000\ntotem.token (u32) = 3000\nnodelist.node.0.name (str) = a\n";
        assert_eq!(differing(&conf, loaded), ["nodelist.node.0.ring1_addr", "totem.token"]);
    }
}
