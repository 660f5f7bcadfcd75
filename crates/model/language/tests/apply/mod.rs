//! Applying an export changes nothing, and applying one with an edited value changes exactly that value.

use change::Configuration;
use change::preserve::Preserve;
use cib::origin::{Item, Origins};
use cib::patchset::{Options, Patchset};
use test_data::scheduler::Input;
use xml::{Document, Element, NodeId};

use super::{Nobody, loaded, shown};

fn read(cluster: &Document, text: &str) -> Document {
    let statements = language::statements(text).expect("valid words");
    let objects = statements.iter().map(|it| language::object(it, &Nobody).expect("a valid statement"));
    language::standalone(cluster, objects.collect(), true).expect("a consistent file")
}

fn applied(cluster: &Document, file: &Document, prune: bool) -> Document {
    let mut after = Configuration::new(cluster.clone());
    change::wanted::reach(&mut after, file, prune).expect("known nodes");
    Preserve { agents: Some(&Origins::default()), state: !prune, cluster: true }
        .restore(cluster, &mut after.document);
    after.document
}

/// The values that neither an agent nor the cluster owns.
fn editable(cib: &Document) -> Vec<(NodeId, &'static str)> {
    let is_owned = |it: Element<'_>| {
        let (kind, setting) =
            (it.parent().and_then(Element::parent).map_or("", Element::name), it.attr("name"));
        Item { kind, id: "", setting }.well_known().is_some()
            || setting.is_some_and(change::properties::is_of_cluster)
            || setting == Some("fence-proven")
            || it.attr("id").is_some_and(|id| Item::location(id).well_known().is_some())
    };
    let all = cib
        .root_element()
        .children_named("configuration")
        .flat_map(Element::descendants)
        .filter(|it| !is_owned(*it));
    let names = ["value", "score", "timeout", "interval", "devices", "node", "replicas", "hours"];
    all.flat_map(|it| {
        names.into_iter().filter(move |name| it.attr(name).is_some()).map(move |name| (it.id(), name))
    })
    .collect()
}

/// Tries at most so many values of each input.
fn check(inputs: &[Input], most: usize) {
    let mut problems = Vec::new();
    for (seed, Input { name, text }) in inputs.iter().enumerate() {
        let whole = Document::parse(text).expect("input is XML");
        let cib = whole.extract_without(whole.root(), whole.child(whole.root(), "status"));
        let values = editable(&cib);
        let step = values.len().div_ceil(most).max(1);
        let edits = values.iter().skip(seed % step).step_by(step).map(Some);
        for (number, edit) in (seed..).zip([None].into_iter().chain(edits)) {
            let mut edited = cib.clone();
            if let Some(&(element, name)) = edit {
                edited.set_attribute(
                    element,
                    name,
                    if matches!(name, "timeout" | "interval") { "4711s" } else { "4711" },
                );
            }
            for (file, prune) in [(&edited, number % 2 == 0), (&read(&cib, &shown(&edited)), number % 2 == 1)]
            {
                let wrong = Patchset::compare(&edited, &applied(&cib, file, prune), Options::default());
                problems.extend(
                    wrong.map(|it| format!("{name}, {edit:?}: {:.500}", it.to_document().to_string())),
                );
            }
        }
    }
    assert!(problems.is_empty(), "{}:\n{}", problems.len(), problems.join("\n"));
}

test_data::test_scheduler_inputs!(only_the_edited_value_changes);

fn only_the_edited_value_changes(inputs: &[Input]) {
    check(inputs, 1);
}

const CLUSTER: &str = "node n1 attributes pg-data-status=DISCONNECT site=a
primitive db ocf:x:A params 2: rule site eq a port=1 params 1: port=2 meta target-role=Stopped op monitor interval=5s
primitive ip ocf:x:B
primitive web ocf:x:B
order o Mandatory: db ip web
location drbd-fence-by-handler-db db rule -inf: #uname ne n1
property SAPHanaSR: hana_ha1_site_srHook_S2=SFAIL
property cib-bootstrap-options: batch-limit=1
property second: batch-limit=7
rsc_defaults day: rule date spec hours=9-16 resource-stickiness=INFINITY
rsc_defaults night: resource-stickiness=0
";

#[test]
fn every_value_of_several_sets_can_be_changed() {
    check(&[Input { name: "sets".to_owned(), text: loaded(CLUSTER).unwrap().to_string() }], usize::MAX);
}

#[test]
fn partial_files_converge() {
    let cib = loaded(CLUSTER).unwrap();
    for (file, from, to) in [
        ("property batch-limit=2\nproperty x=1", "batch-limit=1", "batch-limit=2 x=1"),
        ("property third: site2=ok", "limit=7", "limit=7\nproperty third: site2=ok"),
        ("order o Mandatory: web db ip", "db ip web", "web db ip"),
        ("node n1 attributes pg-data-status=LATEST lpa_prd_lpt=1 site=b", "site=a", "site=b"),
        (
            "primitive db ocf:x:A op monitor interval=5s",
            "params 2: rule site eq a port=1 params 1: port=2",
            "",
        ),
        ("property other: hana_ha1_site_srHook_S2=SOK\nlocation drbd-fence-old db -inf: n1", "", ""),
    ] {
        let once = applied(&cib, &read(&cib, file), false);
        assert_eq!(shown(&once), shown(&loaded(&CLUSTER.replace(from, to)).unwrap()), "{file}");
        assert_eq!(applied(&once, &read(&once, file), false), once, "{file}");
    }
}

#[test]
fn pruning_keeps_what_hooks_wrote_as_long_as_its_resource_exists() {
    let cib = loaded(CLUSTER).unwrap();
    let pruned = |file| shown(&applied(&cib, &read(&cib, file), true));
    let text = pruned("primitive db ocf:x:A");
    assert!(text.contains("drbd-fence") && text.contains("SFAIL") && !text.contains("Stopped"), "{text}");
    assert!(!pruned("primitive ip ocf:x:B").contains("drbd-fence"));
}

#[test]
fn ms_becomes_a_promotable_clone_in_a_new_cluster() {
    let cluster = Document::parse("<cib validate-with='pacemaker-4.0'/>").unwrap();
    let expected = loaded("primitive d ocf:x:A\nclone m d meta notify=true promotable=true").unwrap();
    assert_eq!(shown(&read(&cluster, "primitive d ocf:x:A\nms m d meta notify=true")), shown(&expected));
}

#[test]
fn every_value_of_the_reference_clusters_can_be_changed() {
    #[allow(clippy::disallowed_methods, reason = "fixtures are files")]
    let files = std::fs::read_dir("../../dev/test-data/reference").unwrap().map(|it| it.unwrap().path());
    let files = files.filter(|it| it.extension().is_some_and(|it| it == "xml"));
    let inputs: Vec<_> =
        files.map(|it| Input { name: it.display().to_string(), text: test_data::read(&it) }).collect();
    assert!(!inputs.is_empty());
    check(&inputs, usize::MAX);
}
