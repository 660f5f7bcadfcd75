//! The CIB's side of removing a node, and of adding one after a restore.

use std::io;

use api::{CibChange, CibOperation, CibQuery};
use change::{Configuration, node_names};
use client::Client;

use super::{itself, said};
use crate::wire::{Answer, Reply};
use crate::{Places, saved_nodes};

/// Removes the node's entries, and reports what still refers to it.
pub fn forget(node: &str, clean_up: bool) -> Reply {
    said(&mut itself(&["crm_node", "--force", "-R", node]))?;
    let mut notes = Vec::new();
    let mut client = connect()?;
    let configuration = read(&mut client)?;
    let own = if clean_up { node_names::only_for(&configuration, node) } else { Vec::new() };
    if !own.is_empty() {
        let delete = |element: &xml::NodeId| {
            let (tag, id) = (configuration.name(*element), xml::escape_attribute(configuration.id(*element)));
            CibChange { xml: Some(format!("<{tag} id=\"{id}\"/>")), ..CibChange::new(CibOperation::Delete) }
        };
        let ids = own.iter().map(|it| configuration.id(*it)).collect::<Vec<_>>().join(", ");
        let change =
            CibChange { steps: own.iter().map(delete).collect(), ..CibChange::new(CibOperation::Commit) };
        notes.push(match write(&mut client, change) {
            Ok(()) => format!("deleted {ids}"),
            Err(error) => format!("could not delete {ids}: {error}"),
        });
    }
    let left = node_names::references(&read(&mut client)?, node);
    if !left.is_empty() {
        notes.push(format!(
            "{node} is still named in {}: change that unless it will join again",
            left.join(", ")
        ));
    }
    Ok(if notes.is_empty() { Answer::Done } else { Answer::Note(notes.join("; ")) })
}

/// Gives a node that has joined its saved attributes, once.
pub fn restore(places: &Places, node: &str) -> Reply {
    let Some(saved) = saved_nodes::get(places, node)? else { return Ok(Answer::Done) };
    let mut client = connect()?;
    let configuration = read(&mut client)?;
    let entry =
        configuration.node(node).ok_or_else(|| io::Error::other(format!("{node} has not joined yet")))?;
    let saved = saved_nodes::with_id(&saved, configuration.id(entry))?;
    let (section, xml) = (Some("nodes".to_owned()), Some(saved.element_to_string(saved.root())));
    write(&mut client, CibChange { section, xml, ..CibChange::new(CibOperation::Modify) })?;
    saved_nodes::remove(places, node)?;
    Ok(Answer::Done)
}

fn connect() -> io::Result<Client> {
    Client::connect(Client::default_socket()).map_err(io::Error::other)
}

fn read(client: &mut Client) -> io::Result<Configuration> {
    let text = client.cib(&CibQuery::default()).map_err(io::Error::other)?;
    xml::Document::parse(&text).map(Configuration::new).map_err(io::Error::other)
}

fn write(client: &mut Client, change: CibChange) -> io::Result<()> {
    client
        .change_cib(&CibChange { client: "systole".to_owned(), ..change })
        .map(drop)
        .map_err(io::Error::other)
}
