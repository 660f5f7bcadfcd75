//! A configuration that is shown as text, and read into an empty cluster, leads to the same plan.

use std::collections::BTreeSet;

use fuzz::target::Features;
use fuzz::{corpus, crm};
use test_data::scheduler::Input;
use view::simulation::{Keep, Options, simulate};
use xml::Document;

/// What would be done and in which order, without the numbers of actions.
fn plan(document: &Document) -> BTreeSet<String> {
    let options = Options { keep: Keep::EVERYTHING, quiet: true, clock: 1_700_000_000, ..Options::default() };
    let dot = simulate(document.clone(), &options).dot.unwrap_or_default();
    dot.lines().map(str::to_owned).collect()
}

/// The configuration read again from its text, with the status of the original.
fn again(document: &Document) -> Document {
    let mut new = crm::loaded(&crm::shown(document), &mut Features::new());
    let root = new.root();
    for (name, value) in document.attributes(document.root()) {
        new.set_attribute(root, name, value);
    }
    if let Some(old) = new.child(root, "status") {
        new.remove(old);
    }
    if let Some(status) = document.child(document.root(), "status") {
        new.import(root, None, document, status);
    }
    new
}

test_data::test_scheduler_inputs!(recorded_configurations_keep_their_plans);

fn recorded_configurations_keep_their_plans(inputs: &[Input]) {
    let mut other = Vec::new();
    let mut count = 0;
    for (number, input) in corpus::kept_and(inputs).iter().enumerate() {
        let Ok(mut document) = Document::parse_bytes(input) else { continue };
        if cib::upgrade::upgrade(&mut document).is_err() {
            continue;
        }
        count += 1;
        let (before, after) = (plan(&document), plan(&again(&document)));
        if before != after {
            let differs: Vec<&String> = before.symmetric_difference(&after).take(4).collect();
            other.push(format!("{number}: {differs:?}"));
        }
    }
    assert!(count > inputs.len() / 2, "only {count} inputs could be read");
    assert!(other.is_empty(), "{} of {count} have another plan:\n{}", other.len(), other.join("\n"));
}
