//! `--record`: writes the generated scheduler cases and Pacemaker's answers. It never runs Systole, and keeps every seed.

use std::error::Error;
use std::fs;
use std::path::Path;
use std::process::Command;

use test_data::archive::{self, Files};
use test_data::scheduler::GENERATED_CASES;

use crate::make;
use crate::outcome::Answer;

/// The list of known differences holds for this version. The check also refuses a `crm_simulate` that is Systole's.
const VERSION: &str = "Pacemaker 3.0.0";

/// How many of the cases are ordinary failovers.
const FAILOVERS: u64 = 100;

pub fn record(reference: &Path) -> Result<(), Box<dyn Error>> {
    let version = Command::new(reference).arg("--version").output();
    if !version.is_ok_and(|output| String::from_utf8_lossy(&output.stdout).lines().next() == Some(VERSION)) {
        let name = reference.display();
        return Err(format!(
            "{name} is not the crm_simulate of {VERSION} (Debian 13): name it with --reference"
        )
        .into());
    }
    let folder = tempfile::tempdir()?;
    let input = folder.path().join("input.xml");
    let (mut inputs, mut answers) = (Files::new(), Files::new());
    let failovers =
        (1..=FAILOVERS).map(|seed| (format!("failover-{seed:03}"), make::failover::document(seed)));
    let others = (1..).map(|seed| (format!("seed-{seed:03}"), make::document(seed, true).0));
    for (name, text) in failovers.chain(others).take(GENERATED_CASES) {
        fs::write(&input, &text)?;
        let Answer { exit, text: printed, graph, drawing, .. } =
            Answer::of(reference, &[], &input, &[], folder.path())?;
        println!("{name}: {exit}");
        for (kind, content) in [("exit", exit), ("text", printed), ("graph", graph), ("drawing", drawing)] {
            answers.insert(format!("{kind}/{name}"), content);
        }
        inputs.insert(name, text);
    }
    archive::write("inputs", &inputs)?;
    Ok(archive::write("answers", &answers)?)
}
