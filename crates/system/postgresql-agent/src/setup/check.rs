//! Whether this host can be a member. Nothing is changed.

use std::collections::BTreeMap;
use std::ffi::{CStr, CString};
use std::fs;
use std::io;
use std::net::{SocketAddr, TcpListener, TcpStream, ToSocketAddrs, UdpSocket};
use std::path::{Path, PathBuf};

use postgresql_types::jobs::{Checked, Origin, Route};
use postgresql_types::{Layout, Member};

use super::volumes;
use crate::instance::Membership;
use crate::notes::names_in;
use crate::process::{self, User, seconds};
use crate::server;

pub const LIBC: &str = "the C library, which sorts text";
pub const ICU: &str = "the ICU library, which sorts text";

/// The number of the first object that a user creates.
const FIRST_USER_OID: u32 = 16384;

/// The file of the table with the large objects.
const LARGE_OBJECTS: &str = "2613";

pub fn platform(bindir: &Path) -> BTreeMap<String, String> {
    // SAFETY: it gives a static text that ends with NUL
    let libc = unsafe { CStr::from_ptr(libc::gnu_get_libc_version()) }.to_string_lossy().into_owned();
    let linked =
        process::text(process::as_owner("ldd").arg(bindir.join("postgres")), seconds(60)).unwrap_or_default();
    let icu =
        linked.split_whitespace().find_map(|it| it.strip_prefix("libicuuc.so.")).unwrap_or("none").to_owned();
    BTreeMap::from(
        [("the processor", std::env::consts::ARCH.to_owned()), (LIBC, libc), (ICU, icu)]
            .map(|it| (it.0.to_owned(), it.1)),
    )
}

fn has_locale(name: &str) -> bool {
    let Ok(name) = CString::new(name) else { return false };
    // SAFETY: the name ends with NUL, and only a locale that was created is freed
    unsafe {
        let locale = libc::newlocale(libc::LC_ALL_MASK, name.as_ptr(), std::ptr::null_mut());
        (!locale.is_null()).then(|| libc::freelocale(locale)).is_some()
    }
}

/// Whether it has a database, a table or a large object beyond those of `initdb`. Anything that is no data directory counts too.
pub fn has_user_data(datadir: &Path) -> io::Result<bool> {
    let is_of_user = |name: &str| {
        name.split(['.', '_'])
            .next()
            .and_then(|it| it.parse::<u32>().ok())
            .is_some_and(|it| it >= FIRST_USER_OID)
    };
    for database in names_in(&datadir.join("base"))? {
        let directory = datadir.join("base").join(&database);
        let has_objects = fs::metadata(directory.join(LARGE_OBJECTS)).is_ok_and(|it| it.len() > 0);
        if is_of_user(&database) || has_objects || names_in(&directory)?.iter().any(|it| is_of_user(it)) {
            return Ok(true);
        }
    }
    let has_files = |directory: &Path| names_in(directory).map(|it| !it.is_empty());
    Ok(has_files(&datadir.join("pg_tblspc"))? || has_files(datadir)? && !datadir.join("PG_VERSION").exists())
}

/// The data directories whose place a new copy takes: the one at its path, and the one that this host's configuration names.
pub fn instances(layout: &Layout) -> Vec<PathBuf> {
    let text = fs::read_to_string(&layout.config).unwrap_or_default();
    let named = text.lines().rev().find_map(|it| {
        Some(PathBuf::from(it.trim_start().strip_prefix("data_directory")?.split('\'').nth(1)?))
    });
    let mut all = Vec::from_iter(
        [layout.datadir.clone()].into_iter().chain(named.and_then(|it| it.canonicalize().ok())),
    );
    all.dedup();
    all.retain(|it| names_in(it).map_or(true, |names| !names.is_empty()));
    all
}

pub fn check(origin: &Origin, is_first: bool, hosts: &[Member]) -> io::Result<Checked> {
    let (layout, mut checked) =
        (&origin.layout, Checked { volumes: origin.volumes.len(), ..Checked::default() });
    layout.check().map_err(io::Error::other)?;
    for host in hosts {
        match route(&host.address, layout.port) {
            Ok(route) => drop(checked.routes.insert(host.name.clone(), route)),
            Err(error) => checked
                .errors
                .push(format!("cannot reach TCP port {} of {}: {error}", layout.port, host.name)),
        }
    }
    let programs =
        ["postgres", "psql", "pg_basebackup", "pg_rewind", "pg_controldata", "pg_ctl", "pg_waldump"];
    if let Some(missing) = programs.map(|it| layout.bindir.join(it)).iter().find(|it| !it.exists()) {
        let package = match missing.ends_with("pg_waldump") {
            true => ", with the package postgresql-contrib on Fedora and RHEL",
            false => "",
        };
        checked.errors.push(format!(
            "{} is missing: install PostgreSQL {}{package}",
            missing.display(),
            origin.major
        ));
    } else if !is_first {
        User::named(&layout.user)?.switch()?;
        check_software(origin, &mut checked.errors)?;
        check_place(origin, &mut checked)?;
    }
    Ok(checked)
}

/// Nothing may listen there yet, so a refused connection is fine. A firewall drops it, or says that the host is unreachable.
fn route(address: &str, port: u16) -> io::Result<Route> {
    let mut all = Vec::from_iter((address, port).to_socket_addrs()?.filter(|it| !it.ip().is_loopback()));
    all.sort();
    let target =
        *all.first().ok_or_else(|| io::Error::other(format!("{address} is a loopback address here")))?;
    match TcpStream::connect_timeout(&target, seconds(5)) {
        Err(error) if error.kind() != io::ErrorKind::ConnectionRefused => {
            return Err(io::Error::other(format!("{error}; open it in the firewall")));
        }
        _ => {}
    }
    let socket = UdpSocket::bind(if target.is_ipv4() { "0.0.0.0:0" } else { "[::]:0" })?;
    socket.connect(target)?;
    Ok(Route { from: socket.local_addr()?.ip().to_string(), to: target.ip().to_string() })
}

fn check_software(origin: &Origin, errors: &mut Vec<String>) -> io::Result<()> {
    let bindir = &origin.layout.bindir;
    let version = process::text(process::as_owner(bindir.join("postgres")).arg("--version"), seconds(60))?;
    let major = version.split([' ', '.']).find_map(|it| it.trim().parse::<u32>().ok());
    if major != Some(origin.major) {
        errors.push(format!("it has {}, and the data needs PostgreSQL {}", version.trim(), origin.major));
    }
    for (name, own) in platform(bindir) {
        let theirs = origin.platform.get(&name).filter(|it| **it != own);
        errors.extend(theirs.map(|it| {
            format!("{name}: it is {own} here, and {it} with the data. Use the same release of the system")
        }));
    }
    let missing = origin.locales.iter().filter(|it| !has_locale(it));
    errors.extend(missing.map(|it| format!("the locale {it} is missing: install or generate it")));
    let missing = origin.files.iter().filter(|it| fs::File::open(it).is_err());
    errors.extend(
        missing.map(|it| format!("the server needs {}: install its package, or copy the file", it.display())),
    );
    Ok(())
}

fn check_place(origin: &Origin, checked: &mut Checked) -> io::Result<()> {
    let layout = &origin.layout;
    let stored = Membership::read(&layout.state()).map(|it| it.database.id);
    if stored.as_ref() == Some(&origin.id) && names_in(&layout.datadir)?.is_empty() {
        return Ok(());
    }
    let all = instances(layout);
    for datadir in &all {
        checked.has_user_data |= has_user_data(datadir)?;
        if server::postmaster(datadir).is_some_and(|it| it.process.command().contains("systole.member=")) {
            checked.errors.push(format!(
                "the server in {} is a member of another replicated database",
                datadir.display()
            ));
        }
    }
    checked.instance = all.first().cloned();
    volumes::check(origin, &all, checked)?;
    let is_ours =
        all.iter().filter_map(|it| server::postmaster(it)).any(|it| it.port == layout.port.to_string());
    if !is_ours && TcpListener::bind(SocketAddr::from(([0, 0, 0, 0], layout.port))).is_err() {
        checked.errors.push(format!(
            "another program uses TCP port {}: stop it, and keep it from starting at boot",
            layout.port
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_fresh_instance_has_no_user_data() {
        let has = |file: &str, content: &str| {
            let folder = tempfile::tempdir().unwrap();
            for (file, content) in [
                ("PG_VERSION", "15"),
                ("base/5/1259", "x"),
                ("base/5/13385_fsm", "x"),
                ("base/5/2613", ""),
                (file, content),
            ] {
                let path = folder.path().join(file);
                fs::create_dir_all(path.parent().unwrap()).and_then(|()| fs::write(path, content)).unwrap();
            }
            has_user_data(folder.path()).unwrap()
        };
        assert!(!has("base/1/pg_filenode.map", "x"));
        assert!(
            has("base/16384/1259", "")
                && has("base/5/16390.1", "")
                && has("base/5/2613", "x")
                && has("pg_tblspc/16400", "")
        );
        let folder = tempfile::tempdir().unwrap();
        assert!(!has_user_data(folder.path()).unwrap());
        fs::write(folder.path().join("notes.txt"), "").unwrap();
        assert!(has_user_data(folder.path()).unwrap());
    }
}
