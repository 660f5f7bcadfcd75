//! Queries and changes on behalf of a client, with access control applied.

use cib::Origin;
use cib::acl::{Mode, Rights};
use cib::iso8601::DateTime;
use cib::origin::Origins;
use cib::rule::RuleInput;

use super::{Changed, Deferred, Replica, node_state_path};
use crate::request::{AttributeValue, CibChange, CibQuery, Client, Edit, Refusal, RefusalCode, Request};
use crate::rights::{Part, Right};
use crate::store::limits;

/// Bytes. A longer one would count in the memory of a quiet node.
const LONGEST_KEPT_ANSWER: usize = 1 << 20;

impl Replica {
    /// Applies a client's change. A dry run changes nothing and answers with the document that would be.
    /// `feature_set`: what all members have, so that all decide alike. `has_limits`: they all check the [`limits`].
    pub fn change(
        &mut self,
        change: &CibChange,
        client: &Client,
        node: &str,
        at: i64,
        feature_set: &str,
        has_limits: bool,
    ) -> Result<Changed, Refusal> {
        let origin = Origin {
            node: node.to_owned(),
            client: client.program.clone(),
            user: client.user.clone(),
            restricted: self.restriction(client),
            at,
            feature_set: feature_set.to_owned(),
            in_file: false,
        };
        let reader = self.partial_reader(client);
        let outcome = self.shown().apply_to_copy(&change.operation, &origin);
        let (copy, mut applied) = outcome.map_err(|it| self.refusal_for(reader.as_ref(), it))?;
        if has_limits && applied.changed() {
            limits::check_cib(self.shown().document(), copy.document())?;
        }
        if change.dry_run {
            let would_be = match &reader {
                None => copy.to_file(),
                Some(user) => cib::acl::readable_result(self.shown().document(), copy.document(), user)
                    .map_err(refusal)?
                    .to_pretty(),
            };
            return Ok(Changed { would_be: Some(would_be), ..Changed::default() });
        }
        self.document = Deferred::new(copy);
        self.forget_after(&applied);
        if let Some(user) = &reader {
            let is_hidden = cib::acl::hidden_paths(self.shown().document(), user);
            applied.warnings.retain(|warning| !is_hidden(&warning.path));
        }
        let warnings = applied.warnings.iter().map(ToString::to_string).collect();
        Ok(Changed { would_be: None, warnings, root: applied.touched.root })
    }

    /// Tries a change on a copy. Whatever else is wrong with it is found when it is delivered.
    pub fn check_limits(&self, edit: &Edit, client: &Client) -> Result<(), Refusal> {
        let origin = Origin { restricted: self.restriction(client), ..Origin::default() };
        match self.shown().apply_to_copy(edit, &origin) {
            Ok((copy, _)) => limits::check_cib(self.shown().document(), copy.document()),
            Err(_) => Ok(()),
        }
    }

    /// Schema errors quote values, also those of elements that the change did not touch.
    fn refusal_for(&self, reader: Option<&cib::acl::User>, mut refused: cib::Refusal) -> Refusal {
        if let Some(user) = reader.filter(|_| refused.code == RefusalCode::Schema && !refused.path.is_empty())
        {
            refused.details.clear();
            if cib::acl::hidden_paths(self.shown().document(), user)(&refused.path) {
                refused = cib::Refusal::new(
                    refused.code,
                    "an element that this user may not read would be invalid",
                );
            }
        }
        refusal(refused)
    }

    /// A client's edit as it is broadcast: without masks, and without tests of values that the client may not read.
    pub fn resolve(&self, mut edit: Edit, client: &Client) -> Result<Edit, Refusal> {
        let (document, reader) = (self.shown().document(), self.partial_reader(client));
        if let Some(user) = &reader {
            cib::acl::confine(document, &mut edit, user).map_err(refusal)?;
        }
        cib::patchset::normalize(document, &mut edit);
        cib::unmask::request(document, edit, reader.as_ref()).map_err(refusal)
    }

    /// [`cib::guard::review`] of a resolved edit.
    pub fn review_guards(&self, edit: &mut Edit, client: &Client, origins: &Origins) -> cib::guard::Report {
        cib::guard::review(self.shown().document(), edit, origins, self.restriction(client).as_ref())
    }

    /// Names and values that are probably mistakes, in the part of the configuration that the client may read.
    #[must_use]
    pub fn typos(&self, client: &Client, now: DateTime) -> cib::verify::Typos {
        let Some(user) = self.partial_reader(client) else {
            return cib::verify::typos(self.configured(), now);
        };
        let readable = cib::acl::readable(self.shown().document(), &user);
        readable.map(|it| cib::verify::typos(&cib::Cib::without_status(&it), now)).unwrap_or_default()
    }

    /// Removes the transient attributes that access control hides from the client, except the `exempt` ones.
    pub fn hide_attributes(
        &self,
        client: &Client,
        values: &mut Vec<AttributeValue>,
        exempt: impl Fn(&str) -> bool,
    ) {
        let Some(user) = self.partial_reader(client) else { return };
        let document = self.shown().document();
        let (rights, nodes) = (Rights::of(document, &user), self.all_nodes());
        let is_hidden = cib::acl::hidden_paths(document, &user);
        let is_readable = |AttributeValue { name, node, value }: &AttributeValue| {
            let state = node_state_path(self.node_id(node).unwrap_or(node));
            let xpath = format!("{state}/transient_attributes/*/nvpair[@name={}]", xml::xpath::literal(name));
            match xml::xpath::select(document, &xpath).unwrap_or_default().first() {
                Some(pair) => !is_hidden(&xml::diff::path_of(document, *pair)),
                // private, or not written yet
                None => {
                    let part = Part::Attribute { node: Some(node), name, value: Some(value) };
                    rights.as_ref().is_some_and(|rights| part.is_open(rights, Mode::Readable, &nodes))
                }
            }
        };
        values.retain(|it| exempt(&it.name) || is_readable(it));
    }

    /// Answers a query.
    pub fn query(&self, query: &CibQuery, client: &Client) -> Result<String, Refusal> {
        let query = cib::Query {
            scope: query.scope.clone(),
            xpath: query.xpath.clone(),
            paths_only: query.paths_only,
            no_children: query.no_children,
            restricted: self.restriction(client),
        };
        let is_whole = query == cib::Query::default();
        if let Some(text) = self.whole.get().filter(|_| is_whole) {
            return Ok(text.clone());
        }
        let text = self.shown().query(&query).map_err(refusal)?;
        if is_whole && text.len() <= LONGEST_KEPT_ANSWER {
            self.whole.get_or_init(|| text.clone());
        }
        Ok(text)
    }

    /// Refuses a request that takes more than this client may (table: [`crate::rights`]).
    pub fn permit(&self, client: &Client, request: &Request) -> Result<(), Refusal> {
        let denied = |message: &str| Refusal { code: RefusalCode::Denied, message: message.to_owned() };
        let parts = match request.right() {
            Right::Root if client.restricted => {
                return Err(denied("only root or the cluster user may do this"));
            }
            Right::WholeCib if self.partial_reader(client).is_some() => {
                return Err(denied("this needs permission to read and change the CIB as a whole"));
            }
            Right::WholeCib => vec![Part::Root],
            Right::Write(parts) => parts,
            Right::Member | Right::Cib | Right::Root => return Ok(()),
        };
        let Some(rights) = self.rights(client) else { return Ok(()) };
        let nodes = self.all_nodes();
        match parts.iter().find(|part| !part.is_open(&rights, Mode::Writable, &nodes)) {
            None => Ok(()),
            Some(part) => Err(denied(&format!("access control does not let this user change {part}"))),
        }
    }

    /// `None` if access control does not restrict the client.
    pub fn rights(&self, client: &Client) -> Option<Rights> {
        self.restriction(client).and_then(|user| Rights::of(self.shown().document(), &user))
    }

    pub fn reads_all(&self, client: &Client) -> bool {
        self.partial_reader(client).is_none()
    }

    /// The client's user, if access control hides any part of the CIB from it.
    fn partial_reader(&self, client: &Client) -> Option<cib::acl::User> {
        self.restriction(client)
            .filter(|user| Rights::of(self.shown().document(), user).is_some_and(|it| !it.reads_all()))
    }

    fn restriction(&self, client: &Client) -> Option<cib::acl::User> {
        // whether there are ACLs at all is not for rules with dates
        let enabled =
            || self.configured().cluster_options(&RuleInput::at(DateTime::EPOCH)).options.enable_acl;
        let is_restricted = client.restricted && enabled();
        is_restricted.then(|| cib::acl::User {
            name: client.user.clone().unwrap_or_default(),
            groups: client.groups.clone(),
        })
    }
}

/// A document's refusal in the words of this crate.
fn refusal(refusal: cib::Refusal) -> Refusal {
    let mut message = refusal.to_string();
    for detail in &refusal.details {
        message.push('\n');
        message.push_str(detail);
    }
    Refusal { code: refusal.code, message }
}
