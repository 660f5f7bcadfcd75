//! `systole database rebuild`.

use commands::steps::{Mode, Steps};
use commands::watch::Watch;
use commands::{Problem, Session};
use postgresql_types::Database;
use postgresql_types::jobs::{Job, Replaces};

use super::{check_member, find, hosts, progress, refusal, state, unchanged};

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole database rebuild node3\n\nThe agent repairs a failed copy by itself. Use this after a promotion or restore by hand, or on a reinstalled host.\nThe old data stays beside the new, until you delete it."
)]
pub struct Rebuild {
    /// The standby
    node: String,
    /// The database, if there are several
    #[arg(long, value_name = "ID")]
    name: Option<String>,
    /// How long to wait without any progress
    #[arg(long, value_name = "SECONDS", default_value_t = 3600)]
    timeout: u32,
    /// Show the plan, without changing anything
    #[arg(long)]
    dry_run: bool,
    /// Do not ask
    #[arg(short, long)]
    yes: bool,
}

impl Rebuild {
    pub(super) fn run(&self) -> Result<(), Problem> {
        let (mut session, node) = (Session::open(None)?, &self.node);
        let mut watch = crate::steps::watch(&mut session, self.timeout);
        let now = watch.until(|_| Ok(None))?;
        let database = find(&now.configuration, self.name.as_deref())?;
        check_member(&database, node)?;
        let (id, copies) = (&database.resource, state(&now, &database)?);
        let source = match copies.primary() {
            None => Err(format!(
                "{id} has no primary to copy from, and {node} may have commits that no other copy has: see 'systole why {id}'"
            )),
            Some(primary) if primary.node == *node => {
                Err(format!("{node} is the primary: run 'systole service move {id}' first"))
            }
            Some(primary) => Ok(primary.node.clone()),
        };
        let source = source.map_err(|text| unchanged(refusal(text)))?;
        let mut steps = Steps::new(format!("Rebuilding the copy of {id}:"));
        steps.ask_first();
        steps.then(
            format!("{node}: its data directory is renamed, and it gets a copy from {source}"),
            |watch| self.set_aside(watch, &database, &source),
        );
        let is_in_service =
            now.is_online(node) && !commands::drain::mark::is_standby(&now.configuration, node);
        steps.on_failure("'systole database status' shows how it goes on.");
        if is_in_service && copies.member(node).is_some_and(|it| it.role.is_none()) {
            steps.then(format!("{node}: its failures are cleared, so that the cluster starts it"), |watch| {
                let cleanup = api::Operation::Cleanup {
                    resource: Some(id.clone()),
                    node: Some(node.clone()),
                    action: None,
                    interval_ms: None,
                };
                watch.session.client()?.operate(&cleanup)?;
                Ok(())
            });
        }
        if is_in_service {
            steps.then(format!("{node}: it copies the data, until it streams"), |watch| {
                progress::follow(watch, &database, std::slice::from_ref(node))
            });
        }
        if let Some(obstacle) = copies.obstacle_with(|it| it.node != *node) {
            steps.note(&format!("  Commits wait until the copy is complete, because {obstacle}"));
        }
        match steps.run(&mut watch, Mode { dry_run: self.dry_run, yes: self.yes })? {
            true if is_in_service => println!("{node} streams from the primary again."),
            true => println!("The copy begins when {node} is in service."),
            false => {}
        }
        Ok(())
    }

    fn set_aside(&self, watch: &mut Watch<'_>, database: &Database, source: &str) -> Result<(), Problem> {
        // the answer may have taken long
        if state(&watch.until(|_| Ok(None))?, database)?.primary().is_none_or(|it| it.node != source) {
            return Err(unchanged(refusal(format!("{source} is no longer the primary"))));
        }
        let job = Job::Join {
            database: database.clone(),
            name: self.node.clone(),
            source: source.to_owned(),
            replaces: Replaces::Anything,
            bundle: None,
        };
        hosts::perform(watch.session, std::slice::from_ref(&self.node), job)
    }
}
