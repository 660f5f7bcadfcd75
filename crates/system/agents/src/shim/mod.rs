//! Agents that change something run below a shim: a short-lived process of this program that owns the agent's pipes and its
//! timeout, and writes the result to a [`Record`]. So neither depends on the daemon (rule 4.38.8).
//!
//! The shim gets the record as its standard input. Its command line names no resource or agent, because agents search for those.

mod record;
mod serve;

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use platform::process::boot_time;

use crate::process::{self, Control, End, Ended, KILL_GRACE, Spec};
use record::Order;
pub use record::{Progress, Record, Stage};
pub use serve::serve;

/// The shim's only argument. A program that records operations must call [`serve`] if it is started with it.
pub const ARGUMENT: &str = "--shim";

/// How long a shim may live after its agent's timeout.
const GRACE: Duration = KILL_GRACE.saturating_mul(3);

/// The pause between two looks at a record.
const PAUSE: Duration = Duration::from_millis(20);

/// Runs a program below a shim, or directly if that cannot be started.
pub(crate) async fn execute(spec: &Spec, record: &Record, process_list: Option<PathBuf>) -> Ended {
    let deadline = boot_time().saturating_add(spec.timeout.as_millis().try_into().unwrap_or(u64::MAX));
    let left = || Duration::from_millis(deadline.saturating_sub(boot_time()));
    let order = Order {
        program: spec.program.clone().into(),
        arguments: spec.arguments.clone(),
        deadline,
        spare_group: spec.spare_group,
        process_list: process_list.map(Into::into),
    };
    if let Ok(file) = process::retry(left(), || std::future::ready(record.lock_with(&order))).await {
        // after an upgrade, the file in the program's place is another release
        let (program, timeout) = ("/proc/self/exe".into(), left() + GRACE);
        let shim =
            Spec { program, arguments: vec![ARGUMENT.into()], timeout, spare_group: true, ..spec.clone() };
        let ended = process::run(&shim, Some(Arc::new(file)), left(), Control::default()).await;
        let is_begun = !record.progress().is_ok_and(|it| it.stage == Stage::Ordered);
        if is_begun {
            return conclude(record, spec.spare_group, matches!(ended.end, End::TimedOut)).await;
        }
        tracing::warn!(end = ?ended.end, "the shim has not started its agent");
    }
    record.set_stage(Stage::Begun);
    // a successor gets no result, and has to end the agent before it recovers the resource
    let own = record.clone();
    let control = Control { started: Some(Box::new(move |pid| own.set_agent(pid))), ..Control::default() };
    process::run(&Spec { timeout: left(), ..spec.clone() }, None, left(), control).await
}

/// Waits for the shim of an earlier daemon. `deadline`: the agent's, in milliseconds since boot. `None` if it has begun nothing.
pub async fn wait(record: &Record, deadline: u64, spare_group: bool) -> Option<Ended> {
    let is_overdue = || Duration::from_millis(boot_time().saturating_sub(deadline)) > GRACE;
    let has_result = || record.progress().is_ok_and(|it| it.end.is_some());
    while record.is_locked() && !has_result() && !is_overdue() {
        tokio::time::sleep(PAUSE).await;
    }
    let is_locked = record.is_locked();
    if !is_locked && record.progress().is_ok_and(|it| it.stage == Stage::Ordered) {
        return None;
    }
    Some(conclude(record, spare_group, is_locked).await)
}

/// The result of a shim that has ended or is overdue. Without one, the agent is ended too.
async fn conclude(record: &Record, spare_group: bool, is_overdue: bool) -> Ended {
    let result: io::Result<_> = process::retry(GRACE, || std::future::ready(record.result())).await;
    if let Ok(Some(ended)) = result {
        return ended;
    }
    if let Some(agent) = record.progress().ok().and_then(|it| it.agent()) {
        process::kill(agent.pid, !spare_group);
        let _ = tokio::time::timeout(KILL_GRACE, process::end_of(agent)).await;
    }
    Ended::without_output(if is_overdue { End::TimedOut } else { End::Unknown }, Duration::ZERO)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_successor_ends_an_agent_that_runs_without_a_shim() {
        let directory = tempfile::tempdir().unwrap();
        let record = Record::create(directory.path().join("record"), &()).unwrap();
        let spec = crate::Agents::default().spec(
            "/bin/sleep".into(),
            vec!["20".into()],
            Duration::from_secs(30),
            false,
        );
        // this test program does not serve as a shim, so the agent is run directly
        let successor = async {
            let end = boot_time() + 10_000;
            while record.progress().unwrap().agent().is_none() && boot_time() < end {
                tokio::time::sleep(PAUSE).await;
            }
            wait(&record, u64::MAX, false).await
        };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let (own, inherited) =
            runtime.block_on(async { tokio::join!(execute(&spec, &record, None), successor) });
        assert!(
            matches!((&own.end, inherited.map(|it| it.end)), (End::Signalled(_), Some(End::Unknown))),
            "{own:?}"
        );
    }
}
