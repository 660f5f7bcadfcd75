//! Agents of this host (rule 5e.9).

use change::catalog::{AgentMetadata, AgentName, Catalog, Parameter};
use commands::Effect::{Local, Reads};

use super::{Command, command};
use crate::shell::{Done, Given, Shell, Trouble};

pub const COMMANDS: &[Command] = &[
    command("classes", Reads, &[], "", 0, "classes and providers", classes),
    command("list", Reads, &[], "CLASS [PROVIDER]", 1, "agents of a class", list),
    command("providers", Reads, &[], "TYPE", 1, "providers of an agent", providers),
    command(
        "info",
        Reads,
        &["meta"],
        "[CLASS:[PROVIDER:]]TYPE",
        1,
        "what an agent does, and its parameters",
        info,
    ),
    command(
        "validate",
        Local,
        &[],
        "[CLASS:[PROVIDER:]]TYPE NAME=VALUE…",
        1,
        "validate parameters with an agent",
        validate,
    ),
];

fn classes(shell: &mut Shell, _: &Given<'_>) -> Done {
    let search = shell.agents.catalog().search();
    for class in search.classes() {
        match class.as_str() {
            "ocf" => println!("ocf / {}", search.providers().join(" ")),
            other => println!("{other}"),
        }
    }
    Ok(())
}

fn list(shell: &mut Shell, given: &Given<'_>) -> Done {
    let (class, provider) = (given.word(0).unwrap_or_default(), given.word(1));
    let agents = shell.agents.catalog().list().into_iter();
    let wanted = agents.filter(|agent| {
        agent.class == class && provider.is_none_or(|provider| agent.provider.as_deref() == Some(provider))
    });
    let mut names: Vec<String> = wanted.map(|agent| agent.kind).collect();
    names.sort();
    names.dedup();
    if names.is_empty() {
        let search = shell.agents.catalog().search();
        return Err(Trouble::new(
            match provider.filter(|_| search.classes().iter().any(|known| known == class)) {
                Some(provider) => format!("there is no provider {provider} for class {class}"),
                None => format!("class {class} does not exist"),
            },
        ));
    }
    crate::columns::list(&names, shell.echo);
    Ok(())
}

fn providers(shell: &mut Shell, given: &Given<'_>) -> Done {
    let found = shell.agents.catalog().find(&given.words[0].text);
    let names: Vec<String> = found.into_iter().filter_map(|agent| agent.provider).collect();
    println!("{}", names.join(" "));
    Ok(())
}

fn info(shell: &mut Shell, given: &Given<'_>) -> Done {
    let name = &given.words[0].text;
    let found = shell.agents.named(name).and_then(|agent| Some((shell.agents.metadata(&agent).ok()?, agent)));
    let (mut metadata, agent) = found.ok_or_else(|| {
        Trouble::new(format!(
            "{name}: got no meta-data, does this RA exist? 'ra list CLASS' lists the agents"
        ))
    })?;
    if agent.class == "stonith" {
        metadata.parameters.extend(Parameter::of_every_device());
    }
    print!("{}", described(&agent, &metadata));
    Ok(())
}

fn described(agent: &AgentName, metadata: &AgentMetadata) -> String {
    let says_more = |short: &str, others: [&str; 2]| !short.is_empty() && !others.contains(&short);
    let title = match says_more(&metadata.short, [&metadata.long, &agent.kind]) {
        true => format!("{} ({agent})", metadata.short),
        false => agent.to_string(),
    };
    let mut parts = vec![title];
    parts.extend(Some(metadata.long.trim().to_owned()).filter(|long| !long.is_empty()));
    if !metadata.parameters.is_empty() {
        let all: Vec<String> = metadata.parameters.iter().map(parameter).collect();
        let head = "Parameters (*: required, []: default):\n\n";
        parts.push(format!("{head}{}", all.join("\n").trim_end()));
    }
    let actions =
        metadata.actions.iter().filter(|action| !matches!(&*action.name, "meta-data" | "validate-all"));
    let actions: Vec<String> = actions
        .map(|action| {
            let words = action.attributes.iter().filter(|(_, value)| !value.is_empty());
            let words: String = words.map(|(name, value)| format!(" {name}={value}")).collect();
            format!("    {:<13}{words}", action.name)
        })
        .collect();
    if !actions.is_empty() {
        parts.push(format!("Operations' defaults (advisory minimum):\n\n{}", actions.join("\n")));
    }
    parts.join("\n\n") + "\n"
}

/// Head line, and what the agent has to say of it below.
fn parameter(parameter: &Parameter) -> String {
    let required = if parameter.declared_required { "*" } else { "" };
    let default = parameter.default.as_ref().filter(|default| !default.is_empty());
    let default = default.map(|default| format!(", [{default}]")).unwrap_or_default();
    let short =
        Some(parameter.short.as_str()).filter(|short| *short != parameter.name && *short != parameter.long);
    let head = format!("{}{required} ({}{default}): {}", parameter.name, parameter.kind, short.unwrap_or(""));
    match parameter.long.trim() {
        "" => head,
        long => format!("{head}\n    {}\n", long.replace('\n', "\n    ")),
    }
}

/// Has an agent check parameters that no resource has yet.
fn validate(shell: &mut Shell, given: &Given<'_>) -> Done {
    let name = &given.words[0].text;
    let agent =
        shell.agents.named(name).ok_or_else(|| Trouble::new(format!("{name}: no such resource agent")))?;
    let pairs = given.words[1..].iter().map(|word| match word.text.split_once('=') {
        Some((name, value)) => Ok((name.to_owned(), value.to_owned())),
        None => Err(Trouble::new(format!("NAME=VALUE is expected, not '{}'", word.text))),
    });
    let pairs = pairs.collect::<Result<Vec<_>, _>>()?;
    super::configure::validated(shell, &agent, name, &pairs)
}
