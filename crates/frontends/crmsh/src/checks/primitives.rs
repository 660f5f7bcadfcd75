//! The findings of `change::checks` as the crm shell reports them: the severity of each, and the wording.

use change::checks::{Checker, Fallback};
use change::{Finding, Note, Review, Severity};
use language::Listed;

use super::{Context, Kind, Message, error};

/// The crm shell's policy. `commit force` overrides the forceable findings.
pub fn severity(finding: &Finding) -> Severity {
    use Finding::*;
    match finding {
        MissingParameter { name, fallback: Some(Fallback::Cluster), .. } if name == "port" => {
            Severity::Ignored
        }
        MissingParameter { fallback: Some(Fallback::OldName), .. } => Severity::Ignored,
        InOtherGroup { .. } | GroupDissolved => Severity::Error,
        AgentUnavailable { .. }
        | UnknownParameter { is_generic: false, .. }
        | MissingParameter { .. }
        | SharedValue { .. } => Severity::Forceable,
        DeprecatedParameter { .. }
        | FixedFenceAction
        | UnknownAction { is_built_in: false, .. }
        | InvalidValue { .. }
        | TwoDelays
        | DuplicateOperation { .. }
        | MonitorRunsOnce { .. }
        | RecurringAction { .. }
        | ShortTimeout { .. }
        | NeedsOcf { .. }
        | NoPromoteAction { is_certain: true, .. }
        | LastFenceDevice { .. }
        | NodeNameTaken { .. }
        | SharedAddress { .. }
        | UnreachableInBundle { .. }
        | NotPromotable { .. } => Severity::Warning,
        EmptyParameter { .. }
        | UnknownParameter { .. }
        | NotUnique { .. }
        | UnknownOptions { .. }
        | UnknownAction { .. }
        | UnlistedValue { .. }
        | DeprecatedRole { .. }
        | SimilarOperation { .. }
        | NoPromoteAction { .. }
        | ClonedFenceDevice
        | GroupedFenceDevice
        | MoveOfInstances { .. } => Severity::Ignored,
    }
}

/// Checks a primitive or template.
pub(super) fn check(context: &Context<'_>, checker: &Checker<'_>, object: &Listed) -> Vec<Message> {
    if let Some(name) =
        context.attribute(object.element, "template").filter(|it| !context.by_id.contains_key(it))
    {
        return vec![error(format!("{name}: no such resource template"))];
    }
    let mut review = Review::with_policy(severity, false).with_agents(|agent| context.agents.metadata(agent));
    checker.check(object.element, &mut review);
    // in an asymmetric cluster an agent need not be installed here
    let is_lenient = || {
        context.lenient || context.setting("crm_config", "symmetric-cluster").is_some_and(|it| it != "true")
    };
    let mut found = Vec::new();
    for (severity, note) in review.notes() {
        let Note::Finding { resource, finding } = note else { continue };
        match finding {
            Finding::AgentUnavailable { .. } if is_lenient() => {}
            Finding::AgentUnavailable { agent, .. } => {
                found.push(error(format!("{agent}: got no meta-data, does this RA exist?")));
                found.push(error(format!("{agent}: no such resource agent")));
            }
            Finding::SharedValue { name, value, others } => {
                let mut ids = [others, std::slice::from_ref(resource)].concat();
                ids.sort();
                let ids = ids.join(",");
                let text =
                    format!("Resources {ids} violate uniqueness for parameter \"{name}\": \"{value}\"");
                found.push(Message { kind: Kind::Clash, text });
            }
            _ => {
                let kind = if *severity == Severity::Warning { Kind::Advice } else { Kind::Error };
                found.push(Message { kind, text: format!("{resource}: {}", text(finding)) });
            }
        }
    }
    found
}

fn text(finding: &Finding) -> String {
    use Finding::*;
    match finding {
        MissingParameter { name, .. } => format!("required parameter \"{name}\" not defined"),
        UnknownParameter { name, .. } => format!("parameter \"{name}\" is not known"),
        UnknownAction { action, .. } => format!("action '{action}' not found in Resource Agent meta-data"),
        MonitorRunsOnce { advised } => {
            format!("interval in monitor should be larger than 0, advised is {advised}")
        }
        DuplicateOperation { action, advised, .. } if action == "monitor" => {
            format!("interval in monitor must be unique, advised is {advised}")
        }
        RecurringAction { action, interval } => {
            format!("Specified interval for {action} is {interval}, it must be 0")
        }
        ShortTimeout { action, timeout, advised, is_default } => {
            let kind = if *is_default { "default" } else { "specified" };
            format!("{kind} timeout {timeout} for {action} is smaller than the advised {advised}")
        }
        InvalidValue { action, name, value, .. } => {
            format!("op '{action}' attribute '{name}' value '{value}' not recognized")
        }
        _ => finding.to_string(),
    }
}
