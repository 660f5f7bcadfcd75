//! Pacemaker's remote CIB administration (rule 5a.1.7). Its protocol is not implemented, so a command that is meant for another
//! host must fail instead of acting on this one.

use crate::Problem;

/// Refuses if the environment names a remote CIB, and no file or shadow copy that takes precedence.
pub fn refuse() -> Result<(), Problem> {
    match ["CIB_shadow", "CIB_file"].into_iter().find_map(variable) {
        Some(_) => Ok(()),
        None => refuse_regardless_of_files(),
    }
}

pub(crate) fn refuse_regardless_of_files() -> Result<(), Problem> {
    let is_elsewhere = |server: String| !["localhost", "127.0.0.1", "::1"].contains(&&*server);
    let name = match variable("CIB_port") {
        Some(_) => "CIB_port",
        // Pacemaker ignores a server without a port, and changes the local cluster
        None if variable("CIB_server").is_some_and(is_elsewhere) => "CIB_server",
        None => return Ok(()),
    };
    Err(Problem::remote_cib(&format!(
        "{name} is set, but remote CIB administration is not supported: nothing was done. Run the command on a node of that \
         cluster, or unset CIB_server and CIB_port to use the cluster of this host"
    )))
}

/// A variable of the environment; an empty one counts as unset.
pub(crate) fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}
