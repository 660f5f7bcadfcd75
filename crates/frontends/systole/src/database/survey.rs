//! Everything that `systole database add` checks before it changes anything.

use std::collections::{BTreeMap, BTreeSet};

use commands::{Problem, Session};
use postgresql_types::jobs::{Checked, Job, Origin, Outcome};
use postgresql_types::{Database, Member};

use super::{hosts, refusal};

pub struct Survey {
    pub origin: Origin,
    /// By node.
    pub hosts: BTreeMap<String, Checked>,
}

impl Survey {
    /// `first` has the data.
    pub fn take(
        session: &mut Session,
        first: &str,
        nodes: &[String],
        port: Option<u16>,
    ) -> Result<Survey, Problem> {
        let Some((_, Outcome::Origin(origin))) =
            hosts::all(session, &[first.to_owned()], Job::Discover { port })?.pop()
        else {
            return Err(refusal(format!("{first} has not described its server")));
        };
        let job = Job::Check {
            origin: (*origin).clone(),
            first: first.to_owned(),
            is_first: false,
            hosts: Vec::new(),
        };
        let mut survey = Survey { origin: *origin, hosts: BTreeMap::new() };
        for reply in hosts::ask(session, nodes, job)? {
            let checked = match reply.outcome {
                Ok(Outcome::Checked(checked)) if checked.volumes != survey.origin.volumes.len() => Checked {
                    errors: vec![
                        "a WAL directory or tablespaces need a newer release than 0.6.0: upgrade systole and systole-postgresql"
                            .to_owned(),
                    ],
                    ..checked
                },
                Ok(Outcome::Checked(checked)) => checked,
                other => Checked { errors: Vec::from_iter(other.err()), ..Checked::default() },
            };
            survey.hosts.insert(reply.node, checked);
        }
        survey.hosts.entry(first.to_owned()).or_default().errors.extend(survey.origin.errors.iter().cloned());
        Ok(survey)
    }

    /// `replaced`: the nodes whose user data may be set aside.
    pub fn obstacles(&self, replaced: &[String]) -> Vec<String> {
        let of_host = |(node, checked): (&String, &Checked)| {
            let place =
                checked.instance.as_ref().filter(|_| checked.has_user_data && !replaced.contains(node));
            let data = place.map(|it| {
                format!(
                    "{} has user data. To rename it and copy this host's data instead, add --replace {node}",
                    it.display()
                )
            });
            Vec::from_iter(checked.errors.iter().cloned().chain(data).map(|it| format!("on {node}: {it}")))
        };
        self.hosts.iter().flat_map(of_host).collect()
    }

    /// A resource that already runs this server would fight with the new one.
    pub fn rival(&self, configuration: &change::Configuration) -> Option<String> {
        let layout = &self.origin.layout;
        let is_rival = |it: &xml::NodeId| {
            let (agent, unit) = (configuration.agent(*it), layout.unit.as_deref().unwrap_or_default());
            let has_data = |name| {
                configuration
                    .parameter(*it, name)
                    .is_some_and(|it| std::path::Path::new(&it) == layout.datadir)
            };
            configuration.name(*it) == "primitive"
                && (agent.class != "ocf"
                    && [unit.trim_end_matches(".service"), "postgresql"]
                        .contains(&agent.kind.trim_end_matches(".service"))
                    || has_data("datadir")
                    || has_data("pgdata"))
        };
        let id = configuration.resources().into_iter().find(is_rival).map(|it| configuration.id(it))?;
        Some(format!(
            "the resource {id} runs this server already: remove it, start the server with systemctl, and run this command again"
        ))
    }

    /// The members have the addresses at which the others reach them.
    pub fn database(&self, resource: &str, nodes: &[String]) -> Result<Database, Problem> {
        let member = |name: &String| {
            let address = self.hosts.values().find_map(|it| it.routes.get(name)).map(|it| it.to.clone());
            Member { name: name.clone(), address: address.unwrap_or_default() }
        };
        let (id, layout) = (self.origin.id.clone(), self.origin.layout.clone());
        let database = Database {
            resource: resource.to_owned(),
            id,
            members: nodes.iter().map(member).collect(),
            layout,
        };
        database.check().map(|()| database).map_err(refusal)
    }

    /// The addresses from which the members connect.
    pub fn sources(&self) -> Vec<String> {
        let routes = self.hosts.values().flat_map(|it| it.routes.values());
        BTreeSet::from_iter(routes.map(|it| it.from.clone())).into_iter().collect()
    }
}
