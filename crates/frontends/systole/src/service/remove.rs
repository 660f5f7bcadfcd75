//! `systole service remove`.

use change::services::with_primary;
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
        let id = configuration.id(find(&configuration, &self.name)?);
        let change = Change::DeleteResources { resources: service_removal::resources(&configuration, id) };
        let edit = |it: &mut Configuration| {
            change::apply(it, &change, false)?;
            dissolve(it, id)
        };
        let (removal, mut watch) =
            (Removal::of(&configuration, edit)?, crate::steps::watch(&mut session, self.timeout));
        removal.carry_out(&mut watch, "systole", edit)?;
        println!("Stopped and removed: {}.", removal.ids().join(", "));
        removal.leftovers(&mut watch).iter().for_each(|line| println!("{}", commands::plain(line)));
        Ok(())
    }
}

/// Dissolves a group that is left with the addresses of a database, so that a repeated command does not delete them. It stays if they
/// follow the primary only through it.
fn dissolve(configuration: &mut Configuration, id: &str) -> Result<(), Problem> {
    let Some(group) = configuration.resource(id) else { return Ok(()) };
    let typed = cib::Cib::without_status(&configuration.document).configuration;
    let follows = |member: &xml::NodeId| with_primary(&typed).any(|it| it.0 == configuration.id(*member));
    if configuration.primitives(group).iter().all(follows) {
        change::apply(configuration, &Change::Ungroup { id: id.to_owned(), members: Vec::new() }, false)?;
    }
    Ok(())
}
