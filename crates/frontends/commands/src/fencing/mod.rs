//! What `systole fence`, `stonith_admin` and pcs say of fencing: devices as configured, asked on this host where
//! only they know.

pub mod history;
pub mod observer;
pub mod record;

use std::cell::OnceCell;
use std::time::Duration;

use agents::Agent;
use api::FenceDevice;
use client::Client;
use cluster_types::fencing::device::agent_run;
use cluster_types::fencing::device::{Device, HostCheck, parse_hosts};
use cluster_types::fencing::devices::Devices;
use cluster_types::fencing::watchdog::LEFT_RUNNING;
use cluster_types::{AgentMetadata, OperationId, RegisteredDevice};

use crate::local_agents::LocalAgents;
use crate::{Problem, Session};

/// How long a device may take to answer when nothing else is configured.
const PATIENCE: u64 = 60_000;

/// A client for what concerns fencing. Those who ask look for these words when there is none.
pub fn connect() -> Result<Client, Problem> {
    Client::connect(Client::default_socket())
        .map_err(|error| Problem::from(error).context("Could not connect to fencer"))
}

/// Fences a node at once, for whoever `asked_by` names. The cluster keeps the operation's limit.
pub fn fence_now(client: &mut Client, node: &str, action: &str, asked_by: &str) -> client::Result<()> {
    client.set_timeout(Duration::from_secs(3600));
    let operation = api::Operation::Fence {
        node: node.to_owned(),
        action: action.to_owned(),
        timeout_ms: None,
        delay_ms: Some(0),
        tolerance_s: 0,
        client: asked_by.to_owned(),
    };
    client.operate(&operation).map(drop)
}

/// For each node that is about to stop, relies on its watchdog and leaves unmanaged resources running: the warning.
pub fn disarming_warnings(document: &xml::Document, is_stopping: impl Fn(&str) -> bool) -> Vec<String> {
    let cib = cib::Cib::from_document(document).0;
    let model = scheduler::state::build(&cib, crate::clock::now().into(), Default::default());
    if model.options.fencing_watchdog_timeout == 0 {
        return Vec::new();
    }
    let devices = Fences::of_cib(&cib).devices;
    let nodes =
        model.nodes.values().filter(|it| it.online && !it.is_pacemaker_remote() && is_stopping(&it.name));
    let warning = |node: &scheduler::model::Node| {
        let left = node
            .running
            .iter()
            .map(|id| &model.resources[*id])
            .filter(|it| !it.managed && !it.is_fence_device);
        let left: Vec<String> = left.map(|it| it.printable_id().to_string()).collect();
        (!left.is_empty()).then(|| {
            format!("{} stops while {} keeps running there. {LEFT_RUNNING}", node.name, left.join(", "))
        })
    };
    nodes.filter(|it| devices.watchdog_applies_to(&it.name)).filter_map(warning).collect()
}

/// The fence devices of a CIB, and the agents of this host.
pub struct Fences {
    pub devices: Devices,
    /// Milliseconds that a device may take to answer, unless it has a timeout of its own.
    pub timeout: u64,
    /// Made when one of them is to be run.
    agents: OnceCell<LocalAgents>,
}

/// What a device answered.
pub struct Answer {
    pub success: bool,
    pub code: i32,
    /// What it printed, or why it could not be asked.
    pub output: String,
    pub errors: String,
}

impl Fences {
    /// Reads the devices.
    pub fn of(document: &xml::Document) -> Fences {
        Fences::of_cib(&cib::Cib::from_document(document).0)
    }

    /// The devices of a CIB that is typed already.
    pub fn of_cib(cib: &cib::Cib) -> Fences {
        let now = crate::clock::now();
        let devices = Devices::read(cib, &cib::rule::RuleInput::at(now));
        Fences { devices, timeout: PATIENCE, agents: OnceCell::new() }
    }

    /// The devices of the live cluster: those of the CIB, and those that were registered with this node alone.
    pub fn in_use(session: &mut Session) -> Result<Fences, Problem> {
        let mut fences = Fences::of(&session.cib()?);
        if let Ok(client) = session.client() {
            for FenceDevice { device: id, agent, parameters } in client.status()?.registered {
                fences.devices.put(RegisteredDevice { id, agent, parameters }.device());
            }
        }
        Ok(fences)
    }

    fn agents(&self) -> &LocalAgents {
        self.agents.get_or_init(LocalAgents::default)
    }

    /// The device with this id.
    pub fn device(&self, id: &str) -> Result<&Device, Problem> {
        self.devices.get(id).ok_or_else(|| {
            let known: Vec<&str> = self.devices.devices.iter().map(|device| device.id.as_str()).collect();
            let near = cib::options::closest(known.iter().copied(), id)
                .map(|name| format!(" (did you mean '{name}'?)"))
                .unwrap_or_default();
            Problem::new(105, format!("no fence device '{id}' is configured and enabled{near}"))
        })
    }

    /// What the agent of a device says of itself; nothing if it is not installed here.
    fn metadata(&self, device: &Device) -> Option<AgentMetadata> {
        let agent = Agent::new("stonith", None, &device.agent).ok()?;
        let text = self.agents().metadata_text(&agent).ok()?;
        agents::metadata::parse(&text).ok()
    }

    /// Whether the agent of a device is installed on this host.
    pub fn is_installed(&self, device: &Device) -> bool {
        let kind = &device.agent;
        device.is_watchdog()
            || agents::own::has_fence_agent(kind)
            || agents::SearchPath::installed().fence_agent(kind).is_some()
    }

    /// Has a device do something, on this host.
    pub fn ask(&self, device: &Device, action: &str, target: Option<&str>) -> Result<Answer, Problem> {
        let metadata = self.metadata(device);
        let timeout = device.timeout(action, self.timeout);
        let run = agent_run(device, metadata.as_ref(), OperationId(0), action, target, timeout);
        let run = agents::FenceRun {
            agent: run.agent,
            device: run.device,
            input: run.input,
            timeout: Duration::from_millis(run.timeout),
        };
        let outcome = self.agents().fence(&run).map_err(|text| Problem::new(1, text))?;
        let ran = outcome.status == agents::Status::Done;
        let errors = match outcome.stderr.trim() {
            "" => outcome.exit_reason.clone(),
            text => text.to_owned(),
        };
        let success = ran && outcome.exit_code == 0;
        Ok(Answer { success, code: outcome.exit_code, output: outcome.stdout, errors })
    }

    /// How it is found out whether a device fences a node (rule 4.8.2).
    pub fn check(&self, device: &Device) -> HostCheck {
        let metadata = self.metadata(device);
        let offers = |name: &str| {
            metadata.as_ref().is_some_and(|known| known.actions.iter().any(|one| one.name == name))
        };
        match device.check {
            Some(check) => check,
            None if offers("list") => HostCheck::List,
            None if offers("status") => HostCheck::Status,
            None => HostCheck::None,
        }
    }

    /// The nodes a device fences, as it or its configuration says.
    pub fn targets(&self, device: &Device) -> Result<Vec<String>, Problem> {
        if self.check(device) == HostCheck::Static || device.is_watchdog() {
            let mut hosts: Vec<String> = device.hosts.iter().map(ToString::to_string).collect();
            hosts.sort();
            hosts.dedup();
            return Ok(hosts);
        }
        let answer = self.ask(device, "list", None)?;
        if !answer.success {
            return Err(Problem::new(
                1,
                format!("{} did not list its targets: {}", device.id, answer.errors),
            ));
        }
        Ok(parse_hosts(&answer.output).iter().map(ToString::to_string).collect())
    }

    /// Whether a device fences a node (rule 4.8.3).
    pub fn fences(&self, device: &Device, node: &str) -> Result<bool, Problem> {
        match self.check(device) {
            HostCheck::None => Ok(true),
            HostCheck::Static => Ok(device.may_fence(node)),
            HostCheck::List => {
                let alias = device.alias(node).to_owned();
                let is = |host: &String| host.eq_ignore_ascii_case(node) || host.eq_ignore_ascii_case(&alias);
                Ok(self.targets(device)?.iter().any(is))
            }
            HostCheck::Status => Ok(matches!(self.ask(device, "status", Some(node))?.code, 0 | 2)),
        }
    }
}
