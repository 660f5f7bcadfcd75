//! Two local disks that DRBD mirrors.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener};
use std::path::PathBuf;
use std::time::Duration;
use std::{fs, io};

use super::tools::{self, run};
use super::{Disk, Host, Link, Record, device, refusal};
use crate::{Places, files, secret};

/// The ports that are tried.
const PORTS: std::ops::Range<u16> = 7789..7889;

/// How long two new disks may take to connect, in seconds.
const CONNECT_TIMEOUT: &str = "60";

/// The generation id of metadata that has never been used.
const JUST_CREATED: &str = "0000000000000004:";

pub(super) fn file(places: &Places, service: &str) -> PathBuf {
    places.at("etc/drbd.d").join(format!("{}.res", change::disks::storage_name(service)))
}

/// `new_resource` must not exist yet.
pub(super) fn obstacles(places: &Places, new_resource: Option<&String>) -> Vec<String> {
    if let Some(missing) = tools::missing(&tools::DRBD) {
        return vec![missing];
    }
    let loaded = fs::read_to_string("/proc/drbd").ok();
    let loaded =
        loaded.and_then(|it| Some(it.strip_prefix("version: ")?.split_whitespace().next()?.to_owned()));
    let mut all = match loaded.or_else(|| run(&["modinfo", "--field", "version", "drbd"]).ok()) {
        Some(version) if version.starts_with("8.4.") => Vec::new(),
        Some(version) => vec![format!("it has DRBD {version}, and this command supports only 8.4")],
        None => vec!["its kernel has no DRBD module".to_owned()],
    };
    let includes = fs::read_to_string(places.at("etc/drbd.conf")).unwrap_or_default();
    if !includes.lines().any(|it| it.trim_start().starts_with("include") && it.contains("drbd.d/*.res")) {
        all.push("/etc/drbd.conf does not include \"drbd.d/*.res\"".to_owned());
    }
    let is_taken = |name: &&String| {
        places.at("etc/drbd.d").join(format!("{name}.res")).exists()
            || words(places).windows(2).any(|it| it[0] == "resource" && it[1] == **name)
    };
    all.extend(new_resource.filter(is_taken).map(|name| format!("the DRBD resource {name} exists already")));
    all
}

/// Of all of DRBD's files.
fn words(places: &Places) -> Vec<String> {
    let paths = fs::read_dir(places.at("etc/drbd.d")).into_iter().flatten().flatten().map(|it| it.path());
    let texts = paths.chain([places.at("etc/drbd.conf")]).filter_map(|it| fs::read(it).ok());
    let text = Vec::from_iter(texts.map(|it| String::from_utf8_lossy(&it).into_owned())).join("\n");
    let lines = text.lines().filter_map(|it| it.split('#').next());
    let words = lines.flat_map(|it| it.split(|c: char| c.is_whitespace() || "\";{}".contains(c)));
    words.filter(|it| !it.is_empty()).map(str::to_owned).collect()
}

/// The minors and ports that are configured or in use.
pub(super) fn taken(places: &Places) -> (BTreeSet<u32>, BTreeSet<u16>) {
    let words = words(places);
    let active = fs::read_dir("/sys/block").into_iter().flatten().flatten();
    let active = active.filter_map(|it| it.file_name().to_str()?.strip_prefix("drbd")?.parse().ok());
    let named = words.iter().filter_map(|it| it.strip_prefix("/dev/drbd")?.parse().ok());
    let numbered = words.windows(2).filter(|it| it[0] == "minor").filter_map(|it| it[1].parse().ok());
    let configured = words.iter().filter_map(|it| it.rsplit_once(':')?.1.parse().ok());
    let bound = PORTS.filter(|port| TcpListener::bind((Ipv4Addr::UNSPECIFIED, *port)).is_err());
    (active.chain(named).chain(numbered).collect(), configured.chain(bound).collect())
}

impl Link {
    /// With the first minor and port that no host has taken.
    pub fn free<'i>(
        hosts: impl Iterator<Item = &'i super::Inspection> + Clone,
        addresses: std::collections::BTreeMap<String, IpAddr>,
    ) -> Option<Link> {
        let minor = (0..1000).find(|minor| hosts.clone().all(|it| !it.minors.contains(minor)))?;
        let port = PORTS.into_iter().find(|port| hosts.clone().all(|it| !it.ports.contains(port)))?;
        Some(Link { minor, port, addresses })
    }
}

fn resource_text(disk: &Disk, link: &Link, secret: Option<&str>) -> String {
    let authentication = secret.map(|it| format!(" cram-hmac-alg sha256; shared-secret \"{it}\";"));
    let host = |(node, address): (&String, &IpAddr)| {
        let family = if address.is_ipv6() { "ipv6" } else { "ipv4" };
        let device = disk.devices.get(node).map_or("", String::as_str);
        let address = SocketAddr::new(*address, link.port);
        format!("    on {node} {{ disk \"{device}\"; address {family} {address}; }}\n")
    };
    // the policies for a split brain are spelt out, so that global_common.conf cannot turn an automatic discard on
    format!(
        "# Written by 'systole disk add {service}'. 'systole disk rebuild' replaces it.\n\
         resource {name} {{\n    \
             device {volume};\n    \
             meta-disk internal;\n    \
             net {{\n        \
                 protocol C;{authentication}\n        \
                 allow-two-primaries no; after-sb-0pri disconnect; after-sb-1pri disconnect; after-sb-2pri disconnect;\n    \
             }}\n    \
             disk {{ fencing resource-and-stonith; }}\n    \
             handlers {{\n        \
                 fence-peer \"/usr/lib/drbd/crm-fence-peer.sh --timeout 31536000 --dc-timeout 31536000\";\n        \
                 unfence-peer \"/usr/lib/drbd/crm-unfence-peer.sh\";\n    \
             }}\n\
         {hosts}}}\n",
        service = disk.service,
        name = disk.name(),
        volume = disk.volume(),
        authentication = authentication.unwrap_or_default(),
        hosts = String::from_iter(link.addresses.iter().map(host)),
    )
}

/// The secret is derived from Corosync's key, so that it never has to be sent. Gives what was done about the firewall.
pub(super) fn configure(host: &Host<'_>, disk: &Disk, link: &Link) -> io::Result<Option<String>> {
    let key = files::read(&host.places.corosync_key())?;
    let secret = key.map(|key| hex::encode(ring::hmac::sign(&hmac_key(&key), disk.id.as_bytes())));
    // DRBD takes at most 63 characters
    let text = resource_text(disk, link, secret.as_deref().map(|it| &it[..48]));
    files::replace(&file(host.places, &disk.service), text.as_bytes(), files::PRIVATE, None)?;
    run(&["modprobe", "drbd"])?;
    Ok(crate::operations::firewall::open_port(link.port))
}

fn hmac_key(key: &[u8]) -> ring::hmac::Key {
    ring::hmac::Key::new(ring::hmac::HMAC_SHA256, key)
}

/// DRBD's id for the disk has 64 bits.
fn device_id(disk: &Disk) -> String {
    secret::digest(disk.id.as_bytes())[..16].to_owned()
}

/// The id in DRBD's metadata on this device, if it has some.
fn id_on(path: &str) -> io::Result<Option<u64>> {
    let found = device::signature(path, 0)?.filter(|it| it.kind == "drbd");
    Ok(found.map(|it| u64::from_str_radix(&it.uuid, 16).unwrap_or(0)))
}

pub(super) fn is_ours(disk: &Disk, path: &str) -> io::Result<bool> {
    Ok(id_on(path)?.is_some_and(|it| Ok(it) == u64::from_str_radix(&device_id(disk), 16)))
}

/// Writes the metadata with `drbdmeta`, because `drbdadm` would choose the id itself, and report it to LINBIT.
pub(super) fn create(host: &Host<'_>, record: &mut Record, link: &Link) -> io::Result<()> {
    let disk = record.disk.clone();
    let (path, minor) = (disk.device(host.node)?, link.minor.to_string());
    let drbdmeta =
        |words: &[&str]| run(&[&["drbdmeta", "--force", &minor, "v08", path, "internal"], words].concat());
    if !is_ours(&disk, path)? {
        if !(record.is_creating && id_on(path)? == Some(0)) {
            device::prove_blank(host.places, path, &record.overwrite, &file(host.places, &disk.service))?;
            record.is_creating = true;
            host.store.save(record)?;
        }
        drbdmeta(&["create-md"])?;
        tools::settle();
        drbdmeta(&["write-dev-uuid", &device_id(&disk)])?;
        tools::settle();
    }
    record.is_creating = false;
    record.overwrite.clear();
    host.store.save(record)
}

fn drbdadm(disk: &Disk, words: &[&str]) -> io::Result<String> {
    run(&[&["drbdadm"], words, &[&disk.name()]].concat())
        .map_err(|error| refusal(without_secret(&error.to_string())))
}

/// `drbdadm` quotes the command that has failed.
fn without_secret(text: &str) -> String {
    let words = text
        .split(' ')
        .map(|it| if it.starts_with("--shared-secret=") { "--shared-secret=****" } else { it });
    Vec::from_iter(words).join(" ")
}

pub(super) fn adjust(disk: &Disk) -> io::Result<()> {
    drbdadm(disk, &["adjust"]).map(drop)
}

/// Of this host's copy, also while DRBD is down.
pub(super) fn disk_state(disk: &Disk) -> io::Result<String> {
    Ok(drbdadm(disk, &["dstate"])?.split('/').next().unwrap_or_default().to_owned())
}

pub(super) fn is_in_sync(disk: &Disk) -> bool {
    drbdadm(disk, &["dstate"]).is_ok_and(|it| it == "UpToDate/UpToDate")
}

/// Two disks that have never been used need no synchronisation: the file system reads no block that it has not written.
pub(super) fn skip_first_sync(disk: &Disk, link: &Link) -> io::Result<()> {
    let minor = link.minor.to_string();
    let timeouts = ["--wfc-timeout", "--degr-wfc-timeout", "--outdated-wfc-timeout"]
        .map(|it| format!("{it}={CONNECT_TIMEOUT}"));
    tools::attempt(&Vec::from_iter(
        ["drbdsetup", "wait-connect", &minor].into_iter().chain(timeouts.iter().map(String::as_str)),
    ))?;
    let connection = drbdadm(disk, &["cstate"])?;
    if matches!(&*connection, "WFConnection" | "StandAlone" | "Unconnected") {
        let addresses = Vec::from_iter(link.addresses.values().map(ToString::to_string)).join(" and ");
        return Err(refusal(format!(
            "DRBD has not connected ({connection}): allow TCP port {} between {addresses}, and look at 'dmesg'",
            link.port
        )));
    }
    let is_new = connection == "Connected"
        && drbdadm(disk, &["dstate"])? == "Inconsistent/Inconsistent"
        && drbdadm(disk, &["get-gi"])?.starts_with(JUST_CREATED);
    if is_new {
        run(&["drbdsetup", "new-current-uuid", &minor, "--clear-bitmap"])?;
    }
    Ok(())
}

fn require_secondary(disk: &Disk) -> io::Result<()> {
    match drbdadm(disk, &["role"]).unwrap_or_default().starts_with("Primary") {
        true => Err(refusal("this host is DRBD's primary")),
        false => Ok(()),
    }
}

fn is_up(disk: &Disk) -> bool {
    std::path::Path::new("/proc/drbd").exists() && run(&["drbdsetup", "status", &disk.name()]).is_ok()
}

pub(super) fn down(disk: &Disk) -> io::Result<()> {
    if !is_up(disk) {
        return Ok(());
    }
    require_secondary(disk)?;
    run(&["drbdsetup", "down", &disk.name()]).map(drop)
}

pub(super) fn detach(disk: &Disk) -> io::Result<()> {
    if !is_up(disk) || disk_state(disk)? == "Diskless" {
        return Ok(());
    }
    require_secondary(disk)?;
    drbdadm(disk, &["detach"]).map(drop)
}

pub(super) fn discard(disk: &Disk) -> io::Result<()> {
    require_secondary(disk)?;
    // it fails if there is no connection
    let _ = drbdadm(disk, &["disconnect"]);
    drbdadm(disk, &["connect", "--discard-my-data"]).map(drop)
}

/// The copy is `UpToDate` afterwards, so the agent gives it a score, and the cluster promotes it.
pub(super) fn force(disk: &Disk) -> io::Result<()> {
    match &*disk_state(disk)? {
        "UpToDate" => return Ok(()),
        "Consistent" | "Outdated" => {}
        state => return Err(refusal(format!("its copy is {state}, so it cannot be used"))),
    }
    drbdadm(disk, &["primary", "--force"])?;
    for _ in 0..20 {
        tools::settle();
        if drbdadm(disk, &["secondary"]).is_ok() {
            return Ok(());
        }
        std::thread::sleep(Duration::from_millis(500));
    }
    drbdadm(disk, &["secondary"]).map(drop)
}

pub(super) fn grow(disk: &Disk) -> io::Result<()> {
    drbdadm(disk, &["resize"]).map(drop)
}

pub(super) fn release(places: &Places, disk: &Disk) -> io::Result<()> {
    down(disk)?;
    files::remove(&file(places, &disk.service))
}

#[cfg(test)]
mod tests {
    use super::super::record::tests::sample;
    use super::super::{Inspection, Layout};
    use super::*;

    #[test]
    fn an_error_does_not_show_the_secret() {
        assert_eq!(
            without_secret("'connect --shared-secret=abc --x' failed"),
            "'connect --shared-secret=**** --x' failed"
        );
    }

    #[test]
    fn a_second_disk_avoids_the_minor_and_the_port_of_the_first() {
        let root = tempfile::tempdir().unwrap();
        let (places, disk) = (Places::below(root.path()), sample().disk);
        let Layout::Replicated(link) = &disk.layout else { panic!() };
        let text = resource_text(&disk, link, Some("s"));
        assert!(text.contains("on node2 { disk \"/dev/sdc\"; address ipv6 [2001:db8::2]:7790; }"), "{text}");
        files::replace(&file(&places, "shop"), text.as_bytes(), 0o600, None).unwrap();
        let other = "resource r0 { device minor 0; on a { address 10.0.0.1:7789; } } # /dev/drbd1";
        fs::write(places.at("etc/drbd.d/r0.res"), other).unwrap();
        let (minors, ports) = taken(&places);
        assert!(minors.is_superset(&[0, 3].into()) && ports.is_superset(&[7789, 7790].into()));
        let hosts = [
            Inspection { minors: [0, 2].into(), ports: [7789].into(), ..Inspection::default() },
            Inspection { minors: [1].into(), ports: [7790].into(), ..Inspection::default() },
        ];
        let free = Link::free(hosts.iter(), link.addresses.clone()).unwrap();
        assert_eq!((free.minor, free.port), (3, 7791));
    }
}
