//! Lets hyper speak over one socket in the caller's thread. A runtime for that would take a tenth of a short command.

use std::io;
use std::os::fd::OwnedFd;
use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::task::{Context, Poll, Wake, Waker};
use std::time::Instant;

use hyper::rt::ReadBufCursor;
use rustix::event::{PollFd, PollFlags, Timespec};
use rustix::io::Errno;
use rustix::net::{AddressFamily, RecvFlags, SendFlags, SocketAddrUnix, SocketFlags, SocketType};

/// A connected socket that never blocks. Its clones are the same socket.
#[derive(Clone)]
pub(crate) struct Socket(Arc<Shared>);

/// With what the futures on it wait for.
struct Shared {
    file: OwnedFd,
    awaits_input: AtomicBool,
    awaits_room: AtomicBool,
    is_woken: AtomicBool,
}

impl Socket {
    pub fn connect(path: &Path) -> io::Result<Socket> {
        let flags = SocketFlags::CLOEXEC | SocketFlags::NONBLOCK;
        let file = rustix::net::socket_with(AddressFamily::UNIX, SocketType::STREAM, flags, None)?;
        rustix::net::connect(&file, &SocketAddrUnix::new(path)?)?;
        let [awaits_input, awaits_room, is_woken] = Default::default();
        Ok(Socket(Arc::new(Shared { file, awaits_input, awaits_room, is_woken })))
    }

    /// Polls futures that wait for nothing but this socket and each other. Nothing if the deadline comes first.
    pub fn block_on<T>(
        &self,
        deadline: Option<Instant>,
        mut poll: impl FnMut(&mut Context<'_>) -> Poll<T>,
    ) -> Option<T> {
        let waker = Waker::from(self.0.clone());
        loop {
            if let Poll::Ready(value) = poll(&mut Context::from_waker(&waker)) {
                return Some(value);
            }
            if self.0.is_woken.swap(false, Relaxed) {
                continue;
            }
            let left = deadline.map(|deadline| deadline.saturating_duration_since(Instant::now()));
            if left.is_some_and(|left| left.is_zero()) {
                return None;
            }
            let mut awaited = PollFlags::empty();
            awaited.set(PollFlags::IN, self.0.awaits_input.load(Relaxed));
            awaited.set(PollFlags::OUT, self.0.awaits_room.load(Relaxed));
            let left = left.and_then(|left| Timespec::try_from(left).ok());
            // whatever ends the wait, a signal too, the next round finds out how things are
            let _ = rustix::event::poll(&mut [PollFd::new(&self.0.file, awaited)], left.as_ref());
        }
    }
}

impl Wake for Shared {
    fn wake(self: Arc<Self>) {
        self.is_woken.store(true, Relaxed);
    }
}

/// The outcome of a call for a future; `awaits` is set while it has none.
fn outcome<T>(result: rustix::io::Result<T>, awaits: &AtomicBool) -> Poll<io::Result<T>> {
    let is_pending = matches!(result, Err(Errno::AGAIN));
    awaits.store(is_pending, Relaxed);
    if is_pending { Poll::Pending } else { Poll::Ready(result.map_err(Into::into)) }
}

impl hyper::rt::Read for Socket {
    fn poll_read(
        self: Pin<&mut Self>,
        _: &mut Context<'_>,
        mut into: ReadBufCursor<'_>,
    ) -> Poll<io::Result<()>> {
        // SAFETY: `recv` only writes bytes there
        let room = unsafe { into.as_mut() };
        let read =
            rustix::net::recv(&self.0.file, room, RecvFlags::empty()).map(|((bytes, _), _)| bytes.len());
        // SAFETY: so many bytes have been written
        outcome(read.map(|length| unsafe { into.advance(length) }), &self.0.awaits_input)
    }
}

impl hyper::rt::Write for Socket {
    fn poll_write(self: Pin<&mut Self>, _: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        outcome(rustix::net::send(&self.0.file, bytes, SendFlags::NOSIGNAL), &self.0.awaits_room)
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}
