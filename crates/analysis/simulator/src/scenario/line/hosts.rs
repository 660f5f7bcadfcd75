//! Lines about the hosts themselves: their speed, clocks, disks and releases, and faults that strike at random.

use language::Fault;

use super::{Deed, Line, Parsed, milliseconds};
use crate::world::{Damage, Quirk};

/// How things are from now on. Times are in milliseconds, chances in percent.
#[derive(Clone, Debug)]
pub(in crate::scenario) enum Condition {
    Seed(u64),
    AgentTimes { shortest: u64, longest: u64 },
    AgentsHang(u64),
    AgentsFail(u64),
    Quirk(String, Quirk),
    DevicesFail(u64),
    DevicesLag(u64),
    CheckpointsLost,
    Supplies(Vec<String>),
    Detection { time: u64, stalls: bool },
    Release(String, Release),
    PacketDelay(String, u64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::scenario) enum Release {
    Oldest,
    Current,
    Next,
}

/// Something that happens to a host. Times are in milliseconds.
#[derive(Clone, Debug)]
pub(in crate::scenario) enum HostEvent {
    Clock(String, i64),
    DiskFull(String, bool),
    QuorumDevice {
        works: bool,
    },
    SbdDisk {
        node: String,
        works: bool,
    },
    /// For one node, or for all.
    FenceNetwork {
        node: Option<String>,
        works: bool,
    },
    Damage(String, Damage),
    PowerCycle(Vec<String>),
    Outage(Vec<String>, u64),
    Pause(String, u64),
    /// The daemon dies after this many more inputs and outputs.
    Interrupt(String, u64),
    Restart {
        nodes: Vec<String>,
        is_checked: bool,
    },
    /// The host joins the membership without a daemon.
    Corosync(String),
    Escalate(String),
    ServicesFail(String),
    Claim(String),
    Repair(String),
    Count(String),
    /// One of Pacemaker's tools on a remote host sends this XML.
    Tool {
        host: String,
        server: String,
        message: String,
    },
    /// A tool of this release on a remote host asks for the status.
    ToolStatus(String),
    Checker(String, CheckerStep),
}

/// What the checker of a host does.
#[derive(Clone, Copy, Debug)]
pub(in crate::scenario) enum CheckerStep {
    Waits,
    Reports,
    Explains,
    Orders,
    Lists,
}

/// By their names in `agents on NODE`; the first ends a fault.
pub(crate) const QUIRKS: [(&str, Quirk); 9] = [
    ("normal", Quirk::None),
    ("starts-lie", Quirk::StartsLie),
    ("starts-fail-halfway", Quirk::StartsLeaveProcesses),
    ("stops-fail", Quirk::StopsFail),
    ("monitors-lie", Quirk::MonitorsLie),
    ("monitors-hang", Quirk::MonitorsHang),
    ("slow", Quirk::Slow),
    ("devices-hang", Quirk::DevicesOutOfReach),
    ("devices-fail-halfway", Quirk::DevicesLie),
];

const RELEASES: [(&str, Release); 3] =
    [("oldest", Release::Oldest), ("current", Release::Current), ("next", Release::Next)];

impl Line<'_> {
    fn number(&mut self, unit: &str, least: u64, most: u64) -> Parsed<u64> {
        let word = self.word()?;
        let number = word.text.strip_suffix(unit).and_then(|digits| digits.parse().ok());
        number.filter(|number| (least..=most).contains(number)).ok_or_else(|| {
            Fault::new(word.place, format!("expected a number from {least}{unit} to {most}{unit}"))
        })
    }

    fn percent(&mut self) -> Parsed<u64> {
        self.number("%", 0, 100)
    }

    fn choice<T: Copy>(&mut self, choices: &[(&str, T)]) -> Parsed<T> {
        let word = self.word()?;
        let found = choices.iter().find(|(name, _)| word.text.eq_ignore_ascii_case(name));
        found.map(|(_, value)| *value).ok_or_else(|| self.unexpected(word))
    }
}

pub(super) fn checkpoints(line: &mut Line<'_>) -> Parsed<Deed> {
    line.expect("get")?;
    line.expect("lost")?;
    Ok(Deed::Set(Condition::CheckpointsLost))
}

pub(super) fn seed(line: &mut Line<'_>) -> Parsed<Deed> {
    Ok(Deed::Set(Condition::Seed(line.number("", 0, u64::MAX)?)))
}

pub(super) fn agents(line: &mut Line<'_>) -> Parsed<Deed> {
    Ok(Deed::Set(if line.has("take") {
        let shortest = line.time()?;
        line.expect("to")?;
        let word = line.word()?;
        let longest = milliseconds(word)?;
        if longest < shortest {
            return Err(Fault::new(word.place, "the second time is shorter than the first"));
        }
        Condition::AgentTimes { shortest, longest }
    } else if line.has("hang") {
        Condition::AgentsHang(line.percent()?)
    } else if line.has("fail") {
        Condition::AgentsFail(line.percent()?)
    } else {
        line.expect("on")?;
        Condition::Quirk(line.node()?, line.choice(&QUIRKS)?)
    }))
}

pub(super) fn devices(line: &mut Line<'_>) -> Parsed<Deed> {
    if line.has("fail") {
        return Ok(Deed::Set(Condition::DevicesFail(line.percent()?)));
    }
    line.expect("lag")?;
    Ok(Deed::Set(Condition::DevicesLag(line.time()?)))
}

const WORKS: [(&str, bool); 2] = [("fails", false), ("works", true)];

pub(super) fn quorum_device(line: &mut Line<'_>) -> Parsed<Deed> {
    Ok(Deed::Host(HostEvent::QuorumDevice { works: line.choice(&WORKS)? }))
}

pub(super) fn fence_network(line: &mut Line<'_>) -> Parsed<Deed> {
    let works = line.choice(&WORKS)?;
    let node = if line.has("on") { Some(line.node()?) } else { None };
    Ok(Deed::Host(HostEvent::FenceNetwork { node, works }))
}

pub(super) fn sbd_disk(line: &mut Line<'_>) -> Parsed<Deed> {
    Ok(Deed::Host(HostEvent::SbdDisk { node: line.node()?, works: line.choice(&WORKS)? }))
}

pub(super) fn supplies(line: &mut Line<'_>) -> Parsed<Deed> {
    Ok(Deed::Set(Condition::Supplies(line.all(Line::resource)?)))
}

pub(super) fn detection(line: &mut Line<'_>) -> Parsed<Deed> {
    line.expect("takes")?;
    let (time, stalls) = (line.time()?, !line.has("without"));
    if !stalls {
        line.expect("stalling")?;
    }
    Ok(Deed::Set(Condition::Detection { time, stalls }))
}

pub(super) fn release(line: &mut Line<'_>) -> Parsed<Deed> {
    Ok(Deed::Set(Condition::Release(line.node()?, line.choice(&RELEASES)?)))
}

pub(super) fn packets(line: &mut Line<'_>) -> Parsed<Deed> {
    let remote = line.remote()?;
    line.expect("take")?;
    Ok(Deed::Set(Condition::PacketDelay(remote, line.time()?)))
}

pub(super) fn clock(line: &mut Line<'_>) -> Parsed<Deed> {
    let (node, time) = (line.node()?, line.time()?.cast_signed());
    let sign = line.choice(&[("ahead", 1), ("behind", -1)])?;
    Ok(Deed::Host(HostEvent::Clock(node, sign * time)))
}

pub(super) fn disk(line: &mut Line<'_>) -> Parsed<Deed> {
    let node = line.node()?;
    Ok(Deed::Host(if line.has("corrupt") {
        HostEvent::Damage(node, Damage::Torn)
    } else if line.has("loses") {
        let writes = line.number("", 1, 5)? as usize;
        HostEvent::Damage(node, if writes == 1 { Damage::LastWriteLost } else { Damage::Old(writes) })
    } else {
        HostEvent::DiskFull(node, line.choice(&[("full", true), ("works", false)])?)
    }))
}

pub(super) fn outage(line: &mut Line<'_>) -> Parsed<Deed> {
    let time = line.time()?;
    Ok(Deed::Host(HostEvent::Outage(line.nodes()?, time)))
}

pub(super) fn interrupt(line: &mut Line<'_>) -> Parsed<Deed> {
    Ok(Deed::Host(HostEvent::Interrupt(line.node()?, line.number("", 1, 1_000_000)?)))
}

pub(super) fn restart(line: &mut Line<'_>) -> Parsed<Deed> {
    let is_checked = line.has("unnoticed");
    Ok(Deed::Host(HostEvent::Restart { nodes: line.nodes()?, is_checked }))
}

pub(super) fn services(line: &mut Line<'_>) -> Parsed<Deed> {
    line.expect("fail")?;
    line.expect("on")?;
    Ok(Deed::Host(HostEvent::ServicesFail(line.host()?)))
}

pub(super) fn tool(line: &mut Line<'_>) -> Parsed<Deed> {
    let host = line.remote()?;
    if line.has("status") {
        return Ok(Deed::Host(HostEvent::ToolStatus(host)));
    }
    let (server, message) = (line.word()?.text.clone(), line.word()?.text.clone());
    Ok(Deed::Host(HostEvent::Tool { host, server, message }))
}

pub(super) fn checker(line: &mut Line<'_>) -> Parsed<Deed> {
    let steps = [
        ("waits", CheckerStep::Waits),
        ("reports", CheckerStep::Reports),
        ("explains", CheckerStep::Explains),
        ("orders", CheckerStep::Orders),
        ("lists", CheckerStep::Lists),
    ];
    Ok(Deed::Host(HostEvent::Checker(line.host()?, line.choice(&steps)?)))
}
