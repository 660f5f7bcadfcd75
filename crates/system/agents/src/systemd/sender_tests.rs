//! Forged and real signals on a private `dbus-daemon` (Debian's package of that name).

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use tokio_stream::StreamExt;
use zbus::message::Type;
use zbus::{Connection, MessageStream, ObjectPath};

use super::bus::{Bus, Signal};
use super::logind::wait_for_shutdown;
use super::sender::{DBUS, DBUS_PATH, connect};

const SYSTEMD: &str = "org.freedesktop.systemd1";
const LOGIN: &str = "org.freedesktop.login1";

struct Daemon(Child);

impl Drop for Daemon {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Runs a test with the address of a new bus.
fn on_private_bus(test: impl AsyncFnOnce(&str)) {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("bus.conf");
    let policy = r#"<allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/>"#;
    let listen = format!("<listen>unix:path={}/bus</listen>", directory.path().display());
    std::fs::write(
        &file,
        format!(r#"<busconfig>{listen}<policy context="default">{policy}</policy></busconfig>"#),
    )
    .unwrap();
    let mut command = Command::new("dbus-daemon");
    command.args(["--nofork", "--print-address", "--config-file"]).arg(&file).stdout(Stdio::piped());
    let mut daemon = Daemon(command.spawn().expect("dbus-daemon is installed"));
    let address = BufReader::new(daemon.0.stdout.take().unwrap()).lines().next().unwrap().unwrap();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async { tokio::time::timeout(Duration::from_secs(60), test(&address)).await }).unwrap();
}

async fn service(address: &str, name: &str) -> (Connection, MessageStream) {
    let connection = connect(Some(address)).await.unwrap();
    let messages = MessageStream::from(&connection);
    connection.request_name(name).await.unwrap();
    (connection, messages)
}

/// Answers the first call with a file descriptor, as `Inhibit` does, and returns the caller's name.
async fn answer(service: &Connection, messages: MessageStream) -> String {
    let call =
        messages.map(Result::unwrap).filter(|it| it.message_type() == Type::MethodCall).next().await.unwrap();
    let lock = std::os::fd::OwnedFd::from(tempfile::tempfile().unwrap());
    service.reply(&call.header(), &zbus::OwnedFd::from(lock)).await.unwrap();
    call.header().sender().unwrap().to_string()
}

/// Sends a signal (path, interface, member), and waits until the bus has passed it on.
async fn emit<B>(from: &Connection, to: Option<&str>, [path, interface, member]: [&str; 3], body: &B)
where
    B: serde::Serialize + zbus::DynamicType,
{
    from.emit_signal(to, path, interface, member, body).await.unwrap();
    from.call_method(Some(DBUS), DBUS_PATH, Some(DBUS), "GetId", &()).await.unwrap();
}

/// A connection that has told `victim` that it now owns a service's name.
async fn impostor(address: &str, victim: &str, name: &str) -> Connection {
    let connection = connect(Some(address)).await.unwrap();
    let body = (name, "", connection.unique_name().unwrap().as_str());
    emit(&connection, Some(victim), [DBUS_PATH, DBUS, "NameOwnerChanged"], &body).await;
    connection
}

async fn end_job(from: &Connection, to: Option<&str>, result: &str) {
    let signal = ["/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager", "JobRemoved"];
    emit(from, to, signal, &(1u32, ObjectPath::try_from("/job/1").unwrap(), "web.service", result)).await;
}

test_data::needs_program!(
    "dbus-daemon",
    #[test]
    fn only_the_current_owner_of_systemds_name_is_believed() {
        on_private_bus(async |address| {
            let (systemd, calls) = service(address, SYSTEMD).await;
            let (bus, victim) = tokio::join!(Bus::connect(Some(address)), answer(&systemd, calls));
            let bus = bus.unwrap();
            let mut signals = bus.signals();
            let other = impostor(address, &victim, SYSTEMD).await;
            end_job(&other, Some(&victim), "failed").await;
            emit(
                &other,
                Some(&victim),
                ["/unit", "org.freedesktop.DBus.Properties", "PropertiesChanged"],
                &(),
            )
            .await;
            end_job(&systemd, None, "done").await;
            systemd.release_name(SYSTEMD).await.unwrap();
            let (successor, _) = service(address, SYSTEMD).await;
            end_job(&systemd, Some(&victim), "failed").await;
            end_job(&successor, Some(&victim), "done").await;
            let done = Signal::JobRemoved { path: "/job/1".to_owned(), result: "done".to_owned() };
            for expected in [done.clone(), Signal::Restarted, Signal::Restarted, done] {
                assert_eq!(signals.next().await, Ok(expected));
            }
        });
    }
);

test_data::needs_program!(
    "dbus-daemon",
    #[test]
    fn only_logind_announces_a_shutdown() {
        on_private_bus(async |address| {
            let signal = ["/org/freedesktop/login1", "org.freedesktop.login1.Manager", "PrepareForShutdown"];
            let (logind, calls) = service(address, LOGIN).await;
            let mut shutdown = std::pin::pin!(wait_for_shutdown(Some(address)));
            let forge = async {
                let victim = answer(&logind, calls).await;
                let other = impostor(address, &victim, LOGIN).await;
                // each round trip lets the victim read what came before
                for _ in 0..100 {
                    emit(&other, Some(&victim), signal, &true).await;
                    emit(&other, None, signal, &true).await;
                    emit(&logind, None, signal, &false).await;
                }
            };
            tokio::select! {
                ended = &mut shutdown => panic!("ended without logind: {ended:?}"),
                () = forge => {}
            }
            emit(&logind, None, signal, &true).await;
            shutdown.await.unwrap();
        });
    }
);

test_data::needs_program!(
    "dbus-daemon",
    #[test]
    fn a_new_logind_is_asked_for_the_lock_and_a_new_systemd_for_its_signals() {
        on_private_bus(async |address| {
            let (logind, calls) = service(address, LOGIN).await;
            let restart = async {
                answer(&logind, calls).await;
                logind.release_name(LOGIN).await.unwrap();
                let (successor, calls) = service(address, LOGIN).await;
                answer(&successor, calls).await;
                let signal =
                    ["/org/freedesktop/login1", "org.freedesktop.login1.Manager", "PrepareForShutdown"];
                emit(&successor, None, signal, &true).await;
            };
            tokio::join!(wait_for_shutdown(Some(address)), restart).0.unwrap();

            let (systemd, calls) = service(address, SYSTEMD).await;
            let (bus, subscriber) = tokio::join!(Bus::connect(Some(address)), answer(&systemd, calls));
            systemd.release_name(SYSTEMD).await.unwrap();
            let (successor, calls) = service(address, SYSTEMD).await;
            assert_eq!(answer(&successor, calls).await, subscriber);
            assert!(bus.unwrap().is_open());
        });
    }
);
