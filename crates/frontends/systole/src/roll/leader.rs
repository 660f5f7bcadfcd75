//! The process that carries a roll out. It stores each step before it begins, so another one can continue at any time.

use std::path::Path;
use std::time::{Duration, Instant};

use api::CheckAction;
use change::Configuration;
use commands::roll::{Roll, State, Step};
use commands::watch::{Snapshot, Watch};
use commands::{Problem, Session, clock};
use host::roll::{Files, INHIBITED, Job, Order};
use host::wire::{self, Request};

use super::hosts::{self, PAUSE, failed};
use super::{plan, report};
use crate::drain::{alarms, judge, steps};

/// How long a new leader waits for the old one to hand over.
const HANDOVER: Duration = Duration::from_secs(30);

/// How long a leader waits for the cluster on its own node, such as after a reboot.
const OWN_NODE: Duration = Duration::from_secs(24 * 3600);

/// The code of the error that ends a leader which was replaced.
const REPLACED: u8 = 103;

struct Leader<'a> {
    watch: Watch<'a>,
    roll: Roll,
}

/// `systole internal roll`.
pub fn run(directory: &Path) -> std::io::Result<()> {
    let files = Files(directory.to_owned());
    let Some(order) = files.order()? else { return Ok(()) };
    match lead(&order) {
        Err(problem) if problem.code != REPLACED => Err(std::io::Error::other(problem.message)),
        _ => files.end(&order),
    }
}

/// The roll, if it is running and has this order.
fn own(configuration: &Configuration, order: &Order) -> Result<Roll, Problem> {
    let roll = Roll::of(configuration).unwrap_or_default();
    let roll = roll.filter(|it| it.state == State::Running && it.order() == *order);
    roll.ok_or_else(|| Problem::new(REPLACED, "the roll was aborted, or has another leader"))
}

fn lead(order: &Order) -> Result<(), Problem> {
    let began = Instant::now();
    let mut session = loop {
        match Session::open(None) {
            Ok(session) => break session.strict(),
            Err(problem) if began.elapsed() > OWN_NODE => return Err(problem.with_code(REPLACED)),
            Err(_) => std::thread::sleep(PAUSE),
        }
    };
    session.client()?.set_command("systole roll");
    let say = |line: &str| println!("{line}");
    let mut watch = Watch { session: &mut session, timeout: OWN_NODE, say: &say, guard: &|_| Ok(()) };
    watch.until(|now| Ok((!now.live.quorate).then(|| "quorum".to_owned())))?;
    watch.timeout = HANDOVER;
    let now = watch.until(|now| Ok(own(&now.configuration, order).err().map(|_| "the handover".to_owned())));
    let roll = own(&now.map_err(|it| it.with_code(REPLACED))?.configuration, order)?;
    let guard = |configuration: &Configuration| own(configuration, order).map(drop);
    let timeout = Duration::from_secs(roll.timeout.into());
    let mut leader = Leader { watch: Watch { timeout, guard: &guard, ..watch }, roll };
    match leader.visit_all() {
        Err(problem) if problem.code == REPLACED => Err(problem),
        Err(problem) => leader.stop(problem),
        Ok(()) => Ok(()),
    }
}

/// A host's answer about the script quotes its output, which goes into the log and the configuration.
fn masked(session: &mut Session, job: &Job, text: String) -> String {
    if !matches!(job, Job::Update { .. }) {
        return text;
    }
    // quoted lines are indented
    let own_lines = || Vec::from_iter(text.lines().filter(|it| !it.starts_with(' '))).join("\n");
    session.client().ok().and_then(|it| it.mask(&text).ok()).unwrap_or_else(own_lines)
}

impl Leader<'_> {
    fn visit_all(&mut self) -> Result<(), Problem> {
        if self.roll.seen.is_none() {
            self.roll.seen = Some(alarms::keys(self.watch.session)?);
        }
        while let Some(index) = self.roll.current() {
            let now = self.watch.until(|_| Ok(None))?;
            if self.roll.nodes[index].step == Step::Pending {
                // services may have moved since the order was planned
                self.roll.nodes[index..].sort_by_cached_key(|it| plan::load(&now, &it.node));
            }
            let (node, step) = (self.roll.nodes[index].node.clone(), self.roll.nodes[index].step);
            if node == now.live.node && self.roll.order().changes_hosts() {
                return self.hand_over(&now);
            }
            println!("{}", self.roll.line(index, step));
            self.permit(&node, step)?;
            let now = self.watch.until(|_| Ok(None))?;
            self.perform(index, &node, step, &now)?;
            if matches!(step, Step::Update | Step::Reboot) {
                self.await_quorum_with(&node)?;
            }
            self.roll.nodes[index].step =
                self.roll.steps().into_iter().find(|it| *it > step).unwrap_or(Step::Done);
            report::measure(&mut self.roll.nodes[index], &self.watch.until(|_| Ok(None))?);
            self.save()?;
        }
        self.inspect(None)?;
        report::finish(&mut self.watch, &mut self.roll, State::Done)
    }

    /// Fails if there is a new alarm, or one about this node.
    fn check_alarms(&mut self, node: Option<&str>) -> Result<(), Problem> {
        let seen = self.roll.seen.clone().unwrap_or_default();
        self.watch.poll(|session| {
            let mut new = alarms::since(session, &seen)?.into_iter();
            new.find(|it| node.is_none_or(|node| it.node == node)).map_or(Ok(None), |it| Err(failed(it.text)))
        })
    }

    /// The same, with fresh reports of the hosts.
    fn inspect(&mut self, node: Option<&str>) -> Result<(), Problem> {
        self.check_alarms(node)?;
        let mut ongoing = alarms::ongoing(&steps::verify(&mut self.watch, CheckAction::Passive)?.1);
        if !ongoing.is_empty() {
            // a copy that a probe has found stays in the reports until the next probe
            ongoing = alarms::ongoing(&steps::verify(&mut self.watch, CheckAction::Agents)?.1);
        }
        self.check_alarms(node)?;
        report::add_findings(&mut self.roll, ongoing.clone());
        if ongoing.is_empty() || node.is_some() { Ok(()) } else { Err(failed(ongoing.join("\n"))) }
    }

    /// After an alarm nothing more is taken out of service. A node that is not involved is still put back.
    fn permit(&mut self, node: &str, step: Step) -> Result<(), Problem> {
        match step {
            Step::Drain => {
                if self.roll.reboot {
                    self.check_alarms(None)?;
                    self.await_job(node, &Job::Check(self.roll.order()), "to allow a reboot")?;
                }
                self.inspect(None)
            }
            Step::Pending => self.check_alarms(None),
            Step::Stop => self.inspect(None),
            Step::Update | Step::Reboot => self.check_alarms(None).inspect_err(|_| {
                if hosts::rejoins(node).is_ok_and(|it| !it) {
                    let _ = start_cluster(node);
                }
            }),
            Step::Undrain => {
                steps::await_join(&mut self.watch, node)?;
                self.inspect(Some(node))
            }
            Step::Start | Step::Done => Ok(()),
        }
    }

    fn perform(&mut self, index: usize, node: &str, step: Step, now: &Snapshot) -> Result<(), Problem> {
        // an update changes the files of one node after the other
        let is_updated = self.roll.script.is_some() && (index > 0 || step > Step::Update);
        let allow_differences = self.roll.allow_differences || is_updated;
        match step {
            Step::Pending => {
                let visit = &mut self.roll.nodes[index];
                (visit.began_ms, visit.services) = (Some(clock::now_ms()), plan::provided(now, node));
                Ok(())
            }
            Step::Drain => steps::drain(&mut self.watch, node, allow_differences, |_| {}),
            Step::Stop => self.stop_cluster(node, now),
            Step::Update => self.update(node),
            Step::Reboot => {
                let key = self.roll.id.clone();
                self.await_job(node, &Job::Reboot { key }, "to come back from its reboot")?;
                self.check_units(node, "reboot")
            }
            Step::Start => start_cluster(node),
            Step::Undrain => steps::undrain(&mut self.watch, node, allow_differences),
            Step::Done => Ok(()),
        }
    }

    fn stop_cluster(&mut self, node: &str, now: &Snapshot) -> Result<(), Problem> {
        let busy = plan::provided(now, node).into_iter().map(|id| format!("{id} runs there again"));
        judge::refuse(
            &format!("the cluster on {node} is not stopped"),
            busy.chain(judge::quorum(now, node)).collect(),
        )?;
        if hosts::rejoins(node)? {
            return hosts::ask(node, &Request::Roll(Job::Stop)).map(drop);
        }
        for job in [wire::Job::StopManager, wire::Job::StopCorosync] {
            hosts::ask(node, &Request::Run(job))?;
        }
        Ok(())
    }

    fn update(&mut self, node: &str) -> Result<(), Problem> {
        let (script, key) = (
            self.roll.script.clone().unwrap_or_default(),
            format!("{}-{}", self.roll.id, self.roll.failed_runs),
        );
        let ended = self.await_job(node, &Job::Update { script, key }, "to finish the script");
        match ended {
            // after a timeout it is still running
            Err(problem) if ![REPLACED, commands::watch::TIMEOUT].contains(&problem.code) => {
                self.roll.failed_runs += 1;
                // its vote counts again, and it gets no service
                Err(match start_cluster(node) {
                    Ok(()) => problem.followed_by(&format!("{node} is in standby.")),
                    Err(other) => problem.followed_by(&format!("The cluster does not start {other}")),
                })
            }
            Err(problem) => Err(problem),
            Ok(()) => self.check_units(node, "script"),
        }
    }

    fn check_units(&mut self, node: &str, step: &str) -> Result<(), Problem> {
        hosts::check_units(&self.watch.until(|_| Ok(None))?, node, step).inspect_err(|problem| {
            report::add_findings(&mut self.roll, problem.message.split(": ").next().map(str::to_owned));
            // if it joined with a second copy, the cluster would restart the first. A host of 0.4.0 stays out anyway
            let _ = hosts::ask(node, &Request::Roll(Job::Hold));
        })
    }

    /// The quorum may need the vote of this node. A host of 0.4.0 does not rejoin by itself.
    fn await_quorum_with(&mut self, node: &str) -> Result<(), Problem> {
        let mut is_settled = false;
        let pending = |now: &Snapshot| {
            if !now.live.quorate
                && !is_settled
                && let Ok(rejoins) = hosts::rejoins(node)
            {
                is_settled = true;
                if !rejoins {
                    start_cluster(node)?;
                }
            }
            Ok((!now.live.quorate).then(|| "quorum".to_owned()))
        };
        self.watch.until(pending).map(drop)
    }

    fn await_job(&mut self, node: &str, job: &Job, what: &str) -> Result<(), Problem> {
        let (guard, roll) = (self.watch.guard, &mut self.roll);
        self.watch.poll(|session| {
            let now = Snapshot::of(session)?;
            if !now.has_joined() {
                return Ok(Some("this node to join the cluster".to_owned()));
            }
            guard(&now.configuration)?;
            // the host would reboot as soon as the inhibitor is gone, whatever has happened meanwhile
            if let Some(seen) = roll.seen.as_ref().filter(|_| roll.inhibited.is_some())
                && let Some(alarm) = alarms::since(session, seen)?.into_iter().next()
            {
                return Err(failed(alarm.text));
            }
            let note = hosts::pending(node, job.clone())
                .map_err(|it| Problem::new(it.code, masked(session, job, it.message)))?;
            let note = note.map(|it| masked(session, job, it));
            let inhibited = note.clone().filter(|it| it.starts_with(INHIBITED));
            if std::mem::replace(&mut roll.inhibited, inhibited) != roll.inhibited && now.live.quorate {
                session.edit(steps::CLIENT, |it| guard(it).map(|()| roll.write(it)))?;
            }
            Ok(note.map(|note| format!("{node} {what} ({})", note.trim()).replace(" ()", "")))
        })
    }

    /// The new leader starts first: if this one dies in between, it is still the leader.
    fn hand_over(&mut self, now: &Snapshot) -> Result<(), Problem> {
        let is_pending =
            |node: &str| self.roll.nodes.iter().any(|it| it.node == node && it.step != Step::Done);
        let others = now.live.members.iter().filter(|it| it.joined && it.name != now.live.node);
        let Some(next) = others.min_by_key(|it| is_pending(&it.name)) else {
            return Err(failed("no other node is online that could lead the roll"));
        };
        let roll = Roll { leader: next.name.clone(), token: hosts::new_token()?, ..self.roll.clone() };
        hosts::ask(&next.name, &Request::Roll(Job::Lead(roll.order())))?;
        self.roll = roll;
        self.save()
    }

    fn save(&mut self) -> Result<(), Problem> {
        let (guard, roll) = (self.watch.guard, &self.roll);
        self.watch.until(|now| Ok((!now.live.quorate).then(|| "quorum".to_owned())))?;
        self.watch.session.edit(steps::CLIENT, |it| guard(it).map(|()| roll.write(it)))
    }

    fn stop(&mut self, problem: Problem) -> Result<(), Problem> {
        println!("{problem}");
        if let Ok(now) = Snapshot::of(self.watch.session) {
            if let Some(index) = self.roll.current() {
                report::measure(&mut self.roll.nodes[index], &now);
            }
            self.roll.services = report::placement(&now);
        }
        // --resume and --abort add what cannot be read now
        let _ = report::add_alarms(self.watch.session, &mut self.roll);
        self.roll.inhibited = None;
        (self.roll.state, self.roll.error) = (State::Stopped, Some(problem.message));
        self.roll.ended = Some(clock::now().timestamp());
        self.watch.timeout = OWN_NODE;
        // a terminal on a node whose cluster is stopped gets only the record
        self.save().and_then(|()| hosts::keep(&self.roll))
    }
}

pub fn start_cluster(node: &str) -> Result<(), Problem> {
    hosts::ask(node, &Request::Run(wire::Job::Start)).map(drop)
}
