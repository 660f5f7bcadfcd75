//! What changes need to know of the agents that are installed.

/// One parameter of an agent.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Parameter {
    pub name: String,
    pub required: bool,
    /// What the agent itself says of that, whether or not it has a default.
    pub declared_required: bool,
    pub unique_group: Option<String>,
    pub deprecated: bool,
    /// Listed only on request.
    pub advanced: bool,
    /// A change needs no restart.
    pub reloadable: bool,
    /// The values that it takes, if they are listed.
    pub choices: Vec<String>,
    /// What is to be given in its place.
    pub replaced_with: Vec<String>,
    pub short: String,
    pub long: String,
    pub kind: String,
    pub default: Option<String>,
}

impl Parameter {
    /// An option of the cluster in the form of an agent's parameter.
    pub fn of_option(option: &cib::options::OptionInfo) -> Parameter {
        Parameter {
            name: option.name.to_owned(),
            short: option.description.to_owned(),
            long: format!("{}. {}", option.description, option.details).trim_end().to_owned(),
            kind: option.kind.name().to_owned(),
            default: option.default.map(str::to_owned),
            advanced: option.advanced,
            choices: option.kind.words().iter().map(|word| (*word).to_owned()).collect(),
            ..Parameter::default()
        }
    }

    /// What every fence device takes beside the parameters of its agent.
    pub fn of_every_device() -> impl Iterator<Item = Parameter> {
        let all = cib::options::FENCING_PARAMETERS.iter();
        all.filter(|option| option.name.starts_with("pcmk_")).map(Parameter::of_option)
    }
}

/// One action that an agent advertises, with its attributes in order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AdvertisedAction {
    pub name: String,
    pub attributes: Vec<(String, String)>,
}

/// An agent's metadata, as far as commands use it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AgentMetadata {
    pub short: String,
    pub long: String,
    pub parameters: Vec<Parameter>,
    pub actions: Vec<AdvertisedAction>,
    /// The version of the OCF standard that it follows; empty if it says none.
    pub standard: String,
    /// Fence agents: powering a node on again is part of it.
    pub provides_unfencing: bool,
}

/// `CLASS:PROVIDER:TYPE` or `CLASS:TYPE`.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct AgentName {
    pub class: String,
    pub provider: Option<String>,
    pub kind: String,
}

impl AgentName {
    pub fn is_fence_agent(&self) -> bool {
        self.class == "stonith"
    }

    /// Whether it is the connection to a remote node, which is built into the cluster.
    pub fn is_connection(&self) -> bool {
        self.provider.as_deref() == Some("pacemaker") && self.kind == "remote"
    }

    /// Reads a full name; `None` if it has no class.
    pub fn parse(text: &str) -> Option<AgentName> {
        let mut parts = text.splitn(3, ':');
        match (parts.next(), parts.next(), parts.next()) {
            (Some("ocf"), Some(provider), Some(kind)) => {
                Some(AgentName { class: "ocf".into(), provider: Some(provider.into()), kind: kind.into() })
            }
            // names of templated units contain a colon of their own
            (Some(class), Some(kind), rest)
                if class != "ocf" && (rest.is_none() || matches!(class, "systemd" | "service")) =>
            {
                let kind = rest.map_or_else(|| kind.to_owned(), |rest| format!("{kind}:{rest}"));
                Some(AgentName { class: class.into(), provider: None, kind })
            }
            _ => None,
        }
    }
}

impl std::fmt::Display for AgentName {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.provider {
            Some(provider) => write!(f, "{}:{provider}:{}", self.class, self.kind),
            None => write!(f, "{}:{}", self.class, self.kind),
        }
    }
}

/// Why an agent's metadata cannot be read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NoMetadata {
    NotInstalled,
    Failed(String),
}

impl From<String> for NoMetadata {
    fn from(reason: String) -> Self {
        NoMetadata::Failed(reason)
    }
}

impl std::fmt::Display for NoMetadata {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            NoMetadata::NotInstalled => "the agent is not installed on this node",
            NoMetadata::Failed(reason) => reason,
        })
    }
}

/// The agents that can be found.
pub trait Catalog {
    /// All agents with this type, in any class; sorted.
    fn find(&self, kind: &str) -> Vec<AgentName>;
    /// Metadata of one agent, or why there is none.
    fn metadata(&self, agent: &AgentName) -> Result<AgentMetadata, NoMetadata>;
    /// All agents; sorted.
    fn list(&self) -> Vec<AgentName>;
}
