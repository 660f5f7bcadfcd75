//! Notices when the primary has acknowledged commits that its real standbys may lack.

use std::collections::BTreeMap;
use std::io;
use std::time::{Duration, Instant};

use postgresql_types::{Flaw, FlawKind};

use crate::instance::Instance;
use crate::notes::Volatile;
use crate::process::seconds;
use crate::psql::Session;
use crate::query::Follower;

/// After a standby has reconnected, its old sender lingers until `wal_sender_timeout`, which is 10 s.
const LINGERING: Duration = seconds(12);

/// PostgreSQL accepts any sender with a member's name, whatever its user or letter case.
const SHARED_NAMES: &str =
    "SELECT lower(application_name), string_agg(pid::text, ' ' ORDER BY pid) FROM pg_stat_replication
    WHERE state IN ('catchup', 'streaming') GROUP BY 1 HAVING count(*) > 1";

/// By name and process ids: since when several senders have had it.
#[derive(Default)]
pub struct Twins(BTreeMap<(String, String), Instant>);

impl Twins {
    pub fn look(&mut self, instance: &Instance, own: &mut Session) -> io::Result<()> {
        let members = instance.database.names();
        let twin = |row: Vec<String>| {
            let [name, pids] = row.try_into().ok()?;
            let key = (members.iter().find(|it| it.eq_ignore_ascii_case(&name))?.clone(), pids);
            let since = self.0.get(&key).copied().unwrap_or_else(Instant::now);
            Some((key, since))
        };
        self.0 = own.rows(SHARED_NAMES)?.into_iter().filter_map(twin).collect();
        Ok(())
    }

    pub fn flaws(&self) -> impl Iterator<Item = Flaw> {
        self.0.iter().filter(|it| it.1.elapsed() > LINGERING).map(|it| Flaw::new(FlawKind::Twin, &it.0.0))
    }
}

/// Somebody has changed `synchronous_standby_names`, which releases the waiting commits.
pub fn note_release(instance: &Instance) -> io::Result<()> {
    instance.log("synchronous_standby_names was changed by hand: a failover can lose commits until the standbys have caught up");
    instance.volatile.set(Volatile::Released, "")
}

/// It lasts until enough standbys have `level`, the LSN from which on commits have waited again.
pub fn released(instance: &Instance, followers: &[Follower], level: Option<u64>) -> io::Result<Option<Flaw>> {
    let is_level = |it: &&Follower| level.is_some_and(|level| it.flushed >= level);
    if followers.iter().filter(is_level).count() >= instance.quorum().count {
        instance.volatile.clear(Volatile::Released)?;
    }
    Ok(instance.volatile.has(Volatile::Released).then(|| Flaw::new(FlawKind::Released, "")))
}
