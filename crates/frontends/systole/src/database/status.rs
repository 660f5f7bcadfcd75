//! `systole database status`.

use change::Configuration;
use commands::{Problem, Session, health, plain};
use postgresql_types::Commits;
use serde_json::{Value, json};
use view::health::database::Database;
use view::health::{Health, Service};
use view::why::{Cause, DatabaseTrouble, Manager, Obstacle, Readiness, obstacles_as_json, readiness_as_json};

use crate::format::Format;

pub(super) fn show(format: &Format) -> Result<(), Problem> {
    let mut session = Session::open(None)?;
    let configuration = Configuration::new(session.cib()?);
    let health = health::assess(&configuration, health::live(&mut session).as_ref());
    let all = Vec::from_iter(health.services.iter().filter_map(|it| Some((it, it.database.as_ref()?))));
    let place = |service: &Service| {
        let parameter = |id: &str, name| configuration.parameter(configuration.resource(id)?, name);
        (
            health.named.find(&service.id).and_then(|it| it.addresses().next()?.value.clone()),
            parameter(&service.id, "port").and_then(|it| it.parse::<u16>().ok()),
        )
    };
    if format.is_json() {
        let json = |(service, database): &(&Service, &Database)| {
            let (mut json, (address, port)) = (database.json(), place(service));
            (json["name"], json["state"]) = (json!(service.id), json!(service.state.name()));
            (json["address"], json["port"]) = (json!(address), json!(port));
            json["obstacles"] = json!(obstacles_as_json(&service.obstacles, Manager::Systole));
            json["risks"] = json!(obstacles_as_json(&risks(&health, service, database), Manager::Systole));
            json["failover"] = readiness_as_json(failover(&health, service), Manager::Systole);
            json
        };
        println!("{:#}", Value::from_iter(all.iter().map(json)));
    } else if all.is_empty() {
        println!("There is no replicated database: 'systole database add' makes one.");
    } else {
        let texts = all.iter().map(|(service, database)| text(&health, service, database, place(service).0));
        print!("{}", Vec::from_iter(texts).join("\n"));
    }
    Ok(())
}

/// A promotion is of no use to clients if the address cannot follow it.
fn failover<'h>(health: &'h Health, service: &'h Service) -> &'h Readiness {
    let parts = health.named.find(&service.id).map(|it| health.parts(it)).unwrap_or_default();
    let rank = |it: &Readiness| match it {
        Readiness::Blocked(_) => 2,
        Readiness::Unknown(_) => 1,
        _ => 0,
    };
    let own = &service.failover;
    let worst = parts.into_iter().map(|it| &it.failover).max_by_key(|it| rank(it));
    worst.filter(|it| rank(it) > rank(own) && *own != Readiness::NotApplicable).unwrap_or(own)
}

fn text(health: &Health, service: &Service, database: &Database, address: Option<String>) -> String {
    let at = address.map(|it| format!(" at {}", plain(&it))).unwrap_or_default();
    let mut lines = vec![format!("{}{at}: {}", service.id, service.state.name())];
    lines.extend(health.facts.stale.iter().map(|it| format!("  {}", it.sentence())));
    let width = database.members.iter().map(|it| it.node.len()).max().unwrap_or(0);
    for member in &database.members {
        let role = member.role.map_or("-", |_| if member.is_primary() { "primary" } else { "standby" });
        let state = if member.is_primary() && member.state() == "primary" {
            String::new()
        } else {
            member.describe()
        };
        let lag =
            if member.streams() && !state.contains("behind") { ", less than 16 MiB behind" } else { "" };
        lines.push(format!("  {:width$}  {role:7}  {state}{lag}", plain(&member.node)).trim_end().to_owned());
    }
    lines.extend(database.commits().map(|commits| match commits {
        Commits::Replicated => {
            format!("Commits: on at least {} of {} copies", database.majority(), database.members.len())
        }
        Commits::OneCopy => "Commits: only on the primary".to_owned(),
        Commits::Unsafe => "Commits: some may be only on the primary".to_owned(),
        Commits::Blocked => "Commits: blocked".to_owned(),
    }));
    let list = |all: &[Obstacle]| {
        String::from_iter(all.iter().map(|it| {
            format!("\n  * {}\n    -> {}", plain(&it.sentence()), plain(&it.cause.advice(Manager::Systole)))
        }))
    };
    lines.extend(match failover(health, service) {
        Readiness::Ready => Some("Failover: possible".to_owned()),
        Readiness::Blocked(all) => Some(format!("Failover: not possible{}", list(all))),
        Readiness::Unknown(all) => Some(format!("Failover: unknown{}", list(all))),
        Readiness::NotApplicable | Readiness::Bound(_) => None,
    });
    let others = Vec::from_iter(
        service.obstacles.iter().filter(|it| !service.failover.obstacles().contains(it)).cloned(),
    );
    lines.extend((!others.is_empty()).then(|| format!("Problems:{}", list(&others))));
    let risks = risks(health, service, database);
    lines.extend((!risks.is_empty()).then(|| format!("Risks:{}", list(&risks))));
    lines.join("\n") + "\n"
}

/// With a stopped address and what the checks have found, unless the failover's line shows it.
fn risks(health: &Health, service: &Service, database: &Database) -> Vec<Obstacle> {
    let is_outside = |cause: &Cause| {
        cause.issue().is_some() || matches!(cause, Cause::Database { trouble: DatabaseTrouble::Address, .. })
    };
    let found = health.risks.iter().filter(|it| it.resources.contains(&service.id) && is_outside(&it.cause));
    let is_new = |cause: &Cause| service.failover.obstacles().iter().all(|it| it.cause != *cause);
    let causes = database.data_risks().into_iter().chain(found.map(|it| it.cause.clone()).filter(is_new));
    causes.map(|cause| Obstacle { cause, through: Vec::new() }).collect()
}
