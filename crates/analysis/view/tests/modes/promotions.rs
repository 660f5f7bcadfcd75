//! `promoted-max` holds in each case with a promoted instance, bundles included, when its node is disturbed.

use cib::Cib;
use cib::iso8601::Zone;
use cib::value::Role;
use scheduler::model::{PlanOptions, Resource};
use test_data::scheduler::Input;
use view::simulation::set_transient;

test_data::test_scheduler_inputs!(maintenance_and_standby_promote_no_extra_instance);

fn maintenance_and_standby_promote_no_extra_instance(inputs: &[Input]) {
    let mut checked = 0;
    for Input { name, text } in inputs.iter().filter(|it| it.text.contains("promote")) {
        let (document, now) = super::input(text);
        let (cib, _) = Cib::from_document(&document);
        let now = Zone::UTC.at(now).into();
        let model = scheduler::state::build(&cib, now, PlanOptions::default());
        let Some((id, instance)) = model.resources.iter().find(|(_, it)| is_promoted(it)) else { continue };
        let Some(clone) = model.resources[model.top_of(id)].clone_settings() else { continue };
        let (primitive, node) = (&instance.configured_id, instance.active_on[0]);
        let launcher = scheduler::state::launcher_of_node(&model, node);
        let host = launcher.and_then(|it| model.resources[it].active_on.first().copied()).unwrap_or(node);
        for setting in ["maintenance", "standby"] {
            let mut document = document.clone();
            set_transient(&mut document, &model.nodes[host].name, setting, "true");
            for (_, other) in model.nodes.iter().filter(|(id, it)| it.online && ![node, host].contains(id)) {
                set_transient(&mut document, &other.name, &format!("master-{primitive}"), "INFINITY");
            }
            let (cib, _) = Cib::from_document(&document);
            let plan = scheduler::plan(&cib, now, PlanOptions::default());
            let instances = || plan.model.resources.values().filter(|it| it.configured_id == *primitive);
            let has = |it: &Resource, operation: &str| {
                plan.graph
                    .actions()
                    .any(|action| *action.operation == *operation && action.instance.as_ref() == Some(&it.id))
            };
            let before = instances().filter(|it| is_promoted(it)).count();
            let after =
                instances().filter(|it| has(it, "promote") || is_promoted(it) && !has(it, "demote")).count();
            assert!(
                after <= before.max(clone.promoted_max as usize),
                "{name}, {setting}: {after} of {primitive}"
            );
            checked += 1;
        }
    }
    assert!(checked > 0, "no case has a promoted instance");
}

fn is_promoted(it: &Resource) -> bool {
    it.is_primitive() && it.current_role == Role::Promoted && !it.active_on.is_empty()
}
