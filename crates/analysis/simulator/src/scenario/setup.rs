//! What a scenario begins with: hosts, and the configuration that the cluster finds when it starts.

use cluster::Levels;
use language::{Agents, Existing, Fault, Place, Statement, Word, object, put, statements};
use xml::Document;

use crate::bus::Loss;
use crate::invariants::copies::{self, Copies};
use crate::world::{AgentRules, MakePlanner, World};

/// Milliseconds that every agent takes unless it is said otherwise.
const AGENT: u64 = 1000;

/// Most hosts of a cluster, and most remote ones.
const MOST_HOSTS: usize = 32;

const EMPTY: &str = "<cib validate-with=\"pacemaker-4.0\" admin_epoch=\"0\" epoch=\"1\" num_updates=\"0\">\
                     <configuration><crm_config/><nodes/><resources/><constraints/></configuration><status/></cib>";

/// All that lines can name, and the configuration that they come to.
#[derive(Clone, Debug)]
pub(super) struct Setup {
    pub nodes: Vec<String>,
    /// Hosts that run services for the cluster and are no members.
    pub remotes: Vec<String>,
    guests: Vec<Guest>,
    watchdog: Option<u64>,
    checks: Checks,
    level: Option<u16>,
    quorum: Quorum,
    sbd: Option<u64>,
    /// The nodes start without a stored configuration.
    pub starts_empty: bool,
    /// As it is after the lines that were read so far.
    pub configuration: Document,
    /// As it was when the cluster was started.
    first: Option<Document>,
}

/// What the `check` lines ask for.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Checks {
    copies: bool,
    /// Progress, and the causes of stops and fencings.
    causes: bool,
    pub consistency: bool,
    pub constraints: bool,
    pub next_start: bool,
    replay: bool,
    transitions: bool,
}

impl Checks {
    /// That one stays, because it replaces a stricter check that knows no waivers.
    pub fn only_copies(self) -> Checks {
        Checks { copies: self.copies, ..Checks::default() }
    }
}

/// A host that has power while a resource runs.
#[derive(Clone, Debug)]
struct Guest {
    name: String,
    launcher: String,
    address: Option<String>,
}

/// A cluster that was not started yet.
#[derive(Clone, Debug)]
pub(crate) struct Beginning {
    pub nodes: Vec<String>,
    pub remotes: Vec<String>,
    pub cib: String,
    guests: Vec<Guest>,
    /// The timeout of each node's watchdog, in milliseconds.
    watchdog: Option<u64>,
    pub(super) checks: Checks,
    /// The only protocol level that the nodes speak.
    level: Option<u16>,
    quorum: Quorum,
    sbd: Option<u64>,
    starts_empty: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Quorum {
    /// A majority, or `two_node`.
    Usual,
    Majority,
    /// One more vote goes to the larger partition, or to that of the first node.
    Device,
}

impl Default for Setup {
    fn default() -> Setup {
        let configuration = Document::parse(EMPTY).expect("it is well-formed");
        Setup {
            nodes: Vec::new(),
            remotes: Vec::new(),
            guests: Vec::new(),
            watchdog: None,
            checks: Checks::default(),
            level: None,
            quorum: Quorum::Usual,
            sbd: None,
            starts_empty: false,
            configuration,
            first: None,
        }
    }
}

impl Setup {
    /// Takes a line that comes before the first event. False if it is an event, or comes later.
    pub fn take(
        &mut self,
        statement: &Statement,
        read: &dyn Fn(&str) -> Result<String, String>,
    ) -> Result<bool, Fault> {
        if self.first.is_some() {
            return Ok(false);
        }
        let [keyword, rest @ ..] = &statement.words[..] else { return Ok(true) };
        match keyword.text.to_lowercase().as_str() {
            "nodes" => self.nodes = names(keyword, rest, "nodes NAME...")?,
            "remotes" => self.remotes = names(keyword, rest, "remotes NAME...")?,
            "configuration" => self.load(keyword, rest, read)?,
            "guest" => self.add_guest(keyword, rest)?,
            "watchdog" => match rest {
                [time] => self.watchdog = Some(super::line::milliseconds(time)?),
                _ => return Err(Fault::new(keyword.place, "expected: watchdog TIME")),
            },
            "sbd" => match rest {
                [time] => self.sbd = Some(super::line::milliseconds(time)?),
                _ => return Err(Fault::new(keyword.place, "expected: sbd TIME")),
            },
            "check" => match rest {
                [what] if what.text == "copies" => self.checks.copies = true,
                [what] if what.text == "all" => {
                    self.checks = Checks {
                        copies: true,
                        causes: true,
                        consistency: true,
                        transitions: true,
                        ..self.checks
                    };
                }
                [what] if what.text == "consistency" => self.checks.consistency = true,
                [what] if what.text == "constraints" => self.checks.constraints = true,
                [what] if what.text == "transitions" => self.checks.transitions = true,
                [what] if what.text == "next-start" => self.checks.next_start = true,
                [what] if what.text == "replay" => self.checks.replay = true,
                _ => {
                    return Err(Fault::new(
                        keyword.place,
                        "expected: check all|copies|consistency|constraints|next-start|replay|transitions",
                    ));
                }
            },
            "protocol" => self.level = Some(level(keyword, rest)?),
            "quorum" => match rest {
                [what] if what.text == "majority" => self.quorum = Quorum::Majority,
                [what] if what.text == "device" => self.quorum = Quorum::Device,
                _ => return Err(Fault::new(keyword.place, "expected: quorum majority|device")),
            },
            "agent" | "agents" | "boot" | "checkpoints" | "detection" | "devices" | "messages"
            | "packets" | "release" | "seed" | "supplies" => return Ok(false),
            "start" => {
                self.name_nodes(keyword.place)?;
                self.first = Some(self.configuration.clone());
                return Ok(false);
            }
            word if super::line::is_event(word) => {
                let message = format!("'{word}' must come after 'start', which starts the cluster");
                return Err(Fault::new(keyword.place, message));
            }
            _ => {
                self.name_nodes(keyword.place)?;
                self.put(statement)?;
            }
        }
        Ok(true)
    }

    /// Remote and guest nodes.
    pub fn non_members(&self) -> Vec<String> {
        self.remotes.iter().chain(self.guests.iter().map(|guest| &guest.name)).cloned().collect()
    }

    fn add_guest(&mut self, keyword: &Word, rest: &[Word]) -> Result<(), Fault> {
        let words: Vec<&str> = rest.iter().map(|word| word.text.as_str()).collect();
        let (name, launcher, address) = match words[..] {
            [name, "in", launcher] => (name.to_owned(), launcher.to_owned(), None),
            [name, "in", launcher, "at", address] => {
                (name.to_owned(), launcher.to_owned(), Some(address.to_owned()))
            }
            _ => return Err(Fault::new(keyword.place, "expected: guest NAME in RESOURCE [at ADDRESS]")),
        };
        if self.nodes.contains(&name) || self.non_members().contains(&name) {
            return Err(Fault::new(rest[0].place, format!("{name} is already defined")));
        }
        if self.guests.len() == MOST_HOSTS {
            return Err(Fault::new(keyword.place, format!("a scenario has at most {MOST_HOSTS} guests")));
        }
        self.guests.push(Guest { name, launcher, address });
        Ok(())
    }

    /// Puts what a statement of `crm configure` says into the configuration.
    pub fn put(&mut self, statement: &Statement) -> Result<language::Object, Fault> {
        let object = object(statement, &Customary)?;
        put(&mut self.configuration, object.clone(), Existing::Merge)?;
        Ok(object)
    }

    /// A file with the whole CIB as XML, or with statements.
    fn load(
        &mut self,
        keyword: &Word,
        rest: &[Word],
        read: &dyn Fn(&str) -> Result<String, String>,
    ) -> Result<(), Fault> {
        let [file] = rest else {
            return Err(Fault::new(keyword.place, "expected: configuration FILE"));
        };
        let broken = |message: String| Fault::new(file.place, format!("{}: {message}", file.text));
        let text = read(&file.text).map_err(broken)?;
        if !text.trim_start_matches('\u{feff}').trim_start().starts_with('<') {
            for statement in statements(&text).map_err(|fault| broken(fault.to_string()))? {
                self.put(&statement).map_err(|fault| broken(fault.to_string()))?;
            }
            return Ok(());
        }
        let document = Document::parse(&text).map_err(|error| broken(error.to_string()))?;
        self.take_cib(document).map_err(broken)
    }

    /// A whole CIB; a cluster that starts has no status yet.
    fn take_cib(&mut self, mut document: Document) -> Result<(), String> {
        let root = document.root();
        if document.name(root) != "cib" {
            return Err(format!("expected a whole <cib>, not <{}>", document.name(root)));
        }
        match document.child(root, "status") {
            Some(status) => document.clear_children(status),
            None => drop(document.append_element(root, "status")),
        }
        self.configuration = document;
        Ok(())
    }

    /// Cluster nodes have the numbers of the simulated hosts. Without a line `nodes` they are those of the configuration.
    fn name_nodes(&mut self, place: Place) -> Result<(), Fault> {
        let document = &mut self.configuration;
        let root = document.root();
        let configuration = document
            .child(root, "configuration")
            .unwrap_or_else(|| document.append_element(root, "configuration"));
        let section = document
            .child(configuration, "nodes")
            .unwrap_or_else(|| document.append_element(configuration, "nodes"));
        let is_member = |document: &Document, node| document.attribute(node, "type") != Some("remote");
        let known: Vec<_> = document.children(section).filter(|node| is_member(document, *node)).collect();
        if self.nodes.is_empty() {
            let names = known.iter().filter_map(|node| document.attribute(*node, "uname"));
            self.nodes = names.map(str::to_owned).collect();
        }
        if self.nodes.is_empty() {
            return Err(Fault::new(place, "the cluster has no nodes: 'nodes NAME...' must come first"));
        }
        for node in known {
            let name = document.attribute(node, "uname").unwrap_or_default().to_owned();
            match self.nodes.iter().position(|one| *one == name) {
                Some(at) => document.set_attribute(node, "id", &(at + 1).to_string()),
                None => document.remove(node),
            }
        }
        for (at, name) in self.nodes.iter().enumerate() {
            let id = (at + 1).to_string();
            if document.children(section).any(|node| document.attribute(node, "id") == Some(&id)) {
                continue;
            }
            let node = document.append_element(section, "node");
            document.set_attribute(node, "id", &id);
            document.set_attribute(node, "uname", name);
        }
        Ok(())
    }

    /// The cluster as its first start finds it. `place`: of the first event.
    pub fn finish(self, place: Place) -> Result<Beginning, Fault> {
        let Some(first) = self.first else {
            return Err(Fault::new(
                place,
                "nothing happens: 'start' starts the cluster, events come after it",
            ));
        };
        if self.watchdog.is_some() && self.nodes.len() + usize::from(self.quorum == Quorum::Device) < 3 {
            return Err(Fault::new(place, "watchdog fencing needs three or more nodes, or 'quorum device'"));
        }
        let errors = cib::schema::validate(&first);
        if let Some(error) = errors.iter().find(|finding| finding.severity >= cib::Severity::Error) {
            return Err(Fault::new(place, format!("the cluster would refuse the configuration: {error}")));
        }
        let Setup { nodes, remotes, guests, watchdog, checks, level, quorum, sbd, starts_empty, .. } = self;
        Ok(Beginning {
            nodes,
            remotes,
            cib: first.to_string(),
            guests,
            watchdog,
            checks,
            level,
            quorum,
            sbd,
            starts_empty,
        })
    }
}

impl Beginning {
    /// The cluster of a whole CIB, with the nodes that it names. `remotes`: hosts that are no members.
    pub fn of_cib(document: Document, remotes: Vec<String>) -> Result<Beginning, String> {
        let place = Place { line: 1, column: 1 };
        let mut setup = Setup { remotes, ..Setup::default() };
        setup.take_cib(document)?;
        setup.name_nodes(place).map_err(|fault| fault.message)?;
        if setup.nodes.len() > MOST_HOSTS {
            return Err(format!("{} nodes are too many: at most {MOST_HOSTS}", setup.nodes.len()));
        }
        setup.first = Some(setup.configuration.clone());
        setup.finish(place).map_err(|fault| fault.message)
    }

    /// Its hosts: nothing was started there yet, messages take no time, and every agent takes a second.
    pub fn world(&self, planner: MakePlanner) -> World {
        let hosts = u32::try_from(self.nodes.len()).unwrap_or(1);
        let mut world = World::new(hosts, 1, planner);
        for (host, name) in world.hosts.values_mut().zip(&self.nodes) {
            host.name.clone_from(name);
        }
        if !self.starts_empty {
            self.nodes.iter().for_each(|name| world.set_disk(name, &self.cib));
        }
        self.remotes.iter().for_each(|name| world.add_remote(name));
        for Guest { name, launcher, address } in &self.guests {
            world.add_guest(name, launcher);
            world.remotes.entry(name.clone()).or_default().address.clone_from(address);
        }
        world.watchdog_bound = self.watchdog;
        world.level = self.level;
        world.watch.causes = self.checks.causes.then(Default::default);
        world.watch.transitions = self.checks.transitions.then(Default::default);
        world.watch.replays = self.checks.replay.then(Default::default);
        if self.checks.copies {
            world.watch.copies = Some(Copies::default());
            copies::configure(
                &mut world,
                &Document::parse(&self.cib).expect("it was written from a document"),
            );
        }
        world.agents = AgentRules { shortest: AGENT, longest: AGENT, ..AgentRules::default() };
        world.rings_stand_still = true;
        world.bus.delay = 0;
        world.bus.loss = Loss::Nothing;
        world.bus.two_node = hosts == 2 && self.quorum == Quorum::Usual;
        if self.quorum == Quorum::Device {
            world.bus.voting.device = Some(crate::bus::QuorumDevice { votes: 1, works: true });
            world.bus.voting.tie_breaker = world.hosts.keys().next().copied();
        }
        world.sbd.timeout = self.sbd;
        world
    }
}

fn level(keyword: &Word, words: &[Word]) -> Result<u16, Fault> {
    let Levels { oldest, newest } = Levels::OWN;
    let level = if let [word] = words { word.text.parse().ok() } else { None };
    let usage = || Fault::new(keyword.place, format!("expected: protocol LEVEL, from {oldest} to {newest}"));
    level.filter(|level| (oldest..=newest).contains(level)).ok_or_else(usage)
}

fn names(keyword: &Word, words: &[Word], usage: &str) -> Result<Vec<String>, Fault> {
    if words.is_empty() || words.len() > MOST_HOSTS {
        let message = format!("expected: {usage}, one to {MOST_HOSTS} of them");
        return Err(Fault::new(keyword.place, message));
    }
    let mut names: Vec<String> = Vec::new();
    for word in words {
        if names.contains(&word.text) {
            return Err(Fault::new(word.place, format!("{} is already defined", word.text)));
        }
        names.push(word.text.clone());
    }
    Ok(names)
}

/// Agents that are named by their type alone: every host has them.
struct Customary;

impl Agents for Customary {
    fn find(&self, agent: &str) -> Option<(String, Option<String>)> {
        match agent.starts_with("fence_") {
            true => Some(("stonith".to_owned(), None)),
            false => Some(("ocf".to_owned(), Some("heartbeat".to_owned()))),
        }
    }
}
