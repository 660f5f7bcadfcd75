//! Values in rules and constraints that the cluster would ignore, or that could never match.

use cib::iso8601::DateTime;
use cib::rule::Range;
use xml::Element;

use crate::Note;

pub(super) fn invalid(name: &str, value: &str, expected: &str) -> Note {
    Note::InvalidValue { name: name.to_owned(), value: value.to_owned(), expected: expected.to_owned() }
}

pub(super) fn invalid_values(it: Element<'_>) -> Vec<Note> {
    it.attributes()
        .filter_map(|(name, value)| Some(invalid(name, value, &expected(it, name, value)?)))
        .collect()
}

/// What the attribute should be; `None` if it is valid.
fn expected(it: Element<'_>, name: &str, value: &str) -> Option<String> {
    let (is_valid, expected) = match (it.name(), name) {
        (_, "score") => {
            let size = value.strip_prefix(['+', '-']).unwrap_or(value);
            (size == "INFINITY" || size.parse::<u64>().is_ok(), "an integer, INFINITY or -INFINITY")
        }
        ("rsc_ticket", "ticket") => (
            value.chars().all(|it| it.is_ascii_alphanumeric() || "-_".contains(it)),
            "letters, digits, - and _",
        ),
        ("date_expression", "start" | "end") if !is_date(value) => (false, "a date such as 2030-12-31 18:00"),
        ("date_expression", "end") => {
            (it.attr("start").is_none_or(|start| may_precede(start, value)), "a date after the start")
        }
        ("date_spec", _) => return expected_range(name, value),
        ("expression", "value") if it.attr("value-source").is_none_or(|it| it == "literal") => {
            match it.attr("type")? {
                "integer" => (value.parse::<i64>().is_ok(), "an integer"),
                "number" => (value.parse::<f64>().is_ok(), "a number"),
                "version" => (value.split('.').all(|it| it.parse::<u64>().is_ok()), "a version such as 1.2"),
                _ => return None,
            }
        }
        _ => return None,
    };
    (!is_valid).then(|| expected.to_owned())
}

fn is_date(text: &str) -> bool {
    DateTime::parse_absolute(text).is_ok()
}

/// Two local times are compared as UTC. A local time and one with a zone cannot be compared.
fn may_precede(start: &str, end: &str) -> bool {
    let read = |text: &str, zone: &str| DateTime::parse_absolute(&format!("{text}{zone}")).ok().flatten();
    let both = ["", "Z", " 00:00:00Z"].into_iter().find_map(|zone| read(start, zone).zip(read(end, zone)));
    both.is_none_or(|(start, end)| start.timestamp() < end.timestamp())
}

fn expected_range(name: &str, value: &str) -> Option<String> {
    let (least, most) = match name {
        "seconds" | "minutes" => (0, 59),
        "hours" => (0, 23),
        "weekdays" => (1, 7),
        "monthdays" => (1, 31),
        "months" => (1, 12),
        "weeks" => (1, 53),
        "yeardays" => (1, 366),
        "years" | "weekyears" => (1, 9999),
        _ => return None,
    };
    let range = Range::parse(value).filter(|_| value.chars().all(|it| it.is_ascii_digit() || it == '-'));
    let fits =
        range.is_some_and(|it| [least, it.low.unwrap_or(least), it.high.unwrap_or(most), most].is_sorted());
    (!fits).then(|| format!("a number or an ascending range within {least}-{most}"))
}
