//! The time and the time zone of this host.

use std::cell::Cell;
use std::path::Path;
use std::sync::{Mutex, PoisonError};

use jiff::tz::TimeZone;

use crate::mark::FileMark;

/// Milliseconds since 1970.
pub fn now_ms() -> u64 {
    std::time::UNIX_EPOCH.elapsed().map_or(0, |time| u64::try_from(time.as_millis()).unwrap_or(u64::MAX))
}

/// This host's time zone, as it is now: `timedatectl set-timezone` asks nobody to start anew.
pub fn local() -> TimeZone {
    static ZONE: Mutex<Followed> = Mutex::new(Followed { read: None });
    let file = Path::new("/etc/localtime");
    let file = std::env::var_os("TZ").is_none().then_some(file);
    ZONE.lock().unwrap_or_else(PoisonError::into_inner).now(file)
}

/// A time zone that is read again when its file is another one.
struct Followed {
    read: Option<(Option<FileMark>, TimeZone)>,
}

impl Followed {
    /// Without a file it is the zone that the environment names.
    fn now(&mut self, file: Option<&Path>) -> TimeZone {
        let mark = file.and_then(FileMark::of);
        if let Some((_, zone)) = self.read.as_ref().filter(|(read, _)| *read == mark) {
            return zone.clone();
        }
        // as the file is: looking for the zone's name takes a walk through all zones
        let bytes = file.and_then(|file| std::fs::read(file).ok());
        let zone = bytes.and_then(|bytes| TimeZone::tzif("local time", &bytes).ok());
        let zone = zone.unwrap_or_else(TimeZone::system);
        self.read = Some((mark, zone.clone()));
        zone
    }
}

/// Seconds east of UTC in this host's zone, at a moment in seconds since the epoch. Every step of the node asks, so the
/// zone's file is looked at once for each second.
pub fn offset_at(timestamp: i64) -> i32 {
    thread_local!(static LAST: Cell<Option<(i64, i32)>> = const { Cell::new(None) });
    if let Some((_, offset)) = LAST.get().filter(|(at, _)| *at == timestamp) {
        return offset;
    }
    let offset = jiff::Timestamp::from_second(timestamp).map_or(0, |at| local().to_offset(at).seconds());
    LAST.set(Some((timestamp, offset)));
    offset
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A zone's file for one offset all the year.
    fn zone_file(seconds: i32) -> Vec<u8> {
        let mut block = b"TZif2".to_vec();
        block.extend([0; 15]);
        // counts: flags of two sorts, leap seconds, changes, kinds of time, letters
        block.extend([0u32, 0, 0, 0, 1, 4].into_iter().flat_map(u32::to_be_bytes));
        block.extend(seconds.to_be_bytes());
        block.extend(*b"\0\0LMT\0");
        let hours = -seconds / 3600;
        [block.clone(), block, format!("\n<LMT>{hours}\n").into_bytes()].concat()
    }

    #[test]
    fn another_zone_is_noticed() {
        let directory = tempfile::tempdir().unwrap();
        let (link, file) = (directory.path().join("localtime"), |hours: i32| {
            let file = directory.path().join(hours.to_string());
            std::fs::write(&file, zone_file(hours * 3600)).unwrap();
            file
        });
        let mut followed = Followed { read: None };
        let mut hours = || followed.now(Some(&link)).to_offset(jiff::Timestamp::UNIX_EPOCH).seconds() / 3600;
        std::os::unix::fs::symlink(file(2), &link).unwrap();
        assert_eq!((hours(), hours()), (2, 2));
        std::fs::remove_file(&link).unwrap();
        std::os::unix::fs::symlink(file(-5), &link).unwrap();
        assert_eq!(hours(), -5);
    }
}
