//! Who may hold how many connections at a time: no user keeps out root, the agents or another user. Users without rights
//! have places, too: the web console is one, and asks for those who sign in to it.

use std::collections::BTreeMap;
use std::sync::Arc;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::peer::Peer;

/// Connections of root and the cluster's own user, whose agents need the interface; more wait.
const OF_ROOT: usize = 512;

/// Connections of all other users who may use the interface.
const OF_USERS: usize = 256;

/// Connections of all users who may not, unless somebody signs in.
const OF_OTHERS: usize = 256;

/// Of them by one user.
const OF_ONE_USER: usize = 64;

/// Connections that only hear why they are not served.
const OF_REFUSED: usize = 16;

/// What is taken by connections.
pub(super) struct Places {
    root: Arc<Semaphore>,
    users: Arc<Semaphore>,
    others: Arc<Semaphore>,
    by_user: BTreeMap<u32, Arc<Semaphore>>,
    refused: Arc<Semaphore>,
}

/// What a connection takes, until it is dropped.
pub(super) struct Place {
    _taken: Vec<OwnedSemaphorePermit>,
}

impl Places {
    pub(super) fn new() -> Places {
        let of = |number| Arc::new(Semaphore::new(number));
        Places {
            root: of(OF_ROOT),
            users: of(OF_USERS),
            others: of(OF_OTHERS),
            by_user: BTreeMap::new(),
            refused: of(OF_REFUSED),
        }
    }

    /// A place for a connection, which may be one where its user only hears that there is none; nothing: it is closed.
    pub(super) async fn of(&mut self, peer: &mut Peer) -> Option<Place> {
        if peer.is_privileged() {
            let taken = self.root.clone().acquire_owned().await.ok()?;
            return Some(Place { _taken: vec![taken] });
        }
        let all = Arc::clone(if peer.check().is_ok() { &self.users } else { &self.others });
        if let Some(taken) = self.of_user(peer.id(), all) {
            return Some(Place { _taken: taken });
        }
        peer.crowd_out();
        let taken = self.refused.clone().try_acquire_owned().ok()?;
        Some(Place { _taken: vec![taken] })
    }

    fn of_user(&mut self, id: u32, all: Arc<Semaphore>) -> Option<Vec<OwnedSemaphorePermit>> {
        // those of users who have gone
        self.by_user.retain(|_, places| Arc::strong_count(places) > 1);
        let own = self.by_user.entry(id).or_insert_with(|| Arc::new(Semaphore::new(OF_ONE_USER)));
        let own = own.clone().try_acquire_owned().ok()?;
        Some(vec![own, all.try_acquire_owned().ok()?])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_program_without_rights_has_the_places_of_a_user() {
        let (mut places, mut held) = (Places::new(), Vec::new());
        let mut console = Peer::signed_in("console".to_owned(), Vec::new());
        for _ in 0..OF_ONE_USER {
            held.push(places.of(&mut console).await.unwrap());
        }
        assert!(console.check_place().is_ok());
        held.push(places.of(&mut console).await.unwrap());
        assert!(console.check_place().is_err(), "one more only hears that there is none");
    }
}
