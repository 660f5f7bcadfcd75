//! Agents that set node attributes while they run.

use std::collections::{BTreeMap, BTreeSet};

use cluster::{AgentRun, AttributeUpdate, Client, Input, Op, Request, RequestId};

use super::World;

#[derive(Clone, Debug, Default)]
pub struct Writes {
    /// By `resource:action` or `resource:action:node`, then by attribute: the values that it gets in turn. An empty value
    /// deletes it. An action can also be `first-monitor`, or a notification such as `post-start`.
    pub rules: BTreeMap<String, BTreeMap<String, Vec<String>>>,
    /// Hosts and resources with a recurring monitor since their last start, stop or change of role.
    monitored: BTreeSet<(String, String)>,
}

impl Writes {
    /// The values that this call writes, by attribute. The more specific rule wins.
    fn of(&mut self, host: &str, run: &AgentRun) -> BTreeMap<String, Vec<String>> {
        let meta = |name: &str| run.parameters.get(name).map_or("", String::as_str);
        let place = (host.to_owned(), run.resource.clone());
        let special = match run.action {
            Op::Notify => {
                Some(format!("{}-{}", meta("CRM_meta_notify_type"), meta("CRM_meta_notify_operation")))
            }
            Op::Monitor => {
                (run.interval > 0 && self.monitored.insert(place)).then(|| "first-monitor".to_owned())
            }
            _ => {
                self.monitored.remove(&place);
                None
            }
        };
        let resource = cib::base_name(&run.resource);
        let actions = [run.action.to_string()].into_iter().chain(special);
        let keys = actions
            .flat_map(|action| [format!("{resource}:{action}"), format!("{resource}:{action}:{host}")]);
        keys.filter_map(|key| self.rules.get(&key).cloned()).flatten().collect()
    }
}

impl World {
    /// Spreads the values of each attribute evenly over the milliseconds that the agent takes.
    pub(super) fn write_attributes(&mut self, host: &str, run: &AgentRun, duration: u64) {
        if self.agents.writes.rules.is_empty() {
            return;
        }
        // the tools of a remote host reach the cluster through its connection
        let daemon = self.id(self.connected_to(host).first().map_or(host, String::as_str));
        for (name, values) in self.agents.writes.of(host, run) {
            for (number, value) in (1..).zip(&values) {
                let request = Request::UpdateAttribute(match value.as_str() {
                    "" => AttributeUpdate::delete(host, &name),
                    value => AttributeUpdate::set(host, &name, value),
                });
                self.next_request += 1;
                let input =
                    Input::Request { id: RequestId(self.next_request), client: Client::default(), request };
                self.after(daemon, duration * number / (values.len() as u64 + 1), input);
            }
        }
    }
}
