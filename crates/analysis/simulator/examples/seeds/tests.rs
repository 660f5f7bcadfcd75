//! A double start that the known faults do not list fails every search, whatever its options.

use std::fs;

use simulator::scenario::{Failure, no_files, play};
use simulator::wide::without_interlock;
use tempfile::TempDir;

use super::run;
use super::wide::Sources;

/// The gate and `cargo xtask soak` run these commands too, with other numbers.
const GENERATED: [&str; 2] = ["wide 1 1", "routine 1 1"];
const OTHERS: [&str; 4] = ["wide 1", "regressions", "stories --only hang --every 1000", "bugs 1 1"];

const KNOWN: &str = "[too many copies]\ntwins: A service runs twice.\nruns: wide-2\n";

/// `web` runs on c. `lines` are separated by semicolons.
fn scenario(lines: &str) -> String {
    let text = format!(
        "# exposes: NobodyIsFenced;nodes a b c;primitive pdu stonith:fence_pdu params pcmk_host_list=a,b,c;\
         primitive web Dummy op monitor interval=20s;location l web 9: c;check copies;{lines};"
    );
    text.replace(';', "\n")
}

fn harmless(_: u64) -> String {
    scenario("start;kill c")
}

fn double_start(_: u64) -> String {
    scenario("agent pdu reboot lies;start;kill c")
}

fn double_promotion(_: u64) -> String {
    scenario(
        "clone webs web meta promotable=true;location r webs rule role=Promoted 10: #uname eq c;\
         location s webs rule role=Promoted 1: defined #uname;agent pdu reboot lies;start;kill c",
    )
}

/// A check between two events fails first.
fn after_a_failed_expectation(_: u64) -> String {
    scenario(
        "primitive idle Dummy meta target-role=Stopped;agent pdu reboot lies;start;expect placement;kill c",
    )
}

/// A check within a step of the cluster fails first.
fn after_a_false_announcement(_: u64) -> String {
    scenario("check constraints;property no-quorum-policy=freeze;agent pdu reboot lies;start;split c")
}

/// The runner's inputs: every seed and every file is the same scenario.
struct Inputs {
    folder: TempDir,
    generate: fn(u64) -> String,
}

impl Inputs {
    fn new(generate: fn(u64) -> String, known: &str) -> Inputs {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("known-faults.txt"), known).unwrap();
        for name in ["regressions", "stories", "injected-bugs"] {
            fs::create_dir(folder.path().join(name)).unwrap();
            // a story gets its faults from the search
            let text = if name == "stories" { generate(1).replace("kill c", "refresh") } else { generate(1) };
            fs::write(folder.path().join(name).join("one.scenario"), text).unwrap();
        }
        Inputs { folder, generate }
    }

    fn passes(&self, search: &str) -> bool {
        let folder = self.folder.path().to_owned();
        let sources = Sources { folder, wide: self.generate, routine: self.generate };
        run(&Vec::from_iter(search.split(' ')), sources).unwrap()
    }

    fn known(&self) -> String {
        fs::read_to_string(self.folder.path().join("known-faults.txt")).unwrap()
    }
}

fn searches() -> impl Iterator<Item = String> {
    let options = ["", " --known record"];
    let generated = GENERATED.into_iter().flat_map(move |search| options.map(|it| format!("{search}{it}")));
    generated.chain(OTHERS.map(str::to_owned).into_iter().take(test_data::sample::size(2, OTHERS.len())))
}

/// The list has the kind of the scenario's first violation, and the kind of its second copy.
fn assert_fails_every_search(generate: fn(u64) -> String, is_hidden: bool) {
    let first = Failure(play(&generate(1), &no_files).unwrap().violations.remove(0));
    let verdict = Failure::of(&generate(1), None).unwrap().unwrap();
    assert!(verdict.is_double_start() && first.is_second_copy() != is_hidden, "{first:?}, {verdict:?}");
    let mut known = format!("[{}]\ntwins: A service runs twice.\n", verdict.kind());
    if is_hidden {
        known += &format!("\n[{}]\nearlier: Something else fails.\n", first.kind());
    }
    let inputs = Inputs::new(generate, &known);
    for search in searches() {
        assert!(!inputs.passes(&search), "{search}");
        assert_eq!(inputs.known(), known, "{search}");
    }
}

#[test]
fn without_a_double_start_every_search_passes() {
    let inputs = Inputs::new(harmless, KNOWN);
    for search in searches() {
        assert!(inputs.passes(&search), "{search}");
    }
}

#[test]
fn an_unlisted_double_start_fails_every_search() {
    assert_fails_every_search(double_start, false);
    for search in ["bugs 1 1", "bugs 1 1 --known record"] {
        assert!(!Inputs::new(double_start, KNOWN).passes(search), "{search}");
    }
}

#[test]
fn an_unlisted_second_primary_fails_every_search() {
    assert_fails_every_search(double_promotion, false);
}

#[test]
fn a_known_violation_hides_no_later_double_start() {
    assert_fails_every_search(after_a_failed_expectation, true);
    assert_fails_every_search(after_a_false_announcement, true);
}

#[test]
fn a_double_start_passes_only_under_its_own_seed() {
    let inputs = Inputs::new(double_start, KNOWN);
    for option in ["runs", "record"] {
        assert!(inputs.passes(&format!("wide 2 1 --known {option}")), "{option}");
        assert!(!inputs.passes(&format!("wide 2 2 --known {option}")), "{option}");
    }
}

#[test]
fn another_known_kind_passes_only_once_its_seed_is_recorded() {
    let generate =
        |_| scenario("primitive idle Dummy meta target-role=Stopped;start;expect placement;kill c");
    let inputs = Inputs::new(generate, "[idle is active on []]\nidle: It does not run.\n");
    let searches = ["wide 1 1", "wide 1 1 --known record", "wide 1 1"];
    assert_eq!(searches.map(|search| inputs.passes(search)), [false, true, true]);
}

#[test]
fn an_injected_bug_must_not_get_a_double_start_past_the_interlock() {
    let unguarded = |seed| without_interlock(&harmless(seed));
    assert!(Inputs::new(harmless, KNOWN).passes("injected NobodyIsFenced"));
    assert!(!Inputs::new(unguarded, KNOWN).passes("injected NobodyIsFenced"));
}
