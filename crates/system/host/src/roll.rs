//! A host's part in `systole roll` (`docs/internals/roll.md`): the update script, the reboot, the way back into the cluster,
//! and the process that leads a roll.
//!
//! Each job can be asked for again, and then says how far it is. No job contains a command or a path.

mod inhibitors;
pub(crate) mod rejoin;
mod script;

use std::io;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use serde::{Deserialize, Serialize};

use crate::program::output;
use crate::wire::{Answer, Reply};
use crate::{Places, files};
pub use inhibitors::INHIBITED;
pub use rejoin::is_out;
pub use script::{SCRIPTS, check_name};

/// What root has ordered. The leader takes this from a file of root, and never from the CIB, which others may write.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Order {
    /// Differs for each process that is to lead a roll.
    pub token: String,
    pub script: Option<String>,
    pub reboot: bool,
}

impl Order {
    pub fn changes_hosts(&self) -> bool {
        self.script.is_some() || self.reboot
    }
}

/// The answer is [`Answer::Done`], or an [`Answer::Note`] while the job is pending.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Job {
    /// Whether this host could carry out the order. It is pending while a reboot is inhibited.
    Check(Order),
    /// Start a leader here.
    Lead(Order),
    /// Run the script once for this key.
    Update { script: String, key: String },
    /// Reboot once for this key.
    Reboot { key: String },
    /// Keep the record of a roll that has ended or stopped.
    Keep(String),
    /// Stop the cluster, and rejoin if no step follows. This job and the next two need [`Facts::rejoins`](crate::facts::Facts).
    Stop,
    /// Rejoin only if the other nodes lack quorum.
    Hold,
    /// Put the node of this other host into standby, because it is about to rejoin.
    Standby { host: String },
}

impl std::fmt::Display for Job {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Job::Check(_) => f.write_str("prepare for a roll"),
            Job::Lead(_) => f.write_str("lead a roll"),
            Job::Update { script, .. } => write!(f, "run the update script {}", script.escape_default()),
            Job::Reboot { .. } => f.write_str("reboot"),
            Job::Keep(_) => f.write_str("store the report of a roll"),
            Job::Stop => f.write_str("stop the cluster for a roll"),
            Job::Hold => f.write_str("stay out of the cluster while it has quorum"),
            Job::Standby { host } => write!(f, "keep {} in standby", host.escape_default()),
        }
    }
}

/// A roll's files on one host, or in the demo. Their names have the version of the format.
#[derive(Debug, Clone)]
pub struct Files(pub PathBuf);

impl Files {
    pub fn of_host(places: &Places) -> Files {
        Files(places.state())
    }

    fn order_path(&self) -> PathBuf {
        self.0.join("roll-order-1.json")
    }

    fn record_path(&self) -> PathBuf {
        self.0.join("roll-record-1.json")
    }

    /// The order of the leader on this host, if there is one.
    pub fn order(&self) -> io::Result<Option<Order>> {
        files::load(&self.order_path())
    }

    /// Keeps this leader from being started again.
    pub fn end(&self, order: &Order) -> io::Result<()> {
        let _lock = files::lock(&self.0)?;
        if self.order()?.as_ref() == Some(order) { files::remove(&self.order_path()) } else { Ok(()) }
    }

    pub fn record(&self) -> io::Result<Option<Vec<u8>>> {
        files::read(&self.record_path())
    }

    pub fn keep(&self, record: &str) -> io::Result<()> {
        let _lock = files::lock(&self.0)?;
        files::replace(&self.record_path(), record.as_bytes(), files::PRIVATE, None)
    }

    /// Starts a leader that outlives the terminal and the host service.
    pub fn lead(&self, order: &Order) -> io::Result<()> {
        if order.token.is_empty() || !order.token.bytes().all(|it| it.is_ascii_alphanumeric()) {
            return Err(io::Error::other("the order has an invalid token"));
        }
        let _lock = files::lock(&self.0)?;
        files::save(&self.order_path(), order)?;
        let (program, directory) = (platform::program::tools()?, self.0.to_string_lossy());
        let words = ["internal", "roll", &directory];
        if !has_systemd() || std::env::var_os(client::SOCKET_VARIABLE).is_some() {
            let mut command = platform::program::again()?;
            command.args(words).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
            // SAFETY: `setsid` may be called between `fork` and `exec`
            unsafe { command.pre_exec(|| Ok(rustix::process::setsid().map(drop)?)) };
            return command.current_dir("/").spawn().map(drop);
        }
        let unit = format!("systole-roll-{}.service", order.token);
        if crate::units::active(&[&unit])[0] {
            return Ok(());
        }
        let options = [
            "--collect",
            "--description=Systole roll",
            "--property=Restart=on-failure",
            "--property=RestartSec=2",
        ];
        let start = ["systemd-run", "--quiet", "--unit", &unit];
        output(&[&start[..], &options, &["--", &program.to_string_lossy()], &words].concat()).map(drop)
    }
}

fn has_systemd() -> bool {
    Path::new("/run/systemd/system").exists()
}

/// Starts the leader again that a reboot has ended.
pub(crate) fn continue_after_boot(places: &Places) -> io::Result<()> {
    let files = Files::of_host(places);
    files.order()?.map_or(Ok(()), |order| files.lead(&order))
}

pub(crate) fn perform(places: &Places, job: Job) -> Reply {
    let pending = match job {
        Job::Check(_) if !has_systemd() => Err(io::Error::other("it does not run systemd")),
        Job::Check(order) => order
            .script
            .map(|name| script::find(places, &name))
            .transpose()
            .map(|_| order.reboot.then(inhibitors::note).flatten()),
        Job::Lead(order) => Files::of_host(places).lead(&order).map(|()| None),
        Job::Update { script, key } => rejoin::step(
            places,
            &format!("update-{key}"),
            || script::is_new(places, &key),
            || script::run(places, &script, &key),
        ),
        // before the step begins, so that the host rejoins meanwhile
        Job::Reboot { key } => match is_new_reboot(places, &key)?.then(inhibitors::note).flatten() {
            Some(note) => Ok(Some(note)),
            None => rejoin::step(
                places,
                &format!("reboot-{key}"),
                || is_new_reboot(places, &key),
                || reboot(places, &key),
            ),
        },
        Job::Stop => rejoin::stop(places).map(|()| None),
        Job::Hold => rejoin::hold(places).map(|()| None),
        Job::Standby { host } => rejoin::standby(places, &host).map(|()| None),
        Job::Keep(record) => Files::of_host(places).keep(&record).map(|()| None),
    };
    Ok(pending?.map_or(Answer::Done, Answer::Note))
}

fn reboot_path(places: &Places) -> PathBuf {
    places.state().join("roll-reboot-1")
}

fn is_new_reboot(places: &Places, key: &str) -> io::Result<bool> {
    Ok(files::read(&reboot_path(places))?.as_deref() != Some(key.as_bytes()))
}

fn is_shutting_down(places: &Places) -> bool {
    places.boot_mark().exists() && reboot_path(places).exists()
}

/// The key is in two files, of which one does not survive the reboot.
fn reboot(places: &Places, key: &str) -> io::Result<Option<String>> {
    let _lock = files::lock(&places.state())?;
    let (lasting, volatile) = (reboot_path(places), places.boot_mark());
    if !is_new_reboot(places, key)? {
        return Ok(is_shutting_down(places).then(|| "it is still shutting down".to_owned()));
    }
    for path in [&volatile, &lasting] {
        files::replace(path, key.as_bytes(), files::PRIVATE, None)?;
    }
    let asked = output(&["systemctl", "--no-block", "reboot"]);
    asked
        .or_else(|error| files::remove(&lasting).and(Err(error)))
        .map(|_| Some("it is shutting down".to_owned()))
}
