//! The table of services and nodes, from the reports of the hosts (`docs/operate/health.md`).

use std::collections::{BTreeMap, BTreeSet};

use api::{HostIssue, Impact, IssueKind, ResourceChecks};
use scheduler::model::{Id, NodeId};
use serde::Serialize;

use super::effects::{Effects, OnDrain, OnReadiness};
use super::service::serves_on;
use super::subjects::{self, Subjects};
use super::{differences, disks, files};
use crate::why::run::Run;

/// What the events of its host say after the resource's name, when its recovery begins and ends to wait for a package upgrade.
pub const STOPPED_FOR_UPGRADE: &str = "is stopped for a package upgrade";
pub const RUNS_AFTER_UPGRADE: &str = "runs again after a package upgrade";

/// What `systole verify`, the console and the metrics show.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Table {
    pub nodes: Vec<Host>,
    /// In the order of [`subjects::list`].
    pub services: Vec<Row>,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Host {
    pub name: String,
    /// Epoch seconds.
    pub checked: Option<i64>,
    /// About the host as a whole.
    pub issues: Vec<HostIssue>,
    /// Information that is not a problem.
    pub notes: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Row {
    pub id: String,
    pub fence_device: bool,
    /// Only for the nodes where it is allowed or active.
    pub nodes: BTreeMap<String, Cell>,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Cell {
    pub state: CellState,
    pub issues: Vec<HostIssue>,
    /// Those that `accepted-findings` lists. They do not count.
    pub accepted: Vec<HostIssue>,
    /// Epoch seconds.
    pub last_ran: Option<i64>,
    pub verified: Option<i64>,
    /// The service has never run there under the cluster, or not with its present files, so passing checks prove little. It does not affect the state.
    pub untried: bool,
    /// It is untried because its files have changed.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub files_changed: bool,
    /// As in [`ResourceChecks`], also on the active node.
    #[serde(skip)]
    pub(super) config_changed: Option<bool>,
    /// Information that is not a problem, such as another package version.
    pub notes: Vec<String>,
    /// For `doctor`. Its text is among the notes.
    #[serde(skip)]
    pub stop_risk: Option<HostIssue>,
    /// The same for the units of a package that it pulls in.
    #[serde(skip)]
    pub helpers: Vec<HostIssue>,
    /// The issues that only the search for files has found.
    #[serde(skip)]
    searched: Vec<HostIssue>,
}

impl Cell {
    /// The issues that can speak against a drain or roll.
    pub fn decisive(&self) -> impl Iterator<Item = &HostIssue> {
        self.issues.iter().filter(|it| !self.searched.contains(it) && Effects::of(it).drain != OnDrain::Warns)
    }

    /// The host's report is missing or out of date.
    pub fn is_unchecked(&self) -> bool {
        self.issues.iter().any(|it| it.is(IssueKind::Unchecked))
    }

    /// The data directories on a local disk that were not accepted.
    pub fn local_data(&self) -> impl Iterator<Item = &HostIssue> {
        self.issues.iter().filter(|it| it.is(IssueKind::LocalData))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum CellState {
    /// It runs there, and the checks pass.
    Active,
    Ready,
    Unknown,
    Warning,
    Failed,
    Offline,
}

impl CellState {
    pub fn name(self) -> &'static str {
        match self {
            CellState::Active => "active",
            CellState::Ready => "ready",
            CellState::Unknown => "unknown",
            CellState::Warning => "warning",
            CellState::Failed => "failed",
            CellState::Offline => "offline",
        }
    }
}

/// The issue for something that a host lacks.
pub fn missing(kind: &str, subject: &str, impact: Impact) -> HostIssue {
    let (text, fix) = match kind {
        "agent" => (format!("the agent {subject} is not installed"), "install it"),
        "program" => (format!("the program {subject} is missing"), "install its package"),
        "user" | "group" => {
            (format!("the {kind} {subject} does not exist"), "create it, or install the package that does")
        }
        "interface" => (
            format!("the interface {subject} does not exist"),
            "create it, or correct the resource's parameter",
        ),
        "network" => (
            format!("no interface is in the network of {subject}"),
            "give the host an address in that network",
        ),
        "device" => (format!("the device or source {subject} is missing"), "attach or create it"),
        "directory" => (format!("the directory {subject} is missing"), "create or restore it"),
        "readable" => (
            format!("the service's user cannot read {subject}"),
            "give it and its directories the owner and mode that they have on the active node, and the user the same groups",
        ),
        "writable" => (
            format!("{subject} is missing, or the service's user cannot write to it"),
            "restore it, with the owner and mode that it has on the active node",
        ),
        _ if subject.starts_with("/usr/lib") && subject.ends_with(".so") => {
            (format!("the file {subject} is missing"), "install the package that has it on the active node")
        }
        _ => (format!("the file {subject} is missing"), "copy it from the active node"),
    };
    HostIssue::of_item(kind, subject, impact, text, fix)
}

/// The issue for a unit's data directory on a local disk.
pub fn local_data(unit: &str, directory: &str) -> HostIssue {
    let text = format!("{unit} keeps data in {directory} on a local disk, which will not move with it");
    let fix = format!(
        "move it to a blank disk with 'systole disk add {} --data {} --device DISK' on the active node (docs/guides/disk.md)",
        api::shell_word(unit.trim_end_matches(".service")),
        api::shell_word(directory)
    );
    HostIssue::new(IssueKind::LocalData, directory, Impact::Risk, text, fix)
}

/// The issue for a user whose numbers differ from those on the active node.
pub(super) fn other_owner(user: &str, active_node: &str) -> HostIssue {
    let text = format!("the user {user} has another uid or gid than on {active_node}");
    let fix = format!(
        "compare 'id {}' with {active_node}. Give the user those numbers with usermod and groupmod, and then correct the \
         owner of its local files",
        api::shell_word(user)
    );
    HostIssue::new(IssueKind::UserIds, user, Impact::Doubt, text, fix)
}

/// The issue for a unit that a service starts, and that is not a resource. Both names lack `.service`.
pub fn pulled_in(unit: &str, other: &str) -> HostIssue {
    let text = format!(
        "{unit} pulls in {other}, which the cluster does not manage, so it can be active on several hosts"
    );
    let fix =
        format!("include it with 'systole service add {} {}'", api::shell_word(unit), api::shell_word(other));
    HostIssue::new(IssueKind::PulledIn, other, Impact::Risk, text, fix)
}

/// An issue whose effect only its kind decides. It has the lowest impact, so that it blocks nothing in an older release.
pub fn note(kind: IssueKind, subject: &str, text: String, fix: &str) -> HostIssue {
    HostIssue::new(kind, subject, Impact::Elsewhere, text, fix)
}

fn unchecked(reason: &str) -> HostIssue {
    HostIssue::new(IssueKind::Unchecked, "", Impact::Unknown, reason, "run 'systole verify'")
}

impl Table {
    /// Without the rest of the health assessment.
    pub(crate) fn assess(cib: &cib::Cib, now: cib::iso8601::Clock, checks: &api::Checks) -> Table {
        let facts = crate::why::Facts::default();
        let mut run = Run::new(cib, now, &facts);
        let subjects = Subjects::of(&run.model);
        Table::of(&mut run, &subjects, checks)
    }

    pub(super) fn of(run: &mut Run<'_>, subjects: &Subjects, checks: &api::Checks) -> Table {
        let definitions =
            Vec::from_iter(subjects.all.iter().map(|it| subjects::definition(&mut run.model, it.checked)));
        let model = &run.model;
        let host = |node: NodeId| {
            checks.hosts.iter().find(|it| it.node.eq_ignore_ascii_case(&model.nodes[node].name))
        };
        let mut reports: BTreeMap<NodeId, BTreeMap<&str, &ResourceChecks>> = BTreeMap::new();
        for (node, report) in
            model.nodes.iter().filter(|(_, it)| it.online).filter_map(|(id, _)| Some((id, host(id)?)))
        {
            reports.insert(node, report.resources.iter().map(|it| (&*it.id, it)).collect());
        }
        let renamed = super::client_links::Renamed::of(model);
        let sources = disks::sources(model, subjects);
        let (mut services, mut used) = (Vec::new(), BTreeSet::new());
        for (index, subject) in subjects.all.iter().enumerate() {
            let report = |node: NodeId| match reports.get(&node).map(|it| it.get(&*subject.id)) {
                Some(Some(it)) if it.definition == definitions[index] => Ok(*it),
                Some(_) => Err(unchecked("its checks are pending")),
                None => Err(unchecked(checks.unavailable.as_deref().unwrap_or(
                    match model.nodes[node].is_pacemaker_remote() {
                        true => "it has sent no report, which needs systole-remote of the cluster's release",
                        false => "it has sent no report",
                    },
                ))),
            };
            let serving =
                BTreeSet::from_iter(subject.instances.iter().filter_map(|it| place(run, *it, true)));
            let active =
                BTreeSet::from_iter(subject.instances.iter().filter_map(|it| place(run, *it, false)));
            let reference =
                serving.first().and_then(|node| Some((&*model.nodes[*node].name, report(*node).ok()?)));
            // a sync of the service covers the units that were added with it
            let owner = model.resources[subject.instances[0]].meta.get(change::unit_settings::PART_OF);
            let owner = owner.map_or(&*subject.id, |it| &**it);
            let is_reported_by_all = |issue: &HostIssue| {
                let hosts = subjects.hosts(index);
                let mut all = hosts.iter().filter_map(|node| report(*node).ok());
                all.all(|it| it.issues.iter().any(|it| it.kind == issue.kind && it.subject == issue.subject))
            };
            let database = super::database::Database::of_instances(run, &subject.instances);
            let cell = |node: NodeId| {
                let own = report(node);
                let mut issues = own.as_ref().map_or_else(|it| vec![it.clone()], |it| it.issues.clone());
                for it in issues.iter_mut().filter(|it| Effects::of(it).readiness == OnReadiness::Incomplete)
                {
                    it.impact = it.impact.max(Impact::Unknown);
                }
                issues.extend(super::client_links::issue(
                    &renamed,
                    &model.nodes[node],
                    &subject.id,
                    serving.contains(&node),
                ));
                issues.extend(database.iter().flat_map(|it| it.issues(&model.nodes[node].name)));
                if let Some((source, own)) = sources.get(&index).zip(own.as_ref().ok()) {
                    issues.extend(disks::issue(source, own.disk.as_ref(), active.contains(&node)));
                }
                // a unit can join the group only if every host offers it; on another, its start condition may be false
                issues.retain(|it| !it.is(IssueKind::PulledIn) || is_reported_by_all(it));
                let mut notes = Vec::new();
                let accepts = |it: &HostIssue| subjects::accepts(model, subject.instances[0], &it.key());
                // a running copy shows best where the service lives
                let stop_risk = issues.extract_if(.., |it| it.is(IssueKind::UnitStop)).next();
                let stop_risk =
                    stop_risk.filter(|it| (active.is_empty() || active.contains(&node)) && !accepts(it));
                let is_helper =
                    |it: &mut HostIssue| it.is(IssueKind::PulledIn) && it.impact == Impact::Elsewhere;
                let mut helpers = Vec::from_iter(issues.extract_if(.., is_helper));
                helpers.retain(|it| !accepts(it));
                let mut searched = Vec::new();
                notes.extend(
                    issues
                        .extract_if(.., |it| Effects::of(it).readiness == OnReadiness::Note)
                        .chain(stop_risk.clone())
                        .map(|it| it.text),
                );
                if let Some((own, (name, other))) =
                    own.as_ref().ok().zip(reference).filter(|_| !serving.contains(&node))
                {
                    issues.iter_mut().for_each(|it| adopt_failure(it, &other.issues, name));
                    let mut named = differences::of_items(&own.items, &other.items, name, accepts);
                    // only the files of units are searched for, and copied without further settings
                    if !other.files.is_empty() {
                        files::advise_sync(&mut named.plain, owner, name);
                    }
                    issues.extend(named.plain);
                    searched = [named.in_host_lines, files::differences(own, other, owner, name)].concat();
                    searched.retain(|it| issues.iter().all(|known| known.subject != it.subject));
                    issues.extend(searched.iter().cloned());
                    notes.extend(differences::of_packages(own, other, name));
                    if let Some((own, other)) = host(node).zip(serving.first().and_then(|it| host(*it))) {
                        differences::of_ports(&subject.id, own, other, &mut issues, &mut notes);
                    }
                }
                let name = &*model.nodes[node].name;
                if issues.iter().all(|it| !it.is(IssueKind::FailedStart)) {
                    issues.extend(barred(run, subject, name));
                }
                issues.retain(|it| match it.known_kind() {
                    // a cleanup says that it was repaired
                    Some(IssueKind::RestartLoop) => has_failures(run, &subject.id, name),
                    Some(IssueKind::LocalData) => subjects.bound_to(index).is_none(),
                    Some(IssueKind::Running) => {
                        subject.instances.iter().all(|it| !model.resources[*it].active_on.contains(&node))
                    }
                    _ => {
                        model.nodes[node].online
                            && !(active.contains(&node) && it.impact == Impact::Elsewhere)
                    }
                });
                let (accepted, issues): (Vec<_>, Vec<_>) = issues.into_iter().partition(|it| {
                    let has_key = |key: &str| subjects::accepts(model, subject.instances[0], key);
                    accepts(it) || searched.contains(it) && files::is_accepted(it.subject.as_ref(), has_key)
                });
                let state = match issues.iter().map(|it| it.impact).max() {
                    _ if !model.nodes[node].online => CellState::Offline,
                    None if active.contains(&node) => CellState::Active,
                    None => CellState::Ready,
                    Some(Impact::Elsewhere | Impact::Unknown) => CellState::Unknown,
                    Some(Impact::Risk | Impact::Doubt) => CellState::Warning,
                    Some(Impact::Failed | Impact::Outage) => CellState::Failed,
                };
                let files_changed = own.as_ref().is_ok_and(|it| it.files_changed) && !active.contains(&node);
                let untried = (files_changed || own.as_ref().is_ok_and(|it| it.last_ran.is_none()))
                    && !active.contains(&node)
                    && !model.resources[subject.checked].is_fence_device
                    && !model.resources[subject.checked].internal;
                let config_changed = own.as_ref().ok().and_then(|it| it.config_changed);
                let (last_ran, verified) = own.map(|it| (it.last_ran, it.verified)).unwrap_or_default();
                (
                    name.to_owned(),
                    Cell {
                        state,
                        issues,
                        accepted,
                        last_ran,
                        verified,
                        untried,
                        files_changed,
                        config_changed,
                        notes,
                        stop_risk,
                        helpers,
                        searched,
                    },
                )
            };
            let is_notable = |node: &NodeId| report(*node).is_ok_and(|it| it.issues.iter().any(outlasts_ban));
            let mut nodes = subjects.hosts(index) | &active;
            let banned =
                Vec::from_iter(reports.keys().copied().filter(|it| !nodes.contains(it) && is_notable(it)));
            let mut cells = BTreeMap::from_iter(nodes.iter().copied().map(cell));
            for (name, mut it) in banned.iter().copied().map(cell) {
                it.issues.retain(outlasts_ban);
                let runs = it.issues.iter().any(|it| it.impact == Impact::Outage);
                it.state = if runs { CellState::Failed } else { CellState::Warning };
                cells.extend((!it.issues.is_empty()).then_some((name, it)));
            }
            nodes.extend(banned);
            used.append(&mut nodes);
            services.push(Row {
                id: subject.id.clone(),
                fence_device: model.resources[subject.checked].is_fence_device,
                nodes: cells,
            });
        }
        let shown = model
            .node_order
            .iter()
            .filter(|node| used.contains(node) || !model.nodes[**node].is_pacemaker_remote());
        let nodes = shown.map(|node| {
            let report = host(*node).filter(|_| model.nodes[*node].online);
            let issues = report.map(|it| it.issues.clone()).unwrap_or_default();
            let mut notes = report.map(|it| it.notes.clone()).unwrap_or_default();
            // remote nodes run neither alerts nor rolls
            let is_member = |it: &NodeId| model.nodes[*it].online && !model.nodes[*it].is_pacemaker_remote();
            let first = model.node_order.iter().copied().filter(is_member).find_map(host);
            if let Some((own, first)) = report.zip(first).filter(|_| is_member(node)) {
                notes.extend(files::of_scripts(own, first));
            }
            Host { name: model.nodes[*node].name.to_string(), checked: report.map(|it| it.at), issues, notes }
        });
        Table { nodes: nodes.collect(), services }
    }
}

/// Only the node that has the storage can make a check that needs it. So a check that fails without the storage counts if it fails
/// on the `active` node too.
fn adopt_failure(issue: &mut HostIssue, of_active: &[HostIssue], active: &str) {
    if issue.impact != Impact::Elsewhere {
        return;
    }
    // the tests of a service read the same files, so any of them counts
    let is_same =
        |it: &HostIssue| it.key() == issue.key() || it.is(IssueKind::Test) && issue.is(IssueKind::Test);
    if let Some(failed) = of_active.iter().find(|it| it.impact == Impact::Failed && is_same(it)) {
        let text = format!("as on {active}, which has the storage, {}", failed.text);
        *issue = HostIssue { text, ..failed.clone() };
    }
}

/// A resource that is banned from a node may still start there at boot, or have run there.
fn outlasts_ban(issue: &HostIssue) -> bool {
    matches!(issue.known_kind(), Some(IssueKind::Boot | IssueKind::SecondCopy | IssueKind::Running))
}

/// The node whose checks are about this instance: for one in a bundle, the container's host.
fn place(run: &Run<'_>, instance: scheduler::model::ResourceId, only_serving: bool) -> Option<NodeId> {
    let (node, _) =
        run.working[instance.index()].filter(|_| !only_serving || serves_on(run, instance).is_some())?;
    match scheduler::state::launcher_of_node(&run.model, node).filter(|it| run.model.bundle_of(*it).is_some())
    {
        Some(container) => run.working[container.index()].map(|(host, _)| host),
        None => Some(node),
    }
}

/// The issue for a node that the resource's fail count keeps it off.
fn barred(run: &Run<'_>, subject: &subjects::Subject, node: &str) -> Option<HostIssue> {
    let (id, threshold) =
        (&subject.id, run.model.resources[subject.instances[0]].migration_threshold.value());
    let mut own = run.fail_counts.iter().filter(|it| it.node == node && cib::base_name(&it.resource) == id);
    own.any(|it| threshold > 0 && it.count >= threshold).then(|| {
        let text = format!("{id} has failed here, and may not run here until it is cleaned up");
        let fix =
            format!("fix the cause, which 'systole why {id}' shows; then run 'pcs resource cleanup {id}'");
        HostIssue::new(IssueKind::FailCount, "", Impact::Risk, text, fix)
    })
}

pub(super) fn has_failures(run: &Run<'_>, id: &str, node: &str) -> bool {
    run.fail_counts.iter().any(|it| cib::base_name(&it.resource) == id && it.node == node && it.count > 0)
}
