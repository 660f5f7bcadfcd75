//! A new cluster: what is written on which host.

use std::io;

use change::corosync::Setup;
use serde::{Deserialize, Serialize};

use super::preflight::{self, Looked, Problem};
use crate::plan::{Action, Plan};
use crate::wire::{File, Job, Request, Shared};
use crate::{Places, Secret, files};

/// Length of the keys.
pub const KEY: usize = 256;

/// A setup with what was drawn for it. It is kept until the cluster is there, so that the same command, typed again,
/// goes on with it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Draft {
    uuid: String,
    conf: String,
    corosync_key: Secret,
    pacemaker_key: Secret,
}

/// What is wanted beside the configuration.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct After {
    pub enable: bool,
    pub start: bool,
    /// Seconds to wait until all nodes are online.
    pub wait: Option<u64>,
    /// Leave the keys that are there.
    pub keep_keys: bool,
}

impl After {
    /// Enabled, started and online.
    pub const ONLINE: After = After { enable: true, start: true, wait: Some(120), keep_keys: false };
}

impl Draft {
    /// The draft of an earlier attempt if it was for the same, else a new one.
    pub fn of(places: &Places, setup: &Setup) -> io::Result<Draft> {
        let conf = |uuid: &str| {
            let uuid = setup.uuid.as_ref().map(|_| uuid.to_owned());
            Setup { uuid, ..setup.clone() }.configuration().to_string()
        };
        // one that cannot be read is of no use, and no harm
        let earlier: Option<Draft> = files::load(&places.draft()).unwrap_or_default();
        if let Some(draft) = earlier.filter(|draft| conf(&draft.uuid) == draft.conf) {
            return Ok(draft);
        }
        let uuid = hex::encode(Secret::random(16)?.bytes());
        let (corosync_key, pacemaker_key) = (Secret::random(KEY)?, Secret::random(KEY)?);
        Ok(Draft { conf: conf(&uuid), uuid, corosync_key, pacemaker_key })
    }

    /// One with the keys of a cluster of old, as far as they are known.
    pub fn like(conf: String, shared: &Shared) -> io::Result<Draft> {
        let key = |file: File| shared.get(&file).cloned().map_or_else(|| Secret::random(KEY), Ok);
        let (corosync_key, pacemaker_key) = (key(File::CorosyncKey)?, key(File::PacemakerKey)?);
        Ok(Draft { uuid: String::new(), conf, corosync_key, pacemaker_key })
    }

    pub fn save(&self, places: &Places) -> io::Result<()> {
        files::save(&places.draft(), self)
    }

    fn content(&self, file: File) -> Secret {
        match file {
            File::CorosyncConf => Secret::from(&self.conf),
            File::CorosyncKey => self.corosync_key.clone(),
            File::PacemakerKey => self.pacemaker_key.clone(),
        }
    }

    fn digest(&self) -> String {
        self.content(File::CorosyncConf).digest()
    }
}

/// Everything that speaks against it.
pub fn problems(members: &[(String, Vec<String>)], draft: &Draft, looked: &Looked) -> Vec<Problem> {
    let mut problems = preflight::of_hosts(looked);
    problems.extend(preflight::of_addresses(looked, members));
    problems.extend(
        change::corosync::parse(&draft.conf).iter().flat_map(|conf| super::corosync2::problems(looked, conf)),
    );
    let digest = draft.digest();
    problems.extend(looked.iter().filter_map(|(host, facts)| preflight::of_membership(host, facts, &digest)));
    problems
}

/// What is still to be done, in the order of rule 6.3.1: `corosync.conf` comes last, since it makes a host a member.
pub fn plan(draft: &Draft, looked: &Looked, after: &After) -> Plan {
    let mut plan = Plan::default();
    let without = |file: File| -> Vec<String> {
        let digest = draft.content(file).digest();
        let lacks = looked.iter().filter(|(_, facts)| facts.digests.get(&file) != Some(&digest));
        lacks.map(|(host, _)| host.clone()).collect()
    };
    let foreign: Vec<String> = without(File::CorosyncConf)
        .into_iter()
        .filter(|host| {
            let facts = &looked[host];
            facts.cluster.is_some() || facts.corosync_runs || facts.manager_runs
        })
        .collect();
    let all: Vec<String> = looked.keys().cloned().collect();
    plan.then(&foreign, Request::Leave { alone: false });
    plan.then(&all, Request::OpenPorts);
    let order = [File::CorosyncKey, File::PacemakerKey, File::CorosyncConf];
    for file in order.into_iter().filter(|file| *file == File::CorosyncConf || !after.keep_keys) {
        // what the first step puts aside is missing afterwards
        let mut hosts = without(file);
        hosts.extend(foreign.iter().filter(|host| !hosts.contains(host)).cloned().collect::<Vec<_>>());
        plan.then(&hosts, Request::Put { file, content: draft.content(file), replaces: None });
    }
    plan.then(&all, Request::Run(if after.enable { Job::Enable } else { Job::Disable }));
    if after.start {
        plan.then(&all, Request::Run(Job::Start));
    }
    if let Some(seconds) = after.wait {
        plan.add(&all, Action::AwaitOnline { seconds, seen: all.clone() });
    }
    plan
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::{Cluster, Facts};

    fn setup() -> Setup {
        let member = |name: &str| (name.to_owned(), vec![format!("10.0.0.{name}")]);
        Setup {
            name: "c".to_owned(),
            members: vec![member("1"), member("2")],
            uuid: Some(String::new()),
            ..Setup::default()
        }
    }

    fn steps(plan: &Plan) -> Vec<String> {
        plan.steps.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn an_interrupted_setup_goes_on_with_what_it_had_drawn() {
        let root = tempfile::tempdir().unwrap();
        let places = Places::below(root.path());
        let draft = Draft::of(&places, &setup()).unwrap();
        assert_ne!(Draft::of(&places, &setup()).unwrap(), draft, "nothing was begun");
        draft.save(&places).unwrap();
        assert_eq!(Draft::of(&places, &setup()).unwrap(), draft);
        let other = Setup { name: "d".to_owned(), ..setup() };
        assert_ne!(Draft::of(&places, &other).unwrap().uuid, draft.uuid);
    }

    #[test]
    fn only_what_is_missing_is_done() {
        let draft = Draft::of(&Places::below("/nonexistent".as_ref()), &setup()).unwrap();
        let mut done = Facts { corosync_runs: true, cluster: Some(Cluster::default()), ..Facts::default() };
        for file in File::ALL {
            done.digests.insert(file, draft.content(file).digest());
        }
        let example = Cluster { is_example: true, ..Cluster::default() };
        let fresh = Facts { corosync_runs: true, cluster: Some(example), ..Facts::default() };
        let looked = Looked::from([("1".to_owned(), done), ("2".to_owned(), fresh)]);
        assert!(problems(&setup().members, &draft, &looked).is_empty());
        let after = After { start: true, ..After::default() };
        assert_eq!(
            steps(&plan(&draft, &looked, &after)),
            [
                "2: stop the cluster and move its files aside",
                "1, 2: open the cluster's ports in the firewall",
                "2: write corosync authkey",
                "2: write pacemaker authkey",
                "2: write corosync.conf",
                "1, 2: do not start the cluster at boot",
                "1, 2: start the cluster",
            ]
        );
    }
}
