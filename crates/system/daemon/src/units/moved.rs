//! Takes the permit from a guarded unit that was moved to another host by hand (rule 4.6.10). In maintenance, neither a monitor
//! nor a stop does that. A unit that was only stopped keeps it, so that it can be started again in its place.

use std::time::{Duration, Instant};

use api::{HostChecks, Severity};
use cluster::checks::{CheckReply, CheckRequest};
use cluster::{Reply, Request};
use platform::unit_guard::Guards;

use super::{Cluster, Units, guards};
use crate::checks::strays;

/// Between two looks at the units. With many of them, the pause is `REST` times as long as a look.
const PERIOD: Duration = Duration::from_secs(2);
const REST: u32 = 20;

/// For an answer of systemd. A start may have to wait this long.
const LOOK: Duration = Duration::from_millis(500);

impl Cluster {
    /// Another host that runs the resource without the cluster, or has lifted its guard.
    async fn new_host(&self, resource: &str, unit: &str) -> Option<String> {
        let Reply::Checks(CheckReply::Reports(all)) = self.ask(Request::Checks(CheckRequest::List)).await?
        else {
            return None;
        };
        let signs = [guards::lifted(unit), strays::issue(resource).text];
        let has_sign = |report: HostChecks| {
            report.resources.iter().flat_map(|it| &it.issues).any(|it| signs.contains(&it.text))
        };
        let mut others = all.into_iter().filter(|it| *it.node != *self.node);
        others.find(|it| serde_json::from_str(&it.text).is_ok_and(has_sign)).map(|it| it.node.to_string())
    }
}

impl Units {
    pub(super) async fn revoke_moved(&self, cluster: &Cluster) {
        loop {
            let began = Instant::now();
            for (resource, unit) in self.guards.single_units() {
                if self.has_unused_permit(&unit).await
                    && let Some(host) = cluster.new_host(&resource, &unit).await
                    && let Ok(_no_start) = self.starts.try_write()
                    && self.has_unused_permit(&unit).await
                    && Guards::system().revoke(&unit).is_ok()
                {
                    let text = format!(
                        "the guard of {unit} holds on {} again: it has stopped there, and may run on {host}",
                        cluster.node
                    );
                    cluster.context.journal.daemon(Severity::Notice, text);
                }
            }
            tokio::time::sleep((began.elapsed() * REST).clamp(PERIOD, PERIOD * 5)).await;
        }
    }

    async fn has_unused_permit(&self, unit: &str) -> bool {
        let guards = Guards::system();
        guards.has_permit(unit) && self.systemd.is_inactive(unit, LOOK).await && !guards.is_lifted(unit)
    }
}
