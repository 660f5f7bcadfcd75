//! The commands of `pcs property`.

use commands::Effect::{ChangesCib, Reads};

use super::{ANY, Command, Group, command, help, lenient};
use crate::handlers::renamed;
use crate::{machine, property, strs};

pub const GROUP: Group = Group {
    name: "property",
    summary: "Settings of the whole cluster.",
    syntax: "[commands]...",
    about: "Settings of the whole cluster",
    heading: "Commands",
    commands: COMMANDS,
    examples: &[],
};

const COMMANDS: &[Command] = &[
    command("[config]", 0..=ANY, Reads, |pcs, args| pcs.list_properties(&strs(args)))
        .with_options("-f --defaults --all --output-format")
        .with_help(&[help(
            "[config [<property>... | --all | --defaults]] [--output-format text|cmd|json]",
            "Properties that are set; with the defaults of all others, or only those.",
            "pcs property config --all",
        )]),
    command("set", 1..=ANY, ChangesCib, |pcs, args| pcs.set_properties(args))
        .with_options("-f --force --wait")
        .with_help(&[help(
            "set <property>=[<value>] ... [--force]",
            "Sets properties. One without a value is removed.",
            "pcs property set no-quorum-policy=freeze",
        )]),
    command("unset", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| property::unset(cib, args, pcs.options.force))
    })
    .with_options("-f --force --wait")
    .with_help(&[help(
        "unset <property> ... [--force]",
        "Removes properties, so that their defaults apply.",
        "pcs property unset no-quorum-policy",
    )]),
    command("describe", 0..=ANY, Reads, |pcs, args| pcs.describe_properties(&strs(args)))
        .with_options("-f --full --output-format")
        .with_help(&[help(
            "describe [<property>...] [--full] [--output-format text|json]",
            "What properties mean, with their values and defaults.",
            "pcs property describe no-quorum-policy",
        )]),
    command("defaults", 0..=ANY, Reads, |pcs, args| pcs.property_defaults(&strs(args)))
        .with_options("-f --full")
        .with_help(&[help(
            "defaults [<property>...] [--full]",
            "Defaults of properties.",
            "pcs property defaults stonith-timeout",
        )]),
    lenient("get_cluster_properties_definition", 0..=0, Reads, |_, _| machine::properties())
        .with_options("-f --defaults --all --output-format"),
    lenient("show|list", 0..=ANY, Reads, |pcs, args| {
        renamed("property config", || pcs.list_properties(&strs(args)))
    })
    .with_options("-f --defaults --all --output-format"),
];
