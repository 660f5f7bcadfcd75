//! Each wizard's example makes a configuration without any finding.

use change::{Change, Configuration, Pair, findings};
use wizards::{ALL, Mistake, find};
use xml::Document;

const EMPTY: &str = r#"<cib validate-with="pacemaker-4.0" crm_feature_set="3.20.0" admin_epoch="0" epoch="1"
    num_updates="0"><configuration><crm_config><cluster_property_set id="o">
    <nvpair id="f" name="have-watchdog" value="true"/></cluster_property_set></crm_config>
    <nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes><resources/><constraints/></configuration>
    <status/></cib>"#;

fn answers(given: &[(&str, &str)]) -> Vec<Pair> {
    given.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
}

fn made(changes: &[Change]) -> Result<Configuration, String> {
    let mut configuration = Configuration::new(Document::parse(EMPTY).expect("well-formed"));
    for change in changes {
        change::apply(&mut configuration, change, false).map_err(|refusal| refusal.to_string())?;
    }
    Ok(configuration)
}

#[test]
fn examples_make_sound_configurations() {
    for wizard in ALL {
        let first = find("dlm").filter(|_| wizard.parameter("locking").is_some());
        let changes: Vec<Change> = first
            .into_iter()
            .chain([wizard])
            .flat_map(|it| it.changes(&answers(it.example)).unwrap())
            .collect();
        let configuration = made(&changes).unwrap_or_else(|error| panic!("{}: {error}", wizard.name));
        let now = cib::iso8601::Zone::UTC.at(1_700_000_000);
        let found: Vec<String> = findings::findings(&configuration.document, now)
            .into_iter()
            .map(|finding| finding.text)
            .collect();
        assert!(found.is_empty(), "{}: {found:?}\n{}", wizard.name, configuration.document.to_pretty());
        assert!(!configuration.resources().is_empty(), "{} makes nothing", wizard.name);
    }
}

#[test]
fn a_second_use_of_an_id_is_refused() {
    let wizard = find("address").unwrap();
    let changes = wizard.changes(&answers(wizard.example)).unwrap();
    assert_eq!(made(&[changes.clone(), changes].concat()).err().unwrap(), "the id 'vip' is already in use");
}

#[test]
fn all_mistakes_are_told_at_once() {
    let wizard = find("virtual-ip").unwrap();
    let mistakes = wizard.changes(&answers(&[("ip", "here"), ("colour", "red")])).unwrap_err();
    let [Mistake::Unknown { name }, Mistake::Missing { name: "id", .. }, Mistake::Wrong { name: "ip", .. }] =
        &mistakes[..]
    else {
        panic!("{mistakes:?}");
    };
    assert_eq!(name, "colour");
}

#[test]
fn names_are_unique_and_sorted_by_category() {
    let names: Vec<&str> = ALL
        .iter()
        .flat_map(|wizard| [wizard.name].into_iter().chain(wizard.other_names.iter().copied()))
        .collect();
    let mut unique = names.clone();
    unique.sort_unstable();
    unique.dedup();
    assert_eq!(unique.len(), names.len());
    assert!(ALL.is_sorted_by_key(|wizard| wizard.category));
}
