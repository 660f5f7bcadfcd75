//! The commands of `pcs client`.

use commands::Effect::Local;

use super::{Command, Group, command, help};
use crate::hosts;

pub const GROUP: Group = Group {
    name: "client",
    summary: "Administration without being root.",
    syntax: "<command>",
    about: "Administration without being root",
    heading: "Commands",
    commands: COMMANDS,
    examples: &[],
};

const COMMANDS: &[Command] = &[command("local-auth", 0..=1, Local, |_, _| Err(hosts::NO_LOCAL_AUTH.into()))
    .with_options("--username --password --request-timeout")
    .with_help(&[help(
        "local-auth [<pcsd-port>] [-u <username>] [-p <password>]",
        "Not supported: add the user to the group haclient, and use sudo for commands that change hosts.",
        "pcs client local-auth",
    )])];
