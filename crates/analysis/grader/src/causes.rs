//! Whether the cause of an incident is one of the injected faults.

use serde_json::Value;

use crate::{Check, Fault, Grader, Kind, items, mentions, text};

impl Grader<'_> {
    /// Judges an incident that the command shows without `--all`.
    pub(crate) fn cause(&mut self, node: &str, incident: &Value) {
        let (cause, time) = (text(&incident["cause"]), incident["time_ms"].as_u64().unwrap_or(0));
        let is_shown = incident["failure"] == true || !items(&incident["outages"]).is_empty();
        if !is_shown || !self.period.contains(time) {
            return;
        }
        if cause.contains("cause is unknown") {
            self.grades.unknown += 1;
            return;
        }
        let fault = (!self.is_injected(text(&incident["kind"]), cause, time))
            .then(|| format!("incidents on {node} gives the cause \"{cause}\" {}", self.moment(time)));
        self.grades.judge(Check::WrongCause, fault);
    }

    fn is_injected(&self, kind: &str, cause: &str, time: u64) -> bool {
        let faults = Vec::from_iter(self.faults_until(time + self.tolerance.timing));
        let nodes = Vec::from_iter(self.truth.nodes.iter().filter(|it| mentions(cause, it)));
        let any = |fits: &dyn Fn(&Fault) -> bool| faults.iter().any(|it| fits(it));
        let on_each = |fits: &dyn Fn(Kind) -> bool| {
            nodes.iter().all(|node| any(&|it| fits(it.kind) && it.hits(node))) && any(&|it| fits(it.kind))
        };
        match kind {
            "lost-node" => on_each(&Kind::is_loss),
            "split" => any(&|it| matches!(it.kind, Kind::Split | Kind::Freeze)),
            "fencing" => on_each(&|it| it == Kind::FenceRequest || it.is_loss()),
            "shutdown" => on_each(&|it| {
                matches!(it, Kind::Stop | Kind::Detach | Kind::Reinstall | Kind::Roll | Kind::Fenced)
            }),
            "join" => on_each(&|it| matches!(it, Kind::Start | Kind::Split | Kind::Freeze | Kind::Roll)),
            "failure" => {
                let mut services = self.truth.services.iter().filter(|it| mentions(cause, &it.id));
                // an agent also fails on a host that has stalled or crashed
                services.any(|service| any(&|it| self.truth.is_of_family(it, service)))
                    || on_each(&Kind::is_loss)
                    || any(&|it| it.kind == Kind::BrokenFenceDevice)
            }
            _ if cause.contains("quorum was lost") => any(&|it| it.kind.is_loss() || it.kind.ends_manager()),
            _ => any(&|it| matches!(it.kind, Kind::Standby | Kind::Maintenance | Kind::Roll | Kind::Change)),
        }
    }
}
