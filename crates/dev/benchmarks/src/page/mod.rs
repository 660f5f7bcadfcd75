//! `cargo xtask bench all`: measures the release build, and writes the tables of `BENCHMARKS.md`.

pub mod figure;
mod outage;

use std::fs;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::Path;

use test_support::program;

use crate::{bench, lab, scale};
use figure::{Figure, PACEMAKER};

const WEB_TESTS: [&str; 5] = [
    "machines::first-outage",
    "machines::tuned-pacemaker-outage",
    "machines::keepalived-outage",
    "machines::defaults-outage",
    "machines::pacemaker-outage",
];

const WEB: [(&str, &str); 7] = [
    ("guide", "Systole by the guide"),
    ("token", "with a token of 1 s"),
    ("early", "with early fencing"),
    ("tuned", "Pacemaker, tuned"),
    ("keepalived", "keepalived"),
    ("default", "Systole, defaults of pcs"),
    (PACEMAKER, "Pacemaker, defaults of pcs"),
];

const POSTGRESQL_TESTS: [&str; 3] =
    ["database::downtime", "machines::paf-downtime", "machines::patroni-outage"];

const POSTGRESQL: [(&str, &str); 6] = [
    ("default", "Systole by the guide"),
    ("token", "with a token of 1 s"),
    ("early", "with early fencing"),
    (PACEMAKER, "PAF under Pacemaker, tuned"),
    ("Patroni", "Patroni, defaults"),
    ("tuned", "Patroni, shortest timeouts"),
];

const SCENARIOS: [&str; 5] = ["cold-start", "standby", "hundred", "idle", "slow-stop"];

/// The lab's name of a figure, and the page's.
const LAB: [(&str, &str); 6] = [
    ("cold start to first resource running", "three nodes start, until the first resource runs (s)"),
    (
        "standby of a node with 10 resources to all moved",
        "standby of a node, until its 10 resources have moved (s)",
    ),
    ("100 Dummies created to all running", "100 resources are added, until all run (s)"),
    (
        "failed resource restarted during a stop of 15 s",
        "restart of a failed resource during an unrelated stop of 15 s (s)",
    ),
    (
        "idle with 100 Dummies: memory of the manager on a node, PSS (MiB)",
        "an idle node, 100 resources: memory (MiB)",
    ),
    (
        "idle with 100 Dummies: processor of the manager on a node (% of a core)",
        "an idle node, 100 resources: CPU (% of a core)",
    ),
];

/// Nodes, resources, and whether Pacemaker is measured too.
const SIZES: [(u8, u16, bool); 3] = [(8, 100, true), (16, 500, false), (32, 1000, false)];

type Measured = Result<Vec<Figure>, String>;

pub const TABLES: [&str; 4] = ["web", "postgresql", "manager", "scale"];

/// Without `names`, all tables.
pub fn run(root: &Path, names: &[String]) -> Result<bool, String> {
    test_support::packages::ready(&test_support::packages::REFERENCE)?;
    let mut hasher = DefaultHasher::new();
    fs::read(program::binary(root)?).map_err(|error| format!("the program: {error}"))?.hash(&mut hasher);
    let folder = program::target(root).join(format!("figures/{:016x}", hasher.finish()));
    let part = |name: &str, measure: &dyn Fn() -> Measured| once(&folder.join(name), measure);
    let client = |test: &str| part(test, &|| outage::figures(root, test));
    let joined =
        |parts: &[Measured]| parts.iter().cloned().collect::<Result<Vec<_>, _>>().map(|it| it.concat());
    let table = |name: &str| match name {
        "web" => Ok(figure::outages(&joined(&WEB_TESTS.map(client))?, &WEB)),
        "postgresql" => Ok(figure::outages(&joined(&POSTGRESQL_TESTS.map(client))?, &POSTGRESQL)),
        "manager" => Ok(figure::side_by_side(&joined(&[
            part("lab", &|| lab::figures(root, &SCENARIOS, &LAB)),
            part("scheduler", &|| bench::scheduler_figures(root)),
            part("commands", &|| lab::dialects::figures(root, None, false)),
            part("incidents", &|| bench::incidents::figures(root)),
        ])?)),
        _ => Ok(figure::by_column(&joined(&SIZES.map(|(nodes, resources, reference)| {
            part(&format!("scale-{nodes}"), &|| scale::figures(root, nodes, resources, reference))
        }))?)),
    };
    let names = TABLES.into_iter().filter(|it| names.is_empty() || names.iter().any(|name| name == it));
    // all are measured, also after a failure
    let tables: Vec<(_, Result<String, String>)> = names.map(|name| (name, table(name))).collect();
    let (path, failed) = (root.join("BENCHMARKS.md"), |error| format!("BENCHMARKS.md: {error}"));
    let page = fs::read_to_string(&path).map_err(failed)?;
    let page = tables.into_iter().try_fold(page, |page, (name, table)| with_table(&page, name, &table?))?;
    fs::write(&path, page).map_err(failed)?;
    println!(
        "BENCHMARKS.md is written; compare the README's headlines. Delete {} to measure again.",
        folder.display()
    );
    Ok(true)
}

/// For a measurement that is run alone.
pub fn print(figures: Vec<Figure>) -> bool {
    print!("{}", figure::side_by_side(&figures));
    true
}

/// Measures only if an earlier run has not left the figures in this file.
fn once(file: &Path, measure: &dyn Fn() -> Measured) -> Measured {
    let name = file.file_name().unwrap_or_default().display();
    if let Ok(text) = fs::read_to_string(file) {
        println!("==== {name}: measured earlier");
        return Ok(text.lines().filter_map(Figure::from_line).collect());
    }
    println!("==== {name}");
    let figures = measure().inspect_err(|why| println!("==== {name} has failed: {why}"))?;
    let text: String = figures.iter().map(Figure::to_line).collect();
    let stored = file.parent().map_or(Ok(()), fs::create_dir_all).and_then(|()| fs::write(file, text));
    stored.map(|()| figures).map_err(|error| format!("{}: {error}", file.display()))
}

/// The page with another table between the lines `<!-- NAME -->` and `<!-- end -->`.
fn with_table(page: &str, name: &str, table: &str) -> Result<String, String> {
    let (begin, end) = (format!("<!-- {name} -->\n"), "<!-- end -->");
    let parts = page.split_once(&begin).and_then(|(before, rest)| Some((before, rest.split_once(end)?.1)));
    let (before, after) = parts.ok_or_else(|| format!("BENCHMARKS.md has no place for the table {name}"))?;
    Ok(format!("{before}{begin}\n{table}\n{end}{after}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_named_table_is_replaced() {
        let page = "<!-- a -->\n1\n<!-- end -->\ntext\n<!-- b -->\n2\n<!-- end -->\n";
        assert_eq!(with_table(page, "a", "3\n").unwrap(), page.replace("1\n", "\n3\n\n"));
        assert!(with_table(page, "c", "").unwrap_err().contains("no place"));
    }

    #[test]
    fn a_part_is_measured_again_only_after_a_failure() {
        let folder = tempfile::tempdir().unwrap();
        let (file, figures) = (folder.path().join("build/part"), vec![Figure::new("row", PACEMAKER, 1.5)]);
        assert!(once(&file, &|| Err("broken".to_owned())).is_err());
        assert_eq!(once(&file, &|| Ok(figures.clone())).unwrap(), figures);
        assert_eq!(once(&file, &|| Err("measured again".to_owned())).unwrap(), figures);
    }
}
