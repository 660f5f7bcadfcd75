//! `pcs cib element description`, and its aliases for resources and fence devices.

use std::process::ExitCode;

use change::Configuration;
use xml::NodeId;

use crate::wording::Told;
use crate::words::Result;
use crate::{Context, print_lines};

const DESCRIBED: [&str; 10] = [
    "acl_permission",
    "acl_role",
    "alert",
    "bundle",
    "clone",
    "group",
    "master",
    "node",
    "primitive",
    "recipient",
];

impl Context<'_> {
    pub(crate) fn description(&self, id: &str, new: Option<&str>) -> Result<ExitCode> {
        let Some(text) = new else {
            let cib = self.configuration()?;
            let text = cib.attribute(element(&cib, id)?, "description");
            return print_lines(&Vec::from_iter(text.lines().map(str::to_owned)));
        };
        self.change(|cib| {
            let element = element(cib, id)?;
            match text {
                "" => _ = cib.document.remove_attribute(element, "description"),
                text => cib.document.set_attribute(element, "description", text),
            }
            Ok(Told::default())
        })
    }
}

/// A remote node and its connection share an id: then the resource is meant.
fn element(cib: &Configuration, id: &str) -> Result<NodeId> {
    let is_it = |it: &NodeId| cib.id(*it) == id && DESCRIBED.contains(&cib.name(*it));
    let found = cib.resource(id).or_else(|| cib.descendants(cib.document.root()).into_iter().find(is_it));
    found.ok_or_else(|| {
        Told::default().refuse(match cib.by_id(id) {
            Some(other) => format!(
                "'{id}' is of type {}; only these have a description: {}",
                cib.name(other),
                DESCRIBED.join(", ")
            ),
            None => format!("'{id}' does not exist"),
        })
    })
}
