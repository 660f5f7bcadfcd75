//! Makes a failing scenario small: fewer events, resources, hosts and options.

/// Assignments without which a statement describes other hosts or agents than the scenario has.
const ESSENTIAL: [&str; 6] =
    ["interval=", "role=", "pcmk_host_list=", "remote-node=", "ip-range-start=", "provides="];

/// A smaller scenario that still `fails`. That must be false for a text with mistakes.
pub fn shrink(scenario: &str, fails: impl Fn(&str) -> bool) -> String {
    let text = |lines: &[String]| lines.join("\n") + "\n";
    let mut best: Vec<String> =
        scenario.lines().filter(|line| !line.starts_with(['#', '>'])).map(str::to_owned).collect();
    let start = best.iter().position(|line| line.starts_with("start")).map_or(0, |at| at + 1);
    let events =
        crate::shrink::shrink(&best[start..], |events| fails(&text(&[&best[..start], events].concat())));
    best.splice(start.., events);
    loop {
        let before = best.clone();
        let attempt = |best: &mut Vec<String>, candidate: Vec<String>| {
            let is_better = candidate != *best && fails(&text(&candidate));
            if is_better {
                *best = candidate;
            }
            is_better
        };
        for name in names(&before).into_iter().rev() {
            let candidate = best.iter().filter_map(|line| without(line, name)).collect();
            attempt(&mut best, candidate);
        }
        // from the end, since lines refer to those above them
        for at in (0..best.len()).rev() {
            let replaced = |best: &[String], with: &[String]| [&best[..at], with, &best[at + 1..]].concat();
            let candidate = replaced(&best, &[]);
            if !is_hardware(&best[at]) && attempt(&mut best, candidate) {
                continue;
            }
            while simpler(&best[at]).into_iter().any(|line| {
                let candidate = replaced(&best, &[line]);
                attempt(&mut best, candidate)
            }) {}
        }
        if best.len() == before.len() {
            return text(&best);
        }
    }
}

/// Such a line goes only together with all that depends on it: a cluster that lacks its hardware fails for that reason.
fn is_hardware(line: &str) -> bool {
    ["nodes ", "remotes ", "guest ", "watchdog ", "check ", "supplies "]
        .iter()
        .any(|start| line.starts_with(start))
        || line.contains("fencing-watchdog-timeout")
        || line.contains(" stonith:") && line.starts_with("primitive")
}

/// The hosts and resources that the lines define.
fn names(lines: &[String]) -> Vec<&str> {
    let mut names = Vec::new();
    for line in lines.iter().filter(|line| !line.contains(" stonith:")) {
        let mut words = line.split(' ');
        match words.next() {
            Some("nodes") => names.extend(words),
            Some("primitive" | "group" | "clone" | "bundle") => names.extend(words.next()),
            _ => {}
        }
    }
    names
}

/// The line with a name taken out of its lists. Nothing if the line is about that name.
fn without(line: &str, name: &str) -> Option<String> {
    let line = line.replace(&format!(",{name}"), "").replace(&format!("={name},"), "=");
    let is_meant =
        |word: &str| word.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with('-'));
    let (meant, rest): (Vec<&str>, Vec<&str>) = line.split(' ').partition(|word| is_meant(word));
    let stem = |word: &str| word.trim_end_matches(|one: char| one.is_ascii_digit()).to_owned();
    let is_list = rest.iter().any(|word| stem(word) == stem(name));
    (meant.is_empty() || is_list).then(|| rest.join(" "))
}

/// The line with one detail less.
fn simpler(line: &str) -> Vec<String> {
    let words: Vec<&str> = line.split(' ').collect();
    let is_optional =
        |word: &str| word.contains('=') && !ESSENTIAL.iter().any(|start| word.starts_with(start));
    let length = |at: usize| match words[at..] {
        ["after", _, "deliveries", ..] | ["op", _, "interval=0"] => Some(3),
        ["after", ..] => Some(2),
        ["meta" | "params", word] | ["meta" | "params", word, "op" | "meta", ..] if is_optional(word) => {
            Some(2)
        }
        ["try" | "halfway", ..] => Some(1),
        [word, ..] if at > 2 && is_optional(word) => Some(1),
        _ => None,
    };
    (0..words.len())
        .filter_map(|at| Some([&words[..at], &words[at + length(at)?..]].concat().join(" ")))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_resources_options_and_nodes_go() {
        let scenario = "nodes n1 n2 n3\nprimitive a Dummy meta priority=1 requires=quorum\nprimitive b Dummy\n\
                        location l b 1: n3\nstart\nheal\nafter 2s try kill n1 n2\nrecover\n";
        let fails =
            |text: &str| ["requires=", "start", "kill", "n2\n"].iter().all(|part| text.contains(part));
        assert_eq!(
            shrink(scenario, fails),
            "nodes n2\nprimitive a Dummy meta requires=quorum\nstart\nkill n2\n"
        );
    }
}
