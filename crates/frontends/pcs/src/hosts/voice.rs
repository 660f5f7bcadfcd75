//! Progress of a command across hosts in the words of pcs (rule 5d.8.2).

use host::plan::{Action, Step, Voice};
use host::wire::{Job, Request};

/// Lines on standard error.
pub struct Lines;

/// What is said at the beginning of a step, and for each host at its end.
fn wording(action: &Action, hosts: &str) -> Option<(String, String)> {
    let request = match action {
        Action::AwaitOnline { .. } => {
            return Some(("Waiting for node(s) to start...".to_owned(), "Started".to_owned()));
        }
        Action::Certify { .. } | Action::CopyCertificate { .. } => {
            return Some((format!("Setting up qdevice certificates on {hosts}..."), "Succeeded".to_owned()));
        }
        Action::Ask(request) => request,
    };
    let (begin, end) = match request {
        Request::Leave { .. } => {
            (format!("Destroying cluster on hosts: {hosts}..."), "Successfully destroyed cluster".to_owned())
        }
        Request::Put { file, .. } => {
            (format!("Sending '{file}' to {hosts}"), format!("successful distribution of the file '{file}'"))
        }
        Request::Run(Job::Enable) => {
            (format!("Enabling cluster on hosts: {hosts}..."), "Cluster enabled".to_owned())
        }
        Request::Run(Job::Start) => {
            (format!("Starting cluster on hosts: {hosts}..."), "Cluster started".to_owned())
        }
        Request::Run(Job::Reload) => {
            ("Reloading corosync configuration...".to_owned(), "Corosync configuration reloaded".to_owned())
        }
        Request::Run(Job::StartDevice) => ("Starting corosync-qdevice...".to_owned(), "Succeeded".to_owned()),
        Request::Run(Job::StopDevice) => ("Stopping corosync-qdevice...".to_owned(), "Succeeded".to_owned()),
        Request::Run(Job::StartRemote) => {
            (format!("Enabling and starting pacemaker_remote on {hosts}..."), "Succeeded".to_owned())
        }
        Request::Run(Job::StopRemote) => {
            (format!("Stopping pacemaker_remote and removing its key on {hosts}..."), "Succeeded".to_owned())
        }
        Request::StopCopies(units) => {
            (format!("Stopping {} on {hosts}...", units.join(", ")), "Succeeded".to_owned())
        }
        Request::PutBooth(_) => {
            ("Sending booth configuration to cluster nodes...".to_owned(), "Booth config saved".to_owned())
        }
        Request::Forget { node, .. } => {
            (format!("Removing node '{node}' from the cluster configuration"), "Succeeded".to_owned())
        }
        _ => return None,
    };
    Some((begin, end))
}

fn list(hosts: &[String]) -> String {
    hosts.iter().map(|host| format!("'{host}'")).collect::<Vec<_>>().join(", ")
}

impl Voice for Lines {
    fn begin(&mut self, step: &Step) {
        if let Some((begin, _)) = wording(&step.action, &list(&step.hosts)) {
            eprintln!("{begin}");
        }
    }

    fn done(&mut self, step: &Step, host: &str) {
        if let Some((_, end)) = wording(&step.action, "") {
            eprintln!("{host}: {end}");
        }
    }

    fn note(&mut self, host: &str, text: &str) {
        eprintln!("{host}: {text}");
    }

    fn warn(&mut self, host: &str, text: &str) {
        eprintln!("Warning: {host}: {text}");
    }
}
