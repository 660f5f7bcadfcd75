//! The commands that `pcs config --output-format=cmd` prints make the same cluster again.

#![allow(clippy::unwrap_used)]

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use xml::Document;

fn golden() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden")
}

/// Runs a script of the shell in a folder, with the tools on its `cib.xml`.
fn run(folder: &Path, script: &str) -> Output {
    let program = env!("CARGO_BIN_EXE_systole");
    let names =
        ["pcs", "cibadmin", "crm_simulate"].map(|name| format!("{name}() {{ {program} {name} \"$@\"; }}\n"));
    fs::write(folder.join("script"), names.concat() + script).unwrap();
    Command::new("/bin/sh")
        .arg("script")
        .current_dir(folder)
        .env_clear()
        .env("PATH", "/usr/bin:/bin")
        .env("HOME", folder)
        .env("CIB_file", "cib.xml")
        .env("SYSTOLE_AGENTS", golden().join("inputs/agents"))
        .env("SYSTOLE_SOCKET", "/nonexistent/api.sock")
        .stdin(Stdio::null())
        .output()
        .unwrap()
}

/// The same cluster before anything was configured: its nodes, and what runs.
fn emptied(text: &str) -> String {
    let mut cib = Document::parse(text).unwrap();
    let configuration = cib.child(cib.root(), "configuration").unwrap();
    for section in cib.children(configuration).collect::<Vec<_>>() {
        for element in cib.children(section).collect::<Vec<_>>() {
            // resources make remote nodes
            if cib.name(section) != "nodes" || cib.attribute(element, "type") == Some("remote") {
                cib.remove(element);
                continue;
            }
            for set in cib.children(element).collect::<Vec<_>>() {
                cib.remove(set);
            }
        }
    }
    cib.to_string()
}

/// The actions that would be taken, and their order.
fn plan(folder: &Path) -> Vec<String> {
    run(folder, "crm_simulate -x cib.xml -R -Q -t 1800000000 -D plan.dot");
    let dot = fs::read_to_string(folder.join("plan.dot")).unwrap_or_default();
    let mut lines: Vec<String> = dot.lines().map(str::to_owned).collect();
    lines.sort();
    lines
}

fn comes_back(text: &str) -> Result<(), String> {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    fs::write(folder.join("cib.xml"), text).unwrap();
    let before = plan(folder);
    let printed = run(folder, "pcs config --output-format=cmd");
    let commands = String::from_utf8(printed.stdout).unwrap();
    fs::write(folder.join("cib.xml"), emptied(text)).unwrap();
    let typed = run(folder, &format!("set -e\n{commands}"));
    if !typed.status.success() {
        return Err(format!("refused: {}", String::from_utf8_lossy(&typed.stderr)));
    }
    let after = plan(folder);
    let differs = |one: &[String], other: &[String]| -> Vec<String> {
        one.iter().filter(|line| !other.contains(line)).take(4).cloned().collect()
    };
    let (lost, new) = (differs(&before, &after), differs(&after, &before));
    if lost.is_empty() && new.is_empty() {
        return Ok(());
    }
    Err(format!("lost {lost:#?}\nnew {new:#?}"))
}

/// The inputs of the golden cases; with `CIBS` all files of that folder instead.
#[test]
fn a_cluster_can_be_made_again_from_its_commands() {
    let folder = std::env::var_os("CIBS").map_or_else(|| golden().join("inputs"), PathBuf::from);
    let mut files: Vec<PathBuf> = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    files.retain(|path| path.extension().is_some_and(|it| it == "xml"));
    files.sort();
    let (mut same, mut failures) = (0, Vec::new());
    for path in files {
        let name = path.file_name().unwrap().to_string_lossy().into_owned();
        let text = fs::read_to_string(&path).unwrap();
        if Document::parse(&text).is_err() {
            continue;
        }
        match comes_back(&text) {
            Ok(()) => same += 1,
            Err(what) => failures.push(format!("{name}: {what}")),
        }
    }
    println!("{same} come back");
    assert!(failures.is_empty(), "{} differ:\n{}", failures.len(), failures.join("\n"));
    assert!(same > 2, "{same} come back");
}
