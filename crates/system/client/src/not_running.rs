//! What to do when nothing listens on the socket.

use std::io::ErrorKind;
use std::path::Path;

const START: &str = "start it with `systemctl start systole` or `systole daemon`, or name another node's socket with SYSTOLE_SOCKET";

const SET_UP: &str = "this host is not in a cluster yet; create one with `systole cluster init NAME`, or join one with \
                      `systole cluster join`";

pub(crate) fn advice(socket: &Path) -> &'static str {
    let is_system =
        socket == Path::new(crate::DEFAULT_SOCKET) && std::env::var_os("COROSYNC_MAIN_CONFIG_FILE").is_none();
    if is_system && is_unconfigured(Path::new("/etc")) { SET_UP } else { START }
}

/// Corosync has no configuration or only Debian's example, and the host is not a remote node. False if that cannot be read.
fn is_unconfigured(etc: &Path) -> bool {
    let is_example = |text: String| {
        let values = |key| text.lines().filter_map(move |it| it.trim().strip_prefix(key)).map(str::trim);
        values("cluster_name:").eq(["debian"]) && values("ring0_addr:").eq(["127.0.0.1"])
    };
    let corosync = std::fs::read_to_string(etc.join("corosync/corosync.conf"));
    corosync.map_or_else(|error| error.kind() == ErrorKind::NotFound, is_example)
        && matches!(etc.join("pacemaker/authkey").try_exists(), Ok(false))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_host_without_a_cluster_is_told_to_create_one() {
        let example = "totem {\n\tcluster_name: debian\n}\n\t\tring0_addr: 127.0.0.1\n";
        for (file, text, expected) in [
            ("other/file", "", true),
            ("corosync/corosync.conf", example, true),
            ("corosync/corosync.conf", &example.replace("127.0.0.1", "10.0.0.1"), false),
            ("corosync/corosync.conf", &example.replace("debian", "shop"), false),
            ("pacemaker/authkey", "key", false),
        ] {
            let etc = tempfile::tempdir().unwrap();
            let path = etc.path().join(file);
            std::fs::create_dir(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
            assert_eq!(is_unconfigured(etc.path()), expected, "{file}: {text}");
        }
    }
}
