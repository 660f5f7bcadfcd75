//! Whether the daemon still does its work (rule 4.38.4): its supervisor asks the node's thread every few seconds, and
//! once a second while it does not answer.
//!
//! Who does not answer is ended and started again, so that its peers see what there is to see. But a thread that
//! plans, or waits for the disk or the processor, is patiently waited for: ending it would only make it begin anew.

use std::fs;
use std::io::{self, ErrorKind, Read};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use tokio::io::AsyncWriteExt;
use tokio::net::UnixListener;
use tokio::sync::{mpsc, oneshot};

use crate::driver::Command;

/// Time for one answer.
const BEAT: Duration = Duration::from_secs(1);

/// Time between an answer and the next question. Of several parts one is asked a second by the rule; we are one part.
const PAUSE: Duration = Duration::from_secs(5);

/// The same while the daemon is starting or ending.
const SHORT_PAUSE: Duration = Duration::from_millis(100);

/// A daemon whose node has ended has so long for its disks and its alert agents.
const LONGEST_END: Duration = Duration::from_secs(120);

/// So many questions in a row remain without an answer while the thread does nothing: it hangs.
const MOST_IDLE: u32 = 5;

/// So many remain without one though it works: it will never be done (rule 4.25.4).
const MOST_SILENT: u32 = 120;

/// The node's thread, as the kernel knows it.
pub(crate) const THREAD: &str = "node";

/// The daemon's part: a socket on which only its supervisor may ask.
pub(crate) fn listen(path: &Path) -> io::Result<UnixListener> {
    let _ = fs::remove_file(path);
    let listener = UnixListener::bind(path)?;
    fs::set_permissions(path, fs::Permissions::from_mode(0o600))?;
    Ok(listener)
}

/// Passes questions on to the node's thread until the runtime ends.
pub(crate) async fn serve(listener: UnixListener, commands: mpsc::Sender<Command>) {
    loop {
        match listener.accept().await {
            // there are no more of them at a time than the supervisor is patient
            Ok((stream, _)) => drop(tokio::spawn(answer(stream, commands.clone()))),
            Err(_) => tokio::time::sleep(BEAT).await,
        }
    }
}

/// One byte from this thread and one from the node's. The supervisor may have given up.
async fn answer(mut stream: tokio::net::UnixStream, commands: mpsc::Sender<Command>) {
    let _ = stream.write_all(b".").await;
    let (reply, answer) = oneshot::channel();
    // without a node's thread the daemon is about to end, and says so by closing
    if commands.send(Command::Ping(reply)).await.is_ok() && answer.await.is_ok() {
        let _ = stream.write_all(b".").await;
    }
}

pub(crate) fn socket(directory: &Path) -> PathBuf {
    directory.join("pulse")
}

/// What the kernel says of a thread: its state, and the processor time that it has used, in ticks.
type Thread = (u8, u64);

/// The supervisor's part.
#[derive(Debug)]
pub(crate) struct Pulse {
    socket: PathBuf,
    process: u32,
    patience: Patience,
    last: Answer,
    has_listened: bool,
    /// Since when it has been ending.
    closed_at: Option<Instant>,
}

impl Pulse {
    /// Of the daemon with this process id.
    pub(crate) fn of(process: u32, directory: &Path) -> Pulse {
        let (socket, patience) = (socket(directory), Patience::default());
        Pulse { socket, process, patience, last: Answer::Nobody, has_listened: false, closed_at: None }
    }

    /// Asks once. An error tells why the daemon has to be ended.
    pub(crate) fn feel(&mut self) -> Result<(), String> {
        self.last = ask(&self.socket);
        self.has_listened |= self.is_listening();
        match self.last {
            Answer::Alive => (self.patience, self.closed_at) = (Patience::default(), None),
            Answer::Silent(who) if self.closed_at.is_none() => {
                self.patience.note_silence(thread(self.process, who))?
            }
            Answer::Closed => _ = self.closed_at.get_or_insert_with(Instant::now),
            // it may wait for Corosync for any time
            Answer::Silent(_) | Answer::Nobody => {}
        }
        if self.closed_at.is_some_and(|at| at.elapsed() > LONGEST_END) {
            return Err(format!("the daemon has been ending for {} s", LONGEST_END.as_secs()));
        }
        Ok(())
    }

    /// Whether the last question has reached a daemon whose node has not ended.
    pub(crate) fn is_listening(&self) -> bool {
        matches!(self.last, Answer::Alive | Answer::Silent(_))
    }

    /// Whether the node's thread has answered the last question. The daemon handles signals by then.
    pub(crate) fn has_answered(&self) -> bool {
        self.last == Answer::Alive
    }

    /// The time until the next question.
    pub(crate) fn pause(&self) -> Duration {
        match self.last {
            Answer::Alive => PAUSE,
            // somebody has removed the socket
            Answer::Nobody if self.has_listened => BEAT,
            // such a question takes its time itself
            Answer::Silent(_) => Duration::ZERO,
            Answer::Nobody | Answer::Closed => SHORT_PAUSE,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Answer {
    Alive,
    Silent(Silent),
    /// The node's thread has ended.
    Closed,
    Nobody,
}

/// Which thread owes an answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Silent {
    Main,
    Node,
}

fn ask(socket: &Path) -> Answer {
    let stream = UnixStream::connect(socket).and_then(|it| it.set_read_timeout(Some(BEAT)).map(|()| it));
    let Ok(mut stream) = stream else { return Answer::Nobody };
    for who in [Silent::Main, Silent::Node] {
        match stream.read(&mut [0]) {
            Ok(1) => {}
            Err(error)
                if matches!(
                    error.kind(),
                    ErrorKind::WouldBlock | ErrorKind::TimedOut | ErrorKind::Interrupted
                ) =>
            {
                return Answer::Silent(who);
            }
            _ => return Answer::Closed,
        }
    }
    Answer::Alive
}

/// Questions in a row that were not answered.
#[derive(Debug, Default)]
struct Patience {
    silent: u32,
    /// Of these, how many while the thread did nothing.
    idle: u32,
    ticks: Option<u64>,
}

impl Patience {
    fn note_silence(&mut self, thread: Option<Thread>) -> Result<(), String> {
        let ticks = thread.map(|(_, ticks)| ticks);
        let waits = thread.is_some_and(|(state, _)| matches!(state, b'R' | b'D'));
        let works = waits || self.ticks.is_some() && ticks != self.ticks;
        self.ticks = ticks;
        self.silent += 1;
        self.idle = if works { 0 } else { self.idle + 1 };
        if self.idle >= MOST_IDLE {
            return Err(format!(
                "the daemon is hung: it was inactive and missed {MOST_IDLE} health checks in a row"
            ));
        }
        if self.silent >= MOST_SILENT {
            return Err(format!("the daemon is active, but missed {MOST_SILENT} health checks in a row"));
        }
        Ok(())
    }
}

/// Processor time that the node's thread of this process has used, in ticks.
pub(crate) fn node_ticks(process: u32) -> Option<u64> {
    thread(process, Silent::Node).map(|(_, ticks)| ticks)
}

fn thread(process: u32, who: Silent) -> Option<Thread> {
    let of = |path: PathBuf| parse(&fs::read_to_string(path.join("stat")).ok()?);
    let tasks = PathBuf::from(format!("/proc/{process}/task"));
    if who == Silent::Main {
        return of(tasks.join(process.to_string())).map(|(_, thread)| thread);
    }
    let mut threads = fs::read_dir(tasks).ok()?.filter_map(|entry| of(entry.ok()?.path()));
    threads.find(|(name, _)| name == THREAD).map(|(_, thread)| thread)
}

/// The name, and fields 3, 14 and 15.
fn parse(stat: &str) -> Option<(String, Thread)> {
    let (name, fields) = platform::process::stat_fields(stat)?;
    let ticks = |index: usize| fields.get(index)?.parse::<u64>().ok();
    let state = *fields.first()?.as_bytes().first()?;
    Some((name.to_owned(), (state, ticks(11)? + ticks(12)?)))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// How many questions remain without an answer until the daemon is ended.
    fn patience(thread: impl Fn(u64) -> Option<Thread>) -> Option<u64> {
        let mut patience = Patience::default();
        (1..1000).find(|number| patience.note_silence(thread(*number)).is_err())
    }

    #[test]
    fn who_hangs_is_ended_soon_and_who_works_late() {
        assert_eq!(patience(|_| Some((b'S', 7))), Some(5));
        assert_eq!(patience(|_| Some((b'T', 7))), Some(5));
        assert_eq!(patience(|_| None), Some(5));
        assert_eq!(patience(|number| Some((b'S', number))), Some(120));
        assert_eq!(patience(|_| Some((b'D', 7))), Some(120), "it waits for a disk");
        assert_eq!(patience(|_| Some((b'R', 7))), Some(120), "others have the processor");
        // it worked now and then
        assert_eq!(patience(|number| Some((b'S', number / 4))), Some(120));
    }

    #[test]
    fn threads_are_found() {
        let line = "7 (node) S 1 1 1 0 -1 4194368 3 0 0 0 12 30 0 0 20 0 1 0 99 1 1";
        assert_eq!(parse(line), Some(("node".to_owned(), (b'S', 42))));
        let process = std::process::id();
        assert!(thread(process, Silent::Main).is_some());
        assert_eq!(thread(process, Silent::Node), None);
        let (end, ended) = std::sync::mpsc::channel::<()>();
        let other = std::thread::Builder::new().name(THREAD.to_owned()).spawn(move || ended.recv()).unwrap();
        while thread(process, Silent::Node).is_none() {
            std::thread::yield_now();
        }
        drop(end);
        other.join().unwrap().unwrap_err();
    }

    #[test]
    fn nobody_who_listens_is_nobody_who_hangs() {
        let state = tempfile::tempdir().unwrap();
        assert_eq!(ask(&socket(state.path())), Answer::Nobody);
        let listener = std::os::unix::net::UnixListener::bind(socket(state.path())).unwrap();
        assert_eq!(ask(&socket(state.path())), Answer::Silent(Silent::Main), "nobody takes the question");
        drop(listener);
        assert_eq!(ask(&socket(state.path())), Answer::Nobody);
    }

    #[test]
    fn a_node_that_does_not_answer_is_told_from_one_that_is_gone() {
        let state = tempfile::tempdir().unwrap();
        let (commands, mut asked) = mpsc::channel(8);
        let place = state.path().to_path_buf();
        let (ready, is_ready) = std::sync::mpsc::channel();
        std::thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            runtime.block_on(async {
                let listener = listen(&socket(&place)).unwrap();
                ready.send(()).unwrap();
                serve(listener, commands).await;
            });
        });
        is_ready.recv().unwrap();
        // on a busy machine even who answers may be late now and then
        let is_told = |who| (0..60).any(|_| ask(&socket(state.path())) == who);
        // one that waits holds up no other
        assert!(is_told(Answer::Silent(Silent::Node)));
        assert!(is_told(Answer::Silent(Silent::Node)));
        let (end, ended) = std::sync::mpsc::channel();
        let node = std::thread::spawn(move || {
            while let Some(Command::Ping(reply)) = asked.blocking_recv() {
                let _ = reply.send(());
                if ended.try_recv().is_ok() {
                    return;
                }
            }
        });
        assert!(is_told(Answer::Alive));
        end.send(()).unwrap();
        assert!(is_told(Answer::Closed), "its thread has ended");
        node.join().unwrap();
        let mut pulse = Pulse::of(std::process::id(), state.path());
        while pulse.closed_at.is_none() {
            assert_eq!(pulse.feel(), Ok(()));
        }
        pulse.closed_at = Instant::now().checked_sub(LONGEST_END + BEAT);
        assert!(pulse.closed_at.is_none() || pulse.feel().is_err());
    }
}
