//! What is shown makes the same configuration when it is read again.

mod apply;

use language::{Agents, Existing, object, objects, put, show, statements};
use test_data::scheduler::Input;
use xml::Document;

struct Nobody;

impl Agents for Nobody {
    fn find(&self, _: &str) -> Option<(String, Option<String>)> {
        None
    }
}

fn shown(cib: &Document) -> String {
    show(cib, &objects(cib), &[], &Nobody)
}

fn loaded(text: &str) -> Result<Document, String> {
    let mut cib = Document::parse(
        "<cib><configuration><crm_config/><nodes/><resources/><constraints/></configuration><status/></cib>",
    )
    .map_err(|error| error.to_string())?;
    for statement in statements(text).map_err(|fault| fault.to_string())? {
        let object = object(&statement, &Nobody).map_err(|fault| fault.to_string())?;
        put(&mut cib, object, Existing::Refuse).map_err(|fault| fault.to_string())?;
    }
    Ok(cib)
}

test_data::test_scheduler_inputs!(recorded_configurations_come_back);

/// That they have the same plans is a test of `fuzz`.
fn recorded_configurations_come_back(inputs: &[Input]) {
    let mut problems = Vec::new();
    for Input { name, text } in inputs {
        let cib = Document::parse(text).expect("input is XML");
        let before = shown(&cib);
        match loaded(&before).map(|cib| shown(&cib)) {
            Ok(after) if after == before => {}
            Ok(after) => {
                let differs = before.lines().zip(after.lines()).find(|(one, other)| one != other);
                problems.push(format!("{name}: {differs:?}"));
            }
            Err(error) => problems.push(format!("{name}: {error}")),
        }
    }
    assert!(problems.is_empty(), "{}:\n{}", problems.len(), problems.join("\n"));
}

/// Its levels have numbers that the language has no words for.
#[test]
fn a_topology_that_is_shown_as_xml_comes_back() {
    let text = "xml <fencing-topology> \\\n  <fencing-level id=\"a\" target=\"n1\" index=\"2\" devices=\"F\"/> \\\n\
                </fencing-topology>\n";
    let before = shown(&loaded(text).unwrap());
    assert!(before.contains("index=\"2\""), "{before}");
    assert_eq!(shown(&loaded(&before).unwrap()), before);
}

/// As `crm configure load update` does it.
#[test]
fn a_resource_that_is_there_takes_its_new_form_in_its_place() {
    let mut cib =
        loaded("primitive a ocf:x:A\nprimitive b ocf:x:B\ngroup g a b\nprimitive c ocf:x:C\n").unwrap();
    for text in ["primitive a ocf:x:A meta priority=1", "primitive c ocf:x:C meta priority=1"] {
        let statement = &statements(text).unwrap()[0];
        put(&mut cib, object(statement, &Nobody).unwrap(), Existing::Merge).unwrap();
    }
    let text = shown(&cib);
    assert!(text.contains("group g a b") && text.matches("priority=1").count() == 2, "{text}");
}

#[test]
fn values_that_are_set_again_keep_their_ids() {
    let mut cib = loaded("property a=1\n").unwrap();
    let again = statements("property cib-bootstrap-options: a=2\n").unwrap();
    put(&mut cib, object(&again[0], &Nobody).unwrap(), Existing::Replace).unwrap();
    let pair = "<nvpair name=\"a\" value=\"2\" id=\"cib-bootstrap-options-a\"/>";
    assert!(cib.to_string().contains(pair), "{cib}");
}
