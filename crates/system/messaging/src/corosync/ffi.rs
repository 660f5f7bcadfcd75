//! Corosync's client libraries, opened at run time by the names that the dynamic linker knows them under, so
//! that this program starts on a machine without them. A library is never closed again: its threads and
//! callbacks may still be alive.

use std::ffi::{c_char, c_int, c_uint, c_void};
use std::fmt;
use std::sync::OnceLock;

use libloading::Library;

/// A connection's number in any of the libraries.
pub(super) type Handle = u64;

/// A result code of any library call.
#[derive(Clone, Copy, PartialEq, Eq)]
#[repr(transparent)]
pub(super) struct Code(pub c_int);

impl Code {
    pub const OK: Code = Code(1);
    pub const LIBRARY: Code = Code(2);
    pub const TIMEOUT: Code = Code(5);
    pub const TRY_AGAIN: Code = Code(6);
    pub const BAD_HANDLE: Code = Code(9);
    pub const ACCESS: Code = Code(11);
    pub const NOT_EXIST: Code = Code(12);
    pub const NO_RESOURCES: Code = Code(18);
    pub const QUEUE_FULL: Code = Code(23);
    pub const NO_SECTIONS: Code = Code(27);
    pub const SECURITY: Code = Code(100);

    pub fn result(self) -> Result<(), Code> {
        if self == Code::OK { Ok(()) } else { Err(self) }
    }

    /// Corosync is busy with itself; the same call will do later.
    pub fn is_passing(self) -> bool {
        matches!(self, Code::TRY_AGAIN | Code::TIMEOUT | Code::NO_RESOURCES | Code::QUEUE_FULL)
    }
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let words = match *self {
            Code::LIBRARY | Code::BAD_HANDLE => "there is no connection to Corosync",
            Code::TIMEOUT => "Corosync did not answer in time",
            Code::TRY_AGAIN | Code::NO_RESOURCES | Code::QUEUE_FULL => "Corosync is busy",
            Code::ACCESS | Code::SECURITY => "Corosync denies access to this user",
            Code::NOT_EXIST => "Corosync has no such object",
            _ => "Corosync refused",
        };
        write!(f, "{words} (code {})", self.0)
    }
}

impl fmt::Debug for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// A library that is needed and cannot be opened, or lacks a function.
#[derive(Debug, Clone, thiserror::Error)]
#[error(
    "Corosync's library {library} cannot be used ({reason}): install Corosync 2.4 or later with the package {package} \
     (Fedora, RHEL: corosynclib)"
)]
pub struct MissingLibrary {
    /// Its name for the dynamic linker.
    pub library: &'static str,
    /// The package of Debian and SUSE that has it.
    pub package: &'static str,
    /// What the dynamic linker said.
    pub reason: String,
}

/// Opens the first of a library's names that it can. The error is that of the first name.
fn load(name: &str, older_names: &[&str]) -> Result<&'static Library, String> {
    // SAFETY: the library's initialisers do nothing but set up its logging
    let open = |name: &str| unsafe { Library::new(name) };
    match open(name).or_else(|error| older_names.iter().find_map(|name| open(name).ok()).ok_or(error)) {
        Ok(library) => Ok(Box::leak(Box::new(library))),
        Err(error) => {
            Err(std::error::Error::source(&error).map_or_else(|| error.to_string(), ToString::to_string))
        }
    }
}

fn no_function(symbol: &[u8]) -> String {
    format!("it has no function {}", String::from_utf8_lossy(symbol).trim_end_matches('\0'))
}

/// Declares the functions that are used of a library, and how to open it. Older releases lack the `optional` ones.
macro_rules! library {
    ($(#[$doc:meta])* $name:ident, $soname:literal $(or $older:literal)*, $package:literal,
     { $($field:ident = $symbol:literal ( $($argument:ty),* );)* }
     $(optional { $($maybe:ident = $maybe_symbol:literal ( $($maybe_argument:ty),* );)* })?) => {
        $(#[$doc])*
        pub(super) struct $name {
            $(pub $field: unsafe extern "C" fn($($argument),*) -> Code,)*
            $($(pub $maybe: Option<unsafe extern "C" fn($($maybe_argument),*) -> Code>,)*)?
        }

        impl $name {
            /// Opens it, once for the life of the process.
            pub fn open() -> Result<&'static $name, MissingLibrary> {
                static OPENED: OnceLock<Result<$name, MissingLibrary>> = OnceLock::new();
                let opened = OPENED.get_or_init(|| {
                    let missing = |reason| MissingLibrary { library: $soname, package: $package, reason };
                    let library = load($soname, &[$($older),*]).map_err(missing)?;
                    Ok($name {
                        // SAFETY: the signatures are those of these versions of the library's interface
                        $($field: *unsafe { library.get($symbol) }.map_err(|_| missing(no_function($symbol)))?,)*
                        // SAFETY: as above
                        $($($maybe: unsafe { library.get($maybe_symbol) }.ok().map(|symbol| *symbol),)*)?
                    })
                });
                opened.as_ref().map_err(Clone::clone)
            }
        }
    };
}

library!(
    /// Closed process groups: total order and group membership.
    Cpg, "libcpg.so.4", "libcpg4", {
        model_initialize = b"cpg_model_initialize\0"(*mut Handle, c_uint, *mut CpgModel, *mut c_void);
        initialize = b"cpg_initialize\0"(*mut Handle, *mut c_void);
        iteration_initialize = b"cpg_iteration_initialize\0"(Handle, c_uint, *const CpgName, *mut Handle);
        iteration_next = b"cpg_iteration_next\0"(Handle, *mut CpgMember);
        finalize = b"cpg_finalize\0"(Handle);
        fd_get = b"cpg_fd_get\0"(Handle, *mut c_int);
        dispatch = b"cpg_dispatch\0"(Handle, c_uint);
        join = b"cpg_join\0"(Handle, *const CpgName);
        leave = b"cpg_leave\0"(Handle, *const CpgName);
        mcast_joined = b"cpg_mcast_joined\0"(Handle, c_uint, *const IoVector, c_uint);
        local_get = b"cpg_local_get\0"(Handle, *mut c_uint);
    }
);

library!(
    /// Whether the partition has quorum.
    Quorum, "libquorum.so.5", "libquorum5", {
        initialize = b"quorum_initialize\0"(*mut Handle, *mut QuorumCallbacks, *mut u32);
        fd_get = b"quorum_fd_get\0"(Handle, *mut c_int);
        dispatch = b"quorum_dispatch\0"(Handle, c_uint);
        trackstart = b"quorum_trackstart\0"(Handle, c_uint);
    }
);

library!(
    /// How quorum comes about.
    Votequorum, "libvotequorum.so.8", "libvotequorum8", {
        initialize = b"votequorum_initialize\0"(*mut Handle, *mut VotequorumCallbacks);
        fd_get = b"votequorum_fd_get\0"(Handle, *mut c_int);
        dispatch = b"votequorum_dispatch\0"(Handle, c_uint);
        trackstart = b"votequorum_trackstart\0"(Handle, u64, c_uint);
        getinfo = b"votequorum_getinfo\0"(Handle, c_uint, *mut VotequorumInfo);
    }
);

library!(
    /// Corosync's configuration as it is in force.
    Cmap, "libcmap.so.4", "libcmap4", {
        initialize = b"cmap_initialize\0"(*mut Handle);
        set_string = b"cmap_set_string\0"(Handle, *const c_char, *const c_char);
        set_uint8 = b"cmap_set_uint8\0"(Handle, *const c_char, u8);
        finalize = b"cmap_finalize\0"(Handle);
        fd_get = b"cmap_fd_get\0"(Handle, *mut c_int);
        dispatch = b"cmap_dispatch\0"(Handle, c_uint);
        track_add = b"cmap_track_add\0"(Handle, *const c_char, i32, CmapNotify, *mut c_void, *mut Handle);
        get = b"cmap_get\0"(Handle, *const c_char, *mut c_void, *mut usize, *mut c_int);
        iter_init = b"cmap_iter_init\0"(Handle, *const c_char, *mut Handle);
        iter_next = b"cmap_iter_next\0"(Handle, Handle, *mut c_char, *mut usize, *mut c_int);
        iter_finalize = b"cmap_iter_finalize\0"(Handle, Handle);
    }
    optional {
        initialize_map = b"cmap_initialize_map\0"(*mut Handle, c_int);
    }
);

library!(
    /// Corosync's wish to stop.
    Cfg, "libcfg.so.7" or "libcfg.so.6", "libcfg7", {
        initialize = b"corosync_cfg_initialize\0"(*mut Handle, *const CfgCallbacks);
        fd_get = b"corosync_cfg_fd_get\0"(Handle, *mut c_int);
        dispatch = b"corosync_cfg_dispatch\0"(Handle, c_uint);
        replyto_shutdown = b"corosync_cfg_replyto_shutdown\0"(Handle, c_uint);
    }
    optional {
        trackstart = b"corosync_cfg_trackstart\0"(Handle, u8);
    }
);

/// Dispatch everything that is there.
pub(super) const DISPATCH_ALL: c_uint = 2;
/// Dispatch one event if there is one.
pub(super) const DISPATCH_ONE_NONBLOCKING: c_uint = 4;
/// Tell the present state and every change.
pub(super) const TRACK_CURRENT_AND_CHANGES: c_uint = 1 | 2;
/// All members get messages in one order.
pub(super) const AGREED: c_uint = 2;

/// `cmap_track_add`: keys that begin so are added, removed or changed.
pub(super) const CMAP_ALL_BELOW: i32 = 1 | 2 | 4 | 8;

/// `cmap_initialize_map`: the counters.
pub(super) const CMAP_STATISTICS: c_int = 1;

/// `cpg_iteration_initialize`: each group once.
pub(super) const CPG_NAMES: c_uint = 1;
pub(super) const CPG_MODEL_V1: c_uint = 1;
pub(super) const CPG_DELIVER_INITIAL_RING: c_uint = 1;
/// Reasons of a change of the group that come with a change of the ring.
pub(super) const REASON_NODEDOWN: u32 = 3;
pub(super) const REASON_NODEUP: u32 = 4;

/// `quorum_initialize`: some provider decides about quorum.
pub(super) const QUORUM_SET: u32 = 1;

#[repr(C)]
pub(super) struct CpgName {
    pub length: u32,
    pub value: [u8; 128],
}

#[repr(C)]
pub(super) struct CpgMember {
    pub group: CpgName,
    pub node: u32,
    pub pid: u32,
}

#[repr(C)]
#[derive(Clone, Copy)]
pub(super) struct CpgAddress {
    pub node: u32,
    pub process: u32,
    pub reason: u32,
}

#[repr(C)]
#[derive(Clone, Copy)]
pub(super) struct CpgRing {
    pub node: u32,
    pub sequence: u64,
}

#[repr(C)]
pub(super) struct CpgModel {
    pub model: c_uint,
    pub deliver: extern "C" fn(Handle, *const CpgName, u32, u32, *mut c_void, usize),
    pub change: extern "C" fn(
        Handle,
        *const CpgName,
        *const CpgAddress,
        usize,
        *const CpgAddress,
        usize,
        *const CpgAddress,
        usize,
    ),
    pub ring: extern "C" fn(Handle, CpgRing, u32, *const u32),
    pub flags: c_uint,
}

/// `struct iovec`.
#[repr(C)]
pub(super) struct IoVector {
    pub base: *const c_void,
    pub length: usize,
}

#[repr(C)]
pub(super) struct QuorumCallbacks {
    pub notify: extern "C" fn(Handle, u32, u64, u32, *const u32),
}

/// All of them may be absent.
#[repr(C)]
pub(super) struct VotequorumCallbacks {
    pub quorum: Option<extern "C" fn()>,
    pub expected_votes: Option<extern "C" fn(Handle, u64, u32)>,
    pub nodes: Option<extern "C" fn()>,
}

#[repr(C)]
pub(super) struct VotequorumInfo {
    pub node: c_uint,
    pub state: c_uint,
    pub votes: c_uint,
    pub expected: c_uint,
    pub highest_expected: c_uint,
    pub total: c_uint,
    pub needed: c_uint,
    pub flags: c_uint,
    pub device_votes: c_uint,
    pub device_name: [u8; 255],
}

/// Told of a key: connection, watch, what happened, its name, new and old value, the watch's own data.
pub(super) type CmapNotify =
    extern "C" fn(Handle, Handle, i32, *const c_char, CmapValue, CmapValue, *mut c_void);

#[repr(C)]
pub(super) struct CmapValue {
    pub kind: c_int,
    pub length: usize,
    pub data: *const c_void,
}

#[repr(C)]
pub(super) struct CfgCallbacks {
    pub shutdown: extern "C" fn(Handle, c_uint),
}
