//! The further units of a service: their order in its group, their resources, and the units that could be included too.

use api::UnitRequest;
use change::groups::Beside;
use change::unit_settings::{CHECK_INTERVAL, PART_OF, is_service};
use change::{Change, Configuration};
use client::Client;
use wizards::SERVICE;

use super::add::resource_of;
use super::survey::Survey;
use super::{default_id, refusal, short};
use crate::Problem;

/// The units that start before the service's own, and those that start after it.
#[derive(Default)]
pub(super) struct Members {
    pub before: Vec<Survey>,
    pub after: Vec<Survey>,
    /// The named units that are in the service's group already.
    pub joined: Vec<Survey>,
}

impl Members {
    pub fn take(
        mut client: Option<&mut Client>,
        configuration: &Configuration,
        request: &UnitRequest,
        main: &Survey,
        existing: Option<xml::NodeId>,
        names: &[String],
    ) -> Result<Members, Problem> {
        let mut all: Vec<Survey> = Vec::new();
        let mut joined = Vec::new();
        for name in names {
            let request = UnitRequest { unit: name.clone(), address: None, ..request.clone() };
            let survey = Survey::take(client.as_deref_mut(), &request, true)?;
            let unit = &survey.service.name;
            if all.iter().chain([main]).flat_map(Survey::units).any(|it| it.name == *unit) {
                continue;
            }
            let group = existing.and_then(|it| configuration.container(it));
            let resource = survey.units().find_map(|it| resource_of(configuration, &[&it.name]));
            match resource {
                Some(it) if group.is_some() && configuration.container(it) == group => joined.push(survey),
                Some(it) => {
                    let id = configuration.id(it);
                    return Err(refusal(format!(
                        "{unit} is the resource {id} already: run 'systole service remove {id}' first"
                    )));
                }
                None => all.push(survey),
            }
        }
        for timer in all.iter().chain([main]) {
            let is_job = |it: &&Survey| timer.job.as_ref().is_some_and(|job| job.name == it.service.name);
            if let Some(job) = all.iter().chain([main]).find(is_job) {
                let (job, timer) = (&job.service.name, &timer.service.name);
                return Err(refusal(format!(
                    "{job} is the job of {timer}, which covers it: name only {timer}"
                )));
            }
        }
        Ok(Members { joined, ..Members::sorted(main, all) })
    }

    /// Mounts come first, and then each unit after those that it needs. Otherwise the order stays as it was given.
    fn sorted(main: &Survey, others: Vec<Survey>) -> Members {
        let mut open = Vec::from_iter([None].into_iter().chain(others.into_iter().map(Some)));
        open.sort_by_key(|it| !it.as_ref().is_some_and(|it| it.service.name.ends_with(".mount")));
        let (mut members, mut is_after) = (Members::default(), false);
        while !open.is_empty() {
            let units = Vec::from_iter(open.iter().map(|it| &it.as_ref().unwrap_or(main).service));
            let is_free = |at: &usize, by_needs: bool| {
                let mut first = units[*at].all(|it| &it.after);
                // with PartOf=, a unit stops with one that may start after it
                let follows = |name: &str| {
                    let mut named = units.iter().filter(|it| it.name == short(name));
                    named.any(|it| it.all(|it| &it.after).iter().any(|it| short(it) == units[*at].name))
                };
                first.extend(
                    units[*at].all(|it| &it.stops_with).into_iter().filter(|it| by_needs && !follows(it)),
                );
                first.iter().all(|name| units.iter().all(|it| it.name != short(name)))
            };
            let next = [true, false].into_iter().find_map(|by| (0..units.len()).find(|at| is_free(at, by)));
            match open.remove(next.unwrap_or(0)) {
                None => is_after = true,
                Some(it) if is_after => members.after.push(it),
                Some(it) => members.before.push(it),
            }
        }
        members
    }

    /// In the order of their start.
    pub fn all(&self) -> impl DoubleEndedIterator<Item = &Survey> {
        self.before.iter().chain(&self.after)
    }

    pub fn is_empty(&self) -> bool {
        self.all().next().is_none()
    }

    /// Whether one of them is a service unit, which a check has to cover.
    pub fn has_service(&self) -> bool {
        self.all().any(|it| is_service(&it.service.name))
    }

    /// One that does not run on `node`, so that a check may fail there.
    pub fn absent_from(&self, node: &String) -> Option<String> {
        self.all().find(|it| !it.runs_on(node)).map(|it| it.service.name.clone())
    }

    /// Creates their resources in the group of the service `id`, whose first resource is `first`.
    pub fn changes(
        &self,
        main: &Survey,
        id: &str,
        first: &str,
        group: &str,
        has_check: bool,
    ) -> Result<Vec<Change>, Problem> {
        let order = Vec::from_iter(self.before.iter().chain([main]).chain(&self.after));
        // its monitor runs the check
        let checking = order.iter().position(|it| has_check && is_service(&it.service.name));
        let mut changes = Vec::new();
        for (at, survey) in order.iter().enumerate() {
            let stops_with = survey.service.all(|it| &it.stops_with);
            // systemd stops it just before the cluster does, which is not a crash
            let goes_down_early = order[at + 1..]
                .iter()
                .any(|later| stops_with.iter().any(|it| short(it) == later.service.name));
            let own = if at == self.before.len() { id.to_owned() } else { default_id(&survey.service.name) };
            if at != self.before.len() {
                let beside =
                    (at < self.before.len()).then(|| Beside { member: first.to_owned(), before: true });
                for mut primitive in primitives(&own, survey)? {
                    primitive.meta.push((PART_OF.to_owned(), id.to_owned()));
                    if checking == Some(at) && primitive.id == own {
                        let monitors = primitive.operations.iter_mut().filter(|it| it.name == "monitor");
                        monitors.for_each(|it| it.set("interval", CHECK_INTERVAL));
                    }
                    let members = vec![primitive.id.clone()];
                    changes.push(Change::AddPrimitive(primitive));
                    changes.push(Change::Group { id: group.to_owned(), members, beside: beside.clone() });
                }
            }
            let values = vec![("fast-detection".to_owned(), "false".to_owned())];
            changes.extend(goes_down_early.then_some(Change::SetMeta { resource: own, values }));
        }
        Ok(changes)
    }

    /// Moves the new mounts before the units that have joined `existing` earlier, which would otherwise write below the mount point.
    pub fn mounts_first(
        &self,
        configuration: &Configuration,
        existing: xml::NodeId,
        group: &str,
    ) -> Vec<Change> {
        let joined = super::members_of(configuration, configuration.id(existing));
        let all =
            configuration.container(existing).map(|it| configuration.primitives(it)).unwrap_or_default();
        let is_other_unit =
            |it: &xml::NodeId| joined.contains(it) && !configuration.agent(*it).kind.ends_with(".mount");
        let Some(first) = all.into_iter().take_while(|it| *it != existing).find(is_other_unit) else {
            return Vec::new();
        };
        let beside = Beside { member: configuration.id(first).to_owned(), before: true };
        let mounts = self.before.iter().map(|it| &it.service.name).filter(|name| name.ends_with(".mount"));
        let moved = |name: &String| Change::Group {
            id: group.to_owned(),
            members: vec![default_id(name)],
            beside: Some(beside.clone()),
        };
        mounts.map(moved).collect()
    }

    /// The units that these pull in on every host, and that the cluster does not manage.
    pub fn offers(&self, main: &Survey, configuration: &Configuration) -> Vec<String> {
        let surveys = || self.all().chain([main]);
        let mut found = Vec::from_iter(surveys().flat_map(|it| it.service.pulled_in()));
        found.retain(|name| {
            surveys().flat_map(|it| it.units().chain(&it.wrappers)).all(|it| it.name != *name)
                && resource_of(configuration, &[name]).is_none()
        });
        found.sort();
        found.dedup();
        found
    }

    /// Dependencies between these units and resources outside their group, which the guards cut without a failure.
    pub fn warnings(
        &self,
        main: &Survey,
        configuration: &Configuration,
        existing: Option<xml::NodeId>,
    ) -> Vec<String> {
        let top = |it: xml::NodeId| configuration.container(it).unwrap_or(it);
        let outside = |name: &String| {
            resource_of(configuration, &[short(name)]).filter(|it| {
                Some(top(*it)) != existing.map(top)
                    && change::clones::clone_around(configuration, *it).is_none()
            })
        };
        let mut warnings = Vec::new();
        for unit in self.all().chain([main]).map(|it| &it.service) {
            let (users, needs) = (unit.all(|it| &it.needed_by), unit.all(|it| &it.stops_with));
            warnings.extend(users.iter().filter(|it| outside(it).is_some()).map(|user| {
                let (user, name) = (short(user), &unit.name);
                format!(
                    "the service {user} needs {name}, and would run without it on another node. To keep them together: \
                     systole service add {user} {}",
                    api::shell_word(name)
                )
            }));
            warnings.extend(needs.iter().filter_map(outside).map(|it| {
                format!(
                    "{} needs the resource {}, which may run on another node: put them in one group",
                    unit.name,
                    configuration.id(it)
                )
            }));
        }
        warnings
    }
}

/// The resources of a unit and its sockets.
fn primitives(id: &str, survey: &Survey) -> Result<Vec<change::creation::Primitive>, Problem> {
    let given =
        [("id", id), ("unit", &survey.service.name)].map(|(name, value)| (name.to_owned(), value.to_owned()));
    let answers =
        SERVICE.answers(&given).map_err(|_| refusal(format!("{id} cannot be the id of a resource")))?;
    let changes = wizards::service_parts(&answers, &survey.needs()).1.into_iter();
    Ok(changes.filter_map(|it| if let Change::AddPrimitive(it) = it { Some(it) } else { None }).collect())
}

#[cfg(test)]
mod tests {
    use api::{UnitDetails, UnitOnHost};

    use super::super::survey::Unit;
    use super::*;

    fn survey(name: &str, after: &[&str], stops_with: &[&str]) -> Survey {
        let list = |all: &[&str]| all.iter().map(|it| format!("{it}.service")).collect();
        let details =
            UnitDetails { after: list(after), stops_with: list(stops_with), ..UnitDetails::default() };
        let hosts = vec![UnitOnHost { details: Some(Box::new(details)), ..UnitOnHost::default() }];
        Survey { service: Unit { name: name.to_owned(), hosts }, ..Survey::default() }
    }

    #[test]
    fn mounts_and_needed_units_start_first() {
        let others = vec![
            survey("mail", &[], &["shop"]),
            survey("worker", &[], &["shop"]),
            survey("srv.mount", &[], &[]),
        ];
        let members = Members::sorted(&survey("shop", &["worker"], &["worker"]), others);
        let names = |all: &[Survey]| Vec::from_iter(all.iter().map(|it| it.service.name.clone()));
        assert_eq!(names(&members.before), ["srv.mount", "worker"]);
        assert_eq!(names(&members.after), ["mail"]);
    }
}
