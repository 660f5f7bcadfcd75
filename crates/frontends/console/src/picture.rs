//! What all pages are made from: one version of the CIB, analysed once.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::sync::{Arc, Mutex, OnceLock};

use change::Configuration;
use cib::Cib;
use cib::iso8601::Clock;
use cib::mask::Mask;
use cluster_types::fencing::devices::Devices;
use commands::fencing::Fences;
use view::findings::{self, Problem};
use view::health::Health;
use view::incidents::Context;
use view::status::Status;
use view::status::history::NodeHistory;
use view::status::monitor::FailCount;
use view::why::{Facts, Manager};
use xml::Document;

use crate::journal::Events;
use crate::pages::effects::Effects;

/// One version of the CIB.
pub struct Picture {
    /// With its secrets: for planning and editing, not for showing.
    pub configuration: Configuration,
    /// The configuration as browsers may see it.
    pub shown: Configuration,
    /// For free text, such as what agents say.
    pub mask: Mask,
    pub cib: Cib,
    pub status: Status,
    pub health: Health,
    pub fencing: BTreeMap<String, FenceWays>,
    /// With their secrets.
    pub devices: Devices,
    pub fail_counts: Vec<FailCount>,
    /// By primitive.
    pub policies: BTreeMap<String, Policy>,
    pub history: Vec<NodeHistory>,
    /// Oldest first; empty for users who may not see them.
    pub changes: Arc<Vec<api::Change>>,
    /// The time for which rules and failure timeouts are evaluated.
    pub now: Clock,
    /// For incidents.
    pub context: Context,
    /// Without one, only the configuration is known.
    pub has_status: bool,
    /// Effects of losing each node, computed when a page asks.
    pub losses: Mutex<BTreeMap<String, Effects>>,
    /// See [`Picture::problems`].
    pub problems: OnceLock<Vec<Problem>>,
}

/// The meta attributes in force that say what follows a failure.
pub struct Policy {
    pub threshold: i32,
    pub failure_timeout_ms: u64,
    pub stickiness: cib::value::Score,
}

/// How one node can be fenced.
#[derive(Clone, Debug, Default)]
pub struct FenceWays {
    /// In the order in which they are tried; the devices of one entry are all needed.
    pub devices: Vec<Vec<String>>,
    pub gaps: Vec<String>,
}

/// A picture, with what the node said when one user asked for it.
#[derive(Clone)]
pub struct Scene {
    pub picture: Arc<Picture>,
    /// None for a saved CIB.
    pub live: Option<api::Status>,
    pub rights: api::Rights,
    pub events: Events,
    /// Of a report, or beside Pacemaker.
    pub past: Option<Arc<commands::past::Past>>,
    /// What is shown, if not a cluster under Systole.
    pub label: &'static str,
}

impl Deref for Scene {
    type Target = Picture;

    fn deref(&self) -> &Picture {
        &self.picture
    }
}

impl Picture {
    pub fn new(
        document: Document,
        live: Option<&api::Status>,
        changes: Arc<Vec<api::Change>>,
        mut mask: Mask,
        manager: Manager,
    ) -> Picture {
        let saved_at = document.root_element().attr("execution-date").and_then(|text| text.parse().ok());
        let saved_at = saved_at.filter(|_| live.is_none());
        let now: Clock =
            saved_at.map_or_else(commands::clock::now, |at| commands::clock::LOCAL.at(at)).into();
        let shown = crate::secrets::masked(&document, &mut mask);
        let configuration = Configuration::new(document);
        let (cib, _) = Cib::from_document(&configuration.document);
        let mut model = scheduler::state::build(&cib, now, scheduler::model::PlanOptions::default());
        let mut status = Status::of(&model);
        let history = view::status::history::of(&model);
        let fail_counts = view::status::monitor::fail_counts(&mut model);
        let policies = model.resources.values().filter(|it| it.is_primitive()).map(|it| {
            let policy = Policy {
                threshold: it.migration_threshold.value(),
                failure_timeout_ms: it.failure_timeout,
                stickiness: it.stickiness,
            };
            (it.configured_id.to_string(), policy)
        });
        let policies = policies.collect();
        let mut context = Context { changes: changes.clone(), mask: mask.clone(), ..Context::default() };
        context.learn(&configuration.document, &model);
        drop(model);
        let devices = Fences::of_cib(&cib).devices;
        let fencing = fence_ways(&devices, &status);
        let facts = Facts {
            manager,
            authors: commands::authors::authors(&changes),
            ..commands::health::facts(&configuration, &cib, live)
        };
        let health = view::health::assess(&cib, now, &facts);
        status.annotate(&health.notes().into_iter().map(|(id, note)| (id, mask.text(&note))).collect());
        let losses = Mutex::default();
        Picture {
            configuration,
            shown,
            mask,
            cib,
            status,
            health,
            fencing,
            devices,
            fail_counts,
            policies,
            history,
            changes,
            now,
            context,
            has_status: true,
            losses,
            problems: OnceLock::new(),
        }
    }

    /// As in `systole status`. They are computed when a page asks.
    pub fn problems(&self) -> &[Problem] {
        let Picture { configuration, cib, health, .. } = self;
        let cluster =
            findings::Cluster { configuration, cib, health, now: self.now, has_status: self.has_status };
        self.problems.get_or_init(|| findings::problems(cluster))
    }
}

fn fence_ways(devices: &Devices, status: &Status) -> BTreeMap<String, FenceWays> {
    // a guest is fenced by stopping its container
    let hosts = status.nodes.iter().filter(|node| node.launcher.is_none());
    let names: Vec<String> = hosts.map(|node| node.name.clone()).collect();
    let watchdog = status.options.fencing_watchdog_timeout != 0;
    let all = cluster_types::fencing::outlook::outlook(devices, &names, watchdog).into_iter();
    all.map(|it| {
        (
            it.node,
            FenceWays { devices: it.ways.into_iter().map(|way| way.devices).collect(), gaps: it.missing },
        )
    })
    .collect()
}

impl Scene {
    /// Of a saved CIB, which nobody can change.
    pub fn saved(picture: Arc<Picture>) -> Scene {
        let rights = api::Rights { read_all: true, ..api::Rights::default() };
        Scene { picture, live: None, rights, events: Events::default(), past: None, label: "saved CIB" }
    }

    /// The time for which a change is planned. A picture of a quiet cluster may be hours old.
    pub fn clock(&self) -> Clock {
        if self.live.is_some() { commands::clock::now().into() } else { self.now }
    }

    pub fn is_quorate(&self) -> bool {
        self.live.as_ref().map_or(self.status.quorate, |live| live.quorate)
    }

    /// Without quorum a change would compete with the configuration of the partition that has it.
    pub fn takes_changes(&self) -> bool {
        self.is_quorate() || self.status.options.no_quorum_policy == cib::options::NoQuorumPolicy::Ignore
    }

    pub fn metrics(&self) -> String {
        commands::metrics::text(&commands::metrics::Sources {
            configuration: &self.configuration,
            status: &self.status,
            history: &self.history,
            health: &self.health,
            live: self.live.as_ref(),
        })
    }
}
