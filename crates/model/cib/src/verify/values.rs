//! Values that mean nothing to the cluster, or something else than people mean: one check for whatever has an option
//! table, wherever it stands.

use super::*;
use crate::config::Operation;
use crate::options::{
    CLUSTER_OPTIONS, Meant, OPERATION_ATTRIBUTES, OptionKind, RESOURCE_META_ATTRIBUTES, find, without_strays,
};
use crate::rule::{Condition, DateTest, RangeEnd, Rule};
use crate::value::{parse_boolean, parse_interval, parse_with_unit, readable_duration};

impl<'c> Check<'c> {
    /// Values of all that can be set by name.
    pub(super) fn all_values(&mut self) {
        let configuration = self.configuration;
        self.values(&configuration.cluster_properties, CLUSTER_OPTIONS, "cluster option");
        self.contradictions(&configuration.cluster_properties, CLUSTER_OPTIONS, Severity::Note);
        self.hurry_with_dlm();
        for pair in configuration.nodes.iter().flat_map(|node| all_pairs(&node.instance_attributes)) {
            self.node_switch(pair);
        }
        let mut pending: Vec<&Resource> =
            configuration.resources.iter().chain(&configuration.templates).collect();
        while let Some(resource) = pending.pop() {
            self.meta_attributes(&resource.meta);
            self.parameters(&resource.instance_attributes);
            let operations = resource.as_primitive().and_then(|primitive| primitive.operations.as_deref());
            for operation in operations.unwrap_or_default() {
                self.operation_values(operation);
            }
            pending.extend(resource.children());
        }
        self.meta_attributes(&configuration.rsc_defaults);
        self.values(&configuration.op_defaults, OPERATION_ATTRIBUTES, "operation attribute");
    }

    fn hurry_with_dlm(&mut self) {
        let configuration = self.configuration;
        if self.options.early_fencing_hurry
            && let Some(dlm) = configuration.lock_manager()
            && let Some(pair) =
                all_pairs(&configuration.cluster_properties).find(|pair| &*pair.name == "early-fencing-hurry")
        {
            let text = format!(
                "early-fencing-hurry has no effect: resource '{}' runs DLM, which needs Corosync's full timeout",
                dlm.id
            );
            self.report_pair(Severity::Note, pair, text).kind = NoticeKind::NoEffect;
        }
    }

    fn meta_attributes(&mut self, blocks: &[Block]) {
        self.values(blocks, RESOURCE_META_ATTRIBUTES, "resource meta-attribute");
        self.contradictions(blocks, RESOURCE_META_ATTRIBUTES, Severity::Note);
        for pair in all_pairs(blocks).filter(|pair| &*pair.name == "resource-stickiness") {
            if Score::parse(&pair.value).is_some_and(|score| score < Score::ZERO) {
                let text = format!(
                    "resource-stickiness={} has no effect: only a positive value keeps a resource where it is, \
                     and no value moves it away",
                    pair.value
                );
                self.report_pair(Severity::Note, pair, text).kind = NoticeKind::NoEffect;
            }
        }
    }

    fn values(&mut self, blocks: &[Block], table: &'static [OptionInfo], what: &str) {
        self.dates_in_rules(blocks);
        for pair in all_pairs(blocks) {
            self.option_value(pair, table, what);
        }
    }

    /// Attributes of the element and pairs of its sets alike.
    fn operation_values(&mut self, operation: &Operation) {
        for (name, value) in operation.attributes.iter() {
            let info = find(OPERATION_ATTRIBUTES, name);
            if let Some(text) = info.and_then(|info| problem(info, name, value, "operation attribute")) {
                self.report(Severity::Note, "op", operation.id.as_ref(), operation.line, text).kind =
                    NoticeKind::InvalidValue;
            }
        }
        self.values(&operation.meta, OPERATION_ATTRIBUTES, "operation attribute");
        self.parameters(&operation.instance_attributes);
        self.misspelt_options(operation);
    }

    /// The crm language makes any unknown option of an operation a parameter of its agent.
    fn misspelt_options(&mut self, operation: &Operation) {
        // these are too much like the names of real parameters, such as `ip`
        let names = OPERATION_ATTRIBUTES.iter().map(|it| it.name).filter(|it| !matches!(*it, "id" | "name"));
        for pair in all_pairs(&operation.instance_attributes).chain(all_pairs(&operation.meta)) {
            if let Some(near) = closest(names.clone(), &pair.name).filter(|near| **near != *pair.name) {
                let text = format!(
                    "'{}' is not an option of an operation, so it is only passed to the agent",
                    pair.name
                );
                self.report_pair(Severity::Note, pair, text).suggest(Some(near));
            }
        }
    }

    /// What agents are given may be anything, but for what nobody types.
    fn parameters(&mut self, blocks: &[Block]) {
        self.dates_in_rules(blocks);
        for pair in all_pairs(blocks) {
            // the value itself may be a password
            if without_strays(&pair.value).is_some() {
                let text = format!(
                    "The value of '{}' ends in a carriage return or is enclosed in typographic quotes, which are passed to the agent",
                    pair.name
                );
                self.report_pair(Severity::Note, pair, text);
            }
        }
    }

    fn dates_in_rules(&mut self, blocks: &[Block]) {
        blocks.iter().filter_map(|block| block.rule.as_deref()).for_each(|rule| self.dates(rule));
    }

    /// Dates that are read as another time than they say.
    pub(super) fn dates(&mut self, rule: &Rule) {
        for condition in &rule.conditions {
            let date = match condition {
                Condition::Date(date) => date,
                Condition::Rule(inner) => {
                    self.dates(inner);
                    continue;
                }
                _ => continue,
            };
            let bounds = match &date.test {
                DateTest::After(it) | DateTest::Before(it) => [Some(it), None],
                DateTest::InRange { start, end: Some(RangeEnd::At(end)) } => [start.as_ref(), Some(end)],
                DateTest::InRange { start, .. } => [start.as_ref(), None],
                DateTest::Matches(_) => [None, None],
            };
            for it in bounds.into_iter().flatten().filter(|it| crate::iso8601::ends_in_word(&it.text)) {
                let text = format!(
                    "The word at the end of '{}' is ignored: write hours from 00 to 23, and a zone as Z or +HH:MM",
                    it.text
                );
                self.report(Severity::Note, "date_expression", Some(&date.id), date.line, text);
            }
        }
    }

    /// A value that the option does not take, or not as it is meant.
    pub(super) fn option_value(&mut self, pair: &Pair, table: &'static [OptionInfo], what: &str) {
        if let Some(text) =
            find(table, &pair.name).and_then(|info| problem(info, &pair.name, &pair.value, what))
        {
            self.report_pair(Severity::Note, pair, text).kind = NoticeKind::InvalidValue;
        }
    }

    /// Node attributes that the cluster reads as on or off; other values count as off.
    fn node_switch(&mut self, pair: &Pair) {
        if matches!(&*pair.name, "standby" | "maintenance") && parse_boolean(&pair.value).is_none() {
            let text = format!(
                "'{}' is not a valid value for the node attribute '{}': use true or false",
                pair.value, pair.name
            );
            self.report_pair(Severity::Note, pair, text).kind = NoticeKind::InvalidValue;
        }
    }

    /// Options that are set by an old and a new name, each with another value.
    pub(super) fn contradictions(
        &mut self,
        blocks: &[Block],
        table: &'static [OptionInfo],
        severity: Severity,
    ) {
        let always = || blocks.iter().filter(|block| block.rule.is_none()).flat_map(|block| &block.pairs);
        let pairs: Vec<&Pair> = always().filter(|pair| options::is_renamed(table, &pair.name)).collect();
        if pairs.len() < 2 {
            return;
        }
        let value = |name: &str| pairs.iter().find(|pair| &*pair.name == name).map(|pair| &*pair.value);
        for info in table {
            if let Some((name, text)) = info.contradiction(value) {
                let place = pairs.iter().find(|pair| &*pair.name == name);
                if let Some(pair) = place {
                    self.report_pair(severity, pair, &*text);
                }
            }
        }
    }
}

/// What is wrong with a value of an option, and what to write; `name` is the one that is set.
fn problem(info: &OptionInfo, name: &str, value: &str, what: &str) -> Option<String> {
    let use_instead = match info.meant(value) {
        Meant::AsWritten => return None,
        Meant::Instead(instead) => format!("'{instead}'"),
        Meant::Unclear(expected) => expected,
    };
    let read_as = read_as(info, value);
    Some(format!("'{value}' is not a valid value for the {what} '{name}'{read_as}: use {use_instead}"))
}

/// What a time is taken for: nothing else shows that it is not what was meant.
fn read_as(info: &OptionInfo, value: &str) -> String {
    let read = match info.kind {
        OptionKind::Duration => parse_interval(value).and_then(|read| i64::try_from(read).ok()),
        OptionKind::Timeout => parse_with_unit(value),
        _ => return String::new(),
    };
    match read {
        Some(read) => format!(", and is treated as {}", readable_duration(read)),
        None if info.name == "interval" => ", so the operation is never repeated".to_owned(),
        None => String::new(),
    }
}
