//! Requests to the hosts about one unit.

use api::{UnitAction, UnitOnHost, UnitReport, UnitRequest};
use client::Client;

use super::refusal;
use crate::Problem;
use crate::steps::Step;

/// # Errors
/// A host has not answered, lacks the unit, or cannot take the address.
pub(super) fn ask(client: &mut Client, request: &UnitRequest) -> Result<UnitReport, Problem> {
    let report = client.ask_units(request)?;
    check(&report.hosts, request).map(|()| report)
}

/// A unit on some nodes.
#[derive(Clone, Debug)]
pub(super) struct Copies {
    pub unit: String,
    pub nodes: Vec<String>,
}

impl Copies {
    pub fn text(&self, action: UnitAction) -> String {
        let what = match action {
            UnitAction::Inspect => "is inspected",
            UnitAction::Disable => "is taken out of the boot sequence",
            UnitAction::Enable => "is put into the boot sequence",
            UnitAction::Keep => "keeps running",
            UnitAction::Stop => "is stopped",
        };
        format!("{} {what} on {}", self.unit, self.nodes.join(", "))
    }

    pub fn step(&self, action: UnitAction) -> Step<'_> {
        Step::new(self.text(action), move |watch| perform(watch.session.client()?, action, self))
    }
}

pub(super) fn perform(client: &mut Client, action: UnitAction, copies: &Copies) -> Result<(), Problem> {
    let request =
        UnitRequest { unit: copies.unit.clone(), action, nodes: copies.nodes.clone(), address: None };
    ask(client, &request)?.unavailable.map_or(Ok(()), |reason| Err(refusal(reason)))
}

fn check(hosts: &[UnitOnHost], request: &UnitRequest) -> Result<(), Problem> {
    let (unit, address) = (&request.unit, request.address.as_deref().unwrap_or_default());
    let of_unit = |it: &UnitOnHost| match &*it.load {
        _ if it.error.is_some() => it.error.clone(),
        "loaded" => None,
        "not-found" => {
            Some(format!("the unit {unit} is not installed: install it, and run 'systemctl daemon-reload'"))
        }
        "masked" => Some(format!(
            "the unit {unit} is masked: run 'systemctl unmask {unit}'",
            unit = api::shell_word(unit)
        )),
        state => Some(format!(
            "the unit {unit} cannot be loaded ({state}): 'systemctl status {unit}' shows why",
            unit = api::shell_word(unit)
        )),
    };
    let of_address = |it: &UnitOnHost| match (&it.address_owner, it.prefix) {
        _ if address.is_empty() || it.error.is_some() => None,
        (Some(owner), _) => Some(format!("{address} is in use by {owner}: choose a free address")),
        (None, None) => Some(format!(
            "no interface is in the network of {address}: choose an address in the hosts' network"
        )),
        (None, Some(_)) => None,
    };
    let lines = by_text(hosts, |it| of_unit(it).into_iter().chain(of_address(it)));
    if lines.is_empty() { Ok(()) } else { Err(refusal(lines.join("\n"))) }
}

/// A line for each text, with the nodes that have it.
pub(super) fn by_text<T: IntoIterator<Item = String>>(
    hosts: &[UnitOnHost],
    texts: impl Fn(&UnitOnHost) -> T,
) -> Vec<String> {
    let mut found: Vec<(Vec<&str>, String)> = Vec::new();
    for (node, text) in hosts.iter().flat_map(|it| texts(it).into_iter().map(|text| (&*it.node, text))) {
        match found.iter_mut().find(|it| it.1 == text) {
            Some(same) => same.0.push(node),
            None => found.push((vec![node], text)),
        }
    }
    found.iter().map(|(nodes, text)| format!("on {}: {text}", nodes.join(", "))).collect()
}
