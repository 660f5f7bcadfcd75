//! Which units a service check judges (rule 4.6.16).
//!
//! In the group `nginx php-fpm`, the check can pass only after the start of `php-fpm`, so that start waits for it. Either unit may be
//! the one that hangs, so the monitor of `nginx` reports a failure: the recovery of a group's member restarts all later ones.

use crate::Configuration;
use crate::unit_settings::{SCOPE, Scope, UnitSettings};

/// A configured check with the units that it judges.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScopedCheck {
    /// As it is configured, so it may be invalid.
    pub check: String,
    /// The unit that has the check, and its timeouts.
    pub owner: UnitSettings,
    /// The units that are restarted when it fails, in the order of their start. There is at least one, and each belongs to one check.
    pub members: Vec<UnitSettings>,
    /// The members, and the later units of the same service that have a check of their own.
    pub needed: Vec<UnitSettings>,
    /// The units of the group that start before the first member, and so stop after it.
    pub earlier: Vec<UnitSettings>,
}

impl ScopedCheck {
    /// `units`: all of the configuration, in its order.
    pub fn all(units: &[UnitSettings]) -> Vec<ScopedCheck> {
        let groups = units.chunk_by(|one, next| one.group.is_some() && one.group == next.group);
        groups.flat_map(|group| (0..group.len()).filter_map(move |at| of_owner(group, at))).collect()
    }

    /// The unit whose recurring monitor runs the check.
    pub fn first(&self) -> &UnitSettings {
        self.members.first().unwrap_or(&self.owner)
    }

    /// The unit whose start waits for the check.
    pub fn last(&self) -> &UnitSettings {
        self.needed.last().unwrap_or(&self.owner)
    }

    pub fn judges(&self, resource: &str) -> bool {
        self.members.iter().any(|it| it.resource == resource)
    }
}

fn has_group_check(unit: &UnitSettings) -> bool {
    unit.check.is_some() && unit.scope == Some(Scope::Group) && unit.is_service()
}

/// The position of the unit whose check judges the one at `at`.
fn judge_of(group: &[UnitSettings], at: usize) -> Option<usize> {
    let unit = &group[at];
    if has_group_check(unit) {
        // several units inherit one check from their group
        return group.iter().position(|it| has_group_check(it) && it.check == unit.check);
    }
    if unit.check.is_some() {
        return Some(at);
    }
    if !unit.is_service() {
        return None;
    }
    let own_service = group.iter().position(|it| it.check.is_some() && it.service() == unit.service());
    // a back end usually starts before the front end that has the check
    let mut nearest = (at..group.len()).chain((0..at).rev());
    let judge = own_service.or_else(|| nearest.find(|other| has_group_check(&group[*other])))?;
    judge_of(group, judge).filter(|_| has_group_check(&group[judge]))
}

fn of_owner(group: &[UnitSettings], at: usize) -> Option<ScopedCheck> {
    let owner = &group[at];
    let check = owner.check.clone().filter(|_| judge_of(group, at) == Some(at))?;
    let is_judged = |other: usize| judge_of(group, other) == Some(at);
    // a unit without a monitor cannot report a failure
    let first = (0..group.len()).find(|other| is_judged(*other) && group[*other].has_monitor).unwrap_or(at);
    let is_needed = |other: usize| {
        let unit = &group[other];
        is_judged(other) || has_group_check(owner) && unit.is_service() && unit.service() == owner.service()
    };
    let from_first = |is_meant: &dyn Fn(usize) -> bool| {
        Vec::from_iter((first..group.len()).filter(|it| is_meant(*it)).map(|it| group[it].clone()))
    };
    Some(ScopedCheck {
        check,
        owner: owner.clone(),
        members: from_first(&is_judged),
        needed: from_first(&is_needed),
        earlier: group[..first].to_vec(),
    })
}

/// The other services in the group of `owner` that its check leaves out, because nobody has chosen its scope. Those that start
/// before `owner` are in the first list, and those that start after it in the second.
pub fn left_out<'u>(units: &'u [UnitSettings], owner: &UnitSettings) -> [Vec<&'u UnitSettings>; 2] {
    let is_undecided = owner.group.is_some() && owner.scope.is_none() && owner.is_service();
    let mut group = units.iter().filter(|it| is_undecided && it.group == owner.group);
    let is_left_out = |it: &&UnitSettings| it.is_service() && (it.check.is_none() || it.check == owner.check);
    let before = group.by_ref().take_while(|it| it.resource != owner.resource).filter(is_left_out).collect();
    [before, group.filter(is_left_out).collect()]
}

/// Lets the check of the resource `id`, and any that it gets later, judge the other units of its group. Nothing changes if there are
/// none, or if a scope has been chosen.
pub fn widen(configuration: &mut Configuration, id: &str) {
    let units = UnitSettings::all(configuration);
    let has_others = |owner: &UnitSettings| left_out(&units, owner).iter().any(|it| !it.is_empty());
    if let Some(resource) = configuration.resource(id)
        && units.iter().any(|it| it.resource == id && has_others(it))
    {
        configuration.set_meta(resource, &[(SCOPE.to_owned(), "group".to_owned())]);
    }
}
