//! Tells pages that the cluster has changed. One subscription at the node for each account, however many pages are open,
//! and none while no page is: a node has only so many places for connections.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::Serialize;
use tokio::sync::watch;
use view::events::Data;

use crate::cluster::{Cluster, Way};

/// Pause before a node that does not answer is asked again.
const PAUSE: Duration = Duration::from_secs(1);

/// Time after which a follower of a quiet cluster looks whether anybody still listens.
const LOOK: Duration = Duration::from_secs(30);

/// Open pages of one session.
const MAX_PAGES: usize = 64;

/// Results that one announcement carries.
const MAX_RESULTS: usize = 16;

/// An announcement that the cluster has changed, with the newest results. None: the session is over.
pub type Change = Option<Vec<Outcome>>;

/// The result of a start, a stop, or an operation that failed. Pages show it at once; a large CIB takes longer to fetch and analyse.
#[derive(Clone, Debug, Serialize)]
pub struct Outcome {
    /// The node whose journal it is from, and its number there.
    journal: String,
    sequence: u64,
    resource: String,
    node: String,
    /// `started`, `stopped` or `failed`.
    state: &'static str,
}

impl Outcome {
    fn of(event: &api::Event) -> Option<Outcome> {
        let Data::Operation(it) = Data::of(event) else { return None };
        let state = match it.action {
            _ if it.has_failed => "failed",
            "start" => "started",
            "stop" => "stopped",
            _ => return None,
        };
        let [resource, node] = [it.resource, it.node].map(str::to_owned);
        Some(Outcome { journal: event.node.clone(), sequence: event.sequence, resource, node, state })
    }
}

pub struct Changes(Arc<Shared>);

struct Shared {
    way: Way,
    /// Pacemaker announces nothing, so pages ask again and again.
    is_polled: bool,
    newest: watch::Sender<Change>,
    /// Whether a thread follows the node.
    is_followed: Mutex<bool>,
}

impl Changes {
    pub fn of(cluster: &Cluster) -> Changes {
        let (newest, _) = watch::channel(Some(Vec::new()));
        Changes(Arc::new(Shared {
            way: cluster.way().clone(),
            is_polled: cluster.saved.as_ref().is_some_and(|it| it.is_running),
            newest,
            is_followed: Mutex::new(false),
        }))
    }

    /// None if too many pages listen already.
    pub fn subscribe(&self) -> Option<watch::Receiver<Change>> {
        let mut is_followed = self.0.lock();
        if self.0.newest.receiver_count() >= MAX_PAGES {
            return None;
        }
        let receiver = self.0.newest.subscribe();
        if !*is_followed && (self.0.is_polled || !self.0.way.sockets.is_empty()) {
            *is_followed = true;
            let shared = self.0.clone();
            std::thread::spawn(move || shared.follow());
        }
        Some(receiver)
    }

    /// Makes all pages ask again.
    pub fn announce(&self) {
        self.0.step();
    }

    /// Tells all pages that the session is over.
    pub fn end(&self) {
        self.0.end();
    }

    pub fn have_ended(&self) -> bool {
        self.0.newest.borrow().is_none()
    }
}

impl Shared {
    fn lock(&self) -> std::sync::MutexGuard<'_, bool> {
        crate::lock(&self.is_followed)
    }

    fn is_wanted(&self) -> bool {
        self.newest.receiver_count() > 0 && self.newest.borrow().is_some()
    }

    /// Whether to go on; if not, the next page that listens starts another thread.
    fn goes_on(&self) -> bool {
        let mut is_followed = self.lock();
        *is_followed = self.is_wanted();
        *is_followed
    }

    fn end(&self) {
        self.newest.send_replace(None);
    }

    fn step(&self) {
        self.newest.send_modify(|newest| newest.iter_mut().for_each(Vec::clear));
    }

    fn note(&self, event: &api::Event) {
        self.newest.send_modify(|newest| {
            if let Some(results) = newest {
                results.extend(Outcome::of(event));
                results.drain(..results.len().saturating_sub(MAX_RESULTS));
            }
        });
    }

    fn follow(&self) {
        while self.goes_on() {
            match self.way.client().map(|client| client.events(&api::EventQuery::default())) {
                Ok(Ok(events)) => self.tell(events),
                Ok(Err(error)) if error.is_signed_out() => self.end(),
                _ => {}
            }
            // the node is gone: pages find out by asking
            self.step();
            std::thread::sleep(if self.is_polled { crate::saved::POLL } else { PAUSE });
        }
    }

    /// Until the node closes the connection, or nobody listens any more.
    fn tell(&self, mut events: client::Events) {
        self.step();
        while self.is_wanted() && !events.ended() {
            match events.next_within(LOOK) {
                Ok(Some(event)) => self.note(&event),
                Ok(None) => {}
                Err(_) => return,
            }
        }
    }
}
