//! Checks who sent a D-Bus signal. A match rule filters broadcasts only: any local user can address a signal to a
//! connection, with any path, interface and member. Only the sender is set by the bus.

use std::num::NonZeroU32;

use tokio_stream::StreamExt;
use zbus::message::Type;
use zbus::{Connection, Message, MessageStream};

pub(super) const DBUS: &str = "org.freedesktop.DBus";
pub(super) const DBUS_PATH: &str = "/org/freedesktop/DBus";

/// Connects to the bus at `address`, or to the system bus.
pub(super) async fn connect(address: Option<&str>) -> zbus::Result<Connection> {
    let builder = match address {
        Some(address) => zbus::connection::Builder::address(address),
        None => zbus::connection::Builder::system(),
    };
    builder.build().await
}

pub(super) async fn add_match(connection: &Connection, rule: &str) -> zbus::Result<()> {
    connection.call_method(Some(DBUS), DBUS_PATH, Some(DBUS), "AddMatch", &(rule,)).await.map(drop)
}

/// The signals of one service. They must be read all the time: unread messages block the connection.
pub(super) struct ServiceSignals {
    messages: MessageStream,
    service: &'static str,
    /// The unique name of the connection that owns the service's name; empty while there is none.
    owner: String,
    /// The serial of `GetNameOwner`. Its reply is read from the stream, in order with the changes of the owner.
    query: NonZeroU32,
}

impl ServiceSignals {
    pub(super) async fn new(connection: &Connection, service: &'static str) -> zbus::Result<ServiceSignals> {
        let rule = format!("type='signal',sender='{DBUS}',member='NameOwnerChanged',arg0='{service}'");
        add_match(connection, &rule).await?;
        let messages = MessageStream::from(connection);
        let query = Message::method_call(DBUS_PATH, "GetNameOwner")
            .destination(DBUS)
            .interface(DBUS)
            .build(&(service,))?;
        connection.send(&query).await?;
        Ok(ServiceSignals {
            messages,
            service,
            owner: String::new(),
            query: query.primary_header().serial_num(),
        })
    }

    /// The next signal from the service, or `NameOwnerChanged` for it from the bus; `None` once the connection is closed.
    pub(super) async fn next(&mut self) -> Option<Message> {
        loop {
            let message = self.messages.next().await?.ok()?;
            if self.accept(&message) == Some(true) {
                return Some(message);
            }
        }
    }

    /// Whether the service is on the bus, as of the last signal.
    pub(super) fn has_owner(&self) -> bool {
        !self.owner.is_empty()
    }

    fn accept(&mut self, message: &Message) -> Option<bool> {
        let header = message.header();
        match (message.message_type(), header.sender()?.as_str()) {
            (Type::MethodReturn, DBUS) if header.reply_serial() == Some(self.query) => {
                self.owner = message.body().deserialize().ok()?;
                Some(false)
            }
            (Type::Signal, DBUS) if header.member()?.as_str() == "NameOwnerChanged" => {
                let (name, _, owner): (String, String, String) = message.body().deserialize().ok()?;
                if name == self.service {
                    self.owner = owner;
                }
                Some(name == self.service)
            }
            (kind, sender) => Some(kind == Type::Signal && sender == self.owner),
        }
    }
}
