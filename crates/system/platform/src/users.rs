//! Users of this host and their groups, as its tables have them.

use std::fs;
use std::io;
use std::path::Path;

/// The cluster's own user, who may do what root may.
pub const CLUSTER_USER: &str = "hacluster";

/// Makes `hacluster` and its group the owners of a file or directory. Does nothing unless this process is root's and that user exists.
///
/// # Errors
/// The owner cannot be changed.
pub fn give_to_cluster_user(path: &Path) -> io::Result<()> {
    match Users::now().ids(CLUSTER_USER).filter(|_| rustix::process::geteuid().is_root()) {
        Some((user, group)) => std::os::unix::fs::chown(path, Some(user), Some(group)),
        None => Ok(()),
    }
}

/// The tables at one moment: an administrator may change them at any time.
pub struct Users {
    passwd: String,
    groups: String,
}

/// A line of `/etc/passwd`.
struct User<'a> {
    name: &'a str,
    id: u32,
    group: u32,
}

impl Users {
    /// The tables as they are now.
    #[must_use]
    pub fn now() -> Users {
        let read = |path| fs::read_to_string(path).unwrap_or_default();
        Users { passwd: read("/etc/passwd"), groups: read("/etc/group") }
    }

    fn all(&self) -> impl Iterator<Item = User<'_>> {
        self.passwd.lines().filter_map(|line| {
            let mut fields = line.split(':');
            let name = fields.next()?;
            Some(User { name, id: fields.nth(1)?.parse().ok()?, group: fields.next()?.parse().ok()? })
        })
    }

    /// The name of the user with this number.
    #[must_use]
    pub fn name(&self, id: u32) -> Option<&str> {
        self.all().find(|user| user.id == id).map(|user| user.name)
    }

    /// Numbers of a user and its primary group.
    #[must_use]
    pub fn ids(&self, name: &str) -> Option<(u32, u32)> {
        self.all().find(|user| user.name == name).map(|user| (user.id, user.group))
    }

    /// Names of the groups that a user is in: its primary one and those that list it.
    #[must_use]
    pub fn groups_of(&self, name: &str) -> Vec<String> {
        let own: Vec<u32> = self.ids(name).into_iter().map(|(_, group)| group).collect();
        self.groups(Some(name), &own)
    }

    /// Names of the groups of a process that runs in these, for a user whose name may be unknown.
    #[must_use]
    pub fn groups(&self, user: Option<&str>, own: &[u32]) -> Vec<String> {
        let is_in = |fields: &[&str]| {
            let is_own = fields.get(2).and_then(|id| id.parse().ok()).is_some_and(|id| own.contains(&id));
            let mut listed = fields.get(3).into_iter().flat_map(|names| names.split(','));
            is_own || user.is_some_and(|user| listed.any(|name| name.trim() == user))
        };
        let lines = self.groups.lines().map(|line| line.split(':').collect::<Vec<_>>());
        lines.filter(|fields| is_in(fields)).map(|fields| fields[0].to_owned()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn membership_is_by_primary_or_listed_group() {
        let users = Users {
            passwd: "root:x:0:0::/root:\nalice:x:1001:100::/:\nhacluster:x:90:189::/:".into(),
            groups: "root:x:0:\nhaclient:x:189:alice,bob\nusers:x:100:carol".into(),
        };
        assert_eq!(users.groups_of("alice"), ["haclient", "users"]);
        assert_eq!(users.groups_of("bob"), ["haclient"]);
        assert_eq!(users.groups_of("hacluster"), ["haclient"]);
        assert!(users.groups_of("nobody-here").is_empty());
        assert_eq!(users.groups(None, &[189, 7]), ["haclient"]);
        assert_eq!(users.groups(Some("carol"), &[0]), ["root", "users"]);
        assert_eq!((users.name(1001), users.ids("hacluster")), (Some("alice"), Some((90, 189))));
    }
}
