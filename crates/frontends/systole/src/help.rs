//! The commands in groups, for `systole help` and the reference.

use clap::{Arg, ArgAction, Command};

/// What `systole --help` shows: one screen.
const QUESTIONS: [(&str, &str); 12] = [
    ("status", "What runs where, and is anything wrong?"),
    ("why", "Why does this service run there, or not at all?"),
    ("incidents", "What happened last night, and how long was the outage?"),
    ("doctor", "What will go wrong at the next failure?"),
    ("service", "How do I add or move a service? (its data: 'disk', 'database')"),
    ("resource", "How do I stop, start or clean up a resource?"),
    ("drain", "How do I take a node out safely? ('undrain' puts it back)"),
    ("roll", "How do I update and reboot all nodes?"),
    ("maintenance", "How do I keep the cluster from reacting while I work?"),
    ("history", "Who changed the configuration? ('undo' reverts a change)"),
    ("fence", "Does fencing work, and how do I set it up?"),
    ("cluster", "How do I create a cluster, or add a node?"),
];

const FURTHER: &str = "\
All commands:     systole help
One command:      systole COMMAND --help
Try it, no root:  systole demo
Pacemaker's:      systole pcs, systole crm, systole crm_mon, ...
";

const GROUPS: [(&str, &[&str]); 6] = [
    ("Everyday commands", &["status", "why", "doctor", "verify", "incidents", "events", "watch", "console"]),
    (
        "Services and nodes",
        &["service", "disk", "database", "resource", "node", "maintenance", "roll", "drain", "undrain"],
    ),
    ("Configuration", &["pcs", "crm", "apply", "history", "diff", "undo"]),
    ("Setup", &["demo", "cluster", "fence", "notify", "host", "adopt", "backup", "restore"]),
    ("Analysis", &["survive", "simulate", "replay", "metrics"]),
    ("Daemons", &["daemon", "remote", "bus"]),
];

/// These parse their own arguments, so clap does not know them.
const SHELLS: [(&str, &str); 2] = [
    ("pcs", "Configure and control the cluster with pcs commands"),
    ("crm", "Configure and control the cluster with the crm shell"),
];

/// Short for the commands of `pcs` with these names.
pub const OF_PCS: [(&str, &str); 2] = [
    ("resource", "Create, stop, move and clean up resources: the same as 'pcs resource'"),
    ("node", "Put nodes into standby, and set their attributes: the same as 'pcs node'"),
];

/// The command that does what other programs call by this word.
pub fn usual_word(word: &str) -> Option<&'static str> {
    Some(match word {
        "add" | "create" => "service add",
        "start" | "enable" => "resource enable",
        "stop" | "disable" => "resource disable",
        "restart" => "resource restart",
        "move" | "migrate" | "switchover" => "resource move",
        "cleanup" => "resource cleanup",
        "delete" | "remove" => "resource delete",
        "standby" => "node standby",
        "unstandby" => "node unstandby",
        "log" | "logs" => "events",
        "patch" | "reboot" | "update" => "roll",
        _ => return None,
    })
}

/// Headings, each with the names and summaries of its commands. A command in no group is listed last.
pub fn groups(program: &Command) -> Vec<(&'static str, Vec<(String, String)>)> {
    let own = program.get_subcommands().filter(|it| !it.is_hide_set());
    let own = own.map(|it| (it.get_name().to_owned(), it.get_about().unwrap_or_default().to_string()));
    let mut rest: Vec<_> = own
        .chain(SHELLS.into_iter().chain(OF_PCS).map(|(name, about)| (name.to_owned(), about.to_owned())))
        .collect();
    let mut take = |name: &&str| rest.iter().position(|it| it.0 == *name).map(|at| rest.remove(at));
    let mut groups =
        GROUPS.map(|(title, names)| (title, names.iter().filter_map(&mut take).collect())).to_vec();
    groups.push(("Other", rest));
    groups
}

/// Replaces clap's single list of commands: by the everyday ones, or by all in their groups.
pub fn grouped(program: Command, wants_all: bool) -> Command {
    let option = Arg::new("help-all").long("help-all").action(ArgAction::Help).help("List all commands");
    let program = program.arg(option);
    if !wants_all {
        let line = |(name, question): &(&str, &str)| format!("  {name:<12} {question}\n");
        let list = String::from_iter(QUESTIONS.iter().map(line));
        return program.help_template(format!("{{about}}\n\nUsage: {{usage}}\n\n{list}\n{FURTHER}"));
    }
    let mut list = String::new();
    for (title, commands) in groups(&program) {
        list += &format!("\n{title}:\n");
        list.extend(commands.iter().map(|(name, about)| format!("  {name:<16} {about}\n")));
    }
    program
        .help_template(format!("{{about}}\n\nUsage: {{usage}}\n{list}\nOptions:\n{{options}}{{after-help}}"))
}
