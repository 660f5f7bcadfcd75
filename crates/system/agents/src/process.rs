//! Runs one child process to its end: own process group, bounded output, a time limit, and no way for a
//! child or its descendants to hold us up.

mod child;
mod waits;

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Read};
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use rustix::process::WaitIdStatus;
use tokio::net::unix::pipe;
use tokio::sync::oneshot;

use crate::shim::{self, Record};
use crate::spawn::{self, Birth};
pub use crate::spawn::{Environment, raise_file_limit};
use child::{Child, checked};
pub use child::{end_of, kill};
pub use waits::WAITS_PREFIX;

/// Most bytes kept of each output; the rest is read and dropped (rule 4.2.1).
pub const MAX_OUTPUT: usize = 10 << 20;

/// So many of them are its end, where an agent says why it has failed.
const KEPT_END: usize = 64 << 10;

/// Time after which a killed process that still exists is left behind (rule 4.2.5).
pub const KILL_GRACE: Duration = Duration::from_secs(5);

/// The pause before something is tried again for which the host had no process id, memory or file descriptor.
const SHORTAGE_PAUSE: Duration = Duration::from_millis(200);

/// Pauses between two looks at a child's output. Most children write next to nothing before they end, and being
/// woken for each piece, and for the end of each output, would cost more than the rest of a short run. One that
/// writes much is read as fast as it writes.
const LOOK: std::ops::RangeInclusive<Duration> = Duration::from_millis(1)..=Duration::from_millis(100);

/// The pause before the first look.
const FIRST_LOOK: Duration = Duration::from_millis(20);

/// What to run and how.
#[derive(Debug, Clone)]
pub struct Spec {
    /// Executable file.
    pub program: PathBuf,
    /// Its arguments.
    pub arguments: Vec<OsString>,
    /// All of its environment.
    pub environment: Environment,
    /// Written to standard input, which is closed after it; without it the child reads `/dev/null`.
    pub input: Option<Vec<u8>>,
    /// After this the process group is killed.
    pub timeout: Duration,
    /// Kill only the process itself (rule 4.2.5).
    pub spare_group: bool,
    /// Numbers of the user and group that it runs as; without them as who we are.
    pub identity: Option<(u32, u32)>,
}

/// The caller's hands on a running child.
#[derive(Default)]
pub struct Control {
    /// Called once with the process id.
    pub started: Option<Box<dyn FnOnce(u32) + Send>>,
    /// When its sender sends (or with `kill_on_drop` semantics the caller drops the whole future), the group
    /// is killed.
    pub cancelled: Option<oneshot::Receiver<()>>,
    /// With it, the child runs below a shim. It then cannot be cancelled, and `started` is not called.
    pub record: Option<Record>,
    /// The file in which the shim is to list the processes that the child leaves running.
    pub process_list: Option<PathBuf>,
}

/// How a child ended.
#[derive(Debug)]
pub enum End {
    /// By itself.
    Exited(i32),
    /// By a signal that was not ours.
    Signalled(i32),
    /// Killed at its time limit.
    TimedOut,
    /// Killed on demand.
    Cancelled,
    /// Never ran.
    NotStarted(io::Error),
    /// Its shim was killed.
    Unknown,
}

/// A child's end and what it wrote.
#[derive(Debug)]
pub struct Ended {
    /// How it ended.
    pub end: End,
    /// At most [`MAX_OUTPUT`] bytes of its standard output.
    pub stdout: Vec<u8>,
    /// The same of its standard error.
    pub stderr: Vec<u8>,
    /// Time between start and end.
    pub executed: Duration,
}

impl Ended {
    pub(crate) fn without_output(end: End, executed: Duration) -> Ended {
        Ended { end, stdout: Vec::new(), stderr: Vec::new(), executed }
    }
}

/// Runs a child to its end. The result comes when the child itself has ended, even if descendants still
/// hold its output.
pub async fn execute(spec: &Spec, control: Control) -> Ended {
    match &control.record {
        Some(record) => shim::execute(spec, record, control.process_list.clone()).await,
        None => run(spec, None, spec.timeout, control).await,
    }
}

/// Without a shim. `stdin`: in place of `/dev/null`. `start_within`: how long it may take to execute the program.
pub(crate) async fn run(
    spec: &Spec,
    stdin: Option<Arc<File>>,
    start_within: Duration,
    mut control: Control,
) -> Ended {
    let mut directory = spec.environment.core_directory.as_deref();
    if let Some(path) = directory
        && !crate::working_directory::responds(path).await
    {
        directory = None;
    }
    let (began, birth) = (Instant::now(), Arc::new(Birth::default()));
    let attempt = || {
        let (mut spec, stdin, birth) = (spec.clone(), stdin.clone(), birth.clone());
        spec.environment.core_directory.take_if(|_| directory.is_none());
        crate::worker::run(move || spawn(&spec, stdin.as_deref(), &birth))
    };
    let spawned = tokio::select! {
        spawned = tokio::time::timeout(start_within, retry(start_within, attempt)) => spawned.map_err(|_| End::TimedOut),
        Ok(()) = wait_for(&mut control.cancelled) => Err(End::Cancelled),
    };
    // a lock on it is now the child's alone
    drop(stdin);
    match spawned {
        Ok(Ok(spawned)) => supervise(spec, control, spawned, began).await,
        Ok(Err(error)) => Ended::without_output(End::NotStarted(error), began.elapsed()),
        Err(end) => {
            kill(birth.pid(), false);
            Ended::without_output(end, began.elapsed())
        }
    }
}

/// Repeats an attempt for which the host lacks process ids, memory or file descriptors, for at most so long (rule 4.2.7).
pub async fn retry<T, F: Future<Output = io::Result<T>>>(
    limit: Duration,
    mut attempt: impl FnMut() -> F,
) -> io::Result<T> {
    let began = Instant::now();
    loop {
        let result = attempt().await;
        let number = result.as_ref().err().and_then(io::Error::raw_os_error);
        let is_shortage = matches!(number, Some(libc::EAGAIN | libc::ENOMEM | libc::EMFILE | libc::ENFILE));
        if !is_shortage || began.elapsed() + 2 * SHORTAGE_PAUSE > limit {
            return result;
        }
        tokio::time::sleep(SHORTAGE_PAUSE).await;
    }
}

/// Keeps from all later children what this process was given open beside standard input, output and error (rule
/// 4.2.1): a resource that was started with somebody's lock or pipe would hold it for ever. What this process opens
/// by itself its children never get. To be called before any of that.
pub fn keep_descriptors() {
    let entries = std::fs::read_dir("/proc/self/fd").into_iter().flatten().flatten();
    let numbers = entries.filter_map(|entry| entry.file_name().to_str()?.parse::<i32>().ok());
    // the listing's own descriptor is among them, and gone when they are looked at
    for number in numbers.filter(|number| *number > 2).collect::<Vec<_>>() {
        // SAFETY: the descriptor is used for nothing but its own flags, which a closed one answers with an error
        let descriptor = unsafe { BorrowedFd::borrow_raw(number) };
        let _ = rustix::io::fcntl_setfd(descriptor, rustix::io::FdFlags::CLOEXEC);
    }
}

/// The kernel calls it a lack of permission if what is to be run is a directory (rule 4.2.3).
fn not_started(spec: &Spec, error: io::Error) -> io::Error {
    let is_directory = error.kind() == io::ErrorKind::PermissionDenied && spec.program.is_dir();
    if is_directory { io::Error::from_raw_os_error(libc::EISDIR) } else { error }
}

/// Agents run with ordinary priority, whatever ours is (rule 4.2.1).
fn give_ordinary_priority(pid: u32) {
    use rustix::process::{getpriority_process, setpriority_process};
    if getpriority_process(None).is_ok_and(|own| own == 0) {
        return;
    }
    if let Some(pid) = checked(pid) {
        // who may not raise it runs as it is
        let _ = setpriority_process(Some(pid), 0);
    }
}

/// A child and our ends of its pipes.
struct Spawned {
    child: Child,
    stdin: Option<io::PipeWriter>,
    stdout: Capture,
    stderr: Capture,
}

/// Blocks until the program is executed.
fn spawn(spec: &Spec, stdin: Option<&File>, birth: &Birth) -> io::Result<Spawned> {
    let (stdout, stdout_end) = Capture::new()?;
    let (stderr, stderr_end) = Capture::new()?;
    let input = spec.input.as_ref().map(|_| io::pipe()).transpose()?;
    let stdin = input.as_ref().map(|(reader, _)| reader.as_fd()).or(stdin.map(File::as_fd));
    let stdin = if let Some(given) = stdin { given } else { null()? };
    let files = [stdin, stdout_end.as_fd(), stderr_end.as_fd()];
    let start = |program: &_, arguments: &_| {
        spawn::spawn(program, arguments, &spec.environment, spec.identity, files, birth)
    };
    let pid = spawn::or_with_shell(&spec.program, &spec.arguments, start)
        .map_err(|error| not_started(spec, error))?;
    give_ordinary_priority(pid);
    Ok(Spawned {
        child: Child::new(pid, !spec.spare_group),
        stdin: input.map(|(_, writer)| writer),
        stdout,
        stderr,
    })
}

/// What a child reads that is given nothing.
fn null() -> io::Result<BorrowedFd<'static>> {
    static NULL: OnceLock<File> = OnceLock::new();
    if NULL.get().is_none() {
        // of two that open it at once one is closed again
        let _ = NULL.set(File::open("/dev/null")?);
    }
    Ok(NULL.get().expect("was set").as_fd())
}

async fn supervise(spec: &Spec, control: Control, spawned: Spawned, began: Instant) -> Ended {
    let Spawned { mut child, stdin, mut stdout, mut stderr } = spawned;
    let pid = child.pid;
    if let Some(Err(error)) = stdin.zip(spec.input.clone()).map(|(writer, input)| feed(writer.into(), input))
    {
        return Ended::without_output(End::NotStarted(error), began.elapsed());
    }
    if let Some(started) = control.started {
        started(pid);
    }
    let mut cancelled = control.cancelled;
    let mut killed = None;
    let mut deadline = began + spec.timeout;
    let mut pause = FIRST_LOOK;
    let mut look = Instant::now() + pause;
    let mut ended = std::pin::pin!(child.ended());
    let end = loop {
        tokio::select! {
            biased;
            status = &mut ended => break killed.unwrap_or_else(|| end(status)),
            Ok(()) = wait_for(&mut cancelled) => {
                cancelled = None;
                if killed.is_none() {
                    killed = Some(End::Cancelled);
                    kill(pid, !spec.spare_group);
                    deadline = Instant::now() + KILL_GRACE;
                }
            }
            () = tokio::time::sleep_until(look.min(deadline).into()) => {
                let now = Instant::now();
                let much = stdout.take_all() | stderr.take_all();
                pause = if much { *LOOK.start() } else { (pause * 2).min(*LOOK.end()) };
                look = now + pause;
                if now < deadline {
                    continue;
                }
                if let Some(end) = killed {
                    tracing::warn!(pid, program = %spec.program.display(), "an agent cannot be killed: its storage may hang");
                    break end;
                }
                killed = Some(End::TimedOut);
                // first, because a long output is cut at its end
                stderr.bytes.splice(..0, waits::of_group(pid).unwrap_or_default().into_bytes());
                kill(pid, !spec.spare_group);
                deadline = now + KILL_GRACE;
            }
        }
    };
    stdout.take_all();
    stderr.take_all();
    Ended { end, stdout: stdout.bytes, stderr: stderr.bytes, executed: began.elapsed() }
}

fn end(status: io::Result<WaitIdStatus>) -> End {
    match status {
        Err(error) => End::NotStarted(error),
        Ok(status) => match status.exit_status() {
            Some(code) => End::Exited(code),
            None => End::Signalled(status.terminating_signal().unwrap_or(0)),
        },
    }
}

/// Waits until somebody cancels, for ever if nobody can.
pub(crate) async fn wait_for(
    cancelled: &mut Option<oneshot::Receiver<()>>,
) -> Result<(), oneshot::error::RecvError> {
    if let Some(receiver) = cancelled
        && receiver.await.is_ok()
    {
        return Ok(());
    }
    // nobody will cancel, and a receiver that has ended must not be polled again
    *cancelled = None;
    std::future::pending().await
}

/// Writes the input beside everything else: a child that reads nothing must not hold us up.
fn feed(writer: OwnedFd, input: Vec<u8>) -> io::Result<()> {
    let mut writer = pipe::Sender::from_owned_fd(writer)?;
    tokio::spawn(async move {
        // a child that does not want its input says so with its exit code
        let _ = tokio::io::AsyncWriteExt::write_all(&mut writer, &input).await;
    });
    Ok(())
}

/// Groups of the process at the other end of a Unix socket beside its first one, as the kernel has them: a directory may
/// have put the user in, and a service may be given more than its user has.
#[must_use]
pub fn further_groups(stream: &impl AsRawFd) -> Vec<u32> {
    let mut groups = vec![0_u32; 64];
    loop {
        let mut length = std::mem::size_of_val(groups.as_slice()) as libc::socklen_t;
        // SAFETY: the kernel writes no more than `length` bytes, which are there, and any bits are numbers
        let done = unsafe {
            let (level, option) = (libc::SOL_SOCKET, libc::SO_PEERGROUPS);
            libc::getsockopt(stream.as_raw_fd(), level, option, groups.as_mut_ptr().cast(), &raw mut length)
        };
        let number = length as usize / size_of::<u32>();
        if done == 0 {
            groups.truncate(number);
            return groups;
        }
        if number <= groups.len() {
            // a kernel that does not tell
            return Vec::new();
        }
        groups.resize(number, 0);
    }
}

/// One output of a child.
struct Capture {
    /// Our end, which never blocks.
    pipe: io::PipeReader,
    bytes: Vec<u8>,
}

impl Capture {
    fn new() -> io::Result<(Capture, io::PipeWriter)> {
        let (pipe, writer) = io::pipe()?;
        rustix::io::ioctl_fionbio(&pipe, true)?;
        Ok((Capture { pipe, bytes: Vec::new() }, writer))
    }

    /// Takes what is there; whether it was so much that the child may be waiting for room. At most a pipe's
    /// content and a bit: a descendant that holds the pipe may go on writing for ever.
    fn take_all(&mut self) -> bool {
        let mut piece = [0; 16384];
        let mut much = false;
        for _ in 0..128 {
            match self.pipe.read(&mut piece) {
                Ok(length) if length > 0 => {
                    let surplus = (self.bytes.len() + length).saturating_sub(MAX_OUTPUT);
                    if surplus > 0 {
                        self.bytes.drain(MAX_OUTPUT - KEPT_END..MAX_OUTPUT - KEPT_END + surplus);
                    }
                    self.bytes.extend_from_slice(&piece[..length]);
                    much |= length == piece.len();
                }
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                // its end, nothing now, or nothing ever
                _ => break,
            }
        }
        much
    }
}

/// The C library's description of a signal.
pub fn signal_text(signal: i32) -> String {
    let text = match signal {
        1 => "Hangup",
        2 => "Interrupt",
        3 => "Quit",
        4 => "Illegal instruction",
        5 => "Trace/breakpoint trap",
        6 => "Aborted",
        7 => "Bus error",
        8 => "Floating point exception",
        9 => "Killed",
        10 => "User defined signal 1",
        11 => "Segmentation fault",
        12 => "User defined signal 2",
        13 => "Broken pipe",
        14 => "Alarm clock",
        15 => "Terminated",
        16 => "Stack fault",
        17 => "Child exited",
        18 => "Continued",
        19 => "Stopped (signal)",
        20 => "Stopped",
        21 => "Stopped (tty input)",
        22 => "Stopped (tty output)",
        23 => "Urgent I/O condition",
        24 => "CPU time limit exceeded",
        25 => "File size limit exceeded",
        26 => "Virtual timer expired",
        27 => "Profiling timer expired",
        28 => "Window changed",
        29 => "I/O possible",
        30 => "Power failure",
        31 => "Bad system call",
        _ => return format!("Unknown signal {signal}"),
    };
    text.to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_kernel_tells_all_groups_of_who_is_at_the_other_end() {
        let (one, _other) = std::os::unix::net::UnixStream::pair().unwrap();
        let own: Vec<u32> =
            rustix::process::getgroups().unwrap().iter().map(|group| group.as_raw()).collect();
        assert_eq!(further_groups(&one), own);
    }

    fn shell(script: &str, seconds: u64) -> Spec {
        Spec {
            program: "/bin/sh".into(),
            arguments: vec!["-c".into(), script.into()],
            environment: Environment::inherited(),
            input: None,
            timeout: Duration::from_secs(seconds),
            spare_group: false,
            identity: None,
        }
    }

    fn run(spec: &Spec, control: Control) -> Ended {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(execute(spec, control))
    }

    #[test]
    fn the_exit_code_and_both_outputs_are_kept() {
        let ended = run(&shell("echo out; echo err >&2; exit 7", 60), Control::default());
        assert!(matches!(ended.end, End::Exited(7)), "{ended:?}");
        assert_eq!((&ended.stdout[..], &ended.stderr[..]), (&b"out\n"[..], &b"err\n"[..]));
    }

    #[test]
    fn a_timeout_kills_the_whole_group() {
        let ended = run(&shell("sleep 300 & echo $!; sleep 300", 1), Control::default());
        assert!(matches!(ended.end, End::TimedOut), "{ended:?}");
        let child = String::from_utf8(ended.stdout).unwrap();
        let state = || std::fs::read_to_string(format!("/proc/{}/stat", child.trim())).unwrap_or_default();
        let ends = || state().is_empty() || state().contains(" Z ");
        // the kernel may take a moment to end what was killed
        let began = Instant::now();
        while !ends() && began.elapsed() < Duration::from_secs(20) {
            std::thread::sleep(Duration::from_millis(5));
        }
        assert!(ends(), "the agent's child lives: {}", state());
    }

    #[test]
    fn a_daemon_that_holds_the_pipe_does_not_hold_us() {
        let began = Instant::now();
        let ended = run(&shell("setsid sleep 20 & echo $!", 60), Control::default());
        assert!(matches!(ended.end, End::Exited(0)), "{ended:?}");
        assert!(began.elapsed() < Duration::from_secs(15));
        let pid: u32 = String::from_utf8(ended.stdout).unwrap().trim().parse().unwrap();
        kill(pid, false);
    }

    #[tokio::test]
    async fn rule_4_2_7_a_shortage_is_waited_out_within_the_timeout() {
        let outcomes = |numbers: &'static [i32]| {
            let mut numbers = numbers.iter();
            move || {
                std::future::ready(numbers.next().map_or(Ok(()), |it| Err(io::Error::from_raw_os_error(*it))))
            }
        };
        assert!(retry(Duration::from_secs(60), outcomes(&[libc::EAGAIN, libc::EMFILE])).await.is_ok());
        assert!(retry(Duration::from_secs(60), outcomes(&[libc::ENOENT])).await.is_err());
        assert!(retry(SHORTAGE_PAUSE, outcomes(&[libc::EAGAIN])).await.is_err());
    }

    #[test]
    fn a_flood_is_bounded() {
        let ended = run(&shell("echo first; head -c 30000000 /dev/zero; echo last", 60), Control::default());
        assert!(matches!(ended.end, End::Exited(0)), "{:?}", ended.end);
        assert_eq!(ended.stdout.len(), MAX_OUTPUT);
        assert!(ended.stdout.starts_with(b"first\n") && ended.stdout.ends_with(b"last\n"));
    }

    #[test]
    fn cancelling_kills() {
        let (cancel, cancelled) = oneshot::channel();
        let started = Box::new(move |_| cancel.send(()).unwrap());
        let control = Control { started: Some(started), cancelled: Some(cancelled), ..Control::default() };
        let ended = run(&shell("sleep 300", 600), control);
        assert!(matches!(ended.end, End::Cancelled), "{ended:?}");
    }

    #[test]
    fn a_run_that_nobody_waits_for_is_ended_and_taken() {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async {
            let (tell, pid) = oneshot::channel();
            let started = Box::new(move |pid| tell.send(pid).unwrap());
            let spec = shell("sleep 300", 600);
            let pid = tokio::select! {
                ended = execute(&spec, Control { started: Some(started), ..Control::default() }) => panic!("{ended:?}"),
                pid = pid => pid.unwrap(),
            };
            // not even a zombie is left
            while std::path::Path::new(&format!("/proc/{pid}")).exists() {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        });
    }

    #[test]
    fn input_that_nobody_reads_and_a_foreign_signal() {
        let mut spec = shell("kill -SEGV $$", 60);
        spec.input = Some(vec![b'x'; 1 << 20]);
        assert!(matches!(run(&spec, Control::default()).end, End::Signalled(11)));
        assert_eq!(signal_text(11), "Segmentation fault");
    }
}
