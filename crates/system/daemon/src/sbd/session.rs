//! One connection of sbd: its requests and their answers, without IO (rule 4.60.9).

use cluster::remote::tools::{acknowledged, controller_answer};
use cluster::text::Fragment;
use cluster::{Health, Peer};
use xml::{Document, Element};

use super::frame::{Frame, Layout};

/// The status of an acknowledgement whose answer follows as an event.
const ANSWER_FOLLOWS: i32 = 112;

/// It has no patch, so sbd queries again.
const CHANGE_NOTICE: &str =
    r#"<notify t="cib_notify" subt="cib_diff_notify" cib_op="cib_modify" cib_rc="0"/>"#;

/// What there is to tell.
#[derive(Clone, Copy, Debug)]
pub(super) struct Report {
    pub health: Health,
    /// Epoch seconds at which the node's thread last ran.
    pub last_good: i64,
    /// The node has shut down cleanly.
    pub has_left: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Outgoing {
    Response(Vec<u8>),
    Event(Vec<u8>),
}

/// Why a connection is closed.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Refusal {
    #[error("its request is malformed or too long")]
    Malformed,
    #[error("only sbd is served; other programs must use the command-line tools or the API")]
    NotSbd,
    #[error("its request is not supported")]
    Unsupported,
}

#[derive(Debug)]
pub(super) struct Session {
    /// The `validate-with` of the summary.
    schema: &'static str,
    is_registered: bool,
    /// Set while the client wants change notices.
    subscription: Option<Layout>,
    /// The health at the last query or notice.
    told: Option<Health>,
}

impl Session {
    pub(super) fn new(schema: &'static str) -> Session {
        Session { schema, is_registered: false, subscription: None, told: None }
    }

    pub(super) fn answer(
        &mut self,
        bytes: &[u8],
        node: &Peer,
        report: Report,
    ) -> Result<Vec<Outgoing>, Refusal> {
        let frame = Frame::decode(bytes).ok_or(Refusal::Malformed)?;
        let document = Document::parse(frame.text).map_err(|_| Refusal::Malformed)?;
        let request = document.root_element();
        let (response, event) = match request.attr("crm_task") {
            Some("ping") => (acknowledged(ANSWER_FOLLOWS), Some(ping_answer(request, node, report))),
            Some(_) => return Err(Refusal::Unsupported),
            None => (self.cib_answer(request, frame.layout, node, report.health)?, None),
        };
        let encode = |text: String| frame.layout.encode(frame.id, &text);
        let response = frame.wants_response.then(|| Outgoing::Response(encode(response)));
        Ok(response.into_iter().chain(event.map(encode).map(Outgoing::Event)).collect())
    }

    /// A change notice, if one is due.
    pub(super) fn notice(&mut self, health: Health) -> Option<Outgoing> {
        let layout = self.subscription?;
        (self.told.replace(health) != Some(health)).then(|| Outgoing::Event(layout.encode(0, CHANGE_NOTICE)))
    }

    fn cib_answer(
        &mut self,
        request: Element<'_>,
        layout: Layout,
        node: &Peer,
        health: Health,
    ) -> Result<String, Refusal> {
        let given = |name| request.attr(name).unwrap_or_default();
        let mut xml = Fragment::new();
        xml.open("cib-reply").attribute("t", "cib").attribute("cib_op", given("cib_op"));
        xml.attribute("cib_callid", given("cib_callid"))
            .attribute("cib_clientid", "sbd")
            .attribute("cib_rc", 0);
        match given("cib_op") {
            // any other program would take the summary for a cluster without resources
            "register" if given("cib_clientname").starts_with("sbd") => self.is_registered = true,
            _ if !self.is_registered => return Err(Refusal::NotSbd),
            "noop" => {}
            "cib_notify" => {
                self.subscription = (given("cib_notify_activate") == "1").then_some(layout);
                return Ok(acknowledged(0));
            }
            "cib_query" => {
                self.told = Some(health);
                write_summary(xml.open("cib_calldata"), self.schema, node, health);
            }
            _ => return Err(Refusal::Unsupported),
        }
        Ok(xml.finish())
    }
}

fn ping_answer(request: Element<'_>, node: &Peer, report: Report) -> String {
    let mut xml = Fragment::new();
    xml.open("ping_response").attribute("crm_subsystem", "pacemakerd").attribute("result", "ok");
    xml.attribute("pacemakerd_state", if report.has_left { "shutdown_complete" } else { "running" });
    xml.attribute("crm-timestamp", report.last_good);
    controller_answer("ping", request.attr("reference").unwrap_or_default(), &node.name, &xml.finish())
}

/// The smallest CIB from which sbd derives `health`.
fn write_summary(xml: &mut Fragment, schema: &str, node: &Peer, health: Health) {
    xml.open("cib").attribute("validate-with", schema).attribute("crm_feature_set", "3.0.14");
    xml.attribute("admin_epoch", 0).attribute("epoch", 1).attribute("num_updates", 0);
    xml.attribute("have-quorum", u8::from(matches!(health, Health::Healthy | Health::Unclean)));
    if health != Health::Unknown {
        xml.attribute("dc-uuid", node.id);
    }
    xml.open("configuration").open("crm_config").close();
    xml.open("nodes").open("node").attribute("id", node.id).attribute("uname", &node.name).close().close();
    xml.open("resources").close().open("constraints").close().close();
    xml.open("status").open("node_state").attribute("id", node.id).attribute("uname", &node.name);
    xml.attribute("in_ccm", true).attribute("crmd", "online").attribute("expected", "member");
    xml.attribute("join", if health == Health::Unclean { "banned" } else { "member" });
}

#[cfg(test)]
mod tests {
    use super::*;

    const REGISTER: &str = r#"<c cib_op="register" cib_clientname="sbd:pcmk"/>"#;
    const QUERY: &str = r#"<c cib_op="cib_query"/>"#;

    fn ask(session: &mut Session, text: &str) -> Result<Vec<Outgoing>, Refusal> {
        let node = Peer { id: cluster::NodeId(1), name: "a".into() };
        let report = Report { health: Health::Healthy, last_good: 1, has_left: false };
        session.answer(&Layout::Multipart.encode(1, text), &node, report)
    }

    #[test]
    fn only_sbd_is_served_and_nothing_can_be_changed() {
        let session = &mut Session::new("none");
        assert_eq!(ask(session, &REGISTER.replace("sbd", "hawk")), Err(Refusal::NotSbd));
        assert_eq!(ask(session, QUERY), Err(Refusal::NotSbd));
        ask(session, REGISTER).unwrap();
        assert_eq!(ask(session, r#"<c cib_op="noop"/>"#), Ok(Vec::new()));
        assert_eq!(ask(session, r#"<c cib_op="cib_erase"/>"#), Err(Refusal::Unsupported));
        assert_eq!(ask(session, r#"<c crm_task="quit"/>"#), Err(Refusal::Unsupported));
        assert_eq!(ask(session, "<c"), Err(Refusal::Malformed));
    }

    #[test]
    fn a_change_between_the_query_and_the_subscription_is_announced_once() {
        let session = &mut Session::new("none");
        ask(session, REGISTER).and_then(|_| ask(session, QUERY)).unwrap();
        assert_eq!(session.notice(Health::NoQuorum), None);
        ask(session, r#"<c cib_op="cib_notify" cib_notify_activate="1"/>"#).unwrap();
        assert!(session.notice(Health::NoQuorum).is_some());
        assert_eq!(session.notice(Health::NoQuorum), None);
    }
}
