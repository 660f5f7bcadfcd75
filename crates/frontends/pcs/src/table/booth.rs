//! The commands of `pcs booth`.

use commands::Effect::{ActsOnCluster, ChangesCib, ChangesHost, ReadsHost};

use super::{ANY, Command, Group, command, done, first, help, printed};
use crate::booth;

pub const GROUP: Group = Group {
    name: "booth",
    summary: "Booth, the ticket manager for multi-site clusters.",
    syntax: "<command>",
    about: "Booth, the ticket manager for multi-site clusters",
    heading: "Commands",
    commands: COMMANDS,
    examples: &[],
};

const COMMANDS: &[Command] = &[
    command("setup", 0..=ANY, ChangesHost, |pcs, args| done(booth::setup(pcs.options, args)))
        .with_options("--force --booth-conf --booth-key --name")
        .on_file_with("--booth-conf")
        .with_help(&[help(
            "setup sites <address> <address> [<address>...] [arbitrators <address> ...] [--force]",
            "Creates a Booth configuration.",
            "pcs booth setup sites 192.0.2.10 198.51.100.10 arbitrators 203.0.113.10",
        )]),
    command("destroy", 0..=0, ChangesHost, |pcs, _| done(pcs.destroy_booth()))
        .with_options("--name")
        .with_help(&[help("destroy", "Removes the Booth configuration.", "pcs booth destroy")]),
    command("ticket add", 1..=ANY, ChangesHost, |pcs, args| {
        done(booth::add_ticket(pcs.options, &args[0], &args[1..]))
    })
    .with_options("--force --booth-conf --booth-key --name")
    .on_file_with("--booth-conf")
    .with_help(&[help(
        "ticket add <ticket> [<name>=<value> ...]",
        "Adds a ticket.",
        "pcs booth ticket add web",
    )]),
    command("ticket delete|remove", 1..=1, ChangesHost, |pcs, args| {
        done(booth::remove_ticket(pcs.options, &args[0]))
    })
    .with_options("--booth-conf --booth-key --name")
    .on_file_with("--booth-conf")
    .with_help(&[
        help("ticket delete <ticket>", "Removes a ticket.", "pcs booth ticket delete web"),
        help("ticket remove <ticket>", "The same as 'ticket delete'.", "pcs booth ticket remove web"),
    ]),
    command("config", 0..=1, ReadsHost, |pcs, args| printed(&booth::config(pcs.options, first(args))?))
        .with_options("--name")
        .with_help(&[help("config [<node>]", "Shows the configuration.", "pcs booth config")]),
    command("create ip", 1..=1, ChangesCib, |pcs, args| pcs.create_booth(&args[0]))
        .with_options("-f --force --name")
        .with_help(&[help(
            "create ip <address>",
            "Adds Booth to the cluster as a resource.",
            "pcs booth create ip 192.0.2.10",
        )]),
    command("delete|remove", 0..=0, ChangesCib, |pcs, _| pcs.remove_booth())
        .with_options("-f --force --no-stop --future --name")
        .with_help(&[
            help("delete", "Removes Booth from the cluster.", "pcs booth delete"),
            help("remove", "The same as 'delete'.", "pcs booth remove"),
        ]),
    command("restart", 0..=0, ActsOnCluster, |pcs, _| pcs.restart_booth())
        .with_options("--name")
        .with_help(&[help("restart", "Restarts Booth.", "pcs booth restart")]),
    command("ticket grant", 1..=2, ChangesHost, |pcs, args| {
        done(pcs.hand_ticket("grant", &args[0], first(&args[1..])))
    })
    .with_options("--name")
    .with_help(&[help(
        "ticket grant <ticket> [<site address>]",
        "Grants a ticket to a site.",
        "pcs booth ticket grant web",
    )]),
    command("ticket revoke", 1..=2, ChangesHost, |pcs, args| {
        done(pcs.hand_ticket("revoke", &args[0], first(&args[1..])))
    })
    .with_options("--name")
    .with_help(&[help(
        "ticket revoke <ticket> [<site address>]",
        "Revokes a ticket.",
        "pcs booth ticket revoke web",
    )]),
    command("ticket standby", 1..=1, ActsOnCluster, |pcs, args| done(pcs.set_ticket_standby(&args[0], true)))
        .with_help(&[help(
            "ticket standby <ticket>",
            "Stops or demotes the ticket's resources at this site, without their loss policy.",
            "pcs booth ticket standby web",
        )]),
    command("ticket unstandby", 1..=1, ActsOnCluster, |pcs, args| {
        done(pcs.set_ticket_standby(&args[0], false))
    })
    .with_help(&[help(
        "ticket unstandby <ticket>",
        "Ends a ticket's standby at this site.",
        "pcs booth ticket unstandby web",
    )]),
    command("ticket cleanup", 0..=1, ActsOnCluster, |pcs, args| done(pcs.clean_up_tickets(first(args))))
        .with_options("--name")
        .with_help(&[help(
            "ticket cleanup [<ticket>]",
            "Removes a ticket from this site's CIB, or all that Booth's configuration no longer has.",
            "pcs booth ticket cleanup web",
        )]),
    command("status", 0..=0, ReadsHost, |pcs, _| printed(&booth::status(pcs.options)?))
        .with_options("--name")
        .with_help(&[help("status", "State of Booth on this host.", "pcs booth status")]),
    command("pull", 1..=1, ChangesHost, |pcs, args| {
        done(booth::hosts::pull(&args[0], &booth::name(pcs.options)?))
    })
    .with_options("--name")
    .with_help(&[help(
        "pull <node>",
        "Fetches the configuration from another host.",
        "pcs booth pull node1",
    )]),
    command("sync", 0..=0, ChangesHost, |pcs, _| {
        done(booth::hosts::sync(pcs.options, &booth::name(pcs.options)?))
    })
    .with_options("--name --skip-offline --request-timeout")
    .with_help(&[help(
        "sync [--skip-offline]",
        "Copies the configuration to all hosts.",
        "pcs booth sync",
    )]),
    command("enable", 0..=0, ChangesHost, |pcs, _| done(booth::control("enable", pcs.options)))
        .with_options("--name")
        .with_help(&[help("enable", "Starts the arbitrator when the host boots.", "pcs booth enable")]),
    command("disable", 0..=0, ChangesHost, |pcs, _| done(booth::control("disable", pcs.options)))
        .with_options("--name")
        .with_help(&[help("disable", "Disables starting it at boot.", "pcs booth disable")]),
    command("start", 0..=0, ChangesHost, |pcs, _| done(booth::control("start", pcs.options)))
        .with_options("--name")
        .with_help(&[help("start", "Starts the arbitrator.", "pcs booth start")]),
    command("stop", 0..=0, ChangesHost, |pcs, _| done(booth::control("stop", pcs.options)))
        .with_options("--name")
        .with_help(&[help("stop", "Stops it.", "pcs booth stop")]),
];
