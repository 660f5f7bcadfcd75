//! What machines boot from: small Debians of this machine's own release, so that programs built here run there. Each is
//! made once and kept between runs.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use super::hosts::run;

/// Where trees are kept. The number changes with what is in them.
pub const CACHE: &str = "/var/cache/systole-tests";
const EDITION: u32 = 2;

/// What a machine has on which a cluster is to be set up.
const PACKAGES: &str = "systemd,dbus,corosync,pacemaker-common,iproute2";

/// Root can log in from each machine to each.
const FURNISH: &str = r#"set -e
export DEBIAN_FRONTEND=noninteractive LC_ALL=C
printf 'APT::Install-Recommends "false";\nAPT::Get::Assume-Yes "true";\n' >/etc/apt/apt.conf.d/90tests
apt-get install -qy resource-agents apache2 curl openssh-server
systemctl disable apache2
ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519
cp /root/.ssh/id_ed25519.pub /root/.ssh/authorized_keys
echo 'StrictHostKeyChecking accept-new' >/root/.ssh/config
"#;

/// Machines have no network to the world, so what is installed on them later is downloaded into the tree. Each line is one
/// installation; a tree that is there already gets what it lacks.
const STORE: &str = "pacemaker pacemaker-cli-utils pacemaker-resource-agents pcs
pacemaker-remote
sbd bzip2 ufw
corosync-qdevice corosync-qnetd
keepalived iputils-ping
dbus-broker
iputils-arping bc
";

/// More for machines with Pacemaker: its clients.
const CLIENTS: &str = "crmsh booth-pacemaker resource-agents-paf prometheus-hacluster-exporter
firewalld netbase
pcs-snmp
fence-agents
ansible-core python3-apt
";

/// Programs whose reports are compared on both managers.
const MONITORING: &str = "pcp sosreport prometheus-hacluster-exporter\n";

/// The applications of the site test that need no database.
const SITES: &str = "haproxy openssl\nbind9 bind9-host\n";

/// For the tests of Debian's services.
const SERVICES: &str = "--reinstall apache2 nginx haproxy postgresql mariadb-server redis-server postfix bind9 bind9-host samba \
    memcached rpcbind webfs ssl-cert systemd-sysv\n\
    lighttpd caddy squid mosquitto dnsmasq unbound dns-root-data dovecot-imapd vsftpd slapd pgbouncer ca-certificates\n\
    acl attr\n\
    php-fpm\n";

/// Packages that cluster hosts have beside the manager. Scripts find the list in `/shared/neighbours`.
pub const NEIGHBOURS: &str = "dlm-controld drbd-utils gfs2-utils lvm2-lockd ocfs2-tools sbd booth booth-pacemaker \
    fence-agents resource-agents cluster-glue crmsh pacemaker-common pacemaker-resource-agents";

/// A machine of somebody who has used Debian's cluster so far.
const PACEMAKER: &str = r#"set -e
export DEBIAN_FRONTEND=noninteractive LC_ALL=C
apt-get install -qy pacemaker pacemaker-cli-utils pacemaker-resource-agents pcs
systemctl disable pcsd pcsd-ruby pacemaker corosync
"#;

/// Installs its arguments once, so that each machine finds the work done.
const INSTALL: &str = r#"set -e
export DEBIAN_FRONTEND=noninteractive LC_ALL=C
printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
chmod +x /usr/sbin/policy-rc.d
apt-get install -qy -o DPkg::Options::=--force-unsafe-io "$@"
rm /usr/sbin/policy-rc.d
"#;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// Nothing of a cluster but what Debian's packages for Corosync bring.
    Fresh,
    /// Debian's Pacemaker and pcs are installed.
    Pacemaker,
    /// Fresh, of that release.
    Debian13,
    /// Like `Pacemaker`, of the release with this code name.
    PacemakerOf(&'static str),
    /// Fresh, with the package of this database server.
    Database(&'static str),
    /// Fresh, with the packages of many services ready to install.
    Services,
}

/// Locks a tree against other threads and test programs: a second `apt-get` in it would fail.
pub(crate) fn lock(tree: &Path) -> io::Result<fs::File> {
    fs::create_dir_all(CACHE)?;
    let file = fs::File::create(tree.with_extension("lock"))?;
    file.lock().map(|()| file)
}

fn stock(kind: Kind, tree: &Path) -> io::Result<()> {
    let wanted = match kind {
        Kind::Fresh => format!("{STORE}{NEIGHBOURS}\n{SITES}"),
        Kind::Debian13 => format!("{STORE}{NEIGHBOURS}\niptables\npostgresql\n"),
        Kind::Pacemaker => format!("{STORE}{NEIGHBOURS}\n{CLIENTS}{MONITORING}"),
        Kind::PacemakerOf(suite) => {
            let more = if suite == "trixie" { MONITORING } else { "" };
            format!("--reinstall pacemaker pacemaker-cli-utils pacemaker-resource-agents pcs\n{more}")
        }
        // the rest was copied with the fresh tree
        Kind::Database("postgresql") => "resource-agents-paf iptables\nnginx logrotate\npatroni etcd-server python3-etcd iputils-arping sudo\npgbackrest\nnginx php-fpm php-pgsql mediawiki lvm2 kmod psmisc\n".to_owned(),
        Kind::Database(_) => "resource-agents-paf iptables\n".to_owned(),
        Kind::Services => SERVICES.to_owned(),
    };
    let list = tree.join("var/cache/apt/store");
    if fs::read_to_string(&list).is_ok_and(|there| there == wanted) {
        return Ok(());
    }
    for packages in wanted.lines() {
        run(
            "chroot",
            &[
                &tree.to_string_lossy(),
                "sh",
                "-c",
                &format!("apt-get install -qy --download-only {packages}"),
            ],
        )?;
    }
    fs::write(list, wanted)
}

/// The tree, made if it is not there.
pub fn tree(kind: Kind) -> io::Result<PathBuf> {
    let suite = match kind {
        Kind::Debian13 => "trixie".to_owned(),
        Kind::PacemakerOf(suite) => suite.to_owned(),
        _ => suite()?,
    };
    let name = match kind {
        Kind::Fresh | Kind::Debian13 => "fresh",
        Kind::Pacemaker | Kind::PacemakerOf(_) => "pacemaker",
        Kind::Database(package) => package,
        Kind::Services => "services",
    };
    let tree = Path::new(CACHE).join(format!("{suite}-{name}-{EDITION}"));
    let _lock = lock(&tree)?;
    if tree.is_dir() {
        return stock(kind, &tree).map(|()| tree);
    }
    println!("making a small Debian ({suite}) in {}", tree.display());
    let partial = Path::new(CACHE).join(format!("{suite}-{name}.{}", std::process::id()));
    let made = make(kind, &suite, &partial.to_string_lossy()).and_then(|()| fs::rename(&partial, &tree));
    let _ = fs::remove_dir_all(&partial);
    made?;
    stock(kind, &tree).map(|()| tree)
}

fn make(kind: Kind, suite: &str, folder: &str) -> io::Result<()> {
    match kind {
        Kind::Fresh | Kind::Debian13 => {
            let include = format!("--include={PACKAGES}");
            run("debootstrap", &["--variant=minbase", &include, suite, folder])?;
            run("chroot", &[folder, "sh", "-c", FURNISH])
        }
        Kind::Pacemaker => {
            run("cp", &["-a", &tree(Kind::Fresh)?.to_string_lossy(), folder])?;
            run("chroot", &[folder, "sh", "-c", PACEMAKER])
        }
        Kind::PacemakerOf(_) => {
            make(Kind::Fresh, suite, folder)?;
            run("chroot", &[folder, "sh", "-c", PACEMAKER])
        }
        Kind::Services => run("cp", &["-a", &tree(Kind::Fresh)?.to_string_lossy(), folder]),
        Kind::Database(package) => {
            run("cp", &["-a", &tree(Kind::Fresh)?.to_string_lossy(), folder])?;
            let proc = format!("--mount-proc={folder}/proc");
            run("unshare", &["-mpf", &proc, "chroot", folder, "sh", "-c", INSTALL, "install", package])
        }
    }
}

pub(crate) fn suite() -> io::Result<String> {
    let release = fs::read_to_string("/etc/os-release")?;
    let suite = release.lines().find_map(|line| line.strip_prefix("VERSION_CODENAME=")).map(str::trim);
    suite.filter(|_| release.contains("ID=debian")).map(str::to_owned).ok_or_else(|| {
        io::Error::other(
            "this machine is no Debian, and the container is to have its release (/etc/os-release)",
        )
    })
}
