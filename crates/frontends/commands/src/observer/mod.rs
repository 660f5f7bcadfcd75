//! The assessment of `status`, in the terms in which `systole notify` decides on its messages.

mod disks;
mod story;

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use change::Configuration;
use client::Client;
use host::notify::incidents::{
    Condition, FAILURE, Failure, History, Nodes, Observed, ROLL, Story, Trouble, Work,
};
use host::notify::{Observer, Quality, View};
use view::findings::{self, Problem};
use view::health::database::Database;
use view::health::effects::{Effects, OnNotify};
use view::health::{Health, Service, State};
use view::why::{Cause, DatabaseTrouble, Guard, Manager, NodeTrouble, Readiness};

use crate::clock;
use crate::drain::mark::Mark;
use crate::roll::{self, Roll};

/// For each answer of the daemon.
const TIMEOUT: Duration = Duration::from_secs(8);

/// The effects of planned work, such as a standby that catches up, are expected for so long after its record has gone.
const AFTER_WORK: Duration = Duration::from_secs(150);

/// A restart of the daemon is not worth a message.
const GRACE: Duration = Duration::from_secs(30);

/// A node that is seen online so many seconds after its fencing has come back.
const REBOOT: i64 = 10;

/// Watches the cluster through this host's daemon.
#[derive(Default)]
pub struct Local {
    version: Option<(u64, u64)>,
    worked: Option<Instant>,
    silent_since: Option<Instant>,
    /// When each node was last seen online, in epoch seconds.
    online: BTreeMap<String, i64>,
    /// They are read at most once for each view, and only if a message may be due.
    incidents: Option<Vec<view::incidents::Incident>>,
}

impl History for Local {
    fn story(&mut self, resources: &[String], nodes: &[String], since: i64) -> Option<Story> {
        let all =
            self.incidents.get_or_insert_with(|| connect().and_then(story::incidents).unwrap_or_default());
        story::of(all, resources, nodes, since.unsigned_abs() * 1000)
    }
}

fn connect() -> Option<Client> {
    let mut client = Client::connect_once(Client::default_socket()).ok()?;
    client.set_timeout(TIMEOUT);
    Some(client)
}

/// Whether the cluster should be running here.
fn is_wanted() -> bool {
    let state = |unit| platform::unit::show(unit, "ActiveState").ok()?.remove("ActiveState");
    matches!(state("pacemaker.service").as_deref(), Some("active" | "failed"))
        || state("corosync.service").as_deref() == Some("failed")
}

impl Observer for Local {
    fn quality(&mut self) -> Quality {
        self.incidents = None;
        let Some(status) = connect().and_then(|mut it| it.status().ok()) else {
            let is_late = self.silent_since.get_or_insert_with(Instant::now).elapsed() > GRACE;
            // under Pacemaker, there is no socket
            return if is_late && !crate::pacemaker::is_running() && is_wanted() {
                Quality::Blind
            } else {
                Quality::Stopped
            };
        };
        self.silent_since = None;
        let online = status.members.iter().filter(|it| it.online);
        self.online.extend(online.map(|it| (it.name.clone(), clock::now().timestamp())));
        let version = (status.version.admin_epoch, status.version.epoch);
        if self.version.replace(version).is_some_and(|it| it != version) {
            self.worked = Some(Instant::now());
        }
        match &*status.state {
            _ if status.stale.is_some() => Quality::Blind,
            "offline" | "starting" | "leaving" => Quality::Stopped,
            "failed" => Quality::Blind,
            _ if status.quorate => Quality::Full,
            _ => Quality::NoQuorum,
        }
    }

    fn view(&mut self) -> Option<View> {
        let mut client = connect()?;
        let live = client.status_with_checks().ok()?;
        let configuration =
            Configuration::new(xml::Document::parse(&client.cib(&api::CibQuery::default()).ok()?).ok()?);
        Some(self.view_of(&configuration, &live))
    }
}

impl Local {
    /// The services and nodes of a cluster with this CIB and this status.
    pub fn view_of(&mut self, configuration: &Configuration, live: &api::Status) -> View {
        let (cib, now) = (cib::Cib::from_document(&configuration.document).0, clock::now().into());
        let health = view::health::assess(&cib, now, &crate::health::facts(configuration, &cib, Some(live)));
        let problems = findings::problems(findings::Cluster {
            configuration,
            cib: &cib,
            health: &health,
            now,
            has_status: true,
        });
        let scene = Scene { cib: &cib, health: &health, problems: &problems, live };
        let mut nodes = scene.nodes(&self.online);
        let is_out = |it: &view::health::Finding| {
            matches!(it.cause, Cause::Node { state, .. } if state != NodeTrouble::Joining)
                && it.cause.node().is_some_and(|it| !nodes.faults.contains_key(it))
        };
        // after a power loss of all hosts, the first one back knows no fault of the others
        let has_node_out =
            health.wished.iter().chain(health.problems.iter().filter(|_| live.quorate)).any(is_out);
        let roll = Roll::of(configuration).ok().flatten();
        let is_running = roll.as_ref().is_some_and(|it| it.state == roll::State::Running)
            || configuration.all_node_names().iter().any(|it| Mark::of(configuration, it).is_some())
            || !cib::temporary::constraints(&configuration.document).is_empty();
        if has_node_out || is_running {
            self.worked = Some(Instant::now());
        }
        nodes.work = match self.worked {
            _ if is_running => Work::Running,
            Some(it) if it.elapsed() < AFTER_WORK => Work::Recent,
            _ => Work::None,
        };
        let mut named = Vec::from_iter(health.named.iter().map(|it| (it, health.parts(it))));
        named.retain(|(_, members)| !members.is_empty());
        named.sort_by_key(|(service, _)| &service.top);
        let services = named.iter().map(|(service, members)| scene.service(&service.name, members, &nodes));
        let databases = health.services.iter().filter_map(|it| it.database.as_ref());
        let services = services
            .chain(databases.map(archiving))
            .chain(disks::tasks(&health))
            .chain([syncing(live), rolling(roll.as_ref(), live)])
            .collect();
        View { services, nodes }
    }
}

struct Scene<'a> {
    cib: &'a cib::Cib,
    health: &'a Health,
    problems: &'a [Problem],
    live: &'a api::Status,
}

fn has_effect(cause: &Cause, effect: OnNotify) -> bool {
    cause.issue().is_some_and(|it| Effects::of(it).notify == effect)
}

fn plain(text: &str) -> String {
    crate::plain(text).into_owned()
}

fn archiving(database: &Database) -> Observed {
    let trouble = database.stuck_archivers().first().map(|cause| Trouble {
        key: "archiver".to_owned(),
        text: plain(&cause.sentence()),
        advice: plain(&cause.advice(Manager::Systole)),
    });
    Observed::task(&database.id, "wal-archiving", trouble, database.commits().is_some())
}

/// The runs of `service sync` that have failed in hooks. A host without a report may still have such a failure.
fn syncing(live: &api::Status) -> Observed {
    let hosts = live.checks.as_ref().map_or(&[][..], |it| &it.hosts);
    let issues = hosts.iter().flat_map(|host| host.issues.iter().map(move |issue| (&host.node, issue)));
    let failures = issues.filter(|(_, issue)| Effects::of(issue).notify == OnNotify::FailedSync);
    let trouble = failures.map(|(node, issue)| Trouble {
        key: format!("{} {node}", issue.subject),
        text: plain(&format!("on {node}, {}", issue.text)),
        advice: plain(&issue.fix),
    });
    let trouble = trouble.reduce(|all, next| Trouble {
        key: format!("{} {}", all.key, next.key),
        text: format!("{}; {}", all.text, next.text),
        advice: all.advice,
    });
    let is_known = live.members.iter().all(|member| hosts.iter().any(|it| it.node == member.name));
    Observed::task("service", "sync", trouble, is_known)
}

/// A roll has stalled if it has stopped, or has lost its leader.
fn rolling(roll: Option<&Roll>, live: &api::Status) -> Observed {
    let is_online = |node: &str| live.members.iter().any(|it| it.name == node && it.online);
    let stalled =
        roll.filter(|it| live.quorate && (it.state == roll::State::Stopped || !is_online(&it.leader)));
    let trouble = stalled.map(|it| Trouble {
        key: ROLL.to_owned(),
        text: it.summary(is_online),
        advice: "read 'systole roll --watch'".to_owned(),
    });
    let is_fault = stalled.is_some_and(|it| it.state == roll::State::Stopped);
    Observed { name: ROLL.to_owned(), is_fault, ..Observed::task("", "", trouble, live.quorate) }
}

/// A state that copies pass through after any switchover or restart, and also after a fault.
fn is_passing(cause: &Cause) -> bool {
    use DatabaseTrouble::{Blocked, NoMajority, NoTakeover, Repair};
    matches!(
        cause,
        Cause::Database { trouble: NoMajority | Blocked | NoTakeover | Repair, .. }
            | Cause::NoPromotionScore { .. }
            | Cause::Banned { guard: Some(Guard::Drbd { .. }), .. }
    ) || cause.copy_trouble().is_some_and(|it| !it.needs_administrator())
}

impl Scene<'_> {
    fn trouble(&self, problem: &Problem) -> Trouble {
        let root = &problem.root;
        let node = root.node.as_deref().unwrap_or_default();
        let kind = match &root.cause {
            Some(cause) if cause.is_failure() => FAILURE.to_owned(),
            Some(Cause::Host { issue, .. }) => format!("{} {node}", issue.kind),
            Some(Cause::StaleCopy { trouble, .. }) if trouble.needs_administrator() => {
                format!("{} {node}", trouble.name())
            }
            _ => format!("node {node}"),
        };
        let others = if problem.also_on.is_empty() || problem.names_its_nodes() {
            String::new()
        } else {
            format!(" (also on {})", problem.also_on.join(", "))
        };
        let advice =
            root.caution.iter().cloned().chain([root.risk.label(&root.remedy.command(Manager::Systole))]);
        Trouble {
            key: kind,
            text: plain(&format!("{}{others}", root.what)),
            advice: plain(&Vec::from_iter(advice).join("; ")),
        }
    }

    fn nodes(&self, online: &BTreeMap<String, i64>) -> Nodes {
        let mut nodes = Nodes::default();
        // a fencing without a cause was asked for, as by a test
        let fencings = self
            .live
            .fencing
            .iter()
            .filter(|it| it.state == "done" && it.action != "on" && it.cause.is_some());
        for (node, at) in fencings.map(|it| (&it.target, it.at)) {
            let has_returned = online.get(node).is_some_and(|seen| *seen > at + REBOOT);
            if !has_returned && self.live.members.iter().any(|it| it.name == *node && !it.online) {
                let (key, text) = (format!("node {node}"), plain(&format!("{node} is offline")));
                let advice = plain(&format!("check {node}, and start it if it is off"));
                nodes.faults.insert(node.clone(), Trouble { key, text, advice });
            }
        }
        // the trouble of one service is no fault of its node, and a difference in a file moves nothing
        let is_fault = |it: &Cause| match it {
            Cause::Host { .. } => has_effect(it, OnNotify::NodeFault),
            Cause::Node { .. }
            | Cause::Fencing { .. }
            | Cause::FencingLoop { .. }
            | Cause::Health { .. }
            | Cause::Banned { guard: Some(Guard::Attributes { .. }), .. } => it.is_fault(),
            _ => false,
        };
        for problem in self.problems.iter().filter(|it| it.root.cause.as_ref().is_some_and(is_fault)) {
            for node in problem.root.node.iter().chain(&problem.also_on) {
                nodes.faults.entry(node.clone()).or_insert_with(|| self.trouble(problem));
            }
        }
        nodes
    }

    fn last_failure(&self, members: &[&Service]) -> Option<Failure> {
        let own = self.health.fail_counts.iter().filter(|it| {
            it.count > 0 && members.iter().any(|member| member.id == cib::base_name(&it.resource))
        });
        let last = own.max_by_key(|it| it.last_failure)?;
        Some(Failure { at: last.last_failure?, resource: plain(cib::base_name(&last.resource)) })
    }

    /// See [`Observed::started`].
    fn started(&self, service: &Service) -> Option<i64> {
        let action = Some(if service.promotable { "promote" } else { "start" });
        let on = |host: &String| {
            let node = self.cib.status.nodes.iter().find(|it| it.uname.as_deref() == Some(host))?;
            let entries = node
                .history
                .iter()
                .filter(|it| cib::base_name(&it.id) == service.id)
                .flat_map(|it| &it.entries);
            entries
                .filter(|it| it.operation() == action && it.rc_code == Some(0))
                .filter_map(|it| it.last_rc_change)
                .min()
        };
        if let [host] = &service.hosts[..] { Some(on(host).unwrap_or(0)) } else { None }
    }

    /// Why the cluster leaves this member stopped after a failure, if that is only because it is unmanaged.
    fn abandoned<'s>(&self, member: &'s Service) -> Option<&'s Cause> {
        let causes = || member.obstacles.iter().map(|it| &it.cause);
        let is_unmanaged = causes().all(|it| matches!(it, Cause::Unmanaged { .. }) && !it.is_maintenance());
        let has_failed = member.state == State::Disabled && self.last_failure(&[member]).is_some();
        causes().next().filter(|_| is_unmanaged && has_failed)
    }

    fn service(&self, name: &str, members: &[&Service], nodes: &Nodes) -> Observed {
        let is_among = |tops: &BTreeSet<String>| members.iter().any(|it| tops.contains(&it.top));
        let down = Vec::from_iter(
            members.iter().filter(|it| it.is_down()).flat_map(|it| &it.obstacles).map(|it| &it.cause),
        );
        let blocked = members.iter().filter(|it| matches!(it.failover, Readiness::Blocked(_)));
        let blocked = Vec::from_iter(blocked.flat_map(|it| it.failover.obstacles()).map(|it| &it.cause));
        let (mut condition, causes, problem) = match () {
            () if members.iter().any(|it| it.is_down()) => {
                (Condition::Down, down, self.problems.iter().find(|it| is_among(&it.down)))
            }
            () if !blocked.is_empty() => {
                (Condition::NoFailover, blocked, self.problems.iter().find(|it| is_among(&it.blocked)))
            }
            () => (Condition::Up, Vec::new(), None),
        };
        let is_wished = |node: &String| self.health.wished.iter().any(|it| it.cause.node() == Some(node));
        let has_node_out = self.health.wished.iter().any(|it| it.cause.node().is_some());
        // a node counts as joining also after only its daemon was stopped
        let is_joining =
            |it: &view::health::Finding| matches!(it.cause, Cause::Node { state: NodeTrouble::Joining, .. });
        let is_in_change = nodes.work > Work::None || self.health.problems.iter().any(is_joining);
        let is_expected = |it: &Cause| is_passing(it) && is_in_change && nodes.faults.is_empty();
        let is_planned = |it: &&Cause| match it {
            Cause::LastVote { missing } => !missing.is_empty() && missing.iter().all(is_wished),
            Cause::NoOtherNode => has_node_out,
            other if is_expected(other) => has_node_out && condition == Condition::NoFailover,
            other => other.is_requested() || has_effect(other, OnNotify::Planned),
        };
        let is_lost = |node: &String| nodes.faults.contains_key(node);
        let mut is_fault = causes.iter().filter(|it| !is_planned(it)).any(|it| match it {
            Cause::LastVote { missing } => {
                let root = problem.and_then(|it| it.root.cause.as_ref());
                missing.iter().any(is_lost) || root.is_some_and(|it| has_effect(it, OnNotify::LostVote))
            }
            Cause::Node { node, state: NodeTrouble::Offline } => is_lost(node),
            Cause::FencingAwaited { .. } | Cause::Waiting { .. } => true,
            other => other.is_fault() && !is_expected(other),
        });
        let is_idle = members.iter().all(|it| it.state == State::Disabled || it.is_unmonitored);
        // its address may still run
        let is_off =
            condition != Condition::Down && members.iter().any(|it| it.id == name && !it.should_run());
        if is_idle || is_off || !is_fault && !causes.is_empty() && causes.iter().all(is_planned) {
            condition = Condition::Planned;
        }
        let of_cause = |it: &&Cause| Trouble {
            key: it.short(),
            text: plain(&it.sentence()),
            advice: plain(&it.labelled_advice(Manager::Systole)),
        };
        let mut trouble = problem.map(|it| self.trouble(it)).or_else(|| causes.first().map(of_cause));
        let abandoned = members.iter().find_map(|it| self.abandoned(it));
        if let Some(cause) = abandoned.filter(|_| condition != Condition::Down) {
            (condition, is_fault, trouble) = (Condition::Down, true, Some(of_cause(&cause)));
        }
        // the missing nodes may have quorum without this one
        let has_rivals =
            self.live.quorum.as_ref().is_none_or(|it| {
                it.expected_votes - it.total_votes.min(it.expected_votes) >= it.needed_votes
            });
        if !self.live.quorate && has_rivals && !is_idle {
            condition = Condition::Unknown;
            let text = format!(
                "{} has no quorum, and cannot tell whether the other nodes are running",
                self.live.node
            );
            let known = self.problems.iter().find(|it| matches!(it.root.cause, Some(Cause::NoQuorum { .. })));
            let detail =
                known.and_then(|it| it.root.what.split_once(": ")).map(|it| format!(": {}", plain(it.1)));
            trouble = Some(Trouble {
                key: "quorum".to_owned(),
                text: text + &detail.unwrap_or_default(),
                advice: "check the other nodes and the network; run 'systole status' on each".to_owned(),
            });
        }
        let is_served =
            !is_off && matches!(condition, Condition::Up | Condition::NoFailover | Condition::Planned);
        let hosts = BTreeSet::from_iter(members.iter().filter(|_| is_served).flat_map(|it| it.hosts.clone()));
        Observed {
            name: name.to_owned(),
            condition,
            hosts: Vec::from_iter(hosts),
            parts: members.iter().map(|it| it.id.clone()).collect(),
            started: members.iter().filter_map(|it| self.started(it)).max(),
            is_ready: members.iter().all(|it| it.failover == Readiness::Ready),
            trouble: trouble.filter(|_| condition != Condition::Planned),
            is_fault,
            is_starting: abandoned.is_none()
                && causes.iter().all(|it| matches!(it, Cause::Pending { .. } | Cause::Starting { .. })),
            is_blocked: condition == Condition::Down
                && causes
                    .iter()
                    .any(|it| matches!(it, Cause::Database { trouble: DatabaseTrouble::Blocked, .. })),
            failure: self.last_failure(members),
        }
    }
}
