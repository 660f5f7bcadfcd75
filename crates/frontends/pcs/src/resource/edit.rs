//! Edits of resources as pcs reports them: the severity of each finding, and the wording.

use change::catalog::Catalog;
use change::checks::Fallback;
use change::note::IdKind;
use change::operations::{OPTIONS, modern_role};
use change::{Change, Configuration, Finding, Note, Review, Severity};

use super::{ACCEPTS_DEVICE, Family, with_tracing, without_metadata};
use crate::given::not_found;
use crate::wording::{Told, quoted, unknown_names};
use crate::words::Result;

pub(super) fn severity(finding: &Finding) -> Severity {
    use Finding::*;
    match finding {
        UnknownParameter { allowed, .. } if allowed.is_empty() => Severity::Ignored,
        LastFenceDevice { is_implied: true, .. } => Severity::Warning,
        EmptyParameter { .. }
        | NodeNameTaken { .. }
        | SharedAddress { .. }
        | UnknownOptions { .. }
        | UnlistedValue { .. }
        | TwoDelays
        | DuplicateOperation { .. }
        | NeedsOcf { .. }
        | NotPromotable { .. }
        | MoveOfInstances { .. } => Severity::Error,
        AgentUnavailable { .. }
        | UnknownParameter { .. }
        | MissingParameter { fallback: None | Some(Fallback::Cluster), .. }
        | FixedFenceAction
        | NotUnique { .. }
        | UnknownAction { .. }
        | SimilarOperation { .. }
        | NoPromoteAction { is_certain: true, .. }
        | ClonedFenceDevice
        | LastFenceDevice { .. }
        | UnreachableInBundle { .. } => Severity::Forceable,
        DeprecatedParameter { .. } | DeprecatedRole { .. } | GroupedFenceDevice => Severity::Warning,
        MissingParameter { .. }
        | SharedValue { .. }
        | InvalidValue { .. }
        | MonitorRunsOnce { .. }
        | RecurringAction { .. }
        | ShortTimeout { .. }
        | NoPromoteAction { .. }
        | InOtherGroup { .. }
        | GroupDissolved => Severity::Ignored,
    }
}

/// pcs words the same note differently from command to command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Command<'a> {
    Create(Family),
    Update(Family),
    Operation,
    Group,
    Ungroup,
    /// Of this resource.
    Clone(&'a str),
    Unclone,
    Move,
    /// Any other, of which only the result is checked.
    Other,
}

/// One command with its review.
pub struct Edit<'a> {
    command: Command<'a>,
    pub review: Review<'a>,
}

impl<'a> Edit<'a> {
    pub fn new(command: Command<'a>, force: bool) -> Self {
        Edit { command, review: Review::with_policy(severity, force) }
    }

    pub fn with_agents(self, catalog: &'a dyn Catalog) -> Self {
        let review = self.review.with_agents(|agent| Ok(with_tracing(agent, catalog.metadata(agent)?)));
        Edit { review, ..self }
    }

    pub fn apply(
        &mut self,
        configuration: &mut Configuration,
        change: &Change,
        told: &mut Told,
    ) -> Result<()> {
        // the review has the errors too, in order with the warnings
        _ = change::apply_with(configuration, change, &mut self.review);
        self.report(configuration, told)
    }

    /// Words all notes of the review, and fails if one is an error.
    pub fn report(&self, configuration: &Configuration, told: &mut Told) -> Result<()> {
        let notes = self.review.notes();
        for run in notes.chunk_by(|(_, one), (_, next)| are_listed_together(one, next)) {
            let (severity, first) = &run[0];
            let texts = match (first, self.command) {
                (Note::ConstraintRemoved { .. }, _) => continue,
                (
                    Note::Finding {
                        finding:
                            Finding::NodeNameTaken { name, .. } | Finding::SharedAddress { address: name, .. },
                        ..
                    },
                    _,
                ) if *severity != Severity::Warning => vec![format!("'{name}' already exists")],
                (_, Command::Create(family) | Command::Update(family))
                    if are_listed_together(first, first) =>
                {
                    parameter_lists(run.iter().filter_map(|(_, it)| finding(it)), family.name())
                }
                _ => vec![self.note(configuration, first)],
            };
            for text in texts {
                // a guest's name is often its address too
                if told.stderr.last().is_some_and(|last| last.strip_prefix("Error: ") == Some(&text)) {
                    continue;
                }
                match (severity, finding(first)) {
                    (Severity::Warning, Some(Finding::SimilarOperation { .. })) => {}
                    (Severity::Error, _) | (_, Some(Finding::SimilarOperation { .. })) => told.object(text),
                    (_, Some(Finding::DeprecatedRole { .. } | Finding::GroupedFenceDevice)) => {
                        told.deprecate(text)
                    }
                    _ => told.object_unless(*severity == Severity::Warning, text),
                }
            }
        }
        match notes.last().is_some_and(|(_, last)| self.has_summary(last)) {
            true => told.passed(),
            false => told.passed_without_end(),
        }
    }

    /// Whether "Errors have occurred" follows the last error.
    fn has_summary(&self, last: &Note) -> bool {
        let is_own = |kind: &IdKind| matches!(kind, IdKind::Resource | IdKind::FenceDevice);
        match (self.command, last) {
            (Command::Create(_), Note::IdTaken { kind, .. } | Note::BadId { kind, .. }) => !is_own(kind),
            (Command::Create(_), Note::NoSuchResource { .. } | Note::BundleOccupied { .. }) => false,
            (command, _) => {
                matches!(command, Command::Create(_) | Command::Group | Command::Move | Command::Other)
            }
        }
    }

    fn note(&self, configuration: &Configuration, note: &Note) -> String {
        use {Command::*, Note::*};
        let is_group = |id| configuration.resource(id).is_some_and(|it| configuration.name(it) == "group");
        match (note, self.command) {
            (Finding { resource, finding }, _) => self.finding(configuration, resource, finding),
            (NoSuchResource { id }, Create(_)) => not_found(configuration, id, "bundle", &[], ""),
            (NoSuchResource { id }, Move) => {
                not_found(configuration, id, "bundle/clone/group/resource", &[], "")
            }
            (NoSuchResource { id }, Ungroup) => format!("Group '{id}' does not exist"),
            (NoSuchResource { id }, Clone(_)) => format!("unable to find group or resource: {id}"),
            (NoSuchResource { id }, Unclone) => format!("could not find resource: {id}"),
            (BadId { id, .. }, Clone(_)) => format!("invalid id '{id}'"),
            (IdTaken { id, .. }, Clone(_)) => format!("id '{id}' already exists"),
            (IdTaken { id, .. }, Operation) => {
                format!("id '{id}' is already in use, please specify another one")
            }
            (IdTaken { id, .. }, _) => format!("'{id}' already exists"),
            (BundleOccupied { .. }, _) => format!("{note}, a bundle may contain at most one resource"),
            (HasParent { id, parent, kind }, Group) => {
                format!(
                    "'{id}' cannot be put into a group because its parent '{parent}' is a {kind} resource"
                )
            }
            (HasParent { kind: "bundle", .. }, _) => "cannot clone bundle resource".into(),
            (HasParent { id, .. }, _) if is_group(id) => {
                "cannot clone a group that has already been cloned".into()
            }
            (HasParent { id, .. }, _) => format!("{id} is already a clone resource"),
            (NoMembers { group }, _) => {
                format!("Cannot modify group '{group}', no resources to add or remove specified")
            }
            (RepeatedMembers { ids }, _) => {
                format!("Resources to add or remove must be unique, duplicate resources: {}", quoted(ids))
            }
            (AlreadyMembers { group, ids }, _) => {
                let (s, it_is) = if ids.len() == 1 { ("", "it is") } else { ("s", "they are") };
                format!("Cannot add resource{s} {}, {it_is} already present in group '{group}'", quoted(ids))
            }
            (NotMember { group, id }, Ungroup) => {
                format!("Resource '{id}' does not exist in group '{group}'")
            }
            (NotMember { group, id }, _) => {
                format!("There is no resource '{id}' in the group '{group}', cannot add resources next to it")
            }
            (ReferencedGroupEmptied { group, ids }, _) => format!(
                "Unable to move resource{} {} as it would leave group '{group}' empty. Please, use the 'pcs resource ungroup {group}' command first.",
                if ids.len() == 1 { "" } else { "s" },
                quoted(ids)
            ),
            _ => note.to_string(),
        }
    }

    fn finding(&self, configuration: &Configuration, id: &str, finding: &Finding) -> String {
        use Finding::*;
        let owner = match self.command {
            Command::Clone(group) if group != id => format!(" of resource '{id}' in group '{group}'"),
            Command::Clone(_) | Command::Other => format!(" of resource '{id}'"),
            _ => String::new(),
        };
        let unfit = |option, agent| {
            format!("Clone option '{option}' is not compatible with '{agent}' resource agent{owner}")
        };
        let family = match self.command {
            Command::Create(family) | Command::Update(family) => family.name(),
            _ => "resource",
        };
        let deprecated = |name, instead| {
            format!("{family} option '{name}' is deprecated and should not be used, use {instead} instead")
        };
        match finding {
            AgentUnavailable { agent, reason } => without_metadata(agent, reason),
            DeprecatedParameter { name, instead } => deprecated(name.as_str(), quoted(instead)),
            FixedFenceAction => deprecated("action", quoted(["pcmk_off_action", "pcmk_reboot_action"])),
            NotUnique { agent, group, values, others } => {
                let (s, group) = if values.len() == 1 {
                    ("", String::new())
                } else {
                    ("s", format!(" (group '{group}')"))
                };
                let (names, values): (Vec<_>, Vec<_>) = values.iter().cloned().unzip();
                let [names, values, others] = [&names, &values, others].map(quoted);
                format!(
                    "Value {values} of option{s} {names}{group} is not unique across '{agent}' resources. Following resources are configured with the same value{s} of the instance attribute{s}: {others}"
                )
            }
            UnknownOptions { names } => {
                unknown_names(names.iter().map(String::as_str), &OPTIONS, "resource operation ")
                    .unwrap_or_default()
            }
            UnknownAction { action, known, .. } => {
                format!("'{action}' is not a valid operation name value, use {}", quoted(known))
            }
            DeprecatedRole { role } => format!(
                "Value '{role}' of option role is deprecated and should not be used, use '{}' value instead",
                modern_role(role)
            ),
            TwoDelays => {
                "Only one of resource operation options 'interval-origin' and 'start-delay' can be used"
                    .into()
            }
            DuplicateOperation { action, intervals, first, .. } if self.command == Command::Operation => {
                format!(
                    "operation {action} with interval {}s already specified for {id}:{}",
                    cib::value::parse_interval(&intervals[0]).unwrap_or(0) / 1000,
                    operation_lines(configuration, first.as_slice())
                )
            }
            DuplicateOperation { action, intervals, .. } => format!(
                "multiple specification of the same operation with the same interval:\n{action} with intervals {}",
                intervals.join(", ")
            ),
            SimilarOperation { action, others } => format!(
                "operation {action} already specified for {id}, use --force to override:{}",
                operation_lines(configuration, others)
            ),
            NeedsOcf { agent, option } => unfit(*option, agent),
            NoPromoteAction { agent, .. } => unfit("promotable", agent),
            ClonedFenceDevice => format!(
                "No need to clone stonith resource '{id}', any node can use a stonith resource (unless specifically banned) regardless of whether the stonith resource is running on that node or not"
            ),
            GroupedFenceDevice => ACCEPTS_DEVICE.into(),
            LastFenceDevice { .. } => NO_FENCING.into(),
            UnreachableInBundle { bundle } => format!(
                "Resource '{id}' will not be accessible by the cluster inside bundle '{bundle}', at least one of bundle options 'control-port' or 'ip-range-start' has to be specified"
            ),
            NotPromotable { clone } => {
                let clone = clone.as_ref().map(|id| format!(" ({id})")).unwrap_or_default();
                format!("when specifying --promoted you must use the promotable clone id{clone}")
            }
            MoveOfInstances { container } => match configuration.resource(container) {
                Some(it) if configuration.name(it) == "bundle" => {
                    format!("to move a bundled resource you must use the bundle id ({container})")
                }
                Some(it) if change::clones::is_promotable(configuration, it) => format!(
                    "to move promotable clone resources you must use the promotable clone id ({container})"
                ),
                _ if container != id => {
                    format!("to move clone resources you must use the clone id ({container})")
                }
                _ => "cannot move cloned resources".into(),
            },
            NodeNameTaken { .. } | SharedAddress { .. } => format!("{id}: {finding}"),
            _ => finding.to_string(),
        }
    }
}

const NO_FENCING: &str = "Requested action leaves the cluster with no enabled means to fence nodes, resulting in the \
                          cluster not being able to recover from certain failure conditions";

fn finding(note: &Note) -> Option<&Finding> {
    if let Note::Finding { finding, .. } = note { Some(finding) } else { None }
}

fn are_listed_together(one: &Note, other: &Note) -> bool {
    use Finding::{MissingParameter, UnknownParameter};
    [one, other]
        .iter()
        .all(|it| matches!(finding(it), Some(UnknownParameter { .. } | MissingParameter { .. })))
}

/// One message for all unknown parameters, one for the missing ones, and one for each missing choice of names.
fn parameter_lists<'f>(findings: impl Iterator<Item = &'f Finding>, family: &str) -> Vec<String> {
    let (mut unknown, mut known, mut missing, mut choices) = (Vec::new(), Vec::new(), Vec::new(), Vec::new());
    for finding in findings {
        match finding {
            Finding::UnknownParameter { name, allowed, .. } => {
                unknown.push(name.as_str());
                known = allowed.iter().map(String::as_str).collect();
            }
            Finding::MissingParameter { name, old_names, .. } if old_names.is_empty() => missing.push(name),
            Finding::MissingParameter { name, old_names, .. } => {
                let mark = |is_deprecated: &bool| if *is_deprecated { " (deprecated)" } else { "" };
                let old: Vec<_> = old_names.iter().map(|(old, is)| format!("'{old}'{}", mark(is))).collect();
                choices.push(format!("{family} option '{name}' or {} has to be specified", old.join(" or ")));
            }
            _ => {}
        }
    }
    let missing = match &missing[..] {
        [] => None,
        [one] => Some(format!("required {family} option '{one}' is missing")),
        several => Some(format!("required {family} options {} are missing", quoted(several))),
    };
    let unknown = unknown_names(unknown.into_iter(), &known, &format!("{family} "));
    unknown.into_iter().chain(missing).chain(choices).collect()
}

/// A new line for each operation: `monitor interval=12s timeout=15s (ID)`.
fn operation_lines(configuration: &Configuration, ids: &[String]) -> String {
    let line = |id: &String| {
        let operation = configuration.document.element(configuration.by_id(id)?);
        let options = operation.attributes().filter(|(name, _)| !matches!(*name, "id" | "name"));
        let mut values: Vec<String> = options.map(|(name, value)| format!(" {name}={value}")).collect();
        values.sort();
        let sets = operation.children().flat_map(|set| configuration.pairs(set.id()));
        values.extend(sets.map(|(name, value)| format!(" {name}={value}")));
        Some(format!("\n{}{} ({id})", operation.attr("name")?, values.concat()))
    };
    ids.iter().filter_map(line).collect()
}
