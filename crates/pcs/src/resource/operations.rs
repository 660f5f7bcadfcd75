//! Operations: from words and metadata to `op` elements.

use std::collections::BTreeMap;

use change::Configuration;
use change::catalog::AgentMetadata;
use change::configuration::check_id;
use xml::NodeId;

use crate::given::check_names;
use crate::wording::{Told, quoted};
use crate::words::modern_role;
use crate::words::{Options, Result, pairs};

/// Attributes that an `op` may have.
pub(super) const OPERATION_OPTIONS: [&str; 12] = [
    "OCF_CHECK_LEVEL",
    "description",
    "enabled",
    "id",
    "interval",
    "interval-origin",
    "name",
    "on-fail",
    "record-pending",
    "role",
    "start-delay",
    "timeout",
];

/// Actions of the metadata that are never configured as operations.
pub const NEVER_CONFIGURED: [&str; 3] = ["meta-data", "validate-all", "status"];

/// One operation as it will be written.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Operation {
    pub(super) name: String,
    /// Attributes without `name` and `id`.
    pub(super) options: BTreeMap<String, String>,
}

impl Operation {
    pub(super) fn interval(&self) -> &str {
        self.options.get("interval").map_or("0s", String::as_str)
    }

    pub(super) fn complete_interval(&mut self) {
        let usual = if self.name == "monitor" { "60s" } else { "0s" };
        self.options.entry("interval".into()).or_insert_with(|| usual.into());
    }
}

/// `ACTION name=value… [ACTION name=value…]`, as a new resource has them: each says something.
pub(super) fn read(words: &[String]) -> Result<Vec<Operation>> {
    let incomplete = "When using 'op' you must specify an operation name and at least one option";
    let mut found: Vec<(String, Vec<String>)> = Vec::new();
    for word in words {
        match found.last_mut() {
            _ if !word.contains('=') => found.push((word.clone(), Vec::new())),
            Some((_, options)) => options.push(word.clone()),
            None => return Err("When using 'op' you must specify an operation name after 'op'".into()),
        }
    }
    if found.is_empty() || found.iter().any(|(_, options)| options.is_empty()) {
        return Err(incomplete.into());
    }
    let read = |(name, options): (String, Vec<String>)| {
        let mut options: BTreeMap<String, String> = pairs(&options)?.into_iter().collect();
        if let Some(other) = options.remove("name").filter(|other| *other != name) {
            return Err(
                format!("duplicate option 'name' with different values '{name}' and '{other}'").into()
            );
        }
        if let Some(role) = options.get_mut("role") {
            *role = in_full(role);
        }
        Ok(Operation { name, options })
    };
    found.into_iter().map(read).collect()
}

/// A role as it is written in the configuration, as far as there is such a role.
fn in_full(text: &str) -> String {
    ROLES.into_iter().find(|role| role.eq_ignore_ascii_case(text)).unwrap_or(text).to_owned()
}

const ROLES: [&str; 6] = ["Master", "Promoted", "Slave", "Started", "Stopped", "Unpromoted"];

/// What is wrong with operations of a new resource; old names of roles become new ones.
fn check(operations: &mut [Operation], metadata: &AgentMetadata, force: bool, told: &mut Told) {
    const BOOLEAN: &[&str] = &["0", "1", "false", "true"];
    const ON_FAIL: &[&str] =
        &["block", "demote", "fence", "ignore", "restart", "restart-container", "standby", "stop"];
    let mut actions: Vec<&str> = metadata.actions.iter().map(|action| action.name.as_str()).collect();
    actions.sort_unstable();
    actions.dedup();
    for operation in operations {
        let given: Vec<(String, String)> =
            operation.options.iter().map(|(name, value)| (name.clone(), value.clone())).collect();
        check_names(&given, &OPERATION_OPTIONS, "resource operation ", None, told);
        let name = &operation.name;
        if !actions.is_empty() && !actions.contains(&name.as_str()) {
            let known = quoted(&actions);
            told.object_unless(force, format!("'{name}' is not a valid operation name value, use {known}"));
        }
        for (name, allowed) in
            [("role", &ROLES[..]), ("on-fail", ON_FAIL), ("record-pending", BOOLEAN), ("enabled", BOOLEAN)]
        {
            let Some(value) = operation.options.get(name) else { continue };
            if !allowed.iter().any(|known| known.eq_ignore_ascii_case(value)) {
                told.object(format!("'{value}' is not a valid {name} value, use {}", quoted(allowed)));
            }
        }
        if let Some(role) = operation.options.get_mut("role") {
            let now = modern_role(role).to_owned();
            if now != *role {
                told.deprecate(format!(
                    "Value '{role}' of option role is deprecated and should not be used, use '{now}' value instead"
                ));
                *role = now;
            }
        }
        if ["interval-origin", "start-delay"].iter().all(|name| operation.options.contains_key(*name)) {
            told.object(
                "Only one of resource operation options 'interval-origin' and 'start-delay' can be used",
            );
        }
        if let Some(Err(wrong)) = operation.options.get("id").map(|id| check_id(id, "operation id")) {
            told.object(wrong);
        }
    }
}

/// The user's operations, completed from the agent's metadata (rule 5d.2.4).
pub(super) fn complete_operations(
    mut operations: Vec<Operation>,
    metadata: &AgentMetadata,
    options: &Options,
    fence_device: bool,
    told: &mut Told,
) -> Result<Vec<Operation>> {
    check(&mut operations, metadata, options.force, told);
    for operation in &mut operations {
        operation.options.retain(|_, value| !value.is_empty());
        operation.complete_interval();
    }
    refuse_duplicates(&operations, told);
    told.passed()?;
    let given: Vec<String> = operations.iter().map(|operation| operation.name.clone()).collect();
    let wanted = |name: &str| {
        !given.iter().any(|known| known == name)
            && !NEVER_CONFIGURED.contains(&name)
            && (name == "monitor" || !(fence_device || options.flag("--no-default-ops")))
    };
    for advertised in metadata.actions.iter().filter(|action| wanted(&action.name)) {
        if fence_device {
            continue;
        }
        let mut operation = Operation { name: advertised.name.clone(), options: BTreeMap::new() };
        for (name, value) in &advertised.attributes {
            match name.as_str() {
                "depth" if value != "0" => {
                    operation.options.insert("OCF_CHECK_LEVEL".into(), value.clone());
                }
                "interval" | "timeout" | "start-delay" | "role" => {
                    let value = if name == "role" { modern_role(value) } else { value };
                    operation.options.insert(name.clone(), value.to_owned());
                }
                _ => {}
            }
        }
        operation.complete_interval();
        make_unique(&mut operation, &operations, told);
        operations.push(operation);
    }
    if !operations.iter().any(|operation| operation.name == "monitor") {
        let options = BTreeMap::from([("interval".to_owned(), "60s".to_owned())]);
        operations.push(Operation { name: "monitor".into(), options });
    }
    operations.sort_by(|left, right| left.name.cmp(&right.name));
    Ok(operations)
}

fn refuse_duplicates(operations: &[Operation], told: &mut Told) {
    for (index, operation) in operations.iter().enumerate() {
        let is_same = |other: &&Operation| {
            other.name == operation.name && interval_ms(other.interval()) == interval_ms(operation.interval())
        };
        if operations[..index].iter().any(|earlier| is_same(&earlier)) {
            continue;
        }
        let same: Vec<&str> = operations[index..].iter().filter(is_same).map(Operation::interval).collect();
        if same.len() > 1 {
            told.object(format!(
                "multiple specification of the same operation with the same interval:\n{} with intervals {}",
                operation.name,
                same.join(", ")
            ));
        }
    }
}

fn make_unique(operation: &mut Operation, others: &[Operation], told: &mut Told) {
    let original = operation.interval().to_owned();
    let taken = |interval: &str| {
        others.iter().any(|other| {
            other.name == operation.name && interval_ms(other.interval()) == interval_ms(interval)
        })
    };
    let mut interval = original.clone();
    while interval_ms(&interval) != 0 && taken(&interval) {
        interval = (interval_ms(&interval) / 1000 + 1).to_string();
    }
    if interval != original {
        told.stderr.push(format!(
            "Warning: changing a {} operation interval from {original} to {interval} to make the operation unique",
            operation.name
        ));
        operation.options.insert("interval".into(), interval);
    }
}

pub(super) fn interval_ms(text: &str) -> u64 {
    cib::value::parse_interval(text).unwrap_or(0)
}

pub(super) fn write_operation(
    configuration: &mut Configuration,
    operations: NodeId,
    resource: &str,
    operation: &Operation,
) -> NodeId {
    let element = configuration.document.append_element(operations, "op");
    let id = match operation.options.get("id") {
        Some(id) => id.clone(),
        None => {
            configuration.free_id(&format!("{resource}-{}-interval-{}", operation.name, operation.interval()))
        }
    };
    configuration.document.set_attribute(element, "name", &operation.name);
    for (name, value) in
        operation.options.iter().filter(|(name, _)| *name != "id" && *name != "OCF_CHECK_LEVEL")
    {
        configuration.document.set_attribute(element, name, value);
    }
    configuration.document.set_attribute(element, "id", &id);
    if let Some(level) = operation.options.get("OCF_CHECK_LEVEL") {
        let set = configuration.document.append_element(element, "instance_attributes");
        configuration.document.set_attribute(set, "id", &format!("{id}-instance_attributes"));
        configuration.set_pairs(set, &[("OCF_CHECK_LEVEL".into(), level.clone())]);
    }
    element
}
