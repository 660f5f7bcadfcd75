//! Every file that the service and its commands touch.

use std::io;
use std::path::{Path, PathBuf};

use change::corosync::{self, Section};

use crate::files::named;

/// The files of a host.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Places {
    root: PathBuf,
    corosync_conf: PathBuf,
}

impl Places {
    /// Those of this machine. Like Corosync, it obeys `COROSYNC_MAIN_CONFIG_FILE`.
    pub fn system() -> Places {
        let usual = Places::below(Path::new("/"));
        let given = std::env::var_os("COROSYNC_MAIN_CONFIG_FILE").and_then(|it| std::path::absolute(it).ok());
        Places { corosync_conf: given.unwrap_or(usual.corosync_conf), ..usual }
    }

    /// The usual ones below a directory.
    pub fn below(root: &Path) -> Places {
        Places { root: root.to_owned(), corosync_conf: root.join("etc/corosync/corosync.conf") }
    }

    pub(crate) fn at(&self, path: &str) -> PathBuf {
        self.root.join(path.trim_start_matches('/'))
    }

    /// The cluster's configuration and keys, apart from the CIB.
    pub(crate) fn guarded(&self) -> Vec<PathBuf> {
        let folders =
            [self.at("etc/corosync"), self.at("etc/pacemaker"), self.booth(), self.secrets(), self.state()];
        folders.into_iter().chain(self.sbd_settings()).chain([self.corosync_conf()]).collect()
    }

    /// Of root alone.
    pub fn state(&self) -> PathBuf {
        self.at("var/lib/systole/host")
    }

    /// Name, keys and known hosts.
    pub fn identity(&self) -> PathBuf {
        self.state().join("identity.json")
    }

    pub fn invitations(&self) -> PathBuf {
        self.state().join("invitations.json")
    }

    /// What an unfinished setup has begun with.
    pub fn draft(&self) -> PathBuf {
        self.state().join("setup.json")
    }

    /// The name has the version of the format.
    pub(crate) fn saved_nodes(&self) -> PathBuf {
        self.state().join("saved-nodes-1.json")
    }

    pub(crate) fn pcsd_hosts(&self) -> PathBuf {
        self.at("var/lib/pcsd/known-hosts")
    }

    /// Whether the package `systole-pcs` is installed.
    pub(crate) fn has_own_pcs(&self) -> bool {
        self.at("usr/sbin/pcs").read_link().is_ok_and(|target| target.ends_with("systole"))
    }

    /// Who is changing the membership at present.
    pub fn turn(&self) -> PathBuf {
        self.state().join("turn.json")
    }

    /// The API of this host's daemon.
    pub(crate) fn socket(&self) -> PathBuf {
        self.at(&platform::Paths::system().socket.to_string_lossy())
    }

    /// It does not survive a reboot.
    pub(crate) fn boot_mark(&self) -> PathBuf {
        self.at("run/systole-roll-reboot")
    }

    /// What was the configuration of the cluster that this host left last.
    pub fn former(&self) -> PathBuf {
        self.state().join("former")
    }

    pub fn corosync_conf(&self) -> PathBuf {
        self.corosync_conf.clone()
    }

    /// This host's `corosync.conf`, whose comments may be in any encoding, with the [names](crate::node_names) that it lacks.
    ///
    /// # Errors
    /// It cannot be read, or is invalid (`InvalidData`).
    pub fn read_corosync_conf(&self) -> io::Result<Section> {
        let path = self.corosync_conf();
        let bytes = std::fs::read(&path).map_err(named(&path))?;
        let parsed = corosync::parse(&String::from_utf8_lossy(&bytes));
        let mut conf = parsed.map_err(|why| named(&path)(io::Error::new(io::ErrorKind::InvalidData, why)))?;
        crate::node_names::complete(self, &mut conf);
        Ok(conf)
    }

    pub fn corosync_key(&self) -> PathBuf {
        self.at("etc/corosync/authkey")
    }

    pub fn pacemaker_key(&self) -> PathBuf {
        self.at("etc/pacemaker/authkey")
    }

    /// Exists after the other hosts have said that this one was removed.
    pub fn removed(&self) -> PathBuf {
        self.state().join("removed")
    }

    /// The NSS database of the quorum device's client.
    pub fn device_certificates(&self) -> PathBuf {
        self.at("etc/corosync/qdevice/net/nssdb")
    }

    /// The NSS database of the quorum device's server.
    pub fn qnetd_certificates(&self) -> PathBuf {
        self.at("etc/corosync/qnetd/nssdb")
    }

    pub fn sbd_settings(&self) -> [PathBuf; 2] {
        [self.at("etc/default/sbd"), self.at("etc/sysconfig/sbd")]
    }

    pub fn booth(&self) -> PathBuf {
        self.at("etc/booth")
    }

    pub fn secrets(&self) -> PathBuf {
        self.at("var/lib/pacemaker/lrm/secrets")
    }

    pub fn cib(&self) -> PathBuf {
        self.at("var/lib/pacemaker/cib")
    }

    /// What the cluster manager keeps of its cluster beside the CIB.
    pub fn manager(&self) -> PathBuf {
        self.at("var/lib/systole")
    }

    /// Where Corosync's log goes: RPM systems have another directory than Debian.
    pub fn corosync_log(&self) -> &'static str {
        if self.at("var/log/cluster").is_dir() { "/var/log/cluster" } else { "/var/log/corosync" }
    }
}
