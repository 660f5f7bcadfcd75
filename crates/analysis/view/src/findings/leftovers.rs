//! Nodes that the CIB has, but `corosync.conf` does not.

use super::{Finding, NO_FENCING, Severity};
use crate::why::Remedy;

pub(super) const LEFTOVER: u32 = 62;

/// Names each of them, in place of the advice to start or fence it. What it does to services is still reported.
pub(super) fn explain(leftovers: &[String], found: &mut Vec<Finding>) {
    for name in leftovers {
        let remedy = Remedy::Steps(format!(
            "if that host runs no services, remove it with 'crm_node --force --remove {}'; or add it to corosync.conf",
            api::shell_word(name)
        ));
        let starts_it = |it: &Finding| matches!(&it.remedy, Remedy::Node { node, .. } if node == name);
        found.retain(|it| {
            it.severity == Severity::Critical
                || !it.resources.is_empty()
                || !starts_it(it) && it.node.as_ref() != Some(name)
        });
        let fences_it = |it: &Finding| it.number == NO_FENCING && it.node.as_ref() == Some(name);
        found
            .iter_mut()
            .filter(|it| starts_it(it) || fences_it(it))
            .for_each(|it| it.remedy = remedy.clone());
        let what = format!("{name} is a leftover: the CIB has this node, but corosync.conf does not");
        let why = "it has no vote and cannot join, and the cluster may try to fence it when it starts";
        found.push(Finding {
            node: Some(name.clone()),
            ..Finding::new(LEFTOVER, Severity::Warning, what, why, remedy)
        });
    }
}
