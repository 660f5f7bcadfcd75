//! `systole service sync`: copies a service's configuration to the other nodes (`docs/guides/service-files.md`).
//!
//! [`Sender`] leads, in root's command. Each receiver decides for itself what it writes, tests the result, and keeps what it has
//! replaced. Contents travel as [`Secret`], and no text that is logged quotes them.

mod approvals;
mod changes;
mod diff;
mod failures;
mod memory;
mod own_lines;
mod receive;
mod reload;
mod send;
#[cfg(test)]
mod tests;
mod tree;
mod turn;
mod xattrs;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::PathBuf;
use std::time::Duration;

use checks::files::Service;
use checks::files::record::{FileRecord, Layout};
use serde::{Deserialize, Serialize};

use crate::{Places, Secret};
pub use failures::{Failure, note_failure};
use memory::{Memory, Synced};
pub(crate) use receive::perform;
pub use send::{Flags, Sender, Voice};

/// A service's name; `None` for the scripts of checks, alerts and rolls.
pub type Subject = Option<String>;

#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Job {
    /// Which of these files have another content here? The values are digests.
    Compare {
        subject: Subject,
        digests: BTreeMap<PathBuf, String>,
        /// Release 0.6.0 does not ask for it, and could not receive so long an answer.
        #[serde(default)]
        with_memory: bool,
    },
    /// What would the order change?
    Plan(Order),
    /// Carry it out and test it. After a failure, the host is as before.
    Apply {
        id: String,
        order: Order,
    },
    /// Undo that.
    Restore {
        id: String,
    },
    /// Reload the units that are active here.
    Reload {
        subject: Subject,
        /// Leave it out if the configuration test fails.
        #[serde(default)]
        tests_first: bool,
    },
    Approve {
        subject: Subject,
        paths: BTreeSet<PathBuf>,
    },
    /// Remember this about the files of a finished copy. Release 0.6.0 knows neither this nor the later jobs.
    Record {
        files: BTreeMap<PathBuf, FileRecord>,
        synced: BTreeMap<PathBuf, Synced>,
        /// The subject, unless only its certificates were copied.
        whole: Option<String>,
        /// The files that only this host has, and that the sync has named.
        kept: BTreeSet<PathBuf>,
    },
    /// A sync of this kind has succeeded, so the finding about a failed one ends.
    Resolve(Failure),
    /// Is a sync running here?
    IsBusy,
}

impl Job {
    pub(crate) fn only_reads(&self) -> bool {
        matches!(self, Job::Compare { .. } | Job::Plan(_) | Job::IsBusy)
    }
}

impl std::fmt::Display for Job {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Job::Compare { .. } | Job::Plan(_) => "compare a service's files",
            Job::Apply { id, .. } => {
                return write!(f, "write and test a service's files (copy {})", id.escape_default());
            }
            Job::Restore { id } => return write!(f, "undo the copy {}", id.escape_default()),
            Job::Reload { .. } => "reload a service if it is active",
            Job::Approve { .. } => "store the approved paths",
            Job::Record { .. } => "store the record of a copy",
            Job::Resolve(_) => "forget the failed syncs of a service",
            Job::IsBusy => "report whether a sync is running",
        })
    }
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Order {
    subject: Subject,
    /// The content is left out if the receiver has it.
    files: BTreeMap<PathBuf, File>,
    /// The directories above them, in case they are missing.
    directories: BTreeMap<PathBuf, Attributes>,
    /// The receiver's files below these, or at these paths, are surplus unless they are in `present`.
    trees: BTreeSet<PathBuf>,
    present: BTreeSet<PathBuf>,
    /// The sender's name and addresses.
    words: Vec<String>,
    /// `None` from release 0.6.0.
    #[serde(default)]
    knowledge: Option<own_lines::Knowledge>,
    delete: bool,
    overwrite_newer: bool,
    /// A test that fails with the old certificates too does not undo the copy.
    #[serde(default)]
    only_certificates: bool,
    #[serde(default)]
    with_diffs: bool,
}

/// A file, or a symbolic link with its target as the content.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct File {
    attributes: Attributes,
    is_link: bool,
    /// Seconds and nanoseconds.
    modified: (i64, i64),
    content: Option<Secret>,
    /// Those that it has, or keeps, on this host. `None` in an order, and for a new file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    xattrs: Option<xattrs::Xattrs>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Attributes {
    /// Names; a number for an id without a name.
    user: String,
    group: String,
    /// The group's bits are what the owning group may do. Release 0.6.0 has the mask there if the file has an ACL.
    mode: u32,
    /// That of its ACL, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    mask: Option<u32>,
}

impl File {
    fn bytes(&self) -> &[u8] {
        self.content.as_ref().map_or(&[], Secret::bytes)
    }

    fn digest(&self) -> String {
        crate::secret::digest(&[&[u8::from(self.is_link)], self.bytes()].concat())
    }
}

/// What happens to one path of a receiver.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
enum Step {
    Create,
    Replace,
    /// Only its owner or mode.
    Adjust,
    Delete,
    /// It is surplus, and stays.
    Keep,
    /// With the reason, as the end of a sentence about the path.
    Skip(String),
    /// The same, and nothing may be copied.
    Refuse(String),
}

/// The answer to each job.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
struct Report {
    /// The cluster never runs the service there.
    is_banned: bool,
    steps: BTreeMap<PathBuf, Step>,
    /// The host's name and addresses, in a comparison. `None` from release 0.6.0.
    words: Option<Vec<String>>,
    /// Its search has reached a limit.
    is_cut_short: bool,
    /// In a plan, for the files whose content was sent.
    layouts: BTreeMap<PathBuf, Layout>,
    /// In a comparison: what the host remembers of the service's files.
    memory: BTreeMap<PathBuf, Synced>,
    /// In a plan: the digests that the files will have whose content was sent.
    digests: BTreeMap<PathBuf, String>,
    /// In a plan, on request.
    diffs: BTreeMap<PathBuf, String>,
    /// After a reload. `None` from release 0.6.0.
    reloaded: Option<reload::Reloaded>,
    is_busy: bool,
    /// Sentences.
    notes: Vec<String>,
    /// Why the test or the reload has failed. It may quote a program, so it is not logged.
    failure: Option<String>,
}

/// This host's view of the running cluster.
struct Local {
    client: client::Client,
    status: api::Status,
}

impl Local {
    fn connect(places: &Places) -> io::Result<Local> {
        let stopped = |_| io::Error::other("the cluster is not running on this host");
        let mut client = client::Client::connect_once(places.socket()).map_err(stopped)?;
        client.set_timeout(Duration::from_secs(20));
        let status = client.status_with_checks().map_err(io::Error::other)?;
        Ok(Local { client, status })
    }

    /// A test or a question may quote a line with a password.
    fn masked(&mut self, text: &str) -> String {
        self.client.mask(text).unwrap_or_else(|_| "its output cannot be shown".to_owned())
    }

    fn service(&mut self, subject: &Subject) -> io::Result<Service> {
        self.find(subject, true)
    }

    fn service_without_files(&mut self, subject: &Subject) -> io::Result<Service> {
        self.find(subject, false)
    }

    fn find(&mut self, subject: &Subject, with_files: bool) -> io::Result<Service> {
        let cib = self.client.cib(&api::CibQuery::default()).map_err(io::Error::other)?;
        let reports = self.status.checks.clone().unwrap_or_default().hosts;
        Service::find(&cib, reports, &self.status.node, subject.as_deref(), crate::now() / 1000, with_files)
            .map_err(io::Error::other)
    }
}

/// The files of a service on this host that listen on this address, as far as the caller can read them.
pub fn files_listening_on(
    places: &Places,
    name: &str,
    address: std::net::IpAddr,
) -> io::Result<Vec<PathBuf>> {
    Ok(Local::connect(places)?.service(&Some(name.to_owned()))?.files_listening_on(address))
}

/// Whether one of the paths is `path`, or below it.
fn has_any_at(paths: &BTreeSet<PathBuf>, path: &PathBuf) -> bool {
    paths.range::<PathBuf, _>(path..).next().is_some_and(|it| it.starts_with(path))
}

/// For a host that leaves its cluster.
pub(crate) fn forget(places: &Places) -> io::Result<()> {
    approvals::forget(places)?;
    own_lines::forget(places)?;
    failures::forget(places)?;
    Memory::forget(places)
}

/// Whether Corosync has this node as a member now, which takes more than a line in its file.
pub(crate) fn is_live_member(places: &Places, node: &str) -> io::Result<bool> {
    Ok(Local::connect(places)?.status.members.iter().any(|it| it.member && it.name == node))
}
