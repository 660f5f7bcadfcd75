//! The commands of `pcs cib`.

use commands::Effect::ChangesCib;

use super::{Command, Group, command, first, help};

pub const GROUP: Group = Group {
    name: "cib",
    summary: "Elements of the CIB.",
    syntax: "<command>",
    about: "Elements of the CIB",
    heading: "Commands",
    commands: COMMANDS,
    examples: &[],
};

const COMMANDS: &[Command] = &[command("element description", 1..=2, ChangesCib, |pcs, args| {
    pcs.description(&args[0], first(&args[1..]))
})
.with_options("-f")
.with_help(&[help(
    "element description <element id> [<text>]",
    "Shows or sets the description of a resource, node, alert, recipient, role or permission.",
    "pcs cib element description web 'The shop'",
)])];
