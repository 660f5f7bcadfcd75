//! Keeps a copy of what each node has recorded, and asks a program for the incidents in these files.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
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

/// The source that consists of their journals, without fractions of seconds.
pub const JOURNALS: &str = "whole-second journals";

/// A name and a folder.
type Source<'n> = (&'n str, PathBuf);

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

/// The files of all nodes, and those of each alone.
pub fn sources<'n>(run: &Path, nodes: &'n [String]) -> Vec<Source<'n>> {
    let all = run.join(FOLDER);
    nodes.iter().map(|node| (node.as_str(), all.join(node))).chain([(ALL_NODES, all.clone())]).collect()
}

/// Writes the journals with whole seconds below `output`, as a plain `journalctl` has them.
pub fn plain_journals(run: &Path, nodes: &[String], output: &Path) -> io::Result<Source<'static>> {
    let folder = output.join("journals");
    fs::create_dir_all(&folder)?;
    for node in nodes {
        let journal = fs::read_to_string(run.join(FOLDER).join(node).join("journal.log"))?;
        let reduced = |line: &str| match line.split_once('.') {
            Some((time, rest)) if time.len() == "2027-01-01T00:00:00".len() && !time.contains(' ') => {
                format!("{time}{}", rest.trim_start_matches(|it: char| it.is_ascii_digit()))
            }
            _ => line.to_owned(),
        };
        fs::write(
            folder.join(format!("{node}.log")),
            String::from_iter(journal.split_inclusive('\n').map(reduced)),
        )?;
    }
    Ok((JOURNALS, folder))
}

/// What `program` says about each source. The answers are also saved in `answers`.
pub fn incidents(
    sources: Vec<Source<'_>>,
    program: &Path,
    answers: &Path,
) -> io::Result<BTreeMap<String, Value>> {
    fs::create_dir_all(answers)?;
    let ask = |(name, folder): Source<'_>| {
        let mut command = Command::new(program);
        command.args(["incidents", "--all", "--json"]).arg(folder).env("TZ", "UTC").stderr(Stdio::inherit());
        let answer = command.output()?.stdout;
        fs::write(answers.join(format!("incidents-{}.json", name.replace(' ', "-"))), &answer)?;
        Ok((name.to_owned(), json(&String::from_utf8_lossy(&answer))))
    };
    sources.into_iter().map(ask).collect()
}
