//! The nodes of a demonstration have no hosts of their own. What would change the real host instead, which may be a node of
//! a real cluster, is refused in a terminal that is pointed at one.

use crate::place::Place;

/// Commands by their first words that change a host's files or services.
const OF_HOSTS: [(&str, &[&str]); 3] = [
    (
        "pcs",
        &[
            "booth destroy",
            "booth disable",
            "booth enable",
            "booth pull",
            "booth setup",
            "booth start",
            "booth stop",
            "booth sync",
            "booth ticket",
            "cluster auth",
            "cluster authkey",
            "cluster config update",
            "cluster config uuid",
            "cluster destroy",
            "cluster disable",
            "cluster enable",
            "cluster kill",
            "cluster link",
            "cluster node add",
            "cluster node add-outside",
            "cluster node delete",
            "cluster node remove",
            "cluster node rename-corosync",
            "cluster reload",
            "cluster rename",
            "cluster setup",
            "cluster sync",
            "cluster uidgid",
            "config restore",
            "dr",
            "host",
            "pcsd",
            "qdevice",
            "quorum device",
            "quorum expected-votes",
            "quorum unblock",
            "quorum update",
            "stonith sbd device",
            "stonith sbd disable",
            "stonith sbd enable",
            "stonith sbd watchdog test",
        ],
    ),
    (
        "crm",
        &[
            "cluster copy",
            "cluster disable",
            "cluster enable",
            "cluster init",
            "cluster join",
            "cluster remove",
            "cluster rename",
            "cluster restart",
            "cluster run",
            "cluster start",
            "cluster stop",
            "corosync edit",
            "corosync link",
            "corosync pull",
            "corosync push",
            "corosync reload",
            "corosync set",
        ],
    ),
    ("systole", &["cluster", "fence setup", "host", "restore"]),
];

/// Why the command is not carried out here, if so. `words`: those that are no options.
pub fn refusal(name: &str, words: &[String]) -> Option<String> {
    let command = of_hosts(name, words)?;
    Place::shown()?;
    Some(format!(
        "'{name} {command}' would act on this real host, and this terminal is pointed at the demonstration: nothing was \
         done. 'systole demo --help' has what can be done to its nodes; for the real host, use another terminal"
    ))
}

fn of_hosts(name: &str, words: &[String]) -> Option<&'static str> {
    let (_, commands) = OF_HOSTS.iter().find(|(known, _)| *known == name)?;
    let begins = |command: &&str| {
        command.split(' ').enumerate().all(|(at, it)| words.get(at).is_some_and(|word| word == it))
    };
    commands.iter().copied().find(begins)
}
