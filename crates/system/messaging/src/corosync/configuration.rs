//! Nodes and names as Corosync has them in force (rule 4.20.2).

use std::cell::Cell;
use std::collections::BTreeMap;
use std::ffi::{CStr, c_char, c_int, c_void};

use cluster::{NodeId, Peer};
use platform::users::{CLUSTER_USER, Users};

use super::calls::{Calls, Waker, wait};
use super::ffi::{self, CmapValue, Code, DISPATCH_ALL, Handle};
use super::keys::Keys;

/// How the keys of the node list begin.
const NODES: &CStr = c"nodelist.node.";

/// What a node must know of Corosync's configuration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Configuration {
    pub local: Peer,
    pub peers: Vec<Peer>,
    pub cluster_name: Option<String>,
}

thread_local! {
    /// The node list was changed, as the callback heard within the call to dispatch that is under way.
    static CHANGED: Cell<bool> = const { Cell::new(false) };
}

extern "C" fn changed(
    _: Handle,
    _: Handle,
    _: i32,
    _: *const c_char,
    _: CmapValue,
    _: CmapValue,
    _: *mut c_void,
) {
    CHANGED.set(true);
}

/// Corosync's configuration, which may be changed and loaded again at any time.
pub(super) struct Connection {
    keys: Keys,
    descriptor: c_int,
    local: u32,
}

impl Connection {
    /// Connects, and has changes of the node list announced from now on; `local` is this node's id.
    pub fn open(cmap: &'static ffi::Cmap, local: u32) -> Result<Connection, Code> {
        let keys = Keys::open(cmap)?;
        let (handle, mut watch, mut descriptor) = (keys.handle, 0, -1);
        // SAFETY: all pointers live through the calls; the callback uses no data of its own
        unsafe {
            let (below, data) = (NODES.as_ptr(), std::ptr::null_mut());
            (cmap.track_add)(handle, below, ffi::CMAP_ALL_BELOW, changed, data, &mut watch).result()?;
            (cmap.fd_get)(handle, &mut descriptor).result()?;
        }
        Ok(Connection { keys, descriptor, local })
    }

    /// Lets `hacluster` use Corosync's tools, as alert agents and exporters do. Pacemaker admits its whole group, but a client
    /// of Corosync can stop nodes and broadcast, which would bypass ACLs.
    pub fn admit_cluster_user(&self) {
        if let Some((user, _)) = Users::now().ids(CLUSTER_USER)
            && let Err(code) = self.keys.admit(user)
        {
            tracing::warn!(?code, "cannot give {CLUSTER_USER} access to Corosync");
        }
    }

    /// The configuration that is in force. `own_name`: what this node is called if nothing there says it.
    pub fn read(&self, own_name: &str) -> Result<Configuration, Code> {
        let mut entries: BTreeMap<String, BTreeMap<String, String>> = BTreeMap::new();
        for key in self.keys.below(NODES)? {
            let mut words = key.splitn(4, '.').skip(2);
            if let (Some(index), Some(name), Some(value)) = (words.next(), words.next(), self.keys.text(&key))
            {
                entries.entry(index.to_owned()).or_default().insert(name.to_owned(), value);
            }
        }
        let cluster_name = self.keys.text("totem.cluster_name").filter(|name| !name.is_empty());
        Ok(assemble(entries.into_values().collect(), self.local, cluster_name, own_name))
    }

    /// Tells each new node list until Corosync is gone or the engine is closed. The loss is told by the others.
    pub fn run(self, mut known: Configuration, calls: &Calls, waker: &Waker, tell: impl Fn(Vec<Peer>)) {
        let mut stale = false;
        while !waker.is_closed() {
            wait(&[self.descriptor], waker, if stale { super::RETRY } else { super::SIGN_OF_LIFE * 10 });
            let Ok(news) = calls.during(|| self.hear()) else { return };
            stale |= news;
            if !stale {
                continue;
            }
            let read = calls.during(|| self.read(&known.local.name));
            // what was read in the midst of a change is not the whole of it, and the rest is announced by now
            match (read, calls.during(|| self.hear())) {
                (Ok(now), Ok(false)) => {
                    stale = false;
                    if now.peers != known.peers {
                        tell(now.peers.clone());
                        known.peers = now.peers;
                    }
                }
                (Err(code), _) if !code.is_passing() => return,
                _ => {}
            }
        }
    }

    /// Whether the node list has changed since the last call.
    fn hear(&self) -> Result<bool, Code> {
        // SAFETY: the handle is open
        let code = unsafe { (self.keys.cmap.dispatch)(self.keys.handle, DISPATCH_ALL) };
        code.result().or_else(|code| if code.is_passing() { Ok(()) } else { Err(code) })?;
        Ok(CHANGED.take())
    }
}

pub(super) fn host_name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

/// A node is called by its `name`; else by its address, if that is a name; the own one else as its host.
fn assemble(
    entries: Vec<BTreeMap<String, String>>,
    local: u32,
    cluster_name: Option<String>,
    host_name: &str,
) -> Configuration {
    let mut peers: Vec<Peer> = Vec::new();
    for entry in entries {
        let Some(id) = entry.get("nodeid").and_then(|id| id.parse().ok()) else { continue };
        let name = entry.get("name").cloned().or_else(|| {
            let address = entry.get("ring0_addr")?;
            let is_name = address.parse::<std::net::IpAddr>().is_err();
            is_name.then(|| address.clone())
        });
        let name = name.or_else(|| (id == local).then(|| host_name.to_owned()));
        if let Some(name) = name {
            peers.push(Peer { id: NodeId(id), name: name.into() });
        }
    }
    let own = peers.iter().find(|peer| peer.id.0 == local).cloned();
    let own = own.unwrap_or_else(|| {
        let own = Peer { id: NodeId(local), name: host_name.into() };
        peers.push(own.clone());
        own
    });
    peers.sort_by_key(|peer| peer.id);
    Configuration { local: own, peers, cluster_name }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(pairs: &[(&str, &str)]) -> BTreeMap<String, String> {
        pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
    }

    #[test]
    fn names_come_from_name_then_address_then_host() {
        let entries = vec![
            entry(&[("nodeid", "3"), ("ring0_addr", "10.0.0.3"), ("name", "c")]),
            entry(&[("nodeid", "1"), ("ring0_addr", "10.0.0.1")]),
            entry(&[("nodeid", "2"), ("ring0_addr", "b.example.org")]),
            entry(&[("nodeid", "4"), ("ring0_addr", "fd00::4")]),
        ];
        let read = assemble(entries, 1, None, "here");
        let names: Vec<(u32, &str)> = read.peers.iter().map(|peer| (peer.id.0, &*peer.name)).collect();
        assert_eq!(names, [(1, "here"), (2, "b.example.org"), (3, "c")]);
        assert_eq!(read.local.name, "here");
    }

    #[test]
    fn without_a_node_list_the_host_stands_for_itself() {
        let read = assemble(Vec::new(), 7, Some("x".into()), "here");
        assert_eq!(read.peers, [Peer { id: NodeId(7), name: "here".into() }]);
    }
}
