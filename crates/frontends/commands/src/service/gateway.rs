//! The part of `systole service add` that watches a gateway.

use change::services::{Kind, Part, Services};
use change::{Change, Configuration};
use cib::client_link::GATEWAY_PREFIX;

use super::refusal;
use crate::Problem;
use crate::watch::Watch;

/// A ping clone that is yet to be added, and its rule.
#[derive(Debug)]
pub(super) struct Gateway {
    host: String,
    address: String,
    pub clone: Vec<Change>,
    pub rule: Change,
}

impl Gateway {
    /// `None` if the address resource watches this gateway already.
    pub fn plan(
        configuration: &Configuration,
        address: &str,
        host: &str,
    ) -> Result<Option<Gateway>, Problem> {
        if !change::client_link::can_follow(configuration) {
            return Err(refusal("with symmetric-cluster=false, add a ping resource and a rule of your own"));
        }
        let (mut clone, rule) = wizards::gateway_parts(address, host);
        let services = Services::of(configuration);
        let attribute = format!("{GATEWAY_PREFIX}{address}");
        let sets_attribute = |part: &&Part| {
            let name = configuration.resource(&part.id).and_then(|it| configuration.parameter(it, "name"));
            name.is_some_and(|it| it == attribute)
        };
        // a run that was interrupted before it added the address has left a ping that belongs to no service
        let unattached = || services.iter().flat_map(|it| &it.parts).find(sets_attribute);
        let attached = services.find(address).and_then(|it| it.parts_of(Kind::Gateway).next());
        if let Some(ping) = attached.or_else(unattached) {
            let id = &ping.id;
            let known = ping.value.as_deref().unwrap_or_default();
            if known != host {
                return Err(refusal(format!(
                    "{id} watches {known} already: 'systole resource update {id} host_list={host}' changes that"
                )));
            }
            if has_rule(configuration, &ping.id) {
                return Ok(None);
            }
            // left by a run that was interrupted
            clone.clear();
        }
        Ok(Some(Gateway { host: host.to_owned(), address: address.to_owned(), clone, rule }))
    }

    pub fn text(&self) -> String {
        format!("the nodes begin to ping the gateway {}", self.host)
    }

    /// Starts the clone before the rule is added, so that the order of the first answers moves nothing.
    pub fn start(&self, watch: &mut Watch<'_>, client_name: &str, force: bool) -> Result<(), Problem> {
        watch.session.edit(client_name, |configuration: &mut Configuration| {
            self.clone.iter().try_for_each(|it| change::apply(configuration, it, false).map(drop))?;
            Ok::<_, Problem>(())
        })?;
        watch.idle()?;
        // the dampening keeps the values out of the CIB for a while
        let query = api::AttributeQuery {
            name: Some(format!("{GATEWAY_PREFIX}{}", self.address)),
            ..Default::default()
        };
        if force || watch.session.client()?.attributes(&query)?.iter().any(|it| it.value == "1") {
            return Ok(());
        }
        Err(refusal(format!(
            "no node gets an answer from the gateway {}: check the address, and that ping is installed. --force adds it anyway",
            self.host
        )))
    }

    pub fn removal(&self) -> Change {
        Change::DeleteResources { resources: vec![wizards::gateway_id(&self.address)] }
    }
}

/// Whether a rule tests the attribute that this ping resource sets.
fn has_rule(configuration: &Configuration, ping: &str) -> bool {
    let attribute = configuration.resource(ping).and_then(|it| configuration.parameter(it, "name"));
    let mut all = configuration.document.root_element().descendants();
    attribute.is_some_and(|name| all.any(|it| it.attr("attribute") == Some(&name)))
}
