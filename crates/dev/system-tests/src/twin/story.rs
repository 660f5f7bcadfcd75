//! Plays a story on one stack.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::Path;
use std::time::{Duration, Instant};
use std::{fs, io, thread};

use test_support::trees::Kind;
use test_support::{program, workspace_root};

use super::answers;
use super::calls::Calls;
use super::epilogue::{self, Outcome};
use super::facts::{self, FAILED, Facts};
use super::state::Snapshot;
use super::verdict::EPILOGUE;
use crate::cluster::{Backend, Cluster, HERE, SYSTOLE, Setup};
use crate::script::play::Player;
use crate::script::{Expect, Line, Step, Test, Typed, unknown};

/// A cluster has settled if no agent has had news for this long, and the DC is idle.
const QUIET: Duration = Duration::from_secs(1);

/// After this time a step ends, idle or not.
pub const PATIENCE: Duration = Duration::from_secs(120);

const FUNCTIONS: &str = r#". "$TESTS/twin/setup.sh"; . "$TESTS/twin/story.sh""#;

/// The facts of each step, up to the first in which a command fails. Only a complete story on Systole has an epilogue.
pub fn play(test: &Test, binary: &Path, peer: &str) -> io::Result<(Vec<Facts>, Option<Outcome>)> {
    let backend = match (test.backend, peer) {
        (Backend::Containers(_), "2.1.5") => Backend::Containers(Kind::Pacemaker),
        (Backend::Containers(_), "3.0.0") => Backend::Containers(Kind::Debian13),
        (backend, _) => backend,
    };
    let cluster = Cluster::boot(Setup { backend, peer, ..test.setup(binary) })?;
    let members: Vec<String> =
        cluster.hosts.names().into_iter().take(test.script.members.unwrap_or(3)).collect();
    cluster.run(HERE, &format!("{FUNCTIONS}; prepare_story {}", members.join(" ")))?;
    let calls = Calls::open(&cluster.hosts.shared().join("calls"))?;
    let (apart, frozen) = Default::default();
    let mut story = Story { cluster: &cluster, player: Player::new(&cluster), members, calls, apart, frozen };
    let mut played = Vec::new();
    let outcome = story.play(&test.script.steps, &mut played);
    // only now, because a call that was held has ended in a later step
    let steps: Vec<Facts> = played.iter().map(|step| step.with_calls(&story.calls)).collect();
    let has_epilogue = peer == SYSTOLE && steps.iter().all(|step| !step.facts.contains_key(FAILED));
    let outcome =
        outcome.and_then(|()| has_epilogue.then(|| story.epilogue(binary, &mut played)).transpose());
    story.save_log(&format!("{}.{peer}", test.name.trim_start_matches("twin::")), &played, &steps)?;
    Ok((steps, outcome?))
}

/// A step that has been played.
#[derive(Default)]
struct Played {
    facts: Facts,
    /// The calls that began in it.
    calls: Range<usize>,
    ordered: Vec<String>,
    within: Option<Duration>,
}

impl Played {
    fn with_calls(&self, calls: &Calls) -> Facts {
        let (mut facts, calls) = (self.facts.clone(), &calls.all[self.calls.clone()]);
        facts.add_calls(calls);
        for names in &self.ordered {
            facts.add_order(&names.split(' ').collect::<Vec<_>>(), calls);
        }
        facts
    }
}

pub struct Story<'a> {
    cluster: &'a Cluster,
    player: Player<'a>,
    members: Vec<String>,
    pub calls: Calls,
    /// Hosts that are cut off or frozen.
    apart: BTreeSet<String>,
    frozen: BTreeSet<String>,
}

impl Story<'_> {
    fn play(&mut self, steps: &[Step], played: &mut Vec<Played>) -> io::Result<()> {
        self.cluster.everywhere(&format!("{FUNCTIONS}; first_boot"))?;
        if !self.settle()?.is_some_and(|state| state.is_idle() && state.online().len() == self.members.len())
        {
            return Err(io::Error::other(format!("the cluster did not form:\n{}", self.cluster.state())));
        }
        for step in steps {
            let (mut now, first) = (Played::default(), self.calls.all.len());
            now.facts.title.clone_from(&step.title);
            let outcome = step.lines.iter().try_for_each(|line| self.obey(line, &mut now));
            let state = match (&outcome, now.within) {
                (Ok(()), None) => self.settle()?,
                (_, within) => {
                    thread::sleep(within.unwrap_or_default());
                    self.calls.read()?;
                    self.snapshot(&self.managers())
                }
            };
            now.facts.facts.extend(state.iter().flat_map(Snapshot::facts));
            now.facts
                .facts
                .extend(outcome.as_ref().err().map(|error| (FAILED.to_owned(), error.to_string())));
            now.calls = first..self.calls.all.len();
            played.push(now);
            if outcome.is_err() {
                self.player.hold();
                break;
            }
        }
        Ok(())
    }

    fn epilogue(&mut self, binary: &Path, played: &mut Vec<Played>) -> io::Result<Outcome> {
        let first = self.calls.all.len();
        let outcome = epilogue::play(self, binary);
        let facts = Facts { title: EPILOGUE.to_owned(), ..Facts::default() };
        played.push(Played { facts, calls: first..self.calls.all.len(), ..Played::default() });
        outcome.map_err(|error| io::Error::other(format!("{EPILOGUE}: {error}")))
    }

    pub fn run(&self, host: &str, line: &str) -> io::Result<String> {
        self.cluster.run(host, line)
    }

    pub fn shared(&self) -> &Path {
        self.cluster.hosts.shared()
    }

    pub fn is_on(&self, host: &str) -> bool {
        self.cluster.hosts.is_on(host)
    }

    /// The hosts that can run a command.
    pub fn running_hosts(&self) -> Vec<String> {
        let hosts = self.cluster.hosts.names().into_iter();
        hosts.filter(|host| self.is_on(host) && !self.frozen.contains(host)).collect()
    }

    fn obey(&mut self, line: &Line, now: &mut Played) -> io::Result<()> {
        let text = match line {
            Line::Typed(typed) => return self.type_command(typed, &mut now.facts),
            Line::Directive(text) => text,
        };
        match text.split_once(' ').unwrap_or_default() {
            ("ordered", names) => now.ordered.push(names.to_owned()),
            ("varies", pattern) => now.facts.varying.push(pattern.to_owned()),
            ("within", seconds) => {
                now.within = Some(Duration::from_secs(seconds.parse().map_err(|_| unknown(&[text]))?))
            }
            (verb, host) => {
                self.player.obey(line)?;
                match verb {
                    "cut" | "freeze" => drop(self.apart.insert(self.cluster.resolve(host))),
                    "heal" | "thaw" | "on" => drop(self.apart.remove(&self.cluster.resolve(host))),
                    _ => {}
                }
                match verb {
                    "freeze" => drop(self.frozen.insert(self.cluster.resolve(host))),
                    "thaw" | "on" => drop(self.frozen.remove(&self.cluster.resolve(host))),
                    _ => {}
                }
            }
        }
        Ok(())
    }

    fn type_command(&self, typed: &Typed, facts: &mut Facts) -> io::Result<()> {
        let command = format!("{FUNCTIONS}\n{}", typed.command);
        if typed.expect != Expect::Same {
            let mut typed = typed.clone();
            typed.command = command;
            return self.player.obey(&Line::Typed(typed));
        }
        for host in self.player.hosts_of(typed) {
            let output = self.cluster.output(&host, &command)?;
            let answer = format!(
                "{}rc={}",
                String::from_utf8_lossy(&output.stdout),
                output.status.code().unwrap_or(-1)
            );
            let key = format!("answer {host}: {}", typed.command.lines().next().unwrap_or_default());
            facts.add_answer(&key, &facts::without_times(&answer));
        }
        Ok(())
    }

    /// Waits until the cluster is idle, with just those nodes online that run a manager. There is no state while an agent is
    /// held, or no manager runs.
    fn settle(&mut self) -> io::Result<Option<Snapshot>> {
        let begun = Instant::now();
        self.calls.read()?;
        loop {
            thread::sleep(QUIET);
            let is_late = begun.elapsed() > PATIENCE;
            if self.calls.read()? && !is_late {
                continue;
            }
            let managers = self.managers();
            if managers.is_empty() || fs::read_dir(self.cluster.hosts.shared().join("held"))?.next().is_some()
            {
                return Ok(None);
            }
            let state = self.snapshot(&managers);
            let is_idle = state.as_ref().is_some_and(|state| state.is_idle() && state.online() == managers);
            if !self.calls.read()? && is_idle || is_late {
                return Ok(state);
            }
        }
    }

    /// The nodes that can be reached and run a manager.
    pub fn managers(&self) -> BTreeSet<String> {
        let has_manager = |node: &&String| {
            !self.apart.contains(*node)
                && self.cluster.hosts.is_on(node)
                && self.cluster.run(node, r#". "$TESTS/twin/setup.sh"; has_manager"#).is_ok()
        };
        self.members.iter().filter(has_manager).cloned().collect()
    }

    pub fn snapshot(&self, managers: &BTreeSet<String>) -> Option<Snapshot> {
        Snapshot::parse(&self.cluster.run(managers.first()?, r#". "$TESTS/twin/setup.sh"; snapshot"#).ok()?)
    }

    fn save_log(&self, name: &str, played: &[Played], steps: &[Facts]) -> io::Result<()> {
        let mut text = String::new();
        let start = self.calls.all.first().map_or(0.0, |call| call.time);
        for step in played {
            text += &format!("# {}\n", step.facts.title);
            for call in self.calls.all[step.calls.clone()].iter().filter(|call| !call.is_repeat) {
                let (from, to) =
                    (call.time - start, call.end.as_ref().map_or(f64::NAN, |end| end.time - start));
                text += &format!("{from:7.2} {to:7.2} {} {} {}\n", call.node, call.name, facts::word(call));
            }
        }
        let lines = if self.cluster.peer() == SYSTOLE { 1000 } else { 5000 };
        for host in self.cluster.hosts.names().iter().filter(|host| !self.apart.contains(*host)) {
            let log = self.cluster.run(host, &format!("LOG_LINES={lines} show_state"));
            text += &format!("--- {host}\n{}\n", log.unwrap_or_else(|error| error.to_string()));
        }
        let folder = program::target(&workspace_root()).join("twin");
        fs::create_dir_all(&folder)?;
        fs::write(folder.join(format!("{name}.txt")), answers::encode(steps))?;
        fs::write(folder.join(format!("{name}.log")), text)
    }
}
