//! Ready roles for access control: to look, to operate, to change everything. Whoever needs finer rights writes roles of
//! his own, which these leave alone.

use xml::NodeId;

use crate::Configuration;
use crate::configuration::check_id;

/// A ready role.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Role {
    pub id: &'static str,
    pub about: &'static str,
    /// Kind and XPath; what is nearest to an element counts (rule 5c.10.3).
    permissions: &'static [(&'static str, &'static str)],
}

/// From the least to the most.
pub const ROLES: [Role; 3] = [
    Role { id: "look", about: "sees everything, changes nothing", permissions: &[("read", "/cib")] },
    Role {
        id: "operate",
        about: "also starts, stops and moves services, cleans up, puts nodes in standby, fences them",
        // never a single nvpair: whoever may write it may also give it another name, such as enable-acl
        permissions: &[
            ("write", "//resources//meta_attributes"),
            ("write", "//rsc_location"),
            ("write", "//nodes//instance_attributes"),
            ("write", "//node_state"),
            ("read", "/cib"),
        ],
    },
    Role { id: "change", about: "everything", permissions: &[("write", "/cib")] },
];

/// A user or a group, and the ids of the roles that it has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Holder {
    pub name: String,
    pub is_group: bool,
    pub roles: Vec<String>,
}

fn tag(is_group: bool) -> &'static str {
    if is_group { "acl_group" } else { "acl_target" }
}

/// The user or group that an entry is for (rule 5c.10.2).
fn name_of(configuration: &Configuration, holder: NodeId) -> &str {
    match configuration.attribute(holder, "name") {
        "" => configuration.id(holder),
        name => name,
    }
}

/// All who have roles.
#[must_use]
pub fn holders(configuration: &Configuration) -> Vec<Holder> {
    let Some(section) = configuration.section("acls") else { return Vec::new() };
    let is_holder = |it: &NodeId| ["acl_target", "acl_group"].contains(&configuration.name(*it));
    let holder = |it: NodeId| Holder {
        name: name_of(configuration, it).to_owned(),
        is_group: configuration.name(it) == "acl_group",
        roles: configuration.children(it).into_iter().map(|role| configuration.id(role).to_owned()).collect(),
    };
    configuration.children(section).into_iter().filter(is_holder).map(holder).collect()
}

/// Gives a user or group this ready role instead of another one; without a role takes it away. Other roles stay.
///
/// # Errors
/// The name or the role is none.
pub fn give(
    configuration: &mut Configuration,
    name: &str,
    is_group: bool,
    role: Option<&str>,
) -> Result<(), String> {
    check_id(name, if is_group { "group" } else { "user" })?;
    let role = match role {
        Some(id) => Some(
            ROLES.iter().find(|role| role.id == id).ok_or(format!("there is no predefined role '{id}'"))?,
        ),
        None => None,
    };
    let section = configuration.section_or_new("acls");
    if let Some(role) = role {
        ensure(configuration, section, role);
    }
    let all = configuration.children(section).into_iter();
    let known = all
        .filter(|it| configuration.name(*it) == tag(is_group))
        .find(|it| name_of(configuration, *it) == name);
    let holder = known.unwrap_or_else(|| {
        let holder = configuration.document.append_element(section, tag(is_group));
        configuration.document.set_attribute(holder, "id", name);
        holder
    });
    for held in configuration.children(holder) {
        if ROLES.iter().any(|role| role.id == configuration.id(held)) {
            configuration.document.remove(held);
        }
    }
    if let Some(role) = role {
        let held = configuration.document.append_element(holder, "role");
        configuration.document.set_attribute(held, "id", role.id);
    }
    if configuration.children(holder).is_empty() {
        configuration.document.remove(holder);
    }
    Ok(())
}

/// The role, which an administrator may have changed: then it stays as it is.
fn ensure(configuration: &mut Configuration, section: NodeId, role: &Role) {
    // a user may be called like the role
    let is_there = |it: NodeId| configuration.name(it) == "acl_role" && configuration.id(it) == role.id;
    if configuration.children(section).into_iter().any(is_there) {
        return;
    }
    let element = configuration.document.append_element(section, "acl_role");
    configuration.document.set_attribute(element, "id", role.id);
    configuration.document.set_attribute(element, "description", role.about);
    for (number, (kind, xpath)) in role.permissions.iter().enumerate() {
        let permission = configuration.document.append_element(element, "acl_permission");
        let id = format!("{}-{}", role.id, number + 1);
        for (name, value) in [("id", id.as_str()), ("kind", kind), ("xpath", xpath)] {
            configuration.document.set_attribute(permission, name, value);
        }
    }
}

#[cfg(test)]
mod tests {
    use cib::acl::{Mode, Rights, User};

    use super::*;

    fn empty() -> Configuration {
        Configuration::new(
            xml::Document::parse("<cib><configuration><acls/></configuration></cib>").expect("XML"),
        )
    }

    #[test]
    fn a_ready_role_takes_the_place_of_another_and_leaves_own_ones() {
        let text = "<cib><configuration><acls><acl_role id='mine'/><acl_target id='al'><role id='mine'/></acl_target>\
                    </acls></configuration></cib>";
        let mut configuration = Configuration::new(xml::Document::parse(text).expect("XML"));
        give(&mut configuration, "al", false, Some("look")).expect("given");
        give(&mut configuration, "al", false, Some("operate")).expect("given");
        assert_eq!(holders(&configuration)[0].roles, ["mine", "operate"]);
        give(&mut configuration, "al", false, None).expect("taken");
        assert_eq!(holders(&configuration)[0].roles, ["mine"]);
    }

    #[test]
    fn a_user_may_be_called_like_a_role_or_have_an_id_beside_his_name() {
        let text = "<cib><configuration><acls><acl_target id='look'/><acl_target id='t1' name='al'/></acls>\
                    </configuration></cib>";
        let mut configuration = Configuration::new(xml::Document::parse(text).expect("XML"));
        give(&mut configuration, "al", false, Some("look")).expect("given");
        let names: Vec<String> = holders(&configuration).into_iter().map(|holder| holder.name).collect();
        assert_eq!(names, ["look", "al"]);
        let section = configuration.section("acls").expect("acls");
        assert!(configuration.child(section, "acl_role").is_some());
    }

    #[test]
    fn ready_roles_allow_what_they_say_and_no_more() {
        let text = "<cib><configuration><crm_config><cluster_property_set id='cib-bootstrap-options'>\
                    <nvpair id='acl' name='enable-acl' value='true'/></cluster_property_set></crm_config><acls/>\
                    </configuration></cib>";
        let mut configuration = Configuration::new(xml::Document::parse(text).expect("XML"));
        for (name, role) in [("al", "look"), ("bo", "operate"), ("cy", "change")] {
            give(&mut configuration, name, false, Some(role)).expect("given");
        }
        // what the innermost of these elements is to all three
        let modes = |path: &str| {
            let open: String = path.split('/').map(|name| format!("<{name}>")).collect();
            let close: String = path.rsplit('/').map(|name| format!("</{name}>")).collect();
            ["al", "bo", "cy"].map(|name| {
                let user = User { name: name.to_owned(), groups: Vec::new() };
                let rights = Rights::of(&configuration.document, &user).expect("access control is on");
                rights.least(&format!("{open}{close}"))
            })
        };
        for path in [
            "cib/configuration/resources/primitive/meta_attributes/nvpair",
            "cib/configuration/constraints/rsc_location",
            "cib/configuration/nodes/node/instance_attributes/nvpair",
            "cib/status/node_state/lrm/lrm_resources/lrm_resource",
        ] {
            assert_eq!(modes(path), [Mode::Readable, Mode::Writable, Mode::Writable], "{path}");
        }
        for path in [
            "cib/configuration/resources/primitive/instance_attributes/nvpair",
            "cib/configuration/crm_config/cluster_property_set/nvpair",
            "cib/configuration/acls/acl_target",
            "cib/status/tickets/ticket_state",
        ] {
            assert_eq!(modes(path), [Mode::Readable, Mode::Readable, Mode::Writable], "{path}");
        }
    }

    #[test]
    fn who_has_no_role_left_is_not_named_any_more() {
        let mut configuration = empty();
        give(&mut configuration, "staff", true, Some("change")).expect("given");
        let staff = Holder { name: "staff".to_owned(), is_group: true, roles: vec!["change".to_owned()] };
        assert_eq!(holders(&configuration), [staff]);
        give(&mut configuration, "staff", true, None).expect("taken");
        assert!(holders(&configuration).is_empty());
        assert!(give(&mut configuration, "a b", false, None).is_err());
        assert!(give(&mut configuration, "al", false, Some("x")).is_err());
    }
}
