//! Reads the examples of a page and runs them in both dialects.

use std::fs;

use super::cluster::Cluster;
use super::equivalence::normalized;
use crate::markdown;

const DIALECTS: [&str; 2] = ["pcs", "crm"];

enum Step<'a> {
    /// One script per dialect.
    Example([String; 2]),
    Directive(&'a str, &'a str),
    /// A command, and the lines that it prints, without the empty ones.
    Sample(&'a str, Vec<&'a str>),
}

/// The steps of a page with their line numbers. A code block that would not be run is an error.
fn parse(page: &str) -> Result<Vec<(usize, Step<'_>)>, String> {
    let mut steps = Vec::new();
    let mut lines = (1..).zip(page.lines()).filter(|(_, line)| !line.is_empty()).peekable();
    while let Some(&(number, line)) = lines.peek() {
        if line == "```text" {
            let mut block = lines.by_ref().map(|(_, line)| line).skip(1).take_while(|line| *line != "```");
            let command = block.next().and_then(|line| line.strip_prefix("$ "));
            let command = command.ok_or(format!("{number}: the sample has no command"))?;
            steps.push((number, Step::Sample(command, block.collect())));
            continue;
        }
        if line.trim_start().starts_with("```") || line.starts_with("    ") {
            let [pcs, crm] = DIALECTS.map(|dialect| {
                let block: Vec<&str> =
                    lines.by_ref().map(|(_, line)| line).take_while(|line| *line != "```").collect();
                let script =
                    block.join("\n").strip_prefix(&format!("```sh\n# {dialect}\n")).map(str::to_owned);
                script.ok_or(format!("{number}: the example has no {dialect} block"))
            });
            steps.push((number, Step::Example([pcs?, crm?])));
            continue;
        }
        if let Some(comment) = line.strip_prefix("<!--") {
            let directive = comment.strip_suffix("-->").and_then(|text| text.trim().split_once(": "));
            let (name, argument) = directive.ok_or(format!("{number}: malformed directive"))?;
            steps.push((number, Step::Directive(name, argument)));
        }
        lines.next();
    }
    Ok(steps)
}

/// Whether these steps have a check before their first example.
fn begins_with_check(steps: &[(usize, Step)]) -> bool {
    let mut directives = steps.iter().take_while(|(_, step)| matches!(step, Step::Directive(..)));
    directives.any(|(_, step)| matches!(step, Step::Directive("run" | "prints" | "actions" | "expect", _)))
}

/// Runs a page up to its first error, which begins with the line number.
fn run(page: &str) -> Result<(), String> {
    let steps = parse(page)?;
    if !steps.iter().any(|(_, step)| matches!(step, Step::Example(_))) {
        return Err("1: the page has no example".to_owned());
    }
    let mut clusters = DIALECTS.map(|_| Cluster::new());
    for (index, (line, step)) in steps.iter().enumerate() {
        for (dialect, cluster) in clusters.iter_mut().enumerate() {
            let result = match step {
                Step::Example(_) if !begins_with_check(&steps[index + 1..]) => {
                    Err("no check follows".to_owned())
                }
                Step::Example(scripts) => cluster.example(&scripts[dialect]),
                Step::Directive(name, argument) => cluster.directive(name, argument),
                Step::Sample(command, lines) => cluster.sample(command, lines),
            };
            result.map_err(|error| format!("{line}: {}: {error}", DIALECTS[dialect]))?;
        }
        let [pcs, crm] = clusters.each_ref().map(|cluster| normalized(&cluster.cib()));
        if pcs != crm {
            return Err(format!("{line}: the dialects differ\npcs: {pcs}crm: {crm}"));
        }
    }
    Ok(())
}

#[test]
fn examples_work_in_both_dialects() {
    let mut pages = markdown::pages(&markdown::root().join("docs/configure"));
    assert!(!pages.is_empty());
    pages.push(markdown::root().join("docs/concepts.md"));
    // the scope fails if any page does, after all have reported
    std::thread::scope(|scope| {
        for page in &pages {
            scope.spawn(move || {
                run(&fs::read_to_string(page).unwrap())
                    .unwrap_or_else(|error| panic!("{}:{error}", page.display()));
            });
        }
    });
}

#[test]
fn wrong_examples_are_reported() {
    let page = "<!-- resources: A -->\n\
        ```sh\n# pcs\npcs constraint location A prefers node3=50\n```\n\
        ```sh\n# crm\ncrm configure location near A 50: node3\n```\n\
        <!-- expect: A=node3 -->\n\
        ```text\n$ echo one; echo two\none\ntwo\n```";
    run(page).unwrap();
    for (right, wrong, message) in [
        ("prefers", "likes", "2: pcs: "),
        ("50:", "60:", "the dialects differ"),
        ("# crm", "# pcs", "no crm block"),
        ("A=node3", "A=node1", "found \"A=node3\""),
        ("expect: A=node3", "actions: stop A", "found \"start A\""),
        ("expect", "event", "no check follows"),
        ("resources", "resource", "unknown directive"),
        ("\ntwo", "", "found \"one\\ntwo\""),
        ("$ echo", "echo", "the sample has no command"),
    ] {
        let error = run(&page.replace(right, wrong)).unwrap_err();
        assert!(error.contains(message), "{wrong}: {error}");
    }
}
