//! The sender's use of the hosts' [memories](crate::sync::memory): whether it may send, and what each host remembers afterwards.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::Sender;
use super::plan::{Plan, Target, abridged};
use crate::sync::Step;
use crate::sync::memory::{Source, Synced};

impl Sender {
    fn source(&self, path: &Path) -> Source<'_> {
        Source { node: &self.local.status.node, synced: self.memory.files.get(path) }
    }

    /// The refusal, if a receiver has had a sync that this host has missed.
    pub(super) fn missed_sync(&self, targets: &[Target]) -> Option<String> {
        targets.iter().find_map(|target| {
            let steps = target.steps.iter().filter(|(_, step)| !matches!(step, Step::Adjust | Step::Skip(_)));
            let missed = steps.filter_map(|(path, _)| Some((path, target.memory.get(path)?)));
            let missed = Vec::from_iter(missed.filter(|(path, theirs)| self.source(path).has_missed(theirs)));
            let option = if missed.iter().any(|(_, it)| it.digest.is_none()) { " with --delete" } else { "" };
            let paths = abridged(missed.iter().map(|(path, _)| format!("  {}", path.display())).collect());
            let node = &target.node;
            (!missed.is_empty()).then(|| {
                format!(
                    "this host has missed a sync, so {node} has later versions of these files:\n{paths}\n\
                     Run the sync on {node}{option} first, and then make your edit. To send this host's files anyway, use --overwrite-newer."
                )
            })
        })
    }

    /// By node: what it has to remember after the plan. Alone, a host has synced nothing, and its edits stay unsynced.
    pub(super) fn memories(&self, plan: &Plan) -> BTreeMap<String, BTreeMap<PathBuf, Synced>> {
        let mut all: BTreeMap<String, BTreeMap<_, _>> = BTreeMap::new();
        let sent = plan.whole.files.iter().map(|(path, file)| (path, Some(file.digest())));
        for (path, digest) in sent.chain(self.deleted(plan).into_iter().map(|path| (path, None))) {
            let takes_part = |it: &&Target| !matches!(it.steps.get(path), Some(Step::Skip(_)));
            let receivers = Vec::from_iter(plan.targets.iter().filter(takes_part));
            if receivers.is_empty() {
                continue;
            }
            let older = receivers.iter().filter(|it| it.is_older).map(|it| it.node.clone()).collect();
            let theirs = receivers.iter().filter_map(|it| it.memory.get(path));
            let own = self.source(path).after(digest, theirs, older, crate::now());
            for target in receivers.iter().filter(|it| !it.is_older) {
                let mut synced = own.clone();
                synced.digest = target.digests.get(path).cloned().or(synced.digest);
                all.entry(target.node.clone()).or_default().insert(path.clone(), synced);
            }
            all.entry(self.local.status.node.clone()).or_default().insert(path.clone(), own);
        }
        all
    }

    /// The files of the service that no host has after the plan, although one has had them.
    fn deleted<'a>(&'a self, plan: &'a Plan) -> BTreeSet<&'a PathBuf> {
        let with_step = |wanted: Step| {
            let steps = plan.targets.iter().flat_map(|it| &it.steps);
            BTreeSet::from_iter(steps.filter(|(_, step)| **step == wanted).map(|(path, _)| path))
        };
        let is_gone = |path: &&PathBuf| {
            path.ancestors().any(|it| plan.whole.trees.contains(it))
                && !plan.whole.files.contains_key(*path)
                && self.is_surplus(path)
        };
        let mut deleted = with_step(Step::Delete);
        deleted.extend(self.memory.files.keys().filter(is_gone));
        &deleted - &with_step(Step::Keep)
    }
}
