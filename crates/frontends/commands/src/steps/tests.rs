use std::cell::RefCell;
use std::time::Duration;

use super::*;
use crate::Session;

/// Each word is a step: its name, then `u` if it has an undo, `U` if that fails, `c` if it commits, and `!` if it fails.
/// Gives all calls and lines of progress, and the error.
fn run(words: &str, mode: Mode) -> (String, Result<bool, Problem>) {
    let log = &RefCell::new(Vec::new());
    let record = move |line: String, fails: bool| {
        log.borrow_mut().push(line);
        if fails { Err(Problem::new(7, "broken")) } else { Ok(()) }
    };
    let mut steps = Steps::new("Testing:");
    steps.on_failure("Try again.");
    for word in words.split(' ') {
        let (name, marks) = word.split_at(1);
        let mut step = Step::new(name, move |_| record(format!("do {name}"), marks.contains('!')));
        if marks.contains(['u', 'U']) {
            step = step.with_undo(move |_| record(format!("undo {name}"), marks.contains('U')));
        }
        steps.push(if marks.contains('c') { step.commits() } else { step });
    }
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("cib.xml");
    std::fs::write(&file, "<cib/>").unwrap();
    let mut session = Session::open(file.to_str()).unwrap();
    let say = |line: &str| log.borrow_mut().push(line.to_owned());
    let mut watch = Watch { session: &mut session, timeout: Duration::ZERO, say: &say, guard: &|_| Ok(()) };
    let result = steps.run(&mut watch, mode);
    let calls = log.borrow().join(", ");
    (calls, result)
}

const REAL: Mode = Mode { dry_run: false, yes: true };

#[test]
fn each_step_is_announced_before_it_runs() {
    assert_eq!(run("Au B", REAL), ("[1/2] A, do A, [2/2] B, do B".to_owned(), Ok(true)));
}

#[test]
fn a_dry_run_runs_nothing() {
    assert_eq!(run("Au B!", Mode { dry_run: true, yes: true }), (String::new(), Ok(false)));
}

#[test]
fn a_failure_undoes_in_reverse_order_and_says_what_is_left() {
    let (calls, result) = run("Au B Cu Du! Eu", REAL);
    assert!(calls.ends_with("do D, undo D, undo C, undo A"), "{calls}");
    let text = "broken\nDone:\n  B\nUndone:\n  A\n  C\nNot done:\n  D\n  E\nTry again.";
    assert_eq!(result, Err(Problem::new(7, text)));
}

#[test]
fn nothing_before_a_commit_is_undone_unless_the_commit_fails() {
    assert!(run("Au Buc Cu D!", REAL).0.ends_with("do D, undo C"));
    assert!(run("Au Buc!", REAL).0.ends_with("do B, undo B, undo A"));
}

#[test]
fn a_failed_undo_is_named_and_the_others_still_run() {
    let (calls, result) = run("Au BU C!", REAL);
    assert!(calls.ends_with("undo B, undo A"), "{calls}");
    let text = "broken\nUndone:\n  A\nCould not be undone:\n  B (broken)\nNot done:\n  C";
    assert_eq!(result.unwrap_err().message, text);
}

#[test]
fn a_failure_of_the_first_step_needs_no_lists() {
    assert_eq!(run("A! B", REAL).1.unwrap_err().message, "broken\nTry again.");
}
