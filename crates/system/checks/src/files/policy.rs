//! What a path is, by its name alone. The sender and the receiver of a copy both apply this.

use std::path::{Component, Path};

use crate::table::matches;

/// Entries of `/etc` that belong to the system or the cluster, or in which many packages have files.
const SHARED: &str = "adjtime alternatives apparmor* apt audit bash* binfmt.d booth ca-certificates* cloud corosync crm cron* crypt* dbus-1 \
    dnf dpkg drbd* environment* firewalld fonts fstab group* grub* gshadow* host.conf hosts* init init.d initramfs-tools insserv* iproute2 \
    kernel krb5.conf* ld.so* localtime locale* logcheck login.defs logrotate* logwatch lvm mdadm mime.types modprobe.d modules* mtab multipath* netplan \
    network networks NetworkManager nsswitch.conf os-release pacemaker pam.* passwd* polkit-1 ppp profile* protocols rc*.d rc.local resolv* rpm rsyslog.d \
    runit security selinux services shadow* shells skel subgid* subuid* sudo* sv sysctl* sysusers.d timezone tmpfiles.d udev ufw X11 xdg yum* zypp";

/// Directories that are never taken as a whole. A file in one of them can still belong to a service.
const CONTAINERS: &str = "/ /etc /etc/default /etc/sysconfig /etc/systemd /etc/systemd/system /etc/ssl /etc/ssl/certs /etc/ssl/private /etc/pki \
    /etc/pki/tls /etc/pki/tls/certs /etc/pki/tls/private /etc/letsencrypt /etc/letsencrypt/live /etc/letsencrypt/archive /etc/systole /opt /srv /mnt \
    /usr/local /usr/local/bin /usr/local/sbin /usr/local/etc /usr/local/lib /usr/local/share /var";

/// Further shared paths.
const SYSTEM: &str = "/bin /boot /lib /lib64 /sbin /etc/ssl/openssl.cnf /etc/pki/tls/openssl.cnf /etc/ssl/certs/ca-certificates.crt \
    /etc/pki/ca-trust /etc/pki/tls/cert.pem /etc/pki/tls/certs/ca-bundle.crt /etc/ssl/ca-bundle.pem /etc/ldap/ldap.conf /etc/openldap/ldap.conf \
    /etc/dhcp/dhclient.conf /etc/dhcp/dhclient-enter-hooks.d /etc/dhcp/dhclient-exit-hooks.d \
    /etc/ssh/ssh_config /etc/ssh/ssh_config.d /etc/default/corosync /etc/default/pacemaker /etc/default/sbd /etc/default/locale /etc/default/grub \
    /etc/sysconfig/corosync /etc/sysconfig/pacemaker /etc/sysconfig/sbd /etc/sysconfig/network /etc/sysconfig/network-scripts";

/// File names of a host's identity, and of the keys that packages generate for each host.
const IDENTITIES: &str = "hostname mailname machine-id machine-info hostid ssh_host_* krb5.keytab initiatorname.iscsi hostnqn ssl-cert-snakeoil.* \
    localhost.crt localhost.key rndc.key debian.cnf unbound_server.* unbound_control.* minion_id minion.pem node.key";

const VOLATILE: &str = "/dev /proc /run /sys /tmp /var/lock /var/run /var/tmp";

pub(super) const STATE: [&str; 4] = ["/var/cache", "/var/lib", "/var/log", "/var/spool"];

const CONFIG_ENDINGS: [&str; 10] =
    ["cf", "cfg", "cnf", "conf", "env", "ini", "properties", "toml", "yaml", "yml"];
const CERTIFICATE_ENDINGS: [&str; 8] = ["cer", "crt", "der", "jks", "key", "p12", "pem", "pfx"];

const BACKUPS: &str =
    "*~ #*# *.bak *.backup *.old *.orig *.save *.swp *.tmp *.rej *.rpmnew *.rpmsave *.rpmorig";

pub(super) fn name(path: &Path) -> &str {
    path.file_name().and_then(|it| it.to_str()).unwrap_or_default()
}

pub(super) fn ending(path: &Path) -> &str {
    path.extension().and_then(|it| it.to_str()).unwrap_or_default()
}

fn is_below(path: &Path, list: &str) -> bool {
    list.split_ascii_whitespace().any(|it| path.starts_with(it))
}

fn is_listed(name: &str, patterns: &str) -> bool {
    patterns.split_ascii_whitespace().any(|it| matches(it, name))
}

/// Absolute, in UTF-8, and without `..` or control characters.
pub fn is_plain(path: &Path) -> bool {
    path.is_absolute()
        && path.components().skip(1).all(|it| matches!(it, Component::Normal(_)))
        && path.to_str().is_some_and(|it| !it.contains(char::is_control))
}

pub(super) fn is_volatile(path: &Path) -> bool {
    is_below(path, VOLATILE)
}

pub(super) fn is_state(path: &Path) -> bool {
    STATE.iter().any(|it| path.starts_with(it))
}

pub(super) fn is_container(path: &Path) -> bool {
    CONTAINERS.split_ascii_whitespace().any(|it| path == Path::new(it))
}

/// A directory that has the files of all services.
pub(super) fn is_system_directory(path: &Path) -> bool {
    path.parent().is_none_or(|it| it.parent().is_none())
}

pub(super) fn has_config_name(path: &Path) -> bool {
    CONFIG_ENDINGS.contains(&ending(path))
}

pub fn has_certificate_name(path: &Path) -> bool {
    CERTIFICATE_ENDINGS.contains(&ending(path))
}

pub fn is_pem(content: &[u8]) -> bool {
    String::from_utf8_lossy(&content[..content.len().min(4096)])
        .lines()
        .any(|it| it.starts_with("-----BEGIN "))
}

/// The copy of an editor, an administrator or a package manager.
pub(super) fn is_backup(path: &Path) -> bool {
    let is_dated =
        ending(path).len() >= 6 && ending(path).bytes().all(|it| it.is_ascii_digit() || it == b'-');
    is_listed(name(path), BACKUPS)
        || is_dated
        || ["dpkg-", "ucf-", "bak"].iter().any(|it| ending(path).starts_with(it))
}

fn is_shared(path: &Path) -> bool {
    let top = path.strip_prefix("/etc").ok().and_then(|it| it.iter().next()?.to_str());
    let is_own_unit = ["corosync", "pacemaker", "sbd", "systole"].iter().any(|own| {
        path.strip_prefix("/etc/systemd/system").is_ok_and(|it| it.to_string_lossy().starts_with(own))
    });
    top.is_some_and(|it| is_listed(it, SHARED))
        || is_below(path, SYSTEM)
        || is_container(path)
        || is_own_unit
        || name(path) == platform::unit_guard::FILE
        || path.starts_with("/etc/systemd") && !path.starts_with("/etc/systemd/system")
        || path.starts_with("/usr") && !path.starts_with("/usr/local")
}

/// Why a path is never copied, as the end of a sentence about it. Only a certificate may be among a service's data.
pub fn ban(path: &Path, is_certificate: bool) -> Option<&'static str> {
    // the usual place of alert agents on RHEL
    let is_alert = path.parent() == Some(Path::new("/var/lib/pacemaker")) && ending(path) == "sh";
    let of_cluster = is_below(
        path,
        "/var/lib/corosync /var/lib/pacemaker /var/lib/pcsd /var/lib/systole /var/lib/systole-console",
    );
    match () {
        () if !is_plain(path) => Some("is not a plain absolute path"),
        () if is_listed(name(path), IDENTITIES) => Some("is a part of the host's identity"),
        () if is_shared(path) || of_cluster && !is_alert => Some("is shared by the whole system"),
        () if is_below(path, "/home /root") => Some("is in a home directory"),
        () if is_volatile(path) || is_state(path) && !is_certificate && !is_alert => Some("is data"),
        () => None,
    }
}

/// Whether one of the paths or patterns is this path, or a directory above it.
pub fn is_covered(path: &Path, list: &[String]) -> bool {
    let covers =
        |it: &String| path.ancestors().any(|part| matches(it.trim_end_matches('/'), &part.to_string_lossy()));
    list.iter().any(covers)
}
