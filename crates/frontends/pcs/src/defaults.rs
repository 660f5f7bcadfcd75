//! `resource defaults …` and `resource op defaults …`: sets of defaults, each with a rule of its own if need be
//! (rule 5d.6). `section` is the element that they stand in.

use change::Configuration;
use change::configuration::check_id;
use xml::NodeId;

use super::given::{check_names, is_score, not_found, set_with_short_ids, wrong_score};
use super::listing::{self, Detail, Expired};
use super::rule::{self, Keyword};
use super::wording::Told;
use super::words::{Failure, Options, Result, keyword_groups, pairs_as_given, quoted};

fn tell_of_overriding(told: &mut Told) {
    told.warn("Defaults do not apply to resources which override them with their own defined values");
}

pub fn create(
    configuration: &mut Configuration,
    section: &str,
    words: &[String],
    force: bool,
) -> Result<Told> {
    let (head, groups) = keyword_groups(words, &["meta", "rule"])?;
    let values = pairs_as_given(groups.get("meta").copied().unwrap_or_default())?;
    let options = pairs_as_given(head)?;
    let rule = groups.get("rule").filter(|words| !words.is_empty()).map(|words| words.join(" "));
    Told::of(|told| {
        check_options(configuration, &options, force, told);
        let rule = rule.and_then(|text| read_rule(section, &text, told));
        told.passed()?;
        write(configuration, section, &options, &values, rule.as_ref());
        tell_of_overriding(told);
        Ok(())
    })
}

fn check_options(configuration: &Configuration, options: &[(String, String)], force: bool, told: &mut Told) {
    check_names(options, &["id", "score"], "", Some(force), told);
    for (name, value) in options {
        match name.as_str() {
            "id" => match check_id(value, "id") {
                Err(wrong) => told.object(wrong),
                Ok(()) if configuration.by_id(value).is_some() => {
                    told.object(format!("'{value}' already exists"));
                }
                Ok(()) => {}
            },
            "score" if !is_score(value) => told.object(wrong_score(value)),
            _ => {}
        }
    }
}

/// A resource has no operation; those of operations can ask for both.
fn read_rule(section: &str, text: &str, told: &mut Told) -> Option<rule::Rule> {
    let allowed: &[Keyword] = if section == "op_defaults" {
        &[Keyword::Resource, Keyword::Operation, Keyword::Attribute]
    } else {
        &[Keyword::Resource]
    };
    match rule::parse(text) {
        Ok(rule) => {
            rule.problems(allowed).iter().for_each(|problem| told.object(problem));
            Some(rule)
        }
        Err(failure) => {
            told.object(failure.message);
            None
        }
    }
}

fn write(
    configuration: &mut Configuration,
    section: &str,
    options: &[(String, String)],
    values: &[(String, String)],
    rule: Option<&rule::Rule>,
) {
    let option =
        |wanted: &str| options.iter().find(|(name, _)| name == wanted).map(|(_, value)| value.clone());
    let id = option("id").unwrap_or_else(|| configuration.free_id(&format!("{section}-meta_attributes")));
    let parent = configuration.section_or_new(section);
    let set = configuration.document.append_element(parent, "meta_attributes");
    configuration.document.set_attribute(set, "id", &id);
    for (name, value) in options.iter().filter(|(name, _)| name != "id") {
        configuration.document.set_attribute(set, name, value);
    }
    if let Some(rule) = rule {
        let rule_id = configuration.free_id(&format!("{id}-rule"));
        let usual =
            if matches!(rule, rule::Rule::Joined { .. }) { &[][..] } else { &[("boolean-op", "and")][..] };
        let attributes = [usual, &[("score", "INFINITY")]].concat();
        rule::write(configuration, set, &rule_id, rule, &attributes);
    }
    set_with_short_ids(configuration, set, values);
}

fn sets_of(configuration: &Configuration, section: &str) -> Vec<NodeId> {
    configuration.section(section).map(|section| configuration.children(section)).unwrap_or_default()
}

fn find(configuration: &Configuration, section: &str, id: &str, told: &mut Told) -> Option<NodeId> {
    let found = sets_of(configuration, section).into_iter().find(|set| configuration.id(*set) == id);
    if found.is_none() {
        told.object(not_found(configuration, id, "options set", &["meta_attributes"], section));
    }
    found
}

pub fn delete(configuration: &mut Configuration, section: &str, ids: &[String]) -> Result<Told> {
    Told::of(|told| {
        let sets: Vec<NodeId> = ids.iter().filter_map(|id| find(configuration, section, id, told)).collect();
        told.passed()?;
        sets.into_iter().for_each(|set| configuration.document.remove(set));
        Ok(())
    })
}

pub fn update(configuration: &mut Configuration, section: &str, id: &str, words: &[String]) -> Result<Told> {
    let (head, groups) = keyword_groups(words, &["meta"])?;
    if !head.is_empty() {
        return Err(Failure::words());
    }
    let values = pairs_as_given(groups.get("meta").copied().unwrap_or_default())?;
    Told::of(|told| {
        let set = find(configuration, section, id, told);
        told.passed()?;
        if let Some(set) = set {
            set_with_short_ids(configuration, set, &values);
        }
        tell_of_overriding(told);
        Ok(())
    })
}

/// `defaults update n=v…`: the only set, which is made if there is none.
pub fn update_only(configuration: &mut Configuration, section: &str, words: &[String]) -> Result<Told> {
    let values = pairs_as_given(words)?;
    if values.is_empty() {
        return Ok(Told::default());
    }
    Told::of(|told| {
        let sets = sets_of(configuration, section);
        if sets.len() > 1 {
            let command = if section == "op_defaults" { "op defaults" } else { "defaults" };
            return Err(told.refuse(format!(
                "Several options sets exist, please use the 'pcs resource {command} set update' command and specify an option set ID"
            )));
        }
        tell_of_overriding(told);
        if sets.is_empty() && values.iter().all(|(_, value)| value.is_empty()) {
            return Ok(());
        }
        let parent = configuration.section_or_new(section);
        let set = configuration.set_or_new(parent, "meta_attributes", &format!("{section}-meta_attributes"));
        set_with_short_ids(configuration, set, &values);
        Ok(())
    })
}

/// `defaults [config] [--full] [--all] [--no-expire-check]`.
pub fn listed(configuration: &Configuration, section: &str, options: &Options) -> Vec<String> {
    let full = options.flag("--full");
    let mut lines = Vec::new();
    for set in sets_of(configuration, section) {
        let rules = configuration.children(set).into_iter().filter(|it| configuration.name(*it) == "rule");
        let rules: Vec<NodeId> = rules.collect();
        let expired = if options.flag("--no-expire-check") { Expired::Shown } else { Expired::Marked };
        let mark = match (expired, rules.first()) {
            (Expired::Marked, Some(rule)) => listing::time_mark(configuration, *rule),
            _ => "",
        };
        if mark == listing::OVER && !options.flag("--all") {
            continue;
        }
        let score = configuration.document.attribute(set, "score");
        let score = score.map(|score| format!(" score={score}")).unwrap_or_default();
        lines.push(format!("Meta Attrs{mark}: {}{score}", configuration.id(set)));
        let pairs = configuration.pairs(set);
        lines.extend(pairs.iter().map(|(name, value)| format!("  {}={}", quoted(name), quoted(value))));
        let detail = Detail { ids: full, expired };
        lines.extend(rules.iter().flat_map(|rule| listing::rule_lines(configuration, *rule, detail, "  ")));
    }
    if lines.is_empty() { vec!["No defaults set".into()] } else { lines }
}
