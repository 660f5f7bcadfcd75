//! Changes of the CIB that the cluster makes itself.

use crate::Edit;
use crate::text::Fragment;

/// Merges into the whole document.
pub fn modify(xml: String) -> Edit {
    Edit::Modify { scope: None, xpath: None, xml, allow_create: true, score: false }
}

pub fn modify_scope(scope: &str, xml: String) -> Edit {
    Edit::Modify { scope: Some(scope.to_owned()), xpath: None, xml, allow_create: true, score: false }
}

/// Merges a `node_state`.
pub fn modify_status(node_state: String) -> Edit {
    modify_scope("status", format!("<status>{node_state}</status>"))
}

pub fn delete(xpath: String) -> Edit {
    Edit::DeleteXpath { xpath, all: true }
}

/// Sets a cluster property where the cluster itself keeps them.
pub fn set_property(name: &str, value: &str) -> Edit {
    let mut out = Fragment::new();
    out.open("crm_config").open("cluster_property_set").attribute("id", cib::nvpair::BOOTSTRAP_OPTIONS);
    out.open("nvpair").attribute("id", format!("{}-{name}", cib::nvpair::BOOTSTRAP_OPTIONS));
    out.attribute("name", name).attribute("value", value);
    modify_scope("crm_config", out.finish())
}
