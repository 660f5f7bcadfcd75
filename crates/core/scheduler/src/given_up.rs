//! What is left of a plan that outgrew its budget: nodes that must be fenced are, and nothing else is begun.

use std::collections::BTreeSet;

use crate::model::{Model, Name, PlanOptions, Severity};
use crate::{Plan, actions, graph, ordering, placement, state};
use cib::iso8601::Clock;

/// So many resources are named as the ones that took most.
const MOST_NAMES: usize = 5;

/// The plan for a CIB for which `spent` could not be finished.
pub(crate) fn plan<'a>(cib: &'a cib::Cib, clock: Clock, options: PlanOptions, spent: Model<'_>) -> Plan<'a> {
    let text = text(&spent);
    drop(spent);
    let mut model = state::build(cib, clock, options);
    placement::unpack_tickets(&mut model);
    leave_all_as_it_is(&mut model);
    ordering::nodes::create_alone(&mut model);
    actions::summarize_fencing(&mut model);
    model.notice(Severity::Error, text, None);
    let graph = graph::build(&mut model);
    Plan { graph, cuts: Vec::new(), model }
}

fn text(spent: &Model<'_>) -> String {
    let mut names: Vec<&Name> = Vec::new();
    let costliest = spent.budget.costliest(10 * MOST_NAMES).into_iter();
    let mut known = BTreeSet::new();
    let roots = costliest.map(|resource| spent.root_of(resource)).filter(|root| known.insert(*root));
    names.extend(roots.take(MOST_NAMES).map(|root| &spent.resources[root].id));
    let names = names.iter().map(|name| &***name).collect::<Vec<_>>().join(", ");
    format!(
        "The scheduler exceeded its work limit, so nothing is started, stopped or moved until the configuration \
         is simpler; most of the work is for the constraints and instances of {names}"
    )
}

fn leave_all_as_it_is(model: &mut Model<'_>) {
    for resource in model.resources.ids() {
        let place = state::current_node(model, resource);
        let it = &mut model.resources[resource];
        it.next_role = it.current_role;
        it.assigned = place.filter(|_| it.is_primitive());
        it.provisional = false;
    }
}
