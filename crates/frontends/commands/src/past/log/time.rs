//! Finds the time stamp of a log line.

pub(super) const HOUR: i64 = 3600;
pub(super) const DAY: i64 = 24 * HOUR;

/// Bytes that may precede a time stamp: quotation marks, the file name from `grep`, or the name of an agent.
const MAX_PREFIX: usize = 200;

/// How the names of the months begin: in English, and in the locales in which `journalctl` and `date` print others.
const MONTHS: [&[&str]; 12] = [
    &["jan", "jän", "ene", "gen", "sty", "led", "tammi", "oca", "ian", "янв", "січ"],
    &["feb", "fév", "fev", "lut", "úno", "helmi", "şub", "фев", "лют"],
    &["mar", "mär", "mrz", "mrt", "már", "bře", "maalis", "мар", "бер"],
    &["apr", "avr", "abr", "ápr", "kwi", "dub", "huhti", "nis", "апр", "кві"],
    &["may", "mai", "mag", "mei", "maj", "máj", "kvě", "touko", "мая", "май", "тра"],
    &["jun", "juin", "giu", "jún", "cze", "čen", "kesä", "haz", "iun", "июн", "чер"],
    &["jul", "juil", "lug", "júl", "lip", "čec", "heinä", "tem", "iul", "июл", "лип"],
    &["aug", "aoû", "ago", "sie", "srp", "elo", "ağu", "авг", "сер"],
    &["sep", "set", "sze", "wrz", "zář", "syys", "eyl", "сен", "вер"],
    &["oct", "okt", "ott", "out", "paź", "říj", "loka", "eki", "окт", "жов"],
    &["nov", "lis", "marras", "kas", "ноя", "лис"],
    &["dec", "dez", "déc", "dic", "des", "gru", "pro", "joulu", "ara", "дек", "гру"],
];

/// Abbreviations with one meaning, and their hours east of UTC. `CST` and `IST` have several.
const ZONES: [(&[&str], i32); 15] = [
    (&["UTC", "GMT", "WET"], 0),
    (&["CET", "WEST", "BST", "WAT"], 1),
    (&["CEST", "EET", "SAST", "CAT"], 2),
    (&["EEST", "MSK", "EAT", "IDT"], 3),
    (&["WIB"], 7),
    (&["HKT", "AWST"], 8),
    (&["JST", "KST"], 9),
    (&["AEST"], 10),
    (&["AEDT"], 11),
    (&["NZST"], 12),
    (&["NZDT"], 13),
    (&["EDT"], -4),
    (&["EST"], -5),
    (&["MDT"], -6),
    (&["MST", "PDT"], -7),
];

/// A time as a log has it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Written {
    pub year: Option<i16>,
    pub month: i8,
    pub day: i8,
    /// Since midnight.
    pub milliseconds: u32,
    pub has_fraction: bool,
    /// Seconds east of UTC.
    pub offset: Option<i32>,
    /// It was a number, so its offset does not show the zone of its host.
    pub is_epoch: bool,
}

impl Written {
    pub fn of_epoch(milliseconds: i64) -> Option<Written> {
        let date = jiff::tz::Offset::UTC.to_datetime(jiff::Timestamp::from_millisecond(milliseconds).ok()?);
        Some(Written {
            year: Some(Some(date.year()).filter(is_plausible)?),
            month: date.month(),
            day: date.day(),
            milliseconds: (milliseconds % (DAY * 1000)) as u32,
            has_fraction: true,
            offset: Some(0),
            is_epoch: true,
        })
    }

    /// Epoch seconds, if it were in this year and in UTC.
    pub fn in_year(self, year: i16) -> i64 {
        midnight(year, self.month, self.day) + i64::from(self.milliseconds / 1000)
    }
}

/// In epoch seconds. A day that the month lacks counts on into the next.
pub(super) fn midnight(year: i16, month: i8, day: i8) -> i64 {
    const EPOCH: jiff::civil::Date = jiff::civil::date(1970, 1, 1);
    let first = jiff::civil::Date::new(year, month, 1).unwrap_or(EPOCH);
    first.duration_since(EPOCH).as_secs() + i64::from(day - 1) * DAY
}

pub(super) fn year_of(seconds: i64) -> i16 {
    Written::of_epoch(seconds.saturating_mul(1000)).and_then(|it| it.year).unwrap_or(1970)
}

fn is_plausible(year: &i16) -> bool {
    (1970..2200).contains(year)
}

/// The first time stamp, with the text before and after it.
pub(super) fn find(line: &str) -> Option<(&str, Written, &str)> {
    let (bytes, mut at) = (line.as_bytes(), 0);
    while at < bytes.len() && at < MAX_PREFIX {
        let found = match bytes[at] {
            b':' if at >= 2 => with_clock(line, at - 2),
            b'.' if at >= 10 => with_epoch(line, at - 10),
            _ => None,
        };
        if found.is_some() {
            return found;
        }
        at += 1;
    }
    None
}

/// `1798110657.123456`
fn with_epoch(line: &str, at: usize) -> Option<(&str, Written, &str)> {
    let (before, rest) = line.split_at_checked(at)?;
    let (seconds, (fraction, after)) = (number(rest.get(..10)?.as_bytes())?, fraction(&rest[10..])?);
    let is_word = !before.ends_with(|it: char| it.is_alphanumeric()) && after.starts_with(' ');
    let time = Written::of_epoch(i64::from(seconds) * 1000 + i64::from(fraction))?;
    is_word.then_some((before, time, after))
}

/// `at`: where `10:50:57` begins.
fn with_clock(line: &str, at: usize) -> Option<(&str, Written, &str)> {
    let &[h, hh, b':', m, mm, b':', s, ss, ..] = &line.as_bytes()[at..] else { return None };
    let (hour, minute, second) = (number(&[h, hh])?, number(&[m, mm])?, number(&[s, ss])?);
    let (before, mut year, month, day) = date(&line[..at])?;
    if hour > 23 || minute > 59 || second > 60 || !matches!((month, day), (1..=12, 1..=31)) {
        return None;
    }
    let fraction = fraction(&line[at + 8..]);
    let (milliseconds, mut after) = fraction.unwrap_or((0, &line[at + 8..]));
    let mut offset = None;
    if year.is_some() {
        (offset, after) = zone(after).unwrap_or((None, after));
    } else if let &[b' ', b'2', b'0', y, yy, b' ' | b']', ..] = after.as_bytes()
        && let Some(short) = number(&[y, yy])
    {
        (year, after) = (Some(2000 + short as i16), &after[5..]);
    }
    let time = Written {
        year,
        month: month as i8,
        day: day as i8,
        milliseconds: ((hour * 60 + minute) * 60 + second.min(59)) * 1000 + milliseconds,
        has_fraction: fraction.is_some(),
        offset,
        is_epoch: false,
    };
    Some((before, time, after))
}

/// The date at the end of a text, with what precedes it: `2026-12-24T`, `Dec 24 ` or `Dec 24 2026 `.
fn date(text: &str) -> Option<(&str, Option<i16>, u32, u32)> {
    let year = |number: u32| i16::try_from(number).ok().filter(is_plausible);
    let (rest, last) = trailing_number(text.strip_suffix([' ', 'T', '_', '\t'])?.trim_ascii_end())?;
    if let [.., b'-' | b'/'] = rest.as_bytes() {
        let (rest, month) = trailing_number(&rest[..rest.len() - 1])?;
        let (before, first) = trailing_number(rest.strip_suffix(['-', '/'])?)?;
        return Some((before, Some(year(first)?), month, last));
    }
    let (rest, day) =
        if last > 31 { trailing_number(rest.trim_end_matches([' ', ',']))? } else { (rest, last) };
    let (before, month) = trailing_month(rest.trim_ascii_end())?;
    Some((before, if last > 31 { Some(year(last)?) } else { None }, month, day))
}

fn trailing_month(text: &str) -> Option<(&str, u32)> {
    // nearly all lines
    if let &[first, second, third] = text.as_bytes()
        && let Some(index) = MONTHS.iter().position(|it| it[0].as_bytes() == [first | 0x20, second, third])
    {
        return Some(("", index as u32 + 1));
    }
    if let Some(rest) = text.strip_suffix(['月', '월']) {
        return trailing_number(rest);
    }
    let text = text.trim_end_matches('.');
    let before = text.trim_end_matches(char::is_alphabetic);
    let word = text[before.len()..].to_lowercase();
    // from December backwards, because the Finnish November begins like March
    let index = MONTHS.iter().rposition(|names| names.iter().any(|it| word.starts_with(it)))?;
    Some((before, index as u32 + 1))
}

fn trailing_number(text: &str) -> Option<(&str, u32)> {
    let before = text.trim_end_matches(|it: char| it.is_ascii_digit());
    Some((before, number(&text.as_bytes()[before.len()..])?))
}

pub(super) fn number(mut digits: &[u8]) -> Option<u32> {
    let mut value = None;
    while let [digit @ b'0'..=b'9', rest @ ..] = digits {
        value = Some(value.unwrap_or(0_u32).checked_mul(10)?.checked_add(u32::from(*digit - b'0'))?);
        digits = rest;
    }
    value.filter(|_| digits.is_empty())
}

/// `.123456` as milliseconds, and the rest.
fn fraction(text: &str) -> Option<(u32, &str)> {
    let digits = text.strip_prefix(['.', ','])?;
    let after = digits.trim_start_matches(|it: char| it.is_ascii_digit());
    let length = (digits.len() - after.len()).min(3);
    Some((number(&digits.as_bytes()[..length])? * 10_u32.pow(3 - length as u32), after))
}

/// `Z`, `+01:00`, ` +03` or ` CET`, and the rest. An ambiguous abbreviation has no offset.
fn zone(text: &str) -> Option<(Option<i32>, &str)> {
    const AMBIGUOUS: [&str; 14] = [
        "CST", "CDT", "IST", "PST", "AST", "ADT", "ACST", "ACDT", "AKST", "AKDT", "HST", "NST", "NDT", "PKT",
    ];
    let text = text.strip_prefix(' ').unwrap_or(text);
    let (word, after) = text.split_at(text.find([' ', '\t', ']', ',', '.']).unwrap_or(text.len()));
    let (sign, hours, minutes) = match *word.as_bytes() {
        [b'Z'] => return Some((Some(0), after)),
        [sign @ (b'+' | b'-'), h, hh] => (sign, [h, hh], *b"00"),
        [sign @ (b'+' | b'-'), h, hh, m, mm] | [sign @ (b'+' | b'-'), h, hh, b':', m, mm] => {
            (sign, [h, hh], [m, mm])
        }
        _ if AMBIGUOUS.contains(&word) => return Some((None, after)),
        _ => return ZONES.iter().find(|it| it.0.contains(&word)).map(|it| (Some(it.1 * 3600), after)),
    };
    let seconds = (number(&hours).filter(|it| *it <= 14)? * 3600 + number(&minutes)? * 60).cast_signed();
    Some((Some(if sign == b'-' { -seconds } else { seconds }), after))
}
