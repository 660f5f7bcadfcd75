//! Carries a request about a user's unit to the hosts of the nodes.

use std::io;

use api::{UnitOnHost, UnitReport, UnitRequest};

use crate::Places;
use crate::fleet::{Fleet, Trouble};
use crate::operations::unit::full_name;
use crate::wire::{Answer, Request};

/// # Errors
/// The unit's name or the address is invalid, or this host's keys cannot be read.
pub fn ask(places: &Places, asked: &UnitRequest) -> io::Result<UnitReport> {
    let address = asked.address.as_deref().map(str::parse).transpose().map_err(io::Error::other)?;
    let request = Request::Unit { unit: full_name(&asked.unit)?, action: asked.action, address };
    let fleet = Fleet::open(places)?;
    let strangers =
        Vec::from_iter(crate::facts::nodes(places).into_iter().filter(|it| fleet.host_of(it).is_none()));
    if !strangers.is_empty() {
        let names = strangers.join(" ");
        let text = format!("the host service does not know {names}: run 'pcs host auth {names}' first");
        return Ok(UnitReport { unavailable: Some(text), hosts: Vec::new() });
    }
    let known = Vec::from_iter(asked.nodes.iter().filter_map(|node| Some((node, fleet.host_of(node)?))));
    let answers = fleet.ask_all(&Vec::from_iter(known.iter().map(|it| it.1.clone())), &request);
    let hosts = known.into_iter().map(|(node, host)| {
        let failed = |text: String| UnitOnHost { error: Some(text), ..UnitOnHost::default() };
        let state = match &answers[&host] {
            Ok(Answer::Unit(state)) => state.clone(),
            Ok(_) => failed("it has sent an unexpected response".to_owned()),
            Err(trouble @ Trouble::Broken(_)) => failed(format!("{trouble}; this needs release 0.4.0 there")),
            Err(trouble) => failed(trouble.to_string()),
        };
        UnitOnHost { node: node.clone(), ..state }
    });
    Ok(UnitReport { unavailable: None, hosts: hosts.collect() })
}
