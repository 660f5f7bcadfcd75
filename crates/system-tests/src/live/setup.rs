//! Clusters of machines that start from the built packages. Each row is a script in `crates/system-tests/machines`; its hosts
//! may also be `all`, or `here` for this machine, or an alias: a file in `/shared/names` that contains a host's name.
//!
//! The directives `off`, `on`, `reboot`, `freeze`, `cut` and `heal` take a host. [`crate::reference`] describes `writes`.
//! `release COMMIT` puts the packages of that release into `/shared/COMMIT`.

use std::io;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use test_support::machines::Machines;
use test_support::program;
use test_support::report::Report;
use test_support::trees::{Kind, NEIGHBOURS};

use super::script::{self, Line, Typed};
use super::{adopt, documents};
use crate::reference::{Writes, guide};

const FOLDER: &str = "crates/system-tests/machines";

const FUNCTIONS: &str = ". /shared/functions.sh; . /shared/databases.sh";
const POSTGRESQL: Kind = Kind::Database("postgresql");

/// The rows that are part of every test run.
pub const IN_CI: [&str; 2] = ["setup", "postgresql"];

/// Names, with the machines that each needs.
pub const ROWS: [(&str, Kind, usize); 32] = [
    ("setup", Kind::Fresh, 3),
    ("documents", Kind::Fresh, 4),
    ("kills", Kind::Fresh, 3),
    ("hosts", Kind::Fresh, 4),
    ("crm-cluster", Kind::Fresh, 3),
    ("remote-package", Kind::Fresh, 4),
    ("upgrade", Kind::Fresh, 3),
    ("booth", Kind::Debian13, 4),
    ("adopt", Kind::Pacemaker, 3),
    ("mixed", Kind::Pacemaker, 3),
    ("pcsd", Kind::Pacemaker, 3),
    ("sbd", Kind::Pacemaker, 2),
    ("sbd-settings", Kind::Fresh, 1),
    ("packages", Kind::Pacemaker, 1),
    ("apt", Kind::Pacemaker, 3),
    ("ansible", Kind::Pacemaker, 2),
    ("wrong-plug", Kind::Fresh, 3),
    ("routine", Kind::Fresh, 3),
    ("debian13", Kind::Debian13, 2),
    ("setup-time", Kind::Pacemaker, 3),
    ("postgresql", POSTGRESQL, 4),
    ("postgresql-faults", POSTGRESQL, 4),
    ("postgresql-advice", POSTGRESQL, 4),
    ("postgresql-switchover", POSTGRESQL, 4),
    ("postgresql-two-nodes", POSTGRESQL, 4),
    ("postgresql-changeover", POSTGRESQL, 4),
    ("postgresql-upgrade", POSTGRESQL, 4),
    ("postgresql-downtime", POSTGRESQL, 4),
    ("fast-detection", POSTGRESQL, 2),
    ("postgresql-detection", POSTGRESQL, 4),
    ("patroni-outage", POSTGRESQL, 4),
    ("galera", Kind::Database("mariadb-server"), 4),
];

pub fn run(row: &str, root: &Path, binary: &Path, report: &mut Report) {
    let Some((_, kind, count)) = ROWS.into_iter().find(|(name, ..)| *name == row) else { return };
    let packages = match build(root, binary, row == "packages") {
        Ok(packages) => packages,
        Err(error) => return report.fail(format!("live {row}: the packages cannot be built: {error}"), 1),
    };
    let machines = match Machines::boot(kind, count, packages.path()) {
        Ok(machines) => machines,
        Err(error) => return report.skip(format!("live {row}"), format!("no machines boot here: {error}")),
    };
    let session = Session { root, machines: &machines, writes: Writes::default() };
    with_switch(&machines, || {
        if let Err(error) = session.play(row, report) {
            session.show_state();
            report.fail(format!("live {row}: {error}"), 1);
        }
    });
}

/// The RPMs, with `dnf --installroot` and stand-ins for the distribution's packages.
pub fn run_dnf(root: &Path, binary: &Path) -> Result<(), String> {
    test_support::packages::install_only(&["dnf", "createrepo-c"])?;
    let packages = build(root, binary, true)?;
    program::succeed(
        program::in_workspace(root, root.join("crates/system-tests/rpm/dnf.sh")).arg(packages.path()),
    )
}

/// A folder with the packages of this program.
pub fn build(root: &Path, binary: &Path, with_rpm: bool) -> Result<tempfile::TempDir, String> {
    if with_rpm {
        test_support::packages::install(&["rpm"])?;
    }
    let folder = tempfile::tempdir().map_err(|error| error.to_string())?;
    let mut pack = program::cargo(root, &["xtask", "pack"]);
    program::succeed(pack.arg(binary).arg(folder.path()).args(with_rpm.then_some("--rpm")))?;
    Ok(folder)
}

/// Fence agents work meanwhile.
fn with_switch(machines: &Machines, work: impl FnOnce()) {
    let done = AtomicBool::new(false);
    thread::scope(|scope| {
        scope.spawn(|| {
            if let Err(error) = machines.serve_switch(&done) {
                println!("the machines' power switch is broken: {error}");
            }
        });
        let _end = End(&done);
        work();
    });
}

/// Says that the work has ended, also if by a panic.
struct End<'a>(&'a AtomicBool);

impl Drop for End<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

struct Session<'a> {
    root: &'a Path,
    machines: &'a Machines,
    writes: Writes,
}

impl Session<'_> {
    fn play(&self, row: &str, report: &mut Report) -> io::Result<()> {
        let folder = self.root.join(FOLDER);
        for file in ["functions.sh", "databases.sh", "sbd-shim.c", "recorded-service"] {
            std::fs::copy(folder.join(file), self.machines.shared().join(file))?;
        }
        std::fs::write(self.machines.shared().join("neighbours"), NEIGHBOURS)?;
        self.machines.everywhere(". /shared/functions.sh; prepare")?;
        let text = guide::load(&folder.join(format!("{row}.txt")))?;
        for (title, lines) in script::parse(&text)? {
            let begun = Instant::now();
            for line in &lines {
                if let Err(error) = self.obey(line) {
                    println!("  FAILED: {title}: {error}");
                    if !self.hold()? {
                        return Err(io::Error::other(format!("{title}: {error}")));
                    }
                    report.fail(format!("live {row}: {title}"), 1);
                }
            }
            println!("  ok: {title} ({:.1} s)", begun.elapsed().as_secs_f64());
            report.pass(1);
        }
        Ok(())
    }

    fn obey(&self, line: &Line) -> io::Result<()> {
        match line {
            Line::Directive(words) => match words[..] {
                ["page", adopt::PAGE] => adopt::change_over(self.root, self.machines),
                ["page", page] => documents::read(self.root, self.machines, page),
                ["other", "pages"] => self.other_pages(),
                ["start", "pacemaker"] => adopt::start(self.machines),
                ["release", commit] => self.provide_release(commit),
                ["off", host] => self.machines.power_off(&self.resolve(host)),
                ["on", host] => self.machines.power_on(&self.resolve(host)),
                ["reboot", host] => self.machines.reboot(&self.resolve(host)),
                ["freeze", host] => self.machines.machine(&self.resolve(host))?.freeze(),
                ["cut", host] => self.machines.cut(&self.resolve(host)),
                ["heal", host] => self.machines.heal(&self.resolve(host)),
                ["writes", ref rest @ ..] => self.writes.run(rest, |host, line| {
                    let machine = self.machines.machine(&self.resolve(host))?;
                    Ok(machine.command(&["bash", "-c", &format!("{FUNCTIONS}; {line}")]))
                }),
                _ => Err(script::unknown(words)),
            },
            Line::Typed(typed) if typed.hosts == ["all"] => {
                script::at_once(&self.machines.names(), |host| self.type_on(host, typed))
            }
            Line::Typed(typed) => script::at_once(&typed.hosts, |host| self.type_on(host, typed)),
        }
    }

    fn provide_release(&self, commit: &str) -> io::Result<()> {
        let mut script = program::in_workspace(self.root, self.root.join(FOLDER).join("release.sh"));
        program::succeed(script.arg(commit).arg(self.machines.shared().join(commit)))
            .map_err(io::Error::other)
    }

    fn resolve(&self, host: &str) -> String {
        let alias = std::fs::read_to_string(self.machines.shared().join("names").join(host));
        alias.as_deref().map_or(host, str::trim).to_owned()
    }

    /// Pages that no script names, so that a new one is typed without further ado.
    fn other_pages(&self) -> io::Result<()> {
        let scripts = ROWS
            .iter()
            .map(|(row, ..)| std::fs::read_to_string(self.root.join(format!("{FOLDER}/{row}.txt"))));
        let scripts = scripts.collect::<io::Result<String>>()?;
        let mut others = documents::names(self.root)?
            .into_iter()
            .filter(|page| !scripts.contains(&format!("page {page}\n")));
        others.try_for_each(|page| documents::read(self.root, self.machines, &page))
    }

    fn type_on(&self, host: &str, typed: &Typed) -> io::Result<()> {
        typed.check(host, || match host {
            "here" => std::process::Command::new("bash")
                .args(["-ec", &typed.command])
                .current_dir(self.machines.shared())
                .output(),
            _ => self.machines.line(&self.resolve(host), &format!("{FUNCTIONS}; {}", typed.command)),
        })
    }

    /// With `LIVE_HOLD` set, keeps the machines up after a failure; gives whether to go on.
    fn hold(&self) -> io::Result<bool> {
        if std::env::var_os("LIVE_HOLD").is_none() {
            return Ok(false);
        }
        let file = self.machines.shared().join("hold");
        let shell = |host: &String| Ok(format!("{:?}\n", self.machines.machine(host)?.command(&["bash"])));
        std::fs::write(&file, self.machines.names().iter().map(shell).collect::<io::Result<String>>()?)?;
        println!("  {} has a shell for each machine; remove it to go on", file.display());
        let extra = self.machines.shared().join("try.txt");
        while file.exists() {
            if extra.exists() {
                self.try_script(&extra).unwrap_or_else(|error| println!("  FAILED: {error}"));
                std::fs::remove_file(&extra)?;
            }
            thread::sleep(Duration::from_millis(200));
        }
        Ok(true)
    }

    fn try_script(&self, path: &Path) -> io::Result<()> {
        for (title, lines) in script::parse(&guide::load(path)?)? {
            lines.iter().try_for_each(|line| self.obey(line))?;
            println!("  ok: {title}");
        }
        Ok(())
    }

    /// What helps to understand a failure.
    fn show_state(&self) {
        for host in self.machines.names() {
            let line = "journalctl -b -o cat --no-pager -n 40 -u systole-host -u corosync -u pacemaker; systole host";
            if let Ok(output) = self.machines.line(&host, line) {
                println!("--- {host}\n{}", String::from_utf8_lossy(&output.stdout));
            }
        }
    }
}
