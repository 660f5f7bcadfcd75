//! This host's interfaces and addresses.

use std::collections::BTreeSet;
use std::ffi::CStr;
use std::net::IpAddr;

#[derive(Debug, Default)]
pub(crate) struct Network {
    pub interfaces: BTreeSet<String>,
    /// Each with its mask; without loopback addresses.
    pub addresses: Vec<(IpAddr, IpAddr)>,
}

impl Network {
    /// `None` if the kernel does not say.
    pub fn of_host() -> Option<Network> {
        let (mut first, mut found) = (std::ptr::null_mut(), Network::default());
        // SAFETY: the list is only read between these two calls, and its pointers are null or valid
        unsafe {
            if libc::getifaddrs(&mut first) != 0 {
                return None;
            }
            for entry in std::iter::successors(first.as_ref(), |it| it.ifa_next.as_ref()) {
                found.interfaces.insert(CStr::from_ptr(entry.ifa_name).to_string_lossy().into_owned());
                found.addresses.extend(
                    address(entry.ifa_addr).zip(address(entry.ifa_netmask)).filter(|it| !it.0.is_loopback()),
                );
            }
            libc::freeifaddrs(first);
        }
        Some(found)
    }

    pub fn has_network_of(&self, wanted: IpAddr) -> bool {
        let bits = |address| match address {
            IpAddr::V4(it) => u128::from(it.to_bits()),
            IpAddr::V6(it) => it.to_bits(),
        };
        self.addresses.iter().any(|(own, mask)| {
            own.is_ipv4() == wanted.is_ipv4() && (bits(*own) ^ bits(wanted)) & bits(*mask) == 0
        })
    }
}

/// # Safety
/// The pointer is null, or leads to an address of the family that it names.
unsafe fn address(raw: *const libc::sockaddr) -> Option<IpAddr> {
    // SAFETY: see above
    unsafe {
        match i32::from(raw.as_ref()?.sa_family) {
            libc::AF_INET => {
                Some(raw.cast::<libc::sockaddr_in>().read_unaligned().sin_addr.s_addr.to_ne_bytes().into())
            }
            libc::AF_INET6 => {
                Some(raw.cast::<libc::sockaddr_in6>().read_unaligned().sin6_addr.s6_addr.into())
            }
            _ => None,
        }
    }
}
