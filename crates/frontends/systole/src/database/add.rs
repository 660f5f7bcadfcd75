//! `systole database add`. The original server runs as before until the resource is in the configuration. The cluster then restarts
//! it once as the primary, and the standbys copy it, so an interruption at any point leaves a server that accepts commits.

use std::net::{IpAddr, SocketAddr};

use change::services::{Services, ids};
use change::{Change, Configuration};
use commands::service::{check_address, databases};
use commands::steps::{Mode, Steps};
use commands::watch::Watch;
use commands::{Problem, Session, exit};
use postgresql_types::jobs::{Job, Replaces};
use postgresql_types::{Database, size};

use super::address::{is_left, take_over, warn_of_others};
use super::survey::Survey;
use super::{find, hosts, progress, refusal, unchanged};
use crate::preconditions::{of_cluster, refuse};

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole database add postgresql --ip 192.168.0.120 --dry-run\n  systole database add postgresql --ip 192.168.0.120\n  systole database add postgresql --ip 192.168.0.120 --nodes node1,node2 --replace node2\n\nRun it on the host that has the data. Its server restarts once. After an interruption, run it again.\nExits with 0 when all copies stream, 1 if it was refused or a copy has failed, and 124 after a timeout."
)]
pub struct Add {
    /// The kind of database
    #[arg(value_parser = ["postgresql"])]
    kind: String,
    /// A free address that follows the primary, or the one that 'remove' has left; the prefix length is optional
    #[arg(long, value_name = "ADDRESS[/PREFIX]")]
    ip: String,
    /// Two to five nodes for the copies, with this one. Default: all
    #[arg(long, value_name = "NODE,...", value_delimiter = ',', num_args = 1..)]
    nodes: Vec<String>,
    /// Rename this node's data directory and replace it, although it has tables or databases
    #[arg(long, value_name = "NODE,...", value_delimiter = ',')]
    replace: Vec<String>,
    /// The server's port, if several run on this host
    #[arg(long)]
    port: Option<u16>,
    /// The id of the resource. Default: postgresql
    #[arg(long, value_name = "ID")]
    name: Option<String>,
    /// How long to wait without any progress
    #[arg(long, value_name = "SECONDS", default_value_t = 3600)]
    timeout: u32,
    /// Check the hosts and show the plan, without changing anything
    #[arg(long)]
    dry_run: bool,
    /// Do not ask before the restart
    #[arg(short, long)]
    yes: bool,
}

impl Add {
    fn name(&self) -> &str {
        self.name.as_deref().unwrap_or(&self.kind)
    }

    fn address(&self) -> Result<(IpAddr, Option<u8>), Problem> {
        let bad = || {
            Problem::new(
                exit::USAGE,
                format!("'{}' is not an address such as 192.168.0.120 or 192.168.0.120/24", self.ip),
            )
        };
        let (address, prefix) =
            self.ip.split_once('/').map_or((&*self.ip, None), |(address, prefix)| (address, Some(prefix)));
        let address: IpAddr = address.parse().map_err(|_| bad())?;
        let fits = |it: &u8| (1..=if address.is_ipv4() { 32 } else { 128 }).contains(it);
        Ok((address, prefix.map(|it| it.parse().ok().filter(fits).ok_or_else(bad)).transpose()?))
    }

    pub(super) fn run(&self) -> Result<(), Problem> {
        let ((address, _), mut session) = (self.address()?, Session::open(None)?);
        let mut watch = crate::steps::watch(&mut session, self.timeout);
        let configuration = watch.until(|_| Ok(None))?.configuration;
        let mode = Mode { dry_run: self.dry_run, yes: self.yes };
        let database = if databases(&configuration).iter().any(|it| configuration.id(*it) == self.name()) {
            let database = self.existing(&configuration, address)?;
            println!("{} is a database of the cluster already.", self.name());
            if !self.dry_run {
                let mut steps = Steps::new("");
                await_copies(&mut steps, &database);
                steps.carry_out(&mut watch)?;
            }
            database
        } else {
            let plan = self.plan(&mut watch, address).map_err(unchanged)?;
            warn(&plan.survey, address);
            self.steps(&plan).run(&mut watch, mode)?;
            plan.database
        };
        if self.dry_run {
            return Ok(());
        }
        println!(
            "{} is replicated, and can fail over. Clients connect to {}.",
            self.name(),
            SocketAddr::new(address, database.layout.port)
        );
        Ok(())
    }

    /// An earlier run has handed the server over.
    fn existing(&self, configuration: &Configuration, address: IpAddr) -> Result<Database, Problem> {
        let (name, database) = (self.name(), find(configuration, Some(self.name()))?);
        let services = Services::of(configuration);
        let addresses = services.find(name).into_iter().flat_map(|it| it.addresses());
        let has_address =
            addresses.filter_map(|it| it.value.as_ref()?.parse().ok()).any(|it: IpAddr| it == address);
        let has_nodes = self.nodes.is_empty()
            || self.nodes.len() == database.members.len()
                && self.nodes.iter().all(|it| database.member(it).is_some());
        if !has_address || !has_nodes || self.port.is_some_and(|it| it != database.layout.port) {
            return Err(unchanged(refusal(format!(
                "{name} is a replicated database already, with another address, port or nodes. For a second one, add --name. To change \
                 the nodes, run 'systole database remove' first."
            ))));
        }
        Ok(database)
    }

    fn steps<'a>(&self, plan: &'a Plan) -> Steps<'a> {
        let Plan { first, survey, database, changes } = plan;
        let mut steps = Steps::new(format!("Adding {}:", self.name()));
        steps.ask_first();
        steps
            .on_failure(format!("The server on {first} runs as before. Run this command again to continue."));
        let job = Job::Prepare { database: database.clone(), name: first.clone(), sources: survey.sources() };
        let text = "pg_hba.conf admits the new role 'systole' from the members only";
        steps.push(hosts::step(std::slice::from_ref(first), text, job));
        for name in database.names().into_iter().filter(|it| it != first) {
            let job = Job::Join {
                database: database.clone(),
                name: name.clone(),
                source: first.clone(),
                replaces: if self.replace.contains(&name) { Replaces::UserData } else { Replaces::Empty },
                bundle: None,
            };
            let text =
                format!("{}it gets a copy of the data and the configuration", set_aside(survey, &name));
            steps.push(hosts::step(&[name], &text, job));
        }
        let origin = &survey.origin;
        let text = format!(
            "{first}: PostgreSQL {} in {} ({}) restarts once, now, and becomes the primary",
            origin.major,
            origin.layout.datadir.display(),
            size(origin.bytes)
        );
        steps.then(text, move |watch| watch.session.edit("systole", |it| apply(it, changes)));
        await_copies(&mut steps, database);
        steps.note(&for_clients(database));
        steps
    }

    fn plan(&self, watch: &mut Watch<'_>, address: IpAddr) -> Result<Plan, Problem> {
        let (now, name) = (watch.until(|_| Ok(None))?, self.name());
        let (first, configuration) = (now.live.node.clone(), &now.configuration);
        let nodes = if self.nodes.is_empty() {
            Vec::from_iter(now.live.members.iter().map(|it| it.name.clone()))
        } else {
            self.nodes.clone()
        };
        let usage = |text: String| Err(Problem::new(exit::USAGE, text));
        if !postgresql_rule::MEMBERS.contains(&nodes.len()) || !nodes.contains(&first) {
            return usage(format!(
                "a database has two to five nodes, and {first}, which has the data, is one of them: name them with --nodes"
            ));
        }
        if let Some(node) = self.replace.iter().find(|it| **it == first || !nodes.contains(it)) {
            return usage(format!("--replace {node}: that is not one of the standbys"));
        }
        change::configuration::check_id(name, "name").map_err(|text| Problem::new(exit::USAGE, text))?;
        let has_address = is_left(configuration, name, address, self.address()?.1);
        let taken = [name.to_owned(), ids::clone(name)]
            .into_iter()
            .chain((!has_address).then(|| ids::address(name, 1)))
            .find(|it| configuration.defines(it));
        let taken = taken
            .map(|id| format!("the id {id} is in use: remove that resource, or choose another with --name"));
        refuse(of_cluster(&now, &nodes, "two primaries could run").into_iter().chain(taken).collect())?;
        eprintln!("Checking {}...", nodes.join(", "));
        let survey = Survey::take(watch.session, &first, &nodes, self.port)?;
        let prefix = match has_address {
            true => Ok(None),
            false => check_address(watch.session.client()?, configuration, address, &nodes),
        };
        let of_address = prefix.as_ref().err().map(ToString::to_string).unwrap_or_default();
        let reasons = survey.obstacles(&self.replace).into_iter().chain(survey.rival(configuration));
        refuse(reasons.chain(of_address.lines().map(str::to_owned)).collect())?;
        let database = survey.database(name, &nodes)?;
        let changes = wizards::database_parts(&wizards::DatabaseParts {
            id: name,
            agent: &format!("ocf:{}:{}", postgresql_types::PROVIDER, postgresql_types::TYPE),
            parameters: &database.parameters(),
            nodes: &nodes,
            address,
            prefix: self.address()?.1.or(prefix?),
            is_symmetric: change::client_link::can_follow(configuration),
        });
        if has_address {
            warn_of_others(configuration, name, &first);
        }
        let changes = if has_address { take_over(configuration, name, changes) } else { changes };
        let mut after = configuration.clone();
        apply(&mut after, &changes)?;
        let mut trial = commands::trial::of_cluster(watch.session.client()?, configuration.document.clone())?;
        trial.replace(after.document);
        let preview = trial.finish();
        let runs = |node: &String| {
            preview.services.iter().any(|it| it.resource == name && it.after.contains_key(node))
        };
        refuse(
            nodes
                .iter()
                .filter(|it| !runs(it))
                .map(|it| format!("the cluster would not start {name} on {it}: 'systole why {it}' shows why"))
                .collect(),
        )?;
        Ok(Plan { first, survey, database, changes })
    }
}

struct Plan {
    /// The node with the data.
    first: String,
    survey: Survey,
    database: Database,
    changes: Vec<Change>,
}

fn apply(configuration: &mut Configuration, changes: &[Change]) -> Result<(), Problem> {
    Ok(changes.iter().try_for_each(|it| change::apply(configuration, it, false).map(drop))?)
}

fn await_copies<'a>(steps: &mut Steps<'a>, database: &'a Database) {
    steps.on_failure("The cluster keeps the database. 'systole database status' shows how it goes on.");
    steps.then("the standbys copy the data, until they stream", move |watch| {
        progress::follow(watch, database, &database.names())
    });
}

fn warn(survey: &Survey, address: IpAddr) {
    survey.origin.warnings.iter().for_each(|text| eprintln!("Warning: {}", commands::plain(text)));
    if !survey.origin.has_client_rules {
        eprintln!(
            "Warning: no client can connect to {address} yet, because pg_hba.conf admits none from another host. Add a line for \
             your clients now, or later on every member."
        );
    }
}

/// What happens to a standby's own instance, as the beginning of a sentence.
fn set_aside(survey: &Survey, node: &str) -> String {
    match survey.hosts.get(node).and_then(|it| Some((it.instance.as_ref()?, it.has_user_data))) {
        None => String::new(),
        Some((_, false)) => "its empty instance is renamed, and ".to_owned(),
        Some((path, true)) => format!("{}, which has user data, is renamed, and ", path.display()),
    }
}

fn for_clients(database: &Database) -> String {
    let commits = match database.members.len() {
        2 => {
            "Each commit waits for the standby. While one node is out, commits have only one copy".to_owned()
        }
        count => {
            format!(
                "Each commit waits for {} of the {} standbys, and is blocked without them",
                count / 2,
                count - 1
            )
        }
    };
    [
        "What changes for clients:",
        "The server listens on all addresses",
        &commits,
        "Every restart or failover empties unlogged tables",
        "A base backup may contain standby.signal: delete that file after a restore",
    ]
    .join("\n  ")
}
