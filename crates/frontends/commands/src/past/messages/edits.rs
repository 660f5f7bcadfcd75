//! The changes of the configuration that a log shows without scheduler inputs: those that stop, move or unmanage services.

use cib::difference::{Difference, What};

use super::Message;
use crate::past::pattern::{part, parts};

/// Other values are not read. They may be secrets, or an agent's time stamps.
const SETTINGS: [&str; 6] =
    ["standby", "maintenance", "maintenance-mode", "target-role", "is-managed", "stop-all-resources"];

/// An empty value removes it. The owner follows from the id that the tools give to an `nvpair`.
pub(super) fn setting(id: &str, name: &str, value: &str) -> Option<Message> {
    if !SETTINGS.contains(&name) {
        return None;
    }
    let (kind, owner) = match (id.rsplit_once("-meta"), part("nodes-%-", id)) {
        (Some((resource, _)), _) => ("primitive", resource.to_owned()),
        (_, Some(number)) if number.parse::<u32>().is_ok() => ("node", format!("with id {number}")),
        _ if matches!(name, "maintenance-mode" | "stop-all-resources") => ("crm_config", String::new()),
        _ => ("nvpair", id.to_owned()),
    };
    let after = Some(value.to_owned()).filter(|it| !it.is_empty());
    let what = What::Setting { name: name.into(), before: after.is_none().then(|| "set".to_owned()), after };
    Some(Message::Edited(Difference { kind: kind.into(), id: owner, what }))
}

pub(super) fn by_id(id: &str, value: &str) -> Option<Message> {
    setting(id, SETTINGS.iter().find(|it| id.ends_with(*it))?, value)
}

/// From the attributes of a new `nvpair`. The attribute manager logs the transient ones itself.
pub(super) fn added(attributes: &str) -> Option<Message> {
    let value = |pattern| parts(pattern, attributes).map(|it| it[1]);
    let id = value("*id=\"%\"").filter(|it| !it.starts_with("status-"))?;
    setting(id, value("*name=\"%\"")?, value("*value=\"%\"")?)
}

pub(super) fn location(id: &str, is_added: bool) -> Message {
    let what = if is_added { What::Added } else { What::Removed };
    Message::Edited(Difference { kind: "rsc_location".into(), id: id.into(), what })
}
