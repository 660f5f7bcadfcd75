//! Whether a node can be taken out of service now, and whether one is fit to come back.

use crate::watch::Snapshot;
use crate::{Problem, clock, exit};
use api::{HostIssue, Impact};
use cib::options::NoQuorumPolicy;
use cib::value::Role;
use view::health::effects::{Effects, OnDrain};
use view::health::hosts::Table;
use view::health::replication::Kind;
use view::preview::{Preview, Trial};

use super::mark::{self, Mark};

/// What the hosts have found, and how much of it is tolerated.
#[derive(Clone, Copy)]
pub struct Hosts<'a> {
    pub table: &'a Table,
    /// Files may differ between nodes, as they do in the middle of an update.
    pub allow_differences: bool,
}

pub struct Verdict {
    pub mark: Mark,
    pub preview: Preview,
    pub warnings: Vec<String>,
}

/// The error that lists these reasons, if there are any.
pub fn refuse(title: &str, mut reasons: Vec<String>) -> Result<(), Problem> {
    reasons.dedup();
    let list = String::from_iter(reasons.iter().map(|it| format!("\n  * {}", crate::plain(it))));
    if reasons.is_empty() { Ok(()) } else { Err(Problem::new(exit::UNSAFE, format!("{title}:{list}"))) }
}

/// `trial` is a copy of the cluster as it is.
///
/// # Errors
/// All that speaks against it.
pub fn drain(now: &Snapshot, mut trial: Trial, hosts: Hosts<'_>, node: &str) -> Result<Verdict, Problem> {
    let mut after = now.configuration.clone();
    Mark::default().write(&mut after, node)?;
    trial.replace(after.document);
    let preview = trial.finish();
    let lost = lost(now, &preview);
    let bound = if lost.is_empty() { Vec::new() } else { view::health::bound(&now.cib, clock::now().into()) };
    let (bound, lost): (Vec<String>, Vec<String>) = lost.into_iter().partition(|it| bound.contains(it));
    let (mut reasons, mut warnings) = (of_cluster(now, node), Vec::new());
    if reasons.is_empty() {
        reasons.extend(lost.iter().map(|id| no_place(id, &preview)));
        of_replicas(now, node, &mut reasons, &mut warnings);
        reasons.extend(of_targets(now, &preview, hosts, &mut warnings));
        reasons.extend(hosts.issues(now, node, matters_at_reboot));
    }
    refuse(&format!("{node} cannot be drained safely"), reasons)?;
    warnings.extend(
        bound.iter().map(|id| format!("{id} is bound to {node}, and is down while that node is out")),
    );
    let was_standby = mark::is_standby(&now.configuration, node);
    Ok(Verdict { mark: Mark::new(&now.survey, was_standby, bound), preview, warnings })
}

/// What would not start on a node.
pub fn fitness(now: &Snapshot, hosts: Hosts<'_>, node: &str) -> Vec<String> {
    hosts.issues(now, node, |it| it.impact >= Impact::Doubt || matters_at_reboot(it))
}

fn matters_at_reboot(issue: &HostIssue) -> bool {
    Effects::of(issue).drain == OnDrain::BeforeReboot
}

/// Nodes that are drained count as lost: each may reboot at any time.
pub fn quorum(now: &Snapshot, node: &str) -> Option<String> {
    let options = now.cib.cluster_options(&cib::rule::RuleInput::at(clock::now())).options;
    let others = Vec::from_iter(mark::drained(&now.configuration).into_iter().filter(|it| it != node));
    let outlook =
        host::votes::of_status(&now.live).after_losing(others.iter().map(String::as_str).chain([node]));
    let offline = now.live.members.iter().filter(|it| !it.member).map(|it| it.name.clone());
    let missing = Vec::from_iter(offline.chain(others).filter(|it| it != node)).join(", ");
    let advice = if missing.is_empty() { String::new() } else { format!(": bring {missing} back first") };
    let verb = if outlook == quorum::Outlook::Lost { "would" } else { "may" };
    (outlook != quorum::Outlook::Kept && options.no_quorum_policy != NoQuorumPolicy::Ignore)
        .then(|| format!("without {node}, the cluster {verb} lose quorum{advice}"))
}

fn of_cluster(now: &Snapshot, node: &str) -> Vec<String> {
    if !now.is_online(node) {
        return vec![format!(
            "it is offline: 'systole why {node}' says what to do",
            node = api::shell_word(node)
        )];
    }
    if !now.live.quorate {
        return vec!["the cluster has no quorum".to_owned()];
    }
    let unmanaged =
        now.survey.services.iter().filter(|it| it.running.iter().any(|it| it.host == node && !it.managed));
    let unmanaged = unmanaged.map(|it| {
        format!(
            "{0} is unmanaged or in maintenance, and would stay there: 'systole why {0}' shows the setting",
            it.service.id
        )
    });
    quorum(now, node).into_iter().chain(unmanaged).collect()
}

/// The services that are up now, and would not be.
fn lost(now: &Snapshot, preview: &Preview) -> Vec<String> {
    let is_lost = |it: &&view::health::copies::Copies| {
        let serves = |role: &Role| *role == Role::Promoted || !it.service.promotable;
        let mut changes = preview.services.iter().filter(|other| other.resource == it.service.id);
        it.service.is_up() && changes.any(|other| !other.after.values().any(serves))
    };
    now.survey.services.iter().filter(is_lost).map(|it| it.service.id.clone()).collect()
}

fn no_place(id: &str, preview: &Preview) -> String {
    let obstacles =
        preview.down.iter().filter(|it| cib::base_name(&it.id) == id).flat_map(|it| &it.obstacles);
    let mut others = obstacles.filter(|it| !matches!(it.cause, view::why::Cause::Node { .. }));
    match others.next() {
        Some(it) => format!("{id} would be down: {}", it.sentence()),
        None => {
            format!("{id} would be down, because no other node can take it: 'systole why {id}' shows more")
        }
    }
}

/// A replicated service keeps two current copies, or one if it never has more than two.
fn of_replicas(now: &Snapshot, node: &str, reasons: &mut Vec<String>, warnings: &mut Vec<String>) {
    let out = mark::drained(&now.configuration);
    reasons.extend(now.survey.disks().filter_map(|it| it.frozen.as_ref()).map(|it| it.sentence()));
    for it in now.survey.services.iter().filter(|it| it.service.is_up()) {
        let Some(data) = &it.service.replication else { continue };
        let current = || it.running.iter().filter(|it| it.in_sync != Some(false));
        let others = current().filter(|it| it.host != node && !out.contains(&it.host)).count();
        let id = &it.service.id;
        let known = data.members.iter().filter(|it| it.node != node).find_map(|it| it.problem.as_ref());
        match (current().any(|it| it.host == node), others) {
            (true, _) if others < it.possible.saturating_sub(1).min(data.needed) => {
                reasons.push(match known.filter(|_| data.kind == Kind::Disk) {
                    Some(cause) => format!("{} ('systole why {id}')", cause.sentence()),
                    None => format!(
                        "a replica of {id} on another node is stopped or not in sync: bring it back first ('systole why {id}')"
                    ),
                });
            }
            (true, 1) if data.kind == Kind::Database => {
                warnings.push(format!("the commits of {id} have only one copy while {node} is out"));
            }
            (true, 1) if data.kind == Kind::Disk => {
                warnings.push(format!("{id} has only one copy while {node} is out"));
            }
            (true, 1) => warnings.push(format!(
                "{id} has no replica while {node} is out; with synchronous replication, commits wait for that long"
            )),
            _ => {}
        }
    }
}

/// What the nodes have found about the services that they would get.
fn of_targets(
    now: &Snapshot,
    preview: &Preview,
    hosts: Hosts<'_>,
    warnings: &mut Vec<String>,
) -> Vec<String> {
    let mut reasons = Vec::new();
    for service in preview.services.iter().filter(|it| !it.is_fence_device) {
        let row = hosts.table.services.iter().find(|it| it.id == service.resource);
        let targets =
            service.after.iter().filter(|(node, role)| service.before.get(*node).is_none_or(|it| it < role));
        for (node, cell) in targets.filter_map(|(node, _)| Some((node, row?.nodes.get(node)?))) {
            let counts = |it: &&HostIssue| {
                !matches!(it.impact, Impact::Elsewhere | Impact::Risk) && now.is_online(node)
            };
            reasons.extend(
                cell.decisive().filter(counts).filter_map(|it| hosts.describe(&service.resource, node, it)),
            );
            let incomplete = cell.issues.iter().filter(|it| Effects::of(it).drain == OnDrain::Warns);
            warnings.extend(
                incomplete.map(|it| format!("{} on {node}: {}", service.resource, crate::plain(&it.text))),
            );
        }
    }
    reasons
}

impl Hosts<'_> {
    fn issues(&self, now: &Snapshot, node: &str, counts: impl Fn(&HostIssue) -> bool) -> Vec<String> {
        let is_disabled =
            |id: &str| now.survey.services.iter().any(|it| it.service.id == id && !it.service.should_run());
        let rows = self.table.services.iter().filter(|it| !is_disabled(&it.id));
        let issues = rows
            .filter_map(|row| Some((row, row.nodes.get(node)?)))
            .flat_map(|(row, cell)| cell.decisive().map(move |it| (row, it)));
        issues.filter(|it| counts(it.1)).filter_map(|(row, it)| self.describe(&row.id, node, it)).collect()
    }

    fn describe(&self, id: &str, node: &str, issue: &HostIssue) -> Option<String> {
        let is_difference = issue.impact == Impact::Doubt && Effects::of(issue).drain == OnDrain::Difference;
        let option = if is_difference { "; or use --allow-differences" } else { "" };
        (!is_difference || !self.allow_differences)
            .then(|| format!("{id} on {node}: {} ({}{option})", issue.text, issue.fix))
    }
}
