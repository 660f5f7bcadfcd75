//! Digests of an operation's parameters, by which the scheduler notices a changed definition.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::operation::{AgentMetadata, Op};

/// Digests of the parameters of an operation (rule 4.29.4).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Digests {
    pub all: String,
    /// Names (each between spaces) and digest, if the agent supports reload.
    pub restart: Option<(String, String)>,
    /// Private names and digest of the rest, if there are private ones.
    pub secure: Option<(String, String)>,
}

/// Digests of an operation's parameters with what the agent's metadata say of them (rule 4.29.4).
#[must_use]
pub fn digests(
    parameters: &BTreeMap<String, String>,
    interval: u64,
    metadata: Option<&AgentMetadata>,
) -> Digests {
    let own: BTreeMap<&str, &str> = (parameters.iter())
        .map(|(name, value)| (name.as_str(), value.as_str()))
        .filter(|(name, _)| counts(name, interval))
        .collect();
    let all = cib::digest::parameters(own.iter().map(|(name, value)| (*name, *value)));
    let Some(metadata) = metadata else { return Digests { all, ..Digests::default() } };
    let restart = (interval == 0).then(|| restart_names(metadata)).flatten().map(|names| {
        let kept = own.iter().filter(|(name, _)| names.contains(*name)).map(|(name, value)| (*name, *value));
        (between_spaces(&names), cib::digest::parameters(kept))
    });
    let private = private_names(metadata);
    let secure = (!private.is_empty()).then(|| {
        let kept =
            own.iter().filter(|(name, _)| !private.contains(*name)).map(|(name, value)| (*name, *value));
        (between_spaces(&private), cib::digest::parameters(kept))
    });
    Digests { all, restart, secure }
}

fn counts(name: &str, interval: u64) -> bool {
    if name.starts_with("CRM_meta_") {
        return interval > 0 && name == "CRM_meta_timeout";
    }
    !matches!(name, "id" | "crm_feature_set" | "op-digest" | "on_node" | "on_node_uuid" | "pcmk_external_ip")
}

/// The action by which the agent takes changed parameters without a restart, if it has one: it depends on the OCF
/// version that the agent announces (rule 4.3.10).
#[must_use]
pub fn reload_action(metadata: &AgentMetadata) -> Option<Op> {
    let offers = |name: &str| metadata.actions.iter().any(|action| action.name == name);
    let new = metadata.ocf_version.as_deref().is_some_and(|version| {
        cib::value::compare_versions(version.trim(), "1.1") != std::cmp::Ordering::Less
    });
    let action = if new { Op::ReloadAgent } else { Op::Reload };
    offers(action.as_str()).then_some(action)
}

/// The parameters a change of which needs a restart, if the agent can reload at all (rule 4.3.10).
fn restart_names(metadata: &AgentMetadata) -> Option<Vec<&str>> {
    let keeps = |parameter: &crate::AgentParameter, action: &Op| match action {
        Op::ReloadAgent => !parameter.reloadable,
        _ => parameter.unique,
    };
    let action = reload_action(metadata)?;
    let kept = metadata.parameters.iter().filter(|parameter| keeps(parameter, &action));
    Some(kept.map(|parameter| parameter.name.as_str()).collect())
}

/// The private parameters (rule 4.4.1).
fn private_names(metadata: &AgentMetadata) -> Vec<&str> {
    let marked: Vec<&str> =
        metadata.parameters.iter().filter(|one| one.private).map(|one| one.name.as_str()).collect();
    if !marked.is_empty() {
        return marked;
    }
    let usual = |name: &&str| matches!(*name, "password" | "passwd" | "user");
    metadata.parameters.iter().map(|one| one.name.as_str()).filter(usual).collect()
}

fn between_spaces(names: &[&str]) -> String {
    if names.is_empty() { String::new() } else { format!(" {} ", names.join(" ")) }
}
