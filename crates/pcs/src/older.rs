//! Commands of older versions that have another name today (rule 5d.10).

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
