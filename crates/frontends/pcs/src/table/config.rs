//! The commands of `pcs config`.

use commands::Effect::{ChangesCib, ChangesHostByPlan, Local, Reads};

use super::{Command, Group, command, first, help};
use crate::{archive, checkpoint};

pub const GROUP: Group = Group {
    name: "config",
    summary: "The whole configuration.",
    syntax: "[commands]...",
    about: "The whole configuration",
    heading: "Commands",
    commands: COMMANDS,
    examples: &[],
};

const COMMANDS: &[Command] = &[
    command("[show]", 0..=0, Reads, |pcs, _| pcs.config())
        .with_options("-f --corosync_conf --show-secrets --output-format")
        .with_help(&[help(
            "[show] [--show-secrets] [--output-format text|cmd]",
            "Everything that is configured; 'cmd' prints the commands that recreate it.",
            "pcs config show --output-format=cmd",
        )]),
    command("backup", 0..=1, Local, |pcs, args| archive::backup(pcs.options, first(args)))
        .with_options("--force")
        .with_help(&[help(
            "backup [<filename>]",
            "Backs up the cluster configuration to an archive.",
            "pcs config backup before-upgrade",
        )]),
    command("restore", 0..=1, ChangesHostByPlan, |pcs, args| archive::restore(pcs.options, first(args)))
        .with_options("--local --force --request-timeout")
        .with_help(&[help(
            "restore [--local] [<filename>]",
            "Restores the configuration from a backup.",
            "pcs config restore --local before-upgrade.tar.bz2",
        )]),
    command("checkpoint", 0..=0, Reads, |_, _| checkpoint::list())
        .with_options("-f --force")
        .with_help(&[help("checkpoint", "Earlier versions of the configuration.", "pcs config checkpoint")]),
    command("checkpoint view", 1..=1, Reads, |_, args| checkpoint::view(&args[0]))
        .with_options("-f --force")
        .with_help(&[help(
            "checkpoint view <checkpoint_number>",
            "Shows a checkpoint.",
            "pcs config checkpoint view 3",
        )]),
    command("checkpoint diff", 2..=2, Reads, |pcs, args| pcs.differences(&args[0], &args[1]))
        .with_options("-f --force")
        .with_help(&[help(
            "checkpoint diff <checkpoint_number> <checkpoint_number>",
            "Compares two checkpoints; 'live' is the current configuration.",
            "pcs config checkpoint diff 3 live",
        )]),
    command("checkpoint restore", 1..=1, ChangesCib, |pcs, args| pcs.restore_checkpoint(&args[0]))
        .with_options("-f --force")
        .with_help(&[help(
            "checkpoint restore <checkpoint_number>",
            "Restores a checkpoint.",
            "pcs config checkpoint restore 3",
        )]),
];
