//! Which options a command reads. All others are refused before it runs: none is taken and then not obeyed.

use super::usage;
use super::words::{Failure, Options, Result};

/// Commands by their first words, with the options that they read. The longest entry that fits counts; a command
/// without one of its own has what its group has. A new option has no effect before it stands here.
const COMMANDS: &[(&str, &str)] = &[
    ("acl", "-f"),
    ("acl enable", "-f --force --wait"),
    ("acl disable", "-f --force --wait"),
    ("acl role", "-f --force --wait"),
    ("acl role delete", "-f --force --wait --autodelete"),
    ("acl role remove", "-f --force --wait --autodelete"),
    ("acl role unassign", "-f --force --wait --autodelete"),
    ("acl user", "-f --force --wait"),
    ("acl group", "-f --force --wait"),
    ("acl permission", "-f --force --wait"),
    ("alert", "-f --output-format"),
    ("alert create", "-f --force --wait"),
    ("alert update", "-f --force --wait"),
    ("alert delete", "-f --force --wait"),
    ("alert remove", "-f --force --wait"),
    ("alert recipient", "-f --force --wait"),
    ("booth", "--name"),
    ("booth sync", "--name --skip-offline --request-timeout"),
    ("booth setup", "--force --booth-conf --booth-key --name"),
    ("booth ticket add", "--force --booth-conf --booth-key --name"),
    ("booth ticket delete", "--booth-conf --booth-key --name"),
    ("booth ticket remove", "--booth-conf --booth-key --name"),
    ("booth create", "-f --force --name"),
    ("booth delete", "-f --force --name"),
    ("booth remove", "-f --force --name"),
    ("cluster", "-f"),
    ("cluster auth", "--corosync_conf --username --password --force --yes --request-timeout"),
    ("cluster authkey", "--force --skip-offline --dry-run --request-timeout"),
    ("cluster cib", "-f --config"),
    ("cluster cib-push", "-f --config --wait"),
    ("cluster config", "--corosync_conf --output-format"),
    ("cluster config update", "--corosync_conf --skip-offline --dry-run --request-timeout"),
    ("cluster config uuid", "--corosync_conf --force --skip-offline --dry-run"),
    ("cluster destroy", "--all --force --yes --dry-run --request-timeout"),
    ("cluster disable", "--all --dry-run --request-timeout"),
    ("cluster enable", "--all --dry-run --request-timeout"),
    ("cluster link", "--skip-offline --dry-run --force --request-timeout"),
    (
        "cluster node add",
        "--start --enable --wait --force --skip-offline --no-watchdog-validation --dry-run --request-timeout",
    ),
    ("cluster node remove", "--force --skip-offline --dry-run --request-timeout"),
    ("cluster node delete", "--force --skip-offline --dry-run --request-timeout"),
    (
        "cluster node add-outside",
        "--start --enable --wait --force --skip-offline --no-watchdog-validation --dry-run --request-timeout",
    ),
    ("cluster node clear", "--force"),
    ("cluster node rename-cib", "-f --force"),
    ("cluster node rename-corosync", "--skip-offline --dry-run --request-timeout"),
    ("cluster corosync", "--request-timeout"),
    ("cluster report", "--from --to --force"),
    ("cluster sync", "--dry-run --request-timeout"),
    ("cluster rename", "--skip-offline --dry-run --force --request-timeout"),
    (
        "cluster setup",
        "--name --start --enable --wait --force --dry-run --no-cluster-uuid --no-keys-sync --corosync_conf --overwrite \
         --transport --token --token_coefficient --join --consensus --miss_count_const --fail_recv_const --netmtu \
         --wait_for_all --auto_tie_breaker --last_man_standing --last_man_standing_window --request-timeout \
         --rrpmode --addr0 --addr1 --mcast0 --mcast1 --mcastport0 --mcastport1",
    ),
    ("cluster standby", "-f --force --wait --all"),
    ("cluster start", "--all --wait --dry-run --request-timeout"),
    ("cluster stop", "--all --force --pacemaker --corosync --dry-run --request-timeout"),
    ("cluster unstandby", "-f --force --wait --all"),
    ("cluster verify", "-f --full"),
    ("cluster cib-upgrade", "-f"),
    ("cluster edit", "-f --config"),
    ("cluster node add-guest", "-f --force --wait --corosync_conf --skip-offline --request-timeout"),
    (
        "cluster node add-remote",
        "-f --force --wait --corosync_conf --skip-offline --request-timeout --no-default-ops",
    ),
    ("cluster node delete-guest", "-f --force --wait --corosync_conf --skip-offline --request-timeout"),
    ("cluster node delete-remote", "-f --force --corosync_conf --skip-offline --request-timeout"),
    ("cluster node remove-guest", "-f --force --wait --corosync_conf --skip-offline --request-timeout"),
    ("cluster node remove-remote", "-f --force --corosync_conf --skip-offline --request-timeout"),
    ("config", "-f --corosync_conf --output-format"),
    ("config checkpoint", "-f --force"),
    ("config backup", "--force"),
    ("config restore", "--local --force --dry-run --request-timeout"),
    ("constraint", "-f --force --wait --full --all --output-format"),
    ("dr destroy", "--skip-offline --request-timeout"),
    ("dr set-recovery-site", "--request-timeout"),
    ("dr status", "--full --hide-inactive --request-timeout"),
    ("host auth", "--username --password --force --yes --token --request-timeout"),
    ("node", "-f --force --wait"),
    ("node attribute", "-f --force --wait --name"),
    ("node maintenance", "-f --force --wait --all"),
    ("node standby", "-f --force --wait --all"),
    ("node unmaintenance", "-f --force --wait --all"),
    ("node unstandby", "-f --force --wait --all"),
    ("node utilization", "-f --force --wait --name"),
    ("pcsd", "--request-timeout"),
    ("property", "-f --defaults --all --output-format"),
    ("property defaults", "-f --full"),
    ("property describe", "-f --full --output-format"),
    ("property set", "-f --force --wait"),
    ("property unset", "-f --force --wait"),
    ("qdevice", "--full --force --enable --start"),
    ("quorum", "--corosync_conf"),
    ("quorum update", "--corosync_conf --force --skip-offline --dry-run --request-timeout"),
    ("quorum device", "--corosync_conf --force --skip-offline --dry-run --request-timeout"),
    ("quorum device status", "--full"),
    ("quorum status", ""),
    ("quorum expected-votes", ""),
    ("quorum unblock", "--force --yes"),
    ("resource", "-f --hide-inactive"),
    ("resource ban", "-f --force --wait --promoted --master"),
    ("resource bundle create", "-f --force --wait --disabled"),
    ("resource bundle reset", "-f --force --wait --disabled"),
    ("resource bundle update", "-f --force --wait"),
    ("resource cleanup", "--force --strict --node --operation --interval"),
    ("resource clear", "-f --force --wait --promoted --master --expired"),
    ("resource clone", "-f --force --wait"),
    ("resource config", "-f --output-format"),
    (
        "resource create",
        "-f --force --wait --disabled --no-default-ops --group --before --after --clone --master \
         --agent-validation --future",
    ),
    ("resource debug-demote", "-f --force --full"),
    ("resource debug-monitor", "-f --force --full"),
    ("resource debug-promote", "-f --force --full"),
    ("resource debug-start", "-f --force --full"),
    ("resource debug-stop", "-f --force --full"),
    ("resource defaults", "-f --force --wait --full --all --no-expire-check --output-format"),
    ("resource delete", "-f --force"),
    ("resource describe", "-f --full"),
    ("resource disable", "-f --force --wait --brief --safe --no-strict --simulate"),
    ("resource enable", "-f --force --wait"),
    ("resource failcount", "-f --full"),
    ("resource group add", "-f --force --wait --before --after"),
    ("resource group delete", "-f --force --wait"),
    ("resource group remove", "-f --force --wait"),
    ("resource list", "-f --nodesc"),
    ("resource manage", "-f --force --wait --monitor"),
    ("resource meta", "-f --force --wait"),
    ("resource move", "-f --force --wait --promoted --master --strict --autodelete"),
    ("resource move-with-constraint", "-f --force --wait --promoted --master"),
    ("resource op", "-f --force --wait"),
    ("resource op defaults", "-f --force --wait --full --all --no-expire-check --output-format"),
    ("resource promotable", "-f --force --wait"),
    ("resource refresh", "--force --strict --node"),
    ("resource relations", "-f --full"),
    ("resource remove", "-f --force"),
    ("resource restart", "--force --wait"),
    ("resource safe-disable", "-f --force --wait --brief --no-strict --simulate"),
    ("resource show", "-f --full --groups --hide-inactive --output-format"),
    ("resource status", "-f --hide-inactive"),
    ("resource unclone", "-f --force --wait"),
    ("resource ungroup", "-f --force --wait"),
    ("resource unmanage", "-f --force --wait --monitor"),
    ("resource update", "-f --force --wait --agent-validation"),
    ("resource utilization", "-f --force --wait --name"),
    ("status", "-f --corosync_conf --full --hide-inactive"),
    ("status query", "-f --quiet"),
    ("stonith", "-f --hide-inactive"),
    ("stonith cleanup", "--force --strict --node --operation --interval"),
    ("stonith config", "-f --output-format"),
    ("stonith confirm", "--force --yes"),
    (
        "stonith create",
        "-f --force --wait --disabled --no-default-ops --group --before --after --agent-validation",
    ),
    ("stonith defaults", "-f --force --wait --full --all --no-expire-check --output-format"),
    ("stonith delete", "-f --force"),
    ("stonith describe", "-f --full"),
    ("stonith disable", "-f --force --wait"),
    ("stonith enable", "-f --force --wait"),
    ("stonith failcount", "-f --full"),
    ("stonith fence", "--off"),
    ("stonith level", "-f --output-format"),
    ("stonith level add", "-f --force --wait"),
    ("stonith level clear", "-f --force --wait"),
    ("stonith level delete", "-f --force --wait"),
    ("stonith level remove", "-f --force --wait"),
    ("stonith list", "-f --nodesc"),
    ("stonith meta", "-f --force --wait"),
    ("stonith op", "-f --force --wait"),
    ("stonith op defaults", "-f --force --wait --full --all --no-expire-check --output-format"),
    ("stonith refresh", "--force --strict --node"),
    ("stonith remove", "-f --force"),
    ("stonith sbd", "--force --yes"),
    ("stonith sbd disable", "--force --yes --skip-offline --dry-run --request-timeout"),
    (
        "stonith sbd enable",
        "--force --yes --skip-offline --no-watchdog-validation --dry-run --request-timeout",
    ),
    ("stonith sbd status", "--full --request-timeout"),
    ("stonith show", "-f --full --hide-inactive --output-format"),
    ("stonith status", "-f --hide-inactive"),
    ("stonith update", "-f --force --wait --agent-validation"),
    ("stonith update-scsi-devices", "--skip-offline"),
    ("tag", "-f --force --wait --output-format"),
    ("tag config", "-f --output-format"),
    ("tag update", "-f --force --wait --before --after"),
];

/// Refuses, by name, what a command would not obey.
///
/// # Errors
/// An option is given that the command does not read.
pub fn check(options: &Options, words: &[String]) -> Result<()> {
    // whoever types no command is told how they are written
    if !usage::is_known(words) && read_by(words, 2).is_none() {
        return Ok(());
    }
    let read = read_by(words, 1).unwrap_or("");
    // text is what every command prints
    let is_obeyed = |name: &str| {
        name == "--debug" || name == "--output-format" && options.output_format.as_deref() == Some("text")
    };
    let others: Vec<String> = (options.given().into_iter())
        .filter(|name| !is_obeyed(name) && !read.split(' ').any(|known| known == name))
        .map(|name| format!("'{name}'"))
        .collect();
    match others.as_slice() {
        [] => Ok(()),
        // half a command is no command with a wrong option
        _ if usage::is_known(words) && !usage::is_complete(words) => Err(Failure::words()),
        [one] => Err(format!("Specified option {one} is not supported in this command").into()),
        several => {
            Err(format!("Specified options {} are not supported in this command", several.join(", ")).into())
        }
    }
}

/// The options of the longest entry that fits, if it has at least so many words.
pub fn read_by(words: &[String], least: usize) -> Option<&'static str> {
    let fits = |entry: &str| {
        entry.split(' ').enumerate().all(|(at, word)| words.get(at).is_some_and(|it| it == word))
    };
    let fitting = COMMANDS.iter().filter(|(entry, _)| fits(entry));
    let count = |entry: &str| entry.split(' ').count();
    let longest = fitting.max_by_key(|(entry, _)| count(entry)).filter(|(entry, _)| count(entry) >= least);
    longest.map(|(_, options)| *options)
}

#[cfg(test)]
mod tests {
    use super::super::words::split;
    use super::*;

    fn refused(line: &str) -> Option<String> {
        let words: Vec<String> = line.split_whitespace().map(str::to_owned).collect();
        let (options, words) = split(&words).expect("options that pcs knows");
        check(&options, &words).err().map(|failure| failure.message)
    }

    #[test]
    fn only_what_is_read_is_taken() {
        assert_eq!(refused("resource disable a --simulate"), None);
        assert_eq!(
            refused("resource delete a --simulate --force --safe").as_deref(),
            Some("Specified options '--simulate', '--safe' are not supported in this command")
        );
        assert_eq!(
            refused("config --full").as_deref(),
            Some("Specified option '--full' is not supported in this command")
        );
        assert_eq!(refused("resource op defaults --full"), None);
    }

    #[test]
    fn only_disabling_can_be_tried() {
        for option in ["--simulate", "--safe"] {
            let taking = COMMANDS.iter().filter(|(_, options)| options.split(' ').any(|it| it == option));
            assert!(taking.into_iter().all(|(entry, _)| entry.ends_with("disable")), "{option}");
        }
    }

    #[test]
    fn every_declared_option_is_known_to_the_parser() {
        for (entry, options) in COMMANDS {
            for option in options.split(' ').filter(|option| !option.is_empty()) {
                let words = [option.to_owned(), "text".to_owned()];
                assert!(split(&words).is_ok(), "{entry}: {option}");
            }
        }
    }
}
