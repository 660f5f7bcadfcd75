//! Reports of other nodes through their host services, which need no ssh.

use std::collections::BTreeMap;
use std::path::Path;

use commands::options::Given;
use host::Places;
use host::fleet::Fleet;
use host::wire::{Answer, Request};

use super::window::{INVALID, Window};

/// Unpacks the reports of those nodes that are known hosts into `root`; gives a result for each of them.
pub fn fetch(
    nodes: &[String],
    root: &Path,
    given: &Given,
    window: &Window,
    masks: &[String],
) -> BTreeMap<String, Result<(), String>> {
    let places = Places::system();
    // the service reads no file that a caller names
    let needs_shell = ["rsh", "user", "logfile"].iter().any(|option| given.has(option));
    let is_usable = !needs_shell && is_of_this_host() && places.identity().exists();
    let Some(fleet) = is_usable.then(|| Fleet::open(&places).ok()).flatten() else { return BTreeMap::new() };
    let known: Vec<String> =
        fleet.identity().others().into_iter().filter(|host| nodes.contains(host)).collect();
    let request = |[from, to]: [String; 2]| Request::Report {
        from,
        to,
        masks: masks.to_vec(),
        with_logs: !given.has("no-search"),
    };
    let mut answers = fleet.ask_all(&known, &request(window.for_others()));
    // releases before 0.4.0 take only local times
    let is_old = |node: &String| answers[node].as_ref().is_err_and(|it| it.to_string().contains(INVALID));
    let old = Vec::from_iter(known.iter().filter(|it| is_old(it)).cloned());
    answers.extend(fleet.ask_all(&old, &request([window.begin_text(), window.end_text()])));
    let unpacked = answers.into_iter().map(|(node, answer)| {
        let result = match answer {
            Ok(Answer::Content(archive)) => commands::archive::unpack(archive.bytes(), &root.join(&node), 2)
                .map_err(|error| error.to_string()),
            Ok(_) => Err("unexpected answer".to_owned()),
            Err(trouble) => Err(trouble.to_string()),
        };
        (node, result)
    });
    unpacked.collect()
}

/// The nodes in `corosync.conf`, for when the cluster is down.
pub fn configured() -> Option<Vec<String>> {
    Some(host::facts::nodes(&Places::system())).filter(|nodes| is_of_this_host() && !nodes.is_empty())
}

/// The report is about this host's cluster, and not about one like the demo's.
fn is_of_this_host() -> bool {
    std::env::var_os(client::SOCKET_VARIABLE).is_none()
}
