//! Whether parameters fit their agent (rule 5d.2.5).

use std::collections::BTreeSet;

use cib::options::{FENCING_PARAMETERS, find};

use super::{Checker, Fallback, Finding};
use crate::catalog::{AgentMetadata, AgentName};
use crate::{Configuration, Pair, value_of};

/// Parameters that every fence device takes, but that are not suggested.
const UNLISTED: [&str; 4] = ["priority", "stonith-timeout", "provides", "pcmk_early_fencing"];

const TRACING: [&str; 3] = ["trace_ra", "trace_dir", "trace_file"];

pub(crate) struct Check<'a> {
    pub metadata: &'a AgentMetadata,
    pub given: &'a [Pair],
    /// In an update, the present parameters: their mistakes are not reported again.
    pub before: Option<&'a [Pair]>,
    pub is_device: bool,
}

impl Check<'_> {
    pub fn all(&self, configuration: &Configuration, id: &str, agent: &AgentName) -> Vec<Finding> {
        let has_unique =
            self.metadata.parameters.iter().any(|it| it.unique_group.is_some() && self.sets(&it.name));
        let unique = has_unique.then(|| self.unique(&Checker::new(configuration), id, agent));
        self.unknown()
            .chain(self.missing())
            .chain(self.deprecated())
            .chain(unique.unwrap_or_default())
            .collect()
    }

    fn had(&self, name: &str) -> bool {
        value_of(self.before.unwrap_or_default(), name).is_some()
    }

    fn sets(&self, name: &str) -> bool {
        value_of(self.given, name).is_some_and(|value| self.before.is_none() || !value.is_empty())
    }

    fn will_have(&self, name: &str) -> bool {
        self.sets(name) || (self.had(name) && value_of(self.given, name).is_none())
    }

    pub fn unknown(&self) -> impl Iterator<Item = Finding> {
        let of_agent = self.metadata.parameters.iter().map(|it| it.name.as_str());
        let of_devices = FENCING_PARAMETERS.iter().map(|it| it.name).filter(|it| it.starts_with("pcmk_"));
        let known: Vec<&str> = of_agent
            .chain(of_devices.chain(UNLISTED).filter(|_| self.is_device).map(|it| it as &str))
            .collect();
        let is_listed = |name: &&&str| {
            let is_hidden =
                self.is_device && (UNLISTED.contains(name) || matches!(**name, "help" | "version"));
            !is_hidden && !self.metadata.parameters.is_empty()
        };
        self.given.iter().filter_map(move |(name, _)| {
            if self.had(name) || known.contains(&name.as_str()) {
                return None;
            }
            Some(Finding::UnknownParameter {
                name: name.clone(),
                allowed: known.iter().filter(is_listed).map(ToString::to_string).collect(),
                is_generic: TRACING.contains(&name.as_str())
                    || (self.is_device && find(FENCING_PARAMETERS, name).is_some()),
            })
        })
    }

    pub fn missing(&self) -> impl Iterator<Item = Finding> {
        let all = &self.metadata.parameters;
        let absent =
            all.iter().filter(|it| it.declared_required && !it.deprecated && !self.will_have(&it.name));
        absent.filter(|it| !(self.is_device && it.name == "action")).filter_map(|parameter| {
            let name = parameter.name.clone();
            let old = all.iter().filter(|old| old.replaced_with.contains(&name));
            let old_names: Vec<_> = old.map(|old| (old.name.clone(), old.deprecated)).collect();
            let fallback = if old_names.iter().any(|(old, _)| self.will_have(old)) {
                Some(Fallback::OldName)
            } else if !parameter.required {
                Some(Fallback::Agent)
            } else {
                (self.is_device && matches!(&*name, "port" | "plug" | "nodename"))
                    .then_some(Fallback::Cluster)
            };
            let is_new =
                self.before.is_none() || self.had(&name) || old_names.iter().any(|(old, _)| self.had(old));
            // nothing is missing if both the agent and the cluster supply it
            let is_supplied = self.is_device
                && name == "port"
                && matches!(fallback, Some(Fallback::Agent | Fallback::OldName));
            (is_new && !is_supplied).then_some(Finding::MissingParameter { name, old_names, fallback })
        })
    }

    pub fn deprecated(&self) -> impl Iterator<Item = Finding> {
        let all = &self.metadata.parameters;
        let sets_action = self.is_device && !all.is_empty() && self.sets("action");
        (all.iter().filter(|it| it.deprecated && !it.replaced_with.is_empty() && self.sets(&it.name)))
            .map(|it| Finding::DeprecatedParameter {
                name: it.name.clone(),
                instead: it.replaced_with.clone(),
            })
            .chain(sets_action.then_some(Finding::FixedFenceAction))
    }

    /// Addresses and the like that another resource of this agent already has.
    pub fn unique(&self, checker: &Checker<'_>, id: &str, agent: &AgentName) -> Vec<Finding> {
        let (all, mut groups, mut found) = (&self.metadata.parameters, BTreeSet::new(), Vec::new());
        for group in
            all.iter().filter_map(|it| it.unique_group.clone()).filter(|it| groups.insert(it.clone()))
        {
            let members = all.iter().filter(|it| it.unique_group.as_ref() == Some(&group));
            let names: BTreeSet<&String> = members.map(|it| &it.name).collect();
            let values_in = |pairs: &[Pair]| -> Vec<Pair> {
                names.iter().map(|&it| (it.clone(), value_of(pairs, it).unwrap_or("").to_owned())).collect()
            };
            let (values, mut others) = (values_in(self.given), Vec::new());
            for pair in values.iter().filter(|(_, value)| !value.is_empty()) {
                let users = checker.users.get(pair).into_iter().flatten();
                let users = users.filter(|it| **it != id && checker.primitives[**it].agent == *agent);
                others = users.map(ToString::to_string).collect();
                if !others.is_empty() {
                    let (name, value) = pair.clone();
                    found.push(Finding::SharedValue { name, value, others: others.clone() });
                }
            }
            // like pcs, this compares a primitive's own agent and values, not those of its template
            let configuration = checker.configuration;
            let has =
                |it, (name, value): &Pair| configuration.parameter(it, name).unwrap_or_default() == *value;
            let is_same = |it| configuration.agent(it) == *agent && values.iter().all(|pair| has(it, pair));
            others.retain(|id| is_same(checker.elements[id.as_str()]));
            if !others.is_empty() {
                found.push(Finding::NotUnique { agent: agent.clone(), group, values, others });
            }
        }
        found
    }
}
