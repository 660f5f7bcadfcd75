//! The state of `systole roll`. It is kept in the CIB, where every node can show and resume it (`docs/internals/roll.md`).

use std::collections::{BTreeMap, BTreeSet};

use change::Configuration;
use host::roll::Order;
use serde::{Deserialize, Serialize};

use crate::{Problem, exit};

/// The id of its property set, and the name of the first property. Each node has another one, with a number appended.
const SET: &str = "systole-roll";

pub const FORMAT: u32 = 1;

const NEXT: &str = "'systole roll --resume' continues it, and 'systole roll --abort' ends it";

/// This is also the JSON report.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Roll {
    pub format: u32,
    pub id: String,
    pub state: State,
    /// Why it has stopped.
    pub error: Option<String>,
    /// The node whose process leads it, and the token of that process.
    pub leader: String,
    pub token: String,
    pub script: Option<String>,
    pub reboot: bool,
    pub allow_differences: bool,
    /// For each wait, in seconds.
    pub timeout: u32,
    /// How often the script has failed.
    pub failed_runs: u32,
    /// Epoch seconds.
    pub began: i64,
    pub ended: Option<i64>,
    pub nodes: Vec<Visit>,
    /// Where each service was provided at the end.
    pub services: BTreeMap<String, Vec<String>>,
    /// The second copies, fencings and failures since it began.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub findings: Vec<String>,
    /// The keys of those, and of the earlier ones. `None` after a leader of 0.4.0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub seen: Option<BTreeSet<String>>,
    /// The programs that keep the current node from rebooting.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub inhibited: Option<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum State {
    #[default]
    Running,
    Stopped,
    Aborted,
    Done,
}

/// The work on one node.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Visit {
    pub node: String,
    pub step: Step,
    /// Epoch milliseconds.
    pub began_ms: Option<u64>,
    pub ended_ms: Option<u64>,
    /// What it provided when its turn came.
    pub services: Vec<String>,
    pub interruptions: Vec<Interruption>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Step {
    #[default]
    Pending,
    Drain,
    Stop,
    Update,
    Reboot,
    Start,
    Undrain,
    Done,
}

/// A time in which no node provided a service: from the beginning of its stop or demotion to the end of its start or promotion.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Interruption {
    pub service: String,
    pub from: String,
    /// Both are `None` while it lasts.
    pub to: Option<String>,
    pub duration_ms: Option<u64>,
    pub began_ms: u64,
    /// Without those two operations, during which it may have served.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at_least_ms: Option<u64>,
}

fn set(configuration: &Configuration) -> Option<xml::NodeId> {
    let sets = configuration.children(configuration.section("crm_config")?);
    sets.into_iter().find(|it| configuration.id(*it) == SET)
}

impl Roll {
    /// The roll that is running, or has stopped.
    ///
    /// # Errors
    /// Its properties are damaged, or of a later release.
    pub fn of(configuration: &Configuration) -> Result<Option<Roll>, Problem> {
        let Some(set) = set(configuration) else { return Ok(None) };
        let pairs = BTreeMap::from_iter(configuration.pairs(set));
        let read = || {
            let mut roll: Roll = serde_json::from_str(pairs.get(SET)?).ok()?;
            let visits = (1..).map_while(|number| pairs.get(&format!("{SET}-{number}")));
            roll.nodes = visits.map(|it| serde_json::from_str(it).ok()).collect::<Option<_>>()?;
            (roll.format == FORMAT).then_some(roll)
        };
        let text = format!(
            "the property set {SET} is damaged, or of a later release: 'systole roll --abort' removes it"
        );
        read().map(Some).ok_or_else(|| Problem::new(exit::DATA, text))
    }

    pub fn write(&self, configuration: &mut Configuration) {
        let set = set(configuration).unwrap_or_else(|| {
            let section = configuration.section_or_new("crm_config");
            configuration.append(section, "cluster_property_set", &[("id", SET)])
        });
        // an error may quote a masked URL, which the CIB would take for a request to keep a stored value
        let text = |json: serde_json::Value| {
            json.to_string().replace(api::MASKED, &api::MASKED.replacen('*', r"\u002a", 1))
        };
        let head = (SET.to_owned(), text(serde_json::json!(Roll { nodes: Vec::new(), ..self.clone() })));
        let visits = self
            .nodes
            .iter()
            .zip(1..)
            .map(|(it, number)| (format!("{SET}-{number}"), text(serde_json::json!(it))));
        configuration.set_pairs(set, &Vec::from_iter([head].into_iter().chain(visits)));
    }

    pub fn remove(configuration: &mut Configuration) {
        set(configuration).into_iter().for_each(|it| configuration.document.remove(it));
    }

    /// The position of the first node that is not done.
    pub fn current(&self) -> Option<usize> {
        self.nodes.iter().position(|it| it.step != Step::Done)
    }

    /// What the hosts are asked to do.
    pub fn order(&self) -> Order {
        Order { token: self.token.clone(), script: self.script.clone(), reboot: self.reboot }
    }

    /// The steps for each node, in their order.
    pub fn steps(&self) -> Vec<Step> {
        let changes_hosts = self.order().changes_hosts();
        let all = [
            (Step::Drain, true),
            (Step::Stop, changes_hosts),
            (Step::Update, self.script.is_some()),
            (Step::Reboot, self.reboot),
            (Step::Start, changes_hosts),
            (Step::Undrain, true),
            (Step::Done, true),
        ];
        all.into_iter().filter_map(|(step, is_needed)| is_needed.then_some(step)).collect()
    }

    /// Such as `node2 (1 of 3): rebooting`.
    pub fn line(&self, index: usize, step: Step) -> String {
        let what = match step {
            Step::Pending => "about to begin".to_owned(),
            Step::Drain => "checking the other nodes, and moving its services".to_owned(),
            Step::Stop => "stopping the cluster there".to_owned(),
            Step::Update => format!("running the script {}", self.script.as_deref().unwrap_or_default()),
            Step::Reboot => "rebooting".to_owned(),
            Step::Start => "starting the cluster there".to_owned(),
            Step::Undrain => "putting it back, and waiting for redundancy".to_owned(),
            Step::Done => "done".to_owned(),
        };
        crate::plain(&format!("{} ({} of {}): {what}", self.nodes[index].node, index + 1, self.nodes.len()))
            .into_owned()
    }

    fn place(&self) -> String {
        self.current().map_or_else(|| "finishing".to_owned(), |at| self.line(at, self.nodes[at].step))
    }

    /// The line for the status while no step can be recorded, and the roll can be neither resumed nor aborted.
    pub fn without_quorum<'n>(&self, offline: impl Iterator<Item = &'n str>) -> String {
        format!(
            "A roll is waiting for quorum; its last recorded step is {}. {}",
            self.place(),
            quorum_advice(offline)
        )
    }

    /// A note if the current node is online during a step that needs it stopped.
    pub fn rejoined(&self, is_online: impl Fn(&str) -> bool) -> Option<String> {
        let visit = &self.nodes[self.current()?];
        (self.error.is_none() && matches!(visit.step, Step::Update | Step::Reboot) && is_online(&visit.node))
            .then(|| {
                let node = crate::plain(&visit.node);
                format!(
                    "{node} has rejoined; it is stopped again only if the other nodes have quorum without it"
                )
            })
    }

    /// A stopped roll is a finding, and the absence of a running one's node is planned.
    pub fn add_to(&self, facts: &mut view::why::Facts, live: Option<&api::Status>) {
        let visit = self.current().map(|at| &self.nodes[at]);
        if self.state == State::Stopped {
            let place = visit.map_or("its end", |it| &it.node);
            let reason = self.error.as_deref().and_then(|it| it.lines().next()).unwrap_or_default();
            let reason = reason.split(". ").next().unwrap_or_default().trim_end_matches(':');
            let text = crate::plain(&format!("a roll has stopped at {place}: {reason}")).into_owned();
            let advice = format!("read 'systole roll --watch'; after the repair, {NEXT}");
            facts.stopped_roll = Some(view::why::Cause::Waiting { text, advice });
        } else if let Some((visit, live)) = visit.zip(live) {
            let is_led = live.quorate && live.members.iter().any(|it| it.name == self.leader && it.online);
            let was_fenced = live
                .fencing
                .iter()
                .any(|it| it.target == visit.node && Some(it.at_ms.unsigned_abs()) > visit.began_ms);
            let is_out = visit.step >= Step::Stop && self.steps().contains(&Step::Stop);
            facts.rolling = (is_led && is_out && !was_fenced).then(|| visit.node.clone());
        }
    }

    /// One line for the status.
    pub fn summary(&self, is_online: impl Fn(&str) -> bool) -> String {
        let place = self.place();
        let inhibited = self.inhibited.as_ref().map(|it| format!("; {it}")).unwrap_or_default();
        let line = match &self.error {
            Some(error) => {
                format!("A roll has stopped at {place}. {}. {NEXT}", error.lines().next().unwrap_or_default())
            }
            None if is_online(&self.leader) => format!("A roll is in progress: {place}{inhibited}"),
            None => format!("A roll is waiting for its leader {}, at {place}. {NEXT}", self.leader),
        };
        crate::plain(&line).into_owned()
    }
}

/// How the cluster gets its quorum back during a roll, without a full stop.
pub fn quorum_advice<'n>(offline: impl Iterator<Item = &'n str>) -> String {
    let names = Vec::from_iter(offline).join(" ");
    let hosts = if names.is_empty() { "--all".into() } else { crate::plain(&names) };
    format!(
        "A host that the roll has stopped rejoins by itself after its script or reboot, unless an administrator has \
         stopped it or it has release 0.4.0. Power on the hosts that are down; 'pcs cluster start {hosts}' starts the \
         cluster without waiting"
    )
}

/// Whether a change only records how far a roll is.
pub fn is_progress(change: &api::Change) -> bool {
    let is_own = |it: &api::Difference| {
        it.kind == "crm_config" && it.setting.as_ref().is_some_and(|it| it.starts_with(SET))
    };
    !change.differences.is_empty() && change.differences.iter().all(is_own)
}

/// The line about a roll, if there is one, and whether it needs an administrator.
pub fn summary(configuration: &Configuration, status: &view::status::Status) -> Option<(String, bool)> {
    let is_online = |node: &str| status.nodes.iter().any(|it| it.name == node && it.online);
    match Roll::of(configuration) {
        Ok(Some(roll)) if !status.quorate => {
            let remote = configuration.remote_node_names();
            let offline = status.nodes.iter().filter(|it| !it.online && !remote.contains(&it.name));
            Some((roll.without_quorum(offline.map(|it| &*it.name)), true))
        }
        Ok(roll) => roll.map(|it| {
            let back = it.rejoined(is_online).map(|note| format!(". {note}")).unwrap_or_default();
            (it.summary(is_online) + &back, it.error.is_some() || !is_online(&it.leader))
        }),
        Err(problem) => Some((problem.message, true)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_roll_is_read_back_and_leaves_nothing() {
        let text = "<cib><configuration><crm_config/></configuration></cib>";
        let mut configuration = Configuration::new(xml::Document::parse(text).unwrap());
        let before = configuration.document.to_string();
        let visit = |number| Visit { node: format!("n{number}"), ..Visit::default() };
        let mut roll =
            Roll { format: FORMAT, reboot: true, nodes: (1..12).map(visit).collect(), ..Roll::default() };
        roll.write(&mut configuration);
        (roll.nodes[0].step, roll.nodes[1].step) = (Step::Done, Step::Reboot);
        roll.write(&mut configuration);
        assert_eq!(Roll::of(&configuration), Ok(Some(roll.clone())));
        assert_eq!(roll.summary(|_| true), "A roll is in progress: n2 (2 of 11): rebooting");
        let waiting = roll.without_quorum(["n2", "n3"].into_iter());
        assert!(waiting.contains("'pcs cluster start n2 n3'") && !waiting.contains("--resume"), "{waiting}");
        Roll { format: FORMAT + 1, ..roll }.write(&mut configuration);
        assert!(Roll::of(&configuration).is_err());
        Roll::remove(&mut configuration);
        assert_eq!(configuration.document.to_string(), before);
    }
}
