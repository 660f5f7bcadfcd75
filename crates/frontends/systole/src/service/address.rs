//! `systole service address`.

use change::Configuration;
use change::services::{Kind, Service};
use commands::service::{self, AddressChanges, Readdress};
use commands::steps::Mode;
use commands::watch::{Snapshot, Watch};
use commands::{Problem, Session};
use view::preview::{self, Preview};

#[derive(Debug, clap::Args)]
#[command(
    group(clap::ArgGroup::new("change").required(true).multiple(true)),
    after_help = "Examples:\n  systole service address Website 192.168.0.130\n  systole service address Website --add 2001:db8::130/64\n  systole service address Website --remove 192.168.0.130 --dry-run\n\nA replacement restarts the service, and a check that asks the old address gets the new one. With --add and --remove, the service keeps running."
)]
pub struct Address {
    /// The service, as 'systole service list' names it
    name: String,
    /// A free address, which replaces the service's first address of the same IP version; the prefix length is optional
    #[arg(value_name = "ADDRESS[/PREFIX]", group = "change", conflicts_with_all = ["add", "remove"])]
    address: Option<String>,
    /// A further free address, IPv4 or IPv6; can be repeated
    #[arg(long, value_name = "ADDRESS[/PREFIX]", group = "change")]
    add: Vec<String>,
    /// An address that the service gives up; can be repeated
    #[arg(long, value_name = "ADDRESS", group = "change")]
    remove: Vec<String>,
    /// How long to wait for the service
    #[arg(long, value_name = "SECONDS", default_value_t = 600)]
    timeout: u32,
    /// Check the addresses and show the plan, without changing anything
    #[arg(long)]
    dry_run: bool,
    /// Do not ask before the service restarts or loses an address
    #[arg(short, long)]
    yes: bool,
}

fn unchanged(problem: Problem) -> Problem {
    problem.followed_by("Nothing was changed.")
}

fn warn(warnings: &[String]) {
    warnings.iter().for_each(|it| eprintln!("Warning: {}", commands::plain(it)));
}

/// The service would not start again without an address that its files listen on. Other users may not get them searched.
fn warn_of_files(name: &str, address: std::net::IpAddr) {
    let files = host::sync::files_listening_on(&host::Places::system(), name, address).unwrap_or_default();
    warn(&Vec::from_iter(files.iter().map(|it| {
        format!(
            "{} listens on {address}, so {name} will not start without that address. First correct the file, and copy it \
             with 'systole service sync {name} --no-reload'",
            it.display()
        )
    })));
}

impl Address {
    pub(super) fn run(&self) -> Result<(), Problem> {
        let given = service::Address::parse_all(
            self.address.iter().chain(&self.add).chain(&self.remove).map(String::as_str),
        );
        let given = given.map_err(unchanged)?;
        let mut session = Session::open(None)?;
        let now = Snapshot::of(&mut session)?;
        let service = super::manage::find_service(&now.configuration, &self.name)?;
        let mut watch = crate::steps::watch(&mut session, self.timeout);
        let is_changed = match self.address {
            Some(_) => self.replace(&mut watch, now.configuration, &service, given[0])?,
            None => self.add_and_remove(&mut watch, &now, &service, &given)?,
        };
        if is_changed {
            print_result(&watch.idle()?, &service.name)?;
        }
        Ok(())
    }

    fn mode(&self) -> Mode {
        Mode { dry_run: self.dry_run, yes: self.yes }
    }

    fn replace(
        &self,
        watch: &mut Watch<'_>,
        mut configuration: Configuration,
        service: &Service,
        new: service::Address,
    ) -> Result<bool, Problem> {
        let client = watch.session.client()?;
        let Some(change) =
            Readdress::plan(client, &configuration, service, &self.name, new).map_err(unchanged)?
        else {
            println!("Nothing to do: {} has this address already.", service.name);
            return Ok(false);
        };
        warn(&change.warnings);
        warn_of_files(&service.name, change.old);
        let mut trial = commands::trial::of_cluster(client, configuration.document.clone())?;
        change.edit(&mut configuration)?;
        trial.replace(configuration.document);
        let mut steps = change.steps();
        steps.note(&preview::text(&Preview { differences: Vec::new(), ..trial.finish() }));
        steps.run(watch, self.mode())
    }

    fn add_and_remove(
        &self,
        watch: &mut Watch<'_>,
        now: &Snapshot,
        service: &Service,
        given: &[service::Address],
    ) -> Result<bool, Problem> {
        let (add, remove) = given.split_at(self.add.len());
        let changes =
            AddressChanges::plan(watch.session.client()?, now, service, add, remove).map_err(unchanged)?;
        warn(&changes.warnings);
        remove.iter().for_each(|it| warn_of_files(&service.name, it.ip));
        let steps = changes.steps();
        if steps.is_empty() {
            println!("Nothing to do: {} has these addresses already.", service.name);
            return Ok(false);
        }
        steps.run(watch, self.mode())
    }
}

fn print_result(now: &Snapshot, name: &str) -> Result<(), Problem> {
    let service = super::manage::find_service(&now.configuration, name)?;
    let addresses =
        Vec::from_iter(service.parts_of(Kind::Address).filter_map(|it| it.value.as_deref())).join(", ");
    let addresses = if addresses.is_empty() { "no address".into() } else { commands::plain(&addresses) };
    match &service::nodes_of(now, &service)[..] {
        [] => println!("{name} is not running, and has {addresses}."),
        nodes => println!("{name} is running on {}, with {addresses}.", nodes.join(", ")),
    }
    Ok(())
}
