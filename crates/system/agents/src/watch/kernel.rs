//! The host's addresses and mounts. The kernel's notifications are not parsed: each one has the table read again.

use std::collections::BTreeSet;
use std::io;
use std::net::IpAddr;
use std::os::fd::OwnedFd;
use std::path::Path;

use rustix::net::netlink::SocketAddrNetlink;
use rustix::net::{AddressFamily, SocketFlags, SocketType};
use tokio::io::Interest;
use tokio::io::unix::AsyncFd;
use tokio::sync::{Mutex, watch};

const MOUNT_TABLE: &str = "/proc/self/mountinfo";

type Entries = BTreeSet<String>;

/// Shared by all watchers.
pub(super) struct KernelTable {
    subscribe: fn() -> io::Result<(OwnedFd, Interest)>,
    read: fn() -> io::Result<Entries>,
    entries: watch::Sender<Entries>,
    /// Held by the watcher that follows the table for the others.
    leader: Mutex<()>,
}

impl KernelTable {
    /// The addresses of links that are up and have a carrier.
    pub fn addresses() -> KernelTable {
        KernelTable {
            subscribe: netlink,
            read: addresses,
            entries: Default::default(),
            leader: Mutex::default(),
        }
    }

    pub fn mounts() -> KernelTable {
        let subscribe = || Ok((std::fs::File::open(MOUNT_TABLE)?.into(), Interest::PRIORITY));
        KernelTable { subscribe, read: mounts, entries: Default::default(), leader: Mutex::default() }
    }

    /// `None` if the entry is missing to begin with, or the table cannot be followed.
    pub async fn wait_for_loss(&self, key: &str, on_found: impl FnOnce()) -> Option<()> {
        let mut entries = self.entries.subscribe();
        (self.read)().ok()?.get(key)?;
        on_found();
        let lost =
            async { while entries.changed().await.is_ok() && entries.borrow_and_update().contains(key) {} };
        tokio::select! {
            () = lost => Some(()),
            Err(error) = self.follow() => {
                tracing::warn!(%error, key, "fast detection cannot follow the kernel's notifications");
                None
            }
        }
    }

    async fn follow(&self) -> io::Result<()> {
        let _leader = self.leader.lock().await;
        let (descriptor, interest) = (self.subscribe)()?;
        // SAFETY: an OwnedFd names the same open descriptor for its whole life
        let descriptor = unsafe { AsyncFd::register_with_interest(descriptor, interest) }?;
        loop {
            self.entries.send_replace((self.read)()?);
            // limits the work during a flood of changes
            tokio::time::sleep(super::SETTLING_TIME).await;
            descriptor.ready(interest).await?.clear_ready();
            // an overflow of the socket only means that there were more changes
            let discard = || {
                matches!(
                    rustix::io::read(descriptor.get_ref(), &mut [0; 1]),
                    Ok(1) | Err(rustix::io::Errno::NOBUFS)
                )
            };
            while interest.is_readable() && discard() {}
        }
    }
}

fn netlink() -> io::Result<(OwnedFd, Interest)> {
    let flags = SocketFlags::CLOEXEC | SocketFlags::NONBLOCK;
    let socket = rustix::net::socket_with(AddressFamily::NETLINK, SocketType::RAW, flags, None)?;
    let groups = libc::RTMGRP_LINK | libc::RTMGRP_IPV4_IFADDR | libc::RTMGRP_IPV6_IFADDR;
    rustix::net::bind(&socket, &SocketAddrNetlink::new(0, groups.cast_unsigned()))?;
    Ok((socket, Interest::READABLE))
}

fn addresses() -> io::Result<Entries> {
    let mut first = std::ptr::null_mut();
    // SAFETY: the list is valid until it is freed, and the family of each address tells its type
    unsafe {
        if libc::getifaddrs(&raw mut first) != 0 {
            return Err(io::Error::last_os_error());
        }
        let address = |it: &libc::ifaddrs| match i32::from(it.ifa_addr.as_ref()?.sa_family) {
            libc::AF_INET => {
                Some(IpAddr::from((*it.ifa_addr.cast::<libc::sockaddr_in>()).sin_addr.s_addr.to_ne_bytes()))
            }
            libc::AF_INET6 => {
                Some(IpAddr::from((*it.ifa_addr.cast::<libc::sockaddr_in6>()).sin6_addr.s6_addr))
            }
            _ => None,
        };
        let all = std::iter::successors(first.as_ref(), |it| it.ifa_next.as_ref());
        let running = all.filter(|it| it.ifa_flags & libc::IFF_RUNNING.cast_unsigned() != 0);
        let found = running.filter_map(address).map(|it| it.to_string()).collect();
        libc::freeifaddrs(first);
        Ok(found)
    }
}

fn mounts() -> io::Result<Entries> {
    let table = std::fs::read(MOUNT_TABLE)?;
    Ok(String::from_utf8_lossy(&table)
        .lines()
        .filter_map(|line| line.split(' ').nth(4).map(platform::mounts::unescape))
        .collect())
}

/// A directory as the mount table names it.
pub(super) async fn mount_key(directory: &Path) -> Option<String> {
    Some(tokio::fs::canonicalize(directory).await.ok()?.to_string_lossy().into_owned())
}
