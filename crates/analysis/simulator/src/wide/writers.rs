//! Draws agents that write node attributes. The values converge, so the cluster can become idle.

use random::Random;

use super::cluster::{Cluster, Kind};

/// Agents that keep promotion scores and other attributes through all changes of state, as those of databases do.
pub(super) fn of_states(cluster: &Cluster, random: &mut Random) -> Vec<String> {
    let mut lines = Vec::new();
    for service in cluster.resources.iter().filter(|it| it.kind == Kind::Service) {
        let id = service.id;
        let (name, values): (String, &[(&str, &str)]) = match service.has_roles() {
            true => {
                (format!("master-{id}"), &[("start", "5"), ("promote", "10"), ("demote", "5"), ("stop", "")])
            }
            false => (format!("{id}-state"), &[("start", "up"), ("stop", "down")]),
        };
        if random.chance(if service.has_roles() { 50 } else { 20 }) {
            lines.extend(
                values.iter().map(|(action, value)| format!("agent {id} {action} writes {name}={value}")),
            );
        }
    }
    lines
}

/// Agents that write in one action: a score that is highest on one host, or an attribute that a rule reads. Each action ends
/// with the same value on its host.
pub(super) fn of_actions(cluster: &Cluster, random: &mut Random) -> Vec<String> {
    let mut lines = Vec::new();
    for service in cluster.resources.iter().filter(|it| it.kind == Kind::Service) {
        let id = service.id;
        if service.has_roles() && random.chance(30) {
            let action = random.word(&["first-monitor", "first-monitor", "post-start", "notify"]);
            lines.push(format!("agent {id} {action} writes master-{id}=7"));
            lines.push(format!(
                "agent {id} {action} writes master-{id}=20 on {}",
                random.choose(&cluster.hosts())
            ));
        }
        // a guest must not follow an attribute into itself
        let mut readers = cluster.tops();
        readers.retain(|top| !matches!(*top, "box" | "machine"));
        if !readers.is_empty() && random.chance(10) {
            let action = random.word(&["start", "start", "first-monitor", "promote", "notify"]);
            // nothing waits for a monitor with a start delay, so its first value would move the reader
            let values = if action == "first-monitor" { "1" } else { random.word(&["1", "0 then 1"]) };
            lines.push(format!("agent {id} {action} writes {id}-ready={values}"));
            lines.push(format!("location {id}-reader {} rule 30: {id}-ready eq 1", random.word(&readers)));
        }
    }
    lines
}
