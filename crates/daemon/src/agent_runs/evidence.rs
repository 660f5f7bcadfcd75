//! What helps to understand a failure afterwards: what an agent was waiting for, or a unit's last log lines.

use std::sync::Arc;
use std::time::Duration;

use agents::process::{self, Environment, Spec, WAITS_PREFIX};
use agents::{Agents, Class, Control, Outcome, Run, Status};

use super::metadata::mask_private;
use crate::checks::Record;

const LOG_LINES: usize = 8;
const MAX_LINE: usize = 300;
const LOG_TIMEOUT: Duration = Duration::from_secs(3);

/// Hands it to the record, without delaying the result. `outcome` is masked already.
pub(super) fn collect(agents: &Arc<Agents>, run: &Run, outcome: &Outcome, record: &Arc<Record>) {
    let subject = format!("{} of {}", run.action, run.resource);
    if let Some(waits) = outcome.stderr.lines().next().and_then(|it| it.strip_prefix(WAITS_PREFIX)) {
        record.add_evidence(format!("at the timeout of the {subject}, {waits}"));
    }
    let is_probe = matches!(&*run.action, "monitor" | "status") && run.interval.is_zero();
    let has_failed = !matches!(outcome.status, Status::Cancelled | Status::Unknown)
        && (outcome.status, outcome.exit_code) != (Status::Done, 0);
    if has_failed && !is_probe && matches!(run.agent.class, Class::Systemd | Class::Service) {
        let (agents, run, record) = (agents.clone(), run.clone(), record.clone());
        tokio::spawn(async move {
            let log = Outcome { stderr: last_lines(&run.agent.kind).await, ..Outcome::unknown() };
            let log = mask_private(&agents, &run.agent, &run.resource, &run.parameters, log).await.stderr;
            if !log.is_empty() {
                record.add_evidence(format!(
                    "the last log lines of {} at the failed {subject}:\n{log}",
                    run.agent.kind
                ));
            }
        });
    }
}

async fn last_lines(unit: &str) -> String {
    let arguments = [
        "--quiet",
        "--no-pager",
        "--boot",
        "--output=cat",
        &format!("--lines={LOG_LINES}"),
        &format!("--unit={unit}"),
    ];
    let spec = Spec {
        program: "/bin/journalctl".into(),
        arguments: arguments.map(Into::into).into(),
        environment: Environment::default(),
        input: None,
        timeout: LOG_TIMEOUT,
        spare_group: false,
        identity: None,
    };
    let output = process::execute(&spec, Control::default()).await.stdout;
    let text = cib::mask::Mask::default().text(&String::from_utf8_lossy(&output));
    Vec::from_iter(text.lines().take(LOG_LINES).map(|it| super::cut(it, MAX_LINE))).join("\n")
}
