//! `resource create` and `stonith create`.

use change::catalog::Catalog;
use change::creation::{Layout, Parent, Primitive};
use change::groups::Beside;
use change::operations::{Defaults, Operation};
use change::{Change, Configuration};
use cib::options::RESOURCE_META_ATTRIBUTES;

use super::agent::resolve_agent;
use super::op::read_several as read_operations;
use super::{Command, Edit, Family};
use crate::wording::Told;
use crate::words::{Failure, Options, Result, pairs_as_given, sections};

/// What is typed behind the id and the agent.
pub struct Typed {
    parameters: Vec<(String, String)>,
    operations: Vec<Operation>,
    meta: Vec<(String, String)>,
    parent: Option<Parent>,
    /// `meta` follows `clone` or `promotable`, where pcs 0.11 and 0.12 read it differently.
    has_ambiguous_meta: bool,
}

impl Typed {
    pub fn read(words: &[String], options: &Options, family: Family) -> Result<Typed> {
        Typed::read_for_agent(words, options, family, &|_| false)
    }

    /// `is_parameter` tells the agent's parameters from the clone's options after `--clone` or `--master`.
    fn read_for_agent(
        words: &[String],
        options: &Options,
        family: Family,
        is_parameter: &dyn Fn(&str) -> bool,
    ) -> Result<Typed> {
        let keywords: &[&str] = match family {
            Family::Resource => &crate::older::KEYWORDS,
            Family::Stonith => &["op", "meta"],
        };
        let mut of_clone = words.iter().skip_while(|word| *word != "clone" && *word != "promotable");
        let has_ambiguous_meta = !options.flag("--future") && of_clone.any(|word| word == "meta");
        let words = &if family == Family::Resource {
            crate::older::clone_keywords(words, options, is_parameter)
        } else {
            words.to_vec()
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
            parameters: pairs_as_given(parameters)?,
            operations: (parts.iter().filter(|(keyword, _)| *keyword == "op"))
                .map(|(_, words)| read_operations(words))
                .collect::<Result<Vec<_>>>()?
                .concat(),
            parent: None,
            has_ambiguous_meta,
        };
        let has = |keyword: &str| parts.iter().any(|(known, _)| *known == keyword);
        let mut parents = Vec::new();
        for keyword in ["clone", "promotable"].into_iter().filter(|keyword| has(keyword)) {
            parents.push(read_clone(keyword == "promotable", &of(keyword))?);
        }
        if has("bundle") {
            let [bundle] = &of("bundle")[..] else {
                return Err("you have to specify exactly one bundle".into());
            };
            parents.push(Parent::Bundle(bundle.clone()));
        }
        if has("group") {
            parents.push(read_group(&of("group"))?);
        }
        parents.extend(parent_from_options(options)?);
        if parents.len() > 1 {
            return Err("you can specify only one of clone, promotable, bundle or --group".into());
        }
        Ok(Typed { parent: parents.pop(), ..typed })
    }
}

/// `group ID [before|after MEMBER]`.
fn read_group(words: &[String]) -> Result<Parent> {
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
    Ok(Parent::Group { id: words[0].clone(), beside })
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
    let metadata = std::cell::LazyCell::new(|| {
        catalog.metadata(&resolve_agent(catalog, agent, false, &mut Told::default()).ok()?).ok()
    });
    let is_parameter = |name: &str| {
        let is_declared = metadata.iter().flat_map(|it| &it.parameters).any(|it| it.name == name);
        // with --force, an agent takes parameters that it does not declare
        is_declared || options.force && cib::options::find(RESOURCE_META_ATTRIBUTES, name).is_none()
    };
    let typed = Typed::read_for_agent(rest, options, family, &is_parameter)?;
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
    let Typed { parameters, operations, meta, parent, has_ambiguous_meta } = typed;
    if has_ambiguous_meta {
        told.deprecate(format!(
            "'meta' after 'clone' or 'promotable' sets meta attributes of the primitive '{id}', as in pcs 0.11. To set those of the clone, as pcs 0.12 does, add --future. Otherwise, put 'meta' before the keyword."
        ));
    }
    if let (Family::Stonith, Some(Parent::Group { .. })) = (family, &parent) {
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
    let defaults = if options.flag("--no-default-ops") { Defaults::Monitors } else { Defaults::All };
    let (id, disabled, layout) = (id.to_owned(), options.flag("--disabled"), Layout::Pcs);
    let new = Primitive { id, agent, parameters, meta, operations, defaults, parent, disabled, layout };
    let mut edit = Edit::new(Command::Create(family), options.force).with_agents(catalog);
    edit.apply(configuration, &Change::AddPrimitive(new), told)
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

fn parent_from_options(options: &Options) -> Result<Option<Parent>> {
    let group = options.value("group");
    let beside = match (options.value("before"), options.value("after")) {
        (Some(_), Some(_)) => {
            let more = if group.is_none() { " and you have to specify --group" } else { "" };
            return Err(format!("you cannot specify both --before and --after{more}").into());
        }
        (Some(_), None) if group.is_none() => return Err("you cannot use --before without --group".into()),
        (None, Some(_)) if group.is_none() => return Err("you cannot use --after without --group".into()),
        _ => super::groups::beside(options)?,
    };
    Ok(group.map(|id| Parent::Group { id: id.to_owned(), beside }))
}

fn read_clone(promotable: bool, words: &[String]) -> Result<Parent> {
    let (id, words) = match words {
        [first, rest @ ..] if !first.contains('=') => (Some(first.clone()), rest),
        words => (None, words),
    };
    Ok(Parent::Clone { id, meta: super::clones::read_meta(words, promotable)? })
}
