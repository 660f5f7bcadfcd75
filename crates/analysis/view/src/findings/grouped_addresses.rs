//! Names the addresses of replicated databases that are in the group of another service.

use change::services::{Kind, Services};
use cib::config::Constraint;

use super::{Cluster, Finding, Severity};
use crate::why::Remedy;

pub(super) fn findings(cluster: Cluster<'_>) -> Vec<Finding> {
    let configuration = &cluster.cib.configuration;
    let services = Services::of_typed(configuration);
    let of_constraint = |constraint: &Constraint| {
        let Constraint::Colocation(it) = constraint else { return None };
        let is_with_primary = matches!(it.with_rsc_role.as_deref(), Some("Promoted" | "Master"));
        let database =
            services.find(it.with_rsc.as_deref()?).filter(|it| it.is_database() && is_with_primary)?;
        let (address, name) = (it.rsc.as_deref()?, &database.name);
        let service = services.find(address).filter(|it| !it.is_database())?;
        let is_shared = service.part(address)?.kind == Kind::Address && service.main_parts().next().is_some();
        // a database that has another address does not need this one
        if !is_shared || database.addresses().next().is_some() {
            return None;
        }
        let others =
            Vec::from_iter(service.parts.iter().filter(|it| it.top == service.top && it.id != address));
        let (separate, user) = match others[..] {
            [only] => (format!("pcs resource ungroup {}", service.top), &only.id),
            _ => (format!("pcs resource group remove {} {address}", service.top), &service.top),
        };
        let what = format!("{address}, the address of {name}, is in the group {}", service.top);
        let why = format!(
            "a failure of {user} can move the primary, and a stop of the group cuts off the clients of {name}"
        );
        let fix = Remedy::Steps(format!(
            "{separate}; pcs constraint colocation add {user} with {address} INFINITY influence=false; \
             pcs constraint order {address} then {user}"
        ));
        let finding = Finding::new(83, Severity::Warning, what, why, fix).interrupting();
        Some(Finding { resources: vec![name.clone()], ..finding })
    };
    configuration.constraints.iter().filter_map(of_constraint).collect()
}
