//! The commands of `pcs cluster`.

use commands::Effect::{
    ActsOnCluster, ChangesCib, ChangesHost, ChangesHostByPlan, Local, Reads, ReadsHost, StartsOrStopsNodes,
};

use super::{ANY, Command, Group, command, done, first, help, lenient};
use crate::hosts::corosync_conf;
use crate::hosts::uidgid;
use crate::{cib_file, cluster, hosts, live, remote_nodes, strs};

pub const GROUP: Group = Group {
    name: "cluster",
    summary: "Hosts of the cluster, and its configuration as a file.",
    syntax: "[commands]...",
    about: "The cluster as a whole: its hosts, and its configuration as a file",
    heading: "Commands",
    commands: COMMANDS,
    examples: &["pcs cluster setup hive node1 node2 node3 --start --enable", "pcs cluster cib before.xml"],
};

const COMMANDS: &[Command] = &[
    command("setup", 0..=ANY, ChangesHostByPlan, |pcs, args| hosts::setup::run(pcs.options, args))
        .with_options(
            "--name --start --enable --wait --force --no-cluster-uuid --no-keys-sync --corosync_conf \
             --overwrite --transport --token --token_coefficient --join --consensus \
             --miss_count_const --fail_recv_const --netmtu --wait_for_all --auto_tie_breaker \
             --last_man_standing --last_man_standing_window --request-timeout --rrpmode --addr0 \
             --addr1 --mcast0 --mcast1 --mcastport0 --mcastport1",
        )
        .on_file_with("--corosync_conf")
        .with_help(&[help(
            "setup <cluster name> (<node name> [addr=<node address>]...)... [transport knet|udp|udpu \
             [<transport options>]] [totem <totem options>] [quorum <quorum options>] [--start \
             [--wait[=<n>]]] [--enable] [--no-keys-sync] [--no-cluster-uuid]",
            "Creates a cluster.",
            "pcs cluster setup hive node1 node2 node3 --start --enable",
        )]),
    command("config [show]", 0..=0, ReadsHost, |pcs, _| corosync_conf::listed::show(pcs.options))
        .with_options("--corosync_conf --output-format")
        .on_file_with("--corosync_conf")
        .with_help(&[help(
            "config [show] [--output-format text|cmd|json] [--corosync_conf <path>]",
            "Shows the Corosync configuration.",
            "pcs cluster config",
        )]),
    command("config update", 0..=ANY, ChangesHostByPlan, |pcs, args| {
        corosync_conf::update(pcs.options, args)
    })
    .with_options("--corosync_conf --skip-offline --request-timeout")
    .on_file_with("--corosync_conf")
    .with_help(&[help(
        "config update [transport <transport options>] [compression <compression options>] \
         [crypto <crypto options>] [totem <totem options>] [--corosync_conf <path>]",
        "Changes the Corosync configuration.",
        "pcs cluster config update totem token=5000",
    )]),
    command("config uuid generate", 0..=0, ChangesHostByPlan, |pcs, _| corosync_conf::new_uuid(pcs.options))
        .with_options("--corosync_conf --force --skip-offline")
        .on_file_with("--corosync_conf")
        .with_help(&[help(
            "config uuid generate [--force]",
            "Generates a new cluster UUID.",
            "pcs cluster config uuid generate",
        )]),
    command("rename", 1..=1, ChangesHostByPlan, |pcs, args| {
        hosts::reconfigure::rename(pcs.options, &args[0])
    })
    .with_options("--skip-offline --force --request-timeout")
    .with_help(&[help(
        "rename <new name>",
        "Renames the cluster.",
        "pcs cluster rename hive2",
    )]),
    command("authkey corosync", 0..=1, ChangesHostByPlan, |pcs, args| {
        hosts::reconfigure::new_key(pcs.options, first(args))
    })
    .with_options("--force --skip-offline --request-timeout")
    .with_help(&[help(
        "authkey corosync [<path>]",
        "Replaces the Corosync authentication key.",
        "pcs cluster authkey corosync",
    )]),
    command("start", 0..=ANY, StartsOrStopsNodes, |pcs, args| hosts::power::start(pcs.options, &strs(args)))
        .with_options("--all --wait --request-timeout")
        .with_help(&[help(
            "start [--all | <node>...] [--wait[=<n>]]",
            "Starts the cluster on this host, on others or on all.",
            "pcs cluster start --all",
        )]),
    command("stop", 0..=ANY, StartsOrStopsNodes, |pcs, args| hosts::power::stop(pcs.options, &strs(args)))
        .with_options("--all --force --pacemaker --corosync --request-timeout")
        .with_help(&[help(
            "stop [--all | <node>...] [--pacemaker | --corosync]",
            "Stops the cluster on this host, on others or on all; resources are moved first.",
            "pcs cluster stop node2",
        )]),
    command("kill", 0..=0, ChangesHost, |_, _| hosts::power::kill()).with_options("-f").with_help(&[help(
        "kill",
        "Kills the cluster's daemons on this host.",
        "pcs cluster kill",
    )]),
    command("enable", 0..=ANY, ChangesHostByPlan, |pcs, args| {
        hosts::power::set_enabled(pcs.options, &strs(args), true)
    })
    .with_options("--all --request-timeout")
    .with_help(&[help(
        "enable [--all | <node>...]",
        "Starts the cluster when the host boots.",
        "pcs cluster enable --all",
    )]),
    command("disable", 0..=ANY, ChangesHostByPlan, |pcs, args| {
        hosts::power::set_enabled(pcs.options, &strs(args), false)
    })
    .with_options("--all --request-timeout")
    .with_help(&[help(
        "disable [--all | <node>...]",
        "Disables starting the cluster at boot.",
        "pcs cluster disable --all",
    )]),
    command("auth", 0..=ANY, ChangesHost, |pcs, args| hosts::auth::cluster(pcs.options, &strs(args)))
        .with_options("--corosync_conf --username --password --force --yes --request-timeout")
        .with_help(&[help(
            "auth [-u <username>] [-p <password>]",
            "Authenticates this host to the cluster's hosts.",
            "pcs cluster auth -u hacluster",
        )]),
    command("status", 0..=0, Reads, |pcs, _| live::print_cluster_status(&mut pcs.session()?))
        .with_options("-f")
        .with_help(&[help("status", "The cluster and its nodes.", "pcs cluster status")]),
    command("sync [corosync]", 0..=0, ChangesHostByPlan, |pcs, _| hosts::config::sync(pcs.options))
        .with_options("--request-timeout")
        .with_help(&[help(
            "sync [corosync]",
            "Copies Corosync's configuration to all hosts.",
            "pcs cluster sync",
        )]),
    command("cib", 0..=ANY, Local, |pcs, args| cib_file::cib(&mut pcs.session()?, &strs(args), pcs.options))
        .with_options("-f --config")
        .with_help(&[help(
            "cib [filename] [scope=<scope> | --config]",
            "The configuration as XML.",
            "pcs cluster cib before.xml",
        )]),
    command("cib-push", 1..=ANY, ChangesCib, |pcs, args| {
        cib_file::push(&mut pcs.session()?, &strs(args), pcs.options)
    })
    .with_options("-f --config --wait")
    .with_help(&[help(
        "cib-push <filename> [--wait[=<n>]] [diff-against=<filename_original> | scope=<scope> | \
         --config]",
        "Loads the configuration from a file; with 'diff-against', only the changes since that copy.",
        "pcs cluster cib-push after.xml diff-against=before.xml",
    )]),
    command("cib-upgrade", 0..=0, ChangesCib, |pcs, _| cib_file::upgrade(&mut pcs.session()?))
        .with_options("-f")
        .with_help(&[help(
            "cib-upgrade",
            "Upgrades the configuration to the latest schema.",
            "pcs cluster cib-upgrade",
        )]),
    command("edit", 0..=ANY, Local, |pcs, args| {
        cib_file::edit(&mut pcs.session()?, &strs(args), pcs.options)
    })
    .with_options("-f --config")
    .with_help(&[help(
        "edit [scope=<scope> | --config]",
        "Opens the configuration in an editor.",
        "pcs cluster edit scope=resources",
    )]),
    command("link add", 1..=ANY, ChangesHostByPlan, |pcs, args| {
        hosts::reconfigure::add_link(pcs.options, args)
    })
    .with_options("--skip-offline --force --request-timeout")
    .with_help(&[help(
        "link add <node_name>=<node_address>... [options <link options>]",
        "Adds a Corosync link.",
        "pcs cluster link add node1=198.51.100.1 node2=198.51.100.2",
    )]),
    command("link delete|remove", 1..=ANY, ChangesHostByPlan, |pcs, args| {
        hosts::reconfigure::remove_links(pcs.options, args)
    })
    .with_options("--skip-offline --force --request-timeout")
    .with_help(&[
        help(
            "link delete <linknumber> [<linknumber>]...",
            "Removes Corosync links.",
            "pcs cluster link delete 1",
        ),
        help(
            "link remove <linknumber> [<linknumber>]...",
            "The same as 'link delete'.",
            "pcs cluster link remove 1",
        ),
    ]),
    command("link update", 2..=ANY, ChangesHostByPlan, |pcs, args| {
        hosts::reconfigure::update_link(pcs.options, &args[0], &args[1..])
    })
    .with_options("--skip-offline --force --request-timeout")
    .with_help(&[help(
        "link update <linknumber> [<node_name>=<node_address>...] [options <link options>]",
        "Changes a Corosync link.",
        "pcs cluster link update 1 options link_priority=5",
    )]),
    command("node add", 1..=ANY, ChangesHostByPlan, |pcs, args| {
        hosts::nodes::add(pcs.options, None, &args[0], &strs(&args[1..]))
    })
    .with_options(
        "--start --enable --wait --force --skip-offline --no-watchdog-validation \
         --request-timeout",
    )
    .with_help(&[help(
        "node add <node name> [addr=<node address>]... [watchdog=<watchdog path>] [device=<SBD \
         device path>]... [--start [--wait[=<n>]]] [--enable] [--no-watchdog-validation]",
        "Adds a node to the cluster.",
        "pcs cluster node add node4 addr=192.0.2.4 --start --enable",
    )]),
    command("node delete|remove", 1..=ANY, ChangesHostByPlan, |pcs, args| {
        hosts::nodes::remove(pcs.options, &strs(args))
    })
    .with_options("--force --skip-offline --request-timeout")
    .with_help(&[
        help(
            "node delete <node name> [<node name>]...",
            "Removes nodes from the cluster.",
            "pcs cluster node delete node4",
        ),
        help(
            "node remove <node name> [<node name>]...",
            "The same as 'node delete'.",
            "pcs cluster node remove node4",
        ),
    ]),
    command("node add-remote", 1..=ANY, ChangesHost, |pcs, args| pcs.add_remote(args))
        .with_options("-f --force --wait --corosync_conf --skip-offline --request-timeout --no-default-ops")
        .on_file_with("-f")
        .with_help(&[help(
            "node add-remote <node name> [<node address>] [options] [op <operation action> <operation \
             options> [<operation action> <operation options>]...] [meta <meta options>...] \
             [--wait[=<n>]]",
            "Adds a remote node, which runs resources without being a full member.",
            "pcs cluster node add-remote edge1 192.0.2.21",
        )]),
    command("node delete-remote|remove-remote", 1..=1, ChangesHost, |pcs, args| {
        pcs.remove_hosts(|cib| remote_nodes::remove_remote(cib, &args[0], pcs.options))
    })
    // the connection is never stopped first
    .with_options("-f --force --no-stop --future --corosync_conf --skip-offline --request-timeout")
    .on_file_with("-f")
    .with_help(&[
        help(
            "node delete-remote <node identifier>",
            "Removes a remote node.",
            "pcs cluster node delete-remote edge1",
        ),
        help(
            "node remove-remote <node identifier>",
            "The same as 'node delete-remote'.",
            "pcs cluster node remove-remote edge1",
        ),
    ]),
    command("node add-guest", 2..=ANY, ChangesHost, |pcs, args| pcs.add_guest(args))
        .with_options("-f --force --wait --corosync_conf --skip-offline --request-timeout")
        .on_file_with("-f")
        .with_help(&[help(
            "node add-guest <node name> <resource id> [options] [--wait[=<n>]]",
            "Turns a virtual machine resource into a guest node.",
            "pcs cluster node add-guest guest1 vm1 remote-addr=192.0.2.31",
        )]),
    command("node delete-guest|remove-guest", 1..=1, ChangesHost, |pcs, args| {
        pcs.remove_hosts(|cib| remote_nodes::remove_guest(cib, &args[0], pcs.options))
    })
    .with_options("-f --force --wait --corosync_conf --skip-offline --request-timeout")
    .on_file_with("-f")
    .with_help(&[
        help(
            "node delete-guest <node identifier>",
            "Removes a guest node and keeps its resource.",
            "pcs cluster node delete-guest guest1",
        ),
        help(
            "node remove-guest <node identifier>",
            "The same as 'node delete-guest'.",
            "pcs cluster node remove-guest guest1",
        ),
    ]),
    command("node add-outside", 2..=ANY, ChangesHostByPlan, |pcs, args| {
        hosts::nodes::add(pcs.options, Some(&args[0]), &args[1], &strs(&args[2..]))
    })
    .with_options(
        "--start --enable --wait --force --skip-offline --no-watchdog-validation \
         --request-timeout",
    )
    .with_help(&[help(
        "node add-outside <cluster node name> <new node name> [addr=<node address>]... \
         [watchdog=<watchdog path>] [device=<SBD device path>]... [--start [--wait[=<n>]]] \
         [--enable]",
        "The same as 'node add', run on a host that is not in the cluster.",
        "pcs cluster node add-outside node1 node4 addr=192.0.2.4",
    )]),
    command("node rename-corosync", 2..=2, ChangesHostByPlan, |pcs, args| {
        hosts::nodes::rename_in_corosync(pcs.options, &args[0], &args[1])
    })
    .with_options("--skip-offline --request-timeout")
    .with_help(&[help(
        "node rename-corosync <old name> <new name>",
        "Renames a node of a stopped cluster.",
        "pcs cluster node rename-corosync node4 db4",
    )]),
    command("node rename-cib", 2..=2, ChangesCib, |pcs, args| {
        hosts::nodes::rename_in_cib(pcs.options, &args[0], &args[1])
    })
    .with_options("-f --force")
    .with_help(&[help(
        "node rename-cib <old name> <new name>",
        "Renames a node in constraints and fencing; run it after 'rename-corosync', with the cluster started.",
        "pcs cluster node rename-cib node4 db4",
    )]),
    command("node clear", 1..=1, ActsOnCluster, |pcs, args| hosts::nodes::clear(pcs.options, &args[0]))
        .with_options("--force")
        .with_help(&[help(
            "node clear <node name>",
            "Clears the remaining state of a removed node.",
            "pcs cluster node clear node4",
        )]),
    command("uidgid", 0..=0, ReadsHost, |_, _| done(uidgid::list(&uidgid::folder())))
        .with_options("-f")
        .with_help(&[help("uidgid", "Users and groups that may connect to Corosync.", "pcs cluster uidgid")]),
    command("uidgid add", 1..=ANY, ChangesHost, |_, args| {
        done(uidgid::add(&uidgid::folder(), &uidgid::read(&strs(args))?))
    })
    .with_options("-f")
    .with_help(&[help(
        "uidgid add [uid=<uid>] [gid=<gid>]",
        "Allows a user or group to connect to Corosync.",
        "pcs cluster uidgid add uid=monitor",
    )]),
    command("uidgid delete|remove", 1..=ANY, ChangesHost, |_, args| {
        done(uidgid::remove(&uidgid::folder(), &uidgid::read(&strs(args))?))
    })
    .with_options("-f")
    .with_help(&[
        help("uidgid delete [uid=<uid>] [gid=<gid>]", "Removes a user's or group's access to Corosync.", "pcs cluster uidgid delete uid=monitor"),
        help(
            "uidgid remove [uid=<uid>] [gid=<gid>]",
            "The same as 'uidgid delete'.",
            "pcs cluster uidgid remove uid=monitor",
        ),
    ]),
    command("corosync", 0..=1, ReadsHost, |_, args| hosts::config::print(first(args)))
        .with_options("--request-timeout")
        .with_help(&[help(
            "corosync [node]",
            "Corosync's configuration as a file.",
            "pcs cluster corosync node2",
        )]),
    command("reload corosync", 0..=0, ChangesHost, |_, _| hosts::config::reload())
        .with_options("-f")
        .with_help(&[help(
            "reload corosync",
            "Reloads the Corosync configuration.",
            "pcs cluster reload corosync",
        )]),
    command("destroy", 0..=0, ChangesHostByPlan, |pcs, _| hosts::power::destroy(pcs.options))
        .with_options("--all --force --yes --request-timeout")
        .with_help(&[help(
            "destroy [--all] [--force]",
            "Removes the cluster's configuration from this host, or from all.",
            "pcs cluster destroy --all",
        )]),
    command("verify", 0..=0, Reads, |pcs, _| {
        cluster::verify(&mut pcs.session()?, pcs.options.flag("--full"))
    })
    .with_options("-f --full")
    .with_help(&[help(
        "verify [--full] [-f <filename>]",
        "Checks the configuration for errors.",
        "pcs cluster verify --full",
    )]),
    command("report", 1..=1, Local, |pcs, args| hosts::report(pcs.options, &args[0]))
        .with_options("--from --to --force")
        .with_help(&[help(
            "report [--from \"YYYY-M-D H:M:S\" [--to \"YYYY-M-D H:M:S\"]] <dest>",
            "Collects logs and status into an archive for troubleshooting.",
            "pcs cluster report /tmp/report",
        )]),
    command("standby", 0..=ANY, ChangesCib, |pcs, args| pcs.old_node_mode("standby", &strs(args)))
        .with_options("-f --force --wait --all"),
    command("unstandby", 0..=ANY, ChangesCib, |pcs, args| pcs.old_node_mode("unstandby", &strs(args)))
        .with_options("-f --force --wait --all"),
    lenient("pcsd-status", 0..=ANY, ReadsHost, |_, args| hosts::auth::status(&strs(args)))
        .with_options("--request-timeout"),
];
