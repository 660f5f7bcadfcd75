//! Leads a copy from this host to the other nodes.

mod plan;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::PathBuf;

use checks::files::{Role, Service, policy};

use super::tree::Tree;
use super::{File, Job, Local, Report, Subject, approvals, receive};
use crate::fleet::{Fleet, Trouble};
use crate::wire::Request;
use crate::{Places, facts};

#[derive(Debug, Clone, Default)]
pub struct Flags {
    pub delete: bool,
    pub overwrite_newer: bool,
    pub dry_run: bool,
    /// The files in which the other hosts keep the lines that are in question, and those in which they get this host's.
    pub keep_lines: Vec<PathBuf>,
    pub replace_lines: Vec<PathBuf>,
}

pub struct Sender {
    places: Places,
    fleet: Fleet,
    local: Local,
    subject: Subject,
    service: Service,
    files: BTreeMap<PathBuf, File>,
    skipped: BTreeMap<PathBuf, Skipped>,
    approved: BTreeSet<PathBuf>,
    /// What is left out, a sentence each.
    pub warnings: Vec<String>,
    /// The nodes that do not have this host's files now.
    pub missed: Vec<String>,
    /// Why other nodes may lack some of them, a sentence each.
    pub gaps: BTreeSet<String>,
}

/// A file of the service that this host cannot send.
struct Skipped {
    /// The end of a sentence about it.
    reason: String,
    /// It shows whether the other hosts have the file already. `None` if the file cannot be read.
    digest: Option<String>,
}

impl Sender {
    /// Finds and reads the files.
    ///
    /// # Errors
    /// This is not root on a running member, or there is no such service.
    pub fn open(places: &Places, subject: Subject) -> io::Result<Sender> {
        let fleet = Fleet::open(places)?;
        if facts::nodes(places).is_empty() {
            return Err(io::Error::other("this host is not a member of a cluster: run it on a cluster node"));
        }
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
        for (path, entry) in service.copied() {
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
                && approvals::is_successor(path, &approved);
            approved.extend(is_renewed.then(|| path.clone()));
        }
        let unread = unsent.iter().filter(|(path, _)| !service.files.skipped.contains_key(*path));
        let unread = unread.map(|(path, reason)| format!("{} {reason}, and is not copied", path.display()));
        let warnings = service.files.untested.iter().cloned().chain(unread).collect();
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
            service,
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
        let host = match node == self.local.status.node {
            true => self.fleet.identity().name.clone(),
            false => self.fleet.host_of(node).ok_or(Trouble::Unknown)?,
        };
        let answer = self.fleet.content(&host, &Request::Sync(job))?;
        serde_json::from_slice(answer.bytes()).map_err(|it| Trouble::Broken(it.to_string()))
    }

    /// Copies the approved files, and reloads the service. `say` gets a line for each step.
    ///
    /// # Errors
    /// The text says whether the other hosts are as before.
    pub fn run(&mut self, flags: &Flags, say: &dyn Fn(&str)) -> io::Result<()> {
        let unchanged = |text: String| io::Error::other(format!("{text}\nNothing was changed."));
        let (own, subject) = (self.local.status.node.clone(), self.subject.clone());
        if !flags.dry_run {
            approvals::add(&self.places, &subject, &self.approved)?;
        }
        let plan = self.plan(flags).map_err(|it| unchanged(it.to_string()))?;
        let tested = receive::test(&self.service)?;
        if let Some(failure) = tested.failure {
            return Err(unchanged(format!("on {own}, {}", self.local.masked(&failure))));
        }
        plan.lines.iter().flat_map(|it| it.lines()).for_each(say);
        let targets = &plan.targets;
        tested.notes.iter().for_each(|it| say(&format!("{own}: {}", self.local.masked(it))));
        if flags.dry_run {
            return Ok(());
        }
        let id = format!(
            "{}-{}",
            jiff::Timestamp::now().strftime("%Y%m%dT%H%M%S"),
            hex::encode(crate::Secret::random(3)?.bytes())
        );
        let (mut changed, mut reloaded) = (Vec::new(), Vec::new());
        let applying = targets
            .iter()
            .filter(|it| it.has_changes())
            .map(|it| (&it.node, Job::Apply { id: id.clone(), order: it.order.clone() }));
        let all = targets.iter().map(|it| &it.node).chain([&own]);
        for (node, job) in applying.chain(all.map(|it| (it, Job::Reload { subject: subject.clone() }))) {
            if matches!(job, Job::Apply { .. }) { &mut changed } else { &mut reloaded }.push(node.clone());
            let report = self
                .ask(node, job)
                .unwrap_or_else(|it| Report { failure: Some(it.to_string()), ..Report::default() });
            if let Some(failure) = report.failure {
                let failure = self.local.masked(&failure);
                return Err(io::Error::other(format!(
                    "on {node}, {failure}\n{}",
                    self.undo(&id, &changed, &reloaded)
                )));
            }
            for note in report.notes.iter().filter(|it| !tested.notes.contains(it)) {
                say(&format!("{node}: {}", self.local.masked(note)));
            }
        }
        for (node, files) in plan.records(&own, &id) {
            // with its older record, a host asks about the lines that have changed since
            if let Err(trouble) = self.ask(&node, Job::Record { files }) {
                say(&format!("{node}: warning: its own lines were not recorded: {trouble}"));
            }
        }
        for target in targets {
            // without it, root is asked again when that host is the sender
            let _ = self
                .ask(&target.node, Job::Approve { subject: subject.clone(), paths: self.approved.clone() });
        }
        if !changed.is_empty() {
            let what =
                subject.map_or_else(|| "the scripts".to_owned(), |it| format!("the configuration of {it}"));
            // the host services have logged it too
            let _ = self
                .local
                .client
                .record_notice(&format!("root has copied {what} from {own} to {}", changed.join(", ")));
        }
        Ok(())
    }

    /// Says how the hosts are afterwards.
    fn undo(&self, id: &str, changed: &[String], reloaded: &[String]) -> String {
        let restore = |node: &String| {
            self.ask(node, Job::Restore { id: id.to_owned() })?;
            if reloaded.contains(node) {
                self.ask(node, Job::Reload { subject: self.subject.clone() }).map(drop)
            } else {
                Ok(())
            }
        };
        let failed = Vec::from_iter(changed.iter().filter_map(|node| {
            let trouble = restore(node).err()?;
            Some(format!("{node} could not be restored ({trouble}); its old files are in /var/lib/systole/host/replaced/{id}."))
        }));
        match failed.is_empty() {
            true => "The other hosts have their old files. This host keeps its own: correct them.".to_owned(),
            false => failed.join("\n"),
        }
    }
}
