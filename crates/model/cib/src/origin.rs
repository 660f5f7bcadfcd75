//! Who wrote a value of the CIB: a person, an agent or hook, or somebody unknown.
//!
//! There are two sources. The history of changes records which writes came from an agent's process. But hooks run outside
//! those processes, and an adopted cluster has no history, so the well-known names are listed in a table. The table wins:
//! a value that an agent maintains is still the agent's after a person has overwritten it.

mod well_known;

use std::collections::BTreeMap;

use xml::Element;

pub use well_known::WellKnown;

/// Who wrote a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Writer {
    Person,
    /// An agent or hook, named so that it fits in a sentence: "the pgsql agent", "the agent of db".
    Agent(String),
    Unknown,
}

/// An object of the configuration, or one of its settings. The names are those of [`crate::difference::Difference`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Item<'a> {
    /// The element's name: `primitive`, `rsc_location`, `node`, or a section such as `crm_config`.
    pub kind: &'a str,
    /// The object's id, a node's name, or empty for a section.
    pub id: &'a str,
    /// `None` stands for the object as a whole.
    pub setting: Option<&'a str>,
}

impl<'a> Item<'a> {
    /// A permanent or transient node attribute.
    pub fn node_attribute(node: &'a str, name: &'a str) -> Self {
        Item { kind: "node", id: node, setting: Some(name) }
    }

    /// A cluster property, in any set.
    pub fn property(name: &'a str) -> Self {
        Item { kind: "crm_config", id: "", setting: Some(name) }
    }

    /// A location constraint.
    pub fn location(id: &'a str) -> Self {
        Item { kind: "rsc_location", id, setting: None }
    }

    /// Whether it says that a fence device or a watchdog does not work. An older copy must not drop that, but a test or the
    /// node's return clears it.
    pub fn is_distrust(self) -> bool {
        use crate::fencing::{DISTRUSTED, SUSPECTED, WATCHDOG_DISARMED};
        self.kind == "node" && matches!(self.setting, Some(DISTRUSTED | SUSPECTED | WATCHDOG_DISARMED))
    }

    /// The row of the table of well-known names that covers this item.
    pub fn well_known(self) -> Option<&'static WellKnown> {
        well_known::find(self)
    }
}

impl std::fmt::Display for Item<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.setting {
            Some(name) => write!(f, "{}: {name}", crate::difference::subject(self.kind, self.id)),
            None => write!(f, "{} {}", crate::difference::kind_in_words(self.kind), self.id),
        }
    }
}

/// Whether a write looks like that of a hook. They use the low-level tools as root; SAP HANA's use `sudo` as `SIDadm`.
pub fn may_be_hook(user: Option<&str>, program: &str) -> bool {
    let is_service = |user: &str| matches!(user, "root" | "hacluster") || is_sap_user(user);
    program == "pacemaker-remoted"
        || matches!(program, "crm_attribute" | "cibadmin") && user.is_none_or(is_service)
}

/// Whether a write is that of SAP HANA's hook, whose environment `sudo` has cleared.
pub fn is_hana_hook(user: Option<&str>, program: &str) -> bool {
    program == "crm_attribute" && user.is_some_and(is_sap_user)
}

/// Whether a write with this agent is that of DRBD's fence or unfence handler.
pub fn is_drbd_handler(agent: Option<&str>) -> bool {
    agent == Some(api::DRBD_HANDLER)
}

fn is_sap_user(user: &str) -> bool {
    user.len() == 6 && user.ends_with("adm")
}

/// Who made a change of the history, when and where.
#[derive(Clone, Copy, Debug)]
pub struct Author<'a> {
    /// Epoch seconds.
    pub at: i64,
    pub node: &'a str,
    pub program: &'a str,
    pub user: Option<&'a str>,
    pub agent: Option<&'a str>,
}

/// A writer, and the index of its change.
type Write = (Writer, usize);

/// The last writer of each item. The default has no history, and answers from the table alone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Origins {
    /// By kind and id, then by setting.
    recorded: BTreeMap<(String, String), BTreeMap<Option<String>, Write>>,
    /// Time, node and program of each change.
    stamps: Vec<(i64, String, String)>,
}

impl Origins {
    /// From the history, oldest change first.
    pub fn of(changes: &[api::Change]) -> Origins {
        let mut origins = Origins::default();
        for it in changes {
            let (user, agent) = (it.user.as_deref(), it.agent.as_deref());
            origins.add(
                Author { at: it.at, node: &it.node, program: &it.program, user, agent },
                it.differences.iter().map(|it| Item {
                    kind: &it.kind,
                    id: &it.id,
                    setting: it.setting.as_deref(),
                }),
            );
        }
        origins
    }

    /// Records the next change of the history.
    pub fn add<'a>(&mut self, author: Author<'_>, items: impl Iterator<Item = Item<'a>>) {
        let writer = match (author.agent, author.user) {
            (Some(agent), _) => Writer::Agent(agent.to_owned()),
            (None, user) if user.is_none() || may_be_hook(user, author.program) => Writer::Unknown,
            _ => Writer::Person,
        };
        items.for_each(|item| self.record(item, writer.clone()));
        self.stamps.push((author.at, author.node.to_owned(), author.program.to_owned()));
    }

    /// Records a write. Call it in the order of the history.
    pub fn record(&mut self, item: Item<'_>, writer: Writer) {
        let settings = self.recorded.entry((item.kind.to_owned(), item.id.to_owned())).or_default();
        if item.setting.is_none() {
            settings.clear();
        }
        settings.insert(item.setting.map(str::to_owned), (writer, self.stamps.len()));
    }

    /// Who wrote the item. A setting without a record of its own has the writer of its object, except on a node, whose
    /// transient attributes never appear in the history.
    pub fn writer(&self, item: Item<'_>) -> Writer {
        match item.well_known() {
            Some(known) => Writer::Agent(known.writer.to_owned()),
            None if item.is_distrust() => Writer::Agent("the cluster".to_owned()),
            None => self.recorded_writer(item),
        }
    }

    /// The same by the history alone.
    pub(crate) fn recorded_writer(&self, item: Item<'_>) -> Writer {
        self.write(item).map_or(Writer::Unknown, |(writer, _)| writer.clone())
    }

    /// The agent or hook that wrote a name/value pair or an object, if one did.
    pub fn agent_of(&self, element: Element<'_>) -> Option<String> {
        match self.writer(crate::restore::item(element)?) {
            Writer::Agent(writer) => Some(writer),
            _ if has_drbd_ids(element) => Some("DRBD's fence-peer handler".to_owned()),
            _ => is_listed(element).then(|| format!("an agent, according to {AGENT_VALUES}")),
        }
    }

    /// The index of the last change that wrote a setting, or any part of an object.
    pub fn last_write(&self, item: Item<'_>) -> Option<usize> {
        match item.setting {
            Some(_) => self.write(item).map(|(_, index)| *index),
            None => self.settings(item)?.values().map(|(_, index)| *index).max(),
        }
    }

    /// The index of the first change after which a CIB can have had this outermost element.
    pub(crate) fn exported_after(&self, root: Element<'_>) -> Option<usize> {
        let (time, origin, client) =
            (root.attr("cib-last-written")?, root.attr("update-origin")?, root.attr("update-client")?);
        let mut stamps = self.stamps.iter();
        stamps.position(|(at, node, program)| {
            node == origin && program == client && crate::document::ctime(*at) == time
        })
    }

    fn settings(&self, item: Item<'_>) -> Option<&BTreeMap<Option<String>, Write>> {
        self.recorded.get(&(item.kind.to_owned(), item.id.to_owned()))
    }

    fn write(&self, item: Item<'_>) -> Option<&Write> {
        let settings = self.settings(item)?;
        let inherited = settings.get(&None).filter(|_| item.kind != "node");
        settings.get(&item.setting.map(str::to_owned)).or(inherited)
    }
}

/// The cluster property with which administrators extend the table.
const AGENT_VALUES: &str = "agent-values";

fn is_listed(element: Element<'_>) -> bool {
    let name = crate::restore::item(element).and_then(|item| match item.kind {
        "node" | "crm_config" => item.setting.filter(|name| *name != AGENT_VALUES),
        "rsc_location" => Some(item.id),
        _ => None,
    });
    let options =
        || std::iter::successors(Some(element), |it| it.parent()).find_map(|it| it.child("crm_config"));
    name.zip(name.and_then(|_| options())).is_some_and(|(name, options)| {
        let lists = options
            .descendants()
            .filter(|it| it.attr("name") == Some(AGENT_VALUES))
            .filter_map(|it| it.attr("value"));
        lists.flat_map(|it| it.split([' ', ','])).any(|pattern| well_known::matches(pattern, name))
    })
}

/// With `--id-prefix`, DRBD's handler still names its constraint `PREFIX-RESOURCE` and the rule `PREFIX-rule-RESOURCE`.
fn has_drbd_ids(constraint: Element<'_>) -> bool {
    let rule = constraint.child("rule").filter(|it| it.attr("role").is_some());
    rule.zip(constraint.attr("rsc")).is_some_and(|(rule, resource)| {
        let prefix = constraint.attr("id").and_then(|id| id.strip_suffix(resource));
        prefix.is_some_and(|prefix| rule.attr("id") == Some(&format!("{prefix}rule-{resource}")))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_wins_over_the_history() {
        let (status, site) =
            (Item::node_attribute("n1", "pg-data-status"), Item::node_attribute("n1", "site"));
        let mut origins = Origins::default();
        assert_eq!(origins.writer(site), Writer::Unknown);
        origins.record(status, Writer::Person);
        origins.record(site, Writer::Person);
        assert_eq!(origins.writer(status), Writer::Agent("the pgsql agent".to_owned()));
        assert_eq!(origins.writer(site), Writer::Person);
    }

    #[test]
    fn an_object_that_is_created_again_has_a_new_writer() {
        let score = Item { setting: Some("score"), ..Item::location("ban") };
        let mut origins = Origins::default();
        origins.record(score, Writer::Agent("the agent of db".to_owned()));
        origins.record(Item::location("ban"), Writer::Person);
        assert_eq!(origins.writer(score), Writer::Person);
    }
}
