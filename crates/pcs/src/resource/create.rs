//! `resource create` and `stonith create`.

use change::Configuration;
use change::catalog::{AgentName, Catalog};
use change::configuration::check_id;
use change::sets::Place;
use xml::NodeId;

use super::Family;
use super::agent::{agent_metadata, check_unique, resolve_agent};
use super::clones::{never_promoted, unfit_for_clone, wrap_in_clone};
use super::groups::{Beside, group_or_new};
use super::operations::{Operation, complete_operations, read as read_operations, write_operation};
use super::parameters::check_parameters;
use crate::given::check_new_id;
use crate::wording::Told;
use crate::words::{Failure, Options, Result, pairs_as_given, sections};

/// What stands around or after the primitive in a create command.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Wrapping {
    None,
    Clone { promotable: bool, id: Option<String>, meta: Vec<(String, String)> },
    Group { id: String, beside: Option<Beside> },
    Bundle(String),
}

/// What is typed behind the id and the agent.
pub struct Typed {
    parameters: Vec<(String, String)>,
    operations: Vec<Operation>,
    meta: Vec<(String, String)>,
    wrapping: Wrapping,
}

impl Typed {
    pub fn read(words: &[String], options: &Options, family: Family) -> Result<Typed> {
        let keywords: &[&str] = match family {
            Family::Resource => &["op", "meta", "clone", "promotable", "bundle", "group"],
            Family::Stonith => &["op", "meta"],
        };
        let (parameters, mut parts) = sections(words, keywords);
        if options.flag("--future") {
            // there `meta` behind `clone` is the clone's
            for at in 1..parts.len() {
                if let (clone @ ("clone" | "promotable"), "meta") = (parts[at - 1].0, parts[at].0) {
                    parts[at].0 = clone;
                }
            }
        }
        let of = |keyword: &str| {
            let own = parts.iter().filter(|(known, _)| *known == keyword);
            own.flat_map(|(_, words)| words.iter().cloned()).collect::<Vec<String>>()
        };
        let typed = Typed {
            meta: pairs_as_given(&of("meta"))?,
            parameters: pairs_as_given(parameters).map_err(explain_master)?,
            operations: (parts.iter().filter(|(keyword, _)| *keyword == "op"))
                .map(|(_, words)| read_operations(words))
                .collect::<Result<Vec<_>>>()?
                .concat(),
            wrapping: Wrapping::None,
        };
        let has = |keyword: &str| parts.iter().any(|(known, _)| *known == keyword);
        let mut wrappings = Vec::new();
        for keyword in ["clone", "promotable"].into_iter().filter(|keyword| has(keyword)) {
            wrappings.push(read_clone(keyword == "promotable", &of(keyword))?);
        }
        if has("bundle") {
            let [bundle] = &of("bundle")[..] else {
                return Err("you have to specify exactly one bundle".into());
            };
            wrappings.push(Wrapping::Bundle(bundle.clone()));
        }
        if has("group") {
            wrappings.push(read_group(&of("group"))?);
        }
        wrappings.extend(wrapping_from_options(options)?);
        Ok(Typed { wrapping: only_one(wrappings)?, ..typed })
    }
}

/// `group ID [before|after MEMBER]`.
fn read_group(words: &[String]) -> Result<Wrapping> {
    let beside = match words {
        [_] => None,
        [_, side, member] if side == "before" || side == "after" => {
            Some(Beside { member: member.clone(), before: side == "before" })
        }
        _ => {
            return Err(
                "'group' takes one group id, and optionally 'before' or 'after' with one resource".into()
            );
        }
    };
    Ok(Wrapping::Group { id: words[0].clone(), beside })
}

fn explain_master(failure: Failure) -> Failure {
    if failure.message != "missing value of 'master' option" {
        return failure;
    }
    failure.with_hint(
        "Master/Slave resources have been renamed to promotable clones, please use the 'promotable' keyword instead of 'master'. See 'man pcs' -> Changes in pcs-0.10.",
    )
}

/// `resource create` and `stonith create`.
pub fn create(
    configuration: &mut Configuration,
    catalog: &dyn Catalog,
    words: &[String],
    options: &Options,
    family: Family,
) -> Result<Told> {
    let [id, agent, rest @ ..] = words else { return Err(Failure::words()) };
    let typed = Typed::read(rest, options, family)?;
    Told::of(|told| {
        refuse_remote(agent, &typed.meta, options.force, told)?;
        make(configuration, catalog, (id, agent), typed, options, family, told)
    })
}

/// The connection to a remote node: what else such a node needs is the caller's matter.
pub fn create_connection(
    configuration: &mut Configuration,
    catalog: &dyn Catalog,
    words: &[String],
    options: &Options,
) -> Result<Told> {
    let [id, agent, rest @ ..] = words else { return Err(Failure::words()) };
    let typed = Typed::read(rest, options, Family::Resource)?;
    Told::of(|told| make(configuration, catalog, (id, agent), typed, options, Family::Resource, told))
}

fn make(
    configuration: &mut Configuration,
    catalog: &dyn Catalog,
    (id, agent): (&str, &str),
    typed: Typed,
    options: &Options,
    family: Family,
    told: &mut Told,
) -> Result<()> {
    let Typed { parameters, operations, mut meta, wrapping } = typed;
    if let (Family::Stonith, Wrapping::Group { .. }) = (family, &wrapping) {
        told.deprecate(
            "Option to group stonith resource is deprecated and will be removed in a future release.",
        );
    }
    let agent = resolve_agent(catalog, agent, family == Family::Stonith, told)?;
    if family == Family::Resource && agent.class == "stonith" {
        told.deprecate(
            "Ability of this command to accept fence agent is deprecated and will be removed in a future release. Use 'pcs stonith create' command instead.",
        );
    }
    let family = if agent.class == "stonith" { Family::Stonith } else { family };
    let metadata = agent_metadata(catalog, &agent, options.force, told);
    told.passed()?;
    if let Wrapping::Clone { promotable, meta, .. } = &wrapping {
        let promotable = promotable.then(|| ("promotable".to_owned(), "true".to_owned()));
        let meta: Vec<_> = meta.iter().cloned().chain(promotable).collect();
        if let Some(text) = unfit_for_clone(&agent, &meta) {
            return Err(told.refuse(text));
        }
        if let Some(text) = never_promoted(&agent, &metadata, &meta) {
            told.object_unless(options.force, text);
            told.passed()?;
        }
    }
    if let Wrapping::Clone { id: Some(clone), .. } = &wrapping {
        check_new_id(configuration, clone, "id", told);
        told.passed()?;
    }
    check_group(configuration, &wrapping, told)?;
    let own_ids = operations.iter().filter_map(|operation| operation.options.get("id"));
    let of_group = match &wrapping {
        Wrapping::Group { id, .. } => Some(id),
        _ => None,
    };
    let is_taken = |wanted: &str| configuration.by_id(wanted).is_some();
    refuse_other_node(configuration, &agent, &parameters, &meta, told)?;
    if is_taken(id) || of_group.is_some_and(|group| group == id) {
        return Err(format!("'{id}' already exists").into());
    }
    let mut new_ids = std::collections::BTreeSet::from([id]);
    if let Some(taken) = own_ids.into_iter().find(|own| is_taken(own) || !new_ids.insert(own)) {
        return Err(format!("'{taken}' already exists").into());
    }
    check_id(id, &format!("{} name", family.name()))?;
    let operations = complete_operations(operations, &metadata, options, family == Family::Stonith, told)?;
    check_parameters(&metadata, &parameters, None, family, options.force, told);
    check_unique(configuration, &agent, &metadata, &parameters, None, options.force, told);
    told.passed()?;
    if family == Family::Stonith && metadata.provides_unfencing {
        meta.retain(|(name, _)| name != "provides");
        meta.push(("provides".into(), "unfencing".into()));
    }
    meta.sort();
    let mut parameters = parameters;
    parameters.sort();

    let section = configuration.section_or_new("resources");
    let parent = wrapping_parent(configuration, section, &wrapping, id, options.force, told)?;
    let primitive = write_primitive(configuration, parent, id, &agent, &parameters, &meta, &operations);
    finish_wrapping(configuration, primitive, id, &wrapping, told)?;
    if options.flag("--disabled") {
        let clone = configuration.container(primitive).filter(|_| matches!(wrapping, Wrapping::Clone { .. }));
        let stopped = [("target-role".to_owned(), "Stopped".to_owned())];
        configuration.put_values(clone.unwrap_or(primitive), "meta_attributes", Place::First, &stopped);
    }
    Ok(())
}

/// A remote or guest node has a name and an address of its own.
fn refuse_other_node(
    configuration: &Configuration,
    agent: &AgentName,
    parameters: &[(String, String)],
    meta: &[(String, String)],
    told: &mut Told,
) -> Result<()> {
    let guest = meta.iter().filter(|(name, _)| matches!(name.as_str(), "remote-node" | "remote-addr"));
    let is_remote = agent.provider.as_deref() == Some("pacemaker") && agent.kind == "remote";
    let remote = parameters.iter().filter(|(name, _)| is_remote && name == "server");
    let mut names = guest.chain(remote).map(|(_, value)| value).peekable();
    if names.peek().is_some() {
        let known = names_of_remote_nodes(configuration);
        let taken = names.filter(|name| configuration.by_id(name).is_some() || known.contains(name));
        taken.for_each(|name| told.object(format!("'{name}' already exists")));
    }
    told.passed()
}

fn check_group(configuration: &Configuration, wrapping: &Wrapping, told: &mut Told) -> Result<()> {
    let Wrapping::Group { id, beside } = wrapping else { return Ok(()) };
    if let Some(missing) = beside.as_ref().filter(|it| configuration.by_id(&it.member).is_none()) {
        return Err(told.refuse(format!("'{}' does not exist", missing.member)));
    }
    if configuration.by_id(id).is_none() {
        check_id(id, "group name").unwrap_or_else(|wrong| told.object(wrong));
    }
    Ok(())
}

fn only_one(wrappings: Vec<Wrapping>) -> Result<Wrapping> {
    let mut wrappings = wrappings.into_iter();
    let first = wrappings.next().unwrap_or(Wrapping::None);
    match wrappings.next() {
        None => Ok(first),
        Some(_) => Err("you can specify only one of clone, promotable, bundle or --group".into()),
    }
}

/// A connection to a remote or guest node needs more than a resource.
pub(super) fn refuse_remote(
    agent: &str,
    meta: &[(String, String)],
    force: bool,
    told: &mut Told,
) -> Result<()> {
    let (what, instead) = if agent == "ocf:pacemaker:remote" {
        ("remote connection", "add-remote")
    } else if meta.iter().any(|(name, value)| name == "remote-node" && !value.is_empty()) {
        ("guest node", "add-guest")
    } else {
        return Ok(());
    };
    told.object_unless(
        force,
        format!("this command is not sufficient for creating a {what}, use 'pcs cluster node {instead}'"),
    );
    told.passed()
}

fn wrapping_from_options(options: &Options) -> Result<Option<Wrapping>> {
    let group = options.value("group");
    let beside = match (options.value("before"), options.value("after")) {
        (Some(_), Some(_)) => {
            let more = if group.is_none() { " and you have to specify --group" } else { "" };
            return Err(format!("you cannot specify both --before and --after{more}").into());
        }
        (Some(_), None) if group.is_none() => return Err("you cannot use --before without --group".into()),
        (None, Some(_)) if group.is_none() => return Err("you cannot use --after without --group".into()),
        (before, after) => before
            .map(|member| Beside { member: member.to_owned(), before: true })
            .or(after.map(|member| Beside { member: member.to_owned(), before: false })),
    };
    let group = group.map(|id| Wrapping::Group { id: id.to_owned(), beside });
    let clone = |promotable| Wrapping::Clone { promotable, id: None, meta: Vec::new() };
    let cloned = options.flag("--clone").then(|| clone(false));
    let promotable = options.flag("--master").then(|| clone(true));
    Ok(group.or(cloned).or(promotable))
}

fn read_clone(promotable: bool, words: &[String]) -> Result<Wrapping> {
    let (id, words) = match words {
        [first, rest @ ..] if !first.contains('=') => (Some(first.clone()), rest),
        words => (None, words),
    };
    let meta = pairs_as_given(words)?;
    if promotable && meta.iter().any(|(name, _)| name == "promotable") {
        return Err("you cannot specify both promotable option and promotable keyword".into());
    }
    Ok(Wrapping::Clone { promotable, id, meta })
}

/// The element in which the primitive will be appended.
fn wrapping_parent(
    configuration: &mut Configuration,
    section: NodeId,
    wrapping: &Wrapping,
    id: &str,
    force: bool,
    told: &mut Told,
) -> Result<NodeId> {
    match wrapping {
        Wrapping::None | Wrapping::Clone { .. } => Ok(section),
        Wrapping::Group { id, .. } => group_or_new(configuration, id, told),
        Wrapping::Bundle(bundle) => {
            let element = configuration
                .resource(bundle)
                .filter(|element| configuration.name(*element) == "bundle")
                .ok_or_else(|| match configuration.by_id(bundle) {
                    Some(_) => format!("'{bundle}' is not a bundle"),
                    None => format!("bundle '{bundle}' does not exist"),
                })?;
            if let Some(inner) = configuration.child(element, "primitive") {
                return Err(format!(
                    "bundle '{bundle}' already contains resource '{}', a bundle may contain at most one resource",
                    configuration.id(inner)
                )
                .into());
            }
            let network = configuration.child(element, "network");
            let reachable = network.is_some_and(|network| {
                ["control-port", "ip-range-start"]
                    .iter()
                    .any(|name| configuration.document.attribute(network, name).is_some())
            });
            if !reachable {
                told.object_unless(force, format!(
                    "Resource '{id}' will not be accessible by the cluster inside bundle '{bundle}', at least one of bundle options 'control-port' or 'ip-range-start' has to be specified"
                ));
                told.passed()?;
            }
            Ok(element)
        }
    }
}

fn write_primitive(
    configuration: &mut Configuration,
    parent: NodeId,
    id: &str,
    agent: &AgentName,
    parameters: &[(String, String)],
    meta: &[(String, String)],
    operations: &[Operation],
) -> NodeId {
    let primitive = configuration.document.append_element(parent, "primitive");
    configuration.document.set_attribute(primitive, "id", id);
    configuration.document.set_attribute(primitive, "class", &agent.class);
    configuration.document.set_attribute(primitive, "type", &agent.kind);
    if let Some(provider) = &agent.provider {
        configuration.document.set_attribute(primitive, "provider", provider);
    }
    for (tag, pairs) in [("instance_attributes", parameters), ("meta_attributes", meta)] {
        if pairs.iter().any(|(_, value)| !value.is_empty()) {
            let set = configuration.document.append_element(primitive, tag);
            let set_id = configuration.free_id(&format!("{id}-{tag}"));
            configuration.document.set_attribute(set, "id", &set_id);
            configuration.set_pairs(set, pairs);
        }
    }
    let element = configuration.document.append_element(primitive, "operations");
    for operation in operations {
        write_operation(configuration, element, id, operation);
    }
    primitive
}

fn finish_wrapping(
    configuration: &mut Configuration,
    primitive: NodeId,
    id: &str,
    wrapping: &Wrapping,
    told: &mut Told,
) -> Result<()> {
    match wrapping {
        Wrapping::None | Wrapping::Bundle(_) => Ok(()),
        Wrapping::Clone { promotable, id: clone_id, meta } => {
            let mut meta = meta.clone();
            if *promotable && !meta.iter().any(|(name, _)| name == "promotable") {
                meta.push(("promotable".into(), "true".into()));
            }
            meta.sort();
            wrap_in_clone(
                configuration,
                primitive,
                &clone_id.clone().unwrap_or_else(|| configuration.free_id(&format!("{id}-clone"))),
                &meta,
            )
        }
        Wrapping::Group { beside: None, .. } => Ok(()),
        Wrapping::Group { beside: Some(beside), .. } => match configuration.container(primitive) {
            Some(group) => beside.place(configuration, group, primitive, told),
            None => Ok(()),
        },
    }
}

/// The names and addresses of remote and guest nodes, which no other may have.
pub fn names_of_remote_nodes(configuration: &Configuration) -> Vec<String> {
    let names = |resource: NodeId| {
        let is_remote = configuration.attribute(resource, "type") == "remote";
        let server = configuration.parameter(resource, "server").filter(|_| is_remote);
        let guest = ["remote-node", "remote-addr"].map(|name| configuration.meta(resource, name));
        guest.into_iter().chain([server]).flatten()
    };
    configuration.resources().into_iter().flat_map(names).collect()
}
