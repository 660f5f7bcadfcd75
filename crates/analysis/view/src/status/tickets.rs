//! Tickets as lists show them (rules 5b.11.1 and 5a.14.3).

use super::TicketStatus;
use crate::markup::boolean;

/// Attributes that hold the moment of something.
const MOMENTS: [&str; 2] = ["last-granted", "expires"];

/// How much a line says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detail {
    Id,
    State,
    Attributes,
}

/// One ticket; `clock` writes epoch seconds as local time.
pub fn line(ticket: &TicketStatus, detail: Detail, clock: &dyn Fn(i64) -> String) -> String {
    let id = &ticket.id;
    if detail == Detail::Id {
        return id.clone();
    }
    let standby = if ticket.standby { " [standby]" } else { "" };
    let shown = if detail == Detail::Attributes { details(ticket, clock) } else { String::new() };
    let more = match ticket.last_granted {
        Some(at) if shown.is_empty() => format!(" last-granted=\"{}\"", clock(at)),
        Some(_) => format!(" {shown}"),
        None => shown,
    };
    format!("{id}\t{}{standby}{}", state(ticket), crate::plain::plain(&more))
}

fn state(ticket: &TicketStatus) -> &'static str {
    if ticket.granted { "granted" } else { "revoked" }
}

/// All attributes, in parentheses.
fn details(ticket: &TicketStatus, clock: &dyn Fn(i64) -> String) -> String {
    if ticket.attributes.is_empty() {
        return String::new();
    }
    let shown = ticket.attributes.iter().map(|(name, value)| match value.parse() {
        Ok(at) if MOMENTS.contains(&name.as_str()) => format!("{name}={}", clock(at)),
        _ => format!("{name}={value}"),
    });
    format!("\t({})", shown.collect::<Vec<_>>().join(", "))
}

/// The attributes of its element in XML answers.
pub fn attributes(ticket: &TicketStatus, clock: &dyn Fn(i64) -> String) -> Vec<(String, String)> {
    let mut found = vec![
        ("id".to_owned(), ticket.id.clone()),
        ("status".to_owned(), state(ticket).to_owned()),
        ("standby".to_owned(), boolean(ticket.standby).to_owned()),
    ];
    found.extend(ticket.last_granted.map(|at| ("last-granted".to_owned(), clock(at))));
    for (name, value) in ticket.attributes.iter().filter(|(name, _)| !MOMENTS.contains(&name.as_str())) {
        match found.iter_mut().find(|(known, _)| known == name) {
            Some((_, known)) => known.clone_from(value),
            None => found.push((name.clone(), value.clone())),
        }
    }
    found
}
