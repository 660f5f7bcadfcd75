//! Reads `acceptance/table`, whose top describes the format.

use std::time::Duration;

use grader::Kind;

use super::site::{self, Site};
use crate::random_test::script::duration;

/// The rows that one cluster plays.
#[derive(Clone, Debug)]
pub struct Group {
    pub name: String,
    pub layout: Layout,
    pub is_in_ci: bool,
    /// More options for `service add`.
    pub options: String,
    pub rows: Vec<Row>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Layout {
    /// Of its file in the folder `acceptance`.
    pub name: &'static str,
    pub nodes: usize,
    pub hosts: usize,
    /// Its rows are an administrator's jobs on these applications, instead of faults. The last host is the client.
    pub site: Option<&'static Site>,
}

pub const LAYOUTS: [Layout; 6] = [
    Layout { name: "two", nodes: 2, hosts: 2, site: None },
    Layout { name: "device", nodes: 2, hosts: 3, site: None },
    Layout { name: "three", nodes: 3, hosts: 3, site: None },
    Layout { name: "site/proxy", nodes: 2, hosts: 3, site: Some(&site::PROXY) },
    Layout { name: "site/dns", nodes: 2, hosts: 3, site: Some(&site::DNS) },
    Layout { name: "site/wiki", nodes: 2, hosts: 3, site: Some(&site::WIKI) },
];

/// The cluster is repaired after its last phase.
#[derive(Clone, Debug)]
pub struct Row {
    pub name: String,
    pub phases: Vec<Phase>,
}

#[derive(Clone, Debug)]
pub struct Phase {
    pub text: String,
    pub events: Vec<Event>,
    pub outcomes: Vec<Outcome>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Event {
    Wait(Duration),
    /// Undoes all earlier actions of the row.
    Undo,
    /// A power loss.
    Off(Role),
    Act(Action, Role),
    /// The function with this name in a site's scripts.
    Job(String, Role),
}

/// The function of `acceptance/actions.sh` with this name, and `undo_NAME`. A `-` becomes `_`.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Action {
    pub name: &'static str,
    /// `None` if it excuses nothing.
    pub fault: Option<Kind>,
    /// It runs on this machine, and lasts when the host loses power.
    pub is_outside: bool,
}

const fn outside(name: &'static str, kind: Kind) -> Action {
    Action { name, fault: Some(kind), is_outside: true }
}

const fn inside(name: &'static str, fault: Option<Kind>) -> Action {
    Action { name, fault, is_outside: false }
}

pub const ACTIONS: [Action; 20] = [
    outside("unplug", Kind::LostCarrier),
    outside("lose-gateway", Kind::LostGateway),
    outside("split", Kind::Split),
    outside("block-corosync", Kind::Split),
    outside("drop-large-packets", Kind::PacketLoss),
    outside("lose-quorum-device", Kind::LostQuorumDevice),
    outside("lose-fence-device", Kind::BrokenFenceDevice),
    outside("fill-root", Kind::BrokenDisk),
    inside("fill-run", Some(Kind::BrokenDisk)),
    inside("make-read-only", Some(Kind::BrokenDisk)),
    inside("hang-dbus", Some(Kind::BlindManager)),
    inside("hang-folders", Some(Kind::BlindManager)),
    inside("hang-server", Some(Kind::HungService)),
    inside("kill-server", Some(Kind::FailedService)),
    inside("upgrade-server", Some(Kind::ServiceUpgrade)),
    inside("large-change", None),
    inside("install-strict-agent", None),
    inside("typo", None),
    inside("verify", None),
    inside(KEEPALIVED, None),
];

/// A row with this action has a second client, for keepalived's address.
pub const KEEPALIVED: &str = "start-keepalived";

/// Nodes, by what they did when the row began.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Active,
    /// The first of the others.
    Standby,
    /// The second of the others, on three nodes.
    Third,
    Standbys,
    All,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Outcome {
    Served,
    /// The same process of the server has run throughout.
    Undisturbed,
    /// The server has started on another host this often, at least and at most.
    Moves(usize, usize),
    /// Exactly one host was fenced.
    Fenced,
    /// On each of these nodes, one finding of `status` has all terms.
    Says(Role, Vec<Term>),
    /// A site's status is held to its word.
    Word(Remedy),
    /// A site's jobs cause no notification.
    Silent,
    /// A site's jobs cause a notification with this text.
    Reported(String),
}

/// What it may take until the status says that a site can fail over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Remedy {
    Nothing,
    /// The commands that the status prints.
    Commands,
    /// The status says what to correct, so the row's jobs are undone before the commands.
    ByHand,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Term {
    Node(Role),
    AnyOf(Vec<String>),
}

/// The error names the line.
pub fn parse(text: &str) -> Result<Vec<Group>, String> {
    let mut groups = Vec::new();
    for (number, line) in (1..).zip(text.lines()).filter(|(_, it)| !it.is_empty() && !it.starts_with('#')) {
        add(&mut groups, line).map_err(|why| format!("line {number}: {why}"))?;
    }
    Ok(groups)
}

fn add(groups: &mut Vec<Group>, line: &str) -> Result<(), String> {
    if let ["test", name, layout, rest @ ..] = &words(line)[..] {
        let layout = *LAYOUTS.iter().find(|it| it.name == *layout).ok_or(format!("no cluster '{layout}'"))?;
        let options = rest.strip_prefix(&["in-ci"]).unwrap_or(rest);
        let (name, is_in_ci) = ((*name).to_owned(), options.len() < rest.len());
        groups.push(Group { name, layout, is_in_ci, options: options.join(" "), rows: Vec::new() });
        return Ok(());
    }
    let [name, events, outcomes] = Vec::from_iter(line.split('|').map(str::trim))[..] else {
        return Err("expected 'test NAME CLUSTER' or 'ROW | EVENTS | OUTCOMES'".to_owned());
    };
    let group = groups.last_mut().ok_or("a line 'test NAME CLUSTER' must come first")?;
    let is_site = group.layout.site.is_some();
    let mut phase =
        Phase { text: format!("{events} | {outcomes}"), events: Vec::new(), outcomes: Vec::new() };
    for text in events.split(';') {
        match words(text)[..] {
            [count, "times"] => {
                let count = count.parse().map_err(|_| format!("{count} is not a number"))?;
                phase.events = vec![phase.events; count].concat();
            }
            [name, hosts] if is_site => {
                let role = role(hosts).ok_or(format!("'{hosts}' names no hosts"))?;
                phase.events.push(Event::Job(name.replace('-', "_"), role));
            }
            _ if is_site => return Err(format!("'{}' is not 'JOB HOSTS'", text.trim())),
            ref other => phase.events.push(event(other).ok_or(format!("'{}' is not an event", text.trim()))?),
        }
    }
    for text in outcomes.split(';').map(str::trim) {
        let parsed = if is_site { site_outcome(text).map(|it| vec![it]) } else { outcome(text) };
        phase.outcomes.extend(parsed.ok_or(format!("'{text}' is not an outcome"))?);
    }
    if !phase.outcomes.iter().any(|it| matches!(it, Outcome::Served | Outcome::Says(..) | Outcome::Word(_))) {
        return Err("the client must be served, or a status must name the cause".to_owned());
    }
    let rows = &mut group.rows;
    if !name.is_empty() {
        rows.push(Row { name: name.to_owned(), phases: Vec::new() });
    }
    rows.last_mut().ok_or("the first row needs a name")?.phases.push(phase);
    Ok(())
}

fn words(text: &str) -> Vec<&str> {
    text.split_whitespace().collect()
}

fn event(words: &[&str]) -> Option<Event> {
    Some(match *words {
        ["wait", time] => Event::Wait(duration(time)?),
        ["undo"] => Event::Undo,
        ["off", hosts] => Event::Off(role(hosts)?),
        [name, hosts] => Event::Act(*ACTIONS.iter().find(|it| it.name == name)?, role(hosts)?),
        _ => return None,
    })
}

fn role(word: &str) -> Option<Role> {
    Some(match word {
        "active" => Role::Active,
        "standby" => Role::Standby,
        "third" => Role::Third,
        "standbys" => Role::Standbys,
        "all" => Role::All,
        _ => return None,
    })
}

fn site_outcome(text: &str) -> Option<Outcome> {
    Some(match text {
        "ready" => Outcome::Word(Remedy::Nothing),
        "remedy" => Outcome::Word(Remedy::Commands),
        "remedy by hand" => Outcome::Word(Remedy::ByHand),
        "silent" => Outcome::Silent,
        _ => Outcome::Reported(text.strip_prefix("reports ")?.to_owned()),
    })
}

fn outcome(text: &str) -> Option<Vec<Outcome>> {
    Some(match text {
        "served" => vec![Outcome::Served],
        "runs" => vec![Outcome::Undisturbed],
        "stays" => vec![Outcome::Served, Outcome::Undisturbed],
        "same host" => vec![Outcome::Served, Outcome::Moves(0, 0)],
        "moves" => vec![Outcome::Served, Outcome::Moves(1, 1)],
        "moves at most once" => vec![Outcome::Served, Outcome::Moves(0, 1)],
        "one fenced" => vec![Outcome::Fenced],
        _ => {
            let (hosts, terms) = text.split_once(" says ")?;
            let term = |it: &str| {
                role(it)
                    .map_or_else(|| Term::AnyOf(it.split('/').map(str::to_lowercase).collect()), Term::Node)
            };
            vec![Outcome::Says(role(hosts)?, terms.split(',').map(str::trim).map(term).collect())]
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_without_a_name_continues_the_row() {
        let text =
            "test t two in-ci --a b\nr | unplug active; undo; 3 times | stays\n | off active | moves\n";
        let group = &parse(text).unwrap()[0];
        assert_eq!((group.is_in_ci, &*group.options, group.rows.len()), (true, "--a b", 1));
        assert_eq!(Vec::from_iter(group.rows[0].phases.iter().map(|it| it.events.len())), [6, 1]);
    }

    #[test]
    fn a_mistake_is_reported_with_its_line() {
        for line in [
            "test u four",
            "r | unplug active",
            "r | unplug node1 | served",
            "r | unplug active | fine",
            "r | unplug active | runs",
            " | unplug active | served",
            "r | unplug active | ready",
        ] {
            assert!(parse(&format!("test t two\n{line}")).unwrap_err().starts_with("line 2: "), "{line}");
        }
    }
}
