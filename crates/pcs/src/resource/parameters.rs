//! Whether the parameters of a new or changed resource fit its agent (rule 5d.2.5).

use change::catalog::{AgentMetadata, Parameter};

use super::Family;
use crate::wording::Told;
use crate::wording::unknown_names;

type Pairs = [(String, String)];

/// What a fence device may have besides what its agent names.
const OF_EVERY_DEVICE: [&str; 4] = ["priority", "stonith-timeout", "provides", "pcmk_early_fencing"];

/// Checks what a command sets. `before` is what the resource has already, if it is there already.
///
pub(super) fn check_parameters(
    metadata: &AgentMetadata,
    given: &Pairs,
    before: Option<&Pairs>,
    family: Family,
    force: bool,
    told: &mut Told,
) {
    if before.is_none() {
        let empty = given.iter().filter(|(_, value)| value.is_empty());
        empty.for_each(|(name, _)| told.object(format!("{name} cannot be empty")));
    }
    if metadata.parameters.is_empty() {
        return;
    }
    let set: Vec<&str> = given
        .iter()
        .filter(|(_, value)| before.is_none() || !value.is_empty())
        .map(|(name, _)| name.as_str())
        .collect();
    let missing = missing(metadata, given, before, family);
    let problems = unknown(metadata, given, before, family).into_iter();
    problems.chain(texts(&missing, family)).for_each(|problem| told.object_unless(force, problem));
    warn_of_deprecated(metadata, &set, family, told);
    if let Some(problem) = action(&set, family) {
        told.object_unless(force, problem);
    }
}

/// Whatever the resource has already is not asked about again.
fn unknown(
    metadata: &AgentMetadata,
    given: &Pairs,
    before: Option<&Pairs>,
    family: Family,
) -> Option<String> {
    let is_device = family == Family::Stonith;
    let allowed = allowed(metadata, is_device);
    let known = |name: &&str| {
        before.unwrap_or_default().iter().any(|(old, _)| old == name)
            || metadata.parameters.iter().any(|parameter| parameter.name == *name)
            || (is_device && OF_EVERY_DEVICE.contains(name))
    };
    let names = given.iter().map(|(name, _)| name.as_str()).filter(|name| !known(name));
    unknown_names(names, &allowed, &format!("{} ", family.name()))
}

fn allowed(metadata: &AgentMetadata, is_device: bool) -> Vec<&str> {
    let of_agent = metadata.parameters.iter().map(|parameter| &*parameter.name);
    // what only asks the agent about itself is no part of a device
    let of_agent = of_agent.filter(|name| !(is_device && matches!(*name, "help" | "version")));
    let of_every_device = cib::options::FENCING_PARAMETERS.iter().map(|option| option.name);
    let of_every_device = of_every_device
        .filter(|name| is_device && name.starts_with("pcmk_") && !OF_EVERY_DEVICE.contains(name));
    of_agent.chain(of_every_device).collect()
}

/// What a device is to do is the cluster's to say.
fn action(set: &[&str], family: Family) -> Option<String> {
    (family == Family::Stonith && set.contains(&"action")).then(|| {
        "stonith option 'action' is deprecated and should not be used, use 'pcmk_off_action', \
         'pcmk_reboot_action' instead"
            .to_owned()
    })
}

/// The parameters of which one has to be given, where none is: first the one that is wanted, then those that it replaces.
/// What was missing before may stay so; only what is there must not be taken away.
fn missing<'m>(
    metadata: &'m AgentMetadata,
    given: &Pairs,
    before: Option<&Pairs>,
    family: Family,
) -> Vec<Vec<&'m Parameter>> {
    let before_is = |name: &str| before.unwrap_or_default().iter().any(|(known, _)| known == name);
    let after_is = |name: &str| match given.iter().find(|(known, _)| known == name) {
        Some((_, value)) => before.is_none() || !value.is_empty(),
        None => before_is(name),
    };
    required(metadata, family)
        .filter(|choice| !choice.iter().any(|parameter| after_is(&parameter.name)))
        .filter(|choice| before.is_none() || choice.iter().any(|parameter| before_is(&parameter.name)))
        .collect()
}

fn required(metadata: &AgentMetadata, family: Family) -> impl Iterator<Item = Vec<&Parameter>> {
    let is_wanted = move |parameter: &&Parameter| {
        let is_told = family == Family::Stonith && parameter.name == "action";
        parameter.required && !parameter.deprecated && !is_told
    };
    metadata.parameters.iter().filter(is_wanted).map(|parameter| {
        let replaced = metadata.parameters.iter().filter(|old| old.replaced_with.contains(&parameter.name));
        std::iter::once(parameter).chain(replaced).collect()
    })
}

fn texts(missing: &[Vec<&Parameter>], family: Family) -> Vec<String> {
    let family = family.name();
    let single: Vec<String> = missing
        .iter()
        .filter(|choice| choice.len() == 1)
        .map(|choice| format!("'{}'", choice[0].name))
        .collect();
    let single = match single.as_slice() {
        [] => None,
        [one] => Some(format!("required {family} option {one} is missing")),
        several => Some(format!("required {family} options {} are missing", several.join(", "))),
    };
    let named = |parameter: &&Parameter| {
        format!("'{}'{}", parameter.name, if parameter.deprecated { " (deprecated)" } else { "" })
    };
    let choices = missing.iter().filter(|choice| choice.len() > 1).map(|choice| {
        let names: Vec<String> = choice.iter().map(named).collect();
        format!("{family} option {} has to be specified", names.join(" or "))
    });
    single.into_iter().chain(choices).collect()
}

fn warn_of_deprecated(metadata: &AgentMetadata, set: &[&str], family: Family, told: &mut Told) {
    let is_set = |parameter: &&Parameter| {
        parameter.deprecated && !parameter.replaced_with.is_empty() && set.contains(&&*parameter.name)
    };
    for parameter in metadata.parameters.iter().filter(is_set) {
        let instead: Vec<String> = parameter.replaced_with.iter().map(|name| format!("'{name}'")).collect();
        told.stderr.push(format!(
            "Warning: {} option '{}' is deprecated and should not be used, use {} instead",
            family.name(),
            parameter.name,
            instead.join(", ")
        ));
    }
}
