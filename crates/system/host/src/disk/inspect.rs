//! All that a command has to know about a host before it changes anything.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{IpAddr, ToSocketAddrs, UdpSocket};
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::device::{self, Device};
use super::owners::{self, Owner};
use super::{Disk, Layout, directory, drbd, lvm};
use crate::Places;

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Query {
    pub service: String,
    pub device: String,
    /// A disk with this WWID is preferred to `device`.
    pub wwid: Option<String>,
    /// The serials of disks that may have unknown bytes.
    pub overwrite: Vec<String>,
    pub directory: PathBuf,
    pub owners: Vec<Owner>,
    /// By resource: the values of its parameters that name devices.
    pub references: BTreeMap<String, String>,
    /// An address that this host has to have.
    pub address: Option<IpAddr>,
    /// For a disk that exists already.
    pub disk: Option<Disk>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Inspection {
    /// As `uname -n` prints it.
    pub host_name: String,
    pub device: Option<Device>,
    /// The device has the id of [`Query::disk`].
    pub is_ours: bool,
    /// What speaks against any disk on this host.
    pub errors: Vec<String>,
    /// The resources that name the device.
    pub named_by: Vec<String>,
    pub lvm: Support,
    pub drbd: Support,
    /// The id that LVM has, or will get.
    pub system_id: String,
    /// The minors and ports that DRBD cannot have.
    pub minors: BTreeSet<u32>,
    pub ports: BTreeSet<u16>,
    /// By node: its address on Corosync's first link, as this host resolves it.
    pub addresses: BTreeMap<String, IpAddr>,
}

/// What speaks against one kind of disk.
pub type Support = Vec<String>;

pub(super) fn run(places: &Places, query: &Query) -> io::Result<Inspection> {
    let host_name = rustix::system::uname().nodename().to_string_lossy().into_owned();
    let name = change::disks::storage_name(&query.service);
    let is_new = query.disk.is_none();
    let (minors, ports) = drbd::taken(places);
    let mut found = Inspection {
        lvm: lvm::obstacles(is_new.then_some(&name)),
        drbd: drbd::obstacles(places, is_new.then_some(&name)),
        system_id: lvm::system_id().unwrap_or_else(|| host_name.clone()),
        host_name,
        minors,
        ports,
        addresses: addresses(places),
        ..Inspection::default()
    };
    let mut errors = Vec::from_iter(inspect_device(places, query, &mut found).err());
    errors.extend(directory::check(places, &query.directory).err());
    found.errors.extend(errors.iter().map(ToString::to_string));
    found.errors.extend(owners::differences(&query.owners)?);
    let foreign = query.address.filter(|it| UdpSocket::bind((*it, 0)).is_err());
    found.errors.extend(foreign.map(|it| format!("it does not have the address {it}")));
    Ok(found)
}

fn inspect_device(places: &Places, query: &Query, found: &mut Inspection) -> io::Result<()> {
    let device = found.device.insert(device::find(&query.device, query.wwid.as_deref())?);
    let number = device::number(&device.path);
    let naming = query
        .references
        .iter()
        .filter(|(_, text)| device::named_devices(text).any(|it| device::number(it) == number));
    found.named_by = naming.map(|(id, _)| id.clone()).collect();
    found.is_ours = match &query.disk {
        Some(disk) if disk.layout == Layout::Shared => lvm::is_ours(disk, &device.path)?,
        Some(disk) => drbd::is_ours(disk, &device.path)?,
        None => false,
    };
    match found.is_ours {
        true => Ok(()),
        false => {
            device::prove_blank(places, &device.path, &query.overwrite, &drbd::file(places, &query.service))
        }
    }
}

fn addresses(places: &Places) -> BTreeMap<String, IpAddr> {
    let members = places.read_corosync_conf().map(|it| it.members()).unwrap_or_default();
    let resolve = |member: change::corosync::Member| {
        let all = (member.addresses.first()?.as_str(), 0).to_socket_addrs().ok()?;
        // Debian gives a host's own name a loopback address
        Some((member.name, all.map(|it| it.ip()).find(|it| !it.is_loopback())?))
    };
    members.into_iter().filter_map(resolve).collect()
}
