//! Valid settings that Pacemaker 2 acts on and Systole does not.

use xml::{Document, Element};

const REMOVED: &str = "Pacemaker 3 has removed it too";
const NO_LISTENER: &str = "Systole does not serve the CIB over the network; use ssh or the web console";

/// A sentence for each such setting in a CIB.
pub fn settings(document: &Document) -> Vec<String> {
    let root = document.element(document.root());
    let ports = ["remote-tls-port", "remote-clear-port"]
        .into_iter()
        .filter(|it| root.attr(it).is_some_and(|port| port != "0"));
    let elements = root.child("configuration").into_iter().flat_map(Element::descendants);
    let others = elements.filter_map(|element| {
        let (name, why) = ignored(element)?;
        let id = element.attr("id").or_else(|| element.parent()?.attr("id")).unwrap_or_default();
        Some(format!("{name} in '{id}' has no effect: {why}"))
    });
    ports.map(|name| format!("{name} has no effect: {NO_LISTENER}")).chain(others).collect()
}

/// The name of the setting, and the reason.
fn ignored(element: Element<'_>) -> Option<(&str, &'static str)> {
    let name = element.attr("name").unwrap_or_default();
    Some(match (element.parent()?.name(), element.name(), name) {
        ("cluster_property_set", _, "election-timeout") => (name, "the DC is chosen without an election"),
        ("cluster_property_set", _, "cluster-ipc-limit") => (name, "the queues have fixed limits"),
        ("cluster_property_set", _, "remove-after-stop")
        | ("meta_attributes", _, "restart-type" | "can_fail" | "role_after_failure") => (name, REMOVED),
        ("instance_attributes", _, "action") if is_ignored_fence_action(element) => {
            (name, "use pcmk_off_action and pcmk_reboot_action")
        }
        ("rsc_colocation" | "rsc_order", "lifetime", _) => ("lifetime", "the constraint always applies"),
        (_, "date_spec", _) if element.attr("moon").is_some() => ("moon", REMOVED),
        (_, "rkt", _) => ("rkt", "the bundle cannot run; use podman or docker"),
        _ if element.attr("class") == Some("upstart") => ("the class upstart", "the resource cannot run"),
        _ => return None,
    })
}

/// Whether a pair `action` belongs to a fence device and has a value that Pacemaker 2 sends in place of `off` and `reboot`.
fn is_ignored_fence_action(pair: Element<'_>) -> bool {
    let resource = pair.parent().and_then(Element::parent);
    resource.is_some_and(|it| it.attr("class") == Some("stonith"))
        && !matches!(pair.attr("value"), None | Some("" | "off" | "reboot"))
}
