//! The agents of this machine, as pcs asks for them.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::time::Duration;

use agents::metadata::MetadataError;
use agents::{Agent, Agents, Class, Control, Run, SearchPath};

use change::catalog::{AdvertisedAction, AgentMetadata, AgentName, Catalog, NoMetadata, Parameter};

/// Agents installed here, and Systole's own, unpacked into a private directory while the command runs.
pub struct LocalAgents {
    installed: Agents,
    /// With our own, once they are needed, and their directory.
    all: OnceCell<(Agents, Option<tempfile::TempDir>)>,
    runtime: Option<tokio::runtime::Runtime>,
}

/// What one run of an agent gave.
pub struct OneRun {
    pub code: u8,
    pub text: String,
    pub output: String,
}

impl Default for LocalAgents {
    fn default() -> LocalAgents {
        LocalAgents::with_output(0, false)
    }
}

impl LocalAgents {
    /// Agents get the variables that Pacemaker's `crm_resource` sets: `verbosity` 1 turns on their debug messages, and 2
    /// a trace (rule 5a.5.11).
    pub fn with_output(verbosity: usize, is_xml: bool) -> LocalAgents {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().ok();
        let trace_file = std::env::var("OCF_TRACE_FILE");
        let variables = [
            ("HA_debug", if verbosity > 0 { "1" } else { "0" }),
            ("HA_logfacility", "none"),
            ("PCMK_logfacility", "none"),
            ("PCMK_service", "crm_resource"),
            ("OCF_OUTPUT_FORMAT", if is_xml { "xml" } else { "text" }),
            ("OCF_TRACE_FILE", trace_file.as_deref().unwrap_or("/dev/stderr")),
        ];
        let variables = variables.into_iter().chain((verbosity > 1).then_some(("OCF_TRACE_RA", "1")));
        let mut environment: BTreeMap<String, String> =
            variables.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        if let Ok(binary) = platform::program::path() {
            environment.insert("SYSTOLE_BINARY".to_owned(), binary.to_string_lossy().into_owned());
        }
        let installed = Agents { search: SearchPath::installed(), environment, ..Agents::default() };
        LocalAgents { installed, all: OnceCell::new(), runtime }
    }

    fn all(&self) -> &Agents {
        let unpack = || {
            let own = tempfile::tempdir().ok().filter(|own| agents::own::unpack(own.path()).is_ok());
            let search =
                own.as_ref().map_or_else(SearchPath::installed, |own| SearchPath::with_own(own.path()));
            let environment = self.installed.environment.clone();
            (Agents { search, environment, ..Agents::default() }, own)
        };
        &self.all.get_or_init(unpack).0
    }

    /// What runs agents; nothing while a command is only tried, for they would do what they are told.
    fn effective(&self) -> Result<&tokio::runtime::Runtime, String> {
        agents::process::keep_descriptors();
        if crate::copies::are_used() {
            return Err("agents are not run with --dry-run".to_owned());
        }
        self.runtime()
    }

    fn runtime(&self) -> Result<&tokio::runtime::Runtime, String> {
        self.runtime.as_ref().ok_or_else(|| "agents cannot be run here".to_owned())
    }

    /// Where agents are.
    pub fn search(&self) -> &SearchPath {
        &self.all().search
    }

    /// Agent types of a class (and provider, for `ocf`).
    pub fn types(&self, class: &str, provider: Option<&str>) -> Vec<String> {
        match self.runtime() {
            Ok(runtime) => runtime.block_on(self.all().types(class, provider)),
            Err(_) => Vec::new(),
        }
    }

    /// Metadata as the agent prints it.
    pub fn metadata_text(&self, agent: &Agent) -> Result<String, String> {
        self.runtime()?.block_on(self.having(agent).metadata_text(agent)).map_err(|error| error.to_string())
    }

    /// Our own agents are unpacked only if this one is not installed.
    fn having(&self, agent: &Agent) -> &Agents {
        let provider = agent.provider.as_deref().unwrap_or_default();
        let is_installed = self.installed.search.ocf_agent(provider, &agent.kind).is_some();
        if is_installed { &self.installed } else { self.all() }
    }

    /// Runs an agent and tells all about it.
    pub fn run(&self, run: &Run) -> Result<agents::Outcome, String> {
        let mut run = run.clone();
        let timeout = run.timeout.as_millis().to_string();
        for (name, value) in [("crm_feature_set", cib::version::FEATURE_SET), ("CRM_meta_timeout", &timeout)]
        {
            run.parameters.entry(name.to_owned()).or_insert_with(|| value.to_owned());
        }
        Ok(self.effective()?.block_on(self.all().run(&run, Control::default())))
    }

    /// Runs a fence agent, outside the cluster's control.
    pub fn fence(&self, run: &agents::FenceRun) -> Result<agents::Outcome, String> {
        Ok(self.effective()?.block_on(self.all().fence(run, Control::default())))
    }

    /// Runs `validate-all`. Returns the agent's reason if it rejects the parameters.
    pub fn validate(
        &self,
        agent: &AgentName,
        resource: &str,
        parameters: &[(String, String)],
    ) -> Result<Option<String>, String> {
        if !agent.is_fence_agent() {
            let run = self.run_once(agent, resource, "validate-all", parameters)?;
            return Ok(
                (run.code != 0).then(|| if run.output.trim().is_empty() { run.text } else { run.output })
            );
        }
        // a configured `action` must not turn the check into a fencing
        let own =
            parameters.iter().filter(|(name, _)| !name.starts_with("pcmk_") && name != "action").cloned();
        let input = own.chain([("action".to_owned(), "validate-all".to_owned())]).collect();
        let (agent, device) = (agent.kind.clone(), resource.to_owned());
        let outcome =
            self.fence(&agents::FenceRun { agent, device, input, timeout: Duration::from_secs(20) })?;
        let is_valid = outcome.status == agents::Status::Done && outcome.exit_code == 0;
        let reasons = [
            outcome.stdout + &outcome.stderr,
            outcome.exit_reason,
            format!("exit code {}", outcome.exit_code),
        ];
        Ok(reasons.into_iter().find(|it| !is_valid && !it.trim().is_empty()))
    }

    /// Runs one action of an agent, outside the cluster's control.
    pub fn run_once(
        &self,
        agent: &AgentName,
        resource: &str,
        action: &str,
        parameters: &[(String, String)],
    ) -> Result<OneRun, String> {
        let agent = Agent::new(&agent.class, agent.provider.as_deref(), &agent.kind)
            .map_err(|error| error.to_string())?;
        let run = Run {
            agent,
            action: action.to_owned(),
            resource: resource.to_owned(),
            parameters: parameters.iter().cloned().collect(),
            timeout: Duration::from_secs(20),
            interval: Duration::ZERO,
            spare_group: false,
        };
        let outcome = self.run(&run)?;
        let mut text = cluster_types::ExitCode(outcome.exit_code).text().to_owned();
        if !outcome.exit_reason.is_empty() {
            text = format!("{text} ({})", outcome.exit_reason);
        }
        Ok(OneRun {
            code: u8::try_from(outcome.exit_code).unwrap_or(1),
            text,
            output: format!("{}{}", outcome.stdout, outcome.stderr),
        })
    }
}

impl Catalog for LocalAgents {
    fn find(&self, kind: &str) -> Vec<AgentName> {
        self.list().into_iter().filter(|agent| agent.kind == kind).collect()
    }

    fn metadata(&self, agent: &AgentName) -> Result<AgentMetadata, NoMetadata> {
        let name = Agent::new(&agent.class, agent.provider.as_deref(), &agent.kind)
            .map_err(|error| error.to_string())?;
        match self.runtime()?.block_on(self.having(&name).metadata_text(&name)) {
            Ok(text) => Ok(read_metadata(&text, name.class == Class::Stonith)?),
            Err(MetadataError::NotInstalled(_)) if agent.class == "nagios" => {
                let file = self.installed.search.nagios_metadata.join(format!("{}.xml", agent.kind));
                Err(format!("a monitoring plugin needs the metadata file {}", file.display()).into())
            }
            Err(MetadataError::NotInstalled(_)) => Err(NoMetadata::NotInstalled),
            Err(error) => Err(error.to_string().into()),
        }
    }

    fn list(&self) -> Vec<AgentName> {
        let search = &self.all().search;
        let mut found = Vec::new();
        for class in search.classes() {
            if class == "ocf" {
                for provider in search.providers() {
                    found.extend(self.types(&class, Some(&provider)).into_iter().map(|kind| AgentName {
                        class: class.clone(),
                        provider: Some(provider.clone()),
                        kind,
                    }));
                }
            } else if class != "service" {
                found.extend(self.types(&class, None).into_iter().map(|kind| AgentName {
                    class: class.clone(),
                    provider: None,
                    kind,
                }));
            }
        }
        found.sort();
        found.dedup();
        found
    }
}

/// Reads the parts of an agent's metadata that commands use; what is not known is skipped.
pub fn read_metadata(text: &str, fence_agent: bool) -> Result<AgentMetadata, String> {
    let document = xml::Document::parse(text.trim_start()).map_err(|error| error.to_string())?;
    let root = document.root();
    let text_of = |parent: xml::NodeId, tag: &str| {
        document
            .child(parent, tag)
            .map(|element| document.text(element).trim().to_owned())
            .unwrap_or_default()
    };
    let truth =
        |value: Option<&str>| value.is_some_and(|value| cib::value::parse_boolean(value) == Some(true));
    let mut metadata = AgentMetadata {
        short: text_of(root, "shortdesc"),
        long: text_of(root, "longdesc"),
        standard: if fence_agent { String::new() } else { text_of(root, "version") },
        ..AgentMetadata::default()
    };
    if metadata.short.is_empty() {
        metadata.short = document.attribute(root, "shortdesc").unwrap_or("").to_owned();
    }
    if let Some(parameters) = document.child(root, "parameters") {
        for element in document.children(parameters).filter(|element| document.name(*element) == "parameter")
        {
            let attribute = |name| document.attribute(element, name);
            let content = document.child(element, "content");
            let content_attribute = |name| content.and_then(|content| document.attribute(content, name));
            metadata.parameters.push(Parameter {
                name: attribute("name").unwrap_or("").to_owned(),
                // many agents write an empty default where they have none
                required: truth(attribute("required"))
                    && content_attribute("default").is_none_or(str::is_empty),
                declared_required: truth(attribute("required")),
                unique_group: attribute("unique-group")
                    .map(str::to_owned)
                    .or_else(|| truth(attribute("unique")).then(|| "default".to_owned())),
                deprecated: truth(attribute("deprecated")) || document.child(element, "deprecated").is_some(),
                advanced: truth(attribute("advanced")),
                reloadable: truth(attribute("reloadable")),
                choices: (content.into_iter().flat_map(|content| document.children(content)))
                    .filter_map(|option| document.attribute(option, "value").map(str::to_owned))
                    .collect(),
                replaced_with: replacements(&document, element),
                short: text_of(element, "shortdesc"),
                long: text_of(element, "longdesc"),
                kind: content_attribute("type").unwrap_or("string").to_owned(),
                default: content_attribute("default").map(str::to_owned),
            });
        }
    }
    if let Some(parameters) = document.child(root, "parameters") {
        add_obsoleted(&document, parameters, &mut metadata.parameters);
    }
    if let Some(actions) = document.child(root, "actions") {
        for element in document.children(actions).filter(|element| document.name(*element) == "action") {
            let attributes: Vec<(String, String)> = document
                .attributes(element)
                .map(|(name, value)| (name.to_owned(), value.to_owned()))
                .collect();
            let name = document.attribute(element, "name").unwrap_or("").to_owned();
            if fence_agent && name == "on" && truth(document.attribute(element, "automatic")) {
                metadata.provides_unfencing = true;
            }
            let attributes = attributes.into_iter().filter(|(known, _)| known != "name").collect();
            metadata.actions.push(AdvertisedAction { name, attributes });
        }
    }
    Ok(metadata)
}

/// What a parameter says is to be given in its place.
fn replacements(document: &xml::Document, parameter: xml::NodeId) -> Vec<String> {
    let Some(deprecated) = document.child(parameter, "deprecated") else { return Vec::new() };
    let names = document.children(deprecated).filter(|it| document.name(*it) == "replaced-with");
    names.filter_map(|it| document.attribute(it, "name")).map(str::to_owned).collect()
}

/// Fence agents say it the other way round: the new parameter names the one that it stands for.
fn add_obsoleted(document: &xml::Document, parameters: xml::NodeId, known: &mut [Parameter]) {
    for element in document.children(parameters) {
        let attribute = |name| document.attribute(element, name);
        let (Some(name), Some(old)) = (attribute("name"), attribute("obsoletes")) else { continue };
        if let Some(old) = known.iter_mut().find(|parameter| parameter.name == old) {
            old.replaced_with.push(name.to_owned());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_default_is_none() {
        let parameter = |name: &str, content: &str| {
            format!("<parameter name='{name}' required='1'><content type='string' {content}/></parameter>")
        };
        let parameters =
            [parameter("ip", "default=''"), parameter("nic", "default='eth0'"), parameter("x", "")];
        let text =
            format!("<resource-agent><parameters>{}</parameters></resource-agent>", parameters.concat());
        let metadata = read_metadata(&text, false).expect("metadata");
        let required: Vec<bool> = metadata.parameters.iter().map(|parameter| parameter.required).collect();
        assert_eq!(required, [true, false, true]);
    }

    #[test]
    fn own_agents_are_found_with_their_metadata() {
        let agents = LocalAgents::default();
        let found = agents.find("web");
        assert!(found.iter().any(|agent| agent.to_string() == "ocf:systole:web"), "{found:?}");
        let web = AgentName::parse("ocf:systole:web").expect("a full name");
        let metadata = agents.metadata(&web).expect("metadata");
        assert!(
            metadata
                .parameters
                .iter()
                .any(|parameter| parameter.name == "port" && parameter.unique_group.is_some())
        );
        assert!(metadata.actions.iter().any(|action| action.name == "monitor"));
    }
}
