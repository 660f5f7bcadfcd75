//! Commands that the documents name in their text are there, with the options that stand beside them. Blocks of commands are
//! typed by the live tests, and those of `docs/configure` by the test `manual`.

// scenario tests touch files and processes: that is what they are for
#![allow(clippy::disallowed_methods, clippy::disallowed_types, clippy::unwrap_used)]

mod markdown;

use std::collections::BTreeSet;
use std::fs;
use std::process::{Command, Stdio};

/// What the program answers to a command line of which only the usage is asked for: exit code and text.
fn usage(line: &str) -> (i32, String) {
    let output = Command::new("/bin/sh")
        .args(["-c", &format!("\"$SYSTOLE\" {line} --help")])
        .env_clear()
        .env("SYSTOLE", env!("CARGO_BIN_EXE_systole"))
        .env("SYSTOLE_SOCKET", "/nonexistent/api.sock")
        .stdin(Stdio::null())
        .output()
        .unwrap();
    let text = [output.stdout, output.stderr].concat();
    (output.status.code().unwrap(), String::from_utf8_lossy(&text).into_owned())
}

/// Text in backticks of a page, but for its blocks.
fn named(page: &str) -> Vec<String> {
    markdown::prose(page).join(" ").split('`').skip(1).step_by(2).map(str::to_owned).collect()
}

/// Why a command line is none.
fn problem(line: &str) -> Option<String> {
    let (code, said) = usage(&line.replace("NUMBER", "1").replace(['[', ']'], "").replace('…', ""));
    let mut words = line.split(' ').skip_while(|word| *word != "pcs").skip(2);
    // pcs shows the usage of a whole group for a command that is not in it
    let is_there = words.next().is_none_or(|verb| {
        !said.starts_with("\nUsage: pcs ")
            || said.contains(&format!("    {verb}"))
            || said.contains(&format!("[{verb}"))
    });
    (!is_there || [1, 2, 64].contains(&code))
        .then(|| format!("{line}: {}", said.trim().lines().next().unwrap_or_default()))
}

#[test]
fn named_commands_are_there() {
    let root = markdown::root();
    let links = tempfile::tempdir().unwrap();
    let made =
        Command::new(env!("CARGO_BIN_EXE_systole")).arg("install-links").arg(links.path()).output().unwrap();
    assert!(made.status.success());
    let programs: BTreeSet<String> = fs::read_dir(links.path())
        .unwrap()
        .map(|link| link.unwrap().file_name().into_string().unwrap())
        .collect();
    let pages = markdown::pages(&root.join("docs")).into_iter();
    let (mut count, mut problems) = (0, Vec::new());
    for page in pages.chain([root.join("README.md")]) {
        for line in named(&fs::read_to_string(&page).unwrap()) {
            let Some((program, rest)) = line.split_once(' ') else { continue };
            if program == "systole" || programs.contains(program) {
                count += 1;
                let line = if program == "systole" { rest } else { &line };
                problems.extend(problem(line).map(|why| format!("{}: {why}", page.display())));
            }
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
    assert!(count > 50, "{count} commands");
}

#[test]
fn a_command_that_is_not_there_is_found() {
    assert!(problem("pcs resource create").is_none());
    for line in
        ["pcs resource frobnicate", "frobnicate it", "pcs resource cleanup --frobnicate", "maintenance frob"]
    {
        assert!(problem(line).is_some(), "{line}");
    }
}
