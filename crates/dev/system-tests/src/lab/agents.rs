//! The lab's use of the test agents `fence_lab` and `timed`, which record when they began and ended, by the machine's clock.

use std::fs;
use std::io;
use std::path::PathBuf;

pub struct Agents {
    /// The hosts' shared folder.
    pub(super) shared: PathBuf,
}

impl Agents {
    /// Changes the power switch behind the cluster's back. `agents/fence_lab` describes the variables.
    pub fn set_switch(&self, variables: &str) -> io::Result<()> {
        fs::write(self.shared.join("switch"), format!("{variables}\n"))
    }

    /// A resource that notes its starts.
    pub fn timed(&self, id: &str) -> String {
        format!(
            "<primitive id=\"{id}\" class=\"ocf\" provider=\"lab\" type=\"timed\"><operations><op \
             id=\"{id}-m\" name=\"monitor\" interval=\"10s\"/></operations></primitive>"
        )
    }

    /// The same with starts and stops that take so many milliseconds, and a monitor every two seconds.
    pub fn slow(&self, id: &str, milliseconds: usize) -> String {
        let seconds = milliseconds as f64 / 1e3;
        let pause = format!(
            "<instance_attributes id='{id}-i'><nvpair id='{id}-p' name='pause' value='{seconds}'/></instance_attributes><operations>"
        );
        self.timed(id).replace("<operations>", &pause).replace("\"10s\"", "\"2s\"")
    }

    /// When a thing was first noted on any host after `since`, in seconds since 1970.
    pub fn noted(&self, what: &str, since: f64) -> Option<f64> {
        let record = fs::read_to_string(self.shared.join("record")).unwrap_or_default();
        let time = |line: &str| match line.split(' ').collect::<Vec<_>>()[..] {
            [milliseconds, _, action] if action == what => Some(milliseconds.parse::<f64>().ok()? / 1e3),
            _ => None,
        };
        record.lines().filter_map(time).filter(|time| *time > since).min_by(f64::total_cmp)
    }
}
