//! Names the groups whose service check judges only one of their units, although nobody has chosen that.

use change::Configuration;
use change::check_scope::left_out;
use change::unit_settings::{SCOPE, UnitSettings};

use super::{Finding, Severity};
use crate::why::Remedy;

pub(super) fn findings(configuration: &Configuration) -> Vec<Finding> {
    let units = UnitSettings::all(configuration);
    units.iter().filter(|it| it.check.is_some()).filter_map(|it| finding(&units, it)).collect()
}

fn names(units: &[&UnitSettings]) -> String {
    Vec::from_iter(units.iter().map(|it| &*it.resource)).join(", ")
}

fn finding(units: &[UnitSettings], owner: &UnitSettings) -> Option<Finding> {
    let ([before, after], id, group) = (left_out(units, owner), &owner.resource, owner.group.as_ref()?);
    // units that inherit one check share one finding
    if before.iter().any(|it| it.check.is_some()) {
        return None;
    }
    let (number, others, what, why) = if after.is_empty() {
        let what = format!("the service check of {id} does not cover {}", names(&before));
        (
            67,
            &before,
            what,
            format!("a hang there restarts only {id}, and the outage lasts until {group} moves"),
        )
    } else {
        let what = format!(
            "{group} may not start: the service check of {id} runs before the start of {}",
            names(&after)
        );
        (
            66,
            &after,
            what,
            "if the check needs a later unit, the next start or move fails on every node".to_owned(),
        )
    };
    let is_shared = after.iter().any(|it| it.check.is_some());
    // units that were added apart may be separate services on one address
    let is_one_service = is_shared || others.iter().any(|it| it.service() == owner.service());
    let severity = if is_one_service { Severity::Warning } else { Severity::Note };
    let target = if is_shared { group } else { id };
    let fix = Remedy::Meta(target.clone(), SCOPE, "group".to_owned());
    (!others.is_empty()).then(|| Finding {
        resources: vec![id.clone()],
        caution: Some(format!("If the check is only about {id}, set {SCOPE}=unit instead")),
        ..Finding::new(number, severity, what, why, fix)
    })
}
