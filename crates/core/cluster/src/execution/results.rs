//! Turns what became of operations into messages, and says what each result proves.

use interlock::{Outcome, Role};

use crate::context::Context;
use crate::executor::Finished;
use crate::history::Entry;
use crate::message::ResultMessage;
use crate::output::BATCH_DELAY;
use crate::{AnyNode, ExecutionStatus, ExitCode, Op};

/// Has everybody told what became of operations on this host: at the end of this step, or a little later.
pub(super) fn tell_results(finished: Vec<Finished>, cx: &mut Context) {
    tell_results_of(&AnyNode::Cluster(cx.config().id), finished, cx);
}

/// The same for operations that this node carried out on this one or another.
pub(super) fn tell_results_of(node: &AnyNode, finished: Vec<Finished>, cx: &mut Context) {
    for Finished { order, entry, repeated, alarm } in finished {
        let urgent = order.awaited || repeated || entry.status != ExecutionStatus::Done || entry.is_failure();
        let until = if urgent { 0 } else { cx.now.monotonic + BATCH_DELAY };
        let result = ResultMessage {
            node: node.clone(),
            executor: cx.config().id,
            recorded: order.operation.is_recorded()
                && entry.status != ExecutionStatus::Refused
                && !(order.is_for_proof && is_error(&entry))
                && !cx.history().is_confirmed_by(node, &order.resource, &entry),
            on_fail: order.meta("on_fail").map(str::to_owned),
            resource: order.resource.clone(),
            agent: order.agent.clone(),
            container: order.container.clone(),
            shutdown_lock: order.shutdown_lock,
            entry,
            repeated,
            alarm,
            ended_ms: Some(cx.now.epoch_ms),
        };
        cx.output.add_result(result, until);
    }
}

/// `None` if it is of no interest to the gate.
pub fn outcome(entry: &Entry) -> Option<Outcome> {
    let is_monitor = entry.operation == Op::Monitor;
    Some(match (entry.status, entry.exit_code.plain()) {
        _ if entry.interval > 0 && !entry.is_failure() => return None,
        // the DC has stopped waiting; the executor's own result may still come
        (ExecutionStatus::TimedOut, _) if entry.call_id < 0 => return None,
        (ExecutionStatus::Refused, code) if code != ExitCode::PENDING => Outcome::NotRun,
        _ if entry.cannot_run() => Outcome::NotInstalled,
        (ExecutionStatus::Done, ExitCode::OK) if is_monitor => Outcome::Found(Role::Active),
        (ExecutionStatus::Done, ExitCode::PROMOTED | ExitCode::FAILED_PROMOTED) if is_monitor => {
            Outcome::Found(Role::Promoted)
        }
        (ExecutionStatus::Done, ExitCode::NOT_RUNNING) if is_monitor => Outcome::Succeeded,
        (ExecutionStatus::Done, ExitCode::OK) => Outcome::Succeeded,
        (ExecutionStatus::Done, _) => Outcome::Failed,
        _ => Outcome::NoAnswer,
    })
}

/// Whether the result says neither that the resource runs nor that it does not.
fn is_error(entry: &Entry) -> bool {
    !matches!(outcome(entry), Some(Outcome::Succeeded | Outcome::Found(_)))
}
