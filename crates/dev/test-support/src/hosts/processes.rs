//! Hosts that need no root: each is a folder, and the processes that have this folder in their environment. Their daemons
//! talk over the embedded bus `bus-node1` in the shared folder.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::{fs, io};

use super::{Hosts, run, unknown};
use crate::guard::Guard;

/// Sets of hosts that this process has made.
static SETS: AtomicUsize = AtomicUsize::new(0);

/// Defines `send SIGNAL FOLDER` for the processes of the host with that folder. It fails if there are none.
const SEND: &str = r#"
send() {
  pids=$(grep -lsxzF "SYSTOLE_STATE_DIR=$2" /proc/[0-9]*/environ | cut -d/ -f3)
  [ -n "$pids" ] && { kill "-$1" $pids 2>/dev/null || true; }
}
end() { while send KILL "$1"; do :; done; }
"#;

/// Everything ends when this is dropped, or this process.
pub struct Processes {
    folder: PathBuf,
    shared: PathBuf,
    binary: PathBuf,
    count: usize,
    _guard: Guard,
}

impl Processes {
    /// `binary` is the program, which cuts and heals the bus.
    pub fn boot(count: usize, binary: &Path) -> io::Result<Processes> {
        let name =
            format!("systole-processes-{}x{}", std::process::id(), SETS.fetch_add(1, Ordering::Relaxed));
        let folder = std::env::temp_dir().join(name);
        fs::create_dir(&folder)?;
        let end = format!(
            "{SEND} for host in \"$1\"/node*; do end \"$host\"; done; rm -rf --one-file-system -- \"$1\""
        );
        let guard = Guard::new(&end, [&folder])?;
        let hosts = Processes {
            shared: folder.join("shared"),
            folder,
            binary: binary.to_owned(),
            count,
            _guard: guard,
        };
        fs::create_dir_all(hosts.shared.join("on"))?;
        hosts.names().iter().try_for_each(|name| hosts.power_on(name))?;
        Ok(hosts)
    }

    /// The state directory of a host's daemon.
    pub fn disk(&self, host: &str) -> PathBuf {
        self.folder.join(host)
    }

    /// The file that exists while a host is on.
    fn mark(&self, host: &str) -> io::Result<PathBuf> {
        let is_known = self.names().iter().any(|name| name == host);
        is_known.then(|| self.shared.join("on").join(host)).ok_or_else(|| unknown(host))
    }

    /// Runs a line that has the functions of [`SEND`], and the host's folder as `$1`.
    fn signal(&self, host: &str, line: &str) -> io::Result<()> {
        run("sh", &["-c", &format!("{SEND} {line}"), "sh", &self.disk(host).to_string_lossy()])
    }

    fn change_bus(&self, change: &str, host: &str) -> io::Result<()> {
        let bus = self.shared.join("bus-node1");
        run(&self.binary.to_string_lossy(), &["bus", change, &bus.to_string_lossy(), host])
    }
}

impl Hosts for Processes {
    fn kind(&self) -> &'static str {
        "processes"
    }

    fn names(&self) -> Vec<String> {
        (1..=self.count).map(|number| format!("node{number}")).collect()
    }

    fn shell(&self, host: &str, script: &str) -> io::Result<Command> {
        if !self.mark(host)?.exists() {
            return Err(io::Error::other(format!("{host} is off")));
        }
        let (disk, mut command) = (self.disk(host), Command::new("timeout"));
        let installed = disk.join("installed");
        command
            .args(["--kill-after=1", "1200", "bash", "-c", script])
            .current_dir(&disk)
            .stdin(Stdio::null());
        command.env_clear().env("HOSTNAME", host).env("HOME", &disk).env("LC_ALL", "C.UTF-8");
        command
            .env("PATH", format!("{}/sbin:/usr/bin:/bin", installed.display()))
            .env("SYSTOLE_AGENTS", installed);
        command.env("SYSTOLE_SOCKET", disk.join("api.sock")).env("SYSTOLE_STATE_DIR", disk);
        Ok(command)
    }

    fn shared(&self) -> &Path {
        &self.shared
    }

    fn is_on(&self, host: &str) -> bool {
        self.mark(host).is_ok_and(|mark| mark.exists())
    }

    fn power_on(&self, host: &str) -> io::Result<()> {
        let mark = self.mark(host)?;
        fs::create_dir_all(self.disk(host).join("run"))?;
        fs::write(mark, "")
    }

    /// The files of its services go too. The bus notices the loss at once.
    fn power_off(&self, host: &str) -> io::Result<()> {
        let mark = self.mark(host)?;
        self.signal(host, r#"end "$1"; rm -rf -- "$1/run" "$1/running" "$1/scratch""#)?;
        fs::remove_file(mark).or_else(|error| if self.is_on(host) { Err(error) } else { Ok(()) })
    }

    fn freeze(&self, host: &str, is_frozen: bool) -> io::Result<()> {
        self.signal(host, if is_frozen { r#"send STOP "$1""# } else { r#"send CONT "$1""# })
    }

    fn cut(&self, host: &str) -> io::Result<()> {
        self.change_bus("cut", host)
    }

    fn heal(&self, host: &str) -> io::Result<()> {
        self.change_bus("heal", host)
    }
}
