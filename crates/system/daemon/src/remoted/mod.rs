//! The daemon of a remote host, `systole remote`. It drives [`cluster::remote::server::Server`] with the agent runner,
//! the links and the API that a cluster node has, on one thread.

mod init;
mod listener;
mod relay;
mod sessions;

use std::sync::Arc;
use std::time::{Duration, Instant};

use ::api::Severity;
use cluster::remote::LinkId;
use cluster::remote::server::{Effect, Server};
use cluster::{Input, Op};
use platform::watchdog::sbd;
use tokio::sync::mpsc;

use crate::agent_runs::{AgentRuns, Job, Task};
use crate::driver::{Command, now_since};
use crate::journal::Journal;
use crate::remote::{Credentials, Links, Side, Stream};
use crate::{DaemonError, Log, Paths, api, host_setting, setup};
use sessions::{Cluster, Order, Sessions};

/// How a remote daemon is to be run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RemoteConfig {
    pub paths: Paths,
    pub log: Log,
    /// Default: `PCMK_remote_port`, else 3121.
    pub port: Option<u16>,
}

/// Runs the remote daemon until it has shut down. Returns the exit code: 0, or 100 if it must stay down.
pub fn run_remote(config: &RemoteConfig) -> Result<i32, DaemonError> {
    let failed = |source| DaemonError::File { path: config.paths.state.clone(), source };
    let runtime = crate::blocking::runtime().map_err(failed)?;
    if init::is_wanted() {
        return runtime.block_on(init::run()).map_err(failed);
    }
    agents::process::keep_descriptors();
    agents::process::raise_file_limit();
    let code = runtime.block_on(serve(config));
    crate::logging::flush();
    let code = code?;
    // running agents outlive this daemon; its successor finds their records
    std::mem::forget(runtime);
    crate::prepare::remove(&config.paths);
    Ok(code)
}

async fn serve(config: &RemoteConfig) -> Result<i32, DaemonError> {
    let (start, paths) = (Instant::now(), &config.paths);
    if std::os::unix::net::UnixStream::connect(&paths.socket).is_ok() {
        let pid = std::fs::read_to_string(paths.pid_file()).unwrap_or_default();
        return Err(DaemonError::AlreadyRunning { pid: pid.trim().to_owned() });
    }
    crate::prepare::create(paths)?;
    crate::logging::log_to(&config.log)?;
    let socket = listener::bind(config.port).await?;
    let journal = Arc::new(Journal::new(&rustix::system::uname().nodename().to_string_lossy()));
    if let Err(end) = Credentials::of_host(Side::Server) {
        journal.daemon(Severity::Warning, format!("no cluster can connect yet: {}", end.reason()));
    }

    let (inputs_in, inputs) = mpsc::channel(1024);
    let (commands_in, commands) = mpsc::channel(256);
    let (streams_in, streams) = mpsc::channel(16);
    let (jobs_in, jobs) = mpsc::unbounded_channel();
    let (cluster, orders) = Cluster::new();

    let agents = Arc::new(crate::surroundings::agents(paths, &config.log, crate::surroundings::Role::Remote));
    let masker = crate::masking::Masker::new(agents.clone(), commands_in.clone(), journal.clone());
    let runs = AgentRuns::new(agents.clone(), masker.clone(), inputs_in.clone(), &paths.running, None);
    let (_, known) = runs.inherit();
    let (past, units) = (runs.past.clone(), runs.units.clone());
    tokio::spawn(runs.serve(jobs));

    let tools = api::listen(&paths.socket)
        .map_err(|source| DaemonError::File { path: paths.socket.clone(), source })?;
    let context = api::Context {
        commands: commands_in.clone(),
        journal: journal.clone(),
        agents,
        masker,
        start,
        problems: Vec::new(),
        evicted: crate::pacemaker::Evicted::default(),
        paths: Arc::new(paths.clone()),
        engine: None,
        stored: None,
    };
    tokio::spawn(crate::checks::serve(context.clone(), past, units, false));
    tokio::spawn(api::serve(tools, context));
    tokio::spawn(relay::watch(cluster.clone(), journal.clone()));
    tokio::spawn(setup::forward_signals(commands_in));

    let driver = Driver {
        server: Server::new(host_setting("node_start_state"), known, now_since(start)),
        listener: tokio::spawn(listener::serve(socket, streams_in)).abort_handle(),
        links: Links::new(inputs_in),
        accepted: 0,
        sessions: Sessions::default(),
        cluster,
        jobs: jobs_in,
        journal,
        start,
    };
    Ok(driver.run(Sources { inputs, commands, streams, orders }).await)
}

struct Sources {
    inputs: mpsc::Receiver<Input>,
    commands: mpsc::Receiver<Command>,
    streams: mpsc::Receiver<Stream>,
    orders: mpsc::UnboundedReceiver<Order>,
}

struct Driver {
    server: Server,
    listener: tokio::task::AbortHandle,
    links: Links,
    accepted: u64,
    sessions: Sessions,
    cluster: Cluster,
    jobs: mpsc::UnboundedSender<Job>,
    journal: Arc<Journal>,
    start: Instant,
}

impl Driver {
    async fn run(mut self, mut sources: Sources) -> i32 {
        loop {
            let deadline = self.server.next_deadline().map(Duration::from_millis);
            let pause = deadline.unwrap_or(Duration::MAX).saturating_sub(self.start.elapsed());
            let mut out = Vec::new();
            tokio::select! {
                Some(input) = sources.inputs.recv() => self.take(input, &mut out),
                Some(command) = sources.commands.recv() => self.obey(command, &mut out),
                Some(order) = sources.orders.recv() => self.sessions.obey(order, &mut self.server, &mut out),
                Some(stream) = sources.streams.recv() => {
                    self.accepted += 1;
                    self.links.add(LinkId(self.accepted), async { Ok(stream) });
                }
                () = tokio::time::sleep(pause) => self.server.deadline(now_since(self.start), &mut out),
            }
            self.cluster.set_provider(self.server.provider());
            if let Some(code) = out.into_iter().find_map(|effect| self.perform(effect)) {
                return code;
            }
        }
    }

    fn take(&mut self, input: Input, out: &mut Vec<Effect>) {
        let now = now_since(self.start);
        match input {
            Input::Remote { link, event } => self.server.link(link, event, now, out),
            Input::OperationDone(result) => self.server.done(result, now, out),
            Input::Watch(report) => self.server.watch_report(report, out),
            _ => {}
        }
    }

    fn obey(&mut self, command: Command, out: &mut Vec<Effect>) {
        match command {
            Command::Request { client, request, reply } => {
                tokio::spawn(relay::answer(self.cluster.clone(), client, request, reply));
            }
            Command::Shutdown => {
                self.listener.abort();
                self.server.shut_down(now_since(self.start), out);
            }
            Command::Ping(_)
            | Command::HandOver { .. }
            | Command::ShareEvents(_)
            | Command::StoredEvents(_) => {}
        }
    }

    /// Returns the exit code if the daemon is to end.
    fn perform(&mut self, effect: Effect) -> Option<i32> {
        match effect {
            Effect::Link(link, order) => self.links.order(link, order),
            Effect::Run(run) => {
                if run.action != Op::Monitor {
                    self.journal.daemon(Severity::Info, format!("{} {}", run.action, run.resource));
                }
                self.order(Task::Run(run));
            }
            Effect::Cancel(id) => self.order(Task::Cancel(id)),
            Effect::Tool(proxy) => self.sessions.deliver(proxy),
            Effect::Disconnected(link) => self.sessions.cut(link),
            Effect::Log(text) => self.journal.daemon(Severity::Notice, text),
            Effect::CheckWatchdog(timeout) => {
                self.journal.daemon(Severity::Error, check_watchdog(&timeout).err()?);
                return Some(setup::STAY_DOWN);
            }
            Effect::Exit(reason) => {
                self.journal.daemon(Severity::Notice, format!("exiting: {reason}"));
                return Some(0);
            }
        }
        None
    }

    fn order(&self, task: Task) {
        // the runner lives as long as this sender
        let _ = self.jobs.send(Job { task, asked: Instant::now() });
    }
}

/// A cluster that takes a silent host for dead after `timeout` needs sbd to reset it sooner (rule 4.93.4).
fn check_watchdog(timeout: &str) -> Result<(), String> {
    use cluster::fencing::watchdog::{check, wait};
    let property = if timeout.starts_with('-') { Some(-1) } else { cib::value::parse_with_unit(timeout) };
    let bound = sbd::watchdog_timeout(std::env::var("SBD_WATCHDOG_TIMEOUT").ok().as_deref()).ok();
    let Some(wait) = wait(property.unwrap_or(0), bound) else { return Ok(()) };
    check(wait, sbd::processes().is_empty().then_some("sbd is not running here. Start it"), bound)
}
