//! Systole's PostgreSQL agent is a package of its own, which an upgrade can leave out.

use std::path::Path;
use std::process::{Command, Stdio};

use api::{HostIssue, Impact, IssueKind};
use postgresql_types::PACKAGE;

/// An issue if the agent in `file` says that it is of another release than this program.
pub(crate) fn other_release(agent: &str, file: &Path) -> Option<HostIssue> {
    const OWN: &str = env!("CARGO_PKG_VERSION");
    let output = Command::new(file).arg("--version").stdin(Stdio::null()).output().ok()?;
    let said = String::from_utf8_lossy(&output.stdout);
    let release = said.strip_prefix(PACKAGE)?.split_whitespace().next().filter(|it| *it != OWN)?;
    let text = format!(
        "the agent {agent} is of release {release}, and Systole of {OWN}, so some checks and commands of the database may be missing"
    );
    Some(HostIssue::new(
        IssueKind::Agent,
        agent,
        Impact::Risk,
        text,
        format!("install release {OWN} of the package {PACKAGE}"),
    ))
}
