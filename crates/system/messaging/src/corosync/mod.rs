//! Corosync: its process groups carry the messages, its quorum service says whether there is quorum.
//!
//! ```text
//!  node ──queue──▶ ┌────────────┐ ──▶ libcpg      one thread for each connection: a library call
//!  node ◀─events── │ CPG thread │ ◀──             blocks for as long as Corosync is frozen
//!                  └────────────┘ ◀─board─ quorum thread ◀── libquorum, libvotequorum
//!                    ▲ watch thread: a call that does not return, and no new client taken for [`SILENCE`], is
//!                      the loss of Corosync
//! ```
//!
//! `views` says how Corosync's ring, group and quorum become one view; `fragments` how large messages travel;
//! `ring` how silent hosts are found and the ring is hurried; `echo` how a host finds out that it receives nothing.

mod calls;
mod configuration;
mod diagnosis;
mod dlm;
mod echo;
mod ffi;
mod fragments;
mod group;
mod hurry;
mod keys;
mod outgoing;
mod pings;
mod quorum;
mod ring;
mod shutdown;
mod views;

use std::io;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc as blocking;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use cluster::{NodeId, Peer};
use tokio::sync::mpsc;

pub use diagnosis::process_runs;
pub use ffi::MissingLibrary;

use self::calls::{Calls, Waker, Watched};
use self::configuration::Configuration;
use self::ffi::Code;
use self::group::Member;
use self::outgoing::Outgoing;
use self::quorum::{Board, Refused};
use crate::{Engine, Event, MAX_MESSAGE, QuorumDetails, SendError};

/// Interval at which Corosync is asked something if nothing else is said.
const SIGN_OF_LIFE: Duration = Duration::from_secs(1);

/// Looks of the watch; how many of them one call may take before it is suspicious, and how many a new client
/// then waits to be taken.
const LOOK: Duration = Duration::from_millis(500);
const SUSPICIOUS: u32 = 2;
const SILENCE: u32 = 8;

/// How long to wait for a Corosync that is just starting. Without one the daemon ends, and is started again
/// by whoever looks after it.
const PATIENCE: Duration = Duration::from_secs(30);
const RETRY: Duration = Duration::from_millis(20);

/// Corosync cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum CorosyncError {
    /// A library is not installed.
    #[error(transparent)]
    Library(#[from] MissingLibrary),
    /// It is not running, or does not let us in.
    #[error("Corosync cannot be used ({what}: {reason}): {advice}")]
    Connection {
        /// Which of its services.
        what: &'static str,
        /// What the library said.
        reason: String,
        /// What to do.
        advice: String,
    },
    /// It does not answer at all.
    #[error("Corosync does not answer: it is stopped or frozen; see 'systemctl status corosync'")]
    Silent,
    /// Nobody decides about quorum (rule 4.20.3).
    #[error(
        "Corosync has no quorum provider: set 'provider: corosync_votequorum' in the quorum section of \
         corosync.conf on all nodes, and restart Corosync"
    )]
    NoQuorumProvider,
    /// The system refused a thread or a descriptor.
    #[error("{0}")]
    System(#[from] io::Error),
}

impl CorosyncError {
    fn connection(what: &'static str, code: Code) -> CorosyncError {
        let advice = match (code, diagnosis::configuration_error()) {
            (Code::ACCESS | Code::SECURITY, _) => {
                "run as root, or allow this user with a file in /etc/corosync/uidgid.d".to_owned()
            }
            (Code::TRY_AGAIN, None) => {
                "it may be waiting for other nodes or the quorum device; see 'journalctl -u corosync'"
                    .to_owned()
            }
            (_, Some(wrong)) => format!(
                "its configuration is invalid: {wrong}. Fix it ('corosync -t' checks it), then start Corosync \
                 with 'systemctl start corosync'"
            ),
            (_, None) => {
                "start it with 'systemctl start corosync', and see its log if it does not stay up".to_owned()
            }
        };
        CorosyncError::Connection { what, reason: code.to_string(), advice }
    }
}

/// All the libraries.
#[derive(Clone, Copy)]
struct Libraries {
    cpg: &'static ffi::Cpg,
    quorum: &'static ffi::Quorum,
    votes: &'static ffi::Votequorum,
    cmap: &'static ffi::Cmap,
    cfg: &'static ffi::Cfg,
}

impl Libraries {
    fn open() -> Result<Libraries, MissingLibrary> {
        Ok(Libraries {
            cpg: ffi::Cpg::open()?,
            quorum: ffi::Quorum::open()?,
            votes: ffi::Votequorum::open()?,
            cmap: ffi::Cmap::open()?,
            cfg: ffi::Cfg::open()?,
        })
    }
}

/// Names each thing that a client of Corosync needs and this host lacks.
pub(crate) fn missing() -> Vec<String> {
    let libraries = [
        ffi::Cpg::open().err(),
        ffi::Quorum::open().err(),
        ffi::Votequorum::open().err(),
        ffi::Cmap::open().err(),
        ffi::Cfg::open().err(),
    ];
    let buffers =
        platform::requirements::missing_path("/dev/shm", "mount it, since Corosync's clients need it");
    libraries.into_iter().flatten().map(|it| it.to_string()).chain(buffers).collect()
}

/// What Corosync's threads share with the engine's handle.
struct Shared {
    outgoing: Arc<Outgoing>,
    board: Arc<Board>,
    calls: [Arc<Calls>; 4],
    wakers: [Arc<Waker>; 5],
    /// All configured nodes, as they are now.
    peers: Mutex<Vec<Peer>>,
    /// Orders for the thread of `ring`, once it runs.
    hurry: OnceLock<blocking::Sender<ring::Order>>,
    /// The token timeout in milliseconds; 0 until it is known.
    token: AtomicU64,
    /// See [`Engine::dead_links`].
    dead_links: Mutex<Vec<(NodeId, u8)>>,
    /// See [`Engine::stalled_for`].
    echo: echo::Echo,
    /// A quorum device is configured, whether or not its daemon runs.
    has_quorum_device: AtomicBool,
    /// The end was told; nothing may follow it.
    ended: Arc<AtomicBool>,
}

impl Shared {
    fn new() -> io::Result<Shared> {
        let waker = || Waker::new().map(Arc::new);
        Ok(Shared {
            outgoing: Arc::default(),
            board: Arc::default(),
            calls: Default::default(),
            wakers: [waker()?, waker()?, waker()?, waker()?, waker()?],
            peers: Mutex::default(),
            hurry: OnceLock::new(),
            token: AtomicU64::new(0),
            dead_links: Mutex::default(),
            echo: echo::Echo::default(),
            has_quorum_device: AtomicBool::new(false),
            ended: Arc::default(),
        })
    }

    fn peers(&self) -> MutexGuard<'_, Vec<Peer>> {
        self.peers.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn close(&self) {
        self.outgoing.close();
        self.wakers.iter().for_each(|waker| waker.close());
    }
}

/// A node's handle on Corosync.
pub struct Corosync {
    configuration: Configuration,
    shared: Arc<Shared>,
    /// The CPG thread has ended when the other side is gone.
    left: Mutex<blocking::Receiver<()>>,
}

/// Connects this host to its cluster. Waits for a Corosync that is starting.
pub fn open() -> Result<(Corosync, mpsc::Receiver<Event>), CorosyncError> {
    let libraries = Libraries::open()?;
    let shared = Arc::new(Shared::new()?);
    let (events_in, events) = mpsc::channel(4096);
    let (ready_in, ready) = blocking::channel();
    let (left_in, left) = blocking::channel();
    let inner = shared.clone();
    spawn("corosync-cpg", move || {
        match connect(libraries, &inner, &events_in, &ready_in) {
            Ok((member, configuration)) => {
                // the opener may have given up
                let _ = ready_in.send(Connecting::Done(configuration));
                let end = member.run();
                conclude(&inner, &events_in, end);
            }
            Err(error) => drop(ready_in.send(Connecting::Failed(error))),
        }
        drop(left_in);
    })?;
    let configuration = await_connection(&ready)?;
    Ok((Corosync { configuration, shared, left: Mutex::new(left) }, events))
}

/// What the connecting thread says while it is at it.
enum Connecting {
    /// It is alive: a call has just returned.
    Trying,
    Done(Configuration),
    Failed(CorosyncError),
}

/// A frozen Corosync blocks the connecting thread for ever; this one must not be. A busy one blocks it too, for example
/// while it forms a membership, so each call gets as long as a Corosync that is starting.
fn await_connection(ready: &blocking::Receiver<Connecting>) -> Result<Configuration, CorosyncError> {
    loop {
        let received = ready.recv_timeout(LOOK * SILENCE).or_else(|_| {
            tracing::warn!("waiting up to {} s for Corosync, which does not answer", PATIENCE.as_secs());
            ready.recv_timeout(PATIENCE)
        });
        match received {
            Ok(Connecting::Trying) => {}
            Ok(Connecting::Done(configuration)) => return Ok(configuration),
            Ok(Connecting::Failed(error)) => return Err(error),
            Err(_) => return Err(CorosyncError::Silent),
        }
    }
}

fn spawn(name: &str, work: impl FnOnce() + Send + 'static) -> io::Result<()> {
    thread::Builder::new().name(name.to_owned()).spawn(work).map(drop)
}

/// Asks a Corosync that may be just starting again and again, up to a limit.
struct Patience<'a> {
    deadline: Instant,
    said: bool,
    ready: &'a blocking::Sender<Connecting>,
}

impl Patience<'_> {
    fn until<T>(
        &mut self,
        what: &'static str,
        mut attempt: impl FnMut() -> Result<T, Refused>,
    ) -> Result<T, CorosyncError> {
        loop {
            match attempt() {
                Ok(done) => {
                    // the opener may have given up
                    let _ = self.ready.send(Connecting::Trying);
                    return Ok(done);
                }
                Err(Refused::NoProvider) => return Err(CorosyncError::NoQuorumProvider),
                Err(Refused::Code(code)) if self.is_over(code) => {
                    return Err(CorosyncError::connection(what, code));
                }
                Err(Refused::Code(_)) => thread::sleep(RETRY),
            }
        }
    }

    fn is_over(&mut self, code: Code) -> bool {
        if !std::mem::replace(&mut self.said, true) {
            diagnosis::say_what_is_awaited();
        }
        // the opener has gone
        let gone = self.ready.send(Connecting::Trying).is_err();
        gone || Instant::now() > self.deadline || matches!(code, Code::ACCESS | Code::SECURITY)
    }
}

/// Opens all connections, and joins the group last, when everything else is ready to be told.
fn connect(
    libraries: Libraries,
    shared: &Arc<Shared>,
    events: &mpsc::Sender<Event>,
    ready: &blocking::Sender<Connecting>,
) -> Result<(Member, Configuration), CorosyncError> {
    let mut patience = Patience { deadline: Instant::now() + PATIENCE, said: false, ready };
    let cpg = patience.until("cpg", || Ok(group::Connection::open(libraries.cpg)?))?;
    let local = cpg.local;
    let cmap = patience.until("cmap", || Ok(configuration::Connection::open(libraries.cmap, local)?))?;
    cmap.admit_cluster_user();
    let host_name = configuration::host_name();
    let configuration = patience.until("cmap", || Ok(cmap.read(&host_name)?))?;
    shared.peers().clone_from(&configuration.peers);
    let cfg = patience.until("cfg", || Ok(shutdown::Connection::open(libraries.cfg)?))?;
    let quorum =
        patience.until("quorum", || quorum::Connection::open(libraries.quorum, libraries.votes, local))?;
    let ring = patience.until("cmap", || Ok(ring::RingWatch::open(libraries.cmap, NodeId(local))?))?;
    // before the watch starts: Corosync is most likely to stall now, while it forms its first membership
    shared.token.store(ring.token().unwrap_or(0), Ordering::Relaxed);
    listen(libraries.cmap, shared, quorum, cfg, events)?;
    follow_configuration(shared, cmap, configuration.clone(), events)?;
    watch_ring(shared, ring, events)?;
    patience.until("cpg", || Ok(cpg.join(group::GROUP)?))?;
    let inner = shared.clone();
    spawn("corosync-echo", move || inner.echo.run(libraries.cpg, &inner.wakers[4]))?;
    let member = Member::new(
        cpg,
        shared.outgoing.clone(),
        shared.board.clone(),
        shared.calls[0].clone(),
        shared.wakers[0].clone(),
        events.clone(),
    );
    Ok((member, configuration))
}

/// Starts the threads beside the CPG thread. The quorum connection was opened on another thread than the one
/// that listens, which is fine: its callbacks run where it is dispatched.
fn listen(
    cmap: &'static ffi::Cmap,
    shared: &Arc<Shared>,
    quorum: quorum::Connection,
    cfg: shutdown::Connection,
    events: &mpsc::Sender<Event>,
) -> io::Result<()> {
    let (inner, out) = (shared.clone(), events.clone());
    spawn("corosync-quorum", move || {
        let end = quorum.run(&inner.board, &inner.calls[1], &inner.wakers[1], &inner.wakers[0]);
        conclude(&inner, &out, end.map_or(Ok(()), Err));
    })?;
    let inner = shared.clone();
    spawn("corosync-cfg", move || cfg.run(&inner.calls[2], &inner.wakers[2]))?;
    let (inner, out) = (shared.clone(), events.clone());
    spawn("corosync-watch", move || watch(cmap, &inner, &out))
}

/// Has the node told when nodes are added to the configuration or taken out of it.
fn follow_configuration(
    shared: &Arc<Shared>,
    cmap: configuration::Connection,
    known: Configuration,
    events: &mpsc::Sender<Event>,
) -> io::Result<()> {
    let (inner, out) = (shared.clone(), events.clone());
    let tell = move |peers: Vec<Peer>| {
        inner.peers().clone_from(&peers);
        // the node may be gone already
        let _ = out.blocking_send(Event::Peers(peers));
    };
    let inner = shared.clone();
    spawn("corosync-cmap", move || cmap.run(known, &inner.calls[3], &inner.wakers[3], tell))
}

fn watch_ring(shared: &Arc<Shared>, ring: ring::RingWatch, events: &mpsc::Sender<Event>) -> io::Result<()> {
    let (orders_in, orders) = blocking::channel();
    shared.hurry.get_or_init(|| orders_in);
    // this thread sleeps through the engine's end, and must not keep the channel open
    let (inner, out) = (shared.clone(), events.downgrade());
    spawn("corosync-ring", move || {
        ring.run(&inner, &orders, |event| {
            if let Some(out) = out.upgrade().filter(|_| !inner.wakers[0].is_closed()) {
                // the node may be gone already
                let _ = out.blocking_send(Event::Ring(event));
            }
        });
    })
}

/// Tells the end of Corosync once, if it is one.
fn conclude(shared: &Shared, events: &mpsc::Sender<Event>, end: Result<(), Code>) {
    let closed = shared.wakers[0].is_closed();
    shared.close();
    if let Err(code) = end
        && !closed
    {
        tell_lost(shared, events, format!("Corosync has exited: {code}"));
    }
}

fn tell_lost(shared: &Shared, events: &mpsc::Sender<Event>, reason: String) {
    if !shared.ended.swap(true, Ordering::SeqCst) {
        tracing::error!(reason, "the connection to the other nodes is lost");
        // the node may be gone already
        let _ = events.blocking_send(Event::Lost { reason });
    }
}

/// A call that does not return is no proof that Corosync is frozen: as long as it agrees on a new membership, which
/// takes long on bad links, it answers none of its clients. But it always takes new ones, unless it is frozen.
fn watch(cmap: &'static ffi::Cmap, shared: &Shared, events: &mpsc::Sender<Event>) {
    let mut threads = shared.calls.clone().map(Watched::new);
    let knocks: Arc<Calls> = Arc::default();
    let mut knocking = Watched::new(knocks.clone());
    while !shared.wakers[0].is_closed() {
        thread::sleep(LOOK);
        let suspicious = threads.iter_mut().map(Watched::look).max() >= Some(SUSPICIOUS);
        if suspicious && !knocks.is_under_way() {
            let knocks = knocks.clone();
            // without a thread there is no knock, and the next look tries again
            let _ = spawn("corosync-knock", move || knocks.during(|| knock(cmap)));
        }
        let limit = silence_limit(shared.token.load(Ordering::Relaxed));
        if LOOK * (SUSPICIOUS + knocking.look()) >= limit {
            let seconds = limit.as_secs();
            shared.close();
            tell_lost(shared, events, format!("Corosync has been silent for {seconds} s"));
            return;
        }
    }
}

/// A long token timeout is set to survive stalls, and the peers do not act before it has passed.
fn silence_limit(token: u64) -> Duration {
    Duration::from_millis(token).max(LOOK * (SUSPICIOUS + SILENCE))
}

/// Comes back as soon as Corosync has taken or refused another client.
fn knock(cmap: &'static ffi::Cmap) {
    let mut handle = 0;
    // SAFETY: the pointer lives through the call, and a handle that was given is open
    unsafe {
        if (cmap.initialize)(&mut handle).result().is_ok() {
            (cmap.finalize)(handle);
        }
    }
}

impl Engine for Corosync {
    fn infrastructure(&self) -> &'static str {
        "corosync"
    }

    fn local(&self) -> &Peer {
        &self.configuration.local
    }

    fn peers(&self) -> Vec<Peer> {
        self.shared.peers().clone()
    }

    fn cluster_name(&self) -> Option<&str> {
        self.configuration.cluster_name.as_deref()
    }

    fn broadcast(&self, payload: Vec<u8>) -> Result<(), SendError> {
        if payload.len() > MAX_MESSAGE {
            return Err(SendError::TooLong(payload.len()));
        }
        self.shared.outgoing.push(payload)?;
        self.shared.wakers[0].wake();
        Ok(())
    }

    fn hurry(&self, hosts: Vec<NodeId>, without: Vec<NodeId>) {
        if let Some(orders) = self.shared.hurry.get() {
            // the thread ends with the engine
            let _ = orders.send(ring::Order { hosts, without });
        }
    }

    fn quorum(&self) -> Option<QuorumDetails> {
        self.shared.board.details()
    }

    fn dead_links(&self) -> Vec<(NodeId, u8)> {
        self.shared.dead_links.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn has_device_vote(&self) -> Option<bool> {
        let registered = self.shared.board.details()?.device.map(|it| it.casts_vote);
        registered.or(self.shared.has_quorum_device.load(Ordering::Relaxed).then_some(false))
    }

    fn stalled_for(&self) -> Option<Duration> {
        self.shared.echo.missing_for(Instant::now())
    }

    /// Waits for the last messages to be handed over, but not for a Corosync that does not take them.
    fn leave(&self) {
        self.shared.close();
        let left = self.left.lock().unwrap_or_else(PoisonError::into_inner);
        let _ = left.recv_timeout(Duration::from_secs(1));
    }
}

impl Drop for Corosync {
    fn drop(&mut self) {
        self.shared.close();
    }
}

/// What a library passes as pointer and length; the pointer may be null if there is nothing.
///
/// # Safety
/// The pointer must be null, or be good for so many values until the caller is done with them.
unsafe fn slice<'a, T>(pointer: *const T, length: usize) -> &'a [T] {
    if pointer.is_null() || length == 0 {
        return &[];
    }
    // SAFETY: as the caller promises
    unsafe { std::slice::from_raw_parts(pointer, length) }
}

#[cfg(test)]
mod tests {
    #[test]
    fn corosync_may_stall_for_its_token_timeout() {
        assert_eq!([0, 3000, 30_000].map(|token| super::silence_limit(token).as_secs()), [5, 5, 30]);
    }
}
