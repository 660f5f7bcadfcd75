//! The commands of `pcs dr`.

use commands::Effect::{ChangesHost, ReadsHost};

use super::{Command, Group, command, done, help};
use crate::hosts::recovery;

pub const GROUP: Group = Group {
    name: "dr",
    summary: "Disaster recovery sites.",
    syntax: "<command>",
    about: "Disaster recovery sites",
    heading: "Commands",
    commands: COMMANDS,
    examples: &[],
};

const COMMANDS: &[Command] = &[
    command("config", 0..=0, ReadsHost, |_, _| {
        done(recovery::configured().map(|sites| recovery::show(&sites)))
    })
    .with_help(&[help("config", "Shows the configured sites.", "pcs dr config")]),
    command("status", 0..=0, ReadsHost, |pcs, _| recovery::status(pcs.options, &recovery::configured()?))
        .with_options("--full --hide-inactive --request-timeout")
        .with_help(&[help(
            "status [--full] [--hide-inactive]",
            "Shows the status of both sites.",
            "pcs dr status",
        )]),
    command("set-recovery-site", 1..=1, ChangesHost, |pcs, args| done(recovery::set(pcs.options, &args[0])))
        .with_options("--request-timeout")
        .with_help(&[help(
            "set-recovery-site <recovery site node>",
            "Sets the recovery site.",
            "pcs dr set-recovery-site node7",
        )]),
    command("destroy", 0..=0, ChangesHost, |pcs, _| {
        done(recovery::store(pcs.options, &recovery::configured()?.remote, false))
    })
    .with_options("--skip-offline --request-timeout")
    .with_help(&[help("destroy", "Removes the disaster recovery configuration.", "pcs dr destroy")]),
];
