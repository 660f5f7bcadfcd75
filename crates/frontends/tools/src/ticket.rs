//! `crm_ticket`: tickets of a geo cluster (rule 5a.14.3). Their state is in the CIB's status section.

use std::process::ExitCode;

use api::{CibChange, CibOperation};
use commands::clock::ctime;
use commands::exit::{NO_SUCH, UNSAFE};
use commands::options::{Given, NO_SHORT, Table, flag, old_flag, old_value, value};
use commands::outlook::Outlook;
use commands::output::Output;
use commands::{Problem, Session, tool, usage};
use view::status::TicketStatus;
use view::status::tickets::{Detail, attributes, line};
use xml::{Document, Element};

use super::target;

pub const TABLE: Table = Table {
    tool: "crm_ticket",
    effect: commands::Effect::ActsOnCluster,
    about: "show, grant and revoke tickets of a geo cluster",
    options: &[
        flag('l', "info", "Show tickets and their state"),
        flag('L', "details", "Show tickets with all their attributes"),
        flag('w', "raw", "Show the ids of tickets"),
        flag('q', "query-xml", "Show the state of tickets as XML"),
        flag('c', "constraints", "Show the constraints that depend on tickets"),
        flag('g', "grant", "Grant the ticket to this cluster (needs --force)"),
        flag('r', "revoke", "Revoke the ticket from this cluster (needs --force)"),
        flag('s', "standby", "Put the ticket in standby: dependent resources are stopped or demoted cleanly"),
        flag('a', "activate", "Take the ticket out of standby"),
        value('G', "get-attr", "ATTR", "Show an attribute of the ticket"),
        value('S', "set-attr", "ATTR", "Set an attribute of the ticket (with -v)"),
        value('D', "delete-attr", "ATTR", "Delete an attribute of the ticket"),
        flag('C', "cleanup", "Delete all state of the ticket in this cluster"),
        value('v', "attr-value", "VALUE", "Value for --set-attr"),
        value('d', "default", "VALUE", "With --get-attr: what to show if the attribute is not set"),
        flag('f', "force", "Force an operation that would otherwise be refused"),
        value('t', "ticket", "ID", "The ticket"),
        old_value('n', "set-name", "set-name"),
        old_value('i', "nvpair", "nvpair"),
        old_flag('Q', "quiet", "quiet"),
        old_value(NO_SHORT, "get-value", "get-attr"),
    ],
    examples: &[
        "crm_ticket --details",
        "crm_ticket --ticket T --grant --force",
        "crm_ticket --ticket T --standby",
        "crm_ticket --ticket T --get-attr granted",
    ],
};

/// Commands that change nothing but with `--cleanup`; one of them goes before all changes.
const COMMANDS: [&str; 7] = ["info", "details", "raw", "query-xml", "constraints", "get-attr", "cleanup"];

/// Nobody may do it just so.
const NO_PERMISSION: u8 = 4;

pub fn run(words: &[String]) -> ExitCode {
    tool(&TABLE, words, carry_out)
}

fn carry_out(given: &Given, out: &mut Output) -> Result<u8, Problem> {
    let mut session = Session::open(None)?;
    let document = session.cib()?;
    commands::files::tell_if_unchecked(&document);
    let tickets = Outlook::current(&document)?.status.tickets;
    let ticket = given.value("ticket");
    match given.last_of(&COMMANDS) {
        Some("info") => list(Detail::State, &tickets, ticket, out),
        Some("details") => list(Detail::Attributes, &tickets, ticket, out),
        Some("raw") => list(Detail::Id, &tickets, ticket, out),
        Some("query-xml") => query_xml(&mut session, ticket, out),
        Some("constraints") => constraints(&mut session, ticket, out),
        Some("get-attr") => get(&tickets, ticket, given, out),
        Some(_) => clean_up(&mut session, &tickets, ticket, given, out),
        None => change(&mut session, &tickets, ticket, given, out),
    }
}

fn is_true(value: &str) -> bool {
    cib::value::parse_boolean(value) == Some(true)
}

fn named<'t>(tickets: &'t [TicketStatus], ticket: &str) -> Option<&'t TicketStatus> {
    tickets.iter().find(|known| known.id == ticket)
}

fn no_such(ticket: &str) -> Problem {
    Problem::new(NO_SUCH, format!("No such ticket '{ticket}'"))
}

/// `--info`, `--details`, `--raw`.
fn list(
    detail: Detail,
    tickets: &[TicketStatus],
    ticket: Option<&str>,
    out: &mut Output,
) -> Result<u8, Problem> {
    let shown = match ticket {
        Some(ticket) => std::slice::from_ref(named(tickets, ticket).ok_or_else(|| no_such(ticket))?),
        None => tickets,
    };
    if shown.is_empty() {
        return Ok(0);
    }
    out.xml.open("tickets", &[]);
    for ticket in shown {
        out.line(line(ticket, detail, &ctime));
        let attributes = attributes(ticket, &ctime);
        out.xml
            .leaf("ticket", &attributes.iter().map(|(name, value)| (&**name, &**value)).collect::<Vec<_>>());
    }
    out.xml.close();
    Ok(0)
}

/// What is kept of one ticket, or of all.
fn states(session: &mut Session, ticket: Option<&str>) -> Result<Option<Document>, Problem> {
    let which =
        ticket.map(|id| format!("/ticket_state[@id={}]", xml::xpath::literal(id))).unwrap_or_default();
    target::select(session, &format!("/cib/status/tickets{which}"), false)
}

fn query_xml(session: &mut Session, ticket: Option<&str>, out: &mut Output) -> Result<u8, Problem> {
    let missing = || Problem::new(NO_SUCH, "Could not query ticket XML: No such device or address");
    let found = states(session, ticket)?.ok_or_else(missing)?;
    let root = found.root_element();
    if let Some(ticket) = ticket.filter(|_| root.name() == "xpath-query") {
        out.info(format!("Multiple ticket_states match ticket={ticket}"));
    }
    out.line("State XML:\n");
    out.block(&found.to_pretty());
    out.xml.open("tickets", &[]);
    let states: Vec<Element<'_>> = if root.name() == "ticket_state" {
        vec![root]
    } else {
        root.children_named("ticket_state").collect()
    };
    for state in states {
        out.xml.leaf("ticket", &state.attributes().collect::<Vec<_>>());
    }
    out.xml.close();
    Ok(0)
}

fn constraints(session: &mut Session, ticket: Option<&str>, out: &mut Output) -> Result<u8, Problem> {
    let which = ticket.map(|id| format!("[@ticket={}]", xml::xpath::literal(id))).unwrap_or_default();
    let path = format!("/cib/configuration/constraints/rsc_ticket{which}");
    let missing = || Problem::new(NO_SUCH, "Could not show ticket constraints: No such device or address");
    let found = target::select(session, &path, false)?.ok_or_else(missing)?;
    let constraints = target::elements(&found);
    out.line("Constraints XML:\n");
    out.xml.open("tickets", &[]);
    for constraint in &constraints {
        let text = found.element_to_pretty(constraint.id());
        out.block(&text);
        out.xml.open("ticket", &[("id", constraint.attr("ticket").unwrap_or_default())]);
        out.xml.open("constraints", &[]);
        out.xml.append_text(&text);
        out.xml.close();
        out.xml.close();
    }
    out.xml.close();
    // constraints refer to them
    out.xml.open("resources", &[]);
    for resource in constraints.iter().filter_map(|constraint| constraint.attr("rsc")) {
        out.xml.leaf("resource", &[("id", resource)]);
    }
    out.xml.close();
    Ok(0)
}

/// `--get-attr`.
fn get(
    tickets: &[TicketStatus],
    ticket: Option<&str>,
    given: &Given,
    out: &mut Output,
) -> Result<u8, Problem> {
    let ticket = ticket.ok_or_else(|| Problem::new(NO_SUCH, "Must supply ticket ID with -t"))?;
    let name = given.value("get-attr").unwrap_or_default();
    let known =
        named(tickets, ticket).and_then(|known| known.attributes.iter().find(|(known, _)| known == name));
    let Some(value) = known.map(|(_, value)| &**value).or_else(|| given.value("default")) else {
        commands::hint::tell(format_args!(
            "Attribute '{name}' is not set on ticket '{ticket}' (--default VALUE shows a value then)"
        ));
        return Ok(NO_SUCH);
    };
    out.line(value);
    out.xml.open("tickets", &[]);
    out.xml.open("ticket", &[("id", ticket)]);
    out.xml.leaf("attribute", &[("name", name), ("value", value)]);
    out.xml.close();
    out.xml.close();
    Ok(0)
}

fn warn_of_grant(ticket: &str, out: &mut Output) {
    out.error(format!(
        "This command cannot help you verify whether '{ticket}' has been already granted elsewhere.\n\
         If you really want to grant '{ticket}' to this site now, and you know what you are doing,\n\
         please specify --force."
    ));
}

fn warn_of_loss(ticket: &str, out: &mut Output) {
    out.error(format!(
        "Revoking '{ticket}' can trigger the specified 'loss-policy'(s) relating to '{ticket}'.\n\n\
         You can check that with:\n\
         crm_ticket --ticket {word} --constraints\n\n\
         Otherwise before revoking '{ticket}', you may want to make '{ticket}'standby with:\n\
         crm_ticket --ticket {word} --standby\n\n\
         If you really want to revoke '{ticket}' from this site now, and you know what you are doing,\n\
         please specify --force.",
        word = api::shell_word(ticket)
    ));
}

fn clean_up(
    session: &mut Session,
    tickets: &[TicketStatus],
    ticket: Option<&str>,
    given: &Given,
    out: &mut Output,
) -> Result<u8, Problem> {
    let ticket = ticket.ok_or_else(|| usage("Must supply ticket ID with -t"))?;
    if !given.has("force") {
        let known = named(tickets, ticket).ok_or_else(|| no_such(ticket))?;
        if known.granted {
            warn_of_loss(ticket, out);
            return Ok(NO_PERMISSION);
        }
    }
    if states(session, Some(ticket))?.is_none() {
        return Ok(0);
    }
    let mut change = CibChange::new(CibOperation::Delete);
    change.xml = Some(element(ticket, &[]));
    send(session, change, "Could not clean up ticket")?;
    out.info(format!("Cleaned up {ticket}"));
    Ok(0)
}

/// What the command line sets, each name once.
fn sets(given: &Given) -> Result<Vec<(&str, &str)>, Problem> {
    let mut found: Vec<(&str, &str)> = Vec::new();
    let switches =
        [("grant", "granted", "true"), ("revoke", "granted", "false"), ("standby", "standby", "true")];
    for (option, name, value) in switches.into_iter().chain([("activate", "standby", "false")]) {
        if given.has(option) {
            found.retain(|(known, _)| *known != name);
            found.push((name, value));
        }
    }
    for (name, value) in given.values("set-attr").zip(given.values("attr-value")) {
        if matches!(name, "granted" | "standby") && cib::value::parse_boolean(value).is_none() {
            return Err(usage(format!("Invalid value '{value}' for {name}: true or false is needed")));
        }
        found.push((name, value));
    }
    Ok(found)
}

fn change(
    session: &mut Session,
    tickets: &[TicketStatus],
    ticket: Option<&str>,
    given: &Given,
    out: &mut Output,
) -> Result<u8, Problem> {
    let sets = sets(given)?;
    let removes: Vec<&str> = given.values("delete-attr").collect();
    let unset = given.value("set-attr");
    if sets.is_empty() && removes.is_empty() && unset.is_none() {
        return Err(usage("Must supply a command"));
    }
    let ticket = ticket.ok_or_else(|| usage("Must supply ticket ID with -t"))?;
    if let Some(name) = unset.filter(|_| !given.has("attr-value")) {
        return Err(usage(format!("Must supply value with -v for -S {name}")));
    }
    let grant = sets.iter().find(|(name, _)| *name == "granted").map(|(_, value)| is_true(value));
    if !given.has("force") && (grant.is_some() || removes.contains(&"granted")) {
        if grant == Some(true) && removes.is_empty() {
            warn_of_grant(ticket, out);
        } else {
            warn_of_loss(ticket, out);
        }
        return Err(Problem::new(UNSAFE, "Ticket modification not allowed without --force"));
    }
    if !removes.is_empty() {
        return remove(session, ticket, &removes);
    }
    let is_granted = named(tickets, ticket).is_some_and(|known| known.granted);
    modify(session, ticket, sets, grant == Some(true) && !is_granted)
}

/// A `ticket_state` as text.
fn element(ticket: &str, attributes: &[(&str, &str)]) -> String {
    let mut document = Document::new("ticket_state");
    let root = document.root();
    document.set_attribute(root, "id", ticket);
    for (name, value) in attributes {
        document.set_attribute(root, name, value);
    }
    document.element_to_string(root)
}

/// Sets attributes; the ticket is made if nobody has heard of it.
fn modify(
    session: &mut Session,
    ticket: &str,
    sets: Vec<(&str, &str)>,
    is_new_grant: bool,
) -> Result<u8, Problem> {
    let now = jiff::Timestamp::now().as_second().to_string();
    let mut sets = sets;
    if is_new_grant {
        sets.push(("last-granted", now.as_str()));
    }
    let mut change = CibChange::new(CibOperation::Modify);
    change.allow_create = true;
    change.xml = Some(format!("<tickets>{}</tickets>", element(ticket, &sets)));
    send(session, change, "Could not modify ticket")
}

fn remove(session: &mut Session, ticket: &str, names: &[&str]) -> Result<u8, Problem> {
    let missing = || Problem::new(NO_SUCH, "Could not modify ticket: No such device or address");
    let mut document = states(session, Some(ticket))?.ok_or_else(missing)?;
    let root = document.root();
    for name in names {
        document.remove_attribute(root, name);
    }
    let mut change = CibChange::new(CibOperation::Replace);
    change.xml = Some(document.element_to_string(root));
    send(session, change, "Could not modify ticket")
}

fn send(session: &mut Session, mut change: CibChange, what: &str) -> Result<u8, Problem> {
    change.section = Some("status".to_owned());
    change.client = TABLE.tool.to_owned();
    session.change_cib(&change).map(|_| 0).map_err(|problem| problem.context(what))
}
