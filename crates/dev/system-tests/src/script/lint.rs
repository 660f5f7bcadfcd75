//! Tests of the scripts' own text: a check that cannot fail is a mistake.

use std::collections::BTreeSet;
use std::fs;

use super::Line;
use crate::cluster::folder;

/// Why a line of shell may pass although what it checks is wrong.
fn weakness(line: &str) -> Option<&'static str> {
    // quoted text is another program's business
    let code: String = line.split('\'').step_by(2).collect::<Vec<_>>().join("''");
    let code = code.replace("&&", ";").replace("||", ";").replace("{ ", ";").replace('(', "(;");
    let commands = code.split(';').map(|command| {
        let mut words = command.split_whitespace().skip_while(|word| ["do", "then", "else"].contains(word));
        (words.next().unwrap_or_default(), words.any(|word| word == "|"))
    });
    for command in commands {
        match command {
            ("!", _) => return Some("'set -e' ignores '!': use 'not' or 'lacks'"),
            ("not", true) => return Some("'not' covers only the first command of a pipeline: use 'lacks'"),
            _ => {}
        }
    }
    let is_compared = line.contains("-z \"$(") || line.contains(") != *");
    is_compared.then_some("this passes if the command fails: use 'silent' or 'lacks'")
}

fn library() -> String {
    let files = fs::read_dir(folder().join("shell")).unwrap();
    files.map(|file| fs::read_to_string(file.unwrap().path()).unwrap()).collect()
}

#[test]
fn weak_checks_are_recognised() {
    for line in [
        "! a; b",
        "a; ! b | c",
        "a && ! b",
        "f() { ! a; }",
        "do ! a",
        "not a | b",
        "test -z \"$(a)\"",
        "[[ $(a) != *b* ]]",
    ] {
        assert!(weakness(line).is_some(), "{line}");
    }
    for line in [
        "test ! -e a",
        "if ! a; then b; fi",
        "not grep 'a | b' c; a | b",
        "find . ! -type l",
        "[ ! -e a ] || b",
    ] {
        assert_eq!(weakness(line), None, "{line}");
    }
}

#[test]
fn no_script_or_function_has_a_weak_check() {
    let mut texts = vec![("shell/".to_owned(), library())];
    for test in super::all().unwrap() {
        for line in test.script.steps.into_iter().flat_map(|step| step.lines) {
            if let Line::Typed(typed) = line {
                texts.push((test.name.clone(), typed.command));
            }
        }
    }
    let mut found = BTreeSet::new();
    for (name, text) in texts {
        let lines = text.lines().filter(|line| !line.trim_start().starts_with('#'));
        found.extend(lines.filter_map(|line| Some(format!("{name}: {line}: {}", weakness(line)?))));
    }
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn every_function_is_shown_to_fail_or_is_no_check() {
    let (library, script) = (library(), fs::read_to_string(folder().join("hosts/checks.txt")).unwrap());
    let top_level = library.lines().filter(|line| !line.starts_with([' ', '#']));
    let functions: BTreeSet<&str> =
        top_level.filter_map(|line| line.split_once("() ")?.0.rsplit(' ').next()).collect();
    let others = script.lines().filter_map(|line| line.strip_prefix("; no check: "));
    let others: BTreeSet<&str> = others.flat_map(str::split_whitespace).collect();
    let commands = script.lines().filter(|line| !line.starts_with([';', '#']));
    let words: Vec<&str> = commands.flat_map(|line| line.split([' ', ';'])).collect();
    let tried: BTreeSet<&str> =
        words.windows(2).filter(|pair| pair[0] == "not").map(|pair| pair[1]).collect();
    let wrong: Vec<_> =
        functions.iter().filter(|name| tried.contains(*name) == others.contains(*name)).collect();
    assert!(wrong.is_empty(), "hosts/checks.txt must either try these or list them as no check: {wrong:?}");
    assert!(others.is_subset(&functions), "not in the library: {:?}", &others - &functions);
}
