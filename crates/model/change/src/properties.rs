//! Options of the cluster (rule 5d.6).

use cib::options::{CLUSTER_OPTIONS, did_you_mean, find};

use crate::{Configuration, Note, Pair, Refusal, Review};

/// Options that the cluster writes itself.
const OF_THE_CLUSTER: [&str; 4] = ["cluster-infrastructure", "cluster-name", "dc-version", "have-watchdog"];

/// Whether the cluster writes this option itself.
pub fn is_of_cluster(name: &str) -> bool {
    OF_THE_CLUSTER.contains(&name) || name == "last-lrm-refresh"
}

/// The names of the options that users may set, sorted.
pub fn for_users() -> Vec<&'static str> {
    let all = CLUSTER_OPTIONS.iter().map(|option| option.name);
    let mut names: Vec<&str> = all.filter(|name| !OF_THE_CLUSTER.contains(name)).collect();
    names.sort_unstable();
    names
}

/// The options that are set, in the first set.
pub fn configured(configuration: &Configuration) -> Vec<Pair> {
    configuration
        .section("crm_config")
        .and_then(|section| configuration.child(section, "cluster_property_set"))
        .map(|set| configuration.pairs(set))
        .unwrap_or_default()
}

/// The first value of each property in any set. The bootstrap set takes precedence; rules and scores are not evaluated.
pub fn of_all_sets(configuration: &Configuration) -> Vec<Pair> {
    let mut sets =
        configuration.section("crm_config").map(|it| configuration.children(it)).unwrap_or_default();
    sets.sort_by_key(|set| configuration.id(*set) != cib::nvpair::BOOTSTRAP_OPTIONS);
    let mut seen = std::collections::BTreeSet::new();
    sets.into_iter()
        .flat_map(|set| configuration.pairs(set))
        .filter(|(name, _)| seen.insert(name.clone()))
        .collect()
}

/// The value that these pairs give to a property, by any of its names.
pub fn value_in<'p>(pairs: &'p [Pair], name: &str) -> Option<&'p str> {
    let value = |name: &str| crate::value_of(pairs, name);
    let Some(option) = find(CLUSTER_OPTIONS, name) else { return value(name) };
    let in_force = option.contradiction(value).map_or(name, |it| it.0);
    value(in_force).or_else(|| option.names().find_map(value))
}

pub(crate) fn set(
    configuration: &mut Configuration,
    values: &[Pair],
    review: &mut Review,
) -> Result<(), Refusal> {
    let known = configured(configuration);
    let option = |name: &str| cib::options::find(CLUSTER_OPTIONS, name).map(|option| option.name);
    let given = || values.iter().filter(|(name, value)| !value.is_empty() && option(name).is_some());
    for (one, value) in given() {
        for (other, _) in
            given().filter(|(other, its)| one < other && option(one) == option(other) && its != value)
        {
            review.object(Note::ConflictingNames { one: one.clone(), other: other.clone() });
        }
    }
    for (name, value) in values {
        if value.is_empty() && !known.iter().any(|(set, _)| set == name) {
            review.object(Note::PropertyNotSet { name: name.clone() });
        }
        if let Some(note) = objection(name, value) {
            // the session would say it once more
            configuration.warned_of.push(name.clone());
            review.object(note);
        }
        if turns_fencing_off(name, value) {
            review.tell(Note::FencingOff);
        }
    }
    review.passed()?;
    let section = configuration.section_or_new("crm_config");
    let set = configuration.set_or_new(section, "cluster_property_set", "cib-bootstrap-options");
    configuration.set_pairs(set, values);
    Ok(())
}

fn objection(name: &str, value: &str) -> Option<Note> {
    let name = name.to_owned();
    let Some(option) = find(CLUSTER_OPTIONS, &name) else {
        let near = did_you_mean(CLUSTER_OPTIONS, &name);
        return (!value.is_empty()).then_some(Note::UnknownProperty { name, near });
    };
    if OF_THE_CLUSTER.contains(&option.name) {
        return Some(Note::PropertyOfCluster { name });
    }
    let expected = option.kind.expects(value).filter(|_| !value.is_empty())?;
    Some(Note::InvalidValue { name, value: value.to_owned(), expected })
}

pub(crate) fn turns_fencing_off(name: &str, value: &str) -> bool {
    matches!(name, "stonith-enabled" | "fencing-enabled") && cib::value::parse_boolean(value) == Some(false)
}
