//! What is to be said about changes, in the words of pcs.

use std::collections::BTreeSet;

pub use change::note::quoted;
use change::{Change, Configuration, Note, Refusal};
use cib::options::RESOURCE_META_ATTRIBUTES;
use commands::hint::meant;

use super::listing;
pub use super::told::Told;
use super::words::{Failure, Result};

/// The properties that pcs of this release tells of, by their names of that time. Newer ones are taken as well.
pub const PROPERTIES: [&str; 43] = [
    "batch-limit",
    "cluster-delay",
    "cluster-ipc-limit",
    "cluster-recheck-interval",
    "concurrent-fencing",
    "dc-deadtime",
    "election-timeout",
    "enable-acl",
    "enable-startup-probes",
    "fence-reaction",
    "join-finalization-timeout",
    "join-integration-timeout",
    "load-threshold",
    "maintenance-mode",
    "migration-limit",
    "no-quorum-policy",
    "node-action-limit",
    "node-health-base",
    "node-health-green",
    "node-health-red",
    "node-health-strategy",
    "node-health-yellow",
    "pe-error-series-max",
    "pe-input-series-max",
    "pe-warn-series-max",
    "placement-strategy",
    "priority-fencing-delay",
    "remove-after-stop",
    "shutdown-escalation",
    "shutdown-lock",
    "shutdown-lock-limit",
    "start-failure-is-fatal",
    "startup-fencing",
    "stonith-action",
    "stonith-enabled",
    "stonith-max-attempts",
    "stonith-timeout",
    "stonith-watchdog-timeout",
    "stop-all-resources",
    "stop-orphan-actions",
    "stop-orphan-resources",
    "symmetric-cluster",
    "transition-delay",
];

/// Makes a change and tells what is to be said about it.
pub fn apply(configuration: &mut Configuration, change: &Change, force: bool) -> Result<Told> {
    apply_with(configuration, change, force, |_| None)
}

/// The same for a command that has words of its own for some refusals.
pub fn apply_with(
    configuration: &mut Configuration,
    change: &Change,
    force: bool,
    own: impl Fn(&Note) -> Option<String>,
) -> Result<Told> {
    let notes = change::apply(configuration, change, force)
        .map_err(|refusal| failure(configuration, &refusal, own))?;
    let mut told = Told::default();
    tell(&notes, &mut told);
    Ok(told)
}

/// The same for the older commands, which end at the first thing that speaks against the change.
pub fn apply_until_refused(
    configuration: &mut Configuration,
    change: &Change,
    force: bool,
    own: impl Fn(&Note) -> Option<String>,
) -> Result<Told> {
    let notes = change::apply(configuration, change, force)
        .map_err(|refusal| first_refusal(configuration, &refusal, own))?;
    let mut told = Told::default();
    tell(&notes, &mut told);
    Ok(told)
}

/// The first thing that speaks against a change.
pub fn first_refusal(
    configuration: &Configuration,
    refusal: &Refusal,
    own: impl Fn(&Note) -> Option<String>,
) -> Failure {
    let first = refusal.0.first().map(|note| own(note).unwrap_or_else(|| error(configuration, note)));
    first.unwrap_or_default().into()
}

/// Tells what is to be said of a change that is made.
pub fn tell(notes: &[Note], told: &mut Told) {
    let together = together(notes);
    together.iter().for_each(|(text, _)| told.warn(text));
    told.stderr.extend(notes.iter().filter_map(|note| match note {
        note if together.iter().any(|(_, is_part)| is_part(note)) => None,
        // overridden without a word
        Note::InsideContainer { .. } | Note::DuplicateConstraint { .. } => None,
        // names of one's own are allowed; these agents read them
        Note::UnknownMeta { near: None, .. } => None,
        // 'placement-strategy' is often set later
        Note::UtilizationIgnored => None,
        // as everybody knows who writes it into a script
        Note::FencingOff if !commands::hint::is_read() => None,
        Note::ConstraintRemoved { id } => Some(format!("Removing Constraint - {id}")),
        Note::ResourceRemoved { id } => Some(format!("Deleting Resource - {id}")),
        note => Some(format!("Warning: {}", text(note))),
    }));
}

/// Everything that speaks against a change.
pub fn failure(
    configuration: &Configuration,
    refusal: &Refusal,
    own: impl Fn(&Note) -> Option<String>,
) -> Failure {
    let mut told = Told::default();
    let together = together(&refusal.0);
    for (text, _) in &together {
        told.object(format!("{text}, use --force to override"));
    }
    let is_told = |note: &&Note| together.iter().any(|(_, is_part)| is_part(note));
    for note in refusal.0.iter().filter(|note| !is_told(note)) {
        told.object(own(note).unwrap_or_else(|| error(configuration, note)));
    }
    told.passed().err().unwrap_or_default()
}

/// What is said once of several notes of one kind, with which they are.
fn together(notes: &[Note]) -> Vec<(String, fn(&Note) -> bool)> {
    let names = |is_part: fn(&Note) -> bool| {
        let named = notes.iter().filter(|note| is_part(note)).filter_map(|note| match note {
            Note::PropertyNotSet { name } | Note::UnknownProperty { name, .. } => Some(name.as_str()),
            _ => None,
        });
        let mut names: Vec<&str> = named.collect();
        names.sort_unstable();
        Some(names).filter(|names| names.len() > 1)
    };
    let is_not_set: fn(&Note) -> bool = |note| matches!(note, Note::PropertyNotSet { .. });
    let is_unknown: fn(&Note) -> bool = |note| matches!(note, Note::UnknownProperty { .. });
    let not_set = names(is_not_set).map(|names| {
        let text = "they are not present in property set 'cib-bootstrap-options'";
        (format!("Cannot remove properties {}, {text}", quoted(names)), is_not_set)
    });
    let unknown = names(is_unknown)
        .and_then(|names| unknown_names(names.into_iter(), &PROPERTIES, "cluster property "))
        .map(|text| (text, is_unknown));
    not_set.into_iter().chain(unknown).collect()
}

fn error(configuration: &Configuration, note: &Note) -> String {
    match note {
        Note::InsideContainer { id, kind, container } => format!(
            "{id} is a {kind} resource, you should use the {kind} id: {container} when adding constraints. Use --force to override."
        ),
        Note::DuplicateConstraint { id } => format!(
            "duplicate constraint already exists, use --force to override\n  {}",
            listing::line(configuration, id)
        ),
        note if note.can_be_overridden() => format!("{}, use --force to override", text(note)),
        note => text(note),
    }
}

fn text(note: &Note) -> String {
    match note {
        Note::NoSuchNode { node } => format!("Node '{node}' does not appear to exist in configuration"),
        Note::NoSuchResource { id } => format!("Resource '{id}' does not exist"),
        Note::NoSuchResourceOrTag { id } => {
            format!("bundle/clone/group/resource/tag '{id}' does not exist")
        }
        Note::NoSuchConstraints { ids } => {
            format!("Unable to find constraints or constraint rules: {}", quoted(ids.iter()))
        }
        Note::UnknownProperty { name, near } => format!(
            "invalid cluster property option '{name}'{}, allowed options are: {}",
            meant(*near),
            quoted(PROPERTIES)
        ),
        Note::PropertyOfCluster { name } => {
            format!("invalid cluster property option '{name}', allowed options are: {}", quoted(PROPERTIES))
        }
        Note::PropertyNotSet { name } => format!(
            "Cannot remove property '{name}', it is not present in property set 'cib-bootstrap-options'"
        ),
        Note::UnknownMeta { name, near } => format!(
            "Resource meta attribute '{name}' has no effect on cluster resource handling{}, meta attributes with effect: {}",
            meant(*near),
            quoted(meta_attributes())
        ),
        Note::NoWholeNumber { name, value } => {
            format!("Value of utilization attribute must be integer: '{name}={value}'")
        }
        Note::UtilizationIgnored => {
            "Utilization attributes configuration has no effect until cluster property option \
             'placement-strategy' is set to one of the values: 'balanced', 'minimal', 'utilization'"
                .to_owned()
        }
        Note::Unmonitored { id } => format!("Resource '{id}' has no enabled monitor operations"),
        Note::Tagged { id, tags } => format!(
            "Unable to remove resource '{id}' because it is referenced in {}: {}",
            if tags.len() == 1 { "the tag" } else { "tags" },
            quoted(tags)
        ),
        Note::SameGroup => "Cannot create an order constraint for resources in the same group".to_owned(),
        note => note.to_string(),
    }
}

fn meta_attributes() -> Vec<&'static str> {
    let mut names: Vec<&str> = RESOURCE_META_ATTRIBUTES.iter().map(|option| option.name).collect();
    names.sort_unstable();
    names
}

/// What to say of names that are not among the allowed; `kind` is what they are names of, with a blank behind.
pub fn unknown_names<'n>(
    names: impl Iterator<Item = &'n str>,
    allowed: &[&str],
    kind: &str,
) -> Option<String> {
    let unknown: BTreeSet<&str> = names.filter(|name| !allowed.contains(name)).collect();
    let (options, near) = match unknown.iter().collect::<Vec<_>>().as_slice() {
        [] => return None,
        [one] => ("option", cib::options::closest(allowed.iter().copied(), one)),
        _ => ("options:", None),
    };
    let near = commands::hint::meant(near);
    let mut allowed = allowed.to_vec();
    allowed.sort_unstable();
    allowed.dedup();
    let are = if allowed.len() == 1 { "option is" } else { "options are:" };
    Some(format!("invalid {kind}{options} {}{near}, allowed {are} {}", quoted(unknown), quoted(allowed)))
}
