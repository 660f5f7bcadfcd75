//! The watchers of `fast-detection`.

use cluster::watch::{Alarm, WatchKind, WatchReport};
use cluster::{AgentRun, Input};

use super::World;

/// Milliseconds from a crash to its alarm.
pub(crate) const ALARM_DELAY: u64 = 100;

impl World {
    /// An agent begins on a host of any kind.
    pub(crate) fn follow_run(&mut self, host: &str, run: &AgentRun) {
        if run.is_watched() && run.interval > 0 {
            self.report_watch(host, &run.resource, WatchKind::Watching("a simulated process".to_owned()));
        }
    }

    /// Raises an alarm, rightly or not. The node has to ignore it for a resource without `fast-detection`.
    pub fn alarm(&mut self, host: &str, resource: &str) {
        let alarm = Alarm { cause: "a simulated process exited".to_owned(), age: ALARM_DELAY };
        self.report_watch(host, resource, WatchKind::Alarm(alarm));
    }

    fn report_watch(&mut self, host: &str, resource: &str, kind: WatchKind) {
        let report = WatchReport { resource: resource.to_owned(), kind };
        if self.remotes.contains_key(host) {
            self.step_remote(host, |server, _, out| server.watch_report(report, out));
        } else {
            self.after(self.id(host), ALARM_DELAY, Input::Watch(report));
        }
    }
}
