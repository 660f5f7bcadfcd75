//! What an order would change on the receiver.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use checks::files::record::{Layout, Record};
use checks::files::{Role, Service, policy};

use super::tree::Tree;
use super::xattrs::{group_of, with_group};
use super::{Attributes, File, Order, Report, Step, own_lines};
use crate::Places;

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
    plan: Plan,
}

impl Plan {
    /// # Errors
    /// The host's record cannot be read.
    pub fn of(places: &Places, service: &Service, order: &Order) -> io::Result<Plan> {
        let record = own_lines::load(places)?;
        let mut planner = Planner { tree: Tree::of(places), service, order, record, plan: Plan::default() };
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
            let is_surplus = order.present.iter().all(|it| !it.starts_with(path))
                && order.trees.iter().any(|it| path.starts_with(it));
            let may_go =
                entry.role.is_copied() && service.ban(path, entry.role == Role::Certificate).is_none();
            if is_surplus && may_go && self.tree.read(path).is_ok_and(|it| it.is_some()) {
                self.plan
                    .report
                    .steps
                    .insert(path.clone(), if order.delete { Step::Delete } else { Step::Keep });
                self.plan.changes.extend(order.delete.then(|| (path.clone(), None)));
            }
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
        let file = self.result(path, new, old.as_ref())?;
        let step = match &old {
            None => Step::Create,
            Some(old) if file.digest() == old.digest() && file.attributes == old.attributes => {
                return Ok(None);
            }
            Some(old) if file.digest() == old.digest() => Step::Adjust,
            Some(old) if old.modified > new.modified && !self.order.overwrite_newer => {
                return Err(io::Error::other(
                    "is newer there: copy from that host, or use --overwrite-newer",
                ));
            }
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
