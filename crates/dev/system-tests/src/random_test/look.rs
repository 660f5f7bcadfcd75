//! Waits for an idle cluster, and takes down what its nodes say.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io;
use std::thread;
use std::time::Duration;

use grader::{Kind, Usage};
use serde_json::Value;
use xml::Document;

use super::driver::Driver;
use super::now;
use super::record::{Look, Played};

/// The cluster is idle when its nodes say so twice, this far apart, and no copy has begun or ended in between.
const QUIET: u64 = 1200;

/// The attributes of `<cib>` that each node sets for itself.
const LOCAL: [&str; 5] =
    ["cib-last-written", "update-origin", "update-client", "update-user", "execution-date"];

impl Driver<'_> {
    /// The answers of these nodes to a command.
    pub fn ask_all(&self, nodes: &[String], line: &str) -> BTreeMap<String, String> {
        thread::scope(|scope| {
            let asked = Vec::from_iter(nodes.iter().map(|node| (node, scope.spawn(|| self.ask(node, line)))));
            asked
                .into_iter()
                .map(|(node, answer)| (node.clone(), answer.join().unwrap_or_default()))
                .collect()
        })
    }

    /// Each node that is up, with what `state_of_node` prints.
    pub fn states(&self) -> BTreeMap<String, String> {
        self.ask_all(
            &Vec::from_iter(self.nodes.iter().filter(|it| self.is_awake(it)).cloned()),
            "state_of_node",
        )
    }

    /// The nodes on which the cluster runs, if they are idle and see exactly each other.
    pub fn idle_nodes(&mut self) -> Option<Vec<String>> {
        let mut states = self.states();
        states.retain(|_, state| state.trim() != "stopped");
        let running = Vec::from_iter(states.keys().cloned());
        let dc = states.values().next().map_or(Some(&*self.dc), |it| it.split(' ').nth(1))?.to_owned();
        let expected = format!("idle {dc} {}", running.join(" "));
        states.values().all(|it| it.trim() == expected).then(|| {
            self.dc = dc;
            running
        })
    }

    /// A service has failed, no copy has started since, and its monitor may not have run yet.
    fn awaits_monitor(&self) -> bool {
        let truth = self.observer.truth();
        let mut failures =
            truth.faults_at(now()).filter(|it| matches!(it.kind, Kind::FailedService | Kind::HungService));
        failures.any(|fault| {
            let service = fault.service.as_deref().and_then(|id| truth.service(id));
            service.is_some_and(|it| {
                let timeout = if fault.kind == Kind::HungService { it.hang_timeout } else { 0 };
                it.copies.iter().all(|copy| copy.span.from < fault.span.from)
                    && now() < fault.span.from + it.noticed_within.unwrap_or(0) + timeout + 4000
            })
        })
    }

    fn last_change(&self) -> u64 {
        let truth = self.observer.truth();
        let spans = truth.services.iter().flat_map(|it| &it.copies).map(|it| it.span);
        spans.map(|it| if it.is_open() { it.from } else { it.until }).max().unwrap_or(0)
    }

    /// The nodes on which the cluster runs; `None` if it does not become idle in this time.
    pub fn await_idle(&mut self, most: Duration) -> io::Result<Option<Vec<String>>> {
        let (mut last, mut next_poll): (Option<(u64, Vec<String>)>, u64) = (None, 0);
        let is_idle = self.wait(most, |driver| {
            if now() < next_poll {
                return false;
            }
            let time = now();
            let is_busy =
                driver.is_busy() || driver.awaits_monitor() || driver.last_change() + QUIET / 2 > time;
            let running = if is_busy { None } else { driver.idle_nodes() };
            next_poll = if is_busy { 0 } else { time + QUIET };
            let before = std::mem::replace(&mut last, running.clone().map(|it| (time, it)));
            before.is_some_and(|(since, nodes)| Some(nodes) == running && driver.last_change() < since)
        })?;
        if !is_idle {
            self.say(&format!("not idle after {most:?}: {:?}", self.states()));
        }
        Ok(last.filter(|_| is_idle).map(|it| it.1))
    }

    /// `None` if the cluster did not stay as it was meanwhile.
    pub fn look(&self, running: &[String], follows_single_fault: bool) -> Option<Look> {
        let time = now();
        let mut metrics = self.ask_all(
            running,
            "timeout 60 systole metrics | grep -E '^systole_(service_up|service_monitored|problems)'",
        );
        let statuses = self.ask_all(running, "timeout 60 systole status --json").into_iter();
        let said = statuses.map(|(node, status)| {
            let said = (json(&status), metrics.remove(&node).unwrap_or_default());
            (node, said)
        });
        let look = Look { time, follows_single_fault, said: said.collect() };
        (self.last_change() < time).then_some(look)
    }

    pub fn ask_incidents(&self, step: &mut Played) {
        let since = step.period.from / 1000;
        let line =
            format!("timeout 120 systole incidents --all --json --since \"$(date -d @{since} '+%F %T')\"");
        step.incidents =
            self.ask_all(&self.nodes, &line).into_iter().map(|(node, it)| (node, json(&it))).collect();
    }

    /// What is asked only of the repaired cluster.
    pub fn examine(&self, step: &mut Played) {
        // a change may be on its way
        for _ in 0..3 {
            step.cibs = self
                .ask_all(&self.nodes, "cibadmin -Q")
                .into_iter()
                .map(|(node, it)| (node, digest(&it)))
                .collect();
            if step.cibs.values().min() == step.cibs.values().max() {
                break;
            }
        }
        step.usage = self
            .ask_all(&self.nodes, "usage")
            .into_iter()
            .filter_map(|(node, it)| usage(node, &it))
            .collect();
    }
}

/// `null` for anything else.
pub fn json(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or_default()
}

fn usage(node: String, line: &str) -> Option<Usage> {
    let [process, memory, descriptors, files] = Vec::from_iter(line.split_whitespace())[..] else {
        return None;
    };
    let (memory_kib, descriptors, files) =
        (memory.parse().ok()?, descriptors.parse().ok()?, files.parse().ok()?);
    Some(Usage { node, process: process.to_owned(), memory_kib, descriptors, files })
}

/// It does not depend on the order of attributes, nor on that of siblings.
fn digest(cib: &str) -> String {
    fn of(element: xml::Element<'_>) -> u64 {
        let mut attributes = Vec::from_iter(element.attributes().filter(|it| !LOCAL.contains(&it.0)));
        let mut children = Vec::from_iter(element.children().map(of));
        attributes.sort_unstable();
        children.sort_unstable();
        let mut hasher = DefaultHasher::new();
        (element.name(), attributes, children).hash(&mut hasher);
        hasher.finish()
    }
    Document::parse(cib).map_or_else(|error| error.to_string(), |it| format!("{:x}", of(it.root_element())))
}

#[cfg(test)]
mod tests {
    use super::digest;

    #[test]
    fn a_digest_sees_values_and_places_but_no_order() {
        let first = digest("<cib update-user='a'><a x='1' y='2'/><b><c/></b></cib>");
        assert_eq!(first, digest("<cib><b><c/></b><a y='2' x='1'/></cib>"));
        assert_ne!(first, digest("<cib><a x='1' y='3'/><b><c/></b></cib>"));
        assert_ne!(first, digest("<cib><a x='1' y='2'><c/></a><b/></cib>"));
    }
}
