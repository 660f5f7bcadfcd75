//! `systole database rotate-password`.

use commands::steps::{Mode, Steps};
use commands::{Problem, Session};
use postgresql_types::jobs::{Job, Rotation};

use super::{find, hosts, primary, refusal, state, unchanged};

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole database rotate-password\n\nAll members must be running. Clients and the replication are not interrupted, and the password is not shown.\nAfter an interruption, run it again."
)]
pub struct RotatePassword {
    /// The database, if there are several
    #[arg(long, value_name = "ID")]
    name: Option<String>,
    /// Show the plan, without changing anything
    #[arg(long)]
    dry_run: bool,
}

impl RotatePassword {
    pub(super) fn run(&self) -> Result<(), Problem> {
        let mut session = Session::open(None)?;
        let mut watch = crate::steps::watch(&mut session, 60);
        let now = watch.until(|_| Ok(None))?;
        let database = find(&now.configuration, self.name.as_deref())?;
        let (id, source) = (&database.resource, primary(&now, &database)?);
        if let Some(member) = state(&now, &database)?.members.iter().find(|it| it.role.is_none()) {
            let (node, state) = (&member.node, member.describe());
            return Err(unchanged(refusal(format!(
                "{id} on {node} is {state}, and would miss the new password: bring it back first"
            ))));
        }
        let standbys = Vec::from_iter(database.names().into_iter().filter(|it| *it != source));
        let (primary, job) = ([source.clone()], |step| Job::Rotate { database: database.clone(), step });
        let mut steps = Steps::new(format!("Changing the password of the role systole in {id}:"));
        steps.on_failure("The old password is still in use. Run this command again.");
        steps.push(hosts::step(&primary, "a new password is drawn", job(Rotation::Draw)));
        steps.push(hosts::step(
            &standbys,
            "it is stored beside the old one",
            job(Rotation::Store { source, bundle: None }),
        ));
        steps.on_failure("The members accept both passwords. Run this command again.");
        steps.push(hosts::step(&primary, "the role gets it", job(Rotation::Apply)));
        steps.push(hosts::step(&standbys, "it replaces the old one", job(Rotation::Finish)));
        if steps.run(&mut watch, Mode { dry_run: self.dry_run, yes: true })? {
            println!("The role systole has a new password. Sessions that are open stay open.");
        }
        Ok(())
    }
}
