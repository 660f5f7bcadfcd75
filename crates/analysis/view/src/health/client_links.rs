//! Addresses that clients cannot reach on a node, according to its attributes (`docs/configure/client-network.md`).

use std::cell::LazyCell;

use api::{HostIssue, Impact, IssueKind};
use change::client_link::NetworkRule;
use cib::client_link::{DOWN, GATEWAY_PREFIX, LINK_PREFIX};
use scheduler::model::{Model, Node};

use super::service::{Service, State};
use super::subjects::Subjects;
use crate::why::Cause;
use crate::why::run::Run;
use crate::why::search::here;

/// The addresses that follow an attribute which is not named after them, because they were renamed.
pub(super) struct Renamed(Vec<NetworkRule>);

impl Renamed {
    pub fn of(model: &Model<'_>) -> Renamed {
        let mut rules = change::client_link::rules(&model.cib.configuration);
        rules.retain(|it| !it.is_named_after_address());
        Renamed(rules)
    }

    fn attributes(&self, id: &str, prefix: &str) -> Vec<String> {
        let old = self.0.iter().filter(|it| it.address == id && it.attribute.starts_with(prefix));
        old.map(|it| it.attribute.clone()).chain([format!("{prefix}{id}")]).collect()
    }
}

/// What is wrong with the network of the address resource `id` on a node. `serves`: the address is there.
pub(super) fn issue(renamed: &Renamed, node: &Node, id: &str, serves: bool) -> Option<HostIssue> {
    let value = |prefix: &str| {
        renamed
            .attributes(id, prefix)
            .iter()
            .find_map(|it| node.attributes.get(&**it))
            .filter(|_| node.online)
    };
    let impact = if serves { Impact::Outage } else { Impact::Failed };
    let (kind, impact, text, fix) = match (value(LINK_PREFIX), value(GATEWAY_PREFIX)) {
        (Some(link), _) if &**link == DOWN => (
            IssueKind::Carrier,
            impact,
            format!("the link of {id} has no carrier"),
            "check the cable and the switch port",
        ),
        (_, Some(answers)) if &**answers == "0" => (
            IssueKind::Gateway,
            impact,
            format!("the gateway of {id} does not answer"),
            "check the gateway and the path to it",
        ),
        (Some(_), _) => {
            let text = format!("the link of {id} was lost, and has only just come back");
            (IssueKind::Carrier, Impact::Risk, text, "wait until it has been stable for up to a minute")
        }
        _ => return None,
    };
    Some(HostIssue::new(kind, id, impact, text, fix))
}

/// A service is down if its address has no carrier. Without its gateway it is degraded, since clients in its own network are served.
pub(super) fn note(run: &Run<'_>, services: &mut [Service]) {
    let is_reporting = |node: &&Node| {
        node.attributes.keys().any(|it| it.starts_with(LINK_PREFIX) || it.starts_with(GATEWAY_PREFIX))
    };
    let renamed = LazyCell::new(|| Renamed::of(&run.model));
    let mut found = Vec::new();
    for node in run.model.nodes.values().filter(is_reporting) {
        let hosted = services.iter().enumerate().filter(|(_, it)| it.hosts == [&*node.name]);
        let issues =
            hosted.filter_map(|(index, it)| Some((index, node, issue(&renamed, node, &it.id, true)?)));
        found.extend(issues.filter(|it| it.2.impact == Impact::Outage));
    }
    if found.is_empty() {
        return;
    }
    let subjects = Subjects::of(&run.model);
    for (address, node, issue) in found {
        let group = (0..services.len()).filter(|it| services[*it].top == services[address].top);
        for index in subjects.with_dependents(group) {
            let is_here = |it: &&mut Service| it.hosts == [&*node.name];
            let Some(service) = services.get_mut(index).filter(is_here) else { continue };
            service.state =
                if issue.is(IssueKind::Gateway) && service.is_up() { State::Degraded } else { State::Down };
            service.obstacles.push(here(Cause::Host { node: node.name.to_string(), issue: issue.clone() }));
        }
    }
}
