//! Users who have shown who they are with a password, for programs that ask on behalf of others and have no rights
//! themselves. Any user of this host may try, as with `su`; guessing does not pay.
//!
//! The password is asked of PAM in a process of its own: its modules have no place in the cluster's manager.

use std::collections::HashMap;
use std::ffi::OsString;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use agents::process::{self, Control, End, Environment, Spec};
use api::{Done, Problem, SESSION_HEADER, Session, SignIn};
use axum::extract::State;
use axum::http::HeaderMap;
use axum::{Extension, Json};
use tokio::sync::Semaphore;

use super::caller::Locked;
use super::peer::Peer;
use super::routes::{Answer, Sent};

/// Time after which who signed in must do so again.
const LIFETIME: Duration = Duration::from_secs(12 * 3600);

/// Sessions of all users together; who signs in beyond them ends the oldest one.
const MAX_SESSIONS: usize = 1000;

/// Passwords that are looked at together: each is a process, and made to be slow.
const CHECKS: usize = 4;

/// Time for a look at a password.
const PATIENCE: Duration = Duration::from_secs(30);

/// Longest name and password, in bytes.
const MAX_WORD: usize = 1024;

/// Wrong passwords for a name or from an address that cost nothing.
const FREE: u32 = 5;

/// Longest pause after a wrong password. It ends by itself: nobody can lock an account.
const MAX_PAUSE: Duration = Duration::from_secs(60);

/// Time after which wrong passwords are forgotten.
const MEMORY: Duration = Duration::from_secs(600);

/// Names and addresses with wrong passwords that are remembered.
const MAX_REMEMBERED: usize = 10_000;

#[derive(Clone)]
pub(super) struct Sessions {
    /// By the digest of its key, which nobody can read out of this process or guess bit by bit.
    held: Arc<Mutex<HashMap<String, Held>>>,
    failures: Arc<Mutex<Failures>>,
    checks: Arc<Semaphore>,
}

struct Held {
    peer: Peer,
    since: Instant,
}

impl Default for Sessions {
    fn default() -> Self {
        Sessions { held: Arc::default(), failures: Arc::default(), checks: Arc::new(Semaphore::new(CHECKS)) }
    }
}

fn lock<T>(mutex: &Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn digest(key: &str) -> String {
    hex::encode(ring::digest::digest(&ring::digest::SHA256, key.as_bytes()))
}

impl Sessions {
    /// Whose session this is the key of.
    pub(super) fn user_of(&self, key: &str) -> Result<Peer, Problem> {
        let mut held = lock(&self.held);
        held.retain(|_, one| one.since.elapsed() < LIFETIME);
        let over = || Problem::new("signed-out", 4, "this session has expired: sign in again");
        held.get(&digest(key)).map(|one| one.peer.clone()).ok_or_else(over)
    }

    fn open(&self, peer: Peer) -> Result<String, Problem> {
        let mut key = [0; 32];
        ring::rand::SecureRandom::fill(&ring::rand::SystemRandom::new(), &mut key)
            .map_err(|_| Problem::new("failed", 1, "cannot generate a random session key"))?;
        let key = hex::encode(key);
        let mut held = lock(&self.held);
        if held.len() >= MAX_SESSIONS {
            let oldest = held.iter().min_by_key(|(_, one)| one.since).map(|(digest, _)| digest.clone());
            oldest.and_then(|digest| held.remove(&digest));
        }
        held.insert(digest(&key), Held { peer, since: Instant::now() });
        Ok(key)
    }
}

/// Wrong passwords, by name and by address.
#[derive(Default)]
struct Failures(HashMap<String, (u32, Instant)>);

impl Failures {
    /// Counts a try as wrong until it is forgotten, so that nobody is spared who hangs up before the answer. Refused
    /// with the time to wait before it.
    fn begin(&mut self, keys: &[String], now: Instant) -> Result<(), Duration> {
        if let Some(pause) = self.pause(keys, now) {
            return Err(pause);
        }
        self.note(keys, now);
        Ok(())
    }

    /// How long to wait before the next try.
    fn pause(&mut self, keys: &[String], now: Instant) -> Option<Duration> {
        self.0.retain(|_, (_, last)| now.duration_since(*last) < MEMORY);
        let pause = |key| {
            let (count, last) = self.0.get(key)?;
            let doubled = count.checked_sub(FREE)?.min(6);
            (*last + MAX_PAUSE.min(Duration::from_secs(1 << doubled))).checked_duration_since(now)
        };
        keys.iter().filter_map(pause).max().filter(|pause| !pause.is_zero())
    }

    fn note(&mut self, keys: &[String], now: Instant) {
        for key in keys {
            if self.0.len() >= MAX_REMEMBERED && !self.0.contains_key(key) {
                let oldest = self.0.iter().min_by_key(|(_, (_, last))| *last).map(|(key, _)| key.clone());
                oldest.and_then(|key| self.0.remove(&key));
            }
            let (count, last) = self.0.entry(key.clone()).or_insert((0, now));
            (*count, *last) = (count.saturating_add(1), now);
        }
    }

    fn forget(&mut self, keys: &[String]) {
        self.0.retain(|key, _| !keys.contains(key));
    }
}

/// Opens a session for a member of group haclient.
#[utoipa::path(post, path = "/v1/sessions", request_body = SignIn,
    responses((status = 200, body = Session), (status = 403, description = "Wrong credentials, or not permitted", body = Problem),
              (status = 429, description = "Too many wrong passwords: wait", body = Problem)))]
pub(super) async fn sign_in(
    State(locked): State<Locked>,
    Extension(peer): Extension<Peer>,
    Sent(asked): Sent<SignIn>,
) -> Answer<Json<Session>> {
    peer.check_place()?;
    let sessions = &locked.sessions;
    let wrong = || Problem::new("permission-denied", 4, "wrong user name or password");
    // neither remembered nor logged
    if [&asked.user, &asked.password].iter().any(|word| word.len() > MAX_WORD) {
        return Err(wrong().into());
    }
    let from = asked.from.as_deref().filter(|from| from.len() <= MAX_WORD);
    let name = format!("name {}", asked.user);
    let keys: Vec<String> = std::iter::once(name).chain(from.map(|from| format!("from {from}"))).collect();
    let _turn = sessions.checks.acquire().await;
    let begun = lock(&sessions.failures).begin(&keys, Instant::now());
    if let Err(pause) = begun {
        let seconds = pause.as_secs() + 1;
        return Err(
            Problem::new("wait", 75, format!("too many wrong passwords: try again in {seconds} s")).into()
        );
    }
    let from = from.unwrap_or("this host").to_owned();
    match look(&asked).await {
        Ok(groups) => {
            lock(&sessions.failures).forget(&keys);
            let peer = Peer::signed_in(asked.user.clone(), groups);
            peer.check()?;
            tracing::info!(user = asked.user, from, "signed in");
            let key = sessions.open(peer)?;
            Ok(Json(Session { key, user: asked.user, lifetime: LIFETIME.as_secs() }))
        }
        Err(reason) => {
            tracing::warn!(user = asked.user, from, reason, "sign-in failed");
            Err(wrong().into())
        }
    }
}

/// Ends the session whose key is sent.
#[utoipa::path(post, path = "/v1/sessions/end", responses((status = 200, body = Done)))]
pub(super) async fn sign_out(State(locked): State<Locked>, headers: HeaderMap) -> Json<Done> {
    if let Some(key) = headers.get(SESSION_HEADER).and_then(|key| key.to_str().ok()) {
        lock(&locked.sessions.held).remove(&digest(key));
    }
    Json(Done::default())
}

/// The groups of the user whose password it is.
async fn look(asked: &SignIn) -> Result<Vec<String>, String> {
    let words = [&asked.user, &asked.password];
    if words.iter().any(|word| word.is_empty() || word.contains('\0')) {
        return Err("it is empty or contains a NUL byte".to_owned());
    }
    if asked.user == "root" {
        return Err("root cannot sign in remotely".to_owned());
    }
    let program = platform::program::again().map_err(|error| error.to_string())?.get_program().into();
    let spec = Spec {
        program,
        arguments: ["internal", "check-password"].map(OsString::from).to_vec(),
        environment: Environment::inherited(),
        input: Some(format!("{}\0{}", asked.user, asked.password).into_bytes()),
        timeout: PATIENCE,
        spare_group: false,
        identity: None,
    };
    let ended = process::execute(&spec, Control::default()).await;
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim().to_owned();
    match ended.end {
        End::Exited(0) => Ok(text(&ended.stdout).lines().map(str::to_owned).collect()),
        End::Exited(_) => Err(text(&ended.stderr)),
        other => Err(format!("the password could not be checked: {other:?}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn guessing_takes_longer_and_longer_but_never_locks() {
        let (mut failures, start) = (Failures::default(), Instant::now());
        let (name, other) = (["name alice".to_owned()], ["name bob".to_owned()]);
        (0..5).for_each(|_| assert_eq!(failures.begin(&name, start), Ok(())));
        assert_eq!(failures.begin(&name, start), Err(Duration::from_secs(1)));
        (0..100).for_each(|_| failures.note(&name, start));
        assert_eq!(failures.pause(&name, start), Some(MAX_PAUSE));
        assert_eq!(failures.pause(&name, start + MAX_PAUSE), None);
        assert_eq!(failures.pause(&other, start), None);
        failures.forget(&name);
        assert_eq!(failures.pause(&name, start), None);
    }

    #[test]
    fn many_names_take_bounded_memory() {
        let (mut failures, start) = (Failures::default(), Instant::now());
        (0..MAX_REMEMBERED + 5).for_each(|number| failures.note(&[format!("name {number}")], start));
        assert_eq!(failures.0.len(), MAX_REMEMBERED);
    }

    #[test]
    fn a_key_opens_its_users_session_and_no_other() {
        let sessions = Sessions::default();
        let alice = Peer::signed_in("alice".to_owned(), vec!["haclient".to_owned()]);
        let key = sessions.open(alice.clone()).unwrap();
        assert_eq!(sessions.user_of(&key).unwrap(), alice);
        assert!(sessions.user_of(&key[1..]).is_err() && sessions.user_of("").is_err());
        (0..MAX_SESSIONS).for_each(|_| drop(sessions.open(alice.clone()).unwrap()));
        assert!(sessions.user_of(&key).is_err(), "the oldest one made place");
    }
}
