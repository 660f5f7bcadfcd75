//! Leaving everything, or one resource, alone (rule 5e.9).

use commands::Effect::{ActsOnCluster, ChangesCib};

use super::{Command, command, ended};
use crate::own;
use crate::shell::{Done, Given, Shell, Trouble};

pub const COMMANDS: &[Command] = &[
    command("on", ChangesCib, &[], "[RSC]", 0, "turn maintenance mode on", on),
    command("off", ChangesCib, &[], "[RSC]", 0, "turn maintenance mode off", off),
    command(
        "action",
        ActsOnCluster,
        &[],
        "RSC ACTION",
        2,
        "run an agent action on this node, in maintenance mode",
        action,
    ),
];

fn on(shell: &mut Shell, given: &Given<'_>) -> Done {
    switch(shell, given, "true")
}

fn off(shell: &mut Shell, given: &Given<'_>) -> Done {
    switch(shell, given, "false")
}

fn switch(shell: &mut Shell, given: &Given<'_>, value: &str) -> Done {
    let code = match given.word(0) {
        Some(id) => {
            let words =
                ["--resource", id, "--meta", "--set-parameter", "maintenance", "--parameter-value", value];
            own::run("crm_resource", &words)
        }
        None => own::run("crm_attribute", &["-t", "crm_config", "-n", "maintenance-mode", "-v", value]),
    };
    ended(code)?;
    shell.after_change();
    Ok(())
}

/// Only what the cluster does not touch may be acted on from outside.
fn action(_: &mut Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    let (id, action) = (words[0], words[1]);
    let cib = commands::Session::open(None)?.cib()?;
    let is_on = |value: Option<String>| value.as_deref().and_then(cib::value::parse_boolean) == Some(true);
    let configuration = change::Configuration::new(cib);
    let mode = configuration.section("crm_config").map(|section| configuration.children(section));
    let mode = mode.into_iter().flatten().flat_map(|set| configuration.pairs(set));
    let mode = mode.filter(|(name, _)| name == "maintenance-mode").map(|(_, value)| value).next();
    let resource =
        configuration.resource(id).ok_or_else(|| Trouble::new(format!("Resource not found: {id}")))?;
    if !is_on(mode)
        && change::maintenance::of(&configuration, resource, commands::clock::now().into()).is_none()
    {
        let text =
            format!("Need to be in maintenance mode to execute action: 'crm maintenance on {id}' first");
        return Err(Trouble::new(text));
    }
    let option = match action {
        "start" => "--force-start",
        "stop" => "--force-stop",
        "monitor" | "probe" => "--force-check",
        "promote" => "--force-promote",
        "demote" => "--force-demote",
        "validate" | "validate-all" => "--validate",
        other => {
            return Err(Trouble::new(format!(
                "start, stop, monitor, promote or demote is expected, not '{other}'"
            )));
        }
    };
    ended(own::run("crm_resource", &["--resource", id, option]))
}
