//! The agents of this host, for statements that name them by their type alone.

use std::cell::{OnceCell, RefCell};
use std::collections::BTreeMap;

use change::catalog::{AgentMetadata, AgentName, Catalog, NoMetadata};
use commands::local_agents::LocalAgents;

use language::Agents;

/// Looks for agents only when somebody asks.
#[derive(Default)]
pub struct Installed {
    agents: OnceCell<LocalAgents>,
    /// Each agent is asked once.
    told: RefCell<BTreeMap<AgentName, Result<AgentMetadata, NoMetadata>>>,
}

impl Installed {
    pub fn catalog(&self) -> &LocalAgents {
        self.agents.get_or_init(LocalAgents::default)
    }

    pub fn metadata(&self, agent: &AgentName) -> Result<AgentMetadata, NoMetadata> {
        let known = self.told.borrow().get(agent).cloned();
        known.unwrap_or_else(|| {
            let metadata = self.catalog().metadata(agent);
            self.told.borrow_mut().insert(agent.clone(), metadata.clone());
            metadata
        })
    }

    /// The agent that is meant by `CLASS:PROVIDER:TYPE`, `CLASS:TYPE` or `TYPE`.
    pub fn named(&self, text: &str) -> Option<AgentName> {
        AgentName::parse(text).or_else(|| {
            let (class, provider) = self.find(text)?;
            Some(AgentName { class, provider, kind: text.to_owned() })
        })
    }
}

impl Agents for Installed {
    /// Heartbeat's agents first, then other providers, then other classes (rule 5e.3.1).
    fn find(&self, kind: &str) -> Option<(String, Option<String>)> {
        let mut found = self.catalog().find(kind);
        found.sort_by_key(|agent| (agent.provider.as_deref() != Some("heartbeat"), agent.class != "ocf"));
        found.into_iter().next().map(|agent| (agent.class, agent.provider))
    }
}
