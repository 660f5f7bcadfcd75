//! `cargo xtask soak NAME...`: the live rows that take too long for every run. Those that this program has passed already are
//! left out, so an interrupted run goes on where it stopped.

use std::fs;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};
use std::path::Path;

use serde_json::{Value, json};

use crate::live::{self, Unready};
use crate::report::Report;

/// Whether all of these rows have passed; `live` stands for all there are.
pub fn run(root: &Path, names: &[&str]) -> Result<bool, String> {
    let all = live::rows();
    let names = if names == ["live"] { &all } else { names };
    if let Some(unknown) = names.iter().find(|name| !all.contains(name)) {
        return Err(format!("no proof {unknown:?}; 'live' is all of these: {}", all.join(", ")));
    }
    let binary = live::prepare(root, &[]).map_err(|(Unready::Skip(why) | Unready::Fail(why))| why)?;
    let program = fs::read(&binary).map_err(|error| format!("{}: {error}", binary.display()))?;
    let program = BuildHasherDefault::<DefaultHasher>::default().hash_one(program);
    let file = root.join("target/soak-live.json");
    let known = fs::read(&file).ok().and_then(|bytes| serde_json::from_slice::<Value>(&bytes).ok());
    let mut tally =
        known.filter(|tally| tally["program"] == program).unwrap_or(json!({ "program": program }));
    for name in names {
        if tally[name]["passed"].is_null() {
            println!("== {name}");
            let mut report = Report::default();
            live::play(name, root, &binary, &mut report);
            let count = &mut tally[name][if report.close(true) { "passed" } else { "failed" }];
            *count = json!(count.as_u64().unwrap_or(0) + 1);
            fs::write(&file, format!("{tally:#}\n"))
                .map_err(|error| format!("{}: {error}", file.display()))?;
        }
    }
    names.iter().for_each(|name| println!("{name}: {}", tally[name]));
    Ok(names.iter().all(|name| !tally[name]["passed"].is_null()))
}
