//! The commands of `pcs stonith`.

use commands::Effect::{ActsOnCluster, ChangesCib, ChangesHost, ChangesHostByPlan, Reads, ReadsHost};

use super::{ANY, Command, Group, command, done, first, help, lenient};
use crate::recreate::Part;
use crate::resource::Family;
use crate::{
    defaults, describe, failures, levels, machine, print_lines, resource, sbd, scsi, show, stonith, strs,
};

pub const GROUP: Group = Group {
    name: "stonith",
    summary: "Fence devices.",
    syntax: "[commands]...",
    about: "Fence devices, fencing levels and SBD",
    heading: "Commands",
    commands: COMMANDS,
    examples: &["pcs stonith create power-1 fence_ipmilan ip=192.0.2.11 username=admin password=secret \
         pcmk_host_list=node1"],
};

const COMMANDS: &[Command] = &[
    command("[status]", 0..=2, Reads, |pcs, args| pcs.resource_status(&strs(args), Family::Stonith))
        .with_options("-f --hide-inactive")
        .with_help(&[help(
            "[status [<resource id | tag id>] [node=<node>] [--hide-inactive]]",
            "State of the fence devices, and the fencing levels.",
            "pcs stonith",
        )]),
    command("config", 0..=ANY, Reads, |pcs, args| pcs.show_resources(args, true))
        .with_options("-f --show-secrets --output-format")
        .with_help(&[help(
            "config [<stonith id>]... [--show-secrets] [--output-format text|cmd|json]",
            "How fence devices are configured.",
            "pcs stonith config power-1",
        )]),
    command("list", 0..=1, Reads, |pcs, args| pcs.list_agents(first(args), true))
        .with_options("-f --nodesc")
        .with_help(&[help(
            "list [<filter>] [--nodesc]",
            "Fence agents that are installed here.",
            "pcs stonith list ipmi",
        )]),
    command("describe", 1..=1, Reads, |pcs, args| {
        print_lines(&describe::lines(&pcs.catalog(), &args[0], true, pcs.options.flag("--full"))?)
    })
    .with_options("-f --full")
    .with_help(&[help(
        "describe <stonith agent> [--full]",
        "Parameters of a fence agent.",
        "pcs stonith describe fence_ipmilan",
    )]),
    command("description", 1..=2, ChangesCib, |pcs, args| pcs.description(&args[0], first(&args[1..])))
        .with_options("-f")
        .with_help(&[help("description <stonith id> [<text>]", "Shows or sets the description. An empty text removes it.", "pcs stonith description power-1 'Rack 4'")]),
    command("create", 2..=ANY, ChangesCib, |pcs, args| pcs.create(args, Family::Stonith))
        .with_options(
            "-f --force --wait --disabled --no-default-ops --group --before --after \
             --agent-validation",
        )
        .with_help(&[help(
            "create <stonith id> <stonith device type> [<parameter>=<value>]... [op <action> \
             <option>=<value>...]... [meta <name>=<value>...] [--group <group id> [--before <stonith \
             id> | --after <stonith id>]] [--disabled] [--agent-validation] [--wait[=n]]",
            "Creates a fence device.",
            "pcs stonith create power-1 fence_ipmilan ip=192.0.2.11 username=admin password=secret \
             pcmk_host_list=node1",
        )]),
    command("update", 2..=ANY, ChangesCib, |pcs, args| pcs.update(args, Family::Stonith))
        .with_options("-f --force --wait --agent-validation")
        .with_help(&[help(
            "update <stonith id> [<parameter>=<value>]...",
            "Changes a fence device. A name without a value is removed.",
            "pcs stonith update power-1 pcmk_delay_base=5s",
        )]),
    command("update-scsi-devices", 2..=ANY, ActsOnCluster, |pcs, args| {
        scsi::update(pcs, &args[0], &args[1..])
    })
    .with_options("--skip-offline")
    .with_help(&[help(
        "update-scsi-devices <stonith id> (set <device-path>...) | (add <device-path>... delete | \
         remove <device-path>...)",
        "Changes the disks of fence_scsi and fence_mpath without restarting resources.",
        "pcs stonith update-scsi-devices disks add /dev/disk/by-id/wwn-0x6001",
    )]),
    command("delete|remove", 1..=ANY, ChangesCib, |pcs, args| pcs.delete_resources(args, Family::Stonith))
        .with_options("-f --force --no-stop --future")
        .with_help(&[
            help("delete <stonith id>... [--no-stop]", "Removes a fence device.", "pcs stonith delete power-1"),
            help("remove <stonith id>... [--no-stop]", "The same as 'delete'.", "pcs stonith remove power-1"),
        ]),
    command("op add", 2..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| resource::operation(cib, "add", args, Family::Stonith, pcs.options.force))
    })
    .with_options("-f --force --wait")
    .with_help(&[help(
        "op add <stonith id> <action> [<option>=<value>]...",
        "Adds an operation.",
        "pcs stonith op add power-1 start timeout=60s",
    )]),
    command("op delete|remove", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| resource::operation(cib, "delete", args, Family::Stonith, pcs.options.force))
    })
    .with_options("-f --force --wait")
    .with_help(&[
        help(
            "op delete <stonith id> <action> [<option>=<value>]...",
            "Removes an operation.",
            "pcs stonith op delete power-1 start",
        ),
        help(
            "op delete <operation id>",
            "Removes an operation by its id.",
            "pcs stonith op delete power-1-monitor-interval-60s",
        ),
        help(
            "op remove <stonith id> <action> [<option>=<value>]...",
            "The same as 'op delete'.",
            "pcs stonith op remove power-1 monitor",
        ),
        help(
            "op remove <operation id>",
            "The same as 'op delete'.",
            "pcs stonith op remove power-1-monitor-interval-60s",
        ),
    ]),
    command("op defaults [config]", 0..=0, Reads, |pcs, _| pcs.list_defaults("op_defaults"))
        .with_options("-f --force --wait --full --all --no-expire-check --output-format")
        .with_help(&[help(
            "op defaults [config] [--all] [--full] [--no-expire-check] [--output-format \
             text|cmd|json]",
            "Defaults of operations; see 'pcs resource op defaults'.",
            "pcs stonith op defaults",
        )]),
    command("meta", 2..=ANY, ChangesCib, |pcs, args| pcs.meta(args, Family::Stonith))
        .with_options("-f --force --wait")
        .with_help(&[help(
            "meta <stonith id> <name>=<value>...",
            "Sets meta attributes.",
            "pcs stonith meta power-1 failure-timeout=10m",
        )]),
    command("defaults [config]", 0..=0, Reads, |pcs, _| pcs.list_defaults("rsc_defaults"))
        .with_options("-f --force --wait --full --all --no-expire-check --output-format")
        .with_help(&[help(
            "defaults [config] [--all] [--full] [--no-expire-check] [--output-format text|cmd|json]",
            "Defaults of resources; see 'pcs resource defaults'.",
            "pcs stonith defaults",
        )]),
    command("cleanup", 0..=ANY, ActsOnCluster, |pcs, args| failures::clear(pcs, "cleanup", &strs(args)))
        .with_options("--force --strict --node --operation --interval")
        .with_help(&[help(
            "cleanup [<resource id | stonith id>] [node=<node>] [operation=<operation> \
             [interval=<interval>]] [--strict]",
            "Clears failures, so that the cluster tries again. '--strict' skips the rest of its group or clone.",
            "pcs stonith cleanup power-1",
        )]),
    command("refresh", 0..=ANY, ActsOnCluster, |pcs, args| failures::clear(pcs, "refresh", &strs(args)))
        .with_options("--force --strict --node")
        .with_help(&[help(
            "refresh [<resource id | stonith id>] [node=<node>] [--strict]",
            "Clears the operation history and reprobes. '--strict' skips the rest of its group or clone.",
            "pcs stonith refresh power-1",
        )]),
    command("failcount [show]", 0..=ANY, Reads, |pcs, args| failures::show(pcs, &strs(args)))
        .with_options("-f --full")
        .with_help(&[help(
            "failcount [show [<resource id | stonith id>] [node=<node>] [operation=<operation> \
             [interval=<interval>]]] [--full]",
            "Shows the fail counts of fence devices.",
            "pcs stonith failcount show power-1",
        )]),
    command("enable", 0..=ANY, ChangesCib, |pcs, args| pcs.set_enabled(args, true, Family::Stonith))
        .with_options("-f --force --wait")
        .with_help(&[help(
            "enable <stonith id>... [--wait[=n]]",
            "Lets the cluster use fence devices again.",
            "pcs stonith enable power-1",
        )]),
    command("disable", 0..=ANY, ChangesCib, |pcs, args| pcs.set_enabled(args, false, Family::Stonith))
        .with_options("-f --force --wait")
        .with_help(&[help(
            "disable <stonith id>... [--wait[=n]]",
            "Keeps the cluster from using fence devices.",
            "pcs stonith disable power-1",
        )]),
    command("level [config]", 0..=0, Reads, |pcs, _| pcs.list(Part::Levels, |cib| Ok(show::levels(cib))))
        .with_options("-f --output-format")
        .with_help(&[help(
            "level [config] [--output-format text|cmd|json]",
            "Fencing levels.",
            "pcs stonith level",
        )]),
    command("level add", 3..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| levels::add(cib, args, pcs.options.force))
    })
    .with_options("-f --force --wait")
    .with_help(&[help(
        "level add <level> <target> <stonith id>... [id=<level id>]",
        "Devices that fence a node together, tried in the order of their levels. A target is a \
         node, 'regexp%<pattern>' or 'attrib%<name>=<value>'.",
        "pcs stonith level add 1 node1 power-1",
    )]),
    command("level delete|remove", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| levels::delete(cib, args))
    })
    .with_options("-f --force --wait")
    .with_help(&[
        help(
            "level delete <level> [target <target>] [stonith <stonith id>...]",
            "Removes levels.",
            "pcs stonith level delete 1 target node1",
        ),
        help(
            "level remove <level> [target <target>] [stonith <stonith id>...]",
            "The same as 'level delete'.",
            "pcs stonith level remove 1 target node1",
        ),
    ]),
    command("level clear", 0..=ANY, ChangesCib, |pcs, args| pcs.change(|cib| levels::clear(cib, args)))
        .with_options("-f --force --wait")
        .with_help(&[help(
            "level clear [target <target> | stonith <stonith id>...]",
            "Removes all levels, or those of a target or of devices.",
            "pcs stonith level clear target node1",
        )]),
    command("level verify", 0..=0, Reads, |pcs, _| levels::verify(&pcs.configuration()?))
        .with_options("-f --output-format")
        .with_help(&[help(
            "level verify",
            "Checks that all nodes and devices in fencing levels exist.",
            "pcs stonith level verify",
        )]),
    command("fence", 0..=ANY, ActsOnCluster, |pcs, args| pcs.fence(args)).with_options("--off").with_help(&[
        help("fence <node> [--off]", "Fences a node now. '--off' leaves it off.", "pcs stonith fence node2"),
    ]),
    command("confirm", 0..=ANY, ActsOnCluster, |pcs, args| pcs.confirm_fenced(args))
        .with_options("--force --yes")
        .with_help(&[help(
            "confirm <node> [--force]",
            "Confirms that a node is off, and stays off while another is missing. If not, data can be destroyed.",
            "pcs stonith confirm node2",
        )]),
    command("history [show]", 0..=1, Reads, |pcs, args| stonith::history(&mut pcs.session()?, first(args)))
        .with_options("-f --hide-inactive")
        .with_help(&[help("history [show [<node>]]", "Shows the fencing history.", "pcs stonith history")]),
    command("history cleanup", 0..=1, ActsOnCluster, |pcs, args| {
        stonith::clear_history(&mut pcs.session()?, first(args))
    })
    .with_options("-f --hide-inactive")
    .with_help(&[help(
        "history cleanup [<node>]",
        "Clears the fencing history.",
        "pcs stonith history cleanup node2",
    )]),
    command("history update", 0..=0, Reads, |pcs, _| stonith::update_history(&mut pcs.session()?))
        .with_options("-f --hide-inactive")
        .with_help(&[help(
            "history update",
            "Gathers the history from all nodes.",
            "pcs stonith history update",
        )]),
    command("sbd enable", 0..=ANY, ChangesHostByPlan, |pcs, args| {
        sbd::set_enabled(true, &strs(args), pcs.options)
    })
    .with_options("--force --yes --skip-offline --no-watchdog-validation --request-timeout")
    .with_help(&[help(
        "sbd enable [watchdog=<path>[@<node>]]... [device=<path>[@<node>]]... \
         [<SBD_OPTION>=<value>]...",
        "Lets hosts fence themselves by a watchdog and, if given, by shared disks.",
        "pcs stonith sbd enable device=/dev/disk/by-id/wwn-0x5000c500a1b2c3d4",
    )]),
    command("sbd disable", 0..=0, ChangesHostByPlan, |pcs, _| sbd::set_enabled(false, &[], pcs.options))
        .with_options("--force --yes --skip-offline --request-timeout")
        .with_help(&[help("sbd disable", "Switches SBD off.", "pcs stonith sbd disable")]),
    command("sbd device setup", 0..=ANY, ChangesHost, |pcs, args| {
        done(sbd::Setup::read(&strs(args))?.run(pcs.options))
    })
    .with_options("--force --yes")
    .with_help(&[help(
        "sbd device setup device=<path> [device=<path>]... [watchdog-timeout=<integer>] \
         [allocate-timeout=<integer>] [loop-timeout=<integer>] [msgwait-timeout=<integer>]",
        "Prepares disks for SBD. All data on them is lost.",
        "pcs stonith sbd device setup device=/dev/disk/by-id/wwn-0x5000c500a1b2c3d4",
    )]),
    command("sbd device message", 3..=3, ChangesHost, |_, args| sbd::message(&args[0], &args[1], &args[2]))
        .with_options("--force --yes")
        .with_help(&[help(
            "sbd device message <device-path> <node> <message type>",
            "Leaves a message for a node.",
            "pcs stonith sbd device message /dev/disk/by-id/wwn-0x5000c500a1b2c3d4 node2 test",
        )]),
    command("sbd [status]", 0..=0, ReadsHost, |pcs, _| sbd::show_status(pcs.options))
        .with_options("--full --request-timeout")
        .with_help(&[help("sbd status", "State of SBD.", "pcs stonith sbd status")]),
    command("sbd config", 0..=0, ReadsHost, |pcs, _| sbd::config(pcs.options))
        .with_options("--force --yes")
        .with_help(&[help("sbd config", "Settings of SBD.", "pcs stonith sbd config")]),
    command("sbd watchdog list", 0..=0, ReadsHost, |_, _| sbd::list_watchdogs())
        .with_options("--force --yes")
        .with_help(&[help("sbd watchdog list", "Watchdogs of this host.", "pcs stonith sbd watchdog list")]),
    command("sbd watchdog test", 0..=1, ChangesHost, |pcs, args| done(sbd::test(first(args), pcs.options)))
        .with_options("--force --yes")
        .with_help(&[help(
            "sbd watchdog test [<watchdog-path>]",
            "Tests a watchdog: this host restarts at once.",
            "pcs stonith sbd watchdog test",
        )]),
    command("show", 0..=ANY, Reads, |pcs, args| pcs.show(args, Family::Stonith))
        .with_options("-f --full --hide-inactive --output-format"),
    command("defaults", 1..=ANY, ChangesCib, |pcs, args| pcs.old_defaults("rsc_defaults", args))
        .with_options("-f --force --wait --full --all --no-expire-check --output-format"),
    command("defaults set create", 0..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| defaults::create(cib, "rsc_defaults", args, pcs.options.force))
    })
    .with_options("-f --force --wait --full --all --no-expire-check --output-format"),
    command("defaults set delete|remove", 0..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| defaults::delete(cib, "rsc_defaults", args))
    })
    .with_options("-f --force --wait --full --all --no-expire-check --output-format"),
    command("defaults set update", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| defaults::update(cib, "rsc_defaults", &args[0], &args[1..]))
    })
    .with_options("-f --force --wait --full --all --no-expire-check --output-format"),
    command("defaults update", 0..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| defaults::update_only(cib, "rsc_defaults", args))
    })
    .with_options("-f --force --wait --full --all --no-expire-check --output-format"),
    command("op defaults", 1..=ANY, ChangesCib, |pcs, args| pcs.old_defaults("op_defaults", args))
        .with_options("-f --force --wait --full --all --no-expire-check --output-format"),
    command("op defaults set create", 0..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| defaults::create(cib, "op_defaults", args, pcs.options.force))
    })
    .with_options("-f --force --wait --full --all --no-expire-check --output-format"),
    command("op defaults set delete|remove", 0..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| defaults::delete(cib, "op_defaults", args))
    })
    .with_options("-f --force --wait --full --all --no-expire-check --output-format"),
    command("op defaults set update", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| defaults::update(cib, "op_defaults", &args[0], &args[1..]))
    })
    .with_options("-f --force --wait --full --all --no-expire-check --output-format"),
    command("op defaults update", 0..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| defaults::update_only(cib, "op_defaults", args))
    })
    .with_options("-f --force --wait --full --all --no-expire-check --output-format"),
    lenient("get_fence_agent_info", 0..=ANY, Reads, |pcs, args| {
        machine::agent(&pcs.catalog(), &strs(args), true)
    })
    .with_options("-f --hide-inactive"),
];
