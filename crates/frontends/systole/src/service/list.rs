//! `systole service list`.

use std::collections::BTreeSet;

use change::Configuration;
use change::unit_settings::CHECK;
use commands::service::{gateway_of, members_of, parts};
use commands::{Problem, Session, health};
use serde_json::{Value, json};

use crate::format::Format;

const COLUMNS: [&str; 6] = ["name", "agent", "state", "nodes", "address", "check"];

pub(super) fn list(format: &Format) -> Result<(), Problem> {
    let rows = rows(&mut Session::open(None)?)?;
    if format.is_json() {
        println!("{:#}", Value::from(rows));
    } else if rows.is_empty() {
        println!("There are no services: 'systole service add' adds one.");
    } else {
        print(&rows);
    }
    Ok(())
}

/// Addresses, gateways, sockets and further units are a part of their service's row.
fn rows(session: &mut Session) -> Result<Vec<Value>, Problem> {
    let configuration = Configuration::new(session.cib()?);
    let (mut rows, mut included) = (Vec::new(), BTreeSet::new());
    for service in health::assess(&configuration, health::live(session).as_ref()).services {
        let Some(resource) = configuration.resource(&service.id) else { continue };
        let [address, sockets] = ["address", "socket"].map(|it| parts(&configuration, &service.id, it));
        included.extend(
            address.iter().chain(&sockets).filter(|it| **it != resource).map(|it| configuration.id(*it)),
        );
        let gateway = address.first().and_then(|it| gateway_of(&configuration, configuration.id(*it)));
        included.extend(gateway.map(|it| configuration.id(it)));
        let members = members_of(&configuration, &service.id);
        included.extend(members.iter().map(|it| configuration.id(*it)));
        let row = json!({
            "name": service.id,
            "agent": (configuration.name(resource) == "primitive").then(|| configuration.agent(resource).to_string()),
            "state": service.state.name(),
            "nodes": service.hosts,
            "address": configuration.parameter(*address.first().unwrap_or(&resource), "ip"),
            "gateway": gateway.and_then(|it| configuration.parameter(it, "host_list")),
            "sockets": Vec::from_iter(sockets.iter().map(|it| configuration.agent(*it).kind)),
            "units": Vec::from_iter(members.iter().map(|it| configuration.agent(*it).kind)),
            "check": configuration.meta(resource, CHECK),
        });
        rows.push((service.id, row));
    }
    Ok(rows.into_iter().filter(|it| !included.contains(&*it.0)).map(|it| it.1).collect())
}

fn cell(value: &Value) -> String {
    match value {
        Value::String(text) => commands::plain(text).to_string(),
        Value::Array(all) if !all.is_empty() => Vec::from_iter(all.iter().map(cell)).join(","),
        _ => "-".to_owned(),
    }
}

fn print(rows: &[Value]) {
    let text = |row: &Value, column: &str| match cell(&row["units"]) {
        units if column == "agent" && units != "-" => format!("{},{units}", cell(&row[column])),
        _ => cell(&row[column]),
    };
    let cells = rows.iter().map(|row| COLUMNS.map(|it| text(row, it)));
    let lines = Vec::from_iter([COLUMNS.map(str::to_uppercase)].into_iter().chain(cells));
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
