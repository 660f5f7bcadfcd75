//! Tools on a remote host speak to the cluster through its connection (rule 4.96): sessions with one of the cluster's
//! servers, whose messages are XML of that server.

use serde::{Deserialize, Serialize};
use xml::{Document, Element};

use super::message::{set, text_of};

/// The flag of a request whose sender waits for a response (rule 4.96.2).
const WANTS_RESPONSE: u32 = 0x200;

/// The flag that every request has.
const PROXIED: u32 = 0x100;

/// What is said about a session, or about leaving.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Proxy {
    /// A tool has connected to this server.
    New {
        session: String,
        server: String,
    },
    Request(Request),
    /// The answer to the request with this number.
    Response {
        session: String,
        number: String,
        message: String,
    },
    /// What the server says by itself.
    Event {
        session: String,
        message: String,
    },
    /// Either side ends the session.
    Destroy {
        session: String,
    },
    /// The remote host wants to leave (rule 4.95.6), and what the cluster says to that.
    ShutdownRequest,
    ShutdownAccepted,
    ShutdownDeclined,
}

/// What a tool asks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Request {
    pub session: String,
    pub number: String,
    pub flags: u32,
    /// The tool's name and its user on the remote host; for the journal only (rule 4.96.5).
    pub client: String,
    pub user: String,
    /// XML.
    pub message: String,
}

impl Request {
    /// One whose sender waits for the response.
    #[must_use]
    pub fn blocking(session: &str, number: u32, program: &str, message: String) -> Request {
        Request {
            session: session.to_owned(),
            number: number.to_string(),
            flags: PROXIED | WANTS_RESPONSE,
            client: program.to_owned(),
            user: "root".to_owned(),
            message,
        }
    }

    /// Whether the tool hangs until it has a response.
    #[must_use]
    pub fn wants_response(&self) -> bool {
        self.flags & WANTS_RESPONSE != 0
    }
}

impl Proxy {
    fn operation(&self) -> &'static str {
        match self {
            Proxy::New { .. } => "new",
            Proxy::Request(_) => "request",
            Proxy::Response { .. } => "response",
            Proxy::Event { .. } => "event",
            Proxy::Destroy { .. } => "destroy",
            Proxy::ShutdownRequest => "shutdown_req",
            Proxy::ShutdownAccepted => "shutdown_ack",
            Proxy::ShutdownDeclined => "shutdown_nack",
        }
    }

    /// The element, still without what makes it a request or a notification.
    pub(super) fn to_document(&self) -> Document {
        let mut xml = Document::new("lrmd_ipc_proxy");
        let root = xml.root();
        set(&mut xml, root, "lrmd_ipc_op", self.operation());
        let mut of_session = |session: &str| set(&mut xml, root, "lrmd_ipc_session", session);
        match self {
            Proxy::New { session, server } => {
                of_session(session);
                set(&mut xml, root, "lrmd_ipc_server", server);
            }
            Proxy::Request(request) => {
                of_session(&request.session);
                set(&mut xml, root, "lrmd_ipc_client", &request.client);
                set(&mut xml, root, "lrmd_ipc_user", &request.user);
                set(&mut xml, root, "lrmd_ipc_msg_id", &request.number);
                set(&mut xml, root, "lrmd_ipc_msg_flags", &request.flags.to_string());
                enclose(&mut xml, &request.message);
            }
            Proxy::Response { session, number, message } => {
                of_session(session);
                set(&mut xml, root, "lrmd_ipc_msg_id", number);
                enclose(&mut xml, message);
            }
            Proxy::Event { session, message } => {
                of_session(session);
                enclose(&mut xml, message);
            }
            Proxy::Destroy { session } => of_session(session),
            Proxy::ShutdownRequest => of_session("0"),
            Proxy::ShutdownAccepted | Proxy::ShutdownDeclined => {}
        }
        xml
    }

    pub(super) fn read(root: Element<'_>) -> Option<Proxy> {
        let session = text_of(root, "lrmd_ipc_session");
        let number = text_of(root, "lrmd_ipc_msg_id");
        let message = || enclosed(root);
        Some(match root.attr("lrmd_ipc_op")? {
            "new" => Proxy::New { session, server: text_of(root, "lrmd_ipc_server") },
            "request" => Proxy::Request(Request {
                session,
                number,
                flags: root.attr("lrmd_ipc_msg_flags").and_then(|text| text.parse().ok()).unwrap_or(0),
                client: text_of(root, "lrmd_ipc_client"),
                user: text_of(root, "lrmd_ipc_user"),
                message: message()?,
            }),
            "response" => Proxy::Response { session, number, message: message()? },
            "event" => Proxy::Event { session, message: message()? },
            "destroy" => Proxy::Destroy { session },
            "shutdown_req" => Proxy::ShutdownRequest,
            "shutdown_ack" => Proxy::ShutdownAccepted,
            "shutdown_nack" => Proxy::ShutdownDeclined,
            _ => return None,
        })
    }
}

/// Puts a server's message in; one that is no XML is left out, which the other side takes for an error.
fn enclose(xml: &mut Document, message: &str) {
    let root = xml.root();
    let place = xml.append_element(root, "lrmd_ipc_msg");
    if let Ok(message) = Document::parse(message) {
        xml.import(place, None, &message, message.root());
    }
}

fn enclosed(root: Element<'_>) -> Option<String> {
    let message = root.child("lrmd_ipc_msg")?.children().next()?;
    Some(message.doc.element_to_string(message.id))
}

#[cfg(test)]
mod tests {
    use super::super::message::{Answer, Command, Notice};
    use super::*;

    #[test]
    fn messages_of_tools_pass_unchanged() {
        let session = "26330a48".to_owned();
        let message = r#"<create_attrd_op t="attrd" task="query" attr_name="f&lt;oo"><a/></create_attrd_op>"#
            .to_owned();
        let request = Proxy::Request(Request {
            session: session.clone(),
            number: "1".to_owned(),
            flags: 768,
            client: "attrd_updater".to_owned(),
            user: "root".to_owned(),
            message: message.clone(),
        });
        let new = Proxy::New { session: session.clone(), server: "attrd".to_owned() };
        for said in [new, request, Proxy::ShutdownRequest] {
            let answer = Answer::Notice(Notice::Proxy(said));
            assert_eq!(Answer::read(&answer.to_xml()), Some(answer));
        }
        let response =
            Proxy::Response { session: session.clone(), number: "1".to_owned(), message: message.clone() };
        let event = Proxy::Event { session: session.clone(), message };
        for said in [response, event, Proxy::Destroy { session }, Proxy::ShutdownAccepted] {
            let command = Command::Forward(said);
            assert_eq!(Command::read(&command.to_xml(3)), Some((3, command)));
        }
    }
}
