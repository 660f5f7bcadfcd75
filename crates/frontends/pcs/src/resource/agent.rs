//! The agent of a new or changed resource, and what it says (rule 5d.2.2).

use change::catalog::{AgentMetadata, AgentName, Catalog, NoMetadata, Parameter};

use crate::wording::Told;
use crate::words::Result;

/// A full name is looked up; a bare type is searched in all standards (rule 5d.2.2).
pub(super) fn resolve_agent(
    catalog: &dyn Catalog,
    text: &str,
    fence_device: bool,
    told: &mut Told,
) -> Result<AgentName> {
    if fence_device {
        if text.contains(':') {
            return Err(told.refuse(format!(
                "Invalid stonith agent name '{text}'. Agent name cannot contain the ':' character, do not use the 'stonith:' prefix. List of agents can be obtained by using command 'pcs stonith list'."
            )));
        }
        return Ok(AgentName { class: "stonith".into(), provider: None, kind: text.to_owned() });
    }
    if text.contains(':') {
        return full_name(text).ok_or_else(|| {
            told.refuse(format!(
                "Invalid resource agent name '{text}'. Use standard:provider:type when standard is 'ocf' or standard:type otherwise. List of standards and providers can be obtained by using commands 'pcs resource standards' and 'pcs resource providers'."
            ))
        });
    }
    find_agent(catalog, text, told)
}

/// The only agent of this type.
fn find_agent(catalog: &dyn Catalog, text: &str, told: &mut Told) -> Result<AgentName> {
    let mut found = catalog.find(text);
    if found.is_empty() {
        found = catalog.list();
        found.retain(|agent| agent.kind.eq_ignore_ascii_case(text));
    }
    found.retain(|agent| agent.class != "stonith");
    match found.as_slice() {
        [agent] => {
            told.stderr.push(format!("Assumed agent name '{agent}' (deduced from '{text}')"));
            Ok(agent.clone())
        }
        [] => Err(told.refuse(format!("Unable to find agent '{text}', try specifying its full name"))),
        several => {
            let names: Vec<String> = several.iter().map(|agent| format!("'{agent}'")).collect();
            let (last, rest) =
                names.split_last().map(|(last, rest)| (last.clone(), rest.join(", "))).unwrap_or_default();
            Err(told.refuse(format!(
                "Multiple agents match '{text}', please specify full name: {rest} or {last}"
            )))
        }
    }
}

/// The agent that is meant where only one is asked for.
pub fn agent_named(catalog: &dyn Catalog, text: &str) -> Result<AgentName> {
    let mut told = Told::default();
    if text.contains(':') {
        return resolve_agent(catalog, text, false, &mut told);
    }
    let agent = find_agent(catalog, text, &mut told).map_err(|failure| {
        match catalog.list().iter().any(|it| it.kind.eq_ignore_ascii_case(text)) {
            false => format!("Unable to find agent '{text}', try specifying its full name").into(),
            true => failure,
        }
    })?;
    told.stderr.iter().for_each(|line| eprintln!("{line}"));
    Ok(agent)
}

/// `STANDARD:PROVIDER:TYPE` or `STANDARD:TYPE`, if there is such a standard.
fn full_name(text: &str) -> Option<AgentName> {
    let agent = AgentName::parse(text)?;
    let known = ["ocf", "lsb", "heartbeat", "stonith", "service", "systemd", "nagios", "upstart"];
    let is_complete = !agent.kind.is_empty()
        && agent.provider.as_ref().is_none_or(|provider| !provider.is_empty() && !agent.kind.contains(':'));
    (known.contains(&agent.class.as_str()) && is_complete).then_some(agent)
}

/// What pcs says of an agent that tells nothing of itself.
pub fn without_metadata(agent: &AgentName, why: &NoMetadata) -> String {
    let why = match why {
        NoMetadata::NotInstalled => format!(
            "crm_resource: Metadata query for {agent} failed: No such device or address, Error performing operation: No \
             such object"
        ),
        NoMetadata::Failed(reason) => reason.clone(),
    };
    format!("Agent '{agent}' is not installed or does not provide valid metadata: {why}")
}

/// What the shell functions of these agents read besides what the agents name.
const TRACING: [(&str, &str, &str, &str); 2] = [
    (
        "trace_ra",
        "integer",
        "0",
        "1 makes the agent log every command that it runs, by default below $HA_VARRUN/ra_trace",
    ),
    ("trace_file", "string", "", "File for the log of trace_ra"),
];

pub fn with_tracing(agent: &AgentName, mut metadata: AgentMetadata) -> AgentMetadata {
    if agent.class == "ocf" && matches!(agent.provider.as_deref(), Some("heartbeat" | "pacemaker")) {
        for (name, kind, default, short) in TRACING {
            if !metadata.parameters.iter().any(|parameter| parameter.name == name) {
                metadata.parameters.push(Parameter {
                    name: name.into(),
                    kind: kind.into(),
                    short: short.into(),
                    default: Some(default.into()),
                    advanced: true,
                    ..Parameter::default()
                });
            }
        }
    }
    metadata
}
