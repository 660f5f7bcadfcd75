//! The published description of the interface: what generators of clients read must be valid, and say what is true.

#![allow(clippy::unwrap_used)] // a test may

use std::collections::BTreeSet;

use serde_json::Value;

/// What programs may rely on, a line each as [`lines`] has them. A later version may have more, never less.
/// `cargo xtask release` adds the new lines, with `RECORD_API=1`.
const PROMISED: &str = include_str!("openapi-promised.txt");

fn description() -> Value {
    serde_json::from_str(&daemon::openapi()).unwrap()
}

fn text<'a>(value: &'a Value, name: &str) -> &'a str {
    value[name].as_str().unwrap_or_default()
}

#[test]
fn parameters_are_where_they_are_said_to_be() {
    let all = description();
    for (path, methods) in all["paths"].as_object().unwrap() {
        let in_path: BTreeSet<&str> =
            path.split('/').filter_map(|step| step.strip_prefix('{')?.strip_suffix('}')).collect();
        for (method, operation) in methods.as_object().unwrap() {
            let parameters = operation["parameters"].as_array().cloned().unwrap_or_default();
            let described: BTreeSet<&str> = parameters
                .iter()
                .filter(|parameter| text(parameter, "in") == "path")
                .map(|parameter| text(parameter, "name"))
                .collect();
            assert_eq!(described, in_path, "{method} {path}");
            for parameter in parameters.iter().filter(|parameter| text(parameter, "in") != "path") {
                assert_eq!(text(parameter, "in"), "query", "{method} {path}: {parameter}");
                // the one without which a request makes no sense
                let is_needed = text(parameter, "name") == "agent";
                assert_eq!(parameter["required"].as_bool().unwrap_or(false), is_needed, "{parameter}");
            }
            assert!(!operation["responses"].as_object().unwrap().is_empty(), "{method} {path}");
        }
    }
}

#[test]
fn what_is_promised_is_there() {
    let there = lines(&description());
    let gone: Vec<&str> = PROMISED.lines().filter(|line| !there.contains(*line)).collect();
    assert!(gone.is_empty(), "{gone:#?}");
    if std::env::var_os("RECORD_API").is_some() {
        let file = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/openapi-promised.txt");
        std::fs::write(file, Vec::from_iter(there).join("\n") + "\n").unwrap();
    }
}

/// Paths with their parameters and answers, types with their fields.
fn lines(all: &Value) -> BTreeSet<String> {
    let mut lines = BTreeSet::new();
    for (path, methods) in all["paths"].as_object().unwrap() {
        for (method, operation) in methods.as_object().unwrap() {
            lines.insert(format!("{method} {path}"));
            let parameters = operation["parameters"].as_array().into_iter().flatten();
            lines.extend(parameters.map(|one| format!("{method} {path} ?{}", text(one, "name"))));
            let answers = operation["responses"].as_object().unwrap().keys();
            lines.extend(answers.map(|code| format!("{method} {path} {code}")));
        }
    }
    for (name, schema) in all["components"]["schemas"].as_object().unwrap() {
        note_fields(name, schema, &mut lines);
    }
    lines
}

fn note_fields(name: &str, schema: &Value, lines: &mut BTreeSet<String>) {
    let list = |key: &str| schema[key].as_array().cloned().unwrap_or_default();
    let required = list("required");
    for field in schema["properties"].as_object().into_iter().flat_map(|fields| fields.keys()) {
        let mark = if required.iter().any(|one| one == field) { " required" } else { "" };
        lines.insert(format!("{name} {field}{mark}"));
    }
    lines.extend(list("enum").iter().filter_map(Value::as_str).map(|word| format!("{name} '{word}'")));
    for part in list("oneOf").iter().chain(&list("allOf")) {
        let name = verb(part).map_or_else(|| name.to_owned(), |verb| format!("{name}:{verb}"));
        if let Some(other) = part["$ref"].as_str().and_then(|place| place.rsplit('/').next()) {
            lines.insert(format!("{name} is {other}"));
        }
        note_fields(&name, part, lines);
    }
}

/// The word by which a variant of a request is told from the others.
fn verb(schema: &Value) -> Option<&str> {
    let own = schema["properties"]["operation"]["enum"][0].as_str();
    own.or_else(|| schema["allOf"].as_array()?.iter().find_map(verb))
}

#[test]
fn every_reference_leads_somewhere() {
    let all = description();
    let mut left = vec![&all];
    while let Some(value) = left.pop() {
        if let Some(place) = value["$ref"].as_str() {
            assert!(all.pointer(place.trim_start_matches('#')).is_some(), "{place} is nowhere");
        }
        match value {
            Value::Object(fields) => left.extend(fields.values()),
            Value::Array(items) => left.extend(items),
            _ => {}
        }
    }
}
