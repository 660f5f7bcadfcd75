//! Requests that change the CIB, as data: what `cibadmin` and the cluster itself ask for (rule 5c.9).

use api::CibOperation;
use serde::{Deserialize, Serialize};
use xml::xpath::XPath;
use xml::{Document, diff};

use crate::patchset::Patchset;
use crate::refusal::{Refusal, RefusalCode};

/// One request. Where a scope is given it names a section: `configuration`, `resources`, `status`, …;
/// an XPath goes before the scope.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Edit {
    /// Add elements; one that exists already is an error.
    Create { scope: Option<String>, xpath: Option<String>, xml: String },
    /// Merge into the element of the same name and id. `allow_create` adds it if there is none; `score` asks
    /// for `name++` and `name+=N` arithmetic, which is understood in any case.
    Modify { scope: Option<String>, xpath: Option<String>, xml: String, allow_create: bool, score: bool },
    /// Replace the whole CIB, a section, an element, or the first match of the XPath.
    Replace { scope: Option<String>, xpath: Option<String>, xml: String },
    /// Delete the first element with the name and all attributes of the given one.
    Delete { scope: Option<String>, xml: String },
    /// Delete the first match or all matches.
    DeleteXpath { xpath: String, all: bool },
    /// Empty all sections.
    Erase,
    /// Raise `epoch` by one.
    Bump,
    /// Upgrade to the newest schema.
    Upgrade,
    /// Apply a patch set.
    Patch { xml: String },
    /// All or none, with one step of the version.
    Transaction(Vec<Edit>),
    /// Only if the configuration has not changed since this version.
    Expecting(api::Version, Box<Edit>),
}

impl Edit {
    /// What a request of the node's interface asks for; nothing if it needs XML and has none.
    #[must_use]
    pub fn of(mut change: api::CibChange) -> Option<Edit> {
        if let Some(version) = change.expect.take() {
            return Some(Edit::Expecting(version, Box::new(Edit::of(change)?)));
        }
        let api::CibChange { section: scope, xpath, xml, .. } = change;
        Some(match change.operation {
            CibOperation::Create => Edit::Create { scope, xpath, xml: xml? },
            CibOperation::Modify => {
                let (allow_create, score) = (change.allow_create, change.score_arithmetic);
                Edit::Modify { scope, xpath, xml: xml?, allow_create, score }
            }
            CibOperation::Replace => Edit::Replace { scope, xpath, xml: xml? },
            CibOperation::Delete => match xpath {
                Some(xpath) => Edit::DeleteXpath { xpath, all: change.delete_all },
                None => Edit::Delete { scope, xml: xml? },
            },
            CibOperation::Patch => Edit::Patch { xml: xml? },
            CibOperation::Bump => Edit::Bump,
            CibOperation::Upgrade => Edit::Upgrade,
            CibOperation::Erase => Edit::Erase,
            CibOperation::Commit => {
                Edit::Transaction(change.steps.into_iter().map(Edit::of).collect::<Option<_>>()?)
            }
        })
    }

    /// The single edits that this one consists of, in order.
    pub(crate) fn steps_mut(&mut self) -> Vec<&mut Edit> {
        match self {
            Edit::Transaction(steps) => steps.iter_mut().flat_map(Edit::steps_mut).collect(),
            Edit::Expecting(_, edit) => edit.steps_mut(),
            single => vec![single],
        }
    }

    /// Refuses a request that was made for another configuration than that of `current`.
    pub(crate) fn check_version(&self, current: api::Version) -> Result<(), Refusal> {
        let epochs = |version: &api::Version| format!("{}.{}", version.admin_epoch, version.epoch);
        match self {
            Edit::Expecting(version, edit) if epochs(version) == epochs(&current) => {
                edit.check_version(current)
            }
            Edit::Expecting(version, _) => Err(Refusal::new(
                RefusalCode::OldVersion,
                format!(
                    "the configuration has changed from {} to {} in the meantime: nothing was done",
                    epochs(version),
                    epochs(&current)
                ),
            )),
            Edit::Transaction(steps) => steps.iter().try_for_each(|step| step.check_version(current)),
            _ => Ok(()),
        }
    }
}

/// An operation whose XML and expressions have been understood: everything that can be refused without
/// looking at the document has been.
#[derive(Debug)]
pub(crate) enum Prepared {
    Create { place: Place, xml: Document },
    Modify { place: Place, xml: Document, allow_create: bool },
    Replace { place: Place, xml: Document },
    Delete { scope: Option<String>, xml: Document },
    DeleteXpath { xpath: XPath, all: bool, in_status: bool },
    Erase,
    Bump,
    Upgrade,
    Patch(Patchset),
    Transaction(Vec<Prepared>),
}

/// Where an operation works.
#[derive(Debug)]
pub(crate) enum Place {
    Everywhere,
    Section(String),
    Matches(XPath),
}

/// Sections that may be named as a scope. `all` and `cib` mean the whole document.
pub const SECTIONS: [&str; 12] = [
    "configuration",
    "status",
    "crm_config",
    "nodes",
    "resources",
    "constraints",
    "rsc_defaults",
    "op_defaults",
    "fencing-topology",
    "tags",
    "alerts",
    "acls",
];

impl Prepared {
    pub(crate) fn new(operation: &Edit) -> Result<Prepared, Refusal> {
        Ok(match operation {
            Edit::Create { scope, xpath, xml } => {
                Prepared::Create { place: Place::new(scope, xpath)?, xml: Document::parse(xml)? }
            }
            Edit::Modify { scope, xpath, xml, allow_create, score: _ } => Prepared::Modify {
                place: Place::new(scope, xpath)?,
                xml: Document::parse(xml)?,
                allow_create: *allow_create,
            },
            Edit::Replace { scope, xpath, xml } => {
                Prepared::Replace { place: Place::new(scope, xpath)?, xml: Document::parse(xml)? }
            }
            Edit::Delete { scope, xml } => {
                Prepared::Delete { scope: section(scope.as_deref())?, xml: Document::parse(xml)? }
            }
            Edit::DeleteXpath { xpath, all } => Prepared::DeleteXpath {
                in_status: xpath.starts_with("/cib/status/") && !xpath.contains(".."),
                xpath: XPath::compile(xpath)?,
                all: *all,
            },
            Edit::Expecting(_, edit) => Prepared::new(edit)?,
            Edit::Erase => Prepared::Erase,
            Edit::Bump => Prepared::Bump,
            Edit::Upgrade => Prepared::Upgrade,
            Edit::Patch { xml } => Prepared::Patch(Patchset::parse(&Document::parse(xml)?)?),
            Edit::Transaction(operations) => {
                Prepared::Transaction(operations.iter().map(Prepared::new).collect::<Result<_, _>>()?)
            }
        })
    }

    /// Whether it can only touch `status` and cannot fail half-way, so that no copy of the document is
    /// needed to be able to go back.
    pub(crate) fn is_safe_in_place(&self) -> bool {
        match self {
            Prepared::Modify { place, xml, allow_create: true } => {
                let root = xml.root_element();
                match place {
                    Place::Matches(_) => false,
                    Place::Section(section) => section == "status",
                    Place::Everywhere if root.name() == "cib" => {
                        root.attributes().len() == 0 && root.children().all(|child| child.name() == "status")
                    }
                    Place::Everywhere => root.name() == "status",
                }
            }
            Prepared::DeleteXpath { in_status, .. } => *in_status,
            Prepared::Transaction(parts) => parts.iter().all(Prepared::is_safe_in_place),
            _ => false,
        }
    }

    /// Whether an unchanged document still gets a new version.
    pub(crate) fn forces_epoch(&self) -> bool {
        match self {
            Prepared::Bump | Prepared::Erase => true,
            Prepared::Transaction(parts) => parts.iter().any(Prepared::forces_epoch),
            _ => false,
        }
    }

    /// Whether it changes the version's counters one by one; a replacement brings a whole version.
    pub(crate) fn sets_counters(&self) -> bool {
        matches!(self, Prepared::Modify { .. })
    }

    /// A lone patch brings its own version.
    pub(crate) fn patch_version(&self) -> Option<crate::version::Version> {
        match self {
            Prepared::Patch(patch) => patch.target,
            _ => None,
        }
    }
}

impl Place {
    fn new(scope: &Option<String>, xpath: &Option<String>) -> Result<Place, Refusal> {
        if let Some(xpath) = xpath {
            return Ok(Place::Matches(XPath::compile(xpath)?));
        }
        Ok(section(scope.as_deref())?.map_or(Place::Everywhere, Place::Section))
    }
}

/// The section a scope names; nothing if it means the whole document.
pub(crate) fn section(scope: Option<&str>) -> Result<Option<String>, Refusal> {
    match scope {
        None | Some("" | "all" | "cib") => Ok(None),
        Some(name) if SECTIONS.contains(&name) => Ok(Some(name.to_owned())),
        Some(name) => Err(Refusal::new(
            RefusalCode::Invalid,
            format!("there is no section '{name}'; valid sections: {}", SECTIONS.join(", ")),
        )),
    }
}

/// Path of an element as patch sets and messages write it.
pub(crate) fn path(document: &Document, id: xml::NodeId) -> String {
    diff::path_of(document, id)
}
