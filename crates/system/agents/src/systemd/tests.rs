//! Scenarios against a made-up systemd at the other end of a real connection.

use std::collections::BTreeMap;
use std::path::Path;

use super::*;
use tokio_stream::StreamExt;
use zbus::{Connection, Message, MessageStream, ObjectPath, Variant};

/// The unique name of the made-up systemd.
const SYSTEMD: &str = ":1.0";

const LONG: Duration = Duration::from_secs(60);

/// What the made-up systemd does with a unit's job.
#[derive(Clone, Copy, PartialEq)]
enum Script {
    /// It ends with this result and leaves the unit in this state.
    Ends(&'static str, &'static str),
    /// It never ends.
    Hangs,
    /// It is queued, the unit gets this state, and the connection is closed.
    Drops(&'static str),
    /// It is refused with this error.
    Refused(&'static str),
}

struct FakeUnit {
    load: &'static str,
    active: &'static str,
    script: Script,
}

#[derive(Default)]
struct World {
    units: BTreeMap<String, FakeUnit>,
    calls: Vec<String>,
    jobs: u32,
    refuses_reload: bool,
    /// The next call of each method gets this error of the bus.
    outages: Vec<(&'static str, &'static str)>,
    /// Units that have a job, with its number.
    pending: BTreeMap<String, u32>,
    /// All units are described as if they had the drop-in.
    has_drop_ins: bool,
    /// The `Result` of all services, and how their `ExecStop` has ended: after so many seconds, with this code and status.
    /// They have no main process then.
    stop: Option<(&'static str, u64, i32, i32)>,
    connections: Vec<Connection>,
    /// No call is answered.
    is_stopped: bool,
}

#[derive(Clone)]
struct Fake(Arc<Mutex<World>>);

fn path_of(unit: &str) -> String {
    format!("/unit/{}", unit.replace(|c: char| !c.is_ascii_alphanumeric(), "_"))
}

impl Fake {
    /// Listens at a socket in `directory`.
    fn listen(directory: &Path) -> (Fake, Systemd) {
        let socket = directory.join("bus");
        let systemd = Systemd::at(&format!("unix:path={}", socket.display()), &directory.join("units"));
        (Fake::at(&socket), systemd)
    }

    fn at(socket: &Path) -> Fake {
        let fake = Fake(Arc::default());
        let listener = tokio::net::UnixListener::bind(socket).unwrap();
        let serving = fake.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let builder = zbus::connection::Builder::unix_stream(stream.into_std().unwrap());
                let builder = builder.server(zbus::Guid::generate()).p2p();
                let serving = serving.clone();
                tokio::spawn(async move {
                    let connection = builder.build().await.unwrap();
                    lock(&serving.0).connections.push(connection.clone());
                    serving.serve(connection).await;
                });
            }
        });
        fake
    }

    fn unit(&self, name: &str, load: &'static str, active: &'static str, script: Script) {
        lock(&self.0).units.insert(name.to_owned(), FakeUnit { load, active, script });
    }

    fn calls(&self) -> Vec<String> {
        lock(&self.0).calls.clone()
    }

    async fn serve(&self, connection: Connection) {
        let mut messages = MessageStream::from(&connection);
        while let Some(Ok(message)) = messages.next().await {
            while lock(&self.0).is_stopped {
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
            if message.message_type() == zbus::message::Type::MethodCall && !connection.is_closed() {
                self.answer(&connection, &message).await;
            }
        }
    }

    async fn answer(&self, connection: &Connection, message: &Message) {
        let header = message.header();
        let member = header.member().unwrap().as_str().to_owned();
        let body = message.body();
        if let Some(error) = self.outage(&member) {
            let error = format!("org.freedesktop.DBus.Error.{error}");
            return connection.reply_error(&header, error.as_str(), &("Away.",)).await.unwrap();
        }
        match member.as_str() {
            "Hello" => connection.reply(&header, &":1.1").await.unwrap(),
            "GetNameOwner" => {
                let reply = Message::method_return(&header).sender(sender::DBUS).build(&SYSTEMD).unwrap();
                connection.send(&reply).await.unwrap();
            }
            "LoadUnit" => {
                let (unit,): (String,) = body.deserialize().unwrap();
                lock(&self.0).units.entry(unit.clone()).or_insert(FakeUnit {
                    load: "not-found",
                    active: "inactive",
                    script: Script::Refused("org.freedesktop.systemd1.NoSuchUnit"),
                });
                let path = path_of(&unit);
                connection.reply(&header, &ObjectPath::try_from(path).unwrap()).await.unwrap();
            }
            "Get" => {
                let (_, property): (String, String) = body.deserialize().unwrap();
                let value = self.property(header.path().unwrap().as_str(), &property);
                connection.reply(&header, &value).await.unwrap();
            }
            "GetAll" => connection.reply(&header, &self.service_properties()).await.unwrap(),
            "StartUnit" | "StopUnit" | "RestartUnit" | "ReloadUnit" => {
                let (unit, mode): (String, String) = body.deserialize().unwrap();
                lock(&self.0).calls.push(format!("{member} {unit} {mode}"));
                self.job(connection, message, &unit).await;
            }
            "Reload" if lock(&self.0).refuses_reload => {
                let error = "org.freedesktop.DBus.Error.AccessDenied";
                connection.reply_error(&header, error, &("Refusing to reload.",)).await.unwrap();
            }
            other => {
                lock(&self.0).calls.push(other.to_owned());
                connection.reply(&header, &()).await.unwrap();
            }
        }
    }

    fn outage(&self, method: &str) -> Option<&'static str> {
        let outages = &mut lock(&self.0).outages;
        let position = outages.iter().position(|(it, _)| *it == method)?;
        Some(outages.remove(position).1)
    }

    async fn called(&self, call: &str) {
        while !self.calls().iter().any(|it| it.starts_with(call)) {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    }

    fn count(&self, call: &str) -> usize {
        self.calls().iter().filter(|it| it.starts_with(call)).count()
    }

    fn service_properties(&self) -> BTreeMap<&'static str, Variant<'static>> {
        let Some((result, seconds, code, status)) = lock(&self.0).stop else { return BTreeMap::new() };
        let command = (
            "/bin/halt-it",
            vec!["halt-it"],
            false,
            0u64,
            2u64,
            0u64,
            2 + seconds * 1_000_000,
            9u32,
            code,
            status,
        );
        BTreeMap::from([
            ("Result", Variant::from(result)),
            ("RemainAfterExit", Variant::from(true)),
            ("TimeoutStopUSec", Variant::from(90_000_000u64)),
            ("ExecStop", Variant::from(vec![command])),
        ])
    }

    fn property(&self, path: &str, property: &str) -> Variant<'static> {
        if path.starts_with("/job/") || property == "Version" {
            return Variant::from("running");
        }
        let world = lock(&self.0);
        let (name, unit) = world.units.iter().find(|(name, _)| path_of(name) == path).unwrap();
        match property {
            "LoadState" => Variant::from(unit.load),
            "ActiveState" | "SubState" => Variant::from(unit.active),
            "InactiveExitTimestampMonotonic" | "ActiveEnterTimestampMonotonic" => Variant::from(1u64),
            // a unit that was not started: of all that are asked for it
            "ConditionResult" => Variant::from(unit.active != "inactive"),
            "ExecMainCode" => Variant::from(if unit.active == "failed" { libc::CLD_EXITED } else { 0 }),
            "ExecMainStatus" => Variant::from(3),
            "Job" => {
                let job = world.pending.get(name).map_or("/".to_owned(), |id| format!("/job/{id}"));
                Variant::from((0u32, ObjectPath::try_from(job).unwrap()))
            }
            _ if world.has_drop_ins => Variant::from(format!("Cluster Controlled {name}")),
            _ => Variant::from(format!("About {name}")),
        }
    }

    async fn job(&self, connection: &Connection, message: &Message, unit: &str) {
        let (script, id) = {
            let mut world = lock(&self.0);
            world.jobs += 1;
            (world.units[unit].script, world.jobs)
        };
        let header = message.header();
        let reply = ObjectPath::try_from(format!("/job/{id}")).unwrap();
        match script {
            Script::Refused(error) => {
                connection.reply_error(&header, error, &("Refused.",)).await.unwrap();
            }
            Script::Hangs => {
                lock(&self.0).pending.insert(unit.to_owned(), id);
                connection.reply(&header, &reply).await.unwrap();
            }
            Script::Drops(active) => {
                self.set(unit, active);
                connection.reply(&header, &reply).await.unwrap();
                connection.clone().close().await.unwrap();
            }
            Script::Ends(result, active) => {
                self.set(unit, active);
                // the end of another job, and that of this one before the call is answered
                removed(connection, 999, "other.service", "failed").await;
                removed(connection, id, unit, result).await;
                connection.reply(&header, &reply).await.unwrap();
            }
        }
    }

    fn set(&self, unit: &str, active: &'static str) {
        lock(&self.0).units.get_mut(unit).unwrap().active = active;
    }

    /// A unit gets another state, and systemd says that something has changed.
    async fn change(&self, unit: &str, active: &'static str) {
        self.set(unit, active);
        let connections = lock(&self.0).connections.clone();
        for connection in connections {
            let body =
                ("org.freedesktop.systemd1.Unit", BTreeMap::<&str, Variant<'_>>::new(), [""; 0].as_slice());
            let properties = "org.freedesktop.DBus.Properties";
            let path = path_of(unit);
            let signal = Message::signal(path, properties, "PropertiesChanged").sender(SYSTEMD);
            connection.send(&signal.build(&body).unwrap()).await.unwrap();
        }
    }
}

async fn removed(connection: &Connection, id: u32, unit: &str, result: &str) {
    let body = (id, ObjectPath::try_from(format!("/job/{id}")).unwrap(), unit, result);
    let (path, manager) = ("/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager");
    let signal = Message::signal(path, manager, "JobRemoved").sender(SYSTEMD);
    connection.send(&signal.build(&body).unwrap()).await.unwrap();
}

fn scenario<F: Future<Output = ()>>(play: impl FnOnce(Fake, Systemd, std::path::PathBuf) -> F) {
    let directory = tempfile::tempdir().unwrap();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        let (fake, systemd) = Fake::listen(directory.path());
        play(fake, systemd, directory.path().join("units")).await;
    });
}

fn short(outcome: &Outcome) -> (Status, i32) {
    (outcome.status, outcome.exit_code)
}

const OK: (Status, i32) = (Status::Done, 0);

#[test]
fn a_start_ends_with_its_job_and_a_stop_takes_the_drop_in_away() {
    scenario(|fake, systemd, units| async move {
        fake.unit("web.service", "loaded", "inactive", Script::Ends("done", "active"));
        let outcome = systemd.run("web", "start", LONG, None).await;
        assert_eq!(short(&outcome), OK, "{outcome:?}");
        let drop_in = units.join("web.service.d/50-pacemaker.conf");
        assert_eq!(
            std::fs::read_to_string(&drop_in).unwrap(),
            "[Unit]\nDescription=Cluster Controlled web.service\n\
             Before=systole.service pacemaker.service pacemaker_remote.service\n\n[Service]\nRestart=no\n"
        );
        assert_eq!(short(&systemd.run("web", "monitor", LONG, None).await), OK);
        fake.unit("web.service", "loaded", "active", Script::Ends("done", "inactive"));
        assert_eq!(short(&systemd.run("web", "stop", LONG, None).await), OK);
        assert!(!drop_in.exists() && !drop_in.parent().unwrap().exists());
        let outcome = systemd.run("web", "monitor", LONG, None).await;
        assert_eq!((short(&outcome), &*outcome.exit_reason), ((Status::Done, 7), "inactive"));
        let calls: Vec<String> = fake.calls().into_iter().filter(|call| !call.ends_with("Match")).collect();
        let expected = [
            "Subscribe",
            "Reload",
            "StartUnit web.service replace",
            "Reload",
            "StopUnit web.service replace",
        ];
        assert_eq!(calls, expected);
    });
}

#[test]
fn jobs_that_fail_say_how() {
    scenario(|fake, systemd, _| async move {
        for (result, expected) in [
            ("failed", (Status::Error, 1)),
            ("dependency", (Status::Error, 1)),
            ("canceled", (Status::Error, 1)),
            ("timeout", (Status::TimedOut, 1)),
        ] {
            fake.unit("x.service", "loaded", "inactive", Script::Ends(result, "failed"));
            let outcome = systemd.run("x", "start", LONG, None).await;
            assert_eq!(short(&outcome), expected);
            assert!(outcome.exit_reason.contains(&format!("'{result}'")), "{outcome:?}");
        }
        fake.unit(
            "x.service",
            "loaded",
            "active",
            Script::Refused("org.freedesktop.systemd1.JobTypeNotApplicable"),
        );
        assert_eq!(short(&systemd.run("x", "reload", LONG, None).await), (Status::Unsupported, 3));
    });
}

#[test]
fn a_start_that_leaves_the_unit_inactive_has_failed() {
    scenario(|fake, systemd, _| async move {
        for (state, why) in [("inactive", "a condition in its unit file"), ("failed", "exited with status 3")]
        {
            fake.unit("x.service", "loaded", "inactive", Script::Ends("done", state));
            let outcome = systemd.run("x", "start", LONG, None).await;
            assert_eq!(short(&outcome), (Status::Done, 1));
            assert!(outcome.exit_reason.contains(why), "{outcome:?}");
        }
    });
}

#[test]
fn a_service_that_ends_right_after_its_start_has_failed_to_start() {
    scenario(|fake, systemd, _| async move {
        for (state, why) in [("failed", "exited with status 3"), ("inactive", "ended by itself")] {
            fake.unit("x.service", "loaded", "inactive", Script::Ends("done", "active"));
            let begun = fake.calls().len();
            let ends = async {
                // the watch is set once the unit was found active
                while !fake.calls()[begun..]
                    .iter()
                    .skip_while(|it| !it.starts_with("StartUnit"))
                    .any(|it| it == "AddMatch")
                {
                    tokio::time::sleep(Duration::from_millis(1)).await;
                }
                fake.change("x.service", state).await;
            };
            let ends = tokio::time::timeout(LONG, ends);
            let (outcome, _) = tokio::join!(systemd.run("x", "start", LONG, None), ends);
            assert_eq!(short(&outcome), (Status::Done, 1));
            assert!(outcome.exit_reason.starts_with(&format!("x.service {why} right after")), "{outcome:?}");
        }
        fake.set("x.service", "failed");
        assert_eq!(
            systemd.run("x", "monitor", LONG, None).await.exit_reason,
            "failed: it exited with status 3"
        );
    });
}

#[test]
fn a_start_ends_when_pacemaker_would_check_the_unit() {
    let wait = |elapsed, timeout| {
        settling_time(Duration::from_millis(elapsed), Duration::from_secs(timeout)).as_millis()
    };
    assert_eq!(
        [wait(10, 100), wait(1900, 100), wait(2500, 100), wait(10, 5), wait(10, 0)],
        [1990, 100, 1500, 490, 0]
    );
}

#[test]
fn a_stop_after_which_the_unit_runs_again_has_failed() {
    scenario(|fake, systemd, _| async move {
        fake.unit("x.service", "loaded", "active", Script::Ends("done", "active"));
        let outcome = systemd.run("x", "stop", LONG, None).await;
        assert_eq!(short(&outcome), (Status::Done, 1));
        assert!(outcome.exit_reason.contains("active again after its stop"), "{outcome:?}");
    });
}

#[test]
fn the_stop_of_a_unit_without_a_main_process_fails_if_its_command_was_cut_short() {
    use libc::{CLD_EXITED, CLD_KILLED, SIGKILL, SIGTERM};
    scenario(|fake, systemd, _| async move {
        for (case, stop, fails) in [
            ("a timeout", ("timeout", 90, CLD_KILLED, SIGTERM), true),
            ("it handles the timeout's signal", ("timeout", 90, CLD_EXITED, 0), true),
            ("a timeout after another failure", ("exit-code", 90, CLD_KILLED, SIGTERM), true),
            ("it failed, and another process timed out", ("timeout", 1, CLD_EXITED, 1), true),
            ("it was killed", ("signal", 1, CLD_KILLED, SIGKILL), true),
            ("a reload has discarded its result", ("timeout", 0, 0, 0), true),
            ("it found nothing to stop", ("exit-code", 1, CLD_EXITED, 1), false),
            ("it ended its own shell", ("signal", 1, CLD_KILLED, SIGTERM), false),
            ("another process timed out", ("timeout", 1, CLD_EXITED, 0), false),
        ] {
            lock(&fake.0).stop = Some(stop);
            for (state, script) in [
                ("active", Script::Ends("done", "failed")),
                ("active", Script::Drops("failed")),
                ("failed", Script::Ends("done", "failed")),
            ] {
                fake.unit("x.service", "loaded", state, script);
                let outcome = systemd.run("x", "stop", LONG, None).await;
                assert_eq!(short(&outcome), (Status::Done, i32::from(fails)), "{case}: {outcome:?}");
                assert_eq!(outcome.exit_reason.contains("may still be running"), fails);
            }
        }
    });
}

#[test]
fn units_start_and_stop_though_systemd_refuses_to_reload() {
    scenario(|fake, systemd, units| async move {
        lock(&fake.0).refuses_reload = true;
        fake.unit("x.service", "loaded", "inactive", Script::Ends("done", "active"));
        assert_eq!(short(&systemd.run("x", "start", LONG, None).await), OK);
        fake.unit("x.service", "loaded", "active", Script::Ends("done", "inactive"));
        assert_eq!(short(&systemd.run("x", "stop", LONG, None).await), OK);
        assert!(!units.join("x.service.d").exists());
        // the next change tells systemd of all
        lock(&fake.0).refuses_reload = false;
        fake.unit("y.service", "loaded", "inactive", Script::Ends("done", "active"));
        assert_eq!(short(&systemd.run("y", "start", LONG, None).await), OK);
        assert!(fake.calls().contains(&"Reload".to_owned()));
    });
}

#[test]
fn a_service_is_stopped_though_systemd_refuses_to_describe_it() {
    scenario(|fake, systemd, _| async move {
        fake.unit("x.service", "loaded", "active", Script::Ends("done", "inactive"));
        lock(&fake.0).outages.push(("GetAll", "InvalidArgs"));
        assert_eq!(short(&systemd.run("x", "stop", LONG, None).await), OK);
        assert!(lock(&fake.0).outages.is_empty());
        assert_eq!(fake.count("StopUnit x.service"), 1);
    });
}

#[test]
fn units_that_are_not_there_or_masked() {
    scenario(|fake, systemd, units| async move {
        let missing = (Status::NotInstalled, 5);
        let outcome = systemd.run("gone", "start", LONG, None).await;
        assert_eq!((short(&outcome), &*outcome.exit_reason), (missing, "systemd unit gone not found"));
        // a probe that failed would ban the node, although the unit may be installed before its start
        assert_eq!(short(&systemd.run("gone", "monitor", LONG, None).await), (Status::Done, 7));
        for action in ["start", "monitor"] {
            assert_eq!(short(&systemd.run("../../etc/x", action, LONG, None).await), missing);
        }
        assert_eq!(short(&systemd.run("gone", "stop", LONG, None).await), OK);
        assert!(!units.exists(), "a drop-in for a unit that is not there");
        fake.unit(
            "masked.service",
            "masked",
            "inactive",
            Script::Refused("org.freedesktop.systemd1.UnitMasked"),
        );
        let outcome = systemd.run("masked", "start", LONG, None).await;
        assert!(short(&outcome) == missing && outcome.exit_reason.contains("masked"), "{outcome:?}");
        assert_eq!(short(&systemd.run("masked", "monitor", LONG, None).await), (Status::Done, 7));
        // its file is gone, but it runs
        fake.unit("left.service", "not-found", "active", Script::Hangs);
        assert_eq!(short(&systemd.run("left", "monitor", LONG, None).await), OK);
        assert!(systemd.knows("masked").await && !systemd.knows("gone").await);
        fake.unit("tmpl@pacemaker.service", "loaded", "inactive", Script::Hangs);
        let about = systemd.description("tmpl@").await.unwrap();
        assert_eq!(about.as_deref(), Some("About tmpl@pacemaker.service"));
    });
}

#[test]
fn a_unit_between_two_states_is_looked_at_again_when_it_changes() {
    scenario(|fake, systemd, _| async move {
        for (between, after, expected) in
            [("activating", "active", OK), ("deactivating", "failed", (Status::Done, 7))]
        {
            fake.unit("slow.service", "loaded", between, Script::Hangs);
            let begun = fake.calls().len();
            let changes = async {
                // the watch is set before the second look
                while !fake.calls()[begun..].iter().any(|call| call == "AddMatch") {
                    tokio::time::sleep(Duration::from_millis(1)).await;
                }
                fake.change("slow.service", between).await;
                fake.change("slow.service", after).await;
            };
            let (outcome, ()) = tokio::join!(systemd.run("slow", "monitor", LONG, None), changes);
            assert_eq!(short(&outcome), expected, "{outcome:?}");
        }
    });
}

#[test]
fn one_that_stays_between_two_states_times_out() {
    scenario(|fake, systemd, _| async move {
        fake.unit("stuck.service", "loaded", "activating", Script::Hangs);
        let outcome = systemd.run("stuck", "monitor", Duration::from_millis(200), None).await;
        assert_eq!(short(&outcome), (Status::TimedOut, 1));
        let expected = "monitor did not complete within 200ms: systemd unit stuck is activating";
        assert_eq!(outcome.exit_reason, expected);
    });
}

#[test]
fn a_job_survives_the_loss_of_the_connection() {
    scenario(|fake, systemd, _| async move {
        fake.unit("x.service", "loaded", "active", Script::Drops("inactive"));
        assert_eq!(short(&systemd.run("x", "stop", LONG, None).await), OK);
        fake.unit("x.service", "loaded", "inactive", Script::Drops("failed"));
        let outcome = systemd.run("x", "start", LONG, None).await;
        assert_eq!(short(&outcome), (Status::Error, 1));
        assert!(outcome.exit_reason.contains("failed"), "{outcome:?}");
    });
}

#[test]
fn every_call_is_repeated_while_systemd_is_away() {
    scenario(|fake, systemd, _| async move {
        fake.unit("x.socket", "loaded", "active", Script::Hangs);
        lock(&fake.0).outages = vec![("Subscribe", "AlreadySubscribed")];
        assert_eq!(short(&systemd.run("x.socket", "monitor", LONG, None).await), OK);
        for (action, after, outages) in [
            (
                "monitor",
                "active",
                vec![("LoadUnit", "ServiceUnknown"), ("Get", "LimitsExceeded"), ("Get", "TimedOut")],
            ),
            ("stop", "inactive", vec![("LoadUnit", "NameHasNoOwner"), ("StopUnit", "NoReply")]),
            ("start", "active", vec![("Reload", "NoReply"), ("StartUnit", "Spawn.ChildExited")]),
        ] {
            fake.unit("x.socket", "loaded", "active", Script::Ends("done", after));
            lock(&fake.0).outages = outages;
            let outcome = systemd.run("x.socket", action, LONG, None).await;
            assert_eq!(short(&outcome), OK, "{action}: {outcome:?}");
            assert_eq!(lock(&fake.0).outages, []);
        }
        assert_eq!(fake.count("Reload"), 1, "systemd has read the drop-in");
        lock(&fake.0).outages = vec![("LoadUnit", "NoReply")];
        assert!(systemd.knows("x.socket").await, "the class service would look for an init script");
        lock(&fake.0).outages = vec![("LoadUnit", "NoReply"); 100];
        let outcome = systemd.run("x.socket", "monitor", Duration::from_millis(300), None).await;
        assert!(
            outcome.status == Status::TimedOut && outcome.exit_reason.contains("No DBus connection"),
            "{outcome:?}"
        );
    });
}

#[test]
fn a_start_that_is_repeated_after_a_crash_has_the_result_of_the_first() {
    scenario(|fake, systemd, units| async move {
        let mut starts = 0;
        for (is_over, result, state, expected) in [
            (true, "done", "active", 0),
            (true, "failed", "failed", 1),
            (false, "done", "active", 0),
            (false, "timeout", "failed", 1),
        ] {
            fake.unit("x.socket", "loaded", "activating", Script::Hangs);
            let is_noted = async {
                while !units.join("x.socket.d/systole-start-job").exists() {
                    tokio::time::sleep(Duration::from_millis(1)).await;
                }
            };
            tokio::select! {
                outcome = systemd.run("x.socket", "start", LONG, None) => panic!("{outcome:?}"),
                () = is_noted => starts += 1,
            }
            let end = async {
                if !is_over {
                    tokio::time::sleep(Duration::from_millis(300)).await;
                }
                fake.set("x.socket", state);
                let id = lock(&fake.0).pending.remove("x.socket").unwrap();
                let connection = lock(&fake.0).connections[0].clone();
                if !is_over {
                    removed(&connection, id, "x.socket", result).await;
                }
            };
            let ((), outcome) = tokio::join!(end, systemd.run("x.socket", "start", LONG, None));
            assert_eq!((outcome.exit_code, fake.count("StartUnit")), (expected, starts), "{outcome:?}");
        }
        fake.unit("x.socket", "loaded", "failed", Script::Ends("done", "active"));
        assert_eq!(
            short(&systemd.run("x.socket", "start", LONG, None).await),
            OK,
            "a new start is a new job"
        );
    });
}

#[test]
fn a_stop_that_is_repeated_after_a_crash_has_systemd_forget_the_drop_in() {
    scenario(|fake, systemd, _| async move {
        for has_drop_ins in [false, true] {
            lock(&fake.0).has_drop_ins = has_drop_ins;
            fake.unit("x.service", "loaded", "active", Script::Ends("done", "inactive"));
            assert_eq!(short(&systemd.run("x", "stop", LONG, None).await), OK);
            assert_eq!(fake.count("Reload"), usize::from(has_drop_ins));
        }
    });
}

#[test]
fn a_unit_that_fails_while_systemd_is_away_raises_an_alarm() {
    scenario(|fake, systemd, _| async move {
        fake.unit("x.socket", "loaded", "inactive", Script::Ends("done", "active"));
        assert_eq!(systemd.wait_until_down("x.socket", || {}).await, None);
        assert_eq!(short(&systemd.run("x.socket", "start", LONG, None).await), OK);
        lock(&fake.0).outages = vec![("LoadUnit", "ServiceUnknown")];
        fake.set("x.socket", "failed");
        assert_eq!(systemd.wait_until_down("x.socket", || {}).await.as_deref(), Some("failed"));
    });
}

#[test]
fn what_nobody_waits_for_is_taken_back() {
    scenario(|fake, systemd, _| async move {
        fake.unit("x.service", "loaded", "inactive", Script::Hangs);
        let (cancel, cancelled) = oneshot::channel();
        let cancelling = async {
            fake.called("StartUnit").await;
            // until the answer has come back
            tokio::time::sleep(Duration::from_millis(50)).await;
            cancel.send(()).unwrap();
        };
        let (outcome, ()) = tokio::join!(systemd.run("x", "start", LONG, Some(cancelled)), cancelling);
        assert_eq!(outcome.status, Status::Cancelled);
        assert_eq!(fake.calls().last().map(String::as_str), Some("Cancel"));
    });
}

#[test]
fn without_a_bus_that_is_what_is_said() {
    let directory = tempfile::tempdir().unwrap();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let address = format!("unix:path={}", directory.path().join("nothing").display());
    let systemd = Systemd::at(&address, directory.path());
    for action in ["start", "stop", "monitor"] {
        let outcome = runtime.block_on(systemd.run("x", action, LONG, None));
        assert_eq!(short(&outcome), (Status::Error, 1));
        assert!(outcome.exit_reason.starts_with("No DBus connection: "), "{outcome:?}");
    }
    assert_eq!(runtime.block_on(systemd.run("x", "promote", LONG, None)).status, Status::Unsupported);
}

#[tokio::test]
async fn rule_4_6_8_the_private_socket_is_used_while_the_bus_hangs() {
    let directory = tempfile::tempdir().unwrap();
    let ((bus, systemd), private) =
        (Fake::listen(directory.path()), Fake::at(&directory.path().join("private")));
    [&bus, &private]
        .iter()
        .for_each(|it| it.unit("a.service", "loaded", "active", Script::Ends("done", "active")));
    assert_eq!((systemd.contact().await, private.calls()), (Contact::Works, Vec::new()));
    lock(&bus.0).is_stopped = true;
    for action in ["monitor", "reload"] {
        let outcome = systemd.run("a", action, LONG, None).await;
        assert_eq!((outcome.status, outcome.exit_code), (Status::Done, exit_code::OK), "{outcome:?}");
    }
    assert_eq!((systemd.contact().await, private.count("ReloadUnit")), (Contact::WithoutBus, 1));
    lock(&bus.0).is_stopped = false;
    while systemd.contact().await != Contact::Works {
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    assert_eq!(bus.count("ReloadUnit"), 0);
}
