//! The help of pcs, made from the table of commands.

use crate::table::{GROUPS, Group, Help};

pub const SYNTAX: &str = "[-f file] [-h] [commands]...";

pub const ABOUT: &str = "Control and configure a cluster with pcs syntax.";

/// The general options, each with its description.
pub const OPTIONS: &[(&str, &str)] = &[
    ("-h, --help", "Display usage and exit; 'pcs COMMAND --help' says more."),
    ("-f file", "Work on a file instead of the cluster."),
    ("--force", "Override errors that can be forced."),
    ("--wait[=n]", "Wait until the cluster has applied the change, for at most n seconds."),
    ("--dry-run", "Change nothing: show what would happen, and for how long."),
    ("--debug", "Print each request to the cluster, and its response."),
    ("--version", "Print the version."),
];

pub const EXAMPLES: &[&str] = &[
    "pcs cluster setup my_cluster node1 node2 --start --enable",
    "pcs resource create VIP ocf:heartbeat:IPaddr2 ip=192.0.2.120 cidr_netmask=24 op monitor interval=30s",
    "pcs constraint location VIP prefers node1=60",
    "pcs -f /tmp/cib.xml resource create A ocf:pacemaker:Dummy",
];

/// `pcs --help`.
pub fn main() -> String {
    let options: Vec<_> = OPTIONS.iter().map(|(name, about)| format!("    {name:<19}{about}\n")).collect();
    let groups: Vec<_> = GROUPS.iter().map(|it| format!("    {:<12}{}\n", it.name, it.summary)).collect();
    format!(
        "\nUsage: pcs {SYNTAX}\n{ABOUT}\n\nOptions:\n{}\nCommands:\n{}\nExamples:\n    {}\n",
        options.concat(),
        groups.concat(),
        EXAMPLES.join("\n    ")
    )
}

/// All that can be typed.
pub fn complete() -> String {
    let mut groups: Vec<String> = GROUPS.iter().map(of_group).collect();
    groups.sort();
    main().trim_start().to_owned() + &groups.concat()
}

/// What to show for words that make no command: the entries that they begin, and a similar word if one is known.
pub fn of_command(words: &[String]) -> String {
    let Some((group, rest)) = words.split_first() else { return main() };
    let rest: Vec<&str> = rest.iter().map(String::as_str).collect();
    match Group::named(group) {
        Some(group) => format!("{}{}", of_route(group, &route(group, &rest)), meant(group, &rest)),
        None => {
            let names = GROUPS.iter().map(|group| group.name);
            format!("{}{}", main(), similar(group, names, "pcs").unwrap_or_default())
        }
    }
}

/// `pcs GROUP help WORDS`.
pub fn asked(group: &str, words: &[&str]) -> String {
    Group::named(group).map_or_else(main, |group| of_route(group, words))
}

fn of_group(group: &Group) -> String {
    let Group { name, syntax, about, heading, examples, .. } = group;
    let mut text =
        format!("\nUsage: pcs {name} {syntax}\n{about}\n\n{heading}:\n{}", listed(group.entries()));
    if !examples.is_empty() {
        text.push_str(&format!("\nExamples:\n\n    {}\n", examples.join("\n    ")));
    }
    text
}

fn listed<'h>(entries: impl Iterator<Item = &'h Help>) -> String {
    let entry = |Help { syntax, about, example }: &Help| {
        format!("    {syntax}\n        {}\n        Example: {example}\n", about.replace('\n', "\n        "))
    };
    entries.map(entry).collect::<Vec<_>>().join("\n")
}

/// The words that each entry begins with; one in brackets may be left out.
fn commands(group: &Group) -> impl Iterator<Item = Vec<&str>> {
    group.entries().map(|entry| {
        let mut words = Vec::new();
        for word in entry.syntax.split_whitespace() {
            let plain = word.trim_matches(['[', ']']);
            if !plain.starts_with(|letter: char| letter.is_ascii_lowercase()) || plain.contains(['=', '|']) {
                break;
            }
            words.push(plain);
            if word.starts_with('[') {
                // only these may be left out; all others stand for something
                if !["config", "show", "status"].contains(&plain) {
                    words.pop();
                }
                break;
            }
        }
        words
    })
}

/// The words as far as commands begin with them, with an empty one where another would have been needed.
fn route<'w>(group: &Group, words: &[&'w str]) -> Vec<&'w str> {
    let begins = |words: &[&str]| commands(group).any(|command| command.starts_with(words));
    let known = (0..=words.len()).rev().find(|length| begins(&words[..*length])).unwrap_or(0);
    let mut route = words[..known].to_vec();
    let goes_on = commands(group).any(|command| command.len() > known && command.starts_with(&route));
    if known < words.len() && goes_on {
        route.push("");
    }
    route
}

fn of_route(group: &Group, route: &[&str]) -> String {
    let Some((_, shorter)) = route.split_last() else { return of_group(group) };
    let wanted = route.join(" ");
    let shown = listed(group.entries().filter(|entry| entry.syntax.starts_with(&wanted)));
    if shown.is_empty() {
        return of_route(group, if shorter.is_empty() { &[""] } else { shorter });
    }
    format!("\nUsage: pcs {} {}\n{shown}", group.name, group.syntax.replace("[commands]", &wanted))
}

/// A line for a word that is nearly one that could stand there.
fn meant(group: &Group, words: &[&str]) -> String {
    let known = route(group, words);
    let Some((_, known)) = known.split_last().filter(|(last, _)| last.is_empty()) else {
        return String::new();
    };
    let next = commands(group).filter(|command| command.starts_with(known));
    let next: Vec<&str> = next.filter_map(|command| command.get(known.len()).copied()).collect();
    let before = [&["pcs", group.name], known].concat().join(" ");
    similar(words[known.len()], next.into_iter(), &before).unwrap_or_default()
}

fn similar<'a>(word: &str, known: impl Iterator<Item = &'a str>, before: &str) -> Option<String> {
    let near = cib::options::closest(known, word)?;
    Some(format!("\nThere is no '{before} {word}'; did you mean '{before} {near}'?\n"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn title(line: &str) -> String {
        let words: Vec<String> = line.split_whitespace().map(str::to_owned).collect();
        of_command(&words).lines().nth(1).unwrap_or_default().to_owned()
    }

    #[test]
    fn the_nearest_entry_is_shown() {
        assert_eq!(title("resource create a"), "Usage: pcs resource create...");
        assert_eq!(title("resource nonsense"), "Usage: pcs resource ...");
        assert_eq!(title("resource failcount reset"), "Usage: pcs resource failcount ...");
        assert_eq!(title("resource group list extra"), "Usage: pcs resource group list...");
        assert_eq!(title("acl config extra"), "Usage: pcs acl ...");
        assert_eq!(title("host"), "Usage: pcs host [commands]...");
        assert_eq!(title("nonsense"), "Usage: pcs [-f file] [-h] [commands]...");
    }

    #[test]
    fn a_similar_word_is_told() {
        let words = ["resource", "crate"].map(str::to_owned);
        assert!(of_command(&words).ends_with("did you mean 'pcs resource create'?\n"));
    }
}
