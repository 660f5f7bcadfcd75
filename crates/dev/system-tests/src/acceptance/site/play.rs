//! Plays one row of a site: the jobs, the remedy, the power loss and the repair.

use std::io;
use std::time::Duration;

use grader::{Check, Grader, Grades, Span, Tolerance};
use serde_json::Value;

use super::{Site, remedies};
use crate::acceptance::messages::Inbox;
use crate::acceptance::outcomes::Roles;
use crate::acceptance::table::{Event, Outcome, Phase, Remedy, Row};
use crate::random_test::driver::Driver;
use crate::random_test::look::json;
use crate::random_test::now;
use crate::random_test::script::Deed;

/// The host that is not a node.
const CLIENT: &str = "node3";

/// For a failover, a remedy, and each wait of the repair. No row is judged by its speed.
const PATIENCE: Duration = Duration::from_secs(90);

/// A state is reported after 8 s, so a false alarm has come by then.
const UNTIL_ALARM: Duration = Duration::from_secs(12);

/// A state without a visible fault is reported after two minutes.
const UNTIL_REPORT: Duration = Duration::from_secs(180);

const POLL: Duration = Duration::from_secs(2);

/// A remedy may uncover the next obstacle.
const REMEDIES: usize = 2;

struct Player<'a, 'd> {
    driver: &'a mut Driver<'d>,
    inbox: &'a Inbox,
    site: &'a Site,
    /// Loads the site's functions.
    prelude: String,
    /// The jobs that are not undone yet, each with its node.
    done: Vec<(String, String)>,
    /// The host that has lost its power, and when, until its messages are judged.
    loss: Option<(String, u64)>,
    grades: Grades,
}

/// `layout`: the name of the site's script, without `.sh`.
///
/// # Errors
/// The site cannot be repaired, so further rows would prove nothing.
pub fn play(
    driver: &mut Driver<'_>,
    inbox: &Inbox,
    layout: &str,
    site: &Site,
    row: &Row,
) -> io::Result<Grades> {
    let prelude = format!(". \"$TESTS/acceptance/site/common.sh\"; . \"$TESTS/acceptance/{layout}.sh\"");
    let mut player =
        Player { driver, inbox, site, prelude, done: Vec::new(), loss: None, grades: Grades::default() };
    let began = now();
    player.driver.say(&format!("row {}", row.name));
    row.phases.iter().try_for_each(|it| player.phase(it))?;
    player.repair().map_err(|error| {
        io::Error::other(format!(
            "{}: the repair has failed: {error}\n{:#?}",
            row.name, player.grades.findings
        ))
    })?;
    player.await_end(began)?;
    player.messages(began).iter().for_each(|it| println!("  message: {it}"));
    let truth = player.driver.observer.truth().clone();
    let tolerance = Tolerance { timing: 0, shortest_loss: 0, restarts_disturb: false };
    let mut grader = Grader::new(&truth, tolerance, Span::new(began, now()));
    grader.copies();
    grader.fencings();
    player.grades.add(grader.grades);
    Ok(player.grades)
}

/// The field is only about the services that run.
fn can_fail_over(status: &Value) -> bool {
    status["can_fail_over"] == true && status["critical"] == false
}

impl Player<'_, '_> {
    fn phase(&mut self, phase: &Phase) -> io::Result<()> {
        let began = now();
        self.driver.wait(PATIENCE, |it| it.observer.has_counted_since(began))?;
        let active = self.driver.resolve(self.site.name);
        let mut nodes = self.driver.nodes.clone();
        nodes.sort_by_key(|it| !active.contains(it));
        let roles = Roles(nodes);
        for event in &phase.events {
            let Event::Job(name, role) = event else { return Err(io::Error::other("a site has only jobs")) };
            for node in roles.nodes(*role) {
                self.done.push((name.clone(), node.clone()));
                let fault = self.run(node, name).err().map(|it| it.to_string());
                self.grades.judge(Check::WrongOutcome, fault);
            }
        }
        self.verify()?;
        let mut remedy = Remedy::Nothing;
        for outcome in &phase.outcomes {
            match outcome {
                Outcome::Word(allowed) => remedy = *allowed,
                Outcome::Silent => self.judge_silence(began)?,
                Outcome::Reported(text) => self.judge_report(began, text)?,
                other => return Err(io::Error::other(format!("a site has no outcome {other:?}"))),
            }
        }
        if self.becomes_ready(remedy)? { self.fail_over() } else { Ok(()) }
    }

    /// The log gets the command and its output.
    fn run(&self, host: &str, line: &str) -> io::Result<()> {
        self.driver.say(&format!("{host}$ {line}"));
        let output = self.driver.cluster.output(host, &format!("{}; {{ {line}\n}} 2>&1", self.prelude))?;
        let said = String::from_utf8_lossy(&output.stdout);
        self.driver.say(&said);
        match output.status.success() {
            true => Ok(()),
            false => Err(io::Error::other(format!("'{line}' has failed on {host}: {}", said.trim()))),
        }
    }

    fn messages(&self, since: u64) -> Vec<String> {
        let truth = self.driver.observer.truth().clone();
        self.inbox.texts(since, &truth)
    }

    /// The statuses of the nodes on which the cluster runs.
    fn statuses(&self) -> Vec<Value> {
        let answers = self.driver.ask_all(&self.driver.nodes, "timeout 20 systole status --json");
        answers.values().map(|it| json(it)).filter(|it| it["services"].is_array()).collect()
    }

    /// In place of waiting for the periodic checks.
    fn verify(&mut self) -> io::Result<()> {
        let running = self.driver.await_idle(PATIENCE)?.unwrap_or_else(|| self.driver.nodes.clone());
        let node = running.first().ok_or_else(|| io::Error::other("the cluster runs nowhere"))?;
        self.run(node, "systole verify --passive || true; systole status || true")
    }

    /// Whether a node says so within this time.
    fn says_ready(&mut self, most: Duration) -> io::Result<bool> {
        let end = now() + most.as_secs() * 1000;
        while !self.statuses().iter().any(can_fail_over) {
            if now() >= end {
                return Ok(false);
            }
            self.driver.wait(POLL, |_| false)?;
        }
        Ok(true)
    }

    fn judge_silence(&mut self, began: u64) -> io::Result<()> {
        self.driver.wait(UNTIL_ALARM, |_| false)?;
        let alarm =
            self.messages(began).first().map(|it| format!("nothing has failed, but a message says: {it}"));
        self.grades.judge(Check::FalseWarning, alarm);
        Ok(())
    }

    fn judge_report(&mut self, began: u64, text: &str) -> io::Result<()> {
        let inbox = self.inbox;
        let has_come = self.driver.wait(UNTIL_REPORT, |driver| {
            let truth = driver.observer.truth().clone();
            inbox.texts(began, &truth).iter().any(|it| it.contains(text))
        })?;
        self.grades.judge(Check::UnnamedCause, (!has_come).then(|| format!("no message says '{text}'")));
        Ok(())
    }

    /// Waits for the end of each incident since this time, and judges the messages about a power loss.
    fn await_end(&mut self, since: u64) -> io::Result<()> {
        let missing = self.inbox.await_end(self.driver, since)?;
        self.grades.judge(Check::WrongOutcome, missing);
        if let Some((host, began)) = self.loss.take() {
            self.grades.judge(Check::UnnamedCause, self.inbox.fault_of_loss(&host, began));
        }
        Ok(())
    }

    /// Applies what the status prints, until it says that the site can fail over.
    fn becomes_ready(&mut self, remedy: Remedy) -> io::Result<bool> {
        if remedy == Remedy::Nothing {
            let is_ready = self.says_ready(PATIENCE)?;
            let fault =
                (!is_ready).then(|| format!("nothing is wrong, but status says {}", self.obstacles()));
            self.grades.judge(Check::FalseWarning, fault);
            return Ok(is_ready);
        }
        for _ in 0..REMEDIES {
            let statuses = self.statuses();
            if statuses.iter().any(can_fail_over) {
                return Ok(true);
            }
            println!("  status says {}", self.obstacles());
            if remedy == Remedy::ByHand {
                self.undo()?;
            }
            self.apply(&statuses);
            self.verify()?;
        }
        let is_ready = self.says_ready(PATIENCE)?;
        let fault = (!is_ready).then(|| format!("after its remedy, status says {}", self.obstacles()));
        self.grades.judge(Check::NoRecovery, fault);
        Ok(is_ready)
    }

    fn obstacles(&self) -> String {
        let describe = |it: &Value| format!("{}, and advises {:?}", it["verdict"], remedies::advice(it));
        self.statuses().first().map_or_else(|| "nothing".to_owned(), describe)
    }

    /// Types the commands that a status prints. Only the next status judges them.
    fn apply(&self, statuses: &[Value]) {
        let advice = statuses.first().map(remedies::advice).unwrap_or_default();
        let states = self.driver.states();
        let running = states.iter().find(|(_, state)| state.trim() != "stopped").map(|(node, _)| node);
        let mut typed = Vec::new();
        for command in advice.iter().flat_map(|it| remedies::commands(it, &self.driver.nodes)) {
            if let Some(host) = command.host.as_ref().or(running).filter(|_| !typed.contains(&command)) {
                let _ = self.run(host, &format!("at_terminal '{}'", command.line.replace('\'', r"'\''")));
                typed.push(command);
            }
        }
    }

    /// Why the client does not get the right content within this time.
    fn unserved(&self, most: Duration) -> Option<String> {
        let line = format!("is_served_within {}", most.as_secs());
        self.run(CLIENT, &line).err().map(|it| it.to_string())
    }

    /// Cuts the power of each host that has an address.
    fn fail_over(&mut self) -> io::Result<()> {
        let unserved = self.unserved(UNTIL_ALARM);
        let is_served = unserved.is_none();
        self.grades.judge(Check::FalseUp, unserved.map(|it| format!("status says that all is up, but {it}")));
        let mut left = self.site.addresses.to_vec();
        while let Some(address) = left.first().filter(|_| is_served) {
            let host = self.driver.resolve(address).pop();
            let host = host.ok_or_else(|| io::Error::other(format!("no host has {address}")))?;
            left.retain(|it| !self.driver.resolve(it).contains(&host));
            let began = now();
            self.driver.say(&format!("{host} loses its power"));
            self.driver.strike(&host, &Deed::Off)?;
            let fault = self.unserved(PATIENCE).map(|it| format!("status said 'can fail over', but {it}"));
            println!("  {host} lost its power; the client waited for {} s", (now() - began) / 1000);
            let has_failed = fault.is_some();
            self.grades.judge(Check::FalseFailover, fault);
            if has_failed {
                break;
            }
            // the host stays off until then, or there might be nothing left to report
            self.judge_report(began, "")?;
            self.loss = Some((host, began));
            if !left.is_empty() {
                self.boot()?;
                self.verify()?;
                if !self.becomes_ready(Remedy::Nothing)? {
                    break;
                }
                // or the next loss would continue this incident
                self.await_end(began)?;
            }
        }
        Ok(())
    }

    fn boot(&mut self) -> io::Result<()> {
        let nodes = self.driver.nodes.clone();
        self.driver.wait(Duration::ZERO, |_| false)?;
        self.driver.boot(&nodes)?;
        self.driver.ask_all(&nodes, "systemctl is-active pacemaker || timeout 60 pcs cluster start");
        self.driver.await_idle(PATIENCE)?;
        self.driver.close(|_| true);
        Ok(())
    }

    /// Most jobs last, as on a real site. Those that break something have a function `undo_JOB`.
    fn undo(&mut self) -> io::Result<()> {
        while let Some((job, node)) = self.done.pop() {
            self.run(&node, &format!("if declare -F undo_{job}; then undo_{job}; fi"))?;
        }
        Ok(())
    }

    /// Leaves the site as the next row needs it: all is OK, and the client is served.
    fn repair(&mut self) -> io::Result<()> {
        self.boot()?;
        self.undo()?;
        self.verify()?;
        let is_ok =
            |player: &Self| player.statuses().iter().all(|it| it["level"] == "ok" && can_fail_over(it));
        let end = now() + PATIENCE.as_secs() * 1000;
        let mut is_cleaned = false;
        while !is_ok(self) {
            if now() >= end {
                return Err(io::Error::other(format!("status says {}", self.obstacles())));
            }
            if !std::mem::replace(&mut is_cleaned, true) {
                self.run(&self.driver.nodes[0], "clean_up")?;
                // for the warnings that did not stand in the way of the failover
                self.apply(&self.statuses());
                self.verify()?;
            }
            self.driver.wait(POLL, |_| false)?;
        }
        self.unserved(PATIENCE).map_or(Ok(()), |it| Err(io::Error::other(it)))
    }
}
