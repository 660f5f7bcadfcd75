//! The server's processes.

use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom};
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use crate::instance::{Instance, Role};
use crate::leftover;
use crate::notes::{self, Durable, Volatile, names_in};
use crate::process::{self, seconds, wait_for};
use crate::settings::{SYNCHRONOUS, alter_system};

/// Of a stop's timeout, for the steps after a fast shutdown.
const KILL_TIME: Duration = seconds(15);

/// How long the archiver may go on after the primary has shut down, and its standbys have all WAL.
const ARCHIVER_TIME: Duration = seconds(3);

/// As in the units of Debian's packages.
const OOM_SCORE: &str = "-900";

/// A live process of a server.
pub struct Process {
    pub pid: i32,
    pub parent: i32,
    /// As `ps` shows it.
    state: char,
}

/// From `postmaster.pid`.
pub struct Postmaster {
    pub process: Process,
    pub port: String,
    pub socket: String,
    /// `starting` until it accepts connections, then `ready` and `stopping`.
    pub status: String,
}

impl Process {
    pub fn read(pid: i32) -> Option<Process> {
        let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
        let rest =
            [" (postgres) ", " (postmaster) "].iter().find_map(|name| Some(stat.split_once(name)?.1))?;
        let mut fields = rest.split(' ');
        let (state, parent) = (fields.next()?.chars().next()?, fields.next()?.parse().ok()?);
        (state != 'Z').then_some(Process { pid, parent, state })
    }

    pub fn all() -> Vec<Process> {
        names_in(Path::new("/proc"))
            .unwrap_or_default()
            .iter()
            .filter_map(|it| Process::read(it.parse().ok()?))
            .collect()
    }

    /// Every process of a server works in its data directory. A container may have another one under the same path.
    fn serves(&self, datadir: &Path) -> bool {
        let link = |path: String| {
            fs::read_link(path).ok().map(|it| it.to_string_lossy().trim_end_matches(" (deleted)").to_owned())
        };
        link(format!("/proc/{}/cwd", self.pid)).is_some_and(|it| Path::new(&it) == datadir)
            && self.is_of_this_host()
    }

    pub fn is_of_this_host(&self) -> bool {
        fs::read_link(format!("/proc/{}/ns/pid", self.pid)).ok() == fs::read_link("/proc/self/ns/pid").ok()
    }

    /// Whether its title has this word.
    fn is_called(&self, name: &str) -> bool {
        self.command().split([' ', '\0']).any(|word| word == name)
    }

    pub fn command(&self) -> String {
        String::from_utf8_lossy(&fs::read(format!("/proc/{}/cmdline", self.pid)).unwrap_or_default())
            .into_owned()
    }
}

pub fn processes(datadir: &Path) -> Vec<Process> {
    let datadir = datadir.canonicalize().unwrap_or_else(|_| datadir.to_owned());
    Process::all().into_iter().filter(|it| it.serves(&datadir)).collect()
}

pub fn postmaster(datadir: &Path) -> Option<Postmaster> {
    let text = fs::read_to_string(datadir.join("postmaster.pid")).ok()?;
    let line = |number: usize| text.lines().nth(number - 1).unwrap_or_default().trim().to_owned();
    let process = Process::read(line(1).parse().ok()?)
        .filter(|it| datadir.canonicalize().is_ok_and(|real| it.serves(&real)))?;
    Some(Postmaster { process, port: line(4), socket: line(5), status: line(8) })
}

pub fn socket(instance: &Instance) -> io::Result<String> {
    let found = postmaster(&instance.layout().datadir).map(|it| it.socket).filter(|it| !it.is_empty());
    found.ok_or_else(|| io::Error::other("the server is not running"))
}

/// Whether a server that accepts no connections has replayed all its WAL. Until then, its startup process does not sleep.
pub fn has_replayed(instance: &Instance) -> bool {
    let all = processes(&instance.layout().datadir);
    let Some(startup) = all.iter().find(|it| it.is_called("startup")) else { return false };
    let sleeps = |_: &u32| {
        thread::sleep(Duration::from_millis(25));
        Process::read(startup.pid).is_some_and(|it| it.state == 'S')
    };
    (0..20).filter(sleeps).count() >= 19
}

/// Ends all processes of the server: with a fast shutdown if there is time for one.
pub fn stop(datadir: &Path, timeout: Duration) -> io::Result<()> {
    stop_with(datadir, timeout, |_| {})
}

/// Like [`stop`], but a primary does not wait for its archive. `leftover.rs` takes care of the WAL that is not archived yet.
pub fn shut_down(instance: &Instance, timeout: Duration) -> io::Result<()> {
    let (datadir, mut since) = (&instance.layout().datadir, Instant::now());
    stop_with(datadir, timeout, |all| {
        if all.iter().any(|it| it.is_called("walsender") || it.is_called("checkpointer")) {
            since = Instant::now();
        }
        if since.elapsed() < ARCHIVER_TIME {
            return;
        }
        since = Instant::now();
        let postmaster = postmaster(datadir).map(|it| it.process.pid);
        let archiver = all.iter().find(|it| it.is_called("archiver") && Some(it.parent) == postmaster);
        // the agent cannot call an archive_library, so only this server can archive that WAL
        let may_end = |_: &&Process| {
            instance.control().is_ok_and(|it| it.state == "shut down")
                && instance.configured("archive_library").is_ok_and(|it| it.is_empty())
                && leftover::note_interruption(instance).is_ok()
        };
        if let Some(archiver) = archiver.filter(may_end) {
            instance.log("ending the archiver, which is all that is left after a clean shutdown");
            // Its command may finish. Any other signal would reach that too, and leave half a file in the archive.
            process::signal(archiver.pid, libc::SIGKILL);
        }
    })
}

/// `on_wait` gets the remaining processes again and again.
fn stop_with(datadir: &Path, timeout: Duration, mut on_wait: impl FnMut(&[Process])) -> io::Result<()> {
    let mut has_ended = |timeout| {
        let look = || {
            let left = processes(datadir);
            on_wait(&left);
            Ok(left.is_empty().then_some(()))
        };
        wait_for(timeout, look).map(|it| it.is_some())
    };
    let is_frozen = processes(datadir).iter().any(|it| it.state == 'T');
    if let Some(postmaster) = postmaster(datadir).filter(|_| !timeout.is_zero() && !is_frozen) {
        for (signal, time) in
            [(libc::SIGINT, timeout.saturating_sub(KILL_TIME).max(timeout / 2)), (libc::SIGQUIT, seconds(3))]
        {
            process::signal(postmaster.process.pid, signal);
            if has_ended(time)? {
                return Ok(());
            }
        }
    }
    let kill_all = || {
        let left = processes(datadir);
        left.iter().for_each(|it| process::signal(it.pid, libc::SIGKILL));
        Ok(left.is_empty().then_some(()))
    };
    wait_for(timeout.max(KILL_TIME), kill_all)?
        .ok_or_else(|| io::Error::other("processes of the server have survived SIGKILL"))
}

/// Starts a detached standby, and returns when it has read its configuration. Its recovery may take long.
pub fn launch(instance: &Instance) -> io::Result<()> {
    instance.forget_flaws()?;
    crate::mirror::start_or_fall_back(instance, || launch_once(instance))
}

fn launch_once(instance: &Instance) -> io::Result<()> {
    let datadir = &instance.layout().datadir;
    stop(datadir, Duration::ZERO)?;
    instance.storage().require_whole()?;
    // the id in it may belong to another process by now
    notes::remove(&instance.data("postmaster.pid"))?;
    if instance.durable.has(Durable::Signal) {
        instance.restore_signal()?;
    }
    instance.tidy_histories()?;
    alter_system(datadir, &[("primary_conninfo", None), (SYNCHRONOUS, None)])?;
    // then even a promotion by hand acknowledges nothing
    instance.write_settings(Some(&instance.quorum()))?;
    [Volatile::Synchronous, Volatile::NoHeir, Volatile::Hung, Volatile::Busy, Volatile::Answered]
        .into_iter()
        .try_for_each(|it| instance.volatile.clear(it))?;
    instance.set_role(Role::Starting)?;
    let (log, path) = instance.log_file()?;
    let (logged, mut command) = (log.metadata()?.len(), instance.postgres(&[]));
    // Every start is that of a standby, so a lower value would keep all members down.
    for (name, minimum) in instance.control()?.minimums {
        if instance.configured(name).is_ok_and(|it| it.parse::<u32>().is_ok_and(|it| it < minimum)) {
            instance
                .log(format!("{name} stays at {minimum}, because a standby cannot start with a lower value"));
            command.args(["-c", &format!("{name}={minimum}")]);
        }
    }
    // a full disk must not keep the server from starting
    let keeps_wal = leftover::keep(instance).unwrap_or_else(|error| {
        instance.log(format!("cannot keep the WAL that is not archived: {error}"));
        true
    });
    if keeps_wal {
        command.args(["-c", "wal_recycle=off"]);
    }
    // the postmaster's children give up its protection from the OOM killer
    command.env("PG_OOM_ADJUST_FILE", "/proc/self/oom_score_adj");
    // by these, fast detection finds a server that the job has started
    command
        .env("OCF_RESOURCE_INSTANCE", &instance.database.resource)
        .env("OCF_RESKEY_CRM_meta_on_node", &instance.name);
    let mut child = process::in_new_session(&mut command).stdout(log.try_clone()?).stderr(log).spawn()?;
    if let Err(error) = process::adjust_oom_score(child.id(), OOM_SCORE) {
        instance.log(format!("cannot protect the server from the OOM killer: {error}"));
    }
    let has_begun = wait_for(seconds(120), || match child.try_wait()? {
        Some(_) => Err(io::Error::other(format!("the server does not start: {}", last_error(&path, logged)))),
        None => Ok(postmaster(datadir).filter(|it| !it.status.is_empty())),
    });
    thread::spawn(move || child.wait());
    has_begun.map(drop)
}

/// What a program has logged after this offset, for a message.
pub fn last_error(log: &Path, offset: u64) -> String {
    let mut bytes = Vec::new();
    let _ = File::open(log).and_then(|mut file| {
        let from = offset.max(file.metadata()?.len().saturating_sub(4096));
        file.seek(SeekFrom::Start(from)).and_then(|_| file.read_to_end(&mut bytes))
    });
    let text = String::from_utf8_lossy(&bytes);
    let fatal = |line: &str| {
        ["FATAL:", "PANIC:"].iter().find_map(|it| Some(line.split_once(it)?.1.trim().to_owned()))
    };
    // clients that come too early get such errors too
    let fatal = text.lines().rev().filter_map(fatal).find(|it| !it.starts_with("the database system is"));
    format!("{}see {}", fatal.map(|it| it + "; ").unwrap_or_default(), log.display())
}
