//! Conflicts between the parts of a configuration. Many commands can cause the same one, so no command checks its
//! arguments for them: [`check`] looks at the result.

use std::collections::BTreeMap;

use cib::value::is_true;
use xml::NodeId;

use super::remotes;
use crate::catalog::AgentName;
use crate::{Configuration, Finding, Review, Severity, clones};

/// A finding about a primitive that depends on the rest of the configuration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Conflict {
    /// The id of the primitive.
    pub resource: String,
    pub finding: Finding,
    /// It comes from a default or from the options of a bundle, not from an attribute that names the setting.
    pub is_implied: bool,
}

impl Conflict {
    pub(super) fn new(resource: &str, finding: Finding) -> Conflict {
        Conflict { resource: resource.to_owned(), finding, is_implied: false }
    }

    /// The severity wherever it is not refused. Configurations that can work are left alone.
    pub fn advisory(&self) -> Severity {
        match self.finding {
            Finding::NoPromoteAction { is_certain: false, .. }
            | Finding::ClonedFenceDevice
            | Finding::SharedAddress { is_same_port: false, .. }
            | Finding::NodeNameTaken { by: super::Holder::NodeEntry, .. } => Severity::Ignored,
            _ => Severity::Warning,
        }
    }
}

/// Reports the conflicts of `after` that `before` does not have; without `before`, all. Only the agents of newly
/// promotable resources are asked for their metadata.
pub fn check(
    before: Option<&Configuration>,
    after: &Configuration,
    review: &mut Review,
    severity: impl Fn(&Conflict) -> Severity,
) {
    let known_nodes = before.map(|it| remotes::all(&primitives(it))).unwrap_or_default();
    let suspects = |configuration| {
        let all = primitives(configuration);
        let mut found: Vec<Conflict> = all.iter().flat_map(Primitive::conflicts).collect();
        found.extend(remotes::conflicts(configuration, &remotes::all(&all), &known_nodes));
        found
    };
    let mut known: BTreeMap<String, Vec<Finding>> = BTreeMap::new();
    for it in before.map(suspects).unwrap_or_default() {
        known.entry(it.resource).or_default().push(it.finding);
    }
    let is_new = |it: &Conflict| known.get(&it.resource).is_none_or(|all| !all.contains(&it.finding));
    for suspect in suspects(after).into_iter().filter(is_new) {
        if let Some(it) = confirmed(suspect, review) {
            review.report_as(severity(&it), &it.resource, it.finding);
        }
    }
}

/// Every promotable resource is a suspect until the metadata of its agent is read.
fn confirmed(mut suspect: Conflict, review: &mut Review) -> Option<Conflict> {
    if let Finding::NoPromoteAction { agent, is_certain } = &mut suspect.finding {
        let metadata = review.metadata(agent)?.ok()?;
        if metadata.actions.iter().any(|it| it.name == "promote") {
            return None;
        }
        *is_certain = !matches!(&*metadata.standard, "" | "1.0");
    }
    Some(suspect)
}

/// A primitive with its template.
pub(super) struct Primitive<'c> {
    configuration: &'c Configuration,
    element: NodeId,
    template: Option<NodeId>,
}

/// Those whose template is missing are left out.
fn primitives(configuration: &Configuration) -> Vec<Primitive<'_>> {
    let Some(section) = configuration.section("resources") else { return Vec::new() };
    let templates = configuration.document.element(section).children_named("template");
    let templates: BTreeMap<_, _> = templates.map(|it| (it.attr("id"), it.id())).collect();
    let primitive = |element| {
        let template = match configuration.document.attribute(element, "template") {
            None => None,
            id => Some(*templates.get(&id)?),
        };
        Some(Primitive { configuration, element, template })
    };
    configuration.primitives(section).into_iter().filter_map(primitive).collect()
}

impl Primitive<'_> {
    pub(super) fn id(&self) -> &str {
        self.configuration.id(self.element)
    }

    pub(super) fn agent(&self) -> AgentName {
        self.configuration.agent(self.template.unwrap_or(self.element))
    }

    pub(super) fn parameter(&self, name: &str) -> Option<String> {
        self.value(|owner| self.configuration.parameter(owner, name))
    }

    pub(super) fn meta(&self, name: &str) -> Option<String> {
        self.value(|owner| self.configuration.meta(owner, name))
    }

    fn value(&self, of: impl Fn(NodeId) -> Option<String>) -> Option<String> {
        of(self.element).or_else(|| of(self.template?)).filter(|it| !it.is_empty())
    }

    fn conflicts(&self) -> Vec<Conflict> {
        match clones::clone_around(self.configuration, self.element) {
            Some(bundle) if self.configuration.name(bundle) == "bundle" => self.with_bundle(bundle),
            Some(clone) => self.with_clone(clone),
            None => Vec::new(),
        }
    }

    fn with_clone(&self, clone: NodeId) -> Vec<Conflict> {
        let configuration = self.configuration;
        let conflict = |option: &'static str| {
            let is_master = option == "promotable" && configuration.name(clone) == "master";
            let own = if is_master { Some("true".to_owned()) } else { configuration.meta(clone, option) };
            let is_implied = own.is_none();
            is_true(own.or_else(|| default(configuration, option)).as_deref()).then_some(())?;
            Some(Conflict { is_implied, ..self.with_option(option)? })
        };
        let device =
            self.agent().is_fence_agent().then(|| Conflict::new(self.id(), Finding::ClonedFenceDevice));
        device.into_iter().chain(["globally-unique", "promotable"].into_iter().filter_map(conflict)).collect()
    }

    fn with_bundle(&self, bundle: NodeId) -> Vec<Conflict> {
        let element = self.configuration.document.element(bundle);
        let has = |names: [&'static str; 2]| {
            element.children().flat_map(move |part| names.map(|name| part.attr(name))).flatten()
        };
        let unreachable = has(["control-port", "ip-range-start"]).all(str::is_empty).then(|| {
            let bundle = self.configuration.id(bundle).to_owned();
            Conflict::new(self.id(), Finding::UnreachableInBundle { bundle })
        });
        let is_promotable =
            has(["promoted-max", "masters"]).any(|it| it.parse::<u32>().is_ok_and(|it| it > 0));
        let unfit = self.with_option("promotable").filter(|_| is_promotable);
        unreachable.into_iter().chain(unfit.map(|it| Conflict { is_implied: true, ..it })).collect()
    }

    /// What an enabled option of its clone may need and not find in its agent.
    fn with_option(&self, option: &'static str) -> Option<Conflict> {
        let agent = self.agent();
        let finding = match (&*agent.class, option) {
            ("ocf", "promotable") => Finding::NoPromoteAction { agent, is_certain: false },
            ("ocf", _) => return None,
            _ => Finding::NeedsOcf { agent, option },
        };
        Some(Conflict::new(self.id(), finding))
    }
}

/// A resource default that no rule restricts.
fn default(configuration: &Configuration, name: &str) -> Option<String> {
    let sets = configuration.children(configuration.section("rsc_defaults")?).into_iter();
    let mut pairs = sets
        .filter(|set| configuration.child(*set, "rule").is_none())
        .flat_map(|set| configuration.pairs(set));
    pairs.find(|(it, _)| it == name).map(|(_, value)| value)
}
