//! One user of the console: their view of the cluster, and work that continues for them after a request is answered.

use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;

use commands::Problem;

use crate::actions::Pending;
use crate::cluster::Cluster;
use crate::follow::Changes;
use crate::lock;
use crate::pages::notices::Notice;

/// Moves and fence tests of one user that may be under way, and failures of them that are remembered.
const MAX_JOBS: usize = 16;

pub struct Account {
    pub cluster: Cluster,
    pub changes: Changes,
    /// Who signed in; none if the console was opened by its link.
    pub user: Option<String>,
    pub pending: Pending,
    jobs: Mutex<Vec<JoinHandle<()>>>,
    failures: Mutex<Vec<Notice>>,
}

impl Account {
    pub fn new(cluster: Cluster, user: Option<String>) -> Arc<Account> {
        let changes = Changes::of(&cluster);
        Arc::new(Account {
            cluster,
            changes,
            user,
            pending: Pending::default(),
            jobs: Mutex::default(),
            failures: Mutex::default(),
        })
    }

    /// Whether the node has ended the session: its time is over, or the daemon was restarted.
    pub fn is_signed_out(&self) -> bool {
        let ask = || self.cluster.client().map(|mut client| client.status());
        let is_over = self.user.is_some() && matches!(ask(), Ok(Err(error)) if error.is_signed_out());
        if is_over {
            self.changes.end();
        }
        is_over
    }

    pub fn has_room_for_job(&self) -> bool {
        let mut jobs = lock(&self.jobs);
        jobs.retain(|job| !job.is_finished());
        jobs.len() < MAX_JOBS
    }

    /// Runs a job whether or not the browser stays. Its failure becomes a notice.
    pub fn start_job(self: &Arc<Self>, job: impl FnOnce() -> Result<(), Problem> + Send + 'static) {
        let account = self.clone();
        lock(&self.jobs).push(std::thread::spawn(move || {
            let Err(problem) = job() else { return };
            tracing::warn!(user = account.user, "{problem}");
            let mut failures = lock(&account.failures);
            failures.insert(0, Notice { time_ms: commands::clock::now_ms(), text: problem.message });
            failures.truncate(MAX_JOBS);
            account.changes.announce();
        }));
    }

    pub fn failed_jobs(&self) -> Vec<Notice> {
        lock(&self.failures).clone()
    }

    /// Ends the session at the node, once the jobs that need it are done.
    pub fn sign_out(self: Arc<Self>) {
        if self.user.is_none() {
            return;
        }
        self.changes.end();
        crate::report::Report::close(&self);
        std::thread::spawn(move || {
            let jobs = std::mem::take(&mut *lock(&self.jobs));
            jobs.into_iter().for_each(|job| drop(job.join()));
            // a node that does not answer has forgotten the session, or will
            let _ = self.cluster.client().map(|mut client| client.sign_out());
        });
    }
}
