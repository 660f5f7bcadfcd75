//! What cluster and remote host say to each other (rules 4.93 to 4.95), as values, with their XML.
//!
//! Unknown attributes are ignored, and missing ones have a value that says nothing: releases differ.

use std::collections::BTreeMap;

use xml::{Document, Element, NodeId};

use super::proxy::Proxy;
use crate::operation::{AgentName, ExitCode, Op};
use crate::text::printable;
use crate::watch::{Alarm, WatchKind, WatchReport};

/// The version of the protocol that this program announces (rule 4.90.2).
pub const VERSION: &str = "1.1";

/// The release of Systole, which a cluster node announces beside it.
pub const RELEASE: &str = env!("CARGO_PKG_VERSION");

/// Errors in [`Reply::code`] (rule 4.93.3).
pub mod errno {
    pub const BUSY: i64 = -16;
    pub const UNKNOWN_RESOURCE: i64 = -19;
    pub const VERSION: i64 = -71;
    pub const UNSUPPORTED: i64 = -95;
    /// Only from Systole's daemon: another cluster node has connected since.
    pub const SUPERSEDED: i64 = -116;
}

/// `lrmd_callopt` of a registration: recurring operations end with the last connection (rule 4.93.7).
const DROP_RECURRING: &str = "3";

/// `lrmd_callopt` of an operation: a repeated result is told only when it changes.
const TELL_CHANGES: &str = "4";

/// The most characters of a watcher's text, which goes into the CIB and the events.
const MAX_WATCH_TEXT: usize = 500;

/// Cluster to remote host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// The first of a connection.
    Register {
        client: String,
        version: String,
        provider: bool,
        /// Empty for Pacemaker.
        release: String,
    },
    /// Which agent a resource is known with.
    Info {
        resource: String,
    },
    RegisterResource {
        resource: String,
        agent: AgentName,
    },
    UnregisterResource {
        resource: String,
    },
    Execute(Run),
    /// Ends a recurring operation.
    Cancel {
        resource: String,
        action: Op,
        interval: u64,
    },
    Poke,
    /// The watchdog's time that the cluster relies on, in milliseconds. Not answered.
    Check {
        watchdog: Option<String>,
    },
    /// For a tool on the remote host.
    Forward(Proxy),
    /// Something that only other releases know.
    Other(String),
}

/// An operation to be carried out (rule 4.93.5). All times in milliseconds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Run {
    pub resource: String,
    pub action: Op,
    pub interval: u64,
    pub timeout: u64,
    pub start_delay: u64,
    /// Comes back with the result.
    pub mark: String,
    pub parameters: BTreeMap<String, String>,
}

/// Remote host to cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// To the request with this number.
    Reply {
        to: u64,
        reply: Reply,
    },
    Notice(Notice),
}

/// The answer to a request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reply {
    /// 0, a negative errno, or the number of an operation's call (rule 4.93.3).
    pub code: i64,
    /// Of the answer to [`Command::Register`].
    pub registered: Option<Registered>,
    /// Of the answer to [`Command::Info`].
    pub agent: Option<AgentName>,
}

/// What a remote host says of itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Registered {
    pub client: String,
    pub version: String,
    /// Seconds since its daemon was started; older releases do not tell.
    pub uptime: Option<u64>,
    /// `PCMK_node_start_state` of the host.
    pub start_state: Option<String>,
}

/// What a remote host says by itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notice {
    Result(RunResult),
    /// Only from Systole's daemon.
    Watch(WatchReport),
    Poked,
    /// Somebody else has connected (rule 4.95.4).
    NewClient,
    /// Of a tool there.
    Proxy(Proxy),
    /// Nothing that concerns the cluster.
    Other(String),
}

/// How an operation ended (rule 4.93.6).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RunResult {
    pub call: i64,
    pub run: Run,
    pub exit_code: ExitCode,
    /// `op-status` (rule 4.2.4).
    pub status: i32,
    pub exit_reason: String,
    pub output: String,
    /// Milliseconds.
    pub executed: u64,
    pub queued: u64,
    /// Epoch seconds; 0 if unknown.
    pub started: i64,
}

impl Command {
    /// The request with this number.
    #[must_use]
    pub fn to_xml(&self, number: u64) -> String {
        let mut xml = match self {
            Command::Forward(proxy) => proxy.to_document(),
            _ => Document::new("lrmd_command"),
        };
        let root = xml.root();
        set(&mut xml, root, "lrmd_op", self.operation());
        if !matches!(self, Command::Forward(_)) {
            set(&mut xml, root, "t", "lrmd");
        }
        self.write(&mut xml);
        set(&mut xml, root, "lrmd_remote_msg_id", &number.to_string());
        set(&mut xml, root, "lrmd_remote_msg_type", "request");
        xml.to_string()
    }

    fn operation(&self) -> &str {
        match self {
            Command::Register { .. } => "register",
            Command::Info { .. } => "lrmd_rsc_info",
            Command::RegisterResource { .. } => "lrmd_rsc_register",
            Command::UnregisterResource { .. } => "lrmd_rsc_unregister",
            Command::Execute(_) => "lrmd_rsc_exec",
            Command::Cancel { .. } => "lrmd_rsc_cancel",
            Command::Poke => "lrmd_rsc_poke",
            Command::Check { .. } => "lrmd_check",
            Command::Forward(_) => "ipc_fwd",
            Command::Other(operation) => operation,
        }
    }

    fn write(&self, xml: &mut Document) {
        let root = xml.root();
        match self {
            Command::Register { client, version, provider, release } => {
                set(xml, root, "systole_release", release);
                set(xml, root, "lrmd_clientname", client);
                set(xml, root, "lrmd_protocol_version", version);
                set(xml, root, "lrmd_is_ipc_provider", if *provider { "true" } else { "false" });
            }
            Command::Info { resource } | Command::UnregisterResource { resource } => {
                resource_data(xml, "0", "0", resource);
            }
            Command::RegisterResource { resource, agent } => {
                let data = resource_data(xml, DROP_RECURRING, "0", resource);
                write_agent(xml, data, agent);
            }
            Command::Execute(run) => {
                let data = resource_data(xml, TELL_CHANGES, &run.timeout.to_string(), &run.resource);
                write_run(xml, data, run);
                write_parameters(xml, data, &run.parameters);
            }
            Command::Cancel { resource, action, interval } => {
                let data = resource_data(xml, "0", "0", resource);
                set(xml, data, "lrmd_rsc_action", action.as_str());
                set(xml, data, "lrmd_rsc_interval", &interval.to_string());
            }
            Command::Check { watchdog } => {
                let data = xml.append_element(root, "lrmd_calldata");
                let data = xml.append_element(data, "lrmd_op");
                if let Some(time) = watchdog {
                    set(xml, data, "lrmd_watchdog", time);
                }
            }
            // without the element Pacemaker 3.0.0 logs a failed assertion each time
            Command::Poke => {
                resource_data(xml, "0", "0", "");
            }
            Command::Forward(_) | Command::Other(_) => {}
        }
    }

    /// Reads a request; nothing if it is none. Gives its number as well.
    #[must_use]
    pub fn read(text: &str) -> Option<(u64, Command)> {
        let xml = Document::parse(text).ok()?;
        let root = xml.root_element();
        let number = number(root, "lrmd_remote_msg_id")?;
        if root.name() == "lrmd_ipc_proxy" {
            return Some((number, Command::Forward(Proxy::read(root)?)));
        }
        let data = root.child("lrmd_calldata").and_then(|data| data.children().next());
        let of_data = |name: &str| data.and_then(|data| data.attr(name)).unwrap_or_default().to_owned();
        let resource = of_data("lrmd_rsc_id");
        let command = match root.attr("lrmd_op")? {
            "register" => Command::Register {
                client: text_of(root, "lrmd_clientname"),
                version: text_of(root, "lrmd_protocol_version"),
                provider: root.attr("lrmd_is_ipc_provider") == Some("true"),
                release: text_of(root, "systole_release"),
            },
            "lrmd_rsc_info" => Command::Info { resource },
            "lrmd_rsc_register" => Command::RegisterResource { resource, agent: agent(data?)? },
            "lrmd_rsc_unregister" => Command::UnregisterResource { resource },
            "lrmd_rsc_exec" => Command::Execute(read_run(data?)),
            "lrmd_rsc_cancel" => Command::Cancel {
                resource,
                action: of_data("lrmd_rsc_action").into(),
                interval: data.and_then(|data| self::number(data, "lrmd_rsc_interval")).unwrap_or(0),
            },
            "lrmd_rsc_poke" => Command::Poke,
            "lrmd_check" => Command::Check {
                watchdog: data.and_then(|data| data.attr("lrmd_watchdog")).map(str::to_owned),
            },
            other => Command::Other(other.to_owned()),
        };
        Some((number, command))
    }
}

impl Answer {
    /// Its text.
    #[must_use]
    pub fn to_xml(&self) -> String {
        match self {
            Answer::Reply { to, reply } => reply.to_xml(*to),
            Answer::Notice(notice) => notice.to_xml(),
        }
    }

    /// Reads what a remote host says; nothing if it makes no sense.
    #[must_use]
    pub fn read(text: &str) -> Option<Answer> {
        let xml = Document::parse(text).ok()?;
        let root = xml.root_element();
        match root.attr("lrmd_remote_msg_type")? {
            "reply" => {
                Some(Answer::Reply { to: number(root, "lrmd_remote_msg_id")?, reply: Reply::read(root) })
            }
            "notify" => Notice::read(root).map(Answer::Notice),
            _ => None,
        }
    }
}

impl Reply {
    fn to_xml(&self, to: u64) -> String {
        let mut xml = Document::new("lrmd_reply");
        let root = xml.root();
        set(&mut xml, root, "lrmd_rc", &self.code.to_string());
        set(&mut xml, root, "lrmd_callid", &if self.code > 0 { self.code } else { 0 }.to_string());
        if let Some(registered) = &self.registered {
            set(&mut xml, root, "lrmd_op", "register");
            set(&mut xml, root, "lrmd_clientid", &registered.client);
            set(&mut xml, root, "lrmd_protocol_version", &registered.version);
            if let Some(uptime) = registered.uptime {
                set(&mut xml, root, "uptime", &uptime.to_string());
            }
            if let Some(state) = &registered.start_state {
                set(&mut xml, root, "node_start_state", state);
            }
        }
        if let Some(agent) = &self.agent {
            write_agent(&mut xml, root, agent);
        }
        set(&mut xml, root, "lrmd_remote_msg_id", &to.to_string());
        set(&mut xml, root, "lrmd_remote_msg_type", "reply");
        xml.to_string()
    }

    fn read(root: Element<'_>) -> Reply {
        let registered = root.attr("lrmd_clientid").map(|client| Registered {
            client: client.to_owned(),
            version: text_of(root, "lrmd_protocol_version"),
            uptime: number(root, "uptime"),
            start_state: root.attr("node_start_state").map(str::to_owned),
        });
        Reply { code: number(root, "lrmd_rc").unwrap_or(0), registered, agent: agent(root) }
    }
}

impl Notice {
    fn to_xml(&self) -> String {
        let mut xml = match self {
            Notice::Proxy(proxy) => proxy.to_document(),
            _ => Document::new("lrmd_notify"),
        };
        let root = xml.root();
        match self {
            Notice::Result(result) => {
                set(&mut xml, root, "lrmd_op", "lrmd_rsc_exec");
                result.write(&mut xml);
            }
            Notice::Watch(report) => write_watch(&mut xml, report),
            Notice::Poked => set(&mut xml, root, "lrmd_op", "lrmd_rsc_poke"),
            Notice::NewClient => set(&mut xml, root, "lrmd_op", "lrmd_rsc_new_client"),
            Notice::Other(operation) => set(&mut xml, root, "lrmd_op", operation),
            Notice::Proxy(_) => {}
        }
        set(&mut xml, root, "lrmd_remote_msg_id", "0");
        set(&mut xml, root, "lrmd_remote_msg_type", "notify");
        xml.to_string()
    }

    fn read(root: Element<'_>) -> Option<Notice> {
        if root.name() == "lrmd_ipc_proxy" {
            return Proxy::read(root).map(Notice::Proxy);
        }
        Some(match root.attr("lrmd_op")? {
            "lrmd_rsc_exec" => Notice::Result(RunResult::read(root)),
            "systole_watch" => Notice::Watch(read_watch(root)),
            "lrmd_rsc_poke" => Notice::Poked,
            "lrmd_rsc_new_client" => Notice::NewClient,
            other => Notice::Other(other.to_owned()),
        })
    }
}

impl RunResult {
    fn write(&self, xml: &mut Document) {
        let root = xml.root();
        set(xml, root, "lrmd_callid", &self.call.to_string());
        set(xml, root, "lrmd_rsc_id", &self.run.resource);
        write_run(xml, root, &self.run);
        set(xml, root, "lrmd_exec_rc", &self.exit_code.to_string());
        set(xml, root, "lrmd_exec_op_status", &self.status.to_string());
        set(xml, root, "lrmd_exec_time", &self.executed.to_string());
        set(xml, root, "lrmd_queue_time", &self.queued.to_string());
        set(xml, root, "lrmd_run_time", &self.started.to_string());
        set(xml, root, "lrmd_rcchange_time", &self.started.to_string());
        if !self.exit_reason.is_empty() {
            set(xml, root, "lrmd_rsc_exit_reason", &self.exit_reason);
        }
        if !self.output.is_empty() {
            set(xml, root, "lrmd_rsc_output", &self.output);
        }
        write_parameters(xml, root, &self.run.parameters);
    }

    fn read(root: Element<'_>) -> RunResult {
        RunResult {
            call: number(root, "lrmd_callid").unwrap_or(0),
            run: read_run(root),
            // nothing that says how it ended is no success
            exit_code: number(root, "lrmd_exec_rc").map_or(ExitCode::ERROR, ExitCode),
            status: number(root, "lrmd_exec_op_status").unwrap_or(4),
            exit_reason: text_of(root, "lrmd_rsc_exit_reason"),
            output: text_of(root, "lrmd_rsc_output"),
            executed: number(root, "lrmd_exec_time").unwrap_or(0),
            queued: number(root, "lrmd_queue_time").unwrap_or(0),
            started: number(root, "lrmd_run_time").unwrap_or(0),
        }
    }
}

fn write_watch(xml: &mut Document, report: &WatchReport) {
    let root = xml.root();
    set(xml, root, "lrmd_op", "systole_watch");
    set(xml, root, "lrmd_rsc_id", &report.resource);
    match &report.kind {
        WatchKind::Watching(subject) => set(xml, root, "text", subject),
        WatchKind::Alarm(Alarm { cause, age }) => {
            set(xml, root, "text", cause);
            set(xml, root, "alarm_age", &age.to_string());
        }
    }
}

fn read_watch(from: Element<'_>) -> WatchReport {
    let text = text_of(from, "text").chars().take(MAX_WATCH_TEXT).collect();
    let kind = match number(from, "alarm_age") {
        Some(age) => WatchKind::Alarm(Alarm { cause: text, age }),
        None => WatchKind::Watching(text),
    };
    WatchReport { resource: text_of(from, "lrmd_rsc_id"), kind }
}

/// The element that names a request's resource.
fn resource_data(xml: &mut Document, options: &str, timeout: &str, resource: &str) -> NodeId {
    let root = xml.root();
    set(xml, root, "lrmd_timeout", timeout);
    set(xml, root, "lrmd_callopt", options);
    let data = xml.append_element(root, "lrmd_calldata");
    let data = xml.append_element(data, "lrmd_rsc");
    set(xml, data, "lrmd_rsc_id", resource);
    data
}

fn write_run(xml: &mut Document, to: NodeId, run: &Run) {
    set(xml, to, "lrmd_rsc_action", run.action.as_str());
    set(xml, to, "lrmd_rsc_interval", &run.interval.to_string());
    set(xml, to, "lrmd_timeout", &run.timeout.to_string());
    set(xml, to, "lrmd_rsc_start_delay", &run.start_delay.to_string());
    set(xml, to, "lrmd_rsc_userdata_str", &run.mark);
}

fn read_run(from: Element<'_>) -> Run {
    Run {
        resource: text_of(from, "lrmd_rsc_id"),
        action: text_of(from, "lrmd_rsc_action").into(),
        interval: number(from, "lrmd_rsc_interval").unwrap_or(0),
        timeout: number(from, "lrmd_timeout").unwrap_or(0),
        start_delay: number(from, "lrmd_rsc_start_delay").unwrap_or(0),
        mark: text_of(from, "lrmd_rsc_userdata_str"),
        parameters: read_parameters(from),
    }
}

/// Parameters are attributes; one that cannot be an attribute's name is an element.
fn write_parameters(xml: &mut Document, to: NodeId, parameters: &BTreeMap<String, String>) {
    let all = xml.append_element(to, "attributes");
    for (name, value) in parameters {
        if is_attribute_name(name) {
            set(xml, all, name, value);
        } else {
            let one = xml.append_element(all, "param");
            set(xml, one, "name", name);
            set(xml, one, "value", value);
        }
    }
}

fn read_parameters(from: Element<'_>) -> BTreeMap<String, String> {
    let Some(all) = from.child("attributes") else { return BTreeMap::new() };
    let plain = all.attributes().map(|(name, value)| (name.to_owned(), value.to_owned()));
    let named = all.children_named("param");
    let named = named.map(|one| (text_of(one, "name"), text_of(one, "value")));
    plain.chain(named).collect()
}

fn is_attribute_name(name: &str) -> bool {
    let allowed = |character: char| character.is_ascii_alphanumeric() || matches!(character, '_' | '-' | '.');
    name.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_') && name.chars().all(allowed)
}

fn write_agent(xml: &mut Document, to: NodeId, agent: &AgentName) {
    set(xml, to, "lrmd_class", &agent.class);
    if let Some(provider) = &agent.provider {
        set(xml, to, "lrmd_provider", provider);
    }
    set(xml, to, "lrmd_type", &agent.agent_type);
}

fn agent(from: Element<'_>) -> Option<AgentName> {
    Some(AgentName {
        class: from.attr("lrmd_class")?.to_owned(),
        provider: from.attr("lrmd_provider").map(str::to_owned),
        agent_type: from.attr("lrmd_type")?.to_owned(),
    })
}

pub(super) fn set(xml: &mut Document, to: NodeId, name: &str, value: &str) {
    xml.set_attribute(to, name, &printable(value));
}

pub(super) fn text_of(from: Element<'_>, name: &str) -> String {
    from.attr(name).unwrap_or_default().to_owned()
}

pub(super) fn number<T: std::str::FromStr>(from: Element<'_>, name: &str) -> Option<T> {
    from.attr(name)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// The example of rule 4.93.5, as a cluster of the reference sent it.
    #[test]
    fn a_request_of_the_reference_is_read() {
        let text = r#"<lrmd_command t="lrmd" lrmd_op="lrmd_rsc_exec" lrmd_timeout="20000" lrmd_callopt="4"
            lrmd_remote_msg_id="8" lrmd_remote_msg_type="request"><lrmd_calldata>
            <lrmd_rsc lrmd_rsc_id="d1" lrmd_rsc_action="monitor" lrmd_rsc_interval="3000" lrmd_timeout="20000"
              lrmd_rsc_start_delay="0" lrmd_rsc_userdata_str="6:5:0:457eb0c7">
              <attributes CRM_meta_name="monitor" crm_feature_set="3.20.0"/></lrmd_rsc></lrmd_calldata></lrmd_command>"#;
        let Some((8, Command::Execute(run))) = Command::read(text) else {
            panic!("{:?}", Command::read(text))
        };
        assert_eq!((run.resource.as_str(), run.action.as_str(), run.interval), ("d1", "monitor", 3000));
        assert_eq!((run.mark.as_str(), run.parameters.len()), ("6:5:0:457eb0c7", 2));
    }

    /// The answers of rule 4.93.5.
    #[test]
    fn answers_of_the_reference_are_read() {
        let reply = r#"<lrmd_reply lrmd_rc="9" lrmd_callid="9" lrmd_remote_msg_id="8" lrmd_remote_msg_type="reply"/>"#;
        let expected = Answer::Reply { to: 8, reply: Reply { code: 9, ..Reply::default() } };
        assert_eq!(Answer::read(reply), Some(expected));
        let result = r#"<lrmd_notify lrmd_op="lrmd_rsc_exec" lrmd_callid="9" lrmd_rsc_id="d1" lrmd_rsc_action="monitor"
            lrmd_rsc_interval="3000" lrmd_timeout="20000" lrmd_rsc_start_delay="0" lrmd_rsc_deleted="0"
            lrmd_exec_rc="7" lrmd_exec_op_status="0" lrmd_run_time="1797608698" lrmd_rcchange_time="0"
            lrmd_exec_time="30" lrmd_queue_time="0" lrmd_rsc_userdata_str="6:5:0:457"
            lrmd_remote_msg_id="0" lrmd_remote_msg_type="notify"><attributes a="b"/></lrmd_notify>"#;
        let Some(Answer::Notice(Notice::Result(result))) = Answer::read(result) else { panic!("no result") };
        assert_eq!((result.exit_code.0, result.status, result.executed), (7, 0, 30));
    }

    #[test]
    fn what_makes_no_sense_is_nothing() {
        for text in ["", "<a/>", "<lrmd_command", r#"<lrmd_reply lrmd_remote_msg_type="reply"/>"#] {
            assert_eq!((Command::read(text), Answer::read(text)), (None, None), "{text}");
        }
    }

    fn word() -> impl Strategy<Value = String> {
        "[a-zA-Z0-9 <>&\"'\t\n\u{e4}\u{1f600}:#-]{0,12}"
    }

    fn any_agent() -> impl Strategy<Value = AgentName> {
        (word(), proptest::option::of(word()), word()).prop_map(|(class, provider, agent_type)| AgentName {
            class,
            provider,
            agent_type,
        })
    }

    prop_compose! {
        fn any_run()(
            resource in word(), action in word(), interval: u64, timeout: u64, start_delay: u64, mark in word(),
            parameters in proptest::collection::btree_map("[a-zA-Z0-9_ -]{1,8}", word(), 0..5),
        ) -> Run {
            Run { resource, action: action.into(), interval, timeout, start_delay, mark, parameters }
        }
    }

    proptest! {
        #[test]
        fn requests_arrive_as_they_were_sent(
            number: u64, resource in word(), agent in any_agent(), run in any_run(), provider: bool,
        ) {
            let register = Command::Register { client: resource.clone(), version: VERSION.to_owned(), provider, release: RELEASE.to_owned() };
            for command in [
                register,
                Command::Info { resource: resource.clone() },
                Command::RegisterResource { resource: resource.clone(), agent },
                Command::UnregisterResource { resource: resource.clone() },
                Command::Cancel { resource: resource.clone(), action: run.action.clone(), interval: run.interval },
                Command::Execute(run),
                Command::Poke,
                Command::Check { watchdog: Some(resource) },
            ] {
                prop_assert_eq!(Command::read(&command.to_xml(number)), Some((number, command)));
            }
        }

        #[test]
        fn answers_arrive_as_they_were_sent(
            run in any_run(), to: u64, code: i64, agent in any_agent(), reason in word(), exit_code in any::<i32>().prop_map(ExitCode), status: i32,
        ) {
            let result = RunResult {
                call: code, run, exit_code, status, exit_reason: reason.clone(), output: reason.clone(),
                executed: to, queued: 1, started: 2,
            };
            let registered = Registered {
                client: reason.clone(), version: reason, uptime: Some(to), start_state: None,
            };
            for answer in [
                Answer::Reply { to, reply: Reply { code, registered: Some(registered), agent: Some(agent) } },
                Answer::Notice(Notice::Result(result)),
                Answer::Notice(Notice::Poked),
                Answer::Notice(Notice::NewClient),
            ] {
                prop_assert_eq!(Answer::read(&answer.to_xml()), Some(answer));
            }
        }
    }
}
