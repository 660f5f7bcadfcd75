//! `systole service address`.

use std::io::IsTerminal;

use change::Configuration;
use commands::service::Readdress;
use commands::{Problem, Session, exit};

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole service address Website 192.168.0.130\n  systole service address Website 192.168.0.130/24 --dry-run\n\nThe service restarts. A check that asks the old address gets the new one."
)]
pub struct Address {
    /// The service, as 'systole service list' names it
    name: String,
    /// A free address; the prefix length is optional
    #[arg(value_name = "ADDRESS[/PREFIX]")]
    address: String,
    /// How long to wait for the service
    #[arg(long, value_name = "SECONDS", default_value_t = 600)]
    timeout: u32,
    /// Check the address and show the preview, without changing anything
    #[arg(long)]
    dry_run: bool,
    /// Do not ask before the service restarts
    #[arg(short, long)]
    yes: bool,
}

impl Address {
    pub(super) fn run(&self) -> Result<(), Problem> {
        let (mut session, name) = (Session::open(None)?, &self.name);
        let mut configuration = Configuration::new(session.cib()?);
        super::manage::find(&configuration, name)?;
        let planned = Readdress::plan(session.client()?, &configuration, name, &self.address);
        let Some(change) = planned.map_err(|it| it.followed_by("Nothing was changed."))? else {
            println!("Nothing to do: {name} has this address already.");
            return Ok(());
        };
        change.warnings.iter().for_each(|it| eprintln!("Warning: {}", commands::plain(it)));
        let mut trial = commands::trial::of_cluster(session.client()?, configuration.document.clone())?;
        change.edit(&mut configuration)?;
        trial.replace(configuration.document);
        match self.dry_run {
            true => println!("Nothing was done. This is what would happen now:"),
            false => println!("Changing the address of {name}:"),
        }
        println!("  {} changes from {} to {}", change.resource, change.old, change.new);
        change.checks.iter().for_each(|(id, check)| println!("  {id} is checked with {check}"));
        let preview = view::preview::Preview { differences: Vec::new(), ..trial.finish() };
        print!("{}", view::preview::text(&preview));
        if self.dry_run {
            return Ok(());
        }
        if !self.yes && std::io::stdin().is_terminal() && !crate::trial::agrees("Continue?") {
            return Err(Problem::new(exit::ERROR, "not confirmed: nothing was changed"));
        }
        session.edit("systole", |it| change.edit(it))?;
        super::add::report(&mut crate::steps::watch(&mut session, self.timeout), name).map_err(|it| {
            it.followed_by(&format!(
                "If its own files name {}, change them too; or run 'systole service address {name} {0}'.",
                change.old
            ))
        })
    }
}
