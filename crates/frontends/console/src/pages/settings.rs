//! Options of the cluster, defaults, and access control.

use change::Pair;
use serde::Serialize;

use crate::actions::Definition;
use crate::picture::Picture;

#[derive(Debug, Serialize)]
pub struct Settings {
    options: Vec<Pair>,
    resource_defaults: Vec<Pair>,
    operation_defaults: Vec<Pair>,
    access: Access,
    alerts: Vec<Definition>,
}

/// Who may do what.
#[derive(Debug, Serialize)]
pub struct Access {
    /// Without it every member of the cluster's group may do everything.
    pub enabled: bool,
    /// The ready roles, with what they are for.
    pub roles: Vec<(&'static str, &'static str)>,
    pub holders: Vec<Holder>,
}

#[derive(Debug, Serialize)]
pub struct Holder {
    pub name: String,
    pub group: bool,
    pub roles: Vec<String>,
}

pub fn settings(picture: &Picture) -> Settings {
    let shown = &picture.shown;
    let defaults = |section| {
        shown
            .section(section)
            .map(|it| super::pairs(shown.document.element(it), "meta_attributes"))
            .unwrap_or_default()
    };
    let mut options = change::properties::configured(shown);
    options.retain(|(name, _)| !change::properties::is_of_cluster(name));
    Settings {
        access: access(picture, &options),
        options,
        alerts: super::section(shown, "alerts").map(Definition::of).collect(),
        resource_defaults: defaults("rsc_defaults"),
        operation_defaults: defaults("op_defaults"),
    }
}

fn access(picture: &Picture, options: &[(String, String)]) -> Access {
    let holder = |it: change::access::Holder| Holder { name: it.name, group: it.is_group, roles: it.roles };
    Access {
        enabled: options.iter().any(|(name, value)| name == "enable-acl" && cib::value::is_true(Some(value))),
        roles: change::access::ROLES.iter().map(|role| (role.id, role.about)).collect(),
        holders: change::access::holders(&picture.configuration).into_iter().map(holder).collect(),
    }
}
