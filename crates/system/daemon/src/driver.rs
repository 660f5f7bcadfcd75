//! The node's thread: gives the node its inputs one by one and passes its outputs on. It never waits for
//! anything but the next input: agents, disks and clients are served elsewhere.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use api::Severity;
use cluster::{
    Client, Input, Message, MessageError, Node, NodeId, Now, Outbox, Output, PeerProtocol, Reply, Request,
    RequestId,
};
use messaging::{Engine, Event};
use tokio::sync::{mpsc, oneshot};

use crate::agent_runs::{Job, Task};
use crate::alerts::Alerts;
use crate::checks::fence_devices;
use crate::journal::Journal;
use crate::recording::Recorder;
use crate::watchdog::Watchdog;

/// Most inputs of one step.
const MOST_AT_ONCE: usize = 64;

/// After this the same is said again of what a node sends.
const COMPLAIN_AGAIN: Duration = Duration::from_secs(60);

/// What the rest of the daemon asks of the node's thread.
#[derive(Debug)]
pub(crate) enum Command {
    /// A client's request.
    Request {
        client: Client,
        request: Request,
        reply: oneshot::Sender<Reply>,
    },
    /// The host's wish to shut down (SIGTERM).
    Shutdown,
    /// The supervisor's question whether this thread still works.
    Ping(oneshot::Sender<()>),
    /// Its question what a restart would interrupt. If nothing, and it `ends`, the node makes room for its successor.
    HandOver {
        ends: bool,
        reply: oneshot::Sender<Option<String>>,
    },
    /// A JSON list of stored events, for nodes that have returned.
    ShareEvents(String),
    StoredEvents(crate::event_log::exchange::Step),
}

/// Work for the storage thread.
#[derive(Debug)]
pub(crate) enum Save {
    Cib { serial: u64, text: String, digest: String },
    QuorumRound(u64),
    Silences(cluster::silences::Silences),
    Changes(cluster::Changes),
    PlanInput(PlanInput),
    Discarded { file: String, text: String },
}

/// The input of a plan (see [`Output::SavePlanInput`]).
#[derive(Debug)]
pub(crate) struct PlanInput {
    pub transition: u64,
    pub severity: cluster::Severity,
    pub input: Option<cluster::PlanInput>,
    pub most: i32,
}

/// How the node ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Ending {
    Left { code: i32, reason: String },
    Panic { reason: String },
}

/// The node's thread and everything it passes on to.
pub(crate) struct Driver {
    pub node: Node,
    /// Empty between steps: it is kept for its room.
    pub outbox: Outbox,
    pub recorder: Option<Recorder>,
    pub trimmer: crate::memory::Trimmer,
    pub engine: Arc<dyn Engine>,
    pub wire: crate::wire::Wire,
    pub journal: Arc<Journal>,
    pub orders: mpsc::UnboundedSender<Job>,
    pub alerts: Arc<Alerts>,
    pub saves: crate::saving::Saves,
    pub checkpoint: crate::checkpoint::Writer,
    /// Told of the first join.
    pub joined: Option<oneshot::Sender<()>>,
    /// A [`Command::HandOver`], until the inputs before it are taken.
    pub handover: Option<(bool, oneshot::Sender<Option<String>>)>,
    /// Takes the events that other nodes share.
    pub past_events: crate::event_log::Inbox,
    pub exchange: crate::event_log::exchange::Exchange,
    pub start: Instant,
    pub waiting: BTreeMap<RequestId, oneshot::Sender<Reply>>,
    pub next_request: u64,
    /// This host's watchdog, if the daemon feeds one.
    pub watchdog: Option<Watchdog>,
    pub sbd: Option<crate::sbd::Reporter>,
    pub pacemaker: crate::pacemaker::Guard,
    /// What was said of what other nodes send.
    pub complaints: BTreeMap<(NodeId, Complaint), Said>,
}

/// What can be wrong with a message of another node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Complaint {
    OtherName,
    OtherProtocol,
    Malformed,
}

/// When a complaint was last written down, and how often there was reason for it since.
#[derive(Debug, Default)]
pub(crate) struct Said {
    at: Option<Instant>,
    untold: u64,
}

/// What the node's thread listens to.
pub(crate) struct Sources {
    pub events: mpsc::Receiver<Event>,
    pub results: mpsc::Receiver<Input>,
    pub commands: mpsc::Receiver<Command>,
}

impl Driver {
    /// Runs until the node leaves, fails, or wants its host down.
    pub(crate) async fn run(mut self, mut sources: Sources) -> Ending {
        let ending = self.work(&mut sources).await;
        // otherwise what runs here is not looked after any more, and the device fires
        if matches!(ending, Ending::Left { code, .. } if self.node.may_disarm_watchdog(code)) {
            self.watchdog.take().into_iter().for_each(Watchdog::disarm);
        }
        ending
    }

    async fn work(&mut self, sources: &mut Sources) -> Ending {
        let is_leaving = std::env::var_os(crate::supervisor::LEAVING).is_some();
        let mut inputs = Vec::from_iter(is_leaving.then_some(Input::Shutdown { escalate: false }));
        loop {
            self.report_health();
            let report = self.watchdog.as_ref().map(Watchdog::report_interval);
            let report =
                report.into_iter().chain(self.sbd.as_ref().map(|_| crate::sbd::REPORT_INTERVAL)).min();
            let recorder = self.recorder.as_ref().and_then(Recorder::next_deadline);
            let deadline = self.node.next_deadline().into_iter().chain(recorder).min();
            let wake = async {
                match deadline {
                    Some(at) => {
                        tokio::time::sleep_until((self.start + Duration::from_millis(at)).into()).await
                    }
                    None => std::future::pending().await,
                }
            };
            let first = tokio::select! {
                event = sources.events.recv() => self.bus_input(event),
                Some(input) = sources.results.recv() => Some(input),
                Some(command) = sources.commands.recv() => self.client_input(command),
                () = wake => Some(Input::Deadline),
                () = tokio::time::sleep(report.unwrap_or(Duration::MAX)), if report.is_some() => None,
            };
            // while the host is busy with agents they go on for a moment, and what they end with goes into the same
            // step; on a quiet host this does nothing
            std::thread::yield_now();
            inputs.extend(first);
            self.gather(&mut inputs, sources);
            if let Some(ending) = self.pacemaker.refusal(&inputs) {
                return ending;
            }
            if !inputs.is_empty()
                && let Some(ending) = self.step(&mut inputs)
            {
                return ending;
            }
            if let Some(ending) = self.hand_over() {
                return ending;
            }
        }
    }

    fn hand_over(&mut self) -> Option<Ending> {
        let (ends, reply) = self.handover.take()?;
        let obstacle = self.node.restart_waits_for();
        let ends = ends && obstacle.is_none();
        // a supervisor that has given up expects no exit
        reply.send(obstacle).ok().filter(|()| ends)?;
        Some(Ending::Left { code: crate::handover::EXIT_CODE, reason: "a new release takes over".to_owned() })
    }

    /// Tells the watchdog or sbd that this loop runs and that the node may live.
    fn report_health(&mut self) {
        if let Some(sbd) = &mut self.sbd {
            sbd.report(&self.node, now_since(self.start));
        }
        self.watchdog.iter_mut().for_each(|watchdog| watchdog.report(&self.node));
    }

    fn bus_input(&mut self, event: Option<Event>) -> Option<Input> {
        match event {
            Some(Event::View(view)) => Some(Input::View(view)),
            Some(Event::Message { from, payload }) => match self.wire.decode(from, &payload) {
                Ok(Message { body: cluster::Body::PastEvents { events }, .. }) => {
                    self.past_events.offer(events);
                    None
                }
                Ok(Message { body: cluster::Body::StoredEvents(content), .. }) => {
                    self.exchange.receive(from, content);
                    None
                }
                Ok(message) if message.from == from => {
                    self.wire.keep(payload);
                    Some(Input::Message(message))
                }
                Ok(message) => {
                    let text = format!(
                        "{} sent a message in the name of node {}: ignored",
                        self.engine_name(from),
                        message.from
                    );
                    self.complain(from, Complaint::OtherName, text);
                    Some(Input::Unreadable { from, protocol: PeerProtocol::Garbage })
                }
                Err(error) => {
                    let text = format!("from {}: {error}: ignored", self.engine_name(from));
                    let (complaint, protocol) = match error {
                        MessageError::Protocol { number, had_quorum } => {
                            (Complaint::OtherProtocol, PeerProtocol::Other { number, had_quorum })
                        }
                        MessageError::Malformed(_) => (Complaint::Malformed, PeerProtocol::Garbage),
                    };
                    self.complain(from, complaint, text);
                    Some(Input::Unreadable { from, protocol })
                }
            },
            Some(Event::Unreadable { from, problem }) => {
                let text = format!("from {}: {problem}: ignored", self.engine_name(from));
                self.complain(from, Complaint::Malformed, text);
                Some(Input::Unreadable { from, protocol: PeerProtocol::Garbage })
            }
            Some(Event::Peers(peers)) => Some(Input::Peers(peers)),
            Some(Event::Ring(event)) => Some(Input::Ring(event)),
            Some(Event::Lost { reason }) => Some(Input::MessagingLost { reason }),
            None => Some(Input::MessagingLost { reason: "the messaging layer has stopped".to_owned() }),
        }
    }

    /// A node by name and id.
    fn engine_name(&self, id: NodeId) -> String {
        let peer = self.engine.peers().into_iter().find(|peer| peer.id == id);
        peer.map_or_else(|| format!("node {id}"), |peer| format!("{} (id {id})", peer.name))
    }

    /// Says what is wrong with what a node sends, once in a while: a peer must not fill this host's log.
    fn complain(&mut self, from: NodeId, complaint: Complaint, text: String) {
        let now = Instant::now();
        let said = self.complaints.entry((from, complaint)).or_default();
        if said.at.is_some_and(|at| now - at < COMPLAIN_AGAIN) {
            said.untold += 1;
            return;
        }
        let more = match std::mem::take(&mut said.untold) {
            0 => String::new(),
            count => format!(" ({count} similar messages suppressed)"),
        };
        said.at = Some(now);
        self.journal.daemon(Severity::Error, format!("{text}{more}"));
    }

    fn client_input(&mut self, command: Command) -> Option<Input> {
        match command {
            Command::Request { client, request, reply } => {
                self.next_request += 1;
                let id = RequestId(self.next_request);
                // clients that gave up
                self.waiting.retain(|_, reply| !reply.is_closed());
                self.waiting.insert(id, reply);
                Some(Input::Request { id, client, request })
            }
            Command::Shutdown => Some(Input::Shutdown { escalate: false }),
            Command::ShareEvents(events) => {
                let mut outbox = Vec::new();
                self.node.share_events(events, &mut outbox);
                // the node can go on if this message is lost
                outbox.into_iter().for_each(|output| _ = self.perform(output, false));
                None
            }
            Command::StoredEvents(step) => {
                let message = self.exchange.take(step, &self.node)?;
                // the asking node reports a missing answer
                let _ = self.broadcast(message);
                None
            }
            Command::HandOver { ends, reply } => {
                self.handover = Some((ends, reply));
                None
            }
            Command::Ping(reply) => {
                // the supervisor may have given up
                let _ = reply.send(());
                None
            }
        }
    }

    /// What waits already goes into the same step; each source in its order.
    fn gather(&mut self, inputs: &mut Vec<Input>, sources: &mut Sources) {
        while inputs.len() < MOST_AT_ONCE {
            let next = if let Ok(event) = sources.events.try_recv() {
                self.bus_input(Some(event))
            } else if let Ok(result) = sources.results.try_recv() {
                Some(result)
            } else if let Ok(command) = sources.commands.try_recv() {
                self.client_input(command)
            } else {
                break;
            };
            inputs.extend(next);
        }
    }

    /// Takes all inputs out.
    fn step(&mut self, inputs: &mut Vec<Input>) -> Option<Ending> {
        let now = now_since(self.start);
        let mut outbox = std::mem::take(&mut self.outbox);
        tracing::trace!(?inputs, "step");
        fence_devices::notice(inputs);
        let payloads = self.wire.take_payloads();
        if let Some(recorder) = &mut self.recorder {
            recorder.note(&self.node, now, inputs, &payloads);
        }
        self.node.step_all(now, inputs.drain(..), &mut outbox);
        // a successor must know of quorum before anything is done with it
        self.watchdog.iter_mut().for_each(|watchdog| watchdog.report(&self.node));
        let had_events = outbox.iter().any(|output| matches!(output, Output::Event(_)));
        if let Some(recorder) = &mut self.recorder {
            recorder.after_step(now.monotonic, had_events);
        }
        self.trimmer.after_step(now.monotonic, had_events);
        let has_reply = outbox.iter().any(|output| matches!(output, Output::Reply { .. }));
        let mut ending = None;
        for output in outbox.drain(..) {
            tracing::trace!(?output, "output");
            let next = self.perform(output, has_reply);
            // a node also leaves after it has asked for a reset, which must not cancel the reset
            if !matches!(ending, Some(Ending::Panic { .. })) {
                ending = next.or(ending);
            }
        }
        outbox.shrink_to(MOST_AT_ONCE);
        self.outbox = outbox;
        ending
    }

    /// Passes an output on; the end of the node, if it is one. `has_reply`: the step answers a client.
    fn perform(&mut self, output: Output, has_reply: bool) -> Option<Ending> {
        match output {
            Output::Broadcast(message) => return self.broadcast(message),
            Output::Run(operation) => self.order(Task::Run(operation)),
            Output::Cancel(id) => self.order(Task::Cancel(id)),
            Output::Fence(run) if self.pacemaker.spares(&run) => {}
            Output::Fence(run) => {
                fence_devices::give_way(&run.device);
                self.order(Task::Fence(run));
            }
            Output::FetchMetadata { id, agent } => self.order(Task::FetchMetadata { id, agent }),
            Output::Remote { link, order } => self.order(Task::Remote { link, order }),
            Output::WriteCib { serial, text, digest } => self.save(Save::Cib { serial, text, digest }),
            Output::KeepQuorumRound(number) => self.save(Save::QuorumRound(number)),
            Output::Checkpoint(update) => {
                let is_awaited = has_reply || update.is_urgent();
                self.checkpoint.update(update, is_awaited);
                self.joined.take().map(|joined| joined.send(()));
            }
            Output::KeepDiscarded { file, text } => self.save(Save::Discarded { file, text }),
            Output::KeepSilences(silences) => self.save(Save::Silences(silences)),
            Output::HurryRing { hosts, without } => self.engine.hurry(hosts, without),
            Output::KeepChanges(changes) => self.save(Save::Changes(changes)),
            Output::SavePlanInput { transition, severity, input, most } => {
                self.save(Save::PlanInput(PlanInput { transition, severity, input, most }));
            }
            Output::Reply { id, reply } => {
                if let Some(waiting) = self.waiting.remove(&id) {
                    // the client may have gone
                    let _ = waiting.send(reply);
                }
            }
            Output::Event(event) => self.journal.node(event),
            Output::Alert(run) => {
                if let Some(admitted) = self.alerts.admit(run) {
                    self.order(Task::Alert(admitted));
                }
            }
            Output::Leave { code, reason } => return Some(Ending::Left { code, reason }),
            Output::Panic { reason } => return Some(Ending::Panic { reason }),
        }
        None
    }

    /// A node that cannot say what it has to say is no member any more.
    fn broadcast(&mut self, message: Message) -> Option<Ending> {
        let error = self.engine.broadcast(self.wire.encode(message)).err()?;
        let reason = format!("cannot send a message to the other nodes: {error}");
        self.journal.daemon(Severity::Error, reason.clone());
        Some(Ending::Left { code: 1, reason })
    }

    fn order(&self, task: Task) {
        // at the end of the daemon nobody executes any more
        let _ = self.orders.send(Job { task, asked: Instant::now() });
    }

    fn save(&self, save: Save) {
        self.saves.send(save);
    }
}

/// The present moment of a daemon that started at `start`.
pub(crate) fn now_since(start: Instant) -> Now {
    let epoch = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    Now {
        monotonic: u64::try_from(start.elapsed().as_millis()).unwrap_or(u64::MAX),
        epoch_ms: i64::try_from(epoch.as_millis()).unwrap_or(i64::MAX),
        offset: platform::zone::offset_at(i64::try_from(epoch.as_secs()).unwrap_or(i64::MAX)),
    }
}
