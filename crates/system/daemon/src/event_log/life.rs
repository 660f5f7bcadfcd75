//! The file from which a daemon learns until when its predecessor ran, and how it ended.
//!
//! It is overwritten in place within one sector, so it needs no free space and survives a power cut.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::time::{Duration, Instant, SystemTime};

use cluster::event::{DaemonEnd, Start};
use platform::process::{boot_id, boot_time};
use platform::zone::now_ms;
use serde::{Deserialize, Serialize};

const FILE: &str = "alive.json";
const FORMAT: u32 = 1;
const LENGTH: usize = 255;

/// Between two signs of life.
pub(super) const INTERVAL: Duration = Duration::from_secs(10);

#[derive(Serialize, Deserialize)]
struct Life {
    format: u32,
    boot: String,
    alive_ms: u64,
    end: DaemonEnd,
}

pub(crate) fn end_of(exit_code: i32) -> DaemonEnd {
    match exit_code {
        0 => DaemonEnd::Left,
        crate::handover::EXIT_CODE => DaemonEnd::Replaced,
        _ => DaemonEnd::Failed,
    }
}

/// `end`: how this daemon has ended if it writes nothing more.
pub(super) fn write(state: &Path, end: DaemonEnd) -> io::Result<File> {
    let text =
        serde_json::to_string(&Life { format: FORMAT, boot: boot_id().to_owned(), alive_ms: now_ms(), end })?;
    let mut file =
        File::options().create(true).write(true).truncate(false).mode(0o600).open(state.join(FILE))?;
    file.write_all(format!("{text:LENGTH$}\n").as_bytes())?;
    Ok(file)
}

/// To be called before this daemon writes events. It `began` before the other nodes could see it.
pub(crate) fn start(state: &Path, began: Instant) -> Start {
    let (before, now) = (read(state), now_ms());
    let boot = Some(boot_id().to_owned()).filter(|it| !it.is_empty());
    let rebooted = before.as_ref().zip(boot.as_ref()).map(|(before, boot)| before.boot != *boot);
    // a container has its own boot id, but the uptime of its host
    let earliest = before.as_ref().filter(|_| rebooted == Some(true)).map_or(0, |it| it.alive_ms);
    Start {
        started_ms: now.saturating_sub(crate::driver::now_since(began).monotonic),
        booted_ms: now.checked_sub(boot_time()).filter(|it| *it > earliest),
        rebooted,
        boot,
        previous: before.as_ref().map_or(DaemonEnd::Unknown, |it| it.end),
        last_alive_ms: before.map(|it| it.alive_ms),
    }
}

fn read(state: &Path) -> Option<Life> {
    let life: Life = serde_json::from_slice(&fs::read(state.join(FILE)).ok()?).ok()?;
    // much later events are from a release that does not keep this file
    let limit = SystemTime::UNIX_EPOCH + Duration::from_millis(life.alive_ms) + 2 * INTERVAL;
    let written = fs::metadata(state.join(super::CURRENT)).and_then(|it| it.modified());
    (life.format == FORMAT && !written.is_ok_and(|at| at > limit)).then_some(life)
}

#[cfg(test)]
mod tests {
    use super::*;

    const FORMAT_1: &str = r#"{"format":1,"boot":"other","alive_ms":1700000000000,"end":"abrupt"}"#;

    #[test]
    fn a_start_knows_how_its_predecessor_ended() {
        let state = tempfile::tempdir().unwrap();
        let found =
            || Some(start(state.path(), Instant::now())).map(|it| (it.previous, it.rebooted)).unwrap();
        assert_eq!(found(), (DaemonEnd::Unknown, None));
        for end in [DaemonEnd::Replaced, DaemonEnd::Left, DaemonEnd::Abrupt] {
            write(state.path(), end).unwrap();
            assert_eq!(found(), (end, Some(false)));
        }
        for unusable in [&FORMAT_1[..30], &FORMAT_1.replace(":1,", ":2,")] {
            fs::write(state.path().join(FILE), unusable).unwrap();
            assert_eq!(found(), (DaemonEnd::Unknown, None));
        }
        fs::write(state.path().join(FILE), FORMAT_1).unwrap();
        assert_eq!(found(), (DaemonEnd::Abrupt, Some(true)));
        assert_eq!(start(state.path(), Instant::now()).last_alive_ms, Some(1_700_000_000_000));
        fs::write(state.path().join(super::super::CURRENT), "").unwrap();
        assert_eq!(found(), (DaemonEnd::Unknown, None), "an older release has run since");
    }
}
