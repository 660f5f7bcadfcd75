//! Names the addresses of replicated databases that are in the group of another service.

use change::services::with_primary;

use super::{Cluster, Finding, Severity};
use crate::why::Remedy;

/// Only an address with a colocation of its own would still follow the primary outside the group.
pub(super) fn findings(cluster: Cluster<'_>) -> Vec<Finding> {
    let of_address = |(address, _): (&str, &str)| {
        let service = cluster.health.named.find(address)?;
        let (group, name) = (&service.top, service.part(address)?.database.as_ref()?);
        let what = format!("{address}, the address of {name}, is in the group {group}");
        let why = format!(
            "a failure in that group can move the primary, and its stop cuts off the clients of {name}"
        );
        // the group stays, because it may have settings and constraints
        let fix = Remedy::Steps(format!(
            "pcs resource group remove {group} {address}; pcs constraint colocation add {group} with {address} INFINITY \
             influence=false; pcs constraint order {address} then {group}"
        ));
        let finding = Finding::new(83, Severity::Warning, what, why, fix).interrupting();
        Some(Finding { resources: vec![name.clone()], ..finding })
    };
    with_primary(&cluster.cib.configuration).filter_map(of_address).collect()
}
