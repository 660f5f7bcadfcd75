//! How commands are written. Each group has a text; an entry begins with the command's words, four blanks in.

const MAIN: &str = include_str!("main.txt");
const GROUPS: [(&str, &str); 18] = [
    ("acl", include_str!("acl.txt")),
    ("alert", include_str!("alert.txt")),
    ("booth", include_str!("booth.txt")),
    ("client", include_str!("client.txt")),
    ("cluster", include_str!("cluster.txt")),
    ("config", include_str!("config.txt")),
    ("constraint", include_str!("constraint.txt")),
    ("dr", include_str!("dr.txt")),
    ("host", include_str!("host.txt")),
    ("node", include_str!("node.txt")),
    ("pcsd", include_str!("pcsd.txt")),
    ("property", include_str!("property.txt")),
    ("qdevice", include_str!("qdevice.txt")),
    ("quorum", include_str!("quorum.txt")),
    ("resource", include_str!("resource.txt")),
    ("status", include_str!("status.txt")),
    ("stonith", include_str!("stonith.txt")),
    ("tag", include_str!("tag.txt")),
];

/// `pcs --help`.
pub fn main() -> String {
    format!("\n{MAIN}")
}

/// All that can be typed.
pub fn complete() -> String {
    let groups = GROUPS.iter().map(|(_, text)| format!("\n{text}"));
    std::iter::once(MAIN.to_owned()).chain(groups).collect()
}

/// What to show for words that make no command: the entries that they begin, and a similar word if one is known.
pub fn of_command(words: &[String]) -> String {
    let Some((group, rest)) = words.split_first() else { return main() };
    let rest: Vec<&str> = rest.iter().map(String::as_str).collect();
    match text_of(group) {
        Some(text) => format!("{}{}", of_route(text, &route(text, &rest)), meant(&[group], &rest, text)),
        None => {
            let names = GROUPS.iter().map(|(name, _)| *name);
            format!("{}{}", main(), similar(group, names, "pcs").unwrap_or_default())
        }
    }
}

/// `pcs GROUP help WORDS`.
pub fn asked(group: &str, words: &[&str]) -> String {
    text_of(group).map_or_else(main, |text| of_route(text, words))
}

/// The first words of all commands.
pub fn groups() -> impl Iterator<Item = &'static str> {
    GROUPS.iter().map(|(name, _)| *name)
}

/// How the commands of a group are written.
pub fn entries(group: &str) -> impl Iterator<Item = &'static str> {
    text_of(group).into_iter().flat_map(str::lines).filter(|line| is_entry(line)).map(str::trim)
}

fn text_of(group: &str) -> Option<&'static str> {
    GROUPS.iter().find(|(name, _)| *name == group).map(|(_, text)| *text)
}

/// The words that each entry begins with; one in brackets may be left out.
fn commands(text: &str) -> impl Iterator<Item = Vec<&str>> {
    let entries = text.lines().filter(|line| is_entry(line));
    entries.map(|line| {
        let mut words = Vec::new();
        for word in line.split_whitespace() {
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

/// Whether a command begins so: its group and the word after it are known. What follows may be names.
pub fn is_known(words: &[String]) -> bool {
    let Some((group, rest)) = words.split_first() else { return true };
    let begins =
        |text| rest.first().is_none_or(|word| commands(text).any(|it| it.first() == Some(&word.as_str())));
    text_of(group).is_some_and(begins)
}

/// Whether the words are those of a command: what it takes may follow, or be missing.
pub fn is_complete(words: &[String]) -> bool {
    let Some((group, rest)) = words.split_first() else { return false };
    let rest: Vec<&str> = rest.iter().map(String::as_str).collect();
    let entries = text_of(group).into_iter().flat_map(|text| text.lines().filter(|line| is_entry(line)));
    let fits = |line: &str| {
        let command = commands(line).next().unwrap_or_default();
        let may_end_before = command.last().is_some_and(|last| line.contains(&format!("[{last}")));
        let least = command.len() - usize::from(may_end_before);
        rest.starts_with(&command) || (rest.len() == least && command.starts_with(&rest))
    };
    entries.into_iter().any(fits)
}

fn is_entry(line: &str) -> bool {
    line.strip_prefix("    ").is_some_and(|rest| !rest.starts_with(' ') && !rest.is_empty())
}

/// The words as far as commands begin with them, with an empty one where another would have been needed.
fn route<'w>(text: &str, words: &[&'w str]) -> Vec<&'w str> {
    let begins = |words: &[&str]| commands(text).any(|command| command.starts_with(words));
    let known = (0..=words.len()).rev().find(|length| begins(&words[..*length])).unwrap_or(0);
    let mut route = words[..known].to_vec();
    let goes_on = commands(text).any(|command| command.len() > known && command.starts_with(&route));
    if known < words.len() && goes_on {
        route.push("");
    }
    route
}

fn of_route(text: &str, route: &[&str]) -> String {
    let wanted = route.join(" ");
    if route.is_empty() {
        return format!("\n{text}");
    }
    let mut shown = Vec::new();
    let mut is_wanted = false;
    for line in text.lines() {
        if is_entry(line) {
            is_wanted = line[4..].starts_with(&wanted);
        } else if line.starts_with(|letter: char| letter != ' ') {
            is_wanted = false;
        }
        if is_wanted {
            shown.push(line);
        }
    }
    if shown.is_empty() {
        let shorter = &route[..route.len() - 1];
        return of_route(text, if shorter.is_empty() { &[""] } else { shorter });
    }
    let title = text.lines().next().unwrap_or_default().replace("[commands]", &wanted);
    format!("\n{title}\n{}\n", shown.join("\n").trim_end())
}

/// A line for a word that is nearly one that could stand there.
fn meant(before: &[&str], words: &[&str], text: &str) -> String {
    let known = route(text, words);
    let Some((_, known)) = known.split_last().filter(|(last, _)| last.is_empty()) else {
        return String::new();
    };
    let next = commands(text).filter(|command| command.starts_with(known));
    let next: Vec<&str> = next.filter_map(|command| command.get(known.len()).copied()).collect();
    let before = [&["pcs"], before, known].concat().join(" ");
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
    fn half_a_command_is_none() {
        let is_complete = |line: &str| {
            let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
            super::is_complete(&words)
        };
        assert!(is_complete("resource create a b") && is_complete("tag") && is_complete("acl config"));
        assert!(!is_complete("stonith sbd") && !is_complete("host") && !is_complete("resource nonsense"));
    }

    #[test]
    fn a_similar_word_is_told() {
        let words = ["resource", "crate"].map(str::to_owned);
        assert!(of_command(&words).ends_with("did you mean 'pcs resource create'?\n"));
    }
}
