//! What the read-only commands look at: a running cluster of either kind, a saved CIB, or a report.

use std::path::Path;

use cib::iso8601::Clock;
use view::why::Manager;
use xml::Document;

use crate::corosync_conf::{self, Fitted};
use crate::files::{parse, read_file};
use crate::past::report::{self, Report};
use crate::{Cause, Problem, Session, clock, exit, pacemaker};

pub const NO_STATUS: &str = "this CIB has no status, so what runs where is unknown";

pub struct Source {
    /// Without a status, it has one in which all nodes are online.
    pub document: Document,
    pub has_status: bool,
    pub now: Clock,
    /// It shows a cluster that Pacemaker runs, and not just a configuration.
    pub is_pacemaker: bool,
    /// Pacemaker has written the CIB.
    is_pacemakers: bool,
    pub kind: Kind,
    /// Of a report, or of the Pacemaker on this host.
    pub corosync: Option<Fitted>,
}

pub enum Kind {
    /// Systole's daemon, or the file that the environment names.
    Session(Session),
    /// It runs on this host.
    Pacemaker,
    File,
    Report(Report),
}

impl Source {
    /// # Errors
    /// No cluster answers, or the path cannot be read as a CIB or a report.
    pub fn open(path: Option<&Path>) -> Result<Source, Problem> {
        let mut now = clock::now();
        let (mut document, is_pacemaker, kind) = match path {
            None => match Session::open(None) {
                Ok(mut session) => (session.cib()?, false, Kind::Session(session)),
                Err(it) if it.cause == Cause::NotRunning && pacemaker::is_running() => {
                    (parse(pacemaker::cib()?)?, true, Kind::Pacemaker)
                }
                Err(problem) => return Err(problem),
            },
            Some(path) if report::is_report(path) => {
                let report = Report::open(path)?;
                let missing = || {
                    Problem::new(
                        exit::NO_INPUT,
                        format!("{} contains no CIB and no scheduler input", path.display()),
                    )
                };
                let (mut document, time) = report.latest_cib().ok_or_else(missing)?;
                now = clock::LOCAL.at(time);
                let is_pacemaker = pacemaker::has_written(&document);
                if is_pacemaker {
                    report::accept_hidden_values(&mut document);
                }
                (document, is_pacemaker, Kind::Report(report))
            }
            Some(path) => {
                let document = parse(read_file(path)?)?;
                let is_pacemaker = report::name(path).starts_with("pe-") && pacemaker::has_written(&document);
                (document, is_pacemaker, Kind::File)
            }
        };
        if is_pacemaker {
            pacemaker::remove_own_settings(&mut document);
        }
        let is_live =
            matches!(&kind, Kind::Session(session) if session.is_live()) || matches!(kind, Kind::Pacemaker);
        let confs = match &kind {
            Kind::Report(report) => report.corosync_confs(),
            Kind::Pacemaker => Vec::from_iter(host::Places::system().read_corosync_conf()),
            Kind::Session(_) | Kind::File => Vec::new(),
        };
        // a node is no leftover while the file of another node lists it
        let fitting = confs.into_iter().filter_map(|it| corosync_conf::fit(it, &document).ok());
        let corosync = fitting.min_by_key(|it| it.leftovers.len());
        let absent = corosync.as_ref().map_or(&[][..], |it| &it.leftovers);
        let has_status = is_live || report::has_status(&document) || !assume_online(&mut document, absent);
        let is_pacemakers = is_pacemaker || pacemaker::has_written(&document);
        Ok(Source { document, has_status, now: now.into(), is_pacemaker, is_pacemakers, kind, corosync })
    }

    /// The manager under which advice has to work.
    pub fn manager(&self) -> Manager {
        let is_systole = matches!(&self.kind, Kind::Session(session) if session.is_live());
        if self.is_pacemakers && !is_systole { Manager::Pacemaker } else { Manager::Systole }
    }

    /// Takes the document out.
    pub fn configuration(&mut self) -> change::Configuration {
        change::Configuration::new(std::mem::replace(&mut self.document, Document::new("cib")))
    }

    pub fn session(&mut self) -> Option<&mut Session> {
        match &mut self.kind {
            Kind::Session(session) => Some(session),
            _ => None,
        }
    }

    /// What only Systole's daemon knows.
    pub fn live(&mut self) -> Option<api::Status> {
        crate::health::live(self.session()?)
    }

    /// All facts but the authors.
    pub fn facts(
        &self,
        configuration: &change::Configuration,
        cib: &cib::Cib,
        live: Option<&api::Status>,
    ) -> view::why::Facts {
        let mut facts = crate::health::facts(configuration, cib, live);
        if let Some(corosync) = &self.corosync {
            facts.quorum = pacemaker::votes(cib, &corosync.conf);
            facts.leftovers.clone_from(&corosync.leftovers);
        }
        facts.manager = self.manager();
        facts
    }
}

/// Gives the CIB a status with quorum and all nodes but the absent ones online. False if it has no nodes.
fn assume_online(document: &mut Document, absent: &[String]) -> bool {
    let nodes = document.root_element().child("configuration").and_then(|it| it.child("nodes"));
    let nodes = nodes.into_iter().flat_map(|it| it.children_named("node")).filter(|it| {
        it.attr("type") != Some("remote") && !absent.iter().any(|name| it.attr("uname") == Some(name))
    });
    let nodes = Vec::from_iter(
        nodes.map(|it| ["id", "uname"].map(|name| it.attr(name).unwrap_or_default().to_owned())),
    );
    let Some([dc, _]) = nodes.first() else { return false };
    let root = document.root();
    document.set_attribute(root, "have-quorum", "1");
    document.set_attribute(root, "dc-uuid", dc);
    let status = document.child(root, "status").unwrap_or_else(|| document.append_element(root, "status"));
    for [id, name] in &nodes {
        let state = document.append_element(status, "node_state");
        let member = [("in_ccm", "true"), ("crmd", "online"), ("join", "member"), ("expected", "member")];
        for (attribute, value) in [("id", &**id), ("uname", name)].into_iter().chain(member) {
            document.set_attribute(state, attribute, value);
        }
    }
    true
}
