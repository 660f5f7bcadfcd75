//! What one node knows: each thing in a file of its own. What cannot be had is said in the notes, not an error.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::SystemTime;

use client::Client;
use commands::local_agents::LocalAgents;
use commands::place::node_paths;
use commands::text_file;
use commands::{Problem, Session};

use super::super::secret::Store;
use super::window::Window;
use cib::mask::Mask;

/// Log files of the field.
const LOGS: [&str; 4] = [
    "/var/log/pacemaker/pacemaker.log",
    "/var/log/cluster/corosync.log",
    "/var/log/corosync/corosync.log",
    "/var/log/systole.log",
];

/// The file that says what is missing.
pub const NOTES: &str = "notes.txt";

/// Longest part of a log file that is taken, from its end.
const LONGEST: u64 = 50 << 20;

/// Most inputs of plans that are taken, the newest first.
const MOST_PLANS: usize = 500;

/// Files of the system that say how it is set up.
const SETTINGS: [&str; 4] =
    ["/etc/default/pacemaker", "/etc/sysconfig/pacemaker", "/etc/default/sbd", "/etc/sysconfig/sbd"];

/// Commands whose answers say what the system is like.
const COMMANDS: [(&str, &[&str]); 6] = [
    ("uname.txt", &["uname", "-a"]),
    ("uptime.txt", &["uptime"]),
    ("addresses.txt", &["ip", "-brief", "address"]),
    ("memory.txt", &["free", "-m"]),
    ("disks.txt", &["df", "-h"]),
    ("processes.txt", &["ps", "-eo", "pid,ppid,user,stat,lstart,comm"]),
];

/// Kinds of events that quote neither an agent nor a user.
const OWN_WORDS: [&str; 4] = ["membership", "action", "transition", "settled"];

/// This node's name: the cluster's word, else the host's.
pub fn local_name() -> String {
    let of_cluster =
        || Client::connect(Client::default_socket()).ok()?.status().ok().map(|status| status.node);
    let of_host = || fs::read_to_string("/proc/sys/kernel/hostname").ok().map(|name| name.trim().to_owned());
    of_cluster().or_else(of_host).unwrap_or_else(|| "localhost".to_owned())
}

struct Collector<'c> {
    folder: &'c Path,
    window: &'c Window,
    mask: &'c mut Mask,
    /// The agents whose private parameters the mask has.
    agents: BTreeSet<String>,
    notes: Vec<String>,
}

/// Collects into `folder`, with [`NOTES`]. The mask learns the secrets of this node.
pub fn node(
    folder: &Path,
    window: &Window,
    mask: &mut Mask,
    logs: &[PathBuf],
    no_search: bool,
) -> Result<(), Problem> {
    fs::create_dir_all(folder).map_err(|error| Problem::new(73, format!("{}: {error}", folder.display())))?;
    agents::stashed_values(&Store::of_this_host().directory)
        .iter()
        .for_each(|(name, value)| mask.add_value(name, value));
    let mut collector = Collector { folder, window, mask, agents: BTreeSet::new(), notes: Vec::new() };
    // all secrets are learned first, because any text may quote them
    let cib = collector.cib();
    let status = Client::connect(Client::default_socket()).and_then(|mut client| client.status()).ok();
    status.iter().for_each(|status| collector.learn_devices(status));
    collector.plan_inputs();
    collector.mask.allow(&format!("{} {}", window.begin_text(), local_name()));
    cib.into_iter().for_each(|cib| collector.configuration(cib));
    status.into_iter().for_each(|status| collector.status(status));
    collector.system();
    collector.events();
    collector.changes();
    collector.settings();
    if !no_search {
        collector.journal();
    }
    collector.logs(logs, no_search);
    let notes = String::from_iter(collector.notes.iter().map(|it| it.replace('\n', " ") + "\n"));
    collector.save(NOTES, &notes);
    Ok(())
}

impl Collector<'_> {
    fn note(&mut self, what: &str, why: impl std::fmt::Display) {
        self.notes.push(format!("{what}: {why}"));
    }

    fn write(&mut self, name: &str, text: &str) {
        if let Err(error) = fs::write(self.folder.join(name), text) {
            self.note(name, error);
        }
    }

    /// Writes a text that may have secrets.
    fn save(&mut self, name: &str, text: &str) {
        self.write(name, &self.mask.text(text));
    }

    /// Writes a text that has no secrets. A secret that equals one of its words does not mask that word in later texts.
    fn save_public(&mut self, name: &str, text: &str) {
        self.mask.allow(text);
        self.write(name, text);
    }

    /// Asks the daemon for the private parameters of these agents, or the agents themselves if it is down.
    fn learn_agents(&mut self, agents: BTreeSet<String>) {
        for agent in agents.into_iter().filter(|agent| self.agents.insert(agent.clone())) {
            let text = match Client::connect(Client::default_socket()) {
                Ok(mut client) => client.agent_metadata(&agent).ok(),
                Err(_) => agent.parse().ok().and_then(|it| LocalAgents::default().metadata_text(&it).ok()),
            };
            let metadata = text.and_then(|text| agents::metadata::parse(&text).ok());
            let parameters = metadata.into_iter().flat_map(|it| it.parameters);
            self.mask.add_private(parameters.filter(|it| it.private).map(|it| it.name));
        }
    }

    /// The CIB, still with its secrets.
    fn cib(&mut self) -> Option<xml::Document> {
        let document = match Session::open(None).and_then(|mut session| session.cib()) {
            Ok(document) => document,
            Err(problem) => {
                let Some(document) = self.on_disk() else {
                    self.note("cib.xml", problem);
                    return None;
                };
                self.note("cib.xml", format!("taken from disk, without status ({problem})"));
                document
            }
        };
        self.learn_agents(cib::mask::agents(&document));
        self.mask.learn(&document);
        Some(document)
    }

    /// The configuration with its status section, and what it says in words.
    fn configuration(&mut self, mut document: xml::Document) {
        commands::export::mask(self.mask, &mut document);
        self.write("cib.xml", &document.to_pretty());
        let (status, history) = commands::status::report(&document);
        self.save_public("crm_mon.txt", &status);
        self.save_public("history.txt", &history);
        let findings: String = change::findings::findings(&document, commands::clock::now())
            .iter()
            .map(|finding| {
                format!("{}: {}\n", if finding.is_error { "error" } else { "warning" }, finding.text)
            })
            .collect();
        self.write("crm_verify.txt", &findings);
    }

    fn on_disk(&self) -> Option<xml::Document> {
        xml::Document::parse(&fs::read_to_string(node_paths().cib.join("cib.xml")).ok()?).ok()
    }

    /// The inputs of the plans that this node made as DC, for `crm_simulate` and `crm history`.
    fn plan_inputs(&mut self) {
        let entries = fs::read_dir(node_paths().plans).into_iter().flatten().flatten();
        let mut files: Vec<_> =
            entries.filter_map(|it| Some((it.metadata().ok()?.modified().ok()?, it.path()))).collect();
        files.retain(|(time, path)| {
            let age = time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
            self.window.has(age.as_secs() * 1000) && path.extension().is_some_and(|it| it == "bz2")
        });
        files.sort();
        if files.len() > MOST_PLANS {
            self.note(
                "pengine",
                format!("only the newest {MOST_PLANS} of {} inputs; choose a shorter time", files.len()),
            );
        }
        for (time, path) in files.iter().rev().take(MOST_PLANS) {
            if let Err(error) = self.plan_input(path, *time) {
                self.note(&path.to_string_lossy(), error);
            }
        }
    }

    /// The copy is masked, and keeps the time by which `crm history` orders it.
    fn plan_input(&mut self, path: &Path, time: SystemTime) -> std::io::Result<()> {
        let mut document = xml::Document::parse(&text_file::read(path)?).map_err(std::io::Error::other)?;
        self.learn_agents(cib::mask::agents(&document));
        commands::export::mask(self.mask, &mut document);
        let folder = self.folder.join("pengine");
        fs::create_dir_all(&folder)?;
        let copy = folder.join(path.file_name().unwrap_or_default());
        fs::write(&copy, text_file::packed_like(path, &document.to_pretty())?)?;
        fs::File::open(copy)?.set_modified(time)
    }

    /// The node's own record of what happened, for programs and for people.
    fn events(&mut self) {
        let mut events = match Client::connect(Client::default_socket()).and_then(Client::past_events) {
            Ok((events, _)) => events,
            Err(_) => {
                self.note("events", "taken from disk, because the daemon does not answer");
                commands::past::stored_events(&node_paths().state)
            }
        };
        if let Some(first) = events.first().filter(|it| self.window.has(it.time_ms)) {
            self.note(
                "events",
                format!("there are none before {}", commands::clock::precise(first.time_ms.cast_signed())),
            );
        }
        let (mut lines, mut words) = (String::new(), String::new());
        events.retain(|it| self.window.has(it.time_ms));
        for event in events.iter().filter(|it| OWN_WORDS.contains(&&*it.kind)) {
            self.mask.allow(event.message.split(" (").next().unwrap_or_default());
        }
        for mut event in events {
            let name = event.fields.get("name").cloned().unwrap_or_default();
            if let Some(value) = event.fields.get_mut("value") {
                *value = self.mask.value(&name, value).into_owned();
            }
            event.fields.values_mut().chain([&mut event.message]).for_each(|it| *it = self.mask.text(it));
            lines.push_str(&serde_json::to_string(&event).unwrap_or_default());
            lines.push('\n');
            let at = i64::try_from(event.time_ms / 1000).map(commands::clock::ctime).unwrap_or_default();
            words.push_str(&format!("{at} {} {:?}: {}\n", event.node, event.severity, event.message));
        }
        self.write("events.jsonl", &lines);
        self.write("events.txt", &words);
    }

    /// What was changed in the configuration during the period, and by whom.
    fn changes(&mut self) {
        let mut changes = match Client::connect(Client::default_socket())
            .and_then(|mut it| it.changes(&api::ChangesQuery::default()))
        {
            Ok(changes) => changes,
            Err(error) => return self.note("changes.json", error),
        };
        changes.retain(|it| self.window.has(it.at.unsigned_abs() * 1000));
        for it in changes.iter_mut().flat_map(|it| &mut it.differences) {
            if let Some(text) = self.mask.changed_secret(&it.id, it.setting.as_deref()) {
                it.text = text;
            }
        }
        let texts =
            |it: &api::Change| Vec::from_iter(it.differences.iter().map(|it| self.mask.text(&it.text)));
        let all = BTreeMap::from_iter(changes.iter().map(|it| (&it.version, texts(it))));
        self.write("changes.json", &format!("{:#}\n", serde_json::json!(all)));
    }

    /// Fence devices that are registered with this node are not in the CIB.
    fn learn_devices(&mut self, status: &api::Status) {
        self.learn_agents(status.registered.iter().map(|it| format!("stonith:{}", it.agent)).collect());
        let parameters = || status.registered.iter().flat_map(|device| &device.parameters);
        parameters().for_each(|(name, value)| self.mask.add_parameter(name, value));
        status
            .registered
            .iter()
            .for_each(|device| self.mask.allow(&format!("{} {}", device.device, device.agent)));
    }

    fn status(&mut self, mut status: api::Status) {
        for (name, value) in status.registered.iter_mut().flat_map(|device| &mut device.parameters) {
            *value = self.mask.value(name, value).into_owned();
        }
        let mut json = serde_json::to_value(status).unwrap_or_default();
        mask_strings(&mut json, self.mask);
        self.write("node.json", &format!("{json:#}"));
    }

    fn settings(&mut self) {
        if let Ok(text) = fs::read_to_string(host::Places::system().corosync_conf()) {
            self.save("corosync.conf", &text);
        }
        for path in SETTINGS.map(Path::new) {
            if let (Ok(text), Some(name)) = (fs::read_to_string(path), path.file_name()) {
                self.save(&name.to_string_lossy(), &text);
            }
        }
    }

    fn system(&mut self) {
        if let Ok(text) = fs::read_to_string("/etc/os-release") {
            self.save_public("os-release", &text);
        }
        for (name, words) in COMMANDS {
            match Command::new(words[0]).args(&words[1..]).output() {
                Ok(done) => self.save_public(name, &String::from_utf8_lossy(&done.stdout)),
                Err(error) => self.note(words[0], error),
            }
        }
    }

    /// The system's journal of the cluster's services.
    fn journal(&mut self) {
        let units = ["systole", "pacemaker", "systole-host", "corosync", "corosync-qdevice", "sbd"]
            .map(|unit| format!("--unit={unit}"));
        let [from, to] = self.window.for_others();
        let done = Command::new("journalctl")
            .args(["--no-pager", "--output=short-iso", "--since", &from, "--until", &to])
            .args(units)
            .output();
        match done {
            Ok(done) if done.status.success() => {
                self.save("journal.log", &String::from_utf8_lossy(&done.stdout))
            }
            Ok(done) => self.note("journal.log", String::from_utf8_lossy(&done.stderr).trim()),
            Err(error) => self.note("journalctl", error),
        }
    }

    fn logs(&mut self, given: &[PathBuf], no_search: bool) {
        let mut paths = given.to_vec();
        if !no_search {
            paths.extend(LOGS.map(PathBuf::from));
            // a node that keeps everything in one directory has its log there
            let own = Client::default_socket().parent().map(Path::to_path_buf).unwrap_or_default();
            let files = fs::read_dir(own).into_iter().flatten().flatten().map(|entry| entry.path());
            paths.extend(files.filter(|path| path.extension().is_some_and(|it| it == "log")));
        }
        let rotated = Vec::from_iter(paths.iter().flat_map(|it| self.rotated(it)));
        for path in paths.into_iter().chain(rotated) {
            let Some(name) = path.file_name().map(|name| name.to_string_lossy().into_owned()) else {
                continue;
            };
            match tail(&path) {
                Ok((text, is_whole)) => {
                    let name =
                        [".gz", ".xz", ".bz2"].iter().find_map(|it| name.strip_suffix(it)).unwrap_or(&name);
                    self.save(name, &text);
                    self.notes
                        .extend((!is_whole).then(|| format!("{name}: only the last {} MiB", LONGEST >> 20)));
                }
                Err(error) if given.contains(&path) || path.exists() => {
                    self.note(&path.to_string_lossy(), error)
                }
                Err(_) => {}
            }
        }
    }

    /// The older parts of a log, such as `pacemaker.log.1` and `pacemaker.log-20261224.gz`, that reach into the period.
    fn rotated(&self, log: &Path) -> Vec<PathBuf> {
        let name = commands::past::report::name;
        let is_part =
            |it: &PathBuf| name(it).strip_prefix(name(log)).is_some_and(|rest| rest.starts_with(['.', '-']));
        let files = log
            .parent()
            .and_then(|it| fs::read_dir(it).ok())
            .into_iter()
            .flatten()
            .flatten()
            .map(|it| it.path());
        let ended = |it: &Path| {
            Some(
                it.metadata().ok()?.modified().ok()?.duration_since(SystemTime::UNIX_EPOCH).ok()?.as_secs()
                    * 1000,
            )
        };
        let mut all = Vec::from_iter(files.filter(is_part).filter_map(|it| Some((ended(&it)?, it))));
        all.sort();
        // the first one that ends after the period has its last lines
        let later = all.iter().position(|it| self.window.is_before(it.0));
        let wanted =
            all.into_iter().enumerate().filter(|(index, it)| self.window.has(it.0) || Some(*index) == later);
        wanted.map(|it| it.1.1).collect()
    }
}

fn mask_strings(json: &mut serde_json::Value, mask: &Mask) {
    match json {
        serde_json::Value::String(text) => *text = mask.text(text),
        serde_json::Value::Array(all) => all.iter_mut().for_each(|it| mask_strings(it, mask)),
        serde_json::Value::Object(all) => all.values_mut().for_each(|it| mask_strings(it, mask)),
        _ => {}
    }
}

/// The end of a log, from the beginning of a line, and whether that is all of it.
fn tail(path: &Path) -> std::io::Result<(String, bool)> {
    use std::io::Read;
    // one byte more shows that the log is longer
    let mut log = commands::archive::decompressed_end(fs::File::open(path)?, LONGEST + 1)?;
    let (mut bytes, mut is_whole) = (Vec::new(), true);
    let longest = usize::try_from(LONGEST).unwrap_or(usize::MAX);
    while log.by_ref().take(LONGEST / 4).read_to_end(&mut bytes)? > 0 {
        is_whole &= bytes.len() <= longest;
        bytes.drain(..bytes.len().saturating_sub(longest));
    }
    let text = String::from_utf8_lossy(&bytes);
    Ok((
        if is_whole { &*text } else { text.split_once('\n').map_or("", |(_, rest)| rest) }.to_owned(),
        is_whole,
    ))
}
