//! `crm_report`: one archive with what is needed to understand a problem: configuration, history, events and logs
//! of all nodes, without their secrets (rule 5a.17).

mod collect;
mod hosts;
mod window;

use std::fs;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};

use client::Client;
use commands::options::{Given, NO_SHORT, Table, flag, old_flag, old_value, value};
use commands::output::Output;
use commands::{Problem, archive, tool, usage};

use cib::mask::Mask;
use window::Window;

pub const TABLE: Table = Table {
    tool: "crm_report",
    effect: commands::Effect::Local,
    about: "collect logs and status into an archive for troubleshooting",
    options: &[
        value(
            'f',
            "from",
            "TIME",
            "Start: 'YYYY-MM-DD HH:MM:SS', or HH:MM:SS of today (default: 12 hours ago)",
        ),
        value('t', "to", "TIME", "End (default: now)"),
        value('n', "nodes", "NODES", "Collect only from these nodes (space-separated)"),
        flag('S', "single-node", "Only this node"),
        value('u', "user", "USER", "User on other nodes (default: root)"),
        value('e', "rsh", "COMMAND", "Remote shell command (default: ssh -T)"),
        value('l', "logfile", "FILE", "This log file too (may be given several times)"),
        flag('M', "no-search", "Do not search for log files"),
        value(
            'p',
            "mask",
            "REGEX",
            "Also mask the values of parameters with matching names (may be given several times)",
        ),
        flag('d', "as-directory", "Leave a directory instead of an archive"),
        value(NO_SHORT, "dest", "DEST", "Name of the directory or archive to create"),
        old_flag(NO_SHORT, "stream", "stream"),
        old_flag('C', "corosync", "corosync"),
        old_flag('v', "version", "version"),
        old_flag(NO_SHORT, "sos-mode", "sos-mode"),
        old_value('c', "cluster", "cluster"),
        old_value('D', "max-depth", "max-depth"),
        old_value('L', "analysis", "analysis"),
    ],
    examples: &[
        "crm_report -f '2026-11-21 09:00:00' -t '2026-11-21 10:00:00' lost-database",
        "crm_report -f 09:00:00                  (today since nine)",
        "crm_report --single-node --as-directory --dest /tmp/here",
    ],
};

/// The archive cannot be made.
const CANNOT_CREATE: u8 = 73;

pub fn run(words: &[String]) -> ExitCode {
    tool(&TABLE, words, carry_out)
}

fn carry_out(given: &Given, out: &mut Output) -> Result<u8, Problem> {
    let now = jiff::ZonedDateTime::now();
    let window = Window::new(given.value("from"), given.value("to"), &now).map_err(usage)?;
    let destination = destination(given, &now)?;
    let mut mask = Mask::new(given.values("mask")).map_err(usage)?;
    let cannot = |error: std::io::Error| Problem::new(CANNOT_CREATE, error.to_string());
    let folder = commands::private_directory().map_err(cannot)?;
    let name = destination.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
    let root = folder.path().join(&name);
    create_private(&root).map_err(cannot)?;
    let single = given.has("single-node");
    let here = collect::local_name();
    collect::node(&root.join(&here), &window, &mut mask, &log_files(given), given.has("no-search"))?;
    let mut lacking = Vec::new();
    if given.has("stream") {
        return stream(&root, &here);
    }
    if !single {
        let others = other_nodes(given, &here).unwrap_or_else(|error| {
            lacking.push(format!("only this host is collected (name others with --nodes): {error}"));
            Vec::new()
        });
        // another node may lack an agent that is installed here
        let masks: Vec<String> =
            given.values("mask").map(str::to_owned).chain(mask.private_patterns()).collect();
        let mut served = hosts::fetch(&others, &root, given, &window, &masks);
        for node in others {
            let by_shell = |period| fetch(&node, &root, given, period, &masks);
            let result = served.remove(&node).unwrap_or_else(|| match by_shell(window.for_others()) {
                // releases before 0.4.0 take only local times
                Err(why) if why.contains(window::INVALID) => {
                    by_shell([window.begin_text(), window.end_text()])
                }
                result => result,
            });
            if let Err(why) = result {
                lacking.push(format!("no data from node {node}: {why}"));
            }
        }
        for note in &lacking {
            out.error(format!("crm_report: warning: {note}"));
        }
    }
    summarize(&root, &window, &lacking)?;
    finish(&root, &destination, given.has("as-directory"), out)
}

/// Where the result goes: as named, else below the current directory with the date.
fn destination(given: &Given, now: &jiff::ZonedDateTime) -> Result<PathBuf, Problem> {
    let named = match given.words.as_slice() {
        [] => given.value("dest"),
        [name] => Some(name.as_str()),
        [_, second, ..] => return Err(usage(format!("unexpected argument '{second}'"))),
    };
    let default = format!("crm_report-{}", now.strftime("%Y%m%d-%H%M%S"));
    let path = PathBuf::from(named.unwrap_or(&default));
    let text = path.to_string_lossy();
    // an archive may be named with its ending
    let bare = [".tar.gz", ".tgz"].iter().find_map(|ending| text.strip_suffix(ending));
    let path = bare.map_or(path.clone(), PathBuf::from);
    if path.file_name().is_none() {
        return Err(usage(format!("'{}' cannot be the name of a report", path.display())));
    }
    Ok(path)
}

fn log_files(given: &Given) -> Vec<PathBuf> {
    given.values("logfile").map(PathBuf::from).collect()
}

/// The nodes that are named, else those that the cluster knows.
///
/// # Errors
/// None is named, and no cluster answers.
fn other_nodes(given: &Given, here: &str) -> Result<Vec<String>, client::Error> {
    let mut nodes: Vec<String> =
        given.values("nodes").flat_map(str::split_whitespace).map(str::to_owned).collect();
    if nodes.is_empty() {
        nodes = match Client::connect(Client::default_socket()).and_then(|mut client| client.status()) {
            Ok(status) => status.members.into_iter().map(|member| member.name).collect(),
            Err(error) => hosts::configured().ok_or(error)?,
        };
    }
    nodes.retain(|name| !name.is_empty() && name != here);
    Ok(nodes)
}

/// Lets another node collect, and takes what it sends.
fn fetch(
    node: &str,
    root: &Path,
    given: &Given,
    [from, to]: [String; 2],
    masks: &[String],
) -> Result<(), String> {
    let mut words: Vec<String> = ["--single-node", "--stream"].map(str::to_owned).to_vec();
    words.extend([format!("--from={from}"), format!("--to={to}")]);
    words.extend(masks.iter().map(|pattern| format!("--mask={pattern}")));
    words.extend(given.values("logfile").map(|file| format!("--logfile={file}")));
    words.extend(given.has("no-search").then(|| "--no-search".to_owned()));
    let mut command = match socket_here(node) {
        Some(socket) => {
            let mut command = commands::itself::command().map_err(|error| error.to_string())?;
            command.arg("crm_report").args(&words).env(client::SOCKET_VARIABLE, socket);
            command
        }
        None => remote(node, given, &words)?,
    };
    let mut running = command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .map_err(|error| error.to_string())?;
    let unpacked = archive::unpack(running.stdout.take().ok_or("its output cannot be read")?, root, 0);
    let done = running.wait_with_output().map_err(|error| error.to_string())?;
    if !done.status.success() {
        let text = String::from_utf8_lossy(&done.stderr);
        return Err(text
            .lines()
            .find(|it| it.contains(window::INVALID))
            .or(text.trim().lines().last())
            .unwrap_or("its command failed")
            .to_owned());
    }
    unpacked.map_err(|error| format!("its report cannot be unpacked: {error}"))
}

/// A node of a cluster on one machine has its socket beside ours.
fn socket_here(node: &str) -> Option<PathBuf> {
    let own = Client::default_socket();
    let socket = own.parent()?.parent()?.join(node).join(own.file_name()?);
    (!node.contains('/') && socket.exists()).then_some(socket)
}

fn remote(node: &str, given: &Given, words: &[String]) -> Result<Command, String> {
    let rsh = given.value("rsh").unwrap_or("ssh -T -oBatchMode=yes -oConnectTimeout=10");
    let mut parts = rsh.split_whitespace();
    let mut command = Command::new(parts.next().ok_or("--rsh is empty")?);
    let quoted: Vec<String> = words.iter().map(|word| client::shell_word(word)).collect();
    command.args(parts);
    command.args(["-l", given.value("user").unwrap_or("root"), node, "--"]);
    command.arg(format!("crm_report {}", quoted.join(" ")));
    Ok(command)
}

/// Sends what was collected here as an archive on standard output.
fn stream(root: &Path, here: &str) -> Result<u8, Problem> {
    archive::pack(root, &[here], std::io::stdout())
        .map_err(|error| Problem::new(CANNOT_CREATE, format!("cannot send the report: {error}")))?;
    Ok(0)
}

fn summarize(root: &Path, window: &Window, notes: &[String]) -> Result<(), Problem> {
    let mut text =
        format!("From {} to {}\nTime zone: {}\n\n", window.begin_text(), window.end_text(), window.zone());
    let mut nodes: Vec<String> = fs::read_dir(root)
        .into_iter()
        .flatten()
        .flatten()
        .map(|entry| entry.file_name().to_string_lossy().into_owned())
        .collect();
    nodes.sort();
    text.push_str(&format!("Nodes: {}\n", nodes.join(" ")));
    for note in notes {
        text.push_str(&format!("Note: {note}\n"));
    }
    for node in &nodes {
        match fs::read_to_string(root.join(node).join(collect::NOTES)) {
            Ok(own) => text.extend(own.lines().map(|note| format!("Note: {node}: {note}\n"))),
            Err(_) => text.push_str(&format!("Note: {node}: its release does not say what is missing, and took the period as its local time\n")),
        }
    }
    let path = root.join("report.summary");
    fs::write(&path, text)
        .map_err(|error| Problem::new(CANNOT_CREATE, format!("{}: {error}", path.display())))
}

fn finish(root: &Path, destination: &Path, as_directory: bool, out: &mut Output) -> Result<u8, Problem> {
    let fail = |what: String| Problem::new(CANNOT_CREATE, what);
    let (folder, name) =
        (root.parent().unwrap_or(Path::new("/")), root.file_name().unwrap_or_default().to_string_lossy());
    let result = if as_directory {
        if destination.exists() {
            return Err(fail(format!("{} already exists: name another directory", destination.display())));
        }
        copy_folder(root, destination)
            .map_err(|error| fail(format!("{}: {error}", destination.display())))?;
        destination.to_path_buf()
    } else {
        let archive = PathBuf::from(format!("{}.tar.gz", destination.display()));
        create_private_file(&archive)
            .and_then(|file| archive::pack_gzip(folder, &[&name], file))
            .map_err(|error| fail(format!("{}: {error}", archive.display())))?;
        archive
    };
    out.line(format!("Collected results are available in {}", result.display()));
    out.xml.leaf("report", &[("file", &result.to_string_lossy())]);
    Ok(0)
}

/// Logs may hold secrets that no mask recognizes. The archive records this mode too.
fn create_private(directory: &Path) -> std::io::Result<()> {
    directory.parent().map_or(Ok(()), fs::create_dir_all)?;
    fs::DirBuilder::new().mode(0o700).create(directory)
}

fn create_private_file(path: &Path) -> std::io::Result<fs::File> {
    let file = fs::File::options().write(true).create(true).truncate(true).mode(0o600).open(path)?;
    // an older archive of this name may be readable by all; some file systems have no modes to set
    if file.metadata()?.is_file() {
        let _ = file.set_permissions(fs::Permissions::from_mode(0o600));
    }
    Ok(file)
}

fn copy_folder(from: &Path, to: &Path) -> std::io::Result<()> {
    create_private(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let target = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            copy_folder(&entry.path(), &target)?;
        } else {
            fs::copy(entry.path(), &target)?;
        }
    }
    Ok(())
}
