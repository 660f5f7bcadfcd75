//! `systole database rebuild`.

use commands::{Problem, Session};
use postgresql_types::jobs::{Job, Replaces};

use super::{announce, check_member, find, hosts, progress, refusal, state, unchanged};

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
        let mut lines = vec![format!("  {node}: its data is set aside, and it gets a copy from {source}")];
        lines.extend(
            copies
                .obstacle_with(|it| it.node != *node)
                .map(|it| format!("  Commits wait until the copy is complete, because {it}")),
        );
        if !announce(&format!("Rebuilding the copy of {id}:"), &lines, self.dry_run, self.yes)? {
            return Ok(());
        }
        // the answer may have taken long
        if state(&watch.until(|_| Ok(None))?, &database)?.primary().is_none_or(|it| it.node != source) {
            return Err(unchanged(refusal(format!("{source} is no longer the primary"))));
        }
        let job = Job::Join {
            database: database.clone(),
            name: node.clone(),
            source,
            replaces: Replaces::Anything,
            bundle: None,
        };
        hosts::perform(watch.session, std::slice::from_ref(node), job)?;
        if !now.is_online(node) || commands::drain::mark::is_standby(&now.configuration, node) {
            println!("The copy begins when {node} is in service.");
            return Ok(());
        }
        if copies.member(node).is_some_and(|it| it.role.is_none()) {
            let cleanup = api::Operation::Cleanup {
                resource: Some(id.clone()),
                node: Some(node.clone()),
                action: None,
                interval_ms: None,
            };
            watch.session.client()?.operate(&cleanup)?;
        }
        progress::follow(&mut watch, &database, std::slice::from_ref(node))?;
        println!("{node} streams from the primary again.");
        Ok(())
    }
}
