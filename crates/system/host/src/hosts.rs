//! The hosts that trust each other. Each keeps the list, and two lists become one whoever was away meanwhile: of two
//! entries for a name the later one counts, also if it says that the host was removed.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hosts(BTreeMap<String, Host>);

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Host {
    /// When this entry was made: milliseconds since 1970-01-01 UTC.
    pub changed: i64,
    /// It was a member once, and its key is refused.
    #[serde(default)]
    pub removed: bool,
    /// Where its service is reached.
    pub address: String,
    pub port: u16,
    /// Digest of its public key.
    pub key: String,
    /// It was removed as a remote node, and can be added as one again without a login. Releases up to 0.4.0 drop this; as
    /// the last field, it decides a merge with their copy.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub was_remote: bool,
}

impl Hosts {
    pub fn get(&self, name: &str) -> Option<&Host> {
        self.0.get(name).filter(|host| !host.removed)
    }

    /// Members with their names.
    pub fn members(&self) -> impl Iterator<Item = (&str, &Host)> {
        self.0.iter().filter(|(_, host)| !host.removed).map(|(name, host)| (name.as_str(), host))
    }

    pub fn names(&self) -> Vec<String> {
        self.members().map(|(name, _)| name.to_owned()).collect()
    }

    /// The member with this name, or at this address.
    pub fn find(&self, place: &str) -> Option<&str> {
        let at =
            |address: &str| self.members().find(|(name, host)| *name == address || host.address == address);
        let resolved = || crate::facts::resolve(place).addresses.iter().find_map(|one| at(&one.to_string()));
        at(place).or_else(resolved).map(|(name, _)| name)
    }

    /// Who has this key.
    pub fn owner(&self, key: &str) -> Option<&str> {
        self.members().find(|(_, host)| host.key == key).map(|(name, _)| name)
    }

    /// Who had this key last, if it was removed and not added again since.
    pub fn former_owner(&self, key: &str) -> Option<&str> {
        let last = self.0.iter().filter(|(_, host)| host.key == key).max_by_key(|(_, host)| host.changed);
        last.filter(|_| self.owner(key).is_none()).map(|(name, _)| name.as_str())
    }

    /// Adds a host, or says anew where it is. The entry is later than any that was there.
    pub fn add(&mut self, name: &str, mut host: Host) {
        host.changed = host.changed.max(self.0.get(name).map_or(0, |old| old.changed + 1));
        self.0.insert(name.to_owned(), host);
    }

    /// Takes hosts out whose key has another name now.
    pub fn forget_other_names(&mut self, name: &str) {
        let key = self.0.get(name).map(|host| host.key.clone());
        self.0.retain(|known, host| known == name || Some(&host.key) != key.as_ref());
    }

    pub fn rename(&mut self, old: &str, new: &str, now: i64) {
        if let Some(host) = self.get(old).cloned() {
            self.remove(old, now);
            self.add(new, Host { changed: now, ..host });
        }
    }

    pub fn remove(&mut self, name: &str, now: i64) -> bool {
        self.take_out(name, now, false)
    }

    /// Refuses the key of a remote node that was removed.
    pub(crate) fn remove_remote(&mut self, name: &str, now: i64) {
        self.take_out(name, now, true);
    }

    fn take_out(&mut self, name: &str, now: i64, was_remote: bool) -> bool {
        let Some(host) = self.0.get_mut(name).filter(|host| !host.removed || host.was_remote) else {
            return false;
        };
        (host.removed, host.was_remote, host.changed) = (true, was_remote, now.max(host.changed + 1));
        true
    }

    pub fn former_remote(&self, name: &str) -> Option<&Host> {
        self.0.get(name).filter(|host| host.was_remote)
    }

    /// Undoes [`Hosts::remove_remote`], and says whether there was anything to undo.
    pub(crate) fn restore_remote(&mut self, name: &str, now: i64) -> bool {
        let former = self.former_remote(name).cloned();
        former
            .map(|host| self.add(name, Host { changed: now, removed: false, was_remote: false, ..host }))
            .is_some()
    }

    /// Takes over what the other list knows better. Equal times are settled by the rest of the entry, so that all
    /// hosts decide alike.
    pub fn merge(&mut self, other: &Hosts) {
        for (name, host) in &other.0 {
            if self.0.get(name).is_none_or(|known| known < host) {
                self.0.insert(name.clone(), host.clone());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn host(changed: i64, key: &str) -> Host {
        Host {
            changed,
            removed: false,
            address: "10.0.0.1".to_owned(),
            port: crate::PORT,
            key: key.to_owned(),
            was_remote: false,
        }
    }

    #[test]
    fn lists_become_one_in_any_order() {
        let (mut here, mut there) = (Hosts::default(), Hosts::default());
        here.add("a", host(1, "ka"));
        here.add("b", host(1, "kb"));
        there.merge(&here);
        there.remove("b", 5);
        here.add("c", host(3, "kc"));
        let (mut one, mut other) = (here.clone(), there.clone());
        one.merge(&there);
        other.merge(&here);
        assert_eq!(one, other);
        assert_eq!(one.names(), ["a", "c"]);
        assert!(one.former_owner("kb") == Some("b") && one.owner("kb").is_none());
    }

    #[test]
    fn a_host_that_comes_back_with_a_new_key_is_known_by_that() {
        let mut hosts = Hosts::default();
        hosts.add("a", host(9, "old"));
        hosts.remove("a", 2);
        hosts.add("a", host(3, "new"));
        assert_eq!((hosts.owner("new"), hosts.owner("old")), (Some("a"), None));
        assert_eq!(hosts.get("a").map(|host| host.changed), Some(11));
    }
}
