//! `systole database mirror-settings`.

use commands::steps::{Mode, Steps};
use commands::{Problem, Session};
use postgresql_types::FlawKind;
use postgresql_types::jobs::Job;

use super::{find, hosts, primary, state};

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole database mirror-settings\n  systole database mirror-settings --off\n\n'database add' turns this on; release 0.6.0 did not. The standbys' own settings of ALTER SYSTEM are replaced with the primary's,\nand each server's log has the old values."
)]
pub struct MirrorSettings {
    /// Let each member keep its own settings from now on
    #[arg(long)]
    off: bool,
    /// The database, if there are several
    #[arg(long, value_name = "ID")]
    name: Option<String>,
    /// Show the plan, without changing anything
    #[arg(long)]
    dry_run: bool,
    /// Do not ask before a standby loses its own values
    #[arg(short, long)]
    yes: bool,
}

impl MirrorSettings {
    pub(super) fn run(&self) -> Result<(), Problem> {
        let mut session = Session::open(None)?;
        let mut watch = crate::steps::watch(&mut session, 60);
        let now = watch.until(|_| Ok(None))?;
        let database = find(&now.configuration, self.name.as_deref())?;
        let text = match self.off {
            true => "its standbys no longer mirror its ALTER SYSTEM",
            false => "its standbys replace their settings of ALTER SYSTEM with its own, from now on",
        };
        let mut steps = Steps::new(format!("Changing {}:", database.resource));
        let members = state(&now, &database)?.members.iter().filter(|_| !self.off);
        for member in members {
            for flaw in member.flaws().filter(|it| it.kind == FlawKind::Unmirrored) {
                steps.ask_first();
                steps.note(&format!(
                    "  {} gets the primary's {}. To keep a value of its postgresql.auto.conf, set it on the primary first",
                    member.node, flaw.detail
                ));
            }
        }
        steps.push(hosts::step(
            &[primary(&now, &database)?],
            text,
            Job::Mirror { database, is_on: !self.off },
        ));
        steps.run(&mut watch, Mode { dry_run: self.dry_run, yes: self.yes }).map(drop)
    }
}
