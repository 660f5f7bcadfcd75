//! Start and end of a daemon.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use ::api::Severity;
use cluster::{Config, Node, Restored};
use messaging::Engine;
use platform::{program, watchdog};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::{mpsc, oneshot};

use crate::agent_runs::AgentRuns;
use crate::alerts::Alerts;
use crate::driver::{Command, Driver, Ending, Sources};
use crate::journal::Journal;
use crate::storage::Storage;
use crate::{
    DaemonConfig, DaemonError, Paths, api, checkpoint, end, handover, load, prepare, pulse, shutdown,
    supervisor, surroundings,
};

/// Marks everything that belongs to a node in its environment.
pub(crate) const STATE_VARIABLE: &str = "SYSTOLE_STATE_DIR";

/// Exit code of a daemon that must not be started again (rule 4.38.3).
pub(crate) const STAY_DOWN: i32 = 100;

/// How long the end of the daemon waits for its disks.
const LAST_WRITES: Duration = Duration::from_secs(10);
const LAST_WRITES_BEFORE_RESTART: Duration = Duration::from_secs(1);

/// How long tools wait for a restarted daemon to join. Until then it would tell them that nothing runs.
const JOINING: Duration = Duration::from_secs(10);

/// Stack size of the node's thread, which runs the scheduler, in bytes.
pub(crate) const NODE_STACK: usize = 16 << 20;

/// Runs the daemon until its node ends. Gives the process's exit code (0, or 100: stay down).
pub fn run(config: DaemonConfig) -> Result<i32, DaemonError> {
    let ended = run_node(config);
    crate::logging::flush();
    ended
}

fn run_node(config: DaemonConfig) -> Result<i32, DaemonError> {
    let start = Instant::now();
    agents::process::keep_descriptors();
    agents::process::raise_file_limit();
    program::take_name();
    prepare::create(&config.paths)?;
    crate::logging::log_to(&config.log)?;
    if let Err(reason) = watchdog::sbd::await_start() {
        tracing::error!(reason, "this node stays down");
        supervisor::note_end(&config.paths, STAY_DOWN);
        return Ok(STAY_DOWN);
    }
    watchdog::start_delay::wait();
    let (engine, events) = messaging::open(config.messaging.clone())?;
    let engine: Arc<dyn Engine> = Arc::from(engine);
    let runtime = crate::blocking::runtime()
        .map_err(|source| DaemonError::File { path: config.paths.state.clone(), source })?;
    crate::presence::announce(&config.paths);
    let alerts = Alerts::new();
    let sbd = crate::sbd::Server::start(engine.local().clone());
    let reporter = sbd.as_ref().map(crate::sbd::Server::reporter);
    let code = runtime.block_on(serve(&config, start, engine.clone(), events, alerts.clone(), reporter))?;
    if code == handover::EXIT_CODE {
        engine.leave();
    }
    if code == 0 {
        // this node is no member any more: nobody is held up
        if let Some(sbd) = sbd {
            sbd.announce_shutdown();
        }
        runtime.block_on(alerts.end());
    }
    // what still runs here belongs to resources and outlives this daemon; its successor finds the records
    std::mem::forget(runtime);
    if supervisor::FINAL.contains(&code) {
        crate::presence::withdraw(&config.paths);
    }
    prepare::remove(&config.paths);
    Ok(code)
}

/// Starts all parts, waits for the node's end, and ends them.
async fn serve(
    config: &DaemonConfig,
    start: Instant,
    engine: Arc<dyn Engine>,
    events: mpsc::Receiver<messaging::Event>,
    alerts: Arc<Alerts>,
    sbd: Option<crate::sbd::Reporter>,
) -> Result<i32, DaemonError> {
    let paths = &config.paths;
    let journal = Arc::new(Journal::new(&engine.local().name));
    let agents = Arc::new(surroundings::agents(paths, &config.log, surroundings::Role::Member));
    let (results_in, results) = mpsc::channel(1024);
    let unusable = |source| DaemonError::File { path: paths.runtime.clone(), source };
    let is_successor = checkpoint::mark_unfinished(&paths.running);
    let before = checkpoint::take(&paths.running);
    let is_restart = before.checkpoint.is_some();
    let follows_crash = !checkpoint::take_orderly_end(&paths.running) && is_restart;
    let checkpoint = checkpoint::Writer::start(paths.running.clone(), &before).map_err(unusable)?;
    let (commands_in, commands) = mpsc::channel(256);
    let masker = crate::masking::Masker::new(agents.clone(), commands_in.clone(), journal.clone());
    let executor = AgentRuns::new(
        agents.clone(),
        masker.clone(),
        results_in.clone(),
        &paths.running,
        Some(checkpoint.clone()),
    );
    let (jobs, leftovers) = executor.inherit();
    let mut found = Storage::new(&paths.cib).read();
    let changes = crate::changes::read(&paths.state).unwrap_or_else(|problem| {
        found.notices.push(problem);
        cluster::Changes::default()
    });
    // `pcs cluster destroy` of other makers removes the CIB, and does not know of its history (rule 6.5.4)
    let mut changes = if found.text.is_some() { changes } else { cluster::Changes::default() };
    let warnings = match found.is_unsigned {
        true => vec![format!("{} has no signature file", paths.cib.join("cib.xml").display())],
        false => crate::changes::remove_lost(&mut changes, found.text.as_deref().unwrap_or_default()),
    };
    for notice in found.notices.iter().chain(&warnings) {
        journal.daemon(Severity::Warning, notice.clone());
    }
    let problems = found.notices.clone();
    let restored = Restored {
        cib: found.text,
        notices: found.notices,
        leftovers,
        jobs,
        checkpoint: before.checkpoint,
        away: before.away,
        changes,
        silences: crate::silences::read(&paths.state),
        quorum_round: crate::storage::quorum_round(&paths.state),
        is_successor,
        watchdog: None,
        start: Some(crate::event_log::start(&paths.state, start)),
    };

    let (orders_in, orders) = mpsc::unbounded_channel();
    if !paths.shared {
        // nodes that share a machine would each take the load of all for its own
        tokio::spawn(load::report(results_in.clone()));
        tokio::spawn(shutdown::watch(commands_in.clone()));
    }
    let (past, units) = (executor.past.clone(), executor.units.clone());
    tokio::spawn(executor.serve(orders));
    let (saves_in, storage) = crate::saving::start_storage(paths, results_in.clone(), journal.clone())?;
    let event_log =
        crate::event_log::Writer::start(journal.clone(), paths.state.clone(), commands_in.clone())
            .map_err(|source| DaemonError::File { path: paths.state.clone(), source })?;
    let past_events = event_log.inbox();
    let exchange = crate::event_log::exchange::Exchange::new(engine.local().id, event_log.inbox());

    let pacemaker =
        crate::pacemaker::Guard::start(engine.clone(), journal.clone(), commands_in.clone(), results_in);
    let context = api::Context {
        commands: commands_in.clone(),
        journal: journal.clone(),
        agents,
        masker,
        paths: Arc::new(paths.clone()),
        start,
        problems,
        evicted: pacemaker.evicted(),
        engine: Some(engine.clone()),
        stored: Some(saves_in.progress()),
    };
    tokio::spawn(crate::staleness::watch(engine.clone(), journal.clone()));
    tokio::spawn(crate::checks::serve(context.clone(), past, units, follows_crash));
    let handover = pulse::listen(&paths.runtime.join(handover::SOCKET)).map_err(unusable)?;
    tokio::spawn(handover::serve(handover, commands_in.clone()));
    let listener = api::listen(&paths.socket)
        .map_err(|source| DaemonError::File { path: paths.socket.clone(), source })?;
    let (joined, has_joined) = oneshot::channel();
    tokio::spawn(async move {
        let _ = tokio::time::timeout(if is_restart { JOINING } else { Duration::ZERO }, has_joined).await;
        api::serve(listener, context).await;
    });
    let pulse = pulse::listen(&pulse::socket(&paths.runtime)).map_err(unusable)?;
    tokio::spawn(pulse::serve(pulse, commands_in.clone()));
    tokio::spawn(forward_signals(commands_in));

    let recorder = crate::recording::Recorder::new(paths.recordings());
    let (own_config, own_journal) = (config.clone(), journal.clone());
    let (own_engine, own_checkpoint) = (engine.clone(), checkpoint.clone());
    // on the node's own thread, last of all: whatever fails before leaves no watchdog armed
    let begin = move || {
        let (protection, watchdog) = crate::watchdog::Watchdog::begin(&own_config.paths.running);
        let restored = Restored { watchdog: watchdog.as_ref().and_then(|it| it.inherited), ..restored };
        let config = node_config(&own_config, &*own_engine, &protection);
        Driver {
            node: Node::new(config, restored, Box::new(cluster::SchedulerPlanner)),
            outbox: Vec::new(),
            engine: own_engine,
            checkpoint: own_checkpoint,
            joined: Some(joined),
            handover: None,
            wire: Default::default(),
            recorder,
            journal: own_journal,
            orders: orders_in,
            alerts,
            saves: saves_in,
            past_events,
            exchange,
            start,
            waiting: BTreeMap::new(),
            next_request: 0,
            trimmer: Default::default(),
            watchdog,
            sbd,
            pacemaker,
            complaints: BTreeMap::new(),
        }
    };
    let ending = drive(begin, Sources { events, results, commands }, paths).await?;
    let stored = async move |code| {
        event_log.flush(crate::event_log::end_of(code)).await;
        // the driver is gone, so the storage threads end after their last writes
        let _ = tokio::task::spawn_blocking(move || storage.join()).await;
    };
    Ok(finish(config, ending, &*engine, &checkpoint, &journal, stored).await)
}

/// The driver on a thread of its own: planning takes its time and must hold up neither agents nor clients.
async fn drive(
    begin: impl FnOnce() -> Driver + Send + 'static,
    sources: Sources,
    paths: &Paths,
) -> Result<Ending, DaemonError> {
    let (ending_in, ending) = oneshot::channel();
    let spawned =
        std::thread::Builder::new().name(pulse::THREAD.to_owned()).stack_size(NODE_STACK).spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build();
            let end = match runtime {
                Ok(runtime) => runtime.block_on(begin().run(sources)),
                Err(error) => Ending::Left { code: 1, reason: error.to_string() },
            };
            let _ = ending_in.send(end);
        });
    spawned.map_err(|source| DaemonError::File { path: paths.state.clone(), source })?;
    // a bug that ends the node's thread must end the daemon as well, uncleanly (rule 4.38.1)
    let bug = Ending::Left { code: 1, reason: "the node's thread has panicked".to_owned() };
    Ok(ending.await.unwrap_or(bug))
}

/// The node has ended. The daemon leaves the group before it waits for a disk, so that it holds up no other node.
async fn finish(
    config: &DaemonConfig,
    ending: Ending,
    engine: &dyn Engine,
    checkpoint: &checkpoint::Writer,
    journal: &Journal,
    stored: impl AsyncFnOnce(i32),
) -> i32 {
    let (code, reason) = match ending {
        Ending::Left { code, reason } => (code, reason),
        Ending::Panic { reason } => {
            tracing::error!(log.priority = "crit", reason, "this node is fencing itself");
            checkpoint.discard();
            crate::logging::flush();
            end::panic(config.panic, &config.paths.state);
            return 101;
        }
    };
    journal.stopped(code, reason);
    let is_final = supervisor::FINAL.contains(&code);
    if is_final {
        checkpoint.discard();
    }
    // an upgrade, or the end of a daemon that has to join again
    if [handover::EXIT_CODE, 1].contains(&code) {
        checkpoint::mark_orderly_end(&config.paths.running);
    }
    supervisor::note_end(&config.paths, code);
    // watchers read the last words, and the other nodes get the last messages
    tokio::time::sleep(Duration::from_millis(20)).await;
    // the time for a restart counts from the leave
    if code != handover::EXIT_CODE {
        engine.leave();
    }
    if tokio::time::timeout(if is_final { LAST_WRITES } else { LAST_WRITES_BEFORE_RESTART }, stored(code))
        .await
        .is_err()
    {
        tracing::warn!("no longer waiting for the last writes to disk");
    }
    code
}

fn node_config(config: &DaemonConfig, engine: &dyn Engine, protection: &watchdog::Protection) -> Config {
    let local = engine.local();
    Config {
        id: local.id,
        name: local.name.clone(),
        incarnation: uuid().into(),
        boot: Some(platform::process::boot_id().to_owned()).filter(|it| !it.is_empty()),
        peers: engine.peers(),
        cluster_name: engine.cluster_name().map(str::to_owned),
        infrastructure: engine.infrastructure().to_owned(),
        have_watchdog: protection.is_there,
        watchdog_bound: protection.bound,
        watchdog_problem: protection.problem.clone(),
        cores: std::thread::available_parallelism()
            .map_or(1, |cores| u32::try_from(cores.get()).unwrap_or(1)),
        action_limit: config.action_limit,
        start_state: config.start_state,
        seed: u64::from_le_bytes(random()),
    }
}

fn random<const LENGTH: usize>() -> [u8; LENGTH] {
    let mut bytes = [0; LENGTH];
    let read =
        fs::File::open("/dev/urandom").and_then(|mut file| io::Read::read_exact(&mut file, &mut bytes));
    if read.is_err() {
        // a system without it: process id and time tell two starts apart
        let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
        let mixed = now.as_nanos() ^ (u128::from(std::process::id()) << 96);
        for (byte, source) in bytes.iter_mut().zip(mixed.to_le_bytes()) {
            *byte = source;
        }
    }
    bytes
}

/// A random UUID (version 4).
pub(crate) fn uuid() -> String {
    let mut bytes: [u8; 16] = random();
    bytes[6] = bytes[6] & 0x0f | 0x40;
    bytes[8] = bytes[8] & 0x3f | 0x80;
    let hex: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
    format!("{}-{}-{}-{}-{}", &hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..])
}

/// SIGTERM and SIGINT: leave. A repeated one changes nothing (rule 4.34.3).
pub(crate) async fn forward_signals(commands: mpsc::Sender<Command>) {
    let (Ok(mut term), Ok(mut int)) = (signal(SignalKind::terminate()), signal(SignalKind::interrupt()))
    else {
        tracing::error!("cannot handle signals; stop this daemon through its API");
        return;
    };
    loop {
        tokio::select! {
            _ = term.recv() => {}
            _ = int.recv() => {}
        }
        if commands.send(Command::Shutdown).await.is_err() {
            return;
        }
    }
}

/// For sockets that all may connect to; what they may do is decided by who they are.
pub(crate) fn open_to_all(path: &PathBuf) -> io::Result<()> {
    fs::set_permissions(path, fs::Permissions::from_mode(0o666))
}
