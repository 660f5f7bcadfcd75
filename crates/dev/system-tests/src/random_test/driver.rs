//! Injects faults, notes them in the truth, and keeps track of what follows from them: commands, timers, fencings and boots.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Write};
use std::process::Child;
use std::thread::sleep;
use std::time::Duration;

use grader::{Fault, Kind, Span};
use test_support::hosts::{Containers, at_once};

use super::observer::Observer;
use super::script::Deed;
use super::{milliseconds, now};
use crate::cluster::Cluster;

/// From a shutdown of the host to its boot.
const REBOOT: Duration = Duration::from_secs(1);

/// After the end of a split or a freeze, Corosync may still drop the node within this time.
const AFTERMATH: u64 = 3000;

/// In the shared folder. The fence agent reads its settings from it.
const SWITCH: &str = "switch";

/// A command on a host.
struct Job {
    node: String,
    child: Child,
    began: u64,
    /// Its success ends the earlier faults of the node that this accepts.
    repairs: fn(Kind) -> bool,
}

#[derive(Clone, Copy, PartialEq)]
enum Timer {
    Heal,
    Thaw,
    FixFencing,
    Boot { starts_cluster: bool },
}

pub struct Driver<'a> {
    pub cluster: &'a Cluster,
    pub observer: &'a Observer,
    pub nodes: Vec<String>,
    /// Gets the events and the output of their commands.
    log: File,
    jobs: Vec<Job>,
    timers: Vec<(u64, String, Timer)>,
    off: BTreeSet<String>,
    /// Hosts that were told to reboot.
    rebooting: BTreeSet<String>,
    /// A fenced host boots after this time; without one, at the repair.
    pub boot_after: Option<Duration>,
    /// The fencing history may have failures, until the repair.
    pub has_broken_fencing: bool,
    pub dc: String,
    /// The cluster does not count as idle before this time.
    pub busy_until: u64,
}

impl<'a> Driver<'a> {
    pub fn new(cluster: &'a Cluster, observer: &'a Observer, log: File) -> Driver<'a> {
        let nodes = observer.truth().nodes.clone();
        let (jobs, timers, off, rebooting) = Default::default();
        let dc = nodes[0].clone();
        Driver {
            cluster,
            observer,
            nodes,
            log,
            jobs,
            timers,
            off,
            rebooting,
            boot_after: None,
            has_broken_fencing: false,
            dc,
            busy_until: 0,
        }
    }

    pub fn say(&self, text: &str) {
        let _ = writeln!(&self.log, "{} {text}", now());
    }

    /// The nodes that these words mean now. A role that no node has means none.
    pub fn resolve(&self, hosts: &str) -> Vec<String> {
        let truth = self.observer.truth();
        let is_meant = |node: &&String| {
            hosts.split(',').any(|name| match name {
                "all" => true,
                "dc" => **node == self.dc,
                _ => {
                    name == *node
                        || truth.service(name).is_some_and(|it| it.hosts_at(now()).contains(&node.as_str()))
                }
            })
        };
        self.nodes.iter().filter(is_meant).cloned().collect()
    }

    pub fn has_fault(&self, node: &str, is_meant: impl Fn(Kind) -> bool) -> bool {
        self.observer.truth().faults.iter().any(|it| it.span.is_open() && it.hits(node) && is_meant(it.kind))
    }

    pub fn is_awake(&self, node: &str) -> bool {
        self.cluster.hosts.is_on(node) && !self.has_fault(node, |it| it == Kind::Freeze)
    }

    /// The nodes on which the cluster should be running and in contact.
    fn members(&self) -> impl Iterator<Item = &String> {
        self.nodes.iter().filter(|node| !self.has_fault(node, |it| it.is_loss() || it.ends_manager()))
    }

    /// The node on which an administrator types.
    pub fn contact(&self, avoided: &str) -> Option<String> {
        self.members().min_by_key(|it| *it == avoided).cloned()
    }

    pub fn open(&self, kind: Kind, node: Option<&str>, service: Option<&str>) {
        let (node, service) = (node.map(str::to_owned), service.map(str::to_owned));
        self.observer.truth().faults.push(Fault { kind, node, service, span: Span::since(now()) });
    }

    /// Ends the faults that this accepts.
    pub fn close(&self, is_meant: impl Fn(&Fault) -> bool) {
        let mut truth = self.observer.truth();
        truth
            .faults
            .iter_mut()
            .filter(|it| it.span.is_open() && is_meant(it))
            .for_each(|it| it.span.until = now());
    }

    /// A fault or request that is over at once.
    pub fn note(&self, kind: Kind, node: Option<&str>) {
        self.open(kind, node, None);
        self.close(|it| it.kind == kind);
    }

    /// Starts a command that has the functions of `random/steps.sh`.
    pub fn launch(&mut self, node: &str, line: &str, repairs: fn(Kind) -> bool) -> io::Result<()> {
        self.say(&format!("{node}$ {line}"));
        let mut command = self.cluster.shell(node, &with_steps(line))?;
        let child = command.stdout(self.log.try_clone()?).stderr(self.log.try_clone()?).spawn()?;
        self.jobs.push(Job { node: node.to_owned(), child, began: now(), repairs });
        Ok(())
    }

    /// The standard output of such a command, whether it succeeds or not.
    pub fn ask(&self, node: &str, line: &str) -> String {
        let output = self.cluster.output(node, &with_steps(line));
        output.map(|it| String::from_utf8_lossy(&it.stdout).into_owned()).unwrap_or_default()
    }

    /// Nothing happens to a host that is off, nor to a frozen one unless it needs no help from the host.
    pub fn strike(&mut self, node: &str, deed: &Deed) -> io::Result<()> {
        let is_outside = matches!(deed, Deed::Fence | Deed::Standby | Deed::Drain);
        let is_on = self.cluster.hosts.is_on(node);
        if !(is_outside || self.is_awake(node) || is_on && matches!(deed, Deed::Off | Deed::Cycle(_))) {
            self.say(&format!("{node} is not up for {deed:?}"));
            return Ok(());
        }
        let on = Some(node);
        let (kind, line, repairs): (Kind, &str, fn(Kind) -> bool) = match deed {
            Deed::Stop => (Kind::Stop, "stop_node", |_| false),
            Deed::Detach => (Kind::Detach, "stop_node", |_| false),
            Deed::Restart => (Kind::Stop, "stop_node; start_node", Kind::ends_manager),
            Deed::DeleteCib => {
                (Kind::Stop, "stop_node; rm -f /var/lib/pacemaker/cib/*; start_node", Kind::ends_manager)
            }
            Deed::Reboot => {
                self.rebooting.insert(node.to_owned());
                (Kind::Stop, "systemctl poweroff --no-block", |_| false)
            }
            Deed::KillCorosync => (Kind::KilledCorosync, "pkill -KILL -x corosync", |_| false),
            Deed::Reinstall => (Kind::Reinstall, "reinstall_manager", |it| it == Kind::Reinstall),
            Deed::KillDaemon | Deed::KillSupervisor => {
                self.note(Kind::KilledDaemon, on);
                self.busy_until = now() + AFTERMATH;
                let pid = if *deed == Deed::KillDaemon { "decider_pid" } else { "supervisor_pid" };
                return self.launch(node, &format!("kill_process \"$({pid})\""), |_| false);
            }
            Deed::Start => return self.start(node),
            Deed::Standby => return self.request(Kind::Standby, on, &format!("crm_standby -N {node} -v on")),
            Deed::Drain => {
                return self.request(Kind::Standby, on, &format!("systole drain --timeout 60 {node}"));
            }
            Deed::Fence => {
                return self.request(Kind::FenceRequest, on, &format!("stonith_admin --reboot {node} -t 30"));
            }
            Deed::Fail(service) => {
                return self.harm(
                    node,
                    Kind::FailedService,
                    service,
                    &format!("signal_service {service} KILL"),
                );
            }
            Deed::Hang(service) => {
                return self.harm(
                    node,
                    Kind::HungService,
                    service,
                    &format!("signal_service {service} STOP"),
                );
            }
            Deed::Launch => return self.harm(node, Kind::ExtraCopy, "web", "systemctl start apache2"),
            Deed::Secretly(line) => return self.launch(node, line, |_| false),
            Deed::Split(time) | Deed::Freeze(time) => {
                let is_split = matches!(deed, Deed::Split(_));
                self.open(if is_split { Kind::Split } else { Kind::Freeze }, on, None);
                self.set_timer(*time, node, if is_split { Timer::Heal } else { Timer::Thaw });
                return if is_split {
                    self.cluster.hosts.cut(node)
                } else {
                    self.cluster.hosts.freeze(node, true)
                };
            }
            Deed::Unplug(time) => {
                self.open(Kind::Split, on, None);
                self.open(Kind::LostCarrier, on, None);
                self.set_timer(*time, node, Timer::Heal);
                return self.cluster.hosts_as::<Containers>()?.unplug(node);
            }
            Deed::Off | Deed::Cycle(_) => {
                self.open(Kind::PowerLoss, on, None);
                self.cluster.hosts.power_off(node)?;
                self.went_off(node, if let Deed::Cycle(time) = deed { Some(*time) } else { None }, true);
                return Ok(());
            }
        };
        if matches!(deed, Deed::Restart | Deed::DeleteCib) {
            self.note(Kind::Start, on);
        }
        self.open(kind, on, None);
        self.launch(node, line, repairs)
    }

    pub fn break_fencing(&mut self, time: Duration) -> io::Result<()> {
        self.open(Kind::BrokenFenceDevice, None, None);
        self.timers.retain(|it| it.2 != Timer::FixFencing);
        self.set_timer(time, "", Timer::FixFencing);
        self.has_broken_fencing = true;
        fs::write(self.cluster.hosts.shared().join(SWITCH), "manner=fail\n")
    }

    fn harm(&mut self, node: &str, kind: Kind, service: &str, line: &str) -> io::Result<()> {
        self.open(kind, Some(node), Some(service));
        self.launch(node, line, |_| false)
    }

    /// An administrator's command about a node or the cluster. It is left out if the cluster runs nowhere.
    pub fn request(&mut self, kind: Kind, node: Option<&str>, line: &str) -> io::Result<()> {
        let Some(contact) = self.contact(node.unwrap_or_default()) else { return Ok(()) };
        self.open(kind, node, None);
        self.close(|it| matches!(it.kind, Kind::FenceRequest | Kind::Change));
        self.launch(&contact, line, |_| false)
    }

    pub fn start(&mut self, node: &str) -> io::Result<()> {
        self.note(Kind::Start, Some(node));
        self.launch(node, "start_node", Kind::ends_manager)
    }

    fn set_timer(&mut self, time: Duration, node: &str, timer: Timer) {
        self.timers.push((now() + milliseconds(time), node.to_owned(), timer));
    }

    fn went_off(&mut self, node: &str, boots_after: Option<Duration>, starts_cluster: bool) {
        self.off.insert(node.to_owned());
        self.rebooting.remove(node);
        self.close(|it| it.hits(node) && matches!(it.kind, Kind::Split | Kind::Freeze | Kind::Reinstall));
        // its boot ends an 'unplug' early
        let is_cut = self.timers.iter().any(|it| it.1 == node && matches!(it.2, Timer::Heal));
        self.close(|it| is_cut && it.hits(node) && it.kind == Kind::LostCarrier);
        self.timers.retain(|it| it.1 != node || matches!(it.2, Timer::Boot { .. }));
        boots_after.into_iter().for_each(|time| self.set_timer(time, node, Timer::Boot { starts_cluster }));
    }

    /// Boots the hosts among these that are off.
    pub fn boot(&mut self, nodes: &[String]) -> io::Result<()> {
        let off = Vec::from_iter(nodes.iter().filter(|it| self.off.remove(*it)));
        self.say(&format!("booting {off:?}"));
        at_once(&off, |node| self.cluster.hosts.power_on(node))
    }

    pub fn has_commands(&self) -> bool {
        !self.jobs.is_empty()
    }

    /// A command runs, or something is still to come.
    pub fn is_busy(&self) -> bool {
        self.has_commands()
            || !self.timers.is_empty()
            || !self.rebooting.is_empty()
            || now() < self.busy_until
    }

    /// Lets time pass until the condition holds, at most for this long. True if it does.
    pub fn wait(&mut self, most: Duration, mut is_over: impl FnMut(&mut Self) -> bool) -> io::Result<bool> {
        let end = now() + milliseconds(most);
        loop {
            self.notice_hosts()?;
            self.fire_timers()?;
            self.reap()?;
            if is_over(self) {
                return Ok(true);
            }
            if now() >= end {
                return Ok(false);
            }
            sleep(Duration::from_millis(end.saturating_sub(now()).min(50)));
        }
    }

    fn notice_hosts(&mut self) -> io::Result<()> {
        // the switch logs a fencing before the host is off
        let dark = Vec::from_iter(self.nodes.iter().filter(|it| !self.cluster.hosts.is_on(it)).cloned());
        for (time, node) in self.cluster.take_fencings() {
            self.say(&format!("{node} is fenced"));
            let span = Span::since(super::epoch(time));
            self.observer.truth().faults.push(Fault {
                kind: Kind::Fenced,
                node: Some(node.clone()),
                service: None,
                span,
            });
            self.went_off(&node, self.boot_after, true);
        }
        for node in dark {
            if self.off.contains(&node) {
                continue;
            }
            self.say(&format!("{node} has gone off by itself"));
            // a roll starts the cluster again
            let (is_asked, is_rolled) =
                (self.rebooting.contains(&node), self.has_fault(&node, |it| it == Kind::Roll));
            self.open(if is_asked || is_rolled { Kind::Stop } else { Kind::Fenced }, Some(&node), None);
            self.cluster.hosts.power_off(&node)?;
            self.went_off(&node, Some(REBOOT), is_asked || !is_rolled);
        }
        Ok(())
    }

    fn fire_timers(&mut self) -> io::Result<()> {
        let due = Vec::from_iter(self.timers.extract_if(.., |it| it.0 <= now()));
        for (_, node, timer) in due.iter().filter(|it| matches!(it.2, Timer::Heal | Timer::Thaw)) {
            let (kind, outcome) = match timer {
                Timer::Heal => (Kind::Split, self.cluster.hosts.heal(node)),
                _ => (Kind::Freeze, self.cluster.hosts.freeze(node, false)),
            };
            // it may just have been fenced
            outcome.or_else(|error| if self.cluster.hosts.is_on(node) { Err(error) } else { Ok(()) })?;
            let is_over = |it: Kind| it == kind || kind == Kind::Split && it == Kind::LostCarrier;
            self.close(|it| is_over(it.kind) && it.hits(node));
            self.busy_until = now() + AFTERMATH;
        }
        if due.iter().any(|it| it.2 == Timer::FixFencing) {
            fs::write(self.cluster.hosts.shared().join(SWITCH), "")?;
            self.close(|it| it.kind == Kind::BrokenFenceDevice);
        }
        let is_boot = |timer: &Timer| matches!(timer, Timer::Boot { .. });
        if due.iter().any(|it| is_boot(&it.2)) {
            // hosts that lost power together boot together
            let soon = self.timers.extract_if(.., |it| is_boot(&it.2) && it.0 <= now() + 2000);
            let boots = Vec::from_iter(due.into_iter().filter(|it| is_boot(&it.2)).chain(soon));
            self.boot(&Vec::from_iter(boots.iter().map(|it| it.1.clone())))?;
            for (_, node, timer) in &boots {
                match timer {
                    Timer::Boot { starts_cluster: true } => self.start(node)?,
                    // the node counts as stopped until the roll has started it
                    _ => self.launch(node, "await_manager", Kind::ends_manager)?,
                }
            }
        }
        Ok(())
    }

    fn reap(&mut self) -> io::Result<()> {
        for mut job in std::mem::take(&mut self.jobs) {
            match test_support::container::try_wait(&mut job.child)? {
                None => self.jobs.push(job),
                Some(status) if status.success() => {
                    self.close(|it| {
                        it.hits(&job.node) && it.span.from <= job.began && (job.repairs)(it.kind)
                    });
                }
                Some(status) => self.say(&format!("the command of {} on {}: {status}", job.began, job.node)),
            }
        }
        Ok(())
    }
}

fn with_steps(line: &str) -> String {
    format!(". \"$TESTS/random/steps.sh\"; {line}")
}
