//! Copying secrets to the other nodes: through the host service, and with ssh to hosts that it does not know.
//! A node that cannot be reached is a warning: it gets them later.

use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};

use client::{Client, shell_word};
use commands::output::Output;
use commands::place::{NODES, Place};
use commands::{Problem, Session};
use host::{Places, fleet::Fleet, wire::Request};

use super::store::Store;

/// No program to reach other nodes with.
const NOT_INSTALLED: u8 = 5;

const SSH_OPTIONS: [&str; 6] =
    ["-T", "-oBatchMode=yes", "-oConnectTimeout=10", "-oStrictHostKeyChecking=no", "-l", "root"];

/// Copies one secret, or its absence. A command on a file has no other nodes.
pub fn one(store: &Store, resource: &str, parameter: &str, session: Option<&Session>, out: &mut Output) {
    if session.is_some_and(|session| !session.is_live()) {
        return;
    }
    if let Some(demo) = Place::shown() {
        return mirror(store, &demo, out);
    }
    let folder = store.directory.join(resource);
    let names = [parameter.to_owned(), format!("{parameter}.sign")];
    let present: Vec<&str> =
        names.iter().map(String::as_str).filter(|name| folder.join(name).exists()).collect();
    let request = |mut secrets: host::secrets::Secrets| match secrets.remove_entry(resource) {
        Some((resource, mut files)) if !present.is_empty() => {
            files.retain(|name, _| names.contains(name));
            Request::PutSecrets([(resource, files)].into())
        }
        _ => Request::RemoveSecrets { resource: resource.to_owned(), names: names.to_vec() },
    };
    let result = peers().and_then(|peers| {
        for peer in send_to_known(store, peers, request, out) {
            installed()?;
            let done = if present.is_empty() {
                delete(&peer, &folder, &names)
            } else {
                copy(&peer, &folder, &present)
            };
            report(&peer, done, out);
        }
        Ok(())
    });
    if let Err(problem) = result {
        out.error(format!(
            "cibsecret: warning: other nodes are not updated: {problem}; use 'cibsecret sync' later"
        ));
    }
}

/// Copies the whole directory.
pub fn all(store: &Store, out: &mut Output) -> Result<(), Problem> {
    if !store.directory.is_dir() {
        out.info(format!("there are no secrets in {}", store.directory.display()));
        return Ok(());
    }
    if let Some(demo) = Place::shown() {
        mirror(store, &demo, out);
        return Ok(());
    }
    let peers = peers()?;
    if peers.is_empty() {
        out.info("there are no other nodes");
    }
    for peer in send_to_known(store, peers, Request::PutSecrets, out) {
        installed()?;
        report(&peer, copy(&peer, &store.directory, &["."]), out);
    }
    Ok(())
}

/// The nodes of a demonstration are directories of this host.
fn mirror(store: &Store, demo: &Place, out: &mut Output) {
    for peer in NODES.iter().filter(|node| demo.local_node().as_deref() != Some(node)) {
        let theirs = platform::Paths::below(&demo.node(peer)).secrets;
        // it is not there before the first secret
        let _ = std::fs::remove_dir_all(&theirs);
        let copied = Command::new("cp").arg("-a").arg(&store.directory).arg(&theirs).status();
        let done = copied.is_ok_and(|it| it.success()).then_some(());
        report(peer, done.ok_or_else(|| format!("cannot write {}", theirs.display())), out);
    }
}

/// Sends a request about this host's secrets to those peers that are known hosts. Gives the others.
fn send_to_known(
    store: &Store,
    peers: Vec<String>,
    request: impl FnOnce(host::secrets::Secrets) -> Request,
    out: &mut Output,
) -> Vec<String> {
    let places = Places::system();
    if store.directory != places.secrets() || !places.identity().exists() {
        return peers;
    }
    let (Ok(fleet), Ok(secrets)) = (Fleet::open(&places), host::secrets::read(&places)) else { return peers };
    let (known, others): (Vec<String>, _) =
        peers.into_iter().partition(|peer| fleet.identity().others().contains(peer));
    for (peer, answer) in fleet.ask_all(&known, &request(secrets)) {
        report(&peer, answer.map(drop).map_err(|trouble| trouble.to_string()), out);
    }
    others
}

/// The other nodes of the cluster.
fn peers() -> Result<Vec<String>, Problem> {
    let status = Client::connect(Client::default_socket())?.status()?;
    let others =
        status.members.into_iter().filter(|member| member.name != status.node && !member.name.is_empty());
    Ok(others.map(|member| member.name).collect())
}

fn installed() -> Result<(), Problem> {
    let found = std::env::split_paths(&std::env::var_os("PATH").unwrap_or_default())
        .any(|it| it.join("ssh").exists());
    if found { Ok(()) } else { Err(Problem::new(NOT_INSTALLED, "please install ssh")) }
}

fn report(peer: &str, done: Result<(), String>, out: &mut Output) {
    match done {
        Ok(()) => out.info(format!("updated node {peer}")),
        Err(why) => out.error(format!(
            "cibsecret: warning: node {peer} is not updated ({why}); use 'cibsecret sync' when it is up"
        )),
    }
}

fn copy(peer: &str, folder: &Path, names: &[&str]) -> Result<(), String> {
    let mut archive = Vec::new();
    commands::archive::pack(folder, names, &mut archive)
        .map_err(|error| format!("{}: {error}", folder.display()))?;
    let (input, mut pipe) = std::io::pipe().map_err(|error| error.to_string())?;
    // a write fails only if ssh has exited, and that is reported
    std::thread::spawn(move || pipe.write_all(&archive));
    // the peer may still run Pacemaker, so it unpacks with its own tar
    let quoted = shell_word(&folder.to_string_lossy());
    let unpack = format!("umask 077 && mkdir -p {quoted} && tar -C {quoted} -xpf -");
    remote(peer, &unpack, input.into())
}

fn delete(peer: &str, folder: &Path, names: &[String]) -> Result<(), String> {
    let files: Vec<String> =
        names.iter().map(|name| shell_word(&folder.join(name).to_string_lossy())).collect();
    remote(peer, &format!("rm -f {}", files.join(" ")), Stdio::null())
}

fn remote(peer: &str, command: &str, input: Stdio) -> Result<(), String> {
    let run = Command::new("ssh").args(SSH_OPTIONS).arg(peer).arg("--").arg(command).stdin(input).output();
    let run = run.map_err(|error| format!("ssh: {error}"))?;
    if run.status.success() {
        return Ok(());
    }
    let text = String::from_utf8_lossy(&run.stderr);
    Err(text.trim().lines().last().unwrap_or("ssh failed").to_owned())
}
