//! The pages of `docs/reference` that are marked as generated are what the program generates. `UPDATE=1` rewrites them.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;

fn systole(arguments: &[&str]) -> String {
    let output = Command::new(env!("CARGO_BIN_EXE_systole")).args(arguments).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn the_generated_pages_are_current() {
    let (kept, fresh) =
        (concat!(env!("CARGO_MANIFEST_DIR"), "/../../../docs/reference"), tempfile::tempdir().unwrap());
    if std::env::var_os("UPDATE").is_some() {
        systole(&["internal", "reference", kept]);
    }
    systole(&["internal", "reference", fresh.path().to_str().unwrap()]);
    let folders = [Path::new(kept), fresh.path()];
    let is_generated = |page: &Path| fs::read_to_string(page).is_ok_and(|it| it.contains("<!-- Generated."));
    let files = folders.iter().flat_map(|it| fs::read_dir(it).unwrap()).map(Result::unwrap);
    let mut stale: BTreeSet<_> =
        files.filter(|it| is_generated(&it.path())).map(|it| it.file_name()).collect();
    stale.retain(|name| fs::read(folders[0].join(name)).ok() != fs::read(folders[1].join(name)).ok());
    assert!(
        stale.is_empty(),
        "stale: {stale:?}; run UPDATE=1 cargo test --workspace --test manual reference"
    );
}

#[test]
fn the_help_begins_with_everyday_commands_and_lists_the_shells() {
    let (short, help) = (systole(&["--help"]), systole(&["help"]));
    assert!(short.lines().count() <= 22 && short.lines().all(|it| it.len() <= 80), "{short}");
    let names = Vec::from_iter(
        short.lines().filter(|it| it.contains('?')).flat_map(|it| it.split_whitespace().next()),
    );
    assert!(names.len() == 12 && names.iter().all(|it| help.contains(&format!("\n  {it} "))), "{short}");
    assert_eq!(help, systole(&["--help-all"]));
    let places =
        ["status", "pcs", "crm", "daemon", "completion"].map(|it| help.find(&format!("\n  {it} ")).unwrap());
    assert!(places.is_sorted() && !help.contains("internal"), "{help}");
}
