//! `systole service add`: a systemd unit becomes a service of the cluster.

use api::CheckAction;
use change::{Configuration, Pair};
use commands::service::{Address, Plan};
use commands::steps::Mode;
use commands::watch::Watch;
use commands::{Problem, Session, exit};
use view::health::State;
use view::health::hosts::{Cell, CellState};
use view::preview::{self, Preview};
use view::why::Readiness;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole service add apache2 --ip 192.168.0.120 --check http://localhost/\n  systole service add unbound --ip 192.168.0.53 --ip 2001:db8::53\n  systole service add postfix --dry-run\n  systole service add shop shop-worker srv-shop.mount    one group\n  systole service add shop --node node2    keep the copy on node2, and stop the others\n\nExits with 0 when the service is up, 1 if it was refused or did not start, and 124 after a timeout."
)]
pub struct Add {
    /// The units, which must be installed on every node. The first that is not a mount gives the service its name; the check covers all of them
    #[arg(required = true, value_name = "UNIT")]
    units: Vec<String>,
    /// A free address that moves with the service, IPv4 or IPv6; the prefix length is optional. Can be repeated
    #[arg(long, value_name = "ADDRESS[/PREFIX]")]
    ip: Vec<String>,
    /// An address to ping, such as the clients' router; the service prefers nodes that get an answer
    #[arg(long, value_name = "ADDRESS")]
    gateway: Option<String>,
    /// The id of the resource. Default: the unit's name
    #[arg(long, value_name = "ID")]
    name: Option<String>,
    /// Where it starts or keeps running; copies on other nodes are stopped. Default: where it runs, or this node if its files differ between the hosts
    #[arg(long)]
    node: Option<String>,
    /// How to ask the service as a client would: a URL, a TCP port, or the name of a script
    #[arg(long)]
    check: Option<String>,
    /// Add it even if the cluster cannot control the unit, or the check or the gateway fails
    #[arg(long)]
    force: bool,
    /// How long to wait for the service
    #[arg(long, value_name = "SECONDS", default_value_t = 600)]
    timeout: u32,
    /// Check the hosts and show the preview, without changing anything
    #[arg(long)]
    dry_run: bool,
    /// Do not ask before copies are stopped, or about local data or differing files; include no further units, and run no test
    #[arg(short, long)]
    yes: bool,
}

impl Add {
    fn mode(&self) -> Mode {
        Mode { dry_run: self.dry_run, yes: self.yes }
    }

    fn unit(&self) -> &String {
        self.units.iter().find(|it| !it.ends_with(".mount")).unwrap_or(&self.units[0])
    }

    /// At a terminal, it offers the units that the given ones pull in.
    fn plan(&self, session: &mut Session, configuration: &Configuration) -> Result<Plan, Problem> {
        let mut others = Vec::from_iter(self.units.iter().filter(|it| *it != self.unit()).cloned());
        // a script may pass an empty variable
        let addresses = Address::parse_all(
            self.ip.iter().map(|it| it.trim_end_matches('/')).filter(|it| !it.is_empty()),
        )?;
        let mut plan = |others: &[String]| {
            commands::service::plan_with_members(
                Some(session.client()?),
                configuration,
                &self.answers(addresses.first()),
                others,
                addresses.get(1..).unwrap_or_default(),
            )
        };
        let first = plan(&others)?;
        let count = others.len();
        let is_wanted = |unit: &&String| {
            let offer =
                format!("{} pulls in {unit}. Include it, so that it moves with the service?", first.id);
            self.mode().accepts(&offer)
        };
        others.extend(first.offers.iter().filter(is_wanted).cloned());
        if others.len() == count { Ok(first) } else { plan(&others) }
    }

    fn answers(&self, first: Option<&Address>) -> Vec<Pair> {
        let address = first.map(|it| it.ip.to_string()).unwrap_or_default();
        let prefix = first.and_then(|it| it.prefix).map(|it| it.to_string()).unwrap_or_default();
        let own = commands::service::default_id(self.unit());
        let (id, node) = (self.name.as_deref().unwrap_or(&own), self.node.as_deref().unwrap_or_default());
        let all = [
            ("id", id),
            ("unit", self.unit()),
            ("ip", &address),
            ("cidr_netmask", &prefix),
            ("gateway", self.gateway.as_deref().unwrap_or_default()),
            ("node", node),
            ("check", self.check.as_deref().unwrap_or_default()),
            ("force", if self.force { "yes" } else { "" }),
        ];
        all.map(|(name, value)| (name.to_owned(), value.to_owned())).to_vec()
    }
}

pub(super) fn add(arguments: &Add) -> Result<(), Problem> {
    let mut session = Session::open(None)?;
    let unchanged = |problem: Problem| problem.followed_by("Nothing was changed.");
    let configuration = Configuration::new(session.cib()?);
    if arguments.unit().starts_with("postgresql") {
        eprintln!(
            "Note: this runs one server at a time. For replicated copies, use 'systole database add postgresql'."
        );
    }
    let plan = arguments.plan(&mut session, &configuration).map_err(unchanged)?;
    if let Some(reason) = &plan.unchecked {
        return Err(unchanged(Problem::new(exit::ERROR, format!("the hosts cannot be checked: {reason}"))));
    }
    let mut watch = crate::steps::watch(&mut session, arguments.timeout);
    let tried = plan.try_out(&mut watch).map_err(unchanged)?;
    plan.warnings.iter().chain(&tried).for_each(|text| eprintln!("Warning: {}", commands::plain(text)));
    let mut steps = plan.steps("systole");
    if plan.changes_configuration() {
        steps.note(&preview::text(&forecast(watch.session, &plan, configuration).map_err(unchanged)?));
    }
    plan.file_notes().iter().for_each(|line| steps.note(line));
    if steps.is_empty() {
        println!("Nothing to do: {} is a service of the cluster already.", plan.id);
    } else {
        steps.run(&mut watch, arguments.mode())?;
    }
    if arguments.dry_run {
        return Ok(());
    }
    report(&mut watch, &plan.id)?;
    super::test::offer(&mut session, &plan.id, arguments.timeout, arguments.mode())
}

/// The preview. A service that the cluster would not start, or would move, is refused.
fn forecast(
    session: &mut Session,
    plan: &Plan,
    mut configuration: Configuration,
) -> Result<Preview, Problem> {
    let mut trial = commands::trial::of_cluster(session.client()?, configuration.document.clone())?;
    let exists = configuration.resource(&plan.id).is_some();
    plan.edit(&mut configuration)?;
    let mut kept = commands::service::members_of(&configuration, &plan.id);
    kept.retain(|it| plan.keeps(&configuration.agent(*it).kind));
    kept.extend(commands::service::sockets_of(&configuration, &plan.id));
    let kept = Vec::from_iter(kept.into_iter().map(|it| configuration.id(it).to_owned()));
    trial.replace(configuration.document);
    let mut preview = trial.finish();
    // the hosts have just confirmed the unit
    preview.unknown.retain(|it| !it.ends_with(preview::UNCONFIRMED_AGENT));
    let refusal = |text| Err(Problem::new(exit::ERROR, text));
    if let Some(down) = preview.down.iter().find(|it| it.id == plan.id).and_then(|it| it.obstacles.first()) {
        return refusal(format!(
            "{} would not start: {}\n  -> {}",
            plan.id,
            down.cause.sentence(),
            down.cause.advice(view::why::Manager::Systole)
        ));
    }
    let starts_on =
        |node| preview.services.iter().any(|it| it.resource == plan.id && it.after.contains_key(node));
    if let Some(node) = plan.chosen_node().filter(|node| !starts_on(*node)) {
        return refusal(format!(
            "the files of {} differ between the hosts, and the cluster would not start it on {node}, where this command runs: \
             put that node into service, or name the node with the right files (--node)",
            plan.id
        ));
    }
    if let Some(node) = &plan.running_on {
        // the preview omits a service that only gets later units, because nothing happens to it
        let own = preview.services.iter().find(|it| it.resource == plan.id);
        if !own.map_or(exists, |it| it.after.contains_key(node)) {
            let advice = "put that node into service, or name another with --node";
            return refusal(format!(
                "{} runs on {node}, where the cluster would not run it: {advice}",
                plan.id
            ));
        }
        preview.services.retain(|it| it.resource != plan.id && !kept.contains(&it.resource));
    }
    Ok(preview)
}

/// Waits for the service, and says where it runs and where it could.
pub fn report(watch: &mut Watch<'_>, id: &str) -> Result<(), Problem> {
    let now = watch.idle()?;
    let configuration = &now.configuration;
    let top = configuration.resource(id).map(|it| configuration.container(it).unwrap_or(it));
    let parts = top.map(|it| configuration.primitives(it)).unwrap_or_default();
    let parts = Vec::from_iter(parts.into_iter().map(|it| configuration.id(it).to_owned()));
    let mut table = watch.check_hosts(CheckAction::Passive, parts.clone())?;
    table.services.retain(|row| parts.contains(&row.id));
    let health = commands::health::assess(
        &Configuration::new(watch.session.cib()?),
        commands::health::live(watch.session).as_ref(),
    );
    if let Some(service) = health.services.iter().find(|it| it.id == id && it.state == State::Disabled) {
        println!("{id} is disabled; 'systole service start {}' starts it.", health.name(&service.top));
        return Ok(());
    }
    let Some(service) = health.services.iter().find(|it| it.id == id && it.is_up()) else {
        let reasons = health.services.iter().filter(|it| it.id == id).flat_map(|it| &it.obstacles);
        let reasons = String::from_iter(reasons.map(|it| format!("\n  {}", commands::plain(&it.sentence()))));
        let next =
            format!("'systole why {id}' says what to do, and 'systole service remove {id}' removes it.");
        let is_running = health.services.iter().any(|it| it.id == id && !it.hosts.is_empty());
        let state = if is_running { "serving" } else { "running" };
        return Err(Problem::new(
            exit::ERROR,
            format!("{id} is configured, but not {state}:{reasons}\n{next}"),
        ));
    };
    // the device of a disk exists only on the active node
    let is_fit = |it: &Cell| {
        it.state == CellState::Ready
            || it.state == CellState::Unknown
                && it.issues.iter().all(|it| it.impact == api::Impact::Elsewhere)
    };
    let is_ready = |node: &&String| table.services.iter().all(|row| row.nodes.get(*node).is_some_and(is_fit));
    let ready = Vec::from_iter(table.nodes.iter().map(|it| &it.name).filter(is_ready).map(String::as_str));
    print!("{id} is running on {}", service.hosts.join(", "));
    match &service.failover {
        Readiness::Ready if !ready.is_empty() => println!(", and can fail over to {}.", ready.join(", ")),
        Readiness::Blocked(_) => println!(", but cannot fail over:"),
        Readiness::Unknown(_) => println!("; its failover is not verified:"),
        _ => println!("."),
    }
    for it in service.failover.obstacles() {
        println!(
            "  {}\n    -> {}",
            commands::plain(&it.sentence()),
            commands::plain(&it.cause.advice(view::why::Manager::Systole))
        );
    }
    if !crate::verify::has_passed(&table) {
        print!("\n{}", crate::verify::text::table(&table, view::why::Manager::Systole));
    }
    Ok(())
}
