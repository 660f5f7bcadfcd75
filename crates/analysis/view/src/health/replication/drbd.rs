//! The reader for DRBD. Each host reports the state of its copy. Without a report, only a low promotion score says something.

use api::DrbdReport;
use cib::value::{Role, Score};
use scheduler::model::{NodeId, ResourceId};

use super::{Condition, Kind, Member, Replication, working};
use crate::health::disks::{self, Source, remedies};
use crate::health::service::needs_promotion;
use crate::health::subjects;
use crate::why::run::Run;
use crate::why::search::promotion_score;
use crate::why::{Cause, CopyTrouble, guard};

/// The default of the agent's `adjust_master_score`. The second is for a node whose own data is not current.
const SCORES: &str = "0 10 1000 10000";

const UP_TO_DATE: &str = "UpToDate";
const CONNECTED: &str = "Connected";

/// A node that has a copy.
struct Host<'r> {
    name: &'r str,
    is_online: bool,
    role: Option<Role>,
    score: Option<Score>,
    /// Only while its instance runs.
    report: Option<&'r DrbdReport>,
    /// DRBD is up there, although its instance may have failed.
    is_up: bool,
}

impl Host<'_> {
    fn is_primary(&self) -> bool {
        self.role == Some(Role::Promoted)
    }
}

struct Disk<'r> {
    id: &'r str,
    /// DRBD's name for it.
    name: String,
    /// The service for which `systole disk add` has made it.
    service: Option<&'r str>,
    hosts: Vec<Host<'r>>,
    /// The promotion score that means "no current data here".
    stale_score: Option<i32>,
    /// The nodes that the fence-peer handler has barred from promotion.
    barred: Vec<String>,
}

pub(super) fn read(run: &Run<'_>, instances: &[ResourceId]) -> Option<Replication> {
    let (model, first) = (&run.model, *instances.first()?);
    let Source::Drbd(name) = Source::of(model, first).filter(|_| needs_promotion(model, first))? else {
        return None;
    };
    let id = &*model.resources[first].configured_id;
    let host = |node: NodeId| {
        let (name, instance) = (&*model.nodes[node].name, working(run, instances).find(|it| it.1 == node));
        let report =
            disks::report(run, id, name).and_then(|it| it.drbd.as_ref()).filter(|_| model.nodes[node].online);
        Host {
            name,
            is_online: model.nodes[node].online,
            role: instance.map(|(.., role)| role),
            score: instance.and_then(|(id, ..)| promotion_score(model, id, node)).map(|(_, score)| score),
            report: instance.and(report),
            is_up: report.is_some(),
        }
    };
    let active = Vec::from_iter(working(run, instances).map(|(_, node, _)| node));
    let allowed = subjects::permanent_hosts(model, first);
    let has_copy =
        |node: &NodeId| active.contains(node) || active.len() < instances.len() && allowed.contains(node);
    let top = &*model.resources[model.top_of(first)].configured_id;
    let barred = guard::outdated_copies(model).into_iter().filter_map(|it| match it {
        Cause::Banned { resource, node, .. } if resource == top => Some(node),
        _ => None,
    });
    let disk = Disk {
        id,
        name,
        service: model.resources[first].meta.get(change::disks::DISK_OF).map(|it| &**it),
        hosts: model.node_order.iter().copied().filter(has_copy).map(host).collect(),
        stale_score: stale_score(disks::parameter(model, first, "adjust_master_score").as_deref()),
        barred: barred.collect(),
    };
    Some(disk.describe())
}

fn stale_score(scores: Option<&str>) -> Option<i32> {
    let scores = scores.unwrap_or(SCORES).split_whitespace().filter_map(|it| it.parse::<i32>().ok());
    let [_, stale, current, _] = Vec::from_iter(scores)[..] else { return None };
    (stale < current).then_some(stale)
}

fn lacks_disk(state: &str) -> bool {
    matches!(state, "Diskless" | "Failed" | "Detaching")
}

/// Of a copy that receives data, or of the one that sends it.
fn is_resync(replication: &str, as_target: bool) -> bool {
    match as_target {
        true => {
            matches!(replication, "SyncTarget" | "PausedSyncT" | "StartingSyncT" | "WFBitMapT" | "WFSyncUUID")
        }
        false => matches!(replication, "SyncSource" | "PausedSyncS" | "StartingSyncS" | "WFBitMapS"),
    }
}

impl<'r> Disk<'r> {
    fn describe(&self) -> Replication {
        let members = Vec::from_iter(self.hosts.iter().map(|it| self.member(it)));
        let problems = |is_wanted: &dyn Fn(&Member, CopyTrouble) -> bool| {
            let all = members.iter().filter_map(|it| Some((it, it.problem.as_ref()?)));
            let wanted =
                all.filter(|(member, cause)| cause.copy_trouble().is_some_and(|it| is_wanted(member, it)));
            Vec::from_iter(wanted.map(|(_, cause)| cause.clone()))
        };
        let primary = self.primary();
        let is_fault = |member: &Member, trouble: CopyTrouble| {
            let is_outage = primary.is_none() && trouble != CopyTrouble::NotCurrent;
            trouble.needs_administrator() || member.is_primary() || is_outage
        };
        Replication {
            id: self.id.to_owned(),
            kind: Kind::Disk,
            needed: 2,
            frozen: primary.and_then(|it| self.frozen(it)),
            is_primary_reported: primary.is_some_and(|it| it.report.is_some()),
            no_standby: None,
            faults: problems(&is_fault),
            against_failover: problems(&|member, _| !member.is_primary()),
            members,
        }
    }

    fn primary(&self) -> Option<&Host<'r>> {
        self.hosts.iter().find(|it| it.is_primary())
    }

    /// The report of the other host of a pair.
    fn peer_report(&self, host: &Host<'_>) -> Option<&'r DrbdReport> {
        self.hosts.iter().find(|it| it.name != host.name).filter(|_| self.hosts.len() == 2)?.report
    }

    fn others(&self, host: &Host<'_>) -> String {
        let names = Vec::from_iter(self.hosts.iter().map(|it| it.name).filter(|name| *name != host.name));
        if names.is_empty() { "its peer".to_owned() } else { names.join(" or ") }
    }

    /// Either host's report counts for bad news, so the later of two reports decides.
    fn trouble(&self, host: &Host<'_>) -> Option<CopyTrouble> {
        let (own, peer) = (host.report, self.peer_report(host));
        let either = |holds: &dyn Fn(&DrbdReport) -> bool| own.into_iter().chain(peer).any(holds);
        // of two primaries, the second one is compared with the first
        let is_standby = self.primary().is_none_or(|it| it.name != host.name);
        let disks = || own.map(|it| &*it.disk).into_iter().chain(peer.map(|it| &*it.peer_disk));
        let is_resyncing = own.is_some_and(|it| is_resync(&it.replication, true))
            || peer.is_some_and(|it| is_resync(&it.replication, false));
        let has_stale_score =
            self.stale_score.zip(host.score).is_some_and(|(limit, it)| (1..=limit).contains(&it.value()));
        Some(match () {
            () if is_standby && either(&|it| it.split_brain) => CopyTrouble::SplitBrain,
            () if disks().any(lacks_disk) => CopyTrouble::NoDisk,
            () if is_resyncing => CopyTrouble::Resyncing,
            () if is_standby && self.primary().is_some() && either(&|it| it.connection != CONNECTED) => {
                match either(&|it| it.connection == "StandAlone") {
                    true => CopyTrouble::StandAlone,
                    false => CopyTrouble::Disconnected,
                }
            }
            () if own.is_some_and(|it| it.disk == "Consistent") => CopyTrouble::Waiting,
            () if own.is_some_and(|it| matches!(&*it.disk, "Outdated" | "Inconsistent")) => {
                CopyTrouble::Outdated
            }
            () if own.is_none() && has_stale_score => CopyTrouble::NotCurrent,
            () if own.is_some() && is_standby && self.barred.iter().any(|it| it == host.name) => {
                return either(&|it| it.connection != CONNECTED).then_some(CopyTrouble::Outdated);
            }
            () => return None,
        })
    }

    fn member(&self, host: &Host<'_>) -> Member {
        let member = |condition, state, text: &str| Member {
            node: host.name.to_owned(),
            role: host.role,
            condition,
            state,
            text: text.to_owned(),
            ..Member::default()
        };
        // only the primary counts what an absent or disconnected copy has missed
        let counting = self.peer_report(host).filter(|_| !host.is_primary() && self.primary().is_some());
        let lag = counting.map(|it| it.out_of_sync_bytes);
        if host.role.is_none() && host.is_up {
            return member(Condition::Unknown, "unknown", "in an unknown state");
        }
        if host.role.is_none() {
            let state = if host.is_online { "stopped" } else { "offline" };
            return Member { lag, ..member(Condition::Absent, state, state) };
        }
        let Some(trouble) = self.trouble(host) else {
            let (in_sync, good) = match host.report.filter(|it| it.disk == UP_TO_DATE) {
                Some(_) if host.is_primary() => {
                    (Some(true), member(Condition::Current, "primary", "the primary"))
                }
                Some(_) => (Some(true), member(Condition::Current, "up-to-date", "up to date")),
                None => {
                    let by_score =
                        host.is_primary().then_some(true).or(host.score.map(|it| it >= Score::ZERO));
                    (by_score, member(Condition::Unknown, "unknown", "in an unknown state"))
                }
            };
            return Member { in_sync, ..good };
        };
        let is_resyncing = trouble == CopyTrouble::Resyncing;
        let reports = host.report.into_iter().chain(self.peer_report(host));
        let running =
            reports.filter(|it| is_resync(&it.replication, true) || is_resync(&it.replication, false));
        let resync = running.min_by_key(|it| it.in_sync_percent).filter(|_| is_resyncing);
        let condition = if is_resyncing { Condition::CatchingUp } else { Condition::Behind };
        let mut member = Member {
            in_sync: Some(false),
            lag: resync.map(|it| it.out_of_sync_bytes).or(lag),
            progress: resync.map(|it| it.in_sync_percent.min(99)),
            ..member(condition, trouble.name(), trouble.words())
        };
        // the handler's constraint says more than a score
        let is_news = trouble != CopyTrouble::NotCurrent || self.barred.iter().all(|it| it != host.name);
        member.problem = is_news.then(|| self.problem(host, &member, trouble));
        member
    }

    fn problem(&self, host: &Host<'_>, member: &Member, trouble: CopyTrouble) -> Cause {
        let (id, node, others) = (self.id, host.name, self.others(host));
        let progress = member.progress.map(|it| format!(", {it} %")).unwrap_or_default();
        let text = match trouble {
            CopyTrouble::NotCurrent => format!("no current DRBD data on {node}"),
            CopyTrouble::Resyncing => format!("{id} is resynchronising on {node}{progress}"),
            CopyTrouble::Disconnected => format!("{id} is not replicated to {node}"),
            CopyTrouble::StandAlone => format!("{id} has stopped connecting to {node}"),
            CopyTrouble::SplitBrain => format!("{id} has a split brain"),
            CopyTrouble::NoDisk => format!("{id} has lost its disk on {node}"),
            CopyTrouble::Waiting | CopyTrouble::Outdated => format!("{id} on {node} waits for {others}"),
        };
        let reason = match trouble {
            CopyTrouble::NotCurrent => Some(format!("the promotion score of {id} says so")),
            CopyTrouble::Disconnected => Some("DRBD has no connection".to_owned()),
            CopyTrouble::StandAlone => {
                Some("DRBD is StandAlone, as after a split brain or 'drbdadm disconnect'".to_owned())
            }
            CopyTrouble::SplitBrain => Some(format!(
                "the copies on {node} and {others} have diverged, and DRBD does not connect them"
            )),
            CopyTrouble::Waiting => Some("that host may have newer data".to_owned()),
            CopyTrouble::Outdated => Some(format!("the copy on {node} is out of date")),
            CopyTrouble::Resyncing | CopyTrouble::NoDisk => None,
        };
        let is_alone = self.hosts.len() == 2 && self.primary().is_some();
        let effect = if is_alone { format!(". Only {others} has the current data") } else { String::new() };
        Cause::StaleCopy {
            resource: id.to_owned(),
            node: node.to_owned(),
            trouble,
            text,
            details: reason.map(|it| format!(": {it}")).unwrap_or_default() + &effect,
            fix: remedies::of_copy(
                trouble,
                &remedies::Replica { name: &self.name, node, peer: &others, service: self.service },
            ),
        }
    }

    fn frozen(&self, primary: &Host<'_>) -> Option<Cause> {
        let (reason, peer) = (primary.report?.suspended.as_deref()?, self.others(primary));
        let until = match reason {
            _ if reason.contains("fencing") => format!("until {peer} is fenced or barred from promotion"),
            _ if reason.contains("no-data") => "until a current copy is reachable".to_owned(),
            _ if reason.contains("quorum") => "until DRBD has quorum".to_owned(),
            _ => "until they are resumed".to_owned(),
        };
        let replica =
            remedies::Replica { name: &self.name, node: primary.name, peer: &peer, service: self.service };
        Some(Cause::FrozenWrites {
            resource: self.id.to_owned(),
            node: primary.name.to_owned(),
            text: format!("writes to {} are frozen on {} {until}", self.id, primary.name),
            fix: remedies::of_frozen_writes(reason, &replica),
        })
    }
}
