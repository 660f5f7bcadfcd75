//! Plays all scenarios of the folder `scenarios`. `UPDATE=1` writes their traces anew, `ONLY=fencing/` plays some.

#![allow(clippy::disallowed_methods, reason = "scenarios are files")]

use std::fs;
use std::path::{Path, PathBuf};

use simulator::scenario::{play, world_after};
use test_data::sample;

#[global_allocator]
static MEMORY: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[test]
fn the_cluster_does_what_scenarios_say() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/scenarios");
    let only = std::env::var("ONLY").unwrap_or_default();
    let update = std::env::var_os("UPDATE").is_some();
    let files = files(&root).into_iter().filter(|path| path.to_string_lossy().contains(&only));
    let files: Vec<PathBuf> = files.collect();
    let problems = sample::problems(&files, |path| problem(path, update));
    assert!(problems.is_empty(), "{} of {}:\n{}", problems.len(), files.len(), problems.join("\n"));
    assert!(!files.is_empty(), "no scenario found");
}

/// The only scenario whose recorded trace may end in a violation: nobody can notice the lie of its device.
const VIOLATING: &str = "lying-fence-device.scenario";

/// What is wrong with a scenario.
fn problem(path: &Path, update: bool) -> Option<String> {
    let text = fs::read_to_string(path).expect("it can be read");
    let folder = path.parent().unwrap_or(path);
    let read = |name: &str| fs::read_to_string(folder.join(name)).map_err(|error| error.to_string());
    let played = match play(&text, &read) {
        Ok(played) => played,
        Err(fault) => return Some(format!("{}: {fault}", path.display())),
    };
    let violation = played.text.lines().find(|line| line.contains("MUST NEVER HAPPEN"));
    if let Some(line) = violation.filter(|_| !path.ends_with(VIOLATING)) {
        return Some(format!("{}: {line}", path.display()));
    }
    let difference = played.difference(&text)?;
    if update {
        fs::write(path, &played.text).expect("it can be written");
        return None;
    }
    Some(format!("{}: {difference}", path.display()))
}

/// Rule 4.29.6.
#[test]
fn record_pending_changes_nothing_of_what_the_cluster_does() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/scenarios");
    let read = |name: &str| fs::read_to_string(root.join(name)).map_err(|error| error.to_string());
    let differs = |path: PathBuf| {
        let text = fs::read_to_string(&path).expect("a file").replacen(
            "\nstart",
            "\nop_defaults record-pending=false\nstart",
            1,
        );
        assert!(text.contains("record-pending"), "{}", path.display());
        let difference = play(&text, &read).expect("it plays").difference(&text)?;
        Some(format!("{}: {difference}", path.display()))
    };
    let problems: Vec<String> = sample::every(40, files(&root)).filter_map(differs).collect();
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

fn files(folder: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).expect("a folder").flatten() {
        let path = entry.path();
        if path.is_dir() {
            found.extend(files(&path));
        } else if path.extension().is_some_and(|extension| extension == "scenario") {
            found.push(path);
        }
    }
    found.sort();
    found
}

#[test]
fn mistakes_are_told_with_their_place_and_what_is_expected() {
    let missing = |name: &str| Err(format!("{name} is not there"));
    let cases = [
        ("", "line 1, column 1: nothing happens: 'start' starts the cluster"),
        ("nodes a\n# later", "line 2, column 1: nothing happens"),
        ("start", "line 1, column 1: the cluster has no nodes: 'nodes NAME...' must come first"),
        ("nodes a a", "line 1, column 9: a is already defined"),
        ("nodes a\nheal\nstart", "line 2, column 1: 'heal' must come after 'start'"),
        ("nodes a\nconfiguration x.xml\nstart", "line 2, column 15: x.xml: x.xml is not there"),
        ("nodes a b\nstart\npower down a", "line 3, column 7: 'down' is not expected here: power off NODE"),
        ("nodes a b\nstart\nstandby c", "line 3, column 9: there is no node 'c'; available: a, b"),
        ("nodes a b\nstart\nstandby", "line 3, column 1: expected: standby NODE..."),
        ("nodes a\nstart\nheal now", "line 3, column 6: 'now' is not expected here: heal"),
        ("nodes a\nstart\nafter soon heal", "line 3, column 7: 'soon' is not a valid duration: 500ms, 30s"),
        ("nodes a\nstart\nstrat a", "line 3, column 1: unknown keyword 'strat'; did you mean 'start'?"),
        ("nodes a\nstart\nfail web on a", "line 3, column 6: there is no resource 'web'; available: none"),
        ("nodes a\nguest g\nstart", "line 2, column 1: expected: guest NAME in RESOURCE"),
        ("nodes a b\nwatchdog 5s\nstart", "line 3, column 1: watchdog fencing needs three or more nodes"),
        ("nodes a\nstart\ncut a", "line 3, column 5: there is no remote or guest node 'a'"),
        ("nodes a\nstart\nafter 3 deliveries", "line 3, column 7: expected: after COUNT deliveries EVENT"),
        ("nodes a\nprotocol 99\nstart", "line 2, column 1: expected: protocol LEVEL, from 1 to"),
        ("nodes a\nagents fail 101%\nstart", "line 2, column 13: expected a number from 0% to 100%"),
        (
            "nodes a\nagents take 2s to 1s\nstart",
            "line 2, column 19: the second time is shorter than the first",
        ),
        ("nodes a\nstart\nclock a 1h late", "line 3, column 12: 'late' is not expected here: clock NODE"),
        ("nodes a\nstart\nat a", "line 3, column 1: expected: at NODE EVENT"),
        (
            "nodes a b\nstart a\nat b cleanup",
            "line 3, column 6: the cluster does not run on b at this moment",
        ),
        (
            "nodes a b\nstart a\ndisk a corrupt",
            "line 3, column 1: all other nodes must be members with a stored",
        ),
        ("nodes a b\nstart\nconfirm b if off", "line 3, column 1: b has power at this moment"),
        ("nodes a\nstart\nkill a\nkill a", "line 4, column 1: the cluster does not run on a at this moment"),
    ];
    for (text, expected) in cases {
        let fault = play(text, &missing).expect_err(text).to_string();
        assert!(fault.starts_with(expected), "{text:?}: {fault}");
    }
}

#[test]
fn files_are_taken_as_people_save_them() {
    let none = |_: &str| Err(String::new());
    let plain = "nodes a b c\nproperty stonith-enabled=false\nprimitive x Dummy\nstart\nstandby a\nstatus\n";
    let expected = play(plain, &none).expect("it plays").text;
    assert!(expected.contains("start x on"), "{expected}");
    let recorded = play(&expected, &none).expect("it plays again");
    assert_eq!(recorded.difference(&expected), None);
    let variants = [
        format!("\u{feff}{plain}"),
        plain.replace('\n', "\r\n"),
        plain.replace('\n', " \t\n\n"),
        plain.trim_end().to_owned(),
        plain.replace("primitive x", "  Primitive x \\\n\t"),
    ];
    let trace = |text: &str| -> Vec<String> {
        text.lines().filter(|line| line.starts_with('>')).map(|line| line.trim_end().to_owned()).collect()
    };
    for variant in variants {
        let played = play(&variant, &none).unwrap_or_else(|fault| panic!("{variant:?}: {fault}"));
        assert_eq!(trace(&played.text), trace(&expected), "{variant:?}");
    }
}

#[test]
fn the_protocol_level_is_that_of_the_scenario_or_of_its_oldest_release() {
    let own = cluster::Levels::OWN;
    let cases = [
        ("", own.newest),
        ("protocol 2", 2),
        ("release b oldest", own.oldest),
        ("release b next", own.newest),
        ("release a next\nrelease b next", own.newest + 1),
    ];
    for (lines, level) in cases {
        let world = world_after(&format!("nodes a b\n{lines}\nstart")).expect("it plays");
        assert_eq!(world.node("a").level(), level, "{lines}");
    }
}
