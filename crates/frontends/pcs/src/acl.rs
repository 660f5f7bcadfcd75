//! `pcs acl …`: who may read and write what (rule 5d.7).

use change::Configuration;
use change::configuration::check_id;
use xml::NodeId;

use super::given::{not_found, repeated};
use super::wording::Told;
use super::words::{Failure, Result};

const PERMISSIONS: [&str; 3] = ["read", "write", "deny"];

/// `acl role create R [description=D] ((read|write|deny) (xpath Q | id ID))…`.
pub fn role_create(configuration: &mut Configuration, words: &[String]) -> Result<Told> {
    let [id, rest @ ..] = words else { return Err(Failure::words()) };
    let (description, permissions) = match rest.split_first() {
        Some((first, more)) if first.len() > "description=".len() && first.starts_with("description=") => {
            (first.strip_prefix("description="), more)
        }
        _ => (None, rest),
    };
    let permissions = Permission::read(permissions)?;
    check_permissions(configuration, &permissions)?;
    fresh(configuration, id, "ACL role")?;
    let section = configuration.section_or_new("acls");
    let role = configuration.document.append_element(section, "acl_role");
    configuration.document.set_attribute(role, "id", id);
    if let Some(text) = description {
        configuration.document.set_attribute(role, "description", text);
    }
    add_permissions(configuration, role, &permissions);
    Ok(Told::default())
}

/// `acl permission add R ((read|write|deny) (xpath Q | id ID))…`; a new role is made.
pub fn permission_add(configuration: &mut Configuration, words: &[String]) -> Result<Told> {
    let [id, permissions @ ..] = words else { return Err(Failure::words()) };
    let permissions = Permission::read(permissions)?;
    match element(configuration, "acl_role", id) {
        Some(role) => {
            check_permissions(configuration, &permissions)?;
            add_permissions(configuration, role, &permissions);
            Ok(Told::default())
        }
        // users and groups have names of their own
        None if (configuration.by_id(id).map(|it| configuration.name(it)))
            .is_some_and(|tag| !matches!(tag, "acl_target" | "acl_group")) =>
        {
            Err(not_found(configuration, id, "ACL role", &[], "acls").into())
        }
        None => role_create(configuration, words),
    }
}

/// `(read|write|deny) (xpath Q | id ID)`.
struct Permission<'w> {
    kind: String,
    /// The attribute that says on what.
    on: &'static str,
    what: &'w str,
}

impl Permission<'_> {
    fn read(words: &[String]) -> Result<Vec<Permission<'_>>> {
        words.chunks(3).map(Permission::of).collect::<Option<Vec<_>>>().ok_or_else(Failure::words)
    }

    fn of(triple: &[String]) -> Option<Permission<'_>> {
        let [kind, scope, what] = triple else { return None };
        let kind = kind.to_lowercase();
        let on = match scope.to_lowercase().as_str() {
            "xpath" => "xpath",
            "id" => "reference",
            _ => return None,
        };
        PERMISSIONS.contains(&kind.as_str()).then_some(Permission { kind, on, what })
    }
}

/// What is allowed must be there.
fn check_permissions(configuration: &Configuration, permissions: &[Permission<'_>]) -> Result<()> {
    let is_missing = |it: &&Permission<'_>| it.on == "reference" && configuration.by_id(it.what).is_none();
    let missing: Vec<String> =
        permissions.iter().filter(is_missing).map(|it| format!("id '{}' does not exist", it.what)).collect();
    if !missing.is_empty() {
        return Err(missing.join("\nError: ").into());
    }
    Ok(())
}

fn add_permissions(configuration: &mut Configuration, role: NodeId, permissions: &[Permission<'_>]) {
    for Permission { kind, on, what } in permissions {
        let id = configuration.free_id(&format!("{}-{kind}", configuration.id(role)));
        let permission = configuration.document.append_element(role, "acl_permission");
        for (name, value) in [("id", id.as_str()), ("kind", kind), (on, what)] {
            configuration.document.set_attribute(permission, name, value);
        }
    }
}

/// `acl permission delete PID`.
pub fn permission_delete(configuration: &mut Configuration, id: &str) -> Result<Told> {
    let found = element(configuration, "acl_permission", id);
    let permission =
        found.ok_or_else(|| not_found(configuration, id, "ACL permission", &["acl_permission"], "acls"))?;
    configuration.document.remove(permission);
    Ok(Told::default())
}

/// `acl role delete R [--autodelete]`: with all references to it.
pub fn role_delete(configuration: &mut Configuration, id: &str, with_empty: bool) -> Result<Told> {
    let role = existing_role(configuration, id)?;
    configuration.document.remove(role);
    for target in targets(configuration) {
        let references = configuration.children(target);
        let of_role: Vec<NodeId> =
            references.iter().copied().filter(|reference| configuration.id(*reference) == id).collect();
        for reference in &of_role {
            configuration.document.remove(*reference);
        }
        if with_empty && !of_role.is_empty() && of_role.len() == references.len() {
            configuration.document.remove(target);
        }
    }
    Ok(Told::default())
}

/// `acl user create U [R…]` and `acl group create G [R…]`.
pub fn target_create(configuration: &mut Configuration, kind: &str, words: &[&str]) -> Result<Told> {
    let [id, roles @ ..] = words else { return Err(Failure::words()) };
    if element(configuration, tag_of(kind), id).is_some()
        || (kind == "group" && configuration.by_id(id).is_some())
    {
        return Err(format!("'{id}' already exists").into());
    }
    let missing: Vec<String> = (roles.iter())
        .filter(|role| element(configuration, "acl_role", role).is_none())
        .map(|role| crate::given::not_found(configuration, role, "ACL role", &["acl_role"], "acls"))
        .collect();
    if !missing.is_empty() {
        return Err(missing.join("\nError: ").into());
    }
    if let Some(role) = repeated(roles).first() {
        return Err(format!("Role '{role}' is already assigned to '{id}'").into());
    }
    let section = configuration.section_or_new("acls");
    let target = configuration.document.append_element(section, tag_of(kind));
    configuration.document.set_attribute(target, "id", id);
    for role in roles {
        refer(configuration, target, role);
    }
    Ok(Told::default())
}

/// `acl user delete U` and `acl group delete G`.
pub fn target_delete(configuration: &mut Configuration, kind: &str, id: &str) -> Result<Told> {
    let target = existing_target(configuration, kind, id)?;
    configuration.document.remove(target);
    Ok(Told::default())
}

/// `acl role assign R [to] [user|group] U`.
pub fn assign(configuration: &mut Configuration, words: &[&str]) -> Result<Told> {
    let (role, kind, id) = assignment(words, "to")?;
    let target = find_target(configuration, kind, id).ok_or_else(|| no_target(configuration, kind, id))?;
    existing_role(configuration, role)?;
    if configuration.children(target).iter().any(|known| configuration.id(*known) == role) {
        return Err(format!("Role '{role}' is already assigned to '{id}'").into());
    }
    refer(configuration, target, role);
    Ok(Told::default())
}

/// `acl role unassign R [from] [user|group] U [--autodelete]`.
pub fn unassign(configuration: &mut Configuration, words: &[&str], with_empty: bool) -> Result<Told> {
    let (role, kind, id) = assignment(words, "from")?;
    let target = find_target(configuration, kind, id).ok_or_else(|| no_target(configuration, kind, id))?;
    let references = configuration.children(target);
    let reference = references.iter().copied().find(|known| configuration.id(*known) == role);
    let reference = reference.ok_or_else(|| format!("Role '{role}' is not assigned to '{id}'"))?;
    configuration.document.remove(reference);
    if with_empty && references.len() == 1 {
        configuration.document.remove(target);
    }
    Ok(Told::default())
}

/// What to say where a user or group is not there, or is something else.
fn no_target(configuration: &Configuration, kind: Option<&str>, id: &str) -> String {
    let kind = kind.map_or_else(|| "ACL group/ACL user".to_owned(), |kind| format!("ACL {kind}"));
    match configuration.by_id(id).filter(|found| configuration.name(*found) != "acl_target") {
        Some(_) => format!("'{id}' is not an {kind}"),
        None => format!("{kind} '{id}' does not exist"),
    }
}

fn assignment<'w>(words: &[&'w str], filler: &str) -> Result<(&'w str, Option<&'w str>, &'w str)> {
    match words {
        [role, id] => Ok((role, None, id)),
        [role, word, id] if *word == filler => Ok((role, None, id)),
        [role, kind @ ("user" | "group"), id] => Ok((role, Some(kind), id)),
        [role, word, kind @ ("user" | "group"), id] if *word == filler => Ok((role, Some(kind), id)),
        _ => Err(Failure::words()),
    }
}

/// `acl [config]`.
pub fn config(configuration: &Configuration, enabled: bool) -> Vec<String> {
    let head = match enabled {
        true => "ACLs are enabled",
        false => "ACLs are disabled, run 'pcs acl enable' to enable",
    };
    let mut lines = vec![head.to_owned(), String::new()];
    for (tag, title) in [("acl_target", "User"), ("acl_group", "Group")] {
        for target in all(configuration, tag) {
            lines.push(format!("{title}: {}", configuration.id(target)));
            let roles: Vec<&str> =
                configuration.children(target).into_iter().map(|role| configuration.id(role)).collect();
            lines.push(format!("  Roles: {}", roles.join(" ")).trim_end().to_owned());
        }
    }
    for role in all(configuration, "acl_role") {
        lines.push(format!("Role: {}", configuration.id(role)));
        let description = configuration.attribute(role, "description");
        if !description.is_empty() {
            lines.push(format!("  Description: {description}"));
        }
        let permissions = configuration.children(role).into_iter();
        lines.extend(permissions.map(|permission| permission_line(configuration, permission)));
    }
    lines
}

fn permission_line(configuration: &Configuration, permission: NodeId) -> String {
    let attribute = |name: &str| configuration.attribute(permission, name);
    let scope = match (attribute("xpath"), attribute("reference")) {
        ("", "") => format!("object-type {}", attribute("object-type")),
        ("", id) => format!("id {id}"),
        (xpath, _) => format!("xpath {xpath}"),
    };
    format!("  Permission: {} {scope} ({})", attribute("kind"), configuration.id(permission))
}

fn tag_of(kind: &str) -> &'static str {
    if kind == "group" { "acl_group" } else { "acl_target" }
}

fn all(configuration: &Configuration, tag: &str) -> Vec<NodeId> {
    let Some(section) = configuration.section("acls") else { return Vec::new() };
    let mut found = configuration.children(section);
    found.retain(|element| configuration.name(*element) == tag);
    found
}

fn targets(configuration: &Configuration) -> Vec<NodeId> {
    let mut found = all(configuration, "acl_target");
    found.extend(all(configuration, "acl_group"));
    found
}

/// References to a role have the same id as the role itself, so the tag counts.
fn element(configuration: &Configuration, tag: &str, id: &str) -> Option<NodeId> {
    let section = configuration.section("acls")?;
    let is = |found: &NodeId| configuration.name(*found) == tag && configuration.id(*found) == id;
    configuration.descendants(section).into_iter().find(is)
}

fn existing_role(configuration: &Configuration, id: &str) -> Result<NodeId> {
    element(configuration, "acl_role", id)
        .ok_or_else(|| not_found(configuration, id, "ACL role", &["acl_role", "role"], "acls").into())
}

fn find_target(configuration: &Configuration, kind: Option<&str>, id: &str) -> Option<NodeId> {
    let tag = kind.map(tag_of);
    let fits = |target: &NodeId| tag.is_none_or(|tag| configuration.name(*target) == tag);
    targets(configuration).into_iter().filter(fits).find(|target| configuration.id(*target) == id)
}

fn existing_target(configuration: &Configuration, kind: &str, id: &str) -> Result<NodeId> {
    find_target(configuration, Some(kind), id).ok_or_else(|| no_target(configuration, Some(kind), id).into())
}

fn fresh(configuration: &Configuration, id: &str, what: &str) -> Result<()> {
    check_id(id, what)?;
    // names of users are no ids
    let taken = configuration.by_id(id).filter(|taken| configuration.name(*taken) != "acl_target");
    if taken.is_some() {
        return Err(format!("'{id}' already exists").into());
    }
    Ok(())
}

fn refer(configuration: &mut Configuration, target: NodeId, role: &str) {
    let reference = configuration.document.append_element(target, "role");
    configuration.document.set_attribute(reference, "id", role);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(text: &str) -> Vec<String> {
        text.split_whitespace().map(str::to_owned).collect()
    }

    #[test]
    fn roles_users_and_permissions() {
        let mut cib = Configuration::new(xml::Document::parse("<cib><configuration/></cib>").unwrap());
        role_create(&mut cib, &words("R description=D read xpath /cib write xpath //nodes")).unwrap();
        target_create(&mut cib, "user", &["bob", "R"]).unwrap();
        let missing = assign(&mut cib, &["R", "to", "group", "admins"]).unwrap_err().message;
        assert_eq!(missing, "ACL group 'admins' does not exist");
        target_create(&mut cib, "group", &["admins"]).unwrap();
        assign(&mut cib, &["R", "to", "group", "admins"]).unwrap();
        assert_eq!(
            config(&cib, false),
            [
                "ACLs are disabled, run 'pcs acl enable' to enable",
                "",
                "User: bob",
                "  Roles: R",
                "Group: admins",
                "  Roles: R",
                "Role: R",
                "  Description: D",
                "  Permission: read xpath /cib (R-read)",
                "  Permission: write xpath //nodes (R-write)",
            ]
        );
        assert_eq!(
            target_create(&mut cib, "user", &["x", "Y"]).unwrap_err().message,
            "ACL role 'Y' does not exist"
        );
        assert_eq!(
            permission_add(&mut cib, &words("R deny id nowhere")).unwrap_err().message,
            "id 'nowhere' does not exist"
        );
        unassign(&mut cib, &["R", "from", "admins"], false).unwrap();
        role_delete(&mut cib, "R", true).unwrap();
        assert_eq!(config(&cib, true), ["ACLs are enabled", "", "Group: admins", "  Roles:"]);
    }
}
