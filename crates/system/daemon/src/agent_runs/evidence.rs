//! What helps to understand a failure afterwards: what an agent was waiting for, or a unit's last log lines.

use std::sync::Arc;
use std::time::Duration;

use agents::process::{self, Environment, Spec, WAITS_PREFIX};
use agents::{Agents, Class, Control, Outcome, Run, Status};
use cib::mask::Mask;
use cluster::{CibQuery, Client, Reply, Request};

use super::metadata::{mask_private, private_names};
use crate::api::Context;
use crate::checks::Record;

const LOG_LINES: usize = 8;
const MAX_LINE: usize = 300;
const LOG_TIMEOUT: Duration = Duration::from_secs(3);

/// How long the node may take to answer.
const NODE_TIMEOUT: Duration = Duration::from_secs(30);

const WITHHELD: &str = "(left out, because the secrets to mask could not be read)";

/// Hands it to the record, without delaying the result. Only the resource's own secrets are masked so far.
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
    String::from_utf8_lossy(&output).trim_end().to_owned()
}

/// The texts as they may be published: without any secret that the cluster has, since a service may print those of others.
pub(crate) async fn masked(context: &Context, texts: Vec<String>) -> Vec<String> {
    let mask = cluster_mask(context).await;
    texts.iter().map(|text| shortened(mask.as_ref(), text)).collect()
}

/// Lines are cut after the masking, which would not recognize half a secret. The first line is the daemon's own.
fn shortened(mask: Option<&Mask>, text: &str) -> String {
    let text = match (mask, text.split_once('\n')) {
        (Some(mask), _) => mask.text(text),
        (None, Some((title, _))) => format!("{title}\n{WITHHELD}"),
        (None, None) => text.to_owned(),
    };
    let mut lines = text.lines();
    let title = lines.next().map(str::to_owned);
    Vec::from_iter(title.into_iter().chain(lines.take(LOG_LINES).map(|it| super::cut(it, MAX_LINE))))
        .join("\n")
}

/// `None` if the node or the disk does not answer.
async fn cluster_mask(context: &Context) -> Option<Mask> {
    let ask = |request| context.ask(Client::of_cluster(), request, Some(NODE_TIMEOUT));
    let Ok(Reply::Xml(text)) = ask(Request::Query(CibQuery::default())).await else { return None };
    let Ok(Reply::Status(status)) = ask(Request::Status).await else { return None };
    let mut stashed = Vec::new();
    if text.contains(api::STASHED) {
        let directory = context.paths.secrets.clone();
        let read = || crate::disk_thread::run(LOG_TIMEOUT, move || agents::stashed_values(&directory));
        stashed = tokio::task::spawn_blocking(read).await.ok()??;
    }
    let document = tokio::task::spawn_blocking(move || xml::Document::parse(&text)).await.ok()?.ok()?;
    let devices = status.registered.iter().map(|it| format!("stonith:{}", it.agent));
    let agents = cib::mask::agents(&document).into_iter().chain(devices);
    let agents: Vec<agents::Agent> = agents.filter_map(|it| it.parse().ok()).collect();
    let mut mask = Mask::default();
    // if an agent is slow, the status still has the private names of every resource that has run
    mask.add_private(private_names(&context.agents, agents).await.0);
    stashed.iter().for_each(|(name, value)| mask.add_value(name, value));
    for (name, value) in status.registered.iter().flat_map(|it| &it.parameters) {
        mask.add_parameter(name, value);
    }
    let learn = move || {
        mask.learn(&document);
        mask
    };
    tokio::task::spawn_blocking(learn).await.ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_at_the_end_of_a_long_line_is_masked_before_the_cut() {
        let mut mask = Mask::default();
        mask.add_value("passwd", "S3CR-0123456789");
        let filler = ".".repeat(MAX_LINE - 8);
        let shown = shortened(Some(&mask), &format!("title:\n{filler}S3CR-0123456789 and more"));
        assert_eq!(shown, format!("title:\n{filler}****** a"));
    }

    #[test]
    fn log_lines_are_not_published_without_a_mask() {
        assert_eq!(shortened(None, "title:\nS3CR"), format!("title:\n{WITHHELD}"));
    }
}
