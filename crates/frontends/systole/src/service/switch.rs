//! `systole service start`, `stop` and `restart`.

use commands::service::Switch;
use commands::watch::{Snapshot, Watch};
use commands::{Problem, Session, exit};

use crate::trial;

#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// The service, as 'systole service list' names it
    name: String,
    /// How long to wait for the stop, and for the start
    #[arg(long, value_name = "SECONDS", default_value_t = super::STOP_WAIT)]
    timeout: u32,
    #[command(flatten)]
    _options: trial::Options,
}

impl Arguments {
    fn with_switch(
        &self,
        action: impl FnOnce(&Switch, &mut Watch<'_>, &str) -> Result<(), Problem>,
    ) -> Result<(), Problem> {
        let mut session = Session::open(None)?;
        let now = Snapshot::of(&mut session)?;
        let service = super::manage::find_service(&now.configuration, &self.name)?;
        if !service.is_called(&self.name) {
            return Err(Problem::new(
                exit::USAGE,
                format!(
                    "{} is only a part of the service {}. Name that service to act on all of it; 'systole resource disable', \
                     'enable' and 'restart' act on one part",
                    self.name, service.name
                ),
            ));
        }
        let switch = Switch::of(&now, &service).map_err(|it| it.followed_by("Nothing was changed."))?;
        action(&switch, &mut crate::steps::watch(&mut session, self.timeout), &service.name)
    }

    pub(super) fn start(&self) -> Result<(), Problem> {
        self.with_switch(|switch, watch, name| {
            switch.start(watch).map(|nodes| println!("{name} is running on {}.", nodes.join(", ")))
        })
    }

    pub(super) fn restart(&self) -> Result<(), Problem> {
        self.with_switch(|switch, watch, name| {
            let warning = format!("The restart goes on. Another Ctrl-C can leave {name} stopped until 'systole service start {name}'.");
            crate::signals::warn_once(warning).map_err(|it| Problem::new(commands::exit::ERROR, it.to_string()))?;
            let nodes = switch.restart(watch)?.join(", ");
            match switch.disabled_parts(&Snapshot::of(watch.session)?).join(", ") {
                disabled if disabled.is_empty() => println!("{name} is running on {nodes}."),
                disabled => println!(
                    "Only a part of {name} is running on {nodes}. These are disabled, until 'systole service start {name}': {disabled}."
                ),
            }
            Ok(())
        })
    }

    pub(super) fn stop(&self) -> Result<(), Problem> {
        self.with_switch(|switch, watch, name| {
            switch.stop(watch)?;
            println!("{name} is stopped, until you run 'systole service start {name}'.");
            let others = switch.others_down(&Snapshot::of(watch.session)?);
            if !others.is_empty() {
                println!("These services have stopped with it: {}.", others.join(", "));
            }
            Ok(())
        })
    }
}
