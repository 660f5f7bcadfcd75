//! The commands of `pcs qdevice`.

use commands::Effect::{ChangesHost, ReadsHost};

use super::{Command, Group, command, help};
use crate::hosts::certificates;
use crate::qdevice;

pub const GROUP: Group = Group {
    name: "qdevice",
    summary: "Quorum device on this host.",
    syntax: "<command>",
    about: "A quorum device that runs on this host",
    heading: "Commands",
    commands: COMMANDS,
    examples: &[],
};

const COMMANDS: &[Command] = &[
    command("status", 1..=2, ReadsHost, |pcs, args| qdevice::show_status(pcs.options, args))
        .with_options("--full --force --enable --start")
        .with_help(&[help(
            "status <device model> [--full] [<cluster name>]",
            "Shows the quorum device's status and its clusters.",
            "pcs qdevice status net",
        )]),
    command("setup model", 1..=1, ChangesHost, |pcs, args| {
        qdevice::with_model(&args[0], || qdevice::setup(pcs.options))
    })
    .with_options("--full --force --enable --start")
    .with_help(&[help(
        "setup model <device model> [--enable] [--start]",
        "Makes this host a quorum device.",
        "pcs qdevice setup model net --enable --start",
    )]),
    command("destroy", 1..=1, ChangesHost, |pcs, args| {
        qdevice::with_model(&args[0], || qdevice::destroy(pcs.options))
    })
    .with_options("--full --force --enable --start")
    .with_help(&[help(
        "destroy <device model>",
        "Removes the quorum device from this host.",
        "pcs qdevice destroy net",
    )]),
    command("start", 1..=1, ChangesHost, |_, args| {
        qdevice::with_model(&args[0], || qdevice::control("start"))
    })
    .with_options("--full --force --enable --start")
    .with_help(&[help("start <device model>", "Starts the quorum device.", "pcs qdevice start net")]),
    command("stop", 1..=1, ChangesHost, |_, args| qdevice::with_model(&args[0], || qdevice::control("stop")))
        .with_options("--full --force --enable --start")
        .with_help(&[help("stop <device model>", "Stops the quorum device.", "pcs qdevice stop net")]),
    command("kill", 1..=1, ChangesHost, |_, args| qdevice::with_model(&args[0], qdevice::kill))
        .with_options("--full --force --enable --start")
        .with_help(&[help("kill <device model>", "Kills the quorum device.", "pcs qdevice kill net")]),
    command("enable", 1..=1, ChangesHost, |_, args| {
        qdevice::with_model(&args[0], || qdevice::control("enable"))
    })
    .with_options("--full --force --enable --start")
    .with_help(&[help(
        "enable <device model>",
        "Starts it when the host boots.",
        "pcs qdevice enable net",
    )]),
    command("disable", 1..=1, ChangesHost, |_, args| {
        qdevice::with_model(&args[0], || qdevice::control("disable"))
    })
    .with_options("--full --force --enable --start")
    .with_help(&[help(
        "disable <device model>",
        "Disables starting it at boot.",
        "pcs qdevice disable net",
    )]),
    // as in pcs, the usage does not list these
    command("net-client setup", 0..=0, ChangesHost, |_, _| certificates::set_up_client()),
    command("net-client import-certificate", 0..=0, ChangesHost, |_, _| certificates::import()),
    command("net-client destroy", 0..=0, ChangesHost, |_, _| certificates::destroy_client()),
    command("sign-net-cert-request", 0..=0, ChangesHost, |pcs, _| certificates::sign(pcs.options))
        .with_options("--name"),
];
