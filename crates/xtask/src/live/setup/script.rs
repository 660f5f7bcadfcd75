//! What is typed on which machines, as text:
//!
//! ```text
//! # a title begins a test
//! node1,node2$ a command for bash, on both at once; also 'all', or 'here' for this machine
//!   more lines of it
//! > it succeeds and prints this     (or)  ! it fails and prints this     (or)  ~ it is repeated until it prints this
//! page docs/hosts.md
//! ```

#[derive(Debug, PartialEq)]
pub enum Line {
    Typed(Typed),
    /// All code blocks of a page.
    Page(String),
    /// `other pages`: those that no script names.
    OtherPages,
    /// `start pacemaker`: a cluster of Debian's Pacemaker with a website.
    StartPacemaker,
}

#[derive(Debug, PartialEq)]
pub struct Typed {
    pub hosts: Vec<String>,
    pub command: String,
    pub expect: Expect,
}

#[derive(Debug, PartialEq)]
pub enum Expect {
    Success(String),
    Refusal(String),
    Eventually(String),
}

/// Titles with their lines.
pub fn parse(text: &str) -> Result<Vec<(String, Vec<Line>)>, String> {
    let mut tests: Vec<(String, Vec<Line>)> = Vec::new();
    for line in text.lines().filter(|line| !line.is_empty()) {
        match line.strip_prefix("# ") {
            Some(title) => tests.push((title.to_owned(), Vec::new())),
            None => tests
                .last_mut()
                .and_then(|(_, lines)| add(lines, line))
                .ok_or(format!("not understood: {line}"))?,
        }
    }
    Ok(tests)
}

fn add(lines: &mut Vec<Line>, line: &str) -> Option<()> {
    let (mark, rest) = line.split_once(' ')?;
    let (rest, plain) = (rest.to_owned(), Expect::Success(String::new()));
    match (mark, lines.last_mut()) {
        ("", Some(Line::Typed(typed))) => typed.command.push_str(&format!("\n{rest}")),
        (">", Some(Line::Typed(typed))) if typed.expect == plain => typed.expect = Expect::Success(rest),
        ("!", Some(Line::Typed(typed))) if typed.expect == plain => typed.expect = Expect::Refusal(rest),
        ("~", Some(Line::Typed(typed))) if typed.expect == plain => typed.expect = Expect::Eventually(rest),
        ("page", _) => lines.push(Line::Page(rest)),
        _ if line == "other pages" => lines.push(Line::OtherPages),
        _ if line == "start pacemaker" => lines.push(Line::StartPacemaker),
        _ => {
            let hosts = mark.strip_suffix('$')?.split(',').map(str::to_owned).collect();
            lines.push(Line::Typed(Typed { hosts, command: rest, expect: plain }));
        }
    }
    Some(())
}

#[cfg(test)]
mod tests {
    use super::super::{FOLDER, ROWS};
    use super::*;

    #[test]
    fn every_row_has_a_script_whose_pages_exist() {
        let root = crate::test::workspace_root();
        for (row, ..) in ROWS {
            let text = std::fs::read_to_string(root.join(format!("{FOLDER}/{row}.txt"))).unwrap();
            for line in parse(&text).unwrap().iter().flat_map(|(_, lines)| lines) {
                assert!(!matches!(line, Line::Page(page) if !root.join(page).exists()), "{row}: {line:?}");
            }
        }
        assert!(parse("# t\nnode1$ true\n> one\n> two\n").is_err(), "no expectation is dropped");
    }
}
