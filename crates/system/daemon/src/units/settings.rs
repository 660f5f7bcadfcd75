//! The daemon's copy of the units' settings. It follows the configuration within seconds; an operation that must not act on an older
//! value refreshes it first.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use change::Configuration;
use change::check_scope::ScopedCheck;
use change::unit_settings::UnitSettings;

use super::{Cluster, Units};
use crate::agent_runs::lock;

/// After the daemon's start, a resumed operation waits so long for the configuration.
const FIRST_JOIN: Duration = Duration::from_secs(60);

const POLL: Duration = Duration::from_millis(500);

#[derive(Default)]
pub(super) struct Settings {
    units: Mutex<Vec<UnitSettings>>,
    checks: Mutex<Vec<Arc<ScopedCheck>>>,
    /// Held during a read, so that an older answer cannot replace a newer one.
    last_read: tokio::sync::Mutex<Option<Read>>,
}

struct Read {
    began: Instant,
    text: String,
    configuration: Arc<Configuration>,
}

impl Settings {
    pub fn units(&self) -> Vec<UnitSettings> {
        lock(&self.units).clone()
    }

    pub fn of(&self, resource: &str) -> Option<UnitSettings> {
        lock(&self.units).iter().find(|it| it.resource == cib::base_name(resource)).cloned()
    }

    pub fn checks(&self) -> Vec<Arc<ScopedCheck>> {
        lock(&self.checks).clone()
    }

    /// The check that judges this resource. Another unit of its group may have it.
    pub fn check_of(&self, resource: &str) -> Option<Arc<ScopedCheck>> {
        lock(&self.checks).iter().find(|it| it.judges(cib::base_name(resource))).cloned()
    }

    /// Gives a configuration that is no older than this call. `None` if the node does not answer; the old settings stay then.
    pub async fn read(&self, cluster: &Cluster) -> Option<Arc<Configuration>> {
        let asked = Instant::now();
        let mut last = self.last_read.lock().await;
        // operations that begin together share one read
        if let Some(read) = last.as_ref().filter(|it| it.began > asked) {
            return Some(read.configuration.clone());
        }
        let began = Instant::now();
        let mut text = cluster.query(Some("configuration")).await?;
        // many clusters have no units, and need not parse each configuration again
        if text.split(" class=\"").skip(1).all(|it| it.starts_with("ocf") || it.starts_with("stonith")) {
            text = String::new();
        }
        let configuration = match last.take().filter(|it| it.text == text) {
            Some(unchanged) => unchanged.configuration,
            None => self.parse(&text)?,
        };
        *last = Some(Read { began, text, configuration: configuration.clone() });
        Some(configuration)
    }

    fn parse(&self, text: &str) -> Option<Arc<Configuration>> {
        let configuration = Configuration::new(xml::Document::parse(&format!("<cib>{text}</cib>")).ok()?);
        let units = UnitSettings::all(&configuration);
        *lock(&self.checks) = ScopedCheck::all(&units).into_iter().map(Arc::new).collect();
        *lock(&self.units) = units;
        Some(Arc::new(configuration))
    }
}

impl Units {
    /// Brings the settings up to date for an operation with this timeout, and takes at most half of it. With `awaits_join`, it also
    /// waits for the first join: an operation that is resumed from the previous daemon comes before that.
    pub(super) async fn refresh_settings(&self, timeout: Duration, awaits_join: bool) {
        let refresh = async {
            while awaits_join && self.cluster.get().is_none() && self.began.elapsed() < FIRST_JOIN {
                tokio::time::sleep(POLL).await;
            }
            self.settings.read(self.cluster.get()?).await
        };
        // the known settings are the best that is left
        let _ = tokio::time::timeout(timeout / 2, refresh).await;
    }
}
