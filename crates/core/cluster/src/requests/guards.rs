//! Data guards (rule 5c.9.5) are checked before a change is broadcast, so members of every release apply the same edit.

use cib::origin::{Author, Origins};
use serde::{Deserialize, Serialize};

use super::MOST_WAITING;
use super::peers::Constraints;
use super::{Requests, ask_all};
use crate::context::Context;
use crate::{CibChange, Client, Edit, Refusal, RefusalCode, Reply, RequestId, Severity};

/// How often a replacement is checked again because another change was delivered first.
const RETRIES: u8 = 20;

/// A change of a client of this node, between its check and its delivery.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Checked {
    id: RequestId,
    warnings: Vec<String>,
    /// A replacement as the client sent it, and the version against which it was checked.
    replacement: Option<(CibChange, (u64, u64))>,
    retries: u8,
}

impl Requests {
    /// The change as it is broadcast. A replacement is valid only for the present version, so that it cannot drop a guard
    /// whose message is still in flight.
    pub(super) fn check_change(
        &mut self,
        id: RequestId,
        client: &Client,
        change: CibChange,
        retries: u8,
        cx: &Context,
    ) -> Result<CibChange, Refusal> {
        let is_agent = client.agent.is_some()
            || cib::origin::is_hana_hook(client.login.as_deref().or(client.user.as_deref()), &client.program);
        let is_pinned = !is_agent && retries < RETRIES && cib::guard::is_replacement(&change.operation);
        let replacement = is_pinned.then(|| (change.clone(), epochs(cx)));
        let mut operation = cx.replica().resolve(change.operation, client)?;
        let warnings = match is_agent {
            true => Vec::new(),
            false => cx.replica().review_guards(&mut operation, client, &origins(cx)).into_warnings(),
        };
        if is_pinned {
            operation = Edit::Expecting(cx.replica().version().into(), Box::new(operation));
        }
        if is_pinned || !warnings.is_empty() {
            // a message that is lost leaves its entry behind
            if self.checked.len() >= MOST_WAITING {
                self.checked.remove(0);
            }
            self.checked.push(Checked { id, warnings, replacement, retries });
        }
        Ok(CibChange { operation, dry_run: change.dry_run })
    }

    /// Sends the reply to a delivered request, with the warnings of its check; or checks and broadcasts it again.
    /// `before`: see [`super::constraints_before`].
    pub fn conclude(
        &mut self,
        id: RequestId,
        client: Client,
        mut reply: Reply,
        before: Option<Constraints>,
        cx: &mut Context,
    ) {
        let checked = self.checked.iter().position(|it| it.id == id).map(|index| self.checked.remove(index));
        match (checked, &mut reply) {
            (
                Some(Checked { replacement: Some((change, checked_at)), retries, .. }),
                Reply::Refused(refusal),
            ) if refusal.code == RefusalCode::OldVersion && checked_at != epochs(cx) => {
                let checked = self.check_change(id, &client, change, retries + 1, cx);
                return ask_all(id, client, checked.map(crate::Request::Change), cx);
            }
            (Some(checked), Reply::Changed { warnings, .. }) => {
                for warning in &checked.warnings {
                    cx.notice(Severity::Warning, warning.clone());
                }
                warnings.extend(checked.warnings);
            }
            _ => {}
        }
        self.reply_when_shared(id, reply, before, cx);
    }
}

fn epochs(cx: &Context) -> (u64, u64) {
    let version = cx.replica().version();
    (version.admin_epoch.into(), version.epoch.into())
}

/// The history of the items that can be guards.
fn origins(cx: &Context) -> Origins {
    let mut origins = Origins::default();
    for it in cx.store.changes().after(0) {
        let (user, agent) = (it.user.as_deref(), it.agent.as_deref());
        let items = it.differences.iter().map(|it| it.item());
        origins.add(
            Author { at: it.at, node: &it.node, program: &it.program, user, agent },
            items.filter(|it| matches!(it.kind, "node" | "crm_config" | "rsc_location")),
        );
    }
    origins
}
