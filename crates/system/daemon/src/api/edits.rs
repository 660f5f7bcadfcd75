//! Edits of the configuration that the daemon makes for a caller, with a [stop before](view::removal) those that need one.

use std::time::{Duration, Instant};

use api::{CibChange, CibChanged, CibOperation, Problem};
use axum::Json;
use change::Configuration;
use cib::iso8601::Clock;
use cib::patchset::{Options, Patchset};
use cluster::{Reply, Request};
use view::removal::{Progress, Removal, cannot_stop};
use xml::Document;

use super::ANSWER;
use super::caller::Caller;
use super::routes::{Answer, Sent, change_cib};
use super::unstored::NotStored;

/// The longest wait for the stops, as that of `systole undo`.
const STOP_WAIT: Duration = Duration::from_secs(3700);

/// The shortest pause between two looks at them.
const POLL: Duration = Duration::from_millis(250);

/// How often an edit is tried while others change the CIB.
const ATTEMPTS: u32 = 10;

type Written = (NotStored, Json<CibChanged>);

/// `edit` gives warnings for the answer. All writes are one entry of the history.
pub(super) async fn apply(
    mut caller: Caller,
    edit: impl Fn(&mut Configuration) -> Result<Vec<String>, Problem> + Clone + Send + 'static,
    dry_run: bool,
) -> Answer<Written> {
    let trial = edit.clone();
    let trial = move |after: &mut Configuration, clock| {
        let before = after.clone();
        let warnings = trial(after)?;
        let removal = Removal::between(&before, after);
        Ok((warnings, removal.needs_stop(&before, after, clock).then_some(removal)))
    };
    // nothing is stopped for an edit that the node would refuse
    let (written, (warnings, removal)) = write(&caller, true, trial).await?;
    if dry_run {
        return Ok(with_warnings(written, warnings));
    }
    let mut disabled = None;
    if let Some(removal) = removal {
        caller.client.invocation.get_or_insert_with(crate::setup::uuid);
        let own = removal.clone();
        let disable = move |it: &mut Configuration, clock| {
            own.disable(it, clock).map_err(|id| conflict(cannot_stop(&id)))
        };
        disabled = Some(write(&caller, false, disable).await?.1);
        await_stops(&caller, &removal).await?;
    }
    let finish = move |configuration: &mut Configuration, _| {
        disabled.iter().for_each(|it| it.restore(configuration));
        edit(configuration)
    };
    write(&caller, false, finish).await.map(|(written, warnings)| with_warnings(written, warnings))
}

fn with_warnings(mut written: Written, warnings: Vec<String>) -> Written {
    written.1.warnings.extend(warnings);
    written
}

fn conflict(text: String) -> Problem {
    Problem::new("patch-failed", 1, text)
}

async fn await_stops(caller: &Caller, removal: &Removal) -> Answer<()> {
    let began = Instant::now();
    let mut problem = loop {
        let (asked, removal) = (Instant::now(), removal.clone());
        match with_cib(caller, move |cib, clock| Ok(removal.progress(&cib, clock))).await? {
            Progress::Done => return Ok(()),
            Progress::Stuck(id) => break conflict(cannot_stop(&id)),
            Progress::Stopping(id) if began.elapsed() > STOP_WAIT => {
                break Problem::new(
                    "timeout",
                    124,
                    format!("{id} has not stopped in {} s", STOP_WAIT.as_secs()),
                );
            }
            Progress::Stopping(_) => tokio::time::sleep(POLL.max(asked.elapsed() * 4)).await,
        }
    };
    problem.message.push_str("; it stays configured and disabled");
    Err(problem.into())
}

async fn write<T: Send + 'static>(
    caller: &Caller,
    dry_run: bool,
    edit: impl FnOnce(&mut Configuration, Clock) -> Result<T, Problem> + Clone + Send + 'static,
) -> Answer<(Written, T)> {
    let prepare = move |before: Document, clock| {
        let mut after = Configuration::new(before.clone());
        let outcome = edit(&mut after, clock)?;
        let change = Patchset::compare(&before, &after.document, Options::default()).map(|patch| CibChange {
            expect: Some(cib::Version::of(&before).into()),
            xml: Some(patch.to_document().to_string()),
            dry_run,
            ..CibChange::new(CibOperation::Patch)
        });
        Ok((change, outcome))
    };
    let mut attempt = 1;
    loop {
        let (change, outcome) = with_cib(caller, prepare.clone()).await?;
        let Some(change) = change else { return Ok((Written::default(), outcome)) };
        match change_cib(caller.clone(), Sent(change)).await {
            Err(failure) if failure.0.code == "old-version" && attempt < ATTEMPTS => attempt += 1,
            result => return Ok((result?, outcome)),
        }
    }
}

/// Runs `work` on the current CIB, where it may use the scheduler.
async fn with_cib<T: Send + 'static>(
    caller: &Caller,
    work: impl FnOnce(Document, Clock) -> Result<T, Problem> + Send + 'static,
) -> Answer<T> {
    let Reply::Xml(text) = caller.ask(Request::Query(Default::default()), Some(ANSWER)).await? else {
        return Err(Problem::new("failed", 70, "the node returned no CIB").into());
    };
    let result = crate::blocking::forecast(move |clock| {
        work(Document::parse(&text).map_err(|error| Problem::new("failed", 70, error.to_string()))?, clock)
    });
    Ok(result.await.ok_or_else(|| Problem::new("busy", 75, "the daemon cannot start a thread"))??)
}
