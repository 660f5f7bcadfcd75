//! The commands of `pcs host`.

use commands::Effect::ChangesHost;

use super::{ANY, Command, Group, command, help};
use crate::{hosts, strs};

pub const GROUP: Group = Group {
    name: "host",
    summary: "Authentication between hosts.",
    syntax: "[commands]...",
    about: "Authentication between hosts",
    heading: "Commands",
    commands: COMMANDS,
    examples: &[],
};

const COMMANDS: &[Command] =
    &[
        command("auth", 0..=ANY, ChangesHost, |pcs, args| hosts::auth::host(pcs.options, &strs(args)))
            .with_options("--username --password --force --yes --token --request-timeout")
            .with_help(&[help(
                "auth (<host name> [addr=<address>[:<port>]])... [-u <username>] [-p <password>]",
                "Authenticates this host to others, so that they can form a cluster.",
                "pcs host auth node1 node2 -u hacluster",
            )]),
        command("deauth", 0..=ANY, ChangesHost, |_, args| hosts::auth::forget(&strs(args)))
            .with_help(&[help("deauth [<host name>]...", "Stops trusting hosts.", "pcs host deauth node3")]),
    ];
