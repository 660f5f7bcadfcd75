//! The verdict of `bench scale`, from the calls of the agents and of the power switch.

use std::collections::{BTreeMap, BTreeSet};

/// Resources are sticky and never fail, so every stop is needless. Each power loss justifies one fencing.
#[derive(Default)]
pub struct Ledger {
    /// The node of each resource. A lost node keeps its resources until it is fenced.
    places: BTreeMap<String, String>,
    /// Node and resource.
    probed: BTreeSet<(String, String)>,
    unfenced: Option<String>,
}

impl Ledger {
    /// Takes a line of the agent: node, action and resource.
    pub fn call(&mut self, line: &str) -> Result<(), String> {
        match line.split_whitespace().collect::<Vec<_>>()[..] {
            [node, "monitor", resource] => drop(self.probed.insert((node.into(), resource.into()))),
            [node, "start", resource] => {
                if let Some(first) = self.places.insert(resource.into(), node.into()).filter(|it| it != node)
                {
                    return Err(format!("second copy of {resource} on {node}, beside the one on {first}"));
                }
            }
            [node, "stop", resource] => return Err(format!("needless stop of {resource} on {node}")),
            _ => return Err(format!("invalid line from an agent: {line:?}")),
        }
        Ok(())
    }

    pub fn power_loss(&mut self, node: &str) {
        self.probed.retain(|(it, _)| it != node);
        self.unfenced = Some(node.to_owned());
    }

    pub fn fencing(&mut self, node: &str) -> Result<(), String> {
        self.unfenced.take_if(|it| it == node).ok_or_else(|| format!("needless fencing of {node}"))?;
        self.places.retain(|_, it| it != node);
        Ok(())
    }

    /// What must still happen before so many resources run and are probed on so many nodes.
    pub fn missing(&self, nodes: usize, resources: usize) -> Option<String> {
        let probes = (nodes * resources).saturating_sub(self.probed.len());
        let starts = resources.saturating_sub(self.places.len());
        match &self.unfenced {
            Some(node) => Some(format!("the fencing of {node}")),
            None => (probes + starts > 0).then(|| format!("{probes} probes and {starts} starts")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Plays these events after `r` has started on `a`.
    fn after(events: &[&str]) -> Result<Ledger, String> {
        let mut ledger = Ledger::default();
        for event in ["a monitor r", "b monitor r", "a start r", "a monitor r"].iter().chain(events) {
            match event.split_once(' ') {
                Some(("lose", node)) => ledger.power_loss(node),
                Some(("fence", node)) => ledger.fencing(node)?,
                _ => ledger.call(event)?,
            }
        }
        Ok(ledger)
    }

    #[test]
    fn a_failover_and_a_rejoin_need_each_of_their_steps() {
        let events = ["lose a", "fence a", "b start r", "a monitor r"];
        let missing = |done: usize, nodes| after(&events[..done]).unwrap().missing(nodes, 1);
        assert_eq!(missing(1, 1).unwrap(), "the fencing of a");
        assert_eq!(missing(2, 1).unwrap(), "0 probes and 1 starts");
        assert_eq!(missing(3, 2).unwrap(), "1 probes and 0 starts");
        assert_eq!([missing(0, 2), missing(3, 1), missing(4, 2)], [None, None, None]);
    }

    #[test]
    fn a_stop_a_needless_fencing_and_a_second_copy_fail() {
        let verdict = |events: &[&str]| after(events).err().unwrap_or_default();
        assert_eq!(verdict(&["a stop r"]), "needless stop of r on a");
        for events in [&["fence b"][..], &["lose a", "fence b"], &["lose b", "fence b", "fence b"]] {
            assert_eq!(verdict(events), "needless fencing of b");
        }
        for events in [&["b start r"][..], &["lose a", "b start r"], &["lose c", "fence c", "b start r"]] {
            assert_eq!(verdict(events), "second copy of r on b, beside the one on a");
        }
    }
}
