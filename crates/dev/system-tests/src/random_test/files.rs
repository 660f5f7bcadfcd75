//! Keeps a copy of what each node has recorded, and asks a program for the incidents in these files.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::Value;
use test_support::hosts::Containers;

use super::driver::Driver;
use super::look::json;
use super::now;

/// In the folder of a run. It has a folder for each node.
const FOLDER: &str = "records";

/// The source that consists of the files of all nodes.
pub const ALL_NODES: &str = "all nodes";

const COPIED: [&str; 3] = ["var/lib/pacemaker/pengine", "var/log/pacemaker", "var/log/corosync"];

pub struct Files<'a> {
    run: &'a Path,
    /// Until when the journals have been copied.
    until: u64,
}

impl<'a> Files<'a> {
    pub fn new(run: &'a Path) -> io::Result<Files<'a>> {
        if run.join(FOLDER).exists() {
            fs::remove_dir_all(run.join(FOLDER))?;
        }
        Ok(Files { run, until: 1000 })
    }

    /// Adds what the running hosts have recorded since the last time.
    pub fn update(&mut self, driver: &Driver<'_>, hosts: &Containers) -> io::Result<()> {
        let since = std::mem::replace(&mut self.until, now());
        let [since, until] = [since, self.until].map(|it| format!("@{}.{:03}", it / 1000, it % 1000));
        let line = format!("journalctl -q -o short-iso-precise --since {since} --until {until}");
        for (node, journal) in driver.ask_all(&driver.nodes, &line) {
            let Some(process) = hosts.machine(&node).ok().and_then(|it| it.process_folder()) else {
                continue;
            };
            let (root, to) = (process.join("root"), self.run.join(FOLDER).join(&node));
            fs::create_dir_all(&to)?;
            append(&to.join("journal.log"), &journal)?;
            COPIED.iter().try_for_each(|it| copy_changed(&root.join(it), &to.join(it)))?;
            add_events(&root.join("var/lib/systole"), &to.join("events.jsonl"))?;
            let corosync = fs::read_to_string(root.join("etc/corosync/corosync.conf")).unwrap_or_default();
            for (name, text) in [("corosync.conf", corosync), ("cib.xml", driver.ask(&node, "cibadmin -Q"))] {
                if !text.is_empty() {
                    fs::write(to.join(name), text)?;
                }
            }
        }
        Ok(())
    }
}

fn append(file: &Path, text: &str) -> io::Result<()> {
    File::options().create(true).append(true).open(file)?.write_all(text.as_bytes())
}

fn copy_changed(from: &Path, to: &Path) -> io::Result<()> {
    for entry in fs::read_dir(from).into_iter().flatten().flatten() {
        let (Ok(about), copy) = (entry.metadata(), to.join(entry.file_name())) else { continue };
        let is_new =
            about.is_file() && fs::metadata(&copy).and_then(|it| it.modified()).ok() != about.modified().ok();
        // a temporary file may be gone by now
        if is_new && let Ok(bytes) = fs::read(entry.path()) {
            fs::create_dir_all(to)?;
            let mut file = File::create(copy)?;
            file.write_all(&bytes)?;
            file.set_modified(about.modified()?)?;
        }
    }
    Ok(())
}

/// The daemon drops its oldest events; the copy keeps them.
fn add_events(state: &Path, copy: &Path) -> io::Result<()> {
    let read = |file: &Path| fs::read_to_string(file).unwrap_or_default();
    let (older, newer) = (read(&state.join("events.1.jsonl")), read(&state.join("events.jsonl")));
    let Some((format, newer)) = newer.split_once('\n') else { return Ok(()) };
    let all = format!("{}\n{newer}", if older.is_empty() { format } else { older.as_str() });
    let kept = read(copy);
    append(
        copy,
        kept.lines().next_back().and_then(|last| all.rsplit_once(last)).map_or(all.as_str(), |it| it.1),
    )
}

/// By source, what `program` says about the files of a run: those of all nodes, and those of each of `alone`. The answers are
/// also saved in `answers`.
pub fn incidents(
    run: &Path,
    program: &Path,
    alone: &[String],
    answers: &Path,
) -> io::Result<BTreeMap<String, Value>> {
    let all = run.join(FOLDER);
    let sources = alone.iter().map(|node| (node.as_str(), all.join(node))).chain([(ALL_NODES, all.clone())]);
    fs::create_dir_all(answers)?;
    let ask = |(name, folder): (&str, std::path::PathBuf)| {
        println!("reading the files of {name}");
        let mut command = Command::new(program);
        command.args(["incidents", "--all", "--json"]).arg(folder).env("TZ", "UTC").stderr(Stdio::inherit());
        let answer = command.output()?.stdout;
        fs::write(answers.join(format!("incidents-{}.json", name.replace(' ', "-"))), &answer)?;
        Ok((name.to_owned(), json(&String::from_utf8_lossy(&answer))))
    };
    sources.map(ask).collect()
}
