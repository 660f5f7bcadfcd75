//! The files of a package, laid out as they will be installed.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};

use test_support::program::AGENT;

use super::binary::Binary;
use super::{notices, run_program};

/// A package: what it says of itself, and what is in it.
pub struct Package {
    pub name: &'static str,
    /// For a stand-in, the upstream version of the package that it replaces.
    pub stands_in_for: Option<&'static str>,
    pub summary: &'static str,
    /// Relations to other packages.
    pub control: &'static str,
    /// The folder with its maintainer scripts.
    pub scripts: Option<&'static str>,
    pub fill: fn(&Tree) -> Result<(), String>,
}

/// A directory that is filled and packed, and removed when it is dropped.
pub struct Tree {
    folder: tempfile::TempDir,
    pub root: PathBuf,
    pub binary: Binary,
}

/// Clients call the tools by their path in this directory (rule 6.15).
const SBIN: &str = "usr/sbin";

/// Commands whose files and manual pages belong to other packages (rule 6.13.5).
const FOREIGN: [&str; 3] = ["pcs", "crm", "dlm_stonith"];

/// Debian's packages that conflict with `systole` and `systole-remote`.
const PACEMAKER: &str = "pacemaker pacemaker-cli-utils pacemaker-remote";

/// The README and everything that it links to.
const DOCUMENTS: [&str; 9] = [
    "README.md",
    "ARCHITECTURE.md",
    "BENCHMARKS.md",
    "CHANGELOG.md",
    "SECURITY.md",
    "CONTRIBUTING.md",
    "LICENSE",
    "docs",
    "spec",
];

const PAM: &str = "etc/pam.d/systole";
const NEEDRESTART: &str = "etc/needrestart/conf.d/systole.conf";

/// Schemas that older releases of `pacemaker-common` lack; they are linked at installation where they are missing.
const SCHEMAS: [&str; 6] = ["3.6", "3.7", "3.8", "3.9", "3.10", "4.0"];

impl Tree {
    pub fn new(root: &Path, binary: &Binary) -> Result<Tree, String> {
        let folder = tempfile::tempdir().map_err(|error| error.to_string())?;
        set_mode(folder.path(), 0o755)?;
        Ok(Tree { folder, root: root.to_owned(), binary: binary.clone() })
    }

    pub fn path(&self) -> &Path {
        self.folder.path()
    }

    fn place(&self, path: &str) -> Result<PathBuf, String> {
        let place = self.path().join(path);
        let parent = place.parent().unwrap_or(self.path());
        fs::create_dir_all(parent).map_err(|error| format!("{}: {error}", parent.display()))?;
        // the builder's umask must not reach the hosts
        let mut folders = parent.ancestors().take_while(|folder| *folder != self.path());
        folders.try_for_each(|folder| set_mode(folder, 0o755))?;
        Ok(place)
    }

    pub fn write(&self, path: &str, text: &str, mode: u32) -> Result<(), String> {
        let place = self.place(path)?;
        fs::write(&place, text).map_err(|error| format!("{}: {error}", place.display()))?;
        set_mode(&place, mode)
    }

    fn copy(&self, from: &Path, to: &str, mode: u32) -> Result<(), String> {
        let place = self.place(to)?;
        fs::copy(from, &place).map_err(|error| format!("{}: {error}", from.display()))?;
        set_mode(&place, mode)
    }

    /// Copies a file, or a directory with all that is in it.
    fn copy_all(&self, from: &Path, to: &str) -> Result<(), String> {
        if !from.is_dir() {
            return self.copy(from, to, 0o644);
        }
        let failed = |error| format!("{}: {error}", from.display());
        fs::read_dir(from).map_err(failed)?.try_for_each(|entry| {
            let entry = entry.map_err(failed)?;
            self.copy_all(&entry.path(), &format!("{to}/{}", entry.file_name().display()))
        })
    }

    fn link(&self, target: &str, path: &str) -> Result<(), String> {
        let place = self.place(path)?;
        symlink(target, &place).map_err(|error| format!("{}: {error}", place.display()))
    }

    pub fn read(&self, path: &str) -> Result<String, String> {
        fs::read_to_string(self.root.join(path)).map_err(|error| format!("{path}: {error}"))
    }

    /// The main package.
    pub fn systole(&self) -> Result<(), String> {
        self.copy(&self.binary.path, "usr/bin/systole", 0o755)?;
        let names = self.names()?;
        for name in &names {
            match name.starts_with("pacemaker-") {
                true => self.link("../../bin/systole", &format!("usr/lib/pacemaker/{name}"))?,
                false => self.link("../bin/systole", &format!("{SBIN}/{name}"))?,
            }
        }
        self.unit()?;
        self.schemas()?;
        self.agents()?;
        self.pin("systole", PACEMAKER)?;
        self.documents("systole")?;
        for name in ["grafana-dashboard.json", "prometheus-alerts.yml"] {
            let source = self.root.join("packaging/monitoring").join(name);
            self.copy(&source, &format!("usr/share/doc/systole/{name}"), 0o644)?;
        }
        let described: Vec<String> = ["systole".to_owned()]
            .into_iter()
            .chain(names.into_iter().filter(|name| !name.starts_with("pacemaker-")))
            .collect();
        self.manual(&described)
    }

    /// Manual pages and bash completion for these names of the program.
    fn manual(&self, names: &[String]) -> Result<(), String> {
        let pages = tempfile::tempdir().map_err(|error| error.to_string())?;
        let folder = pages.path().to_string_lossy();
        for name in names {
            self.binary.run(&["internal", "man-pages", &folder, name])?;
            let script = self.binary.run(&["completion", name])?;
            self.write(&format!("usr/share/bash-completion/completions/{name}"), &script, 0o644)?;
        }
        run_program("gzip", &["-9nrq", &folder])?;
        self.copy_all(pages.path(), "usr/share/man/man8")
    }

    /// Only the program and the documents.
    pub fn bare(&self, folder: &str) -> Result<(), String> {
        self.copy(&self.binary.path, &format!("{folder}/systole"), 0o755)?;
        self.documents_in(folder)
    }

    fn documents(&self, package: &str) -> Result<(), String> {
        self.documents_in(&format!("usr/share/doc/{package}"))
    }

    /// The documents in the layout of the sources, so that their links work.
    fn documents_in(&self, folder: &str) -> Result<(), String> {
        for name in DOCUMENTS {
            self.copy_all(&self.root.join(name), &format!("{folder}/{name}"))?;
        }
        self.notices(folder)
    }

    fn notices(&self, folder: &str) -> Result<(), String> {
        self.write(&format!("{folder}/THIRD-PARTY-NOTICES"), &notices::collect(&self.root)?, 0o644)?;
        match notices::standard_library() {
            Some(file) => self.copy(&file, &format!("{folder}/THIRD-PARTY-NOTICES-rust.html"), 0o644)?,
            None => eprintln!(
                "warning: {folder} lacks the notices of Rust's standard library (see docs/reference/licences.md)"
            ),
        }
        self.write(&format!("{folder}/copyright"), &self.read("packaging/debian/copyright")?, 0o644)
    }

    /// Keeps apt from choosing Debian's packages of these names. Not a conffile: it must go when the package is removed.
    fn pin(&self, package: &str, names: &str) -> Result<(), String> {
        let text = self.read("packaging/debian/preferences")?.replace("@NAMES@", names);
        self.write(&format!("etc/apt/preferences.d/{package}"), &text, 0o644)
    }

    /// The names that `systole install-links` makes, except those of other packages.
    fn names(&self) -> Result<Vec<String>, String> {
        let links = tempfile::tempdir().map_err(|error| error.to_string())?;
        self.binary.run(&["install-links", &links.path().to_string_lossy()])?;
        let entries = fs::read_dir(links.path()).map_err(|error| error.to_string())?;
        let mut names: Vec<String> =
            entries.flatten().filter_map(|entry| entry.file_name().into_string().ok()).collect();
        names.sort();
        names.retain(|name| name != "systole" && !FOREIGN.contains(&name.as_str()));
        Ok(names)
    }

    /// The unit is the real `pacemaker.service`, which others name and enable (rule 6.14.1).
    fn unit(&self) -> Result<(), String> {
        let unit = self.read("packaging/systole.service")?;
        let changed = [
            ("Conflicts=pacemaker.service\n", ""),
            // sbd's unit orders itself before this name; naming it here would make Ansible see an sbd where there is none
            ("After=corosync.service sbd.service\n", "After=corosync.service\n"),
            ("Type=exec\n", "Type=exec\nEnvironment=PCMK_logfile=/var/log/pacemaker/pacemaker.log\n"),
            ("ExecStart=/usr/bin/systole daemon\n", "ExecStart=/usr/sbin/pacemakerd\n"),
            ("/usr/bin/systole daemon --finish-stop", "/usr/sbin/pacemakerd --finish-stop"),
        ];
        let unit = changed.iter().try_fold(unit, |unit, (old, new)| match unit.contains(old) {
            true => Ok(unit.replace(old, new)),
            false => Err(format!("packaging/systole.service has no line {old:?} any more")),
        })?;
        self.write("lib/systemd/system/pacemaker.service", &unit, 0o644)?;
        self.link("pacemaker.service", "lib/systemd/system/systole.service")?;
        let sbd = self.read("packaging/sbd.conf")?;
        self.write("lib/systemd/system/sbd.service.d/systole.conf", &sbd, 0o644)?;
        let sbd = self.read("packaging/sbd-remote.conf")?;
        self.write("lib/systemd/system/sbd_remote.service.d/systole.conf", &sbd, 0o644)?;
        self.write("usr/share/systole/replace-daemon", &self.read("packaging/replace-daemon")?, 0o755)?;
        self.write("usr/share/systole/name-sockets", &self.read("packaging/name-sockets")?, 0o755)?;
        self.write("usr/share/systole/roll/update", &self.read("packaging/roll-update")?, 0o755)?;
        self.host_service()
    }

    /// The service by which hosts reach each other, with what firewall and PAM must know of it, and the guards of units.
    fn host_service(&self) -> Result<(), String> {
        let files = [
            ("packaging/systole-host.service", "lib/systemd/system/systole-host.service"),
            ("packaging/systole-console.service", "lib/systemd/system/systole-console.service"),
            ("packaging/logind.conf", "usr/lib/systemd/logind.conf.d/zz-systole.conf"),
            ("packaging/firewalld.xml", "usr/lib/firewalld/services/systole-host.xml"),
            ("packaging/guard.conf", "usr/share/systole/guard.conf"),
            ("packaging/guard-script.conf", "usr/share/systole/guard-script.conf"),
            ("packaging/guard-socket.conf", "usr/share/systole/guard-socket.conf"),
            ("packaging/pam", PAM),
            ("packaging/needrestart.conf", NEEDRESTART),
        ];
        files.into_iter().try_for_each(|(from, to)| self.write(to, &self.read(from)?, 0o644))?;
        // an administrator's changes of these outlast an upgrade
        self.write("DEBIAN/conffiles", &format!("/{PAM}\n/{NEEDRESTART}\n"), 0o644)
    }

    /// Agents of the package `pacemaker` that other programs look for by their paths (rule 6.15).
    fn agents(&self) -> Result<(), String> {
        for name in ["controld", "remote"] {
            let path = format!("ocf/resource.d/pacemaker/{name}");
            self.copy(&self.root.join("agents").join(&path), &format!("usr/lib/{path}"), 0o755)?;
        }
        self.write(&format!("{SBIN}/fence_watchdog"), &self.read("packaging/fence_watchdog")?, 0o755)
    }

    fn schemas(&self) -> Result<(), String> {
        let schemas = tempfile::tempdir().map_err(|error| error.to_string())?;
        self.binary.run(&["install-schemas", &schemas.path().to_string_lossy()])?;
        self.write("usr/share/systole/crm_mon.rng", &self.read("packaging/crm_mon.rng")?, 0o644)?;
        for name in SCHEMAS.map(|version| format!("pacemaker-{version}.rng")) {
            self.copy(&schemas.path().join(&name), &format!("usr/share/systole/schemas/{name}"), 0o644)?;
        }
        self.copy(&schemas.path().join("api/api-result.rng"), "usr/share/systole/api-result.rng", 0o644)
    }

    /// The package of remote hosts.
    pub fn remote(&self) -> Result<(), String> {
        self.copy(&self.binary.path, "usr/bin/systole", 0o755)?;
        // sbd resolves symbolic links when it looks for the daemon (rule 4.98.4)
        fs::hard_link(self.place("usr/bin/systole")?, self.place("usr/sbin/pacemaker-remoted")?)
            .map_err(|error| format!("pacemaker-remoted: {error}"))?;
        self.link("pacemaker-remoted", "usr/sbin/pacemaker_remoted")?;
        for name in self.names()?.iter().filter(|name| !name.starts_with("pacemaker-")) {
            self.link("../bin/systole", &format!("{SBIN}/{name}"))?;
        }
        let unit = self.read("packaging/systole-remote.service")?;
        self.write("lib/systemd/system/pacemaker_remote.service", &unit, 0o644)?;
        self.pin("systole-remote", PACEMAKER)?;
        self.documents("systole-remote")?;
        for alias in ["systole-remote", "pacemaker-remote"] {
            self.link("pacemaker_remote.service", &format!("lib/systemd/system/{alias}.service"))?;
        }
        self.host_service()
    }

    /// The command `pcs`.
    pub fn pcs(&self) -> Result<(), String> {
        self.link("../bin/systole", &format!("{SBIN}/pcs"))?;
        self.write("lib/systemd/system/pcsd.service", &self.read("packaging/pcsd.service")?, 0o644)?;
        self.pin("systole-pcs", "pcs")?;
        let plugin = "usr/lib/python3/dist-packages/sos/report/plugins/systole_pcs.py";
        self.write(plugin, &self.read("packaging/monitoring/sos_plugin.py")?, 0o644)?;
        self.manual(&["pcs".to_owned()])
    }

    /// The PostgreSQL agent. It stays installed on the way back to Pacemaker.
    pub fn postgresql(&self) -> Result<(), String> {
        self.copy(&self.binary.path.with_file_name(AGENT), &format!("{SBIN}/{AGENT}"), 0o755)?;
        self.link(&format!("../../../../sbin/{AGENT}"), "usr/lib/ocf/resource.d/systole/postgresql")?;
        let reload = self.read("packaging/postgresql-reload.conf")?;
        self.write("usr/lib/systemd/system/postgresql.service.d/systole-postgresql.conf", &reload, 0o644)?;
        self.notices(&format!("usr/share/doc/{AGENT}"))
    }

    pub fn empty(&self) -> Result<(), String> {
        Ok(())
    }
}

impl Package {
    pub fn version(&self) -> String {
        self.version_for(env!("CARGO_PKG_VERSION"))
    }

    fn version_for(&self, release: &str) -> String {
        // dpkg and rpm sort `0.4.0~dev` before `0.4.0`; to both, a hyphen begins the package's revision
        let own = release.replace('-', "~");
        // the epoch puts a stand-in above every version of the distribution
        self.stands_in_for.map_or_else(|| own.clone(), |version| format!("1:{version}+systole{own}"))
    }

    /// Packs the tree for Debian.
    pub fn deb(&self, tree: &Tree, folder: &Path) -> Result<PathBuf, String> {
        let architecture = tree.binary.arch.debian;
        let control = format!(
            "Package: {}\nVersion: {}\nArchitecture: {}\nSection: admin\nPriority: optional\n\
             Maintainer: The Systole developers <systole@localhost>\n{}Description: {}\n",
            self.name,
            self.version(),
            architecture,
            self.control.replace("@LIBC@", &tree.binary.libc),
            self.summary
        );
        tree.write("DEBIAN/control", &control, 0o644)?;
        for script in ["preinst", "postinst", "prerm", "postrm"] {
            let path = self.scripts.map(|folder| tree.root.join(folder).join(script));
            if let Some(path) = path.filter(|path| path.exists()) {
                tree.copy(&path, &format!("DEBIAN/{script}"), 0o755)?;
            }
        }
        let version = self.version();
        let version = version.split_once(':').map_or(version.as_str(), |(_, version)| version);
        let file = folder.join(format!("{}_{version}_{}.deb", self.name, architecture));
        // Debian 11 has glibc 2.31, and its dpkg lacks zstd
        let compression = if tree.binary.libc.as_str() <= "2.31" { "-Zgzip" } else { "-Zzstd" };
        let (tree, target) =
            (tree.path().to_string_lossy().into_owned(), file.to_string_lossy().into_owned());
        run_program("dpkg-deb", &["--root-owner-group", compression, "--build", &tree, &target])?;
        Ok(file)
    }
}

fn set_mode(path: &Path, mode: u32) -> Result<(), String> {
    fs::set_permissions(path, fs::Permissions::from_mode(mode))
        .map_err(|error| format!("{}: {error}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::super::PACKAGES;

    #[test]
    fn a_development_version_is_written_with_a_tilde() {
        let version =
            |name: &str| PACKAGES.iter().find(|it| it.name == name).unwrap().version_for("0.4.0-dev");
        assert_eq!(["systole", "pcs"].map(version), ["0.4.0~dev", "1:0.11.5+systole0.4.0~dev"]);
    }
}
