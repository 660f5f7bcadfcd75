//! Requests of clients, on the node where they are asked.
//!
//! [`Requests`] owns the changes that were checked here and have not been delivered yet. It takes a request, refuses it or
//! prepares it for all members, and concludes it when it comes back. It also owns the replies that wait for other nodes.

mod cleanup;
mod guards;
mod peers;
mod reserved;

use cib::mask::{is_masked, stands_for};
use serde::{Deserialize, Serialize};

use crate::context::Context;
use crate::message::Asked;
use crate::request::refused;
use crate::{
    AttributeAction, AttributeUpdate, Body, Client, Feature, Refusal, RefusalCode, Reply, Request, RequestId,
};
pub(crate) use guards::Checked;
pub(crate) use peers::constraints_before;

/// Most commands that may wait while a join round is under way; further client requests are refused.
const MOST_WAITING: usize = 1024;

const TOO_MANY: &str = "too many requests are pending: try again in a moment";

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Requests {
    checked: Vec<Checked>,
    #[serde(default)]
    waiting: Vec<peers::Waiting>,
}

impl Requests {
    /// Refuses a request, or broadcasts it. Returns it if it concerns this node alone, and the client may make it.
    pub fn take(
        &mut self,
        id: RequestId,
        client: &Client,
        mut request: Request,
        cx: &mut Context,
    ) -> Option<Request> {
        if let Request::UpdateAttribute(AttributeUpdate { node: node @ None, .. }) = &mut request {
            *node = Some(cx.config().name.to_string());
        }
        // users leave some of the room to root and the agents
        let most = if client.restricted { MOST_WAITING / 2 } else { MOST_WAITING };
        let waiting = match request {
            Request::WaitSettled => cx.store.idle_mut().waiting(),
            _ => cx.output.outgoing().postponed(),
        };
        if waiting >= most {
            cx.reply(id, refused(RefusalCode::Busy, TOO_MANY.to_owned()));
        } else if let Err(refusal) =
            crate::store::limits::check_names(&request).and_then(|()| reserved::permit(client, &request, cx))
        {
            cx.reply(id, Reply::Refused(refusal));
        } else if request.is_for_all() {
            // rights count where it is carried out
            let resolved =
                self.resolve(id, client, request, cx).and_then(|it| check_limits_early(client, it, cx));
            if let Ok(request) = &resolved {
                prepare(client, request, cx);
            }
            ask_all(id, client.clone(), resolved, cx);
        } else {
            match cx.store.permit(client, &request) {
                Ok(()) => return Some(request),
                Err(refusal) => cx.reply(id, Reply::Refused(refusal)),
            }
        }
        None
    }

    /// Replaces masks with stored values (rule 5c.9.4) before the broadcast: members of every release then apply the same.
    pub fn resolve(
        &mut self,
        id: RequestId,
        client: &Client,
        request: Request,
        cx: &Context,
    ) -> Result<Request, Refusal> {
        match request {
            Request::Change(change) => self.check_change(id, client, change, 0, cx).map(Request::Change),
            Request::UpdateAttribute(update) => {
                let masked = match &update.action {
                    AttributeAction::Set(value) if is_masked(value) => value,
                    _ => return Ok(Request::UpdateAttribute(update)),
                };
                let node = update.node.as_deref().unwrap_or_default();
                let stored = cx.store.readable_attributes(client, Some(&update.name), Some(node)).pop();
                let stored = stored.filter(|it| !update.pattern && stands_for(masked, &it.value));
                let stored = stored.ok_or_else(|| Refusal {
                    code: RefusalCode::MaskedValue,
                    message: cib::unmask::no_stored_value(&update.name, node, masked),
                })?;
                Ok(Request::UpdateAttribute(AttributeUpdate {
                    action: AttributeAction::Set(stored.value),
                    ..update
                }))
            }
            other => Ok(other),
        }
    }

    pub fn check(&self) {
        assert!(self.checked.len() <= MOST_WAITING, "the checks of lost changes are dropped");
    }
}

/// Members of older releases would apply the request whatever it leads to.
fn check_limits_early(client: &Client, request: Request, cx: &Context) -> Result<Request, Refusal> {
    match &request {
        _ if cx.has(Feature::LimitsOnDelivery) => {}
        Request::Change(change) => cx.replica().check_limits(&change.operation, client)?,
        Request::UpdateAttribute(update) => cx.store.check_attribute_limits(update, &cx.membership)?,
        _ => {}
    }
    Ok(request)
}

/// Broadcasts the steps that must precede a request, and that members do not take by themselves.
fn prepare(client: &Client, request: &Request, cx: &mut Context) {
    match request {
        Request::Cleanup { .. } if cx.store.permit(client, request).is_ok() => {
            cleanup::clear_counts_without_history(request, cx);
            cleanup::refresh_degraded(request, cx);
        }
        // the old value is written, and the new one waits (rule 4.27.4)
        Request::UpdateAttribute(update @ AttributeUpdate { action: AttributeAction::Set(_), .. })
            if cx.store.attributes().ends_wait(update) && cx.store.permit(client, request).is_ok() =>
        {
            let updates = vec![AttributeUpdate { action: AttributeAction::Dampening, ..update.clone() }];
            cx.send(Body::Attributes { updates });
        }
        _ => {}
    }
}

/// Broadcasts a resolved request, or refuses it.
fn ask_all(id: RequestId, client: Client, resolved: Result<Request, Refusal>, cx: &mut Context) {
    let at = cx.now.epoch();
    match resolved {
        Ok(request) => cx.send(Body::Asked(Box::new(Asked { id, client, request, at }))),
        Err(refusal) => cx.reply(id, Reply::Refused(refusal)),
    }
}
