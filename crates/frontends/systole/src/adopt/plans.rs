//! Runs both schedulers on copies of the CIB, and compares their actions. Their order is not compared.

use std::collections::BTreeSet;
use std::io::IsTerminal;
use std::process::Command;

use change::{Change, Configuration};
use commands::outlook::Outlook;

use super::assess::Checked;
use super::output_of;

/// Actions that leave every service as it is.
const PASSIVE: [&str; 5] = ["monitor", "cancel", "notify", "clear_failcount", "lrm_delete"];

pub(super) fn compare(configuration: &Configuration) -> Checked {
    let outlook = Outlook::current(&configuration.document).map_err(|it| it.message)?;
    let mut found = Vec::from_iter(difference("now", configuration, &[])?);
    let online = outlook.status.nodes.iter().filter(|it| it.online).map(|it| &it.name);
    let is_member = |name: &&String| {
        configuration.node(name).is_some_and(|it| configuration.attribute(it, "type") != "remote")
    };
    for node in online.filter(is_member) {
        if std::io::stderr().is_terminal() {
            eprintln!("Comparing the plans without {node}...");
        }
        found.extend(difference(&format!("if {node} fails"), configuration, &["--node-fail", node])?);
        let mut changed = configuration.clone();
        let standby =
            Change::SetNodeAttributes { node: node.clone(), values: vec![("standby".into(), "on".into())] };
        change::apply(&mut changed, &standby, true)
            .map_err(|_| format!("cannot simulate a standby of {node}"))?;
        found.extend(difference(&format!("with {node} in standby"), &changed, &[])?);
    }
    Ok(found)
}

fn difference(
    situation: &str,
    configuration: &Configuration,
    options: &[&str],
) -> Result<Option<String>, String> {
    let mut own = commands::itself::command().map_err(|error| error.to_string())?;
    let ours = plan(own.args(["crm_simulate", "--cluster-plan"]).args(options), configuration)?;
    let theirs = plan(Command::new("crm_simulate").args(options), configuration)?;
    let only = |(who, one, other): (&str, &BTreeSet<String>, &BTreeSet<String>)| {
        let actions: Vec<&str> = one.difference(other).map(String::as_str).collect();
        (!actions.is_empty()).then(|| format!("only {who} would {}", actions.join(", ")))
    };
    let sides: Vec<String> =
        [("Pacemaker", &theirs, &ours), ("Systole", &ours, &theirs)].into_iter().filter_map(only).collect();
    Ok((!sides.is_empty()).then(|| format!("{situation}: {}", sides.join("; "))))
}

fn plan(crm_simulate: &mut Command, configuration: &Configuration) -> Result<BTreeSet<String>, String> {
    let failed = |error| format!("temporary file: {error}");
    let private = std::os::unix::fs::PermissionsExt::from_mode(0o700);
    let folder = tempfile::Builder::new().permissions(private).tempdir().map_err(failed)?;
    let (input, graph) = (folder.path().join("cib.xml"), folder.path().join("graph.xml"));
    std::fs::write(&input, configuration.document.to_pretty()).map_err(failed)?;
    // Pacemaker's tool makes a working copy, by default beside the real CIB
    crm_simulate.env("CIB_shadow_dir", folder.path());
    output_of(crm_simulate.args(["--run", "--xml-file"]).arg(&input).arg("--save-graph").arg(&graph))?;
    let text = std::fs::read_to_string(graph).map_err(failed)?;
    let graph = xml::Document::parse(&text).map_err(|error| format!("the graph of crm_simulate: {error}"))?;
    let sets = graph.element(graph.root()).children().filter_map(|synapse| synapse.child("action_set"));
    Ok(sets.flat_map(xml::Element::children).filter_map(describe).collect())
}

fn describe(action: xml::Element<'_>) -> Option<String> {
    let task =
        action.attr("operation").filter(|it| action.name() != "pseudo_event" && !PASSIVE.contains(it))?;
    let node = action.attr("on_node")?;
    let value = |name| action.child("attributes")?.attr(name);
    Some(match action.child("primitive").and_then(|it| it.attr("id")) {
        Some(id) if value("CRM_meta_globally_unique") == Some("true") => format!("{task} {id} on {node}"),
        Some(id) => format!("{task} {} on {node}", cib::base_name(id)),
        None if task == "stonith" => {
            format!("fence {node} ({})", value("CRM_meta_stonith_action").unwrap_or("reboot"))
        }
        None => format!("{task} {node}"),
    })
}
