//! The metadata of agents, and the parameters that it marks private.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agents::{Agent, Agents};
use cluster::AgentMetadata;
use platform::FileMark;

use super::lock;

/// How long a result or a request waits for an agent's metadata.
const PATIENCE: Duration = Duration::from_secs(3);

/// Metadata by agent, valid as long as the agent's file is the same: an upgraded agent is noticed, and a
/// hundred resources of one type cost one run.
static CACHE: Mutex<BTreeMap<Agent, Arc<tokio::sync::Mutex<Option<Known>>>>> = Mutex::new(BTreeMap::new());

/// The answer of an agent's file; no metadata if it failed.
struct Known {
    mark: Option<FileMark>,
    metadata: Option<AgentMetadata>,
}

/// An agent's metadata. With `retry`, an agent that failed before is run again.
pub(super) async fn get(agents: &Agents, agent: &Agent, retry: bool) -> Option<AgentMetadata> {
    let place = lock(&CACHE).entry(agent.clone()).or_default().clone();
    // held while the agent runs, so that others wait for its answer instead of asking again; for each agent
    // by itself, so that one that hangs holds up no other
    let mut known = place.lock().await;
    let mark = mark(agents, agent);
    if let Some(known) = known.as_ref().filter(|known| mark.is_some() && known.mark == mark)
        && (known.metadata.is_some() || !retry)
    {
        return known.metadata.clone();
    }
    let answer = agents.metadata(agent).await;
    let metadata = answer.inspect_err(|error| tracing::warn!(%agent, %error, "no metadata")).ok();
    *known = Some(Known { mark, metadata: metadata.clone() });
    metadata
}

/// The private parameters of those agents that are installed here, and whether all of them answered in time.
pub(crate) async fn private_names(
    agents: &Arc<Agents>,
    wanted: impl IntoIterator<Item = Agent>,
) -> (Vec<String>, bool) {
    let installed = wanted.into_iter().filter(|agent| mark(agents, agent).is_some());
    // a task outlives the wait, so a slow agent's answer is there the next time
    let tasks = Vec::from_iter(installed.map(|agent| {
        let agents = agents.clone();
        tokio::spawn(async move { get(&agents, &agent, false).await })
    }));
    let deadline = tokio::time::Instant::now() + PATIENCE;
    let (mut names, mut is_complete) = (Vec::new(), true);
    for task in tasks {
        let Ok(Ok(metadata)) = tokio::time::timeout_at(deadline, task).await else {
            is_complete = false;
            continue;
        };
        let parameters = metadata.into_iter().flat_map(|it| it.parameters);
        names.extend(parameters.filter(|it| it.private).map(|it| it.name));
    }
    (names, is_complete)
}

fn mark(agents: &Agents, agent: &Agent) -> Option<FileMark> {
    let path = match agent.class {
        agents::Class::Ocf => {
            agents.search.ocf_agent(agent.provider.as_deref().unwrap_or_default(), &agent.kind)?
        }
        agents::Class::Stonith => agents.search.fence_agent(&agent.kind)?,
        _ => return None,
    };
    FileMark::of(&path)
}
