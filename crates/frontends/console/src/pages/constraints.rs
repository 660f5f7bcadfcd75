//! Constraints as sentences and as stages. Orders and colocations both read in the order in which things start.

use std::collections::BTreeMap;

use serde::Serialize;
use xml::Element;

use super::{rules, section, text};
use crate::picture::Picture;

/// One constraint.
#[derive(Debug, Default, Serialize)]
pub struct Sentence {
    pub id: String,
    /// `location`, `together`, `order` or `ticket`.
    pub kind: &'static str,
    pub text: String,
    /// All resources that it is about.
    pub resources: Vec<String>,
    /// Each stage depends on the one before it.
    pub stages: Vec<Vec<String>>,
    pub node: Option<String>,
    /// A score, or the kind of an order.
    pub strength: String,
    /// `stages`, `node` and `strength` describe all of it.
    pub simple: bool,
}

pub fn sentences(picture: &Picture) -> Vec<Sentence> {
    let members = members(picture);
    section(&picture.shown, "constraints").map(|it| sentence(it).expanded(&members)).collect()
}

/// The resources that each tag and template stands for.
fn members(picture: &Picture) -> BTreeMap<String, Vec<String>> {
    let tagged = |tag: Element<'_>| (text(tag, "id"), tag.children().map(|it| text(it, "id")).collect());
    let mut found: BTreeMap<String, Vec<String>> = section(&picture.shown, "tags").map(tagged).collect();
    for resource in section(&picture.shown, "resources").flat_map(Element::descendants) {
        if let Some(template) = resource.attr("template") {
            found.entry(template.to_owned()).or_default().push(text(resource, "id"));
        }
    }
    found
}

impl Sentence {
    /// Puts resources in the place of tags and templates.
    fn expanded(mut self, members: &BTreeMap<String, Vec<String>>) -> Sentence {
        let indirect =
            Vec::from_iter(self.resources.iter().filter_map(|it| members.get(it)).flatten().cloned());
        self.simple &= indirect.is_empty();
        self.resources.extend(indirect);
        for stage in &mut self.stages {
            *stage = stage.drain(..).flat_map(|it| members.get(&it).cloned().unwrap_or(vec![it])).collect();
        }
        self
    }
}

pub fn sentence(it: Element<'_>) -> Sentence {
    let stages = stages(it);
    let names: Vec<Vec<String>> = stages.iter().map(|stage| stage.members.clone()).collect();
    let resources = names.concat();
    let who = it
        .attr("rsc-pattern")
        .map_or_else(|| each_of(&stages), |it| format!("Each resource that matches {it}"));
    let who = qualified(&who, it.attr("role"));
    let score = it.attr("score").or_else(|| it.child("resource_set")?.attr("score")).unwrap_or("0");
    let order_kind =
        it.attr("kind").unwrap_or(if it.attr("score") == Some("0") { "Optional" } else { "Mandatory" });
    let (kind, sentence, strength) = match it.name() {
        "rsc_location" => ("location", location(it, &who), score),
        "rsc_colocation" => ("together", colocation(&stages, score) + &by_attribute(it), score),
        "rsc_order" => ("order", order(&stages, order_kind) + &order_options(it), order_kind),
        _ => {
            let policy = it.attr("loss-policy").unwrap_or("stop");
            ("ticket", format!("{who} requires the ticket {} (loss-policy={policy})", text(it, "ticket")), "")
        }
    };
    let fits_form = if kind == "location" { it.children().next().is_none() } else { names.len() > 1 };
    Sentence {
        id: text(it, "id"),
        kind,
        text: format!("{sentence}."),
        resources,
        stages: names,
        node: it.attr("node").map(str::to_owned),
        strength: strength.to_owned(),
        // members of a set that avoid each other all do, not only neighbours
        simple: fits_form
            && is_plain(it)
            && it
                .children()
                .all(|set| is_plain(set) && !score.starts_with('-') && set.attr("score").is_none()),
    }
}

/// The singular subject of a location or ticket constraint.
fn each_of(stages: &[Stage<'_>]) -> String {
    let names = stages.iter().flat_map(|it| it.members.iter().map(|name| qualified(name, it.qualifier)));
    match &Vec::from_iter(names)[..] {
        [only] => only.clone(),
        all => format!("Each of {}", all.join(", ")),
    }
}

fn is_plain(it: Element<'_>) -> bool {
    let known = ["id", "rsc", "with-rsc", "first", "then", "node", "score", "kind", "sequential"];
    it.attributes().all(|(name, value)| known.contains(&name) || name.ends_with("action") && value == "start")
}

/// Resources that do not depend on each other.
struct Stage<'d> {
    members: Vec<String>,
    /// A role or an action.
    qualifier: Option<&'d str>,
    /// One of them is enough.
    any: bool,
}

fn stages(it: Element<'_>) -> Vec<Stage<'_>> {
    let is_false = |value: Option<&str>| value.and_then(cib::value::parse_boolean) == Some(false);
    let mut sets: Vec<Element<'_>> = it.children_named("resource_set").collect();
    // a set of a colocation depends on the next set, a member on the previous member
    if it.name() == "rsc_colocation" {
        sets.reverse();
    }
    let mut stages = Vec::new();
    for set in sets {
        let mut members: Vec<String> = set.children().map(|member| text(member, "id")).collect();
        if set.attr("ordering") == Some("listed") {
            members.reverse();
        }
        let (qualifier, any) = (set.attr("role").or(set.attr("action")), is_false(set.attr("require-all")));
        let size = if is_false(set.attr("sequential")) { members.len().max(1) } else { 1 };
        stages.extend(members.chunks(size).map(|members| Stage {
            members: members.to_vec(),
            qualifier,
            any,
        }));
    }
    let pair = [
        ("with-rsc", it.attr("with-rsc-role")),
        ("rsc", it.attr("rsc-role")),
        ("first", it.attr("first-action")),
        ("then", it.attr("then-action").or(it.attr("first-action"))),
    ];
    let named = pair.into_iter().filter_map(|(name, qualifier)| Some((it.attr(name)?, qualifier)));
    stages.extend(named.map(|(name, qualifier)| Stage {
        members: vec![name.to_owned()],
        qualifier,
        any: false,
    }));
    stages
}

fn qualified(name: &str, qualifier: Option<&str>) -> String {
    match qualifier
        .map(|it| cib::value::Role::parse(it).map_or(it, |role| role.name()).to_lowercase())
        .filter(|it| !it.starts_with("start"))
    {
        Some(qualifier) => format!("{name} ({qualifier})"),
        None => name.to_owned(),
    }
}

/// `VIP, then (Website and Mail in any order), then Backup`.
fn line(stages: &[Stage<'_>]) -> String {
    let words = |stage: &Stage<'_>| match &stage.members[..] {
        [only] => qualified(only, stage.qualifier),
        all if stage.any => qualified(&format!("({})", all.join(" or ")), stage.qualifier),
        all => qualified(&format!("({} in any order)", all.join(" and ")), stage.qualifier),
    };
    stages.iter().map(words).collect::<Vec<_>>().join(", then ")
}

/// Whether a score is negative, and whether it is infinite.
fn weight(score: &str) -> (bool, bool) {
    let size = score.trim_start_matches(['-', '+']);
    (
        score.starts_with('-'),
        size.eq_ignore_ascii_case("infinity") || size.parse().is_ok_and(|it: u64| it >= 1_000_000),
    )
}

fn location(it: Element<'_>, who: &str) -> String {
    let preference = |place: &str, score: &str| match weight(score) {
        (true, true) => format!("never runs {place}"),
        (true, false) => format!("avoids running {place} ({score})"),
        (false, _) if it.attr("resource-discovery") == Some("exclusive") => {
            format!("runs only {place}, or where another exclusive constraint allows it")
        }
        (false, true) => format!("runs {place} whenever possible"),
        (false, false) => format!("prefers to run {place} ({score})"),
    };
    let by_node = it.attr("node").map(|node| preference(&format!("on {node}"), &text(it, "score")));
    let by_rules = it.children_named("rule").map(|rule| {
        let score = rule
            .attr("score-attribute")
            .map_or_else(|| text(rule, "score"), |name| format!("by the value of {name}"));
        qualified(&preference(&format!("where {}", rules::condition(rule)), &score), rule.attr("role"))
    });
    format!("{who} {}", by_node.into_iter().chain(by_rules).collect::<Vec<_>>().join(", and "))
}

fn by_attribute(colocation: Element<'_>) -> String {
    let name = colocation.attr("node-attribute");
    name.map(|name| format!("; nodes with the same {name} count as one")).unwrap_or_default()
}

fn order_options(order: Element<'_>) -> String {
    let options =
        [("symmetrical", "; the reverse order does not apply"), ("require-all", "; one instance is enough")];
    let off = options
        .into_iter()
        .filter(|(name, _)| order.attr(name).and_then(cib::value::parse_boolean) == Some(false));
    off.map(|(_, text)| text).collect()
}

fn is_pair(stages: &[Stage<'_>]) -> bool {
    stages.len() == 2 && stages.iter().all(|stage| stage.members.len() == 1)
}

fn colocation(stages: &[Stage<'_>], score: &str) -> String {
    let (is_apart, is_mandatory) = weight(score);
    if !is_pair(stages) {
        let nodes = if is_apart { "On different nodes" } else { "On the same node" };
        let degree = if is_mandatory { String::new() } else { format!(" if possible ({score})") };
        return format!("{nodes}{degree}: {}", line(stages));
    }
    let (primary, dependent) = (line(&stages[..1]), line(&stages[1..]));
    match (is_apart, is_mandatory) {
        (true, true) => format!("{dependent} never runs where {primary} runs"),
        (true, false) => format!("{dependent} avoids the node of {primary} ({score})"),
        (false, true) => format!("{dependent} runs only where {primary} runs"),
        (false, false) => format!("{dependent} prefers the node of {primary} ({score})"),
    }
}

fn order(stages: &[Stage<'_>], kind: &str) -> String {
    let condition = match kind {
        "Optional" => ", if they are in the same transition",
        "Serialize" => ", one at a time",
        _ => "",
    };
    if !is_pair(stages) {
        return format!("In this order: {}{condition}", line(stages));
    }
    let [first, then] = [&stages[0], &stages[1]].map(|stage| match stage.qualifier.unwrap_or("start") {
        action @ ("promote" | "demote") => format!("{} is {action}d", stage.members[0]),
        action => format!("{} {action}s", stage.members[0]),
    });
    format!("{first} before {then}{condition}")
}
