//! Chooses what `systole incidents` reads (`docs/operate/incident-sources.md`).

use std::ops::RangeInclusive;
use std::os::unix::fs::FileTypeExt;
use std::path::Path;
use std::time::Duration;

use client::Client;
use commands::past::Past;
use commands::past::report::{Report, Summary};
use commands::source::{Kind, Source};
use commands::{Cause, Problem, Session, clock, exit, pacemaker, plain};

/// The journal is read from so long before `--since`, in milliseconds, to learn where services ran.
const LEAD: u64 = 24 * 3_600_000;

const STDIN: &str = "/dev/stdin";

/// With the daemon, if the events are from it.
pub fn read(paths: &[&Path], period: &RangeInclusive<u64>) -> Result<(Past, Option<Session>), Problem> {
    if !paths.is_empty() {
        return Ok((of_files(paths)?, None));
    }
    // Standard input may belong to a calling script. A file is reopened, which consumes nothing, and a pipe is a last resort.
    if Path::new(STDIN).is_file()
        && let Ok(past) = of_files(&[STDIN.as_ref()])
    {
        return Ok((past, None));
    }
    match of_cluster(period) {
        Err(problem) if problem.cause == Cause::NotRunning && is_piped(Duration::from_secs(2)) => {
            Ok((of_files(&["-".as_ref()]).map_err(|it| problem.followed_by(&it.message))?, None))
        }
        Ok(found) if is_piped(Duration::ZERO) => {
            eprintln!(
                "Note: this is the record of this cluster. To read standard input, use 'systole incidents -'."
            );
            Ok(found)
        }
        other => other,
    }
}

pub fn print(past: &Past) {
    past.sources.iter().flat_map(Summary::lines).for_each(|it| println!("{}", plain(&it)));
}

/// Whether standard input is a pipe that has data within this time.
fn is_piped(timeout: Duration) -> bool {
    let (began, is_pipe) =
        (std::time::Instant::now(), std::fs::metadata(STDIN).is_ok_and(|it| it.file_type().is_fifo()));
    let has_data = || rustix::io::ioctl_fionread(std::io::stdin()).is_ok_and(|it| it > 0);
    while is_pipe && !has_data() && began.elapsed() < timeout {
        clock::pause(Duration::from_millis(20));
    }
    is_pipe && has_data()
}

fn of_files(paths: &[&Path]) -> Result<Past, Problem> {
    let report = Report::open_all(paths)?;
    match report.why_empty() {
        Some(why) if paths.iter().all(|it| commands::past::report::is_report(it)) => {
            Err(Problem::new(exit::NO_INPUT, why))
        }
        Some(why) => Err(Problem::new(exit::DATA, why)),
        None => Ok(Past::of_report(report, None)),
    }
}

fn of_cluster(period: &RangeInclusive<u64>) -> Result<(Past, Option<Session>), Problem> {
    let (now, since) = (clock::now_ms(), period.start().checked_sub(LEAD));
    match Source::open(None) {
        Ok(Source { kind: Kind::Pacemaker, document, .. }) => {
            Ok((Past::beside_pacemaker(&document, since), None))
        }
        Ok(mut source) => {
            let mut client = Client::connect(Client::default_socket())?;
            let context = view::incidents::Context {
                end_ms: now,
                detection_ms: client.status()?.failover.map(|it| it.token_ms + it.consensus_ms),
                changes: source.session().map(Session::history).unwrap_or_default().into(),
                ..Default::default()
            };
            let all = client.cluster_events()?;
            let mut past = Past::of_events_in(context, &all.events, Some(&source.document));
            past.unknown
                .extend(all.missing.iter().map(|it| format!("the record of {}: {}", it.node, it.reason)));
            past.add_journal(&source.document, period);
            let session = match source.kind {
                Kind::Session(session) if session.is_live() => session,
                _ => Session::of(Client::connect(Client::default_socket())?),
            };
            Ok((past, Some(session)))
        }
        // a fenced host may have come back without its cluster manager
        Err(problem) if problem.cause == Cause::NotRunning => {
            let paths = commands::place::node_paths();
            let files = [paths.state, paths.cib, paths.plans].into_iter().chain(pacemaker::records());
            let mut past = Past::of_report(Report::of_host(&Vec::from_iter(files)).with_journal(since), None);
            past.unknown.push("what has happened since the cluster stopped on this host".to_owned());
            if past.events.is_empty() { Err(problem) } else { Ok((past, None)) }
        }
        Err(problem) => Err(problem),
    }
}
