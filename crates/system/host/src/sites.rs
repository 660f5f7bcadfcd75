//! The two clusters of `pcs dr`, as the nodes of one of them store them.

use std::io;

use serde::{Deserialize, Serialize};

use crate::{Places, files};

const FILE: &str = "sites.json";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sites {
    /// This cluster is the primary site, and the other one the recovery site.
    pub is_primary: bool,
    /// The nodes of the other cluster.
    pub remote: Vec<String>,
}

pub fn read(places: &Places) -> io::Result<Option<Sites>> {
    files::load(&places.state().join(FILE))
}

pub(crate) fn write(places: &Places, sites: Option<&Sites>) -> io::Result<()> {
    let path = places.state().join(FILE);
    sites.map_or_else(|| files::remove(&path), |sites| files::save(&path, sites))
}
