//! Rules: when a set or a constraint counts.

use xml::NodeId;

use super::{Parsed, Parser, score};
use crate::{Fault, Word};

/// Comparisons of a node attribute with a value.
const COMPARISONS: [&str; 6] = ["lt", "gt", "lte", "gte", "eq", "ne"];

/// Types that a comparison may name in front: `number:lt`.
const TYPES: [&str; 4] = ["string", "integer", "number", "version"];

/// What stands behind the word `rule`.
pub(super) fn rule(parser: &mut Parser<'_>, parent: NodeId) -> Parsed<()> {
    let rule = parser.child(parent, "rule");
    if let Some(id) = parser.option("$id-ref") {
        parser.set(rule, "id-ref", id);
        return Ok(());
    }
    if let Some(id) = parser.option("$id") {
        parser.set(rule, "id", id);
    }
    if let Some(role) = parser.option("$role").or_else(|| parser.option("role")) {
        parser.set(rule, "role", role);
    }
    match parser.take_if(|word| word.label().is_some()).and_then(Word::label) {
        Some(label) => match score(label) {
            Some(score) => parser.set(rule, "score", &score),
            None => parser.set(rule, "score-attribute", label),
        },
        None => parser.set(rule, "score", "INFINITY"),
    }
    expressions(parser, rule)
}

/// Expressions joined by `and` or by `or`, one kind in a rule.
fn expressions(parser: &mut Parser<'_>, rule: NodeId) -> Parsed<()> {
    let mut joined_by: Option<&str> = None;
    loop {
        expression(parser, rule)?;
        let operator = if parser.peek().is_some_and(|word| word.is("and")) {
            "and"
        } else if parser.peek().is_some_and(|word| word.is("or")) {
            "or"
        } else {
            break;
        };
        if joined_by.is_some_and(|before| before != operator) {
            return Err(Fault::new(parser.here(), "a rule cannot mix 'and' and 'or': write two rules"));
        }
        joined_by = Some(operator);
        parser.take();
    }
    if joined_by == Some("or") {
        parser.set(rule, "boolean-op", "or");
    }
    Ok(())
}

fn expression(parser: &mut Parser<'_>, rule: NodeId) -> Parsed<()> {
    let first = parser.expect("a condition such as 'pingd gt 0' or 'defined pingd'")?;
    if first.is("date") {
        return date(parser, rule);
    }
    let expression = parser.child(rule, "expression");
    for existence in ["defined", "not_defined"] {
        if first.is(existence) {
            let attribute = parser.expect("the name of a node attribute")?;
            parser.set(expression, "operation", existence);
            parser.set(expression, "attribute", &attribute.text);
            return Ok(());
        }
    }
    let operator = parser.expect("a comparison (lt, gt, lte, gte, eq, ne)")?;
    let (kind, comparison) = match operator.text.split_once(':') {
        Some((kind, comparison)) => (Some(kind), comparison),
        None => (None, operator.text.as_str()),
    };
    let comparison = comparison.to_lowercase();
    if !COMPARISONS.contains(&comparison.as_str()) || kind.is_some_and(|kind| !TYPES.contains(&kind)) {
        let words = "a comparison (lt, gt, lte, gte, eq, ne) is expected here, not";
        return Err(Fault::new(operator.place, format!("{words} '{}'", operator.text)));
    }
    let value = parser.expect("the value to compare with")?;
    parser.set(expression, "operation", &comparison);
    parser.set(expression, "attribute", &first.text);
    match value.text.strip_suffix('}').and_then(|it| it.split_once('{')) {
        Some((source @ ("literal" | "param" | "meta"), name)) => {
            parser.set(expression, "value", name);
            parser.set(expression, "value-source", source);
        }
        _ => parser.set(expression, "value", &value.text),
    }
    if let Some(kind) = kind {
        parser.set(expression, "type", kind);
    }
    Ok(())
}

/// What stands behind the word `date`.
fn date(parser: &mut Parser<'_>, rule: NodeId) -> Parsed<()> {
    let operation = parser.expect("lt, gt, in or spec")?;
    let expression = parser.child(rule, "date_expression");
    match operation.text.to_lowercase().as_str() {
        "lt" | "gt" => {
            let bound = if operation.is("lt") { "end" } else { "start" };
            let date = parser.expect("a date such as 2026-12-24")?;
            parser.set(expression, "operation", &operation.text.to_lowercase());
            parser.set(expression, bound, &date.text);
        }
        "in" | "in_range" => {
            parser.set(expression, "operation", "in_range");
            range(parser, expression)?;
        }
        "spec" | "date_spec" => {
            parser.set(expression, "operation", "date_spec");
            let specification = parser.child(expression, "date_spec");
            if !fields(parser, specification) {
                return Err(Fault::new(parser.here(), "a field such as hours=9-16 is expected here"));
            }
        }
        other => {
            return Err(Fault::new(
                operation.place,
                format!("lt, gt, in or spec is expected here, not '{other}'"),
            ));
        }
    }
    Ok(())
}

/// `[start=D] (end=D | DURATION)`.
fn range(parser: &mut Parser<'_>, expression: NodeId) -> Parsed<()> {
    for bound in ["start", "end"] {
        if let Some(date) = parser.option(bound) {
            parser.set(expression, bound, date);
        }
    }
    if parser.element.attribute(expression, "end").is_none() {
        let duration = parser.child(expression, "duration");
        if !fields(parser, duration) {
            parser.element.remove(duration);
        }
    }
    let has_bound =
        ["start", "end"].iter().any(|bound| parser.element.attribute(expression, bound).is_some());
    if has_bound { Ok(()) } else { Err(Fault::new(parser.here(), "start=DATE or end=DATE is expected here")) }
}

/// Units of time as attributes of an element; whether there were any.
fn fields(parser: &mut Parser<'_>, element: NodeId) -> bool {
    const UNITS: [&str; 13] = [
        "id",
        "seconds",
        "minutes",
        "hours",
        "monthdays",
        "weekdays",
        "yeardays",
        "months",
        "weeks",
        "years",
        "weekyears",
        "moon",
        "days",
    ];
    let is_unit = |word: &Word| word.assignment().is_some_and(|(name, _)| UNITS.contains(&name));
    let mut found = false;
    while let Some((unit, value)) = parser.take_if(is_unit).and_then(Word::assignment) {
        parser.set(element, unit, value);
        found = true;
    }
    found
}
