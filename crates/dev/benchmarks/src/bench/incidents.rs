//! `bench incidents`: a report with many scheduler inputs, beside the reference's `crm_simulate` on a sample of them, and large logs.

use std::fs;
use std::io::{BufWriter, Write};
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
    let archive = folder.path().join("report.tar.gz");
    finish(Command::new("bzip2").args((0..INPUTS).map(|it| format!("pe-input-{it}"))).current_dir(&inputs))?;
    finish(Command::new("tar").arg("-czf").arg(&archive).arg("pengine").current_dir(folder.path()))?;
    let (own, memory) = measure(&ours, &archive)?;
    let mut reference = 0.0;
    for number in 0..SAMPLE {
        reference += finish(
            Command::new(REFERENCE).args(["-R", "-x"]).arg(inputs.join(format!("pe-input-{number}.bz2"))),
        )?;
    }
    reference *= (INPUTS / SAMPLE) as f64;
    let memory = Figure::new("memory for that (MiB)", SYSTOLE, memory);
    let row = "`systole incidents` on 4,000 scheduler inputs, or `crm_simulate` on each (s)";
    Ok([&Figure::pair(row, own, reference)[..], &[memory], &log_figures(&ours, folder.path())?].concat())
}

fn log_figures(ours: &Path, folder: &Path) -> Result<Vec<Figure>, String> {
    let (log, mut figures) = (folder.join("pacemaker.log"), Vec::new());
    for (name, size) in [("100 MiB", 100 << 20), ("1 GiB", 1 << 30)] {
        eprintln!("Writing a log of {name}");
        write_log(&log, size).map_err(|error| error.to_string())?;
        let (seconds, memory) = measure(ours, &log)?;
        figures.push(Figure::new(&format!("`systole incidents` on a log of {name} (s)"), SYSTOLE, seconds));
        figures.push(Figure::new(&format!("memory for a log of {name} (MiB)"), SYSTOLE, memory));
    }
    Ok(figures)
}

/// Seconds, and MiB of memory.
fn measure(ours: &Path, source: &Path) -> Result<(f64, f64), String> {
    let report = source.with_extension("time");
    let mut timed = Command::new("/usr/bin/time");
    let own = finish(timed.args(["-f", "%M", "-o"]).arg(&report).arg(ours).arg("incidents").arg(source))?;
    let memory: f64 = fs::read_to_string(&report)
        .ok()
        .and_then(|it| it.trim().parse().ok())
        .ok_or("time has given no figure")?;
    Ok((own, memory / 1024.0))
}

/// Program and message. `@` is a resource, and `#` a number.
const RECOVERY: [(&str, &str); 8] = [
    (
        "controld",
        "Result of monitor operation for @ on node1: not running | call=#1 key=@_monitor_10000 rc=7",
    ),
    ("schedulerd", "Actions: Recover @ ( node1 )"),
    ("schedulerd", "Calculated transition #, saving inputs in /var/lib/pacemaker/pengine/pe-input-#.bz2"),
    ("controld", "Initiating stop operation @_stop_0 locally on node1 | action 2"),
    ("controld", "Result of stop operation for @ on node1: ok | call=#2 key=@_stop_0 rc=0"),
    ("controld", "Initiating start operation @_start_0 locally on node1 | action 3"),
    ("controld", "Result of start operation for @ on node1: ok | call=#3 key=@_start_0 rc=0"),
    ("controld", "State transition S_TRANSITION_ENGINE -> S_IDLE | input=I_TE_SUCCESS"),
];

/// A resource is recovered every three minutes. One line in ten is about that, and the others are details.
fn write_log(path: &Path, size: usize) -> std::io::Result<()> {
    const MONTHS: [&str; 12] =
        ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
    let (mut file, mut written, mut number) = (BufWriter::new(fs::File::create(path)?), 0, 0);
    while written < size {
        let (day, minute) = (number / 480, number % 480 * 3);
        for (second, (program, message)) in RECOVERY.iter().enumerate() {
            let time = format!(
                "{} {:02} {:02}:{:02}:{second:02}.250",
                MONTHS[day / 28 % 12],
                day % 28 + 1,
                minute / 60,
                minute % 60
            );
            let message =
                message.replace('@', &format!("r{}", number % 50)).replace('#', &number.to_string());
            let detail = format!(
                "{time} node1 pacemaker-based     [11] (log_info) \tinfo: +  /cib/status/node_state[@id='1']:  @crm-debug-origin=controld_update_resource_history\n"
            );
            let lines = format!(
                "{time} node1 pacemaker-{program:10}[12] (log) \tnotice: {message}\n{}",
                detail.repeat(9)
            );
            file.write_all(lines.as_bytes())?;
            written += lines.len();
        }
        number += 1;
    }
    file.flush()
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
