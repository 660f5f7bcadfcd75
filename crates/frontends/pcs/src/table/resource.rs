//! The commands of `pcs resource`.

use commands::Effect::{ActsOnCluster, ChangesCib, Local, Reads};

use super::{ANY, Command, Group, command, done, first, help, lenient};
use crate::handlers::renamed;
use crate::resource::Family;
use crate::{
    bundle, by_hand, defaults, describe, failures, machine, moves, print_lines, relocate, resource, strs,
};

pub const GROUP: Group = Group {
    name: "resource",
    summary: "Services that the cluster runs.",
    syntax: "[commands]...",
    about: "Services that the cluster runs",
    heading: "Commands",
    commands: COMMANDS,
    examples: &[
        "pcs resource create VIP ocf:heartbeat:IPaddr2 ip=192.0.2.120 cidr_netmask=24 op monitor \
         interval=30s",
        "pcs resource create web systemd:nginx --group site",
    ],
};

const COMMANDS: &[Command] = &[
    command("[status]", 0..=2, Reads, |pcs, args| pcs.resource_status(&strs(args), Family::Resource))
        .with_options("-f --hide-inactive")
        .with_help(&[help(
            "[status [<resource id | tag id>] [node=<node>] [--hide-inactive]]",
            "Shows the status of resources, optionally for one id or node.",
            "pcs resource status web",
        )]),
    command("config", 0..=ANY, Reads, |pcs, args| pcs.show_resources(args, false))
        .with_options("-f --show-secrets --output-format")
        .with_help(&[help(
            "config [<resource id>...] [--show-secrets] [--output-format text|cmd|json]",
            "How resources are configured; 'cmd' prints the commands that recreate them.",
            "pcs resource config web --output-format=cmd",
        )]),
    command("list", 0..=1, Reads, |pcs, args| pcs.list_agents(first(args), false))
        .with_options("-f --nodesc")
        .with_help(&[help(
            "list [<filter>] [--nodesc]",
            "Agents that are installed here, with their descriptions.",
            "pcs resource list ocf:heartbeat",
        )]),
    command("describe", 1..=1, Reads, |pcs, args| {
        print_lines(&describe::lines(&pcs.catalog(), &args[0], false, pcs.options.flag("--full"))?)
    })
    .with_options("-f --full")
    .with_help(&[help(
        "describe [<standard>:[<provider>:]]<type> [--full]",
        "Parameters and operations of an agent.",
        "pcs resource describe ocf:heartbeat:IPaddr2",
    )]),
    command("description", 1..=2, ChangesCib, |pcs, args| pcs.description(&args[0], first(&args[1..])))
        .with_options("-f")
        .with_help(&[help("description <resource id> [<text>]", "Shows or sets the description. An empty text removes it.", "pcs resource description web 'Rack 4'")]),
    command("create", 2..=ANY, ChangesCib, |pcs, args| pcs.create(args, Family::Resource))
        .with_options(
            "-f --force --wait --disabled --no-default-ops --group --before --after --clone --master \
             --agent-validation --future",
        )
        .with_help(&[help(
            "create <resource id> [<standard>:[<provider>:]]<type> [<parameter>=<value>]... [op \
             <action> <option>=<value>... [<action> ...]...] [meta <name>=<value>...] [clone [<clone \
             id>] [<option>=<value>]... | promotable [<clone id>] [<option>=<value>]... | group \
             <group id> [before <resource id> | after <resource id>] | bundle <bundle id>] \
             [--disabled] [--no-default-ops] [--agent-validation] [--wait[=n]]",
            "Creates a resource. Operations that are not given are taken from the agent. '--group', '--before' \
             and '--after' work as well. With '--future', 'meta' after 'clone' is for the clone.",
            "pcs resource create VIP ocf:heartbeat:IPaddr2 ip=192.0.2.120 cidr_netmask=24 op monitor \
             interval=30s",
        )]),
    command("delete|remove", 1..=ANY, ChangesCib, |pcs, args| pcs.delete_resources(args, Family::Resource))
        .with_options("-f --force --no-stop --future")
        .with_help(&[
            help(
                "delete <resource id | group id | bundle id | clone id>... [--no-stop]",
                "Stops a resource and removes it with the constraints that name it. '--no-stop' removes it at \
                 once; the cluster then treats it as an orphan.",
                "pcs resource delete web",
            ),
            help(
                "remove <resource id | group id | bundle id | clone id>... [--no-stop]",
                "The same as 'delete'.",
                "pcs resource remove web",
            ),
        ]),
    command("enable", 0..=ANY, ChangesCib, |pcs, args| pcs.set_enabled(args, true, Family::Resource))
        .with_options("-f --force --wait")
        .with_help(&[help(
            "enable <resource id | tag id>... [--wait[=n]]",
            "Allows disabled resources to run.",
            "pcs resource enable web --wait=60",
        )]),
    command("disable", 0..=ANY, ChangesCib, |pcs, args| pcs.disable(args, false))
        .with_options("-f --force --wait --brief --safe --no-strict --simulate")
        .with_help(&[help(
            "disable <resource id | tag id>... [--safe [--brief] [--no-strict]] [--simulate \
             [--brief]] [--wait[=n]]",
            "Stops resources and keeps them stopped. '--safe' does it only if no other resource is \
             affected, '--simulate' only shows what would happen.",
            "pcs resource disable web --safe",
        )]),
    command("safe-disable", 0..=ANY, ChangesCib, |pcs, args| pcs.disable(args, true))
        .with_options("-f --force --wait --brief --no-strict --simulate")
        .with_help(&[help(
            "safe-disable <resource id | tag id>... [--brief] [--no-strict] [--simulate [--brief]] \
             [--wait[=n]] [--force]",
            "The same as 'disable --safe'.",
            "pcs resource safe-disable web",
        )]),
    command("restart", 0..=ANY, ActsOnCluster, |pcs, args| by_hand::restart(pcs, &strs(args)))
        .with_options("--force --wait")
        .with_help(&[help(
            "restart <resource id> [<node>] [--wait=n]",
            "Restarts a resource; a clone can be restarted on a single node.",
            "pcs resource restart web",
        )]),
    command("debug-start", 0..=ANY, Local, |pcs, args| by_hand::debug(pcs, "debug-start", &strs(args)))
        .with_options("-f --force --full")
        .with_help(&[help(
            "debug-start <resource id> [--full]",
            "Runs the agent's start on this host, bypassing the cluster.",
            "pcs resource debug-start web --full",
        )]),
    command("debug-stop", 0..=ANY, Local, |pcs, args| by_hand::debug(pcs, "debug-stop", &strs(args)))
        .with_options("-f --force --full")
        .with_help(&[help(
            "debug-stop <resource id> [--full]",
            "Runs the agent's stop on this host, bypassing the cluster.",
            "pcs resource debug-stop web",
        )]),
    command("debug-promote", 0..=ANY, Local, |pcs, args| by_hand::debug(pcs, "debug-promote", &strs(args)))
        .with_options("-f --force --full")
        .with_help(&[help(
            "debug-promote <resource id> [--full]",
            "Runs the agent's promote on this host, bypassing the cluster.",
            "pcs resource debug-promote db",
        )]),
    command("debug-demote", 0..=ANY, Local, |pcs, args| by_hand::debug(pcs, "debug-demote", &strs(args)))
        .with_options("-f --force --full")
        .with_help(&[help(
            "debug-demote <resource id> [--full]",
            "Runs the agent's demote on this host, bypassing the cluster.",
            "pcs resource debug-demote db",
        )]),
    command("debug-monitor", 0..=ANY, Local, |pcs, args| by_hand::debug(pcs, "debug-monitor", &strs(args)))
        .with_options("-f --force --full")
        .with_help(&[help(
            "debug-monitor <resource id> [--full]",
            "Runs the agent's monitor on this host.",
            "pcs resource debug-monitor web",
        )]),
    command("move", 0..=ANY, ChangesCib, |pcs, args| moves::move_resource(pcs, &strs(args)))
        .with_options("-f --force --wait --promoted --master --strict --autodelete")
        .with_help(&[help(
            "move <resource id> [<destination node>] [--promoted] [--strict] [--wait[=n]]",
            "Moves a resource to another node and leaves no constraint behind, even if the command is \
             interrupted. Refused if the resource would move back, with '--strict' also if others are \
             affected.",
            "pcs resource move web node2",
        )]),
    command("move-with-constraint", 0..=ANY, ChangesCib, |pcs, args| {
        moves::move_with_constraint(pcs, &strs(args))
    })
    .with_options("-f --force --wait --promoted --master")
    .with_help(&[help(
        "move-with-constraint <resource id> [<destination node>] [lifetime=<lifetime>] \
         [--promoted] [--wait[=n]]",
        "Moves a resource by a constraint that stays until 'clear' or the end of its lifetime, \
         such as PT1H.",
        "pcs resource move-with-constraint web node2 lifetime=PT1H",
    )]),
    command("ban", 0..=ANY, ChangesCib, |pcs, args| moves::ban(pcs, &strs(args)))
        .with_options("-f --force --wait --promoted --master")
        .with_help(&[help(
            "ban <resource id> [<node>] [--promoted] [lifetime=<lifetime>] [--wait[=n]]",
            "Bans a resource from a node, until 'clear' or the end of the lifetime.",
            "pcs resource ban web node1 lifetime=PT30M",
        )]),
    command("clear", 0..=ANY, ChangesCib, |pcs, args| moves::clear(pcs, &strs(args)))
        .with_options("-f --force --wait --promoted --master --expired")
        .with_help(&[help(
            "clear <resource id> [<node>] [--promoted] [--expired] [--wait[=n]]",
            "Removes the constraints created by 'move-with-constraint' and 'ban'.",
            "pcs resource clear web",
        )]),
    command("standards", 0..=0, Reads, |pcs, _| print_lines(&pcs.agent_names(|agent| Some(agent.class))))
        .with_options("-f --hide-inactive")
        .with_help(&[help(
            "standards",
            "Standards that agents of this host follow.",
            "pcs resource standards",
        )]),
    command("providers", 0..=0, Reads, |pcs, _| print_lines(&pcs.agent_names(|agent| agent.provider)))
        .with_options("-f --hide-inactive")
        .with_help(&[help("providers", "Providers of OCF agents on this host.", "pcs resource providers")]),
    command("agents", 0..=1, Reads, |pcs, args| pcs.agents_of(first(args)))
        .with_options("-f --hide-inactive")
        .with_help(&[help(
            "agents [<standard>[:<provider>]]",
            "Names of the agents on this host.",
            "pcs resource agents ocf:heartbeat",
        )]),
    command("update", 2..=ANY, ChangesCib, |pcs, args| pcs.update(args, Family::Resource))
        .with_options("-f --force --wait --agent-validation")
        .with_help(&[help(
            "update <resource id> [<parameter>=<value>]... [op <action> <option>=<value>...]... [meta \
             <name>=<value>...] [--wait[=n]]",
            "Changes a resource. A name without a value is removed.",
            "pcs resource update VIP ip=192.0.2.121 op monitor interval=10s",
        )]),
    command("op add", 2..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| resource::operation(cib, "add", args, Family::Resource, pcs.options.force))
    })
    .with_options("-f --force --wait")
    .with_help(&[help(
        "op add <resource id> <action> [<option>=<value>]...",
        "Adds an operation.",
        "pcs resource op add web monitor interval=60s OCF_CHECK_LEVEL=10",
    )]),
    command("op delete|remove", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| resource::operation(cib, "delete", args, Family::Resource, pcs.options.force))
    })
    .with_options("-f --force --wait")
    .with_help(&[
        help(
            "op delete <resource id> <action> [<option>=<value>]...",
            "Removes the operation that has all these options.",
            "pcs resource op delete web monitor interval=60s",
        ),
        help(
            "op delete <operation id>",
            "Removes an operation by its id.",
            "pcs resource op delete web-monitor-interval-30s",
        ),
        help(
            "op remove <resource id> <action> [<option>=<value>]...",
            "The same as 'op delete'.",
            "pcs resource op remove web monitor interval=30s",
        ),
        help(
            "op remove <operation id>",
            "The same as 'op delete'.",
            "pcs resource op remove web-monitor-interval-30s",
        ),
    ]),
    command("op defaults [config]", 0..=0, Reads, |pcs, _| pcs.list_defaults("op_defaults"))
        .with_options("-f --force --wait --full --all --no-expire-check --output-format")
        .with_help(&[help(
            "op defaults [config] [--all] [--full] [--no-expire-check] [--output-format \
             text|cmd|json]",
            "Defaults of operations.",
            "pcs resource op defaults",
        )]),
    command("op defaults", 1..=ANY, ChangesCib, |pcs, args| pcs.old_defaults("op_defaults", args))
        .with_options("-f --force --wait --full --all --no-expire-check --output-format")
        .with_help(&[help(
            "op defaults <name>=<value>...",
            "Old form of 'op defaults update'.",
            "pcs resource op defaults timeout=60s",
        )]),
    command("op defaults set create", 0..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| defaults::create(cib, "op_defaults", args, pcs.options.force))
    })
    .with_options("-f --force --wait --full --all --no-expire-check --output-format")
    .with_help(&[help(
        "op defaults set create [<set options>] [meta [<name>=<value>]...] [rule [<expression>]]",
        "Creates a set of defaults, optionally only for some operations.",
        "pcs resource op defaults set create meta timeout=60s rule op monitor",
    )]),
    command("op defaults set delete|remove", 0..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| defaults::delete(cib, "op_defaults", args))
    })
    .with_options("-f --force --wait --full --all --no-expire-check --output-format")
    .with_help(&[
        help(
            "op defaults set delete [<set id>]...",
            "Removes sets of defaults.",
            "pcs resource op defaults set delete slow",
        ),
        help(
            "op defaults set remove [<set id>]...",
            "The same as 'op defaults set delete'.",
            "pcs resource op defaults set remove op_defaults-meta_attributes",
        ),
    ]),
    command("op defaults set update", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| defaults::update(cib, "op_defaults", &args[0], &args[1..]))
    })
    .with_options("-f --force --wait --full --all --no-expire-check --output-format")
    .with_help(&[help(
        "op defaults set update <set id> [meta [<name>=<value>]...]",
        "Changes a set of defaults.",
        "pcs resource op defaults set update slow meta timeout=120s",
    )]),
    command("op defaults update", 0..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| defaults::update_only(cib, "op_defaults", args))
    })
    .with_options("-f --force --wait --full --all --no-expire-check --output-format")
    .with_help(&[help(
        "op defaults update <name>=<value>...",
        "Changes the only set of defaults, or creates it.",
        "pcs resource op defaults update timeout=60s",
    )]),
    command("meta", 2..=ANY, ChangesCib, |pcs, args| pcs.meta(args, Family::Resource))
        .with_options("-f --force --wait")
        .with_help(&[help(
            "meta <resource id | group id | clone id> <name>=<value>... [--wait[=n]]",
            "Sets meta attributes. A name without a value is removed.",
            "pcs resource meta web migration-threshold=3 failure-timeout=10m",
        )]),
    command("group list", 0..=0, Reads, |pcs, _| pcs.list_groups())
        .with_options("-f --hide-inactive")
        .with_help(&[help("group list", "Lists groups and their members.", "pcs resource group list")]),
    command("group add", 2..=ANY, ChangesCib, |pcs, args| {
        pcs.change_running(&[&args[0]], None, |cib| resource::group_add(cib, args, pcs.options))
    })
    .with_options("-f --force --wait --before --after")
    .with_help(&[help(
        "group add <group id> <resource id>... [--before <resource id> | --after <resource id>] \
         [--wait[=n]]",
        "Adds resources to a group, creating it if necessary.",
        "pcs resource group add site VIP web",
    )]),
    command("group delete|remove", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| resource::group_remove(cib, args))
    })
    .with_options("-f --force --wait")
    .with_help(&[
        help(
            "group delete <group id> [<resource id>]... [--wait[=n]]",
            "Removes the given resources, or all, from a group.",
            "pcs resource group delete site web",
        ),
        help(
            "group remove <group id> [<resource id>]... [--wait[=n]]",
            "The same as 'group delete'.",
            "pcs resource group remove site web",
        ),
    ]),
    command("ungroup", 1..=ANY, ChangesCib, |pcs, args| pcs.change(|cib| resource::group_remove(cib, args)))
        .with_options("-f --force --wait")
        .with_help(&[help(
            "ungroup <group id> [<resource id>]... [--wait[=n]]",
            "The same as 'group delete'.",
            "pcs resource ungroup site",
        )]),
    command("clone", 1..=ANY, ChangesCib, |pcs, args| pcs.clone_resource(args, false))
        .with_options("-f --force --wait")
        .with_help(&[help(
            "clone <resource id | group id> [<clone id>] [meta] [<name>=<value>]... [--wait[=n]]",
            "Runs a resource or group on several nodes at once.",
            "pcs resource clone web meta clone-max=2",
        )]),
    command("promotable", 1..=ANY, ChangesCib, |pcs, args| pcs.clone_resource(args, true))
        .with_options("-f --force --wait")
        .with_help(&[help(
            "promotable <resource id | group id> [<clone id>] [meta] [<name>=<value>]... [--wait[=n]]",
            "Creates a promotable clone.",
            "pcs resource promotable db meta notify=true",
        )]),
    command("unclone", 1..=1, ChangesCib, |pcs, args| pcs.change(|cib| resource::unclone(cib, &args[0])))
        .with_options("-f --force --wait")
        .with_help(&[help(
            "unclone <clone id | resource id | group id> [--wait[=n]]",
            "Removes a clone and keeps its resource or group.",
            "pcs resource unclone web",
        )]),
    command("bundle create", 1..=ANY, ChangesCib, |pcs, args| pcs.create_bundle(args))
        .with_options("-f --force --wait --disabled")
        .with_help(&[help(
            "bundle create <bundle id> container <container type> [<container options>] [network \
             <network options>] [port-map <port options>]... [storage-map <storage options>]... [meta \
             <name>=<value>...] [--disabled] [--wait[=n]]",
            "Creates a bundle: a container that the cluster runs.",
            "pcs resource bundle create box container podman image=example/web replicas=2 network \
             control-port=3121 port-map port=80",
        )]),
    command("bundle reset", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| bundle::reset(cib, args, pcs.options))
    })
    .with_options("-f --force --wait --disabled")
    .with_help(&[help(
        "bundle reset <bundle id> [container <container options>] [network <network options>] \
         [port-map <port options>]... [storage-map <storage options>]... [meta <name>=<value>...] \
         [--disabled] [--wait[=n]]",
        "Replaces a bundle's configuration; omitted options return to their defaults.",
        "pcs resource bundle reset box container image=example/web",
    )]),
    command("bundle update", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| bundle::update(cib, args, pcs.options.force))
    })
    .with_options("-f --force --wait")
    .with_help(&[help(
        "bundle update <bundle id> [container <container options>] [network <network options>] \
         [port-map (add <port options>) | (delete | remove <id>...)]... [storage-map (add \
         <storage options>) | (delete | remove <id>...)]... [meta <name>=<value>...] [--wait[=n]]",
        "Changes a bundle.",
        "pcs resource bundle update box container replicas=3 storage-map add source-dir=/srv \
         target-dir=/data",
    )]),
    command("manage", 0..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| resource::set_managed(cib, args, true, pcs.options.flag("--monitor")))
    })
    .with_options("-f --force --wait --monitor")
    .with_help(&[help(
        "manage <resource id | tag id>... [--monitor]",
        "Lets the cluster manage resources again; '--monitor' enables their monitors.",
        "pcs resource manage web",
    )]),
    command("unmanage", 0..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| resource::set_managed(cib, args, false, pcs.options.flag("--monitor")))
    })
    .with_options("-f --force --wait --monitor")
    .with_help(&[help(
        "unmanage <resource id | tag id>... [--monitor]",
        "Stops managing resources; they keep running. '--monitor' disables their monitors.",
        "pcs resource unmanage web --monitor",
    )]),
    command("defaults [config]", 0..=0, Reads, |pcs, _| pcs.list_defaults("rsc_defaults"))
        .with_options("-f --force --wait --full --all --no-expire-check --output-format")
        .with_help(&[help(
            "defaults [config] [--all] [--full] [--no-expire-check] [--output-format text|cmd|json]",
            "Defaults of resources.",
            "pcs resource defaults",
        )]),
    command("defaults", 1..=ANY, ChangesCib, |pcs, args| pcs.old_defaults("rsc_defaults", args))
        .with_options("-f --force --wait --full --all --no-expire-check --output-format")
        .with_help(&[help(
            "defaults <name>=<value>...",
            "Old form of 'defaults update'.",
            "pcs resource defaults resource-stickiness=100",
        )]),
    command("defaults set create", 0..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| defaults::create(cib, "rsc_defaults", args, pcs.options.force))
    })
    .with_options("-f --force --wait --full --all --no-expire-check --output-format")
    .with_help(&[help(
        "defaults set create [<set options>] [meta [<name>=<value>]...] [rule [<expression>]]",
        "Creates a set of defaults, optionally only for some resources.",
        "pcs resource defaults set create meta resource-stickiness=100 rule resource \
         ocf:heartbeat:pgsql",
    )]),
    command("defaults set delete|remove", 0..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| defaults::delete(cib, "rsc_defaults", args))
    })
    .with_options("-f --force --wait --full --all --no-expire-check --output-format")
    .with_help(&[
        help(
            "defaults set delete [<set id>]...",
            "Removes sets of defaults.",
            "pcs resource defaults set delete sticky",
        ),
        help(
            "defaults set remove [<set id>]...",
            "The same as 'defaults set delete'.",
            "pcs resource defaults set remove rsc_defaults-meta_attributes",
        ),
    ]),
    command("defaults set update", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| defaults::update(cib, "rsc_defaults", &args[0], &args[1..]))
    })
    .with_options("-f --force --wait --full --all --no-expire-check --output-format")
    .with_help(&[help(
        "defaults set update <set id> [meta [<name>=<value>]...]",
        "Changes a set of defaults.",
        "pcs resource defaults set update sticky meta resource-stickiness=200",
    )]),
    command("defaults update", 0..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| defaults::update_only(cib, "rsc_defaults", args))
    })
    .with_options("-f --force --wait --full --all --no-expire-check --output-format")
    .with_help(&[help(
        "defaults update <name>=<value>...",
        "Changes the only set of defaults, or creates it.",
        "pcs resource defaults update resource-stickiness=100",
    )]),
    command("cleanup", 0..=ANY, ActsOnCluster, |pcs, args| failures::clear(pcs, "cleanup", &strs(args)))
        .with_options("--force --strict --node --operation --interval")
        .with_help(&[help(
            "cleanup [<resource id | stonith id>] [node=<node>] [operation=<operation> \
             [interval=<interval>]] [--strict]",
            "Clears failures, so that the cluster tries again. '--strict' skips the rest of its group or clone.",
            "pcs resource cleanup web node=node1",
        )]),
    command("refresh", 0..=ANY, ActsOnCluster, |pcs, args| failures::clear(pcs, "refresh", &strs(args)))
        .with_options("--force --strict --node")
        .with_help(&[help(
            "refresh [<resource id | stonith id>] [node=<node>] [--strict]",
            "Clears the operation history and reprobes. '--strict' skips the rest of its group or clone.",
            "pcs resource refresh web",
        )]),
    command("failcount [show]", 0..=ANY, Reads, |pcs, args| failures::show(pcs, &strs(args)))
        .with_options("-f --full")
        .with_help(&[help(
            "failcount [show [<resource id | stonith id>] [node=<node>] [operation=<operation> \
             [interval=<interval>]]] [--full]",
            "Shows the fail counts of resources.",
            "pcs resource failcount show web --full",
        )]),
    command("relocate dry-run", 0..=ANY, Reads, |pcs, args| done(relocate::dry_run(pcs, args)))
        .with_options("-f --hide-inactive")
        .with_help(&[help(
            "relocate dry-run [<resource id>]...",
            "What 'relocate run' would do.",
            "pcs resource relocate dry-run web",
        )]),
    command("relocate run", 0..=ANY, ChangesCib, |pcs, args| done(relocate::relocate(pcs, args)))
        .with_options("-f --hide-inactive")
        .with_help(&[help(
            "relocate run [<resource id>]...",
            "Moves resources to the nodes that they prefer.",
            "pcs resource relocate run web",
        )]),
    command("relocate show", 0..=0, Reads, |pcs, _| done(relocate::show(pcs)))
        .with_options("-f --hide-inactive")
        .with_help(&[help(
            "relocate show",
            "Where resources would be by their preferences.",
            "pcs resource relocate show",
        )]),
    command("relocate clear", 0..=0, ChangesCib, |pcs, _| pcs.change(relocate::clear))
        .with_options("-f --hide-inactive")
        .with_help(&[help(
            "relocate clear",
            "Removes constraints that 'relocate run' left.",
            "pcs resource relocate clear",
        )]),
    command("utilization", 0..=ANY, ChangesCib, |pcs, args| pcs.utilization(args))
        .with_options("-f --force --wait --name")
        .with_help(&[help(
            "utilization [<resource id> [<name>=<value>]...]",
            "Shows or sets a resource's utilization.",
            "pcs resource utilization db memory=4096",
        )]),
    command("relations", 1..=1, Reads, |pcs, args| pcs.relations(&args[0]))
        .with_options("-f --full")
        .with_help(&[help(
            "relations <resource id> [--full]",
            "What a resource depends on, and what depends on it.",
            "pcs resource relations web",
        )]),
    command("show", 0..=ANY, Reads, |pcs, args| pcs.show(args, Family::Resource))
        .with_options("-f --full --groups --hide-inactive --output-format"),
    command("group", 0..=0, Reads, |pcs, _| renamed("resource group list", || pcs.list_groups()))
        .with_options("-f --hide-inactive"),
    lenient("get_resource_agent_info", 0..=ANY, Reads, |pcs, args| {
        machine::agent(&pcs.catalog(), &strs(args), false)
    })
    .with_options("-f --hide-inactive"),
];
