//! The check of the configuration that a command has made. Every command gets the warnings; this module lists the few
//! cases that are refused.

use change::catalog::Catalog;
use change::checks::conflicts::{self, Conflict};
use change::checks::{Holder, last_device};
use change::{Configuration, Finding, Severity};

use super::edit::severity;
use super::{Command, Edit, Family};
use crate::wording::Told;
use crate::words::{Options, Result};

/// The command whose result is checked.
pub struct Origin<'a> {
    /// The command line without its options.
    pub words: &'a [&'a str],
    pub options: &'a Options,
    pub is_live: bool,
}

impl Origin<'_> {
    /// Adds what the command has made wrong to `told`, and fails if that is an error.
    pub fn check(
        &self,
        before: &Configuration,
        after: &Configuration,
        catalog: &dyn Catalog,
        told: &mut Told,
    ) -> Result<()> {
        let command = match self.words {
            ["resource", "clone" | "promotable", id, ..] => Command::Clone(id),
            [_, "disable" | "safe-disable" | "delete" | "remove", ..] => Command::Update(Family::Stonith),
            [_, "create", ..] => Command::Create(Family::Resource),
            _ => Command::Other,
        };
        let mut edit = Edit::new(command, self.options.force).with_agents(catalog);
        conflicts::check(Some(before), after, &mut edit.review, |it| {
            let refusal = self.refusal(it, before, after).filter(|_| !it.is_implied);
            refusal.unwrap_or_else(|| it.advisory())
        });
        // in a file nothing is at stake yet
        if let Some((id, finding)) = last_device(before, after).filter(|_| self.is_live) {
            let is_named = matches!(command, Command::Update(_)) && self.words[2..].contains(&&*id);
            edit.review.report_as(
                if is_named { severity(&finding) } else { Severity::Warning },
                &id,
                finding,
            );
        }
        edit.report(after, told)
    }

    /// The severity of a conflict that this command refuses.
    fn refusal(
        &self,
        conflict: &Conflict,
        before: &Configuration,
        after: &Configuration,
    ) -> Option<Severity> {
        let had = |name: &str| before.meta(before.resource(&conflict.resource)?, name);
        let sets = |name: &str, value: &str| {
            self.words.contains(&&*format!("{name}={value}")) && had(name).as_deref() != Some(value)
        };
        let is_refused = match (&conflict.finding, self.words) {
            (Finding::NeedsOcf { .. } | Finding::NoPromoteAction { .. }, _) => {
                let clone = change::clones::clone_around(after, after.resource(&conflict.resource)?)?;
                before.resource(after.id(clone)).is_none()
            }
            (Finding::ClonedFenceDevice, [_, "clone" | "promotable", id, ..]) => *id == conflict.resource,
            (Finding::UnreachableInBundle { .. }, [_, "create", ..] | [_, "bundle", "update", ..]) => true,
            (Finding::NodeNameTaken { name, by }, words) => match words {
                [_, _, "add-guest", ..] => *by != Holder::ClusterNode || self.options.file.is_none(),
                _ if *by == Holder::ClusterNode => false,
                ["cluster", "node", "add-remote", ..] => true,
                [_, "create", ..] => sets("remote-node", name),
                _ => sets("remote-node", name) && *by != Holder::NodeEntry,
            },
            (Finding::SharedAddress { address, .. }, [_, "update", ..]) if sets("server", address) => {
                return Some(Severity::Forceable);
            }
            (Finding::SharedAddress { .. }, ["cluster", "node", "add-remote" | "add-guest", ..]) => true,
            (Finding::SharedAddress { address, .. }, _) => {
                ["server", "remote-addr", "remote-node"].iter().any(|name| sets(name, address))
            }
            _ => false,
        };
        is_refused.then(|| severity(&conflict.finding))
    }
}
