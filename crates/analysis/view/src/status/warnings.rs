//! The warnings that `pcs status` begins with (rule 5b.15.1), in its words.

use cib::Cib;
use cib::config::{Constraint, Resource, ResourceKind};
use cib::rule::RuleInput;

/// What is worth a warning in the configuration.
pub fn warnings(cib: &Cib, now: &RuleInput<'_>) -> Vec<String> {
    let effective = cib.cluster_options(now);
    let options = &effective.options;
    let devices: Vec<&Resource> =
        primitives(&cib.configuration.resources).into_iter().filter(is_device).collect();
    let mut lines = Vec::new();
    if options.fencing_enabled && devices.is_empty() && !options.have_watchdog {
        let option = effective.name_in_use("stonith-enabled");
        lines.push(format!("No stonith devices and {option} is not false"));
    }
    let with = |name: &str, value: Option<&str>| {
        let has = |it: &&&Resource| {
            let mut pairs = it.instance_attributes.iter().flat_map(|block| &block.pairs);
            pairs.any(|pair| *pair.name == *name && value.is_none_or(|value| *pair.value == *value))
        };
        quoted(devices.iter().filter(has).map(|it| &*it.id))
    };
    if let Some(ids) = with("action", None) {
        lines.push(format!(
            "Following stonith devices have the 'action' option set, it is recommended to set 'pcmk_off_action', \
             'pcmk_reboot_action' instead: {ids}"
        ));
    }
    if let Some(ids) = with("method", Some("cycle")) {
        lines.push(format!(
            "Following stonith devices have the 'method' option set to 'cycle' which is potentially dangerous, \
             please consider using 'onoff': {ids}"
        ));
    }
    if let Some(ids) = quoted(moved(cib)) {
        lines.push(format!(
            "Following resources have been moved and their move constraints are still in place: {ids}"
        ));
        lines.push(
            "Run 'pcs constraint location' or 'pcs resource clear <resource id>' to view or remove the constraints, \
             respectively"
                .to_owned(),
        );
    }
    lines
}

fn is_device(it: &&Resource) -> bool {
    let ResourceKind::Primitive(primitive) = &it.kind else { return false };
    primitive.class.as_deref() == Some("stonith")
}

fn primitives(resources: &[Resource]) -> Vec<&Resource> {
    resources.iter().flat_map(inside).collect()
}

fn inside(it: &Resource) -> Vec<&Resource> {
    match &it.kind {
        ResourceKind::Primitive(_) => vec![it],
        ResourceKind::Group(members) => members.iter().collect(),
        ResourceKind::Clone(inner) => inner.as_deref().map_or_else(Vec::new, inside),
        ResourceKind::Bundle(_) => Vec::new(),
    }
}

/// Resources that a command has moved or banned.
fn moved(cib: &Cib) -> impl Iterator<Item = &str> {
    cib.configuration.constraints.iter().filter_map(|constraint| match constraint {
        Constraint::Location(it) if it.id.starts_with("cli-") => it.rsc.as_deref(),
        _ => None,
    })
}

/// The ids in quotes, sorted and each once; none if there are none.
fn quoted<'i>(ids: impl Iterator<Item = &'i str>) -> Option<String> {
    let mut ids: Vec<String> = ids.map(|id| format!("'{id}'")).collect();
    ids.sort();
    ids.dedup();
    (!ids.is_empty()).then(|| ids.join(", "))
}
