//! What `systole service sync` needs to know about a service on this host.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use api::{HostIssue, Impact, IssueKind};
use change::Configuration;
use change::services::Services;
use change::unit_settings::UnitSettings;
use view::health::hosts::note;

use super::{Entry, Files, MAX_BYTES, Role, Seeds, policy, search};
use crate::host::Host;
use crate::table::{Kind, Table, matches};
use crate::{Call, Input, needs};

/// Where root keeps the scripts of checks and rolls, and the rows of the host checks.
const SCRIPTS: [&str; 3] = [change::service_check::SCRIPTS, "/etc/systole/roll.d", "/etc/systole/checks.d"];

#[derive(Debug, Default)]
pub struct Service {
    /// Those of all its resources.
    pub files: Files,
    /// The cluster may run it on this host.
    pub is_allowed: bool,
    /// Its resources, each with its tests and its unit.
    pub resources: Vec<(String, Call)>,
    /// The data directories of those that are replicated databases.
    pub databases: BTreeMap<String, String>,
    /// The nodes on which any of its resources is active.
    pub active_on: BTreeSet<String>,
    /// Those on which all are.
    pub runs_on: BTreeSet<String>,
    /// The ids of all primitives of the service, also if only one member is named. An edit of one can fail the check of another.
    pub parts: Vec<String>,
    /// Each active unit among the parts that has a service check, with that check.
    pub checks: Vec<(String, String)>,
    /// This host's name and addresses.
    pub own_words: Vec<String>,
    /// The names of all nodes, without their domains.
    pub nodes: Vec<String>,
    /// Patterns of files, each with the words that begin lines about one host.
    pub ignored: Vec<(String, Vec<String>)>,
    pub excluded: Vec<String>,
    pub accepted: BTreeSet<String>,
    /// Directories in which the cluster mounts storage.
    pub storage: BTreeSet<PathBuf>,
}

/// The primitives of a group or clone, or a primitive with the further units that were added with it.
pub(super) fn resources(configuration: &Configuration, name: &str) -> Result<Vec<String>, String> {
    let services = Services::of(configuration);
    let missing = || services.unknown(&name.escape_default().to_string());
    Ok(services.find(name).ok_or_else(missing)?.meant_by(name).into_iter().map(|it| it.id.clone()).collect())
}

pub(crate) fn script_seeds(wanted: &needs::Wanted) -> Seeds {
    let alerts =
        wanted.alerts.iter().map(|it| it.subject.clone()).filter(|it| !it.starts_with("/usr/share/"));
    Seeds {
        added: SCRIPTS.map(str::to_owned).into_iter().chain(alerts).collect(),
        is_literal: true,
        ..Seeds::default()
    }
}

impl Service {
    /// Searches this host. `cib` must have its status, and `reports` are those of all hosts. Without a name, it finds the scripts of checks, alerts and rolls.
    /// Without `with_files`, the search for the files is left out.
    ///
    /// # Errors
    /// There is no such service.
    pub fn find(
        cib: &str,
        reports: Vec<api::HostChecks>,
        node: &str,
        name: Option<&str>,
        now: i64,
        with_files: bool,
    ) -> Result<Service, String> {
        let document = xml::Document::parse(cib).map_err(|it| it.to_string())?;
        let (typed, _) = cib::Cib::from_document(&document);
        let data = super::data_in_use(reports);
        let input = Input { node: node.to_owned(), now, with_calls: true, data, ..Input::default() };
        let wanted = needs::all(&typed, &Table::of_host(&crate::tables()).0, &input);
        let host = Host::new(&input, &wanted);
        let mut service = Service {
            own_words: host.filter.own_words.clone(),
            nodes: host.nodes.clone(),
            storage: wanted.storage.clone(),
            ..Service::default()
        };
        let Some(name) = name else {
            service.is_allowed = true;
            service.files = search::run(&host, &super::script_seeds(&wanted), None);
            return Ok(service);
        };
        let configuration = Configuration::new(document);
        let ids = resources(&configuration, name)?;
        let services = Services::of(&configuration);
        service.parts = services.find(name).iter().flat_map(|it| &it.parts).map(|it| it.id.clone()).collect();
        let databases = services.iter().flat_map(|it| it.parts_of(change::services::Kind::Database));
        let with_datadir = |id: &String| {
            Some((id.clone(), configuration.parameter(configuration.resource(id)?, "datadir")?))
        };
        service.databases = databases.filter_map(|it| with_datadir(&it.id)).collect();
        let is_active =
            |id: &String| wanted.resources.iter().any(|it| it.id == *id && !it.active_on.is_empty());
        let mut units = UnitSettings::all(&configuration);
        units.retain(|it| service.parts.contains(&it.resource) && is_active(&it.resource));
        service.checks = units.into_iter().filter_map(|it| Some((it.unit, it.check?))).collect();
        for resource in wanted.resources.iter().filter(|it| ids.contains(&it.id)) {
            let rows = resource.needs.iter().filter(|it| it.kind == Kind::Config);
            service.ignored.extend(rows.clone().map(|it| (it.subject.clone(), it.ignored.clone())));
            let mut seeds = resource.seeds.clone();
            seeds.added.extend(rows.map(|it| it.subject.clone()));
            let files = match with_files {
                true => search::run(&host, &seeds, search::unit_of(&seeds).as_ref()),
                false => Files::default(),
            };
            let unit_key = HostIssue::new(
                IssueKind::Unit,
                resource.unit.as_deref().unwrap_or_default(),
                Impact::Doubt,
                "",
                "",
            )
            .key();
            if resource.accepted.contains(&unit_key) {
                service.excluded.extend(files.of_unit.iter().map(|it| it.display().to_string()));
                service.excluded.extend(resource.unit.iter().map(|it| format!("/etc/systemd/system/{it}.d")));
            }
            service.absorb(files);
            service.excluded.extend(seeds.excluded);
            service.accepted.extend(resource.accepted.iter().cloned());
            service.is_allowed |= resource.is_allowed;
            service.active_on.extend(resource.active_on.iter().cloned());
            // a resource in maintenance has no call
            let call = resource.call.clone().unwrap_or_else(|| Call {
                probe: true,
                tests: resource.tests.clone(),
                unit: resource.unit.clone(),
                storage: wanted.storage.clone(),
                floating: wanted.floating.clone(),
                ..Call::default()
            });
            service.resources.push((resource.id.clone(), call));
        }
        let members = || wanted.resources.iter().filter(|it| ids.contains(&it.id));
        let has_all = |node: &&String| members().all(|it| it.active_on.contains(*node));
        service.runs_on = service.active_on.iter().filter(has_all).cloned().collect();
        Ok(service)
    }

    fn absorb(&mut self, files: Files) {
        let own = &mut self.files;
        for (path, entry) in files.entries {
            let known = own.entries.entry(path).or_insert_with(|| entry.clone());
            // what is data to one unit is not copied for another
            if !entry.role.is_copied() {
                known.role = entry.role;
            }
        }
        own.trees.extend(files.trees);
        own.data.extend(files.data);
        own.data_elsewhere.extend(files.data_elsewhere);
        own.written.extend(files.written);
        own.local_data.extend(files.local_data);
        own.issues.extend(files.issues);
        own.untested.extend(files.untested);
        own.skipped.extend(files.skipped);
        own.is_cut_short |= files.is_cut_short;
    }

    /// Why this path is neither sent nor written on this host, as the end of a sentence about it.
    pub fn ban(&self, path: &Path, is_certificate: bool) -> Option<&'static str> {
        let entry = self.files.entries.get(path);
        let is_accepted = |it: &Path| view::health::files::is_accepted(it, |key| self.accepted.contains(key));
        policy::ban(path, is_certificate).or_else(|| match () {
            () if policy::is_covered(path, &self.excluded) => Some("is excluded"),
            () if is_accepted(path) || entry.is_some_and(|it| it.links.iter().any(|it| is_accepted(it))) => {
                Some("is an accepted difference")
            }
            () if self.storage.iter().any(|it| path.starts_with(it)) => {
                Some("is on storage that the cluster mounts")
            }
            () if self.files.is_data(path) => Some("is data"),
            () if entry.is_some_and(|it| !it.role.is_copied()) && !self.files.skipped.contains_key(path) => {
                Some("is data, or a part of the host's identity")
            }
            () => None,
        })
    }

    /// The entries that exist here and may be copied.
    pub fn copied(&self) -> BTreeMap<&PathBuf, &Entry> {
        let all = self
            .files
            .entries
            .iter()
            .filter(|(path, it)| it.role.is_copied() && self.ban(path, true).is_none());
        all.filter(|it| it.0.symlink_metadata().is_ok()).collect()
    }

    /// The words that begin this file's lines about one host.
    pub fn ignored_in(&self, path: &Path) -> Vec<String> {
        let rows = self.ignored.iter().filter(|it| matches(&it.0, &path.to_string_lossy()));
        rows.flat_map(|it| it.1.clone()).collect()
    }

    /// Runs the configuration tests. A test that was skipped or is unknown gives an issue of the lowest impact.
    pub async fn test(&self) -> Vec<HostIssue> {
        // they only warn, because the service may not read that file
        let unbound = self.files.issues.iter().filter(|it| !self.accepted.contains(&it.key()));
        let mut found = Vec::from_iter(
            unbound
                .map(|it| note(IssueKind::ListenAddress, &it.subject, format!("warning: {}", it.text), "")),
        );
        for (id, call) in &self.resources {
            found.extend(crate::active::issues(id, call).await);
        }
        if !self.resources.is_empty() && self.resources.iter().all(|it| it.1.tests.is_empty()) {
            found.push(note(IssueKind::SkippedTest, "", view::health::files::NO_TEST.to_owned(), ""));
        }
        found
    }

    /// Its configuration files that listen on this address.
    pub fn files_listening_on(&self, address: IpAddr) -> Vec<PathBuf> {
        let settings = self.files.entries.iter().filter(|it| it.1.role == Role::Config).map(|it| it.0);
        let is_small =
            |path: &&PathBuf| path.symlink_metadata().is_ok_and(|it| it.is_file() && it.len() <= MAX_BYTES);
        let listens = |path: &&PathBuf| {
            std::fs::read(path).is_ok_and(|it| super::listen::needs(&String::from_utf8_lossy(&it), address))
        };
        settings.filter(is_small).filter(listens).cloned().collect()
    }
}
