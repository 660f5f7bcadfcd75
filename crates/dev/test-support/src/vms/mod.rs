//! Virtual machines with Debian's own kernel. They are emulated by QEMU: a boot takes about 25 CPU seconds, so clusters need
//! long timeouts.
//!
//! Machine `nodeK` is 10.88.0.K on the network `admin` (ssh and the power switch), 10.88.1.K on `ring` (its name), and
//! 10.88.2.K on `data`. It has a watchdog, the empty disk `/dev/disk/by-id/virtio-local`, and two that all share:
//! `virtio-shared` and `virtio-sbd`.

mod image;
mod monitor;
mod switch;

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};

use crate::guard::Guard;
use crate::hosts::switch::Switch;
use crate::hosts::{Hosts, at_once, run, unknown};

const NETWORKS: [&str; 3] = ["admin", "ring", "data"];
const DISK_BYTES: u64 = 512 << 20;
const BOOT_TIMEOUT: Duration = Duration::from_secs(600);

/// Most of these switch off work that is slow under emulation. Do not add `tsc=reliable`: a kernel that boots under load can
/// calibrate the TSC wrongly, and must then fall back to another clock.
const KERNEL_OPTIONS: &str = "console=ttyS0 quiet net.ifnames=0 mitigations=off norandmaps no_timer_check cryptomgr.notests \
    acpi=noirq nowatchdog init_on_alloc=0 lsm=capability audit=0 cgroup_disable=memory";

/// Commands share one connection, because a login takes seconds.
const SSH_OPTIONS: &str = "BatchMode=yes StrictHostKeyChecking=no UserKnownHostsFile=/dev/null LogLevel=error \
    KexAlgorithms=curve25519-sha256 ConnectTimeout=60 ServerAliveInterval=20 ControlMaster=auto ControlPersist=600";

/// Ends QEMU and ssh, which are in the machines' network namespace. Arguments: that namespace, their folder.
const END: &str = r#"
for pid in $(ip netns pids "$1"); do kill -KILL "$pid"; done
ip netns del "$1"
rm -rf --one-file-system -- "$2"
"#;

/// Runs a script on the disk in the current folder. Packages start no service. Arguments: the host's name, the script.
const CHROOT: &str = r#"
hostname "$1"
mkdir -p root
mount -o loop,nobarrier root.raw root
mount -t proc proc root/proc
printf '#!/bin/sh\nexit 101\n' | install /dev/stdin root/usr/sbin/policy-rc.d
trap 'rm root/usr/sbin/policy-rc.d; umount -R root' EXIT
chroot root env -i -C /root HOME=/root PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive bash -c "$2"
"#;

/// Installs what virtual machines need. The error says why this machine cannot have any.
pub fn ready() -> Result<(), String> {
    if std::env::consts::ARCH != "x86_64" {
        return Err("needs an x86-64 machine".to_owned());
    }
    crate::trees::suite().map_err(|error| error.to_string())?;
    crate::packages::ready(&["openssh-client", "e2fsprogs", "xz-utils"])?;
    crate::program::succeed(&mut Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/src/vms/qemu.sh")))
}

/// A set of machines; a process has one at a time. Everything ends when this is dropped, or this process.
pub struct Vms {
    vms: Vec<Vm>,
    network: String,
    folder: PathBuf,
    shared: PathBuf,
    _guard: Guard,
}

impl Vms {
    /// Makes up to nine machines. They are off.
    pub fn create(count: usize) -> io::Result<Vms> {
        let image = image::folder()?;
        let network = format!("systole-vms-{}", std::process::id());
        let folder = Path::new("/var/tmp").join(&network);
        fs::create_dir(&folder)?;
        let guard = Guard::new(END, [network.as_ref(), folder.as_os_str()])?;
        for disk in ["shared.raw", "sbd.raw"] {
            File::create(folder.join(disk))?.set_len(DISK_BYTES)?;
        }
        run("ip", &["netns", "add", &network])?;
        for (index, bridge) in NETWORKS.iter().enumerate() {
            ip(&network, &format!("link add {bridge} address 52:54:00:88:0{index}:fe up type bridge"))?;
            ip(&network, &format!("address add 10.88.{index}.254/24 dev {bridge}"))?;
        }
        let vms = (1..=count)
            .map(|number| Vm::create(number, &image, &network, &folder))
            .collect::<io::Result<Vec<_>>>()?;
        let vms = Vms { vms, network, shared: folder.join("shared"), folder, _guard: guard };
        fs::create_dir(&vms.shared)?;
        Ok(vms)
    }

    /// It has a folder for each machine, with the log `console` and the script `shell`, which logs in.
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    pub fn get(&self, name: &str) -> io::Result<&Vm> {
        self.vms.iter().find(|vm| vm.name == name).ok_or_else(|| unknown(name))
    }
}

impl Hosts for Vms {
    fn kind(&self) -> &'static str {
        "vms"
    }

    fn names(&self) -> Vec<String> {
        self.vms.iter().map(|vm| vm.name.clone()).collect()
    }

    /// `LIVE_PADDING` moves the stacks of all commands, to get around a bug in QEMU (see `docs/internals/testing.md`).
    fn shell(&self, name: &str, script: &str) -> io::Result<Command> {
        let padding =
            std::env::var_os("LIVE_PADDING").map(|_| format!("export PADDING={}\n", "x".repeat(1000)));
        Ok(self.get(name)?.command(&format!("{}{script}", padding.unwrap_or_default())))
    }

    fn shared(&self) -> &Path {
        &self.shared
    }

    /// Each machine has its own copy.
    fn shared_inside(&self) -> &Path {
        Path::new("/shared")
    }

    fn publish(&self) -> io::Result<()> {
        let archive = self.folder.join("shared.tar");
        run("tar", &["-C", &self.shared.to_string_lossy(), "-cf", &archive.to_string_lossy(), "."])?;
        let script = "mkdir -p /shared target; tar -C /shared -x; ln -sfn /shared/dist target/dist";
        at_once(&self.vms, |vm| vm.feed(&archive, script))
    }

    fn is_on(&self, name: &str) -> bool {
        self.get(name).is_ok_and(Vm::is_on)
    }

    fn power_on(&self, name: &str) -> io::Result<()> {
        self.get(name)?.power_on()
    }

    fn wait_until_up(&self, name: &str) -> io::Result<()> {
        self.get(name)?.wait_until_up()
    }

    fn power_off(&self, name: &str) -> io::Result<()> {
        self.get(name)?.power_off()
    }

    fn freeze(&self, name: &str, is_frozen: bool) -> io::Result<()> {
        self.get(name)?.freeze(is_frozen)
    }

    fn cut(&self, name: &str) -> io::Result<()> {
        self.get(name)?.cut("ring")
    }

    fn heal(&self, name: &str) -> io::Result<()> {
        self.get(name)?.heal("ring")
    }

    fn serve(&self, switch: &Switch) -> io::Result<()> {
        self.serve_network(switch)
    }
}

pub struct Vm {
    name: String,
    number: usize,
    image: PathBuf,
    network: String,
    folder: PathBuf,
    qemu: Mutex<Option<Child>>,
    has_booted: AtomicBool,
}

impl Vm {
    fn create(number: usize, image: &Path, network: &str, parent: &Path) -> io::Result<Vm> {
        let name = format!("node{number}");
        let folder = parent.join(&name);
        fs::create_dir(&folder)?;
        let (base, root) = (image.join("base.raw"), folder.join("root.raw"));
        run("cp", &["--sparse=always", "--reflink=auto", &base.to_string_lossy(), &root.to_string_lossy()])?;
        File::create(folder.join("local.raw"))?.set_len(DISK_BYTES)?;
        for bridge in NETWORKS {
            ip(network, &format!("tuntap add {bridge}{number} mode tap"))?;
            ip(network, &format!("link set {bridge}{number} master {bridge} up"))?;
        }
        let vm = Vm {
            name,
            number,
            image: image.to_owned(),
            network: network.to_owned(),
            folder,
            qemu: Mutex::default(),
            has_booted: AtomicBool::new(false),
        };
        let shell = vm.folder.join("shell");
        fs::write(&shell, format!("#!/bin/sh\n{:?} \"$@\"\n", vm.ssh()))?;
        fs::set_permissions(&shell, fs::Permissions::from_mode(0o755))?;
        Ok(vm)
    }

    pub fn is_on(&self) -> bool {
        self.qemu().is_some()
    }

    /// Starts it if it is off, and does not wait.
    pub fn power_on(&self) -> io::Result<()> {
        let mut qemu = self.qemu();
        if qemu.is_none() {
            self.has_booted.store(true, Ordering::Relaxed);
            let console = File::options().create(true).append(true).open(self.folder.join("console"))?;
            *qemu = Some(self.qemu_command().stdout(console.try_clone()?).stderr(console).spawn()?);
        }
        Ok(())
    }

    pub fn wait_until_up(&self) -> io::Result<()> {
        let begun = Instant::now();
        while !self.run("true")?.status.success() {
            if !self.is_on() || begun.elapsed() > BOOT_TIMEOUT {
                return Err(io::Error::other(format!("{} did not boot:\n{}", self.name, self.console())));
            }
            std::thread::sleep(Duration::from_secs(2));
        }
        Ok(())
    }

    /// A power loss: writes that the machine has not synced are lost.
    pub fn power_off(&self) -> io::Result<()> {
        let mut qemu = self.qemu();
        if let Some(mut child) = qemu.take() {
            child.kill()?;
            child.wait()?;
        }
        self.ssh().args(["-O", "exit"]).output().map(drop)
    }

    /// Stops the whole machine, including its watchdog, or lets it continue.
    pub fn freeze(&self, is_frozen: bool) -> io::Result<()> {
        let qemu = self.qemu();
        let child = qemu.as_ref().ok_or_else(|| io::Error::other(format!("{} is off", self.name)))?;
        Ok(kill_process(Pid::from_child(child), if is_frozen { Signal::STOP } else { Signal::CONT })?)
    }

    /// Disconnects it from one network. Its interface stays up.
    pub fn cut(&self, network: &str) -> io::Result<()> {
        ip(&self.network, &format!("link set {network}{} nomaster", self.number))
    }

    pub fn heal(&self, network: &str) -> io::Result<()> {
        ip(&self.network, &format!("link set {network}{} master {network}", self.number))
    }

    /// Runs a bash script as root. It stops at the first command that fails.
    pub fn run(&self, script: &str) -> io::Result<Output> {
        self.command(script).output()
    }

    /// The command for [`Vm::run`]. Before the first boot it uses a chroot on the machine's disk, which is not emulated and
    /// so installs packages much faster.
    pub fn command(&self, script: &str) -> Command {
        let mut command = if self.has_booted.load(Ordering::Relaxed) { self.ssh() } else { self.chroot() };
        command.arg(format!("set -e\n{script}"));
        command
    }

    /// Runs a script with a file of this machine as its input.
    fn feed(&self, file: &Path, script: &str) -> io::Result<()> {
        let output = self.command(script).stdin(File::open(file)?).output()?;
        if output.status.success() {
            return Ok(());
        }
        Err(io::Error::other(format!("{}: {script}: {}", self.name, String::from_utf8_lossy(&output.stderr))))
    }

    /// `None` while it is off, also if it has powered itself off.
    fn qemu(&self) -> MutexGuard<'_, Option<Child>> {
        let mut qemu = self.qemu.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(Ok(Some(status))) = qemu.as_mut().map(Child::try_wait) {
            println!("  QEMU of {} has ended ({status}):\n{}", self.name, self.console());
            *qemu = None;
        }
        qemu
    }

    /// The messages of its kernel and of QEMU.
    fn console(&self) -> String {
        String::from_utf8_lossy(&fs::read(self.folder.join("console")).unwrap_or_default()).into_owned()
    }

    fn qemu_command(&self) -> Command {
        let number = self.number;
        let mut qemu = self.in_network("qemu-system-x86_64");
        // a process group with a stopped member gets SIGHUP when the shell that started it exits
        qemu.process_group(0);
        qemu.args("-accel tcg -m 1024 -nodefaults -display none -serial stdio".split(' '));
        qemu.arg("-kernel").arg(self.image.join("vmlinux")).arg("-initrd").arg(self.image.join("initrd.img"));
        qemu.args(["-append", &format!("{KERNEL_OPTIONS} systemd.hostname={}", self.name)]);
        qemu.args(["-monitor", "unix:monitor,server=on,wait=off"]);
        qemu.args(["-device", "i6300esb", "-device", "virtio-rng-pci"]);
        for (folder, disk) in [(".", "root"), (".", "local"), ("..", "shared"), ("..", "sbd")] {
            // this machine's page cache outlives QEMU, so nothing needs to be flushed
            qemu.args([
                "-drive",
                &format!("file={folder}/{disk}.raw,format=raw,if=none,id={disk},cache=unsafe"),
            ]);
            qemu.args([
                "-device",
                &format!("virtio-blk-pci,id={disk}-device,drive={disk},serial={disk},share-rw=on"),
            ]);
        }
        for (index, bridge) in NETWORKS.iter().enumerate() {
            qemu.args([
                "-netdev",
                &format!("tap,id={bridge},ifname={bridge}{number},script=no,downscript=no"),
            ]);
            qemu.args([
                "-device",
                &format!("virtio-net-pci,netdev={bridge},mac=52:54:00:88:0{index}:0{number},romfile="),
            ]);
        }
        qemu
    }

    fn chroot(&self) -> Command {
        let mut chroot = self.in_network("unshare");
        chroot.args(["--mount", "--uts", "--pid", "--fork", "bash", "-ec", CHROOT, "chroot", &self.name]);
        chroot
    }

    fn ssh(&self) -> Command {
        let mut ssh = self.in_network("timeout");
        ssh.args(["1200", "ssh", "-F", "none", "-i"])
            .arg(self.image.join("key"))
            .arg("-S")
            .arg(self.folder.join("ssh"));
        ssh.args(SSH_OPTIONS.split(' ').flat_map(|option| ["-o", option]))
            .arg(format!("root@10.88.0.{}", self.number));
        ssh
    }

    fn in_network(&self, program: &str) -> Command {
        let mut command = Command::new("nsenter");
        command
            .arg(format!("--net=/run/netns/{}", self.network))
            .arg(program)
            .current_dir(&self.folder)
            .stdin(Stdio::null());
        command
    }
}

impl Drop for Vm {
    fn drop(&mut self) {
        let _ = self.power_off();
    }
}

fn ip(network: &str, words: &str) -> io::Result<()> {
    run("ip", &["-n", network].into_iter().chain(words.split(' ')).collect::<Vec<_>>())
}
