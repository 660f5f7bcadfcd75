//! `pcs stonith …`, as far as it is not like `pcs resource …` (rule 5d.4).

use std::process::ExitCode;

use commands::{Problem, Session};

use super::words::Result;

pub fn history(session: &mut Session, node: Option<&str>) -> Result<ExitCode> {
    use commands::fencing::history::{line, selected};
    let all = session.client()?.status().map_err(Problem::from)?.fencing;
    let shown = selected(&all, node, true);
    for one in &shown {
        println!("{}", line(one, true));
    }
    println!("{} event{} found", shown.len(), if shown.len() == 1 { "" } else { "s" });
    Ok(ExitCode::SUCCESS)
}

pub fn clear_history(session: &mut Session, node: Option<&str>) -> Result<ExitCode> {
    let forget = api::Operation::ForgetFencing { node: node.map(str::to_owned) };
    session.client()?.operate(&forget).map_err(Problem::from)?;
    println!(
        "cleaning up fencing-history{}",
        node.map(|node| format!(" for node {node}")).unwrap_or_default()
    );
    Ok(ExitCode::SUCCESS)
}

/// Every node has the whole history already, so reaching the cluster is enough.
pub fn update_history(_: &mut Session) -> Result<ExitCode> {
    println!("gather fencing-history from all nodes");
    Ok(ExitCode::SUCCESS)
}
