//! `--digests`: what parameters the cluster compares to see whether a resource must be restarted (rule 5a.5.10).

use cib::value::parse_interval;
use commands::output::Output;
use commands::{Problem, usage};
use scheduler::placement::iteration;
use xml::{Document, Element, NodeId};

use super::{Call, find};

/// Only primitives have them.
const UNIMPLEMENTED: u8 = 3;

/// Words that no shown digest contains unless the history says otherwise.
const SECRETS: &str = " passwd password user ";

pub fn digests(call: &Call<'_>, out: &mut Output) -> Result<u8, Problem> {
    let (id, node) = (call.resource()?, call.given.value("node").unwrap_or_default());
    if matches!(find(call.status(), id), Some(it) if !matches!(it, view::status::ResourceStatus::Primitive(_)))
    {
        return Err(Problem::new(UNIMPLEMENTED, ""));
    }
    let overrides = overrides(&call.given.words)?;
    let entry = entry(call, call.base(id), node);
    let get = |name: &str| entry.and_then(|entry| entry.attr(name));
    let given = overrides
        .iter()
        .find(|(name, _)| name == "CRM_meta_interval")
        .and_then(|(_, value)| value.parse().ok());
    let interval: u64 = given.or_else(|| get("interval")?.parse().ok()).unwrap_or(0);
    // what is compared at an interval of 0 is what a start would be given
    let task = if interval == 0 { "start" } else { get("operation").unwrap_or("monitor") };
    let all = parameters(call, id, task, interval, &overrides);
    let shown = Shown {
        all: all.clone(),
        nonprivate: nonprivate(&all, entry),
        nonreloadable: get("op-restart-digest").map(|_| only(&all, get("op-force-restart"))),
    };
    let interval = format!("{interval}ms");
    let instance = call.instance(id);
    out.xml
        .open("digests", &[("resource", &instance), ("node", node), ("task", task), ("interval", &interval)]);
    shown.tell(out);
    out.xml.close();
    Ok(0)
}

type Pairs = Vec<(String, String)>;

struct Shown {
    all: Pairs,
    nonprivate: Pairs,
    nonreloadable: Option<Pairs>,
}

impl Shown {
    fn tell(&self, out: &mut Output) {
        let kinds = [
            ("all", "all parameters", Some(&self.all)),
            ("nonprivate", "non-private parameters", Some(&self.nonprivate)),
            ("nonreloadable", "non-reloadable parameters", self.nonreloadable.as_ref()),
        ];
        for (kind, title, pairs) in kinds {
            let Some(pairs) = pairs else { continue };
            let mut sorted = pairs.clone();
            sorted.sort();
            let (document, root) = element(&sorted);
            let hash = cib::digest::on_disk_element(&document, root);
            out.line(format!("{hash} ({title})"));
            out.xml.open("digest", &[("type", kind), ("hash", &hash)]);
            let shown: Vec<(&str, &str)> = pairs.iter().map(|(name, value)| (&**name, &**value)).collect();
            out.xml.leaf("parameters", &shown);
            out.xml.close();
        }
    }
}

fn element(pairs: &Pairs) -> (Document, NodeId) {
    let mut document = Document::new("parameters");
    let root = document.root();
    for (name, value) in pairs {
        document.set_attribute(root, name, value);
    }
    (document, root)
}

fn overrides(words: &[String]) -> Result<Pairs, Problem> {
    let pair = |word: &String| {
        let pair = word.split_once('=').map(|(name, value)| (name.to_owned(), value.to_owned()));
        pair.ok_or_else(|| usage(format!("Error parsing '{word}' as a name=value pair")))
    };
    Ok(in_order(words.iter().map(pair).collect::<Result<_, _>>()?))
}

/// As the reference lists a table (rule 2.27).
fn in_order(pairs: Pairs) -> Pairs {
    let order = iteration::order(pairs.iter().map(|(name, _)| &**name));
    order.into_iter().map(|at| pairs[at].clone()).collect()
}

/// The history entry that a digest is compared with: of a beginning, not failed, with a digest, the newest.
fn entry<'c>(call: &'c Call<'_>, id: &str, node: &str) -> Option<Element<'c>> {
    let status = call.document.root_element().child("status")?;
    let state = status.children_named("node_state").find(|state| state.attr("uname") == Some(node))?;
    let history = state.descendants().find(|it| it.name() == "lrm_resource" && it.attr("id") == Some(id))?;
    let number = |entry: &Element<'_>, name: &str| {
        entry.attr(name).and_then(|text| text.parse::<i64>().ok()).unwrap_or(0)
    };
    let rank = |entry: &Element<'_>| {
        let is_recurring = number(entry, "interval") != 0;
        let begins = ["monitor", "start", "promote", "migrate_from"]
            .contains(&entry.attr("operation").unwrap_or_default());
        let is_failure = entry.attr("id").is_some_and(|id| id.ends_with("_last_failure_0"));
        let has_digest = entry.attr("op-restart-digest").is_some();
        (begins && !is_recurring, is_recurring, !is_failure, has_digest, number(entry, "call-id"))
    };
    history.children_named("lrm_rsc_op").max_by_key(rank)
}

/// Overrides first, then the resource's own parameters, then those of the operation.
fn parameters(call: &Call<'_>, id: &str, task: &str, interval: u64, overrides: &Pairs) -> Pairs {
    let own = in_order(super::parameters::values(call, id, "instance_attributes"));
    let operation = operation(call, id, task, interval);
    let of_operation =
        operation.iter().flat_map(|it| it.children_named("instance_attributes")).flat_map(|set| {
            set.children()
                .filter_map(|pair| Some((pair.attr("name")?.to_owned(), pair.attr("value")?.to_owned())))
                .collect::<Vec<_>>()
        });
    let mut found: Pairs = Vec::new();
    for (name, value) in overrides.iter().cloned().chain(own).chain(in_order(of_operation.collect())) {
        if !found.iter().any(|(known, _)| *known == name) {
            found.push((name, value));
        }
    }
    let timeout = found.iter().find(|(name, _)| name == "CRM_meta_timeout").cloned();
    found.retain(|(name, _)| !is_internal(name));
    if interval != 0 {
        let configured = operation.and_then(|it| parse_interval(it.attr("timeout")?)).unwrap_or(20_000);
        found.push(timeout.unwrap_or_else(|| ("CRM_meta_timeout".to_owned(), configured.to_string())));
    }
    found
}

/// Rule 5c.8.2.
fn is_internal(name: &str) -> bool {
    const OWN: [&str; 6] =
        ["id", "crm_feature_set", "op-digest", "on_node", "on_node_uuid", "pcmk_external_ip"];
    OWN.contains(&name) || name.starts_with("CRM_meta_")
}

fn operation<'c>(call: &'c Call<'_>, id: &str, task: &str, interval: u64) -> Option<Element<'c>> {
    let operations = call.element(call.base(id))?.child("operations")?;
    operations.children_named("op").find(|it| {
        it.attr("name") == Some(task) && it.attr("interval").and_then(parse_interval).unwrap_or(0) == interval
    })
}

/// What may be shown to everybody; the time limit of a recurring operation does not count here.
fn nonprivate(all: &Pairs, entry: Option<Element<'_>>) -> Pairs {
    let hidden = entry.map_or(SECRETS, |entry| entry.attr("op-secure-params").unwrap_or_default());
    let is_hidden = |name: &str| name == "CRM_meta_timeout" || hidden.split(' ').any(|word| word == name);
    all.iter().filter(|(name, _)| !is_hidden(name)).cloned().collect()
}

/// Those in the list; without a list all.
fn only(all: &Pairs, list: Option<&str>) -> Pairs {
    let is_meant = |name: &str| list.is_none_or(|list| list.split(' ').any(|word| word == name));
    all.iter().filter(|(name, _)| is_meant(name)).cloned().collect()
}
