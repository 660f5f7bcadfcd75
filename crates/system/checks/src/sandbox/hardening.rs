//! Reads the settings with which a hardened unit sees other files than the host does.

use std::io;
use std::path::{Path, PathBuf};

use platform::unit::Unit;

use super::identity;

/// The mounts of these settings cannot be imitated.
const UNSUPPORTED: [&str; 4] = ["RootImage", "MountImages", "ExtensionImages", "ExtensionDirectories"];

const BINDS: [&str; 2] = ["BindPaths", "BindReadOnlyPaths"];

const HOMES: [&str; 3] = ["/home", "/root", "/run/user"];

/// A source below these may appear only when the services of the unit's group start.
const VOLATILE: [&str; 4] = ["/dev", "/run", "/tmp", "/var/run"];

/// What the unit's `/` shows.
#[derive(Debug, PartialEq)]
pub(super) enum Root {
    Host,
    Empty,
    Directory(PathBuf),
}

/// What the unit sees at a path. Mounts at one path are made in this order.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Content {
    Empty,
    Bind { source: PathBuf, is_optional: bool },
    Inaccessible,
}

/// The files of a unit, as systemd would mount them. Nothing in it is read-only, because a test's writes are discarded anyway.
#[derive(Debug, PartialEq)]
pub(super) struct Layout {
    pub root: Root,
    /// By their paths below the root. Parents come first.
    pub mounts: Vec<(PathBuf, Content)>,
}

/// Whether the service has a user or files that exist only while it runs.
pub(super) fn is_hardened(unit: &Unit) -> bool {
    let others = ["RootDirectory", "TemporaryFileSystem", "InaccessiblePaths"];
    identity::is_dynamic(unit)
        || UNSUPPORTED.iter().chain(&others).any(|it| !unit.get(it).is_empty())
        || !binds(unit).is_ok_and(|all| !all.iter().any(moves_files))
}

/// A device does not count, such as the /dev/log in HAProxy's chroot.
fn moves_files((target, content): &(PathBuf, Content)) -> bool {
    matches!(content, Content::Bind { source, .. } if source != target && !source.starts_with("/dev"))
}

fn unsupported(setting: &str) -> io::Error {
    io::Error::other(format!("the unit's {setting}= cannot be applied to a test"))
}

/// systemd does not quote a path with spaces, so its second word is not absolute.
fn absolute(path: &str, setting: &str) -> io::Result<PathBuf> {
    if path.starts_with('/') { Ok(path.into()) } else { Err(unsupported(setting)) }
}

fn binds(unit: &Unit) -> io::Result<Vec<(PathBuf, Content)>> {
    let mut all = Vec::new();
    for setting in BINDS {
        for word in unit.list(setting) {
            let mut fields = word.trim_start_matches('-').split(':');
            let source = absolute(fields.next().unwrap_or_default(), setting)?;
            let target = fields.next().filter(|it| it.starts_with('/')).map_or(source.clone(), PathBuf::from);
            if target == Path::new("/") {
                return Err(unsupported(setting));
            }
            let is_optional = word.starts_with('-') || VOLATILE.iter().any(|it| source.starts_with(it));
            all.push((target, Content::Bind { source, is_optional }));
        }
    }
    Ok(all)
}

impl Layout {
    /// # Errors
    /// The unit has a setting that a test cannot have.
    pub fn of(unit: &Unit) -> io::Result<Layout> {
        if let Some(setting) = UNSUPPORTED.into_iter().find(|it| !unit.get(it).is_empty()) {
            return Err(unsupported(setting));
        }
        let mut root = match unit.get("RootDirectory") {
            "" | "/" => Root::Host,
            directory => Root::Directory(directory.into()),
        };
        let mut mounts = Vec::new();
        for word in unit.list("TemporaryFileSystem") {
            match absolute(word.split(':').next().unwrap_or_default(), "TemporaryFileSystem")? {
                path if path == Path::new("/") => root = Root::Empty,
                path => mounts.push((path, Content::Empty)),
            }
        }
        if unit.get("ProtectHome") == "tmpfs" {
            mounts.extend(HOMES.map(|it| (it.into(), Content::Empty)));
        }
        let hides_files = root != Root::Host || !mounts.is_empty();
        mounts.extend(binds(unit)?.into_iter().filter(|it| hides_files || moves_files(it)));
        let from_host = |path: PathBuf| (path.clone(), Content::Bind { source: path, is_optional: true });
        if hides_files {
            let settings =
                unit.list("ConfigurationDirectory").into_iter().map(|it| Path::new("/etc").join(it));
            mounts.extend(identity::directories(unit).into_iter().chain(settings).map(from_host));
        }
        if root != Root::Host {
            mounts.extend(["/dev", "/sys"].map(|it| from_host(it.into())));
            mounts.push(("/proc".into(), Content::Empty));
        }
        if unit.get("ProtectHome") == "yes" {
            mounts.extend(HOMES.map(|it| (it.into(), Content::Inaccessible)));
        }
        for word in unit.list("InaccessiblePaths") {
            let path = word.trim_start_matches('-');
            // without `+`, the path lies outside the unit's root directory
            if path.starts_with('+') || !matches!(root, Root::Directory(_)) {
                mounts.push((
                    absolute(path.trim_start_matches('+'), "InaccessiblePaths")?,
                    Content::Inaccessible,
                ));
            }
        }
        mounts.sort();
        Ok(Layout { root, mounts })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mounts(settings: &str) -> String {
        let describe = |(target, content): (PathBuf, Content)| match content {
            Content::Bind { source, is_optional } => {
                format!("{}={}{}", target.display(), source.display(), if is_optional { "?" } else { "" })
            }
            other => format!("{}={other:?}", target.display()),
        };
        Vec::from_iter(Layout::of(&Unit::parse(settings)).unwrap().mounts.into_iter().map(describe)).join(" ")
    }

    #[test]
    fn only_a_unit_with_other_files_or_a_transient_user_is_hardened() {
        for (settings, expected) in [
            ("User=www-data\nDynamicUser=no\nProtectHome=yes\nRootDirectory=", false),
            ("BindReadOnlyPaths=/dev/log:/var/lib/haproxy/dev/log:rbind", false),
            ("BindPaths=/srv:/srv:rbind", false),
            ("BindPaths=-/srv:/mnt:rbind", true),
            ("BindPaths=/my files:/mnt", true),
            ("DynamicUser=yes", true),
            ("RootDirectory=/srv/root", true),
            ("RootImage=/srv/root.raw", true),
            ("TemporaryFileSystem=/var:ro", true),
        ] {
            assert_eq!(is_hardened(&Unit::parse(settings)), expected, "{settings}");
        }
    }

    #[test]
    fn parents_are_mounted_first_and_hidden_directories_are_brought_back() {
        assert_eq!(
            mounts("BindPaths=/a:/mnt/x:rbind /same:/same\nBindReadOnlyPaths=-/b:/mnt /run/php:/php"),
            "/mnt=/b? /mnt/x=/a /php=/run/php?"
        );
        assert_eq!(
            mounts(
                "TemporaryFileSystem=/var:ro\nBindPaths=/var/www\nStateDirectory=shop\nInaccessiblePaths=-/opt"
            ),
            "/opt=Inaccessible /var=Empty /var/lib/shop=/var/lib/shop? /var/www=/var/www"
        );
        assert_eq!(
            mounts("RootDirectory=/srv/root\nInaccessiblePaths=/outside +/inside"),
            "/dev=/dev? /inside=Inaccessible /proc=Empty /sys=/sys?"
        );
    }

    #[test]
    fn a_setting_that_cannot_be_applied_is_named() {
        for settings in
            ["RootImage=/a.raw", "BindPaths=/my files:/mnt", "BindPaths=/a:/", "MountImages=/a:/b"]
        {
            let error = Layout::of(&Unit::parse(settings)).unwrap_err().to_string();
            assert!(error.contains(settings.split_once('/').unwrap().0), "{error}");
        }
    }
}
