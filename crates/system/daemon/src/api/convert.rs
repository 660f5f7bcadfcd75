//! Between the interface's words and the node's.

use api::Problem;
use cluster::{
    AttributeAction, AttributeUpdate, Edit, FenceRequest, FenceState, NodeStatus, Phase, Refusal,
    RegisteredDevice, RegistryChange, Request,
};

pub(super) fn refusal(refusal: Refusal) -> Problem {
    let mut lines = refusal.message.lines();
    let mut problem = refusal.code.to_api(lines.next().unwrap_or_default());
    problem.details = lines.map(str::to_owned).collect();
    problem
}

/// A version's text, `admin_epoch.epoch.num_updates`.
pub(super) fn version(text: &str) -> api::Version {
    let mut parts = text.split('.').map(|part| part.parse().unwrap_or(0));
    let mut next = || parts.next().unwrap_or(0);
    api::Version { admin_epoch: next(), epoch: next(), num_updates: next() }
}

pub(super) fn cib_change(change: api::CibChange) -> Result<cluster::CibChange, Problem> {
    let dry_run = change.dry_run;
    let missing = || Problem::new("invalid", 64, "this operation needs XML, and none was sent");
    Ok(cluster::CibChange { operation: Edit::of(change).ok_or_else(missing)?, dry_run })
}

/// What a change of an attribute means for the node. Refused if the CIB could not hold it as it is.
pub(super) fn attribute(change: api::AttributeChange) -> Result<AttributeUpdate, Problem> {
    let node = change.node.as_ref().filter(|_| change.allow_unknown_node);
    for text in [Some(&change.name), change.value.as_ref(), change.set.as_ref(), node].into_iter().flatten() {
        if let Some(character) = text.chars().find(|character| !xml::is_xml_char(*character)) {
            let character = character.escape_default();
            let text = format!(
                "the attribute contains the control character {character}, which is not allowed in the CIB"
            );
            return Err(Problem::new("invalid", 65, text));
        }
    }
    let action = match change.value {
        _ if change.refresh => AttributeAction::Refresh,
        _ if change.only_dampening => AttributeAction::Dampening,
        Some(value) => AttributeAction::Set(value),
        None => AttributeAction::Delete,
    };
    Ok(AttributeUpdate {
        name: change.name,
        pattern: change.pattern,
        action,
        node: change.node,
        dampening: change.dampening_ms,
        private: change.private,
        set_id: change.set,
        utilization: change.utilization,
        allow_unknown_node: change.allow_unknown_node,
    })
}

/// What a verb means for the node. `local` is this node's name, `program` what asks.
pub(super) fn operation(operation: api::Operation, local: &str, program: &str) -> Request {
    let here = |node: Option<String>| node.unwrap_or_else(|| local.to_owned());
    match operation {
        api::Operation::Cleanup { resource, node, action, interval_ms } => {
            Request::Cleanup { resource, node, operation: action, interval: interval_ms, only_failed: true }
        }
        api::Operation::Refresh { resource, node } => {
            Request::Cleanup { resource, node, operation: None, interval: None, only_failed: false }
        }
        api::Operation::Fail { resource, node } => Request::FailResource { resource, node },
        api::Operation::Standby { node, on, until_restart } => {
            Request::Standby { node: here(node), on, until_restart }
        }
        api::Operation::Maintenance { node, on } => Request::Maintenance { node, on },
        api::Operation::Fence { node, action, timeout_ms, delay_ms, tolerance_s, client: asked_by } => {
            Request::Fence(FenceRequest {
                target: node.into(),
                action: action.into(),
                timeout: timeout_ms.unwrap_or(cluster::fencing::REQUEST_TIMEOUT),
                delay: delay_ms,
                tolerance: tolerance_s,
                client: if asked_by.is_empty() { program.to_owned() } else { asked_by },
            })
        }
        api::Operation::ConfirmFenced { node } => Request::ConfirmFenced { target: node },
        api::Operation::ForgetFencing { node } => Request::ForgetFencing { target: node },
        api::Operation::RegisterFenceDevice(api::FenceDevice { device: id, agent, parameters }) => {
            Request::Register(RegistryChange::Device(RegisteredDevice { id, agent, parameters }))
        }
        api::Operation::DeregisterFenceDevice { device } => {
            Request::Register(RegistryChange::NoDevice { id: device })
        }
        api::Operation::RegisterFenceLevel { target, level, devices } => {
            Request::Register(RegistryChange::Level { target, index: level, devices })
        }
        api::Operation::DeregisterFenceLevel { target, level } => {
            Request::Register(RegistryChange::NoLevel { target, index: level })
        }
        api::Operation::Ticket { ticket, granted, standby } => Request::Ticket { ticket, granted, standby },
        api::Operation::RemoveNode { node } => Request::RemoveNode { name: node },
        api::Operation::WaitSettled => Request::WaitSettled,
        api::Operation::Shutdown { now } => Request::Shutdown { now },
    }
}

/// What the daemon itself adds to a node's status.
#[derive(Default)]
pub(super) struct Frame {
    pub uptime_ms: u64,
    pub last_event: u64,
    pub plans: api::PlanTimes,
    pub problems: Vec<String>,
    pub stale: Option<api::StaleView>,
    pub quorum: Option<messaging::QuorumDetails>,
    pub has_device_vote: Option<bool>,
    /// The cluster's name.
    pub cluster: Option<String>,
}

pub(super) fn status(status: NodeStatus, frame: Frame) -> api::Status {
    let state = match status.phase {
        Phase::Starting => "starting",
        Phase::Joining => "joining",
        Phase::Joined if status.dc.as_deref() == Some(&status.name) => "dc",
        Phase::Joined => "member",
        Phase::ShuttingDown => "leaving",
        Phase::Ended => "offline",
    };
    api::Status {
        checks: None,
        node: status.name,
        node_id: status.id.0,
        software: env!("CARGO_PKG_VERSION").to_owned(),
        feature_set: status.feature_set,
        pid: std::process::id(),
        uptime_ms: frame.uptime_ms,
        cluster: frame.cluster,
        state: state.to_owned(),
        dc: status.dc,
        quorate: status.view.quorate,
        quorum: frame.quorum.map(|it| quorum(it, frame.has_device_vote)),
        stale: frame.stale,
        members: status.peers.into_iter().map(member).collect(),
        version: version(&status.cib_version),
        transition: status.transition.map(transition),
        operations: status.running.into_iter().map(running).collect(),
        recurring: status.recurring,
        settled: status.settled,
        fencing: status.fencing.into_iter().map(fencing).collect(),
        registered: status.registered.into_iter().map(registered).collect(),
        failover: status.failover.map(super::failover::failover),
        last_event: frame.last_event,
        plans: frame.plans,
        problems: frame.problems.into_iter().chain(status.problems).collect(),
        unprobed: status.unprobed.into_iter().fold(Default::default(), |mut all, (node, resource)| {
            all.entry(node.to_string()).or_default().push(resource);
            all
        }),
        problem_subjects: status.problem_subjects.into_iter().map(problem_subject).collect(),
        refusals: status.refusals.iter().map(|it| interlock_refusal(it, &status.waits)).collect(),
        waiting: status.waits.iter().map(wait).collect(),
        fencing_loops: status.fencing_loops.iter().map(fencing_loop).collect(),
        pending: status.pending.into_iter().map(pending_action).collect(),
    }
}

fn pending_action(it: cluster::PendingOperation) -> api::PendingAction {
    let readers = match it.readers {
        cluster::Scope::Resources(names) => Vec::from_iter(names),
        cluster::Scope::All => vec!["*".to_owned()],
    };
    api::PendingAction { resource: it.resource, node: it.node, action: it.action, readers }
}

fn wait(it: &cluster::Wait) -> api::Wait {
    let resources =
        std::collections::BTreeSet::from_iter(it.blocked.iter().map(|(_, resource)| resource.clone()));
    api::Wait {
        kind: it.kind.name(),
        nodes: it.nodes.iter().map(ToString::to_string).collect(),
        text: it.text.clone(),
        resources: Vec::from_iter(resources),
        needs_administrator: it.kind.needs_administrator(),
        since: it.since,
        deadline: it.deadline,
        remedies: it
            .remedies
            .iter()
            .map(|it| api::Remedy { text: it.to_string(), command: it.command() })
            .collect(),
    }
}

fn problem_subject(it: cluster::ProblemSubject) -> api::ProblemSubject {
    let cluster::ProblemSubject { text, node, resources, second_copies } = it;
    api::ProblemSubject { text, node, resources, second_copies }
}

fn interlock_refusal(report: &cluster::Unproven, waits: &[cluster::Wait]) -> api::InterlockRefusal {
    let hosts = report.missing.iter().map(|(host, _)| host.to_string()).collect();
    api::InterlockRefusal { resource: report.resource.clone(), hosts, text: report.with_advice(waits) }
}

fn fencing_loop(it: &cluster::fencing::loops::FencingLoop) -> api::FencingLoop {
    api::FencingLoop {
        node: it.node.to_string(),
        times: it.times,
        cause: it.cause.to_string(),
        kept_out: it.kept_out,
    }
}

fn registered(device: RegisteredDevice) -> api::FenceDevice {
    let RegisteredDevice { id, agent, parameters } = device;
    api::FenceDevice { device: id, agent, parameters }
}

fn quorum(details: messaging::QuorumDetails, device_votes: Option<bool>) -> api::Quorum {
    let device = details.device.as_ref().map(|device| {
        let state = match (device.alive, device.casts_vote) {
            (true, true) => "alive, votes for this partition",
            (true, false) => "alive, does not vote for this partition",
            (false, _) => "does not answer",
        };
        let votes = if device.votes == 1 { "vote" } else { "votes" };
        format!("quorum device {} with {} {votes}: {state}", device.name, device.votes)
    });
    api::Quorum {
        expected_votes: details.expected_votes,
        total_votes: details.total_votes,
        needed_votes: details.needed_votes,
        modes: details.modes().into_iter().map(str::to_owned).collect(),
        device,
        device_votes,
    }
}

fn member(peer: cluster::PeerStatus) -> api::Member {
    api::Member {
        id: peer.id.0,
        name: peer.name,
        member: peer.member,
        online: peer.online,
        joined: peer.joined,
        incarnation: peer.incarnation,
        feature_set: peer.feature_set,
        problem: peer.problem,
    }
}

fn transition(transition: cluster::TransitionStatus) -> api::Transition {
    api::Transition {
        number: transition.id,
        total: u32::try_from(transition.actions).unwrap_or(u32::MAX),
        done: u32::try_from(transition.done).unwrap_or(u32::MAX),
        waiting_for: transition.in_flight,
        aborted: transition.aborted,
    }
}

fn running(operation: cluster::RunningOperation) -> api::RunningOperation {
    api::RunningOperation {
        resource: operation.resource,
        operation: operation.action,
        interval_ms: operation.interval,
        running_ms: operation.since,
    }
}

pub(super) fn fencing(record: cluster::FenceRecord) -> api::Fencing {
    let is_survived = record.left_running();
    let state = match record.state {
        FenceState::Querying | FenceState::Executing | FenceState::Duplicate => "pending",
        FenceState::Done => "done",
        FenceState::Failed => "failed",
    };
    let phase = match record.state {
        FenceState::Querying => "querying",
        FenceState::Executing => "executing",
        FenceState::Duplicate => "duplicate",
        FenceState::Done | FenceState::Failed => "",
    };
    api::Fencing {
        at: record.seconds(),
        at_ms: record.at,
        id: record.id,
        target: record.target.to_string(),
        action: record.action.to_string(),
        client: record.client,
        origin: record.origin,
        executor: record.executor,
        devices: record.devices,
        state: state.to_owned(),
        phase: phase.to_owned(),
        merged: record.merged_into.is_some(),
        survived: is_survived,
        target_was_online: record.target_was_online,
        devices_changed: record.devices_changed,
        cause: record.cause.as_ref().map(ToString::to_string),
        status: record.status,
        reason: record.reason,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_in_text() {
        assert_eq!(version("1.22.333"), api::Version { admin_epoch: 1, epoch: 22, num_updates: 333 });
        assert_eq!(version("x"), api::Version::default());
    }

    #[test]
    fn a_change_without_its_xml_is_refused() {
        let change = api::CibChange::new(api::CibOperation::Create);
        assert!(cib_change(change).is_err());
        let mut delete = api::CibChange::new(api::CibOperation::Delete);
        delete.xpath = Some("//a".into());
        let operation = cib_change(delete).unwrap().operation;
        assert_eq!(operation, Edit::DeleteXpath { xpath: "//a".into(), all: false });
    }

    #[test]
    fn what_xml_cannot_hold_is_refused() {
        let with = |value: &str| {
            attribute(api::AttributeChange {
                name: "a".into(),
                value: Some(value.into()),
                ..Default::default()
            })
        };
        assert!(with("two\nlines\t").is_ok());
        let problem = with("\u{1b}[31mred").unwrap_err();
        assert!(problem.exit_code == 65 && problem.message.contains("\\u{1b}"), "{problem}");
    }

    #[test]
    fn long_refusals_have_details() {
        let problem = refusal(Refusal {
            code: cluster::RefusalCode::Schema,
            message: "does not validate\nline 3: x\nline 4: y".into(),
        });
        assert_eq!((problem.code.as_str(), problem.details.len()), ("schema", 2));
    }
}
