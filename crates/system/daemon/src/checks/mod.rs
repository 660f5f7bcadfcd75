//! This host's checker (`docs/internals/checks.md`): runs the checks when they are due, and sends the report to all nodes.

mod calls;
mod changed_files;
mod child;
mod directories;
mod disks;
pub(crate) mod fence_devices;
mod notifications;
mod record;
pub(crate) mod strays;
mod tested_starts;
mod validation;
mod vitals;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use api::{HostChecks, HostIssue, Impact, IssueKind, ResourceChecks};
use cluster::checks::{Action, CheckReply, CheckRequest, Cleanup, Due, Order, Report, Stamp};
use cluster::{CibQuery, Client, Reply, Request};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use crate::agent_runs::evidence;
use crate::alerts::Alerts;
use crate::api::Context;
use crate::units::Units;
use child::Child;
use disks::Disks;
use record::Past;
pub(crate) use record::Record;
pub(crate) use validation::TIMEOUT as VALIDATION_TIMEOUT;
use vitals::Vitals;

/// Between two rounds of passive checks.
const PERIOD: Duration = Duration::from_secs(300);

/// The first pause after a round that did not finish. It doubles up to [`PERIOD`].
const RETRY: Duration = Duration::from_secs(15);

/// How often the report is updated for what changes with time, such as a link or the end of a restart loop.
const TICK: Duration = Duration::from_secs(30);

/// After work that nobody has asked for, the checker rests so many times as long.
const REST: u32 = 10;

/// How long it waits for the node, or for the disk.
const PATIENCE: Duration = Duration::from_secs(30);

/// How long a test of changed files waits for the cluster to become idle. After that, it is left to a later round.
const UNTIL_IDLE: Duration = Duration::from_secs(2);

/// Agents that `systole verify` runs at a time.
const CALLS: usize = 4;

struct Checker {
    context: Context,
    record: Arc<Record>,
    units: Arc<Units>,
    vitals: Arc<Vitals>,
    disks: Arc<Disks>,
    child: Child,
    tests: changed_files::Tests,
    /// Until the cluster has one.
    own_key: String,
    /// The last round: its key, the resources and alerts as XML, and its result.
    key: String,
    configuration: String,
    output: checks::Output,
    checked_at: i64,
    next_round: Instant,
    retry: Duration,
    seen: Option<Stamp>,
    done: Vec<u64>,
    /// Those that the record has had.
    cleanups: Vec<Cleanup>,
    /// The results of the orders in `done`.
    validations: Vec<api::CheckTrial>,
    /// The last report, without what changes all the time.
    sent: Option<HostChecks>,
    stored: String,
}

/// Runs until the daemon ends. `follows_crash`: it has taken over from one that crashed.
pub(crate) async fn serve(context: Context, record: Arc<Record>, units: Arc<Units>, follows_crash: bool) {
    let state = context.paths.state.clone();
    let stored = on_disk(move || Past::read(&state)).await.unwrap_or_default();
    record.with(|past| past.inherit(stored));
    let stored = record.with(Past::text);
    if follows_crash {
        record.with(Past::note_restart);
    }
    let (news, mut dues) = watch::channel(None);
    tokio::spawn(follow(context.clone(), news));
    tokio::spawn(crate::client_links::serve(context.clone(), dues.clone()));
    tokio::spawn(send_evidence(context.clone(), record.clone()));
    tokio::spawn(tested_starts::watch(context.clone(), record.clone()));
    tokio::spawn(units.clone().serve(context.clone(), dues.clone()));
    let vitals = Vitals::start(&context);
    let disks = Disks::start();
    let mut checker = Checker {
        context,
        record: record.clone(),
        units: units.clone(),
        vitals: vitals.clone(),
        disks: disks.clone(),
        child: Child::default(),
        tests: changed_files::Tests::default(),
        own_key: format!("{:020}-{}", record::now(), crate::setup::uuid()),
        key: String::new(),
        configuration: String::new(),
        output: checks::Output::default(),
        checked_at: 0,
        next_round: Instant::now(),
        retry: RETRY,
        seen: None,
        done: Vec::new(),
        cleanups: Vec::new(),
        validations: Vec::new(),
        sent: None,
        stored,
    };
    loop {
        tokio::select! {
            changed = dues.changed() => if changed.is_err() { return },
            () = units.changed.notified() => {}
            () = vitals.changed.notified() => {}
            () = disks.changed.notified() => {}
            // a recovery goes first
            () = record.changed.notified() => drop(timeout(Duration::from_secs(2), ask(&checker.context, Request::WaitSettled)).await),
            () = sleep_until(checker.next_round.clamp(Instant::now() + Duration::from_secs(1), Instant::now() + TICK)) => {}
        }
        let Some(due) = dues.borrow_and_update().clone() else { continue };
        let began = Instant::now();
        checker.work(&due).await;
        // hundreds of remote nodes would all fetch each new configuration
        let least = Duration::from_secs(if checker.context.engine.is_some() { 0 } else { 5 });
        let has_order = |it: &Option<Due>| {
            it.as_ref().is_some_and(|it| {
                it.orders != due.orders
                    || it.key != due.key
                    || it.cleanups != due.cleanups
                    || it.stamp.joins != due.stamp.joins
            })
        };
        let mut orders = dues.clone();
        let _ = timeout((began.elapsed() * REST).clamp(least, TICK), orders.wait_for(has_order)).await;
    }
}

async fn ask(context: &Context, request: Request) -> Option<Reply> {
    context.ask(Client::of_cluster(), request, None).await.ok()
}

async fn on_disk<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Option<T> {
    tokio::task::spawn_blocking(|| crate::disk_thread::run(PATIENCE, work)).await.ok()?
}

/// At once, because the host may be fenced next.
async fn send_evidence(context: Context, record: Arc<Record>) {
    loop {
        record.has_evidence.notified().await;
        for text in record.take_evidence() {
            let text = evidence::published(&context.masker, &text).await;
            let _ = timeout(PATIENCE, ask(&context, Request::Checks(CheckRequest::Evidence(text)))).await;
        }
    }
}

/// Passes on the node's news. A remote host has none while it is not connected, or under another cluster manager.
async fn follow(context: Context, news: watch::Sender<Option<Due>>) {
    let mut seen = None;
    loop {
        match ask(&context, Request::Checks(CheckRequest::Await { seen })).await {
            Some(Reply::Checks(CheckReply::Due(due))) => {
                seen = Some(due.stamp);
                news.send_replace(Some(due));
            }
            _ => {
                seen = None;
                news.send_if_modified(|due| due.take().is_some());
                sleep(Duration::from_secs(2)).await;
            }
        }
    }
}

impl Checker {
    async fn work(&mut self, due: &Due) {
        let before = self.seen.replace(due.stamp);
        // orders from before this daemon's start are not carried out again
        let orders =
            Vec::from_iter(due.orders.iter().filter(|it| before.is_some() && !self.done.contains(&it.id)));
        // an administrator is waiting for a validation, which needs no round of checks
        let needs_round = orders.iter().any(|it| it.validations.is_empty());
        let key = due.key.clone().unwrap_or_else(|| self.own_key.clone());
        self.record.with(|past| due.copies.iter().for_each(|it| past.note_copy(it)));
        let cleanups = due.cleanups.iter().filter(|it| !self.cleanups.contains(it));
        self.record.with(|past| cleanups.for_each(|it| past.clean_up(it)));
        self.cleanups.clone_from(&due.cleanups);
        let mut is_due = self.record.with(|it| it.refutes(&self.output.resources))
            || key != self.key
            || needs_round
            || self.next_round <= Instant::now()
            || self.record.with(|it| it.has_new_failure());
        if !is_due && before.map(|it| it.configuration) != Some(due.stamp.configuration) {
            is_due = self.watched_sections().await != self.configuration;
        }
        self.key = key;
        if needs_round {
            self.units.update().await;
        }
        if is_due {
            self.round(due, false).await;
            if orders.iter().all(|it| it.action != Action::Agents) {
                self.test_changed_files(due).await;
            }
        }
        if needs_round {
            tokio::join!(self.vitals.update(), self.disks.update());
        }
        for order in orders {
            self.obey(due, order).await;
        }
        self.done = due.orders.iter().map(|it| it.id).collect();
        self.validations.retain(|it| self.done.contains(&it.id));
        self.send(due, is_due || before.map(|it| it.joins) != Some(due.stamp.joins)).await;
        self.store();
    }

    async fn query(&self, scope: Option<&str>) -> Option<String> {
        let query = CibQuery { scope: scope.map(str::to_owned), ..CibQuery::default() };
        match timeout(PATIENCE, ask(&self.context, Request::Query(query))).await {
            Ok(Some(Reply::Xml(text))) => Some(text),
            _ => None,
        }
    }

    /// Agents change other sections all the time. Rules that read those are evaluated in the next periodic round.
    async fn watched_sections(&self) -> String {
        let (resources, alerts) = (self.query(Some("resources")).await, self.query(Some("alerts")).await);
        cib::digest::md5(&(resources.unwrap_or_default() + &alerts.unwrap_or_default()))
    }

    async fn data_in_use(&self) -> BTreeMap<String, BTreeSet<PathBuf>> {
        let list = timeout(PATIENCE, ask(&self.context, Request::Checks(CheckRequest::List))).await;
        let Ok(Some(Reply::Checks(CheckReply::Reports(all)))) = list else { return BTreeMap::new() };
        let with_data = all.iter().filter(|it| it.text.contains(r#""kind":"data""#));
        checks::files::data_in_use(with_data.filter_map(|it| serde_json::from_str(&it.text).ok()))
    }

    async fn round(&mut self, due: &Due, with_calls: bool) {
        self.configuration = self.watched_sections().await;
        let cib = match with_calls {
            true => self.query(None).await,
            false => self.query(Some("configuration")).await.map(|it| format!("<cib>{it}</cib>")),
        };
        self.checked_at = record::now();
        let data = self.data_in_use().await;
        let input = |cib| checks::Input {
            node: due.node.to_string(),
            cib,
            now: self.checked_at,
            key: self.key.clone(),
            with_calls,
            data,
            ..Default::default()
        };
        let output = match cib.map(input) {
            Some(input) => self.child.run(&self.context.agents, input).await,
            None => Err("the configuration cannot be read".to_owned()),
        };
        let is_complete = output.as_ref().is_ok_and(|it| it.hanging.is_empty());
        self.next_round = Instant::now() + if is_complete { PERIOD } else { self.retry };
        self.retry = if is_complete { RETRY } else { (self.retry * 2).min(PERIOD) };
        output.iter().for_each(|it| self.vitals.set_resources(&it.resources));
        if output.as_ref().is_ok_and(|it| self.disks.set_resources(&it.resources)) {
            self.disks.update().await;
        }
        // a check that hangs is no repair
        self.record
            .with(|past| output.iter().filter(|_| is_complete).for_each(|it| past.compare(&it.resources)));
        self.output = output.unwrap_or_else(|reason| {
            let issue = HostIssue::new(
                IssueKind::Checks,
                "",
                Impact::Unknown,
                format!("the checks could not run ({reason})"),
                "run 'systole verify' again",
            );
            checks::Output { issues: vec![issue], ..Default::default() }
        });
    }

    async fn test_changed_files(&mut self, due: &Due) {
        let unread = |it: &&checks::Checked| self.record.with(|past| past.needs_test(&it.id));
        let ids = self.tests.due(self.output.resources.iter().filter(unread));
        if ids.is_empty() || self.context.engine.is_none() {
            return;
        }
        // a test must not get in the way of a start or stop
        if timeout(UNTIL_IDLE, ask(&self.context, Request::WaitSettled)).await.is_err() {
            self.next_round = self.next_round.min(Instant::now() + RETRY);
            return;
        }
        self.round(due, true).await;
        for checked in &mut self.output.resources {
            if let Some(call) = checked.call.take().filter(|_| ids.contains(&checked.id)) {
                self.tests.run(&self.context, checked, &call).await;
            }
        }
    }

    async fn obey(&mut self, due: &Due, order: &Order) {
        let is_meant = |id: &str| order.subjects.is_empty() || order.subjects.iter().any(|it| it == id);
        match order.action {
            Action::Passive => self.validations.extend(validation::run(&self.context, order).await),
            Action::Service => self.units.try_check(order).await,
            Action::Clear => self.record.with(|past| past.clear(is_meant)),
            Action::Agents => {
                self.round(due, true).await;
                let calls =
                    self.output.resources.iter().filter(|it| is_meant(&it.id)).flat_map(|it| &it.call);
                let programs = calls.flat_map(|it| it.programs.clone()).collect();
                let packages = checks::active::packages(programs).await;
                let mut running = tokio::task::JoinSet::new();
                for checked in self.output.resources.iter_mut() {
                    let Some(call) = checked.call.take().filter(|_| is_meant(&checked.id)) else { continue };
                    self.tests.note_verified(checked);
                    if running.len() >= CALLS {
                        running.join_next().await;
                    }
                    let own =
                        BTreeSet::from_iter(call.programs.iter().filter_map(|it| packages.get(it).cloned()));
                    let (context, record, checked) =
                        (self.context.clone(), self.record.clone(), checked.clone());
                    running.spawn(async move {
                        let mut issues = calls::verify(&context, &checked.id, &call).await;
                        issues.extend(calls::ask_service(&context, &checked.id, &call).await);
                        record.with(|past| {
                            // the cluster may have started it since the round
                            issues.retain(|it| !past.is_up(&checked.id) || *it != strays::issue(&checked.id));
                            past.note_verified(&checked, issues, Vec::from_iter(own));
                        });
                    });
                }
                self.vitals.fence_devices.check(is_meant).await;
                while running.join_next().await.is_some() {}
            }
            Action::Alerts if self.context.engine.is_some() => {
                let (cib, alerts) = (self.query(None).await.unwrap_or_default(), Alerts::new());
                for admitted in calls::test_alerts(&cib, &due.node, &order.subjects)
                    .into_iter()
                    .filter_map(|it| alerts.admit(it))
                {
                    admitted
                        .execute(
                            self.context.agents.clone(),
                            self.context.masker.clone(),
                            self.record.clone(),
                        )
                        .await;
                }
            }
            Action::Alerts => {}
        }
    }

    fn dead_links(&self) -> Vec<HostIssue> {
        let Some(engine) = &self.context.engine else { return Vec::new() };
        let peers = engine.peers();
        let issue = |(id, link): (cluster::NodeId, u8)| {
            let peer = &peers.iter().find(|it| it.id == id)?.name;
            let text = format!("Corosync's link {link} to {peer} is down");
            Some(HostIssue::new(
                IssueKind::Link,
                &format!("{link}:{peer}"),
                Impact::Risk,
                text,
                "repair that network; 'corosync-cfgtool -s' shows the links",
            ))
        };
        engine.dead_links().into_iter().filter_map(issue).collect()
    }

    /// Without `always`, only a report with news is sent.
    async fn send(&mut self, due: &Due, always: bool) {
        let (mut resources, mut digests) = (Vec::new(), Vec::new());
        let mut numbered = |items: &[(api::ComparedItem, Vec<String>)]| {
            Vec::from_iter(items.iter().map(|(item, own)| {
                // positions in `digests`, until the API replaces them
                let versions =
                    (digests.len()..).take(own.len()).filter_map(|it| u32::try_from(it).ok()).collect();
                digests.extend(own.iter().cloned());
                api::ComparedItem { versions, ..item.clone() }
            }))
        };
        for checked in &self.output.resources {
            let mut it = ResourceChecks {
                id: checked.id.clone(),
                definition: checked.definition.clone(),
                issues: checked.issues.clone(),
                items: numbered(&checked.items),
                files: numbered(&checked.files),
                ..Default::default()
            };
            if self.record.with(|past| past.needs_test(&it.id)) {
                it.issues.extend(self.tests.failures(&it.id).cloned());
            }
            self.record.with(|past| past.add_to(&mut it));
            resources.push(it);
        }
        strays::add_to(&mut resources, &self.output.resources, &self.record).await;
        self.disks.add_to(&mut resources);
        let mut issues = [self.output.issues.clone(), self.dead_links()].concat();
        let reported = BTreeSet::from_iter(issues.iter().map(|it| it.subject.clone()));
        let is_news = |it: &HostIssue| {
            !it.is(IssueKind::FailedAlert)
                || self.output.alerts.contains(&it.subject) && !reported.contains(&it.subject)
        };
        issues.extend(self.record.with(|past| past.host_issues()).into_iter().filter(is_news));
        let mut report = HostChecks {
            node: due.node.to_string(),
            at: self.checked_at,
            done: self.done.clone(),
            notes: self.output.notes.clone(),
            listeners: self.output.listeners.clone(),
            issues,
            resources,
            scripts: numbered(&self.output.scripts),
            ..HostChecks::default()
        };
        self.units.add_to(&mut report);
        self.vitals.add_to(&mut report);
        report.issues.extend(notifications::issues(&self.context.paths).await);
        report.trials.extend(self.validations.iter().cloned());
        let text = serde_json::to_string(&report).unwrap_or_default();
        report.resources.iter_mut().for_each(|it| it.monitors.clear());
        if always || self.sent.as_ref() != Some(&report) {
            let request =
                Request::Checks(CheckRequest::Report(Report { key: self.key.clone(), text, digests }));
            let reply = timeout(PATIENCE, ask(&self.context, request)).await;
            self.sent = matches!(reply, Ok(Some(Reply::Done))).then_some(report);
        }
    }

    /// Never waits for the disk.
    fn store(&mut self) {
        static WRITER: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());
        let text = self.record.with(Past::text);
        if let Some(turn) = WRITER.try_lock().ok().filter(|_| text != self.stored) {
            self.stored.clone_from(&text);
            let state = self.context.paths.state.clone();
            let _ = crate::disk_thread::spawn("record", move || {
                let _turn = turn;
                Past::write(&state, &text)
                    .unwrap_or_else(|error| tracing::debug!(%error, "cannot store the record of resources"));
            });
        }
    }
}
