//! The scripts of the random test: a header, and one step on each line. `docs/internals/random-test.md` lists the events.

use std::fmt;
use std::time::Duration;

#[derive(Clone, Debug, PartialEq)]
pub struct Script {
    pub nodes: usize,
    pub steps: Vec<Step>,
}

/// Its events begin one after the other, and do not wait for each other.
#[derive(Clone, Debug, PartialEq)]
pub struct Step {
    pub text: String,
    pub events: Vec<Event>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Event {
    Wait(Duration),
    /// Waits until the commands of the earlier events have ended.
    Finish,
    /// Waits until the cluster is idle, and takes its statements.
    Idle,
    /// From here on in this step, a fenced host boots after this time and starts the cluster.
    BootAfter(Duration),
    /// For this time, the fence device answers its monitor, and fences nothing.
    BreakFencing(Duration),
    Maintenance(bool),
    Roll {
        with_reboot: bool,
    },
    /// The hosts are `all`, or a comma list of nodes and of the roles `dc`, `web` and `db`.
    On(String, Deed),
}

#[derive(Clone, Debug, PartialEq)]
pub enum Deed {
    Stop,
    Start,
    Restart,
    Detach,
    Standby,
    Drain,
    Fence,
    KillDaemon,
    KillSupervisor,
    KillCorosync,
    Split(Duration),
    /// A split in which the host's interface has no carrier.
    Unplug(Duration),
    Freeze(Duration),
    Off,
    Cycle(Duration),
    Reboot,
    Reinstall,
    DeleteCib,
    Fail(String),
    Hang(String),
    /// Starts a second web server by hand.
    Launch,
    /// A command of which the observer is not told, to plant a fault.
    Secretly(String),
}

pub const SIZES: [usize; 3] = [2, 3, 5];

impl Script {
    /// The error names the line.
    pub fn parse(text: &str) -> Result<Script, String> {
        let mut lines =
            (1..).zip(text.lines()).filter(|(_, it)| !it.trim().is_empty() && !it.starts_with('#'));
        let nodes = lines.next().and_then(|(_, it)| it.strip_prefix("nodes ")?.trim().parse().ok());
        let nodes = nodes
            .filter(|it| SIZES.contains(it))
            .ok_or("the first line must be 'nodes 2', 'nodes 3' or 'nodes 5'")?;
        let step = |(number, line)| Step::parse(line, nodes).map_err(|why| format!("line {number}: {why}"));
        let steps: Vec<Step> = lines.map(step).collect::<Result<_, _>>()?;
        if steps.is_empty() { Err("it has no steps".to_owned()) } else { Ok(Script { nodes, steps }) }
    }

    /// Whether it has an event that Pacemaker lacks.
    pub fn needs_systole(&self) -> bool {
        let mut events = self.steps.iter().flat_map(|it| &it.events);
        events.any(|it| matches!(it, Event::Roll { .. } | Event::On(_, Deed::Drain)))
    }
}

impl fmt::Display for Script {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(out, "nodes {}", self.nodes)?;
        self.steps.iter().try_for_each(|it| writeln!(out, "{}", it.text))
    }
}

impl Step {
    pub fn parse(line: &str, nodes: usize) -> Result<Step, String> {
        let event = |text: &str| {
            let words = Vec::from_iter(text.split_whitespace());
            event(&words, nodes).ok_or_else(|| format!("'{}' is no event on {nodes} nodes", text.trim()))
        };
        Ok(Step {
            text: line.trim().to_owned(),
            events: line.split(';').map(event).collect::<Result<_, _>>()?,
        })
    }
}

fn event(words: &[&str], nodes: usize) -> Option<Event> {
    let is_host =
        |name: &str| ["dc", "web", "db"].contains(&name) || (1..=nodes).any(|it| name == format!("node{it}"));
    let on = |hosts: &str, deed| {
        (hosts == "all" || hosts.split(',').all(is_host)).then(|| Event::On(hosts.to_owned(), deed))
    };
    match *words {
        ["wait", time] => Some(Event::Wait(duration(time)?)),
        ["finish"] => Some(Event::Finish),
        ["idle"] => Some(Event::Idle),
        ["boot-after", time] => Some(Event::BootAfter(duration(time)?)),
        ["break-fencing", time] => Some(Event::BreakFencing(duration(time)?)),
        ["maintenance", state @ ("on" | "off")] => Some(Event::Maintenance(state == "on")),
        ["roll"] | ["roll", "reboot"] => Some(Event::Roll { with_reboot: words.len() > 1 }),
        ["fail", service @ ("web" | "db")] => on(service, Deed::Fail(service.to_owned())),
        ["fail", "db", hosts] => on(hosts, Deed::Fail("db".to_owned())),
        ["hang", service @ ("web" | "db")] => on(service, Deed::Hang(service.to_owned())),
        ["launch", "web", hosts] => on(hosts, Deed::Launch),
        ["split", hosts, time] => on(hosts, Deed::Split(duration(time)?)),
        ["unplug", hosts, time] => on(hosts, Deed::Unplug(duration(time)?)),
        ["freeze", hosts, time] => on(hosts, Deed::Freeze(duration(time)?)),
        ["cycle", hosts, time] => on(hosts, Deed::Cycle(duration(time)?)),
        ["secretly", hosts, ref command @ ..] if !command.is_empty() => {
            on(hosts, Deed::Secretly(command.join(" ")))
        }
        [verb, hosts] => on(hosts, simple(verb)?),
        _ => None,
    }
}

fn simple(verb: &str) -> Option<Deed> {
    Some(match verb {
        "stop" => Deed::Stop,
        "start" => Deed::Start,
        "restart" => Deed::Restart,
        "detach" => Deed::Detach,
        "standby" => Deed::Standby,
        "drain" => Deed::Drain,
        "fence" => Deed::Fence,
        "kill-daemon" => Deed::KillDaemon,
        "kill-supervisor" => Deed::KillSupervisor,
        "kill-corosync" => Deed::KillCorosync,
        "off" => Deed::Off,
        "reboot" => Deed::Reboot,
        "reinstall" => Deed::Reinstall,
        "delete-cib" => Deed::DeleteCib,
        _ => return None,
    })
}

/// Such as `0.25s`, up to ten minutes.
pub fn duration(word: &str) -> Option<Duration> {
    let seconds: f64 = word.strip_suffix('s')?.parse().ok()?;
    Duration::try_from_secs_f64(seconds).ok().filter(|_| seconds <= 600.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_script_is_read_back_as_it_is_written() {
        let script =
            Script::parse("# why\nnodes 2\n\nsplit node2,db 1.5s; wait 0.05s; fail web\nidle\n").unwrap();
        assert_eq!(
            script.steps[0].events[0],
            Event::On("node2,db".into(), Deed::Split(Duration::from_millis(1500)))
        );
        assert_eq!(Script::parse(&script.to_string()), Ok(script));
    }

    #[test]
    fn a_mistake_is_reported_with_its_line() {
        for line in ["stop node3", "stop", "split node1", "wait -1s", "wait NaNs", "fail mail", "off all;"] {
            assert!(
                Script::parse(&format!("nodes 2\nidle\n{line}")).unwrap_err().starts_with("line 3: "),
                "{line}"
            );
        }
        assert!(
            Script::parse("nodes 4\nidle").is_err()
                && Script::parse("nodes 3").is_err()
                && Script::parse("").is_err()
        );
    }
}
