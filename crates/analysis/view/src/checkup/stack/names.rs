//! What the name of a device says about it.

/// Options of `mount` and `fstab`, with their folders in `/dev/disk`.
const TAGS: [(&str, &str); 6] = [
    ("UUID=", "by-uuid"),
    ("-U", "by-uuid"),
    ("LABEL=", "by-label"),
    ("-L", "by-label"),
    ("PARTUUID=", "by-partuuid"),
    ("PARTLABEL=", "by-partlabel"),
];

/// The folders of `/dev` that are not volume groups.
const OTHER_FOLDERS: [&str; 9] = ["mapper", "disk", "drbd", "md", "zvol", "rbd", "block", "cciss", "mpath"];

/// The beginnings of names that mean the same disk on every host. Others, such as `/dev/sdb1`, may be a local disk of each.
const GLOBAL: [&str; 8] = [
    "/dev/drbd",
    "/dev/disk/by-uuid/",
    "/dev/disk/by-partuuid/",
    "/dev/disk/by-id/wwn-",
    "/dev/disk/by-id/scsi-3",
    "/dev/disk/by-id/nvme-eui.",
    "/dev/disk/by-id/dm-uuid-",
    "/dev/mapper/3",
];

/// The beginnings of names that any kind of device can have.
const OPAQUE: [&str; 4] =
    ["/dev/disk/by-uuid/", "/dev/disk/by-label/", "/dev/disk/by-id/dm-uuid-LVM", "/dev/dm-"];

/// A path below `/dev`. The usual ways to write one device give equal values.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Device(String);

impl Device {
    /// `None` for the source of a network file system or a bind mount.
    pub fn parse(text: &str) -> Option<Device> {
        let text = text.trim();
        let tagged = |(tag, folder): (&str, &str)| {
            Some(format!("/dev/disk/{folder}/{}", text.strip_prefix(tag)?.trim().trim_matches('"')))
        };
        if let Some(path) = TAGS.into_iter().find_map(tagged) {
            return Some(Device(path));
        }
        let parts = Vec::from_iter(text.strip_prefix("/dev/")?.split('/').filter(|it| !it.is_empty()));
        Some(match parts[..] {
            ["mapper", name] => Device::mapped(name),
            ["disk", "by-id", name] if name.starts_with("dm-name-") => {
                Device::mapped(&name["dm-name-".len()..])
            }
            ["drbd", "by-res", resource] => Device(format!("/dev/drbd/by-res/{resource}/0")),
            _ => Device(format!("/dev/{}", parts.join("/"))),
        })
    }

    /// A device of the device mapper. LVM joins a group and a volume with a hyphen, and doubles those in their names.
    pub fn mapped(name: &str) -> Device {
        let escaped = name.replace("--", "/");
        match escaped.split_once('-') {
            Some((group, volume)) if !is_partition(volume) => {
                Device::volume(&group.replace('/', "-"), &volume.replace('/', "-"))
            }
            _ => Device(format!("/dev/mapper/{name}")),
        }
    }

    pub fn volume(group: &str, name: &str) -> Device {
        Device(format!("/dev/{group}/{name}"))
    }

    pub fn volume_group(&self) -> Option<&str> {
        let (folder, _) = self.0.strip_prefix("/dev/")?.split_once('/')?;
        (!OTHER_FOLDERS.contains(&folder)).then_some(folder)
    }

    pub fn drbd_resource(&self) -> Option<&str> {
        self.0.strip_prefix("/dev/drbd/by-res/")?.split('/').next()
    }

    /// Such as `/dev/drbd0`. Only DRBD's own files say to which resource it belongs.
    pub fn is_unnamed_drbd(&self) -> bool {
        self.0.starts_with("/dev/drbd") && self.drbd_resource().is_none()
    }

    pub fn pool(&self) -> Option<&str> {
        self.0.strip_prefix("/dev/zvol/")?.split('/').next()
    }

    /// `/dev/md0` for `/dev/md0p1`.
    pub fn without_partition(&self) -> Option<Device> {
        let (disk, number) = self.0.rsplit_once('p')?;
        is_number(number).then(|| Device(disk.to_owned()))
    }

    pub fn is_global(&self) -> bool {
        GLOBAL.iter().any(|it| self.0.starts_with(it))
    }

    pub fn is_opaque(&self) -> bool {
        OPAQUE.iter().any(|it| self.0.starts_with(it))
    }
}

/// The suffix that `kpartx` gives to a partition of a multipath device.
fn is_partition(suffix: &str) -> bool {
    suffix.strip_prefix("part").is_some_and(is_number)
}

fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|it| it.is_ascii_digit())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn device(text: &str) -> Device {
        Device::parse(text).unwrap()
    }

    #[test]
    fn the_names_of_one_device_are_equal() {
        for names in [
            ["/dev/my-vg/my-lv", "/dev/mapper/my--vg-my--lv", "/dev/disk/by-id/dm-name-my--vg-my--lv"],
            ["UUID=\"ab-12\"", "-U ab-12", "/dev/disk/by-uuid/ab-12"],
            ["LABEL=data", "-Ldata", " /dev//disk/by-label/data/"],
            ["/dev/drbd/by-res/r0", "/dev/drbd/by-res/r0/", "/dev/drbd/by-res/r0/0"],
        ] {
            assert!(names.iter().all(|it| device(it) == device(names[0])), "{names:?}");
        }
        assert_ne!(device("/dev/drbd/by-res/r0/0"), device("/dev/drbd/by-res/r0/1"));
    }

    #[test]
    fn only_a_logical_volume_has_a_group() {
        assert_eq!(device("/dev/mapper/my--vg-lv").volume_group(), Some("my-vg"));
        for name in
            ["/dev/sdb1", "/dev/mapper/mpatha", "/dev/mapper/mpatha-part1", "/dev/md/data", "LABEL=a-b"]
        {
            assert_eq!(device(name).volume_group(), None, "{name}");
        }
    }

    #[test]
    fn a_share_is_not_a_device() {
        for source in ["filer:/data", "//filer/data", "/srv/data", "tmpfs", ""] {
            assert_eq!(Device::parse(source), None, "{source}");
        }
    }

    #[test]
    fn any_sequence_of_the_special_parts_can_be_read() {
        let parts = [
            "",
            "/dev/",
            "mapper/",
            "disk/by-id/dm-name-",
            "drbd/by-res/",
            "zvol/",
            "-",
            "--",
            "p1",
            "é",
            "-U",
        ];
        let triples = parts
            .iter()
            .flat_map(|a| parts.iter().flat_map(move |b| parts.map(|c| format!("/dev/{a}{b}{c}"))));
        for text in triples {
            let found = device(&text);
            assert!(found.0.starts_with("/dev/"), "{text}");
            assert!(found.pool().is_none() || found.volume_group().is_none(), "{text}");
        }
    }
}
