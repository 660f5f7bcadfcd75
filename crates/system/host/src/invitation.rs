//! Invitations: one line with which another host joins. It holds where to go, a secret that works once and for a while,
//! and the fingerprint of those who invite.

use std::fmt;
use std::io;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::identity::Identity;
use crate::{Places, Secret, files, now};

/// Most invitations that stand at a time.
const MOST: usize = 100;

/// As it is typed: `SECRET.FINGERPRINT@ADDRESS:PORT`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Invitation {
    pub secret: Secret,
    pub fingerprint: String,
    pub address: String,
    pub port: u16,
}

impl fmt::Display for Invitation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let secret = hex::encode(self.secret.bytes());
        write!(f, "{secret}.{}@", self.fingerprint)?;
        match self.address.contains(':') {
            true => write!(f, "[{}]:{}", self.address, self.port),
            false => write!(f, "{}:{}", self.address, self.port),
        }
    }
}

impl FromStr for Invitation {
    type Err = String;

    fn from_str(text: &str) -> Result<Invitation, String> {
        let wrong = || {
            "not a valid invitation: copy the whole line that 'systole cluster init' or 'systole host invite' printed"
                .to_owned()
        };
        let (proof, place) = text.trim().split_once('@').ok_or_else(wrong)?;
        let (secret, fingerprint) = proof.split_once('.').ok_or_else(wrong)?;
        let secret = hex::decode(secret).ok().filter(|secret| secret.len() == 16).ok_or_else(wrong)?;
        let is_hex = fingerprint.len() == 32 && fingerprint.bytes().all(|digit| digit.is_ascii_hexdigit());
        let (address, port) = place.rsplit_once(':').filter(|_| is_hex).ok_or_else(wrong)?;
        let port = port.parse().ok().filter(|port| *port > 0).ok_or_else(wrong)?;
        let address = address.trim_start_matches('[').trim_end_matches(']').to_owned();
        if address.is_empty() {
            return Err(wrong());
        }
        Ok(Invitation { secret: secret.into(), fingerprint: fingerprint.to_owned(), address, port })
    }
}

/// An invitation as the host that gave it remembers it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Given {
    /// Not the secret itself.
    digest: String,
    until: i64,
    /// The key of the host that used it: the same may ask again if the answer was lost.
    #[serde(default)]
    used_by: Option<String>,
}

/// Why one is refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Invalid {
    Unknown,
    Expired,
    Used,
}

/// Makes one that is valid for so many milliseconds.
pub fn invite(places: &Places, identity: &Identity, lifetime: i64) -> io::Result<Invitation> {
    let secret = Secret::random(16)?;
    change(places, |given| {
        given.retain(|one| one.until > now());
        if given.len() >= MOST {
            return Err(io::Error::other(format!(
                "{MOST} invitations are already open; wait until one expires"
            )));
        }
        given.push(Given { digest: secret.digest(), until: now() + lifetime, used_by: None });
        Ok(())
    })?;
    let own = identity.hosts().get(&identity.name);
    Ok(Invitation {
        secret,
        fingerprint: identity.fingerprint(),
        address: own.map_or_else(|| identity.name.clone(), |host| host.address.clone()),
        port: own.map_or(crate::PORT, |host| host.port),
    })
}

/// Uses one up for the host with this key.
pub(crate) fn redeem(places: &Places, secret: &Secret, key: &str) -> io::Result<Result<(), Invalid>> {
    change(places, |given| Ok(take(given, &secret.digest(), key, now())))
}

/// Whether the host with this key could redeem it.
pub(crate) fn check(places: &Places, secret: &Secret, key: &str) -> io::Result<Result<(), Invalid>> {
    let mut given: Vec<Given> = files::load(&places.invitations())?.unwrap_or_default();
    Ok(take(&mut given, &secret.digest(), key, now()))
}

fn take(given: &mut [Given], digest: &str, key: &str, now: i64) -> Result<(), Invalid> {
    let one = given.iter_mut().find(|one| one.digest == digest).ok_or(Invalid::Unknown)?;
    if one.until <= now {
        return Err(Invalid::Expired);
    }
    if one.used_by.as_deref().is_some_and(|user| user != key) {
        return Err(Invalid::Used);
    }
    one.used_by = Some(key.to_owned());
    Ok(())
}

fn change<T>(places: &Places, edit: impl FnOnce(&mut Vec<Given>) -> io::Result<T>) -> io::Result<T> {
    let _lock = files::lock(&places.state())?;
    let mut given: Vec<Given> = files::load(&places.invitations())?.unwrap_or_default();
    let result = edit(&mut given)?;
    files::save(&places.invitations(), &given)?;
    Ok(result)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_printed_is_read_again() {
        for address in ["node1", "192.168.0.11", "fd00::11"] {
            let invitation = Invitation {
                secret: [7; 16].into(),
                fingerprint: "0123456789abcdef0123456789abcdef".to_owned(),
                address: address.to_owned(),
                port: 2225,
            };
            let text = invitation.to_string();
            assert_eq!(text.parse(), Ok(invitation));
            for wrong in [&text[1..], &text[..text.len() - 5], "", "a.b@c:1", &text.replace('.', "")] {
                assert!(wrong.parse::<Invitation>().is_err(), "{wrong}");
            }
        }
    }

    #[test]
    fn one_works_once_and_for_a_while() {
        let mut given = [Given { digest: "d".to_owned(), until: 100, used_by: None }];
        assert_eq!(take(&mut given, "x", "me", 50), Err(Invalid::Unknown));
        assert_eq!(take(&mut given, "d", "me", 100), Err(Invalid::Expired));
        assert_eq!(take(&mut given, "d", "me", 50), Ok(()));
        assert_eq!(take(&mut given, "d", "other", 51), Err(Invalid::Used));
        assert_eq!(take(&mut given, "d", "me", 52), Ok(()), "the answer may have been lost");
    }
}
