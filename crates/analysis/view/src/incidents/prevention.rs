//! What would have prevented an incident, or shortened it. The commands exist beside Pacemaker too.

use api::Event;

use super::{Fields, Kind};
use crate::preview::duration;

/// From this monitor interval on, in milliseconds, finding the failure takes longer than a usual recovery.
const LONG_INTERVAL: u64 = 20_000;

pub(super) fn of_failure(event: &Event, is_pacemaker: bool) -> Vec<String> {
    let (id, node, action) = (event.resource(), event.field("node"), event.field("action"));
    let limit = duration(event.number("executed"));
    let advice = match (action, event.has_timed_out()) {
        ("stop", true) => {
            format!(
                "A failed stop leads to fencing. Find out what {id} was waiting for on {node}; if it was only slow, give its stop more than {limit}"
            )
        }
        ("stop", false) => {
            format!("A failed stop leads to fencing. Remove what kept {id} from stopping on {node}")
        }
        (_, true) => format!(
            "If {id} was only slow, give its {action} a timeout of more than {limit}. Check the load and the storage of {node}"
        ),
        ("monitor", false) => {
            format!("The cluster only reacted: look for the cause in the log of {id} on {node}")
        }
        _ => format!(
            "Run 'systole verify' on {node} after changes there: it finds missing programs, users and files before a {action} fails"
        ),
    };
    let is_late = event.number("interval") >= LONG_INTERVAL && event.number("detected_after") == 0;
    let sooner = if is_pacemaker { "a shorter interval" } else { "fast-detection=true" };
    let interval = duration(event.number("interval"));
    let late = is_late
        .then(|| format!("{id} is monitored every {interval}; with {sooner}, a crash is noticed sooner"));
    [advice].into_iter().chain(late).collect()
}

pub(super) fn of_kind(kind: Kind, node: &str) -> Option<String> {
    Some(match kind {
        Kind::LostNode => {
            format!(
                "{node} has crashed, hung, or lost its power or network: look at the end of its previous boot's journal, and at its BMC or hypervisor"
            )
        }
        Kind::Split => {
            "A second Corosync link, on another network, keeps the nodes together when one fails".to_owned()
        }
        Kind::Fencing => {
            format!(
                "Repair the fence device of {node}, and test it. A second fencing level takes over when the first fails"
            )
        }
        Kind::Attribute => {
            "If the fault was brief, more dampening or more targets for that attribute's agent avoid the move"
                .to_owned()
        }
        Kind::Change => {
            "'systole pcs ... --dry-run' shows beforehand which services a change interrupts".to_owned()
        }
        Kind::Join => "With resource-stickiness, services do not move back when a node returns".to_owned(),
        Kind::Failure | Kind::Shutdown | Kind::Request | Kind::Other => return None,
    })
}
