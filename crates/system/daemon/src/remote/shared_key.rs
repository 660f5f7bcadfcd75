//! A TLS session with a shared key over a socket that does not block.

use std::ffi::{CStr, CString, c_char, c_int};
use std::io;
use std::os::fd::AsRawFd;
use std::ptr;

use cluster::remote::LinkEnd;
use tokio::io::Interest;
use tokio::net::TcpStream;

use super::gnutls::{self, Datum, Gnutls, Handle};
use super::{PIECE, Side};

/// The name under which the key is known (rule 4.91.3).
const IDENTITY: &CStr = c"lrmd";

/// An authenticated stream. One task may send while the same or another future of it receives.
pub(crate) struct Session {
    library: &'static Gnutls,
    handle: Handle,
    credentials: Handle,
    /// In hexadecimal digits; none in a client.
    server_key: Option<CString>,
    stream: TcpStream,
}

// SAFETY: the library lets a session be used by any thread
unsafe impl Send for Session {}
// SAFETY: it lets one thread send while another receives, and here both are futures of one task, which never run at once
unsafe impl Sync for Session {}

impl Session {
    /// One end of a session. Both sides have proved the key when [`Session::authenticate`] is through.
    pub(super) fn new(
        library: &'static Gnutls,
        side: Side,
        stream: TcpStream,
        key: Vec<u8>,
        priorities: &str,
    ) -> Result<Session, String> {
        let text = |text: String| CString::new(text).map_err(|error| error.to_string());
        let server_key = (side == Side::Server).then(|| text(hex::encode(&key))).transpose()?;
        let mut session =
            Session { library, handle: ptr::null_mut(), credentials: ptr::null_mut(), server_key, stream };
        let (priorities, descriptor) = (text(priorities.to_owned())?, session.stream.as_raw_fd());
        let Session { handle, credentials, server_key, .. } = &mut session;
        let check = |code: c_int| if code < 0 { Err(library.words(code as isize)) } else { Ok(()) };
        // SAFETY: all pointers are valid for the call; the library copies a client's identity and key; credentials, a
        // server's key and the socket outlive the session, see `drop`
        unsafe {
            if let Some(key) = server_key {
                check((library.init)(handle, gnutls::SERVER))?;
                check((library.psk_allocate_server_credentials)(credentials))?;
                (library.psk_set_server_credentials_function)(*credentials, look_up_key);
                (library.session_set_ptr)(*handle, key.as_ptr().cast());
            } else {
                check((library.init)(handle, gnutls::CLIENT))?;
                check((library.psk_allocate_client_credentials)(credentials))?;
                check((library.psk_set_client_credentials)(
                    *credentials,
                    IDENTITY.as_ptr(),
                    &Datum::of(&key),
                    gnutls::RAW,
                ))?;
            }
            check((library.priority_set_direct)(*handle, priorities.as_ptr(), ptr::null_mut()))?;
            check((library.credentials_set)(*handle, gnutls::SHARED_KEY, *credentials))?;
            (library.transport_set_int2)(*handle, descriptor, descriptor);
        }
        Ok(session)
    }

    /// Both sides prove that they have the key, which is from `file`.
    pub(super) async fn authenticate(&self, file: &str) -> Result<(), LinkEnd> {
        // SAFETY: the session is alive
        match self.perform(|| unsafe { (self.library.handshake)(self.handle) } as isize).await {
            Ok(_) => Ok(()),
            // a container's port forwarder does this until the daemon behind it listens
            Err(gnutls::PREMATURE_END | gnutls::PUSH_FAILED | gnutls::PULL_FAILED) => {
                Err(LinkEnd::Lost(format!(
                    "the peer closed the connection during the TLS handshake: check that it has the key in {file}"
                )))
            }
            Err(code) => {
                // SAFETY: the session is alive
                unsafe { (self.library.alert_send_appropriate)(self.handle, code as c_int) };
                let error = self.library.words(code);
                Err(LinkEnd::Refused(format!(
                    "the peer refuses the key in {file}, which must be the same on both hosts ({error})"
                )))
            }
        }
    }

    /// Sends these bytes in records that hold nothing else.
    pub(super) async fn send(&self, bytes: &[u8]) -> Result<(), String> {
        let mut rest = bytes;
        while !rest.is_empty() {
            // SAFETY: the session is alive, and so are the bytes during the call
            let send =
                || unsafe { (self.library.record_send)(self.handle, rest.as_ptr().cast(), rest.len()) };
            let sent = self.perform(send).await.map_err(|code| self.library.words(code))?;
            rest = rest.get(sent..).unwrap_or_default();
        }
        Ok(())
    }

    /// What came; nothing at the end of the stream.
    pub(super) async fn receive(&self) -> Result<Vec<u8>, String> {
        let mut piece = vec![0; PIECE];
        // SAFETY: the session is alive, and so is the room for as many bytes
        let receive = || unsafe { (self.library.record_recv)(self.handle, piece.as_mut_ptr().cast(), PIECE) };
        let received = match self.perform(receive).await {
            Err(gnutls::PREMATURE_END) => 0,
            other => other.map_err(|code| self.library.words(code))?,
        };
        piece.truncate(received);
        Ok(piece)
    }

    /// Calls until the library need not wait for the socket. What it has in its own buffer shows only when it is asked.
    async fn perform(&self, mut call: impl FnMut() -> isize) -> Result<usize, isize> {
        let waits = |code: isize| matches!(code, gnutls::AGAIN | gnutls::INTERRUPTED);
        let mut code = call();
        while waits(code) {
            let wanted = self.direction();
            self.stream.ready(wanted).await.map_err(|_| gnutls::PULL_FAILED)?;
            let again = self.stream.try_io(wanted, || {
                code = call();
                // only who waits for the same has found the socket not ready for it
                let not_ready = waits(code) && self.direction() == wanted;
                if not_ready { Err(io::ErrorKind::WouldBlock.into()) } else { Ok(()) }
            });
            drop(again);
        }
        usize::try_from(code).map_err(|_| code)
    }

    /// What the library waits for.
    fn direction(&self) -> Interest {
        // SAFETY: the session is alive
        match unsafe { (self.library.record_get_direction)(self.handle) } {
            0 => Interest::READABLE,
            _ => Interest::WRITABLE,
        }
    }
}

/// Gives a server's key to the library, for any identity (rule 4.91.3). The library frees the key, so it must allocate
/// it too, which it does when it decodes it.
unsafe extern "C" fn look_up_key(session: Handle, _identity: *const c_char, key: *mut Datum) -> c_int {
    let Ok(library) = Gnutls::open() else { return -1 };
    // SAFETY: the pointer is that of `Session::server_key`, and `key` is the library's place for the result
    unsafe {
        let digits = CStr::from_ptr((library.session_get_ptr)(session).cast());
        (library.hex_decode2)(&Datum::of(digits.to_bytes()), key)
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        // SAFETY: nothing uses the session any more; it goes before its credentials and its socket
        unsafe {
            if !self.handle.is_null() {
                (self.library.bye)(self.handle, gnutls::ONE_WAY);
                (self.library.deinit)(self.handle);
            }
            if !self.credentials.is_null() {
                match self.server_key {
                    Some(_) => (self.library.psk_free_server_credentials)(self.credentials),
                    None => (self.library.psk_free_client_credentials)(self.credentials),
                }
            }
        }
    }
}
