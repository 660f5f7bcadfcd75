//! Threads that write to a disk. One that waits for a frozen file system outlives its process, even after SIGKILL. So each has a
//! descriptor table of its own: otherwise the daemon's sockets would stay open, and Corosync would count a dead daemon as a member.

use std::io;
use std::thread::JoinHandle;
use std::time::Duration;

/// `work` must use no file or socket that another thread has opened, and hand over none. It may log, and wake other threads.
pub(crate) fn spawn(name: &str, work: impl FnOnce() + Send + 'static) -> io::Result<JoinHandle<()>> {
    std::thread::Builder::new().name(name.to_owned()).spawn(move || {
        detach_descriptors();
        work();
    })
}

/// Runs `work` on such a thread. `None` if it takes longer than `limit`, or there is no thread.
pub(crate) fn run<T: Send + 'static>(
    limit: Duration,
    work: impl FnOnce() -> T + Send + 'static,
) -> Option<T> {
    let (sender, result) = std::sync::mpsc::channel();
    spawn("disk", move || drop(sender.send(work()))).ok()?;
    result.recv_timeout(limit).ok()
}

fn detach_descriptors() {
    let mut all = std::mem::MaybeUninit::<libc::sigset_t>::uninit();
    // SAFETY: the set is filled before it is read. A signal handler would use the descriptors of other threads.
    let is_detached = unsafe {
        libc::sigfillset(all.as_mut_ptr());
        libc::pthread_sigmask(libc::SIG_BLOCK, all.as_ptr(), std::ptr::null_mut());
        libc::unshare(libc::CLONE_FILES) == 0
    };
    let entries =
        std::fs::read_dir("/proc/thread-self/fd").into_iter().flatten().flatten().filter(|_| is_detached);
    for entry in Vec::from_iter(entries.map(|it| (it.file_name(), it.path()))) {
        // the runtime is woken through an eventfd
        let is_needed =
            std::fs::read_link(&entry.1).map_or(true, |it| it.as_os_str() == "anon_inode:[eventfd]");
        if let Some(number) =
            entry.0.to_str().and_then(|it| it.parse().ok()).filter(|number| *number > 2 && !is_needed)
        {
            // SAFETY: this closes only the thread's own copy, which nothing in the thread owns
            unsafe { libc::close(number) };
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use super::*;

    #[test]
    fn such_a_thread_keeps_no_socket_open() {
        let (own, mut other) = std::os::unix::net::UnixStream::pair().unwrap();
        let ((begun, has_begun), (end, wait)) =
            (std::sync::mpsc::channel(), std::sync::mpsc::channel::<()>());
        let thread = spawn("test", move || _ = begun.send(()).map(|()| wait.recv())).unwrap();
        has_begun.recv().unwrap();
        drop(own);
        other.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
        assert_eq!(other.read(&mut [0]).unwrap(), 0);
        drop(end);
        thread.join().unwrap();
    }
}
