//! What only a live cluster can do for resources (rules 5a.5.6, 5a.5.7).

use std::time::{Duration, Instant};

use api::Operation;
use change::Configuration;
use commands::options::Given;
use commands::outlook::{Outlook, Pending};
use commands::output::Output;
use commands::{Problem, Session, usage};

use super::Call;

/// How often the cluster's state is looked at while waiting.
const PERIOD: Duration = Duration::from_millis(250);

/// How long `--wait` waits unless told.
const PATIENCE: Duration = Duration::from_secs(3600);

const TIMED_OUT: u8 = 124;

/// `--cleanup`, `--refresh`.
pub fn clean(call: &mut Call<'_>, all_history: bool, out: &mut Output) -> Result<u8, Problem> {
    let operation = call.given.value("operation");
    let interval_ms = match call.given.value("interval") {
        Some(_) if operation.is_none() => return Err(usage("--interval needs --operation")),
        Some(text) => Some(cib::value::parse_interval(text).ok_or_else(|| {
            usage(format!("Invalid value '{text}' for --interval: a duration such as 10s is needed"))
        })?),
        None => None,
    };
    if all_history && operation.is_some() {
        return Err(usage("--operation can be used only with --cleanup: --refresh clears everything"));
    }
    let asked = call.given.value("resource");
    let resource = asked.map(|id| {
        let base = cib::base_name(id);
        if call.given.has("force") { base.to_owned() } else { call.top(base) }
    });
    let node = call.given.value("node").map(str::to_owned);
    if !call.session.is_live() {
        dry_run(call, resource.as_deref(), node.as_deref(), out);
        return Ok(0);
    }
    let request = if all_history {
        Operation::Refresh { resource: resource.clone(), node: node.clone() }
    } else {
        Operation::Cleanup {
            resource: resource.clone(),
            node: node.clone(),
            action: operation.map(str::to_owned),
            interval_ms,
        }
    };
    call.session.client()?.operate(&request)?;
    let Some(resource) = resource else {
        out.info(format!("Cleaned up all resources on {}", node.as_deref().unwrap_or("all nodes")));
        return Ok(0);
    };
    for (instance, node) in cleaned(call, &resource, node.as_deref()) {
        out.info(format!("Cleaned up {instance} on {node}"));
    }
    super::why::reasons(call, &resource, out);
    Ok(0)
}

/// A file has no cluster that could forget anything.
fn dry_run(call: &Call<'_>, resource: Option<&str>, node: Option<&str>, out: &mut Output) {
    let Some(resource) = resource else {
        let nodes = node.unwrap_or("all nodes");
        return out.info(format!("Dry run: skipping clean-up of {nodes} due to CIB_file"));
    };
    for (instance, node) in cleaned(call, resource, node) {
        out.error(format!("Dry run: skipping clean-up of {instance} on {node} due to CIB_file"));
    }
    super::why::reasons(call, resource, out);
}

/// Instances and nodes that a clean-up is about.
fn cleaned(call: &Call<'_>, resource: &str, node: Option<&str>) -> Vec<(String, String)> {
    let known = Outlook::known_on(&call.document, resource);
    let pairs = known.into_iter().flat_map(|(instance, nodes)| {
        let nodes = node.map_or(nodes, |node| vec![node.to_owned()]);
        nodes.into_iter().map(move |node| (instance.clone(), node))
    });
    pairs.collect()
}

/// `--fail`.
pub fn fail(call: &mut Call<'_>, out: &mut Output) -> Result<u8, Problem> {
    let (resource, node) = (call.resource()?.to_owned(), call.node()?.to_owned());
    if !call.session.is_live() {
        out.error(format!("Dry run: skipping fail of {resource} on {node} due to CIB_file"));
        return Ok(0);
    }
    call.session.client()?.operate(&Operation::Fail { resource, node })?;
    Ok(0)
}

fn timeout(given: &Given) -> Result<Option<Duration>, Problem> {
    let Some(text) = given.value("timeout") else { return Ok(None) };
    cib::value::parse_interval(text).map(|milliseconds| Some(Duration::from_millis(milliseconds))).ok_or_else(
        || usage(format!("Invalid value '{text}' for --timeout: a duration such as 30s is needed")),
    )
}

/// `--wait`.
pub fn wait(given: &Given, out: &mut Output) -> Result<u8, Problem> {
    let limit = timeout(given)?.unwrap_or(PATIENCE);
    let mut session = Session::open(None)?;
    let pending = settle(&mut session, limit)?;
    if pending.is_empty() {
        return Ok(0);
    }
    out.info("Pending actions:");
    for (index, action) in pending.iter().enumerate() {
        let (key, node) = (&action.label, action.node.as_deref().unwrap_or_default());
        out.info(format!("\tAction {}: {key}\ton {node}", index + 1));
    }
    Err(Problem::new(TIMED_OUT, ""))
}

/// Waits until nothing is to be done; what is left when the time is over.
fn settle(session: &mut Session, limit: Duration) -> Result<Vec<Pending>, Problem> {
    let begun = Instant::now();
    loop {
        let pending = Outlook::of(&session.cib()?)?.unsettled();
        let busy = match session.is_live() {
            true => !session.client()?.status()?.settled && session.client()?.status()?.transition.is_some(),
            false => false,
        };
        if pending.is_empty() && !busy {
            return Ok(Vec::new());
        }
        if begun.elapsed() >= limit {
            return Ok(pending);
        }
        commands::clock::pause(PERIOD.min(limit));
    }
}

/// `--restart` (rule 5a.5.7).
pub fn restart(call: &mut Call<'_>, out: &mut Output) -> Result<u8, Problem> {
    let asked = call.changed_resource()?;
    let resource = call.top(asked);
    let node = call.given.value("node").map(str::to_owned);
    let limit = timeout(call.given)?.unwrap_or(Duration::from_secs(300));
    let active = call.outlook.active_on(asked);
    if active.is_empty() || node.as_ref().is_some_and(|node| !active.contains(node)) {
        let place = node.as_ref().map_or_else(|| "anywhere".to_owned(), |node| format!("on {node}"));
        out.error(format!("{asked} is not running {place} and so cannot be restarted"));
        return Err(Problem::new(105, ""));
    }
    let is_clone =
        call.element(&resource).is_some_and(|it| matches!(it.name(), "clone" | "master" | "bundle"));
    let managed = super::find(call.status(), &resource).is_none_or(|it| it.common().managed);
    if !managed || !(is_clone && node.is_some()) && has_unmanaged_part(call, asked) {
        out.error("Unmanaged resources cannot be restarted.");
        return Err(Problem::new(107, ""));
    }
    let stop = match &node {
        Some(node) if is_clone => Stop::Ban { resource: resource.clone(), node: node.clone() },
        _ => Stop::Role { resource: asked.to_owned() },
    };
    let before =
        call.session.edit("crm_resource", |configuration| Ok::<_, Problem>(stop.begin(configuration)))?;
    out.info(format!("Waiting for 1 resources to stop:\n * {asked}"));
    out.flush();
    let mut interrupted = Vec::new();
    let stopped = wait_for(&mut call.session, limit, |outlook| {
        interrupted = outlook.stopped_since(&call.outlook, node.as_deref());
        let on = outlook.active_on(asked);
        node.as_ref().map_or(on.is_empty(), |node| !on.contains(node))
    });
    call.session.edit("crm_resource", |configuration| {
        stop.end(configuration, before.as_deref());
        Ok::<(), Problem>(())
    })?;
    if !stopped? {
        return Err(Problem::new(
            TIMED_OUT,
            format!("Could not complete shutdown of {asked}, 1 resources remaining\n * {asked}"),
        ));
    }
    out.info(format!("Waiting for 1 resources to start again:\n * {asked}"));
    out.flush();
    let wanted = active.len();
    let mut remaining = Vec::new();
    let started = wait_for(&mut call.session, limit, |outlook| {
        remaining = outlook.stopped_since(&call.outlook, node.as_deref());
        // without a failure they may yet follow, as when an agent sets its promotion score later
        let has_failed = has_new_outage(&call.outlook, outlook);
        remaining.retain(|id| has_failed && interrupted.contains(id));
        let on = outlook.active_on(asked);
        node.as_ref().map_or(on.len() >= wanted, |node| on.contains(node))
            && remaining.is_empty()
            && outlook.unsettled().is_empty()
    })?;
    if started {
        return Ok(0);
    }
    if remaining.is_empty() {
        remaining.push(asked.to_owned());
    }
    let (count, list) = (remaining.len(), remaining.join("\n * "));
    Err(Problem::new(
        TIMED_OUT,
        format!("Could not complete restart of {asked}, {count} resources remaining\n * {list}"),
    ))
}

/// Whether a resource has failed since `before`, and is active nowhere.
fn has_new_outage(before: &Outlook, now: &Outlook) -> bool {
    now.fail_counts.iter().any(|it| {
        let old = before.fail_counts.iter().find(|old| old.resource == it.resource && old.node == it.node);
        it.count > old.map_or(0, |old| old.count) && now.active_on(cib::base_name(&it.resource)).is_empty()
    })
}

/// A managed group or clone may have an active member that the cluster will not stop.
fn has_unmanaged_part(call: &Call<'_>, id: &str) -> bool {
    let is_part = |part: &str| {
        part == id
            || call.element(id).is_some_and(|it| it.descendants().any(|it| it.attr("id") == Some(part)))
    };
    let unmanaged =
        view::status::monitor::primitives(call.status()).into_iter().filter(|it| !it.common.managed);
    unmanaged
        .map(|it| cib::base_name(&it.common.id))
        .any(|it| is_part(it) && !call.outlook.active_on(it).is_empty())
}

fn wait_for(
    session: &mut Session,
    limit: Duration,
    mut done: impl FnMut(&Outlook) -> bool,
) -> Result<bool, Problem> {
    let begun = Instant::now();
    loop {
        let outlook = Outlook::of(&session.cib()?)?;
        if done(&outlook) {
            return Ok(true);
        }
        // with nothing planned it will not happen any more
        if begun.elapsed() >= limit || outlook.unsettled().is_empty() {
            return Ok(false);
        }
        commands::clock::pause(PERIOD);
    }
}

/// How a resource is kept stopped for a moment.
enum Stop {
    Role { resource: String },
    Ban { resource: String, node: String },
}

impl Stop {
    /// Gives the `target-role` that was there.
    fn begin(&self, configuration: &mut Configuration) -> Option<String> {
        match self {
            Stop::Role { resource } => {
                let element = configuration.resource(resource)?;
                let before = configuration.meta(element, "target-role");
                configuration.set_meta(element, &[("target-role".to_owned(), "Stopped".to_owned())]);
                before
            }
            Stop::Ban { resource, node } => {
                let section = configuration.section_or_new("constraints");
                let new = configuration.document.append_element(section, "rsc_location");
                let id = Stop::ban_id(resource, node);
                let attributes = [("id", &*id), ("rsc", resource), ("node", node), ("score", "-INFINITY")];
                for (name, value) in attributes {
                    configuration.document.set_attribute(new, name, value);
                }
                None
            }
        }
    }

    fn end(&self, configuration: &mut Configuration, before: Option<&str>) {
        match self {
            Stop::Role { resource } => {
                let Some(element) = configuration.resource(resource) else { return };
                // an empty value removes the pair
                let value = before.unwrap_or_default().to_owned();
                configuration.set_meta(element, &[("target-role".to_owned(), value)]);
            }
            Stop::Ban { resource, node } => {
                let found = configuration.by_id(&Stop::ban_id(resource, node));
                if let Some(found) = found {
                    configuration.document.remove(found);
                }
            }
        }
    }

    fn ban_id(resource: &str, node: &str) -> String {
        crate::target::clean_id(&format!("cli-restart-{resource}-on-{node}"))
    }
}
