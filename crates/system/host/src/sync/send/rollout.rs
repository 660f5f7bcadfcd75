//! Carries out a plan: first on the active node, and then on the standbys. After a failure, it restores the receivers.

use std::collections::BTreeSet;
use std::io;

use super::cluster::FailCounts;
use super::plan::{Plan, Target};
use super::{Sender, Voice};
use crate::sync::reload::Reloaded;
use crate::sync::{Job, Report, Step};

pub(super) struct Rollout<'a> {
    sender: &'a mut Sender,
    plan: &'a Plan,
    id: &'a str,
    voice: &'a dyn Voice,
    /// The notes of the sender's own test, which the receivers would repeat.
    known_notes: &'a [String],
    /// The nodes that were asked to write files.
    changed: Vec<String>,
    /// The nodes whose service may have read the new files.
    reloaded: Vec<String>,
    worst: Reloaded,
    /// The node on which the service has failed its check with the new files.
    failed_check_on: Option<String>,
}

impl<'a> Rollout<'a> {
    pub fn new(
        sender: &'a mut Sender,
        plan: &'a Plan,
        id: &'a str,
        voice: &'a dyn Voice,
        known_notes: &'a [String],
    ) -> Rollout<'a> {
        let (changed, reloaded) = (Vec::new(), Vec::new());
        Rollout {
            sender,
            plan,
            id,
            voice,
            known_notes,
            changed,
            reloaded,
            worst: Reloaded::Nothing,
            failed_check_on: None,
        }
    }

    /// Returns the nodes that were changed.
    ///
    /// # Errors
    /// The text says in what state the hosts and the service are.
    pub fn run(mut self) -> io::Result<Vec<String>> {
        let before = self.sender.fail_counts()?;
        if let Err(failure) = self.steps() {
            return Err(io::Error::other(format!("{failure}\n{}", self.undo(&before).join("\n"))));
        }
        let is_unproven = self.worst == Reloaded::Requested && !self.changed.is_empty();
        if let Some(name) =
            self.sender.subject.as_ref().filter(|_| is_unproven && !self.sender.only_certificates)
        {
            self.voice
                .say(&format!("'systole service test {name}' proves that {name} starts with these files"));
        }
        Ok(self.changed)
    }

    fn steps(&mut self) -> Result<(), String> {
        let (plan, own) = (self.plan, self.sender.local.status.node.clone());
        let nodes = plan.targets.iter().map(|it| (&it.node, Some(it))).chain([(&own, None)]);
        let (active, standbys): (Vec<_>, Vec<_>) =
            nodes.partition(|(node, _)| self.sender.service.active_on.contains(*node));
        for (node, target) in active {
            target.map_or(Ok(()), |it| self.write(it))?;
            self.reload(node)?;
        }
        standbys.iter().filter_map(|(_, target)| *target).try_for_each(|it| self.write(it))?;
        // the service may have moved in the meantime
        standbys.iter().try_for_each(|(node, _)| self.reload(node))
    }

    fn check_interrupt(&self) -> Result<(), String> {
        if self.voice.is_interrupted() { Err("interrupted".to_owned()) } else { Ok(()) }
    }

    fn ask(&self, node: &str, job: Job) -> Report {
        let failed =
            |it: crate::fleet::Trouble| Report { failure: Some(it.to_string()), ..Report::default() };
        self.sender.ask(node, job).unwrap_or_else(failed)
    }

    /// Prints `lines` and the notes of a successful step.
    fn conclude(&mut self, node: &str, report: Report, lines: &[String]) -> Result<(), String> {
        if let Some(failure) = report.failure {
            // Ctrl-C also ends the programs that this host runs for the step
            self.check_interrupt()?;
            return Err(format!("on {node}, {}", self.sender.local.masked(&failure)));
        }
        lines.iter().flat_map(|it| it.lines()).for_each(|it| self.voice.say(it));
        for note in report.notes.iter().filter(|it| !self.known_notes.contains(it)) {
            self.voice.say(&format!("{node}: {}", self.sender.local.masked(note)));
        }
        Ok(())
    }

    fn write(&mut self, target: &Target) -> Result<(), String> {
        self.check_interrupt()?;
        let mut report = Report::default();
        if target.has_changes() {
            self.changed.push(target.node.clone());
            report =
                self.ask(&target.node, Job::Apply { id: self.id.to_owned(), order: target.order.clone() });
        }
        self.conclude(&target.node, report, &target.lines)
    }

    /// Also runs the service's checks.
    fn reload(&mut self, node: &str) -> Result<(), String> {
        let Some(name) = self.sender.subject.clone() else { return Ok(()) };
        self.check_interrupt()?;
        if self.sender.no_reload {
            if self.sender.service.active_on.contains(node) {
                self.voice.say(&format!(
                    "{node}: {name} keeps its old configuration until 'systole service restart {name}'"
                ));
            }
            return Ok(());
        }
        let job = Job::Reload { subject: Some(name.clone()), tests_first: self.sender.only_certificates };
        let report = self.ask(node, job);
        let result = report.reloaded.unwrap_or(match () {
            () if report.failure.is_some() => Reloaded::Failed,
            // release 0.6.0 does not say what it has done
            () if self.sender.service.active_on.contains(node) => Reloaded::Requested,
            () => Reloaded::Nothing,
        });
        self.worst = self.worst.max(result);
        let has_read_files = !matches!(result, Reloaded::Nothing | Reloaded::Withheld);
        self.reloaded.extend(has_read_files.then(|| node.to_owned()));
        self.conclude(node, report, &[])?;
        if result == Reloaded::Withheld {
            self.sender.gaps.insert(format!(
                "{name} was not reloaded on {node}, so it may serve its old certificates: correct its configuration there, and run this again"
            ));
        }
        // nobody reads the output of a renewal hook
        if self.sender.only_certificates
            && result == Reloaded::Nothing
            && self.sender.service.active_on.contains(node)
        {
            self.sender.gaps.insert(format!(
                "{name} cannot reload, so it serves its old certificates on {node}: add --no-reload, and then run 'systole service restart {name}'"
            ));
        }
        for (unit, check) in self.sender.service.checks.clone().iter().filter(|_| has_read_files) {
            let outcome = self.sender.run_check(node, unit, check, self.voice);
            self.check_interrupt()?;
            self.failed_check_on = outcome.is_err().then(|| node.to_owned());
            self.voice.say(&format!("{node}: {}", outcome.map_err(|it| format!("on {node}, {it}"))?));
        }
        Ok(())
    }

    /// Returns sentences about the hosts and the service.
    fn undo(&mut self, before: &FailCounts) -> Vec<String> {
        let (mut lines, mut restored) = (Vec::new(), BTreeSet::new());
        for node in &self.changed {
            if let Err(trouble) = self.sender.ask(node, Job::Restore { id: self.id.to_owned() }) {
                let backup = format!("/var/lib/systole/host/replaced/{}", self.id);
                lines.push(format!(
                    "{node} could not be restored ({trouble}); its old files are in {backup}."
                ));
                continue;
            }
            restored.insert(node.clone());
            if self.reloaded.contains(node) {
                // a reload that ends the service again during its recovery would count as a failed start
                if self.worst == Reloaded::Ended {
                    let _ = self.sender.await_idle(Some(before), self.voice);
                }
                let job = Job::Reload { subject: self.sender.subject.clone(), tests_first: false };
                let Report { failure, reloaded, .. } = self.ask(node, job);
                // the cluster has noticed the bad edit, and is restarting the service; its result is reported below
                let is_recovering = reloaded == Some(Reloaded::Ended)
                    && self.sender.fail_counts().is_ok_and(|now| now != *before);
                let failure = failure.filter(|_| !is_recovering).map(|it| self.sender.local.masked(&it));
                lines.extend(failure.map(|it| format!("With its old files on {node}, {it}.")));
            }
        }
        if restored.len() == self.changed.len() {
            let state = if restored.is_empty() {
                "No other host was changed."
            } else {
                "The other hosts have their old files."
            };
            lines.insert(0, state.to_owned());
        }
        lines.push("This host keeps your edit.".to_owned());
        lines.extend(self.surplus());
        lines.extend(self.way_back());
        if self.worst == Reloaded::Ended || self.failed_check_on.is_some() {
            lines.push(
                "If the files are right, and a reload is not enough, use --no-reload and restart the service."
                    .to_owned(),
            );
        }
        if !self.reloaded.is_empty() {
            lines.extend(self.sender.recover(before, &restored, self.worst == Reloaded::Ended, self.voice));
        }
        lines.extend(self.outage());
        lines
    }

    /// For a sender whose own service has failed its check, and still runs with the edit.
    fn outage(&mut self) -> Option<String> {
        let own = self.sender.local.status.node.clone();
        let name = self.sender.subject.clone().filter(|_| self.failed_check_on.as_ref() == Some(&own))?;
        let service = self.sender.local.service_without_files(&self.sender.subject).ok()?;
        service.runs_on.contains(&own).then(|| {
            format!("Clients of {name} are affected until you undo the edit, or the cluster moves it. That can take over a minute.")
        })
    }

    /// A file that was deleted here can be why the new files fail elsewhere, as a second default site does.
    fn surplus(&self) -> Option<String> {
        let target = self.plan.targets.iter().find(|it| self.changed.last() == Some(&it.node))?;
        let mut kept = target.steps.iter().filter(|it| *it.1 == Step::Keep).map(|it| it.0.display());
        let first = kept.next()?;
        let more = match kept.count() {
            0 => String::new(),
            count => format!(" and {count} more"),
        };
        Some(format!(
            "{} also has {first}{more}, which this host lacks. If you have deleted that here, add --delete.",
            target.node
        ))
    }

    /// For a sender whose own service has read the edit.
    fn way_back(&self) -> Option<String> {
        let name = self
            .sender
            .subject
            .as_ref()
            .filter(|_| self.reloaded.contains(&self.sender.local.status.node))?;
        let standby = self.plan.targets.iter().find(|it| it.has_changes())?;
        let has_new = standby.steps.values().any(|it| *it == Step::Create);
        let first = if has_new { "delete the new files here, and " } else { "" };
        let option = if self.sender.only_certificates { " --certificates" } else { "" };
        Some(format!(
            "To get the old files back, {first}run 'systole service sync {name}{option} --overwrite-newer' on {}.",
            standby.node
        ))
    }
}
