//! Everything that is wrong or will hurt, as one list. `systole doctor` prints [`all`] of it; `systole status` and the console print
//! the part about the present, grouped into [`problems`].

mod catalog;
mod check_interval;
mod check_scope;
mod client_links;
mod configuration;
mod directories;
pub mod fencing;
mod grouped_addresses;
mod guards;
mod hosts;
mod leftovers;
mod links;
mod roots;
mod services;
mod switches;
pub mod timing;
mod votes;
mod waivers;

pub use catalog::FINDINGS;
use change::Configuration;
use cib::Cib;
use cib::iso8601::Clock;
pub use configuration::{advice, maintenance_line};
pub use hosts::{LOGIND_DROP_IN, Local};
pub use roots::{Problem, problems};

use crate::health::Health;
use crate::why::{Cause, Manager, Remedy, Risk};

/// How bad a finding is. The numbers are exit codes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    Note = 0,
    Warning = 1,
    Critical = 2,
}

impl Severity {
    pub fn name(self) -> &'static str {
        match self {
            Severity::Critical => "critical",
            Severity::Warning => "warning",
            Severity::Note => "note",
        }
    }
}

/// The numbers of [`FINDINGS`] that several modules use.
const ACTIVE: u32 = 1;
const FAIL_COUNT: u32 = 2;
pub const NO_FENCING: u32 = 11;
const UNTESTED: u32 = 12;
const COMPLAINT: u32 = 13;

#[derive(Clone, Debug, PartialEq)]
pub struct Finding {
    /// Its kind in [`FINDINGS`]. Numbers never change.
    pub number: u32,
    pub severity: Severity,
    pub what: String,
    /// Why it matters.
    pub why: String,
    pub remedy: Remedy,
    pub risk: Risk,
    /// What to consider before the remedy.
    pub caution: Option<String>,
    /// If it comes from the health assessment.
    pub cause: Option<Cause>,
    /// The node that it is about.
    pub node: Option<String>,
    /// The resources that it affects.
    pub resources: Vec<String>,
}

impl Finding {
    fn new(
        number: u32,
        severity: Severity,
        what: impl Into<String>,
        why: impl Into<String>,
        remedy: Remedy,
    ) -> Finding {
        let (what, why) = (what.into(), why.into());
        Finding {
            number,
            severity,
            what,
            why,
            remedy,
            risk: Risk::Safe,
            caution: None,
            cause: None,
            node: None,
            resources: Vec::new(),
        }
    }

    /// Its remedy may interrupt a service.
    fn interrupting(self) -> Finding {
        Finding { risk: Risk::Interrupts, ..self }
    }

    /// What was found; for an active problem, with its resources.
    pub fn title(&self) -> String {
        match self.number == ACTIVE && !self.resources.is_empty() {
            true => format!("{} ({})", self.what, self.resources.join(", ")),
            false => self.what.clone(),
        }
    }

    /// Why it matters, with the caution.
    pub fn reason(&self) -> String {
        self.caution.iter().fold(self.why.clone(), |why, caution| format!("{why}. {caution}"))
    }
}

/// One state of a cluster.
#[derive(Clone, Copy)]
pub struct Cluster<'a> {
    pub configuration: &'a Configuration,
    /// The same, typed.
    pub cib: &'a Cib,
    pub health: &'a Health,
    pub now: Clock,
    /// Without one, only the configuration is checked.
    pub has_status: bool,
}

impl Cluster<'_> {
    fn manager(self) -> Manager {
        self.health.facts.manager
    }

    fn options(self) -> cib::options::ClusterOptions {
        self.cib.cluster_options(&cib::rule::RuleInput::at(self.now.now)).options
    }
}

/// The findings about services, nodes and fencing. Their remedies have not been tried.
fn present(cluster: Cluster<'_>) -> Vec<Finding> {
    let of_services = cluster.has_status.then(|| services::findings(cluster));
    let mut found = of_services
        .into_iter()
        .flatten()
        .chain(fencing::findings(cluster))
        .chain(standalone(cluster))
        .collect();
    leftovers::explain(&cluster.health.facts.leftovers, &mut found);
    found
}

/// The findings about the present that are neither in the health assessment nor about fencing. Each layout of the status has them.
pub fn standalone(cluster: Cluster<'_>) -> impl Iterator<Item = Finding> {
    fencing::unprobed(cluster.health)
}

/// The most severe first. `live` is `None` without Systole's daemon.
pub fn all(cluster: Cluster<'_>, live: Option<&api::Status>, local: &Local) -> Vec<Finding> {
    let mut found = present(cluster);
    // the findings about the configuration have these, with their own numbers and a tested fix
    found.retain(|it| !matches!(it.cause, Some(Cause::Misconfigured { .. })));
    services::try_remedies(cluster, &mut found);
    found.extend(fencing::interlock(cluster));
    found.extend(hosts::findings(live, local));
    found.extend(live.into_iter().flat_map(|it| timing::findings(cluster, it, local.zone)));
    found.extend(configuration::findings(cluster, local));
    found.extend(local.corosync.iter().flat_map(votes::findings));
    if cluster.manager() == Manager::Systole {
        found.extend(guards::offer(cluster.configuration));
        found.extend(client_links::offer(cluster.configuration));
        found.extend(check_interval::offers(cluster.configuration));
        found.extend(check_scope::findings(cluster.configuration));
    }
    found.extend(grouped_addresses::findings(cluster));
    for Finding { number, severity, .. } in &found {
        debug_assert!(
            FINDINGS.iter().any(|it| it.0 == *number && it.1.contains(severity)),
            "add {number} to catalog.rs"
        );
    }
    found.sort_by_key(|it| (std::cmp::Reverse(it.severity), it.number));
    found
}
