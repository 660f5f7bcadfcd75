//! `bench incidents`: a report with many scheduler inputs, beside the reference's `crm_simulate` on a sample of them.

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Instant;

use super::REFERENCE;
use super::generate::{Cluster, Shape};
use crate::page::figure::{Figure, SYSTOLE};

const INPUTS: usize = 4000;
const SAMPLE: usize = 100;

pub fn figures(root: &Path) -> Result<Vec<Figure>, String> {
    let (ours, folder) =
        (test_support::program::binary(root)?, tempfile::tempdir().map_err(|error| error.to_string())?);
    let inputs = folder.path().join("pengine");
    eprintln!("Writing {INPUTS} scheduler inputs");
    write(&inputs).map_err(|error| error.to_string())?;
    let (archive, report) = (folder.path().join("report.tar.gz"), folder.path().join("time"));
    finish(Command::new("bzip2").args((0..INPUTS).map(|it| format!("pe-input-{it}"))).current_dir(&inputs))?;
    finish(Command::new("tar").arg("-czf").arg(&archive).arg("pengine").current_dir(folder.path()))?;
    let mut timed = Command::new("/usr/bin/time");
    let own = finish(timed.args(["-f", "%M", "-o"]).arg(&report).arg(ours).arg("incidents").arg(&archive))?;
    let memory: f64 = fs::read_to_string(&report)
        .ok()
        .and_then(|it| it.trim().parse().ok())
        .ok_or("time has given no figure")?;
    let mut reference = 0.0;
    for number in 0..SAMPLE {
        reference += finish(
            Command::new(REFERENCE).args(["-R", "-x"]).arg(inputs.join(format!("pe-input-{number}.bz2"))),
        )?;
    }
    reference *= (INPUTS / SAMPLE) as f64;
    let memory = Figure::new("memory for that (MiB)", SYSTOLE, memory / 1024.0);
    let row = "`systole incidents` on 4,000 scheduler inputs, or `crm_simulate` on each (s)";
    Ok([&Figure::pair(row, own, reference)[..], &[memory]].concat())
}

/// A minute apart. In every fourth another resource has failed, and every tenth has another configuration.
fn write(folder: &Path) -> std::io::Result<()> {
    let steady =
        Cluster { shape: Shape::Primitives, nodes: 3, remotes: 0, count: 50, steady: true }.document();
    let monitors = Vec::from_iter(steady.match_indices("_monitor_10000\" operation_key").map(|it| it.0));
    fs::create_dir(folder)?;
    (0..INPUTS).try_for_each(|number| {
        let (time, epoch) = (1_700_000_000 + 60 * number, number / 10 + 1);
        let (before, after) = steady.split_at(monitors[number / 4 % monitors.len()]);
        let failed = after.replacen("rc-code=\"0\"", "rc-code=\"7\"", 1).replacen(
            "last-rc-change=\"",
            &format!("last-rc-change=\"{time}\" last-run=\""),
            1,
        );
        let text = if number % 4 == 0 { format!("{before}{failed}") } else { steady.clone() };
        let version = format!("epoch=\"{epoch}\" num_updates=\"{number}\" execution-date=\"{time}\"");
        let option = format!(
            "<nvpair id=\"opts-limit\" name=\"batch-limit\" value=\"{epoch}\"/></cluster_property_set>"
        );
        let text = text.replacen("epoch=\"1\" num_updates=\"1\"", &version, 1).replacen(
            "</cluster_property_set>",
            &option,
            1,
        );
        fs::write(folder.join(format!("pe-input-{number}")), text)
    })
}

/// Seconds.
fn finish(command: &mut Command) -> Result<f64, String> {
    let began = Instant::now();
    match command.stdout(Stdio::null()).status() {
        Ok(status) if status.success() => Ok(began.elapsed().as_secs_f64()),
        other => Err(format!("{:?}: {other:?}", command.get_program())),
    }
}
