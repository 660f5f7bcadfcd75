//! Finds out which processes are a hung service, and at the stop of which unit they must have ended.

use std::net::{IpAddr, SocketAddr};
use std::ops::RangeInclusive;
use std::time::Duration;

use change::check_scope::ScopedCheck;
use change::unit_settings::CheckTimes;
use platform::process::{Identity, control_group};
use platform::unit::{Location, Sockets, Unit};

use super::{Hang, inspect};

/// systemd itself, which holds the sockets of socket units.
const SYSTEMD: u32 = 1;

/// A server may appear so long after its unit has become active, in hundredths of a second.
const LATE_START: u64 = 1000;

/// A service that does not answer its check.
#[derive(Clone)]
pub(in crate::units) struct Subject {
    pub check: String,
    pub timeout: Duration,
    /// In the order of their start, so the first one stops last.
    pub members: Vec<Member>,
    /// The units of the group that stop after all members.
    earlier: Vec<String>,
    /// So does a resource with an agent.
    follows_agent: bool,
    /// For a unit that holds the check's port.
    grace: Duration,
    /// The check has not passed since the start. It may be wrong, or the service may be warming up.
    is_unproven: bool,
}

#[derive(Clone)]
pub(in crate::units) struct Member {
    pub resource: String,
    unit: String,
    /// The check cannot show which unit hangs. A database behind a hung front end must not be killed while it saves its data, so
    /// only the unit with the check, the one with its port, and those with a grace period of their own are killed early.
    grace: Option<Duration>,
}

/// A unit while its service hangs.
#[derive(Clone, Default)]
struct View {
    control_group: String,
    /// An empty control group shows that its service has ended.
    contains_service: bool,
    /// It has a main process and a listening socket.
    is_server: bool,
    has_main_process: bool,
    /// The start times of the processes that it may have started.
    starts: Option<RangeInclusive<u64>>,
}

/// A process that may be the service.
struct Server {
    process: Identity,
    control_group: String,
}

/// The host while the service hangs.
#[derive(Default)]
struct Scene {
    members: Vec<View>,
    earlier: Vec<View>,
    /// The daemon's control group, where the services of resource agents run.
    agents: String,
    /// The socket that the check reaches, and the processes that hold it.
    socket: Option<SocketAddr>,
    listeners: Vec<Server>,
    /// Servers on any port that leave their clients waiting.
    unresponsive: Vec<Server>,
}

fn is_below(control_group: &str, top: &str) -> bool {
    !top.is_empty() && control_group.strip_prefix(top).is_some_and(|it| it.is_empty() || it.starts_with('/'))
}

impl View {
    fn of_unit(kind: &str) -> View {
        inspect(kind).map_or_else(|| View::unknown(kind), |it| View::of(&it))
    }

    fn of(unit: &Unit) -> View {
        let service = unit.service();
        let location = service.locate(None);
        let ticks = |name| unit.get(name).parse::<u64>().ok().filter(|it| *it > 0).map(|it| it / 10_000);
        let times = ticks("InactiveExitTimestampMonotonic").zip(ticks("ActiveEnterTimestampMonotonic"));
        View {
            contains_service: location.doubt().is_none(),
            is_server: location == Location::Confirmed,
            has_main_process: service.is_executing,
            starts: times.map(|(began, active)| began..=active + LATE_START),
            control_group: service.group,
        }
    }

    /// For a unit that systemd does not describe. Most units have this control group.
    fn unknown(kind: &str) -> View {
        let name = agents::systemd::units::Unit::of(kind);
        let control_group = name.map(|it| format!("/system.slice/{}", it.name())).unwrap_or_default();
        View { control_group, has_main_process: true, ..View::default() }
    }

    fn contains(&self, server: &Server) -> bool {
        is_below(&server.control_group, &self.control_group)
    }

    fn may_have_started(&self, process: Identity) -> bool {
        self.starts.as_ref().is_some_and(|it| it.contains(&process.started))
    }
}

impl Subject {
    pub fn of(scoped: &ScopedCheck, is_unproven: bool) -> Subject {
        let members = scoped.members.iter().map(|it| Member {
            resource: it.resource.clone(),
            unit: it.unit.clone(),
            grace: (it.has_own_grace || it.resource == scoped.owner.resource).then_some(it.times.grace),
        });
        Subject {
            check: scoped.check.clone(),
            timeout: scoped.owner.times.timeout,
            members: members.collect(),
            earlier: scoped.earlier.iter().map(|it| it.unit.clone()).collect(),
            follows_agent: scoped.first().follows_agent,
            grace: scoped.owner.times.grace,
            is_unproven,
        }
    }

    /// A unit whose settings are not known yet.
    pub fn single(resource: &str, unit: &str, check: &str, grace: Duration) -> Subject {
        Subject {
            check: check.to_owned(),
            timeout: CheckTimes::default().timeout,
            members: vec![Member {
                resource: resource.to_owned(),
                unit: unit.to_owned(),
                grace: Some(grace),
            }],
            earlier: Vec::new(),
            follows_agent: false,
            grace,
            is_unproven: false,
        }
    }

    /// A record for each member. `target`: the addresses and the port that the check connects to. It blocks.
    pub(super) fn observe(&self, target: Option<(Vec<IpAddr>, u16)>) -> Vec<Hang> {
        self.assign(&self.scene(self.views(), target))
    }

    /// The processes on the check's port that began with a member, but run outside of all units. It blocks.
    pub(super) fn find_strays(&self, target: Option<(Vec<IpAddr>, u16)>) -> Vec<Identity> {
        let members = self.views();
        if members.iter().all(|it| it.contains_service) {
            return Vec::new();
        }
        self.strays(&self.scene(members, target))
    }

    /// Without a hang, a server that is older than the units may be a proxy, and so may one beside a unit that has its own server.
    fn strays(&self, scene: &Scene) -> Vec<Identity> {
        let is_stray = |server: &&Server| {
            let is_own =
                scene.members.iter().any(|it| !it.contains_service && it.may_have_started(server.process));
            is_own && self.is_outside(scene, server)
        };
        scene.listeners.iter().filter(is_stray).map(|it| it.process).collect()
    }

    fn views(&self) -> Vec<View> {
        self.members.iter().map(|it| View::of_unit(&it.unit)).collect()
    }

    fn scene(&self, members: Vec<View>, target: Option<(Vec<IpAddr>, u16)>) -> Scene {
        let mut scene = Scene {
            members,
            earlier: self.earlier.iter().map(|it| View::of_unit(it)).collect(),
            agents: control_group(std::process::id()),
            ..Scene::default()
        };
        if let Ok(sockets) = Sockets::of_host() {
            let server = |process: Identity| Server { process, control_group: control_group(process.pid) };
            let is_candidate =
                |process| scene.members.iter().any(|it| !it.contains_service && it.may_have_started(process));
            scene.unresponsive = sockets.unresponsive_servers(is_candidate).into_iter().map(server).collect();
            scene.socket = target.and_then(|(addresses, port)| sockets.reached(&addresses, port));
            scene.listeners = scene.socket.iter().flat_map(|it| sockets.servers(*it)).map(server).collect();
        }
        scene
    }

    /// The records if the host could not be examined.
    pub(super) fn unobserved(&self) -> Vec<Hang> {
        let members = self.members.iter().map(|it| View::unknown(&it.unit)).collect();
        self.assign(&Scene { members, ..Scene::default() })
    }

    /// Whether it belongs to a socket unit, or to a member of the group that stops after the service.
    fn stops_later(&self, scene: &Scene, server: &Server) -> bool {
        server.process.pid == SYSTEMD
            || scene.earlier.iter().any(|it| it.contains(server))
            || self.follows_agent && is_below(&server.control_group, &scene.agents)
    }

    fn is_outside(&self, scene: &Scene, server: &Server) -> bool {
        !self.stops_later(scene, server) && !scene.members.iter().any(|it| it.contains(server))
    }

    fn assign(&self, scene: &Scene) -> Vec<Hang> {
        let is_outside = |server: &&Server| self.is_outside(scene, server);
        // the port of a front end in a container is not in its unit either
        let is_of_front_end = scene.members.iter().all(|it| it.is_server)
            && scene.earlier.iter().any(|it| !it.contains_service);
        // a wrong check may ask a server that has nothing to do with the service
        let counts = |server: &&Server| {
            let is_new = scene.members.iter().any(|it| it.may_have_started(server.process));
            !is_of_front_end && (is_new || !self.is_unproven)
        };
        let outside = Vec::from_iter(scene.listeners.iter().filter(is_outside).filter(counts));
        let is_in_kernel = scene.socket.is_some() && scene.listeners.is_empty() && !self.is_unproven;
        let mut hangs = Vec::new();
        for (member, view) in self.members.iter().zip(&scene.members) {
            let own = Vec::from_iter(scene.listeners.iter().filter(|it| view.contains(it)));
            let started = scene.unresponsive.iter().filter(is_outside);
            let started = started.filter(|it| !view.contains_service && view.may_have_started(it.process));
            let processes = own.iter().copied().chain(started).map(|it| (it.process.pid, it.process.started));
            let processes = Vec::from_iter(processes);
            let is_unseen = !view.contains_service && processes.is_empty() && outside.is_empty();
            hangs.push(Hang {
                check: self.check.clone(),
                grace: member.grace.or((!own.is_empty()).then_some(self.grace)).filter(|_| !self.is_unproven),
                control_group: view.control_group.clone(),
                spares_unit: false,
                needs_refusal: is_unseen && !self.is_unproven,
                needs_clean_stop: is_unseen && !view.has_main_process && self.members.len() > 1,
                has_port: !own.is_empty() || !outside.is_empty() && self.members.len() == 1,
                processes,
                socket: None,
            });
        }
        // any member may have started a server outside, so it has until the last stop; the group cannot move before that
        let has_socket_unit = scene.listeners.iter().any(|it| it.process.pid == SYSTEMD);
        let needs_refusal = hangs.iter().any(|it| it.needs_refusal) && !has_socket_unit;
        hangs.iter_mut().for_each(|it| it.needs_refusal = false);
        if let Some(last) = hangs.first_mut() {
            let is_shared = scene.listeners.iter().any(|it| self.stops_later(scene, it));
            last.processes.extend(outside.iter().map(|it| (it.process.pid, it.process.started)));
            last.socket = scene.socket.filter(|_| is_in_kernel || !outside.is_empty() && !is_shared);
            last.needs_refusal = needs_refusal;
        }
        hangs
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GRACE: Duration = Duration::from_secs(3);

    /// The first unit has the check.
    fn subject(units: &[&str]) -> Subject {
        let mut subject = Subject::single(units[0], units[0], "tcp:80", GRACE);
        let member = |it: &&str| Member { resource: (*it).to_owned(), unit: (*it).to_owned(), grace: None };
        subject.members.extend(units[1..].iter().map(member));
        subject
    }

    fn ordinary(name: &str) -> View {
        View { contains_service: true, is_server: true, has_main_process: true, ..by_script(name) }
    }

    fn by_script(name: &str) -> View {
        View { control_group: format!("/{name}"), starts: Some(100..=200), ..View::default() }
    }

    /// Its id is also its start time.
    fn server(pid: u32, group: &str) -> Server {
        Server { process: Identity { pid, started: pid.into() }, control_group: group.to_owned() }
    }

    fn scene(members: Vec<View>, listeners: Vec<Server>) -> Scene {
        let socket = "0.0.0.0:80".parse().ok();
        Scene { members, listeners, socket, agents: "/cluster".to_owned(), ..Scene::default() }
    }

    /// For each member, the processes that must end with its stop, and whether the port must close.
    fn demands(subject: &Subject, scene: &Scene) -> Vec<(Vec<u32>, bool)> {
        let of = |hang: Hang| (hang.processes.iter().map(|(pid, _)| *pid).collect(), hang.socket.is_some());
        subject.assign(scene).into_iter().map(of).collect()
    }

    #[test]
    fn a_listener_is_the_service_wherever_it_runs() {
        for view in [ordinary("app"), by_script("app")] {
            for group in ["/engine", "/app-engine", "/cluster", ""] {
                let scene = scene(vec![view.clone()], vec![server(7, group)]);
                assert_eq!(demands(&subject(&["app"]), &scene), [(vec![7], true)], "{group}");
            }
        }
        let in_kernel = scene(vec![by_script("nfs")], Vec::new());
        assert_eq!(demands(&subject(&["nfs"]), &in_kernel), [(vec![], true)]);
    }

    #[test]
    fn without_a_hang_only_a_server_that_a_script_has_started_must_end() {
        let strays = |view, pid, group| {
            let found = subject(&["app"]).strays(&scene(vec![view], vec![server(pid, group)]));
            Vec::from_iter(found.iter().map(|it| it.pid))
        };
        assert_eq!(strays(by_script("app"), 150, "/user.slice"), [150]);
        assert_eq!(strays(by_script("app"), 7, "/proxy"), [0; 0], "it is older than the unit");
        assert_eq!(strays(ordinary("app"), 150, "/proxy"), [0; 0], "the unit has its own server");
        assert_eq!(strays(by_script("app"), 150, "/app"), [0; 0], "systemd ends it, or is told to spare it");
    }

    #[test]
    fn a_socket_unit_and_a_front_end_that_stops_later_keep_the_port() {
        let mut app = subject(&["app"]);
        let activated = scene(vec![ordinary("app")], vec![server(1, "/init.scope"), server(7, "/app/sub")]);
        assert_eq!(demands(&app, &activated), [(vec![7], false)]);
        for (front, group) in [(ordinary("front"), "/front"), (by_script("front"), "/container")] {
            let behind =
                Scene { earlier: vec![front], ..scene(vec![ordinary("app")], vec![server(7, group)]) };
            assert_eq!(demands(&app, &behind), [(vec![], false)]);
        }
        app.follows_agent = true;
        assert_eq!(
            demands(&app, &scene(vec![ordinary("app")], vec![server(7, "/cluster")])),
            [(vec![], false)]
        );
    }

    #[test]
    fn in_a_group_a_listener_ends_with_its_unit_or_with_the_last_stop() {
        let (both, views) = (subject(&["a", "b"]), || vec![ordinary("a"), ordinary("b")]);
        let on = |group| demands(&both, &scene(views(), vec![server(7, group)]));
        assert_eq!(on("/a"), [(vec![7], false), (vec![], false)]);
        assert_eq!(on("/b"), [(vec![], false), (vec![7], false)]);
        assert_eq!(on("/container"), [(vec![7], true), (vec![], false)]);
    }

    #[test]
    fn a_unit_with_neither_the_check_nor_its_port_is_not_killed_early() {
        let scene = scene(vec![ordinary("a"), ordinary("b"), ordinary("db")], vec![server(7, "/b")]);
        let graces = subject(&["a", "b", "db"]).assign(&scene).into_iter().map(|it| it.grace);
        assert_eq!(Vec::from_iter(graces), [Some(GRACE), Some(GRACE), None]);
    }

    #[test]
    fn a_back_end_outside_its_unit_is_known_by_its_start_and_its_waiting_clients() {
        let both = subject(&["front", "app"]);
        let mut scene = scene(vec![ordinary("front"), by_script("app")], vec![server(7, "/front")]);
        assert!(both.assign(&scene)[1].needs_clean_stop);
        scene.unresponsive = vec![server(50, "/older"), server(150, "/engine"), server(151, "/front")];
        assert_eq!(demands(&both, &scene), [(vec![7], false), (vec![150], false)]);
    }

    #[test]
    fn without_a_listener_only_a_service_outside_its_unit_must_refuse_the_check() {
        for (view, needs_refusal) in [(ordinary("app"), false), (by_script("app"), true)] {
            let scene = Scene { members: vec![view], ..Scene::default() };
            assert_eq!(subject(&["app"]).assign(&scene)[0].needs_refusal, needs_refusal);
        }
    }

    #[test]
    fn a_check_that_never_passed_counts_only_a_server_that_began_with_the_unit() {
        let unproven = Subject { is_unproven: true, ..subject(&["app"]) };
        let with = |pid| scene(vec![by_script("app")], vec![server(pid, "/engine")]);
        assert_eq!(demands(&unproven, &with(150)), [(vec![150], true)]);
        assert_eq!(demands(&unproven, &with(50)), [(vec![], false)]);
        let hang = unproven.assign(&with(50)).remove(0);
        assert_eq!((hang.grace, hang.needs_refusal), (None, false));
    }
}
