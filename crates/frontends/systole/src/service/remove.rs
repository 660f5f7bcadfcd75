//! `systole service remove`.

use change::{Change, Configuration, service_removal};
use commands::service::remove::Removal;
use commands::{Problem, Session};

use super::manage::find;
use crate::trial;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole service remove Website --dry-run\n  systole service remove Website\n\nThe unit and its data stay on the hosts."
)]
pub struct Remove {
    /// The service, as 'systole service list' names it
    name: String,
    /// How long to wait for its stop
    #[arg(long, value_name = "SECONDS", default_value_t = super::STOP_WAIT)]
    timeout: u32,
    #[command(flatten)]
    _options: trial::Options,
}

impl Remove {
    pub(super) fn run(&self) -> Result<(), Problem> {
        let mut session = Session::open(None)?;
        let configuration = Configuration::new(session.cib()?);
        let change = Change::DeleteResources {
            resources: service_removal::resources(
                &configuration,
                configuration.id(find(&configuration, &self.name)?),
            ),
        };
        let edit = |it: &mut Configuration| Ok(change::apply(it, &change, false)?);
        let (removal, mut watch) =
            (Removal::of(&configuration, edit)?, crate::steps::watch(&mut session, self.timeout));
        removal.carry_out(&mut watch, "systole", edit)?;
        println!("Stopped and removed: {}.", removal.ids().join(", "));
        removal.leftovers(&mut watch).iter().for_each(|line| println!("{}", commands::plain(line)));
        Ok(())
    }
}
