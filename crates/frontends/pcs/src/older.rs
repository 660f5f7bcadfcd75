//! Commands of older versions that have another name today (rule 5d.10).

use change::Configuration;
use change::clones::{clone_around, is_promotable};

use crate::words::Options;

/// The words that begin a part of `resource create`.
pub const KEYWORDS: [&str; 6] = ["op", "meta", "clone", "promotable", "bundle", "group"];

/// The same command as it is typed today; `None`: it is none of the old ones.
pub fn today(words: &[String]) -> Option<Vec<String>> {
    let typed: Vec<&str> = words.iter().map(String::as_str).collect();
    let (now, rest): (Vec<&str>, &[&str]) = match typed.as_slice() {
        // the name of the clone stood first
        ["resource", "master", id, resource, rest @ ..] if !resource.contains('=') => {
            (vec!["resource", "promotable", resource, id], rest)
        }
        ["resource", "master", rest @ ..] if !rest.is_empty() => (vec!["resource", "promotable"], rest),
        ["resource", "failcount", "reset", rest @ ..] => (vec!["resource", "cleanup"], rest),
        [group @ ("resource" | "stonith"), "failcount", first, ..]
            if !["show", "reset", "help"].contains(first) =>
        {
            (vec![group, "failcount", "show"], &typed[2..])
        }
        ["constraint", "location", "delete" | "remove", _, _, ..] => {
            (vec!["constraint", "delete"], &typed[3..])
        }
        ["cluster", "remote-node", "add", rest @ ..] => (vec!["cluster", "node", "add-guest"], rest),
        ["cluster", "remote-node", "remove" | "delete", rest @ ..] => {
            (vec!["cluster", "node", "delete-guest"], rest)
        }
        ["cluster", "quorum", rest @ ..] => (vec!["quorum"], rest),
        _ => return None,
    };
    Some(now.into_iter().chain(rest.iter().copied()).map(str::to_owned).collect())
}

/// Rewrites `master`, `--master` and `--clone` in the words after `resource create ID AGENT`. Options that follow them
/// belong to the clone, and with `--master` so do the meta attributes. The flags may also stand in the middle of the
/// primitive's options, so those stay with it: see [`sort_out`].
pub fn clone_keywords(
    words: &[String],
    options: &Options,
    is_parameter: &dyn Fn(&str) -> bool,
) -> Vec<String> {
    let mut new = words.to_vec();
    for (at, word) in new.iter_mut().enumerate() {
        let is_id = at > 0
            && ["clone", "promotable", "bundle", "group", "before", "after"].contains(&&*words[at - 1]);
        if word == "master" && !is_id || word == "meta" && options.flag("--master") {
            "promotable".clone_into(word);
        }
    }
    for (flag, keyword) in [("--clone", "clone"), ("--master", "promotable")] {
        if options.flag(flag) {
            let at = options.words_before_clone.checked_sub(4).filter(|at| *at < words.len());
            new = sort_out(&new, at.unwrap_or(words.len()), keyword, is_parameter);
        }
    }
    new
}

/// Inserts the keyword of a flag that stood before the word `at`. Of the words after it, the agent's parameters and the
/// rest of an operation stay with the primitive.
fn sort_out(words: &[String], at: usize, keyword: &str, is_parameter: &dyn Fn(&str) -> bool) -> Vec<String> {
    let is_keyword = |word: &&String| KEYWORDS.contains(&word.as_str());
    let section = words[..at].iter().rfind(is_keyword).map(String::as_str);
    let end = at + words[at..].iter().take_while(|word| !is_keyword(word)).count();
    let (mut parameters, mut kept, mut of_clone) = (Vec::new(), words[..at].to_vec(), Vec::new());
    for (index, word) in words.iter().enumerate().take(end).skip(at) {
        let name = word.split_once('=').map(|(name, _)| name);
        // a word without `=` is an action if an option of an operation follows, and otherwise the clone's id
        let option = name.or_else(|| Some(words.get(index + 1)?.split_once('=')?.0));
        let list = match section {
            Some("op") if option.is_some_and(|it| change::operations::OPTIONS.contains(&it)) => &mut kept,
            _ if !name.is_some_and(is_parameter) => &mut of_clone,
            None | Some("meta") => &mut kept,
            Some(_) => &mut parameters,
        };
        list.push(word.clone());
    }
    [&parameters[..], &kept, &[keyword.to_owned()], &of_clone, &words[end..]].concat()
}

/// Replaces `NAME-master`, the id that pcs 0.9 gave to the promotable clone of NAME, unless something has that name.
pub fn resolve_masters(words: &[String], read: impl FnOnce() -> Option<Configuration>) -> Vec<String> {
    // the words that name existing resources
    let (first, count) = match crate::strs(words).as_slice() {
        ["resource", "create" | "clone" | "promotable" | "group" | "bundle", ..] => (0, 0),
        ["constraint", "location", "add", ..] => (4, 1),
        ["constraint", "location", _, "prefers" | "avoids" | "rule", ..] => (2, 1),
        ["constraint", "ticket", "add", ..] => (4, 2),
        ["tag", ..] => (3, words.len()),
        ["resource" | "constraint" | "status", ..] => (2, words.len()),
        _ => (0, 0),
    };
    let mut words = words.to_vec();
    let old: Vec<_> = words.iter_mut().skip(first).take(count).filter(|it| it.ends_with("-master")).collect();
    if !old.is_empty()
        && let Some(cib) = read()
    {
        for word in old.into_iter().filter(|it| cib.by_id(it).is_none() && !cib.has_node(it)) {
            let clone = word.strip_suffix("-master").and_then(|name| clone_around(&cib, cib.resource(name)?));
            if let Some(clone) = clone.filter(|it| is_promotable(&cib, *it)) {
                cib.id(clone).clone_into(word);
            }
        }
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    fn renamed(line: &str) -> Option<String> {
        today(&line.split(' ').map(str::to_owned).collect::<Vec<_>>()).map(|words| words.join(" "))
    }

    #[test]
    fn old_commands_have_a_name_of_today() {
        let pairs = [
            ("resource master m web notify=true", "resource promotable web m notify=true"),
            ("resource master web notify=true", "resource promotable web notify=true"),
            ("resource failcount reset web", "resource cleanup web"),
            ("cluster remote-node add guest vm", "cluster node add-guest guest vm"),
            ("cluster remote-node remove guest", "cluster node delete-guest guest"),
            ("cluster quorum status", "quorum status"),
        ];
        for (old, new) in pairs {
            assert_eq!(renamed(old).as_deref(), Some(new));
        }
        assert_eq!(renamed("resource config web"), None);
    }
}
