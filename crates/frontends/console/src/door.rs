//! Who may come in: whoever has the link of the user that started the console, or who signs in with a password.

use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use axum::http::{HeaderMap, header};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use commands::Problem;

use crate::account::Account;
use crate::cluster::{Cluster, Common};
use crate::key::{self, HEADER, Halves};
use crate::lock;

/// Header of requests that somebody's hand has caused; pages also ask by themselves.
pub const PRESENT: &str = "x-systole-present";

/// Time without anybody's hand after which who signed in must do so again.
const ABSENCE: Duration = Duration::from_secs(3600);

/// Programs that are kept signed in; readers of metrics are few.
const MAX_PROGRAMS: usize = 8;

/// A browser that was let in.
struct Visitor {
    halves: Halves,
    account: Arc<Account>,
    seen: Instant,
}

/// How one gets in.
enum Way {
    /// With a key that opens one browser, then no other; all see what its starter sees.
    Link {
        key: Mutex<Option<String>>,
        account: Arc<Account>,
    },
    Password {
        sockets: Vec<PathBuf>,
    },
}

pub struct Door {
    way: Way,
    visitors: Mutex<Vec<Visitor>>,
    /// Programs that were let in, by the digest of what they send each time: no password is kept.
    programs: Mutex<Vec<(Vec<u8>, Arc<Account>)>>,
    cookie: String,
    common: Arc<Common>,
}

impl Door {
    /// Opened once by this key.
    pub fn with_link(cluster: Cluster, key: String, port: u16) -> Door {
        let way = Way::Link { key: Mutex::new(Some(key)), account: Account::new(cluster, None) };
        Door::new(way, format!("systole-{port}"))
    }

    /// Opened by members of the cluster's group.
    pub fn with_passwords(sockets: Vec<PathBuf>, port: u16) -> Door {
        // browsers take this prefix only from the host itself, over TLS
        Door::new(Way::Password { sockets }, format!("__Host-systole-{port}"))
    }

    fn new(way: Way, cookie: String) -> Door {
        Door { way, visitors: Mutex::default(), programs: Mutex::default(), cookie, common: Arc::default() }
    }

    /// Whether names and passwords are asked for.
    pub fn asks(&self) -> bool {
        matches!(self.way, Way::Password { .. })
    }

    /// Exchanges the link's key for a session: the cookie, and the half that the page keeps.
    pub fn open(&self, given: &str) -> Result<(String, String), Problem> {
        let refused = "this link has been used, or belongs to another console: run 'systole console' again for a new one";
        let Way::Link { key, account } = &self.way else { return Err(Problem::new(4, refused)) };
        let mut key = lock(key);
        if !key.as_deref().is_some_and(|key| key::same(key, given)) {
            return Err(Problem::new(4, refused));
        }
        let opened = self.let_in(account.clone())?;
        *key = None;
        Ok(opened)
    }

    /// Lets a user in whose password the node finds right.
    pub fn sign_in(&self, who: &api::SignIn) -> Result<(String, String), Problem> {
        let Way::Password { sockets } = &self.way else {
            return Err(Problem::new(4, "this console has no password sign-in: use its link"));
        };
        self.let_in(self.new_account(sockets, who)?)
    }

    fn new_account(&self, sockets: &[PathBuf], who: &api::SignIn) -> Result<Arc<Account>, Problem> {
        let session = crate::cluster::connect(sockets)?.sign_in(who)?;
        Ok(Account::new(
            Cluster::live(sockets.to_vec(), Some(session.key), self.common.clone()),
            Some(session.user),
        ))
    }

    /// What somebody sees who sends name and password with each request, as programs do. He is signed in once.
    pub fn program(&self, headers: &HeaderMap, from: String) -> Result<Arc<Account>, Problem> {
        let refused = || {
            Problem::new(4, "send the user name and password (HTTP Basic) of a member of the group haclient")
        };
        let sent =
            headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok()).ok_or_else(refused)?;
        // no lock is held while the node answers
        let digest = ring::digest::digest(&ring::digest::SHA256, sent.as_bytes()).as_ref().to_vec();
        let known = lock(&self.programs).iter().find(|it| it.0 == digest).map(|it| it.1.clone());
        if let Some(account) = known
            && account.cluster.client()?.status().is_ok()
        {
            return Ok(account);
        }
        let (Way::Password { sockets }, Some((user, password))) = (&self.way, basic(sent)) else {
            return Err(refused());
        };
        let who = api::SignIn { user, password, from: Some(from) };
        let account = self.new_account(sockets, &who)?;
        let mut programs = lock(&self.programs);
        // the node has forgotten its session
        programs.retain(|(known, _)| *known != digest);
        let oldest = (programs.len() >= MAX_PROGRAMS).then(|| programs.remove(0).1);
        programs.push((digest, account.clone()));
        drop(programs);
        if let Some(oldest) = oldest {
            oldest.sign_out();
        }
        Ok(account)
    }

    fn let_in(&self, account: Arc<Account>) -> Result<(String, String), Problem> {
        let none = |error| Problem::new(1, format!("cannot generate a random key: {error}"));
        let halves = Halves::new().map_err(none)?;
        let secure = if self.asks() { " Secure;" } else { "" };
        let cookie = format!("{}={}; HttpOnly;{secure} SameSite=Strict; Path=/", self.cookie, halves.cookie);
        let page = halves.page.clone();
        lock(&self.visitors).push(Visitor { halves, account, seen: Instant::now() });
        Ok((cookie, page))
    }

    /// What a request's sender sees, if it brings both halves of a session.
    pub fn account(&self, headers: &HeaderMap) -> Option<Arc<Account>> {
        let mut visitors = lock(&self.visitors);
        if self.asks() {
            let is_over =
                |one: &mut Visitor| one.seen.elapsed() > ABSENCE || one.account.changes.have_ended();
            let gone = visitors.extract_if(.., is_over);
            gone.for_each(|visitor| visitor.account.sign_out());
        }
        let visitor = visitors.iter_mut().find(|visitor| visitor.is_sender(headers, &self.cookie))?;
        if headers.contains_key(PRESENT) {
            visitor.seen = Instant::now();
        }
        Some(visitor.account.clone())
    }

    /// Ends the session that a request brings.
    pub fn leave(&self, headers: &HeaderMap) {
        let mut visitors = lock(&self.visitors);
        let left: Vec<Visitor> =
            visitors.extract_if(.., |visitor| visitor.is_sender(headers, &self.cookie)).collect();
        drop(visitors);
        left.into_iter().for_each(|visitor| visitor.account.sign_out());
    }
}

impl Visitor {
    fn is_sender(&self, headers: &HeaderMap, cookie_name: &str) -> bool {
        let page = headers.get(HEADER).and_then(|value| value.to_str().ok());
        self.halves.are(cookie(headers, cookie_name), page)
    }
}

/// Name and password of an `Authorization` header.
fn basic(sent: &str) -> Option<(String, String)> {
    let (scheme, encoded) = sent.split_once(' ')?;
    let bytes =
        BASE64_STANDARD.decode(encoded.trim()).ok().filter(|_| scheme.eq_ignore_ascii_case("basic"))?;
    let (user, password) = std::str::from_utf8(&bytes).ok()?.split_once(':')?;
    Some((user.to_owned(), password.to_owned()))
}

fn cookie<'h>(headers: &'h HeaderMap, name: &str) -> Option<&'h str> {
    // HTTP/2 sends each cookie in a header of its own
    let all = headers.get_all(header::COOKIE).iter().filter_map(|value| value.to_str().ok());
    all.flat_map(|value| value.split(';')).find_map(|pair| pair.trim().strip_prefix(name)?.strip_prefix('='))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn programs_send_name_and_password() {
        assert_eq!(basic("Basic YWxpY2U6YTpi"), Some(("alice".to_owned(), "a:b".to_owned())));
        assert_eq!((basic("Bearer x"), basic("Basic ###"), basic("")), (None, None, None));
    }

    #[test]
    fn who_was_signed_out_by_the_node_is_asked_again() {
        let door = Door::with_passwords(Vec::new(), 7630);
        let account = Account::new(Cluster::live(Vec::new(), None, Arc::default()), Some("alice".to_owned()));
        let (cookie, page) = door.let_in(account.clone()).unwrap();
        let mut headers = HeaderMap::new();
        headers.append(header::COOKIE, "of-the-website=1".parse().unwrap());
        headers.append(header::COOKIE, cookie.split(';').next().unwrap().parse().unwrap());
        headers.insert(HEADER, page.parse().unwrap());
        assert!(door.account(&headers).is_some());
        let heard = account.changes.subscribe().unwrap();
        account.changes.end();
        assert!(heard.borrow().is_none(), "an open page hears of it");
        assert!(door.account(&headers).is_none());
    }
}
