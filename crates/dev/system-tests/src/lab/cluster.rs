//! The test [fixture](crate::cluster) with Systole or the reference stack running, and what measuring needs: timed commands, and
//! looks at the hosts from outside.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::process::Output;
use std::sync::Arc;
use std::thread::sleep;
use std::time::{Duration, Instant};

use test_support::hosts::{Hosts, Namespaces, at_once};
use test_support::packages;

use super::agents::Agents;
use super::watcher::{Roots, Watcher};
use super::witness;
use crate::cluster::{self, SYSTOLE};
use crate::corosync::Settings;

/// Everything is awaited for at most this long.
pub const PATIENCE: Duration = Duration::from_secs(120);

/// Where the manager of a host writes, on that host. Corosync does not write there.
const CONSOLE: &str = "var/log/pacemaker/console";

/// Which cluster manager runs on top of Corosync.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stack {
    Systole,
    Reference,
}

impl Stack {
    pub fn name(self) -> &'static str {
        match self {
            Stack::Systole => "systole",
            Stack::Reference => "reference",
        }
    }
}

/// What the hosts run.
#[derive(Debug, Clone, Copy)]
pub struct Programs<'a> {
    pub own: &'a Path,
    /// Another release's, for every second host.
    pub other: Option<&'a Path>,
}

/// A running cluster.
pub struct Cluster {
    pub fixture: cluster::Cluster<Namespaces>,
    /// Those of the fixture.
    pub hosts: Arc<Namespaces>,
    pub stack: Stack,
    binary: PathBuf,
    /// What every second host runs instead.
    other: Option<PathBuf>,
    pub settings: Settings,
    pub agents: Agents,
    /// Which of several runs this is; the same for both stacks.
    pub run: usize,
    roots: Roots,
    watcher: Watcher,
}

impl Cluster {
    /// Boots hosts and starts everything on them; returns when all nodes are online and at rest.
    pub fn start(stack: Stack, programs: Programs<'_>, count: usize, quorum: &[&str]) -> io::Result<Cluster> {
        Cluster::start_with(stack, programs, count, Settings::new(quorum))
    }

    /// The same with other settings of Corosync.
    pub fn start_with(
        stack: Stack,
        programs: Programs<'_>,
        count: usize,
        settings: Settings,
    ) -> io::Result<Cluster> {
        if stack == Stack::Reference && !Path::new("/usr/sbin/pacemakerd").exists() {
            let why = format!("it is not installed: apt-get install {}", packages::REFERENCE.join(" "));
            return Err(io::Error::other(why));
        }
        let hosts = Arc::new(Namespaces::boot(count)?);
        let roots = Roots::default();
        let cluster = Cluster {
            fixture: cluster::Cluster::on(Arc::clone(&hosts), programs.own, SYSTOLE)?,
            agents: Agents { shared: hosts.shared().to_owned() },
            hosts,
            stack,
            binary: programs.own.to_owned(),
            other: programs.other.map(Path::to_path_buf),
            settings,
            run: 0,
            watcher: Watcher::start(roots.clone(), Duration::from_millis(10)),
            roots,
        };
        cluster.settings.configure(&cluster.fixture, &cluster.names())?;
        if cluster.has_device() {
            witness::start(&cluster.hosts)?;
        }
        at_once(&cluster.names(), |name| cluster.boot(name).and_then(|()| cluster.start_node(name)))?;
        cluster.wait_online(count)?;
        cluster.property("stonith-enabled", "false")?;
        // the reference slows itself down by the machine's load, which has other causes here
        cluster.property("load-threshold", "2000%")?;
        cluster.settle()?;
        Ok(cluster)
    }

    pub fn names(&self) -> Vec<String> {
        self.hosts.names()
    }

    fn has_device(&self) -> bool {
        self.settings.quorum.iter().any(|line| line.starts_with("device"))
    }

    /// Powers a host on, if it is off, and installs the stack.
    pub fn boot(&self, name: &str) -> io::Result<()> {
        self.hosts.power_on(name)?;
        self.roots.set(name, self.hosts.inside(name, "/")?);
        let mut line =
            format!("install_stack {}", if self.stack == Stack::Systole { SYSTOLE } else { "installed" });
        for link in 1..self.settings.quick_links {
            line += &format!("; ip addr add 10.77.{link}.${{HOSTNAME#node}}/24 dev eth0");
        }
        self.fixture.run(name, &line).map(drop)
    }

    /// Starts Corosync and the cluster manager on a host that has booted.
    pub fn start_node(&self, name: &str) -> io::Result<()> {
        self.fixture.run(name, "launch_corosync")?;
        if self.has_device() {
            let line =
                "await_corosync; mkdir -p /run/corosync-qdevice; background device corosync-qdevice -f";
            self.fixture.run(name, line)?;
        }
        self.start_manager(name)
    }

    pub fn start_manager(&self, name: &str) -> io::Result<()> {
        let is_other =
            self.names().iter().position(|known| known == name).is_some_and(|index| index % 2 == 1);
        let other = self.other.clone().filter(|_| is_other);
        self.start_manager_from(name, &other.unwrap_or_else(|| self.binary.clone()))
    }

    /// Puts Systole's program onto a host's own disk, in the place of one that may be running. Gives its path there.
    pub fn install_program(&self, name: &str) -> io::Result<PathBuf> {
        let disk = self.hosts.disk(name).join("var/lib/lab");
        fs::copy(&self.binary, disk.join("new"))?;
        fs::rename(disk.join("new"), disk.join("systole"))?;
        Ok("/var/lib/lab/systole".into())
    }

    /// `program`: Systole's, on the host.
    pub fn start_manager_from(&self, name: &str, program: &Path) -> io::Result<()> {
        let start = match self.stack {
            Stack::Systole => format!("start_manager {program:?} daemon"),
            Stack::Reference => "PAUSE=0.02 await_corosync; start_manager".to_owned(),
        };
        self.fixture.run(name, &format!("OUTPUT=/{CONSOLE}; : >$OUTPUT; {start}")).map(drop)
    }

    pub fn power_off(&mut self, name: &str) -> io::Result<()> {
        self.roots.remove(name);
        self.hosts.power_off(name)
    }

    /// Powers a host on (after a fence as well) and waits until its node is online and all is at rest.
    pub fn bring_back(&mut self, name: &str) -> io::Result<()> {
        self.bring_all_back(&[name])
    }

    /// The same for several at once: one of them alone might never have quorum.
    pub fn bring_all_back(&mut self, names: &[&str]) -> io::Result<()> {
        names.iter().try_for_each(|name| self.restart(name))?;
        self.wait_online(self.names().len())?;
        self.settle()
    }

    /// Powers a host off and on and starts everything on it.
    pub fn restart(&mut self, name: &str) -> io::Result<()> {
        self.hosts.power_off(name)?;
        self.boot(name)?;
        self.start_node(name)
    }

    /// Runs one of the classic tools on a host.
    pub fn tool(&self, host: &str, words: &[&str]) -> io::Result<Output> {
        let (program, arguments) = self.classic(words);
        self.hosts.command(host, &program)?.args(arguments).output()
    }

    /// Program and arguments of a classic tool.
    fn classic<'a>(&self, words: &'a [&'a str]) -> (String, &'a [&'a str]) {
        match self.stack {
            Stack::Systole => (self.binary.to_string_lossy().into_owned(), words),
            Stack::Reference => (words[0].to_owned(), &words[1..]),
        }
    }

    /// Runs one that has to succeed. Gives the moment when it was started: getting into the host is none of its time.
    pub fn timed(&self, host: &str, words: &[&str]) -> io::Result<Instant> {
        let (program, arguments) = self.classic(words);
        let mut child = self.hosts.waiting_command(host, &program)?.args(arguments).spawn()?;
        if let Some(output) = &mut child.stdout {
            output.read_exact(&mut [0])?;
        }
        let begun = Instant::now();
        if let Some(mut input) = child.stdin.take() {
            input.write_all(b"\n")?;
        }
        checked(host, words, &child.wait_with_output()?)?;
        Ok(begun)
    }

    /// Like [`Cluster::tool`], on any host that lives, and it must succeed.
    pub fn ask(&self, words: &[&str]) -> io::Result<String> {
        let host = self.living();
        checked(&host, words, &self.tool(&host, words)?)
    }

    /// The first host that is on and connected, as far as the lab knows.
    pub fn living(&self) -> String {
        let alive = |name: &String| !self.hosts.processes(name).is_empty() && self.roots.contains(name);
        self.names().into_iter().find(alive).unwrap_or_else(|| "node1".to_owned())
    }

    pub fn property(&self, name: &str, value: &str) -> io::Result<()> {
        self.ask(&["crm_attribute", "-n", name, "-v", value]).map(drop)
    }

    /// Whether a host knows this value of a property.
    pub fn has_property(&self, host: &str, name: &str, value: &str) -> io::Result<bool> {
        let told = self.tool(host, &["crm_attribute", "-n", name, "-G", "-q"])?;
        Ok(String::from_utf8_lossy(&told.stdout).contains(value))
    }

    pub fn replace(&self, section: &str, content: &str) -> io::Result<()> {
        self.timed_replace(section, content).map(drop)
    }

    /// The same; gives the moment when the command was started.
    pub fn timed_replace(&self, section: &str, content: &str) -> io::Result<Instant> {
        const FILE: &str = "var/lib/lab/change.xml";
        let host = self.living();
        // a command line has room for a few hundred resources only
        fs::write(self.hosts.disk(&host).join(FILE), format!("<{section}>{content}</{section}>"))?;
        self.timed(&host, &["cibadmin", "--replace", "-o", section, "--xml-file", &format!("/{FILE}")])
    }

    /// Makes a resource prefer a node.
    pub fn prefer(&self, resource: &str, node: &str) -> io::Result<()> {
        let location = format!("<rsc_location id=\"pf\" rsc=\"{resource}\" node=\"{node}\" score=\"100\"/>");
        self.replace("constraints", &location)
    }

    /// The resource that fences, to go with others.
    pub fn fence_device(&self, delays: &str) -> String {
        let delay = [("pcmk_delay_base", delays)];
        self.fence_device_with("fence", if delays.is_empty() { &[] } else { &delay })
    }

    /// One with parameters of its own.
    pub fn fence_device_with(&self, id: &str, parameters: &[(&str, &str)]) -> String {
        let hosts = self.names().join(" ");
        let all = [("pcmk_host_list", &*hosts)].into_iter().chain(parameters.iter().copied());
        let pairs: String = all
            .map(|(name, value)| format!("<nvpair id=\"{id}-{name}\" name=\"{name}\" value=\"{value}\"/>"))
            .collect();
        format!(
            "<primitive id=\"{id}\" class=\"stonith\" type=\"fence_lab\"><instance_attributes id=\"{id}-i\">{pairs}\
             </instance_attributes></primitive>"
        )
    }

    pub fn fencing(&self, on: bool) -> io::Result<()> {
        self.property("stonith-action", "off")?;
        self.property("stonith-enabled", if on { "true" } else { "false" })
    }

    pub fn dc(&self) -> io::Result<String> {
        let text = self.ask(&["crm_mon", "-1"])?;
        let dc = text.lines().find_map(|line| line.trim().strip_prefix("* Current DC: ")?.split(' ').next());
        match dc {
            Some(dc) if dc != "NONE" => Ok(dc.to_owned()),
            _ => Err(io::Error::other("there is no DC")),
        }
    }

    /// A node that is not the DC.
    pub fn bystander(&self) -> io::Result<String> {
        let dc = self.dc()?;
        let mut names = self.names().into_iter();
        names.rfind(|name| *name != dc).ok_or_else(|| io::Error::other("there is only the DC"))
    }

    pub fn wait_online(&self, count: usize) -> io::Result<()> {
        self.wait_online_on(&self.living(), count)
    }

    /// Until that many nodes are online as one of them sees it.
    pub fn wait_online_on(&self, host: &str, count: usize) -> io::Result<()> {
        self.fixture.run(host, &format!("PAUSE=0.1 online {}", any_nodes(count))).map(drop)
    }

    /// Until all nodes are online, or there is a reason not to wait any more.
    pub fn wait_online_unless(&self, reason: impl Fn() -> bool) -> io::Result<()> {
        poll("all nodes online", || reason() || self.has_online(self.names().len()))
    }

    /// Whether that many nodes are online as the first that lives sees it.
    pub fn has_online(&self, count: usize) -> bool {
        self.fixture.run(&self.living(), &format!("is_online {}", any_nodes(count))).is_ok()
    }

    /// Until the cluster has nothing left to do.
    pub fn settle(&self) -> io::Result<()> {
        self.fixture.run(&self.living(), "settle").map(drop)
    }

    /// Hosts on which a Dummy runs.
    pub fn places(&self, resource: &str) -> Vec<String> {
        self.roots.places(&format!("Dummy-{resource}.state"))
    }

    /// The host that has a floating address, if exactly one has it.
    pub fn holder(&self, address: &str) -> Option<String> {
        let mut holders = self.roots.holders(address);
        if holders.len() == 1 { holders.pop() } else { None }
    }

    /// Dummies that run, by name, with how often.
    pub fn running(&self) -> BTreeMap<String, usize> {
        self.roots.running()
    }

    /// Until so many Dummies run. While many are missing it is looked for them less often: none starts or stops in less
    /// than a millisecond, and looking takes from the processors what is measured.
    pub fn wait_running(&self, count: usize) -> io::Result<Instant> {
        let begun = Instant::now();
        while begun.elapsed() < PATIENCE {
            match self.running().len().abs_diff(count) {
                0 => return Ok(Instant::now()),
                missing => sleep(Duration::from_micros(500 * (missing as u64 + 1))),
            }
        }
        Err(io::Error::other(format!("waited in vain for {count} running")))
    }

    /// That a Dummy runs on this host and on no other.
    pub fn check_place(&self, resource: &str, host: &str) -> io::Result<()> {
        match &self.places(resource)[..] {
            [place] if place == host => Ok(()),
            places => Err(io::Error::other(format!("{resource} runs on {places:?}, not on {host}"))),
        }
    }

    pub fn wait_place(&self, resource: &str, wanted: impl Fn(&str) -> bool) -> io::Result<Instant> {
        wait(&format!("{resource} in its place"), || {
            let places = self.places(resource);
            places.len() == 1 && wanted(&places[0])
        })
    }

    /// Sets how often the watcher looks.
    pub fn watch_every(&mut self, pause: Duration) {
        self.watcher = Watcher::start(self.roots.clone(), pause);
    }

    /// What ran on two hosts at once since the last call.
    pub fn violations(&self) -> Vec<String> {
        self.watcher.take()
    }

    /// Where a host's manager says what it has to say, outside the host.
    pub fn console(&self, host: &str) -> PathBuf {
        self.hosts.disk(host).join(CONSOLE)
    }

    /// Ends all resources and takes everything out of the configuration.
    pub fn clear(&self) -> io::Result<()> {
        self.fencing(false)?;
        self.replace("constraints", "")?;
        self.replace("fencing-topology", "")?;
        self.replace("resources", "")?;
        wait("all resources ended", || self.running().is_empty())?;
        self.settle()
    }
}

/// The arguments of `online` for so many nodes, whichever they are.
fn any_nodes(count: usize) -> String {
    vec!["'node?'"; count].join(" ")
}

/// One Dummy.
pub fn dummy(name: &str, interval: &str) -> String {
    format!(
        "<primitive id=\"{name}\" class=\"ocf\" provider=\"pacemaker\" type=\"Dummy\"><operations><op \
         id=\"{name}-m\" name=\"monitor\" interval=\"{interval}\"/></operations></primitive>"
    )
}

/// What a command said, if it succeeded.
fn checked(host: &str, words: &[&str], output: &Output) -> io::Result<String> {
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    let said = String::from_utf8_lossy(&output.stderr);
    Err(io::Error::other(format!("{} on {host}: {}", words.join(" "), said.trim())))
}

/// Waits for something; gives when it was seen.
pub fn wait(what: &str, condition: impl Fn() -> bool) -> io::Result<Instant> {
    wait_up_to(PATIENCE, what, condition)
}

/// Waits at little cost, for what is not timed.
pub fn poll(what: &str, condition: impl Fn() -> bool) -> io::Result<()> {
    look(PATIENCE, Duration::from_millis(100), what, condition).map(drop)
}

/// Like [`wait`], with a limit of its own.
pub fn wait_up_to(limit: Duration, what: &str, condition: impl Fn() -> bool) -> io::Result<Instant> {
    look(limit, Duration::from_millis(3), what, condition)
}

fn look(limit: Duration, pause: Duration, what: &str, condition: impl Fn() -> bool) -> io::Result<Instant> {
    let begun = Instant::now();
    while begun.elapsed() < limit {
        if condition() {
            return Ok(Instant::now());
        }
        sleep(pause);
    }
    Err(io::Error::other(format!("waited in vain for {what}")))
}
