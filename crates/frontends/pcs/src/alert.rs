//! `pcs alert …`: agents that are told of events (rule 5d.7).

use change::Configuration;
use change::configuration::check_id;
use change::sets::Place;
use xml::NodeId;

use super::given::{checked, new_id, not_found};
use super::wording::Told;
use super::words::{Failure, Result, pairs, sections};

/// `alert create path=P [id=A] [description=D] [options …] [meta …]`.
pub fn create(configuration: &mut Configuration, words: &[String]) -> Result<Told> {
    let (head, parts) = sections(words, &["options", "meta"]);
    let given = checked(head, &["path", "id", "description"])?;
    let path = value(&given, "path").filter(|path| !path.is_empty());
    let path = path.ok_or("required option 'path' is missing")?;
    if let Some(id) = value(&given, "id") {
        check_id(id, "alert-id")?;
    }
    let id = new_id(configuration, value(&given, "id"), "alert")?;
    let section = configuration.section_or_new("alerts");
    let alert = configuration.document.append_element(section, "alert");
    set(
        configuration,
        alert,
        &[("id", Some(&id)), ("path", Some(path)), ("description", value(&given, "description"))],
    );
    set_parts(configuration, alert, &parts)?;
    Ok(Told::default())
}

/// `alert update A [path=P] [description=D] [options …] [meta …]`.
pub fn update(configuration: &mut Configuration, words: &[String]) -> Result<Told> {
    let [id, rest @ ..] = words else { return Err(Failure::words()) };
    let (head, parts) = sections(rest, &["options", "meta"]);
    let given = checked(head, &["path", "description"])?;
    let alert = find(configuration, id)?;
    set(
        configuration,
        alert,
        &[
            ("path", value(&given, "path").filter(|path| !path.is_empty())),
            ("description", value(&given, "description")),
        ],
    );
    set_parts(configuration, alert, &parts)?;
    Ok(Told::default())
}

/// `alert delete A…`.
pub fn delete(configuration: &mut Configuration, ids: &[String]) -> Result<Told> {
    remove_all(configuration, ids, "alert")
}

/// `alert recipient add A value=V [id=R] [description=D] [options …] [meta …]`.
pub fn recipient_add(configuration: &mut Configuration, words: &[String], force: bool) -> Result<Told> {
    let [id, rest @ ..] = words else { return Err(Failure::words()) };
    let (head, parts) = sections(rest, &["options", "meta"]);
    let given = checked(head, &["value", "id", "description"])?;
    let whom = value(&given, "value").filter(|whom| !whom.is_empty());
    let whom = whom.ok_or("required option 'value' is missing")?;
    let alert = find(configuration, id)?;
    let known = recipients(configuration, alert)
        .into_iter()
        .any(|recipient| configuration.attribute(recipient, "value") == whom);
    let mut told = Told::default();
    if known {
        told.object_unless(force, format!("Recipient '{whom}' in alert '{id}' already exists"));
        told.passed()?;
    }
    let recipient_id = new_id(configuration, value(&given, "id"), &format!("{id}-recipient"))?;
    let recipient = configuration.document.append_element(alert, "recipient");
    let attributes = [
        ("id", Some(recipient_id.as_str())),
        ("value", Some(whom)),
        ("description", value(&given, "description")),
    ];
    set(configuration, recipient, &attributes);
    set_parts(configuration, recipient, &parts)?;
    Ok(told)
}

/// `alert recipient update R [value=V] [description=D] [options …] [meta …]`.
pub fn recipient_update(configuration: &mut Configuration, words: &[String], force: bool) -> Result<Told> {
    let [id, rest @ ..] = words else { return Err(Failure::words()) };
    let (head, parts) = sections(rest, &["options", "meta"]);
    let given = checked(head, &["value", "description"])?;
    let whom = value(&given, "value");
    if whom == Some("") {
        return Err("Recipient value '' is not valid.".into());
    }
    let found = configuration.by_id(id).filter(|found| configuration.name(*found) == "recipient");
    let recipient =
        found.ok_or_else(|| not_found(configuration, id, "recipient", &["recipient"], "alerts"))?;
    let alert = configuration.document.parent(recipient);
    let others = alert.map(|alert| recipients(configuration, alert)).unwrap_or_default();
    let has_it = |other: &NodeId| Some(configuration.attribute(*other, "value")) == whom;
    let mut told = Told::default();
    if others.iter().any(|other| *other != recipient && has_it(other)) {
        let (whom, alert) =
            (whom.unwrap_or_default(), alert.map(|alert| configuration.id(alert)).unwrap_or_default());
        told.object_unless(force, format!("Recipient '{whom}' in alert '{alert}' already exists"));
        told.passed()?;
    }
    set(configuration, recipient, &[("value", whom), ("description", value(&given, "description"))]);
    set_parts(configuration, recipient, &parts)?;
    Ok(told)
}

/// `alert recipient delete R…`.
pub fn recipient_delete(configuration: &mut Configuration, ids: &[String]) -> Result<Told> {
    remove_all(configuration, ids, "recipient")
}

fn remove_all(configuration: &mut Configuration, ids: &[String], tag: &str) -> Result<Told> {
    Told::of(|told| {
        for id in ids {
            match configuration.by_id(id).filter(|found| configuration.name(*found) == tag) {
                Some(element) => configuration.document.remove(element),
                None => told.object(not_found(configuration, id, tag, &[tag], "alerts")),
            }
        }
        told.passed()
    })
}

fn recipients(configuration: &Configuration, alert: NodeId) -> Vec<NodeId> {
    let mut children = configuration.children(alert);
    children.retain(|child| configuration.name(*child) == "recipient");
    children
}

fn find(configuration: &Configuration, id: &str) -> Result<NodeId> {
    let found = configuration.by_id(id).filter(|found| configuration.name(*found) == "alert");
    found.ok_or_else(|| not_found(configuration, id, "alert", &["alert"], "alerts").into())
}

fn value<'p>(pairs: &'p [(String, String)], name: &str) -> Option<&'p str> {
    pairs.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
}

fn set(configuration: &mut Configuration, element: NodeId, attributes: &[(&str, Option<&str>)]) {
    for (name, value) in attributes {
        match value {
            Some("") => {
                configuration.document.remove_attribute(element, name);
            }
            Some(value) => {
                configuration.document.set_attribute(element, name, value);
            }
            None => {}
        }
    }
}

/// Sets of meta and instance attributes. What is new goes before all else, so meta attributes come first.
fn set_parts(configuration: &mut Configuration, element: NodeId, parts: &[(&str, &[String])]) -> Result<()> {
    for (keyword, tag) in [("options", "instance_attributes"), ("meta", "meta_attributes")] {
        let given = parts.iter().filter(|(given, _)| *given == keyword);
        let words: Vec<String> = given.flat_map(|(_, words)| words.iter().cloned()).collect();
        configuration.put_values(element, tag, Place::First, &pairs(&words)?);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::listing::alerts;

    fn words(text: &str) -> Vec<String> {
        text.split_whitespace().map(str::to_owned).collect()
    }

    fn empty() -> Configuration {
        Configuration::new(xml::Document::parse("<cib><configuration/></cib>").unwrap())
    }

    #[test]
    fn an_alert_with_a_recipient() {
        let mut cib = empty();
        create(&mut cib, &words("path=/bin/x options a=b meta timeout=5s")).unwrap();
        recipient_add(&mut cib, &words("alert value=me"), false).unwrap();
        assert_eq!(
            alerts(&cib),
            [
                "Alerts:",
                " Alert: alert (path=/bin/x)",
                "  Options: a=b",
                "  Meta options: timeout=5s",
                "  Recipients:",
                "   Recipient: alert-recipient (value=me)",
            ]
        );
        let again = recipient_add(&mut cib, &words("alert value=me"), false).unwrap_err().text("");
        assert!(again.contains("Recipient 'me' in alert 'alert' already exists, use --force to override"));
        recipient_delete(&mut cib, &words("alert-recipient")).unwrap();
        delete(&mut cib, &words("alert")).unwrap();
        assert_eq!(alerts(&cib), ["Alerts:", " No alerts defined"]);
        assert_eq!(create(&mut cib, &[]).unwrap_err().message, "required option 'path' is missing");
    }
}
