//! Tickets, as this cluster has them (rule 5e.8).

use commands::Effect::{ActsOnCluster, Reads};

use super::{Command, command};
use crate::own;
use crate::shell::{Done, Given, Shell, Trouble};

pub const TICKET: &[Command] = &[
    command("grant", ActsOnCluster, &[], "TICKET", 1, "grant a ticket", grant),
    command("revoke", ActsOnCluster, &[], "TICKET", 1, "revoke a ticket", revoke),
    command("standby", ActsOnCluster, &[], "TICKET", 1, "put a ticket in standby", standby),
    command("activate", ActsOnCluster, &[], "TICKET", 1, "take a ticket out of standby", activate),
    command("show", Reads, &[], "TICKET", 1, "whether it is granted", show),
    command("time", Reads, &[], "TICKET", 1, "when it was granted last", time),
    command("delete", ActsOnCluster, &[], "TICKET", 1, "delete a ticket", delete),
];

fn grant(shell: &mut Shell, given: &Given<'_>) -> Done {
    change(shell, given, "--grant")
}

fn revoke(shell: &mut Shell, given: &Given<'_>) -> Done {
    change(shell, given, "--revoke")
}

fn standby(shell: &mut Shell, given: &Given<'_>) -> Done {
    change(shell, given, "--standby")
}

fn activate(shell: &mut Shell, given: &Given<'_>) -> Done {
    change(shell, given, "--activate")
}

fn delete(shell: &mut Shell, given: &Given<'_>) -> Done {
    change(shell, given, "--cleanup")
}

/// What may make two sites run the same takes a `--force` of its own.
fn change(shell: &Shell, given: &Given<'_>, option: &str) -> Done {
    let mut words = vec!["--ticket", given.words[0].text.as_str(), option];
    words.extend(shell.settings.force().then_some("--force"));
    match own::run("crm_ticket", &words) {
        0 => Ok(()),
        _ => Err(Trouble::told()),
    }
}

/// An attribute of the ticket, if it has one.
fn value(ticket: &str, name: &str) -> Option<String> {
    let ended = own::ask("crm_ticket", &["--ticket", ticket, "--get-attr", name, "--quiet"]);
    Some(ended.stdout.trim().to_owned()).filter(|value| ended.code == 0 && !value.is_empty())
}

fn show(_: &mut Shell, given: &Given<'_>) -> Done {
    let ticket = &given.words[0].text;
    match value(ticket, "granted") {
        Some(granted) => {
            println!("ticket {ticket} is {}", if granted == "true" { "granted" } else { "revoked" });
            Ok(())
        }
        None => Err(Trouble::new(format!("apparently nothing to show for ticket {ticket}"))),
    }
}

fn time(_: &mut Shell, given: &Given<'_>) -> Done {
    let ticket = &given.words[0].text;
    let granted = value(ticket, "last-granted").and_then(|seconds| seconds.parse().ok());
    match granted {
        Some(seconds) => {
            println!("ticket {ticket} last time granted on {}", commands::clock::ctime(seconds));
            Ok(())
        }
        None => Err(Trouble::new(format!("apparently nothing to show for ticket {ticket}"))),
    }
}
