//! Rules of the configuration in the words in which they are typed and shown (rule 5d.5.2).

use change::Configuration;
use xml::NodeId;

use super::words::quoted;

/// A configured rule as one text that can be typed for defaults.
pub fn text(configuration: &Configuration, rule: NodeId) -> String {
    words(configuration, rule).join(" ")
}

/// A configured rule in words as they are typed for a location constraint.
pub fn words(configuration: &Configuration, rule: NodeId) -> Vec<String> {
    let with = configuration.document.attribute(rule, "boolean-op").unwrap_or("and");
    let mut words = Vec::new();
    for part in configuration.children(rule) {
        if !words.is_empty() {
            words.push(with.to_owned());
        }
        if configuration.name(part) == "rule" {
            words.push("(".to_owned());
            words.extend(self::words(configuration, part));
            words.push(")".to_owned());
            continue;
        }
        let value = configuration.document.attribute(part, "value");
        match value.filter(|value| value.contains(char::is_whitespace)) {
            // such a value is one word
            Some(value) => {
                let begin =
                    ["attribute", "operation", "type"].map(|name| configuration.attribute(part, name));
                words.extend(begin.into_iter().filter(|word| !word.is_empty()).map(str::to_owned));
                words.push(value.to_owned());
            }
            None => words.extend(one_word_dates(configuration, part).split_whitespace().map(str::to_owned)),
        }
    }
    words
}

/// The expression with its dates as `2026-03-08T10:00:00`, however they are configured.
fn one_word_dates(configuration: &Configuration, element: NodeId) -> String {
    let dates = ["start", "end"].map(|name| configuration.attribute(element, name));
    let dates = dates.into_iter().filter(|date| date.contains(char::is_whitespace));
    dates.fold(shown(configuration, element), |text, date| {
        text.replace(date, &date.trim().replacen(' ', "T", 1).replace(' ', ""))
    })
}

/// What a configured rule says, however it is written.
pub fn meaning(configuration: &Configuration, rule: NodeId) -> String {
    let mut parts: Vec<String> = (configuration.children(rule).into_iter())
        .map(|part| match configuration.name(part) {
            "rule" => format!("({})", meaning(configuration, part)),
            _ => shown(configuration, part).replacen(" string ", " ", 1),
        })
        .collect();
    parts.sort();
    let with = configuration.document.attribute(rule, "boolean-op").unwrap_or("and");
    parts.join(&format!(" {with} "))
}

/// An expression of a configured rule, as it would be typed.
pub fn shown(configuration: &Configuration, element: NodeId) -> String {
    let attribute = |name| configuration.attribute(element, name).to_owned();
    let inner = |tag: &str| -> Option<String> {
        let child = configuration.child(element, tag)?;
        let parts: Vec<String> = configuration
            .document
            .attributes(child)
            .filter(|(name, _)| *name != "id")
            .map(|(name, value)| format!("{name}={value}"))
            .collect();
        Some(parts.join(" "))
    };
    match configuration.name(element) {
        "date_expression" => match attribute("operation").as_str() {
            "in_range" => {
                let start = configuration
                    .document
                    .attribute(element, "start")
                    .map(|start| format!("{start} "))
                    .unwrap_or_default();
                let end = inner("duration")
                    .map_or_else(|| attribute("end"), |duration| format!("duration {duration}"));
                format!("date in_range {start}to {end}")
            }
            "date_spec" => format!("date-spec {}", inner("date_spec").unwrap_or_default()),
            "lt" => format!("date lt {}", attribute("end")),
            _ => format!("date gt {}", attribute("start")),
        },
        "rsc_expression" => {
            format!("resource {}:{}:{}", attribute("class"), attribute("provider"), attribute("type"))
        }
        "op_expression" => {
            let interval = configuration
                .document
                .attribute(element, "interval")
                .map(|interval| format!(" interval={interval}"));
            format!("op {}{}", attribute("name"), interval.unwrap_or_default())
        }
        _ => match attribute("operation").as_str() {
            unary @ ("defined" | "not_defined") => format!("{unary} {}", attribute("attribute")),
            binary => {
                let kind = configuration
                    .document
                    .attribute(element, "type")
                    .map(|kind| format!("{kind} "))
                    .unwrap_or_default();
                format!("{} {binary} {kind}{}", attribute("attribute"), quoted(&attribute("value")))
            }
        },
    }
}
