//! Waiting for the live cluster: with a timeout, across restarts of the daemon, and saying for what.

use std::time::{Duration, Instant};

use api::{CheckAction, CheckOrder};
use change::Configuration;
use cib::Cib;
use view::health::copies::{Survey, survey};
use view::health::hosts::Table;

use crate::{Cause, Problem, Session, clock};

/// The exit code after a timeout.
pub const TIMEOUT: u8 = 124;

/// That of a connection which broke.
const BROKEN: u8 = 76;

const POLL: Duration = Duration::from_millis(50);
const SLOWEST_POLL: Duration = Duration::from_secs(1);

/// A shorter wait is not announced.
const QUIET: Duration = Duration::from_secs(1);

/// How long a host that has never reported is waited for.
const FIRST_REPORT: Duration = Duration::from_secs(3);

/// The cluster at one moment.
pub struct Snapshot {
    pub live: api::Status,
    pub configuration: Configuration,
    pub cib: Cib,
    pub survey: Survey,
}

impl Snapshot {
    pub fn of(session: &mut Session) -> Result<Snapshot, Problem> {
        // in this order, the CIB has all results if the cluster was idle
        let live = session.client()?.status()?;
        let now = Snapshot::with(live, Configuration::new(session.cib()?));
        if now.survey.disks().next().is_none() {
            return Ok(now);
        }
        // the reports of the hosts are large, so other clusters do without them
        let checks = session.client()?.status_with_checks()?.checks;
        Ok(Snapshot::with(api::Status { checks, ..now.live }, now.configuration))
    }

    pub fn with(live: api::Status, configuration: Configuration) -> Snapshot {
        let (cib, _) = Cib::from_document(&configuration.document);
        let facts = crate::health::facts(&configuration, &cib, Some(&live));
        let survey = survey(&cib, clock::now().into(), &facts);
        Snapshot { live, configuration, cib, survey }
    }

    /// Before that, this node's CIB may be an old one. A remote node asks a member.
    pub fn has_joined(&self) -> bool {
        self.live.node_id == 0 || matches!(&*self.live.state, "member" | "dc")
    }

    pub fn is_online(&self, node: &str) -> bool {
        let mut states = self.cib.status.nodes.iter().filter(|it| it.uname.as_deref() == Some(node));
        self.live.members.iter().any(|it| it.name == node && it.online && it.joined)
            || states.any(|it| it.remote_node && it.member.time(1) > 0)
    }

    /// What the cluster is doing, unless it is idle.
    pub fn activity(&self) -> Option<String> {
        let running = self
            .live
            .pending
            .first()
            .map(|it| format!("the {} of {} on {}", it.action, it.resource, it.node));
        (!self.live.settled).then(|| running.unwrap_or_else(|| "the cluster to become idle".to_owned()))
    }
}

/// Ends a wait or a change with an error.
pub type Guard<'a> = &'a dyn Fn(&Configuration) -> Result<(), Problem>;

pub struct Watch<'a> {
    pub session: &'a mut Session,
    /// For each wait.
    pub timeout: Duration,
    /// Gets lines of progress.
    pub say: &'a dyn Fn(&str),
    pub guard: Guard<'a>,
}

impl Watch<'_> {
    /// Repeats `pending` until it no longer names something to wait for.
    ///
    /// # Errors
    /// Its error, or the timeout.
    pub fn poll(
        &mut self,
        mut pending: impl FnMut(&mut Session) -> Result<Option<String>, Problem>,
    ) -> Result<(), Problem> {
        let (began, mut said) = (Instant::now(), String::new());
        loop {
            let asked = Instant::now();
            let awaited = match pending(self.session) {
                Ok(None) => return Ok(()),
                Ok(Some(awaited)) => awaited,
                Err(problem) if problem.cause == Cause::NotRunning || problem.code == BROKEN => {
                    "the cluster on this node".to_owned()
                }
                Err(problem) => return Err(problem),
            };
            if began.elapsed() > self.timeout {
                let text = format!("timed out after {} s, waiting for {awaited}", self.timeout.as_secs());
                return Err(Problem::new(TIMEOUT, text));
            }
            if began.elapsed() > QUIET && awaited != said {
                (self.say)(&format!("Waiting for {awaited}..."));
                said = awaited;
            }
            clock::pause((began.elapsed() / 20).clamp(POLL, SLOWEST_POLL).max(asked.elapsed()));
        }
    }

    /// The same for a condition on the cluster. Gives the snapshot in which it holds.
    pub fn until(
        &mut self,
        mut pending: impl FnMut(&Snapshot) -> Result<Option<String>, Problem>,
    ) -> Result<Snapshot, Problem> {
        let (guard, mut last) = (self.guard, None);
        self.poll(|session| {
            let now = last.insert(Snapshot::of(session)?);
            if !now.has_joined() {
                return Ok(Some("this node to join the cluster".to_owned()));
            }
            guard(&now.configuration)?;
            pending(now)
        })?;
        last.map_or_else(|| Snapshot::of(self.session), Ok)
    }

    pub fn idle(&mut self) -> Result<Snapshot, Problem> {
        self.until(|now| Ok(now.activity()))
    }

    /// Sends an order to all hosts, and waits until they have finished it or the time is up. Gives its id.
    pub fn order_checks(&mut self, action: CheckAction, subjects: Vec<String>) -> Result<u64, Problem> {
        let id = self.session.client()?.order_checks(&CheckOrder { action, subjects })?.id;
        let began = Instant::now();
        let waited = self.poll(|session| {
            let status = session.client()?.status_with_checks()?;
            let checks = status.checks.unwrap_or_default();
            let is_new = |it: &&api::Member| {
                it.joined
                    && began.elapsed() < FIRST_REPORT
                    && checks.hosts.iter().all(|host| host.node != it.name)
            };
            // a remote node that has gone leaves its last report behind
            let online = online_nodes(session)?;
            let late = checks.hosts.iter().filter(|it| !it.done.contains(&id) && online.contains(&it.node));
            let new = status.members.iter().filter(is_new).map(|it| &*it.name);
            let awaited = Vec::from_iter(late.map(|it| &*it.node).chain(new)).join(", ");
            Ok((!awaited.is_empty() && checks.unavailable.is_none())
                .then(|| format!("the checks of {awaited}")))
        });
        waited.or_else(|problem| if problem.code == TIMEOUT { Ok(()) } else { Err(problem) })?;
        Ok(id)
    }

    /// Has all hosts repeat their checks. Those that do not answer in time count as unchecked.
    pub fn check_hosts(&mut self, action: CheckAction, subjects: Vec<String>) -> Result<Table, Problem> {
        let id = self.order_checks(action, subjects)?;
        let mut live = self.session.client()?.status_with_checks()?;
        live.checks.iter_mut().for_each(|checks| checks.hosts.retain(|it| it.done.contains(&id)));
        Ok(crate::health::assess(&Configuration::new(self.session.cib()?), Some(&live))
            .hosts
            .unwrap_or_default())
    }
}

fn online_nodes(session: &mut Session) -> Result<Vec<String>, Problem> {
    let query =
        api::CibQuery { xpath: Some("//node_state".to_owned()), no_children: true, ..Default::default() };
    let document = crate::files::well_formed(session.query_cib(&query)?)?;
    let states = document.root_element().descendants().filter(|it| it.name() == "node_state");
    let members =
        states.filter(|it| it.attr("in_ccm").is_some_and(|it| cib::value::parse_boolean(it) != Some(false)));
    Ok(members.filter_map(|it| it.attr("uname")).map(str::to_owned).collect())
}
