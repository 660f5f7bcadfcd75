//! What the storage agents provide, need and open, by their parameters.

use std::path::PathBuf;

use cib::value::is_true;
use scheduler::model::Attributes;

use super::names::Device;

/// File systems that only one host may mount.
const LOCAL_FILE_SYSTEMS: [&str; 10] =
    ["ext2", "ext3", "ext4", "xfs", "btrfs", "reiserfs", "jfs", "f2fs", "vfat", "ntfs"];

/// Something that a resource makes available on its node.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Store {
    Drbd(String),
    VolumeGroup(String),
    Pool(String),
    Device(Device),
    Directory(PathBuf),
    Target(String),
}

impl Store {
    pub fn is_global(&self) -> bool {
        matches!(self, Store::Device(device) if device.is_global())
    }
}

/// The usual order in which block devices lie on each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Layer {
    /// The disks of an iSCSI session.
    Disk,
    /// DRBD, RAID and encryption.
    Mapping,
    /// Volume groups and pools.
    Volume,
}

#[derive(Clone, Debug)]
pub(super) enum Source {
    Device(Device),
    /// A path, which may be on a file system of the cluster.
    Path(PathBuf),
    Named(Store),
    /// The disks of a volume group or pool, which no parameter names.
    Disks,
}

#[derive(Clone, Debug)]
pub(super) struct Need {
    pub source: Source,
    /// For messages.
    pub name: String,
}

/// What a resource holds open.
#[derive(Clone, Debug)]
pub(super) struct Claim {
    pub store: Store,
    /// No other host may open it meanwhile.
    pub is_exclusive: bool,
    /// The configuration says that each node has its own.
    pub is_local: bool,
    /// For messages.
    pub name: String,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Usage {
    pub provides: Vec<Store>,
    /// If it provides block devices.
    pub layer: Option<Layer>,
    /// It provides them only where it is promoted.
    pub when_promoted: bool,
    pub needs: Vec<Need>,
    pub claim: Option<Claim>,
}

/// The parameters of a resource. An empty one is not set.
pub(super) struct Values<'a>(pub &'a Attributes);

impl Values<'_> {
    fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(|it| it.trim()).filter(|it| !it.is_empty())
    }
}

/// The reader for the parameters of an OCF agent. A reader gives `None` if a required one is missing.
pub(super) fn reader(agent: &str) -> Option<fn(&Values<'_>) -> Option<Usage>> {
    Some(match agent {
        "Filesystem" => file_system,
        "drbd" => drbd,
        "LVM" => |it| volume_group(it.get("volgrpname")?, None, is_true(it.get("exclusive"))),
        "LVM-activate" => |it| {
            volume_group(it.get("vgname")?, it.get("lvname"), it.get("activation_mode") != Some("shared"))
        },
        "ZFS" => pool,
        "Raid1" => |it| Some(mapping(it.get("raiddev")?.split_whitespace().filter_map(Device::parse))),
        "mdraid" => |it| Some(mapping(Device::parse(it.get("md_dev")?))),
        "crypt" => |it| {
            let needs = Vec::from_iter(it.get("encrypted_dev").and_then(device_or_path));
            Some(Usage { needs, ..mapping([Device::mapped(it.get("crypt_dev")?)]) })
        },
        "iscsi" => |_| Some(Usage { layer: Some(Layer::Disk), ..Usage::default() }),
        "exportfs" => |it| Some(user(it.get("directory")?.split_whitespace().filter_map(device_or_path))),
        "nfsserver" => |it| Some(user(device_or_path(it.get("nfs_shared_infodir")?))),
        "iSCSITarget" => {
            |it| Some(Usage { provides: vec![Store::Target(it.get("iqn")?.to_owned())], ..Usage::default() })
        }
        "iSCSILogicalUnit" => logical_unit,
        _ => return None,
    })
}

fn device_or_path(text: &str) -> Option<Need> {
    let is_path = text.starts_with('/') && !text.starts_with("//");
    let source =
        Device::parse(text).map(Source::Device).or_else(|| is_path.then(|| Source::Path(text.into())))?;
    Some(Need { source, name: text.to_owned() })
}

fn user(needs: impl IntoIterator<Item = Need>) -> Usage {
    Usage { needs: Vec::from_iter(needs), ..Usage::default() }
}

fn mapping(devices: impl IntoIterator<Item = Device>) -> Usage {
    let provides = devices.into_iter().map(Store::Device).collect();
    Usage { provides, layer: Some(Layer::Mapping), ..Usage::default() }
}

fn drbd(values: &Values<'_>) -> Option<Usage> {
    let provides = vec![Store::Drbd(values.get("drbd_resource").unwrap_or_default().to_owned())];
    Some(Usage { provides, layer: Some(Layer::Mapping), when_promoted: true, ..Usage::default() })
}

fn file_system(values: &Values<'_>) -> Option<Usage> {
    let (source, directory) = (values.get("device")?, values.get("directory")?);
    let kind = values.get("fstype").unwrap_or_default();
    let mount_point = PathBuf::from(directory);
    let pool = source
        .split('/')
        .next()
        .filter(|_| kind == "zfs")
        .map(|pool| Need { source: Source::Named(Store::Pool(pool.to_owned())), name: source.to_owned() });
    // it may be mounted inside another file system of the cluster
    let outer = mount_point.parent().map(|parent| Need {
        source: Source::Path(parent.to_owned()),
        name: format!("the mount point {directory}"),
    });
    let is_read_only = values.get("options").is_some_and(|all| all.split(',').any(|it| it == "ro"));
    let claim = Device::parse(source).map(|device| Claim {
        store: Store::Device(device),
        is_exclusive: LOCAL_FILE_SYSTEMS.contains(&kind) && !is_read_only,
        is_local: is_true(values.get("force_clones")),
        name: format!("the {kind} file system on {source}"),
    });
    let needs = pool.or_else(|| device_or_path(source)).into_iter().chain(outer);
    Some(Usage { provides: vec![Store::Directory(mount_point)], claim, ..user(needs) })
}

fn volume_group(group: &str, volume: Option<&str>, is_exclusive: bool) -> Option<Usage> {
    let (store, name) = match volume {
        Some(volume) => {
            (Store::Device(Device::volume(group, volume)), format!("the volume {group}/{volume}"))
        }
        None => (Store::VolumeGroup(group.to_owned()), format!("the volume group {group}")),
    };
    // not a claim on the device, which would conflict with the mount of that volume
    let claimed =
        Store::VolumeGroup(volume.map_or_else(|| group.to_owned(), |volume| format!("{group}/{volume}")));
    Some(Usage {
        provides: vec![store],
        layer: Some(Layer::Volume),
        when_promoted: false,
        needs: vec![Need { source: Source::Disks, name: format!("the disks of the volume group {group}") }],
        claim: Some(Claim { store: claimed, is_exclusive, is_local: false, name }),
    })
}

fn pool(values: &Values<'_>) -> Option<Usage> {
    let pool = values.get("pool")?;
    let store = Store::Pool(pool.to_owned());
    Some(Usage {
        // ZFS mounts a pool there by default
        provides: vec![store.clone(), Store::Directory(format!("/{pool}").into())],
        layer: Some(Layer::Volume),
        when_promoted: false,
        needs: vec![Need { source: Source::Disks, name: format!("the disks of the pool {pool}") }],
        claim: Some(Claim { store, is_exclusive: true, is_local: false, name: format!("the pool {pool}") }),
    })
}

fn logical_unit(values: &Values<'_>) -> Option<Usage> {
    let path = values.get("path")?;
    let target = values.get("target_iqn").map(|iqn| Need {
        source: Source::Named(Store::Target(iqn.to_owned())),
        name: format!("the iSCSI target {iqn}"),
    });
    let claim = Device::parse(path).map(|device| Claim {
        store: Store::Device(device),
        // several portals may export one device
        is_exclusive: false,
        is_local: false,
        name: path.to_owned(),
    });
    Some(Usage { claim, ..user(device_or_path(path).into_iter().chain(target)) })
}
