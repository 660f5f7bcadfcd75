//! Beside Pacemaker: the passive checks of this host alone.

use api::{Checks, HostChecks, ResourceChecks};
use change::Configuration;
use commands::{Problem, clock, exit, files, pacemaker};

use super::{Arguments, has_passed, subjects, text};

pub(super) fn verify(arguments: &Arguments) -> Result<bool, Problem> {
    let (cib, node, now) = (pacemaker::cib()?, pacemaker::node_name()?, clock::now());
    let configuration = Configuration::new(files::parse(cib.clone())?);
    let subjects = subjects(&configuration, arguments)?;
    let search = agents::SearchPath::installed();
    let input = checks::Input {
        node: node.clone(),
        cib,
        now: now.timestamp(),
        ocf: search.ocf,
        fence: search.fence,
        path: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin".to_owned(),
        tables: checks::tables(),
        ..checks::Input::default()
    };
    let failed = |text: String| Problem::new(exit::ERROR, text);
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .build()
        .map_err(|it| failed(it.to_string()))?;
    let output = runtime.block_on(checks::run(input)).map_err(failed)?;
    runtime.shutdown_background();
    let resource = |it: checks::Checked| ResourceChecks {
        id: it.id,
        definition: it.definition,
        issues: it.issues,
        // only a daemon follows the state of disks
        disk: it.disk.map(|_| api::DiskReport::default()),
        ..ResourceChecks::default()
    };
    let resources = output.resources.into_iter().map(resource).collect();
    let host = HostChecks {
        node: node.clone(),
        at: now.timestamp(),
        done: Vec::new(),
        notes: output.notes,
        listeners: Vec::new(),
        issues: output.issues,
        resources,
        ..HostChecks::default()
    };
    let (cib, _) = cib::Cib::from_document(&configuration.document);
    let mut facts = commands::health::facts(&configuration, &cib, None);
    facts.manager = view::why::Manager::Pacemaker;
    facts.hosts = Some(Checks { unavailable: None, hosts: vec![host] });
    let mut table = view::health::assess(&cib, now.into(), &facts).hosts.unwrap_or_default();
    table.nodes.retain(|it| it.name == node);
    table.services.retain(|row| subjects.is_empty() || subjects.contains(&row.id));
    table.services.iter_mut().for_each(|row| row.nodes.retain(|name, _| *name == node));
    // Pacemaker keeps no record of earlier starts
    table.services.iter_mut().flat_map(|row| row.nodes.values_mut()).for_each(|it| it.untried = false);
    eprintln!(
        "Pacemaker runs here, so only this host is checked, no agent is called, and no files are compared. Run this on each node."
    );
    let text = if arguments.format.is_json() {
        format!("{:#}\n", serde_json::json!(table))
    } else {
        text::table(&table, facts.manager)
    };
    print!("{text}");
    Ok(has_passed(&table))
}
