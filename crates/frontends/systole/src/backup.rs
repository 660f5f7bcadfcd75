//! `systole backup` and `systole restore`: a cluster's configuration and keys in one file, and a cluster made from it.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::ExitCode;

use api::{CibChange, CibOperation};
use change::Configuration;
use cib::mask::MASKED;
use commands::{Problem, Session};
use host::wire::{File, Shared};
use host::{Places, Secret, saved_nodes};
use serde::{Deserialize, Serialize};

/// Of the file; a later one gets a number of its own.
const FORMAT: u32 = 1;

/// Older schemas do not allow the attributes that a new cluster has written by the time of the restore.
const OLDEST_SCHEMA: &str = "pacemaker-1.2";

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole backup                        my_cluster-2026-11-30.backup in this directory\n  systole backup /mnt/safe/ha.backup\n\nThe file contains the cluster's keys: keep it readable only by root."
)]
pub struct Save {
    /// Output file; an existing file is replaced
    file: Option<PathBuf>,
}

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Example:\n  systole restore ha.backup      on the first new machine; it prints the command for the others\n  systole restore ha.backup --dry-run"
)]
pub struct Restore {
    file: PathBuf,
    #[command(flatten)]
    how: crate::cluster::How,
}

/// What the file holds.
#[derive(Serialize, Deserialize)]
struct Backup {
    format: u32,
    cluster: String,
    /// Text where it is text, so that people can read and compare it.
    corosync_conf: String,
    keys: BTreeMap<File, Secret>,
    cib: String,
    #[serde(default)]
    secrets: host::secrets::Secrets,
}

pub fn save(arguments: &Save) -> ExitCode {
    ended("backup", write(arguments))
}

pub fn restore(arguments: &Restore) -> ExitCode {
    ended("restore", read(&arguments.file).and_then(|backup| bring_back(&backup, &arguments.how)))
}

fn ended(command: &str, done: Result<(), String>) -> ExitCode {
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("systole {command}: {error}");
            ExitCode::FAILURE
        }
    }
}

fn write(arguments: &Save) -> Result<(), String> {
    let places = Places::system();
    let mut files = host::cluster::shared(&places).map_err(|error| error.to_string())?;
    let conf = files
        .remove(&File::CorosyncConf)
        .ok_or("this host is not in a cluster: there is no corosync.conf")?;
    let corosync_conf = String::from_utf8_lossy(conf.bytes()).into_owned();
    let cluster = change::corosync::parse(&corosync_conf)?.cluster_name().unwrap_or("cluster").to_owned();
    let cib = Session::open(None).and_then(|mut session| session.cib_text());
    let cib = cib.or_else(|_| Session::open(places.cib().join("cib.xml").to_str())?.cib_text());
    let cib = cib.map_err(|problem| problem.message)?;
    let day = jiff::ZonedDateTime::now().strftime("%Y-%m-%d").to_string();
    let file = arguments.file.clone().unwrap_or_else(|| format!("{cluster}-{day}.backup").into());
    let secrets = host::secrets::read(&places).map_err(|error| error.to_string())?;
    let backup = Backup { format: FORMAT, cluster, corosync_conf, keys: files, cib, secrets };
    host::save_private(&file, &backup).map_err(|error| error.to_string())?;
    println!("{} contains the configuration and the keys of {}.", file.display(), backup.cluster);
    if let Err(error) = checked(&backup) {
        eprintln!("Warning: 'systole restore' will refuse this file: {error}");
    }
    Ok(())
}

fn read(file: &std::path::Path) -> Result<Backup, String> {
    let named = |error: String| format!("{}: {error}", file.display());
    let text = std::fs::read(file).map_err(|error| named(error.to_string()))?;
    let backup: Backup =
        serde_json::from_slice(&text).map_err(|error| named(format!("not a Systole backup: {error}")))?;
    match backup.format {
        FORMAT => Ok(backup),
        other => Err(named(format!("format {other} is from a newer release of Systole"))),
    }
}

/// The configuration of a backup, if a new cluster with this host as its only node accepts it.
fn checked(backup: &Backup) -> Result<Configuration, String> {
    host::secrets::check_names(&backup.secrets).map_err(|error| error.to_string())?;
    let mut document = commands::files::restorable(backup.cib.as_bytes())?;
    cib::upgrade::upgrade_to(&mut document, OLDEST_SCHEMA).map_err(|error| error.to_string())?;
    let mut old = Configuration::new(document);
    replace_masks(&mut old);
    let mut new = Configuration::new(cib::CibDocument::empty(cib::upgrade::NEWEST, "3.0.0").into_document());
    let nodes = new.section_or_new("nodes");
    let node = new.document.append_element(nodes, "node");
    new.document.set_attribute(node, "id", "1");
    new.document.set_attribute(node, "uname", &host::identity::host_name());
    let change = replacement(new.clone(), &old);
    let mut new = cib::CibDocument::from_document(new.document).map_err(|error| error.to_string())?;
    commands::cib_file::apply(&mut new, &change, &Default::default())
        .map_err(|problem| format!("the configuration is not valid without its other nodes: {problem}"))?;
    Ok(old)
}

/// Release 0.1.0 could overwrite a password with its mask, and a new cluster refuses a mask. The stand-in is not empty,
/// because an empty password may turn authentication off.
fn replace_masks(old: &mut Configuration) {
    const STAND_IN: &str = "value-lost";
    let root = old.configuration();
    for pair in old.descendants(root) {
        let value = old.attribute(pair, "value").to_owned();
        if ["nvpair", "recipient"].contains(&old.name(pair)) && cib::mask::is_masked(&value) {
            let owner = old.document.ancestors(pair).nth(1).unwrap_or(root);
            let owner = old.document.attribute(owner, "id").unwrap_or(old.name(owner));
            eprintln!(
                "Warning: {} of {owner} is the mask {MASKED} in the backup and is restored as '{STAND_IN}': set the real value",
                old.attribute(pair, "name")
            );
            old.document.set_attribute(pair, "value", &value.replace(MASKED, STAND_IN));
        }
    }
}

/// The request that gives a new cluster the old configuration together with its schema.
fn replacement(mut new: Configuration, old: &Configuration) -> CibChange {
    take_over(&mut new, old);
    let schema = xml::escape_attribute(old.attribute(old.document.root(), "validate-with"));
    let configuration = new.configuration();
    let steps = vec![
        CibChange {
            xml: Some(format!("<cib validate-with=\"{schema}\"/>")),
            ..CibChange::new(CibOperation::Modify)
        },
        CibChange {
            section: Some("configuration".to_owned()),
            xml: Some(new.document.element_to_string(configuration)),
            ..CibChange::new(CibOperation::Replace)
        },
    ];
    CibChange { steps, client: "systole".to_owned(), ..CibChange::new(CibOperation::Commit) }
}

fn load(old: &Configuration) -> Result<(), Problem> {
    let mut session = Session::open(None)?;
    let new = Configuration::new(session.cib()?);
    session.change_and_tell(&replacement(new, old))
}

/// The entries of the other cluster nodes, if they have attributes.
fn other_nodes(old: &Configuration) -> saved_nodes::Entries {
    let entry = |name: String| {
        let node = old.node(&name).filter(|it| !is_remote(old, *it) && !old.children(*it).is_empty())?;
        (name != host::identity::host_name()).then(|| (name, old.document.element_to_string(node)))
    };
    old.node_names().into_iter().filter_map(entry).collect()
}

fn is_remote(configuration: &Configuration, node: xml::NodeId) -> bool {
    configuration.attribute(node, "type") == "remote"
}

/// A new cluster with one node, which gets the old configuration when it runs.
fn bring_back(backup: &Backup, how: &crate::cluster::How) -> Result<(), String> {
    let mut old = checked(backup).map_err(|error| format!("{error}\nNothing was changed."))?;
    commands::guards::keep_stored(&mut old.document);
    // a node without a watchdog leaves a cluster that relies on watchdogs
    for pair in old.section("crm_config").map(|section| old.descendants(section)).unwrap_or_default() {
        if old.attribute(pair, "name").ends_with("-watchdog-timeout") && old.attribute(pair, "value") != "0" {
            old.document.set_attribute(pair, "value", "0");
            println!(
                "Watchdog fencing was not restored: run 'systole fence setup watchdog' when all nodes have joined."
            );
        }
    }
    let mut shared: Shared = backup.keys.clone();
    shared.insert(File::CorosyncConf, Secret::from(&backup.corosync_conf));
    crate::cluster::restore(&shared, how).map_err(|failure| failure.to_string())?;
    if how.dry_run {
        return Ok(());
    }
    host::secrets::write(&Places::system(), &backup.secrets).map_err(|error| error.to_string())?;
    saved_nodes::save(&Places::system(), &other_nodes(&old)).map_err(|error| error.to_string())?;
    load(&old).map_err(|problem| problem.message)?;
    println!("The cluster {} is restored, with one node.", backup.cluster);
    let others: Vec<String> =
        old.node_names().into_iter().filter(|name| *name != host::identity::host_name()).collect();
    if !others.is_empty() {
        println!("Its other nodes were {}: join them or their replacements.", others.join(", "));
    }
    crate::cluster::welcome(&Places::system()).map_err(|failure| failure.to_string())
}

/// Takes over all of the old configuration but its cluster nodes: they are those that join now. Options and attributes of a
/// node with the same name stay its own.
fn take_over(configuration: &mut Configuration, old: &Configuration) {
    let root = configuration.configuration();
    let sections = old.child(old.document.root(), "configuration").map(|whole| old.children(whole));
    for section in sections.unwrap_or_default() {
        let name = old.name(section).to_owned();
        if name == "nodes" {
            continue;
        }
        let children = configuration.children(root);
        let place = children.iter().position(|child| configuration.name(*child) == name);
        if let Some(place) = place {
            configuration.document.remove(children[place]);
        }
        configuration.document.import(root, place, &old.document, section);
    }
    let nodes = |of: &Configuration| of.section("nodes").map(|nodes| of.children(nodes)).unwrap_or_default();
    for node in nodes(configuration) {
        let name = configuration.document.attribute(node, "uname").map(str::to_owned);
        let same =
            nodes(old).into_iter().find(|other| old.document.attribute(*other, "uname") == name.as_deref());
        let same = same.map(|same| old.document.element_to_string(same));
        if let Some(Ok(entry)) = same.map(|same| saved_nodes::with_id(&same, configuration.id(node))) {
            configuration.document.clear_children(node);
            for part in entry.children(entry.root()) {
                configuration.document.import(node, None, &entry, part);
            }
        }
    }
    let section = configuration.section_or_new("nodes");
    for remote in nodes(old).into_iter().filter(|it| is_remote(old, *it)) {
        if configuration.node(old.attribute(remote, "uname")).is_none() {
            configuration.document.import(section, None, &old.document, remote);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MASTER: &str = "<master id='m'><primitive id='a' class='lsb' type='a'/></master>";

    fn backup(schema: &str, resources: &str) -> Backup {
        let cib = format!(
            "<cib validate-with='{schema}' admin_epoch='0' epoch='9' num_updates='0'><configuration><crm_config/><nodes/>\
             <resources>{resources}</resources><constraints/></configuration><status/></cib>"
        );
        let (cluster, corosync_conf, keys, secrets) = Default::default();
        Backup { format: FORMAT, cluster, corosync_conf, keys, cib, secrets }
    }

    #[test]
    fn a_configuration_is_restored_with_its_schema() {
        let requires = "<primitive id='a' class='lsb' type='a'><operations>\
                        <op id='o' name='start' interval='0' requires='nothing'/></operations></primitive>";
        for (schema, resources) in [("pacemaker-3.9", MASTER), ("pacemaker-1.2", requires)] {
            let old = checked(&backup(schema, resources)).expect("valid");
            let mut new = cib::CibDocument::empty(cib::upgrade::NEWEST, "3.20.5");
            let change = replacement(Configuration::new(new.document().clone()), &old);
            commands::cib_file::apply(&mut new, &change, &Default::default()).expect("accepted");
            assert_eq!(new.schema(), schema);
            assert!(Configuration::new(new.into_document()).resource("a").is_some());
        }
    }

    #[test]
    fn a_stored_mask_does_not_prevent_a_restore() {
        let masked = "<primitive id='a' class='lsb' type='a'><instance_attributes id='s'>\
                      <nvpair id='p' name='passwd' value='******'/></instance_attributes></primitive>";
        let old = checked(&backup("pacemaker-3.9", masked)).expect("valid");
        assert_eq!(old.parameter(old.resource("a").unwrap(), "passwd").as_deref(), Some("value-lost"));
    }

    #[test]
    fn an_invalid_backup_is_refused() {
        for (schema, resources) in [("pacemaker-4.0", MASTER), ("pacemaker-9.9", ""), ("pacemaker-3.9", "<")]
        {
            assert!(checked(&backup(schema, resources)).is_err(), "{schema} {resources}");
        }
    }
}
