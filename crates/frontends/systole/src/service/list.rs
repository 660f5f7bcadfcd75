//! `systole service list`.

use change::Configuration;
use change::services::{Kind, Part, Service, ids};
use change::unit_settings::CHECK;
use commands::{Problem, Session, clock, health};
use serde_json::{Value, json};
use view::health::Health;
use view::overview;

use crate::format::Format;

const COLUMNS: [&str; 6] = ["NAME", "AGENT", "STATE", "NODES", "ADDRESS", "CHECK"];

pub(super) fn list(format: &Format) -> Result<(), Problem> {
    let mut session = Session::open(None)?;
    let configuration = Configuration::new(session.cib()?);
    let (cib, _) = cib::Cib::from_document(&configuration.document);
    let facts = health::facts(&configuration, &cib, health::live(&mut session).as_ref());
    let (health, status) = view::health::assess_with_status(&cib, clock::now().into(), &facts);
    if format.is_json() {
        let rows = health.services.iter().filter_map(|it| json_row(&configuration, &health, it));
        println!("{:#}", Value::from_iter(rows));
        return Ok(());
    }
    let rows = overview::rows(&health, &status);
    let lines = Vec::from_iter(
        rows.iter().filter_map(|row| Some(cells(&configuration, health.named.find(&row.name)?, row))),
    );
    if lines.is_empty() {
        println!("There are no services: 'systole service add' adds one.");
    } else {
        print(lines);
    }
    Ok(())
}

fn agent(configuration: &Configuration, id: &str) -> Option<String> {
    let resource = configuration.resource(id).filter(|it| configuration.name(*it) == "primitive")?;
    Some(configuration.agent(resource).to_string())
}

fn check(configuration: &Configuration, id: &str) -> Option<String> {
    configuration.meta(configuration.resource(id)?, CHECK)
}

/// Programs rely on a row for each primitive, except for those that `service add` has created beside the first unit.
fn json_row(configuration: &Configuration, health: &Health, state: &view::health::Service) -> Option<Value> {
    let service = health.named.find(&state.id)?;
    let part = service.part(&state.id)?;
    let is_added_address = ids::name_of_address(&part.id).is_some_and(|name| ids::group(name) == part.top)
        && service.parts.iter().any(|it| it.top == part.top && it.kind != Kind::Address);
    let is_added_unit =
        part.owner.is_some() && (part.kind != Kind::Socket || ids::name_of_socket(&part.id).is_some());
    if is_added_unit || part.kind == Kind::Gateway || is_added_address {
        return None;
    }
    let added = service.added_with(&part.id);
    let (sockets, units): (Vec<&Part>, Vec<&Part>) =
        added.into_iter().partition(|it| it.kind == Kind::Socket);
    let agents = |parts: Vec<&Part>| Vec::from_iter(parts.into_iter().map(|it| it.agent.clone()));
    let values = |kind| Vec::from_iter(service.parts_of(kind).filter_map(|it| it.value.as_deref()));
    let own_address = configuration.resource(&part.id).and_then(|it| configuration.parameter(it, "ip"));
    let added_address =
        service.addresses().find(|it| it.id != part.id && ids::name_of_address(&it.id).is_some());
    let shared_address = added_address.or_else(|| service.addresses().next()).and_then(|it| it.value.clone());
    Some(json!({
        "name": part.id,
        "service": service.name,
        "agent": agent(configuration, &part.id),
        "state": state.state.name(),
        "nodes": state.hosts,
        "address": own_address.or(shared_address),
        "addresses": values(Kind::Address),
        "gateway": values(Kind::Gateway).first(),
        "sockets": agents(sockets),
        "units": agents(units),
        "storage": Vec::from_iter(service.parts_of(Kind::Storage).map(|it| it.value.as_ref().unwrap_or(&it.agent))),
        "check": check(configuration, &part.id),
    }))
}

/// The name, state, nodes and addresses are those that `status` shows.
fn cells(configuration: &Configuration, service: &Service, row: &overview::Row) -> [String; 6] {
    let mut main = Vec::from_iter(service.main_parts());
    if main.is_empty() {
        main.extend(service.part(&service.name).or(service.parts.first()));
    }
    let agents = main.iter().flat_map(|part| {
        let units = service.added_with(&part.id).into_iter().filter(|it| it.kind != Kind::Socket);
        agent(configuration, &part.id).into_iter().chain(units.map(|it| it.agent.clone()))
    });
    let checks = service.parts.iter().filter_map(|it| check(configuration, &it.id));
    [
        vec![row.name.clone()],
        agents.collect(),
        vec![row.state.1.clone()],
        row.nodes.clone(),
        row.addresses.clone(),
        checks.collect(),
    ]
    .map(|all| if all.is_empty() { "-".to_owned() } else { commands::plain(&all.join(",")).into_owned() })
}

fn print(mut lines: Vec<[String; 6]>) {
    lines.insert(0, COLUMNS.map(str::to_owned));
    let widths = Vec::from_iter(
        (0..COLUMNS.len()).map(|at| lines.iter().map(|it| it[at].chars().count()).max().unwrap_or(0)),
    );
    for line in &lines {
        let padded = line
            .iter()
            .zip(&widths)
            .map(|(text, width)| text.clone() + &" ".repeat(width + 2 - text.chars().count()));
        println!("{}", String::from_iter(padded).trim_end());
    }
}
