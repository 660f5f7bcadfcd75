//! Plays the steps of a script, and saves the record after each.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use grader::{Kind, Span};
use test_support::hosts::Containers;

use super::driver::Driver;
use super::files::Files;
use super::look::json;
use super::observer::{Browser, Observer, census};
use super::record::{Played, Record};
use super::script::{Deed, Event, Script, Step};
use super::{epoch, now, setup};
use crate::reference::Writes;

/// With its faults in place, a cluster may rightly wait for ever. Its statements are not taken then.
const PATIENCE: Duration = Duration::from_secs(50);

const ROLL_PATIENCE: Duration = Duration::from_secs(600);

/// A shorter time without an answer is the client's own pace, in milliseconds.
const WEB_PACE: u64 = 200;
const DB_PACE: u64 = 500;

/// The nodes are asked for their incidents in the first steps, and now and then later: each answer reads the whole past. All steps are
/// graded from the nodes' files.
const ASKED_STEPS: usize = 5;
const ASKED_EVERY: usize = 25;

struct Player<'a> {
    driver: Driver<'a>,
    writes: Writes,
    client: String,
    lost_before: BTreeSet<u64>,
    /// The events since the last look: whether each is a fault of one host.
    since_look: Vec<bool>,
}

/// `report` gets the record after each step. The files of the run go to `folder`.
pub fn play(
    script: &Script,
    record: &mut Record,
    binary: &Path,
    folder: &Path,
    report: impl Fn(&Record),
) -> io::Result<()> {
    let cluster = setup::boot(record.manager, script.nodes, binary)?;
    let (hosts, observer) = (cluster.hosts_as::<Containers>()?, Observer::new(setup::names(script.nodes)));
    let driver = Driver::new(&cluster, &observer, File::create(folder.join("driver.log"))?);
    let client = format!("node{}", script.nodes + 1);
    let mut player = Player {
        driver,
        writes: Writes::default(),
        client,
        lost_before: BTreeSet::new(),
        since_look: Vec::new(),
    };
    let mut files = Files::new(folder)?;
    let outcome = thread::scope(|scope| {
        scope.spawn(|| observer.watch(hosts, census));
        let outcome = player.begin().and_then(|()| {
            script.steps.iter().enumerate().try_for_each(|(index, step)| {
                let so_far = Script { steps: script.steps[..=index].to_vec(), ..script.clone() };
                fs::write(folder.join("played.steps"), so_far.to_string())?;
                println!("step {} of {}: {}", index + 1, script.steps.len(), step.text);
                player.driver.say(&format!("step {}: {}", index + 1, step.text));
                let asks = index < ASKED_STEPS || (index + 1) % ASKED_EVERY == 0;
                record.steps.push(player.step(
                    step,
                    &Browser::start(hosts, folder.join("browser.log"))?,
                    asks,
                )?);
                files.update(&player.driver, hosts)?;
                record.truth = observer.truth().clone();
                record.save(folder)?;
                report(record);
                Ok(())
            })
        });
        observer.close();
        outcome
    });
    if outcome.is_err() {
        // for the diagnosis; the first error is the one to report
        player.driver.nodes.iter().for_each(|it| _ = cluster.hosts.power_on(it));
        let _ = files.update(&player.driver, hosts);
    }
    outcome
}

impl Player<'_> {
    fn begin(&mut self) -> io::Result<()> {
        let cluster = self.driver.cluster;
        self.driver.await_idle(ROLL_PATIENCE)?;
        if let Some(problem) = self.driver.repair()?.first() {
            return Err(io::Error::other(format!("the new cluster does not work: {problem}")));
        }
        self.writes
            .run(&["client", &self.client, "writer", "postgresql"], |host, line| cluster.shell(host, line))?;
        self.writes.run(&["resume"], |host, line| cluster.shell(host, line))
    }

    fn step(&mut self, step: &Step, browser: &Browser, asks_incidents: bool) -> io::Result<Played> {
        self.driver.wait(Duration::from_secs(5), |_| browser.answers().next().is_some())?;
        let mut played = Played::new(&step.text, now());
        // a copy ends at its last sighting, which must be in this step even if the first event ends it
        self.driver.wait(PATIENCE, |it| it.observer.has_counted_since(played.period.from))?;
        step.events.iter().try_for_each(|event| self.event(event, &mut played))?;
        let has_roll = step.events.iter().any(|it| matches!(it, Event::Roll { .. }));
        if has_roll {
            self.await_roll()?;
            self.take_roll(&mut played);
        }
        self.look(&mut played, false)?;
        played.needs = self.driver.repair()?;
        played.lost_writes =
            self.writes.lost(self.driver.cluster.shell(&self.client, "records postgresql")?)?;
        played.lost_writes.retain(|it| self.lost_before.insert(*it));
        self.since_look.push(false);
        self.look(&mut played, true)?;
        if asks_incidents {
            self.driver.ask_incidents(&mut played);
        }
        self.driver.examine(&mut played);
        played.period.until = now();
        let (instant, time) = (Instant::now(), SystemTime::now());
        let acknowledged =
            self.writes.acknowledged().into_iter().map(|it| epoch(time - instant.duration_since(it)));
        self.driver.observer.add_answers("db", played.period, acknowledged, DB_PACE);
        self.driver.observer.add_answers("web", played.period, browser.answers(), WEB_PACE);
        Ok(played)
    }

    fn event(&mut self, event: &Event, played: &mut Played) -> io::Result<()> {
        let driver = &mut self.driver;
        match event {
            Event::Wait(time) => return driver.wait(*time, |_| false).map(drop),
            Event::Finish => return driver.wait(PATIENCE, |it| !it.has_commands()).map(drop),
            Event::Idle => return self.look(played, false),
            Event::BootAfter(time) => {
                driver.boot_after = Some(*time);
                return Ok(());
            }
            Event::Maintenance(true) => {
                driver.request(Kind::Maintenance, None, "crm_attribute -n maintenance-mode -v true")?
            }
            Event::Maintenance(false) => {
                // the repair makes sure of it
                let contact = driver.contact("");
                contact.iter().try_for_each(|it| {
                    driver.launch(it, "crm_attribute -n maintenance-mode -v false", |it| {
                        it == Kind::Maintenance
                    })
                })?;
            }
            Event::BreakFencing(time) => driver.break_fencing(*time)?,
            Event::Roll { with_reboot } => {
                let reboot = if *with_reboot { "--reboot" } else { "" };
                driver.request(Kind::Roll, None, &format!("systole roll -y --timeout 60 {reboot}"))?;
            }
            Event::On(hosts, deed) => {
                let is_fault = matches!(
                    deed,
                    Deed::Off
                        | Deed::Fence
                        | Deed::KillCorosync
                        | Deed::Split(_)
                        | Deed::Unplug(_)
                        | Deed::Freeze(_)
                        | Deed::Fail(_)
                );
                for node in driver.resolve(hosts) {
                    driver.strike(&node, deed)?;
                    self.since_look.push(is_fault);
                }
                return Ok(());
            }
        }
        self.since_look.push(false);
        Ok(())
    }

    /// `is_repaired`: the repair has just found the cluster idle.
    fn look(&mut self, played: &mut Played, is_repaired: bool) -> io::Result<()> {
        let follows_single_fault = std::mem::take(&mut self.since_look) == [true];
        let mut running = is_repaired.then(|| self.driver.nodes.clone());
        for _ in 0..3 {
            let Some(nodes) =
                running.take().map_or_else(|| self.driver.await_idle(PATIENCE), |it| Ok(Some(it)))?
            else {
                break;
            };
            if let Some(look) = self.driver.look(&nodes, follows_single_fault) {
                played.looks.push(look);
                return Ok(());
            }
        }
        self.since_look.push(false);
        Ok(())
    }

    /// The command ends when its own host reboots, but the roll goes on.
    fn await_roll(&mut self) -> io::Result<()> {
        self.driver.wait(ROLL_PATIENCE, |it| !it.has_commands())?;
        let first = self.driver.contact("").unwrap_or_default();
        if let Some(other) = self.driver.contact(&first) {
            self.driver.launch(&other, "systole roll --watch", |_| false)?;
        }
        self.driver.wait(ROLL_PATIENCE, |it| !it.has_commands()).map(drop)
    }

    /// Only the report of a roll that is complete claims to have all of its time.
    fn take_roll(&self, played: &mut Played) {
        let Some(node) = self.driver.contact("") else { return };
        let report = json(&self.driver.ask(&node, "timeout 20 systole roll --watch --json"));
        let [began, ended] = ["began", "ended"].map(|it| report[it].as_u64().unwrap_or(0) * 1000);
        if report["state"] == "done" && began + 1000 >= played.period.from {
            played.rolls.push((node, Span::new(began.max(played.period.from), ended), report));
        }
    }
}
