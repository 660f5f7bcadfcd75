//! The parser of `corosync.conf`, and edits that keep the layout of the text.

use super::setup::has_break;
use super::{Item, Section};

/// Real files have three levels. The limit bounds recursion over the tree.
const MAX_DEPTH: usize = 32;

/// Reads a file; the error names the line.
pub fn parse(text: &str) -> Result<Section, String> {
    parse_and_visit(text, |_, _, _| {})
}

/// `visit` gets each item with the index of its last line and the sections around it.
fn parse_and_visit(text: &str, mut visit: impl FnMut(usize, &[Section], &Item)) -> Result<Section, String> {
    let (mut whole, mut open) = (Section::default(), Vec::new());
    for (index, line) in text.lines().map(str::trim).enumerate().filter(|(_, line)| !line.is_empty()) {
        let wrong = |what: &str| format!("line {}: {what}", index + 1);
        let item = if line.starts_with('#') {
            Item::Comment(line.to_owned())
        } else if line == "}" {
            Item::Section(open.pop().ok_or_else(|| wrong("no section is open"))?)
        } else if let Some(name) = line.strip_suffix('{') {
            if open.len() == MAX_DEPTH {
                return Err(wrong(&format!("more than {MAX_DEPTH} nested sections")));
            }
            open.push(Section::named(name.trim()));
            continue;
        } else if let Some((name, value)) = line.split_once(':') {
            if name.contains('{') {
                return Err(wrong("an opening brace must end its line"));
            }
            Item::Setting { name: name.trim().to_owned(), value: value.trim().to_owned() }
        } else {
            return Err(wrong(&format!("neither 'name: value' nor a section: {line}")));
        };
        visit(index, &open, &item);
        open.last_mut().unwrap_or(&mut whole).items.push(item);
    }
    open.pop().map_or(Ok(whole), |section| Err(format!("section '{}' is not closed", section.name)))
}

/// The text with another value at a path such as `totem.token`. A new setting goes to the end of its section; all other
/// lines stay as they are. `index` chooses one of several values.
///
/// # Errors
/// The text or the new line is invalid, there is no such section, or the path is ambiguous.
pub fn set_in_text(text: &str, path: &str, value: &str, index: Option<usize>) -> Result<String, String> {
    let (section, name) = path.rsplit_once('.').ok_or("SECTION.NAME is expected, such as totem.token")?;
    let setting = format!("{name}: {value}");
    if has_break(&setting) {
        return Err(format!("{setting:?} must not contain braces or line breaks"));
    }
    let (mut known, mut end) = (Vec::new(), None);
    parse_and_visit(text, |line, around, item| {
        let path_of =
            |name: &str| around.iter().map(|it| &*it.name).chain([name]).collect::<Vec<_>>().join(".");
        match item {
            Item::Setting { name, .. } if path_of(name) == path => known.push(line),
            Item::Section(closed) if end.is_none() && path_of(&closed.name) == section => end = Some(line),
            _ => {}
        }
    })?;
    if let Some(index) = index.filter(|index| *index > 0 || !known.is_empty()) {
        known = vec![*known.get(index).ok_or_else(|| format!("{path} has no index {index}"))?];
    }
    let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
    match known[..] {
        [line] => {
            let indent = lines[line].len() - lines[line].trim_start().len();
            lines[line].replace_range(indent.., &setting);
        }
        [] => {
            let end = end.ok_or_else(|| format!("there is no section {section}"))?;
            lines.insert(end, "    ".repeat(section.split('.').count()) + &setting);
        }
        _ => return Err(format!("{path} occurs {} times: add an index, starting at 0", known.len())),
    }
    Ok(lines.join("\n") + "\n")
}

#[cfg(test)]
mod tests {
    use random::Random;

    use super::*;

    const TEXT: &str = "# ours\ntotem {\n  cluster_name: a\n  interface {\n    linknumber: 0\n  }\n}\n\
                        nodelist {\n  node {\n    name: n1\n  }\n  node {\n    name: n2\n  }\n}\n";

    #[test]
    fn values_are_read_and_written_in_place() {
        assert_eq!(parse(TEXT).unwrap().values("totem.cluster_name"), ["a"]);
        assert_eq!(parse(TEXT).unwrap().values("nodelist.node.name"), ["n1", "n2"]);
        let text = set_in_text(TEXT, "totem.cluster_name", "b", None).unwrap();
        assert_eq!(text, TEXT.replace("cluster_name: a", "cluster_name: b"));
        let text = set_in_text(TEXT, "totem.token", "5000", None).unwrap();
        assert_eq!(parse(&text).unwrap().values("totem.token"), ["5000"]);
        assert!(
            set_in_text(TEXT, "nodelist.node.name", "x", None).is_err()
                && set_in_text(TEXT, "nosuch.x", "1", None).is_err()
        );
        assert_eq!(set_in_text(TEXT, "nodelist.node.name", "x", Some(1)).unwrap(), TEXT.replace("n2", "x"));
    }

    fn drawn(random: &mut Random, depth: usize) -> Vec<Item> {
        let count = random.below(5);
        let item = |_| {
            let name = random.word(&["a", "b"]).to_owned();
            match random.below(4) {
                0 => Item::Comment(random.word(&["#", "# a {", "#}", "# b: ü"]).to_owned()),
                1 | 2 if depth > 0 => Item::Section(Section { name, items: drawn(random, depth - 1) }),
                _ => Item::Setting { name, value: random.word(&["", "1", "fd00::1", "x # y"]).to_owned() },
            }
        };
        (0..count).map(item).collect()
    }

    #[test]
    fn layout_does_not_matter_and_an_edit_changes_one_line() {
        for seed in 0..500 {
            let mut random = Random::new(seed);
            let mut whole = Section { name: String::new(), items: drawn(&mut random, 3) };
            whole.section_mut("a");
            let spaced = |line: &str| {
                [random.word(&["", "\t", "\n  "]), line.trim(), random.word(&["\n", " \n", "\r\n"])].concat()
            };
            let text: String = whole.to_string().lines().map(spaced).collect();
            assert_eq!(parse(&text).as_ref(), Ok(&whole), "seed {seed}");

            let mut expected = whole.values("a.b");
            expected.splice(..expected.len().min(1), ["new"]);
            let edited = set_in_text(&text, "a.b", "new", Some(0)).unwrap();
            assert_eq!(parse(&edited).unwrap().values("a.b"), expected, "seed {seed}");
            let before = text.lines().zip(edited.lines()).take_while(|(a, b)| a == b).count();
            let after = text.lines().rev().zip(edited.lines().rev()).take_while(|(a, b)| a == b).count();
            assert_eq!(before + 1 + after, edited.lines().count(), "seed {seed}");

            let mut damaged: Vec<char> = text.chars().collect();
            let at = random.below(damaged.len());
            damaged[at] = *random.choose(&['{', '}', ':', '#', '\n', 'ü']);
            match parse(&String::from_iter(damaged)) {
                Ok(read) => assert_eq!(parse(&read.to_string()), Ok(read), "seed {seed}"),
                Err(why) => assert!(why.starts_with("line ") || why.ends_with("not closed"), "{why}"),
            }
        }
    }

    #[test]
    fn input_that_would_be_misread_is_refused() {
        assert_eq!(parse(&"a {\n".repeat(99)).unwrap_err(), "line 33: more than 32 nested sections");
        assert_eq!(parse("totem { token: 1 }").unwrap_err(), "line 1: an opening brace must end its line");
        assert!(set_in_text(TEXT, "totem.token", "1\nsecauth: off", None).is_err());
    }
}
