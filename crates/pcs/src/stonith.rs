//! `pcs stonith …`, as far as it is not like `pcs resource …` (rule 5d.4).

use std::process::ExitCode;

use change::Configuration;
use commands::{Problem, Session};

use super::resource::{Command, Edit, Family};
use super::wording::Told;
use super::words::Result;

/// Refuses to take the last means to fence anything away, unless forced.
pub fn leaves_means(configuration: &Configuration, going: &[String], force: bool) -> Result<()> {
    let mut edit = Edit::new(Command::Update(Family::Stonith), force);
    change::checks::device_removal(configuration, going, &mut edit.review);
    Told::of(|told| edit.report(configuration, told))?.stderr.iter().for_each(|line| eprintln!("{line}"));
    Ok(())
}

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

#[cfg(test)]
mod tests {
    use super::*;

    fn configuration(devices: &[&str]) -> Configuration {
        let device = |id: &&str| format!("<primitive id='{id}' class='stonith' type='fence_x'/>");
        let text = format!(
            "<cib><configuration><crm_config/><nodes><node id='1' uname='n1'/></nodes><resources>{}</resources>\
             <constraints/></configuration><status/></cib>",
            devices.iter().map(device).collect::<String>()
        );
        Configuration::new(xml::Document::parse(&text).unwrap())
    }

    #[test]
    fn the_last_device_goes_only_by_force() {
        let both = configuration(&["a", "b"]);
        assert!(leaves_means(&both, &["a".to_owned()], false).is_ok());
        let all = ["a".to_owned(), "b".to_owned()];
        assert!(leaves_means(&both, &all, false).is_err());
        assert!(leaves_means(&both, &all, true).is_ok());
        assert!(leaves_means(&both, &["other".to_owned()], false).is_ok());
    }
}
