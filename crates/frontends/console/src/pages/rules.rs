//! Rules as words.

use xml::Element;

use super::text;

/// `site is "north" and (the time is before 2030-01-01 or ping is defined)`.
pub fn condition(rule: Element<'_>) -> String {
    if let Some(id) = rule.attr("id-ref") {
        return format!("rule {id} applies");
    }
    let parts = rule.children().map(|part| match part.name() {
        "rule" => format!("({})", condition(part)),
        "expression" => comparison(part),
        "date_expression" => time(part),
        _ => settings(part),
    });
    parts.collect::<Vec<_>>().join(if rule.attr("boolean-op") == Some("or") { " or " } else { " and " })
}

fn comparison(it: Element<'_>) -> String {
    let attribute = text(it, "attribute").replace("#uname", "the node");
    let relation = match it.attr("operation").unwrap_or_default() {
        "defined" => return format!("{attribute} is defined"),
        "not_defined" => return format!("{attribute} is not defined"),
        "eq" => "is",
        "ne" => "is not",
        "lt" => "is less than",
        "lte" => "is at most",
        "gt" => "is more than",
        "gte" => "is at least",
        other => other,
    };
    let source = if it.attr("value-source").is_some_and(|source| source != "literal") {
        "the resource's "
    } else {
        ""
    };
    format!("{attribute} {relation} {source}{}", text(it, "value"))
}

fn time(it: Element<'_>) -> String {
    let bounds = [("start", "after"), ("end", "before")].into_iter();
    let bounds = bounds.filter_map(|(name, word)| Some(format!("{word} {}", it.attr(name)?)));
    let parts = it.children().map(|part| {
        format!("{} {}", if part.name() == "duration" { "within" } else { "in" }, settings(part))
    });
    format!("the time is {}", bounds.chain(parts).collect::<Vec<_>>().join(" and "))
}

fn settings(it: Element<'_>) -> String {
    let settings =
        it.attributes().filter(|(name, _)| *name != "id").map(|(name, value)| format!("{name} {value}"));
    settings.collect::<Vec<_>>().join(", ")
}
