//! `constraint location …` and `constraint rule …` (rules 5d.5.1 and 5d.5.2).

use change::configuration::{check_id, sanitized};
use change::constraints::Subject;
use change::{Change, Configuration, Location};
use xml::NodeId;

use super::{check_resource, checked_score, is_score, option};
use crate::given::unused_id;
use crate::listing::{self, Detail};
use crate::wording::{Told, apply_until_refused, quoted};
use crate::words::{Failure, Result};
use crate::{rule, rule_text};

const RULE_OPTIONS: [&str; 4] = ["id", "role", "score", "score-attribute"];

/// `location R prefers|avoids N[=S]…`.
pub fn location_preference(
    configuration: &mut Configuration,
    resource: &str,
    verb: &str,
    words: &[String],
    force: bool,
    live: bool,
) -> Result<Told> {
    let subject = subject(resource)?;
    Told::of(|told| {
        let is_checked = live && !force;
        if !is_checked {
            told.warn("Validation for node existence in the cluster will be skipped");
        }
        let mut wanted = Vec::new();
        for word in words {
            let (node, score) = word.split_once('=').unwrap_or((word, "INFINITY"));
            let score = checked_score(score)?;
            wanted.push((node, if verb == "avoids" { negated(&score) } else { score }));
        }
        let nodes = if is_checked { wanted.iter().map(|(node, _)| *node).collect() } else { Vec::new() };
        refuse_unknown_nodes(configuration, &nodes)?;
        for (node, score) in wanted {
            let (subject, node) = (subject.clone(), node.to_owned());
            let location = Location { id: None, subject, node, score, resource_discovery: None };
            add(configuration, location, force)?;
        }
        Ok(())
    })
}

fn refuse_unknown_nodes(configuration: &Configuration, nodes: &[&str]) -> Result<()> {
    let known = configuration.all_node_names();
    let is_unknown = |node: &&&str| !known.iter().any(|name| name.eq_ignore_ascii_case(node));
    let texts: Vec<String> = (nodes.iter().filter(is_unknown))
        .map(|node| {
            format!("Node '{node}' does not appear to exist in configuration, use --force to override")
        })
        .collect();
    if texts.is_empty() { Ok(()) } else { Err(texts.join("\nError: ").into()) }
}

/// What the checks of all changes say of an unknown node was said already.
fn add(configuration: &mut Configuration, location: Location, force: bool) -> Result<()> {
    if let Subject::Resource(id) = &location.subject {
        check_resource(configuration, id, force)?;
    }
    configuration.warned_of.push(location.node.clone());
    let change = Change::AddLocation(location);
    apply_until_refused(configuration, &change, force, |_| None).map(|_| ())
}

/// `location add ID R N S [resource-discovery=X]`.
pub fn location_add(
    configuration: &mut Configuration,
    words: &[String],
    force: bool,
    live: bool,
) -> Result<Told> {
    let [id, resource, node, options @ ..] = words else { return Err(Failure::words()) };
    // since 0.12 the score is an option like others
    let (mut score, options) = match options {
        [score, options @ ..] if !score.contains('=') => (score.as_str(), options),
        options => ("INFINITY", options),
    };
    let subject = subject(resource)?;
    let mut resource_discovery = None;
    for word in options {
        match word.split_once('=') {
            Some(("score", value)) => score = value,
            Some(("resource-discovery", value)) => resource_discovery = Some(value.to_owned()),
            Some((other, _)) if !force => {
                return Err(format!("bad option '{other}', use --force to override").into());
            }
            Some((other, _)) => return Err(format!("a location constraint has no option '{other}'").into()),
            None => return Err(format!("bad option '{word}'").into()),
        }
    }
    Told::of(|told| {
        if live && !force {
            refuse_unknown_nodes(configuration, &[node])?;
        } else {
            told.warn("Validation for node existence in the cluster will be skipped");
        }
        let score = checked_score(score)?;
        check_id(id, "constraint id")?;
        let (id, node) = (Some(id.clone()), node.clone());
        add(configuration, Location { id, subject, node, score, resource_discovery }, force)
    })
}

/// `location delete ID`.
pub fn location_delete(configuration: &mut Configuration, id: &str) -> Result<Told> {
    match find(configuration, id) {
        Some(constraint) => configuration.document.remove(constraint),
        None => return Err(format!("resource location id: {id} not found.").into()),
    }
    Ok(Told::default())
}

fn find(configuration: &Configuration, id: &str) -> Option<NodeId> {
    configuration.by_id(id).filter(|found| configuration.name(*found) == "rsc_location")
}

/// `location R rule [constraint-id=] [resource-discovery=] [id=] [role=] [score=|score-attribute=] EXPRESSION`.
pub fn location_rule(
    configuration: &mut Configuration,
    resource: &str,
    words: &[String],
    force: bool,
) -> Result<Told> {
    let subject = subject(resource)?;
    let (attribute, name) = subject.attribute();
    if let Subject::Resource(id) = &subject {
        check_resource(configuration, id, force)?;
    }
    let allowed = [&RULE_OPTIONS[..], &["constraint-id", "resource-discovery"]].concat();
    let (options, expression) = split_options(words, &allowed);
    let id = match option(&options, "constraint-id").filter(|id| !id.is_empty()) {
        Some(id) => {
            unused_id(configuration, id, "constraint id")?;
            id.to_owned()
        }
        None => configuration.free_id(&sanitized(&format!("location-{name}"))),
    };
    let section = configuration.section_or_new("constraints");
    let element = configuration.document.append_element(section, "rsc_location");
    let discovery = option(&options, "resource-discovery").map(|value| ("resource-discovery", value));
    for (name, value) in [("id", id.as_str()), (attribute, name)].into_iter().chain(discovery) {
        configuration.document.set_attribute(element, name, value);
    }
    Told::of(|told| {
        write_rule(configuration, element, &options, expression, told)?;
        refuse_same_rules(configuration, element, force)
    })
}

/// `rule add CONSTRAINT [id=] [role=] [score=|score-attribute=] EXPRESSION`: one more rule.
pub fn rule_add(configuration: &mut Configuration, words: &[String], force: bool) -> Result<Told> {
    let [id, words @ ..] = words else { return Err(Failure::words()) };
    let constraint = find(configuration, id).ok_or_else(|| format!("Unable to find constraint: {id}"))?;
    let (options, expression) = split_options(words, &RULE_OPTIONS);
    Told::of(|told| {
        write_rule(configuration, constraint, &options, expression, told)?;
        // a rule says where
        configuration.document.remove_attribute(constraint, "node");
        configuration.document.remove_attribute(constraint, "score");
        refuse_same_rules(configuration, constraint, force)
    })
}

/// `rule delete ID`: the constraint goes with its last rule.
pub fn rule_delete(configuration: &mut Configuration, id: &str) -> Result<Told> {
    let found = configuration.by_id(id).filter(|found| configuration.name(*found) == "rule");
    let of_location = |rule: &NodeId| {
        let parent = configuration.document.parent(*rule);
        parent.filter(|parent| configuration.name(*parent) == "rsc_location").map(|parent| (*rule, parent))
    };
    let found = found.as_ref().and_then(of_location);
    let (rule, constraint) = found.ok_or_else(|| format!("unable to find rule with id: {id}"))?;
    let mut told = Told::default();
    if configuration.children(constraint).len() > 1 {
        told.stderr.push(format!("Removing Rule: {id}"));
        configuration.document.remove(rule);
    } else {
        told.stderr.push(format!("Removing Constraint: {}", configuration.id(constraint)));
        configuration.document.remove(constraint);
    }
    Ok(told)
}

/// The options stand before the expression; of one that is repeated the last counts.
fn split_options<'w>(words: &'w [String], allowed: &[&str]) -> (Vec<(String, String)>, &'w [String]) {
    let mut options = Vec::new();
    for word in words {
        match word.split_once('=') {
            Some((name, value)) if allowed.contains(&name) => {
                options.insert(0, (name.to_owned(), value.to_owned()));
            }
            _ => break,
        }
    }
    let expression = &words[options.len()..];
    (options, expression)
}

/// One rule of a constraint, with its role and its score.
fn write_rule(
    configuration: &mut Configuration,
    constraint: NodeId,
    options: &[(String, String)],
    expression: &[String],
    told: &mut Told,
) -> Result<()> {
    let option = |name: &str| option(options, name).filter(|value| !value.is_empty());
    let score = match (option("score"), option("score-attribute")) {
        (Some(_), Some(_)) => return Err("can not specify both score and score-attribute".into()),
        (Some(score), None) if !is_score(score) => return Err(format!("invalid score'{score}'").into()),
        (Some(score), None) => ("score", score),
        (None, Some(attribute)) => ("score-attribute", attribute),
        (None, None) => ("score", "INFINITY"),
    };
    let role = option("role").map(|role| checked_rule_role(role, told)).transpose()?;
    let id = match option("id") {
        Some(id) => {
            unused_id(configuration, id, "rule id")?;
            id.to_owned()
        }
        None => configuration.free_id(&format!("{}-rule", configuration.id(constraint))),
    };
    if expression.is_empty() {
        return Err("no rule expression was specified".into());
    }
    let rule = rule::typed(expression)?;
    let own: Vec<(&str, &str)> = role.map(|role| ("role", role)).into_iter().chain([score]).collect();
    rule::write(configuration, constraint, &id, &rule, &own);
    Ok(())
}

fn checked_rule_role(role: &str, told: &mut Told) -> Result<&'static str> {
    match role.to_ascii_lowercase().as_str() {
        "promoted" => Ok("Promoted"),
        "unpromoted" => Ok("Unpromoted"),
        old @ ("master" | "slave") => {
            let now = if old == "master" { "Promoted" } else { "Unpromoted" };
            super::outdated_role(role, now, told);
            Ok(now)
        }
        _ => Err(format!("invalid role '{role}', use 'Master', 'Promoted', 'Slave' or 'Unpromoted'").into()),
    }
}

fn refuse_same_rules(configuration: &Configuration, own: NodeId, force: bool) -> Result<()> {
    let section = configuration.section("constraints");
    let all = section.map(|section| configuration.children(section)).unwrap_or_default();
    let meaning = |constraint: NodeId| {
        let about = ["rsc", "rsc-pattern"].map(|name| configuration.attribute(constraint, name).to_owned());
        let rules = configuration.children(constraint).into_iter();
        let rules = rules.filter(|rule| configuration.name(*rule) == "rule");
        (about, rules.map(|rule| rule_text::meaning(configuration, rule)).collect::<Vec<_>>())
    };
    let same = |constraint: &NodeId| {
        *constraint != own
            && configuration.name(*constraint) == "rsc_location"
            && configuration.child(*constraint, "rule").is_some()
            && meaning(*constraint) == meaning(own)
    };
    let same: Vec<NodeId> = all.into_iter().filter(same).collect();
    if same.is_empty() || force {
        return Ok(());
    }
    let lines = same.into_iter().flat_map(|constraint| {
        let rules = configuration.children(constraint).into_iter();
        let rules = rules.flat_map(|rule| {
            listing::rule_lines(configuration, rule, Detail { ids: true, ..Detail::default() }, "    ")
        });
        std::iter::once(format!("  Constraint: {}", configuration.id(constraint))).chain(rules)
    });
    let lines: Vec<String> = lines.collect();
    Err(format!("duplicate constraint already exists, use --force to override\n{}", lines.join("\n")).into())
}

/// `regexp%RE` names a pattern, `resource%R` and a bare word a resource.
fn subject(word: &str) -> Result<Subject> {
    Ok(match word.split_once('%') {
        None => Subject::Resource(word.to_owned()),
        Some(("regexp", pattern)) => Subject::Pattern(pattern.to_owned()),
        Some(("resource" | "", name)) => Subject::Resource(name.to_owned()),
        Some((kind, _)) => {
            let allowed = quoted(["regexp", "resource"]).replace('\'', "");
            return Err(format!("'{kind}' is not an allowed type for '{word}', use {allowed}").into());
        }
    })
}

fn negated(score: &str) -> String {
    match score.strip_prefix('-') {
        Some(positive) => positive.to_owned(),
        None => format!("-{}", score.strip_prefix('+').unwrap_or(score)),
    }
}
