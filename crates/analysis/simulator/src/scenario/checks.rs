//! What a scenario checks each time that it has waited for the cluster.

use super::play::Player;
use crate::invariants::{self, progress};

/// Milliseconds between two looks at an overdue service; odd, so that a loop is seen in all its phases.
const LOOK: u64 = 3700;

impl Player {
    /// Lets time pass until the cluster is idle, and checks its progress.
    pub(super) fn settle(&mut self) {
        let has_news = !self.is_at_rest;
        self.rest();
        if has_news && self.violations().is_empty() {
            if self.world.is_settled() {
                invariants::when_idle(&mut self.world);
            }
            self.check_progress();
        }
    }

    /// A copy of the cluster runs on, so that the scenario's own time stays the same.
    pub(super) fn check_progress(&mut self) {
        if self.world.watch.causes.is_none() || self.world.planted.is_some() {
            return;
        }
        self.check_remedies();
        let mut overdue = progress::overdue(&self.world);
        if overdue.is_empty() || !self.violations().is_empty() {
            return;
        }
        let mut future = self.clone();
        // the supervisor, which scenarios lack, restarts a hung daemon
        for host in self.world.hosts.values().filter(|host| self.world.bus.frozen.contains(&host.id)) {
            future.world.crash(&host.name);
            future.world.start(&host.name);
        }
        while !overdue.is_empty() && future.world.time < self.world.time + progress::BOUND {
            future.run(LOOK);
            if let Some(violation) = future.violations().first() {
                self.world.violations.push(format!("{violation} (if nothing else happens)"));
                return self.tell();
            }
            overdue = &overdue & &progress::overdue(&future.world);
        }
        if let Some(problem) = overdue.first() {
            self.world.violations.push(format!("{}, {problem}", progress::NO_PROGRESS));
            self.tell();
        }
    }
}

#[cfg(test)]
mod tests {
    use cib::Cib;
    use cib::iso8601::DateTime;
    use cluster::planner::Planned;
    use cluster::{FenceRequest, Planner, Request, SchedulerPlanner};

    use super::super::{no_files, parse};
    use super::*;
    use crate::world::{MakePlanner, START};

    /// The scheduler, whose input is falsified from the tenth minute on.
    #[derive(Clone, Copy, Debug)]
    struct Misled(fn(&mut Cib));

    impl Planner for Misled {
        fn plan(&mut self, cib: &Cib, now: DateTime) -> Planned {
            let mut cib = cib.clone();
            if now.timestamp() >= START + 600 {
                self.0(&mut cib);
            }
            SchedulerPlanner.plan(&cib, now)
        }

        fn another(&self) -> Box<dyn Planner> {
            Box::new(*self)
        }
    }

    /// `web` runs on c, `other` on b. `events` come after ten minutes, and are separated by semicolons.
    fn played(planner: MakePlanner, events: &str) -> Player {
        let text = format!(
            "nodes a b c;check all;primitive pdu stonith:fence_pdu params pcmk_host_list=a,b,c;\
             primitive web Dummy op monitor interval=20s;primitive other Dummy op monitor interval=20s;\
             location l web 9: c;location m other 9: b;start;wait 10m;{events};"
        );
        played_text(planner, &text)
    }

    fn played_text(planner: MakePlanner, text: &str) -> Player {
        let (beginning, steps) = parse(&text.replace(';', "\n"), &no_files).unwrap();
        let mut player = Player::new(&beginning, None);
        player.world = beginning.world(planner);
        player.play(&steps).unwrap();
        player
    }

    /// Asserts the violation with the misled planner, and that the real one has none.
    #[track_caller]
    fn expect(planner: MakePlanner, events: &str, expected: &str) {
        assert_eq!(played(planner, events).violations(), [expected]);
        assert_eq!(played(super::super::planner, events).violations(), [""; 0]);
    }

    /// Causes a transition, and requests nothing.
    const REPLAN: &str = "property maintenance-mode=false";

    fn forget_web(cib: &mut Cib) {
        std::sync::Arc::make_mut(&mut cib.configuration).resources.retain(|it| *it.id != *"web");
    }

    /// Its monitor seems to have failed.
    fn accuse_web(cib: &mut Cib) {
        let histories =
            cib.status.nodes.iter_mut().flat_map(|it| &mut it.history).filter(|it| *it.id == *"web");
        for entry in histories.flat_map(|it| &mut it.entries).filter(|it| it.interval > 0) {
            entry.rc_code = Some(7);
        }
    }

    #[test]
    fn a_service_that_is_not_recovered_is_reported_with_the_fault_in_place() {
        expect(|| Box::new(Misled(forget_web)), "power off c", "no progress, a service does not run: web");
    }

    #[test]
    fn a_fencing_needs_a_fault_of_its_target_that_is_not_yet_answered() {
        for (events, problem) in [
            ("status", Some("has no fault")),
            ("hang c;after 1s resume c", Some("has no fault")),
            ("power off c", Some("was fenced already")),
            ("stop c", Some("has left cleanly")),
            ("agent pdu reboot fails;kill c", None),
        ] {
            let mut player = played(super::super::planner, events);
            let request = FenceRequest { client: "systole".to_owned(), ..crate::demo::fence("c", "off") };
            player.world.request("a", Request::Fence(request));
            player.run(1000);
            let expected =
                problem.map(|it| format!("a fencing without a cause, of a cluster node that {it}: c"));
            assert_eq!(player.violations().first(), expected.as_ref(), "{events}");
        }
    }

    #[test]
    fn a_stop_needs_a_fault_or_a_request() {
        let expected = "a stop without a cause, with no fault and no request: stop of web on c";
        expect(|| Box::new(Misled(forget_web)), REPLAN, expected);
    }

    #[test]
    fn a_failure_does_not_excuse_the_restart_of_an_unrelated_service() {
        let expected = "a stop without a cause, for the failure of an unrelated service: restart of web on c";
        expect(|| Box::new(Misled(accuse_web)), "fail other", expected);
    }

    #[test]
    fn a_request_does_not_excuse_a_loop() {
        let expected = "a stop without a cause, again and again: stop of web on c";
        let events = format!("standby a;after 10s {REPLAN};after 10s property is-managed=true");
        expect(|| Box::new(Misled(accuse_web)), &events, expected);
    }

    fn forget_notes(cib: &mut Cib) {
        cib.status.nodes.iter_mut().for_each(|it| it.notes.clear());
    }

    #[test]
    fn a_frozen_partition_may_not_stop_a_service_for_a_move() {
        let text = "nodes a b c d;check all;primitive pdu stonith:fence_pdu params pcmk_host_list=a,b,c,d;\
                    primitive web Dummy op monitor interval=20s;location l web 9: a;\
                    property no-quorum-policy=freeze;start;wait 10m;split a b;location m web 99: b;";
        let expected = "a stop without a cause, for a start that is refused: web";
        let misled = played_text(|| Box::new(Misled(forget_notes)), text);
        assert_eq!(misled.violations().first().map(String::as_str), Some(expected));
        assert_eq!(played_text(super::super::planner, text).violations(), [""; 0]);
    }

    /// Asserts the kind of violation with a faulty planner, and that the real one has none.
    #[track_caller]
    fn expect_kind(planner: MakePlanner, events: &str, kind: &str) {
        let player = played(planner, events);
        assert!(
            player.violations().first().is_some_and(|it| it.starts_with(kind)),
            "{:?}",
            player.violations()
        );
        assert_eq!(played(super::super::planner, events).violations(), [""; 0]);
    }

    fn forget_orders(cib: &mut Cib) {
        let constraints = &mut std::sync::Arc::make_mut(&mut cib.configuration).constraints;
        constraints.retain(|it| !matches!(it, cib::config::Constraint::Order(_)));
    }

    fn forget_options(cib: &mut Cib) {
        let configuration = std::sync::Arc::make_mut(&mut cib.configuration);
        configuration.cluster_properties.clear();
        configuration.resources.iter_mut().for_each(|it| it.meta.clear());
    }

    #[test]
    fn related_resources_have_one_transition_at_a_time() {
        let events = "order o Optional: web other;agent web stop takes 15s;standby c;after 2s standby b";
        expect_kind(|| Box::new(Misled(forget_orders)), events, "two transitions overlap");
    }

    #[test]
    fn orders_hold_in_the_calls_of_agents() {
        let events =
            "order o Serialize: web other;property stop-all-resources=true;property stop-all-resources=false";
        expect_kind(|| Box::new(Misled(forget_orders)), events, "serialized actions overlap");
        let events = "delete l;clone webs web meta ordered=true";
        expect_kind(|| Box::new(Misled(forget_options)), events, "instances of an ordered clone overlap");
    }

    #[test]
    fn a_limit_holds_in_the_calls_of_agents() {
        let events = "property batch-limit=1;primitive new Dummy";
        expect_kind(|| Box::new(Misled(forget_options)), events, "batch-limit is exceeded");
    }

    /// The scheduler, without the notifications of this type on b.
    #[derive(Clone, Copy, Debug)]
    struct Silent(&'static str);

    impl Planner for Silent {
        fn plan(&mut self, cib: &Cib, now: DateTime) -> Planned {
            let mut planned = SchedulerPlanner.plan(cib, now);
            let synapses = &mut std::sync::Arc::make_mut(&mut planned.graph).synapses;
            let is_dropped = |it: &mut transition::Synapse| {
                it.action.meta("notify_type").is_some_and(|moment| **moment == *self.0)
                    && it.action.node.as_ref().is_some_and(|node| *node.name == *"b")
            };
            let dropped: Vec<u32> = synapses.extract_if(.., is_dropped).map(|it| it.action.id).collect();
            synapses.iter_mut().for_each(|it| it.triggers.retain(|trigger| !dropped.contains(&trigger.id)));
            planned
        }

        fn another(&self) -> Box<dyn Planner> {
            Box::new(*self)
        }
    }

    #[test]
    fn each_instance_is_notified_before_and_after() {
        let events = "delete l;clone webs web meta notify=true;standby a";
        expect_kind(|| Box::new(Silent("pre")), events, "a pre- notification is missing");
        expect_kind(|| Box::new(Silent("post")), events, "a post- notification is missing");
    }
}
