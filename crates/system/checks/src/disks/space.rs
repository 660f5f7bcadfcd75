//! How full a file system is.

use std::path::{Path, PathBuf};

use api::DiskSpace;

/// `None` unless a block device is mounted at `directory`. A network file system is not asked: a call that hangs there would
/// keep the cluster from unmounting it. `before` is the last result.
pub fn read(directory: &Path, before: Option<DiskSpace>) -> Option<DiskSpace> {
    let is_mounted =
        |path: &Path| has_device(&std::fs::read_to_string("/proc/mounts").unwrap_or_default(), path);
    let directory = resolved(directory);
    let found = is_mounted(&directory).then(|| rustix::fs::statvfs(&directory).ok())??;
    let (used, before) = (found.f_blocks.saturating_sub(found.f_bfree), before.unwrap_or_default());
    let usable = used + found.f_bavail;
    // after an unmount, the figures would be those of the file system around it
    is_mounted(&directory).then(|| DiskSpace {
        size_bytes: usable.saturating_mul(found.f_frsize) >> 20 << 20,
        used_percent: percent(used, usable, before.used_percent),
        inodes_used_percent: percent(
            found.f_files.saturating_sub(found.f_ffree),
            found.f_files,
            before.inodes_used_percent,
        ),
    })
}

/// Without the links in its parent, as in `/var/run/data`. The mount point itself is not touched.
fn resolved(directory: &Path) -> PathBuf {
    let real = || Some(directory.parent()?.canonicalize().ok()?.join(directory.file_name()?));
    real().unwrap_or_else(|| directory.to_owned())
}

fn has_device(mounts: &str, directory: &Path) -> bool {
    let mut all = mounts.lines().filter_map(|line| line.split_once(' '));
    let is_there = |rest: &str| {
        Path::new(&rest.split(' ').next().unwrap_or_default().replace("\\040", " ")) == directory
    };
    all.rfind(|(_, rest)| is_there(rest)).is_some_and(|(source, _)| source.starts_with("/dev/"))
}

/// Rounded up, as by `df`. It does not fall by a single point.
fn percent(used: u64, all: u64, before: u8) -> u8 {
    let now = u8::try_from((u128::from(used) * 100).div_ceil(all.max(1).into())).unwrap_or(100);
    if before.checked_sub(1) == Some(now) { before } else { now }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_mounted_block_device_is_asked() {
        let mounts = "/dev/vda / ext4 rw 0 0\n/dev/drbd0 /srv/my\\040data ext4 rw 0 0\n\
                      /dev/vdb /srv/covered ext4 rw 0 0\nnas:/export /srv/covered nfs4 rw 0 0\n";
        let all = ["/srv/my data/", "/srv/covered", "/srv/bare"].map(|it| has_device(mounts, Path::new(it)));
        assert_eq!(all, [true, false, false]);
        assert_eq!(read(tempfile::tempdir().unwrap().path(), None), None);
    }

    #[test]
    fn a_figure_near_the_limit_does_not_flap() {
        assert_eq!([891, 890, 880, 0].map(|used| percent(used, 1000, 90)), [90, 90, 88, 0]);
        assert_eq!(percent(0, 0, 0), 0);
    }
}
