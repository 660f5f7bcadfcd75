//! What a member reports about the site's other consumers of the WAL. It is one word of the [`Report`](crate::Report):
//!
//! ```text
//! consumers=slot/orders,absent/reports%20at%20192.0.2.7
//! ```

use crate::risks::{decode, encode};

/// So many of each kind are reported.
const NAMED: usize = 8;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Notice {
    /// A replication slot of the site. The primary names all, and a standby those that keep WAL and are not in use.
    Slot(String),
    /// An outside standby that is connected to the primary, and does not stream.
    Stuck(String),
    /// A replication client of the previous primary that has not returned.
    Absent(String),
    /// The directory with WAL of a former primary that the archive does not take.
    Unarchived(String),
    /// The number of a timeline that was begun outside the cluster, and is higher than the primary's.
    Timeline(String),
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Notices(pub Vec<Notice>);

impl Notice {
    fn parts(&self) -> (&'static str, &str) {
        match self {
            Notice::Slot(name) => ("slot", name),
            Notice::Stuck(name) => ("stuck", name),
            Notice::Absent(name) => ("absent", name),
            Notice::Unarchived(path) => ("unarchived", path),
            Notice::Timeline(number) => ("timeline", number),
        }
    }

    fn parse(text: &str) -> Option<Notice> {
        let (kind, value) = text.split_once('/')?;
        let kinds = [Notice::Slot, Notice::Stuck, Notice::Absent, Notice::Unarchived, Notice::Timeline];
        kinds.into_iter().map(|make| make(decode(value))).find(|it| it.parts().0 == kind)
    }
}

impl Notices {
    pub fn of(all: Vec<Notice>) -> Notices {
        let mut named: Vec<Notice> = Vec::new();
        for notice in all {
            if named.iter().filter(|it| it.parts().0 == notice.parts().0).count() < NAMED {
                named.push(notice);
            }
        }
        Notices(named)
    }

    pub(crate) fn word(&self) -> Option<String> {
        let parts = self.0.iter().map(Notice::parts).map(|(kind, value)| format!("{kind}/{}", encode(value)));
        (!self.0.is_empty()).then(|| Vec::from_iter(parts).join(","))
    }

    /// Kinds of later releases are skipped.
    pub(crate) fn parse(word: &str) -> Notices {
        Notices(word.split(',').filter_map(Notice::parse).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Report, State};

    #[test]
    fn notices_are_one_word_that_release_0_6_0_skips() {
        let kinds = [Notice::Slot, Notice::Stuck, Notice::Absent, Notice::Unarchived, Notice::Timeline];
        let all = kinds.map(|make| make("a votes problem=x: /ü,%\n".to_owned()));
        let report = Report { consumers: Notices::of(all.to_vec()), ..Report::new(State::Streaming) };
        let text = report.to_string();
        // that release splits a report at its first colon and at spaces, and skips the words that it does not know
        let word = text.strip_prefix("streaming votes consumers=").unwrap();
        assert!(!word.contains([':', ' ', '\n', '=']), "{word}");
        assert_eq!(Report::parse(&text), Some(report));
        assert_eq!(Notices::parse("later/1,slot/a,,x").0, [Notice::Slot("a".to_owned())]);
    }

    #[test]
    fn many_of_one_kind_do_not_hide_another() {
        let slots = (0..99).map(|it| Notice::Slot(it.to_string()));
        let named = Notices::of(slots.chain([Notice::Timeline("3".to_owned())]).collect()).0;
        assert_eq!(named[NAMED..], [Notice::Timeline("3".to_owned())]);
    }
}
