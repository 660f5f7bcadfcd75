//! `constraint order|colocation|ticket set …`: one constraint of several resources (rule 5d.5.6).

use change::Configuration;
use change::constraints::are_in_one_group;

use super::pair::{check_loss_policy, check_ticket, options as pairs};
use super::{check_resource_of_any_kind, is_score, option, wrong_score};
use crate::given::{check_names, check_new_id};
use crate::wording::{Told, quoted};
use crate::words::{Failure, Result};

type Pairs = Vec<(String, String)>;

/// Resources that belong together, with what holds among them.
struct Set<'w> {
    members: Vec<&'w str>,
    options: Pairs,
}

/// `A B [n=v] set C … setoptions n=v`.
fn read(words: &[String]) -> Result<(Vec<Set<'_>>, Pairs)> {
    let mut halves = words.split(|word| word == "setoptions");
    let (sets, options) = (halves.next().unwrap_or_default(), halves.next().unwrap_or_default());
    if halves.next().is_some() {
        return Err("Keyword 'setoptions' may be mentioned at most once".into());
    }
    let read = |words: &'_ [String]| -> Result<(usize, Pairs)> {
        let options: Vec<String> = words.iter().filter(|word| word.contains('=')).cloned().collect();
        Ok((words.len() - options.len(), pairs(&options)?))
    };
    let mut found = Vec::new();
    for words in sets.split(|word| word == "set") {
        let (count, options) = read(words)?;
        if count == 0 {
            return Err(Failure::words());
        }
        let members = words.iter().filter(|word| !word.contains('=')).map(String::as_str).collect();
        found.push(Set { members, options });
    }
    Ok((found, pairs(options)?))
}

/// `family` is the word of the command.
pub fn set_constraint(
    configuration: &mut Configuration,
    family: &str,
    words: &[String],
    force: bool,
) -> Result<Told> {
    let (sets, mut options) = read(words)?;
    Told::of(|told| {
        check_options(configuration, family, &mut options)?;
        for set in &sets {
            check_set(&set.options, told);
            told.passed()?;
            for member in &set.members {
                check_resource_of_any_kind(configuration, member, force, told)?;
            }
        }
        let all: Vec<&str> = sets.iter().flat_map(|set| set.members.iter().copied()).collect();
        let shares_group = |(index, one): (usize, &&str)| {
            all[index + 1..].iter().any(|other| are_in_one_group(configuration, one, other))
        };
        if family == "order" && all.iter().enumerate().any(shares_group) {
            return Err("Cannot create an order constraint for resources in the same group".into());
        }
        refuse_same(configuration, family, &sets, &options, force, told)?;
        write(configuration, family, &sets, &options, &all);
        Ok(())
    })
}

fn check_set(options: &Pairs, told: &mut Told) {
    check_names(options, &["action", "require-all", "role", "sequential"], "set ", None, told);
    let values: [(&str, &[&str]); 4] = [
        ("action", &["demote", "promote", "start", "stop"]),
        ("require-all", &["false", "true"]),
        ("role", &["Master", "Promoted", "Slave", "Started", "Stopped", "Unpromoted"]),
        ("sequential", &["false", "true"]),
    ];
    for (name, allowed) in values {
        match option(options, name) {
            Some(value) if !allowed.contains(&value) => {
                told.object(format!("'{value}' is not a valid {name} value, use {}", quoted(allowed)));
            }
            Some(old @ ("Master" | "Slave")) => told.deprecate(format!(
                "Value '{old}' of option role is deprecated and should not be used, use '{}' value instead",
                modern(old)
            )),
            _ => {}
        }
    }
}

fn modern(role: &str) -> &str {
    crate::words::modern_role(role)
}

/// Options of the whole constraint; they are refused without the closing line.
fn check_options(configuration: &Configuration, family: &str, options: &mut Pairs) -> Result<()> {
    let allowed: &[&str] = match family {
        "order" => &["id", "kind", "symmetrical"],
        "colocation" => &["id", "score"],
        _ => &["id", "loss-policy", "ticket"],
    };
    super::check_options(options, allowed)?;
    let mut own = Told::default();
    if let Some(id) = option(options, "id") {
        check_new_id(configuration, id, "constraint id", &mut own);
    }
    for (name, value) in options.iter_mut() {
        match name.as_str() {
            "kind" => one_of(value, name, &["Mandatory", "Optional", "Serialize"], &mut own),
            "symmetrical" => one_of(value, name, &["false", "true"], &mut own),
            "score" if !is_score(value) => own.object(wrong_score(value)),
            _ => {}
        }
    }
    if family == "ticket" {
        check_loss_policy(option(options, "loss-policy"), &mut own);
        match option(options, "ticket").filter(|ticket| !ticket.trim().is_empty()) {
            Some(ticket) => check_ticket(ticket, &mut own),
            None => own.object("required option 'ticket' is missing"),
        }
    }
    own.passed_without_end()
}

fn one_of(value: &mut String, name: &str, allowed: &[&str], told: &mut Told) {
    match allowed.iter().find(|known| known.eq_ignore_ascii_case(value)) {
        Some(known) => *value = (*known).to_owned(),
        None => told.object(format!("'{value}' is not a valid {name} value, use {}", quoted(allowed))),
    }
}

fn tag(family: &str) -> &'static str {
    match family {
        "order" => "rsc_order",
        "colocation" => "rsc_colocation",
        _ => "rsc_ticket",
    }
}

fn refuse_same(
    configuration: &Configuration,
    family: &str,
    sets: &[Set<'_>],
    options: &Pairs,
    force: bool,
    told: &mut Told,
) -> Result<()> {
    let own: Vec<Vec<&str>> = sets.iter().map(|set| set.members.clone()).collect();
    let section = configuration.section("constraints");
    let all = section.map(|section| configuration.children(section)).unwrap_or_default();
    let is_same = |constraint: &xml::NodeId| {
        let inner = configuration.children(*constraint).into_iter();
        let members = inner.map(|set| configuration.children(set));
        let members: Vec<Vec<&str>> =
            members.map(|set| set.into_iter().map(|member| configuration.id(member)).collect()).collect();
        configuration.name(*constraint) == tag(family)
            && members == own
            && (family != "ticket"
                || Some(configuration.attribute(*constraint, "ticket")) == option(options, "ticket"))
    };
    let same: Vec<&str> =
        all.iter().filter(|it| is_same(it)).map(|constraint| configuration.id(*constraint)).collect();
    super::refuse_same(configuration, &same, force, told)
}

fn write(configuration: &mut Configuration, family: &str, sets: &[Set<'_>], options: &Pairs, all: &[&str]) {
    let letters: String = all.iter().take(3).map(|id| first_and_last(id)).collect();
    let id = match option(options, "id") {
        Some(id) => id.to_owned(),
        None => configuration.free_id(&format!("{family}_set_{letters}")),
    };
    let section = configuration.section_or_new("constraints");
    let element = configuration.document.append_element(section, tag(family));
    configuration.document.set_attribute(element, "id", &id);
    let missing = (family == "colocation" && option(options, "score").is_none())
        .then(|| ("score".to_owned(), "INFINITY".to_owned()));
    for (name, value) in options.iter().filter(|(name, _)| name != "id").chain(&missing) {
        configuration.document.set_attribute(element, name, value);
    }
    for set in sets {
        let set_id = configuration.free_id(&format!("{id}_set"));
        let inner = configuration.document.append_element(element, "resource_set");
        configuration.document.set_attribute(inner, "id", &set_id);
        for (name, value) in &set.options {
            let value = if name == "role" { modern(value) } else { value };
            configuration.document.set_attribute(inner, name, value);
        }
        for member in &set.members {
            let reference = configuration.document.append_element(inner, "resource_ref");
            configuration.document.set_attribute(reference, "id", member);
        }
    }
}

fn first_and_last(id: &str) -> String {
    let first = id.chars().next();
    let last = id.chars().last();
    first.into_iter().chain(last).collect()
}
