//! Who gets the messages. A webhook's URL is a secret, so the list is in a file of root, and not in the CIB.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::Webhook;
use crate::{Places, Secret, files};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Target {
    Mail(String),
    /// What [`Webhook::stored`] gives.
    Webhook(Secret),
}

/// By name: the time of the last change in epoch milliseconds, and the target unless it was removed. The later entry wins a merge.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Receivers(BTreeMap<String, (i64, Option<Target>)>);

impl Target {
    /// # Errors
    /// It is neither a mail address nor a URL. The text does not quote it.
    pub fn parse(text: &str) -> Result<Target, String> {
        if text.contains("://") {
            return Webhook::new(text).map(|it| Target::Webhook(it.stored()));
        }
        let is_plain = |part: &str| {
            !part.is_empty() && part.chars().all(|it| it.is_ascii_alphanumeric() || "._+-='".contains(it))
        };
        match text.len() <= 254 && !text.starts_with('-') && text.splitn(2, '@').all(is_plain) {
            true => Ok(Target::Mail(text.to_owned())),
            false => Err("give one mail address, or a URL that begins with https:// or http://".to_owned()),
        }
    }

    pub fn kind(&self) -> &'static str {
        if matches!(self, Target::Mail(_)) { "mail" } else { "webhook" }
    }

    /// Of a URL, only the scheme and the host.
    pub fn shown(&self) -> String {
        match self {
            Target::Mail(address) => address.clone(),
            Target::Webhook(_) => self.webhook().map(|it| it.shown()).unwrap_or_default(),
        }
    }

    pub fn webhook(&self) -> Option<Webhook> {
        if let Target::Webhook(stored) = self { Webhook::from_stored(stored) } else { None }
    }

    /// Whether both have the same address or URL, whatever their options.
    pub fn has_address_of(&self, other: &Target) -> bool {
        self == other || self.webhook().zip(other.webhook()).is_some_and(|it| it.0.has_url_of(&it.1))
    }
}

fn path(places: &Places) -> PathBuf {
    places.state().join("notify-receivers-1.json")
}

pub(crate) fn forget(places: &Places) -> io::Result<()> {
    files::remove(&path(places)).and(files::remove(&super::ledger::path(places)))
}

impl Receivers {
    pub fn load(places: &Places) -> io::Result<Receivers> {
        Ok(files::load(&path(places))?.unwrap_or_default())
    }

    /// Edits the file under a lock, and gives the result.
    pub fn change(places: &Places, edit: impl FnOnce(&mut Receivers)) -> io::Result<Receivers> {
        let _lock = files::lock(&places.state())?;
        let before = Receivers::load(places)?;
        let mut after = before.clone();
        edit(&mut after);
        if after != before {
            files::save(&path(places), &after)?;
        }
        Ok(after)
    }

    pub fn all(&self) -> impl Iterator<Item = (&String, &Target)> {
        self.0.iter().filter_map(|(name, it)| Some((name, it.1.as_ref()?)))
    }

    pub fn get(&self, name: &str) -> Option<&Target> {
        self.0.get(name)?.1.as_ref()
    }

    /// `None` removes it.
    pub fn set(&mut self, name: &str, target: Option<Target>) {
        let changed = crate::now().max(self.0.get(name).map_or(0, |it| it.0 + 1));
        self.0.insert(name.to_owned(), (changed, target));
    }

    pub(super) fn merge(&mut self, other: &Receivers) {
        for (name, entry) in &other.0 {
            if self.0.get(name).is_none_or(|known| known.0 < entry.0) {
                self.0.insert(name.clone(), entry.clone());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_target_is_one_address_or_url_and_errors_do_not_quote_it() {
        for good in
            ["root", "ops+ha@example.com", "https://hooks.example.com/a/b?c=d", "http://u:p@[::1]:8080"]
        {
            assert!(Target::parse(good).is_ok(), "{good}");
        }
        for bad in [
            "",
            "-oQ/tmp",
            "a b@c",
            "a@b\nBcc: c",
            "a@b@c",
            "|sh",
            "/tmp/a",
            "ftp://a/secret",
            "https:///secret",
            "https://a:x/secret",
            "https://a/secret b",
        ] {
            assert!(!Target::parse(bad).unwrap_err().contains("secret"), "{bad}");
        }
    }

    #[test]
    fn a_url_is_never_shown() {
        let target = Target::parse("https://user:secret@example.com/secret?secret").unwrap();
        assert_eq!(target.shown(), "https://example.com/...");
        assert!(!format!("{target:?}").contains("example"));
    }

    #[test]
    fn a_removal_reaches_a_host_that_was_away() {
        let mut here = Receivers::default();
        here.set("a", Some(Target::Mail("root".to_owned())));
        let mut away = here.clone();
        here.set("a", None);
        here.merge(&away);
        away.merge(&here);
        assert_eq!((here.all().count(), away.all().count()), (0, 0));
    }
}
