//! What clients may read and change, and their changes of the CIB.

use cib::mask::sounds_secret;
use xml::Document;

use super::{Store, Written};
use crate::changes::Made;
use crate::join::FEATURE_SET;
use crate::members::{Member, Membership};
use crate::replica::Changed;
use crate::{AttributeUpdate, AttributeValue, CibChange, Client, Feature, Refusal, Reply, Request};

impl Store {
    /// Applies the change of a client of the member `origin`.
    pub fn change(
        &mut self,
        change: &CibChange,
        client: &Client,
        origin: &str,
        at: i64,
        membership: &Membership,
    ) -> Result<(Changed, Written), Refusal> {
        let (before, members) = (self.replica.version(), membership.members());
        // the DC has the oldest (rule 4.21.3)
        let feature_set =
            members.dc().and_then(|dc| members.get(dc)).map_or(FEATURE_SET, Member::feature_set);
        let has_limits = membership.has(Feature::LimitsOnDelivery);
        let changed = self.replica.change(change, client, origin, at, feature_set, has_limits)?;
        if changed.root {
            self.cib_file.outdate();
        }
        Ok((changed, self.after_change(before, membership)))
    }

    pub fn remember_change(
        &mut self,
        before: &Document,
        client: &Client,
        node: &str,
        at: i64,
        membership: &Membership,
    ) {
        let (after, version) = (self.replica.configuration(), self.replica.version().to_string());
        let made =
            Made { before, after: &after, client, node, at, version, level: membership.members().level() };
        self.has_unsaved_changes |= self.changes.note(&made);
        self.confirm_configuration(membership);
    }

    /// Refuses what the client may not do; [`crate::rights`] has the table.
    pub fn permit(&self, client: &Client, request: &Request) -> Result<(), Refusal> {
        let Request::UpdateAttribute(update) = request else { return self.replica.permit(client, request) };
        if !client.restricted {
            return Ok(());
        }
        let mut names = self.names_like(&update.name).filter(|_| update.pattern).unwrap_or_default();
        if names.is_empty() {
            names.push(update.name.clone());
        }
        names.into_iter().try_for_each(|name| {
            // what plans depend on is no private matter
            let private = self.attributes.table().is_private(&name).unwrap_or(update.private)
                && !self.may_matter(&name);
            let one = AttributeUpdate { name, private, ..update.clone() };
            self.replica.permit(client, &Request::UpdateAttribute(one))
        })
    }

    pub fn check_attribute_limits(
        &self,
        update: &AttributeUpdate,
        membership: &Membership,
    ) -> Result<(), Refusal> {
        let named = update.node.as_deref().unwrap_or_default();
        let node = self.attribute_node(named, membership).unwrap_or_else(|| named.to_owned());
        super::limits::check_attributes(
            self.attributes.table(),
            &node,
            &self.expand_pattern(update, &mut Reply::Done),
        )
    }

    pub fn readable_attributes(
        &self,
        client: &Client,
        name: Option<&str>,
        node: Option<&str>,
    ) -> Vec<AttributeValue> {
        self.readable(client, self.attributes.table().select(name, node))
    }

    /// The answer of `attrd_updater --query` (rule 4.26.4).
    pub fn readable_with_unset(
        &self,
        client: &Client,
        name: &str,
        node: Option<&str>,
    ) -> Vec<AttributeValue> {
        self.readable(client, self.attributes.select_with_unset(name, node))
    }

    /// Private attributes are not in the CIB, so access control covers them only if their names sound secret.
    pub(super) fn readable(&self, client: &Client, mut found: Vec<AttributeValue>) -> Vec<AttributeValue> {
        let table = self.attributes.table();
        let is_exempt = |name: &str| table.is_private(name) == Some(true) && !sounds_secret(name);
        self.replica.hide_attributes(client, &mut found, is_exempt);
        found
    }
}
