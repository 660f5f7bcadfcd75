//! The units that must not run on a host that becomes a node.

use std::collections::BTreeMap;

use change::Configuration;
use scheduler::model::PlanOptions;
use scheduler::state;
use view::health::subjects;

use crate::table::{Kind, Table};
use crate::unit_resources::full_name;

/// The full names of the units whose copy on `node` the cluster would take for a second one, in the order in which to stop them.
/// Clones, unmanaged resources and those that are not probed there are left out. `now` is in epoch seconds.
pub fn exclusive_units(cib: xml::Document, node: &str, now: i64) -> Vec<String> {
    let mut configuration = Configuration::new(cib);
    if configuration.node(node).is_none() {
        let nodes = configuration.section_or_new("nodes");
        configuration.append(nodes, "node", &[("id", node), ("uname", node)]);
    }
    let cib = cib::Cib::without_status(&configuration.document);
    let mut model = state::build(&cib, cib::iso8601::Zone::UTC.at(now).into(), PlanOptions::default());
    let mut all = Vec::from_iter(
        subjects::list(&model).iter().map(|it| (it.checked, model.resources[it.checked].managed)),
    );
    all.sort_unstable();
    scheduler::schedule(&mut model);
    let (table, node) = (Table::of_host(&crate::tables()).0, state::find_node(&model, node));
    let (mut exclusive, mut spared) = (Vec::new(), Vec::new());
    for (id, is_managed) in all.into_iter().rev() {
        let own =
            model.resources[id].agent().filter(|it| matches!(&*it.class, "systemd" | "service" | "lsb"));
        // the unit of the package whose server an OCF agent runs
        let rows =
            table.rows(&subjects::agent_name(&model, id)).into_iter().filter(|it| it.kind == Kind::Boot);
        let packaged = rows.filter_map(|it| Some(it.expand(&BTreeMap::new())?.0));
        let top = &model.resources[model.top_of(id)];
        let is_probed = node.is_none_or(|it| scheduler::actions::may_be_discovered(&model, id, it));
        let list = if is_managed && is_probed && (top.is_primitive() || top.is_group()) {
            &mut exclusive
        } else {
            &mut spared
        };
        list.extend(
            own.map(|it| it.kind.to_string()).into_iter().chain(packaged).filter_map(|it| full_name(&it)),
        );
    }
    exclusive.retain(|it| !spared.contains(it));
    exclusive
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_managed_single_copies_are_exclusive() {
        let unit = |id: &str| format!("<primitive id='{id}' class='systemd' type='{id}'/>");
        let held = |id: &str, name: &str, value: &str| {
            format!(
                "<group id='{id}-g'><meta_attributes id='{id}-m'><nvpair id='{id}-n' name='{name}' value='{value}'/></meta_attributes>{}</group>",
                unit(id)
            )
        };
        let resources = [
            format!("<group id='g'>{}{}</group>", unit("a.socket"), unit("a")),
            "<template id='t' class='lsb' type='script'/><primitive id='h' template='t'/>".to_owned(),
            "<primitive id='i' class='ocf' provider='heartbeat' type='nginx'/>".to_owned(),
            format!("<clone id='c'>{}</clone>", unit("cloned")),
            held("unmanaged", "is-managed", "false"),
            held("paused", "maintenance", "true"),
            unit("local"),
        ];
        let text = format!(
            "<cib><configuration><crm_config/><nodes/><resources>{}</resources><constraints>\
             <rsc_location id='l' rsc='local' node='new' score='-INFINITY' resource-discovery='never'/></constraints></configuration></cib>",
            resources.concat()
        );
        let units = |node| exclusive_units(xml::Document::parse(&text).unwrap(), node, 0);
        assert_eq!(units("new"), ["nginx.service", "script.service", "a.service", "a.socket"]);
        assert!(units("other").contains(&"local.service".to_owned()));
    }
}
