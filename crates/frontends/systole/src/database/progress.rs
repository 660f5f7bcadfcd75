//! Follows the copies until they stream.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use commands::Problem;
use commands::watch::{Snapshot, Watch};
use postgresql_types::{Commits, Database, Problem as Trouble};
use view::health::database::Member;

use super::{refusal, service, state};

/// A problem may be left from before the last step, and the agent repeats a failed repair once within this time.
const GRACE: Duration = Duration::from_secs(10);

const COPIES: &str = "the copies";

/// Why waiting is pointless.
fn failure(now: &Snapshot, database: &Database, member: &Member) -> Option<String> {
    let node = &member.node;
    let reported = member
        .problem()
        .filter(|it| !matches!(it.0, Trouble::NoMajority | Trouble::Behind | Trouble::ArchiveGap));
    if let Some((_, text, remedy)) = reported.filter(|_| member.role.is_some() || now.live.settled) {
        return Some(format!("on {node}: {}\n  -> {remedy}", commands::plain(text)));
    }
    let reason = service(now, database)
        .map(|it| it.reason())
        .filter(|it| !it.is_empty())
        .map(|it| format!(" ({})", commands::plain(&it)));
    (member.role.is_none() && now.live.settled).then(|| {
        format!(
            "{} does not run on {node}{}: 'systole why {0} {node}' says what to do",
            database.resource,
            reason.unwrap_or_default()
        )
    })
}

/// Prints each change of these members. The timeout begins again with each one.
pub fn follow(watch: &mut Watch<'_>, database: &Database, nodes: &[String]) -> Result<(), Problem> {
    let (mut shown, mut failing) = (BTreeMap::new(), None);
    // the lines of the members say enough
    let say = watch.say;
    let only_primary = |line: &str| {
        if !line.contains(COPIES) {
            say(line)
        }
    };
    let watch =
        &mut Watch { session: watch.session, timeout: watch.timeout, say: &only_primary, guard: watch.guard };
    loop {
        let mut is_done = false;
        watch.until(|now| {
            let state = state(now, database)?;
            let members = Vec::from_iter(state.members.iter().filter(|it| nodes.contains(&it.node)));
            let failure = members.iter().find_map(|it| failure(now, database, it));
            failing = failure.as_ref().map(|_| failing.unwrap_or_else(Instant::now));
            if let Some(text) = failure.filter(|_| failing.is_some_and(|it| it.elapsed() > GRACE)) {
                return Err(refusal(text));
            }
            let mut has_changed = false;
            for member in members
                .iter()
                .filter(|it| state.primary().is_some() && it.role.is_some() && it.state() != "unusable")
            {
                let text = if member.is_primary() { "primary".to_owned() } else { member.describe() };
                if shown.insert(member.node.clone(), text.clone()).as_ref() != Some(&text) {
                    println!("  {}: {text}", member.node);
                    has_changed = true;
                }
            }
            is_done = members.iter().all(|it| it.is_primary() || state.is_in_sync(it) == Some(true))
                && matches!(state.commits(), Some(Commits::Replicated | Commits::Unsafe))
                && now.live.settled;
            let awaited = if state.primary().is_none() { "the primary" } else { COPIES };
            Ok((!is_done && !has_changed).then(|| awaited.to_owned()))
        })?;
        if is_done {
            return Ok(());
        }
    }
}
