//! Node entries of a restored backup. The host that restored it keeps them until their nodes join.

use std::collections::BTreeMap;
use std::io;

use xml::Document;

use crate::{Places, files};

/// The `node` elements as XML, by node name.
pub type Entries = BTreeMap<String, String>;

pub fn save(places: &Places, entries: &Entries) -> io::Result<()> {
    let path = places.saved_nodes();
    if entries.is_empty() { files::remove(&path) } else { files::save(&path, entries) }
}

fn load(places: &Places) -> io::Result<Entries> {
    Ok(files::load(&places.saved_nodes())?.unwrap_or_default())
}

pub(crate) fn names(places: &Places) -> Vec<String> {
    load(places).unwrap_or_default().into_keys().collect()
}

pub(crate) fn get(places: &Places, node: &str) -> io::Result<Option<String>> {
    Ok(load(places)?.remove(node))
}

pub(crate) fn remove(places: &Places, node: &str) -> io::Result<()> {
    let mut entries = load(places)?;
    entries.remove(node);
    save(places, &entries)
}

/// The entry with a new node id. The ids that tools derive from it follow, or they would collide with those of the node
/// that has the old id now.
pub fn with_id(entry: &str, id: &str) -> io::Result<Document> {
    let mut document = Document::parse(entry).map_err(io::Error::other)?;
    let root = document.element(document.root());
    let old = format!("nodes-{}", root.attr("id").unwrap_or_default());
    let renamed = root.descendants().filter_map(|it| {
        let rest = it.attr("id")?.strip_prefix(&old)?;
        (rest.is_empty() || rest.starts_with('-')).then(|| (it.id(), format!("nodes-{id}{rest}")))
    });
    for (element, id) in renamed.chain([(root.id(), id.to_owned())]).collect::<Vec<_>>() {
        document.set_attribute(element, "id", &id);
    }
    Ok(document)
}
