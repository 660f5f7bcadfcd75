//! The commands of `pcs pcsd`.

use commands::Effect::{ChangesHost, ReadsHost};

use super::{ANY, Command, Group, command, help};
use crate::{hosts, strs};

pub const GROUP: Group = Group {
    name: "pcsd",
    summary: "The service that administers hosts.",
    syntax: "[commands]...",
    about: "The service that administers hosts",
    heading: "Commands",
    commands: COMMANDS,
    examples: &[],
};

const COMMANDS: &[Command] = &[
    command("certkey", 2..=2, ChangesHost, |_, _| Err(hosts::NO_CERTKEY.into()))
        .with_options("--request-timeout")
        .with_help(&[help(
            "certkey <certificate file> <key file>",
            "Uses a certificate of your own.",
            "pcs pcsd certkey pcsd.crt pcsd.key",
        )]),
    command("status", 0..=ANY, ReadsHost, |_, args| hosts::auth::status(&strs(args)))
        .with_options("--request-timeout")
        .with_help(&[help("status [<node>]...", "Whether hosts can be reached.", "pcs pcsd status")]),
    command("sync-certificates", 0..=0, ChangesHost, |_, _| hosts::sync_certificates())
        .with_options("--request-timeout")
        .with_help(&[help(
            "sync-certificates",
            "Copies the certificate to all hosts.",
            "pcs pcsd sync-certificates",
        )]),
    command("deauth", 0..=ANY, ChangesHost, |_, args| hosts::forget_tokens(args))
        .with_options("--request-timeout")
        .with_help(&[help("deauth [<token>]...", "Revokes authentication tokens.", "pcs pcsd deauth")]),
];
