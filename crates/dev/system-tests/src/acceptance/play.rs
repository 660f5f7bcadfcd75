//! Plays one row on a running cluster, and repairs it.

use std::io;
use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use grader::{Grades, Kind, Span};
use test_support::hosts::Containers;

use super::outcomes::{ADDRESS, Evidence, Roles, SERVER};
use super::table::{Action, Event, KEEPALIVED, Outcome, Phase, Row};
use crate::cluster::HERE;
use crate::random_test::driver::Driver;
use crate::random_test::look::json;
use crate::random_test::now;
use crate::random_test::observer::Browser;
use crate::random_test::record::{Look, Played};
use crate::random_test::script::Deed;

pub const FLOATING: [u8; 4] = [10, 20, 0, 120];
const OF_KEEPALIVED: ([u8; 4], u16) = ([10, 20, 0, 121], 8080);

/// A phase without a move lasts at least this long, so that each monitor has run and a needless reaction shows.
const HOLD: Duration = Duration::from_secs(15);

/// For an outcome, and for each wait of the repair. No row is judged by its speed.
const PATIENCE: Duration = Duration::from_secs(120);

/// With its faults in place, a cluster may rightly never become idle. It is asked after this time.
const UNTIL_IDLE: Duration = Duration::from_secs(25);

/// Between two polls that start programs, in milliseconds.
const POLL: u64 = 2000;

/// A shorter time without an answer is the client's own pace, in milliseconds.
const PACE: u64 = 200;

/// A pending fencing may still take a node down after its start.
const ROUNDS: usize = 3;

pub struct Player<'a, 'd> {
    driver: &'a mut Driver<'d>,
    hosts: &'a Containers,
    roles: Roles,
    client: Browser,
    rival: Option<Browser>,
    /// The actions that are not undone yet, each with its node and time.
    done: Vec<(Action, String, u64)>,
    played: Played,
    grades: Grades,
}

/// What a row has left for the grader, and the grades of its outcomes. The clients' logs go to `folder`.
pub fn play(driver: &mut Driver<'_>, row: &Row, folder: &Path) -> io::Result<(Played, Grades)> {
    let hosts = driver.cluster.hosts_as::<Containers>()?;
    let browser = |address: SocketAddr, name: &str| {
        Browser::of(&hosts.client_network(), address, folder.join(format!("{}-{name}.log", row.name)))
    };
    let mut events = row.phases.iter().flat_map(|it| &it.events);
    let has_rival = events.any(|it| matches!(it, Event::Act(action, _) if action.name == KEEPALIVED));
    let client = browser((FLOATING, 80).into(), "client")?;
    let rival = has_rival.then(|| browser(OF_KEEPALIVED.into(), "keepalived")).transpose()?;
    if !driver.wait(PATIENCE, |_| client.answers().next().is_some())? {
        return Err(io::Error::other(format!("the client is not served before the row {}", row.name)));
    }
    let played = Played::new(&row.name, now());
    // a copy ends at its last sighting, which must be in this row
    driver.wait(PATIENCE, |it| it.observer.has_counted_since(played.period.from))?;
    let (active, mut nodes) = (driver.resolve(SERVER), driver.nodes.clone());
    nodes.sort_by_key(|it| !active.contains(it));
    let (roles, done, grades) = (Roles(nodes), Vec::new(), Grades::default());
    let mut player = Player { driver, hosts, roles, client, rival, done, played, grades };
    row.phases.iter().try_for_each(|it| player.phase(it))?;
    player.repair()?;
    player.played.period.until = now();
    player.driver.observer.add_answers(SERVER, player.played.period, player.client.answers(), PACE);
    Ok((player.played, player.grades))
}

impl Player<'_, '_> {
    fn phase(&mut self, phase: &Phase) -> io::Result<()> {
        let began = now();
        self.driver.say(&format!("{}: {}", self.played.text, phase.text));
        self.driver.wait(PATIENCE, |it| it.observer.has_counted_since(began))?;
        phase.events.iter().try_for_each(|it| self.event(it))?;
        if !phase.outcomes.contains(&Outcome::Moves(1, 1)) {
            self.driver.wait(HOLD, |_| false)?;
        }
        self.await_outcomes(phase, began)?;
        self.driver.await_idle(UNTIL_IDLE)?;
        let look = self.look(self.is_single_fault(phase))?;
        let (truth, period) = (self.driver.observer.truth().clone(), Span::new(began, look.time));
        let evidence = Evidence {
            truth: &truth,
            roles: &self.roles,
            period,
            last_answer: self.client.answers().filter(|it| *it <= look.time).last(),
            status: &|node| look.said.get(node).map(|it| it.0.clone()).unwrap_or_default(),
        };
        for (check, fault) in phase.outcomes.iter().map(|it| evidence.judge(it)) {
            self.grades.judge(check, fault.map(|it| format!("after '{}', {it}", phase.text)));
        }
        let rival = self.rival.as_ref().map(|it| format!(", keepalived's for {}", longest_gap(it, period)));
        let own = longest_gap(&self.client, period);
        println!("  {}: the client waited for {own}{}", phase.text, rival.unwrap_or_default());
        self.played.looks.push(look);
        Ok(())
    }

    /// Whether it tests the promise "can fail over".
    fn is_single_fault(&self, phase: &Phase) -> bool {
        match phase.events[..] {
            [Event::Off(role)] => self.roles.nodes(role).len() == 1,
            [Event::Act(Action { fault: Some(Kind::LostCarrier | Kind::Split), .. }, role)] => {
                self.roles.nodes(role).len() == 1
            }
            _ => false,
        }
    }

    fn event(&mut self, event: &Event) -> io::Result<()> {
        match *event {
            Event::Wait(time) => self.driver.wait(time, |_| false).map(drop),
            Event::Undo => self.undo(),
            Event::Job(..) => Err(io::Error::other("only a site has jobs")),
            Event::Off(role) => {
                self.roles.nodes(role).iter().try_for_each(|it| self.driver.strike(it, &Deed::Off))
            }
            Event::Act(action, role) => {
                for node in self.roles.nodes(role).to_vec() {
                    if let Some(kind) = action.fault {
                        let is_of_server =
                            matches!(kind, Kind::HungService | Kind::FailedService | Kind::ServiceUpgrade);
                        self.driver.open(kind, Some(&node), is_of_server.then_some(SERVER));
                    }
                    self.done.push((action, node.clone(), now()));
                    let fault = self.run("", action, &node).err().map(|it| it.to_string());
                    self.grades.judge(grader::Check::WrongOutcome, fault);
                }
                Ok(())
            }
        }
    }

    fn run(&self, prefix: &str, action: Action, node: &str) -> io::Result<()> {
        let function = format!("{prefix}{}", action.name.replace('-', "_"));
        self.driver.say(&format!("{function} {node}"));
        let (own, lan, clients) = (self.hosts.network(node), self.hosts.lan(), self.hosts.client_network());
        let line = format!(
            "NODE={node} OWN={own} LAN={lan} CLIENTS={clients}; . \"$TESTS/acceptance/actions.sh\"; {function}"
        );
        let output = self.driver.cluster.run(if action.is_outside { HERE } else { node }, &line)?;
        output.lines().for_each(|it| self.driver.say(it));
        Ok(())
    }

    fn undo(&mut self) -> io::Result<()> {
        while let Some((action, node, time)) = self.done.pop() {
            let went_off = self.driver.observer.truth().faults.iter().any(|it| {
                matches!(it.kind, Kind::PowerLoss | Kind::Fenced) && it.hits(&node) && it.span.until >= time
            });
            if action.is_outside || !went_off {
                self.run("undo_", action, &node)?;
            }
            // the failure of a service is shown until the cleanup
            self.driver.close(|it| Some(it.kind) == action.fault && it.hits(&node) && it.service.is_none());
        }
        Ok(())
    }

    fn await_outcomes(&mut self, phase: &Phase, began: u64) -> io::Result<()> {
        let (roles, client, mut next_poll) = (&self.roles, &self.client, 0);
        let has_ended = |driver: &mut Driver<'_>| {
            if now() < next_poll {
                return false;
            }
            let truth = driver.observer.truth().clone();
            let evidence = Evidence {
                truth: &truth,
                roles,
                period: Span::new(began, now()),
                last_answer: client.answers().last(),
                status: &|node| json(&driver.ask(node, "timeout 20 systole status --json")),
            };
            // a stop cannot be undone by waiting
            let mut awaited = phase.outcomes.iter().filter(|it| **it != Outcome::Undisturbed);
            let holds = awaited.all(|it| evidence.judge(it).1.is_none());
            next_poll = now() + POLL;
            holds || driver.nodes.iter().all(|it| !driver.is_awake(it))
        };
        self.driver.wait(PATIENCE, has_ended).map(drop)
    }

    /// What the nodes say, idle or not. The log gets their screens.
    fn look(&mut self, follows_single_fault: bool) -> io::Result<Look> {
        for _ in 0..ROUNDS {
            let states = self.driver.states().into_iter();
            let mut running = Vec::from_iter(states.filter(|it| it.1.trim() != "stopped").map(|it| it.0));
            running.retain(|it| !self.has_lost_corosync(it));
            if let Some(look) = self.driver.look(&running, follows_single_fault) {
                let screens = self.driver.ask_all(&running, "timeout 20 systole status --brief 2>&1");
                screens.iter().for_each(|(node, it)| self.driver.say(&format!("status on {node}:\n{it}")));
                return Ok(look);
            }
            self.driver.await_idle(UNTIL_IDLE)?;
        }
        Err(io::Error::other(format!(
            "{}: {SERVER} or {ADDRESS} keeps starting or stopping",
            self.played.text
        )))
    }

    /// Corosync exits if it cannot store a new membership, and the daemon cannot answer without it.
    fn has_lost_corosync(&self, node: &str) -> bool {
        self.driver.has_fault(node, |it| it == Kind::BrokenDisk)
            && self.driver.ask(node, "systemctl is-active corosync").trim() != "active"
    }

    /// As an administrator would. Afterwards, each node must say OK.
    fn repair(&mut self) -> io::Result<()> {
        self.undo()?;
        let nodes = self.driver.nodes.clone();
        let mut rounds = 0..ROUNDS;
        while self.driver.idle_nodes().as_ref() != Some(&nodes) {
            if rounds.next().is_none() {
                let state = self.driver.cluster.state();
                return Err(io::Error::other(format!(
                    "{}: the repair has failed\n{state}",
                    self.played.text
                )));
            }
            self.driver.boot(&nodes)?;
            self.driver.ask_all(&nodes, "systemctl is-active pacemaker || timeout 60 pcs cluster start");
            self.driver.await_idle(PATIENCE)?;
        }
        let mut problem = self.problem();
        if problem.is_some() {
            // as the status advises: only a cleanup that names a resource ends the warning of its failed start
            let cleanups = ["", SERVER, ADDRESS].map(|id| format!("pcs resource cleanup {id}")).join("; ");
            let line = format!("{cleanups}; pcs stonith history cleanup; settle; systole verify");
            self.driver.say(&self.driver.ask(&nodes[0], &format!("{{ {line}; }} 2>&1")));
            let end = now() + PATIENCE.as_secs() * 1000;
            problem = self.problem();
            while problem.is_some() && now() < end {
                self.driver.wait(Duration::from_millis(POLL), |_| false)?;
                problem = self.problem();
            }
        }
        self.played.needs.extend(problem);
        self.driver.close(|_| true);
        let look = self.look(false)?;
        self.played.looks.push(look);
        self.driver.examine(&mut self.played);
        Ok(())
    }

    /// The verdict of a node that does not say OK, or that still has a fail count.
    fn problem(&self) -> Option<String> {
        let statuses = self.driver.ask_all(&self.driver.nodes, "timeout 20 systole status --json");
        let mut verdicts =
            statuses.iter().map(|(node, it)| (node, json(it))).filter(|it| it.1["level"] != "ok");
        let verdict =
            verdicts.next().map(|(node, it)| format!("after the repair, {node} says {}", it["verdict"]));
        let has_failures = || self.driver.ask(&self.driver.nodes[0], "crm_mon -1 -f").contains("fail-count=");
        verdict.or_else(|| has_failures().then(|| "a fail count remains after the cleanup".to_owned()))
    }
}

fn longest_gap(client: &Browser, period: Span) -> String {
    let gaps = period.without(client.answers().map(|time| Span::new(time, time)));
    let longest = gaps.into_iter().max_by_key(|it| it.length()).unwrap_or(period);
    let is_open = longest.until == period.until && longest.length() > PACE;
    format!("{}{:.1} s", if is_open { "more than " } else { "" }, longest.length() as f64 / 1000.0)
}
