//! One line of a scenario: what happens, and when.

mod hosts;

use cluster::{AttributeUpdate, Request};
use language::{Existing, Fault, Object, Place, Statement, Word, objects};

use super::setup::Setup;
use crate::bus::Loss;
use crate::demo;
use crate::world::Habit;
pub(crate) use hosts::QUIRKS;
pub(super) use hosts::{CheckerStep, Condition, HostEvent, Release};

/// No event takes longer to come than this, in milliseconds: 30 days.
const LONGEST_WAIT: i64 = 30 * 24 * 3_600_000;

/// What a line has happen.
#[derive(Clone, Debug)]
pub(super) struct Step {
    pub when: When,
    /// It is skipped if it is impossible at its moment.
    pub is_optional: bool,
    /// The node on which the command is typed.
    pub contact: Option<String>,
    pub deed: Deed,
    pub place: Place,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum When {
    Idle,
    /// Milliseconds after the step before.
    After(u64),
    /// After so many messages, views and packets have each reached one host.
    Deliveries(u16),
}

#[derive(Clone, Debug)]
pub(super) enum Deed {
    Start(Vec<String>),
    Stop(Vec<String>),
    PowerOff(Vec<String>),
    PowerOn(Vec<String>),
    Kill(Vec<String>),
    Crash(Vec<String>),
    Cut(Vec<String>),
    Hang(Vec<String>),
    Resume(Vec<String>),
    /// Groups that see only themselves; all others stay together.
    Split(Vec<Vec<String>>),
    Heal,
    Fail {
        resource: String,
        node: Option<String>,
        /// No watcher notices.
        is_silent: bool,
    },
    /// The resource's watchers on all hosts raise an alarm.
    Alarm(String),
    Launch {
        resource: String,
        node: String,
    },
    /// What people ask the cluster for.
    Ask(Vec<Request>),
    Configure(Box<Object>),
    Delete(Vec<String>),
    Wait(u64),
    Status,
    /// How the agent of a resource carries out an action from now on.
    Agent {
        resource: String,
        action: String,
        node: Option<String>,
        conduct: Conduct,
    },
    /// The agent sets a node attribute during this action from now on.
    Writes {
        resource: String,
        action: String,
        node: Option<String>,
        name: String,
        values: Vec<String>,
    },
    /// Milliseconds until a host that was fenced is back.
    Boot(u64),
    /// The longest time that a message takes, in milliseconds.
    Delay(u64),
    Loss(Loss),
    /// All faults end, except that these nodes are down.
    Recover(Vec<String>),
    Set(Condition),
    Host(HostEvent),
    /// A confirmation that is only given for a node that is off, and stays off.
    ConfirmIfOff(String),
    /// Adds a tag for this resource, to see whether the change is kept.
    Mark(String),
    /// Loads the scenario's configuration into a cluster that started without one.
    Load,
    ExpectPlacement,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Conduct {
    Takes(u64),
    Fails(u8),
    Habit(Habit),
    /// A fence device says that it did its work, and did not.
    Lies,
    Works,
}

impl Deed {
    /// Whether it only says how things are from now on.
    pub fn is_setting(&self) -> bool {
        matches!(
            self,
            Deed::Agent { .. }
                | Deed::Writes { .. }
                | Deed::Boot(_)
                | Deed::Delay(_)
                | Deed::Loss(_)
                | Deed::Set(_)
        )
    }
}

type Parsed<T> = Result<T, Fault>;

/// Lines by their first word, with how they are written.
const LINES: &[(&str, &str, fn(&mut Line<'_>) -> Parsed<Deed>)] = &[
    ("start", "start [NODE...]", start),
    ("stop", "stop NODE...", |line| Ok(Deed::Stop(line.hosts()?))),
    ("power", "power off NODE..., or power on NODE..., or power cycle NODE...", power),
    ("kill", "kill NODE...", |line| Ok(Deed::Kill(line.hosts()?))),
    ("crash", "crash NODE...", |line| Ok(Deed::Crash(line.nodes()?))),
    ("cut", "cut NODE...", |line| Ok(Deed::Cut(line.all(Line::remote)?))),
    ("hang", "hang NODE...", |line| Ok(Deed::Hang(line.nodes()?))),
    ("resume", "resume NODE...", |line| Ok(Deed::Resume(line.nodes()?))),
    ("split", "split NODE... [| NODE...]", split),
    ("heal", "heal", |_| Ok(Deed::Heal)),
    ("fail", "fail RESOURCE [on NODE] [silently]", |line| {
        Ok(Deed::Fail { resource: line.resource()?, node: line.place()?, is_silent: line.has("silently") })
    }),
    ("alarm", "alarm RESOURCE", |line| Ok(Deed::Alarm(line.resource()?))),
    ("launch", "launch RESOURCE on NODE", launch),
    ("standby", "standby NODE...", |line| standby(line, true)),
    ("unstandby", "unstandby NODE...", |line| standby(line, false)),
    ("fence", "fence NODE [off|reboot]", fence),
    ("confirm", "confirm NODE [if off]", confirm),
    ("cleanup", "cleanup [RESOURCE] [on NODE]", |line| clean_up(line, true)),
    ("refresh", "refresh [RESOURCE] [on NODE]", |line| clean_up(line, false)),
    ("attribute", "attribute NODE NAME=VALUE [dampened TIME]", attribute),
    ("grant", "grant TICKET", |line| ticket(line, true)),
    ("revoke", "revoke TICKET", |line| ticket(line, false)),
    ("delete", "delete ID...", delete),
    ("wait", "wait TIME", |line| Ok(Deed::Wait(line.time()?))),
    ("status", "status", |_| Ok(Deed::Status)),
    (
        "agent",
        "agent RESOURCE ACTION takes TIME|fails [halfway|with CODE]|verifies|retries|works [on NODE], or lies, \
         or writes NAME=VALUE [then VALUE]... [on NODE]",
        agent,
    ),
    ("boot", "boot takes TIME", boot),
    ("messages", "messages take TIME, or messages get lost [sometimes], or messages arrive", messages),
    ("recover", "recover [without NODE...]", |line| {
        Ok(Deed::Recover(if line.has("without") { line.nodes()? } else { Vec::new() }))
    }),
    ("checkpoints", "checkpoints get lost", hosts::checkpoints),
    ("seed", "seed NUMBER", hosts::seed),
    (
        "agents",
        "agents take TIME to TIME, or hang PERCENT, or fail PERCENT, or on NODE normal|slow|starts-lie|\
         starts-fail-halfway|stops-fail|monitors-lie|monitors-hang|devices-hang|devices-fail-halfway",
        hosts::agents,
    ),
    ("devices", "devices fail PERCENT, or devices lag TIME", hosts::devices),
    ("supplies", "supplies DEVICE...", hosts::supplies),
    ("qdevice", "qdevice fails|works", hosts::quorum_device),
    ("fence-network", "fence-network fails|works [on NODE]", hosts::fence_network),
    ("sbd-disk", "sbd-disk NODE fails|works", hosts::sbd_disk),
    ("detection", "detection takes TIME [without stalling]", hosts::detection),
    ("release", "release NODE oldest|current|next", hosts::release),
    ("packets", "packets NODE take TIME", hosts::packets),
    ("clock", "clock NODE TIME ahead|behind", hosts::clock),
    ("disk", "disk NODE full|works|corrupt, or disk NODE loses WRITES", hosts::disk),
    ("outage", "outage TIME NODE...", hosts::outage),
    ("pause", "pause NODE TIME", |line| Ok(Deed::Host(HostEvent::Pause(line.node()?, line.time()?)))),
    ("interrupt", "interrupt NODE STEPS", hosts::interrupt),
    ("restart", "restart [unnoticed] NODE...", hosts::restart),
    ("corosync", "corosync NODE", |line| Ok(Deed::Host(HostEvent::Corosync(line.node()?)))),
    ("escalate", "escalate NODE", |line| Ok(Deed::Host(HostEvent::Escalate(line.node()?)))),
    ("services", "services fail on NODE", hosts::services),
    ("claim", "claim NODE", |line| Ok(Deed::Host(HostEvent::Claim(line.remote()?)))),
    ("repair", "repair NODE", |line| Ok(Deed::Host(HostEvent::Repair(line.remote()?)))),
    ("count", "count NODE", |line| Ok(Deed::Host(HostEvent::Count(line.node()?)))),
    ("tool", "tool NODE SERVER XML, or tool NODE status", hosts::tool),
    ("checker", "checker NODE waits|reports|explains|orders|lists", hosts::checker),
    ("mark", "mark RESOURCE", |line| Ok(Deed::Mark(line.resource()?))),
    ("load", "load", |line| {
        line.setup.starts_empty = true;
        Ok(Deed::Load)
    }),
    ("expect", "expect placement", |line| line.expect("placement").map(|()| Deed::ExpectPlacement)),
];

/// The fixed words of all events.
#[cfg(test)]
pub(crate) fn keywords() -> impl Iterator<Item = &'static str> {
    let words = LINES
        .iter()
        .flat_map(|(_, usage, _)| usage.split(|one: char| !one.is_ascii_lowercase() && one != '-'));
    words.filter(|word| !matches!(*word, "" | "or"))
}

/// Whether a line with this first word is an event that only a started cluster can have.
pub(super) fn is_event(word: &str) -> bool {
    matches!(word, "after" | "try" | "at") || LINES.iter().any(|(name, ..)| *name == word)
}

/// What a line has happen. What it changes in the configuration can be named by the lines below it.
pub(super) fn read(statement: &Statement, setup: &mut Setup) -> Parsed<Step> {
    let (when, statement) = split_time(statement)?;
    let is_optional =
        matches!(&statement.words[..], [first, _, ..] if first.text.eq_ignore_ascii_case("try"));
    let statement = if is_optional { skip_words(&statement, 1) } else { statement };
    let (contact, statement) = split_contact(statement, setup)?;
    let Some(keyword) = statement.words.first() else {
        return Err(Fault::new(Place { line: 1, column: 1 }, "an empty line"));
    };
    let place = keyword.place;
    let word = keyword.text.to_lowercase();
    let Some((_, usage, parse)) = LINES.iter().find(|(name, ..)| *name == word) else {
        let object = setup.put(&statement).map_err(|fault| with_events(fault, &word))?;
        return Ok(Step { when, is_optional, contact, deed: Deed::Configure(Box::new(object)), place });
    };
    let mut line = Line { words: &statement.words, next: 1, usage, setup };
    let deed = parse(&mut line)?;
    match line.peek() {
        Some(word) => Err(line.unexpected(word)),
        None => Ok(Step { when, is_optional, contact, deed, place }),
    }
}

/// Takes `after TIME` or `after COUNT deliveries` off the beginning of a line.
fn split_time(statement: &Statement) -> Parsed<(When, Statement)> {
    let words = &statement.words;
    if !words.first().is_some_and(|word| word.text.eq_ignore_ascii_case("after")) {
        return Ok((When::Idle, statement.clone()));
    }
    let [_, time, next, rest @ ..] = &words[..] else {
        return Err(Fault::new(words[0].place, "expected: after TIME EVENT"));
    };
    if !next.text.eq_ignore_ascii_case("deliveries") {
        return Ok((When::After(milliseconds(time)?), skip_words(statement, 2)));
    }
    match time.text.parse() {
        Ok(count) if !rest.is_empty() => Ok((When::Deliveries(count), skip_words(statement, 3))),
        _ => Err(Fault::new(time.place, "expected: after COUNT deliveries EVENT, with a count up to 65535")),
    }
}

/// Takes `at NODE` off the beginning of a line.
fn split_contact(statement: Statement, setup: &Setup) -> Parsed<(Option<String>, Statement)> {
    match &statement.words[..] {
        [at, rest @ ..] if at.text.eq_ignore_ascii_case("at") => match rest {
            [node, _, ..] => Ok((Some(known(node, "node", &setup.nodes)?), skip_words(&statement, 2))),
            _ => Err(Fault::new(at.place, "expected: at NODE EVENT")),
        },
        _ => Ok((None, statement)),
    }
}

fn skip_words(statement: &Statement, count: usize) -> Statement {
    let mut text = statement.text.as_str();
    for _ in 0..count {
        text = text.split_once(' ').map_or("", |(_, rest)| rest.trim_start());
    }
    Statement { comments: Vec::new(), words: statement.words[count..].to_vec(), text: text.to_owned() }
}

pub(super) fn milliseconds(word: &Word) -> Parsed<u64> {
    let time = cib::value::parse_with_unit(&word.text).filter(|time| (0..=LONGEST_WAIT).contains(time));
    let time = time.and_then(|time| u64::try_from(time).ok());
    time.ok_or_else(|| {
        let message = format!(
            "'{}' is not a valid duration: 500ms, 30s, 5m or 2h is expected, 30 days at most",
            word.text
        );
        Fault::new(word.place, message)
    })
}

/// Who mistypes an event is told of events, not only of statements.
fn with_events(fault: Fault, word: &str) -> Fault {
    if language::is_statement(word) {
        return fault;
    }
    let near = LINES.iter().map(|(name, ..)| *name).find(|name| name.get(..2) == word.get(..2));
    let message = match near {
        Some(near) => format!("unknown keyword '{word}'; did you mean '{near}'?"),
        None => {
            let names: Vec<&str> = LINES.iter().map(|(name, ..)| *name).collect();
            format!(
                "unknown keyword '{word}': expected a 'crm configure' statement, or one of {}",
                names.join(", ")
            )
        }
    };
    Fault { message, ..fault }
}

/// The words of a line, read from left to right.
struct Line<'a> {
    words: &'a [Word],
    next: usize,
    usage: &'static str,
    setup: &'a mut Setup,
}

impl<'a> Line<'a> {
    fn peek(&self) -> Option<&'a Word> {
        self.words.get(self.next)
    }

    fn unexpected(&self, word: &Word) -> Fault {
        Fault::new(word.place, format!("'{}' is not expected here: {}", word.text, self.usage))
    }

    /// The next word; there must be one.
    fn word(&mut self) -> Parsed<&'a Word> {
        let Some(word) = self.peek() else {
            return Err(Fault::new(self.words[0].place, format!("expected: {}", self.usage)));
        };
        self.next += 1;
        Ok(word)
    }

    /// Takes the next word if it is this one.
    fn has(&mut self, keyword: &str) -> bool {
        let is_it = self.peek().is_some_and(|word| word.text.eq_ignore_ascii_case(keyword));
        self.next += usize::from(is_it);
        is_it
    }

    fn expect(&mut self, keyword: &str) -> Parsed<()> {
        let word = self.word()?;
        if word.text.eq_ignore_ascii_case(keyword) { Ok(()) } else { Err(self.unexpected(word)) }
    }

    fn time(&mut self) -> Parsed<u64> {
        milliseconds(self.word()?)
    }

    /// A cluster node.
    fn node(&mut self) -> Parsed<String> {
        let word = self.word()?;
        known(word, "node", &self.setup.nodes)
    }

    /// A cluster node or a remote one.
    fn host(&mut self) -> Parsed<String> {
        let word = self.word()?;
        known(word, "node", &[&self.setup.nodes[..], &self.setup.non_members()].concat())
    }

    fn remote(&mut self) -> Parsed<String> {
        let word = self.word()?;
        known(word, "remote or guest node", &self.setup.non_members())
    }

    fn nodes(&mut self) -> Parsed<Vec<String>> {
        self.all(Line::node)
    }

    fn hosts(&mut self) -> Parsed<Vec<String>> {
        self.all(Line::host)
    }

    /// All words up to the end of the line, at least one.
    fn all(&mut self, one: fn(&mut Line<'a>) -> Parsed<String>) -> Parsed<Vec<String>> {
        let mut found = vec![one(self)?];
        while self.peek().is_some() {
            found.push(one(self)?);
        }
        Ok(found)
    }

    fn resource(&mut self) -> Parsed<String> {
        let word = self.word()?;
        let kinds = ["primitive", "group", "clone", "ms", "bundle"];
        let document = &self.setup.configuration;
        let objects = objects(document).into_iter().filter(|one| kinds.contains(&one.kind.as_str()));
        known(word, "resource", &objects.map(|one| one.id).collect::<Vec<String>>())
    }

    /// `NAME=VALUE`; the value may be empty.
    fn assignment(&mut self) -> Parsed<(&'a str, &'a str)> {
        let word = self.word()?;
        word.text.split_once('=').filter(|(name, _)| !name.is_empty()).ok_or_else(|| self.unexpected(word))
    }

    /// `on NODE`, if the line goes on so.
    fn place(&mut self) -> Parsed<Option<String>> {
        if self.has("on") { self.host().map(Some) } else { Ok(None) }
    }
}

fn known(word: &Word, kind: &str, names: &[String]) -> Parsed<String> {
    if let Some(name) = names.iter().find(|name| **name == word.text) {
        return Ok(name.clone());
    }
    let there = if names.is_empty() { "none".to_owned() } else { names.join(", ") };
    Err(Fault::new(word.place, format!("there is no {kind} '{}'; available: {there}", word.text)))
}

fn ask(request: Request) -> Parsed<Deed> {
    Ok(Deed::Ask(vec![request]))
}

fn start(line: &mut Line<'_>) -> Parsed<Deed> {
    let all = line.peek().is_none();
    Ok(Deed::Start(if all { line.setup.nodes.clone() } else { line.nodes()? }))
}

fn power(line: &mut Line<'_>) -> Parsed<Deed> {
    if line.has("off") {
        return Ok(Deed::PowerOff(line.hosts()?));
    }
    if line.has("cycle") {
        return Ok(Deed::Host(HostEvent::PowerCycle(line.nodes()?)));
    }
    line.expect("on")?;
    Ok(Deed::PowerOn(line.hosts()?))
}

fn split(line: &mut Line<'_>) -> Parsed<Deed> {
    let mut groups = vec![vec![line.node()?]];
    while line.peek().is_some() {
        if line.has("|") {
            groups.push(Vec::new());
        }
        let node = line.node()?;
        groups.last_mut().into_iter().for_each(|group| group.push(node.clone()));
    }
    Ok(Deed::Split(groups))
}

fn launch(line: &mut Line<'_>) -> Parsed<Deed> {
    let resource = line.resource()?;
    line.expect("on")?;
    Ok(Deed::Launch { resource, node: line.host()? })
}

fn standby(line: &mut Line<'_>, on: bool) -> Parsed<Deed> {
    let request = |node| Request::Standby { node, on, until_restart: false };
    Ok(Deed::Ask(line.hosts()?.into_iter().map(request).collect()))
}

fn fence(line: &mut Line<'_>) -> Parsed<Deed> {
    let target = line.host()?;
    let action = if line.has("off") { "off" } else { "reboot" };
    if action == "reboot" && line.peek().is_some() {
        line.expect("reboot")?;
    }
    ask(Request::Fence(demo::fence(&target, action)))
}

fn confirm(line: &mut Line<'_>) -> Parsed<Deed> {
    let word = line.peek();
    let target = line.host()?;
    match word.filter(|_| line.has("if")) {
        Some(word) => line.expect("off").and(known(word, "node", &line.setup.nodes)).map(Deed::ConfirmIfOff),
        None => ask(Request::ConfirmFenced { target }),
    }
}

fn clean_up(line: &mut Line<'_>, only_failed: bool) -> Parsed<Deed> {
    let is_general = line.peek().is_none_or(|word| word.text == "on");
    let resource = if is_general { None } else { Some(line.resource()?) };
    let node = line.place()?;
    ask(Request::Cleanup { resource, node, operation: None, interval: None, only_failed })
}

fn attribute(line: &mut Line<'_>) -> Parsed<Deed> {
    let node = line.host()?;
    let (name, value) = line.assignment()?;
    let update = match value {
        "" => AttributeUpdate::delete(&node, name),
        value => AttributeUpdate::set(&node, name, value),
    };
    let dampening = if line.has("dampened") { Some(line.time()?) } else { None };
    ask(Request::UpdateAttribute(AttributeUpdate { dampening, ..update }))
}

fn ticket(line: &mut Line<'_>, granted: bool) -> Parsed<Deed> {
    let ticket = line.word()?.text.clone();
    ask(Request::Ticket { ticket, granted: Some(granted), standby: None })
}

fn delete(line: &mut Line<'_>) -> Parsed<Deed> {
    let all = |line: &Line<'_>| objects(&line.setup.configuration);
    let mut ids = Vec::new();
    while ids.is_empty() || line.peek().is_some() {
        let word = line.word()?;
        ids.push(known(word, "object", &all(line).into_iter().map(|one| one.id).collect::<Vec<String>>())?);
    }
    let objects = all(line);
    let chosen: Vec<_> = objects.iter().filter(|one| ids.contains(&one.id)).collect();
    language::delete(&mut line.setup.configuration, &chosen);
    Ok(Deed::Delete(ids))
}

fn agent(line: &mut Line<'_>) -> Parsed<Deed> {
    let resource = line.resource()?;
    let action = line.word()?.text.clone();
    if line.has("takes") {
        let conduct = Conduct::Takes(line.time()?);
        return Ok(Deed::Agent { resource, action, node: line.place()?, conduct });
    }
    if line.has("writes") {
        let (name, value) = line.assignment()?;
        let mut values = vec![value.to_owned()];
        while line.has("then") {
            values.push(line.word()?.text.clone());
        }
        return Ok(Deed::Writes { resource, action, node: line.place()?, name: name.to_owned(), values });
    }
    if line.has("lies") {
        return Ok(Deed::Agent { resource, action, node: None, conduct: Conduct::Lies });
    }
    let word = line.word()?;
    let conduct = match word.text.to_lowercase().as_str() {
        "works" => Conduct::Works,
        "verifies" if action == "promote" => Conduct::Habit(Habit::Verifies),
        "retries" if action == "migrate_to" => Conduct::Habit(Habit::Retries),
        "fails" if line.has("halfway") => Conduct::Habit(Habit::FailsHalfway),
        "fails" if line.has("with") => {
            let code = line.word()?;
            let number = code.text.parse().ok().filter(|number| *number > 0);
            Conduct::Fails(
                number.ok_or_else(|| Fault::new(code.place, "expected an exit code from 1 to 255"))?,
            )
        }
        "fails" => Conduct::Fails(1),
        "verifies" | "retries" => {
            return Err(Fault::new(word.place, "only promote verifies, and only migrate_to retries"));
        }
        _ => return Err(line.unexpected(word)),
    };
    Ok(Deed::Agent { resource, action, node: line.place()?, conduct })
}

fn messages(line: &mut Line<'_>) -> Parsed<Deed> {
    if line.has("take") {
        return Ok(Deed::Delay(line.time()?));
    }
    if line.has("get") {
        line.expect("lost")?;
        return Ok(Deed::Loss(if line.has("sometimes") { Loss::Some } else { Loss::All }));
    }
    line.expect("arrive").map(|()| Deed::Loss(Loss::Nothing))
}

fn boot(line: &mut Line<'_>) -> Parsed<Deed> {
    line.expect("takes")?;
    Ok(Deed::Boot(line.time()?))
}

/// How an object takes its place in the configuration of a running cluster.
pub(super) const EXISTING: Existing = Existing::Merge;
