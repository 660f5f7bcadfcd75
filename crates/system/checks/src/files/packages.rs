//! The places in `/etc` that belong to a unit, by its name and by the package that has brought it.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::OnceLock;

use super::policy;

const DPKG: &str = "/var/lib/dpkg/info";

/// The name and the list of files of each Debian package that has a unit or an init script.
fn debian_packages() -> &'static [(String, String)] {
    static ALL: OnceLock<Vec<(String, String)>> = OnceLock::new();
    ALL.get_or_init(|| {
        let read = |entry: fs::DirEntry| {
            let name = entry.file_name().to_str()?.strip_suffix(".list")?.split(':').next()?.to_owned();
            let list = fs::read_to_string(entry.path()).ok()?;
            (list.contains("/systemd/system/") || list.contains("/etc/init.d/")).then_some((name, list))
        };
        fs::read_dir(DPKG).into_iter().flatten().flatten().filter_map(read).collect()
    })
}

/// `file` is the name of a unit's file.
fn package_of(file: &str) -> Option<(String, String)> {
    let lines =
        [format!("/systemd/system/{file}\n"), format!("/etc/init.d/{}\n", file.trim_end_matches(".service"))];
    if Path::new(DPKG).exists() {
        return lines
            .iter()
            .find_map(|line| debian_packages().iter().find(|it| it.1.contains(line)))
            .cloned();
    }
    let mut rpm = Command::new("rpm");
    rpm.args(["--query", "--queryformat", "%{NAME}\n[%{FILENAMES}\n]", "--file"])
        .env("PATH", crate::host::PATH);
    let output = rpm.arg(format!("/usr/lib/systemd/system/{file}")).stdin(Stdio::null()).output().ok()?;
    let text = String::from_utf8(output.stdout).ok().filter(|_| output.status.success())?;
    text.split_once('\n').map(|(name, list)| (name.to_owned(), list.to_owned()))
}

/// `unit` is a full name. The places need not exist.
pub(super) fn places(unit: &str) -> BTreeSet<PathBuf> {
    let Some((name, kind)) = unit.rsplit_once('.').filter(|it| it.1 == "service") else {
        return BTreeSet::new();
    };
    let stem = name.split('@').next().unwrap_or(name);
    let file = if name.contains('@') { format!("{stem}@.{kind}") } else { unit.to_owned() };
    let (package, list) = package_of(&file).unwrap_or_default();
    of_package(stem, &package, &list)
}

fn of_package(stem: &str, package: &str, list: &str) -> BTreeSet<PathBuf> {
    let base = |name: &str| {
        let cut =
            ["-server", "-common", "-core", "-base", "-daemon"].iter().find_map(|it| name.strip_suffix(it));
        cut.unwrap_or(name).to_owned()
    };
    // one package may have many unrelated services
    let package = if package.starts_with("systemd") || package == "util-linux" { "" } else { package };
    let names = BTreeSet::from_iter(
        [stem.to_owned(), base(stem), base(package)].into_iter().filter(|it| !it.is_empty()),
    );
    let is_named = |text: &str| names.iter().any(|it| text.contains(&**it));
    let mut found = BTreeSet::new();
    for name in &names {
        found.extend(["", ".conf", ".d"].map(|it| PathBuf::from(format!("/etc/{name}{it}"))));
    }
    found.extend(["default", "sysconfig"].map(|it| Path::new("/etc").join(it).join(stem)));
    let shipped = Vec::from_iter(
        list.lines().filter(|_| !package.is_empty()).filter_map(|it| it.strip_prefix("/etc/")),
    );
    for top in shipped.iter().filter(|it| !it.contains('/')) {
        let below = Vec::from_iter(shipped.iter().filter_map(|it| it.strip_prefix(top)?.strip_prefix('/')));
        let is_leaf = |path: &&&str| below.iter().all(|it| !it.starts_with(&format!("{path}/")));
        // in the directory of another program, a package names its files after itself
        let is_guest = !below.is_empty() && below.iter().filter(is_leaf).all(|it| is_named(it));
        if names.iter().any(|it| top.starts_with(&**it) || it.starts_with(top))
            || !is_guest && !is_foreign(top, &below, &is_named)
        {
            found.insert(Path::new("/etc").join(top));
        }
    }
    found.retain(|it| policy::ban(it, false).is_none());
    found
}

/// The directory of another service, into which the package puts a file of its own.
fn is_foreign(top: &str, below: &[&str], is_named: &dyn Fn(&str) -> bool) -> bool {
    Path::new(&format!("/lib/systemd/system/{top}.service")).exists() && below.iter().any(|it| is_named(it))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_packages_own_directories_count() {
        for (stem, package, shipped, own, foreign) in [
            (
                "slapd",
                "slapd",
                "ldap ldap/schema ldap/schema/core.ldif default default/slapd",
                "ldap default/slapd",
                "default",
            ),
            (
                "named",
                "bind9",
                "bind bind/named.conf ufw ufw/x monit monit/conf.d monit/conf.d/named",
                "bind",
                "ufw monit",
            ),
            (
                "mariadb",
                "mariadb-server",
                "mysql mysql/debian-start security security/user_map.conf",
                "mysql",
                "security",
            ),
            ("smbd", "samba", "logrotate.d logrotate.d/samba", "samba", "logrotate.d"),
            ("vsftpd", "vsftpd", "vsftpd.conf ftpusers", "vsftpd.conf ftpusers", "pam.d"),
            ("shop", "", "", "shop shop.conf", ".conf"),
        ] {
            let list = String::from_iter(shipped.split(' ').map(|it| format!("/etc/{it}\n")));
            let found = of_package(stem, package, &list);
            let has = |it: &str| found.contains(&Path::new("/etc").join(it));
            assert!(own.split(' ').all(has) && !foreign.split(' ').any(has), "{found:?}");
        }
    }
}
