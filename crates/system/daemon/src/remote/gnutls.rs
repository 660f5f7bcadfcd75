//! GnuTLS, opened at run time when the first remote host is to be reached: it alone can do TLS with the shared keys that
//! remote hosts have (rule 4.99). It is never closed again.

use std::ffi::{CStr, c_char, c_int, c_uint, c_void};
use std::sync::OnceLock;

use libloading::Library;

/// A session, or credentials.
pub(super) type Handle = *mut c_void;

/// Bytes with their number, as the library takes them.
#[repr(C)]
pub(super) struct Datum {
    pub data: *const u8,
    pub size: c_uint,
}

impl Datum {
    pub(super) fn of(bytes: &[u8]) -> Datum {
        Datum { data: bytes.as_ptr(), size: c_uint::try_from(bytes.len()).unwrap_or(c_uint::MAX) }
    }
}

pub(super) const AGAIN: isize = -28;
pub(super) const INTERRUPTED: isize = -52;
/// The socket failed while sending, or while receiving.
pub(super) const PUSH_FAILED: isize = -53;
pub(super) const PULL_FAILED: isize = -54;
/// The stream ended without a goodbye, as it usually does.
pub(super) const PREMATURE_END: isize = -110;

/// `gnutls_init`: a client, with a socket that does not block, without SIGPIPE.
pub(super) const CLIENT: c_uint = 2 | 8 | 64;
pub(super) const SERVER: c_uint = 1 | 8 | 64;

/// Asked by a server for the key of an identity.
pub(super) type KeyLookup = unsafe extern "C" fn(Handle, *const c_char, *mut Datum) -> c_int;

/// `gnutls_credentials_set`: a shared key.
pub(super) const SHARED_KEY: c_int = 4;

/// The key is given as it is, not in hexadecimal digits.
pub(super) const RAW: c_int = 0;

/// `gnutls_bye`: only this direction; the peer's goodbye is not waited for.
pub(super) const ONE_WAY: c_int = 1;

const LIBRARY: &str = "libgnutls.so.30";

/// Declares the functions that are used.
macro_rules! functions {
    ($($field:ident ( $($argument:ty),* ) $(-> $result:ty)?;)*) => {
        pub(super) struct Gnutls { $(pub $field: unsafe extern "C" fn($($argument),*) $(-> $result)?,)* }

        impl Gnutls {
            fn load() -> Result<Gnutls, libloading::Error> {
                // SAFETY: the library's initialisers touch nothing of this program
                let library = unsafe { Library::new(LIBRARY) }?;
                let library: &'static Library = Box::leak(Box::new(library));
                Ok(Gnutls {
                    // SAFETY: the signatures are those of this version of the library's interface
                    $($field: *unsafe { library.get(concat!("gnutls_", stringify!($field), "\0").as_bytes()) }?,)*
                })
            }
        }
    };
}

functions! {
    init(*mut Handle, c_uint) -> c_int;
    deinit(Handle);
    priority_set_direct(Handle, *const c_char, *mut *const c_char) -> c_int;
    credentials_set(Handle, c_int, Handle) -> c_int;
    transport_set_int2(Handle, c_int, c_int);
    handshake(Handle) -> c_int;
    record_send(Handle, *const c_void, usize) -> isize;
    record_recv(Handle, *mut c_void, usize) -> isize;
    record_get_direction(Handle) -> c_int;
    bye(Handle, c_int) -> c_int;
    strerror(c_int) -> *const c_char;
    psk_allocate_client_credentials(*mut Handle) -> c_int;
    psk_free_client_credentials(Handle);
    psk_set_client_credentials(Handle, *const c_char, *const Datum, c_int) -> c_int;
    psk_allocate_server_credentials(*mut Handle) -> c_int;
    psk_free_server_credentials(Handle);
    psk_set_server_credentials_function(Handle, KeyLookup);
    session_set_ptr(Handle, *const c_void);
    session_get_ptr(Handle) -> *const c_void;
    hex_decode2(*const Datum, *mut Datum) -> c_int;
    alert_send_appropriate(Handle, c_int) -> c_int;
}

impl Gnutls {
    /// The library; or why it cannot be used, and what to do.
    pub(super) fn open() -> Result<&'static Gnutls, String> {
        static OPENED: OnceLock<Result<Gnutls, String>> = OnceLock::new();
        let opened = OPENED.get_or_init(|| {
            Gnutls::load().map_err(|error| {
                format!(
                    "remote nodes need {LIBRARY}, which cannot be opened ({error}): install the package libgnutls30 \
                     (Debian 13: libgnutls30t64; Fedora, RHEL: gnutls) and start the cluster on this node again"
                )
            })
        });
        opened.as_ref().map_err(Clone::clone)
    }

    /// What a code of the library means.
    pub(super) fn words(&self, code: isize) -> String {
        let code = c_int::try_from(code).unwrap_or(c_int::MIN);
        // SAFETY: the library gives a text that lives as long as it does, for any number
        let text = unsafe { CStr::from_ptr((self.strerror)(code)) };
        text.to_string_lossy().trim_end_matches('.').to_owned()
    }
}
