//! The loss of the link on which clients reach a host, while the cluster's own link keeps working.

use std::collections::BTreeSet;

use change::client_link::{Follows, NetworkRule, rules};
use cib::client_link::{DOWN, LINK_PREFIX, LOSS_DELAY, is_address_agent, is_connectivity_agent};
use cib::value::parse_interval;
use cluster::AttributeUpdate;
use scheduler::model::Model;
use scheduler::state::parameters;
use xml::Document;

use super::attributes::in_rules;
use super::service::{Catalog, Places};
use super::watch::Watch;
use super::{Failure, Outcome, Rehearsal, Verdict};

/// The `dampen` of the ping agent, in milliseconds.
const USUAL_DAMPENING: u64 = 5_000;

/// Hosts, each with an address that clients cannot reach there.
pub(super) type Unplugged = BTreeSet<(String, String)>;

#[derive(Debug, Default)]
pub(super) struct ClientLinks {
    /// The floating addresses that run.
    pub addresses: BTreeSet<String>,
    /// The rules of those addresses.
    rules: Vec<NetworkRule>,
    /// The attributes of `ping` and `ethmonitor` resources that rules test, each after the milliseconds until it shows a loss.
    pub measured: BTreeSet<(u64, String)>,
}

impl ClientLinks {
    pub fn of(model: &mut Model<'_>, document: &Document, catalog: &Catalog) -> ClientLinks {
        let (tested, mut links) = (in_rules(document), ClientLinks::default());
        for id in model.resources.ids() {
            let it = &model.resources[id];
            let (name, kind) = (it.configured_id.to_string(), it.agent().map(|it| it.kind.to_string()));
            let Some((part, kind)) = catalog.parts.get(&name).filter(|it| it.runs()).zip(kind) else {
                continue;
            };
            if is_address_agent(&kind) && !part.is_cloned {
                links.addresses.insert(name);
            } else if is_connectivity_agent(&kind) {
                let values = parameters(model, id, None);
                let value = |name: &str| values.get(name).map(|it| it.to_string());
                let usual =
                    value("interface").map_or_else(|| "pingd".to_owned(), |it| format!("ethmonitor-{it}"));
                let dampening = value("dampen").and_then(|it| parse_interval(&it)).unwrap_or(USUAL_DAMPENING);
                let attribute = Some(value("name").unwrap_or(usual)).filter(|it| tested.contains(it));
                links.measured.extend(attribute.map(|it| (part.interval() + dampening, it)));
            }
        }
        links.rules = rules(&model.cib.configuration);
        links.rules.retain(|it| links.addresses.contains(&it.address));
        links
    }

    /// Whether an address follows its link, or the gateway of `service add`. Otherwise the loss of that link is not tested, and the
    /// verdict stays that of earlier releases: another ping resource may watch any network.
    pub fn is_followed(&self) -> bool {
        self.addresses.iter().any(|id| self.follows(id))
    }

    fn follows(&self, address: &str) -> bool {
        let is_set = |rule: &NetworkRule| {
            rule.follows == Follows::Link || self.measured.iter().any(|(_, name)| *name == rule.attribute)
        };
        self.rules.iter().any(|it| it.address == address && is_set(it))
    }
}

/// The links that are down before any failure.
pub(super) fn unplugged(model: &Model<'_>) -> Unplugged {
    let rules = rules(&model.cib.configuration);
    let address = |attribute: &str| {
        let rule = rules.iter().find(|it| it.attribute == attribute);
        let named = attribute.strip_prefix(LINK_PREFIX)?;
        Some(rule.map_or(named, |it| &it.address).to_owned())
    };
    let of_nodes = model.nodes.values().filter(|it| it.online).flat_map(|node| {
        let down = node.attributes.iter().filter(|(_, value)| &***value == DOWN);
        down.filter_map(|(name, _)| Some((node.name.to_string(), address(name)?)))
    });
    of_nodes.collect()
}

impl Rehearsal {
    pub(super) fn lose_carrier(&mut self, host: &str) -> Outcome {
        let (base, mut watch) = (self.base.clone(), Watch::begin(self));
        self.strike(&Failure::Carrier(host.to_owned()));
        watch.look(self);
        let links = base.links.rules.iter().filter(|it| it.follows == Follows::Link);
        let watched = links.map(|it| (LOSS_DELAY, it.attribute.clone(), DOWN));
        let measured = base.links.measured.iter().map(|(after, name)| (*after, name.clone(), "0"));
        for (after, name, value) in BTreeSet::from_iter(watched.chain(measured)) {
            let left = (watch.begun + after).saturating_sub(self.world.time);
            self.run(&mut watch, left);
            self.set_attributes(vec![AttributeUpdate::set(host, &name, value)]);
        }
        self.settle(&mut watch, base.patience);
        let mut outcome = self.judge(&watch);
        let mut stranded = base.links.addresses.iter().filter(|id| !watch.places.contains_key(*id));
        if outcome.verdict == Verdict::Fails
            && outcome.runs_twice.is_none()
            && stranded.all(|id| !base.links.follows(id))
        {
            outcome.make_unknown(
                "this cannot happen if Corosync uses only the same link; otherwise add the rule of docs/configure/client-network.md"
                    .to_owned(),
            );
        }
        outcome
    }

    /// Takes out the addresses that clients cannot reach.
    pub(super) fn hide_unplugged(&self, places: &mut Places) {
        for (host, address) in &self.unplugged {
            if places.get(address).is_some_and(|it| it.active.contains(host)) {
                places.remove(address);
            }
        }
    }

    /// Why an address is down, if it runs on a host without a carrier.
    pub(super) fn stranded(&self, id: &str) -> Option<String> {
        let place = self.base.catalog.places(&self.world, |it| it == id).remove(id)?;
        let (host, _) = self.unplugged.iter().find(|(host, it)| it == id && place.active.contains(host))?;
        Some(match self.base.links.follows(id) {
            true => format!(
                "{id} stays on {host}: no node with a carrier can take it, or a constraint holds it there"
            ),
            false => format!("{id} does not follow its link, and stays on {host}"),
        })
    }
}
