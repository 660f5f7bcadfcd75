//! One change of the membership at a time: whoever makes one holds the turn at one host, for as long as it says.

use serde::{Deserialize, Serialize};

use crate::wire::{Answer, Reason, Refusal, Reply};
use crate::{Places, files, now};

#[derive(Debug, Serialize, Deserialize)]
struct Turn {
    holder: String,
    until: i64,
}

pub fn take(places: &Places, holder: &str, seconds: u32) -> Reply {
    let _lock = files::lock(&places.state())?;
    let held: Option<Turn> = files::load(&places.turn()).unwrap_or_default();
    if let Some(other) = held.filter(|turn| turn.until > now() && turn.holder != holder) {
        let text = format!("{} is changing the membership at present", other.holder);
        return Err(Refusal::new(Reason::Changed, text));
    }
    files::save(
        &places.turn(),
        &Turn { holder: holder.to_owned(), until: now() + i64::from(seconds) * 1000 },
    )?;
    Ok(Answer::Done)
}

pub fn end(places: &Places, holder: &str) -> Reply {
    let _lock = files::lock(&places.state())?;
    let held: Option<Turn> = files::load(&places.turn()).unwrap_or_default();
    if held.is_some_and(|turn| turn.holder == holder) {
        files::remove(&places.turn())?;
    }
    Ok(Answer::Done)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_after_the_other() {
        let root = tempfile::tempdir().unwrap();
        let places = Places::below(root.path());
        assert!(take(&places, "a", 60).is_ok() && take(&places, "a", 60).is_ok());
        assert_eq!(take(&places, "b", 60).unwrap_err().reason, Reason::Changed);
        assert!(end(&places, "b").is_ok() && take(&places, "b", 60).is_err());
        assert!(end(&places, "a").is_ok() && take(&places, "b", 0).is_ok());
        assert!(take(&places, "a", 60).is_ok(), "a turn that has run out holds nobody off");
    }
}
