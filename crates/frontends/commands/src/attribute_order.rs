//! The order of XML attributes, for programs such as PCP that read them by position (rule 5b.14.2).

use xml::{Document, NodeId};

/// These go to the end of their element, which leaves the order of Pacemaker 2.1.5 at its beginning.
const LAST: [(&str, &[&str]); 6] = [
    ("resource", &["removed", "maintenance"]),
    ("group", &["maintenance"]),
    ("clone", &["maintenance"]),
    ("bundle", &["maintenance"]),
    ("resource_history", &["removed"]),
    (
        "cluster_options",
        &[
            "symmetric-cluster",
            "no-quorum-policy",
            "maintenance-mode",
            "stop-all-resources",
            "stonith-timeout-ms",
            "priority-fencing-delay-ms",
            "fencing-enabled",
            "fencing-timeout-ms",
        ],
    ),
];

/// PCP exports its configuration to the commands that it runs.
pub(crate) fn is_caller_pcp() -> bool {
    std::env::var_os("PCP_VERSION").is_some()
}

/// Arranges the output of `crm_mon -X`. PCP gets no `maintenance` of resources, which it does not report: 6.3 accepts it
/// only before `managed`, and 6.0 only elsewhere.
pub(crate) fn arrange_status(document: &mut Document, is_for_pcp: bool) {
    for id in Vec::from_iter(document.descendants(document.root())) {
        let Some((element, names)) = LAST.into_iter().find(|it| it.0 == document.name(id)) else { continue };
        names.iter().for_each(|name| move_to_end(document, id, name));
        if is_for_pcp && element == "resource" {
            document.remove_attribute(id, "maintenance");
        }
    }
}

/// Makes `cib-last-written` the sixth attribute of a printed CIB. The others keep their order, on which digests depend.
pub fn arrange_cib(text: &mut String) {
    const WRITTEN: &str = "cib-last-written";
    let Some(tag) = text.lines().next().filter(|it| it.starts_with("<cib ")) else { return };
    let tag = tag.trim_end_matches(['/', '>']);
    let Ok(mut document) = Document::parse(&format!("{tag}/>")) else { return };
    let root = document.root();
    let others = document.attributes(root).map(|it| it.0.to_owned()).filter(|name| name != WRITTEN);
    let later = Vec::from_iter(others.skip(5));
    move_to_end(&mut document, root, WRITTEN);
    later.iter().for_each(|name| move_to_end(&mut document, root, name));
    let length = tag.len();
    text.replace_range(..length, document.start_tag_to_string(root).trim_end_matches(['/', '>']));
}

fn move_to_end(document: &mut Document, id: NodeId, name: &str) {
    if let Some(value) = document.attribute(id, name).map(str::to_owned) {
        document.remove_attribute(id, name);
        document.set_attribute(id, name, &value);
    }
}
