//! `--dry-run` of every command: it runs as it is, on a copy of the cluster or of the file that it names, and what the
//! cluster would do about it is told at the end. Nothing here knows any command.

mod capture;
mod live;
mod stand_in;

use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use client::Client;
use view::preview::{Preview, Trial};

use crate::{Problem, clock, copies, exit, files};

pub use live::{inform, measure};
pub use stand_in::Copy;

/// What a trial came to.
pub enum Tried {
    /// The command failed, as it would have; what it said was printed.
    Failed(ExitCode),
    /// It asked for nothing that could change anything; its answer was printed.
    NoChange,
    Change(Box<Preview>),
}

/// The cluster's copy, shared with the one that stands in for the cluster.
type Shared = Arc<Mutex<Copy>>;

static LIVE: OnceLock<Shared> = OnceLock::new();

/// Runs a command on copies.
///
/// # Errors
/// The copies cannot be made, or cannot be read any more.
pub fn run(command: impl FnOnce() -> ExitCode) -> Result<Tried, Problem> {
    let directory = crate::private_directory().map_err(copies::failed)?;
    copies::use_them(directory.path());
    if let Some(copy) = live_copy()? {
        use_copy(copy);
    }
    let (code, said) = capture::during(command).map_err(copies::failed)?;
    if code != ExitCode::SUCCESS {
        said.print();
        return Ok(Tried::Failed(code));
    }
    said.print_warnings();
    let changed = changed_file(directory.path())?.or_else(changed_cluster);
    match changed {
        Some(trial) => Ok(Tried::Change(Box::new(trial.finish()))),
        None => {
            said.print_answer();
            Ok(Tried::NoChange)
        }
    }
}

/// A copy of what the cluster has now; none if there is no cluster, which the command will say if it needs one.
fn live_copy() -> Result<Option<Copy>, Problem> {
    let Ok(mut client) = Client::connect(Client::default_socket()) else { return Ok(None) };
    let document = files::parse(client.cib(&api::CibQuery::default())?)?;
    Ok(Some(Copy::new(of_cluster(&mut client, document)?)))
}

/// A trial that begins with this CIB, and knows the votes and durations of the running cluster.
pub fn of_cluster(client: &mut Client, document: xml::Document) -> Result<Trial, Problem> {
    let mut trial = Trial::new(document, clock::now().into());
    inform(&mut trial, &client.status_with_checks()?);
    // refused for users who may not read everything
    measure(&mut trial, client.stored_events().unwrap_or_default().iter());
    Ok(trial)
}

/// Lets the copy stand in for the cluster.
fn use_copy(mut copy: Copy) {
    if let Ok(client) = Client::connect(Client::default_socket()) {
        copy.origins = crate::Session::of(client).origins();
    }
    let shared = LIVE.get_or_init(|| Arc::new(Mutex::new(copy))).clone();
    client::stand_in(Box::new(stand_in::StandIn(shared)));
}

fn changed_cluster() -> Option<Trial> {
    let copy = LIVE.get()?.lock().unwrap_or_else(PoisonError::into_inner);
    copy.is_changed.then(|| copy.trial.clone())
}

fn changed_file(directory: &Path) -> Result<Option<Trial>, Problem> {
    let read = |name: &str| std::fs::read_to_string(directory.join(name));
    let (Ok(before), Ok(after)) = (read(copies::BEFORE), read(copies::AFTER)) else { return Ok(None) };
    if before == after {
        return Ok(None);
    }
    let (before, after) = (files::parse(before)?, files::parse(after)?);
    let lost = cib::guard::losses(&before, &after, &Default::default());
    let mut trial = Trial::new(before, clock::now().into());
    trial.add_warnings(lost);
    trial.replace(after);
    Ok(Some(trial))
}

/// Where the cluster's copy is while another process of the same command has it.
fn handed(directory: &Path) -> PathBuf {
    directory.join("cluster.json")
}

/// Lets a process of ours that is part of the command work on the same copies; see [`take_back`].
pub fn hand_over(command: &mut Command) {
    let Some(directory) = copies::directory() else { return };
    save(directory);
    command.env(copies::VARIABLE, directory);
}

/// Goes on with what the other process has left.
pub fn take_back() {
    let Some((directory, live)) = copies::directory().zip(LIVE.get()) else { return };
    if let Ok(copy) = Copy::load(&handed(directory)) {
        let mut live = live.lock().unwrap_or_else(PoisonError::into_inner);
        (live.trial, live.is_changed) = (copy.trial, copy.is_changed);
    }
}

/// In such a process: works on the copies that it was handed, and hands them back.
pub fn join(directory: &Path, command: impl FnOnce() -> ExitCode) -> ExitCode {
    copies::use_them(directory);
    // none was handed over where there is no cluster
    if handed(directory).exists() {
        match Copy::load(&handed(directory)) {
            Ok(copy) => use_copy(copy),
            Err(problem) => {
                eprintln!("{problem}");
                return ExitCode::from(exit::ERROR);
            }
        }
    }
    let code = command();
    save(directory);
    code
}

fn save(directory: &Path) {
    if let Some(live) = LIVE.get() {
        live.lock().unwrap_or_else(PoisonError::into_inner).save(&handed(directory));
    }
}

/// The lines of the transition summary that `crm_simulate` prints for a CIB.
pub fn transition_summary(document: xml::Document) -> Vec<String> {
    use view::simulation::{Options, simulate};
    let options =
        Options { plan: true, clock: clock::now().timestamp(), zone: clock::LOCAL, ..Options::default() };
    simulate(document, &options).summary
}
