//! The commands of `pcs tag`.

use commands::Effect::{ChangesCib, Reads};

use super::{ANY, Command, Group, command, help, lenient};
use crate::handlers::renamed;
use crate::{strs, tag};

pub const GROUP: Group = Group {
    name: "tag",
    summary: "Names for several resources at once.",
    syntax: "<command>",
    about: "Names for several resources at once",
    heading: "Commands",
    commands: COMMANDS,
    examples: &[],
};

const COMMANDS: &[Command] = &[
    command("[config]", 0..=ANY, Reads, |pcs, args| pcs.list_tags(&strs(args)))
        .with_options("-f --output-format")
        .with_help(&[help(
            "[config [<tag id>...]] [--output-format text|cmd|json]",
            "Lists tags and their resources.",
            "pcs tag config shop",
        )]),
    command("create", 2..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| tag::create(cib, &args[0], &strs(&args[1..])))
    })
    .with_options("-f --force --wait --output-format")
    .with_help(&[help(
        "create <tag id> <resource id> [<resource id>]...",
        "Creates a tag.",
        "pcs tag create shop web db",
    )]),
    command("delete|remove", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| tag::delete(cib, &strs(args)))
    })
    .with_options("-f --force --wait --output-format")
    .with_help(&[
        help("delete <tag id>...", "Removes tags; the resources stay.", "pcs tag delete shop"),
        help("remove <tag id>...", "The same as 'delete'.", "pcs tag remove night"),
    ]),
    command("update", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| tag::update(cib, &args[0], &args[1..], pcs.options))
    })
    .with_options("-f --force --wait --before --after")
    .with_help(&[help(
        "update <tag id> [add <resource id> [<resource id>]... [--before <resource id> | --after \
         <resource id>]] [remove <resource id> [<resource id>]...]",
        "Changes the resources of a tag.",
        "pcs tag update shop add mail remove db",
    )]),
    lenient("list", 0..=ANY, Reads, |pcs, args| renamed("tag config", || pcs.list_tags(&strs(args))))
        .with_options("-f --force --wait --output-format"),
];
