//! What helps to understand a failure afterwards: what an agent was waiting for, its errors, or a unit's last log lines.

use std::sync::Arc;
use std::time::Duration;

use agents::process::{self, Environment, Spec, WAITS_PREFIX};
use agents::{Class, Control, Outcome, REASON_PREFIX, Run, Status};

use crate::checks::Record;
use crate::masking::Masker;

const LOG_LINES: usize = 8;
const MAX_LINE: usize = 300;
const LOG_TIMEOUT: Duration = Duration::from_secs(3);

const WITHHELD: &str = "(left out, because the secrets to mask could not be read)";

/// Hands it to the record, without delaying the result. It is masked when it is sent.
pub(super) fn collect(run: &Run, outcome: &Outcome, record: &Arc<Record>) {
    let subject = format!("{} of {}", run.action, run.resource);
    if let Some(waits) = outcome.stderr.lines().next().and_then(|it| it.strip_prefix(WAITS_PREFIX)) {
        record.add_evidence(format!("at the timeout of the {subject}, {waits}"));
    }
    let is_probe = matches!(&*run.action, "monitor" | "status") && run.interval.is_zero();
    let has_failed = !matches!(outcome.status, Status::Cancelled | Status::Unknown)
        && (outcome.status, outcome.exit_code) != (Status::Done, 0);
    let is_finding = matches!(&*run.action, "monitor" | "status") && (super::is_routine(outcome) || is_probe);
    let errors = last_errors(&outcome.stderr);
    if has_failed && !is_finding && !errors.is_empty() {
        record.add_evidence(format!("the agent's error output at the failed {subject}:\n{errors}"));
    }
    if has_failed && !is_probe && matches!(run.agent.class, Class::Systemd | Class::Service) {
        let (run, record) = (run.clone(), record.clone());
        tokio::spawn(async move {
            let log = last_lines(&run.agent.kind).await;
            if !log.is_empty() {
                record.add_evidence(format!(
                    "the last log lines of {} at the failed {subject}:\n{log}",
                    run.agent.kind
                ));
            }
        });
    }
}

/// Without the lines that the result or other evidence has.
fn last_errors(stderr: &str) -> String {
    let is_new = |line: &&str| {
        !line.trim().is_empty() && ![WAITS_PREFIX, REASON_PREFIX].iter().any(|it| line.starts_with(it))
    };
    let lines = Vec::from_iter(stderr.lines().filter(is_new));
    lines[lines.len().saturating_sub(LOG_LINES)..].join("\n")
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
    String::from_utf8_lossy(&output).trim_end().to_owned()
}

/// A text as it may be published. The first line is the daemon's own. The others are cut after the masking, which would not
/// recognize half a secret.
pub(crate) async fn published(masker: &Masker, text: &str) -> String {
    let text = match (masker.text_or_nothing(text).await, text.split_once('\n')) {
        (Some(masked), _) => masked,
        (None, Some((title, _))) => format!("{title}\n{WITHHELD}"),
        (None, None) => masker.text(text).await,
    };
    let mut lines = text.lines();
    let title = lines.next().map(str::to_owned);
    Vec::from_iter(title.into_iter().chain(lines.take(LOG_LINES).map(|it| super::cut(it, MAX_LINE))))
        .join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_secret_at_the_end_of_a_long_line_is_masked_before_the_cut() {
        let masker = Masker::of_configuration(Some("<nvpair name='passwd' value='S3CR-0123456789'/>"));
        let filler = ".".repeat(MAX_LINE - 8);
        let shown = published(&masker, &format!("title:\n{filler}S3CR-0123456789 and more")).await;
        assert_eq!(shown, format!("title:\n{filler}****** a"));
    }

    #[test]
    fn only_the_end_of_the_error_output_is_kept() {
        let stderr = format!("{}sh: Cannot fork\n\nocf-exit-reason:no\n", "noise\n".repeat(20));
        assert_eq!(last_errors(&stderr), "noise\n".repeat(LOG_LINES - 1) + "sh: Cannot fork");
    }

    #[tokio::test]
    async fn log_lines_are_not_published_without_a_mask() {
        assert_eq!(
            published(&Masker::of_configuration(None), "title:\nS3CR").await,
            format!("title:\n{WITHHELD}")
        );
    }
}
