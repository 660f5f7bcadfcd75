//! `pcs cluster node …` (rule 6.6).

use std::process::ExitCode;

use change::Configuration;
use commands::{Problem, Session};
use host::Places;
use host::cluster::members::Newcomer;
use host::self_fencing::SelfFencing;

use super::setup::after;
use crate::words::{Options, Result};

/// `cluster node add N [addr=A]…`, and `add-outside MEMBER N …`.
pub fn add(options: &Options, member: Option<&str>, name: &str, words: &[&str]) -> Result<ExitCode> {
    let (mut addresses, mut devices) = (Vec::new(), SelfFencing::default());
    devices.options.extend(options.flags.iter().filter(|flag| *flag == "--no-watchdog-validation").cloned());
    for word in words {
        match word.split_once('=') {
            Some(("addr", address)) if !address.is_empty() => addresses.push(address.to_owned()),
            Some(("watchdog", path)) => devices.watchdog = Some(path.to_owned()),
            Some(("device", path)) => devices.disks.push(path.to_owned()),
            _ => return Err(format!("'{word}' is not valid here: write addr=<address>").into()),
        }
    }
    if addresses.is_empty() {
        addresses.push(default_address(name)?);
    }
    let newcomer = Newcomer { name: name.to_owned(), addresses, via: member.map(str::to_owned), devices };
    super::carry_out(options, |command| command.add(&newcomer, &after(options)))?;
    Ok(ExitCode::SUCCESS)
}

fn default_address(name: &str) -> Result<String> {
    let fleet = super::fleet()?;
    let mut defaults = host::cluster::default_addresses(&fleet, &fleet.identity().hosts().names());
    defaults.remove(name).ok_or_else(|| host::cluster::Failure::Unknown(vec![name.to_owned()]).into())
}

/// `cluster node remove N…`.
pub fn remove(options: &Options, names: &[&str]) -> Result<ExitCode> {
    let names = Vec::from_iter(names.iter().map(|name| host::node_names::meant_by(&Places::system(), name)));
    let mut names = crate::strs(&names);
    let nodes = host::facts::nodes(&Places::system());
    if !nodes.is_empty() && nodes.iter().all(|node| names.contains(&node.as_str())) {
        return Err("No nodes would be left in the cluster, if you intend to destroy the whole cluster, run 'pcs cluster destroy --all' instead".into());
    }
    let fleet = super::fleet()?;
    let is_known =
        |name: &str| nodes.iter().any(|node| node == name) || fleet.identity().hosts().get(name).is_some();
    if let Some(name) = names.iter().find(|name| !is_known(name)) {
        return Err(format!("Node '{name}' does not appear to exist in configuration").into());
    }
    // this host last: once it is out, the others do not answer it
    names.sort_by_key(|name| *name == fleet.identity().name);
    for name in names {
        super::carry_out(options, |command| command.remove(name))?;
    }
    Ok(ExitCode::SUCCESS)
}

/// `cluster node clear N`.
pub fn clear(options: &Options, name: &str) -> Result<ExitCode> {
    if !options.force && host::facts::nodes(&Places::system()).iter().any(|node| node == name) {
        return Err(format!(
            "node '{name}' seems to be still in the cluster; this command should be used only with nodes that have been removed from the cluster, use --force to override"
        )
        .into());
    }
    Ok(ExitCode::from(commands::own::run("crm_node", &["--force", "-R", name])))
}

/// `cluster node rename-corosync OLD NEW`.
pub fn rename_in_corosync(options: &Options, old: &str, new: &str) -> Result<ExitCode> {
    if super::configuration(options)?
        .members()
        .iter()
        .any(|member| member.addresses.iter().any(|it| it == old))
    {
        eprintln!("Warning: '{old}' stays in use as an address; 'pcs cluster link update' changes that");
    }
    if super::carry_out(options, |command| command.rename_node(old, new))? {
        eprintln!(
            "Start the cluster, then run 'pcs cluster node rename-cib {old} {new}'",
            old = api::shell_word(old),
            new = api::shell_word(new)
        );
    }
    Ok(ExitCode::SUCCESS)
}

/// `cluster node rename-cib OLD NEW`.
pub fn rename_in_cib(options: &Options, old: &str, new: &str) -> Result<ExitCode> {
    let mut session = Session::open(options.file.as_deref())?;
    let is_known = Configuration::new(session.cib()?).node(new).is_some();
    if session.is_live() && !is_known && !options.force {
        return Err(format!("Node '{new}' is not in the cluster, run 'pcs cluster node rename-corosync' first, use --force to override").into());
    }
    let changed = session
        .edit("pcs", |configuration| Ok::<_, Problem>(change::node_names::rename(configuration, old, new)))?;
    if changed.is_empty() {
        eprintln!("Warning: nothing in the configuration refers to node '{old}'");
    }
    changed.iter().for_each(|id| eprintln!("'{id}' refers to node '{new}' now"));
    Ok(ExitCode::SUCCESS)
}
