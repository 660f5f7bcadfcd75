//! Who this host is, and the hosts that it trusts.

use std::io;

use serde::{Deserialize, Serialize};

use crate::certificates;
use crate::hosts::{Host, Hosts};
use crate::{Places, Secret, files, now};

/// Of the file; a later format gets a number of its own.
const FORMAT: u32 = 1;

/// What a host knows of itself and the others.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Identity {
    format: u32,
    /// The name by which the other hosts know this one.
    pub name: String,
    pub(crate) key: Secret,
    pub(crate) certificate: Secret,
    /// When the certificate was made.
    issued: i64,
    pub(crate) trust: Trust,
}

/// What makes a host one of several that trust each other. Every one of them may add more, so each has all of it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Trust {
    pub(crate) authority: Secret,
    pub(crate) authority_key: Secret,
    pub hosts: Hosts,
}

fn failed(error: rcgen::Error) -> io::Error {
    io::Error::other(format!("cannot create a key or certificate: {error}"))
}

impl Identity {
    /// The one of this host, made at the first time: then it trusts only itself.
    pub fn load(places: &Places) -> io::Result<Identity> {
        Identity::change(places, |_| Ok(()))
    }

    /// Changes it under a lock, and gives the result. Only what is changed is written.
    pub fn change(
        places: &Places,
        edit: impl FnOnce(&mut Identity) -> io::Result<()>,
    ) -> io::Result<Identity> {
        let is_guarded = crate::guard::is_active();
        let _lock = (!is_guarded).then(|| files::lock(&places.state())).transpose()?;
        let before: Option<Identity> = files::load(&places.identity())?;
        if let Some(format) = before.as_ref().map(|known| known.format).filter(|format| *format > FORMAT) {
            let path = places.identity();
            let text = format!("{}: format {format} is from a newer release of Systole", path.display());
            return Err(io::Error::other(text));
        }
        // under a guard a new identity is not stored
        let is_new = before.is_none() && !is_guarded;
        let mut identity = match before {
            Some(identity) => identity,
            None => Identity::new(&host_name())?,
        };
        let old = serde_json::to_string(&identity).map_err(io::Error::other)?;
        edit(&mut identity)?;
        if is_new || serde_json::to_string(&identity).map_err(io::Error::other)? != old {
            files::save(&places.identity(), &identity)?;
        }
        if !is_guarded && let Err(error) = crate::pcsd_hosts::update(places, identity.hosts()) {
            tracing::debug!(%error, "the copy of the known hosts was not updated");
        }
        Ok(identity)
    }

    fn new(name: &str) -> io::Result<Identity> {
        let key = certificates::new_key().map_err(failed)?;
        let authority_key = certificates::new_key().map_err(failed)?;
        let authority = certificates::authority(&authority_key).map_err(failed)?;
        let trust = Trust { authority, authority_key, hosts: Hosts::default() };
        let mut identity = Identity {
            format: FORMAT,
            name: name.to_owned(),
            key,
            certificate: Secret::default(),
            issued: 0,
            trust,
        };
        identity.renew()?;
        let entry = identity.entry(name, crate::PORT);
        identity.trust.hosts.add(name, entry);
        Ok(identity)
    }

    /// This host as the others are to know it.
    pub fn entry(&self, address: &str, port: u16) -> Host {
        let key = certificates::pin(self.certificate.bytes()).unwrap_or_default();
        Host { changed: now(), removed: false, address: address.to_owned(), port, key, was_remote: false }
    }

    /// Becomes one of other hosts, under the name that they have for it.
    pub(crate) fn adopt(&mut self, trust: Trust, name: &str) -> io::Result<()> {
        self.trust = trust;
        self.name = name.to_owned();
        self.renew()
    }

    /// Takes over what another host's list knows better, a new name for this host included.
    pub(crate) fn merge(&mut self, hosts: &Hosts) -> io::Result<()> {
        self.trust.hosts.merge(hosts);
        let is_gone = self.trust.hosts.get(&self.name).is_none();
        match self.trust.hosts.owner(&self.entry("", 0).key).filter(|_| is_gone) {
            Some(name) => {
                self.name = name.to_owned();
                self.renew()
            }
            None => Ok(()),
        }
    }

    /// Says where this host is reached, and how it is called.
    pub fn settle(&mut self, name: &str, address: &str) -> io::Result<()> {
        let port = self.trust.hosts.get(&self.name).map_or(crate::PORT, |host| host.port);
        let entry = self.entry(address, port);
        let is_same = |known: &Host| known.address == entry.address && known.key == entry.key;
        if self.name == name && self.trust.hosts.get(name).is_some_and(is_same) {
            return Ok(());
        }
        self.trust.hosts.add(name, entry);
        self.trust.hosts.forget_other_names(name);
        if self.name == name {
            return Ok(());
        }
        self.name = name.to_owned();
        self.renew()
    }

    /// Signs a new certificate for the same key.
    pub(crate) fn renew(&mut self) -> io::Result<()> {
        self.issued = now();
        self.certificate =
            certificates::certificate(&self.name, &self.key, &self.trust.authority_key, self.issued)
                .map_err(failed)?;
        Ok(())
    }

    /// Whether the certificate ends soon, or is of a time to come.
    pub(crate) fn is_stale(&self) -> bool {
        let days = (now() - self.issued) / (24 * 60 * 60 * 1000);
        !(0..certificates::LIFETIME_DAYS - certificates::RENEWAL_DAYS).contains(&days)
    }

    /// The last day of the certificate, for people.
    pub fn valid_until(&self) -> String {
        let end = self.issued + certificates::LIFETIME_DAYS * 24 * 60 * 60 * 1000;
        jiff::Timestamp::from_millisecond(end)
            .map(|end| end.strftime("%Y-%m-%d").to_string())
            .unwrap_or_default()
    }

    pub fn hosts(&self) -> &Hosts {
        &self.trust.hosts
    }

    /// The other hosts.
    pub fn others(&self) -> Vec<String> {
        self.trust.hosts.names().into_iter().filter(|name| *name != self.name).collect()
    }

    /// By what invitations and people recognize these hosts.
    pub fn fingerprint(&self) -> String {
        fingerprint(self.trust.authority.bytes())
    }
}

/// Half of the SHA-256: nobody can make another certificate for it.
pub(crate) fn fingerprint(authority: &[u8]) -> String {
    crate::secret::digest(authority)[..32].to_owned()
}

/// The address under which a host is trusted, or was as a remote node. No host is asked, and no identity is created.
pub fn known_address(places: &Places, name: &str) -> Option<String> {
    let identity = places.identity().exists().then(|| Identity::load(places))?.ok()?;
    Some(identity.hosts().get(name).or_else(|| identity.hosts().former_remote(name))?.address.clone())
}

/// What this machine calls itself.
pub fn host_name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_format_1_has_saved_is_opened() {
        let root = tempfile::tempdir().unwrap();
        let places = Places::below(root.path());
        std::fs::create_dir_all(places.state()).unwrap();
        std::fs::write(places.identity(), include_str!("../tests/state/identity-1.json")).unwrap();
        std::fs::write(places.invitations(), include_str!("../tests/state/invitations-1.json")).unwrap();
        let identity = Identity::change(&places, Identity::renew).unwrap();
        assert_eq!((identity.name.as_str(), identity.hosts().names()), ("node1", vec!["node1".to_owned()]));
        assert!(crate::invitation::invite(&places, &identity, 1000).is_ok());
    }

    #[test]
    fn keys_outlast_a_renewal_and_are_for_root_only() {
        use std::os::unix::fs::PermissionsExt;
        let root = tempfile::tempdir().unwrap();
        let places = Places::below(root.path());
        let first = Identity::load(&places).unwrap();
        let renewed = Identity::change(&places, Identity::renew).unwrap();
        assert_eq!(first.entry("a", 1).key, renewed.entry("a", 1).key);
        assert_eq!(first.hosts().owner(&first.entry("a", 1).key), Some(&*first.name));
        let mode = std::fs::metadata(places.identity()).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
        assert!(!renewed.is_stale() && !format!("{renewed:?}").contains(&hex::encode(renewed.key.bytes())));
    }
}
