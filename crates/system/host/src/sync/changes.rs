//! What an order would change on the receiver.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use checks::files::record::{Layout, Record};
use checks::files::{Role, Service, policy};

use super::memory::Memory;
use super::tree::Tree;
use super::xattrs::{group_of, with_group};
use super::{Attributes, File, Order, Report, Step, diff, has_any_at, own_lines};
use crate::Places;

/// So many files of a plan get a diff.
const MAX_DIFFS: usize = 100;

#[derive(Default)]
pub(super) struct Plan {
    /// Its notes and refusals may quote a file.
    pub report: Report,
    /// What each of the changed paths becomes.
    pub changes: BTreeMap<PathBuf, Option<File>>,
}

struct Planner<'a> {
    tree: Tree,
    service: &'a Service,
    order: &'a Order,
    record: Record,
    memory: Memory,
    plan: Plan,
}

impl Plan {
    /// # Errors
    /// The host's record cannot be read.
    pub fn of(places: &Places, service: &Service, order: &Order) -> io::Result<Plan> {
        let record = own_lines::load(places)?;
        let mut planner = Planner {
            tree: Tree::of(places),
            service,
            order,
            record,
            memory: Memory::load(places)?,
            plan: Plan::default(),
        };
        for (path, new) in &order.files {
            let step = planner.file(path, new).unwrap_or_else(|it| Some(Step::Refuse(it.to_string())));
            planner.plan.report.steps.extend(step.map(|it| (path.clone(), it)));
        }
        for (path, _) in order.directories.iter().filter(|(_, it)| it.mask.is_some()) {
            if planner.tree.lacks(path) {
                planner.plan.report.notes.push(acl_warning(path));
            }
        }
        planner.surplus_files();
        Ok(planner.plan)
    }
}

impl Planner<'_> {
    fn surplus_files(&mut self) {
        let Planner { order, service, .. } = *self;
        for (path, entry) in &service.files.entries {
            let is_surplus =
                !has_any_at(&order.present, path) && path.ancestors().any(|it| order.trees.contains(it));
            let may_go =
                || entry.role.is_copied() && service.ban(path, entry.role == Role::Certificate).is_none();
            let Some(old) = (is_surplus && may_go()).then(|| self.tree.read(path).ok()?).flatten() else {
                continue;
            };
            let is_spared =
                order.delete && !order.overwrite_newer && self.memory.is_new(&order.subject, path);
            if is_spared {
                self.plan.report.notes.push(format!(
                    "{} was created there since the last sync, so this run keeps it: a sync on that node copies it",
                    path.display()
                ));
            }
            let step = match self.conflict(path, Some(&old), None) {
                _ if !order.delete || is_spared => Step::Keep,
                Some(reason) => Step::Refuse(reason.to_owned()),
                None => Step::Delete,
            };
            if step != Step::Keep {
                self.note_diff(path, Some(&old), None);
                self.plan.changes.insert(path.clone(), None);
            }
            self.plan.report.steps.insert(path.clone(), step);
        }
    }

    fn conflict(&self, path: &Path, old: Option<&File>, new: Option<&File>) -> Option<&'static str> {
        self.memory.conflict(&self.order.subject, path, old, new).filter(|_| !self.order.overwrite_newer)
    }

    fn note_diff(&mut self, path: &Path, old: Option<&File>, new: Option<&File>) {
        let diffs = &mut self.plan.report.diffs;
        if self.order.with_diffs && old.map(File::digest) != new.map(File::digest) {
            let text = match diffs.len() < MAX_DIFFS {
                true => diff::between(path, old, new),
                false => format!("(only {MAX_DIFFS} files are shown)"),
            };
            diffs.insert(path.to_owned(), text);
        }
    }

    /// `None` if the host has it already. An error refuses the whole copy.
    fn file(&mut self, path: &Path, new: &File) -> io::Result<Option<Step>> {
        let is_certificate = new.is_link || new.content.is_none() || policy::is_pem(new.bytes());
        let ban = match self.service.ban(path, is_certificate) {
            None => self.service.ban(&self.tree.real(path)?, is_certificate),
            ban => ban,
        };
        if let Some(reason) = ban {
            return Ok(Some(Step::Skip(format!("{reason} there"))));
        }
        self.tree.ids(&new.attributes)?;
        let old = self.tree.read(path)?;
        let file = self.result(path, new, old.as_ref());
        if new.content.is_some() {
            self.note_diff(path, old.as_ref(), Some(file.as_ref().unwrap_or(new)));
        }
        let file = file?;
        let digest = file.digest();
        let is_same = old.as_ref().is_some_and(|it| it.digest() == digest);
        // release 0.6.0 could not receive so long an answer
        if new.content.is_some() && self.order.knowledge.is_some() {
            self.plan.report.digests.insert(path.to_owned(), digest);
        }
        if let Some(reason) = (!is_same).then(|| self.conflict(path, old.as_ref(), Some(new))).flatten() {
            return Err(io::Error::other(reason));
        }
        let step = match &old {
            None => Step::Create,
            Some(old) if is_same && file.attributes == old.attributes => return Ok(None),
            Some(_) if is_same => Step::Adjust,
            Some(_) => Step::Replace,
        };
        match (new.attributes.mask, old.and_then(|it| it.attributes.mask)) {
            (Some(_), None) => self.plan.report.notes.push(acl_warning(path)),
            // release 0.6.0 does not say whether its file has one
            (None, Some(_)) if self.order.knowledge.is_some() => self.plan.report.notes.push(format!(
                "warning: {} keeps an ACL there that it does not have here: compare 'getfacl' on both hosts",
                path.display()
            )),
            _ => {}
        }
        self.plan.changes.insert(path.to_owned(), Some(file));
        Ok(Some(step))
    }

    /// The sender's file, with what this host keeps of its own.
    fn result(&mut self, path: &Path, new: &File, old: Option<&File>) -> io::Result<File> {
        let mut file = File { xattrs: None, ..new.clone() };
        if new.content.is_none() {
            let old = old.ok_or_else(|| io::Error::other("was removed in the meantime"))?;
            file.content = old.content.clone();
            file.is_link = old.is_link;
        } else if !new.is_link {
            let record = own_lines::of_file(&self.record, &self.tree, path);
            let content = old.filter(|it| !it.is_link).map(File::bytes);
            let merged = own_lines::merge(self.order, self.service, path, content, record)?;
            self.plan.report.notes.extend(own_lines::notes(self.order, path, &merged));
            if merged.layout != Layout::default() {
                self.plan.report.layouts.insert(path.to_owned(), merged.layout);
            }
            file.content = Some(merged.content.into());
        }
        if let Some(old) = old.filter(|it| it.is_link == file.is_link) {
            file.xattrs = old.xattrs.clone();
            file.attributes = self.with_acl(file.attributes, &old.attributes);
        }
        Ok(file)
    }

    /// The sender's owner and mode, with the mask of this host's ACL or without one.
    fn with_acl(&self, new: Attributes, old: &Attributes) -> Attributes {
        let Some(mask) = old.mask else { return Attributes { mask: None, ..new } };
        // from release 0.6.0, the group's bits may be a mask
        let group = group_of(if self.order.knowledge.is_some() { new.mode } else { old.mode });
        Attributes { mode: with_group(new.mode, group & mask), mask: Some(mask), ..new }
    }
}

fn acl_warning(path: &Path) -> String {
    format!(
        "warning: {} has an ACL here, which is not copied: compare 'getfacl' on both hosts",
        path.display()
    )
}
