//! The commands in groups, for `systole --help` and the reference.

use clap::Command;

const GROUPS: [(&str, &[&str]); 5] = [
    ("Everyday commands", &["status", "why", "doctor", "verify", "events", "watch", "console"]),
    ("Configuration", &["pcs", "crm", "apply", "maintenance", "history", "diff", "undo"]),
    ("Setup", &["demo", "cluster", "fence", "host", "adopt", "backup", "restore"]),
    ("Analysis", &["survive", "simulate", "replay", "metrics"]),
    ("Services", &["daemon", "remote", "bus"]),
];

/// These parse their own arguments, so clap does not know them.
const SHELLS: [(&str, &str); 2] = [
    ("pcs", "Configure and control the cluster with pcs commands"),
    ("crm", "Configure and control the cluster with the crm shell"),
];

/// Headings, each with the names and summaries of its commands. A command in no group is listed last.
pub fn groups(program: &Command) -> Vec<(&'static str, Vec<(String, String)>)> {
    let own = program.get_subcommands().filter(|it| !it.is_hide_set());
    let own = own.map(|it| (it.get_name().to_owned(), it.get_about().unwrap_or_default().to_string()));
    let mut rest: Vec<_> =
        own.chain(SHELLS.map(|(name, about)| (name.to_owned(), about.to_owned()))).collect();
    let mut take = |name: &&str| rest.iter().position(|it| it.0 == *name).map(|at| rest.remove(at));
    let mut groups =
        GROUPS.map(|(title, names)| (title, names.iter().filter_map(&mut take).collect())).to_vec();
    groups.push(("Other", rest));
    groups
}

/// Replaces clap's single list of commands.
pub fn grouped(program: Command) -> Command {
    let mut list = String::new();
    for (title, commands) in groups(&program) {
        list += &format!("\n{title}:\n");
        list.extend(commands.iter().map(|(name, about)| format!("  {name:<16} {about}\n")));
    }
    program
        .help_template(format!("{{about}}\n\nUsage: {{usage}}\n{list}\nOptions:\n{{options}}{{after-help}}"))
}
