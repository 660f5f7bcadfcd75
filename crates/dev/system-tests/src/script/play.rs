//! Runs a script. These are its directives:
//!
//! | directive | effect |
//! | --- | --- |
//! | `off`, `on`, `reboot`, `freeze`, `thaw`, `cut` or `heal`, with a host | see [`test_support::hosts::Hosts`] |
//! | `cut` or `heal`, with a VM and a network | the same for one of its networks |
//! | `clients network`, `clients unplug HOST`, `clients plug HOST` | gives containers a second network, 10.20.0.1K; pulls or restores a host's cable to it |
//! | `boot all`, `wait HOST` | waits until hosts are up. VMs begin off, and run earlier commands in a chroot |
//! | `goes-off HOST` | waits until a container has shut itself down. One that reboots stays off too, until `on` |
//! | `is-off HOST` | checks that it is off |
//! | `fenced HOST`, `fenced none` | checks that the power switch has fenced only this host, once, since the last check |
//! | `writes ...` | see [`crate::reference`] |
//! | `lab ...` | see [`crate::lab::directives`] |
//! | `observer ...` | see [`crate::random_test::directives`] |
//! | `page FILE`, `other pages` | types the code blocks of a page of the manual, or of all that no script names |
//! | `release COMMIT` | puts the packages of that release into `$SHARED/COMMIT` |

use std::io::{self, ErrorKind};
use std::path::Path;
use std::process::{ExitStatus, Output};
use std::time::{Duration, Instant};
use std::{fs, thread};

use test_support::hosts::{Containers, at_once};
use test_support::report::Report;
use test_support::vms::Vms;
use test_support::{packages, program, workspace_root};

use super::{Line, Script, Step, Test, Typed, unknown};
use crate::cluster::{self, Cluster};
use crate::lab::directives::Directives;
use crate::live::{adopt, documents};
use crate::random_test::directives::Observation;
use crate::reference::Writes;

/// The first word of each directive.
pub const DIRECTIVES: [&str; 19] = [
    "off", "on", "reboot", "freeze", "thaw", "cut", "heal", "boot", "wait", "is-off", "fenced", "writes",
    "page", "other", "release", "goes-off", "lab", "observer", "clients",
];

/// Boots the hosts of a test and runs its steps, up to the first that fails.
pub fn run(test: &Test, binary: &Path, report: &mut Report) {
    let needs: Vec<&str> = test.script.needs.iter().map(String::as_str).collect();
    let booted = packages::install_only(&needs).map_err(io::Error::other);
    let cluster = match booted.and_then(|()| Cluster::boot(test.setup(binary))) {
        Ok(cluster) => cluster,
        Err(error) if error.kind() == ErrorKind::Unsupported => {
            return report.skip(&test.name, error.to_string());
        }
        Err(error) => return report.fail(error.to_string(), 1),
    };
    let player = Player::new(&cluster);
    let mut steps =
        test.script.steps.iter().filter(|step| !step.title.contains(&format!("[not {}]", test.peer)));
    while let Err(error) = steps.try_for_each(|step| player.play(step).map(|()| report.pass(1))) {
        report.fail(error.to_string(), 1);
        print!("{}", cluster.state());
        if !player.hold() {
            return;
        }
    }
}

pub struct Player<'a> {
    cluster: &'a Cluster,
    writes: Writes,
    lab: Directives,
    observation: Observation,
}

impl<'a> Player<'a> {
    pub fn new(cluster: &'a Cluster) -> Player<'a> {
        Player {
            cluster,
            writes: Writes::default(),
            lab: Directives::default(),
            observation: Observation::default(),
        }
    }

    /// Runs the lines of a step, and prints its title.
    pub fn play(&self, Step { title, lines }: &Step) -> io::Result<()> {
        let begun = Instant::now();
        let outcome = lines.iter().try_for_each(|line| self.obey(line));
        if let Err(error) = self.lab.check().and(outcome) {
            println!("  FAILED: {title}: {error}");
            return Err(io::Error::other(format!("{title}: {error}")));
        }
        println!("  ok: {title} ({:.1} s)", begun.elapsed().as_secs_f64());
        Ok(())
    }

    pub fn obey(&self, line: &Line) -> io::Result<()> {
        match line {
            Line::Typed(typed) => {
                at_once(&self.hosts_of(typed), |host| typed.check(host, || self.output(host, &typed.command)))
            }
            Line::Directive(line) => self.direct(&line.split(' ').collect::<Vec<_>>()),
        }
    }

    pub fn hosts_of(&self, typed: &Typed) -> Vec<String> {
        if typed.hosts == ["all"] { self.cluster.hosts.names() } else { typed.hosts.clone() }
    }

    fn output(&self, host: &str, command: &str) -> io::Result<Output> {
        let Some(host) = host.strip_prefix("qemu:") else { return self.cluster.output(host, command) };
        let stdout = self.cluster.hosts_as::<Vms>()?.get(host)?.monitor(command)?.into_bytes();
        Ok(Output { status: ExitStatus::default(), stdout, stderr: Vec::new() })
    }

    fn direct(&self, words: &[&str]) -> io::Result<()> {
        let (cluster, hosts) = (self.cluster, &self.cluster.hosts);
        let host = &cluster.resolve(words.get(1).unwrap_or(&""));
        match *words {
            ["off", _] => hosts.power_off(host),
            ["on", _] => hosts.power_on(host),
            ["reboot", _] => hosts.reboot(host),
            ["freeze", _] => hosts.freeze(host, true),
            ["thaw", _] => hosts.freeze(host, false),
            ["cut", _] => hosts.cut(host),
            ["heal", _] => hosts.heal(host),
            ["cut", _, network] => cluster.hosts_as::<Vms>()?.get(host)?.cut(network),
            ["heal", _, network] => cluster.hosts_as::<Vms>()?.get(host)?.heal(network),
            ["clients", "network"] => cluster.hosts_as::<Containers>()?.add_client_network(),
            ["clients", action @ ("plug" | "unplug"), host] => {
                cluster.hosts_as::<Containers>()?.set_client_carrier(&cluster.resolve(host), action == "plug")
            }
            ["boot", "all"] => {
                at_once(&hosts.names(), |host| hosts.power_on(host).and_then(|()| hosts.wait_until_up(host)))
            }
            ["wait", _] => hosts.wait_until_up(host),
            ["goes-off", _] => {
                cluster.hosts_as::<Containers>()?.machine(host)?.wait_until_off()?;
                hosts.power_off(host)
            }
            ["is-off", _] if hosts.is_on(host) => Err(io::Error::other(format!("{host} is still on"))),
            ["is-off", _] if hosts.names().contains(host) => Ok(()),
            ["fenced", _] => match &cluster.take_fenced()[..] {
                [] if host == "none" => Ok(()),
                [fenced] if fenced == host => Ok(()),
                fenced => Err(io::Error::other(format!("fenced: {fenced:?}, expected: {host}"))),
            },
            ["writes", ref rest @ ..] => self.writes.run(rest, |host, line| cluster.shell(host, line)),
            ["lab", ref rest @ ..] => self.lab.run(rest, cluster),
            ["observer", ref rest @ ..] => self.observation.run(rest, cluster),
            ["page", adopt::PAGE] => adopt::change_over(cluster),
            ["page", page] => documents::read(cluster, page),
            ["other", "pages"] => documents::read_others(cluster),
            ["release", commit] => {
                let script = cluster::folder().join("machines/release.sh");
                let mut script = program::in_workspace(&workspace_root(), script);
                program::succeed(script.arg(commit).arg(hosts.shared().join(commit)))
                    .map_err(io::Error::other)
            }
            _ => Err(unknown(words)),
        }
    }

    /// With `LIVE_HOLD` set, keeps the hosts up after a failure and runs further scripts on them. Gives whether to go on.
    pub fn hold(&self) -> bool {
        std::env::var_os("LIVE_HOLD").is_some()
            && self.try_scripts().inspect_err(|error| println!("{error}")).is_ok()
    }

    fn try_scripts(&self) -> io::Result<()> {
        let [hold, extra] = ["hold", "try.txt"].map(|name| self.cluster.hosts.shared().join(name));
        fs::write(&hold, "")?;
        println!("  move a script to {} to run it; remove {} to go on", extra.display(), hold.display());
        while hold.exists() {
            if let Ok(file) = extra.canonicalize() {
                let steps = Script::load(&file).map(|script| script.steps);
                let outcome = steps.and_then(|steps| steps.iter().try_for_each(|step| self.play(step)));
                println!("  try.txt has ended: {outcome:?}");
                fs::remove_file(&extra)?;
            }
            thread::sleep(Duration::from_millis(200));
        }
        Ok(())
    }
}
