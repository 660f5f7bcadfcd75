//! Values that never reach a browser: parameters whose names sound secret, and those that their agent calls private.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::time::{Duration, Instant};

use change::Configuration;
use cib::mask::Mask;
pub use cib::mask::agent_of;
use client::Client;
use xml::Document;

use crate::lock;

/// How long an agent's metadata is relied on.
const METADATA_AGE: Duration = Duration::from_secs(600);

/// Private parameters by agent. Metadata is the same for all users.
static PRIVATE: Mutex<BTreeMap<String, (Instant, Vec<String>)>> = Mutex::new(BTreeMap::new());

/// A mask for the private parameters of all agents in these CIBs; without a node to ask, only their status tells.
pub fn mask(documents: &[&Document], client: Option<&mut Client>) -> Mask {
    let mut mask = Mask::default();
    documents.iter().for_each(|document| mask.add_recorded_private(document));
    if let Some(client) = client {
        let agents: BTreeSet<String> = documents.iter().flat_map(|it| cib::mask::agents(it)).collect();
        agents.iter().for_each(|agent| learn(agent, client));
        // also those of agents that are no longer used: old scheduler inputs still have their values
        mask.add_private(lock(&PRIVATE).values().flat_map(|(_, names)| names.clone()));
    }
    mask
}

fn learn(agent: &str, client: &mut Client) {
    let known = match lock(&PRIVATE).get(agent) {
        Some((read, _)) if read.elapsed() < METADATA_AGE => return,
        known => known.map(|(_, names)| names.clone()).unwrap_or_default(),
    };
    let names = match client.agent_metadata(agent) {
        Ok(text) => flagged(&text, "private"),
        // an agent that is broken is not run again for every page
        Err(client::Error::Refused(problem)) if problem.code == "failed" => known,
        Err(_) => return,
    };
    lock(&PRIVATE).insert(agent.to_owned(), (Instant::now(), names));
}

/// The parameters that have this flag in an agent's metadata.
pub fn flagged(metadata: &str, flag: &str) -> Vec<String> {
    let Ok(document) = Document::parse(metadata.trim_start()) else { return Vec::new() };
    let parameters = document.root_element().descendants().filter(|it| it.name() == "parameter");
    let flagged = parameters.filter(|it| cib::value::is_true(it.attr(flag)));
    flagged.filter_map(|it| it.attr("name").map(str::to_owned)).collect()
}

/// The configuration of a CIB without secrets and without the status. The mask learns the values that it hides.
pub fn masked(document: &Document, mask: &mut Mask) -> Configuration {
    let mut copy = Document::new("cib");
    if let Some(configuration) = document.child(document.root(), "configuration") {
        copy.import(copy.root(), None, document, configuration);
    }
    mask.configuration(&mut copy);
    Configuration::new(copy)
}

/// A difference in words, with neither the old nor the new value of a secret.
pub fn difference(it: &api::Difference, mask: &Mask) -> String {
    mask.changed_secret(&it.id, it.setting.as_deref()).unwrap_or_else(|| mask.text(&it.text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn private_parameters_are_hidden_in_the_configuration_and_in_texts() {
        let metadata =
            r#"<a><parameters><parameter name="Pin_1" private="1"/><parameter name="ip"/></parameters></a>"#;
        let mut mask = Mask::default();
        mask.add_private(flagged(metadata, "private"));
        let cib = r#"<cib><configuration><nvpair name="Pin_1" value="4711"/><nvpair name="passwd" value="hunter2"/>
            <nvpair name="maintenance-reason" value="was hunter2, now pw=4711x"/>
            <nvpair name="ip" value="192.0.2.1"/></configuration></cib>"#;
        let shown = masked(&Document::parse(cib).unwrap(), &mut mask).document.to_string();
        assert!(
            !shown.contains("4711") && !shown.contains("hunter2") && shown.contains("192.0.2.1"),
            "{shown}"
        );
        assert_eq!(mask.text("login with 4711 failed"), "login with ****** failed");
        let changed = api::Difference {
            kind: "primitive".to_owned(),
            id: "f".to_owned(),
            what: api::DifferenceKind::Changed,
            setting: Some("Pin_1".to_owned()),
            before: None,
            after: None,
            text: "f: Pin_1=4711 (was 0815)".to_owned(),
        };
        assert_eq!(difference(&changed, &mask), "f: Pin_1 changed");
    }
}
