//! Permissions beyond the table in [`crate::rights`], for requests with which a limited user could act as the cluster itself.
//! Only the node that is asked checks them, so members of every release handle a delivered request in the same way.

use change::Configuration;
use change::service_check::Check;
use change::unit_settings::{CHECK, UnitSettings};
use cib::acl::{Mode, Rights};

use crate::attributes::{DISCARDED, PROBLEMS};
use crate::checks::{Action, CheckRequest, FAILED_CHECK_PREFIX};
use crate::context::Context;
use crate::rights::Part;
use crate::{AttributeAction, AttributeUpdate, Client, Refusal, RefusalCode, Reply, Request};

pub(super) fn permit(client: &Client, request: &Request, cx: &Context) -> Result<(), Refusal> {
    refusal(client, request, cx).map_or(Ok(()), |message| Err(Refusal { code: RefusalCode::Denied, message }))
}

fn refusal(client: &Client, request: &Request, cx: &Context) -> Option<String> {
    match request {
        Request::UpdateAttribute(update) if client.restricted => {
            let all = cx.store.expand_pattern(update, &mut Reply::Done);
            let denied = all.iter().find(|it| is_reserved(&it.name) && !may_update(client, it, cx))?;
            Some(format!(
                "access control does not let this user change {}, which is the cluster's own attribute",
                denied.name
            ))
        }
        Request::Checks(CheckRequest::Order { action: Action::Service, subjects }) => {
            let ([unit, check], rights) = (&subjects[..], cx.replica().rights(client)?) else { return None };
            let text = "access control lets this user try only the configured service check";
            (!may_try(&rights, Configuration::new(cx.replica().configuration()), unit, check))
                .then(|| text.to_owned())
        }
        _ => None,
    }
}

fn is_reserved(name: &str) -> bool {
    let own = [DISCARDED, cib::fencing::DISTRUSTED, cib::fencing::SUSPECTED, cib::fencing::WATCHDOG_DISARMED];
    name.starts_with("systole-") || own.contains(&name) || PROBLEMS.contains(&name)
}

fn may_update(client: &Client, update: &AttributeUpdate, cx: &Context) -> bool {
    let (replica, node) = (cx.replica(), update.node.as_deref());
    let Some(rights) = replica.rights(client) else { return true };
    let deletes = update.action == AttributeAction::Delete;
    // the daemon of a remote node counts as the user with that name
    let remote =
        client.user.as_deref().filter(|it| replica.node_id(it).is_some_and(|id| replica.is_remote(id)));
    if remote.is_some() && update.name.starts_with(FAILED_CHECK_PREFIX) && (deletes || node == remote) {
        return true;
    }
    // an operator may dismiss that report
    let part = if deletes && update.name == DISCARDED {
        Part::Attribute { node, name: DISCARDED, value: None }
    } else {
        Part::Root
    };
    part.is_open(&rights, Mode::Writable, &replica.all_nodes())
}

/// The check is configured for this unit, or the user could configure it.
fn may_try(rights: &Rights, mut configuration: Configuration, unit: &str, check: &str) -> bool {
    let is_meant =
        |it: &UnitSettings| it.unit.trim_end_matches(".service") == unit.trim_end_matches(".service");
    let known = Vec::from_iter(UnitSettings::all(&configuration).into_iter().filter(is_meant));
    if known.iter().filter_map(|it| it.check.as_ref()).any(|it| it.parse::<Check>() == check.parse()) {
        return true;
    }
    let resource = known.first().and_then(|it| configuration.resource(&it.resource)).unwrap_or_else(|| {
        let (section, id) = (configuration.section_or_new("resources"), configuration.free_id("service"));
        configuration.append(section, "primitive", &[("id", &id), ("class", "systemd"), ("type", unit)])
    });
    configuration.set_meta(resource, &[(CHECK.to_owned(), check.to_owned())]);
    let is_set = |it: &xml::NodeId| {
        (configuration.attribute(*it, "name"), configuration.attribute(*it, "value")) == (CHECK, check)
    };
    let pair = configuration.descendants(resource).into_iter().find(is_set);
    rights.mode(&configuration.document, pair.unwrap_or(resource)) == Mode::Writable
}
