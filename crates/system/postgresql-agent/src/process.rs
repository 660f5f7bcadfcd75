//! Users and child processes.
//!
//! The owner of the data controls its directories, so the agent works there with the owner's effective id. It stays root otherwise:
//! the owner cannot signal or trace it, and it can still call the cluster's tools.

use std::ffi::{CStr, CString, OsStr};
use std::io;
use std::os::unix::process::CommandExt;
use std::process::{Command, Output, Stdio};
use std::sync::{OnceLock, mpsc};
use std::thread;
use std::time::{Duration, Instant};

pub const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

static OWNER: OnceLock<User> = OnceLock::new();

#[derive(Clone)]
pub struct User {
    pub name: String,
    pub id: u32,
    pub group: u32,
    home: String,
}

pub fn checked(result: libc::c_int) -> io::Result<()> {
    if result < 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
}

pub fn restrict_new_files() {
    // SAFETY: no pointers
    unsafe { libc::umask(0o077) };
}

pub fn is_root() -> bool {
    // SAFETY: no pointers
    unsafe { libc::getuid() == 0 }
}

impl User {
    /// Before any thread is started.
    pub fn named(name: &str) -> io::Result<User> {
        let text = CString::new(name)?;
        // SAFETY: the text ends with NUL, and no other thread uses the C library's entry
        User::of(unsafe { libc::getpwnam(text.as_ptr()).as_ref() }, name)
    }

    pub fn numbered(id: u32) -> io::Result<User> {
        // SAFETY: as above
        User::of(unsafe { libc::getpwuid(id).as_ref() }, &id.to_string())
    }

    fn of(entry: Option<&libc::passwd>, name: &str) -> io::Result<User> {
        let entry = entry
            .ok_or_else(|| io::Error::new(io::ErrorKind::NotFound, format!("there is no user {name}")))?;
        if entry.pw_uid == 0 {
            return Err(io::Error::other("PostgreSQL does not run as root"));
        }
        // SAFETY: the fields of an entry end with NUL
        let [name, home] = [entry.pw_name, entry.pw_dir]
            .map(|it| unsafe { CStr::from_ptr(it) }.to_string_lossy().into_owned());
        Ok(User { name, id: entry.pw_uid, group: entry.pw_gid, home })
    }

    /// Makes it the owner, for the rest of this process.
    pub fn switch(&self) -> io::Result<()> {
        if OWNER.set(self.clone()).is_err() || !is_root() {
            return Ok(());
        }
        let name = CString::new(&*self.name)?;
        // SAFETY: the name ends with NUL
        unsafe {
            checked(libc::initgroups(name.as_ptr(), self.group))?;
            checked(libc::setegid(self.group))?;
            checked(libc::seteuid(self.id))
        }
    }
}

/// A program that runs as the owner, with English messages and nothing of our environment.
pub fn as_owner(program: impl AsRef<OsStr>) -> Command {
    let owner = OWNER.get().expect("the user is switched before anything runs");
    let (mut command, id, group) = (Command::new(program), owner.id, owner.group);
    command
        .env_clear()
        .env("PATH", PATH)
        .env("HOME", &owner.home)
        .env("USER", &owner.name)
        .env("LC_ALL", "C");
    command.current_dir("/").stdin(Stdio::null());
    if is_root() {
        // SAFETY: only system calls between fork and exec
        unsafe {
            command.pre_exec(move || {
                checked(libc::setresgid(group, group, group)).and(checked(libc::setresuid(id, id, id)))
            });
        }
    }
    command
}

pub fn as_root(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    command.current_dir("/").stdin(Stdio::null());
    command.env("PATH", std::env::var("PATH").map_or_else(|_| PATH.to_owned(), |it| format!("{it}:{PATH}")));
    if is_root() {
        // SAFETY: only system calls between fork and exec
        unsafe { command.pre_exec(|| checked(libc::seteuid(0)).and(checked(libc::setegid(0)))) };
    }
    command
}

/// It outlives the action, whose process group is killed after a timeout.
pub fn in_new_session(command: &mut Command) -> &mut Command {
    // SAFETY: only a system call between fork and exec
    unsafe { command.pre_exec(|| checked(libc::setsid())) }
}

/// Only root can lower the score, and not in every container.
pub fn adjust_oom_score(pid: u32, score: &str) -> io::Result<()> {
    let script = format!("/bin/echo {score} >/proc/{pid}/oom_score_adj");
    text(as_root("sh").args(["-c", &script]), seconds(10)).map(drop)
}

/// A negative id is a process group. It may have ended already.
pub fn signal(pid: i32, signal: libc::c_int) {
    if pid.abs() > 1 {
        // SAFETY: no pointers
        unsafe { libc::kill(pid, signal) };
    }
}

fn name(command: &Command) -> String {
    std::path::Path::new(command.get_program()).file_name().unwrap_or_default().to_string_lossy().into_owned()
}

/// Runs it to its end, or kills it after the timeout.
pub fn output(command: &mut Command, timeout: Duration) -> io::Result<Output> {
    let name = name(command);
    let child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
    let child = child.map_err(|error| io::Error::new(error.kind(), format!("cannot run {name}: {error}")))?;
    let (pid, (sender, ended)) = (child.id(), mpsc::channel());
    thread::spawn(move || sender.send(child.wait_with_output()));
    ended.recv_timeout(timeout).unwrap_or_else(|_| {
        signal(pid.cast_signed(), libc::SIGKILL);
        Err(io::Error::new(
            io::ErrorKind::TimedOut,
            format!("{name} has not finished in {} s", timeout.as_secs()),
        ))
    })
}

/// The standard output of a program that must succeed.
pub fn text(command: &mut Command, timeout: Duration) -> io::Result<String> {
    let Output { status, stdout, stderr } = output(command, timeout)?;
    match status.success() {
        true => Ok(String::from_utf8_lossy(&stdout).into_owned()),
        false => Err(io::Error::other(format!(
            "{} has failed ({status}): {}",
            name(command),
            String::from_utf8_lossy(&stderr).trim()
        ))),
    }
}

/// Polls until it has a value or the time is up.
pub fn wait_for<T>(
    timeout: Duration,
    mut look: impl FnMut() -> io::Result<Option<T>>,
) -> io::Result<Option<T>> {
    let began = Instant::now();
    loop {
        match look()? {
            None if began.elapsed() < timeout => {
                thread::sleep(
                    (began.elapsed() / 10).clamp(Duration::from_millis(5), Duration::from_millis(200)),
                );
            }
            found => return Ok(found),
        }
    }
}

pub const fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}
