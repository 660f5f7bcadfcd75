//! Who may do what: what each request takes, and of which parts of the CIB each event tells.
//!
//! `requests::reserved` adds two rules that depend on the cluster's state. A user outside the group that may use the cluster's tools
//! does not get as far as a request.

use std::fmt;

use cib::acl::{Mode, Rights};

use crate::NodeName;
use crate::checks::CheckRequest;
use crate::request::{AttributeAction, Request};
use crate::text::{Fragment, as_id};

/// What a request takes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Right<'a> {
    /// To be allowed to use the cluster's tools.
    Member,
    /// What access control says of the elements that are read or changed: it is asked with each of them (rule 5c.10.4).
    Cib,
    /// With access control: to write all these parts of the CIB.
    Write(Vec<Part<'a>>),
    /// With access control: to write `/cib`, with nothing denied.
    WholeCib,
    /// To be root or the cluster's own user, whatever access control says.
    Root,
}

impl Request {
    /// What a user needs for it.
    #[must_use]
    pub fn right(&self) -> Right<'_> {
        match self {
            Request::Query(_)
            | Request::Change(_)
            | Request::QueryAttribute { .. }
            | Request::QueryWithUnset { .. } => Right::Cib,
            Request::Status | Request::WaitSettled | Request::Ping { .. } => Right::Member,
            // as a cleanup, which calls agents too
            Request::Checks(CheckRequest::Order { .. }) => {
                Right::Write(vec![Part::History { node: None, resource: None }])
            }
            // agents run as root with any parameters
            Request::Checks(CheckRequest::Validate(_)) => Right::Root,
            Request::Checks(_) => Right::Member,
            // it tells of all that the configuration ever was
            Request::Changes { .. } => Right::WholeCib,
            // it never gets into the CIB
            Request::UpdateAttribute(update) if update.private => Right::Member,
            Request::UpdateAttribute(update) => {
                let node = update.node.as_deref();
                Right::Write(vec![match update.action {
                    AttributeAction::Refresh => Part::State(None),
                    _ => Part::Attribute { node, name: &update.name, value: None },
                }])
            }
            Request::Cleanup { resource, node, .. } => {
                let (node, resource) = (node.as_deref(), resource.as_deref());
                Right::Write(vec![Part::History { node, resource }, Part::Failures { node, resource }])
            }
            Request::Standby { node, until_restart: true, .. } => {
                Right::Write(vec![Part::Attribute { node: Some(node), name: "standby", value: None }])
            }
            Request::Standby { node, until_restart: false, .. } => {
                Right::Write(vec![Part::NodeAttribute { node, name: "standby" }])
            }
            Request::Maintenance { node: Some(node), .. } => {
                Right::Write(vec![Part::NodeAttribute { node, name: "maintenance" }])
            }
            Request::Maintenance { node: None, .. } => Right::Write(vec![Part::Property("maintenance-mode")]),
            Request::Ticket { ticket, .. } => Right::Write(vec![Part::Ticket(ticket)]),
            Request::Fence(request) => Right::Write(vec![Part::State(Some(&request.target))]),
            Request::ConfirmFenced { target } => Right::Write(vec![Part::State(Some(target))]),
            Request::ForgetFencing { target } => Right::Write(vec![Part::State(target.as_deref())]),
            Request::RemoveNode { name } => Right::Write(vec![Part::Node(name), Part::State(Some(name))]),
            Request::FailResource { .. } | Request::Shutdown { .. } | Request::Register(_) => Right::Root,
        }
    }
}

/// A part of the CIB that a request changes or an event tells of. A node is given by name or id; none: all nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part<'a> {
    /// Version and origin of the last change.
    Root,
    Property(&'a str),
    /// A node's entry in the configuration.
    Node(&'a str),
    NodeAttribute {
        node: &'a str,
        name: &'a str,
    },
    Ticket(&'a str),
    /// What is known of a node's state.
    State(Option<&'a str>),
    /// A transient attribute.
    Attribute {
        node: Option<&'a str>,
        name: &'a str,
        value: Option<&'a str>,
    },
    /// What a resource, or any, did on a node.
    History {
        node: Option<&'a str>,
        resource: Option<&'a str>,
    },
    /// How often it failed there.
    Failures {
        node: Option<&'a str>,
        resource: Option<&'a str>,
    },
}

impl<'a> Part<'a> {
    /// The node that it is about, if it is about nodes.
    fn node(&self) -> Option<Option<&'a str>> {
        match *self {
            Part::Root | Part::Property(_) | Part::Ticket(_) => None,
            Part::Node(node) | Part::NodeAttribute { node, .. } => Some(Some(node)),
            Part::State(node)
            | Part::Attribute { node, .. }
            | Part::History { node, .. }
            | Part::Failures { node, .. } => Some(node),
        }
    }

    /// Whether a user may do this with the part on every node that it is about. `nodes`: ids and names.
    #[must_use]
    pub fn is_open(&self, rights: &Rights, mode: Mode, nodes: &[(String, NodeName)]) -> bool {
        let allowed = |id: &str, name: &str| rights.least(&self.text(id, name)) >= mode;
        match self.node() {
            None => allowed("", ""),
            Some(Some(node)) => {
                let by_name = nodes.iter().find(|(_, name)| name == node);
                match by_name.or_else(|| nodes.iter().find(|(id, _)| id == node)) {
                    Some((id, name)) => allowed(id, name),
                    None => allowed(node, node),
                }
            }
            // where no node is known nobody has a right to any
            Some(None) => !nodes.is_empty() && nodes.iter().all(|(id, name)| allowed(id, name)),
        }
    }

    /// A CIB that has this part, of this node, and nothing else.
    fn text(&self, id: &str, uname: &str) -> String {
        let mut out = Fragment::new();
        out.open("cib");
        match self {
            Part::Root => {}
            Part::Property(name) => {
                let set = cib::nvpair::BOOTSTRAP_OPTIONS;
                out.open("configuration")
                    .open("crm_config")
                    .open("cluster_property_set")
                    .attribute("id", set);
                pair(&mut out, set, name, None);
            }
            Part::Node(_) => node(&mut out, id, uname),
            Part::NodeAttribute { name, .. } => {
                node(&mut out, id, uname);
                let set = as_id(&format!("nodes-{id}"));
                out.open("instance_attributes").attribute("id", &set);
                pair(&mut out, &set, name, None);
            }
            Part::Ticket(id) => {
                out.open("status").open("tickets").open("ticket_state").attribute("id", id);
            }
            Part::State(_) => state(&mut out, id, uname),
            Part::Attribute { name, value, .. } => transient(&mut out, id, uname, name, *value),
            Part::Failures { resource, .. } => {
                let name = format!("fail-count-{}", resource.unwrap_or_default());
                transient(&mut out, id, uname, &name, None);
            }
            Part::History { resource, .. } => {
                state(&mut out, id, uname);
                out.open("lrm").attribute("id", id).open("lrm_resources");
                if let Some(resource) = resource {
                    out.open("lrm_resource").attribute("id", resource);
                }
            }
        }
        out.finish()
    }
}

impl fmt::Display for Part<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Part::Root => f.write_str("the CIB as a whole")?,
            Part::Property(name) => write!(f, "the property {name}")?,
            Part::Node(node) => write!(f, "the node {node}")?,
            Part::NodeAttribute { name, .. } | Part::Attribute { name, .. } => {
                write!(f, "the attribute {name}")?
            }
            Part::Ticket(id) => write!(f, "the ticket {id}")?,
            Part::State(_) => f.write_str("the state")?,
            Part::History { resource: Some(id), .. } => write!(f, "the history of {id}")?,
            Part::History { resource: None, .. } => f.write_str("histories of resources")?,
            Part::Failures { resource: Some(id), .. } => write!(f, "the failure count of {id}")?,
            Part::Failures { resource: None, .. } => f.write_str("failure counts")?,
        }
        match self.node() {
            Some(Some(node)) if !matches!(self, Part::Node(_)) => write!(f, " of {node}"),
            Some(None) => f.write_str(" of all nodes"),
            _ => Ok(()),
        }
    }
}

fn node(out: &mut Fragment, id: &str, uname: &str) {
    out.open("configuration").open("nodes").open("node").attribute("id", id).attribute("uname", uname);
}

fn state(out: &mut Fragment, id: &str, uname: &str) {
    out.open("status").open("node_state").attribute("id", id).attribute("uname", uname);
}

fn transient(out: &mut Fragment, id: &str, uname: &str, name: &str, value: Option<&str>) {
    state(out, id, uname);
    let set = as_id(&format!("status-{id}"));
    out.open("transient_attributes").attribute("id", id).open("instance_attributes").attribute("id", &set);
    pair(out, &set, name, value);
}

fn pair(out: &mut Fragment, set: &str, name: &str, value: Option<&str>) {
    out.open("nvpair").attribute("id", as_id(&format!("{set}-{name}"))).attribute("name", name);
    out.attribute("value", value.unwrap_or_default());
}
