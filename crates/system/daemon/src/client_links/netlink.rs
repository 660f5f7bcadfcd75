//! Reads the interfaces from the kernel. Unlike sysfs, netlink has each device's kind, and always shows this network namespace.

use std::io;
use std::net::IpAddr;
use std::os::fd::OwnedFd;

use rustix::net::netlink::SocketAddrNetlink;
use rustix::net::{AddressFamily, SocketFlags, SocketType};
use tokio::io::Interest;
use tokio::io::unix::AsyncFd;

use super::interfaces::{Address, Host, Interface};

/// The sizes of `nlmsghdr`, `ifinfomsg` and `ifaddrmsg`.
const HEADER: usize = 16;
const LINK_HEADER: usize = 16;
const ADDRESS_HEADER: usize = 8;

/// The kernel sends a dump in parts of at most 32 KiB.
const BUFFER: usize = 64 << 10;

/// An attribute's type without the flags for nesting and byte order.
const TYPE_MASK: u16 = 0x3fff;

fn socket(flags: SocketFlags) -> io::Result<OwnedFd> {
    Ok(rustix::net::socket_with(AddressFamily::NETLINK, SocketType::RAW, flags | SocketFlags::CLOEXEC, None)?)
}

/// Signals each change of a link or an address.
pub(super) struct Notifications(AsyncFd<OwnedFd>);

impl Notifications {
    pub fn open() -> io::Result<Notifications> {
        let socket = socket(SocketFlags::NONBLOCK)?;
        let groups = libc::RTMGRP_LINK | libc::RTMGRP_IPV4_IFADDR | libc::RTMGRP_IPV6_IFADDR;
        rustix::net::bind(&socket, &SocketAddrNetlink::new(0, groups.cast_unsigned()))?;
        // SAFETY: an OwnedFd names the same open descriptor for its whole life
        Ok(Notifications(unsafe { AsyncFd::register_with_interest(socket, Interest::READABLE) }?))
    }

    pub async fn next(&self) {
        if let Ok(mut ready) = self.0.readable().await {
            ready.clear_ready();
        }
        // an overflow of the socket only means that there were more changes
        while matches!(
            rustix::io::read(self.0.get_ref(), &mut [0; 1]),
            Ok(1) | Err(rustix::io::Errno::NOBUFS)
        ) {}
    }
}

pub(super) fn read() -> io::Result<Host> {
    Ok(Host {
        interfaces: dump(libc::RTM_GETLINK, LINK_HEADER, interface)?,
        addresses: dump(libc::RTM_GETADDR, ADDRESS_HEADER, address)?,
    })
}

fn field<const N: usize>(bytes: &[u8], at: usize) -> Option<[u8; N]> {
    bytes.get(at..)?.first_chunk().copied()
}

fn number(bytes: &[u8], at: usize) -> Option<u32> {
    field(bytes, at).map(u32::from_ne_bytes)
}

fn dump<T>(request: u16, body: usize, parse: fn(&[u8]) -> Option<T>) -> io::Result<Vec<T>> {
    let (socket, mut message) = (socket(SocketFlags::empty())?, vec![0; HEADER + body]);
    message[..4].copy_from_slice(&((HEADER + body) as u32).to_ne_bytes());
    message[4..6].copy_from_slice(&request.to_ne_bytes());
    message[6..8].copy_from_slice(&((libc::NLM_F_REQUEST | libc::NLM_F_DUMP) as u16).to_ne_bytes());
    rustix::io::write(&socket, &message)?;
    let (mut found, mut buffer) = (Vec::new(), vec![0; BUFFER]);
    loop {
        let length = rustix::io::retry_on_intr(|| rustix::io::read(&socket, &mut buffer[..]))?;
        let mut rest = &buffer[..length];
        while let Some((size, kind)) = number(rest, 0).zip(field(rest, 4).map(u16::from_ne_bytes)) {
            let body = rest.get(HEADER..size as usize).ok_or(io::ErrorKind::InvalidData)?;
            match i32::from(kind) {
                libc::NLMSG_DONE => return Ok(found),
                libc::NLMSG_ERROR => {
                    return Err(io::Error::from_raw_os_error(-field(body, 0).map_or(0, i32::from_ne_bytes)));
                }
                _ => found.extend(parse(body)),
            }
            rest = rest.get((size as usize).next_multiple_of(4)..).unwrap_or_default();
        }
    }
}

fn attribute(mut rest: &[u8], wanted: u16) -> Option<&[u8]> {
    loop {
        let size = usize::from(u16::from_ne_bytes(field(rest, 0)?));
        let value = rest.get(4..size)?;
        if u16::from_ne_bytes(field(rest, 2)?) & TYPE_MASK == wanted {
            return Some(value);
        }
        rest = rest.get(size.next_multiple_of(4)..)?;
    }
}

fn interface(body: &[u8]) -> Option<Interface> {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim_end_matches('\0').to_owned();
    let (flags, attributes) = (number(body, 8)?.cast_signed(), body.get(LINK_HEADER..)?);
    let get = |kind| attribute(attributes, kind);
    let kind = get(libc::IFLA_LINKINFO).and_then(|it| attribute(it, libc::IFLA_INFO_KIND));
    Some(Interface {
        index: number(body, 4)?,
        name: text(get(libc::IFLA_IFNAME)?),
        kind: kind.map(text).unwrap_or_default(),
        // IFF_RUNNING follows the carrier only after up to a second
        is_running: flags & (libc::IFF_LOWER_UP | libc::IFF_DORMANT) == libc::IFF_LOWER_UP,
        master: get(libc::IFLA_MASTER).and_then(|it| number(it, 0)),
        link: get(libc::IFLA_LINK)
            .filter(|_| get(libc::IFLA_LINK_NETNSID).is_none())
            .and_then(|it| number(it, 0)),
    })
}

fn address(body: &[u8]) -> Option<Address> {
    let attributes = body.get(ADDRESS_HEADER..)?;
    let bytes =
        attribute(attributes, libc::IFA_LOCAL).or_else(|| attribute(attributes, libc::IFA_ADDRESS))?;
    let address = match i32::from(body[0]) {
        libc::AF_INET => IpAddr::from(field::<4>(bytes, 0)?),
        libc::AF_INET6 => IpAddr::from(field::<16>(bytes, 0)?),
        _ => return None,
    };
    Some(Address { interface: number(body, 4)?, address, prefix: body[1] })
}
