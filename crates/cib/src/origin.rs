//! Who wrote a value of the CIB: a person, an agent or hook, or somebody unknown.
//!
//! There are two sources. The history of changes records which writes came from an agent's process. But hooks run outside
//! those processes, and an adopted cluster has no history, so the well-known names are listed in a table. The table wins:
//! a value that an agent maintains is still the agent's after a person has overwritten it.

mod well_known;

use std::collections::BTreeMap;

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
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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
    let is_service =
        |user: &str| matches!(user, "root" | "hacluster") || user.len() == 6 && user.ends_with("adm");
    program == "pacemaker-remoted"
        || matches!(program, "crm_attribute" | "cibadmin") && user.is_none_or(is_service)
}

/// The last writer of each item. The default has no history, and answers from the table alone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Origins {
    /// By kind and id, then by setting.
    recorded: BTreeMap<(String, String), BTreeMap<Option<String>, Writer>>,
}

impl Origins {
    /// From the history, oldest change first.
    pub fn of(changes: &[api::Change]) -> Origins {
        let mut origins = Origins::default();
        for change in changes {
            let writer = match (&change.agent, change.user.as_deref()) {
                (Some(agent), _) => Writer::Agent(agent.clone()),
                (None, user) if user.is_none() || may_be_hook(user, &change.program) => Writer::Unknown,
                _ => Writer::Person,
            };
            for it in &change.differences {
                origins.record(
                    Item { kind: &it.kind, id: &it.id, setting: it.setting.as_deref() },
                    writer.clone(),
                );
            }
        }
        origins
    }

    /// Records a write. Call it in the order of the history.
    pub fn record(&mut self, item: Item<'_>, writer: Writer) {
        let settings = self.recorded.entry((item.kind.to_owned(), item.id.to_owned())).or_default();
        if item.setting.is_none() {
            settings.clear();
        }
        settings.insert(item.setting.map(str::to_owned), writer);
    }

    /// Who wrote the item. A setting without a record of its own has the writer of its object, except on a node, whose
    /// transient attributes never appear in the history.
    pub fn writer(&self, item: Item<'_>) -> Writer {
        if let Some(known) = item.well_known() {
            return Writer::Agent(known.writer.to_owned());
        }
        let settings = self.recorded.get(&(item.kind.to_owned(), item.id.to_owned()));
        let own = settings.and_then(|it| it.get(&item.setting.map(str::to_owned)));
        let inherited = settings.filter(|_| item.kind != "node").and_then(|it| it.get(&None));
        own.or(inherited).cloned().unwrap_or(Writer::Unknown)
    }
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
