//! The thread that logs in to the other members as a vote would. The job's kept sessions and the replication survive a new password or
//! firewall rule, so they prove nothing.

use std::collections::BTreeMap;
use std::thread;
use std::time::Duration;

use postgresql_types::{Flaw, FlawKind, State};

use crate::cluster::Shown;
use crate::instance::Instance;
use crate::notes::Volatile;
use crate::process::seconds;
use crate::query::Access;

/// Between rounds, and between those after a failure.
const USUAL: Duration = seconds(10);
const FAILING: Duration = seconds(3);

/// Why the login fails, if the cluster shows the member as working. Otherwise its own report says what is wrong.
fn failure(instance: &Instance, member: &str) -> Option<String> {
    let error = instance.connect(member, Access::Replication, seconds(5)).err()?;
    let works = matches!(instance.shown(member), Shown::Reports(it) if it.votes && matches!(it.state, State::Streaming | State::Primary));
    let text = error.to_string();
    works.then(|| text.split_once(" failed: ").map_or(&*text, |it| it.1).to_owned())
}

pub fn run(instance: &Instance) {
    let mut failing = BTreeMap::new();
    // an earlier job's flaws stay until they are disproved
    for flaw in instance.flaws(Volatile::LoginFlaws) {
        failing.extend(flaw.other_member().map(|it| (it.to_owned(), flaw.clone())));
    }
    loop {
        thread::sleep(if failing.is_empty() { USUAL } else { FAILING });
        let (earlier, mut flaws) = (std::mem::take(&mut failing), Vec::new());
        for member in instance.database.names().into_iter().filter(|it| *it != instance.name) {
            let Some(error) = failure(instance, &member) else { continue };
            // one failure may be a restart that the cluster does not show yet
            let known = earlier.get(&member).cloned();
            flaws.extend(known.clone());
            let flaw = known.unwrap_or_else(|| Flaw::new(FlawKind::Login, format!("{member} {error}")));
            failing.insert(member, flaw);
        }
        // the next round tries again
        let _ = instance.set_flaws(Volatile::LoginFlaws, &flaws);
    }
}
