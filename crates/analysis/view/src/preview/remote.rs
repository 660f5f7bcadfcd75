//! The loss of a node that is no member. The scheduler learns of it only through a resource: the connection, or the launcher.

use cib::Cib;
use scheduler::model::PlanOptions;
use scheduler::state;

use super::Trial;
use crate::simulation::Injections;

impl Trial {
    /// Replaces the loss of such nodes by the results that follow from it. A remote host stays off; a guest is started again.
    pub(super) fn lose_remote_nodes(&mut self, mut injections: Injections) -> Injections {
        if injections.down.is_empty() && injections.fail.is_empty() {
            return injections;
        }
        let (cib, _) = Cib::from_document(&self.document);
        let model = state::build(&cib, self.now, PlanOptions::default());
        for node in model.nodes.ids() {
            let (name, launcher) =
                (model.nodes[node].name.to_string(), state::launcher_of_node(&model, node));
            let is_down = injections.down.contains(&name);
            let Some(resource) = launcher
                .or(model.nodes[node].connection)
                .filter(|_| is_down || injections.fail.contains(&name))
            else {
                continue;
            };
            injections.fail.retain(|other| *other != name);
            let resource = &model.resources[resource];
            let (operation, code) = if is_down && launcher.is_none() { ("stop", 0) } else { ("asyncmon", 1) };
            let hosts = resource.active_on.iter().map(|host| &model.nodes[*host].name);
            injections
                .operations
                .extend(hosts.map(|host| format!("{}_{operation}_0@{host}={code}", resource.id)));
            if launcher.is_some() {
                self.course.lose(&name);
                continue;
            }
            for member in model.nodes.values().filter(|it| !it.is_pacemaker_remote()) {
                self.set_transient(
                    &member.name,
                    &format!("fail-count-{}#start_0", resource.id),
                    Some("INFINITY"),
                );
            }
        }
        injections
    }
}
