use proptest::prelude::*;

use super::*;
use crate::operation::{AgentName, ExecutionStatus, ExitCode};
use crate::remote::{LinkEnd, Run};

/// A server with one connection and the resource `web`. Each step returns its effects in short words.
struct Play {
    server: Server,
    now: Now,
    running: Vec<OperationId>,
}

impl Play {
    fn new(leftovers: Vec<Leftover>) -> Play {
        let (now, running) = (Now::default(), leftovers.iter().map(|one| one.id).collect());
        let mut play = Play { server: Server::new(None, leftovers, now), now, running };
        play.connect(1, VERSION);
        play.command(1, register_web());
        play
    }

    fn step(&mut self, act: impl FnOnce(&mut Server, Now, &mut Vec<Effect>)) -> String {
        let mut out = Vec::new();
        act(&mut self.server, self.now, &mut out);
        out.into_iter().filter_map(|effect| self.words(effect)).collect::<Vec<_>>().join(", ")
    }

    fn words(&mut self, effect: Effect) -> Option<String> {
        Some(match effect {
            Effect::Run(run) => {
                self.running.push(run.id);
                format!("run {}", run.action)
            }
            Effect::Cancel(_) => "kill".to_owned(),
            Effect::Exit(_) => "exit".to_owned(),
            Effect::Link(_, LinkOrder::Close) => "close".to_owned(),
            Effect::Link(_, LinkOrder::Send(records)) => {
                match Answer::read(String::from_utf8_lossy(&records.payload).trim_end_matches('\0'))? {
                    Answer::Reply { reply, .. } => format!("reply {}", reply.code),
                    Answer::Notice(Notice::Result(one)) if one.status == 1 => {
                        format!("call {} cancelled", one.call)
                    }
                    Answer::Notice(Notice::Result(one)) => format!("call {} is {}", one.call, one.exit_code),
                    Answer::Notice(other) => format!("{other:?}"),
                }
            }
            _ => return None,
        })
    }

    fn link(&mut self, link: u64, event: LinkEvent) -> String {
        self.step(|server, now, out| server.link(LinkId(link), event, now, out))
    }

    fn connect(&mut self, link: u64, version: &str) -> String {
        self.link(link, LinkEvent::Open);
        let (client, version) = ("node".to_owned(), version.to_owned());
        self.command(link, Command::Register { client, version, provider: true, release: String::new() })
    }

    fn close(&mut self, link: u64) -> String {
        self.link(link, LinkEvent::Closed(LinkEnd::Lost(String::new())))
    }

    fn command(&mut self, link: u64, command: Command) -> String {
        let Records { header, payload } = Records::new(1, &command.to_xml(1));
        self.link(link, LinkEvent::Received([header, payload].concat()))
    }

    fn execute(&mut self, link: u64, action: &str, interval: u64) -> String {
        let run = Run { resource: "web".to_owned(), action: action.into(), interval, ..Run::default() };
        self.command(link, Command::Execute(run))
    }

    fn finish(&mut self, code: i32) -> String {
        let Some(id) = self.running.pop() else { return "nothing runs".to_owned() };
        let result = OperationResult::plain(id, ExecutionStatus::Done, ExitCode(code), "");
        self.step(|server, now, out| server.done(result, now, out))
    }

    fn wait(&mut self) -> String {
        let Some(at) = self.server.next_deadline() else { return "no deadline".to_owned() };
        self.now.monotonic = at;
        format!("{at}: {}", self.step(Server::deadline))
    }
}

fn register_web() -> Command {
    let agent = AgentName { class: "lsb".to_owned(), provider: None, agent_type: "web".to_owned() };
    Command::RegisterResource { resource: "web".to_owned(), agent }
}

#[test]
fn a_recurring_monitor_reports_changes_until_the_stop() {
    let mut play = Play::new(Vec::new());
    assert_eq!(play.execute(1, "start", 0), "run start, reply 1");
    assert_eq!(play.execute(1, "monitor", 1000), "reply 2");
    assert_eq!(play.finish(0), "call 1 is 0, run monitor");
    assert_eq!(play.finish(0), "call 2 is 0");
    assert_eq!([play.wait(), play.finish(0)], ["1000: run monitor", ""]);
    assert_eq!([play.wait(), play.finish(7)], ["2000: run monitor", "call 2 is 7"]);
    assert_eq!([play.execute(1, "monitor", 1000), play.finish(7)], ["run monitor, reply 3", "call 3 is 7"]);
    assert_eq!(play.execute(1, "stop", 0), "call 3 cancelled, run stop, reply 4");
    assert_eq!([play.finish(0), play.wait()], ["call 4 is 0", "no deadline"]);
}

#[test]
fn rule_4_95_2_monitors_end_with_the_last_connection() {
    let mut play = Play::new(Vec::new());
    play.execute(1, "monitor", 1000);
    play.finish(0);
    play.connect(2, "1.2");
    assert_eq!([play.close(1), play.wait()], ["close", "1000: run monitor"]);
    assert_eq!([play.close(2), play.finish(0), play.wait()], ["close", "", "no deadline"]);
}

#[test]
fn a_late_start_from_a_superseded_connection_is_refused() {
    let mut play = Play::new(Vec::new());
    assert_eq!(play.connect(2, "0.9"), "reply -71");
    assert_eq!(play.execute(1, "stop", 0), "run stop, reply 1");
    play.connect(3, VERSION);
    assert_eq!(play.execute(1, "start", 0), "reply -116");
}

#[test]
fn a_probe_waits_for_the_start_of_a_killed_daemon() {
    let (resource, action) = ("web".to_owned(), "start".to_owned());
    let mut play =
        Play::new(vec![Leftover { id: OperationId(1), resource, action: action.into(), remaining: 5000 }]);
    assert_eq!(
        [play.execute(1, "monitor", 0), play.wait(), play.finish(1)],
        ["reply 1", "5000: kill", "run monitor"]
    );
}

#[test]
fn rule_4_95_6_a_shutdown_waits_only_for_a_cluster_that_accepts_it() {
    let asking = || {
        let mut play = Play::new(Vec::new());
        assert_eq!(play.step(Server::shut_down), "Proxy(ShutdownRequest)");
        play
    };
    assert_eq!(asking().wait(), "20000: exit");
    assert_eq!(asking().command(1, Command::Forward(Proxy::ShutdownDeclined)), "reply 0, exit");
    let mut play = asking();
    play.command(1, Command::Forward(Proxy::ShutdownAccepted));
    assert_eq!([play.wait(), play.close(1)], ["no deadline", "close, exit"]);
}

#[test]
fn rule_4_92_6_a_broken_frame_closes_the_connection() {
    assert_eq!(Play::new(Vec::new()).link(1, LinkEvent::Received(vec![1; 40])), "close");
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn a_resource_never_has_two_agents_at_once(steps in prop::collection::vec(0..8_u8, 0..40)) {
        let mut play = Play::new(Vec::new());
        for step in steps {
            match step {
                0 => play.execute(1, "start", 0),
                1 => play.execute(1, "stop", 0),
                2 => play.execute(1, "monitor", 10),
                3 => play.command(1, Command::UnregisterResource { resource: "web".to_owned() }),
                4 => play.command(1, register_web()),
                5 => play.close(1) + &play.connect(1, VERSION),
                6 => play.wait(),
                _ => play.finish(0),
            };
            prop_assert!(play.running.len() <= 1);
        }
    }
}
