//! A machine with its own systemd: a small Debian in a container. Its tree is made once and kept; each machine
//! has its own changes in memory, which outlast a loss of power. Needs root.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Mutex, PoisonError};
use std::thread::sleep;
use std::time::{Duration, Instant};

use super::guard::Guard;
use super::hosts::run;
use super::trees::{self, Kind};

/// Longest time that anything is awaited for.
const PATIENCE: Duration = Duration::from_secs(120);

/// Kills a process, if it still is the one that had this namespace: its first process takes all others with it.
const END: &str = "[ \"$(readlink /proc/$1/ns/pid)\" != \"$2\" ] || kill -KILL $1";

/// Puts a machine's own changes over the tree that all share.
const MOUNT: &str = r#"set -e
mkdir -p "$2"
mount -t tmpfs -o mode=755 tmpfs "$2"
mkdir "$2/changes" "$2/work" "$2/root"
mount -t overlay -o "lowerdir=$1,upperdir=$2/changes,workdir=$2/work" overlay "$2/root""#;

const UNMOUNT: &str = r#"umount -l "$1/root"; umount -l "$1"; rmdir "$1""#;

/// Enters the cgroups that the first argument lists, and runs the rest.
const ENTER: &str =
    r#"set -e; for group in $1; do mkdir -p $group; echo $$ >$group/cgroup.procs; done; shift; exec "$@""#;

/// Removes cgroups as soon as they are empty.
const REMOVE: &str = r#"for group in $1; do
  for try in $(seq 100); do [ -d $group ] || break; find $group -depth -type d -delete || sleep 0.1; done
done"#;

/// A container that runs. Killed when dropped, or when this process ends.
pub struct Container {
    name: String,
    options: Vec<String>,
    disk: PathBuf,
    console: PathBuf,
    /// Its first process; 0 while it is off.
    leader: AtomicU32,
    running: Mutex<Option<Running>>,
    // after the machine has ended
    _disk: Guard,
    _cgroups: Guard,
}

struct Running {
    child: Child,
    guard: Option<Guard>,
}

impl Container {
    /// Boots one in the network namespace with its name. `options` are those of `systemd-nspawn` for what it shares with this
    /// machine, `folder` is for its disk and its console's output.
    pub fn boot(kind: Kind, name: &str, folder: &Path, options: &[String]) -> io::Result<Container> {
        let space = format!("--network-namespace-path=/run/netns/{name}");
        // resources are addresses, too
        let options = [&[space, "--capability=CAP_NET_ADMIN".to_owned()], options].concat();
        let (tree, disk) = (trees::tree(kind)?, folder.join("disk"));
        let guard = Guard::new(UNMOUNT, [&disk])?;
        run("sh", &["-c", MOUNT, "disk", &tree.to_string_lossy(), &disk.to_string_lossy()])?;
        let container = Container {
            name: name.to_owned(),
            options,
            disk,
            console: folder.join("console.log"),
            leader: AtomicU32::new(0),
            running: Mutex::new(None),
            _disk: guard,
            _cgroups: Guard::new(REMOVE, [cgroups(name)?])?,
        };
        container.power_on()?;
        Ok(container)
    }

    /// Boots it from its disk, and waits until it is up.
    pub fn power_on(&self) -> io::Result<()> {
        let mut running = self.running.lock().unwrap_or_else(PoisonError::into_inner);
        let running = running.insert(Running { child: self.launch()?, guard: None });
        let begun = Instant::now();
        loop {
            if let Some(status) = running.child.try_wait()? {
                return Err(self.trouble(&format!("systemd-nspawn ended ({status})")));
            }
            let leader = first_process(running.child.id()).unwrap_or(0);
            self.leader.store(leader, Ordering::SeqCst);
            if leader != 0 && running.guard.is_none() {
                let space = fs::read_link(format!("/proc/{leader}/ns/pid"))?;
                running.guard = Some(Guard::new(END, [leader.to_string().as_ref(), space.as_os_str()])?);
            }
            if leader != 0 && self.is_up() {
                return Ok(());
            }
            if begun.elapsed() > PATIENCE {
                return Err(self.trouble("its systemd did not come up"));
            }
            sleep(Duration::from_millis(50));
        }
    }

    fn launch(&self) -> io::Result<Child> {
        if let Some(freezer) = self.freezer() {
            fs::write(freezer, "0")?;
        }
        let output = fs::File::options().create(true).append(true).open(&self.console)?;
        // killed with this process until its first process is known
        Command::new("sh")
            .args(["-c", ENTER, "enter", &cgroups(&self.name)?, "setpriv"])
            .args(["--pdeathsig", "KILL", "systemd-nspawn", "--quiet", "--boot", "--keep-unit"])
            .args(["--register=no", "--link-journal=no", "--console=pipe", "--machine", &self.name])
            .arg(format!("--directory={}", self.disk.join("root").display()))
            .args(&self.options)
            .stdin(Stdio::null())
            .stdout(output.try_clone()?)
            .stderr(output)
            .spawn()
    }

    /// Takes its power away.
    pub fn cut(&self) {
        let leader = self.leader.swap(0, Ordering::SeqCst);
        let running = self.running.lock().unwrap_or_else(PoisonError::into_inner).take();
        if let Some(mut running) = running {
            if running.guard.take().is_none() {
                let _ = running.child.kill();
            }
            let _ = running.child.wait();
        }
        // its first process ends after all others; a fence agent that answered before would lie
        let begun = Instant::now();
        while lives(leader) && begun.elapsed() < Duration::from_secs(10) {
            sleep(Duration::from_millis(10));
        }
    }

    pub fn is_on(&self) -> bool {
        lives(self.leader.load(Ordering::SeqCst))
    }

    /// The folder of its first process in this machine's `/proc`, while it is on.
    pub fn process_folder(&self) -> Option<PathBuf> {
        Some(self.leader.load(Ordering::SeqCst))
            .filter(|pid| lives(*pid))
            .map(|pid| format!("/proc/{pid}").into())
    }

    /// Stops all its processes, at most until its next boot, or lets them continue. The kernel still answers on its network.
    pub fn freeze(&self, is_frozen: bool) -> io::Result<()> {
        let freezer = self.freezer().ok_or_else(|| io::Error::other("freezing needs cgroup v2"))?;
        fs::write(freezer, if is_frozen { "1" } else { "0" })
    }

    fn freezer(&self) -> Option<PathBuf> {
        let groups = cgroups(&self.name).ok()?;
        groups
            .split(' ')
            .map(|group| Path::new(group).join("payload/cgroup.freeze"))
            .find(|file| file.exists())
    }

    fn is_up(&self) -> bool {
        let state = self.run(&["systemctl", "is-system-running"]);
        state.is_ok_and(|output| {
            matches!(String::from_utf8_lossy(&output.stdout).trim(), "running" | "degraded")
        })
    }

    fn trouble(&self, what: &str) -> io::Error {
        let said = fs::read_to_string(&self.console).unwrap_or_default();
        let lines: Vec<&str> = said.lines().collect();
        let tail = lines[lines.len().saturating_sub(15)..].join("\n    ");
        io::Error::other(format!("{what}; its console:\n    {tail}"))
    }

    /// Runs a command inside.
    pub fn run(&self, words: &[&str]) -> io::Result<Output> {
        self.command(words).output()
    }

    /// A command inside, in root's home.
    pub fn command(&self, words: &[&str]) -> Command {
        let mut command = Command::new("nsenter");
        command
            .args(["-t", &self.leader.load(Ordering::SeqCst).to_string()])
            .args(["-m", "-u", "-i", "-n", "-p", "--wdns=/root", "env", "-i", "HOME=/root", "LC_ALL=C"])
            .arg("PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin")
            .args(words)
            .stdin(Stdio::null());
        command
    }

    /// Waits until it has powered itself off.
    pub fn wait_until_off(&self) -> io::Result<()> {
        let begun = Instant::now();
        // systemd-nspawn proves nothing: it ends with the thread that started it
        while self.is_on() {
            if begun.elapsed() > PATIENCE {
                return Err(self.trouble("it did not power off"));
            }
            sleep(Duration::from_millis(50));
        }
        Ok(())
    }
}

impl Drop for Container {
    fn drop(&mut self) {
        self.cut();
    }
}

fn lives(pid: u32) -> bool {
    fs::read_to_string(format!("/proc/{pid}/stat")).is_ok_and(|stat| !stat.contains(") Z "))
}

/// Like [`Child::try_wait`], for a command that may run while its container shuts down. systemd then stops all processes for a moment.
/// `nsenter` stops with its child, and the container could not end until that is continued.
pub fn try_wait(command: &mut Child) -> io::Result<Option<std::process::ExitStatus>> {
    use rustix::process::{Pid, Signal, kill_process};
    let status = command.try_wait()?;
    if status.is_none() {
        kill_process(Pid::from_child(command), Signal::CONT)?;
    }
    Ok(status)
}

/// A container's own cgroups, below those of this process in the hierarchies that systemd uses. In shared ones, each
/// systemd would remove the cgroups of the others' services.
fn cgroups(name: &str) -> io::Result<String> {
    let group = |line: &str| {
        let (controllers, own) = line.split_once(':')?.1.split_once(':')?;
        let roots: &[&str] = match controllers {
            "" => &["/sys/fs/cgroup", "/sys/fs/cgroup/unified"],
            "name=systemd" => &["/sys/fs/cgroup/systemd"],
            _ => &[],
        };
        let root = roots.iter().find(|root| Path::new(root).join("cgroup.procs").exists())?;
        Some(format!("{root}{own}/{name}-{}", std::process::id()))
    };
    Ok(fs::read_to_string("/proc/self/cgroup")?.lines().filter_map(group).collect::<Vec<_>>().join(" "))
}

/// The container's first process: the only one below `launcher` that is number 1 in its own namespace.
fn first_process(launcher: u32) -> Option<u32> {
    let children = fs::read_to_string(format!("/proc/{launcher}/task/{launcher}/children")).ok()?;
    children.split_whitespace().filter_map(|pid| pid.parse().ok()).find(|pid: &u32| {
        let status = fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
        let numbers = status.lines().find_map(|line| line.strip_prefix("NSpid:")).unwrap_or("");
        numbers.split_whitespace().count() > 1 && numbers.split_whitespace().last() == Some("1")
    })
}
