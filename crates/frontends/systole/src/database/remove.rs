//! `systole database remove`, which is also the emergency exit. It needs no quorum, and can be repeated.

use change::services::Services;
use change::{Change, Configuration};
use commands::steps::{Mode, Steps};
use commands::watch::{Snapshot, Watch};
use commands::{Problem, Session, exit, own};
use postgresql_types::jobs::{Job, Outcome};
use postgresql_types::{Database, KEEPS};

use super::{check_member, clone_of, find, hosts, refusal, state, unchanged};

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole database remove --keep node1\n  systole database remove --keep node2 --accept-loss --confirm-off node1,node3\n\nThe kept server restarts under its systemd unit, and the address stays on its node. No data is deleted.\nAfter an interruption, run it again."
)]
pub struct Remove {
    /// The node whose copy becomes a plain server; normally the primary
    #[arg(long, value_name = "NODE")]
    keep: String,
    /// Keep it although there is no primary, so that it may lack commits
    #[arg(long)]
    accept_loss: bool,
    /// These absent members are powered off, and stay so until they are cleaned
    #[arg(long, value_name = "NODE,...", value_delimiter = ',')]
    confirm_off: Vec<String>,
    /// The database, if there are several
    #[arg(long, value_name = "ID")]
    name: Option<String>,
    /// How long to wait for the servers to stop
    #[arg(long, value_name = "SECONDS", default_value_t = 900)]
    timeout: u32,
    /// Check the hosts and show the plan, without changing anything
    #[arg(long)]
    dry_run: bool,
    /// Do not ask before the restart
    #[arg(short, long)]
    yes: bool,
}

struct Plan {
    /// The other members whose hosts answer, and those that do not.
    others: Vec<String>,
    absent: Vec<String>,
    /// What may be lost.
    loss: Option<String>,
}

impl Remove {
    pub(super) fn run(&self) -> Result<(), Problem> {
        let (mut session, keep) = (Session::open(None)?, &self.keep);
        let mut watch = crate::steps::watch(&mut session, self.timeout);
        let now = watch.until(|_| Ok(None))?;
        let database = find(&now.configuration, self.name.as_deref())?;
        let (id, plan) = (&database.resource, self.plan(&mut watch, &now, &database).map_err(unchanged)?);
        let mode = Mode { dry_run: self.dry_run, yes: self.yes };
        if self.steps(&now, &database, &plan).run(&mut watch, mode)? {
            println!("{id} is a plain server on {keep}, and no longer fails over.");
            advise(&now, &database, &plan);
        }
        Ok(())
    }

    fn steps<'a>(&'a self, now: &Snapshot, database: &'a Database, plan: &'a Plan) -> Steps<'a> {
        let (id, clone) = (&database.resource, clone_of(now, database));
        let mut steps = Steps::new(format!("Removing {id}:"));
        steps.ask_first();
        for node in &plan.absent {
            steps.then(format!("{node}: taken to be off"), move |_| {
                confirm_off(node);
                Ok(())
            });
        }
        if kept_node(&now.configuration, &clone).as_ref() != Some(&self.keep) {
            let text = format!("{id} is disabled, and its address stays on {}", self.keep);
            steps.then(text, move |watch| self.begin(watch, database, plan));
        }
        steps.on_failure("The database may be down. Run this command again to continue.");
        steps.then("all copies stop", move |watch| self.await_stop(watch, database));
        if !plan.others.is_empty() {
            let job = Job::Retire { database: database.clone() };
            steps.push(hosts::step(&plan.others, "the copy is retired; the data stays", job));
        }
        let job = Job::Release { database: database.clone(), keeps_access: !plan.absent.is_empty() };
        steps.push(hosts::step(std::slice::from_ref(&self.keep), "its server starts as a plain server", job));
        let removal = Change::DeleteResources { resources: vec![clone] };
        steps.then(format!("{id} is removed from the configuration"), move |watch| {
            watch.session.edit("systole", |it| Ok::<_, Problem>(change::apply(it, &removal, true)?)).map(drop)
        });
        plan.loss.iter().for_each(|loss| steps.note(&format!("  {loss}")));
        steps
    }

    fn plan(&self, watch: &mut Watch<'_>, now: &Snapshot, database: &Database) -> Result<Plan, Problem> {
        let (id, keep) = (&database.resource, &self.keep);
        [keep].into_iter().chain(&self.confirm_off).try_for_each(|it| check_member(database, it))?;
        let begun = kept_node(&now.configuration, &clone_of(now, database));
        let primary = state(now, database)?.primary().map(|it| &it.node);
        if let Some(other) = primary.filter(|it| *it != keep) {
            return Err(refusal(format!(
                "{other} is the primary: keep that one, or run 'systole service move {id} {keep}' first"
            )));
        }
        let (mut plan, mut age) =
            (Plan { others: Vec::new(), absent: Vec::new(), loss: None }, String::new());
        for reply in
            hosts::ask(watch.session, &database.names(), Job::Describe { database: database.clone() })?
        {
            let (node, is_confirmed) = (reply.node.clone(), self.confirm_off.contains(&reply.node));
            match reply.outcome {
                Ok(Outcome::Done(lines)) if node == *keep => {
                    age = String::from_iter(lines.iter().map(|it| format!("; {it}")))
                }
                Err(text) if node == *keep || reply.is_offline && now.is_online(&node) => {
                    return Err(refusal(format!("on {node}: {text}")));
                }
                Err(_) if reply.is_offline => plan.absent.push(node),
                _ if is_confirmed => {
                    return Err(refusal(format!(
                        "{node} answers, so it is not off: leave it out of --confirm-off"
                    )));
                }
                _ => plan.others.push(node),
            }
        }
        let mut needs = Vec::new();
        if primary.is_none() && begun.as_ref() != Some(keep) {
            let others = Vec::from_iter(database.names().into_iter().filter(|it| it != keep)).join(" or ");
            let loss = format!(
                "Commits that {others} has acknowledged are lost if the copy on {keep} lacks them{age}"
            );
            needs.extend(
                (!self.accept_loss)
                    .then(|| format!("{id} has no primary. {loss}. To keep it anyway, add --accept-loss.")),
            );
            plan.loss = Some(loss);
        }
        if plan.absent.iter().any(|it| !self.confirm_off.contains(it)) {
            needs.push(format!(
                "{} cannot be reached, and could run a second primary. Make sure that the power is off, and add --confirm-off {}",
                plan.absent.join(" and "),
                plan.absent.join(",")
            ));
        }
        if needs.is_empty() {
            Ok(plan)
        } else {
            Err(Problem::new(exit::UNSAFE, commands::plain(&needs.join(" "))))
        }
    }

    /// Binds the address to the kept node, and has the cluster stop all copies.
    fn begin(&self, watch: &mut Watch<'_>, database: &Database, plan: &Plan) -> Result<(), Problem> {
        let live = watch.until(|_| Ok(None))?.live;
        watch.session.edit("systole", |configuration: &mut Configuration| {
            let now = Snapshot::with(live.clone(), configuration.clone());
            let primary = state(&now, database)?.primary().map(|it| &it.node);
            if primary.map_or(plan.loss.is_none(), |it| *it != self.keep) {
                return Err(unchanged(refusal("the primary has changed meanwhile")));
            }
            self.edit(configuration, &clone_of(&now, database))
        })
    }

    fn await_stop(&self, watch: &mut Watch<'_>, database: &Database) -> Result<(), Problem> {
        watch.until(|now| {
            let copies = state(now, database)?;
            if let Some(other) = copies.primary().filter(|it| it.node != self.keep) {
                return Err(refusal(format!(
                    "{} has become the primary meanwhile: run this command again",
                    other.node
                )));
            }
            Ok(copies
                .members
                .iter()
                .find(|it| it.role.is_some())
                .map(|it| format!("the server on {} to stop", it.node)))
        })?;
        Ok(())
    }

    fn edit(&self, configuration: &mut Configuration, clone: &str) -> Result<(), Problem> {
        let services = Services::of(configuration);
        let parts = services.find(clone).into_iter().flat_map(|it| it.addresses());
        // of another service's group, only the address is bound
        let mut addresses =
            Vec::from_iter(parts.map(|it| if it.database.is_some() { &*it.id } else { &it.top }));
        addresses.dedup();
        let all =
            configuration.section("constraints").map(|it| configuration.children(it)).unwrap_or_default();
        let names = |it: xml::NodeId, id: &str| {
            ["rsc", "with-rsc", "first", "then"].iter().any(|name| configuration.attribute(it, name) == id)
        };
        let places = |it: xml::NodeId| {
            configuration.name(it) == "rsc_location" && !configuration.attribute(it, "node").is_empty()
        };
        let is_of_address = |it: xml::NodeId| addresses.iter().any(|address| names(it, address));
        let ties = all.into_iter().filter(|it| is_of_address(*it) && (names(*it, clone) || places(*it)));
        let ids = Vec::from_iter(ties.map(|it| configuration.id(it).to_owned()));
        let values = [(KEEPS, &*self.keep), ("target-role", "Stopped")]
            .map(|(name, value)| (name.to_owned(), value.to_owned()));
        let mut changes = Vec::from_iter((!ids.is_empty()).then_some(Change::DeleteConstraints { ids }));
        changes.extend(addresses.iter().map(|address| wizards::only_on(address, &self.keep, "INFINITY")));
        changes.push(Change::SetEnabled { resources: vec![clone.to_owned()], enabled: false });
        changes.push(Change::SetMeta { resource: clone.to_owned(), values: values.to_vec() });
        changes.iter().try_for_each(|it| change::apply(configuration, it, true).map(drop))?;
        ban(configuration, clone)
    }
}

/// Otherwise the cluster waits for the node's fencing.
fn confirm_off(node: &str) {
    let ended = own::ask("stonith_admin", &["--confirm", node]);
    if ended.code != 0 {
        eprintln!("Warning: the cluster has not taken the confirmation for {node}: {}", ended.stderr.trim());
    }
}

fn ban_id(clone: &str) -> String {
    format!("{clone}-removal")
}

/// Keeps the database off all nodes, also if somebody enables it. The removal of the clone deletes this constraint.
fn ban(configuration: &mut Configuration, clone: &str) -> Result<(), Problem> {
    let id = ban_id(clone);
    if configuration.defines(&id) {
        return Ok(());
    }
    let section = configuration.section("constraints");
    let mut parent = section.ok_or_else(|| refusal("the configuration has no section for constraints"))?;
    let (rule, expression) = (format!("{id}-rule"), format!("{id}-expression"));
    let elements: [(&str, &[(&str, &str)]); 3] = [
        ("rsc_location", &[("id", &id), ("rsc", clone)]),
        ("rule", &[("id", &rule), ("score", "-INFINITY")]),
        ("expression", &[("id", &expression), ("attribute", "#uname"), ("operation", "defined")]),
    ];
    for (tag, attributes) in elements {
        parent = configuration.document.append_element(parent, tag);
        for (name, value) in attributes {
            configuration.document.set_attribute(parent, name, value);
        }
    }
    Ok(())
}

/// That of a removal that has begun. Only the [`ban`] proves that no other copy has been the primary since.
fn kept_node(configuration: &Configuration, clone: &str) -> Option<String> {
    configuration
        .meta(configuration.resource(clone)?, KEEPS)
        .filter(|_| configuration.defines(&ban_id(clone)))
}

fn advise(before: &Snapshot, database: &Database, plan: &Plan) {
    if plan.loss.is_some() {
        println!("Take a new base backup: the archive may have WAL that this server never had.");
    }
    if plan.absent.is_empty() {
        return;
    }
    let datadir = api::shell_word(&database.layout.datadir.to_string_lossy()).to_string();
    println!(
        "{} may still promote a copy. Boot such a host without its network, and run this before it can start the cluster:\n  \
         systole-postgresql retire {datadir}",
        plan.absent.join(" and ")
    );
    if !before.live.quorate {
        let removals =
            Vec::from_iter(plan.absent.iter().map(|it| format!("systole cluster remove {it} --force")))
                .join("; ");
        println!(
            "The address starts when the cluster has quorum. Until then, clients can use the host's own. If the others are gone for good:\n  {removals}"
        );
    }
}
