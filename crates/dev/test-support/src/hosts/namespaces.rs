//! Hosts made on this machine: namespaces for network, mounts, processes and names, one cgroup each.
//!
//! Host `nodeK` is 10.77.0.K on a bridge that lives in a namespace of its own, so nothing leaves the
//! machine. A host's disk outlives a power loss; its `/run`, `/tmp` and processes do not. Needs root.

mod links;

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread::sleep;
use std::time::{Duration, Instant};

use super::{Hosts, run, unknown};
use crate::guard::Guard;

/// Directories that each host has for itself; they start as copies of the machine's.
const OWN_DIRECTORIES: [&str; 15] = [
    "/etc/apache2",
    "/var/log/apache2",
    "/var/www",
    "/etc/corosync",
    "/var/lib/corosync",
    "/var/log/corosync",
    "/etc/pacemaker",
    "/var/lib/pacemaker",
    "/var/log/pacemaker",
    "/var/lib/systole",
    "/var/lib/resource-agents",
    "/etc/redis",
    "/var/lib/redis",
    "/var/log/redis",
    "/var/lib/lab",
];

/// Sets of hosts that this process has made.
static SETS: AtomicUsize = AtomicUsize::new(0);

/// The cgroup of what runs outside every host, named like one of theirs.
const CLIENTS: &str = "clients";

/// So many names resolve even in a smaller set of hosts.
const KNOWN_NAMES: usize = 9;

/// Directories of this machine that the hosts do not see, since each has an empty one there.
pub const HIDDEN: [&str; 3] = ["/run", "/tmp", "/dev/shm"];

/// What the first process of a host does: own memory file systems, own disks, then it reaps orphans. Programs that lie
/// below a directory that it hides stay where they are.
const INIT: &str = r#"
hostname "$HOST"
each_seen() {
  number=0
  IFS='
'
  for dir in $SEEN; do number=$((number+1)); "$1" "$dir" "$DISK/seen/$number" || exit 1; done
  unset IFS
}
keep() { mkdir -p "$2" && mount --bind "$1" "$2"; }
put_back() { mkdir -p "$1" && mount --move "$2" "$1"; }
each_seen keep
for dir in $HIDDEN; do mount -t tmpfs -o mode=1777 tmpfs $dir || exit 1; done
each_seen put_back
chmod 755 /run
mkdir -p /run/lock /run/apache2 /run/redis
chown redis: /run/redis 2>/dev/null || true
mount --bind "$DISK/hosts" /etc/hosts || exit 1
cat /proc/sys/kernel/random/uuid >"$DISK/boot_id" && mount --bind "$DISK/boot_id" /proc/sys/kernel/random/boot_id || exit 1
# a node that fences itself must not reset this machine
for key in /proc/sysrq-trigger /proc/sys/kernel/sysrq; do [ ! -e $key ] || mount --bind /dev/null $key || exit 1; done
for dir in $OWN; do mount --bind "$DISK$dir" "$dir" || exit 1; done
ip link set lo up
touch "$READY"
trap : CHLD
while :; do sleep 86400 & wait $!; done
"#;

/// Ends everything that belongs to a set of hosts, and removes it. Arguments: its folder, its prefix.
const END: &str = r#"
for group in "$1/cgroup/$2"-*; do echo 1 >"$group/cgroup.kill"; done
for group in "$1/cgroup/$2"-*; do
  tries=0
  while grep -q 'populated 1' "$group/cgroup.events" && [ $((tries+=1)) -lt 1000 ]; do sleep 0.005; done
  rmdir "$group"
done
for space in "/run/netns/$2"-*; do ip netns del "${space##*/}"; done
umount "$1/cgroup"
rm -rf --one-file-system "$1"
"#;

/// A set of hosts on one bridge. Everything ends when this is dropped, or this process.
pub struct Namespaces {
    folder: PathBuf,
    shared: PathBuf,
    prefix: String,
    cgroups: PathBuf,
    hosts: Vec<Host>,
    clients: Mutex<Vec<Child>>,
    guard: Option<Guard>,
}

struct Host {
    name: String,
    number: usize,
    processes: Mutex<Processes>,
    /// Held while it is powered off: the test and the power switch may both do that.
    switching: Mutex<()>,
}

impl Host {
    fn processes(&self) -> MutexGuard<'_, Processes> {
        self.processes.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[derive(Default)]
struct Processes {
    launcher: Option<Child>,
    init: Option<u32>,
    /// What hands frames on while the cable is bad.
    relay: Option<Child>,
}

impl Namespaces {
    /// Boots `count` hosts, named node1, node2, …
    pub fn boot(count: usize) -> io::Result<Namespaces> {
        // several sets may be alive at once
        let set = format!("{}x{}", std::process::id(), SETS.fetch_add(1, Ordering::Relaxed));
        let prefix = format!("sys{set}");
        // the hosts hide /tmp, so their disks live elsewhere
        let folder = PathBuf::from(format!("/var/tmp/systole-lab-{set}"));
        let cgroups = folder.join("cgroup");
        fs::create_dir_all(&cgroups)?;
        let guard = Some(Guard::new(END, [folder.as_os_str(), prefix.as_ref()])?);
        run("mount", &["-t", "cgroup2", "none", &text(&cgroups)])?;
        let shared = folder.join("shared");
        fs::create_dir_all(shared.join("on"))?;
        let host = |number| Host {
            name: format!("node{number}"),
            number,
            processes: Mutex::default(),
            switching: Mutex::default(),
        };
        let hosts = (1..=count).map(host).collect();
        let hosts = Namespaces { folder, shared, prefix, cgroups, hosts, clients: Mutex::default(), guard };
        fs::create_dir_all(hosts.cgroup(CLIENTS))?;
        let lan = hosts.lan();
        run("ip", &["netns", "add", &lan])?;
        hosts.in_lan(&["ip", "link", "set", "lo", "up"])?;
        hosts.in_lan(&["ip", "link", "add", "br0", "type", "bridge", "forward_delay", "0"])?;
        hosts.in_lan(&["ip", "addr", "add", "10.77.0.254/24", "dev", "br0"])?;
        hosts.in_lan(&["ip", "link", "set", "br0", "address", super::BRIDGE_MAC, "up"])?;
        hosts.names().iter().try_for_each(|name| hosts.power_on(name))?;
        Ok(hosts)
    }

    /// Where everything of these hosts is kept; outside them.
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// The hosts by their names, for `/etc/hosts`.
    fn addresses(&self) -> String {
        let one = |number: usize| format!("10.77.0.{number} node{number}\n");
        let count = self.hosts.len().max(KNOWN_NAMES);
        format!("127.0.0.1 localhost\n{}", (1..=count).map(one).collect::<String>())
    }

    fn lan(&self) -> String {
        format!("{}-lan", self.prefix)
    }

    fn namespace(&self, host: &str) -> String {
        format!("{}-{host}", self.prefix)
    }

    fn cgroup(&self, host: &str) -> PathBuf {
        self.cgroups.join(self.namespace(host))
    }

    /// The file that exists while a host is on.
    fn mark(&self, host: &str) -> PathBuf {
        self.shared.join("on").join(host)
    }

    fn host(&self, name: &str) -> io::Result<&Host> {
        self.hosts.iter().find(|host| host.name == name).ok_or_else(|| unknown(name))
    }

    fn init(&self, name: &str) -> io::Result<u32> {
        self.host(name)?.processes().init.ok_or_else(|| io::Error::other(format!("{name} is off")))
    }

    /// Where a host's own copy of a directory is kept.
    pub fn disk(&self, host: &str) -> PathBuf {
        self.folder.join(host).join("disk")
    }

    /// A path inside a host, as seen from outside; only while the host is on.
    pub fn inside(&self, name: &str, path: &str) -> io::Result<PathBuf> {
        let init = self.init(name)?;
        Ok(PathBuf::from(format!("/proc/{init}/root{path}")))
    }

    /// Processes of a host with their names.
    pub fn processes(&self, name: &str) -> Vec<(u32, String)> {
        let list = fs::read_to_string(self.cgroup(name).join("cgroup.procs")).unwrap_or_default();
        let named = |pid: &str| {
            let command = fs::read_to_string(format!("/proc/{pid}/comm")).ok()?;
            Some((pid.parse().ok()?, command.trim().to_owned()))
        };
        list.lines().filter_map(named).collect()
    }

    /// Sends a signal to all processes of a host that are called so; gives how many there were.
    pub fn signal(&self, name: &str, process: &str, signal: &str) -> io::Result<usize> {
        let targets: Vec<String> = (self.processes(name).into_iter())
            .filter(|(_, command)| command == process)
            .map(|(pid, _)| pid.to_string())
            .collect();
        if !targets.is_empty() {
            let mut words = vec![signal];
            words.extend(targets.iter().map(String::as_str));
            run("kill", &words)?;
        }
        Ok(targets.len())
    }

    /// CPU seconds that everything in a host has used since it was first booted.
    pub fn cpu_seconds(&self, name: &str) -> f64 {
        let text = fs::read_to_string(self.cgroup(name).join("cpu.stat")).unwrap_or_default();
        let used = text.lines().find_map(|line| line.strip_prefix("usage_usec ")?.parse::<f64>().ok());
        used.unwrap_or(0.0) / 1e6
    }

    /// A command that will run inside a host, in its cgroup.
    pub fn command(&self, name: &str, program: &str) -> io::Result<Command> {
        self.command_after(name, program, "")
    }

    /// One that says when it is in the host's cgroup, which may take longer than the command, and goes on when it
    /// gets a line.
    pub fn waiting_command(&self, name: &str, program: &str) -> io::Result<Command> {
        let mut command = self.command_after(name, program, "echo; read -r _;")?;
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        Ok(command)
    }

    fn command_after(&self, name: &str, program: &str, first: &str) -> io::Result<Command> {
        let init = self.init(name)?;
        // a login or sudo gives root supplementary groups, which a service does not have and agents would see
        let mut command = Command::new("sh");
        command
            .arg("-c")
            .arg(format!(
                "echo $$ > {}/cgroup.procs; {first} exec setpriv --clear-groups nsenter -t {init} -n -m -u -i -p --wd=/ \"$@\"",
                text(&self.cgroup(name))
            ))
            .arg("sh")
            .arg(program)
            .stdin(Stdio::null());
        Ok(command)
    }

    /// A command in the client's namespace, outside every host.
    pub fn client_command(&self, program: &Path) -> Command {
        let (group, lan) = (text(&self.cgroup(CLIENTS)), self.lan());
        let mut command = Command::new("sh");
        command.args([
            "-c",
            &format!("echo $$ > {group}/cgroup.procs; exec ip netns exec {lan} \"$@\""),
            "sh",
        ]);
        command.arg(program).stdin(Stdio::null());
        command
    }

    /// Remembers a process of the client's namespace, to be ended with the hosts.
    pub fn keep(&self, client: Child) {
        self.clients.lock().unwrap_or_else(PoisonError::into_inner).push(client);
    }

    fn in_lan(&self, words: &[&str]) -> io::Result<()> {
        let lan = self.lan();
        let mut arguments = vec!["netns", "exec", lan.as_str()];
        arguments.extend(words);
        run("ip", &arguments)
    }
}

impl Hosts for Namespaces {
    fn kind(&self) -> &'static str {
        "namespaces"
    }

    fn names(&self) -> Vec<String> {
        self.hosts.iter().map(|host| host.name.clone()).collect()
    }

    fn shell(&self, name: &str, script: &str) -> io::Result<Command> {
        let mut command = self.command(name, "timeout")?;
        command.args(["--kill-after=1", "1200", "bash", "-c", script]).env_clear();
        command.envs([("PATH", "/usr/sbin:/usr/bin:/sbin:/bin"), ("HOME", "/root"), ("LC_ALL", "C.UTF-8")]);
        Ok(command)
    }

    fn shared(&self) -> &Path {
        &self.shared
    }

    fn is_on(&self, name: &str) -> bool {
        self.init(name).is_ok() && self.mark(name).exists()
    }

    fn power_on(&self, name: &str) -> io::Result<()> {
        let host = self.host(name)?;
        if self.is_on(name) {
            return Ok(());
        }
        // waits for the power switch
        self.power_off(name)?;
        let disk = self.disk(name);
        for own in OWN_DIRECTORIES {
            fs::create_dir_all(own)?;
            let copy = disk.join(own.trim_start_matches('/'));
            if !copy.exists() {
                if let Some(parent) = copy.parent() {
                    fs::create_dir_all(parent)?;
                }
                run("cp", &["-a", own, &text(&copy)])?;
            }
        }
        fs::write(disk.join("hosts"), self.addresses())?;
        let cgroup = self.cgroup(name);
        fs::create_dir_all(&cgroup)?;
        let ready = self.mark(name);
        let _ = fs::remove_file(&ready);
        let namespace = self.namespace(name);
        run("ip", &["netns", "add", &namespace])?;
        let port = format!("p{}", host.number);
        let _ = self.in_lan(&["ip", "link", "del", &port]);
        self.in_lan(&[
            "ip", "link", "add", &port, "type", "veth", "peer", "name", "eth0", "netns", &namespace,
        ])?;
        self.in_lan(&["ip", "link", "set", &port, "master", &self.bridge(name)?, "up"])?;
        let address = format!("10.77.0.{}/24", host.number);
        run("ip", &["-n", &namespace, "addr", "add", &address, "dev", "eth0"])?;
        run("ip", &["-n", &namespace, "link", "set", "eth0", "up"])?;
        let script = format!(
            "echo $$ > {}/cgroup.procs; exec nsenter --net=/run/netns/{namespace} unshare --mount --uts --ipc --pid --fork --mount-proc --propagation private sh -c '{}'",
            text(&cgroup),
            INIT.replace('\'', "'\\''"),
        );
        let mut launcher = Command::new("sh")
            .args(["-c", &script])
            .env("HOST", name)
            .env("DISK", &disk)
            .env("OWN", OWN_DIRECTORIES.join(" "))
            .env("HIDDEN", HIDDEN.join(" "))
            .env("SEEN", hidden_programs().join("\n"))
            .env("READY", &ready)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .spawn()?;
        let begun = Instant::now();
        while !ready.exists() {
            if begun.elapsed() > Duration::from_secs(20) || launcher.try_wait()?.is_some() {
                return Err(io::Error::other(format!("{name} did not boot")));
            }
            sleep(Duration::from_millis(5));
        }
        let launcher_pid = launcher.id();
        let init = children_of(launcher_pid).first().copied();
        let mut processes = host.processes();
        (processes.launcher, processes.init) = (Some(launcher), init);
        init.map(|_| ()).ok_or_else(|| io::Error::other(format!("{name} has no first process")))
    }

    /// Power loss: the link goes first, so that no goodbye gets out; then everything in the host is killed.
    fn power_off(&self, name: &str) -> io::Result<()> {
        let host = self.host(name)?;
        let _alone = host.switching.lock().unwrap_or_else(PoisonError::into_inner);
        if host.processes().init.take().is_none() {
            return Ok(());
        }
        // first, for the fence agent: on a busy machine the kernel takes seconds to clear a host away
        let _ = fs::remove_file(self.mark(name));
        let _ = self.in_lan(&["ip", "link", "set", &format!("p{}", host.number), "down"]);
        let cgroup = self.cgroup(name);
        if cgroup.exists() {
            fs::write(cgroup.join("cgroup.kill"), "1")?;
        }
        if let Some(mut launcher) = host.processes().launcher.take() {
            let _ = launcher.wait();
        }
        let begun = Instant::now();
        while populated(&cgroup) && begun.elapsed() < Duration::from_secs(5) {
            sleep(Duration::from_millis(2));
        }
        let _ = run("ip", &["netns", "del", &self.namespace(name)]);
        Ok(())
    }

    fn freeze(&self, name: &str, is_frozen: bool) -> io::Result<()> {
        fs::write(self.cgroup(name).join("cgroup.freeze"), if is_frozen { "1" } else { "0" })
    }

    fn cut(&self, name: &str) -> io::Result<()> {
        self.in_lan(&["ip", "link", "set", &self.port(name)?, "nomaster"])
    }

    fn heal(&self, name: &str) -> io::Result<()> {
        let plugged = self.in_lan(&["ip", "link", "set", &self.port(name)?, "master", &self.bridge(name)?]);
        // a host that is off has no port, and gets a connected one when it boots
        if self.is_on(name) { plugged } else { Ok(()) }
    }
}

impl Drop for Namespaces {
    fn drop(&mut self) {
        drop(self.guard.take());
        let hosts = self.hosts.iter().map(|host| std::mem::take(&mut *host.processes()));
        let hosts = hosts.flat_map(|processes| [processes.launcher, processes.relay]);
        let clients = std::mem::take(self.clients.get_mut().unwrap_or_else(PoisonError::into_inner));
        // they have ended, and only their ends are still to be taken
        for mut child in hosts.flatten().chain(clients) {
            let _ = child.wait();
        }
    }
}

/// Folders with programs that run in hosts and lie where a host has something of its own: this checkout's, cargo's, and
/// that of a given binary.
fn hidden_programs() -> Vec<String> {
    let root = crate::workspace_root();
    let given = crate::program::given().and_then(|binary| Some(binary.parent()?.to_path_buf()));
    let folders = [root.clone(), crate::program::target(&root)].into_iter().chain(given);
    let folders = folders.filter_map(|path| path.canonicalize().ok());
    let hidden = folders.filter(|path| HIDDEN.iter().any(|hidden| path.starts_with(hidden)));
    hidden.map(|path| text(&path)).collect()
}

fn populated(cgroup: &Path) -> bool {
    fs::read_to_string(cgroup.join("cgroup.events")).is_ok_and(|events| events.contains("populated 1"))
}

fn children_of(pid: u32) -> Vec<u32> {
    fs::read_to_string(format!("/proc/{pid}/task/{pid}/children"))
        .unwrap_or_default()
        .split_whitespace()
        .filter_map(|child| child.parse().ok())
        .collect()
}

fn text(path: &Path) -> String {
    path.to_string_lossy().into_owned()
}
