//! Whether a service may be tested, and on which nodes. Nothing here changes the cluster.

use std::collections::BTreeSet;

use api::{CheckAction, Impact};
use change::Configuration;
use change::moves::{Way, Wish};
use change::service_check::Check;
use change::unit_settings::UnitSettings;
use commands::moves::{Forecast, forecast};
use commands::outlook::Outlook;
use commands::watch::{Snapshot, Watch};
use commands::{Problem, clock, exit, plain, service_guard};
use view::health::State;
use view::health::hosts::Table;
use view::preview::Trial;
use view::status::{NodeStatus, Status};

pub(super) struct Route {
    /// As the user has named the service.
    pub name: String,
    /// Its group, or else the resource itself.
    top: String,
    /// The enabled primitives of that group.
    pub members: Vec<String>,
    /// Each service check, with a unit that has it.
    pub checks: Vec<(String, Check)>,
    /// Where it runs before and after the test.
    pub home: String,
    /// In the order of the moves.
    pub standbys: Vec<String>,
    /// A sentence for each other node.
    skipped: Vec<String>,
    /// The resources that change their node with it, the members included.
    moved: BTreeSet<String>,
    /// These, and those that are only restarted.
    pub affected: BTreeSet<String>,
    /// What the host checks already hold against the standbys.
    warnings: Vec<String>,
}

fn refusal(text: String) -> Problem {
    Problem::new(exit::ERROR, text)
}

impl Route {
    /// `wanted`: the standbys to test; none for all.
    ///
    /// # Errors
    /// The test would be unsafe or prove nothing, or a wanted node cannot be tested.
    pub fn plan(watch: &mut Watch<'_>, name: &str, wanted: &[String]) -> Result<Route, Problem> {
        let now = watch.idle()?;
        let mut route = Route::of(&now, name)?;
        if let Some(node) = wanted.iter().find(|it| !now.configuration.all_node_names().contains(it)) {
            return Err(Problem::new(exit::NO_SUCH, format!("there is no node '{node}'")));
        }
        if wanted.contains(&route.home) {
            return Err(refusal(format!("{name} is running on {} already: name another node", route.home)));
        }
        let table = watch.check_hosts(CheckAction::Passive, Vec::new())?;
        if route.is_unchecked(&table, &route.home) {
            return Err(refusal(format!(
                "{} has not reported its checks, so it is unknown whether {name} has local data: run 'systole verify'",
                route.home
            )));
        }
        route.choose_standbys(&now, &table, wanted)?;
        route.refuse_local_data(&table)?;
        if let Some(reason) = route.failed_check(watch, &route.home)? {
            return Err(refusal(format!(
                "{reason}\nThe check has to pass before a test, which relies on it."
            )));
        }
        Ok(route)
    }

    /// The route without standbys, of a service that runs properly.
    fn of(now: &Snapshot, name: &str) -> Result<Route, Problem> {
        let configuration = &now.configuration;
        let resource = crate::service::manage::find(configuration, name)?;
        let top = std::iter::successors(Some(resource), |it| configuration.container(*it))
            .last()
            .unwrap_or(resource);
        if !matches!(configuration.name(top), "primitive" | "group") {
            let advice = match commands::service::databases(configuration).contains(&resource) {
                true => format!("'systole service move {name} NODE' tries another primary"),
                false => "'systole roll' tries the loss of each node".to_owned(),
            };
            return Err(refusal(format!(
                "{name} is cloned or in a bundle, and the test is for a service that runs on one node: {advice}"
            )));
        }
        if commands::roll::Roll::of(configuration)?.is_some() {
            return Err(refusal("a roll has not finished: 'systole status' shows its state".to_owned()));
        }
        let ids = Vec::from_iter(configuration.primitives(top).into_iter().map(|it| configuration.id(it)));
        let services = now.survey.services.iter().filter(|it| ids.contains(&&*it.service.id));
        let enabled = Vec::from_iter(services.filter(|it| it.service.should_run() || it.service.id == name));
        let mut route = Route {
            name: name.to_owned(),
            top: configuration.id(top).to_owned(),
            members: enabled.iter().map(|it| it.service.id.clone()).collect(),
            checks: Vec::new(),
            home: String::new(),
            standbys: Vec::new(),
            skipped: Vec::new(),
            moved: BTreeSet::new(),
            affected: BTreeSet::new(),
            warnings: Vec::new(),
        };
        let is_up = enabled.iter().all(|it| it.service.state == State::Up && it.service.excess.is_none());
        route.home = route.host(now).filter(|_| is_up).ok_or_else(|| {
            refusal(format!("{name} is not running properly: 'systole why {name}' shows why"))
        })?;
        if enabled.iter().any(|it| it.service.is_unmonitored || it.running.iter().any(|copy| !copy.managed)) {
            return Err(refusal(format!(
                "{name} is in maintenance or unmanaged, so the cluster does not move it"
            )));
        }
        if let Some(wish) = route.users_moves(configuration).iter().find(|it| it.way == Way::Prefer) {
            return Err(refusal(format!(
                "an earlier move ties {name} to {}, and the test removes no constraint of yours: 'systole resource clear {}' does",
                wish.node, wish.resource
            )));
        }
        for unit in
            UnitSettings::all(configuration).into_iter().filter(|it| route.members.contains(&it.resource))
        {
            let Some(text) = unit.check else { continue };
            let check: Check = text.parse().map_err(refusal)?;
            if route.checks.iter().all(|(_, known)| *known != check) {
                route.checks.push((unit.unit, check));
            }
        }
        Ok(route)
    }

    /// The moves and bans of the service that are in force.
    fn users_moves(&self, configuration: &Configuration) -> Vec<Wish> {
        let is_over = |constraint| commands::lifetime::is_over(configuration.document.element(constraint));
        let all =
            change::moves::all(configuration).into_iter().filter(|(constraint, _)| !is_over(*constraint));
        all.map(|(_, wish)| wish)
            .filter(|it| it.resource == self.top || self.members.contains(&it.resource))
            .collect()
    }

    /// Plays the whole route on a copy of the cluster.
    fn choose_standbys(&mut self, now: &Snapshot, table: &Table, wanted: &[String]) -> Result<(), Problem> {
        let status = Outlook::of_cib(&now.cib).status;
        let mut document = now.configuration.document.clone();
        for node in status.nodes.iter().filter(|it| it.launcher.is_none()) {
            if node.name == self.home || !(wanted.is_empty() || wanted.contains(&node.name)) {
                continue;
            }
            let obstacle = match self.obstacle(&now.configuration, &status, table, node) {
                None => self.play(&mut document, &node.name)?,
                known => known,
            };
            match obstacle {
                Some(reason) => self.skipped.push(format!("{} cannot be tested: {reason}.", node.name)),
                None => self.standbys.push(node.name.clone()),
            }
        }
        if self.standbys.is_empty() || !wanted.is_empty() && !self.skipped.is_empty() {
            let reasons = if self.skipped.is_empty() {
                "there is no other node".to_owned()
            } else {
                self.skipped.join("\n")
            };
            return Err(refusal(reasons));
        }
        let home = self.home.clone();
        if let Some(reason) = self.play(&mut document, &home)? {
            return Err(refusal(format!("{} could not return to {home}: {reason}", self.name)));
        }
        for node in &self.standbys {
            let cells = table
                .services
                .iter()
                .filter(|it| self.moved.contains(&it.id))
                .filter_map(|it| it.nodes.get(node));
            let issues = cells.flat_map(|it| &it.issues).filter(|it| it.impact >= Impact::Doubt);
            self.warnings.extend(issues.map(|it| format!("Warning: on {node}, {}", plain(&it.text))));
        }
        Ok(())
    }

    /// Why the node is left out, as far as that is known without the scheduler.
    fn obstacle(
        &self,
        configuration: &Configuration,
        status: &Status,
        table: &Table,
        node: &NodeStatus,
    ) -> Option<String> {
        let name = &self.name;
        let rows = || table.services.iter().filter(|it| self.members.contains(&it.id));
        let is_banned = rows().any(|it| !it.nodes.contains_key(&node.name))
            || self.users_moves(configuration).iter().any(|it| it.node == node.name);
        // the test could not tell its own failures from these
        let has_failed = status.failures.iter().any(|it| {
            it.node == node.name
                && it.task == "start"
                && it.resource.as_ref().is_some_and(|id| self.members.contains(id))
        });
        let mut issues = rows().filter_map(|it| it.nodes.get(&node.name)).flat_map(|it| &it.issues);
        let outage = issues.find(|it| it.impact == Impact::Outage);
        Some(match () {
            () if !node.online => "it is offline".to_owned(),
            () if node.maintenance => "it is in maintenance".to_owned(),
            () if node.standby => "it is in standby".to_owned(),
            () if is_banned => format!("a constraint keeps {name} off it"),
            () if has_failed => format!(
                "a start has failed there; after the repair, run 'systole resource cleanup {}'",
                self.top
            ),
            () if self.is_unchecked(table, &node.name) => "it has not reported its checks".to_owned(),
            () => plain(&outage?.text).into_owned(),
        })
    }

    /// Makes one move in `document`, or gives the reason against it.
    fn play(&mut self, document: &mut xml::Document, node: &str) -> Result<Option<String>, Problem> {
        let name = &self.name;
        let mut trial = Trial::new(document.clone(), clock::now().into());
        match forecast(&mut trial, &self.wish(Way::Prefer, node))? {
            Forecast::Lasts => {}
            Forecast::HasNoEffect => {
                return Ok(Some(format!(
                    "the cluster would not move {name} there; 'systole why {name}' shows what decides"
                )));
            }
            Forecast::IsUndone => {
                return Ok(Some(format!(
                    "{name} would leave it again at once, because a preference outweighs its resource-stickiness"
                )));
            }
        }
        let after = trial.document().clone();
        let preview = trial.finish();
        if !preview.down.is_empty() {
            let ids = Vec::from_iter(preview.down.iter().map(|it| &*it.id));
            return Ok(Some(format!("the move would stop {}", ids.join(", "))));
        }
        for service in preview.services.iter().filter(|it| !it.is_fence_device) {
            let id = cib::base_name(&service.resource);
            self.affected.insert(id.to_owned());
            if !service.before.keys().eq(service.after.keys()) {
                self.moved.insert(id.to_owned());
            }
        }
        *document = after;
        Ok(None)
    }

    fn is_unchecked(&self, table: &Table, node: &str) -> bool {
        let rows = table.services.iter().filter(|it| self.members.contains(&it.id));
        rows.filter_map(|it| it.nodes.get(node)).any(|it| it.is_unchecked())
    }

    /// Clients would write to another copy of the data, also those of a service that only follows this one.
    fn refuse_local_data(&self, table: &Table) -> Result<(), Problem> {
        let mut lines = BTreeSet::new();
        for row in table.services.iter().filter(|it| self.moved.contains(&it.id)) {
            let cells = self.standbys.iter().chain([&self.home]).filter_map(|it| row.nodes.get(it));
            lines.extend(cells.flat_map(|it| it.local_data()).map(|it| {
                let accept = format!("systole verify {} --accept {}", row.id, api::shell_word(&it.key()));
                format!(
                    "{}\n  -> {}\n     if it may stay behind: {}",
                    plain(&it.text),
                    plain(&it.fix),
                    plain(&accept)
                )
            }));
        }
        match lines.is_empty() {
            true => Ok(()),
            false => Err(refusal(format!(
                "during the test, clients would use another node's copy of the data:\n{}",
                Vec::from_iter(lines).join("\n")
            ))),
        }
    }

    pub fn wish(&self, way: Way, node: &str) -> Wish {
        Wish { way, resource: self.top.clone(), node: node.to_owned(), promoted: false, until: None }
    }

    /// The node on which all members work.
    pub fn host(&self, now: &Snapshot) -> Option<String> {
        let members = now.survey.services.iter().filter(|it| self.members.contains(&it.service.id));
        let mut nodes = members.map(|it| it.running.first().map(|copy| &copy.node));
        let first = nodes.next()??;
        nodes.all(|it| it == Some(first)).then(|| first.clone())
    }

    /// Runs the checks once, and gives the reason if one does not pass on this node. A start alone does not show that: the
    /// cluster keeps some copies running although they fail their check.
    pub fn failed_check(&self, watch: &mut Watch<'_>, node: &str) -> Result<Option<String>, Problem> {
        for (unit, check) in &self.checks {
            let result = service_guard::Trial::run(watch, unit, check)?;
            if !result.passed.iter().any(|it| it == node) {
                let reasons = [result.failures, result.warnings].concat();
                return Ok(Some(match reasons.is_empty() {
                    true => format!("on {node}, the check {check} has found no running copy"),
                    false => reasons.join("\n"),
                }));
            }
        }
        Ok(None)
    }

    pub fn description(&self) -> String {
        let (name, home) = (&self.name, &self.home);
        let mut lines = vec![format!(
            "The test moves {name} from {home} to {} and back, which interrupts it {} times.",
            self.standbys.join(", "),
            self.standbys.len() + 1
        )];
        let others =
            Vec::from_iter(self.affected.iter().filter(|it| !self.members.contains(it)).map(String::as_str));
        if !others.is_empty() {
            lines.push(format!("It also interrupts {}.", others.join(", ")));
        }
        if self.checks.is_empty() {
            lines.push(format!("{name} has no service check, so the test shows only whether it starts."));
        }
        lines.extend(self.skipped.iter().chain(&self.warnings).cloned());
        lines.join("\n")
    }
}
