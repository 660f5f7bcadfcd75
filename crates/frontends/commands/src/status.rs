//! The status of a CIB as text, whole or in parts, for all commands that show one (chapter 5b).

use change::Configuration;
use view::status::filter::{Filter, Shown};
use view::status::monitor::{self, Facts, Sections};
use view::status::text::{self, Items};

use crate::clock::ctime;
use crate::outlook::Outlook;

/// How much is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Detail {
    /// With ids, attributes and failure counts.
    pub full: bool,
    /// With resources that are not active.
    pub inactive: bool,
}

/// The wanted sections of the status; `host` is the node that was asked.
pub fn screen(
    outlook: &Outlook,
    configuration: &Configuration,
    sections: &Sections,
    host: Option<String>,
) -> String {
    let history = if sections.operations { Outlook::history(&configuration.document) } else { Vec::new() };
    let facts = facts(configuration, host);
    monitor::screen(&outlook.status, &facts, &outlook.fail_counts, &history, sections, &ctime)
}

/// The status as pcs shows it: everything that is configured.
pub fn text(outlook: &Outlook, document: &::xml::Document, detail: Detail) -> String {
    let Detail { full, inactive } = detail;
    let sections =
        Sections { inactive, attributes: full, fail_counts: full, detail: full, ..Sections::default() };
    screen(outlook, &Configuration::new(document.clone()), &sections, None)
}

/// What `pcs status` warns of before all else.
pub fn warnings(document: &::xml::Document) -> Vec<String> {
    let (cib, _) = cib::Cib::from_document(document);
    view::status::warnings::warnings(&cib, &cib::rule::RuleInput::at(crate::clock::now()))
}

/// The status with everything, and the operations on record: for a report.
pub fn report(document: &::xml::Document) -> (String, String) {
    let Ok(outlook) = Outlook::current(document) else { return Default::default() };
    let history = Sections { operations: true, timing: true, ..Sections::default() };
    let mut history = Sections { nodes: false, resources: false, failures: false, ..history };
    history.set_summary(false);
    let operations = screen(&outlook, &Configuration::new(document.clone()), &history, None);
    (text(&outlook, document, Detail { full: true, inactive: true }), operations)
}

/// What the root and the options of a CIB say about the cluster as a whole.
pub fn facts(configuration: &Configuration, host: Option<String>) -> Facts {
    let attribute = |name: &str| configuration.attribute(configuration.document.root(), name).to_owned();
    let sets = configuration.section("crm_config").map(|section| configuration.children(section));
    let sets = sets.unwrap_or_default();
    // the cluster writes these itself, whatever other sets there are
    let option = |name: &str| {
        let mut pairs = sets.iter().flat_map(|set| configuration.pairs(*set));
        pairs.find(|(known, _)| known == name).map(|(_, value)| value).unwrap_or_default()
    };
    Facts {
        stack: option("cluster-infrastructure"),
        is_live: false,
        version: option("dc-version"),
        updated: ctime(jiff::Timestamp::now().as_second()),
        host: host.unwrap_or_default(),
        changed: attribute("cib-last-written"),
        changed_by: attribute("update-user"),
        changed_via: attribute("update-client"),
        changed_on: attribute("update-origin"),
    }
}

/// The items of the resource list, one level out (rule 5b.15.3), for these resources and nodes. Without ids: either the
/// fence devices, also those in groups and clones, or all else.
pub fn resource_lines(
    outlook: &Outlook,
    ids: &[&str],
    nodes: &[&str],
    inactive: bool,
    fence_devices: bool,
) -> Vec<String> {
    let named = |names: &[&str]| {
        (!names.is_empty()).then(|| names.iter().map(|name| (*name).to_owned()).collect::<Vec<_>>())
    };
    let filter = Filter { nodes: named(nodes), resources: named(ids) };
    let mut outlook = outlook.clone();
    filter.apply(Shown {
        status: &mut outlook.status,
        fail_counts: &mut outlook.fail_counts,
        history: &mut Vec::new(),
        fencing: &mut Vec::new(),
    });
    let resources = &mut outlook.status.resources;
    if ids.is_empty() && fence_devices {
        let all = resources.iter().flat_map(monitor::primitives_of);
        *resources = all.map(|it| view::status::ResourceStatus::Primitive(it.clone())).collect();
    }
    resources.retain(|resource| !ids.is_empty() || is_fence_device(resource) == fence_devices);
    let (mut items, options) =
        (Items::new(1), text::Options { inactive, pending: true, ..Default::default() });
    if text::lists_resources(&outlook.status, options) {
        text::resources(&outlook.status, options, &mut items);
    }
    items.into_text().lines().map(str::to_owned).collect()
}

fn is_fence_device(resource: &view::status::ResourceStatus) -> bool {
    matches!(resource, view::status::ResourceStatus::Primitive(it) if it.agent.starts_with("stonith:"))
}

/// The lines of the summary.
pub fn summary_lines(outlook: &Outlook, document: &::xml::Document) -> Vec<String> {
    let facts = facts(&Configuration::new(document.clone()), None);
    monitor::summary(&outlook.status, &facts, &Sections::default()).lines().map(str::to_owned).collect()
}

/// The lines of the node list.
pub fn node_lines(outlook: &Outlook) -> Vec<String> {
    let mut items = Items::new(0);
    text::nodes(&outlook.status, &mut items);
    items.into_text().lines().map(str::to_owned).collect()
}
