//! Requests of our tools on a remote host as calls of Pacemaker's servers, and the answers as replies (rule 4.97).
//!
//! This is the reverse of [`super::tools`]. It is used under Pacemaker and under other releases of Systole.

use xml::{Document, Element};

use super::message::{number, text_of};
use super::tools::{ERRORS, FENCE_STATES, Server, element, options};
use crate::Incarnation;
use crate::fencing::{FenceRecord, FenceState};
use crate::join::FEATURE_SET;
use crate::membership::{NodeId, View};
use crate::request::{
    AttributeAction, AttributeUpdate, AttributeValue, CibChange, CibQuery, Edit, FenceRequest, NodeStatus,
    PeerStatus, Phase, Refusal, RefusalCode,
};
use crate::text::Fragment;

/// One message for one server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    pub server: Server,
    pub message: String,
}

/// What must be sent first in a session, if anything.
#[must_use]
pub fn registration(server: Server, program: &str) -> Option<String> {
    let call = match server {
        Server::Cib => cib("register", 0, &[("cib_clientname", program)], None),
        Server::Fencing => fencing("register", 0, &[("st_clientname", program)], &[]),
        Server::Attributes | Server::Controller | Server::Native => return None,
    };
    Some(call.message)
}

/// An element whose only child `wrapper` holds `data`.
fn message(name: &str, attributes: &[(&str, &str)], wrapper: &str, data: Option<&Document>) -> String {
    let mut xml = Document::new(name);
    let root = xml.root();
    attributes.iter().for_each(|(name, value)| super::message::set(&mut xml, root, name, value));
    if let Some(data) = data {
        let place = xml.append_element(root, wrapper);
        xml.import(place, None, data, data.root());
    }
    xml.to_string()
}

/// The data of an answer.
#[must_use]
pub fn content(answer: &Document) -> Option<Element<'_>> {
    let wrapper = ["cib_calldata", "st_calldata", "crm_xml"]
        .into_iter()
        .find_map(|name| answer.root_element().child(name));
    wrapper?.children().next()
}

/// The refusal that an answer of any server stands for.
pub fn check(answer: &Document) -> Result<(), Refusal> {
    let root = answer.root_element();
    let code = ["cib_rc", "st_rc", "rc", "status"].into_iter().find_map(|name| number::<i32>(root, name));
    // 112: the request was taken and its result is not known yet
    let Some(code) = code.filter(|code| !matches!(code, 0 | 112)) else { return Ok(()) };
    let known = ERRORS.iter().find(|(_, known, _)| *known == code);
    let (kind, text) = known.map_or((RefusalCode::Failed, "the request failed"), |one| (one.0, one.2));
    let text = root.attr("exit-reason").filter(|text| !text.is_empty()).unwrap_or(text);
    Err(Refusal { code: kind, message: format!("{text} (error {code} from the cluster)") })
}

fn cib(operation: &str, flags: u32, more: &[(&str, &str)], data: Option<&Document>) -> Call {
    let flags = (flags | options::SYNCHRONOUS).to_string();
    let head = [("t", "cib"), ("cib_op", operation), ("cib_callid", "2"), ("cib_callopt", &flags)];
    Call {
        server: Server::Cib,
        message: message("cib_command", &[&head, more].concat(), "cib_calldata", data),
    }
}

fn flag(flag: u32, is_set: bool) -> u32 {
    if is_set { flag } else { 0 }
}

/// A call that concerns a section or the matches of an XPath.
fn cib_at(
    operation: &str,
    flags: u32,
    scope: Option<&str>,
    xpath: Option<&str>,
    data: Option<&Document>,
) -> Call {
    let section = xpath.or(scope).map(|section| ("cib_section", section));
    cib(operation, flags | flag(options::XPATH, xpath.is_some()), section.as_slice(), data)
}

#[must_use]
pub fn query(query: &CibQuery) -> Call {
    let flags = flag(options::NO_CHILDREN, query.no_children) | flag(options::PATHS, query.paths_only);
    cib_at("cib_query", flags, query.scope.as_deref(), query.xpath.as_deref(), None)
}

/// The text that a cluster node gives for this query.
#[must_use]
pub fn found(query: &CibQuery, answer: &Document) -> String {
    let Some(data) = content(answer) else { return String::new() };
    match query.paths_only {
        true => data.children().map(|path| text_of(path, "id") + "\n").collect(),
        false => answer.element_to_pretty(data.id()),
    }
}

/// Asks for an event with each change of the CIB (rule 4.97.3).
#[must_use]
pub fn watch() -> Call {
    cib("cib_notify", 0, &[("cib_notify_type", "cib_diff_notify"), ("cib_notify_activate", "1")], None)
}

/// Refused if the XML is not well-formed.
pub fn change(change: &CibChange) -> Result<Call, Refusal> {
    edit(&change.operation, flag(options::DRY_RUN, change.dry_run))
}

fn edit(operation: &Edit, flags: u32) -> Result<Call, Refusal> {
    let call = |name, more: u32, scope: &Option<String>, xpath: &Option<String>, xml: &str| {
        let data = Document::parse(xml)
            .map_err(|error| Refusal { code: RefusalCode::Unparsable, message: error.to_string() })?;
        Ok(cib_at(name, flags | more, scope.as_deref(), xpath.as_deref(), Some(&data)))
    };
    match operation {
        Edit::Create { scope, xpath, xml } => call("cib_create", 0, scope, xpath, xml),
        Edit::Modify { scope, xpath, xml, allow_create, .. } => {
            call("cib_modify", options::SCORES | flag(options::MAY_CREATE, *allow_create), scope, xpath, xml)
        }
        Edit::Replace { scope, xpath, xml } => call("cib_replace", 0, scope, xpath, xml),
        Edit::Delete { scope, xml } => call("cib_delete", 0, scope, &None, xml),
        Edit::Patch { xml } => call("cib_apply_diff", 0, &None, &None, xml),
        Edit::DeleteXpath { xpath, all } => {
            Ok(cib_at("cib_delete", flags | flag(options::ALL_MATCHES, *all), None, Some(xpath), None))
        }
        Edit::Expecting(..) => Err(Refusal {
            code: RefusalCode::Invalid,
            message: "this cluster cannot tie a change to a version: make the change on a cluster node"
                .to_owned(),
        }),
        Edit::Erase => Ok(cib("cib_erase", flags, &[], None)),
        Edit::Bump => Ok(cib("cib_bump", flags, &[], None)),
        Edit::Upgrade => Ok(cib("cib_upgrade", flags, &[], None)),
        Edit::Transaction(steps) => {
            let steps = steps.iter().map(|step| Ok(edit(step, options::TRANSACTION)?.message));
            let steps = steps.collect::<Result<String, Refusal>>()?;
            call(
                "cib_commit_transact",
                0,
                &None,
                &None,
                &format!("<cib_transaction>{steps}</cib_transaction>"),
            )
        }
    }
}

fn attributes(task: &str, given: &[(&str, Option<&str>)]) -> Call {
    let given = given.iter().filter_map(|(name, value)| Some((*name, (*value)?)));
    let all: Vec<_> = [("t", "attrd"), ("src", "systole"), ("task", task)].into_iter().chain(given).collect();
    Call { server: Server::Attributes, message: element("create_attrd_op", &all) }
}

/// `own`: the name of this remote node.
#[must_use]
pub fn update(update: &AttributeUpdate, own: &str) -> Call {
    let set = if update.dampening.is_some() { "update-both" } else { "update" };
    let (task, value) = match &update.action {
        AttributeAction::Set(value) => (set, Some(value.as_str())),
        AttributeAction::Delete => (set, None),
        AttributeAction::Dampening => ("update-delay", None),
        AttributeAction::Refresh => return attributes("refresh", &[]),
    };
    let node = update.node.as_deref().unwrap_or(own);
    let dampening = update.dampening.map(|milliseconds| format!("{milliseconds}ms"));
    let given = [
        (if update.pattern { "attr_regex" } else { "attr_name" }, Some(update.name.as_str())),
        ("attr_value", value),
        ("attr_host", Some(node)),
        ("attr_is_remote", (node == own).then_some("1")),
        ("attr_is_private", update.private.then_some("1")),
        ("attr_dampening", dampening.as_deref()),
        ("attr_set", update.set_id.as_deref()),
        ("attr_set_type", update.utilization.then_some("utilization")),
    ];
    attributes(task, &given)
}

#[must_use]
pub fn query_attribute(name: &str, node: Option<&str>) -> Call {
    attributes("query", &[("attr_name", Some(name)), ("attr_host", node)])
}

/// The values in the answer to [`query_attribute`]. `with_unset`: a node that is listed without a value has an empty one.
#[must_use]
pub fn values(name: &str, answer: &Document, with_unset: bool) -> Vec<AttributeValue> {
    let value = |one: Element<'_>| {
        let value = one.attr("attr_value").or(with_unset.then_some(""))?.to_owned();
        Some(AttributeValue { name: name.to_owned(), node: text_of(one, "attr_host"), value })
    };
    answer.root_element().children().filter_map(value).collect()
}

/// Clears failure counts; what is not given means all.
#[must_use]
pub fn clear_failures(
    resource: Option<&str>,
    node: Option<&str>,
    operation: Option<&str>,
    interval: Option<u64>,
) -> Call {
    let interval = interval.map(|milliseconds| format!("{milliseconds}ms"));
    let given = [
        ("attr_resource", resource),
        ("attr_host", node),
        ("attr_clear_operation", operation),
        ("attr_clear_interval", interval.as_deref()),
    ];
    attributes("clear-failure", &given)
}

fn controller(task: &str, to: &[(&str, &str)], data: Option<&Document>) -> Call {
    let head = [
        ("t", "crmd"),
        ("subt", "request"),
        ("version", FEATURE_SET),
        ("crm_task", task),
        ("reference", task),
        ("crm_sys_from", "systole"),
    ];
    Call { server: Server::Controller, message: message("message", &[&head, to].concat(), "crm_xml", data) }
}

/// Asks for the name of this remote node, which only the cluster knows (rule 4.96.4).
#[must_use]
pub fn node_info() -> Call {
    controller("node-info", &[("crm_sys_to", "crmd")], None)
}

/// Asks for the state of the DC.
#[must_use]
pub fn ping() -> Call {
    controller("ping", &[("crm_sys_to", "dc")], None)
}

/// Asks for the state of a cluster node's controller.
#[must_use]
pub fn ping_node(node: &str) -> Call {
    controller("ping", &[("crm_sys_to", "crmd"), ("crm_host_to", node)], None)
}

/// The operation history of one resource on one node.
#[derive(Clone, Copy)]
pub struct History<'a> {
    pub node: &'a str,
    pub resource: &'a str,
    element: Element<'a>,
    /// The cluster node that runs its operations.
    router: &'a str,
}

/// The histories on online nodes. `resource` may name a group, clone or bundle.
#[must_use]
pub fn histories<'a>(cib: Element<'a>, resource: Option<&str>, node: Option<&str>) -> Vec<History<'a>> {
    let configured = cib.child("configuration").and_then(|all| all.child("resources"));
    let whole = configured
        .and_then(|all| all.descendants().find(|one| resource.is_some() && one.attr("id") == resource));
    let parts = whole.into_iter().flat_map(Element::descendants).filter_map(|one| one.attr("id"));
    let meant: Vec<&str> = parts.chain(resource).collect();
    let is_meant =
        |id: &str| meant.is_empty() || meant.iter().any(|one| *one == id || *one == cib::base_name(id));
    let states = || cib.child("status").into_iter().flat_map(Element::children);
    let resources = |state: Element<'a>| state.descendants().filter(|one| one.name() == "lrm_resource");
    let mut found = Vec::new();
    for state in states().filter(|state| node.is_none() || state.attr("uname") == node) {
        let node = state.attr("uname").unwrap_or_default();
        let connects =
            |other: &Element<'a>| resources(*other).any(|one| one.attr("id") == Some(node) && is_active(one));
        // Pacemaker 3.0.0 shows a connected remote node as no member
        let router = if state.attr("remote_node").is_some() { states().find(connects) } else { Some(state) };
        let Some(router) =
            router.filter(|state| is_set(*state, "in_ccm")).and_then(|state| state.attr("uname"))
        else {
            continue;
        };
        let all = resources(state)
            .filter_map(|element| Some(History { node, resource: element.attr("id")?, element, router }));
        found.extend(all.filter(|history| is_meant(history.resource)));
    }
    found
}

fn is_active(history: Element<'_>) -> bool {
    let last = history.children().max_by_key(|entry| number::<i64>(*entry, "call-id"));
    last.is_some_and(|entry| entry.attr("rc-code") == Some("0") && entry.attr("operation") != Some("stop"))
}

/// Membership is a word or a time, depending on the release (rule 4.97.8).
fn is_set(state: Element<'_>, name: &str) -> bool {
    state.attr(name).is_some_and(|value| !matches!(value, "0" | "false" | "offline"))
}

impl History<'_> {
    /// Whether it records a failure, of this operation if one is given.
    #[must_use]
    pub fn has_failed(&self, operation: Option<&str>) -> bool {
        let mut failures =
            self.element.children().filter(|entry| text_of(*entry, "id").ends_with("_last_failure_0"));
        failures.any(|entry| operation.is_none() || entry.attr("operation") == operation)
    }

    /// Has it forgotten, so that the resource is probed again (rule 4.97.5).
    #[must_use]
    pub fn delete(&self) -> Call {
        let mut data = Fragment::new();
        data.open("rsc_op").attribute("transition-key", "0:0:0:00000000-0000-0000-0000-000000000000");
        data.attribute("on_node", self.node).attribute("router_node", self.router).open("primitive");
        for (name, value) in self.element.attributes() {
            data.attribute(name, value);
        }
        data.close()
            .open("attributes")
            .attribute("crm_feature_set", FEATURE_SET)
            .attribute("CRM_meta_timeout", 60_000);
        let to = [("crm_sys_to", "lrmd"), ("crm_host_to", self.router)];
        controller("lrm_delete", &to, Document::parse(&data.finish()).ok().as_ref())
    }
}

fn fencing(operation: &str, flags: u32, more: &[(&str, &str)], data: &[(&str, &str)]) -> Call {
    let flags = (flags | options::SYNCHRONOUS).to_string();
    let head = [("t", "stonith-ng"), ("st_op", operation), ("st_callid", "2"), ("st_callopt", &flags)];
    let data = Document::parse(&element("data", data)).ok();
    let message = message("stonith_command", &[&head, more].concat(), "st_calldata", data.as_ref());
    Call { server: Server::Fencing, message }
}

#[must_use]
pub fn fence(request: &FenceRequest) -> Call {
    let (timeout, tolerance) = (request.timeout.div_ceil(1000).to_string(), request.tolerance.to_string());
    let delay = request.delay.map_or_else(|| "-1".to_owned(), |delay| (delay / 1000).to_string());
    let data = [
        ("st_target", request.target.as_str()),
        ("st_device_action", request.action.as_str()),
        ("st_timeout", &timeout),
        ("st_tolerance", &tolerance),
        ("st_delay", &delay),
    ];
    fencing("st_fence", 0, &[("st_timeout", &timeout)], &data)
}

#[must_use]
pub fn confirm_fenced(target: &str) -> Call {
    fencing("st_fence", options::CONFIRMED, &[], &[("st_target", target), ("st_device_action", "off")])
}

#[must_use]
pub fn fence_history() -> Call {
    fencing("st_fence_history", 0, &[], &[])
}

/// Asks for what [`status`] needs of the CIB.
#[must_use]
pub fn membership() -> Call {
    let xpath = "/cib|/cib/status/node_state[not(@remote_node='true')]";
    cib_at("cib_query", options::NO_CHILDREN, None, Some(xpath), None)
}

/// The status of the remote node `name`, from the answers to [`membership`] and [`fence_history`].
#[must_use]
pub fn status(name: String, membership: &Document, history: Option<&Document>) -> NodeStatus {
    let named =
        |name: &'static str| membership.root_element().descendants().filter(move |one| one.name() == name);
    let of_cib = |name: &str| named("cib").next().map(|cib| text_of(cib, name)).unwrap_or_default();
    let peer = |state: Element<'_>| {
        Some(PeerStatus {
            id: NodeId(number(state, "id")?),
            name: text_of(state, "uname"),
            member: is_set(state, "in_ccm"),
            online: is_set(state, "crmd"),
            joined: state.attr("join") == Some("member"),
            incarnation: None,
            feature_set: None,
            problem: None,
        })
    };
    let peers: Vec<PeerStatus> = named("node_state").filter_map(peer).collect();
    NodeStatus {
        id: NodeId(0),
        name,
        phase: Phase::Joined,
        view: View { quorate: cib::value::is_true(Some(&of_cib("have-quorum"))), ..View::default() },
        dc: peers.iter().find(|peer| peer.id.to_string() == of_cib("dc-uuid")).map(|peer| peer.name.clone()),
        feature_set: of_cib("crm_feature_set"),
        cib_version: ["admin_epoch", "epoch", "num_updates"].map(of_cib).join("."),
        peers,
        transition: None,
        pending: Vec::new(),
        settled: false,
        fencing: history
            .and_then(content)
            .into_iter()
            .flat_map(Element::children)
            .map(fence_record)
            .collect(),
        registered: Vec::new(),
        running: Vec::new(),
        recurring: 0,
        failover: None,
        problems: Vec::new(),
        problem_subjects: Vec::new(),
        unprobed: Vec::new(),
        refusals: Vec::new(),
        waits: Vec::new(),
        fencing_loops: Vec::new(),
    }
}

fn fence_record(entry: Element<'_>) -> FenceRecord {
    let state = number::<usize>(entry, "st_state").and_then(|at| FENCE_STATES.get(at));
    FenceRecord {
        id: text_of(entry, "st_remote_op"),
        target: text_of(entry, "st_target").into(),
        action: text_of(entry, "st_device_action").into(),
        client: text_of(entry, "st_clientname"),
        user: None,
        origin: text_of(entry, "st_origin"),
        owner: Incarnation::default(),
        executor: entry.attr("st_delegate").map(str::to_owned),
        devices: Vec::new(),
        state: state.copied().unwrap_or(FenceState::Failed),
        at: number::<i64>(entry, "st_date").unwrap_or(0).saturating_mul(1000),
        reason: text_of(entry, "exit-reason"),
        status: number(entry, "op-status").unwrap_or(0),
        merged_into: None,
        target_incarnation: None,
        survived: false,
        survival: None,
        may_have_reset: false,
        devices_changed: false,
        target_was_online: false,
        cause: None,
    }
}

#[cfg(test)]
mod tests {
    use super::super::tools::{self, Wish};
    use super::*;
    use crate::request::Request;

    fn read(call: &Call) -> Request {
        match tools::read(call.server, &call.message, "session", "far") {
            Wish::Ask(request, _) => request,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn a_cluster_node_reads_the_request_that_was_translated() {
        let asked = CibQuery { xpath: Some("//node".to_owned()), paths_only: true, ..CibQuery::default() };
        assert_eq!(read(&query(&asked)), Request::Query(asked));
        let create = Edit::Create { scope: Some("nodes".to_owned()), xpath: None, xml: "<node/>".to_owned() };
        let steps = vec![create, Edit::DeleteXpath { xpath: "//a".to_owned(), all: true }, Edit::Bump];
        let asked = CibChange { operation: Edit::Transaction(steps), dry_run: true };
        assert_eq!(read(&change(&asked).unwrap()), Request::Change(asked));
        let set = AttributeUpdate::set("far", "a", "<\"\n");
        let asked = AttributeUpdate { dampening: Some(1500), private: true, utilization: true, ..set };
        assert_eq!(read(&update(&asked, "far")), Request::UpdateAttribute(asked));
        let (target, action, client) = ("a".to_owned(), "off".to_owned(), "far".to_owned());
        let asked = FenceRequest {
            target: target.into(),
            action: action.into(),
            timeout: 9000,
            delay: None,
            tolerance: 3,
            client,
        };
        assert_eq!(read(&fence(&asked)), Request::Fence(asked));
        assert_eq!(read(&confirm_fenced("a")), Request::ConfirmFenced { target: "a".to_owned() });
    }
}
