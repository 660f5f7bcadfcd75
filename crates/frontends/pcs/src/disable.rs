//! `resource disable` that is only tried (`--simulate`), or done only if no other resource is affected (`--safe`).

use std::collections::BTreeSet;

use change::Configuration;
use change::configuration::RESOURCE_TAGS;
use commands::Session;
use commands::outlook::{Outlook, Pending};

use super::resource::{self, Family};
use super::wording::Told;
use super::words::{Options, Result};

/// What is asked for besides the change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Wanted {
    pub simulate: bool,
    pub safe: bool,
    /// Also a move of another resource counts as an effect.
    strict: bool,
    brief: bool,
}

impl Wanted {
    /// # Errors
    /// The options do not go together, or need a cluster.
    pub fn read(options: &Options, is_safe: bool) -> Result<Wanted> {
        let simulate = options.flag("--simulate");
        if is_safe && options.force {
            eprintln!(
                "Warning: option '--force' is specified therefore checks for disabling resource safely will be skipped"
            );
        }
        let safe = (is_safe && !options.force) || options.flag("--safe");
        if simulate && options.file.is_some() {
            return Err("Only one of '--simulate', '-f' can be used".into());
        }
        if simulate && options.wait.is_some() {
            return Err("Only one of '--simulate', '--wait' can be used".into());
        }
        if safe && options.file.is_some() {
            return Err("'--safe' cannot be used with '-f'".into());
        }
        let brief = options.flag("--brief");
        for (name, given) in [("--brief", brief), ("--no-strict", options.flag("--no-strict"))] {
            if given && !(simulate || safe) {
                return Err(format!("'{name}' cannot be used without '--simulate' or '--safe'").into());
            }
        }
        Ok(Wanted { simulate, safe, strict: !options.flag("--no-strict"), brief })
    }

    /// Disables resources, if that is safe where it has to be.
    pub fn disable(self, configuration: &mut Configuration, ids: &[String]) -> Result<Told> {
        let before = self.safe.then(|| configuration.clone());
        let told = resource::set_enabled(configuration, ids, false, Family::Resource)?;
        if let Some(before) = before {
            let effects = Effects::between(&before, configuration)?;
            let others = effects.on_others(configuration, ids, self.strict);
            if !others.is_empty() {
                let what = if others.len() == 1 { "this resource" } else { "these resources" };
                let others: Vec<String> = others.into_iter().map(|id| format!("'{id}'")).collect();
                return Err(format!(
                    "Disabling specified resources would have an effect on {what}: {}",
                    others.join(", ")
                )
                .into());
            }
        }
        Ok(told)
    }

    /// What would happen, for `--simulate`. Nothing is changed.
    pub fn simulation(self, session: &mut Session, ids: &[String]) -> Result<Vec<String>> {
        let before = Configuration::new(session.cib()?);
        let mut after = before.clone();
        resource::set_enabled(&mut after, ids, false, Family::Resource)?;
        let effects = Effects::between(&before, &after)?;
        if self.brief {
            return Ok(effects.on_others(&after, ids, self.strict).into_iter().collect());
        }
        if effects.actions.is_empty() {
            return Ok(vec!["Nothing would be started or stopped".to_owned()]);
        }
        let lines = effects.actions.iter().map(|action| format!("  {}", action.text));
        Ok(std::iter::once("These actions would follow:".to_owned()).chain(lines).collect())
    }
}

/// Tasks that somebody who uses a resource notices.
const FELT: [&str; 4] = ["stop", "start", "demote", "promote"];

/// An action that the cluster would take.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Action {
    resource: String,
    task: String,
    text: String,
}

impl Action {
    fn of(task: &str, resource: &str, node: &str) -> Action {
        let text = format!("{task} {resource} on {node}");
        Action { resource: resource.to_owned(), task: task.to_owned(), text }
    }

    fn planned(action: &Pending) -> Option<Action> {
        Some(Action::of(
            action.planned_task.as_deref()?,
            action.resource.as_deref()?,
            action.node.as_deref()?,
        ))
    }
}

/// What the cluster would do because of a change.
struct Effects {
    actions: Vec<Action>,
}

impl Effects {
    /// Both what ends up elsewhere and what is only restarted or demoted.
    fn between(before: &Configuration, after: &Configuration) -> Result<Effects> {
        let (without, with) = (Outlook::of(&before.document)?, Outlook::of(&after.document)?);
        let mut actions = Vec::new();
        for resource in after.resources().into_iter().filter(|it| after.name(*it) == "primitive") {
            let id = after.id(resource);
            let (old, new) = (without.planned_on(id), with.planned_on(id));
            let gone = old.iter().filter(|node| !new.contains(node)).map(|node| Action::of("stop", id, node));
            let come =
                new.iter().filter(|node| !old.contains(node)).map(|node| Action::of("start", id, node));
            actions.extend(gone.chain(come));
        }
        let already = without.unsettled();
        let then = with.unsettled();
        let more = then.iter().filter(|action| !already.contains(action)).filter_map(Action::planned);
        for action in more.filter(|action| FELT.contains(&&*action.task)) {
            if !actions.contains(&action) {
                actions.push(action);
            }
        }
        Ok(Effects { actions })
    }

    /// Other resources that it is felt by; unless `strict` only those that would run less than now.
    fn on_others(&self, configuration: &Configuration, ids: &[String], strict: bool) -> BTreeSet<String> {
        let own = inside(configuration, ids);
        let others = self
            .actions
            .iter()
            .filter(|action| !own.contains(&action.resource) && !action.resource.is_empty());
        let starts_again = |resource: &str, task: &str| {
            let opposite = if task == "demote" { "promote" } else { "start" };
            self.actions.iter().any(|action| action.resource == resource && action.task == opposite)
        };
        others
            .filter(|action| {
                let ends = matches!(&*action.task, "stop" | "demote");
                strict || (ends && !starts_again(&action.resource, &action.task))
            })
            .map(|action| action.resource.clone())
            .collect()
    }
}

/// The named resources, members of tags, and all that is in them.
pub fn inside(configuration: &Configuration, ids: &[String]) -> BTreeSet<String> {
    let tags = configuration.section("tags").map(|tags| configuration.children(tags)).unwrap_or_default();
    let tagged = tags.into_iter().filter(|tag| ids.iter().any(|id| id == configuration.id(*tag)));
    let members =
        tagged.flat_map(|tag| configuration.children(tag)).map(|it| configuration.id(it).to_owned());
    let named: Vec<String> = ids.iter().cloned().chain(members).collect();
    let elements = named.iter().filter_map(|id| configuration.resource(id));
    let all = elements.flat_map(|element| configuration.descendants(element));
    all.filter(|below| RESOURCE_TAGS.contains(&configuration.name(*below)))
        .map(|below| configuration.id(below).to_owned())
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restart_is_an_effect_only_if_it_is_strict() {
        let configuration = Configuration::new(xml::Document::parse("<cib/>").unwrap());
        let stop = || Action::of("stop", "web", "a");
        let moved = Effects { actions: vec![stop(), Action::of("start", "web", "b")] };
        assert_eq!(moved.on_others(&configuration, &[], true).len(), 1);
        assert!(moved.on_others(&configuration, &[], false).is_empty());
        assert_eq!(Effects { actions: vec![stop()] }.on_others(&configuration, &[], false).len(), 1);
    }
}
