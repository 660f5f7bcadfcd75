//! Where the time of `cargo xtask test` goes. The file is outside the checkout, which CI does not keep.

use std::fs::File;
use std::io::Write;
use std::sync::OnceLock;
use std::time::Instant;

use test_support::trees::CACHE;

static TIMELINE: OnceLock<(File, Instant)> = OnceLock::new();

/// Without root, nothing is written.
pub fn begin() {
    if let Ok(file) =
        std::fs::create_dir_all(CACHE).and_then(|()| File::create(format!("{CACHE}/timeline.txt")))
    {
        TIMELINE.get_or_init(|| (file, Instant::now()));
    }
}

/// Adds a line with the seconds since the beginning, and the seconds for which processors have been idle since boot.
pub fn note(what: &str) {
    let Some((file, begun)) = TIMELINE.get() else { return };
    let uptime = std::fs::read_to_string("/proc/uptime").unwrap_or_default();
    let idle = uptime.split_whitespace().nth(1).unwrap_or_default();
    let _ = { file }.write_all(format!("{}\t{idle}\t{what}\n", begun.elapsed().as_secs()).as_bytes());
}
