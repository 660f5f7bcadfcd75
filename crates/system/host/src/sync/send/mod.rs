//! Leads a copy from this host to the other nodes.

mod cluster;
mod history;
mod plan;
mod rollout;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::PathBuf;

use checks::files::{Role, Service, policy};

use super::memory::Memory;
use super::tree::Tree;
use super::{Failure, File, Job, Local, Report, Step, Subject, approvals, has_any_at, receive, turn};
use crate::fleet::{Fleet, Trouble};
use crate::wire::Request;
use crate::{Places, facts};
use plan::Plan;
use rollout::Rollout;

/// The user's side of a sync.
pub trait Voice {
    /// A line about a step.
    fn say(&self, line: &str);
    /// Whether the user wants it to end. The receivers are then restored.
    fn is_interrupted(&self) -> bool;
}

#[derive(Debug, Clone, Default)]
pub struct Flags {
    pub delete: bool,
    pub overwrite_newer: bool,
    pub dry_run: bool,
    pub diff: bool,
    pub no_reload: bool,
    pub only_certificates: bool,
    /// The files in which the other hosts keep the lines that are in question, and those in which they get this host's.
    pub keep_lines: Vec<PathBuf>,
    pub replace_lines: Vec<PathBuf>,
}

pub struct Sender {
    places: Places,
    fleet: Fleet,
    local: Local,
    subject: Subject,
    only_certificates: bool,
    no_reload: bool,
    /// No other sync runs while this is open. A dry run has none.
    _turn: Option<std::fs::File>,
    service: Service,
    memory: Memory,
    files: BTreeMap<PathBuf, File>,
    skipped: BTreeMap<PathBuf, Skipped>,
    approved: BTreeSet<PathBuf>,
    /// What is left out, a sentence each.
    pub warnings: Vec<String>,
    /// The nodes that do not have this host's files now.
    missed: Vec<String>,
    /// Why other nodes may lack some of them, a sentence each.
    gaps: BTreeSet<String>,
}

/// A file of the service that this host cannot send.
struct Skipped {
    /// The end of a sentence about it.
    reason: String,
    /// It shows whether the other hosts have the file already. `None` if the file cannot be read.
    digest: Option<String>,
}

impl Sender {
    /// Waits for other syncs, and then finds and reads the files.
    ///
    /// # Errors
    /// This is not root on a running member, or there is no such service.
    pub fn open(places: &Places, subject: Subject, flags: &Flags, voice: &dyn Voice) -> io::Result<Sender> {
        let fleet = Fleet::open(places)?;
        if facts::nodes(places).is_empty() {
            return Err(io::Error::other("this host is not a member of a cluster: run it on a cluster node"));
        }
        let take_turn = || {
            let status = Local::connect(places)?.status;
            turn::take(places, &status.node, || busy_node(&fleet, &status), &|line| voice.say(line))
        };
        let turn = (!flags.dry_run).then(take_turn).transpose()?;
        let mut local = Local::connect(places)?;
        let (service, tree) = (local.service(&subject)?, Tree::of(places));
        if !service.is_allowed {
            return Err(io::Error::other(
                "the cluster never runs it on this host: copy from a node that may run it",
            ));
        }
        let mut approved = approvals::of(places, &subject)?;
        let mut files = BTreeMap::new();
        let mut unsent = service.files.skipped.clone();
        unsent.retain(|path, _| !policy::is_plain(path) || service.ban(path, true).is_none());
        let mut copied = service.copied();
        if flags.only_certificates {
            let certificates = certificates(&service);
            copied.retain(|path, _| certificates.contains(*path));
            unsent.retain(|path, _| policy::has_certificate_name(path));
        }
        let renewable = BTreeSet::from_iter(approved.iter().map(|it| approvals::without_digits(it)));
        for (path, entry) in copied {
            match tree.read(path) {
                Ok(Some(file)) => match service.ban(path, file.is_link || policy::is_pem(file.bytes())) {
                    None => _ = files.insert(path.clone(), File { xattrs: None, ..file }),
                    Some(reason) => _ = unsent.insert(path.clone(), reason.to_owned()),
                },
                Ok(None) => {}
                Err(error) => _ = unsent.insert(path.clone(), error.to_string()),
            }
            let is_roots = |it: &PathBuf| tree.parent(it).is_ok_and(|it| it.is_some_and(|it| it.is_roots));
            let is_renewed = entry.role == Role::Certificate
                && entry.links.iter().any(|it| approved.contains(it) && is_roots(it))
                && renewable.contains(&approvals::without_digits(path));
            approved.extend(is_renewed.then(|| path.clone()));
        }
        let unread = unsent.iter().filter(|(path, _)| !service.files.skipped.contains_key(*path));
        let unread = unread.map(|(path, reason)| format!("{} {reason}, and is not copied", path.display()));
        let warnings = service
            .files
            .untested
            .iter()
            .filter(|_| !flags.only_certificates)
            .cloned()
            .chain(unread)
            .collect();
        let skipped = unsent.into_iter().map(|(path, reason)| {
            let digest = policy::is_plain(&path).then(|| tree.digest(&path)).flatten();
            (path, Skipped { reason, digest })
        });
        Ok(Sender {
            skipped: skipped.collect(),
            places: places.clone(),
            fleet,
            local,
            subject,
            only_certificates: flags.only_certificates,
            no_reload: flags.no_reload,
            _turn: turn,
            service,
            memory: Memory::load(places)?,
            files,
            approved,
            warnings,
            missed: Vec::new(),
            gaps: BTreeSet::new(),
        })
    }

    /// The files that root has yet to approve. They are not copied.
    pub fn unapproved(&self) -> BTreeSet<PathBuf> {
        self.files.keys().filter(|it| !self.approved.contains(*it)).cloned().collect()
    }

    /// The directories that the search has taken as a whole.
    pub fn trees(&self) -> &BTreeSet<PathBuf> {
        &self.service.files.trees
    }

    /// Approves all of them. It is stored by [`Sender::run`].
    pub fn approve(&mut self) {
        self.approved.extend(self.files.keys().cloned());
    }

    fn ask(&self, node: &str, job: Job) -> Result<Report, Trouble> {
        ask(&self.fleet, &self.local.status.node, node, job)
    }

    /// Copies the approved files, and reloads the service.
    ///
    /// # Errors
    /// The text says whether the other hosts are as before. [`Sender::gaps`] has what a successful run has left out.
    pub fn run(&mut self, flags: &Flags, voice: &dyn Voice) -> io::Result<()> {
        let own = self.local.status.node.clone();
        let unchanged = |text: String| {
            let text = if voice.is_interrupted() { "interrupted" } else { &text };
            io::Error::other(format!("{text}\nNothing was changed."))
        };
        if !flags.dry_run {
            approvals::add(&self.places, &self.subject, &self.approved)?;
        }
        let plan = self.plan(flags).map_err(|it| unchanged(it.to_string()))?;
        plan.diffs.iter().flat_map(|it| it.lines()).for_each(|it| voice.say(it));
        if let Some(refusal) = &plan.refusal {
            let hint = if flags.diff { "" } else { "\n--diff shows the differences." };
            return Err(unchanged(format!("{refusal}{hint}")));
        }
        // an unfinished edit of another file must not hold up a certificate, which the receivers test
        let tested = if self.only_certificates { Report::default() } else { receive::test(&self.service)? };
        if let Some(failure) = tested.failure {
            return Err(unchanged(format!("on {own}, {}", self.local.masked(&failure))));
        }
        let planned = plan.targets.iter().filter(|_| flags.dry_run).flat_map(|it| &it.lines);
        plan.lines.iter().chain(planned).flat_map(|it| it.lines()).for_each(|it| voice.say(it));
        tested.notes.iter().for_each(|it| voice.say(&format!("{own}: {}", self.local.masked(it))));
        if !flags.dry_run {
            let time = jiff::Timestamp::now().strftime("%Y%m%dT%H%M%S");
            let id = format!("{time}-{}", hex::encode(crate::Secret::random(3)?.bytes()));
            let changed = Rollout::new(self, &plan, &id, voice, &tested.notes).run()?;
            self.record(&plan, &id, &changed, voice);
        }
        Ok(())
    }

    /// What a run without an error has left out, a sentence each.
    pub fn gaps(&self) -> Vec<String> {
        let unapproved = (!self.unapproved().is_empty()).then(|| {
            "the paths that need approval were not copied: run it at a terminal, or with --approve".to_owned()
        });
        let missed = (!self.missed.is_empty()).then(|| {
            let nodes = self.missed.join(", ");
            format!("{nodes} did not get the files: run it again later; 'systole verify' shows the difference until then")
        });
        unapproved.into_iter().chain(missed).chain(self.gaps.clone()).collect()
    }

    /// Has the hosts remember the finished sync.
    fn record(&mut self, plan: &Plan, id: &str, changed: &[String], voice: &dyn Voice) {
        let (own, subject) = (self.local.status.node.clone(), self.subject.clone());
        let (mut records, mut memories) = (plan.records(&own, id), self.memories(plan));
        let newer = plan.targets.iter().filter(|it| !it.is_older).map(|it| &it.node);
        for node in [&own].into_iter().chain(newer) {
            if let Some(synced) = memories.remove(node) {
                let whole = (!self.only_certificates).then(|| subject.clone().unwrap_or_default());
                let steps = plan.targets.iter().filter(|it| it.node == *node).flat_map(|it| &it.steps);
                let kept = steps.filter(|it| *it.1 == Step::Keep).map(|it| it.0.clone()).collect();
                let files = records.remove(node).unwrap_or_default();
                let job = Job::Record { files, synced, whole, kept };
                // with its older record, a host asks about the lines that have changed since
                if let Err(trouble) = self.ask(node, job) {
                    voice.say(&format!("{node}: warning: the sync was not recorded there: {trouble}"));
                }
            }
            if self.gaps().is_empty() {
                let done = Failure { service: subject.clone(), only_certificates: self.only_certificates };
                // otherwise the finding stays until the next sync
                let _ = self.ask(node, Job::Resolve(done));
            }
        }
        for target in &plan.targets {
            // without it, root is asked again when that host is the sender
            let _ = self
                .ask(&target.node, Job::Approve { subject: subject.clone(), paths: self.approved.clone() });
        }
        if !changed.is_empty() {
            let what = Sender::title(&subject, self.only_certificates);
            // the host services have logged it too
            let _ = self
                .local
                .client
                .record_notice(&format!("root has copied {what} from {own} to {}", changed.join(", ")));
        }
    }

    /// What such a sync copies, as in "the configuration of shop".
    pub fn title(subject: &Subject, only_certificates: bool) -> String {
        match subject {
            None => "the scripts".to_owned(),
            Some(name) if only_certificates => format!("the certificates of {name}"),
            Some(name) => format!("the configuration of {name}"),
        }
    }
}

fn ask(fleet: &Fleet, own: &str, node: &str, job: Job) -> Result<Report, Trouble> {
    let host = match node == own {
        true => fleet.identity().name.clone(),
        false => fleet.host_of(node).ok_or(Trouble::Unknown)?,
    };
    let answer = fleet.content(&host, &Request::Sync(job))?;
    serde_json::from_slice(answer.bytes()).map_err(|it| Trouble::Broken(it.to_string()))
}

/// The first other member on which a sync is running. One that cannot answer takes no part, or has release 0.6.0.
fn busy_node(fleet: &Fleet, status: &api::Status) -> Option<String> {
    let others = status.members.iter().filter(|it| it.member && it.name != status.node);
    let is_busy = |node: &&String| ask(fleet, &status.node, node, Job::IsBusy).is_ok_and(|it| it.is_busy);
    BTreeSet::from_iter(others.map(|it| &it.name)).into_iter().find(is_busy).cloned()
}

/// The certificates and keys of a service, and the links to their directories.
fn certificates(service: &Service) -> BTreeSet<PathBuf> {
    let with_role =
        |role| service.files.entries.iter().filter(move |(_, it)| it.role == role).map(|(path, _)| path);
    let mut found = BTreeSet::from_iter(with_role(Role::Certificate).cloned());
    let leads_to_one = |link: &&PathBuf| {
        has_any_at(&found, link) || link.canonicalize().is_ok_and(|it| has_any_at(&found, &it))
    };
    let links = Vec::from_iter(with_role(Role::Link).filter(leads_to_one).cloned());
    found.extend(links);
    found
}
