//! Keeps the lines about one host when a configuration file is copied to it.

use crate::config::mentions;

/// The name of a host, and its addresses.
pub type Words = [String];

/// The file that the receiver gets. A line about the sender gives way to the receiver's line that says the same about the
/// receiver, and so does a line that begins with one of the `ignored` words. `None` if a line about the receiver would be lost
/// for a new one about the sender.
pub fn merged(
    new: &[u8],
    sender: &Words,
    old: &[u8],
    receiver: &Words,
    ignored: &[String],
) -> Option<Vec<u8>> {
    let (Ok(new_text), Ok(old_text)) = (str::from_utf8(new), str::from_utf8(old)) else {
        return Some(new.to_vec());
    };
    if super::policy::is_pem(new) {
        return Some(new.to_vec());
    }
    let lines = |text| Vec::from_iter(str::split_inclusive(text, '\n'));
    let (new_lines, old_lines): (Vec<&str>, Vec<&str>) = (lines(new_text), lines(old_text));
    let is_about = |line: &str, words: &Words| {
        !line.trim_start().starts_with(['#', ';']) && words.iter().any(|it| mentions(line, it))
    };
    let first = |line: &str| line.trim().split([' ', '\t', '=', ':']).next().unwrap_or_default().to_owned();
    let is_in = |all: &[&str], line: &str| all.iter().any(|it| it.trim() == line.trim());
    let mut own = Vec::from_iter(
        old_lines.iter().copied().filter(|it| is_about(it, receiver) && !is_in(&new_lines, it)),
    );
    let (mut result, mut has_foreign) = (String::new(), false);
    for line in &new_lines {
        let kept = if ignored.contains(&first(line)) {
            old_lines.iter().copied().find(|it| first(it) == first(line))
        } else if is_about(line, sender) && !is_in(&old_lines, line) {
            let same = own.iter().position(|it| masked(it, receiver) == masked(line, sender));
            has_foreign |= same.is_none();
            same.map(|at| own.remove(at))
        } else {
            None
        };
        match kept {
            Some(kept) => {
                result.extend([kept.trim_end_matches('\n'), if line.ends_with('\n') { "\n" } else { "" }])
            }
            None => result.push_str(line),
        }
    }
    own.retain(|it| !ignored.contains(&first(it)));
    // a file that lists both hosts is meant to be the same on both
    let lists_both =
        new_lines.iter().any(|it| is_about(it, receiver)) && old_lines.iter().any(|it| is_about(it, sender));
    (!has_foreign || own.is_empty() || lists_both).then(|| result.into_bytes())
}

fn masked(line: &str, words: &Words) -> String {
    let mut words = Vec::from_iter(words.iter().filter(|it| mentions(line, it)));
    words.sort_by_key(|it| std::cmp::Reverse(it.len()));
    words.into_iter().fold(line.trim().to_owned(), |line, word| line.replace(word, "\0"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn result(new: &str, old: &str) -> Option<String> {
        let [sender, receiver] =
            [["node1", "10.0.0.1"], ["node2", "10.0.0.2"]].map(|it| it.map(str::to_owned));
        merged(new.as_bytes(), &sender, old.as_bytes(), &receiver, &["id".to_owned()])
            .map(|it| String::from_utf8(it).unwrap())
    }

    #[test]
    fn the_receiver_keeps_its_own_lines() {
        let found = result(
            "name = node1.lan\nid=1\nsize=9\nbind 10.0.0.1:80",
            "id=2\nname = node2.lan\nsize=1\nbind 10.0.0.2:80\n",
        );
        assert_eq!(found.unwrap(), "name = node2.lan\nid=2\nsize=9\nbind 10.0.0.2:80");
    }

    #[test]
    fn lines_about_all_hosts_are_copied() {
        let new = "server 10.0.0.1:81\nserver 10.0.0.2:80\n";
        assert_eq!(result(new, "server 10.0.0.1:80\nserver 10.0.0.2:80\n").unwrap(), new);
        let new = "server 10.0.0.1:81\nserver 10.0.0.2:81\n";
        assert_eq!(result(new, "server 10.0.0.1:80\nserver 10.0.0.2:80\n").unwrap(), new);
    }

    #[test]
    fn a_changed_line_about_the_sender_does_not_replace_the_receivers() {
        assert_eq!(result("bind 10.0.0.1:81\n", "bind 10.0.0.2:80\n"), None);
    }
}
