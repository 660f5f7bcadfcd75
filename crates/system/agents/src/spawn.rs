//! Starts a child process. A monitor runs for milliseconds and thousands of times an hour, so what is done for
//! each start is kept small: the environment is one piece of memory, and the child shares the daemon's memory until it
//! executes its program. `posix_spawn` works like that too, but cannot set a umask or a limit.

use std::ffi::{CString, OsString, c_char, c_int, c_void};
use std::io;
use std::mem::MaybeUninit;
use std::os::fd::{AsRawFd, BorrowedFd, RawFd};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicI32, Ordering};

use rustix::fs::Mode;
use rustix::process::{Pid, Resource, Rlimit, WaitOptions};

/// What no child gets: by it the service manager talks with the daemon alone (rule 4.2.1).
const WITHHELD: &[u8] = b"NOTIFY_SOCKET";

/// Size of a child's stack until it executes its program.
const STACK_BYTES: usize = 64 << 10;

/// The daemon's limit of open files before it raised it.
static ORIGINAL_FILE_LIMIT: OnceLock<Rlimit> = OnceLock::new();

/// Raises this process's limit of open files as far as a daemon needs. Children keep the original limit (rule 4.2.1):
/// services inherit it from their agents, and those that use `select` break above 1,024.
pub fn raise_file_limit() {
    const WANTED: u64 = 65_536;
    let original = *ORIGINAL_FILE_LIMIT.get_or_init(|| rustix::process::getrlimit(Resource::Nofile));
    let raised = |limit: Option<u64>| limit.map(|limit| limit.max(WANTED));
    let wanted = Rlimit { current: raised(original.current), maximum: raised(original.maximum) };
    if rustix::process::setrlimit(Resource::Nofile, wanted).is_err() {
        // raising the hard limit needs a privilege; raising the soft limit up to it cannot fail
        let _ =
            rustix::process::setrlimit(Resource::Nofile, Rlimit { current: original.maximum, ..original });
    }
}

/// The environment of a child.
#[derive(Debug, Clone, Default)]
pub struct Environment {
    /// `NAME=value` with a NUL byte, one after the other.
    text: Vec<u8>,
    entries: Vec<Entry>,
    /// The child's umask, if it is not the daemon's.
    pub(crate) umask: Option<Mode>,
    /// The child's working directory.
    pub(crate) core_directory: Option<CString>,
    /// If it can enter that, it may dump core there.
    pub(crate) raises_core_limit: bool,
}

#[derive(Debug, Clone, Copy)]
struct Entry {
    start: usize,
    /// Length of the name.
    name: usize,
}

impl Environment {
    /// The daemon's own, as it was at its first use.
    pub fn inherited() -> Environment {
        static INHERITED: OnceLock<Environment> = OnceLock::new();
        let read = || {
            let mut environment = Environment::default();
            // with these, the tools that agents call would refuse to work on this node
            let is_local = |name: &std::ffi::OsStr| name != "CIB_server" && name != "CIB_port";
            for (name, value) in std::env::vars_os().filter(|(name, _)| is_local(name)) {
                environment.add(&[name.as_bytes()], value.as_bytes());
            }
            environment
        };
        INHERITED.get_or_init(read).clone()
    }

    /// Sets a variable; of one name the last counts. What cannot be handed over at all is left out: a name
    /// with `=`, and NUL bytes.
    pub fn set(&mut self, name: &str, value: &str) {
        self.add(&[name.as_bytes()], value.as_bytes());
    }

    /// Sets the variable whose name has these two parts.
    pub fn set_joined(&mut self, prefix: &str, name: &str, value: &str) {
        self.add(&[prefix.as_bytes(), name.as_bytes()], value.as_bytes());
    }

    fn add(&mut self, name: &[&[u8]], value: &[u8]) {
        let foreign = name.iter().any(|part| part.contains(&b'=') || part.contains(&0));
        if foreign || value.contains(&0) {
            return;
        }
        let start = self.text.len();
        name.iter().for_each(|part| self.text.extend_from_slice(part));
        let entry = Entry { start, name: self.text.len() - start };
        if self.name(entry) == WITHHELD {
            self.text.truncate(start);
            return;
        }
        self.text.push(b'=');
        self.text.extend_from_slice(value);
        self.text.push(0);
        match self.entries.iter().position(|other| self.name(*other) == self.name(entry)) {
            // what it was before stays behind unused
            Some(known) => self.entries[known] = entry,
            None => self.entries.push(entry),
        }
    }

    fn name(&self, entry: Entry) -> &[u8] {
        &self.text[entry.start..entry.start + entry.name]
    }

    fn pointers(&self) -> Vec<*const c_char> {
        let pointers = self.entries.iter().map(|entry| self.text[entry.start..].as_ptr().cast());
        pointers.chain([std::ptr::null()]).collect()
    }
}

/// Has the id of a child from before it executes its program, so that another thread can kill one that hangs in that.
#[derive(Default)]
pub struct Birth(AtomicI32);

impl Birth {
    /// 0 if there is no child.
    pub fn pid(&self) -> u32 {
        self.0.load(Ordering::SeqCst).unsigned_abs()
    }
}

/// A number in memory that is shared even with a child that has a copy of all the rest.
struct SharedNumber(*mut c_void);

impl SharedNumber {
    fn new() -> io::Result<SharedNumber> {
        let (access, kind) = (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_SHARED | libc::MAP_ANONYMOUS);
        // SAFETY: a new mapping affects no other memory
        let page = unsafe { libc::mmap(std::ptr::null_mut(), size_of::<AtomicI32>(), access, kind, -1, 0) };
        if page == libc::MAP_FAILED { Err(io::Error::last_os_error()) } else { Ok(SharedNumber(page)) }
    }

    fn get(&self) -> &AtomicI32 {
        // SAFETY: the page is aligned, begins as zeros, and lives as long as this
        unsafe { AtomicI32::from_ptr(self.0.cast()) }
    }
}

impl Drop for SharedNumber {
    fn drop(&mut self) {
        // SAFETY: it is the mapping of `new`, and no reference to it is left
        unsafe { libc::munmap(self.0, size_of::<AtomicI32>()) };
    }
}

/// Starts a program as the leader of a process group of its own, with these files as its standard input and
/// outputs and the default of every signal that the daemon treats otherwise. Returns its process id. `identity`: the numbers
/// of another user and group.
pub fn spawn(
    program: &Path,
    arguments: &[OsString],
    environment: &Environment,
    identity: Option<(u32, u32)>,
    files: [BorrowedFd<'_>; 3],
    birth: &Birth,
) -> io::Result<u32> {
    let program_text = program.as_os_str().as_bytes();
    let words = std::iter::once(program_text).chain(arguments.iter().map(|text| text.as_bytes()));
    let words = words.map(CString::new).collect::<Result<Vec<CString>, _>>()?;
    let words: Vec<*const c_char> =
        words.iter().map(|text| text.as_ptr()).chain([std::ptr::null()]).collect();
    let (shared, own) = (identity.map(|_| SharedNumber::new()).transpose()?, AtomicI32::new(0));
    let launch = Launch {
        words: &words,
        variables: &environment.pointers(),
        files: files.map(|file| file.as_raw_fd()),
        limits: Limits::of(environment),
        identity,
        error: shared.as_ref().map_or(&own, SharedNumber::get),
    };
    launch.start(birth)
}

/// Runs `start` on the program or, if that is a script without `#!`, on the shell, as `execvp` does (rule 4.2.2).
pub fn or_with_shell(
    program: &Path,
    arguments: &[OsString],
    start: impl Fn(&Path, &[OsString]) -> io::Result<u32>,
) -> io::Result<u32> {
    // the shell would report success for a file that was truncated, even for a fence agent
    let has_content = || program.metadata().is_ok_and(|file| file.len() > 0);
    match start(program, arguments) {
        Err(error) if error.raw_os_error() == Some(libc::ENOEXEC) && has_content() => {
            start(Path::new("/bin/sh"), &[&[program.into()], arguments].concat())
        }
        started => started,
    }
}

/// The limits and other properties that a child does not inherit from the daemon.
struct Limits {
    umask: Option<Mode>,
    core_directory: Option<CString>,
    raises_core_limit: bool,
    open_files: Option<Rlimit>,
}

impl Limits {
    fn of(environment: &Environment) -> Limits {
        Limits {
            umask: environment.umask,
            core_directory: environment.core_directory.clone(),
            raises_core_limit: environment.raises_core_limit,
            open_files: ORIGINAL_FILE_LIMIT.get().copied(),
        }
    }

    /// Runs in the child, and makes only system calls.
    fn apply(&self) {
        reset_signals();
        let has_entered =
            self.core_directory.as_deref().is_some_and(|path| rustix::process::chdir(path).is_ok());
        if has_entered && self.raises_core_limit {
            let maximum = rustix::process::getrlimit(Resource::Core).maximum;
            // raising the soft limit up to the hard one cannot fail
            let _ = rustix::process::setrlimit(Resource::Core, Rlimit { current: maximum, maximum });
        }
        if let Some(mask) = self.umask {
            rustix::process::umask(mask);
        }
        if let Some(limit) = self.open_files {
            // it fails only if the daemon's hard limit was lowered from outside, and the agent must run then too
            let _ = rustix::process::setrlimit(Resource::Nofile, limit);
        }
    }
}

/// Rust programs ignore SIGPIPE, and `nohup` and `posix_spawn` have more signals ignored: a shell could not even trap those.
fn reset_signals() {
    // larger than the kernel's `sigaction`, in which zeros mean the default action
    let default = [0_u64; 8];
    let set_bytes = (libc::SIGRTMAX() as usize).div_ceil(8);
    for signal in 1..=libc::SIGRTMAX() {
        // SAFETY: the kernel only reads `default`. The C library's wrapper would refuse the signals that it reserves.
        unsafe { libc::syscall(libc::SYS_rt_sigaction, signal, default.as_ptr(), 0_usize, set_bytes) };
    }
}

/// Runs in the child. The C library's wrappers would signal the daemon's threads.
fn become_user((user, group): (u32, u32)) -> bool {
    // SAFETY: an empty list of groups is not read
    unsafe {
        // only root may drop them
        libc::syscall(libc::SYS_setgroups, 0_usize, 0_usize);
        libc::syscall(libc::SYS_setgid, group) == 0 && libc::syscall(libc::SYS_setuid, user) == 0
    }
}

/// All that a child needs, prepared by the parent: the child must not allocate, lock or panic.
struct Launch<'a> {
    /// The program and its arguments. Both lists end with a null pointer.
    words: &'a [*const c_char],
    variables: &'a [*const c_char],
    files: [RawFd; 3],
    limits: Limits,
    identity: Option<(u32, u32)>,
    /// The child's `errno`, if it could not execute the program.
    error: &'a AtomicI32,
}

impl Launch<'_> {
    fn start(&self, birth: &Birth) -> io::Result<u32> {
        extern "C" fn child(launch: *mut c_void) -> c_int {
            // SAFETY: it is the argument given to `clone`, and its thread is suspended
            let launch = unsafe { &*launch.cast::<Launch<'_>>() };
            launch.execute();
            launch
                .error
                .store(io::Error::last_os_error().raw_os_error().unwrap_or(libc::EIO), Ordering::SeqCst);
            127
        }
        // the type aligns the stack to 16 bytes
        let mut stack = Box::<[u128]>::new_uninit_slice(STACK_BYTES / size_of::<u128>());
        let (top, launch) = (stack.as_mut_ptr_range().end.cast(), std::ptr::from_ref(self).cast_mut().cast());
        let (mut all, mut before) = (MaybeUninit::uninit(), MaybeUninit::uninit());
        // another user's process must not share the daemon's memory
        let sharing = if self.identity.is_some() { 0 } else { libc::CLONE_VM };
        let flags = sharing | libc::CLONE_VFORK | libc::CLONE_PARENT_SETTID | libc::SIGCHLD;
        // SAFETY: each signal set is filled before it is read. CLONE_VFORK suspends this thread for as long as the child
        // uses the stack and `self`, and the mask keeps the daemon's signal handlers from running in the child.
        let pid = unsafe {
            libc::sigfillset(all.as_mut_ptr());
            libc::pthread_sigmask(libc::SIG_SETMASK, all.as_ptr(), before.as_mut_ptr());
            let pid = libc::clone(child, top, flags, launch, birth.0.as_ptr());
            let pid = u32::try_from(pid).map_err(|_| io::Error::last_os_error());
            libc::pthread_sigmask(libc::SIG_SETMASK, before.as_ptr(), std::ptr::null_mut());
            pid
        }?;
        match self.error.load(Ordering::SeqCst) {
            0 => Ok(pid),
            number => {
                // it is exiting already
                birth.0.store(0, Ordering::SeqCst);
                let _ = rustix::process::waitpid(Pid::from_raw(pid as i32), WaitOptions::empty());
                Err(io::Error::from_raw_os_error(number))
            }
        }
    }

    /// Runs in the child. Returns only after a failure, with `errno` set.
    fn execute(&self) {
        let mut none = MaybeUninit::uninit();
        // SAFETY: these calls are async-signal-safe; the texts end with NUL and the lists with a null pointer
        unsafe {
            let redirected =
                self.files.into_iter().zip(0..).all(|(file, number)| libc::dup2(file, number) >= 0);
            if !redirected || libc::setpgid(0, 0) != 0 || !self.identity.is_none_or(become_user) {
                return;
            }
            self.limits.apply();
            libc::sigemptyset(none.as_mut_ptr());
            libc::sigprocmask(libc::SIG_SETMASK, none.as_ptr(), std::ptr::null_mut());
            libc::execve(*self.words.as_ptr(), self.words.as_ptr(), self.variables.as_ptr());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(environment: &Environment) -> Vec<(String, String)> {
        let text = |entry: &Entry| {
            std::ffi::CStr::from_bytes_until_nul(&environment.text[entry.start..]).unwrap().to_string_lossy()
        };
        environment
            .entries
            .iter()
            .map(text)
            .map(|it| it.split_once('=').map(|(name, value)| (name.into(), value.into())).unwrap())
            .collect()
    }

    #[test]
    fn of_one_name_the_last_counts_and_what_cannot_be_handed_over_is_left_out() {
        let mut environment = Environment::default();
        environment.set("A", "1");
        environment.set("AB", "=2=");
        environment.set("B=C", "3");
        environment.set("D", "4\0");
        environment.set_joined("A", "", "5");
        environment.set_joined("NOTIFY_", "SOCKET", "6");
        let expected = [("A", "5"), ("AB", "=2=")].map(|(name, value)| (name.into(), value.into()));
        assert_eq!(texts(&environment), expected);
    }

    #[test]
    fn the_daemons_own_is_inherited() {
        let environment = Environment::inherited();
        let path = std::env::var("PATH").unwrap();
        assert!(texts(&environment).contains(&("PATH".to_owned(), path)));
    }
}
