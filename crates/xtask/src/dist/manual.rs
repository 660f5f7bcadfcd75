//! Manual pages and shell completion, made from what each command says of itself.

use std::collections::BTreeMap;
use std::path::Path;

use super::run_program;
use super::tree::Tree;

/// Writes a page and a completion for each name, and a page for each command of `systole` and `pcs`.
pub fn write(tree: &Tree, binary: &Path, names: &[String]) -> Result<(), String> {
    for name in names {
        let mut pages = BTreeMap::<String, String>::new();
        for (line, help) in helps(binary, name)? {
            let text = pages.entry(line.split(' ').take(2).collect::<Vec<_>>().join("-")).or_default();
            match text.is_empty() {
                true => text.push_str(help.trim_start()),
                false => text.extend(
                    [format!("\n{line}:\n")].into_iter().chain(help.lines().map(|it| format!(" {it}\n"))),
                ),
            }
        }
        for (title, help) in pages {
            tree.write(&format!("usr/share/man/man8/{title}.8"), &page(&title, &help), 0o644)?;
        }
        tree.write(
            &format!("usr/share/bash-completion/completions/{name}"),
            &run_program(&binary.to_string_lossy(), &["completion", name])?,
            0o644,
        )?;
    }
    run_program("gzip", &["-9nrq", &tree.path().join("usr/share/man").to_string_lossy()]).map(drop)
}

/// The help of a command line, and of all commands below it.
fn helps(binary: &Path, line: &str) -> Result<Vec<(String, String)>, String> {
    let words: Vec<&str> = line.split(' ').skip_while(|word| *word == "systole").chain(["--help"]).collect();
    let help = run_program(&binary.to_string_lossy(), &words)?;
    let mut all = vec![(line.to_owned(), help.clone())];
    if line == "pcs" || line.starts_with("systole") {
        for command in
            commands(&help).iter().filter_map(|words| words.first()).filter(|word| **word != "help")
        {
            all.extend(helps(binary, &format!("{line} {command}"))?);
        }
    }
    Ok(all)
}

/// A manual page: headings of the help become sections, the rest stands as it is.
fn page(name: &str, help: &str) -> String {
    let about = help.lines().find(|line| !line.starts_with("Usage:")).unwrap_or_default();
    let about = about.split_once(" - ").map_or(about, |(_, about)| about);
    let upper = name.to_uppercase();
    let mut page =
        format!(".TH {upper} 8 \"\" \"Systole\"\n.SH NAME\n{name} \\- {}\n.SH USAGE\n.nf\n", escaped(about));
    for line in help.lines().skip(usize::from(!help.starts_with("Usage:"))) {
        match line.strip_suffix(':').filter(|heading| !heading.is_empty() && !heading.starts_with(' ')) {
            Some(heading) => page.push_str(&format!(".fi\n.SH {}\n.nf\n", escaped(&heading.to_uppercase()))),
            None => page.push_str(&format!("{}\n", escaped(line))),
        }
    }
    page.push_str(".fi\n");
    page
}

/// Text as troff takes it.
fn escaped(text: &str) -> String {
    let text = text.replace('\\', "\\e").replace('-', "\\-");
    if text.starts_with(['.', '\'']) { format!("\\&{text}") } else { text }
}

fn is_word(word: &str) -> bool {
    !word.is_empty() && word.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || "-_".contains(c))
}

/// The fixed words with which each entry of the list of commands begins.
fn commands(help: &str) -> Vec<Vec<&str>> {
    let list = help.lines().skip_while(|line| *line != "Commands:").skip(1).filter(|line| !line.is_empty());
    let list: Vec<&str> = list.take_while(|line| line.starts_with(' ')).collect();
    let indent = |line: &str| line.len() - line.trim_start().len();
    let entries = list.iter().filter(|line| indent(line) == indent(list[0]));
    entries
        .map(|line| {
            line.trim_start_matches([' ', '[']).split([' ', ']']).take_while(|word| is_word(word)).collect()
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_help_gives_its_words_and_a_page() {
        let help = "x - does things\n\nCommands:\n  start  Begin\n\nOptions:\n  -a, --all=WHO  All\n      --quiet    Less\n";
        let pcs = "Commands:\n    node add <name>\n        Adds one.\n\n    [status]\n";
        assert_eq!(commands(pcs), [vec!["node", "add"], vec!["status"]]);
        assert!(page("x", help).contains(".SH NAME\nx \\- does things\n"));
        assert!(page("x", help).contains(".SH OPTIONS\n"));
    }
}
