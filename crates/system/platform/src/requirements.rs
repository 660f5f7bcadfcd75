//! What no daemon can work without (rule 6.16.2).

use std::io::{self, ErrorKind};
use std::os::unix::net::UnixStream;

use rustix::event::{EventfdFlags, epoll, eventfd};
use rustix::net::sockopt::socket_peercred;

/// Paths that must exist, and what to do about each.
const PATHS: [(&str, &str); 2] = [("/proc/self/exe", "mount /proc"), ("/dev/null", "mount /dev")];

/// Names each thing that this host lacks. A passing shortage, as of memory or descriptors, does not count.
#[must_use]
pub fn missing() -> Vec<String> {
    let calls = [
        ("epoll_create1", epoll::create(epoll::CreateFlags::CLOEXEC).map(drop).map_err(io::Error::from)),
        ("eventfd2", eventfd(0, EventfdFlags::CLOEXEC).map(drop).map_err(io::Error::from)),
        ("socketpair, or SO_PEERCRED on its sockets,", peer_credentials()),
    ];
    let calls = calls.into_iter().filter_map(|(name, result)| {
        let error = result.err().filter(is_permanent)?;
        Some(format!(
            "the system call {name} fails: {error}: check the kernel, and SystemCallFilter of the unit"
        ))
    });
    PATHS.into_iter().filter_map(|(path, advice)| missing_path(path, advice)).chain(calls).collect()
}

/// Names a path if it does not exist.
#[must_use]
pub fn missing_path(path: &str, advice: &str) -> Option<String> {
    let is_missing = std::fs::metadata(path).is_err_and(|error| error.kind() == ErrorKind::NotFound);
    is_missing.then(|| format!("{path} does not exist: {advice}"))
}

fn peer_credentials() -> io::Result<()> {
    let (socket, _peer) = UnixStream::pair()?;
    socket_peercred(&socket)?;
    Ok(())
}

/// The kernel lacks the call, or a filter forbids it.
fn is_permanent(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::Unsupported | ErrorKind::PermissionDenied)
}

#[cfg(test)]
mod tests {
    use rustix::io::Errno;

    use super::*;

    #[test]
    fn a_shortage_is_no_reason_to_stay_down() {
        let errors = [Errno::NOSYS, Errno::PERM, Errno::MFILE, Errno::NFILE, Errno::NOMEM];
        assert_eq!(errors.map(|it| is_permanent(&it.into())), [true, true, false, false, false]);
        assert_eq!(missing(), [""; 0]);
    }
}
