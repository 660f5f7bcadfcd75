//! The connection to systemd on the system bus or its private socket: method calls and the signals that matter here. It knows
//! systemd's words, and nothing of resources.

use std::path::Path;
use std::time::Duration;

use tokio::sync::broadcast;
use tokio_stream::StreamExt;
use zbus::{Connection, Message, MessageStream, OwnedObjectPath, Variant};

use super::sender::{DBUS, DBUS_PATH, ServiceSignals, add_match, connect};

const SYSTEMD: &str = "org.freedesktop.systemd1";
const ROOT: &str = "/org/freedesktop/systemd1";
const MANAGER: &str = "org.freedesktop.systemd1.Manager";
const UNIT: &str = "org.freedesktop.systemd1.Unit";
const SERVICE: &str = "org.freedesktop.systemd1.Service";
const JOB: &str = "org.freedesktop.systemd1.Job";
const PROPERTIES: &str = "org.freedesktop.DBus.Properties";

/// Signals that are kept for one that does not come to read them; it is told if there were more.
const KEPT_SIGNALS: usize = 4096;

/// systemd may overlook a call that arrives together with the end of the authentication, until the next one comes.
const FIRST_CALL: Duration = Duration::from_millis(250);

/// Why systemd did not do what it was asked.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(super) enum BusError {
    /// It cannot be reached.
    #[error("{0}")]
    Unavailable(String),
    /// The connection went away; what was asked may have been done.
    #[error("{0}")]
    Lost(String),
    /// It answered with an error.
    #[error("{text}")]
    Refused {
        /// Name of the error.
        name: String,
        /// Its explanation.
        text: String,
    },
}

/// Errors of the bus while systemd is not on it.
const GONE: [&str; 8] = [
    "ServiceUnknown",
    "NameHasNoOwner",
    "NoReply",
    "Disconnected",
    "NoServer",
    "Spawn.",
    "TimedOut",
    "Timeout",
];

/// Errors of a bus at its limits, as when many calls wait for a systemd that reloads.
const OVERLOADED: [&str; 2] = ["LimitsExceeded", "NoMemory"];

fn is_among(name: &str, errors: &[&str]) -> bool {
    name.strip_prefix("org.freedesktop.DBus.Error.")
        .is_some_and(|it| errors.iter().any(|error| it.starts_with(error)))
}

impl BusError {
    /// Whether the same call may succeed a moment later.
    pub(super) fn is_transient(&self) -> bool {
        match self {
            BusError::Unavailable(_) | BusError::Lost(_) => true,
            BusError::Refused { name, .. } => is_among(name, &OVERLOADED),
        }
    }
}

impl From<zbus::Error> for BusError {
    fn from(error: zbus::Error) -> BusError {
        use zbus::DBusError;
        let (name, text) = match error {
            zbus::Error::MethodError(name, text, _) => (name.to_string(), text),
            zbus::Error::FDO(error) => (error.name().to_string(), error.description().map(str::to_owned)),
            zbus::Error::InputOutput(error) => return BusError::Lost(error.to_string()),
            other => return BusError::Unavailable(other.to_string()),
        };
        let text = text.filter(|text| !text.is_empty()).unwrap_or_else(|| name.clone());
        if is_among(&name, &GONE) { BusError::Unavailable(text) } else { BusError::Refused { name, text } }
    }
}

/// What a unit is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct UnitState {
    /// `loaded`, `not-found`, `masked`, …
    pub(super) load: String,
    /// `active`, `inactive`, `activating`, …
    pub(super) active: String,
}

/// What systemd announces.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Signal {
    /// A job has ended.
    JobRemoved {
        /// Its object.
        path: String,
        /// `done`, `failed`, `timeout`, …
        result: String,
    },
    /// Properties of this object have changed.
    Changed(String),
    /// systemd has left the bus or come to it.
    Restarted,
}

/// Why signals are missing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Missed {
    /// There were too many.
    Some,
    /// The connection has ended.
    Lost,
}

/// All signals from one moment on.
pub(super) struct Signals(broadcast::Receiver<Signal>);

impl Signals {
    pub(super) async fn next(&mut self) -> Result<Signal, Missed> {
        self.0.recv().await.map_err(|error| match error {
            broadcast::error::RecvError::Lagged(_) => Missed::Some,
            broadcast::error::RecvError::Closed => Missed::Lost,
        })
    }

    /// Waits until an object has, or may have, changed.
    pub(super) async fn change_of(&mut self, path: &str) -> Result<(), BusError> {
        loop {
            match self.next().await {
                Ok(Signal::Changed(changed)) if changed == path => return Ok(()),
                Ok(Signal::Restarted) | Err(Missed::Some) => return Ok(()),
                Ok(_) => {}
                Err(Missed::Lost) => {
                    return Err(BusError::Lost("the bus has closed the connection".to_owned()));
                }
            }
        }
    }
}

/// A connection.
pub(super) struct Bus {
    connection: Connection,
    /// Never read; others start from it.
    signals: broadcast::Receiver<Signal>,
    /// Runs [`pass_on`], which keeps the connection open.
    reader: tokio::task::JoinHandle<()>,
    /// See [`Bus::with_task`].
    task: Option<tokio::task::JoinHandle<()>>,
}

impl Drop for Bus {
    fn drop(&mut self) {
        self.reader.abort();
        self.task.iter().for_each(tokio::task::JoinHandle::abort);
    }
}

impl Bus {
    /// Connects, and asks for the signals that are needed.
    pub(super) async fn connect(address: Option<&str>) -> Result<Bus, BusError> {
        let connection = connect(address).await.map_err(|error| BusError::Unavailable(error.to_string()))?;
        Bus::over(connection).await
    }

    async fn over(connection: Connection) -> Result<Bus, BusError> {
        let (sender, signals) = broadcast::channel(KEPT_SIGNALS);
        let stream = ServiceSignals::new(&connection, SYSTEMD).await?;
        let reader = tokio::spawn(pass_on(connection.clone(), stream, sender));
        let bus = Bus { connection, signals, reader, task: None };
        bus.add_match(&format!(
            "type='signal',sender='{SYSTEMD}',path='{ROOT}',interface='{MANAGER}',member='JobRemoved'"
        ))
        .await?;
        match bus.manager("Subscribe", &()).await {
            // systemd came to the bus just now, and `pass_on` was first
            Err(BusError::Refused { name, .. }) if name.ends_with(".AlreadySubscribed") => Ok(bus),
            subscribed => subscribed.map(|_| bus),
        }
    }

    /// Connects to systemd's private socket. All signals come there unasked, and only systemd can send them.
    pub(super) async fn connect_directly(socket: &Path) -> Result<Bus, BusError> {
        let connection = super::private_socket::connect(socket).await?;
        let ((sender, signals), mut messages) =
            (broadcast::channel(KEPT_SIGNALS), MessageStream::from(&connection));
        let reader = tokio::spawn(async move {
            while let Some(Ok(message)) = messages.next().await {
                // nobody may be interested at the moment
                let _ = signal(&message).map(|it| sender.send(it));
            }
        });
        let bus = Bus { connection, signals, reader, task: None };
        let subscribe = || bus.manager("Subscribe", &());
        match tokio::time::timeout(FIRST_CALL, subscribe()).await {
            Ok(answer) => answer?,
            Err(_) => subscribe().await?,
        };
        Ok(bus)
    }

    /// Runs a task for as long as this connection is used.
    pub(super) fn with_task(mut self, task: impl Future<Output = ()> + Send + 'static) -> Bus {
        self.task = Some(tokio::spawn(task));
        self
    }

    pub(super) fn connection(&self) -> Connection {
        self.connection.clone()
    }

    pub(super) fn is_direct(&self) -> bool {
        !self.connection.is_bus()
    }

    pub(super) async fn version(&self) -> Result<String, BusError> {
        self.text(ROOT, MANAGER, "Version").await
    }

    pub(super) fn is_open(&self) -> bool {
        !self.connection.is_closed() && !self.reader.is_finished()
    }

    /// All signals from now on.
    pub(super) fn signals(&self) -> Signals {
        Signals(self.signals.resubscribe())
    }

    /// Object of a unit, which is loaded if it is not. There is one for names without a unit as well.
    pub(super) async fn load(&self, unit: &str) -> Result<String, BusError> {
        path_in(&self.manager("LoadUnit", &(unit,)).await?)
    }

    pub(super) async fn state(&self, path: &str) -> Result<UnitState, BusError> {
        Ok(UnitState {
            load: self.unit_text(path, "LoadState").await?,
            active: self.unit_text(path, "ActiveState").await?,
        })
    }

    /// A property of a unit that is a text.
    pub(super) async fn unit_text(&self, path: &str, property: &str) -> Result<String, BusError> {
        self.text(path, UNIT, property).await
    }

    /// Whether the conditions of a unit were met when it was last to be started.
    pub(super) async fn conditions_are_met(&self, path: &str) -> Result<bool, BusError> {
        let message = self.get(path, "ConditionResult").await?;
        let body = message.body();
        let value: Variant<'_> = body.deserialize()?;
        Ok(bool::try_from(&value)?)
    }

    /// How the main process of a service last ended, as `waitid` reports it: the code (0 if it has not), and the status or signal.
    pub(super) async fn main_exit(&self, path: &str) -> Result<(i32, i32), BusError> {
        let number = async |property: &str| -> Result<i32, BusError> {
            let message = self.call(path, PROPERTIES, "Get", &(SERVICE, property)).await?;
            Ok(i32::try_from(&message.body().deserialize::<Variant<'_>>()?)?)
        };
        Ok((number("ExecMainCode").await?, number("ExecMainStatus").await?))
    }

    /// A property of a service that is a text.
    pub(super) async fn service_text(&self, path: &str, property: &str) -> Result<String, BusError> {
        self.text(path, SERVICE, property).await
    }

    /// The reply has all properties of a service, by name.
    pub(super) async fn service_properties(&self, path: &str) -> Result<Message, BusError> {
        self.call(path, PROPERTIES, "GetAll", &(SERVICE,)).await
    }

    /// A timestamp of a unit, in microseconds.
    pub(super) async fn unit_time(&self, path: &str, property: &str) -> Result<u64, BusError> {
        Ok(u64::try_from(&self.get(path, property).await?.body().deserialize::<Variant<'_>>()?)?)
    }

    /// A timestamp of a service, in microseconds.
    pub(super) async fn service_time(&self, path: &str, property: &str) -> Result<u64, BusError> {
        let message = self.call(path, PROPERTIES, "Get", &(SERVICE, property)).await?;
        Ok(u64::try_from(&message.body().deserialize::<Variant<'_>>()?)?)
    }

    /// Object of the job that a unit has; `/` if none.
    pub(super) async fn job_of(&self, path: &str) -> Result<String, BusError> {
        let message = self.get(path, "Job").await?;
        let body = message.body();
        let value: Variant<'_> = body.deserialize()?;
        let Variant::Structure(pair) = value else { return Ok("/".to_owned()) };
        let (_, job): (u32, OwnedObjectPath) = pair.try_into()?;
        Ok(job.as_str().to_owned())
    }

    /// Whether a job has not begun yet.
    pub(super) async fn is_waiting(&self, job: &str) -> Result<bool, BusError> {
        Ok(self.text(job, JOB, "State").await? == "waiting")
    }

    async fn text(&self, path: &str, interface: &str, property: &str) -> Result<String, BusError> {
        let message = self.call(path, PROPERTIES, "Get", &(interface, property)).await?;
        Ok(String::try_from(&message.body().deserialize::<Variant<'_>>()?)?)
    }

    async fn get(&self, path: &str, property: &str) -> Result<Message, BusError> {
        self.call(path, PROPERTIES, "Get", &(UNIT, property)).await
    }

    /// Queues a job; gives its object. `verb`: `start`, `stop`, `restart` or `reload`.
    pub(super) async fn queue(&self, verb: &str, unit: &str) -> Result<String, BusError> {
        let method = match verb {
            "start" => "StartUnit",
            "stop" => "StopUnit",
            "restart" => "RestartUnit",
            _ => "ReloadUnit",
        };
        path_in(&self.manager(method, &(unit, "replace")).await?)
    }

    pub(super) async fn cancel(&self, job: &str) -> Result<(), BusError> {
        self.call(job, JOB, "Cancel", &()).await.map(drop)
    }

    pub(super) async fn reset_failed(&self, unit: &str) -> Result<(), BusError> {
        self.manager("ResetFailedUnit", &(unit,)).await.map(drop)
    }

    pub(super) async fn reload_configuration(&self) -> Result<(), BusError> {
        self.manager("Reload", &()).await.map(drop)
    }

    /// Names of all unit files.
    pub(super) async fn unit_files(&self) -> Result<Vec<String>, BusError> {
        let message = self.manager("ListUnitFiles", &()).await?;
        let files: Vec<(String, String)> = message.body().deserialize()?;
        let name = |path: &str| path.rsplit('/').next().unwrap_or(path).to_owned();
        Ok(files.iter().map(|(path, _)| name(path)).collect())
    }

    /// Has changes of a unit announced, until the watch is dropped. A direct connection needs none.
    pub(super) async fn watch(&self, path: &str) -> Result<Option<Watch>, BusError> {
        if self.is_direct() {
            return Ok(None);
        }
        let rule = format!(
            "type='signal',sender='{SYSTEMD}',path='{path}',interface='{PROPERTIES}',member='PropertiesChanged'"
        );
        self.add_match(&rule).await?;
        Ok(Some(Watch { connection: self.connection.clone(), rule }))
    }

    async fn add_match(&self, rule: &str) -> Result<(), BusError> {
        Ok(add_match(&self.connection, rule).await?)
    }

    async fn manager<B>(&self, method: &str, body: &B) -> Result<Message, BusError>
    where
        B: serde::Serialize + zbus::DynamicType,
    {
        self.call(ROOT, MANAGER, method, body).await
    }

    async fn call<B>(&self, path: &str, interface: &str, method: &str, body: &B) -> Result<Message, BusError>
    where
        B: serde::Serialize + zbus::DynamicType,
    {
        Ok(self.connection.call_method(Some(SYSTEMD), path, Some(interface), method, body).await?)
    }
}

fn path_in(message: &Message) -> Result<String, BusError> {
    let path: OwnedObjectPath = message.body().deserialize()?;
    Ok(path.as_str().to_owned())
}

/// Reads every message at once: one that is left lying holds up all that come after it, answers included.
async fn pass_on(connection: Connection, mut messages: ServiceSignals, sender: broadcast::Sender<Signal>) {
    while let Some(message) = messages.next().await {
        if let Some(signal) = signal(&message) {
            if signal == Signal::Restarted && messages.has_owner() {
                // a failure is the loss of the connection, which ends this loop
                let _ = subscribe_again(&connection).await;
            }
            // nobody may be interested at the moment
            let _ = sender.send(signal);
        }
    }
}

/// systemd may forget its subscribers when it returns to the bus. The answer does not matter, and later calls stay behind this one.
async fn subscribe_again(connection: &Connection) -> zbus::Result<()> {
    let call = Message::method_call(ROOT, "Subscribe").destination(SYSTEMD).interface(MANAGER).build(&())?;
    connection.send(&call).await
}

fn signal(message: &Message) -> Option<Signal> {
    let header = message.header();
    match (header.interface()?.as_str(), header.member()?.as_str()) {
        (MANAGER, "JobRemoved") => {
            let body = message.body();
            let (_, path, _, result): (u32, OwnedObjectPath, String, String) = body.deserialize().ok()?;
            Some(Signal::JobRemoved { path: path.as_str().to_owned(), result })
        }
        (PROPERTIES, "PropertiesChanged") => Some(Signal::Changed(header.path()?.as_str().to_owned())),
        (DBUS, "NameOwnerChanged") => Some(Signal::Restarted),
        _ => None,
    }
}

/// While it lives, changes of an object are announced.
pub(super) struct Watch {
    connection: Connection,
    rule: String,
}

impl Drop for Watch {
    fn drop(&mut self) {
        let (connection, rule) = (self.connection.clone(), std::mem::take(&mut self.rule));
        let forget = async move {
            // with a connection that has ended, its rules have too
            let _ = connection.call_method(Some(DBUS), DBUS_PATH, Some(DBUS), "RemoveMatch", &(rule,)).await;
        };
        if let Ok(runtime) = tokio::runtime::Handle::try_current() {
            runtime.spawn(forget);
        }
    }
}
