//! From the configuration and the table to what a host must have.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use change::service_check::{Check, SCRIPTS};
use change::unit_settings::{self, CHECK, EXCLUDED_FILES, FILES};
use cib::Cib;
use cib::iso8601::Zone;
use scheduler::model::{Model, NodeId, PlanOptions, ResourceId};
use scheduler::state;
use serde::{Deserialize, Serialize};
use view::health::disks::{self, Source};
use view::health::subjects::{self, Subjects};

use crate::active::Test;
use crate::files::Seeds;
use crate::table::{Kind, Table};
use crate::{Input, drbd, unit_resources};

/// One thing to look for.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Need {
    pub kind: Kind,
    pub subject: String,
    /// Its absence counts only in comparison with the active node.
    pub optional: bool,
    pub ignored: Vec<String>,
    /// Who needs access to it, if not the unit's user.
    pub user: Option<String>,
    /// The files that its resource excludes, which a pattern leaves out.
    pub excluded: Vec<String>,
    /// The configuration file that defines the subject.
    pub file: PathBuf,
}

impl Need {
    pub fn new(kind: Kind, subject: impl Into<String>, optional: bool) -> Need {
        Need {
            kind,
            subject: subject.into(),
            optional,
            ignored: Vec::new(),
            user: None,
            excluded: Vec::new(),
            file: PathBuf::new(),
        }
    }
}

/// How `systole verify` calls a resource's agent on this host.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Call {
    pub agent: String,
    pub instance: String,
    pub parameters: BTreeMap<String, String>,
    pub timeout_ms: u64,
    /// The cluster does not know of a copy here.
    pub probe: bool,
    /// It needs storage or an interface that the cluster provides on another node, so a failure says nothing.
    pub lacks_storage: bool,
    pub tests: Vec<Test>,
    /// The full name of its systemd unit.
    pub unit: Option<String>,
    /// Directories in which the cluster mounts or links storage.
    pub storage: BTreeSet<PathBuf>,
    /// The files of its programs.
    pub programs: BTreeSet<PathBuf>,
    /// The `LD_LIBRARY_PATH` of its unit; `None` if the programs' environment is unknown.
    pub library_path: Option<String>,
    /// Configuration files were found for it.
    #[serde(default)]
    pub has_config: bool,
    /// The cluster's addresses.
    pub floating: BTreeSet<String>,
}

pub(crate) struct Resource {
    pub id: String,
    pub definition: String,
    pub unit: Option<String>,
    pub needs: Vec<Need>,
    /// An anonymous clone without promotion, which a start at boot cannot double.
    pub runs_everywhere: bool,
    /// It has to run with a file system that the cluster mounts.
    pub uses_storage: bool,
    pub disk: Option<Source>,
    pub call: Option<Call>,
    pub tests: Vec<Test>,
    pub seeds: Seeds,
    /// The keys of `accepted-findings`.
    pub accepted: BTreeSet<String>,
    /// It may run on this node. Known only with the calls.
    pub is_allowed: bool,
    /// The names of the nodes where it is active. Known only with the calls.
    pub active_on: BTreeSet<String>,
}

#[derive(Default)]
pub(crate) struct Wanted {
    pub resources: Vec<Resource>,
    pub alerts: Vec<Need>,
    /// By the full name of the unit.
    pub units: BTreeMap<String, unit_resources::Settings>,
    /// Directories in which the cluster mounts or links storage.
    pub storage: BTreeSet<PathBuf>,
    /// `devices` and `interfaces`, if resources create any.
    pub provided: BTreeSet<String>,
    pub floating: BTreeSet<String>,
    /// Each address that is a parameter of a resource. Agents that the table does not know may create one.
    pub addresses: BTreeSet<std::net::IpAddr>,
    pub nodes: Vec<String>,
    /// The origins of the administrator's rows that apply to a resource.
    pub used_rows: BTreeSet<String>,
}

pub(crate) fn all(cib: &Cib, table: &Table, input: &Input) -> Wanted {
    let mut model = state::build(cib, Zone::UTC.at(input.now).into(), PlanOptions::default());
    let node = state::find_node(&model, &input.node);
    let mut wanted =
        Wanted { nodes: model.nodes.values().map(|it| it.name.to_string()).collect(), ..Wanted::default() };
    let (mut rows, mut providers) = (BTreeMap::new(), BTreeSet::new());
    let mut mounts = BTreeSet::new();
    let is_remote = node.is_some_and(|it| model.nodes[it].is_pacemaker_remote());
    let all = subjects::list(&model);
    for (index, subject) in all.iter().enumerate() {
        let (id, agent) = (subject.instances[0], subjects::agent_name(&model, subject.checked));
        let mut values = parameters(&mut model, subject.checked, node);
        if !model.resources[subject.checked].is_fence_device {
            let addresses =
                values.values().filter_map(|it| it.split('/').next()?.parse::<std::net::IpAddr>().ok());
            wanted.addresses.extend(addresses);
        }
        let kind = model.resources[subject.checked]
            .agent()
            .map(|it| it.kind.trim_end_matches(".service").to_owned());
        if let Some(directory) = kind.as_deref().and_then(platform::unit::mount_point) {
            providers.insert(index);
            mounts.insert(index);
            wanted.storage.insert(directory);
        }
        values.extend(name_parts(&kind.unwrap_or_default()));
        let directory = values.get("config").and_then(|it| Some(it.rsplit_once('/')?.0.to_owned()));
        values.extend(directory.map(|it| ("@config".to_owned(), it)));
        let mut needs = vec![Need::new(Kind::Agent, &agent, false)];
        if let Some(name) = values.get("drbd_resource").filter(|_| agent == drbd::AGENT) {
            let file = values.get("drbdconf").map_or(drbd::DEFAULT_FILE, String::as_str).into();
            needs.push(Need { file, ..Need::new(Kind::Drbd, name, false) });
        }
        let mut tests = Vec::new();
        for row in rows.entry(agent.clone()).or_insert_with(|| table.rows(&agent)).iter() {
            let Some((text, has_default)) = row.expand(&values) else { continue };
            let user = row.user(&values);
            wanted.used_rows.extend(row.origin.clone());
            if matches!(row.kind, Kind::MountPoint | Kind::Link | Kind::Provides) {
                providers.insert(index);
            }
            match row.kind {
                Kind::MountPoint | Kind::Link if text.starts_with('/') && text != "/" => {
                    mounts.insert(index);
                    wanted.storage.insert(text.clone().into());
                }
                Kind::Provides => _ = wanted.provided.insert(text.clone()),
                Kind::Network => _ = wanted.floating.insert(text.clone()),
                Kind::Test => {
                    tests.push(Test {
                        program: text,
                        arguments: row.arguments(&values),
                        user,
                        optional: row.optional,
                        is_built_in: row.origin.is_none(),
                    });
                    continue;
                }
                _ => {}
            }
            // defaults differ between distributions
            needs.push(Need {
                ignored: row.ignored.clone(),
                user,
                ..Need::new(row.kind, text, row.optional || has_default)
            });
        }
        let unit = unit_resources::settings(&mut model, subject.checked);
        wanted.units.extend(unit.clone());
        let top = &model.resources[model.top_of(id)];
        let seeds = seeds(&model, subject.checked);
        for need in needs.iter_mut().filter(|it| matches!(it.kind, Kind::Agent | Kind::Config)) {
            need.excluded.clone_from(&seeds.excluded);
        }
        wanted.resources.push(Resource {
            id: subject.id.clone(),
            seeds: Seeds {
                unit: unit.as_ref().map(|it| it.0.clone()),
                data: input.data.get(&subject.id).cloned().unwrap_or_default(),
                ..seeds
            },
            accepted: subjects::accepted(&model, id).map(str::to_owned).collect(),
            is_allowed: false,
            active_on: (subject.instances.iter().flat_map(|it| model.resources[*it].active_on.iter()))
                .map(|it| model.nodes[*it].name.to_string())
                .collect(),
            uses_storage: false,
            disk: None,
            unit: unit.map(|it| it.0),
            runs_everywhere: top.is_clone() && !top.promotable && !top.unique,
            definition: subjects::definition(&mut model, subject.checked),
            needs,
            call: None,
            tests,
        });
    }
    if cib.configuration.constraints.iter().any(|it| matches!(it, cib::config::Constraint::Colocation(_))) {
        wanted.units.values_mut().for_each(|it| it.top = None);
    }
    if !mounts.is_empty() || all.iter().any(|it| Source::of(&model, it.checked).is_some()) {
        note_storage(cib, input, mounts, &mut wanted.resources);
    }
    if !is_remote {
        wanted.alerts =
            cib.configuration.alerts.iter().map(|it| Need::new(Kind::Alert, &*it.path, false)).collect();
    }
    if let Some(node) = node.filter(|_| input.with_calls) {
        let active = Vec::from_iter(
            all.iter().map(|it| it.instances.iter().any(|it| model.resources[*it].active_on.contains(&node))),
        );
        scheduler::schedule(&mut model);
        let subjects = Subjects::of(&model);
        let without_storage = subjects.with_dependents(providers.into_iter().filter(|it| !active[*it]));
        for (index, subject) in
            all.iter().enumerate().filter(|(index, _)| subjects.hosts(*index).contains(&node))
        {
            let call = call(&mut model, subject.checked, node);
            wanted.resources[index].is_allowed = true;
            wanted.resources[index].call = call.map(|it| Call {
                probe: !active[index],
                lacks_storage: without_storage.contains(&index),
                tests: wanted.resources[index].tests.clone(),
                unit: wanted.resources[index].unit.clone(),
                storage: wanted.storage.clone(),
                floating: wanted.floating.clone(),
                ..it
            });
        }
    }
    wanted
}

/// Notes the disk of each resource, and whether it has to run with one of these mounts.
fn note_storage(cib: &Cib, input: &Input, mounts: BTreeSet<usize>, resources: &mut [Resource]) {
    let mut model = state::build(cib, Zone::UTC.at(input.now).into(), PlanOptions::default());
    scheduler::constraints::unpack(&mut model);
    // it also adds the colocations within groups
    scheduler::ordering::implicit::create(&mut model);
    let subjects = Subjects::of(&model);
    for index in subjects.with_dependents(mounts) {
        resources[index].uses_storage = true;
    }
    for (index, source) in disks::sources(&model, &subjects) {
        resources[index].disk = Some(source);
    }
}

/// The paths that the resource's meta attributes name.
fn seeds(model: &Model<'_>, id: ResourceId) -> Seeds {
    let meta = |name: &str| model.resources[id].meta.get(name);
    let [mut added, excluded] =
        [FILES, EXCLUDED_FILES].map(|it| meta(it).map(|it| unit_settings::paths(it)).unwrap_or_default());
    if let Some(Ok(Check::Script(name))) = meta(CHECK).map(|it| it.parse()) {
        added.push(format!("{SCRIPTS}/{name}"));
    }
    Seeds { added, excluded, ..Seeds::default() }
}

/// The table's parameters for a type such as `postgresql@15-main`.
fn name_parts(kind: &str) -> [(String, String); 5] {
    let instance = kind.split_once('@').map_or("", |it| it.1);
    let (version, name) = instance.split_once('-').unwrap_or_default();
    let number = kind.trim_matches(|it: char| !it.is_ascii_digit());
    [("@type", kind), ("@instance", instance), ("@version", version), ("@name", name), ("@number", number)]
        .map(|(name, value)| (name.to_owned(), value.to_owned()))
}

pub(crate) fn parameters(
    model: &mut Model<'_>,
    id: ResourceId,
    node: Option<NodeId>,
) -> BTreeMap<String, String> {
    state::parameters(model, id, node)
        .iter()
        .map(|(name, value)| (name.to_string(), value.to_string()))
        .collect()
}

/// None for fence devices, bundles, and what is being changed or must be left alone.
fn call(model: &mut Model<'_>, id: ResourceId, node: NodeId) -> Option<Call> {
    let it = &model.resources[id];
    if it.is_fence_device
        || it.internal
        || it.pending_task.is_some()
        || it.maintenance
        || model.nodes[node].maintenance
    {
        return None;
    }
    Some(agent_call(model, id, node))
}

pub(crate) fn agent_call(model: &mut Model<'_>, id: ResourceId, node: NodeId) -> Call {
    let it = &model.resources[id];
    let instance = if it.unique { it.id.to_string() } else { it.configured_id.to_string() };
    let meta = |(name, value): (&scheduler::model::Name, &scheduler::model::Name)| {
        (format!("CRM_meta_{name}").replace('-', "_"), value.to_string())
    };
    let mut all: BTreeMap<String, String> = it.meta.iter().map(meta).collect();
    scheduler::graph::implied_meta(model, id, |name, value| {
        _ = all.insert(format!("CRM_meta_{name}"), value.to_string())
    });
    all.extend(parameters(model, id, Some(node)));
    let monitor = state::operations(model, id).iter().position(|it| &*it.name == "monitor");
    let timeout = state::operation_meta(model, id, monitor, "monitor", 0).get("timeout").cloned();
    let timeout_ms = u64::from(cib::value::operation_timeout(timeout.as_deref()));
    all.insert("CRM_meta_timeout".to_owned(), timeout_ms.to_string());
    all.insert("CRM_meta_on_node".to_owned(), model.nodes[node].name.to_string());
    all.insert("CRM_meta_on_node_uuid".to_owned(), model.nodes[node].id.to_string());
    Call { agent: subjects::agent_name(model, id), instance, parameters: all, timeout_ms, ..Call::default() }
}
