//! What tools on remote hosts ask of the cluster's servers, and the answers as those tools read them (rule 4.97).
//!
//! Only XML is turned into requests here, and results into XML: who may do what is decided where the requests are carried
//! out.

use serde::{Deserialize, Serialize};
use xml::{Document, Element, NodeId};

use super::message::{number, set, text_of};
use super::native;
use crate::fencing::FenceState;
use crate::replica::Version;
use crate::request::{
    AttributeAction, AttributeUpdate, AttributeValue, CibChange, CibQuery, Client, Edit, FenceRequest,
    Refusal, RefusalCode, Reply, Request,
};
use crate::text::Fragment;

/// A server that tools connect to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Server {
    Cib,
    Attributes,
    Controller,
    Fencing,
    /// See [`native`].
    Native,
}

impl Server {
    /// The server with this name on a host's local sockets.
    #[must_use]
    pub fn named(name: &str) -> Option<Server> {
        match name {
            "cib_ro" | "cib_rw" | "cib_shm" => Some(Server::Cib),
            "attrd" => Some(Server::Attributes),
            "crmd" => Some(Server::Controller),
            "stonith-ng" => Some(Server::Fencing),
            native::SERVER => Some(Server::Native),
            _ => None,
        }
    }

    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Server::Cib => "cib_rw",
            Server::Attributes => "attrd",
            Server::Controller => "crmd",
            Server::Fencing => "stonith-ng",
            Server::Native => native::SERVER,
        }
    }
}

/// What a tool wants.
#[derive(Clone, Debug, PartialEq)]
pub enum Wish {
    /// Nothing but this answer.
    Answer(String),
    Nothing,
    /// A request like any client's.
    Ask(Request, Form),
    /// Begin or end notifications of changes of the CIB.
    Watch(bool),
    /// Values of this attribute, on this node or all.
    Values {
        name: Option<String>,
        node: Option<String>,
    },
    /// Something that the controller says of nodes.
    Controller {
        task: String,
        reference: String,
        /// An id or a name.
        node: Option<String>,
    },
    /// The history of fencing, for the call with this head.
    Fencing(CibCall),
}

/// How the reply to a request is written.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Form {
    Cib(CibCall),
    /// The same, with a list of paths.
    Paths(CibCall),
    Acknowledgement,
    /// An event that follows an acknowledgement.
    Controller {
        task: String,
        reference: String,
    },
    Fencing(CibCall),
    /// For this client on the remote host.
    Native(Client),
}

impl Form {
    /// The message for a reply. `source`: the name of this cluster node.
    #[must_use]
    pub fn answer(&self, reply: &Reply, source: &str) -> String {
        let (code, data) = match reply {
            Reply::Xml(text) => (0, Some(text.as_str())),
            Reply::Refused(refusal) => (error_code(refusal), None),
            _ => (0, None),
        };
        match self {
            Form::Cib(call) => cib_answer(call, code, data),
            Form::Paths(call) => {
                let list = |text: &str| {
                    let paths = text.lines().map(|path| element("xpath-query-path", &[("id", path)]));
                    format!("<xpath-query>{}</xpath-query>", paths.collect::<String>())
                };
                cib_answer(call, code, data.map(list).as_deref())
            }
            Form::Acknowledgement => acknowledged(-code),
            Form::Controller { task, reference } => {
                controller_answer(task, reference, source, "<node_state/>")
            }
            Form::Fencing(call) => fencing_answer(call, code, None),
            Form::Native(_) => native::encode(reply),
        }
    }
}

/// What an answer repeats of its question.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CibCall {
    operation: String,
    call: String,
    options: String,
}

/// Bits of `cib_callopt` and `st_callopt`.
pub(super) mod options {
    pub const XPATH: u32 = 0x2;
    pub const ALL_MATCHES: u32 = 0x4;
    pub const MAY_CREATE: u32 = 0x8;
    pub const NO_CHILDREN: u32 = 0x20;
    pub const PATHS: u32 = 0x40;
    pub const DRY_RUN: u32 = 0x200;
    pub const TRANSACTION: u32 = 0x400;
    pub const SCORES: u32 = 0x800;
    pub const SYNCHRONOUS: u32 = 0x1000;
    /// Of fencing: a person says that the node is down.
    pub const CONFIRMED: u32 = 0x8;
    /// Of the fencing history: forget it.
    pub const CLEAN_UP: u32 = 0x8_0000;
}

/// A call that no answer of this program fits.
const NOT_SUPPORTED: i32 = -95;

/// Milliseconds for a fencing that names no time (rule 4.50.1).
const FENCE_TIMEOUT: u64 = 120_000;

/// Refusals with Pacemaker's numbers for them.
pub(super) const ERRORS: [(RefusalCode, i32, &str); 15] = [
    (RefusalCode::NotFound, -6, "nothing in the CIB matches"),
    (RefusalCode::NotFound, -19, "no such device"),
    (RefusalCode::Exists, -17, "the object already exists"),
    (RefusalCode::Exists, -76, "the id is in use"),
    (RefusalCode::Invalid, -22, "the request is invalid"),
    (RefusalCode::MaskedValue, -22, "the request is invalid"),
    (RefusalCode::Unparsable, -22, "the request is invalid"),
    (RefusalCode::Schema, -203, "the result does not conform to the schema"),
    (RefusalCode::OldVersion, -205, "the update is older than the cluster's configuration"),
    (RefusalCode::Denied, -13, "permission denied"),
    (RefusalCode::Busy, -11, "the cluster is busy"),
    (RefusalCode::Failed, -201, "the request failed"),
    (RefusalCode::TimedOut, -62, "the request timed out"),
    (RefusalCode::PatchFailed, -206, "the patch does not apply"),
    (RefusalCode::DigestMismatch, -206, "the patch does not apply"),
];

/// The states of a fencing, in the order of the numbers that tools know them by.
pub const FENCE_STATES: [FenceState; 5] = [
    FenceState::Querying,
    FenceState::Executing,
    FenceState::Done,
    FenceState::Duplicate,
    FenceState::Failed,
];

/// Reads what a tool on the host of `node` says to a server.
#[must_use]
pub fn read(server: Server, message: &str, session: &str, node: &str) -> Wish {
    let Ok(xml) = Document::parse(message) else { return Wish::Answer(acknowledged(22)) };
    let root = xml.root_element();
    match server {
        Server::Cib => read_cib(root, session),
        Server::Attributes => read_attributes(root, node),
        Server::Controller => read_controller(root),
        Server::Fencing => read_fencing(root, session, node),
        Server::Native => match native::decode(message) {
            Some((client, request)) => Wish::Ask(request, Form::Native(client)),
            None => Wish::Answer(acknowledged(22)),
        },
    }
}

fn read_cib(root: Element<'_>, session: &str) -> Wish {
    let call = CibCall {
        operation: text_of(root, "cib_op"),
        call: text_of(root, "cib_callid"),
        options: text_of(root, "cib_callopt"),
    };
    let flags: u32 = number(root, "cib_callopt").unwrap_or(0);
    let has = |flag: u32| flags & flag != 0;
    let section = root.attr("cib_section").filter(|text| !text.is_empty()).map(str::to_owned);
    let (scope, xpath) = if has(options::XPATH) { (None, section) } else { (section, None) };
    let data = root.child("cib_calldata").and_then(|data| data.children().next());
    let operation = match (&*call.operation, data.map(|data| data.doc.element_to_string(data.id()))) {
        ("register", _) => {
            return Wish::Answer(element("cib-reply", &[("cib_op", "register"), ("cib_clientid", session)]));
        }
        ("cib_query", _) => {
            let (paths_only, no_children) = (has(options::PATHS), has(options::NO_CHILDREN));
            let form = if paths_only { Form::Paths(call) } else { Form::Cib(call) };
            return Wish::Ask(Request::Query(CibQuery { scope, xpath, paths_only, no_children }), form);
        }
        ("cib_create", Some(xml)) => Edit::Create { scope, xpath, xml },
        ("cib_modify", Some(xml)) => {
            Edit::Modify { scope, xpath, xml, allow_create: has(options::MAY_CREATE), score: true }
        }
        ("cib_replace", Some(xml)) => Edit::Replace { scope, xpath, xml },
        ("cib_delete" | "cib_delete_alt", data) => match (xpath, data) {
            (Some(xpath), _) => Edit::DeleteXpath { xpath, all: has(options::ALL_MATCHES) },
            (None, Some(xml)) => Edit::Delete { scope, xml },
            (None, None) => return Wish::Answer(cib_answer(&call, -22, None)),
        },
        ("cib_apply_diff", Some(xml)) => Edit::Patch { xml },
        ("cib_bump", _) => Edit::Bump,
        ("cib_upgrade", _) => Edit::Upgrade,
        ("cib_erase", _) => Edit::Erase,
        ("cib_commit_transact", Some(_)) if root.parent().is_none() => {
            let step = |step| match read_cib(step, session) {
                Wish::Ask(Request::Change(change), _) => Some(change.operation),
                _ => None,
            };
            match data.into_iter().flat_map(Element::children).map(step).collect() {
                Some(steps) => Edit::Transaction(steps),
                None => return Wish::Answer(cib_answer(&call, -22, None)),
            }
        }
        ("cib_notify", _) if root.attr("cib_notify_type") == Some("cib_diff_notify") => {
            return Wish::Watch(root.attr("cib_notify_activate") == Some("1"));
        }
        _ => return Wish::Answer(cib_answer(&call, NOT_SUPPORTED, None)),
    };
    Wish::Ask(Request::Change(CibChange { operation, dry_run: has(options::DRY_RUN) }), Form::Cib(call))
}

fn read_attributes(root: Element<'_>, node: &str) -> Wish {
    let given = |name: &str| root.attr(name).map(str::to_owned);
    let host = given("attr_host");
    let pattern = given("attr_regex");
    let name = given("attr_name").or_else(|| pattern.clone());
    let dampening = root.attr("attr_dampening").and_then(cib::value::parse_interval);
    let update = |name: String, pattern: bool, action: AttributeAction, dampening: Option<u64>| {
        let update = AttributeUpdate {
            utilization: root.attr("attr_set_type") == Some("utilization"),
            pattern,
            dampening,
            private: number::<u8>(root, "attr_is_private").is_some_and(|flag| flag != 0),
            set_id: given("attr_set"),
            action,
            ..AttributeUpdate::set(host.as_deref().unwrap_or(node), &name, "")
        };
        Wish::Ask(Request::UpdateAttribute(update), Form::Acknowledgement)
    };
    match (root.attr("task").unwrap_or_default(), name) {
        ("query", name) => Wish::Values { name, node: host },
        ("update" | "update-both", Some(name)) => {
            let action = given("attr_value").map_or(AttributeAction::Delete, AttributeAction::Set);
            let dampening = dampening.filter(|_| root.attr("task") == Some("update-both"));
            update(name, pattern.is_some(), action, dampening)
        }
        ("update-delay", Some(name)) => update(name, false, AttributeAction::Dampening, dampening),
        ("refresh", _) => update(String::new(), false, AttributeAction::Refresh, None),
        ("clear-failure", _) => {
            let (resource, operation) = (given("attr_resource"), given("attr_clear_operation"));
            let interval = root.attr("attr_clear_interval").and_then(cib::value::parse_interval);
            let cleanup = Request::Cleanup { resource, node: host, operation, interval, only_failed: true };
            Wish::Ask(cleanup, Form::Acknowledgement)
        }
        _ => Wish::Answer(acknowledged(95)),
    }
}

fn read_controller(root: Element<'_>) -> Wish {
    let task = text_of(root, "crm_task");
    if task == "hello" {
        return Wish::Nothing;
    }
    let data = root.child("crm_xml").and_then(|data| data.children().next());
    let reference = text_of(root, "reference");
    if let Some(request) = read_history_request(&task, data) {
        let task = if task == "reprobe" { "reprobe" } else { "lrm_invoke" };
        return Wish::Ask(request, Form::Controller { task: task.to_owned(), reference });
    }
    let of_node = |name: &str| {
        let given = root.attr(name).or_else(|| data.and_then(|data| data.attr(name)));
        given.filter(|text| !text.is_empty() && *text != "0").map(str::to_owned)
    };
    Wish::Controller { task, reference, node: of_node("uname").or_else(|| of_node("id")) }
}

/// What `crm_resource` asks for with `--cleanup` and `--refresh`.
fn read_history_request(task: &str, data: Option<Element<'_>>) -> Option<Request> {
    let node = data.and_then(|data| data.attr("on_node")).map(str::to_owned);
    let resource = data.and_then(|data| data.child("primitive")?.attr("id")).map(str::to_owned);
    let refresh = |resource, node| Request::Cleanup {
        resource,
        node,
        operation: None,
        interval: None,
        only_failed: false,
    };
    match task {
        "reprobe" => Some(refresh(None, node)),
        "lrm_delete" => Some(refresh(Some(resource?), Some(node?))),
        _ => None,
    }
}

fn read_fencing(root: Element<'_>, session: &str, node: &str) -> Wish {
    let call = CibCall {
        operation: text_of(root, "st_op"),
        call: text_of(root, "st_callid"),
        options: text_of(root, "st_callopt"),
    };
    let has = |flag: u32| number::<u32>(root, "st_callopt").is_some_and(|flags| flags & flag != 0);
    let data = root.child("st_calldata").and_then(|data| data.children().next()).unwrap_or(root);
    let milliseconds = |name: &str| number::<u32>(data, name).map(|seconds| u64::from(seconds) * 1000);
    let request = match (&*call.operation, data.attr("st_target").map(str::to_owned)) {
        ("register", _) => {
            return Wish::Answer(element("st-reply", &[("st_op", "register"), ("st_clientid", session)]));
        }
        // a fencing shows as a change of the CIB
        ("st_notify", _) => return Wish::Answer(acknowledged(0)),
        ("st_fence_history", target) if has(options::CLEAN_UP) => Request::ForgetFencing { target },
        ("st_fence_history", _) => return Wish::Fencing(call),
        ("st_fence", Some(target)) if has(options::CONFIRMED) => Request::ConfirmFenced { target },
        ("st_fence", Some(target)) => Request::Fence(FenceRequest {
            target: target.into(),
            action: text_of(data, "st_device_action").into(),
            timeout: milliseconds("st_timeout").filter(|timeout| *timeout > 0).unwrap_or(FENCE_TIMEOUT),
            delay: if data.attr("st_delay").is_some() { milliseconds("st_delay") } else { Some(0) },
            tolerance: number(data, "st_tolerance").unwrap_or(0),
            client: node.to_owned(),
        }),
        _ => return Wish::Answer(fencing_answer(&call, NOT_SUPPORTED, None)),
    };
    Wish::Ask(request, Form::Fencing(call))
}

/// The event that the CIB has changed (rule 4.97.3). Its patch has versions only and applies to no older copy, so the
/// tool queries the CIB again, under access control.
#[must_use]
pub fn change_notice(version: Version) -> String {
    let mut xml = Fragment::new();
    xml.open("notify").attribute("t", "cib_notify").attribute("subt", "cib_diff_notify");
    xml.attribute("cib_op", "cib_modify").attribute("cib_rc", 0);
    xml.open("cib_update_result").open("diff").attribute("format", 2).open("version");
    for end in ["source", "target"] {
        xml.open(end).attribute("admin_epoch", version.admin_epoch).attribute("epoch", version.epoch);
        xml.attribute("num_updates", version.num_updates).close();
    }
    xml.finish()
}

/// The answer that only says how it went: 0, or an errno.
#[must_use]
pub fn acknowledged(status: i32) -> String {
    element("ack", &[("status", &status.to_string())])
}

/// The answer to a call of the CIB. `code`: 0 or a negative error.
#[must_use]
pub fn cib_answer(call: &CibCall, code: i32, data: Option<&str>) -> String {
    let mut xml = Document::new("cib-reply");
    let root = xml.root();
    set(&mut xml, root, "t", "cib");
    set(&mut xml, root, "cib_op", &call.operation);
    set(&mut xml, root, "cib_callid", &call.call);
    set(&mut xml, root, "cib_callopt", &call.options);
    set(&mut xml, root, "cib_rc", &code.to_string());
    if let Some(data) = data.and_then(|data| Document::parse(data).ok()) {
        let place = xml.append_element(root, "cib_calldata");
        let copy = xml.import(place, None, &data, data.root());
        show_as_before(&mut xml, copy);
    }
    xml.to_string()
}

/// Tools of the releases that speak this version of the protocol know words where newer ones have moments, and no schema
/// after this one, without which they show nothing (rule 4.97.8).
fn show_as_before(xml: &mut Document, from: NodeId) {
    const NEWEST: (u32, u32) = (3, 9);
    let is_newer = |name: &str| {
        let (major, minor) = name.strip_prefix("pacemaker-")?.split_once('.')?;
        Some((major.parse().ok()?, minor.parse().ok()?) > NEWEST)
    };
    if xml.attribute(from, "validate-with").and_then(is_newer) == Some(true) {
        set(xml, from, "validate-with", &format!("pacemaker-{}.{}", NEWEST.0, NEWEST.1));
    }
    // that of 2.1.5: later tools show an empty cluster if the CIB's is newer than their own
    const FEATURE_SET: &str = "3.16.2";
    if xml.name(from) == "cib" {
        set(xml, from, "crm_feature_set", FEATURE_SET);
    }
    crate::state_form::convert_to_words(xml, from);
}

/// The values of an attribute.
#[must_use]
pub fn values(name: Option<&str>, found: &[AttributeValue]) -> String {
    let mut xml = Document::new("attrd_reply");
    let root = xml.root();
    set(&mut xml, root, "t", "attrd");
    set(&mut xml, root, "subt", "query");
    if let Some(name) = name.filter(|_| !found.is_empty()) {
        set(&mut xml, root, "attr_name", name);
    }
    for value in found {
        let one = xml.append_element(root, "node");
        set(&mut xml, one, "attr_host", &value.node);
        set(&mut xml, one, "attr_value", &value.value);
    }
    xml.to_string()
}

/// The answer to a call of fencing.
#[must_use]
pub fn fencing_answer(call: &CibCall, code: i32, data: Option<&str>) -> String {
    let mut xml = Document::new("st-reply");
    let root = xml.root();
    let status = if code == 0 { "0" } else { "3" };
    for (name, value) in [
        ("t", "stonith-ng"),
        ("st_op", &call.operation),
        ("st_callid", &call.call),
        ("st_callopt", &call.options),
        ("st_rc", &code.to_string()),
        ("rc-code", if code == 0 { "0" } else { "1" }),
        ("op-status", status),
    ] {
        set(&mut xml, root, name, value);
    }
    if let Some(data) = data.and_then(|data| Document::parse(data).ok()) {
        let place = xml.append_element(root, "st_calldata");
        xml.import(place, None, &data, data.root());
    }
    xml.to_string()
}

/// What the controller says: the answer that comes by itself after an acknowledgement.
#[must_use]
pub fn controller_answer(task: &str, reference: &str, source: &str, content: &str) -> String {
    let mut xml = Document::new("message");
    let root = xml.root();
    for (name, value) in [
        ("t", "crmd"),
        ("subt", "response"),
        ("version", crate::join::FEATURE_SET),
        ("reference", reference),
        ("crm_task", task),
        ("src", source),
    ] {
        set(&mut xml, root, name, value);
    }
    let place = xml.append_element(root, "crm_xml");
    if let Ok(content) = Document::parse(content) {
        xml.import(place, None, &content, content.root());
    }
    xml.to_string()
}

fn error_code(refusal: &Refusal) -> i32 {
    ERRORS.iter().find(|(code, ..)| *code == refusal.code).map_or(-201, |(_, number, _)| *number)
}

pub(super) fn element(name: &str, attributes: &[(&str, &str)]) -> String {
    let mut xml = Document::new(name);
    let root = xml.root();
    attributes.iter().for_each(|(name, value)| set(&mut xml, root, name, value));
    xml.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn queries_and_changes_of_the_reference_are_read() {
        let wish = |text: &str| read(Server::Cib, text, "s", "far");
        let Wish::Ask(Request::Query(query), _) =
            wish(r#"<cib_command t="cib" cib_op="cib_query" cib_section="constraints" cib_callopt="4352"/>"#)
        else {
            panic!("no query")
        };
        assert_eq!((query.scope.as_deref(), query.xpath), (Some("constraints"), None));
        let Wish::Ask(Request::Change(change), _) = wish(
            r#"<cib_command cib_op="cib_modify" cib_section="nodes" cib_callopt="4104"><cib_calldata><nodes/></cib_calldata></cib_command>"#,
        ) else {
            panic!("no change")
        };
        let expected = Edit::Modify {
            scope: Some("nodes".to_owned()),
            xpath: None,
            xml: "<nodes/>".to_owned(),
            allow_create: true,
            score: true,
        };
        assert_eq!((change.operation, change.dry_run), (expected, false));
        assert!(
            matches!(wish("<cib_command cib_op='cib_commit_transact'/>"), Wish::Answer(text) if text.contains("-95"))
        );
    }

    #[test]
    fn attributes_are_those_of_the_remote_node_unless_another_is_named() {
        let wish = |text: &str| read(Server::Attributes, text, "s", "far");
        let set = wish(r#"<a t="attrd" task="update" attr_name="x" attr_value="1"/>"#);
        let update = |update| Wish::Ask(Request::UpdateAttribute(update), Form::Acknowledgement);
        assert_eq!(set, update(AttributeUpdate::set("far", "x", "1")));
        let delete = wish(r#"<a t="attrd" task="update" attr_name="x" attr_host="node1"/>"#);
        assert_eq!(delete, update(AttributeUpdate::delete("node1", "x")));
    }

    #[test]
    fn rule_4_97_8_old_tools_see_words_instead_of_moments() {
        let data = r#"<status><node_state id="1" in_ccm="1800000000" crmd="0"/></status>"#;
        let answer = cib_answer(&CibCall::default(), 0, Some(data));
        assert!(answer.contains(r#"in_ccm="true" crmd="offline""#), "{answer}");
        let shown = |schema: &str| {
            let data = format!("<cib validate-with='pacemaker-{schema}'/>");
            cib_answer(&CibCall::default(), 0, Some(&data)).contains("pacemaker-3.9")
        };
        assert_eq!(["3.8", "3.10", "4.0"].map(shown), [false, true, true]);
    }
}
