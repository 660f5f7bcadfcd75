//! Agents: what there is, what they say of themselves, and running one here (rules 5a.5.2, 5a.5.11).

use std::time::Duration;

use agents::{Agent, Run};
use commands::local_agents::LocalAgents;
use commands::options::Given;
use commands::output::Output;
use commands::{Problem, exit, usage};
use view::status::words;

use super::Call;
use super::settings::Settings;

/// Kinds of agents as the field lists them.
const ORDER: [&str; 6] = ["ocf", "service", "lsb", "systemd", "nagios", "stonith"];

/// The lists and the metadata.
pub fn list(command: &str, given: &Given, out: &mut Output) -> Result<u8, Problem> {
    let agents = LocalAgents::default();
    let search = agents.search();
    let asked = given.value(command).unwrap_or_default();
    match command {
        "list-standards" => {
            let mut classes = search.classes();
            classes.sort_by_key(|class| ORDER.iter().position(|known| known == class));
            out.xml.open("list", &[("name", "standards"), ("count", &classes.len().to_string())]);
            each(&classes, "item", out);
        }
        "list-ocf-providers" => {
            out.xml.open("providers", &[("standard", "ocf")]);
            each(&search.providers(), "provider", out);
        }
        "list-ocf-alternatives" => {
            let providers = search.providers_of(asked);
            if providers.is_empty() {
                out.error(format!("No OCF providers found for {asked}"));
                return Err(Problem::new(exit::NO_SUCH, ""));
            }
            out.xml.open("providers", &[("for", asked)]);
            each(&providers, "provider", out);
        }
        "list-agents" => list_agents(&agents, asked, out)?,
        _ => {
            let text = metadata(&agents, asked)?;
            out.block(&text);
            out.xml.literal("metadata", &[], &text);
            return Ok(0);
        }
    }
    out.xml.close();
    Ok(0)
}

fn each(names: &[String], tag: &str, out: &mut Output) {
    for name in names {
        out.line(name);
        out.xml.text(tag, &[], name);
    }
}

fn list_agents(agents: &LocalAgents, spec: &str, out: &mut Output) -> Result<(), Problem> {
    let (standard, provider) = match spec.split_once(':') {
        Some((standard, provider)) => (standard, Some(provider)),
        None => (spec, None),
    };
    let mut names = agents.types(standard, provider);
    names.sort();
    names.dedup();
    if names.is_empty() {
        out.error(match provider {
            Some(provider) => format!("No agents found for standard '{standard}' and provider '{provider}'"),
            None => format!("No agents found for standard '{standard}'"),
        });
        return Err(Problem::new(1, ""));
    }
    let mut attributes = vec![("standard", standard)];
    attributes.extend(provider.map(|provider| ("provider", provider)));
    out.xml.open("agents", &attributes);
    each(&names, "agent", out);
    Ok(())
}

fn metadata(agents: &LocalAgents, spec: &str) -> Result<String, Problem> {
    let agent: Agent = spec.parse().map_err(|error: agents::NameError| {
        commands::hint::tell(error);
        Problem::new(exit::NO_SUCH, format!("'{spec}' is not a valid agent specification"))
    })?;
    agents.metadata_text(&agent).map_err(|error| {
        commands::hint::tell(error);
        let message = format!("Metadata query for {spec} failed: No such device or address");
        Problem::new(exit::NO_SUCH, message)
    })
}

fn agent_of(call: &Call<'_>, id: &str) -> Result<Agent, Problem> {
    let base = cib::base_name(id);
    let element = call.element(id).or_else(|| call.element(base));
    let element = element.ok_or_else(|| Problem::new(105, format!("Resource '{id}' is not configured")))?;
    let element = element.attr("template").and_then(|template| call.element(template)).unwrap_or(element);
    let get = |name: &str| element.attr(name).unwrap_or_default();
    Agent::new(get("class"), element.attr("provider"), get("type"))
        .map_err(|error| Problem::new(5, error.to_string()))
}

/// The primitive that an id means; collectives cannot be run by hand.
fn primitive<'c>(
    call: &'c Call<'_>,
    id: &str,
    action: &str,
    out: &mut Output,
) -> Result<xml::Element<'c>, Problem> {
    let base = cib::base_name(id);
    let missing = || Problem::new(105, format!("Resource '{id}' is not configured"));
    let mut element = call.element(id).or_else(|| call.element(base)).ok_or_else(missing)?;
    if matches!(element.name(), "clone" | "master") {
        let child = element.children().find(|it| matches!(it.name(), "primitive" | "group"));
        element = child.ok_or_else(missing)?;
    }
    let kind = match element.name() {
        "group" => "group",
        "bundle" => "bundled",
        _ if call.parent(id).is_some_and(|parent| parent.name() == "bundle") => "bundled",
        _ => return Ok(element),
    };
    out.error(format!("Sorry, the {action} option doesn't support {kind} resources"));
    Err(Problem::new(3, ""))
}

/// `--force-…` and `--validate`: runs an agent on this host, past the cluster.
pub fn run_here(
    command: &str,
    given: &Given,
    call: Option<&Call<'_>>,
    out: &mut Output,
) -> Result<u8, Problem> {
    let mut overrides: Vec<(String, String)> = Vec::new();
    for word in given.values("option").chain(given.words.iter().map(String::as_str)) {
        let pair = word.split_once('=').filter(|(name, _)| !name.is_empty());
        let (name, value) =
            pair.ok_or_else(|| usage(format!("Error parsing '{word}' as a name=value pair")))?;
        overrides.push((name.to_owned(), value.to_owned()));
    }
    let action = match command {
        "force-check" => "monitor",
        "validate" => "validate-all",
        other => other.trim_start_matches("force-"),
    };
    let (agent, settings) = match call {
        Some(call) => {
            let asked = call.resource()?;
            let element = primitive(call, asked, command, out)?;
            refuse_second_start(call, asked, command, given)?;
            let id = element.attr("id").unwrap_or(asked);
            (agent_of(call, id)?, Settings::of(call, id, asked, action))
        }
        None => (named_agent(given)?, Settings::empty("test")),
    };
    let Settings { instance: resource, mut parameters, timeout_ms } = settings;
    let timeout = given.value("timeout").and_then(cib::value::parse_interval).filter(|timeout| *timeout > 0);
    let timeout = timeout.unwrap_or(timeout_ms.into());
    parameters.insert("CRM_meta_timeout".to_owned(), timeout.to_string());
    if agent.class == agents::Class::Stonith && command != "validate" {
        return Err(Problem::new(3, "Manual execution of the stonith standard is unsupported"));
    }
    for (name, value) in &overrides {
        parameters.insert(name.clone(), value.clone());
    }
    if let Some(level) = given.value("force-check").or_else(|| given.value("validate")) {
        if level.parse::<u32>().is_err() {
            return Err(usage(format!("Invalid check level setting: {level}")));
        }
        parameters.insert("OCF_CHECK_LEVEL".to_owned(), level.to_owned());
    }
    let run = Run {
        agent,
        action: action.to_owned(),
        resource: resource.clone(),
        parameters,
        timeout: Duration::from_millis(timeout),
        interval: Duration::ZERO,
        spare_group: false,
    };
    let outcome = LocalAgents::with_output(given.count("verbose"), out.is_xml)
        .run(&run)
        .map_err(|error| Problem::new(71, error))?;
    report(command, &run, call.map(|_| resource.as_str()), &overrides, &outcome, given, out);
    let code = u8::try_from(outcome.exit_code).unwrap_or(1);
    Ok(if outcome.status == agents::Status::Done || code != 0 { code } else { 1 })
}

/// A clone's instance that the cluster runs here must not be touched behind its back.
fn refuse_second_start(call: &Call<'_>, id: &str, command: &str, given: &Given) -> Result<(), Problem> {
    let risky = matches!(command, "force-start" | "force-demote" | "force-promote");
    let in_clone = call.parent(id).is_some_and(|it| matches!(it.name(), "clone" | "master"));
    let active = !call.outlook.active_on(id).is_empty();
    if risky && in_clone && active && !given.has("force") {
        return Err(Problem::new(
            107,
            format!(
                "It is not safe to {command} {id} here: the cluster claims it is already active\nTry setting target-role=Stopped first or specifying the force option"
            ),
        ));
    }
    Ok(())
}

/// Whether an agent is named instead of a resource.
pub fn is_named(given: &Given) -> bool {
    ["class", "provider", "agent"].iter().any(|name| given.has(name))
}

/// What is wrong with the options that name an agent instead of a resource.
pub fn check_options(command: &str, given: &Given) -> Result<(), Problem> {
    let wrong = |text: &str| Err(usage(text));
    let has = |name: &str| given.has(name);
    if !is_named(given) {
        return match has("option") {
            true => wrong("--option must be used with --validate and without -r"),
            false => Ok(()),
        };
    }
    if has("resource") {
        return wrong("--class, --agent, and --provider cannot be used with -r/--resource");
    }
    if !command.starts_with("force-") && command != "validate" {
        return wrong("--class, --agent, and --provider can only be used with --validate and --force-*");
    }
    match given.value("class") {
        Some("ocf") if !has("provider") || !has("agent") => {
            wrong("--provider and --agent are required with --class=ocf")
        }
        Some("ocf") => Ok(()),
        _ if has("provider") => wrong("--provider is supported only with --class=ocf"),
        Some(_) if !has("agent") => wrong("--agent is required with --class"),
        None => wrong("--class is required with --agent"),
        Some(_) => Ok(()),
    }
}

fn named_agent(given: &Given) -> Result<Agent, Problem> {
    let get = |name: &str| given.value(name).unwrap_or_default();
    let (class, provider, kind) = (get("class"), given.value("provider"), get("agent"));
    let agent = Agent::new(class, provider, kind).map_err(|error| usage(error.to_string()))?;
    let known = LocalAgents::default().types(class, provider);
    if known.iter().any(|name| name == kind) {
        return Ok(agent);
    }
    if agent.class == agents::Class::Stonith {
        return Err(usage(format!("{kind} is not a known fencing agent")));
    }
    let provider = provider.map(|provider| format!("{provider}:")).unwrap_or_default();
    Err(usage(format!("{class}:{provider}{kind} is not a known resource agent")))
}

fn report(
    command: &str,
    run: &Run,
    resource: Option<&str>,
    overrides: &[(String, String)],
    outcome: &agents::Outcome,
    given: &Given,
    out: &mut Output,
) {
    let status = match outcome.status {
        agents::Status::Done => 0,
        agents::Status::Cancelled => 1,
        agents::Status::TimedOut => 2,
        agents::Status::Unsupported => 3,
        agents::Status::NotInstalled => 7,
        agents::Status::NoSecrets => 11,
        agents::Status::Error | agents::Status::Unknown => 4,
    };
    let code = i64::from(outcome.exit_code);
    let (text, execution) = (words::result(code), words::execution(status));
    let reason = Some(outcome.exit_reason.as_str()).filter(|reason| !reason.is_empty());
    let tail = reason.map(|reason| format!(": {reason}")).unwrap_or_default();
    let what = match resource {
        Some(resource) => format!("Operation {command} for {resource} ({})", run.agent),
        None => format!("Operation {command} ({})", run.agent),
    };
    for (name, value) in overrides.iter().filter(|_| resource.is_some()) {
        let id = resource.unwrap_or_default();
        out.line(format!("Overriding the cluster configuration for '{id}' with '{name}' = '{value}'"));
    }
    if status == 0 {
        out.line(format!("{what} returned {code} ({text}{tail})"));
    } else {
        out.error(format!("{what} could not be executed ({execution}{tail})"));
    }
    if command != "validate" || given.has("verbose") {
        if !outcome.stdout.is_empty() {
            // what an agent prints ends in an empty line
            out.line(&outcome.stdout);
        }
        if !out.is_xml && !outcome.stderr.is_empty() {
            eprint!("{}", outcome.stderr);
        }
    }
    let kind = run.agent.kind.clone();
    let mut attributes = vec![("action", command), ("class", run.agent.class.name()), ("type", &*kind)];
    attributes.extend(resource.map(|resource| ("rsc", resource)));
    attributes.extend(run.agent.provider.as_deref().map(|provider| ("provider", provider)));
    out.xml.open("resource-agent-action", &attributes);
    out.xml.open("overrides", &[]);
    // an agent that is named has no configuration that could be overridden
    if let Some(resource) = resource {
        for (name, value) in overrides {
            out.xml.leaf("override", &[("name", name), ("value", value), ("rsc", resource)]);
        }
    }
    out.xml.close();
    let (code, status) = (code.to_string(), status.to_string());
    let mut attributes = vec![
        ("code", &*code),
        ("message", text),
        ("execution_code", &*status),
        ("execution_message", execution),
    ];
    attributes.extend(reason.map(|reason| ("reason", reason)));
    out.xml.leaf("agent-status", &attributes);
    if xml::Document::parse(&outcome.stdout).is_ok() {
        // the agent has obeyed OCF_OUTPUT_FORMAT
        out.xml.literal("command", &[], &outcome.stdout);
    } else if !outcome.stdout.is_empty() || !outcome.stderr.is_empty() {
        out.xml.open("command", &[("code", &code)]);
        for (source, text) in [("stdout", &outcome.stdout), ("stderr", &outcome.stderr)] {
            if !text.is_empty() {
                out.xml.text("output", &[("source", source)], text);
            }
        }
        out.xml.close();
    }
    out.xml.close();
}
