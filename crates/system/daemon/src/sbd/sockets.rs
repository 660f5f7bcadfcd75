//! libqb's sockets, for root only. Its callbacks carry no context, so their state belongs to the thread. That state is
//! never borrowed during a call to the library.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ffi::{CString, c_int};
use std::os::fd::BorrowedFd;
use std::path::PathBuf;
use std::time::Duration;

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::net::{Shutdown, shutdown, sockopt};

use super::frame::MAX_REQUEST;
use super::libqb::{Dispatch, Handle, Libqb, PollHandlers, SHARED_MEMORY, ServiceHandlers};
use super::session::Outgoing;

/// Two listeners and 16 connections; sbd needs two.
const MAX_DESCRIPTORS: usize = 18;

/// Unlike a handle, it is never reused.
pub(super) type ConnectionId = u64;

pub(super) enum Incoming {
    /// Truncated to [`MAX_REQUEST`].
    Request(Vec<u8>),
    Closed,
}

#[derive(Clone, Copy)]
struct Watch {
    /// Tells two uses of one descriptor number apart.
    serial: u64,
    events: PollFlags,
    data: Handle,
    dispatch: Dispatch,
}

#[derive(Default)]
struct State {
    serial: u64,
    watches: BTreeMap<i32, Watch>,
    connections: BTreeMap<Handle, ConnectionId>,
    incoming: Vec<(ConnectionId, Incoming)>,
}

thread_local! {
    static STATE: RefCell<State> = RefCell::default();
}

pub(super) struct Sockets {
    library: Libqb,
    services: Vec<Handle>,
}

impl Sockets {
    pub(super) fn listen(names: &[&str]) -> Result<Sockets, String> {
        // checked here because libqb closes a descriptor twice when it cannot bind, which could hit another thread's
        if let Some(name) = names.iter().find(|name| platform::watchdog::sbd::is_served(name)) {
            return Err(format!("another program is using the socket {name}: 'ss -xlp' shows which"));
        }
        let mut sockets = Sockets { library: Libqb::open()?, services: Vec::new() };
        for name in names {
            sockets.publish(name).map_err(|error| format!("socket {name}: {error}"))?;
        }
        Ok(sockets)
    }

    fn publish(&mut self, name: &str) -> std::io::Result<()> {
        let name = CString::new(name)?;
        let handlers = ServiceHandlers { accept, created, message, closed, destroyed: None };
        // SAFETY: the library copies the name and both tables, and frees a service that fails to run
        unsafe {
            let service = (self.library.create)(name.as_ptr(), 0, SHARED_MEMORY, &handlers);
            if service.is_null() {
                return Err(std::io::ErrorKind::OutOfMemory.into());
            }
            (self.library.poll_handlers_set)(service, &PollHandlers { add_job: None, add, modify, delete });
            match (self.library.run)(service) {
                0 => self.services.push(service),
                code => return Err(std::io::Error::from_raw_os_error(-code)),
            }
        }
        Ok(())
    }

    /// Waits for activity, for at most `timeout`.
    pub(super) fn receive(&self, timeout: Duration) -> Vec<(ConnectionId, Incoming)> {
        for (descriptor, watch, events) in ready(timeout) {
            let is_current =
                |state: &State| state.watches.get(&descriptor).is_some_and(|it| it.serial == watch.serial);
            // SAFETY: the library has not withdrawn this callback or its argument
            let is_over = STATE.with_borrow(is_current)
                && unsafe { (watch.dispatch)(descriptor, events.bits().into(), watch.data) } < 0;
            if is_over && STATE.with_borrow(is_current) {
                delete(descriptor);
            }
        }
        STATE.with_borrow_mut(|state| std::mem::take(&mut state.incoming))
    }

    /// Closes the connection if its buffer is full: sbd then connects again, and misses no change.
    pub(super) fn send(&self, connection: ConnectionId, outgoing: &Outgoing) {
        let (send, bytes) = match outgoing {
            Outgoing::Response(bytes) => (self.library.response_send, bytes),
            Outgoing::Event(bytes) => (self.library.event_send, bytes),
        };
        // SAFETY: the connection is open, and the library copies the bytes
        if handle(connection).is_some_and(|handle| unsafe { send(handle, bytes.as_ptr(), bytes.len()) } < 0) {
            self.close(connection);
        }
    }

    /// The client's directory in `/proc`.
    pub(super) fn process(&self, connection: ConnectionId) -> Option<PathBuf> {
        let handle = handle(connection)?;
        let descriptor = STATE.with_borrow(|state| {
            state.watches.iter().find(|(_, watch)| watch.data == handle).map(|(descriptor, _)| *descriptor)
        })?;
        // SAFETY: the library deletes a watch before it closes the descriptor
        let peer = sockopt::socket_peercred(unsafe { BorrowedFd::borrow_raw(descriptor) }).ok()?;
        Some(format!("/proc/{}", peer.pid.as_raw_nonzero()).into())
    }

    pub(super) fn close(&self, connection: ConnectionId) {
        if let Some(handle) = handle(connection) {
            // SAFETY: the connection is open, and none of its callbacks is running
            unsafe { (self.library.disconnect)(handle) };
        }
    }
}

impl Drop for Sockets {
    fn drop(&mut self) {
        for service in &self.services {
            // SAFETY: the service is running, and is not used again
            unsafe { (self.library.destroy)(*service) };
        }
        STATE.take();
    }
}

fn handle(connection: ConnectionId) -> Option<Handle> {
    STATE.with_borrow(|state| {
        state.connections.iter().find(|(_, id)| **id == connection).map(|(handle, _)| *handle)
    })
}

fn ready(timeout: Duration) -> Vec<(i32, Watch, PollFlags)> {
    let watches = STATE.with_borrow(|state| state.watches.clone());
    let entry = |(descriptor, watch): (&i32, &Watch)| {
        // SAFETY: the library deletes a watch before it closes the descriptor
        PollFd::from_borrowed_fd(unsafe { BorrowedFd::borrow_raw(*descriptor) }, watch.events)
    };
    let mut list: Vec<PollFd<'_>> = watches.iter().map(entry).collect();
    // after an interruption nothing is ready
    let _ = poll(&mut list, Timespec::try_from(timeout).ok().as_ref());
    let all = watches
        .into_iter()
        .zip(list)
        .map(|((descriptor, watch), entry)| (descriptor, watch, entry.revents()));
    all.filter(|(_, _, events)| !events.is_empty()).collect()
}

/// Any user can connect to an abstract socket, and libqb would wait for the handshake without a limit. It drops a socket
/// that is shut down.
extern "C" fn add(priority: c_int, descriptor: i32, events: i32, data: Handle, dispatch: Dispatch) -> i32 {
    // SAFETY: the descriptor is open during this call
    let socket = unsafe { BorrowedFd::borrow_raw(descriptor) };
    let is_root = sockopt::socket_peercred(socket).is_ok_and(|peer| peer.uid.is_root());
    if !is_root || STATE.with_borrow(|state| state.watches.len() >= MAX_DESCRIPTORS) {
        let _ = shutdown(socket, Shutdown::Both);
    }
    modify(priority, descriptor, events, data, dispatch)
}

extern "C" fn modify(_: c_int, descriptor: i32, events: i32, data: Handle, dispatch: Dispatch) -> i32 {
    let events = PollFlags::from_bits_truncate(events.try_into().unwrap_or_default());
    STATE.with_borrow_mut(|state| {
        state.serial += 1;
        state.watches.insert(descriptor, Watch { serial: state.serial, events, data, dispatch });
    });
    0
}

extern "C" fn delete(descriptor: i32) -> i32 {
    STATE.with_borrow_mut(|state| state.watches.remove(&descriptor));
    0
}

extern "C" fn accept(_: Handle, user: libc::uid_t, _: libc::gid_t) -> i32 {
    if user == 0 { 0 } else { -libc::EACCES }
}

extern "C" fn created(connection: Handle) {
    STATE.with_borrow_mut(|state| {
        state.serial += 1;
        state.connections.insert(connection, state.serial);
    });
}

unsafe extern "C" fn message(connection: Handle, data: *const u8, size: usize) -> i32 {
    // SAFETY: the size is the client's claim, but a ring buffer has at least a page and is mapped twice in a row
    let bytes = unsafe { std::slice::from_raw_parts(data, size.min(MAX_REQUEST)) }.to_vec();
    STATE.with_borrow_mut(|state| {
        state.incoming.extend(state.connections.get(&connection).map(|id| (*id, Incoming::Request(bytes))));
    });
    0
}

extern "C" fn closed(connection: Handle) -> i32 {
    STATE.with_borrow_mut(|state| {
        state.incoming.extend(state.connections.remove(&connection).map(|id| (id, Incoming::Closed)));
    });
    0
}
