//! Comments and documents cite rules of the specification by number: each of them must stand in `spec/`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Citations of rules that the specification does not have, each with its file.
pub fn unknown(root: &Path) -> Vec<String> {
    let known = defined(root);
    if known.is_empty() {
        return vec!["spec/ has no rules".to_owned()];
    }
    let mut problems = Vec::new();
    for path in citing(root) {
        let Ok(text) = std::fs::read_to_string(&path) else { continue };
        let place = path.strip_prefix(root).unwrap_or(&path).display().to_string();
        for rule in cited(&text).into_iter().filter(|rule| !known.contains(rule)) {
            problems.push(format!("{place}: rule {rule} is not in spec/"));
        }
    }
    problems
}

/// The numbers that begin a rule, a heading or a row of a table.
fn defined(root: &Path) -> BTreeSet<String> {
    let pages = files(&root.join("spec"), "md");
    let texts = pages.iter().filter_map(|page| std::fs::read_to_string(page).ok());
    let first = |line: &str| number(line.trim_start_matches(['#', '|', '-', '*', ' '])).map(str::to_owned);
    texts.flat_map(|text| text.lines().filter_map(first).collect::<Vec<_>>()).collect()
}

fn citing(root: &Path) -> Vec<PathBuf> {
    [files(&root.join("crates"), "rs"), files(&root.join("docs"), "md")].concat()
}

/// The numbers after the word "rule" or "rules", also across the line breaks of a comment.
fn cited(text: &str) -> BTreeSet<String> {
    let words: Vec<&str> = text.split_whitespace().filter(|word| !word.starts_with("//")).collect();
    let mut found = BTreeSet::new();
    for (index, word) in words.iter().enumerate() {
        if !matches!(word.trim_start_matches('(').to_ascii_lowercase().as_str(), "rule" | "rules") {
            continue;
        }
        let listed = words[index + 1..].iter().take_while(|word| number(word).is_some() || **word == "and");
        found.extend(listed.filter_map(|word| number(word)).map(str::to_owned));
    }
    found
}

/// The rule's number at the start of a text: `4.24.4`, `5a.13`.
fn number(text: &str) -> Option<&str> {
    let end = text.find(|c: char| !c.is_ascii_alphanumeric() && c != '.').unwrap_or(text.len());
    let rule = text[..end].trim_end_matches('.');
    let mut parts = rule.split('.');
    let chapter = parts.next()?;
    let section = chapter.trim_end_matches(|c: char| c.is_ascii_lowercase());
    let is_number = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
    let parts: Vec<&str> = parts.collect();
    let is_rule = is_number(section) && section.len() == 1 && chapter.len() <= 2;
    (is_rule && !parts.is_empty() && parts.into_iter().all(is_number)).then_some(rule)
}

fn files(folder: &Path, extension: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut folders = vec![folder.to_path_buf()];
    while let Some(folder) = folders.pop() {
        for path in std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()) {
            if path.is_dir() {
                folders.push(path);
            } else if path.extension().is_some_and(|found| found == extension) {
                found.push(path);
            }
        }
    }
    found.sort();
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn citations_are_found_across_lines_and_lists() {
        let text =
            "/// Rules 4.9.2 and 4.9.1, but not 7.\n/// See (rule\n/// 5a.13): version 2.1.5 is no rule.";
        assert_eq!(Vec::from_iter(cited(text)), ["4.9.1", "4.9.2", "5a.13"]);
        assert_eq!(number("1.20"), Some("1.20"));
        assert_eq!(number("3a"), None);
        assert_eq!(number("1.x"), None);
    }
}
