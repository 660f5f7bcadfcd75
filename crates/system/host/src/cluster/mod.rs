//! Clusters across hosts: set up, joined and left. Each command looks at all hosts first, tells everything that speaks
//! against it at once, and then does what is missing.

mod address;
mod copies;
mod corosync2;
mod joining;
pub mod members;
pub mod preflight;
mod qdevice;
mod reconfigure;
mod remote;
pub mod setup;
mod turn;

use std::fmt;

use change::corosync::{self, Section, Setup, Transport};

use crate::fleet::{self, Fleet, Trouble};
use crate::identity::{Identity, host_name};
use crate::plan::{Plan, Stopped, Voice};
use crate::wire::{Answer, File, Request, Shared};
use crate::{Places, node_names, now};

use preflight::{Looked, Problem, Weight};
use setup::{After, Draft};

pub use address::{default_addresses, own_for_links as own_addresses, own_ipv6_addresses};

pub use crate::operations::shared;
pub(crate) use corosync2::KEY_NEEDS_STOP;

/// Milliseconds between Corosync's pings. Hosts hear each other once two were answered, which takes 2 s with its own
/// choice, a quarter of the token's time.
const PING_INTERVAL: &str = "200";

/// Why a command was not carried out. Nothing was changed but in the last case.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Failure {
    Problems(Vec<Problem>),
    /// These hosts do not know this one, nor this one them.
    Unknown(Vec<String>),
    Other(String),
    Stopped(Stopped),
}

/// How a command is to be carried out.
pub struct Command<'a> {
    pub places: &'a Places,
    pub voice: &'a mut dyn Voice,
    /// What can be forced is only told.
    pub force: bool,
    /// Hosts that cannot be reached are left out.
    pub skip_offline: bool,
    /// The plan is given, and not carried out.
    pub dry_run: bool,
}

pub type Result<T> = std::result::Result<T, Failure>;

impl From<String> for Failure {
    fn from(text: String) -> Failure {
        Failure::Other(text)
    }
}

impl From<std::io::Error> for Failure {
    fn from(error: std::io::Error) -> Failure {
        let hint = match error.kind() {
            std::io::ErrorKind::PermissionDenied => ": run it as root",
            _ => "",
        };
        Failure::Other(format!("{error}{hint}"))
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Failure::Problems(problems) => {
                for problem in problems {
                    let way_out =
                        if problem.weight == Weight::Forcible { " (--force overrides this)" } else { "" };
                    writeln!(f, "{}: {}{way_out}", problem.host, problem.text)?;
                }
                f.write_str("Nothing was changed.")
            }
            Failure::Unknown(hosts) => {
                let names = hosts.join(" ");
                write!(f, "unknown hosts: {names}; authenticate them with 'pcs host auth {names}'")
            }
            Failure::Other(text) => f.write_str(text),
            Failure::Stopped(stopped) => stopped.fmt(f),
        }
    }
}

impl Command<'_> {
    /// Makes a new cluster of known hosts.
    pub fn setup(&mut self, mut setup: Setup, after: &After) -> Result<Plan> {
        let wrong = setup.problems();
        if !wrong.is_empty() {
            return Err(Failure::Problems(
                wrong.into_iter().map(|text| Problem::new(&setup.name, Weight::Fatal, text)).collect(),
            ));
        }
        let fleet = Fleet::open(self.places)?;
        let hosts: Vec<String> = setup.members.iter().map(|(name, _)| name.clone()).collect();
        let addresses: Vec<String> = setup.members.iter().flat_map(|(_, all)| all.clone()).collect();
        let looked = self.look(&fleet, &hosts, addresses, false)?;
        let first = looked.values().next();
        setup.log_directory = first.map(|facts| facts.log_directory.clone()).unwrap_or_default();
        setup.is_contained = looked.values().any(|facts| facts.is_contained);
        if let Some((host, _)) = looked.iter().find(|(_, facts)| facts.corosync_major == Some(2)) {
            let was_knet = setup.transport == Transport::Knet;
            corosync2::fit(&mut setup)
                .map_err(|text| Failure::Problems(vec![Problem::new(host, Weight::Fatal, text)]))?;
            if was_knet {
                self.voice.warn(host, "it has Corosync 2, which lacks knet: the transport is udpu");
            }
        }
        let draft = Draft::of(self.places, &setup)?;
        self.found(&fleet, &draft, &setup.members, &looked, after)
    }

    /// Writes and starts what was drafted.
    fn found(
        &mut self,
        fleet: &Fleet,
        draft: &Draft,
        members: &[(String, Vec<String>)],
        looked: &Looked,
        after: &After,
    ) -> Result<Plan> {
        self.weigh(setup::problems(members, draft, looked))?;
        let plan = setup::plan(draft, looked, after);
        if !self.dry_run {
            draft.save(self.places)?;
            plan.run(fleet, self.voice).map_err(Failure::Stopped)?;
            crate::files::remove(&self.places.draft())?;
        }
        Ok(plan)
    }

    /// Makes this host the first node of a cluster that is like one of old: with its options and keys, and without its
    /// nodes.
    pub fn restore(&mut self, shared: &Shared, addresses: &[String], after: &After) -> Result<Plan> {
        let (host, addresses) = (host_name(), address::own_for_links(addresses)?);
        let mut conf = corosync::parse(&text(shared))?;
        if conf.quorum_device().is_some() {
            conf.section_mut("quorum").remove_section("device");
            self.voice.warn(&host, "the quorum device is skipped: add it again when all nodes have joined");
        }
        for link in conf.links().into_iter().filter(|link| *link >= addresses.len()) {
            conf.remove_link_options(link);
        }
        for member in conf.members() {
            conf.remove_member(&member.name);
        }
        let members = vec![(host.clone(), addresses.clone())];
        conf.add_member(&host, &members[0].1)?;
        if !self.dry_run {
            Identity::change(self.places, |identity| identity.settle(&host, &addresses[0]))?;
        }
        let fleet = Fleet::open(self.places)?;
        let looked = self.look(&fleet, &[host], addresses, false)?;
        let draft = Draft::like(conf.to_string(), shared)?;
        self.found(&fleet, &draft, &members, &looked, after)
    }

    /// Makes this host the first node of a new cluster.
    pub fn init(
        &mut self,
        name: &str,
        addresses: &[String],
        transport: Transport,
        after: &After,
    ) -> Result<Plan> {
        let (host, addresses) = (host_name(), address::own_for_links(addresses)?);
        if !self.dry_run {
            Identity::change(self.places, |identity| identity.settle(&host, &addresses[0]))?;
        }
        let count = if transport == Transport::Knet { addresses.len() } else { 0 };
        let members = vec![(host, addresses)];
        let uuid = Some(String::new());
        let links = vec![vec![("ping_interval".to_owned(), PING_INTERVAL.to_owned())]; count];
        self.setup(
            Setup { name: name.to_owned(), members, uuid, links, transport, ..Setup::default() },
            after,
        )
    }

    /// Runs a plan, unless this is a dry run.
    pub fn carry_out(&mut self, fleet: &Fleet, plan: &Plan) -> Result<()> {
        if self.dry_run {
            return Ok(());
        }
        plan.run(fleet, self.voice).map_err(Failure::Stopped)
    }

    /// Looks at all hosts at once; all that cannot be reached are told together.
    pub fn look(
        &mut self,
        fleet: &Fleet,
        hosts: &[String],
        addresses: Vec<String>,
        skip_offline: bool,
    ) -> Result<Looked> {
        let (mut looked, mut problems, mut unknown) = (Looked::new(), Vec::new(), Vec::new());
        let asked = now();
        for (host, answer) in fleet.ask_all(hosts, &Request::Check { addresses }) {
            match answer {
                Ok(Answer::Facts(facts)) => drop(looked.insert(host, facts.received(asked, now()))),
                Err(Trouble::Unknown) => unknown.push(host),
                Err(trouble) if skip_offline && trouble.is_offline() => {
                    self.voice.note(&host, &format!("skipped: {trouble}"));
                }
                Err(trouble) => problems.push(Problem::new(&host, Weight::Fatal, trouble.to_string())),
                Ok(_) => problems.push(Problem::new(&host, Weight::Fatal, "sent an unexpected response")),
            }
        }
        match (unknown.is_empty(), problems.is_empty()) {
            (false, _) => Err(Failure::Unknown(unknown)),
            (_, false) => Err(Failure::Problems(problems)),
            _ => Ok(looked),
        }
    }

    /// Tells what is only worth knowing or was forced, and ends the command if anything else is left.
    fn weigh(&mut self, problems: Vec<Problem>) -> Result<()> {
        let limit = if self.force { Weight::Forcible } else { Weight::Warning };
        let (told, refused): (Vec<Problem>, Vec<Problem>) =
            problems.into_iter().partition(|problem| problem.weight <= limit);
        for problem in told {
            self.voice.warn(&problem.host, &problem.text);
        }
        if refused.is_empty() { Ok(()) } else { Err(Failure::Problems(refused)) }
    }

    /// A node's `corosync.conf` with the names that it lacks, and all its shared files.
    fn fetch_conf(&self, fleet: &Fleet, host: &str) -> Result<(Section, Shared)> {
        let files = fetch(fleet, host)?;
        let mut conf = corosync::parse(&text(&files))?;
        if node_names::is_incomplete(&conf) {
            // this host may be outside the cluster, and then has no CIB
            let answer = fleet.ask(host, &Request::Check { addresses: Vec::new() });
            if let Answer::Facts(facts) = answer.map_err(|trouble| format!("{host}: {trouble}"))? {
                let (members, names) = (conf.members(), facts.cluster.unwrap_or_default().nodes);
                let place = |member: &_| {
                    members.iter().position(|it| it == member).filter(|_| names.len() == members.len())
                };
                conf.identify(|member| Some(names[place(member)?].clone()).filter(|it| *it != member.name));
            }
            node_names::complete(self.places, &mut conf);
        }
        Ok((conf, files))
    }

    /// The first node that answers, other than `except`, of the cluster of host `via` or else of this one. All hosts find the
    /// same one, so it can keep the turn.
    fn find_keeper(&mut self, fleet: &Fleet, except: &str, via: Option<&str>) -> Result<String> {
        let mut hosts = match via {
            Some(via) => names(&self.fetch_conf(fleet, fleet.identity().hosts().find(via).unwrap_or(via))?.0),
            None => crate::facts::nodes(self.places),
        };
        if hosts.is_empty() {
            hosts = fleet.identity().hosts().names();
        }
        hosts.retain(|host| host != except);
        let mut troubles = Vec::new();
        for (host, answer) in fleet.ask_all(&hosts, &Request::Check { addresses: Vec::new() }) {
            match answer {
                Ok(Answer::Facts(facts)) if facts.is_member() => {
                    return Ok(host);
                }
                Ok(_) => {}
                Err(trouble) => troubles.push(Problem::new(&host, Weight::Fatal, trouble.to_string())),
            }
        }
        match troubles.is_empty() {
            true => Err(Failure::Other(
                "none of the known hosts is a node of a cluster: 'systole cluster init NAME' creates one"
                    .to_owned(),
            )),
            false => Err(Failure::Problems(troubles)),
        }
    }
}

/// The cluster's files as a host has them.
pub fn fetch(fleet: &Fleet, host: &str) -> Result<Shared> {
    match fleet.ask(host, &Request::Fetch) {
        Ok(Answer::Files(shared)) => Ok(shared),
        Ok(_) => Err(Failure::Other(format!("{host} sent an unexpected response"))),
        Err(trouble) => Err(Failure::Other(format!("{host}: {trouble}"))),
    }
}

/// The `corosync.conf` among them.
pub fn text(shared: &Shared) -> String {
    shared
        .get(&File::CorosyncConf)
        .map(|it| String::from_utf8_lossy(it.bytes()).into_owned())
        .unwrap_or_default()
}

fn names(conf: &Section) -> Vec<String> {
    conf.members().into_iter().map(|member| member.name).collect()
}

/// Takes a host out of the known ones, here and on all others.
pub fn forget(places: &Places, name: &str) -> Result<bool> {
    let mut found = false;
    Identity::change(places, |identity| {
        found = identity.trust.hosts.remove(name, now());
        Ok(())
    })?;
    fleet::spread(places)?;
    Ok(found)
}
