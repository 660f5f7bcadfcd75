//! This node's copy of the CIB: the only place of the crate that holds the document, with the history that its status shows.
//!
//! Every change is made by an operation in total order, with the same result on every node. The rest of
//! the crate gives text in and gets text or typed values out.

mod clients;
mod deferred;
mod names;
mod readers;
mod touched;

use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::sync::Arc;

use cib::iso8601::DateTime;
use cib::options::ClusterOptions;
use cib::rule::RuleInput;
use cib::{CibDocument, Origin};
use serde::{Deserialize, Serialize};

use self::deferred::Deferred;
use self::names::Names;
use crate::alerts::Alerts;
use crate::fencing::devices::Devices;
use crate::history::History;
use crate::join::{FEATURE_SET, Schema, schema_number};
use crate::membership::AnyNode;
use crate::planner::InputEdits;
use crate::request::Edit;

pub use cib::Version;

/// The replica.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(into = "Stored", try_from = "Stored")]
pub struct Replica {
    document: Deferred,
    history: History,
    /// The typed form, made when asked for; forgotten with each change.
    typed: OnceCell<Arc<cib::Cib>>,
    /// The same without histories.
    states: OnceCell<Arc<cib::Cib>>,
    /// The digest, likewise.
    digest: OnceCell<String>,
    /// The answer to a query for all of it, likewise: most commands begin with that.
    whole: OnceCell<String>,
    /// What depends on the configuration only.
    configured: OnceCell<cib::Cib>,
    settings: OnceCell<Settings>,
    names: OnceCell<Names>,
    /// Every value in the configuration.
    words: OnceCell<BTreeSet<String>>,
    /// By node attribute, the resources whose rules and constraints name it.
    readers: OnceCell<std::collections::BTreeMap<String, crate::Scope>>,
}

#[derive(Clone, Debug)]
struct Settings {
    options: ClusterOptions,
    values: Vec<(String, String)>,
}

/// What a client's change came to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Changed {
    /// Of a dry run: the document that would be.
    pub would_be: Option<String>,
    pub warnings: Vec<String>,
    /// Attributes of the root changed: no new epoch, but what is on disk is old.
    pub root: bool,
}

/// The CIB for which a plan was made, with `execution-date`. Whoever saves it makes the text, which takes longer than a copy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct PlanInput(xml::Document);

impl PlanInput {
    /// As it is saved.
    #[must_use]
    pub fn text(&self) -> String {
        self.0.to_pretty()
    }
}

impl From<PlanInput> for String {
    fn from(input: PlanInput) -> String {
        input.text()
    }
}

impl TryFrom<String> for PlanInput {
    type Error = String;

    fn try_from(text: String) -> Result<PlanInput, String> {
        xml::Document::parse(&text).map(PlanInput).map_err(|error| error.to_string())
    }
}

impl Replica {
    /// The replica of a starting node, from what was on disk; and what there is to say about that.
    #[must_use]
    pub fn load(text: Option<&str>) -> (Replica, Vec<String>) {
        let (document, problems) = match text.map(from_disk) {
            Some(Ok(document)) => {
                let doubts = doubts(&document);
                (document, doubts)
            }
            Some(Err(problem)) => {
                let text = format!("the stored CIB cannot be used, starting with an empty one: {problem}");
                (empty(), vec![text])
            }
            None => (empty(), Vec::new()),
        };
        (Replica::of(document), problems)
    }

    fn of(document: CibDocument) -> Replica {
        Replica {
            document: Deferred::new(document),
            history: History::default(),
            typed: OnceCell::new(),
            states: OnceCell::new(),
            digest: OnceCell::new(),
            whole: OnceCell::new(),
            configured: OnceCell::new(),
            settings: OnceCell::new(),
            names: OnceCell::new(),
            words: OnceCell::new(),
            readers: OnceCell::new(),
        }
    }

    /// Why a stored CIB must be left alone: its schema is not known here (rule 4.23.3). Starting without it would
    /// replace a configuration that another version of this program understands.
    #[must_use]
    pub fn unknown_schema(text: &str) -> Option<String> {
        let document = CibDocument::parse(text).ok()?;
        let problem = cib::upgrade::declared_schema(document.document())
            .err()
            .filter(|problem| matches!(problem, cib::upgrade::UpgradeError::UnknownSchema(_)))?;
        Some(format!(
            "the stored CIB cannot be used: {problem}. Upgrade this program; or, to use the other nodes' CIB, \
             remove cib.xml and cib.xml.sig"
        ))
    }

    /// The version of the replica.
    #[must_use]
    pub fn version(&self) -> Version {
        self.document.version()
    }

    /// Number of the schema that the document declares.
    #[must_use]
    pub fn schema(&self) -> Schema {
        schema_number(self.shown().schema())
    }

    /// The document, with all of the history in its status.
    fn shown(&self) -> &CibDocument {
        self.document.get(&self.history)
    }

    /// The same, for changes.
    fn shown_mut(&mut self) -> &mut CibDocument {
        self.document.get_mut(&self.history)
    }

    #[must_use]
    pub fn history(&self) -> &History {
        &self.history
    }

    /// For any change. What is deferred is written first, so the status does not depend on when it was last read.
    pub(super) fn history_mut(&mut self) -> &mut History {
        self.shown();
        &mut self.history
    }

    /// For the changes that come by the hundred. [`Replica::defer_history`] follows for each that the status shows.
    pub(super) fn history_to_show(&mut self) -> &mut History {
        &mut self.history
    }

    /// Digest by which replicas are compared.
    #[must_use]
    pub fn digest(&self) -> String {
        self.digest.get_or_init(|| self.shown().digest()).clone()
    }

    /// The whole document, status included.
    #[must_use]
    pub fn text(&self) -> String {
        self.shown().document().to_string()
    }

    /// The whole document as the input of a plan made now. `now`: epoch seconds.
    #[must_use]
    pub fn plan_input(&self, edits: &InputEdits, deferred: &scheduler::Deferred, now: i64) -> PlanInput {
        let mut document = self.shown().clone();
        document.write_histories_late(&edits.history_changes());
        let mut document = document.into_document();
        let root = document.root();
        document.remove_attribute(root, "no-quorum-panic");
        if edits.no_quorum_panic() {
            document.set_attribute(root, "no-quorum-panic", "1");
        }
        if let Some(section) = document.child(root, "status") {
            edits.mark(&mut document, section, deferred);
        }
        document.set_attribute(root, "execution-date", &now.to_string());
        PlanInput(document)
    }

    /// What is kept on disk, and its signature.
    #[must_use]
    pub fn file_text(&self) -> (String, String) {
        let mut document = self.shown().without_status().into_document();
        let root = document.root();
        document.set_attribute(root, "num_updates", "0");
        match CibDocument::from_document(document) {
            Ok(kept) => (kept.to_file(), kept.signature()),
            Err(_) => (self.shown().to_file(), self.shown().signature()),
        }
    }

    /// The typed form of the whole document.
    #[must_use]
    pub fn typed(&self) -> Arc<cib::Cib> {
        self.typed.get_or_init(|| Arc::new(self.with_histories_of(&|_| true))).clone()
    }

    /// The same without any history: states and attributes of nodes, and tickets.
    #[must_use]
    pub fn states(&self) -> Arc<cib::Cib> {
        self.states.get_or_init(|| Arc::new(self.with_histories_of(&|_| false))).clone()
    }

    /// The same with the histories of some nodes, by their ids.
    #[must_use]
    pub fn with_histories_of(&self, is_wanted: &dyn Fn(&str) -> bool) -> cib::Cib {
        self.configured().with_status(self.shown().document(), is_wanted)
    }

    /// The typed form without a status.
    #[must_use]
    pub fn configured(&self) -> &cib::Cib {
        self.configured.get_or_init(|| cib::Cib::without_status(self.shown().document()))
    }

    /// The root and the configuration, without the status.
    #[must_use]
    pub fn configuration(&self) -> xml::Document {
        self.shown().without_status().into_document()
    }

    /// A copy for readers, with words where the node states have times.
    #[must_use]
    pub(crate) fn in_words(&self) -> Replica {
        let mut document = self.shown().document().clone();
        let root = document.root();
        crate::state_form::convert_to_words(&mut document, root);
        Replica::of(CibDocument::from_document(document).expect("only the status was changed"))
    }

    /// Becomes a copy of another replica. Refused, with the reason, if the text is no CIB this program knows.
    pub fn adopt(&mut self, text: &str) -> Result<(), String> {
        let document = CibDocument::parse(text).map_err(|refusal| refusal.to_string())?;
        cib::upgrade::declared_schema(document.document()).map_err(|error| error.to_string())?;
        self.document = Deferred::new(document);
        self.forget(true);
        Ok(())
    }

    /// Version, digest and text of another replica with this one's status. One that cannot be read stays as it is, to be refused
    /// by [`Replica::adopt`].
    #[must_use]
    pub fn with_own_status(&self, other: &str) -> (Version, String, String) {
        let merged = || {
            let (mut document, own) = (xml::Document::parse(other).ok()?, self.shown().document());
            let root = document.root();
            document.remove(document.child(root, "status")?);
            document.import(root, None, own, own.child(own.root(), "status")?);
            CibDocument::from_document(document).ok()
        };
        match merged() {
            Some(merged) => (merged.version(), merged.digest(), merged.document().to_string()),
            None => (Version::default(), String::new(), other.to_owned()),
        }
    }

    /// Applies changes that follow from what the cluster itself does, as one step.
    pub fn apply(&mut self, changes: &[Edit], node: &str, at: i64) -> Result<(), String> {
        let origin = Origin { node: node.to_owned(), client: "systole".to_owned(), at, ..Origin::default() };
        let outcome = match changes {
            [one] => self.shown_mut().apply(one, &origin),
            all => self.shown_mut().apply(&Edit::Transaction(all.to_vec()), &origin),
        };
        let applied = outcome.map_err(|refusal| refusal.to_string())?;
        self.forget_after(&applied);
        Ok(())
    }

    /// Raises the version now, and defers writing these histories until the document is read. One that ends is written at once,
    /// or its place in the status would depend on when it was written.
    pub(super) fn defer_history<'a>(&mut self, of: impl IntoIterator<Item = (&'a AnyNode, &'a str)>) {
        let mut ends = false;
        self.document
            .defer(of.into_iter().inspect(|(node, resource)| ends |= !self.history.shows(node, resource)));
        self.forget(false);
        if ends {
            self.shown();
        }
    }

    /// Makes the status show these histories, as one step. Returns whether that has changed it.
    pub(super) fn write_histories<'a>(
        &mut self,
        of: impl IntoIterator<Item = (&'a AnyNode, &'a str)>,
    ) -> bool {
        let (all, history) = (Vec::from_iter(of), &self.history);
        let by_node = all.chunk_by(|one, next| one.0 == next.0);
        let batches = by_node.map(|it| Vec::from_iter(it.iter().map(|(node, id)| history.change(node, id))));
        let is_changed = self.document.get_mut(history).write_history_batches(batches).changed();
        if is_changed {
            self.forget(false);
        }
        is_changed
    }

    /// The resources of which the status has a history, by their nodes (id, name).
    #[must_use]
    pub fn histories(&self) -> Vec<(String, String, Vec<String>)> {
        let status = self.shown().document().root_element().child("status");
        let states = status.into_iter().flat_map(|status| status.children_named("node_state"));
        let of_state = |state: xml::Element<'_>| {
            let id = state.attr("id").unwrap_or_default();
            let name = state.attr("uname").unwrap_or(id);
            let resources = state.child("lrm").and_then(|lrm| lrm.child("lrm_resources"));
            let resources = resources.into_iter().flat_map(|all| all.children_named("lrm_resource"));
            let resources = resources.filter_map(|one| one.attr("id"));
            (id.to_owned(), name.to_owned(), resources.map(str::to_owned).collect())
        };
        states.map(of_state).collect()
    }

    /// The edit that removes the temporary constraints of moves, if there are any.
    #[must_use]
    pub fn end_of_moves(&self) -> Option<Edit> {
        cib::temporary::removal(self.shown().document())
    }

    /// The edit that removes expired maintenance, if there is any; `now` is in epoch seconds.
    #[must_use]
    pub fn end_of_maintenance(&self, now: i64) -> Option<Edit> {
        cib::maintenance::removal(self.shown().document(), now)
    }

    /// Whether anything matches.
    #[must_use]
    pub fn has(&self, path: &str) -> bool {
        xml::xpath::select(self.shown().document(), path).is_ok_and(|found| !found.is_empty())
    }

    /// Whether the XPath selects the whole CIB, its status, or a part of that.
    #[must_use]
    pub fn selects_status(&self, path: &str) -> bool {
        let cib = self.shown().document();
        let status = cib.child(cib.root(), "status");
        let is_status = |id| Some(id) == status;
        let overlaps = |id| id == cib.root() || is_status(id) || cib.ancestors(id).any(is_status);
        xml::xpath::select(cib, path).is_ok_and(|found| found.into_iter().any(overlaps))
    }

    /// Whether anything in the configuration has this value: the name of a node attribute is one where a rule
    /// or a constraint looks at it.
    #[must_use]
    pub fn mentions(&self, name: &str) -> bool {
        let words = || -> BTreeSet<String> {
            let document = self.shown().document();
            let configuration = document.child(document.root(), "configuration");
            let elements = configuration.into_iter().flat_map(|top| document.descendants(top));
            let values = elements.flat_map(|node| document.attributes(node));
            values.map(|(_, value)| value.to_owned()).collect()
        };
        self.words.get_or_init(words).contains(name)
    }

    /// Cluster options in force. Rules with dates count as of the last change of the configuration.
    #[must_use]
    pub fn options(&self, now: DateTime) -> &ClusterOptions {
        &self.settings(now).options
    }

    /// `maintenance-mode`, for events. Unlike [`Replica::options`], this does not fix the time at which rules are evaluated.
    pub(crate) fn is_in_maintenance(&self, now: DateTime) -> bool {
        self.configured().cluster_options(&RuleInput::at(now)).options.maintenance_mode
    }

    /// The value of a cluster property, if it is set.
    #[must_use]
    pub fn property(&self, name: &str, now: DateTime) -> Option<String> {
        let values = &self.settings(now).values;
        values.iter().find(|(known, _)| known == name).map(|(_, value)| value.clone())
    }

    /// Fence devices and topology.
    #[must_use]
    pub fn devices(&self, now: DateTime) -> Devices {
        Devices::read(self.configured(), &RuleInput::at(now))
    }

    /// The alerts of the configuration, going on from those before.
    #[must_use]
    pub fn alerts(&self, mut known: Alerts, now: DateTime) -> Alerts {
        known.configure(&self.configured().configuration.alerts, &RuleInput::at(now));
        known
    }

    fn settings(&self, now: DateTime) -> &Settings {
        self.settings.get_or_init(|| {
            let typed = self.configured();
            let effective = typed.cluster_options(&RuleInput::at(now));
            let values =
                effective.values.iter().map(|(name, value)| (name.to_string(), value.text.to_string()));
            Settings { values: values.collect(), options: effective.options }
        })
    }

    fn forget_after(&mut self, applied: &cib::Applied) {
        if applied.changed() {
            let touched = applied.touched;
            self.forget(applied.before.epoch != applied.after.epoch || touched.configuration || touched.root);
        }
    }

    fn forget(&mut self, configuration: bool) {
        self.typed = OnceCell::new();
        self.digest = OnceCell::new();
        self.whole = OnceCell::new();
        self.states = OnceCell::new();
        if configuration {
            self.configured = OnceCell::new();
            self.settings = OnceCell::new();
            self.names = OnceCell::new();
            self.words = OnceCell::new();
            self.readers = OnceCell::new();
        }
    }
}

/// A replica in a recording.
#[derive(Serialize, Deserialize)]
struct Stored {
    document: String,
    history: History,
}

impl From<Replica> for Stored {
    fn from(replica: Replica) -> Stored {
        Stored { document: replica.text(), history: replica.history }
    }
}

impl TryFrom<Stored> for Replica {
    type Error = String;

    fn try_from(Stored { document, history }: Stored) -> Result<Replica, String> {
        Ok(Replica { history, ..Replica::of(CibDocument::parse(&document).map_err(|it| it.to_string())?) })
    }
}

/// A CIB older than any other (rule 4.23.9).
fn empty() -> CibDocument {
    let mut document = CibDocument::empty(cib::upgrade::DEFAULT, FEATURE_SET).into_document();
    let root = document.root();
    for counter in cib::version::VERSION_ATTRIBUTES {
        document.set_attribute(root, counter, "0");
    }
    CibDocument::from_document(document).expect("an empty CIB is a CIB")
}

/// What in a stored configuration does not do what it says: a change that brought it was told to whoever made it, but
/// perhaps by another program, and long ago.
fn doubts(document: &CibDocument) -> Vec<String> {
    const MOST: usize = 50;
    let (cib, notices) = cib::Cib::from_document(document.document());
    let typos = cib::verify::typos(&cib, DateTime::EPOCH);
    let errors = notices.iter().filter(|notice| notice.severity == cib::Severity::Error);
    let errors = errors.map(|notice| format!("{}: {}", notice.place, notice.text));
    errors.chain(typos.places().map(|(place, text)| format!("{place}: {text}"))).take(MOST).collect()
}

/// Reads what was on disk: without status and DC (rule 4.23.9).
fn from_disk(text: &str) -> Result<CibDocument, String> {
    let stored = CibDocument::parse(text).map_err(|refusal| refusal.to_string())?;
    cib::upgrade::declared_schema(stored.document()).map_err(|error| error.to_string())?;
    let mut document = stored.without_status().into_document();
    let root = document.root();
    document.remove_attribute(root, "dc-uuid");
    document.set_attribute(root, "num_updates", "0");
    CibDocument::from_document(document).map_err(|refusal| refusal.to_string())
}

/// The path of a node's state.
#[must_use]
pub fn node_state_path(id: &str) -> String {
    format!("/cib/status/node_state[@id={}]", xml::xpath::literal(id))
}

#[cfg(test)]
mod tests {
    use crate::ExitCode;
    use proptest::prelude::*;

    use super::*;
    use crate::history::tests::entry;
    use crate::history::{Entry, InFlight, InFlightKey};
    use crate::membership::NodeId;
    use crate::operation::AgentName;

    /// What happens to the history of one of a few resources on one of two nodes.
    #[derive(Clone, Debug)]
    enum News {
        Ordered,
        Done { failed: bool, reloadable: bool },
        Dropped,
        Forgotten,
    }

    fn news() -> impl Strategy<Value = (usize, usize, u64, News)> {
        let what = prop_oneof![
            3 => Just(News::Ordered),
            3 => any::<(bool, bool)>().prop_map(|(failed, reloadable)| News::Done { failed, reloadable }),
            1 => Just(News::Dropped),
            1 => Just(News::Forgotten),
        ];
        (0..2usize, 0..3usize, prop_oneof![Just(0u64), Just(10_000)], what)
    }

    fn take(
        history: &mut History,
        number: usize,
        node: &AnyNode,
        resource: &str,
        interval: u64,
        news: &News,
    ) {
        let agent = AgentName { class: "ocf".into(), provider: Some("x".into()), agent_type: "y".into() };
        let operation = if interval == 0 { "start" } else { "monitor" };
        let key = InFlightKey {
            node: node.clone(),
            resource: resource.into(),
            key: format!("{resource}_{operation}_{interval}").into(),
        };
        let mut entry = Entry {
            call_id: number as i64,
            migration: number.is_multiple_of(3).then(|| ("node1".into(), "node2".into())),
            ..entry(operation, interval, ExitCode::OK)
        };
        match news {
            News::Ordered => {
                let digest = String::new();
                let (executor, recorded) = (NodeId(1), !number.is_multiple_of(7));
                let one = InFlight {
                    executor,
                    agent,
                    entry,
                    recorded,
                    digest,
                    anonymous: false,
                    timeout: 0,
                    start_delay: 0,
                };
                history.in_flight.insert(key, one);
            }
            News::Done { failed, reloadable } => {
                history.in_flight.remove(&key);
                entry.exit_code = ExitCode(i32::from(*failed));
                entry.digests.restart = reloadable.then(|| (" a ".into(), "1".into()));
                history.resource_mut(node, resource, &agent).record(resource, &entry);
            }
            News::Dropped => {
                history.in_flight.remove(&key);
            }
            News::Forgotten => {
                history.nodes.entry(node.clone()).or_default().remove(resource);
            }
        }
    }

    /// Rule 1.6: what is asked of a configuration first is no reason to see its dates from another moment.
    #[test]
    fn options_bound_to_dates_count_from_the_moment_that_asks() {
        let text = "<cib validate-with='pacemaker-3.0' admin_epoch='0' epoch='1' num_updates='0'><configuration>\
                    <crm_config><cluster_property_set id='s'><rule id='r' score='INFINITY'><date_expression id='d' \
                    operation='gt' start='2020-01-01'/></rule><nvpair id='n' name='cluster-name' value='late'/>\
                    </cluster_property_set></crm_config><nodes><node id='1' uname='a'/></nodes><resources/>\
                    <constraints/></configuration><status/></cib>";
        let (replica, _) = Replica::load(Some(text));
        assert_eq!(replica.cluster_nodes(), [("1".to_owned(), "a".into())]);
        let now = DateTime::from_timestamp(1_700_000_000, 0);
        assert_eq!(replica.property("cluster-name", now).as_deref(), Some("late"));
    }

    proptest! {
        #[test]
        fn replicas_are_equal_whenever_they_are_read(
            all in proptest::collection::vec((news(), any::<bool>()), 1..40),
        ) {
            let (mut early, mut late) = (Replica::load(None).0, Replica::load(None).0);
            for (number, ((node, resource, interval, news), looked_at)) in all.iter().enumerate() {
                let (node, resource) = (AnyNode::from_id(["1", "far"][*node]), ["a", "b", "c"][*resource]);
                for replica in [&mut early, &mut late] {
                    take(replica.history_to_show(), number, &node, resource, *interval, news);
                    replica.defer_history([(&node, resource)]);
                }
                if *looked_at {
                    early.shown();
                }
            }
            prop_assert_eq!(early.text(), late.text());
        }
    }
}
