//! What the gate needs to know of the configuration.

use crate::{Host, Role};

/// How much proof the administrator has given up for a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Waiver {
    None,
    /// The host counts as empty unless the resource was started or found there.
    Unknown,
    /// The host is ignored.
    All,
}

/// The answers must come from the configuration, never from a plan.
pub trait Policy {
    /// On how many hosts the resource may have this role; `None` is no limit.
    fn limit(&self, resource: &str, role: Role) -> Option<usize>;

    /// The resources whose copies count against that limit: it alone, or all instances of a unique clone.
    fn counted_with<'a>(&'a self, resource: &'a str, _role: Role) -> Vec<&'a str> {
        vec![resource]
    }

    /// Whether its instances had this name before their clone became unique, anonymous or smaller. Such a one counts against the
    /// limit of promotions, but only where it was promoted.
    fn is_former_name(&self, _resource: &str, _name: &str) -> bool {
        false
    }

    /// Whether it may start only after all absent nodes are fenced.
    fn requires_fencing(&self, resource: &str) -> bool;

    /// The waiver for one resource, or the one that holds for all. The first is never less than the second.
    fn waiver(&self, resource: Option<&str>, host: &Host) -> Waiver;

    /// Whether it is a remote host that the cluster may neither connect to nor fence.
    fn is_out_of_reach(&self, _host: &Host) -> bool {
        false
    }
}
