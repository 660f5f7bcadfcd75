//! The commands of `pcs status`.

use commands::Effect::{Reads, ReadsHost};

use super::{ANY, Command, Group, command, first, help, lenient, printed};
use crate::resource::Family;
use crate::{booth, hosts, live, qdevice, query, quorum, strs};

pub const GROUP: Group = Group {
    name: "status",
    summary: "State of the cluster.",
    syntax: "[commands]...",
    about: "Cluster status",
    heading: "Commands",
    commands: COMMANDS,
    examples: &[],
};

const COMMANDS: &[Command] = &[
    command("[status]", 0..=0, Reads, |pcs, _| live::print_status(&mut pcs.session()?, pcs.options))
        .with_options("-f --corosync_conf --full --hide-inactive")
        .with_help(&[help(
            "[status] [--full] [--hide-inactive]",
            "Nodes, resources and failures.",
            "pcs status",
        )]),
    command("resources", 0..=ANY, Reads, |pcs, args| pcs.resource_status(&strs(args), Family::Resource))
        .with_options("-f --corosync_conf --full --hide-inactive")
        .with_help(&[help(
            "resources [<resource id | tag id>] [node=<node>] [--hide-inactive]",
            "What runs where.",
            "pcs status resources node=node1",
        )]),
    command("cluster", 0..=0, Reads, |pcs, _| live::print_cluster_status(&mut pcs.session()?))
        .with_options("-f --corosync_conf --full --hide-inactive")
        .with_help(&[help("cluster", "The cluster and its nodes.", "pcs status cluster")]),
    command("corosync", 0..=0, ReadsHost, |_, _| quorum::members())
        .with_options("-f --corosync_conf --full --hide-inactive")
        .with_help(&[help("corosync", "Membership as Corosync sees it.", "pcs status corosync")]),
    command("quorum", 0..=0, ReadsHost, |_, _| printed(&quorum::status()?))
        .with_options("-f --corosync_conf --full --hide-inactive")
        .with_help(&[help("quorum", "Quorum and votes.", "pcs status quorum")]),
    command("qdevice", 1..=2, ReadsHost, |pcs, args| qdevice::show_status(pcs.options, args))
        .with_options("-f --corosync_conf --full --hide-inactive")
        .with_help(&[help(
            "qdevice <device model> [--full] [<cluster name>]",
            "A quorum device that runs here.",
            "pcs status qdevice net",
        )]),
    command("booth", 0..=0, ReadsHost, |pcs, _| printed(&booth::status(pcs.options)?))
        .with_options("-f --corosync_conf --full --hide-inactive")
        .with_help(&[help("booth", "Booth on this host.", "pcs status booth")]),
    command("nodes", 0..=1, Reads, |pcs, args| {
        live::print_nodes(&mut pcs.session()?, pcs.options, first(args))
    })
    .with_options("-f --corosync_conf --full --hide-inactive")
    .with_help(&[help(
        "nodes [corosync | both | config]",
        "Nodes by their state.",
        "pcs status nodes both",
    )]),
    command("pcsd", 0..=ANY, ReadsHost, |_, args| hosts::auth::status(&strs(args)))
        .with_options("-f --corosync_conf --full --hide-inactive")
        .with_help(&[help(
            "pcsd [<node>]...",
            "Whether hosts can be reached for administration.",
            "pcs status pcsd",
        )]),
    command("wait", 0..=1, Reads, |pcs, args| pcs.wait(first(args)))
        .with_options("-f --corosync_conf --full --hide-inactive")
        .with_help(&[help("wait [<timeout>]", "Waits until the cluster is idle.", "pcs status wait 60s")]),
    command("query resource", 0..=ANY, Reads, |pcs, args| {
        query::resource(&pcs.configuration()?, pcs.options.flag("--quiet"), &strs(args))
    })
    .with_options("-f --quiet")
    .with_help(&[help(
        "query resource <resource id> exists | is-stonith | is-type <type> | get-type | is-state \
         <state> | is-in-group [<group id>] | is-in-clone | is-in-bundle | get-nodes | \
         get-members | get-index-in-group [--quiet]",
        "Answers a question about a resource, for scripts: exit code 0 for yes, 2 for no.",
        "pcs status query resource web is-state started on-node node1",
    )]),
    command("xml", 0..=0, Reads, |pcs, _| live::print_status_xml(&mut pcs.session()?))
        .with_options("-f --corosync_conf --full --hide-inactive")
        .with_help(&[help("xml", "The full status as XML.", "pcs status xml")]),
    lenient("groups", 0..=0, Reads, |pcs, _| pcs.list_groups())
        .with_options("-f --corosync_conf --full --hide-inactive"),
];
