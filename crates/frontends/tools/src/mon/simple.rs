//! The one line of `crm_mon -s`, for monitoring systems.

use std::process::ExitCode;

use change::Configuration;
use commands::Session;
use commands::outlook::Outlook;

/// `crm_mon -s` (rule 5b.2.3).
pub fn run() -> ExitCode {
    let outcome = Session::open(None)
        .and_then(|mut session| session.cib())
        .and_then(|document| Ok((Outlook::current(&document)?, Configuration::new(document))));
    let (outlook, configuration) = match outcome {
        Ok(both) => both,
        Err(problem) => {
            println!("CLUSTER CRIT: Connection to cluster failed: {problem}");
            return ExitCode::from(2);
        }
    };
    let nodes = &outlook.status.nodes;
    if outlook.status.dc.is_none() {
        println!("CLUSTER WARN: No DC");
        return ExitCode::from(1);
    }
    let offline = nodes.iter().filter(|node| !node.online).map(|node| format!("offline node: {}", node.name));
    let standby = nodes.iter().filter(|node| node.online && node.standby);
    let mut wrong: Vec<String> =
        offline.chain(standby.map(|node| format!("standby node: {}", node.name))).collect();
    if wrong.is_empty() && outlook.fencing_enabled && !can_fence(&configuration) {
        wrong.push("no fence device: no resource is started".to_owned());
    }
    if wrong.is_empty() {
        let (online, instances) = (nodes.len(), outlook.status.counts.instances);
        let plural = |count: usize| if count == 1 { "" } else { "s" };
        println!(
            "CLUSTER OK: {online} node{} online, {instances} resource instance{} configured",
            plural(online),
            plural(instances)
        );
        return ExitCode::SUCCESS;
    }
    println!("CLUSTER WARN: {}", wrong.join(", "));
    ExitCode::from(1)
}

fn can_fence(configuration: &Configuration) -> bool {
    let now = cib::rule::RuleInput::at(commands::clock::now());
    configuration.resources().into_iter().any(|it| configuration.is_fence_device(it))
        || cib::Cib::without_status(&configuration.document).cluster_options(&now).options.have_watchdog
}
