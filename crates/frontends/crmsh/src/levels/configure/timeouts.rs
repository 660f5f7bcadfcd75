//! What agents say of the resources themselves: the times that they advise, and whether their parameters are sound.

use change::catalog::{AgentMetadata, AgentName};
use change::clones::{clone_around, is_promotable};
use change::operations::{Operation, elements};
use change::{Configuration, Layout};
use xml::{Document, NodeId};

use super::with_work;
use crate::shell::{Done, Given, Shell, Trouble};
use language::Listed;

pub fn default_timeouts(shell: &mut Shell, given: &Given<'_>) -> Done {
    with_work(shell, |work, shell| {
        let mut copy = Configuration::new(work.edited.clone());
        for id in given.texts() {
            let object = primitive(&copy.document, id)?;
            let agent = agent(&copy.document, &object)
                .ok_or_else(|| Trouble::new(format!("template for {id} not defined")))?;
            let metadata = shell.agents.metadata(&agent);
            let metadata = metadata.map_err(|_| Trouble::new(format!("no resource agent found for {id}")))?;
            advise(&mut copy, object.element, &metadata);
        }
        work.edited = copy.document;
        Ok(())
    })
}

fn primitive(document: &Document, id: &str) -> Result<Listed, Trouble> {
    let object = language::objects(document).into_iter().find(|object| object.id == id);
    let object = object.ok_or_else(|| Trouble::general(format!("object {id} does not exist")))?;
    if object.kind == "primitive" {
        Ok(object)
    } else {
        Err(Trouble::new(format!("element {id} is not a primitive")))
    }
}

/// The agent of a primitive, or of its template.
fn agent(document: &Document, object: &Listed) -> Option<AgentName> {
    let described = match document.attribute(object.element, "template") {
        Some(template) => {
            let all = language::objects(document);
            all.into_iter().find(|object| object.id == template)?.element
        }
        None => object.element,
    };
    let attribute = |name: &str| document.attribute(described, name).map(str::to_owned);
    Some(AgentName { class: attribute("class")?, provider: attribute("provider"), kind: attribute("type")? })
}

/// Gives operations the advised time limits, and adds those that have none of their own yet.
fn advise(configuration: &mut Configuration, element: NodeId, metadata: &AgentMetadata) {
    let mut wanted = vec!["start", "stop"];
    if clone_around(configuration, element).is_some_and(|it| is_promotable(configuration, it)) {
        wanted.extend(["promote", "demote"]);
    }
    let timeout = |name: &str, role: Option<&str>| {
        let actions = metadata.actions.iter().filter(|action| action.name == name);
        let value = |action: &&change::catalog::AdvertisedAction, name: &str| {
            action.attributes.iter().find(|(known, _)| known == name).map(|(_, value)| value.clone())
        };
        let actions: Vec<_> = actions.collect();
        let for_role =
            actions.iter().find(|action| role.is_some() && value(action, "role").as_deref() == role);
        for_role.or(actions.first()).and_then(|action| value(action, "timeout"))
    };
    for operation in elements(configuration, element) {
        let document = &mut configuration.document;
        let name = document.attribute(operation, "name").unwrap_or_default().to_owned();
        if !wanted.contains(&name.as_str()) && name != "monitor" {
            continue;
        }
        wanted.retain(|one| *one != name);
        if let Some(timeout) = timeout(&name, document.attribute(operation, "role")) {
            document.set_attribute(operation, "timeout", &timeout);
        }
    }
    for name in wanted {
        let Some(timeout) = timeout(name, None) else { continue };
        let mut operation = Operation::named(name);
        operation.set("timeout", &timeout);
        operation.set("interval", "0");
        operation.write(configuration, element, Layout::Crm);
    }
}

/// Runs the agent's own check of the parameters that a primitive has.
pub fn validate(shell: &mut Shell, given: &Given<'_>) -> Done {
    let id = given.words[0].text.clone();
    with_work(shell, |work, shell| {
        let document = &work.edited;
        let object = language::objects(document).into_iter().find(|object| object.id == id);
        let object = object.ok_or_else(|| Trouble::new(format!("Not found: {id}")))?;
        if object.kind != "primitive" {
            return Err(Trouble::new(format!("Not a primitive: {id}")));
        }
        let agent =
            agent(document, &object).ok_or_else(|| Trouble::new(format!("No resource template for {id}")))?;
        let pairs =
            document.children(object.element).filter(|set| document.name(*set) == "instance_attributes");
        let pairs = pairs.flat_map(|set| document.children(set));
        let given = pairs.filter_map(|pair| {
            Some((
                document.attribute(pair, "name")?.to_owned(),
                document.attribute(pair, "value")?.to_owned(),
            ))
        });
        run(shell, &agent, &id, &given.collect::<Vec<_>>())
    })
}

/// `validate-all` of an agent; what it says is told.
pub fn run(shell: &Shell, agent: &AgentName, id: &str, parameters: &[(String, String)]) -> Done {
    if agent.class != "ocf" {
        return Err(Trouble::new(format!("{id}: Cannot run validate-all for agent: {agent}")));
    }
    let ended =
        shell.agents.catalog().run_once(agent, id, "validate-all", parameters).map_err(Trouble::new)?;
    ended.output.lines().for_each(|line| shell.say.info(line));
    match ended.code {
        0 => Ok(()),
        _ => Err(Trouble::new(format!("{agent}: {}", ended.text))),
    }
}
