//! New primitives (rule 5d.2).

use std::collections::BTreeSet;

use xml::NodeId;

use crate::catalog::{AgentMetadata, AgentName};
use crate::groups::{self, Beside};
pub use crate::ids::Layout;
use crate::ids::{check_new_id, check_syntax};
use crate::note::IdKind;
use crate::operations::{Check, Defaults, Operation};
use crate::resources::{META, pair};
use crate::sets::Place;
use crate::{Configuration, Finding, Note, Pair, Refusal, Review, checks, clones};

/// One resource with its agent.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Primitive {
    pub id: String,
    pub agent: AgentName,
    pub parameters: Vec<Pair>,
    pub meta: Vec<Pair>,
    pub operations: Vec<Operation>,
    pub defaults: Defaults,
    pub parent: Option<Parent>,
    /// It, or its new clone, gets `target-role=Stopped`.
    pub disabled: bool,
    pub layout: Layout,
}

/// The container of a new primitive.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Parent {
    /// A new clone.
    Clone { id: Option<String>, meta: Vec<Pair> },
    /// A group, which is created if necessary.
    Group { id: String, beside: Option<Beside> },
    /// An empty bundle.
    Bundle(String),
}

/// The checks run in stages, in the order of pcs. The first stage with an error ends them.
pub(crate) fn add_primitive(
    configuration: &mut Configuration,
    new: &Primitive,
    review: &mut Review,
) -> Result<(), Refusal> {
    let (metadata, found) = checks::metadata(&new.agent, review);
    review.report(&new.id, found);
    review.passed()?;
    new.check_parent(configuration, review)?;
    new.check_ids(configuration, review)?;
    let operations = new.checked_operations(configuration, metadata.as_deref(), review)?;
    let empty = new.parameters.iter().filter(|(_, value)| value.is_empty());
    review.report(&new.id, empty.map(|(name, _)| Finding::EmptyParameter { name: name.clone() }));
    let is_device = new.agent.is_fence_agent();
    if let Some(metadata) = &metadata {
        let check = checks::parameters::Check { metadata, given: &new.parameters, before: None, is_device };
        review.report(&new.id, check.all(configuration, &new.id, &new.agent));
    }
    review.passed()?;
    let bundle = new.check_room(configuration, review)?;

    let mut complete = Primitive { operations, ..new.clone() };
    if is_device && metadata.is_some_and(|it| it.provides_unfencing) {
        complete.meta.retain(|(name, _)| name != "provides");
        complete.meta.extend(pair("provides", "unfencing"));
    }
    configuration.reserved_ids.extend(new.ids().map(str::to_owned));
    if let Some(Parent::Clone { id, .. }) = &new.parent {
        configuration.reserved_ids.extend(id.clone());
    }
    let parent = match &new.parent {
        Some(Parent::Group { id, .. }) => groups::find_or_create(configuration, id),
        _ => bundle.unwrap_or_else(|| configuration.section_or_new("resources")),
    };
    let mut element = complete.write(configuration, parent);
    match &new.parent {
        Some(Parent::Clone { id, meta }) => {
            element = clones::wrap(configuration, element, id.as_deref(), &[]);
            write_meta(configuration, element, meta, new.layout);
        }
        Some(Parent::Group { beside, .. }) => groups::insert(configuration, parent, element, beside.as_ref()),
        Some(Parent::Bundle(_)) | None => {}
    }
    if new.disabled {
        configuration.put_values(element, META, Place::First, &pair("target-role", "Stopped"));
    }
    Ok(())
}

/// pcs keeps an empty value, which hides the default. Forms send one for each field that is not filled in.
fn write_meta(configuration: &mut Configuration, element: NodeId, meta: &[Pair], layout: Layout) {
    match layout {
        Layout::Pcs => configuration.add_set(element, META, meta),
        Layout::Crm => configuration.put_values(element, META, Place::Last, meta),
    }
}

impl Primitive {
    fn check_parent(&self, configuration: &Configuration, review: &mut Review) -> Result<(), Refusal> {
        match &self.parent {
            Some(Parent::Clone { id, .. }) => {
                id.iter().try_for_each(|id| check_new_id(configuration, id, IdKind::Clone, review))
            }
            Some(Parent::Group { id, beside }) => {
                groups::check_names(configuration, id, beside.as_ref(), review)
            }
            Some(Parent::Bundle(_)) | None => Ok(()),
        }
    }

    fn ids(&self) -> impl Iterator<Item = &str> {
        std::iter::once(&*self.id).chain(self.operations.iter().filter_map(|it| it.get("id")))
    }

    fn check_ids(&self, configuration: &Configuration, review: &mut Review) -> Result<(), Refusal> {
        let kind = if self.agent.is_fence_agent() { IdKind::FenceDevice } else { IdKind::Resource };
        let mut seen = BTreeSet::new();
        if let Some(Parent::Group { id, .. }) = &self.parent {
            seen.insert(id.as_str());
        }
        match self.ids().find(|id| configuration.by_id(id).is_some() || !seen.insert(id)) {
            Some(id) => review.object(Note::IdTaken { id: id.to_owned(), kind }),
            None => check_syntax(&self.id, kind, review),
        }
        review.passed()
    }

    /// The given operations and the default ones.
    fn checked_operations(
        &self,
        configuration: &Configuration,
        metadata: Option<&AgentMetadata>,
        review: &mut Review,
    ) -> Result<Vec<Operation>, Refusal> {
        let check = Check::new(configuration, metadata, self.agent.is_fence_agent());
        let mut all = Vec::new();
        for mut operation in self.operations.iter().cloned() {
            review.report(&self.id, check.one(&operation));
            operation.get("id").into_iter().for_each(|id| check_syntax(id, IdKind::Operation, review));
            operation.values.retain(|(_, value)| !value.is_empty());
            all.push(operation.completed(self.layout));
        }
        review.report(&self.id, check.together(&all));
        review.passed()?;
        self.defaults.add(&mut all, metadata.filter(|_| !self.agent.is_fence_agent()), review);
        Ok(all)
    }

    /// Checks that the parent can take the primitive. Returns the parent if it is a bundle.
    fn check_room(
        &self,
        configuration: &Configuration,
        review: &mut Review,
    ) -> Result<Option<NodeId>, Refusal> {
        match &self.parent {
            Some(Parent::Bundle(id)) => return self.check_bundle(configuration, id, review).map(Some),
            Some(Parent::Group { id, beside }) => {
                let members = groups::members(configuration, id, review)?;
                beside.iter().for_each(|it| groups::check_member(id, &members, &it.member, review));
            }
            Some(Parent::Clone { id: Some(id), .. }) if self.ids().any(|own| own == id) => {
                review.object(Note::IdTaken { id: id.clone(), kind: IdKind::Resource });
            }
            Some(Parent::Clone { .. }) | None => {}
        }
        review.passed().map(|()| None)
    }

    fn check_bundle(
        &self,
        configuration: &Configuration,
        id: &str,
        review: &mut Review,
    ) -> Result<NodeId, Refusal> {
        let element = configuration.resource_of_kind(id, &["bundle"], review)?;
        if let Some(inner) = configuration.child(element, "primitive") {
            review.object(Note::BundleOccupied {
                bundle: id.to_owned(),
                id: configuration.id(inner).to_owned(),
            });
        }
        review.passed().map(|()| element)
    }

    fn write(mut self, configuration: &mut Configuration, parent: NodeId) -> NodeId {
        let mut attributes =
            vec![("id", &*self.id), ("class", &self.agent.class), ("type", &self.agent.kind)];
        attributes.extend(self.agent.provider.as_deref().map(|provider| ("provider", provider)));
        let element = configuration.append(parent, "primitive", &attributes);
        if self.layout == Layout::Pcs {
            self.parameters.sort();
            self.meta.sort();
        }
        configuration.put_values(element, "instance_attributes", Place::Last, &self.parameters);
        if self.layout == Layout::Crm && !self.operations.is_empty() {
            configuration.child_or_new(element, "operations");
        }
        write_meta(configuration, element, &self.meta, self.layout);
        self.operations.into_iter().for_each(|it| _ = it.write(configuration, element, self.layout));
        element
    }
}
