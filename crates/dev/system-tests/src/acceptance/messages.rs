//! The messages of `systole notify` for a row, as a mail server and a webhook on the cluster's network receive them.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::PathBuf;
use std::process::Child;
use std::time::Duration;

use grader::{Check, Grades, Kind, Service, Span, Truth};
use serde_json::Value;
use test_support::hosts::Containers;

use super::outcomes::SERVER;
use crate::cluster::{Cluster, HERE};
use crate::random_test::driver::Driver;
use crate::random_test::now;

/// For an outage, with the one that ends it.
const MOST: usize = 3;

/// The end of an incident is announced later if its cause has come back.
const PATIENCE: Duration = Duration::from_secs(240);

/// The end of an incident waits for up to ten quiet minutes. With a margin.
const LONGEST_CALM: Duration = Duration::from_secs(660);

/// A message may say that the service is down for so long after its return, in milliseconds.
const LAG: u64 = 15_000;

/// Another host delivers the message of a lost one after 15 s, and the third after 30 s. In milliseconds, with a margin.
const HANDOVER: u64 = 35_000;

/// A host reports a delivery to the others within 3 s. In milliseconds, with a margin.
const REPORT: u64 = 5_000;

/// A shorter gap in the client's answers can pass unnoticed, in milliseconds.
const NOTICEABLE: u64 = 12_000;

/// It has a record of each service that is watched.
const LEDGER: &str = "/var/lib/systole/host/notify-ledger-1.json";

pub struct Inbox {
    server: Child,
    shared: PathBuf,
}

/// One webhook call.
#[derive(Debug)]
struct Call {
    time: u64,
    author: String,
    event: String,
    nodes: Vec<String>,
    cause: String,
    text: String,
}

impl Inbox {
    /// Starts the servers, and adds them as receivers. It waits until `service` is watched.
    pub fn open(cluster: &Cluster, nodes: &[String], service: &str) -> io::Result<Inbox> {
        let lan = cluster.hosts_as::<Containers>()?.lan();
        let server = cluster
            .shell(
                HERE,
                &format!("exec ip netns exec {lan} \"$TESTS/agents/inbox\" 192.168.0.1 \"$SHARED\""),
            )?
            .spawn()?;
        let inbox = Inbox { server, shared: cluster.run(HERE, "pwd")?.trim().into() };
        nodes
            .iter()
            .try_for_each(|it| cluster.run(it, "install_agent sendmail /usr/sbin/sendmail").map(drop))?;
        cluster.run(&nodes[0], "systole notify add ops@example.com; systole notify add http://192.168.0.1:8025/hook; await systole notify test")?;
        // the watcher begins a few seconds after the first receiver is added, and cannot report what happened before that
        cluster.run(&nodes[0], &format!("await grep -q {service} {LEDGER}"))?;
        Ok(inbox)
    }

    fn lines(&self, name: &str, since: u64) -> Vec<Value> {
        let text = std::fs::read_to_string(self.shared.join(name)).unwrap_or_default();
        let all = text.lines().filter_map(|it| serde_json::from_str::<Value>(it).ok());
        all.filter(|it| {
            it["received"].as_u64() >= Some(since) && !it["text"].to_string().contains("Test message")
        })
        .collect()
    }

    fn calls(&self, since: u64, truth: &Truth) -> Vec<Call> {
        let text = |it: &Value| it.as_str().unwrap_or_default().to_owned();
        let call = |it: Value| Call {
            time: it["received"].as_u64().unwrap_or_default(),
            author: text(&it["node"]),
            event: text(&it["event"]),
            nodes: it["services"][0]["nodes"].as_array().into_iter().flatten().map(text).collect(),
            cause: text(&it["services"][0]["cause"]),
            text: text(&it["text"]),
        };
        // if a host is lost just after a delivery, another one repeats that message, which belongs to the previous row
        let is_unreported = |time: u64| {
            truth
                .faults
                .iter()
                .any(|it| it.kind.is_loss() && it.span.overlaps(Span::new(time, time + REPORT)))
        };
        let (earlier, mut later): (Vec<_>, Vec<_>) =
            self.lines("webhook", 0).into_iter().partition(|it| it["received"].as_u64() < Some(since));
        for old in earlier.iter().filter(|it| it["received"].as_u64().is_some_and(is_unreported)) {
            later.retain(|it| it["id"] != old["id"]);
        }
        later.into_iter().map(call).collect()
    }

    /// The texts of the webhook calls since this time, each on one line.
    pub fn texts(&self, since: u64, truth: &Truth) -> Vec<String> {
        self.calls(since, truth).iter().map(|it| it.text.replace('\n', " ")).collect()
    }

    /// What is wrong with the messages since a host has lost its power. Tasks, such as `service/sync`, are left out.
    pub fn fault_of_loss(&self, host: &str, since: u64) -> Option<String> {
        let (mut ids, mut entries) = (BTreeSet::new(), Vec::new());
        for call in self.lines("webhook", since) {
            let services = call["services"].as_array().into_iter().flatten();
            let own = Vec::from_iter(services.filter(|it| !it["service"].to_string().contains('/')).cloned());
            if !own.is_empty() {
                ids.insert(call["id"].to_string());
                entries.extend(own);
            }
        }
        let cause = |it: &Value| it["cause"].as_str().unwrap_or_default().to_owned();
        let is_true = |it: &Value| {
            let first = cause(it).split("; now: ").next().unwrap_or_default().to_owned();
            // a message about an earlier outage, which a job has caused, has the loss among its steps
            let follows = it["recovery"].to_string().contains(&format!("{host} was lost"));
            follows || first.starts_with(host) && ["lost", "rebooted"].iter().any(|it| first.contains(it))
        };
        let is_outage = |it: &Value| ["down", "moved", "restarted"].iter().any(|event| it["event"] == *event);
        let is_wrong = |it: &&Value| is_outage(it) && !is_true(it) && !cause(it).starts_with("not known yet");
        match entries.iter().find(is_wrong) {
            Some(it) => Some(format!("{host} has lost its power, but a message says: {it}")),
            None if !entries.iter().any(is_true) => Some(format!("no message says that {host} was lost")),
            None => (ids.len() > MOST).then(|| format!("the loss of {host} has sent {} messages", ids.len())),
        }
    }

    /// Waits until each incident since `since` has ended, and each message has come as mail too. Returns what is missing.
    pub fn await_end(&self, driver: &mut Driver<'_>, since: u64) -> io::Result<Option<String>> {
        let truth = driver.observer.truth().clone();
        let missing = || {
            let mut last_events = BTreeMap::new();
            for call in self.lines("webhook", since) {
                let services = call["services"].as_array().into_iter().flatten();
                last_events.extend(services.map(|it| (it["service"].to_string(), it["event"].clone())));
            }
            let open = last_events.iter().find(|(_, event)| *event != "resolved" && *event != "restarted");
            open.map(|(service, event)| format!("no message reports that {service} is no longer {event}"))
                .or_else(|| {
                    let (calls, mails) = (self.calls(since, &truth), self.lines("mail", since));
                    without_mail(&calls, &mails).map(|it| format!("no mail says: {}", it.text))
                })
        };
        driver.wait(LONGEST_CALM, |_| missing().is_none())?;
        Ok(missing())
    }

    /// Call it after the repair. It waits for the end of the row's incident.
    pub fn judge(&self, driver: &mut Driver<'_>, row: Span, grades: &mut Grades) -> io::Result<()> {
        let truth = driver.observer.truth().clone();
        let outage = outage(&truth, row);
        let is_complete = |_: &mut Driver<'_>| {
            let calls = self.calls(row.from, &truth);
            let has_ended =
                calls.last().map_or(outage.is_none(), |it| matches!(&*it.event, "resolved" | "restarted"));
            has_ended && without_mail(&calls, &self.lines("mail", row.from)).is_none()
        };
        let is_complete = driver.wait(PATIENCE, is_complete)?;
        // a restart has no second message, and the next row must not fall into its incident
        if self.calls(row.from, &truth).last().is_some_and(|it| it.event == "restarted") {
            driver.wait(Duration::from_secs(25), |_| false)?;
        }
        let (calls, mails) = (self.calls(row.from, &truth), self.lines("mail", row.from));
        calls.iter().for_each(|it| {
            println!("  message after {} s: {}", (it.time - row.from) / 1000, it.text.replace('\n', " "))
        });
        let truth = driver.observer.truth().clone();
        let mut faults = Vec::from_iter(
            calls
                .iter()
                .filter(|it| !is_true(it, &truth, Span::new(row.from, now())))
                .map(|it| format!("the message is false: {it:?}")),
        );
        faults.extend((!is_complete).then(|| {
            format!("{} mails and these calls do not report an outage and its end: {calls:?}", mails.len())
        }));
        faults.extend(
            wrong_cause(&calls, &truth, row).map(|it| format!("the true cause is not named: {it:?}")),
        );
        let count = calls.iter().filter(|it| it.time >= outage.unwrap_or(row.from)).count();
        faults.extend((count > MOST).then(|| format!("there were {count} messages")));
        faults.extend(without_mail(&calls, &mails).map(|it| format!("no mail says: {}", it.text)));
        grades.judge(Check::WrongOutcome, faults.into_iter().next().map(|it| format!("notifications: {it}")));
        Ok(())
    }
}

impl Drop for Inbox {
    fn drop(&mut self) {
        let _ = self.server.kill();
        let _ = self.server.wait();
    }
}

fn without_mail<'c>(calls: &'c [Call], mails: &[Value]) -> Option<&'c Call> {
    // only a webhook's text has its links broken
    let plain = |call: &Call| call.text.replace("[:]//", "://").replace("www[.]", "www.");
    calls
        .iter()
        .find(|call| !mails.iter().any(|it| it["text"].as_str().is_some_and(|it| it.contains(&plain(call)))))
}

/// A message about an outage that names none of the row's faults as its first cause. It may leave that to a later message.
fn wrong_cause<'c>(calls: &'c [Call], truth: &Truth, row: Span) -> Option<&'c Call> {
    let names_fault = |call: &Call| {
        let cause = call.cause.split("; now: ").next().unwrap_or_default();
        let mut faults = truth.faults.iter().filter(|it| it.span.overlaps(row));
        faults.any(|fault| {
            let names_node = fault.node.as_ref().is_none_or(|it| cause.contains(it));
            let has = |words: &[&str]| words.iter().any(|it| cause.contains(it));
            match fault.kind {
                Kind::PowerLoss => names_node && has(&["lost", "rebooted"]),
                // each side has lost the other
                Kind::Split => has(&["split", "lost"]),
                Kind::LostCarrier => names_node && has(&["carrier"]),
                Kind::LostGateway => has(&["gateway"]),
                Kind::LostQuorumDevice => has(&["quorum"]),
                Kind::FailedService | Kind::HungService => names_node && has(&["failed"]),
                _ => false,
            }
        })
    };
    let is_told_later = |index: usize| {
        calls[index].cause.starts_with("not known yet") && calls[index..].iter().any(names_fault)
    };
    let is_outage = |it: &Call| matches!(&*it.event, "down" | "moved" | "restarted");
    let wrong = (0..calls.len())
        .find(|it| is_outage(&calls[*it]) && !names_fault(&calls[*it]) && !is_told_later(*it));
    wrong.map(|it| &calls[it])
}

/// The beginning of the first outage: a stop of the server that is no package upgrade, or a long time without an answer.
fn outage(truth: &Truth, row: Span) -> Option<u64> {
    let service = truth.service(SERVER)?;
    let is_planned = truth.faults.iter().any(|it| it.kind == Kind::ServiceUpgrade && it.span.overlaps(row));
    let unserved = service.unserved.iter().copied().filter(|it| it.overlaps(row) && it.length() > NOTICEABLE);
    service.down(row).into_iter().chain(unserved).map(|it| it.from).min().filter(|_| !is_planned)
}

fn is_true(call: &Call, truth: &Truth, row: Span) -> bool {
    let Some(service) = truth.service(SERVER) else { return false };
    // another node delivers what a host has written just before it lost power
    let time = truth
        .faults_at(call.time)
        .find(|it| it.kind == Kind::PowerLoss && it.node.as_ref() == Some(&call.author))
        .filter(|it| call.time - it.span.from <= HANDOVER)
        .map_or(call.time, |it| it.span.from);
    let lately = Span::new(time.saturating_sub(LAG), time);
    let was_out = |period: Span| {
        !service.down(period).is_empty() || service.unserved.iter().any(|it| it.overlaps(period))
    };
    let ran =
        |node: &String| Service::serving(service).any(|it| it.host == *node && it.span.overlaps(lately));
    let runs_there = !call.nodes.is_empty() && call.nodes.iter().all(ran);
    let so_far = Span::new(row.from, time);
    call.text.contains(SERVER)
        && match &*call.event {
            "down" => was_out(lately),
            "moved" | "restarted" => runs_there && was_out(so_far),
            "unknown" => truth.faults.iter().any(|it| it.span.overlaps(lately)),
            "no-failover" => runs_there && truth.faults.iter().any(|it| it.span.overlaps(lately)),
            _ => runs_there,
        }
}
