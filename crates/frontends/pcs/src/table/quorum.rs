//! The commands of `pcs quorum`.

use commands::Effect::{ChangesHost, ChangesHostByPlan, ReadsHost};

use super::{ANY, Command, Group, command, done, help, printed};
use crate::hosts::corosync_conf;
use crate::{hosts, quorum};

pub const GROUP: Group = Group {
    name: "quorum",
    summary: "Quorum of the cluster.",
    syntax: "<command>",
    about: "Quorum options, status and devices",
    heading: "Commands",
    commands: COMMANDS,
    examples: &[],
};

const COMMANDS: &[Command] = &[
    command("[config]", 0..=0, ReadsHost, |pcs, _| {
        printed(&quorum::shown(&hosts::configuration(pcs.options)?))
    })
    .with_options("--corosync_conf")
    .on_file_with("--corosync_conf")
    .with_help(&[help("[config]", "How quorum is configured.", "pcs quorum")]),
    command("status", 0..=0, ReadsHost, |_, _| printed(&quorum::status()?)).with_help(&[help(
        "status",
        "Who votes, and whether there is quorum.",
        "pcs quorum status",
    )]),
    command("device add", 0..=ANY, ChangesHostByPlan, |pcs, args| {
        corosync_conf::device::add(pcs.options, args)
    })
    .with_options("--corosync_conf --force --skip-offline --request-timeout")
    .on_file_with("--corosync_conf")
    .with_help(&[help(
        "device add [<generic options>] model <device model> [<model options>] [heuristics \
         <heuristics options>]",
        "Adds a quorum device: a host outside the cluster that also votes.",
        "pcs quorum device add model net host=arbiter algorithm=ffsplit",
    )]),
    command("device heuristics delete|remove", 0..=0, ChangesHostByPlan, |pcs, _| {
        corosync_conf::device::remove_heuristics(pcs.options)
    })
    .with_options("--corosync_conf --force --skip-offline --request-timeout")
    .on_file_with("--corosync_conf")
    .with_help(&[
        help("device heuristics delete", "Removes the heuristics.", "pcs quorum device heuristics delete"),
        help(
            "device heuristics remove",
            "The same as 'device heuristics delete'.",
            "pcs quorum device heuristics remove",
        ),
    ]),
    command("device delete|remove", 0..=0, ChangesHostByPlan, |pcs, _| {
        corosync_conf::device::remove(pcs.options)
    })
    .with_options("--corosync_conf --force --skip-offline --request-timeout")
    .on_file_with("--corosync_conf")
    .with_help(&[
        help("device delete", "Removes the quorum device.", "pcs quorum device delete"),
        help("device remove", "The same as 'device delete'.", "pcs quorum device remove"),
    ]),
    command("device status", 0..=0, ReadsHost, |pcs, _| printed(&quorum::device_status(pcs.options)?))
        .with_options("--full")
        .with_help(&[help(
            "device status [--full]",
            "State of the quorum device.",
            "pcs quorum device status",
        )]),
    command("device update", 0..=ANY, ChangesHostByPlan, |pcs, args| {
        corosync_conf::device::update(pcs.options, args)
    })
    .with_options("--corosync_conf --force --skip-offline --request-timeout")
    .on_file_with("--corosync_conf")
    .with_help(&[help(
        "device update [<generic options>] [model <model options>] [heuristics <heuristics \
         options>]",
        "Changes the quorum device.",
        "pcs quorum device update model algorithm=lms",
    )]),
    command("expected-votes", 1..=1, ChangesHost, |_, args| done(quorum::expect(&args[0]))).with_help(&[
        help("expected-votes <votes>", "Sets the expected votes temporarily.", "pcs quorum expected-votes 2"),
    ]),
    command("unblock", 0..=0, ChangesHost, |pcs, _| done(quorum::unblock(pcs.options)))
        .with_options("--force --yes")
        .with_help(&[help(
            "unblock [--force]",
            "Confirms the missing nodes as fenced, and stops waiting for them. Make sure first that they are powered off.",
            "pcs quorum unblock",
        )]),
    command("update", 1..=ANY, ChangesHostByPlan, |pcs, args| {
        corosync_conf::update_quorum(pcs.options, args)
    })
    .with_options("--corosync_conf --force --skip-offline --request-timeout")
    .on_file_with("--corosync_conf")
    .with_help(&[help(
        "update [auto_tie_breaker=[0|1]] [last_man_standing=[0|1]] \
         [last_man_standing_window=[<time in ms>]] [wait_for_all=[0|1]]",
        "Changes options of quorum; the cluster must be stopped.",
        "pcs quorum update wait_for_all=1",
    )]),
];
