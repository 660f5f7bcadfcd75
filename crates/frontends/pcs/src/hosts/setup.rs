//! `pcs cluster setup` in the forms of 0.9 and of today (rules 5d.8.2 and 6.3).

use std::path::Path;
use std::process::ExitCode;

use change::Pair;
use change::corosync::{Crypto, Setup, Transport};
use host::cluster::default_addresses;
use host::cluster::setup::After;

use crate::given::repeated;
use crate::hosts::corosync_conf;
use crate::wording::Told;
use crate::words::{Failure, Options, Result, keyword_groups, pairs_as_given, sections};

/// Below the cluster, and below its transport.
const KEYWORDS: [&str; 3] = ["transport", "totem", "quorum"];
const OF_TRANSPORT: [&str; 3] = ["link", "compression", "crypto"];

/// Options of the old form, and where they are written today.
const OLD_TOTEM: [&str; 7] =
    ["token", "token_coefficient", "join", "consensus", "miss_count_const", "fail_recv_const", "netmtu"];
const OLD_QUORUM: [&str; 4] =
    ["wait_for_all", "auto_tie_breaker", "last_man_standing", "last_man_standing_window"];

/// Seconds to wait for nodes where `--wait` names none.
const PATIENCE: u64 = 15 * 60;

pub fn run(options: &Options, words: &[String]) -> Result<ExitCode> {
    let mut setup = match options.value("name") {
        Some(name) => old_form(options, name, words)?,
        None => read(words)?,
    };
    let for_hosts = ["--enable", "--no-keys-sync", "--start"].iter().any(|flag| options.flag(flag));
    if options.corosync_conf.is_some() && (for_hosts || options.wait.is_some()) {
        return Err(
            "Cannot specify any of '--enable', '--no-keys-sync', '--start', '--wait' when '--corosync_conf' is specified"
                .into(),
        );
    }
    if !options.flag("--no-cluster-uuid") {
        setup.uuid = Some(String::new());
    }
    // for a file alone no host is asked
    let fleet = options.corosync_conf.is_none().then(super::fleet).transpose()?;
    let hosts: Vec<String> = setup.members.iter().map(|(name, _)| name.clone()).collect();
    let mut defaults = fleet.map(|fleet| default_addresses(&fleet, &hosts)).unwrap_or_default();
    for (name, addresses) in setup.members.iter_mut().filter(|(_, addresses)| addresses.is_empty()) {
        // a host that is not known is told of below, together with all others
        let address =
            defaults.remove(name).or_else(|| super::known_address(name)).unwrap_or_else(|| name.clone());
        eprintln!("No addresses specified for host '{name}', using '{address}'");
        addresses.push(address);
    }
    let told = corosync_conf::setup::check(&setup, options.force, &corosync_conf::setup::resolves)?;
    crate::print_told(&told);
    if let Some(path) = &options.corosync_conf {
        return write(options, setup, Path::new(path));
    }
    if super::carry_out(options, |command| command.setup(setup, &after(options)))? {
        eprintln!("Cluster has been successfully set up.");
    }
    Ok(ExitCode::SUCCESS)
}

/// What is done when the nodes are set up.
pub fn after(options: &Options) -> After {
    After {
        enable: options.flag("--enable"),
        start: options.flag("--start"),
        wait: options.wait.filter(|_| options.flag("--start")).map(|limit| limit.unwrap_or(PATIENCE)),
        keep_keys: options.flag("--no-keys-sync"),
    }
}

fn read(words: &[String]) -> Result<Setup> {
    let (head, groups) = keyword_groups(words, &KEYWORDS)?;
    let Some((name, hosts)) = head.split_first().filter(|(_, hosts)| !hosts.is_empty()) else {
        return Err(Failure::words());
    };
    let mut setup = Setup { name: name.clone(), members: members(hosts)?, ..Setup::default() };
    let of = |keyword: &str| groups.get(keyword).copied().unwrap_or_default();
    (setup.totem, setup.quorum) = (pairs_as_given(of("totem"))?, pairs_as_given(of("quorum"))?);
    let Some(transport) = groups.get("transport") else { return Ok(setup) };
    let (kind, rest) = transport
        .split_first()
        .filter(|(kind, _)| !kind.contains('='))
        .ok_or("Transport type not defined")?;
    let (own, parts) = sections(rest, &OF_TRANSPORT);
    setup.transport = self::transport(kind)?;
    setup.transport_options = pairs_as_given(own)?;
    for (keyword, words) in parts {
        let options = pairs_as_given(words)?;
        match keyword {
            "link" => setup.links.push(options),
            "compression" => setup.compression = options,
            _ => setup.crypto = Crypto::Given(options),
        }
    }
    Ok(setup)
}

/// `N [addr=A]… …`.
fn members(words: &[String]) -> Result<Vec<(String, Vec<String>)>> {
    let mut members: Vec<(String, Vec<String>)> = Vec::new();
    for word in words {
        match (word.split_once('='), members.last_mut()) {
            (None, _) => members.push((word.clone(), Vec::new())),
            (Some(("addr", address)), Some((_, addresses))) => addresses.push(address.to_owned()),
            (Some((option, _)), Some((name, _))) => {
                return Err(format!("Unknown options '{option}' for node '{name}'").into());
            }
            (Some(_), None) => return Err(Failure::words()),
        }
    }
    let names: Vec<&str> = members.iter().map(|(name, _)| name.as_str()).collect();
    match repeated(&names).first() {
        Some(name) => Err(format!("Node name '{name}' defined multiple times").into()),
        None => Ok(members),
    }
}

fn transport(word: &str) -> Result<Transport> {
    Transport::parse(word).ok_or_else(|| {
        Told::default().refuse(format!("'{word}' is not a valid transport value, use 'knet', 'udp', 'udpu'"))
    })
}

/// The form of 0.9. It makes the file of today: encrypted, with names, on knet unless another transport is asked for.
fn old_form(options: &Options, name: &str, words: &[String]) -> Result<Setup> {
    if words.is_empty() {
        return Err(Failure::words());
    }
    let mut setup = Setup { name: name.to_owned(), ..Setup::default() };
    for word in words {
        let mut addresses = word.split(',').map(str::to_owned);
        let node = addresses.next().unwrap_or_default();
        let others: Vec<String> = addresses.collect();
        // the name was the first address then
        let addresses = if others.is_empty() { others } else { [vec![node.clone()], others].concat() };
        setup.members.push((node, addresses));
    }
    if let Some(word) = options.value("transport") {
        setup.transport = transport(word)?;
    }
    let given = |names: &[&str]| -> Vec<Pair> {
        let value = |name: &&str| Some(((*name).to_owned(), options.value(name)?.to_owned()));
        names.iter().filter_map(value).collect()
    };
    (setup.totem, setup.quorum) = (given(&OLD_TOTEM), given(&OLD_QUORUM));
    old_rings(options, &mut setup);
    Ok(setup)
}

/// The rings of Corosync 2 are links now (rule 6.3.5).
fn old_rings(options: &Options, setup: &mut Setup) {
    let is_knet = setup.transport == Transport::Knet;
    let mapped = |old: &str, new: &str, applies: bool| {
        let value = options.value(old)?;
        match applies {
            true => eprintln!("Warning: '--{old}' is now '{new}={value}'"),
            false => eprintln!("Warning: '--{old}' is ignored: this transport does not use it"),
        }
        applies.then(|| (new.to_owned(), value.to_owned()))
    };
    setup.transport_options.extend(mapped("rrpmode", "link_mode", is_knet));
    for ring in 0..2 {
        let names = [
            ("addr", "bindnetaddr", !is_knet),
            ("mcast", "mcastaddr", !is_knet),
            ("mcastport", "mcastport", true),
        ];
        let link: Vec<Pair> = names
            .iter()
            .filter_map(|(old, new, applies)| mapped(&format!("{old}{ring}"), new, *applies))
            .collect();
        if !link.is_empty() {
            setup.links.resize(ring, Vec::new());
            setup.links.push(link);
        }
    }
}

/// `--corosync_conf FILE`: only the file.
fn write(options: &Options, mut setup: Setup, path: &Path) -> Result<ExitCode> {
    if path.exists() && !options.flag("--overwrite") {
        let text = "already exists, use --overwrite to overwrite existing file(s)";
        return Err(format!("Corosync configuration file '{}' {text}", path.display()).into());
    }
    if setup.uuid.is_some() {
        setup.uuid = Some(corosync_conf::uuid()?);
    }
    setup.log_directory = host::Places::system().corosync_log().to_owned();
    corosync_conf::write(options, path, &setup.configuration())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::words::split;

    fn setup(line: &str) -> Result<Setup> {
        let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
        let (options, words) = split(&words)?;
        match options.value("name") {
            Some(name) => old_form(&options, name, &words),
            None => read(&words),
        }
    }

    #[test]
    fn both_forms_are_read() {
        let new = setup("my_cluster node1 addr=10.0.0.1 addr=10.0.1.1 node2 transport knet link_mode=active link linknumber=1 totem token=5000").unwrap();
        assert_eq!(new.members[0], ("node1".to_owned(), vec!["10.0.0.1".to_owned(), "10.0.1.1".to_owned()]));
        assert_eq!((new.members[1].1.len(), new.links.len(), new.totem.len()), (0, 1, 1));
        let old =
            setup("--start --name my_cluster node1 node2,10.0.1.2 --token 9000 --wait_for_all=1").unwrap();
        assert_eq!((old.name.as_str(), old.members.len()), ("my_cluster", 2));
        assert_eq!(old.members[1].1, ["node2", "10.0.1.2"]);
        let rings = setup("--name c a,b --rrpmode passive --addr0 10.0.0.0 --mcastport1 5409").unwrap();
        assert_eq!(rings.links, [vec![], vec![("mcastport".to_owned(), "5409".to_owned())]]);
        assert_eq!((old.totem[0].1.as_str(), old.quorum[0].1.as_str()), ("9000", "1"));
    }

    #[test]
    fn half_a_command_gets_the_usage() {
        for line in ["my_cluster", "--name c", "--name=c"] {
            assert_eq!(setup(line).unwrap_err(), Failure::words(), "{line}");
        }
        assert_eq!(setup("c n1 ip=1").unwrap_err().message, "Unknown options 'ip' for node 'n1'");
        assert!(setup("c n1 transport tcp").unwrap_err().text("").contains("'udpu'"));
    }
}
