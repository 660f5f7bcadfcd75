//! The commands of `pcs node`.

use commands::Effect::ChangesCib;

use super::{ANY, Command, Group, command, help};
use crate::{property, strs};

pub const GROUP: Group = Group {
    name: "node",
    summary: "Attributes, standby and maintenance of nodes.",
    syntax: "<command>",
    about: "Attributes, standby and maintenance of nodes",
    heading: "Commands",
    commands: COMMANDS,
    examples: &[],
};

const COMMANDS: &[Command] = &[
    command("attribute", 0..=ANY, ChangesCib, |pcs, args| {
        pcs.node_values("instance_attributes", args, |cib| {
            property::node_attribute(cib, args, pcs.options.force)
        })
    })
    .with_options("-f --force --wait --name --output-format")
    .with_help(&[help(
        "attribute [[<node>] [--name <name>] | <node> <name>=<value> ...] [--output-format text|cmd|json]",
        "Node attributes, which rules and agents can use. A name without a value is removed.",
        "pcs node attribute node1 rack=left",
    )]),
    command("maintenance", 0..=ANY, ChangesCib, |pcs, args| pcs.node_mode("maintenance", &strs(args)))
        .with_options("-f --force --wait --all")
        .with_help(&[help(
            "maintenance [--all | <node>...] [--wait[=n]]",
            "Puts a node in maintenance mode: its resources are not managed.",
            "pcs node maintenance node1",
        )]),
    command("unmaintenance", 0..=ANY, ChangesCib, |pcs, args| pcs.node_mode("unmaintenance", &strs(args)))
        .with_options("-f --force --wait --all")
        .with_help(&[help(
            "unmaintenance [--all | <node>...] [--wait[=n]]",
            "Takes a node out of maintenance mode.",
            "pcs node unmaintenance node1",
        )]),
    command("standby", 0..=ANY, ChangesCib, |pcs, args| pcs.node_mode("standby", &strs(args)))
        .with_options("-f --force --wait --all")
        .with_help(&[help(
            "standby [--all | <node>...] [--wait[=n]]",
            "Puts a node in standby, which moves all resources away from it.",
            "pcs node standby node1",
        )]),
    command("unstandby", 0..=ANY, ChangesCib, |pcs, args| pcs.node_mode("unstandby", &strs(args)))
        .with_options("-f --force --wait --all")
        .with_help(&[help(
            "unstandby [--all | <node>...] [--wait[=n]]",
            "Takes a node out of standby.",
            "pcs node unstandby --all",
        )]),
    command("utilization", 0..=ANY, ChangesCib, |pcs, args| {
        pcs.node_values("utilization", args, |cib| property::node_utilization(cib, args))
    })
    .with_options("-f --force --wait --name --output-format")
    .with_help(&[help(
        "utilization [[<node>] [--name <name>] | <node> <name>=<value> ...] [--output-format text|cmd|json]",
        "Shows or sets a node's capacity.",
        "pcs node utilization node1 memory=16384",
    )]),
];
