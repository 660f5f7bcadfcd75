//! The node attribute that distinguishes a drained node from one in an ordinary standby. It says what has to come back.

use std::collections::BTreeMap;

use crate::Problem;
use change::{Change, Configuration};
use serde::{Deserialize, Serialize};
use view::health::copies::{Copies, Survey};

const NAME: &str = "systole-drained";
const STANDBY: &str = "standby";

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Mark {
    /// The node was in standby before, and stays so.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub was_standby: bool,
    /// Services that stay down while the node is out, because they are bound to it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub bound: Vec<String>,
    /// Of the services that did not have exactly one plain instance.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    counts: BTreeMap<String, Counts>,
}

/// How many instances run, how many of them are in sync, and how many are promoted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counts(pub usize, pub usize, pub usize);

const SINGLE: Counts = Counts(1, 0, 0);

impl Counts {
    pub fn of(copies: &Copies) -> Counts {
        let all = || copies.running.iter();
        Counts(
            all().count(),
            all().filter(|it| it.in_sync == Some(true)).count(),
            all().filter(|it| it.promoted).count(),
        )
    }
}

fn attribute(configuration: &Configuration, node: &str, name: &str) -> Option<String> {
    let sets = configuration.children(configuration.node(node)?).into_iter();
    let mut pairs = sets
        .filter(|it| configuration.name(*it) == "instance_attributes")
        .flat_map(|it| configuration.pairs(it));
    pairs.find(|it| it.0 == name).map(|it| it.1)
}

pub fn is_standby(configuration: &Configuration, node: &str) -> bool {
    cib::value::is_true(attribute(configuration, node, STANDBY).as_deref())
}

/// The nodes that are drained.
pub fn drained(configuration: &Configuration) -> Vec<String> {
    configuration
        .all_node_names()
        .into_iter()
        .filter(|it| Mark::of(configuration, it).is_some() && is_standby(configuration, it))
        .collect()
}

fn set(configuration: &mut Configuration, node: &str, values: &[(&str, &str)]) -> Result<(), Problem> {
    let values = values.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    Ok(change::apply(configuration, &Change::SetNodeAttributes { node: node.to_owned(), values }, true)
        .map(drop)?)
}

impl Mark {
    pub fn new(survey: &Survey, was_standby: bool, bound: Vec<String>) -> Mark {
        let counts = survey
            .services
            .iter()
            .filter(|it| it.service.should_run())
            .map(|it| (it.service.id.clone(), Counts::of(it)));
        Mark { was_standby, bound, counts: counts.filter(|it| it.1 != SINGLE).collect() }
    }

    pub fn of(configuration: &Configuration, node: &str) -> Option<Mark> {
        attribute(configuration, node, NAME).map(|text| serde_json::from_str(&text).unwrap_or_default())
    }

    /// What the service had before the drain.
    pub fn counts(&self, id: &str) -> Counts {
        self.counts.get(id).copied().unwrap_or(SINGLE)
    }

    /// Puts the node into standby.
    pub fn write(&self, configuration: &mut Configuration, node: &str) -> Result<(), Problem> {
        set(configuration, node, &[(STANDBY, "on"), (NAME, &serde_json::json!(self).to_string())])
    }

    /// Ends the standby, and keeps the mark until redundancy is back.
    pub fn end_standby(&self, configuration: &mut Configuration, node: &str) -> Result<(), Problem> {
        if self.was_standby { Ok(()) } else { set(configuration, node, &[(STANDBY, "")]) }
    }

    /// Leaves the node as it was before.
    pub fn remove(&self, configuration: &mut Configuration, node: &str) -> Result<(), Problem> {
        self.end_standby(configuration, node)?;
        set(configuration, node, &[(NAME, "")])?;
        let sets = configuration.node(node).map(|it| configuration.children(it)).unwrap_or_default();
        let is_empty =
            |it: &xml::NodeId| configuration.children(*it).is_empty() && !configuration.id(*it).is_empty();
        for set in Vec::from_iter(sets.into_iter().filter(is_empty)) {
            configuration.document.remove(set);
        }
        Ok(())
    }
}
