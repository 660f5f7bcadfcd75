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
const USUAL: Duration = seconds(20);
const FAILING: Duration = seconds(3);

/// Fewer failures in a row may be a restart, or a lost host that the cluster still shows. Three timeouts take 21 s.
const ATTEMPTS: u32 = 3;

/// The members to which the last login has failed, each with its first error and the number of failures.
type Failing = BTreeMap<String, (Flaw, u32)>;

/// Takes the errors of a round, and returns the flaws.
fn count(failing: &mut Failing, errors: Vec<(String, String)>) -> Vec<Flaw> {
    let mut earlier = std::mem::take(failing);
    for (member, error) in errors {
        let new = || (Flaw::new(FlawKind::Login, format!("{member} {error}")), 0);
        let (flaw, times) = earlier.remove(&member).unwrap_or_else(new);
        failing.insert(member, (flaw, times.saturating_add(1)));
    }
    failing.values().filter(|it| it.1 >= ATTEMPTS).map(|it| it.0.clone()).collect()
}

/// Why the login fails, if the cluster shows the member as working. Otherwise its own report says what is wrong.
fn failure(instance: &Instance, member: &str) -> Option<String> {
    let error = instance.connect(member, Access::Replication, seconds(5)).err()?;
    let works = matches!(instance.shown(member), Shown::Reports(it) if it.votes && matches!(it.state, State::Streaming | State::Primary));
    let text = error.to_string();
    works.then(|| text.split_once(" failed: ").map_or(&*text, |it| it.1).to_owned())
}

pub fn run(instance: &Instance) {
    let mut failing = Failing::new();
    // an earlier job's flaws stay until they are disproved
    for flaw in instance.flaws(Volatile::LoginFlaws) {
        failing.extend(flaw.other_member().map(|it| (it.to_owned(), (flaw.clone(), ATTEMPTS))));
    }
    loop {
        thread::sleep(if failing.is_empty() { USUAL } else { FAILING });
        let others = instance.database.names().into_iter().filter(|it| *it != instance.name);
        let errors = others.filter_map(|member| failure(instance, &member).map(|error| (member, error)));
        let flaws = count(&mut failing, errors.collect());
        // the next round tries again
        let _ = instance.set_flaws(Volatile::LoginFlaws, &flaws);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_three_failures_in_a_row_are_a_flaw() {
        let mut failing = Failing::new();
        let flaws = [true, true, false, true, true, true, true, false].map(|fails| {
            let errors = Vec::from_iter(fails.then(|| ("n1".to_owned(), "no answer".to_owned())));
            count(&mut failing, errors).len()
        });
        assert_eq!(flaws, [0, 0, 0, 0, 0, 1, 1, 0]);
    }
}
