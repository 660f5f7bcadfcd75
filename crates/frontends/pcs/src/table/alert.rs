//! The commands of `pcs alert`.

use commands::Effect::{ChangesCib, Reads};

use super::{ANY, Command, Group, command, help, lenient};
use crate::handlers::renamed;
use crate::recreate::Part;
use crate::{alert, listing, machine, print_lines};

pub const GROUP: Group = Group {
    name: "alert",
    summary: "Alert agents, which run on cluster events.",
    syntax: "<command>",
    about: "Alert agents, which run on cluster events",
    heading: "Commands",
    commands: COMMANDS,
    examples: &[],
};

const COMMANDS: &[Command] = &[
    command("[config]", 0..=0, Reads, |pcs, _| pcs.list(Part::Alerts, |cib| Ok(listing::alerts(cib))))
        .with_options("-f --output-format")
        .with_help(&[help(
            "[config] [--output-format text|cmd|json]",
            "Alerts with their recipients.",
            "pcs alert",
        )]),
    command("create", 1..=ANY, ChangesCib, |pcs, args| pcs.change(|cib| alert::create(cib, args)))
        .with_options("-f --force --wait")
        .with_help(&[help(
            "create path=<path> [id=<alert id>] [description=<description>] [options \
             [<option>=<value>]...] [meta [<meta option>=<value>]...]",
            "Creates an alert, whose agent runs on each event.",
            "pcs alert create id=mail path=/var/lib/pacemaker/alert_smtp.sh",
        )]),
    command("update", 1..=ANY, ChangesCib, |pcs, args| pcs.change(|cib| alert::update(cib, args)))
        .with_options("-f --force --wait")
        .with_help(&[help(
            "update <alert id> [path=<path>] [description=<description>] [options \
             [<option>=<value>]...] [meta [<meta option>=<value>]...]",
            "Changes an alert.",
            "pcs alert update mail meta timeout=30s",
        )]),
    command("delete|remove", 1..=ANY, ChangesCib, |pcs, args| pcs.change(|cib| alert::delete(cib, args)))
        .with_options("-f --force --wait")
        .with_help(&[
            help("delete <alert id> ...", "Removes alerts.", "pcs alert delete mail"),
            help("remove <alert id> ...", "The same as 'delete'.", "pcs alert remove mail"),
        ]),
    command("recipient add", 2..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| alert::recipient_add(cib, args, pcs.options.force))
    })
    .with_options("-f --force --wait")
    .with_help(&[help(
        "recipient add <alert id> value=<recipient value> [id=<recipient id>] \
         [description=<description>] [options [<option>=<value>]...] [meta [<meta \
         option>=<value>]...]",
        "Adds a recipient to an alert.",
        "pcs alert recipient add mail value=root@example.org",
    )]),
    command("recipient update", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| alert::recipient_update(cib, args, pcs.options.force))
    })
    .with_options("-f --force --wait")
    .with_help(&[help(
        "recipient update <recipient id> [value=<recipient value>] [description=<description>] \
         [options [<option>=<value>]...] [meta [<meta option>=<value>]...]",
        "Changes a recipient.",
        "pcs alert recipient update mail-recipient value=ops@example.org",
    )]),
    command("recipient delete|remove", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| alert::recipient_delete(cib, args))
    })
    .with_options("-f --force --wait")
    .with_help(&[
        help(
            "recipient delete <recipient id> ...",
            "Removes recipients.",
            "pcs alert recipient delete mail-recipient",
        ),
        help(
            "recipient remove <recipient id> ...",
            "The same as 'recipient delete'.",
            "pcs alert recipient remove mail-recipient",
        ),
    ]),
    lenient("get_all_alerts", 0..=0, Reads, |pcs, _| machine::alerts(&pcs.configuration()?))
        .with_options("-f --output-format"),
    lenient("show", 0..=0, Reads, |pcs, _| {
        renamed("alert config", || print_lines(&listing::alerts(&pcs.configuration()?)))
    })
    .with_options("-f --output-format"),
];
