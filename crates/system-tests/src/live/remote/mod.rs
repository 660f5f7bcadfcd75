//! Remote nodes, guests and bundles on hosts of this machine, against Debian's own programs.
//!
//! The tests are scripts in `crates/system-tests/remote`; [`script`] describes their form. A title with `[not PEER]` is left out
//! for that peer.

mod lab;

use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

use test_support::report::Report;

use super::script;
use lab::Lab;

/// A row's name for `LIVE_ONLY`, its script, and the script's `$PEER`: whose daemon or cluster is on the other side.
pub const ROWS: [(&str, &str, &str); 13] = [
    ("remote", "node", "systole"),
    ("remote-2.1.5", "node", "2.1.5"),
    ("remote-3.0.0", "node", "3.0.0"),
    ("under-2.1.5", "under-pacemaker", "2.1.5"),
    ("under-3.0.0", "under-pacemaker", "3.0.0"),
    ("certificates", "certificates", "systole"),
    ("certificates-3.0.0", "certificates", "3.0.0"),
    ("guest", "guest", "systole"),
    ("guest-2.1.5", "guest", "2.1.5"),
    ("bundle", "bundle", "systole"),
    ("bundle-3.0.0", "bundle", "3.0.0"),
    ("remote-figures", "figures", "systole"),
    ("remote-figures-2.1.5", "figures", "2.1.5"),
];

pub fn run(name: &str, binary: &Path, report: &mut Report) {
    let Some((_, script, peer)) = ROWS.iter().find(|row| row.0 == name) else { return };
    println!("{name}");
    if let Err(error) = play(script, peer, binary, report) {
        report.fail(format!("live {name}: {error}"), 1);
    }
}

fn play(script: &str, peer: &str, binary: &Path, report: &mut Report) -> io::Result<()> {
    test_support::packages::install(packages(script)).map_err(io::Error::other)?;
    // hosts have no way to Debian's archive
    if !Command::new("sh").arg(folder().join("prepare.sh")).args([script, peer]).status()?.success() {
        return Err(io::Error::other("Debian's programs could not be fetched"));
    }
    let text = std::fs::read_to_string(folder().join(format!("{script}.txt")))?;
    let mut lab = Lab::new(binary, peer)?;
    let left_out = format!("[not {peer}]");
    for (title, lines) in script::parse(&text)?.iter().filter(|(title, _)| !title.contains(&left_out)) {
        if let Err(error) = lines.iter().try_for_each(|line| lab.obey(line)) {
            println!("  FAILED: {title}: {error}");
            lab.show_state();
            return Err(io::Error::other(*title));
        }
        println!("  ok: {title}");
        report.pass(1);
    }
    Ok(())
}

/// What a script needs on this machine beyond the packages of all live tests.
fn packages(script: &str) -> &'static [&'static str] {
    match script {
        "bundle" => &["podman", "crun"],
        "guest" => &["monitoring-plugins-basic"],
        _ => &["openssl"],
    }
}

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("remote")
}
