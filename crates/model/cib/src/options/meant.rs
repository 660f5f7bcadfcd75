//! What people mean by a value that the cluster reads as another one, or not at all: `1d` counts as 0, and 24 hours
//! are meant. One reading for those who write values and for those who warn of them.

use super::tables::{OptionInfo, OptionKind, closest};
use crate::value::{Role, Score, parse_boolean, parse_interval, parse_with_unit};

/// What to make of a value that somebody gives an option.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Meant {
    /// It is read as it is meant.
    AsWritten,
    /// It is read otherwise, and this is certainly meant.
    Instead(String),
    /// It is no value of the option; these words tell what would be.
    Unclear(String),
}

impl OptionInfo {
    /// What is meant by a value of this option. Nothing, `#default` and `default` say that it is not set.
    pub fn meant(&self, text: &str) -> Meant {
        if text.is_empty() || ["#default", "default"].iter().any(|word| text.eq_ignore_ascii_case(word)) {
            return Meant::AsWritten;
        }
        self.kind.meant(text)
    }
}

impl OptionKind {
    /// What is meant by a value of this kind.
    pub fn meant(self, text: &str) -> Meant {
        if self.is_read_as_meant(text) {
            return Meant::AsWritten;
        }
        let bare = bare(text);
        let certain = match self {
            OptionKind::Duration | OptionKind::Timeout => any_time(&bare).map(time),
            OptionKind::Integer | OptionKind::Score | OptionKind::Positive => infinity(&bare),
            OptionKind::Select(words) => {
                words.iter().find(|word| word.eq_ignore_ascii_case(&bare)).map(|word| (*word).to_owned())
            }
            OptionKind::Text | OptionKind::Version => without_strays(text),
            _ => None,
        };
        let certain = certain.unwrap_or(bare);
        if certain != text && self.is_read_as_meant(&certain) {
            return Meant::Instead(certain);
        }
        let near = closest(self.words().iter().copied(), text);
        let hint = near.map_or_else(String::new, |word| format!(" (did you mean '{word}'?)"));
        Meant::Unclear(self.wanted() + &hint)
    }

    /// Whether the cluster reads the text as a person does.
    pub(super) fn is_read_as_meant(self, text: &str) -> bool {
        let whole = |text: &str| text.parse::<u32>().is_ok();
        match self {
            OptionKind::Boolean => parse_boolean(text).is_some(),
            OptionKind::Duration => {
                let read = parse_interval(text).and_then(|read| i64::try_from(read).ok());
                is_time_as_meant(text, read)
            }
            OptionKind::Timeout => is_time_as_meant(text, parse_with_unit(text)),
            // what is read leniently (3x as 3) is told strictly
            OptionKind::Integer | OptionKind::Score => {
                matches!(text, "INFINITY" | "+INFINITY" | "-INFINITY") || text.parse::<i64>().is_ok()
            }
            OptionKind::NonNegative | OptionKind::Port => whole(text),
            OptionKind::Positive => text == "INFINITY" || text.parse::<u32>().is_ok_and(|number| number > 0),
            OptionKind::Percentage => text.strip_suffix('%').is_some_and(whole),
            OptionKind::Select(words) => words.contains(&text),
            // older names of roles are names of roles
            OptionKind::SelectIgnoringCase(words) => {
                let is = |text: &str| words.iter().any(|word| word.eq_ignore_ascii_case(text));
                is(text) || is(ROLES) && matches!(Role::parse(text), Some(Role::Promoted | Role::Unpromoted))
            }
            OptionKind::Text | OptionKind::Version => without_strays(text).is_none(),
        }
    }
}

/// The word by which a choice is one of roles.
const ROLES: &str = "Promoted";

/// The text without what comes from files of Windows and from word processors by accident: a carriage return at the
/// end, typographic quotes around. Nothing if there is no such thing.
pub fn without_strays(text: &str) -> Option<String> {
    // nearly all values
    if text.is_ascii() && !text.ends_with(['\r', '\n']) {
        return None;
    }
    let bare = text.trim_end_matches(['\r', '\n']);
    let inside = |open, close| bare.strip_prefix(open).and_then(|rest| rest.strip_suffix(close));
    let bare = inside('“', '”').or_else(|| inside('„', '“')).or_else(|| inside('‘', '’')).unwrap_or(bare);
    (bare.len() < text.len() && text.contains(['\r', '“', '‘'])).then(|| bare.to_owned())
}

/// The cluster reads a number and how the unit begins: `1h30m` is one hour. Words that are not known here
/// (`10 Sekunden`) are left to that.
fn is_time_as_meant(text: &str, read: Option<i64>) -> bool {
    let Some(read) = read else { return false };
    // nearly all times
    if matches!(text.trim_start_matches(|c: char| c.is_ascii_digit()), "" | "s" | "ms" | "min" | "h") {
        return true;
    }
    match milliseconds(text) {
        Some(meant) => meant == read,
        None => {
            let unit =
                text.trim_start().trim_start_matches(|c: char| c.is_ascii_digit() || matches!(c, '+' | '-'));
            text.starts_with('P') || !unit.contains(|c: char| c.is_numeric() || matches!(c, '.' | ','))
        }
    }
}

fn any_time(text: &str) -> Option<i64> {
    milliseconds(text).or_else(|| parse_interval(text).filter(|_| text.starts_with('P'))?.try_into().ok())
}

/// Without blanks and typographic quotes around, with plain digits and blanks: what keyboards, web pages and files
/// from Windows put there.
fn bare(text: &str) -> String {
    let is_around = |c: char| {
        c.is_whitespace()
            || matches!(c, '"' | '\'' | '“' | '”' | '„' | '‘' | '’' | '«' | '»' | '\u{200b}' | '\u{feff}')
    };
    let plain = |c: char| match c {
        '０'..='９' => char::from_u32(u32::from(c) - u32::from('０') + u32::from('0')).unwrap_or(c),
        '−' | '–' => '-',
        _ if c.is_whitespace() => ' ',
        _ => c,
    };
    text.trim_matches(is_around).chars().map(plain).collect()
}

fn infinity(text: &str) -> Option<String> {
    let (sign, rest) = match text.strip_prefix('-') {
        Some(rest) => ("-", rest),
        None => ("", text.strip_prefix('+').unwrap_or(text)),
    };
    let is_infinity =
        rest == "∞" || ["infinity", "inf", "infinite"].iter().any(|word| rest.eq_ignore_ascii_case(word));
    is_infinity.then(|| format!("{sign}{}", Score::INFINITY))
}

/// A time as people write it: numbers with units, one after the other. Nothing if it could be read in two ways.
fn milliseconds(text: &str) -> Option<i64> {
    let mut rest = text.trim();
    let mut sum = 0i64;
    let mut smallest = i64::MAX;
    while !rest.is_empty() {
        let end = rest.find(|c: char| !c.is_ascii_digit() && !matches!(c, '.' | ',')).unwrap_or(rest.len());
        let (number, after) = rest.split_at(end);
        let after = after.trim_start();
        let end = after.find(|c: char| !c.is_ascii_alphabetic()).unwrap_or(after.len());
        let (word, after) = after.split_at(end);
        let unit = unit(word)?;
        // a number alone means seconds, but not behind others; units come in their order, each once
        if word.is_empty() && rest.len() != text.trim().len() || unit >= smallest {
            return None;
        }
        smallest = unit;
        sum = sum.checked_add(of_unit(number, unit)?)?;
        rest = after.trim_start();
    }
    (smallest != i64::MAX).then_some(sum)
}

/// Milliseconds of a unit.
fn unit(word: &str) -> Option<i64> {
    const UNITS: [(&[&str], i64); 6] = [
        (&["ms", "msec", "msecs", "millisecond", "milliseconds"], 1),
        (&["", "s", "sec", "secs", "second", "seconds"], 1000),
        (&["m", "min", "mins", "minute", "minutes"], 60_000),
        (&["h", "hr", "hrs", "hour", "hours"], 3_600_000),
        (&["d", "day", "days"], 86_400_000),
        (&["w", "week", "weeks"], 604_800_000),
    ];
    let word = word.to_ascii_lowercase();
    UNITS.iter().find(|(names, _)| names.contains(&&*word)).map(|(_, unit)| *unit)
}

/// `1,5` of a unit; `1,500` could be two numbers, and what is no whole number of milliseconds is none.
fn of_unit(number: &str, unit: i64) -> Option<i64> {
    let (whole, fraction) = number.split_once(['.', ',']).unwrap_or((number, ""));
    let is_ambiguous = fraction.len() == 3 && !whole.trim_start_matches('0').is_empty();
    if whole.is_empty() || is_ambiguous || fraction.len() > 6 || number.ends_with(['.', ',']) {
        return None;
    }
    let parts = if fraction.is_empty() { 0 } else { fraction.parse::<i64>().ok()?.checked_mul(unit)? };
    let scale = 10i64.pow(fraction.len() as u32);
    (parts % scale == 0).then_some(())?;
    whole.parse::<i64>().ok()?.checked_mul(unit)?.checked_add(parts / scale)
}

/// In the largest unit that the cluster knows and that fits.
fn time(milliseconds: i64) -> String {
    match milliseconds {
        0 => "0".to_owned(),
        _ if milliseconds % 3_600_000 == 0 => format!("{}h", milliseconds / 3_600_000),
        _ if milliseconds % 60_000 == 0 => format!("{}min", milliseconds / 60_000),
        _ if milliseconds % 1000 == 0 => format!("{}s", milliseconds / 1000),
        _ => format!("{milliseconds}ms"),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[track_caller]
    fn check(kind: OptionKind, text: &str, instead: Option<&str>) {
        let expected = instead.map_or(Meant::AsWritten, |instead| Meant::Instead(instead.to_owned()));
        assert_eq!(kind.meant(text), expected, "{text:?}");
    }

    #[test]
    fn times_that_are_read_as_they_are_meant() {
        for text in [
            "0",
            "10",
            "10s",
            "10 s",
            " 10s",
            "10 sec",
            "1min",
            "2 hours",
            "500ms",
            "PT10S",
            "10 Sekunden",
            "2h",
        ] {
            check(OptionKind::Duration, text, None);
        }
    }

    #[test]
    fn times_that_are_read_otherwise() {
        for (text, instead) in [
            ("1d", "24h"),
            ("1 day", "24h"),
            ("1w", "168h"),
            ("1h30m", "90min"),
            ("1 h 30 min 5 s", "5405s"),
            ("1,5s", "1500ms"),
            ("1.5s", "1500ms"),
            ("0.5s", "500ms"),
            ("1.5h", "90min"),
            ("10\u{a0}s", "10s"),
            ("１０s", "10s"),
            ("“10s”", "10s"),
            ("0.250s", "250ms"),
        ] {
            check(OptionKind::Duration, text, Some(instead));
            check(OptionKind::Timeout, text, Some(instead));
        }
        check(OptionKind::Timeout, "PT5S", Some("5s"));
    }

    #[test]
    fn times_that_could_mean_anything() {
        for text in ["1e1", "00:00:10", "1,500s", "soon", "-5s", "10m5", "5m1h", "1.s", "", "10fortnights"] {
            assert!(matches!(OptionKind::Duration.meant(text), Meant::Unclear(_)), "{text:?}");
        }
    }

    #[test]
    fn scores_words_and_truths() {
        check(OptionKind::Score, "INFINITY", None);
        check(OptionKind::Score, "-100", None);
        check(OptionKind::Score, "infinity", Some("INFINITY"));
        check(OptionKind::Score, "-Inf", Some("-INFINITY"));
        check(OptionKind::Score, "100\r", Some("100"));
        check(OptionKind::Boolean, "Yes", None);
        check(OptionKind::Boolean, "true ", Some("true"));
        check(OptionKind::Select(&["stop", "panic"]), "Panic", Some("panic"));
        let roles = OptionKind::SelectIgnoringCase(&["Started", "Promoted"]);
        check(roles, "Master", None);
        check(roles, "slave", None);
        check(OptionKind::Text, "/srv/www\r", Some("/srv/www"));
        check(OptionKind::Text, "“x”", Some("x"));
        check(OptionKind::Text, "say “x” ", None);
        for text in ["50%", "1e6", "3x"] {
            assert!(matches!(OptionKind::Score.meant(text), Meant::Unclear(_)), "{text:?}");
        }
    }

    proptest! {
        /// What is given instead needs nothing instead, and is the same time.
        #[test]
        fn what_is_meant_is_read_so(hours in 0..50i64, minutes in 0..60i64, seconds in 1..60i64, tenths in 0..10i64) {
            let text = format!("{hours}h {minutes}m {seconds}.{tenths}s");
            let expected = ((hours * 60 + minutes) * 60 + seconds) * 1000 + tenths * 100;
            let Meant::Instead(instead) = OptionKind::Duration.meant(&text) else { panic!("{text}") };
            prop_assert_eq!(parse_interval(&instead), u64::try_from(expected).ok());
            prop_assert_eq!(OptionKind::Duration.meant(&instead), Meant::AsWritten);
        }

        #[test]
        fn no_text_makes_it_panic(text in "\\PC*") {
            for kind in [OptionKind::Duration, OptionKind::Timeout, OptionKind::Score, OptionKind::Boolean] {
                if let Meant::Instead(instead) = kind.meant(&text) {
                    prop_assert_eq!(kind.meant(&instead), Meant::AsWritten);
                }
            }
        }
    }
}
