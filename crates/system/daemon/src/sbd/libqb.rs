//! The server functions of libqb, opened at run time. Corosync depends on it, so cluster hosts have it.

use std::ffi::{c_char, c_int, c_void};

use libloading::Library;

const LIBRARY: &str = "libqb.so.100";

/// libqb 1, as on RHEL 8. The functions and tables that are used here are the same.
const OLD_LIBRARY: &str = "libqb.so.0";

/// A service, a connection, or the argument of a [`Dispatch`].
pub(super) type Handle = *mut c_void;

/// Takes a descriptor and its events. A negative result ends the watch.
pub(super) type Dispatch = unsafe extern "C" fn(i32, i32, Handle) -> i32;

/// `QB_IPC_SHM`.
pub(super) const SHARED_MEMORY: c_int = 1;

#[repr(C)]
pub(super) struct ServiceHandlers {
    pub accept: extern "C" fn(Handle, libc::uid_t, libc::gid_t) -> i32,
    pub created: extern "C" fn(Handle),
    pub message: unsafe extern "C" fn(Handle, *const u8, usize) -> i32,
    pub closed: extern "C" fn(Handle) -> i32,
    pub destroyed: Option<extern "C" fn(Handle)>,
}

#[repr(C)]
pub(super) struct PollHandlers {
    /// Only called if `closed` fails.
    pub add_job: Option<extern "C" fn()>,
    pub add: extern "C" fn(c_int, i32, i32, Handle, Dispatch) -> i32,
    pub modify: extern "C" fn(c_int, i32, i32, Handle, Dispatch) -> i32,
    pub delete: extern "C" fn(i32) -> i32,
}

pub(super) struct Libqb {
    pub create: unsafe extern "C" fn(*const c_char, i32, c_int, *const ServiceHandlers) -> Handle,
    pub poll_handlers_set: unsafe extern "C" fn(Handle, *const PollHandlers),
    pub run: unsafe extern "C" fn(Handle) -> i32,
    pub destroy: unsafe extern "C" fn(Handle),
    pub response_send: unsafe extern "C" fn(Handle, *const u8, usize) -> isize,
    pub event_send: unsafe extern "C" fn(Handle, *const u8, usize) -> isize,
    pub disconnect: unsafe extern "C" fn(Handle),
    _library: Library,
}

impl Libqb {
    pub(super) fn open() -> Result<Libqb, String> {
        Libqb::load().map_err(|error| {
            format!("neither {LIBRARY} nor {OLD_LIBRARY} can be opened ({error}): install libqb")
        })
    }

    fn load() -> Result<Libqb, libloading::Error> {
        // SAFETY: the library's initialisers touch nothing of this program, and the signatures are those of both sonames
        unsafe {
            let library = Library::new(LIBRARY).or_else(|_| Library::new(OLD_LIBRARY))?;
            Ok(Libqb {
                create: *library.get(b"qb_ipcs_create\0")?,
                poll_handlers_set: *library.get(b"qb_ipcs_poll_handlers_set\0")?,
                run: *library.get(b"qb_ipcs_run\0")?,
                destroy: *library.get(b"qb_ipcs_destroy\0")?,
                response_send: *library.get(b"qb_ipcs_response_send\0")?,
                event_send: *library.get(b"qb_ipcs_event_send\0")?,
                disconnect: *library.get(b"qb_ipcs_disconnect\0")?,
                _library: library,
            })
        }
    }
}
