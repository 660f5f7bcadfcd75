//! Clusters of virtual machines. Each test is a [`script`] in `crates/system-tests/vms`, and finds the built packages in
//! `target/dist`. The directives are `off`, `is-off`, `wait` (for a boot), `on`, `freeze` and `thaw` with a host, and `cut` and `heal`
//! with a host and a network. Commands before `boot all` run in a chroot on each machine's disk. The host `qemu:node1` is the
//! monitor of that machine's QEMU. [`crate::reference`] describes `writes`. `fenced node1` checks that the power switch has fenced
//! only that host, and only once, since the previous check; `fenced none` allows no fencing.
//!
//! The folder's shell and Python files are copied to `/root/tests`. Each command first loads `/root/functions.sh`, if it exists.

use std::path::Path;
use std::process::{Command, ExitStatus, Output};
use std::time::{Duration, Instant};
use std::{fs, io};

use test_support::report::Report;
use test_support::vms::{self, Vms};

use super::script::{self, Line};
use super::setup;
use crate::reference::{Writes, guide};

const FOLDER: &str = "crates/system-tests/vms";

/// Scripts, with their numbers of machines.
pub const ROWS: [(&str, usize); 7] = [
    ("power-loss", 2),
    ("drbd", 3),
    ("drbd-changeover", 3),
    ("gfs2", 2),
    ("sbd-disk", 3),
    ("sbd-pacemaker", 3),
    ("sbd-watchdog", 3),
];

pub fn run(row: &str, count: usize, binary: &Path, report: &mut Report) {
    match vms::ready() {
        Ok(()) => report.record(row, play(row, count, binary).map_err(|error| error.to_string())),
        Err(why) => report.skip(row, why),
    }
}

fn play(row: &str, count: usize, binary: &Path) -> io::Result<()> {
    let root = test_support::workspace_root();
    let packages = setup::build(&root, binary, false).map_err(io::Error::other)?;
    let vms = Vms::create(count)?;
    copy_files(&vms, packages.path(), &["deb"], "/root/target/dist")?;
    copy_files(&vms, &root.join(FOLDER), &["sh", "py"], "/root/tests")?;
    let writes = Writes::default();
    vms.with_switch(|| {
        let script = root.join(FOLDER).join(format!("{row}.txt"));
        let outcome = play_script(&vms, &writes, &script).inspect_err(|_| show_state(&vms));
        hold(&vms, &writes).and(outcome)
    })
}

fn copy_files(vms: &Vms, from: &Path, extensions: &[&str], to: &str) -> io::Result<()> {
    for entry in fs::read_dir(from)? {
        let file = entry?.path();
        if file.extension().is_some_and(|own| extensions.iter().any(|wanted| own == *wanted)) {
            script::at_once(vms.all(), |vm| vm.copy(&file, to))?;
        }
    }
    Ok(())
}

fn play_script(vms: &Vms, writes: &Writes, file: &Path) -> io::Result<()> {
    for (title, lines) in script::parse(&guide::load(file)?)? {
        let begun = Instant::now();
        if let Err(error) = lines.iter().try_for_each(|line| obey(vms, writes, line)) {
            println!("  FAILED: {title}: {error}");
            return Err(io::Error::other(title));
        }
        println!("  ok: {title} ({:.0} s)", begun.elapsed().as_secs_f64());
    }
    Ok(())
}

/// With `LIVE_HOLD` set, keeps the machines up after the script, and runs further scripts on them.
fn hold(vms: &Vms, writes: &Writes) -> io::Result<()> {
    if std::env::var_os("LIVE_HOLD").is_none() {
        return Ok(());
    }
    let [hold, next] = ["hold", "next.txt"].map(|name| vms.folder().join(name));
    fs::write(&hold, "")?;
    println!("  move or link a script to {} to run it; remove {} to end", next.display(), hold.display());
    while hold.exists() {
        if let Ok(file) = next.canonicalize() {
            println!("  next.txt has ended: {:?}", play_script(vms, writes, &file));
            fs::remove_file(&next)?;
        }
        std::thread::sleep(Duration::from_millis(500));
    }
    Ok(())
}

/// `LIVE_PADDING` moves the stacks of all commands, to get around a bug in QEMU (see CONTRIBUTING.md).
fn shell(vms: &Vms, host: &str, line: &str) -> io::Result<Command> {
    let padding = std::env::var_os("LIVE_PADDING").map(|_| format!("export PADDING={}\n", "x".repeat(1000)));
    let script = format!("{}[ ! -e functions.sh ] || . ./functions.sh\n{line}", padding.unwrap_or_default());
    Ok(vms.get(host)?.command(&script))
}

fn run_on(vms: &Vms, host: &str, command: &str) -> io::Result<Output> {
    let Some(host) = host.strip_prefix("qemu:") else { return shell(vms, host, command)?.output() };
    let stdout = vms.get(host)?.monitor(command)?.into_bytes();
    Ok(Output { status: ExitStatus::default(), stdout, stderr: Vec::new() })
}

fn obey(vms: &Vms, writes: &Writes, line: &Line) -> io::Result<()> {
    match line {
        Line::Typed(typed) => {
            script::at_once(&typed.hosts, |host| typed.check(host, || run_on(vms, host, &typed.command)))
        }
        Line::Directive(words) => match words[..] {
            ["boot", "all"] => vms.boot(),
            ["off", host] => vms.get(host)?.power_off(),
            ["is-off", host] if vms.get(host)?.is_on() => {
                Err(io::Error::other(format!("{host} is still on")))
            }
            ["is-off", _] => Ok(()),
            ["fenced", wanted] => match &vms.take_fenced()[..] {
                [] if wanted == "none" => Ok(()),
                [host] if host == wanted => Ok(()),
                hosts => Err(io::Error::other(format!("fenced: {hosts:?}, expected: {wanted}"))),
            },
            ["on", host] => vms.get(host)?.power_on(),
            ["wait", host] => vms.get(host)?.wait_until_up(),
            ["freeze", host] => vms.get(host)?.freeze(true),
            ["thaw", host] => vms.get(host)?.freeze(false),
            ["cut", host, network] => vms.get(host)?.cut(network),
            ["heal", host, network] => vms.get(host)?.heal(network),
            ["writes", ref rest @ ..] => writes.run(rest, |host, line| shell(vms, host, line)),
            _ => Err(script::unknown(words)),
        },
    }
}

fn show_state(vms: &Vms) {
    for vm in vms.all().iter().filter(|vm| vm.is_on()) {
        if let Ok(output) = vm.run("journalctl -b -o cat --no-pager -n 60; crm_mon -1") {
            println!("--- {}\n{}", vm.name(), String::from_utf8_lossy(&output.stdout));
        }
    }
}
