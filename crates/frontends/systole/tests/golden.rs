//! Golden cases: each file `golden/TOOL/*.case` is a session of command lines with what they print.
//!
//!     cib two-nodes.xml            a fresh copy of golden/inputs/two-nodes.xml becomes cib.xml (CIB_file)
//!     $ crm_resource -r db -W      a command line, for a shell
//!     > resource db is running on: node1
//!     ! a line on standard error
//!     = 0
//!     ~ why this program's answer is another one: its own answer follows
//!     = 105
//!
//!     each office.xml              a fresh copy of it for every command line that follows, and what changes in it:
//!     $ pcs resource delete lone
//!     = 0
//!     -       <primitive id="lone" class="ocf" provider="sample" type="plain"/>
//!
//! What follows `$` was recorded from the reference's tools. `cargo xtask golden --reference` records it anew
//! from the installed ones; `UPDATE=1 cargo test -p systole --test golden` records this program's answers where they
//! differ. A difference without a reason is a failure, recorded or not. Sessions with `each` have no reference: they
//! hold this program to its own answers, so that code can move without a change that nobody wanted.
//!
//! With `PREVIOUS=FOLDER`, the cases of an earlier release run instead. Only their exit codes and their changes of the CIB count, and
//! `golden/corrected.txt` lists the exceptions. `cargo xtask release` does that.

#![allow(clippy::unwrap_used)]

mod golden_session;

use std::fs;
use std::path::{Path, PathBuf};

use golden_session::{Place, Session};

#[test]
fn tools_answer_as_the_reference_does_or_say_why_not() {
    check(|path| !path.parent().is_some_and(|folder| folder.ends_with("pcs")));
}

#[test]
fn pcs_answers_as_recorded() {
    check(|path| path.parent().is_some_and(|folder| folder.ends_with("pcs")));
}

fn check_previous(root: &Path, is_wanted: impl Fn(&Path) -> bool) {
    let program = std::env::var_os("SYSTOLE_TEST_BINARY").unwrap_or(env!("CARGO_BIN_EXE_systole").into());
    let (place, corrected) = (Place::new(root, Path::new(&program)), include_str!("golden/corrected.txt"));
    let cases = Vec::from_iter(cases(root).into_iter().filter(|path| is_wanted(path)));
    let of_case = |path: &PathBuf| {
        Session::parse(&fs::read_to_string(path).unwrap()).unwrap().effects_that_differ(&place)
    };
    let broken = cases
        .iter()
        .flat_map(of_case)
        .filter(|(command, _)| !corrected.lines().any(|line| line.strip_prefix("$ ") == Some(command)));
    let broken = Vec::from_iter(broken.map(|(command, difference)| format!("$ {command}\n{difference}")));
    assert!(
        broken.is_empty() && !cases.is_empty(),
        "{} commands have another effect now:\n{}",
        broken.len(),
        broken.join("\n")
    );
}

fn check(is_wanted: impl Fn(&Path) -> bool) {
    if let Some(root) = std::env::var_os("PREVIOUS") {
        return check_previous(Path::new(&root), is_wanted);
    }
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden");
    let only = std::env::var("ONLY").unwrap_or_default();
    let reference = std::env::var_os("REFERENCE").is_some();
    let update = std::env::var_os("UPDATE").is_some();
    let place = Place::new(&root, Path::new(env!("CARGO_BIN_EXE_systole")));
    let mut failures = Vec::new();
    let mut count = 0;
    let wanted = cases(&root).into_iter().filter(|path| is_wanted(path));
    for path in wanted.filter(|path| path.to_string_lossy().contains(&only)) {
        let recorded = fs::read_to_string(&path).unwrap();
        let mut session =
            Session::parse(&recorded).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        count += session.len();
        if reference && !session.is_own() {
            session.record_reference(&place);
        }
        failures.extend(
            session.compare(&place, update).into_iter().map(|text| format!("{}: {text}", path.display())),
        );
        let text = session.to_string();
        if (update || reference) && text != recorded {
            fs::write(&path, text).unwrap();
        }
    }
    assert!(failures.is_empty(), "{} of {count} commands differ:\n{}", failures.len(), failures.join("\n"));
    assert!(count > 0 || !only.is_empty(), "no golden case found");
    println!("{count} commands");
}

fn cases(root: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for folder in fs::read_dir(root).unwrap().map(|entry| entry.unwrap().path()).filter(|path| path.is_dir())
    {
        let files = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
        found.extend(files.filter(|path| path.extension().is_some_and(|it| it == "case")));
    }
    found.sort();
    found
}
