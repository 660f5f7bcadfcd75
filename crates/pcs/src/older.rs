//! Commands of older versions that have another name today (rule 5d.10).

use change::Configuration;
use change::clones::{clone_around, is_promotable};

use crate::words::Options;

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
/// belong to the clone, and with `--master` so do the meta attributes.
pub fn clone_keywords(words: &[String], options: &Options) -> Vec<String> {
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
            new.insert(at.unwrap_or(words.len()), keyword.to_owned());
        }
    }
    new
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
