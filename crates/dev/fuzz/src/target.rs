//! What is fed with input. A target panics where something that must always hold does not; what it returns
//! tells how far the input came, so that inputs which show something new can be told apart.

use std::collections::BTreeSet;

use cib::iso8601::Zone;
use cluster::Now;
use cluster::remote::connection::{Connection, Outcome};
use cluster::remote::message::{Answer, Command};
use cluster::remote::tools::{self, Server};
use cluster::remote::{LinkEvent, LinkId, Records, calls, server};
use scheduler::model::{Mode, PlanOptions};
use xml::Document;
use xml::diff::AttributeOrder;

/// The time of all plans.
const NOW: i64 = 1_700_000_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
    /// The XML parser and printer, XPath and patches.
    Xml,
    /// Validation, upgrade, typing, verification, patchsets of CIBs.
    Cib,
    /// A whole plan, carried out in the simulation.
    Plan,
    /// Statements of `crm configure`, and what is shown of them.
    Crm,
    /// What a cluster node and a remote host say to each other.
    Remote,
    /// The logs and scheduler inputs of a report, and the incidents in them.
    Report,
    /// A service check.
    Check,
    /// The properties of a systemd unit.
    Unit,
    /// The table of the host checks.
    Table,
}

/// What an input brought to light, as short texts without its own names.
pub type Features = BTreeSet<String>;

impl Target {
    pub const ALL: [Target; 9] = [
        Target::Xml,
        Target::Cib,
        Target::Plan,
        Target::Crm,
        Target::Remote,
        Target::Report,
        Target::Check,
        Target::Unit,
        Target::Table,
    ];

    pub fn name(self) -> &'static str {
        match self {
            Target::Xml => "xml",
            Target::Cib => "cib",
            Target::Plan => "plan",
            Target::Crm => "crm",
            Target::Remote => "remote",
            Target::Report => "report",
            Target::Check => "check",
            Target::Unit => "unit",
            Target::Table => "table",
        }
    }

    pub fn parse(name: &str) -> Option<Target> {
        Target::ALL.into_iter().find(|target| target.name() == name)
    }

    pub fn feed(self, input: &[u8]) -> Features {
        match self {
            Target::Xml => feed_xml(input),
            Target::Cib => feed_cib(input),
            Target::Plan => feed_plan(input),
            Target::Crm => crate::crm::feed(input),
            Target::Remote => feed_remote(input),
            Target::Report => crate::report::feed(input),
            Target::Check => crate::check::feed(input),
            Target::Unit => crate::unit::feed(input),
            Target::Table => feed_table(input),
        }
    }
}

fn feed_table(input: &[u8]) -> Features {
    let mut table = checks::table::Table::default();
    let errors = table.add(&String::from_utf8_lossy(input));
    let rows = ["systemd:nginx", "ocf:heartbeat:pgsql"].into_iter().flat_map(|agent| table.rows(agent));
    let kinds =
        rows.filter(|it| it.expand(&Default::default()).is_some()).map(|it| it.kind.name().to_owned());
    errors.iter().map(|it| template(&it.1)).chain(kinds).collect()
}

fn feed_xml(input: &[u8]) -> Features {
    let document = match Document::parse_bytes(input) {
        Ok(document) => document,
        Err(error) => return Features::from([template(&error.message)]),
    };
    // indented, what is nested deeply can grow beyond what is read
    let is_read = |text: &String| text.len() <= xml::Limits::default().bytes;
    for text in [document.to_pretty(), document.to_string()].into_iter().filter(is_read) {
        let again = Document::parse(&text);
        let again = again.unwrap_or_else(|error| panic!("what was printed is not read: {error}\n{text}"));
        assert_eq!(again.to_string(), document.to_string(), "printing and reading changes something");
    }
    let empty = Document::new("cib");
    for order in [AttributeOrder::Ignored, AttributeOrder::Matters] {
        let changes = xml::diff::diff(&empty, &document, order);
        xml::diff::apply(&mut empty.clone(), &changes);
        xml::diff::classic::diff(&document, &empty, order);
    }
    expressions(&document);
    document.descendants(document.root()).map(|id| document.name(id).to_owned()).collect()
}

/// Texts of the document as XPath expressions, some of which may be ones.
fn expressions(document: &Document) {
    for id in document.subtree(document.root()).take(50) {
        for (name, value) in document.attributes(id).take(5) {
            for text in [value, &format!("//*[@{name}={}]", xml::xpath::literal(value))] {
                let _ = xml::xpath::select(document, text).map(|found| found.len());
            }
        }
    }
}

fn feed_cib(input: &[u8]) -> Features {
    let Ok(document) = Document::parse_bytes(input) else { return Features::new() };
    let mut features: Features =
        cib::schema::validate(&document).iter().map(|finding| template(&finding.to_string())).collect();
    let mut upgraded = document.clone();
    if let Err(error) = cib::upgrade::upgrade(&mut upgraded) {
        features.insert(template(&error.to_string()));
    }
    let patchset = cib::patchset::Patchset::between(&document, &upgraded);
    if let Err(refusal) = patchset.apply(&document) {
        features.insert(template(&refusal.to_string()));
    }
    for document in [&document, &upgraded] {
        let (cib, notices) = cib::Cib::from_document(document);
        features.extend(notices.iter().map(|notice| template(&notice.text)));
        let found = cib::verify::verify(&cib, Zone::UTC.at(NOW));
        features.extend(found.iter().map(|notice| template(&notice.text)));
    }
    if let Err(refusal) = cib::document::CibDocument::from_document(document) {
        features.insert(template(&refusal.to_string()));
    }
    features
}

/// A plan and its simulation, without all that may be asked about it.
pub fn carry_out(input: &[u8]) -> Features {
    let Ok(document) = Document::parse_bytes(input) else { return Features::new() };
    let options =
        view::simulation::Options { execute: true, clock: NOW, ..view::simulation::Options::default() };
    view::simulation::simulate(document, &options).errors.lines().map(template).collect()
}

const MODES: [Mode; 2] = [Mode::Cluster, Mode::Pacemaker];

fn feed_plan(input: &[u8]) -> Features {
    let Ok(mut document) = Document::parse_bytes(input) else { return Features::new() };
    let mut features = Features::new();
    if let Err(error) = cib::upgrade::upgrade(&mut document) {
        features.insert(template(&error.to_string()));
    }
    let (cib, _) = cib::Cib::from_document(&document);
    for mode in MODES {
        let plan = scheduler::plan(
            &cib,
            Zone::UTC.at(NOW).into(),
            PlanOptions { mode, record_reasons: true, ..PlanOptions::default() },
        );
        assert_eq!(plan.violations(), [], "the checker refuses the graph in mode {mode:?}");
        features.extend(plan.model.notices.iter().map(|notice| template(&notice.text)));
        features.extend(plan.graph.actions().map(|action| {
            let reason = action.reason.as_deref().map(template).unwrap_or_default();
            format!("{} {reason}", action.operation)
        }));
    }
    let ids: Vec<&str> = cib.configuration.resources.iter().map(|resource| &*resource.id).take(3).collect();
    for id in ids {
        view::why::why(&cib, Zone::UTC.at(NOW).into(), id, None).map(|why| view::why::text(&why));
    }
    let options = view::simulation::Options {
        execute: true,
        show_scores: true,
        show_utilization: true,
        clock: NOW,
        ..view::simulation::Options::default()
    };
    for cluster_plan in [true, false] {
        let options = view::simulation::Options { cluster_plan, ..options.clone() };
        let outcome = view::simulation::simulate(document.clone(), &options);
        features.extend(outcome.errors.lines().map(template));
    }
    features
}

/// How much work the plan for this input takes, in steps of the scheduler's budget; none for other documents.
pub fn work(input: &[u8]) -> Option<u64> {
    let mut document = Document::parse_bytes(input).ok()?;
    cib::upgrade::upgrade(&mut document).ok()?;
    let (cib, _) = cib::Cib::from_document(&document);
    let model = &mut scheduler::state::build(&cib, Zone::UTC.at(NOW).into(), PlanOptions::default());
    scheduler::schedule(model);
    Some(model.budget.spent())
}

/// Causes why the plan of a valid configuration had to be cut; empty for invalid ones and sound plans.
pub fn cuts_of_valid(input: &[u8]) -> Vec<String> {
    let Ok(mut document) = Document::parse_bytes(input) else { return Vec::new() };
    if cib::upgrade::upgrade(&mut document).is_err() || has_errors(&document) {
        return Vec::new();
    }
    let (cib, _) = cib::Cib::from_document(&document);
    let plan = |mode| {
        scheduler::plan(&cib, Zone::UTC.at(NOW).into(), PlanOptions { mode, ..PlanOptions::default() })
    };
    MODES.into_iter().flat_map(|mode| plan(mode).cuts).map(|cut| cut.to_string()).collect()
}

fn has_errors(document: &Document) -> bool {
    cib::schema::validate(document).iter().any(|finding| finding.severity == cib::Severity::Error)
}

/// The input as a message to either end, and as bytes of a connection; then what is understood is said and read again.
fn feed_remote(input: &[u8]) -> Features {
    let text = String::from_utf8_lossy(input);
    let mut features = Features::new();
    if let Some((number, command)) = Command::read(&text) {
        let again = Command::read(&command.to_xml(number));
        assert_eq!(again, Some((number, command.clone())), "a request is not read as it was said");
        features.insert(template(&format!("{command:?}")));
    }
    if let Some(answer) = Answer::read(&text) {
        let again = Answer::read(&answer.to_xml());
        assert_eq!(again, Some(answer.clone()), "an answer is not read as it was said");
        features.insert(template(&format!("{answer:?}")));
    }
    for server in [Server::Cib, Server::Attributes, Server::Controller, Server::Fencing, Server::Native] {
        features.insert(template(&format!("{:?}", tools::read(server, &text, "session", "far"))));
    }
    if let Ok(answer) = Document::parse(&text) {
        let status = calls::status(String::new(), &answer, Some(&answer));
        let histories = calls::histories(answer.root_element(), None, None);
        features.insert(format!(
            "{:?}",
            [calls::check(&answer).is_ok(), status.peers.is_empty(), histories.is_empty()]
        ));
    }
    let (mut connection, _) = Connection::new("node1", 0);
    let mut outcome = Outcome::default();
    let records = Records::new(1, &text);
    let mut daemon = server::Server::default();
    daemon.link(LinkId(1), LinkEvent::Open, Now::default(), &mut Vec::new());
    for bytes in [&records.header, &records.payload, &input.to_vec()] {
        daemon.link(LinkId(1), LinkEvent::Received(bytes.clone()), Now::default(), &mut Vec::new());
        connection.received(bytes, 1, &mut outcome);
    }
    features.extend(outcome.news.iter().map(|news| template(&format!("{news:?}"))));
    features
}

/// A message without what is particular to the input: quoted names and numbers.
pub(crate) fn template(message: &str) -> String {
    let mut words = message.split_whitespace().take(30).map(|word| {
        let own =
            word.contains(['\'', '"', '_', '/', ':', '-']) || word.contains(|c: char| c.is_ascii_digit());
        if own { "*" } else { word }
    });
    let first = words.next().unwrap_or_default().to_owned();
    words.fold(first, |text, word| text + " " + word)
}
