//! Asks the other nodes what a copy would change, and what it would leave out. It changes nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use checks::files::merge::Answer;
use checks::files::record::{FileRecord, Layout, Sent};

use super::{Flags, Sender};
use crate::fleet::Trouble;
use crate::sync::memory::Synced;
use crate::sync::own_lines::{self, Knowledge};
use crate::sync::tree::Tree;
use crate::sync::{Job, Order, Report, Step, has_any_at};

/// Of the changed files together. Their bytes take two characters each in a message.
const MAX_CHANGED: usize = 64 << 20;
const MAX_CHANGED_FOR_0_6_0: usize = 1800 << 10;

/// So many files of a refusal, or of one kind of step on one node, are named.
const LISTED: usize = 20;

#[derive(Default)]
pub(super) struct Plan {
    pub targets: Vec<Target>,
    /// The order before it is fitted to a node.
    pub whole: Order,
    /// For the user: the nodes that are left out.
    pub lines: Vec<String>,
    /// The lines for `--diff`.
    pub diffs: Vec<String>,
    /// Why nothing may be copied.
    pub refusal: Option<String>,
    /// The lines of each regular file that name a host.
    sent: BTreeMap<PathBuf, Sent>,
    has_all_nodes: bool,
}

/// A node that takes part.
pub(super) struct Target {
    pub node: String,
    pub order: Order,
    pub steps: BTreeMap<PathBuf, Step>,
    /// For the user.
    pub lines: Vec<String>,
    /// It has release 0.6.0.
    pub is_older: bool,
    /// What it remembers now, and the digests that the differing files will have there.
    pub memory: BTreeMap<PathBuf, Synced>,
    pub digests: BTreeMap<PathBuf, String>,
    /// Of the files that it will have from this sync. Empty for release 0.6.0, which has no record.
    layouts: BTreeMap<PathBuf, Layout>,
}

impl Target {
    pub fn has_changes(&self) -> bool {
        self.steps.values().any(|it| matches!(it, Step::Create | Step::Replace | Step::Adjust | Step::Delete))
    }
}

impl Plan {
    /// By node: what it has to remember after the sync with this id. `own` is this node.
    pub fn records(&self, own: &str, id: &str) -> BTreeMap<String, BTreeMap<PathBuf, FileRecord>> {
        let mut all: BTreeMap<String, BTreeMap<_, _>> = BTreeMap::new();
        for (path, sent) in &self.sent {
            let receivers =
                self.targets.iter().filter_map(|it| Some((&*it.node, it.layouts.get(path)?.clone())));
            let (nodes, layouts): (Vec<_>, Vec<_>) =
                [(own, sent.exact_copy())].into_iter().chain(receivers).unzip();
            // alone, this host has learnt nothing about its lines
            if nodes.len() > 1 {
                let is_complete = self.has_all_nodes && nodes.len() > self.targets.len();
                for (node, record) in nodes.into_iter().zip(sent.records(&layouts, is_complete, id)) {
                    all.entry(node.to_owned()).or_default().insert(path.clone(), record);
                }
            }
        }
        all
    }
}

impl Sender {
    /// # Errors
    /// The plan cannot be made.
    pub(super) fn plan(&mut self, flags: &Flags) -> io::Result<Plan> {
        let mut whole = self.order(flags);
        let mut plan = Plan::default();
        let compared = self.compare(&whole, &mut plan.lines);
        plan.has_all_nodes = self.missed.is_empty();
        let words = compared.iter().filter_map(|(_, report)| report.words.as_deref());
        let words = Vec::from_iter(words.chain([&self.service.own_words[..]]));
        let hosts = checks::files::host_words(&self.service.nodes, &words);
        let mut known = Knowledge { hosts, answers: self.answers(flags)?, ..Knowledge::default() };
        // release 0.6.0 does not report its addresses, but this host reaches it at one of them
        let older = compared.iter().filter(|(_, report)| report.words.is_none());
        let host = |node: &str| self.fleet.identity().hosts().get(&self.fleet.host_of(node)?);
        known.hosts.extend(older.filter_map(|(node, _)| Some(host(node)?.address.clone())));
        let (record, tree) = (own_lines::load(&self.places)?, Tree::of(&self.places));
        for (path, file) in whole.files.iter().filter(|(_, it)| !it.is_link) {
            let own = own_lines::of_file(&record, &tree, path);
            plan.sent.insert(
                path.clone(),
                Sent::of(file.bytes(), own, &known.hosts, &self.service.ignored_in(path)),
            );
            known.records.extend(own.map(|it| (path.clone(), it.clone())));
        }
        whole.knowledge = Some(known);
        if self.service.files.is_cut_short {
            self.gaps.insert(cut_short(&self.local.status.node));
        }
        let mut refusals = Vec::new();
        for (node, comparison) in compared {
            let target = self.target(node, &whole, comparison, flags, &mut plan)?;
            let refused = target.steps.iter().filter(|(_, step)| matches!(step, Step::Refuse(_)));
            refusals.extend(refused.map(|(path, step)| describe(&target.node, path, step)));
            plan.targets.push(target);
        }
        let missed = self.missed_sync(&plan.targets).filter(|_| !flags.overwrite_newer);
        plan.refusal = missed.or_else(|| (!refusals.is_empty()).then(|| abridged(refusals)));
        plan.whole = whole;
        Ok(plan)
    }

    /// The nodes that take part, each with the files that differ there.
    fn compare(&mut self, whole: &Order, lines: &mut Vec<String>) -> Vec<(String, Report)> {
        let mut digests =
            BTreeMap::from_iter(whole.files.iter().map(|(path, it)| (path.clone(), it.digest())));
        digests.extend(self.skipped.iter().filter_map(|(path, it)| Some((path.clone(), it.digest.clone()?))));
        let others = self.local.status.members.iter().filter(|it| it.name != self.local.status.node);
        let mut compared = Vec::new();
        for (node, is_member) in Vec::from_iter(others.map(|it| (it.name.clone(), it.member))) {
            let job =
                Job::Compare { subject: self.subject.clone(), digests: digests.clone(), with_memory: true };
            let reason = match is_member.then(|| self.ask(&node, job)) {
                Some(Ok(report)) => {
                    compared.extend((!report.is_banned).then_some((node, report)));
                    continue;
                }
                Some(Err(trouble @ Trouble::Broken(_))) => {
                    format!("{trouble}; this needs release 0.6.0 there")
                }
                Some(Err(trouble)) => trouble.to_string(),
                None => "it is offline".to_owned(),
            };
            lines.push(format!("{node}: left out: {reason}"));
            self.missed.push(node);
        }
        compared
    }

    /// By the paths that the search has found, to which the user's paths may be links.
    fn answers(&self, flags: &Flags) -> io::Result<BTreeMap<PathBuf, Answer>> {
        let keep = flags.keep_lines.iter().map(|it| (it, Answer::Keep));
        let mut answers = BTreeMap::new();
        for (given, answer) in keep.chain(flags.replace_lines.iter().map(|it| (it, Answer::Replace))) {
            let real = given.canonicalize().ok();
            let regular = self.files.iter().filter(|(_, it)| !it.is_link).map(|(path, _)| path);
            let paths = Vec::from_iter(regular.filter(|it| real.is_some() && it.canonicalize().ok() == real));
            let shown = given.display();
            if paths.is_empty() {
                let text = format!(
                    "{shown} is not among the files that are copied; 'systole service files' lists them"
                );
                return Err(io::Error::other(text));
            }
            if paths
                .into_iter()
                .any(|path| answers.insert(path.clone(), answer).is_some_and(|it| it != answer))
            {
                return Err(io::Error::other(format!(
                    "use only one of --keep-lines and --replace-lines for {shown}"
                )));
            }
        }
        Ok(answers)
    }

    fn target(
        &mut self,
        node: String,
        whole: &Order,
        comparison: Report,
        flags: &Flags,
        plan: &mut Plan,
    ) -> io::Result<Target> {
        let differs = |path: &Path| comparison.steps.contains_key(path);
        let is_older = comparison.words.is_none();
        let mut order = whole.clone();
        order.files.iter_mut().filter(|(path, _)| !differs(path)).for_each(|(_, it)| it.content = None);
        order.knowledge.iter_mut().for_each(|it| it.records.retain(|path, _| differs(path)));
        if is_older {
            // without them, it takes no line of its own for one of this host
            order.words.clear();
        }
        let (limit, shown) = match is_older {
            true => (MAX_CHANGED_FOR_0_6_0, "1.75 MiB, the limit of its release 0.6.0"),
            false => (MAX_CHANGED, "64 MiB"),
        };
        if order.files.values().map(|it| it.bytes().len()).sum::<usize>() > limit {
            return Err(io::Error::other(format!(
                "the changed files for {node} are together larger than {shown}: copy the large ones in another way, or exclude them"
            )));
        }
        let mut report = self
            .ask(&node, Job::Plan(order.clone()))
            .map_err(|it| io::Error::other(format!("{node}: {it}")))?;
        order.with_diffs = false;
        let mut steps = report.steps;
        steps.retain(|path, _| {
            let stays = !order.files.contains_key(path) && !self.is_surplus(path);
            order.present.extend(stays.then(|| path.clone()));
            !stays
        });
        if is_older {
            withhold(&mut order, &mut steps, &plan.sent);
        }
        let skipped = self.skipped.iter().filter(|(path, it)| it.digest.is_none() || differs(path));
        steps.extend(skipped.map(|(path, it)| (path.clone(), Step::Skip(it.reason.clone()))));
        let is_skipped = |path: &Path| matches!(steps.get(path), Some(Step::Skip(_)));
        let left_out = steps
            .keys()
            .filter(|it| is_skipped(it) && (differs(it) || self.skipped.contains_key(*it)))
            .count();
        if left_out > 0 {
            let upgrade = if is_older { "upgrade it, " } else { "" };
            self.gaps.insert(format!(
                "{node} lacks the changes of the files that are not copied: {upgrade}copy them in another way, or leave them out \
                 with 'systole service files --exclude'"
            ));
        }
        if comparison.is_cut_short {
            self.gaps.insert(cut_short(&node));
        }
        let mut lines = describe_all(&node, &steps, flags.dry_run);
        for (path, diff) in report.diffs.iter().filter(|(path, _)| steps.contains_key(*path)) {
            plan.diffs.push(format!("--- {} on {node}\n+++ after the sync\n{diff}", path.display()));
        }
        if flags.diff && is_older && !steps.is_empty() {
            plan.diffs.push(format!("{node} has release 0.6.0, which cannot show differences"));
        }
        if steps.is_empty() {
            let has_all =
                !comparison.is_cut_short && !self.service.files.is_cut_short && self.unapproved().is_empty();
            let state = match () {
                () if !has_all => "has the same files, apart from those that this sync has left out",
                () if comparison.steps.is_empty() && self.only_certificates => "has the same certificates",
                () if comparison.steps.is_empty() => "has the same files",
                () => "has the same files apart from its own lines",
            };
            lines.push(format!("{node}: {state}"));
        }
        lines.extend(report.notes.iter().map(|it| format!("{node}: {it}")));
        let mut layouts = BTreeMap::new();
        for (path, sent) in plan.sent.iter().filter(|(path, _)| !is_older && !is_skipped(path)) {
            let layout = if differs(path) {
                report.layouts.remove(path).unwrap_or_default()
            } else {
                sent.exact_copy()
            };
            layouts.insert(path.clone(), layout);
        }
        Ok(Target {
            node,
            order,
            steps,
            lines,
            is_older,
            layouts,
            memory: comparison.memory,
            digests: report.digests,
        })
    }

    /// For another host's file. This host's search omits data and unreadable directories, so its entries do not show that.
    pub(super) fn is_surplus(&self, path: &Path) -> bool {
        self.service.ban(path, true).is_none()
            && path.symlink_metadata().is_err_and(|it| it.kind() == io::ErrorKind::NotFound)
    }

    fn order(&self, flags: &Flags) -> Order {
        let (tree, found) = (Tree::of(&self.places), &self.service.files);
        let mut files = self.files.clone();
        files.retain(|path, _| self.approved.contains(path));
        // a link without its target would break the service
        let is_needed = |path: &PathBuf| self.files.contains_key(path) && !self.approved.contains(path);
        for link in found.entries.iter().filter(|it| is_needed(it.0)).flat_map(|it| &it.1.links) {
            files.remove(link);
        }
        let above = BTreeSet::from_iter(files.keys().flat_map(|it| it.ancestors().skip(1)));
        let is_approved = |it: &&PathBuf| has_any_at(&self.approved, it);
        let has_approved = |it: &&PathBuf| {
            is_approved(it) || it.starts_with("/etc/systemd/system") && !self.approved.is_empty()
        };
        Order {
            subject: self.subject.clone(),
            directories: above
                .into_iter()
                .filter_map(|it| Some((it.to_owned(), tree.directory(it)?)))
                .collect(),
            trees: found
                .trees
                .iter()
                .filter(|_| !found.is_cut_short && !self.only_certificates)
                .filter(has_approved)
                .cloned()
                .collect(),
            present: found.entries.keys().filter(|it| it.symlink_metadata().is_ok()).cloned().collect(),
            files,
            words: self.service.own_words.clone(),
            knowledge: None,
            delete: flags.delete,
            overwrite_newer: flags.overwrite_newer,
            only_certificates: self.only_certificates,
            with_diffs: flags.diff,
        }
    }
}

/// Takes the files out of the order that release 0.6.0 could damage. It cannot tell its own lines from edited ones, and it
/// deletes the ACL of a file that it writes; an ACL here is the only sign of one there.
fn withhold(order: &mut Order, steps: &mut BTreeMap<PathBuf, Step>, sent: &BTreeMap<PathBuf, Sent>) {
    let known = order.knowledge.take().unwrap_or_default();
    order.files.retain(|path, file| {
        let is_new = steps.get(path) == Some(&Step::Create);
        let names_host = known.records.get(path).is_some_and(FileRecord::has_slots)
            || !is_new && sent.get(path).is_some_and(|it| !it.is_empty());
        let reason = match () {
            () if file.attributes.mask.is_some() && !is_new => "has an ACL, which release 0.6.0 there would delete",
            () if file.content.is_some() && names_host && known.answers.get(path) != Some(&Answer::Replace) => {
                "names a host, which needs a later release than 0.6.0 there, or --replace-lines for an exact copy"
            }
            () => return true,
        };
        match file.content {
            Some(_) => steps.insert(path.clone(), Step::Skip(reason.to_owned())),
            None => steps.remove(path),
        };
        false
    });
}

fn cut_short(node: &str) -> String {
    format!(
        "the search on {node} has reached its limit, so changed files may have been missed: leave a large directory out with \
         'systole service files --exclude', and copy it in another way"
    )
}

/// The first of these lines, and the number of the others.
pub(super) fn abridged(mut lines: Vec<String>) -> String {
    let more = lines.len().saturating_sub(LISTED);
    lines.truncate(LISTED);
    lines.extend((more > 0).then(|| format!("  and {more} more")));
    lines.join("\n")
}

/// Without `all`, many steps of one kind get one line.
fn describe_all(node: &str, steps: &BTreeMap<PathBuf, Step>, all: bool) -> Vec<String> {
    let kinds = [(Step::Create, "created"), (Step::Replace, "replaced"), (Step::Delete, "deleted")];
    let counted = kinds.map(|(kind, verb)| (steps.values().filter(|it| **it == kind).count(), kind, verb));
    let many = Vec::from_iter(counted.into_iter().filter(|(count, ..)| *count > LISTED && !all));
    let named = steps.iter().filter(|(_, step)| many.iter().all(|(_, kind, _)| kind != *step));
    let sums = many.iter().map(|(count, _, verb)| format!("{node}: {count} files are {verb}"));
    sums.chain(named.map(|(path, step)| describe(node, path, step))).collect()
}

fn describe(node: &str, path: &Path, step: &Step) -> String {
    let text = match step {
        Step::Create => "is created",
        Step::Replace => "is replaced",
        Step::Adjust => "gets this host's owner and mode",
        Step::Delete => "is deleted",
        Step::Keep => "exists only there, and stays; --delete removes it",
        Step::Skip(reason) => &format!("{reason}, and is not copied"),
        Step::Refuse(reason) => reason,
    };
    format!("{node}: {} {text}", path.display())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sync::{Attributes, File};

    #[test]
    fn release_0_6_0_gets_no_file_that_it_could_damage() {
        // the path, its content if that differs, whether it has an ACL, and the receiver's step
        let cases = [
            ("/plain", Some("size 1"), false, Some(Step::Replace)),
            ("/list", Some("server node1"), false, Some(Step::Replace)),
            ("/mirror", Some("server node1"), false, None),
            ("/answered", Some("server node1"), false, Some(Step::Replace)),
            ("/new", Some("server node1"), true, Some(Step::Create)),
            ("/key", Some("key"), true, Some(Step::Replace)),
            ("/same-key", None, true, Some(Step::Adjust)),
        ];
        let known =
            Knowledge { answers: [("/answered".into(), Answer::Replace)].into(), ..Knowledge::default() };
        let mut order = Order { knowledge: Some(known), ..Order::default() };
        let (mut steps, mut sent) = (BTreeMap::new(), BTreeMap::new());
        for (path, content, has_acl, step) in cases {
            let attributes = Attributes {
                user: "root".into(),
                group: "root".into(),
                mode: 0o600,
                mask: has_acl.then_some(4),
            };
            let file = File {
                attributes,
                is_link: false,
                modified: (0, 0),
                content: content.map(Into::into),
                xattrs: None,
            };
            sent.insert(PathBuf::from(path), Sent::of(file.bytes(), None, &["node1".to_owned()].into(), &[]));
            steps.extend(step.map(|it| (PathBuf::from(path), it)));
            order.files.insert(path.into(), file);
        }
        withhold(&mut order, &mut steps, &sent);
        assert_eq!(Vec::from_iter(order.files.keys()), ["/answered", "/new", "/plain"].map(Path::new));
        steps.retain(|path, _| !order.files.contains_key(path));
        assert_eq!(Vec::from_iter(steps.keys()), ["/key", "/list", "/mirror"].map(Path::new));
        assert!(steps.values().all(|it| matches!(it, Step::Skip(_))));
    }
}
