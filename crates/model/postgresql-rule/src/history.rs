//! Positions in the WAL, and the history of a timeline.

/// The end of the last record that a server has replayed or written.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Position {
    pub timeline: u32,
    pub lsn: u64,
}

/// A timeline and its ancestors.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct History {
    pub timeline: u32,
    /// Where each ancestor was left, oldest first.
    pub ends: Vec<Position>,
}

/// `16/B374D848`.
pub fn parse_lsn(text: &str) -> Option<u64> {
    let (high, low) = text.split_once('/')?;
    let half = |text| u32::from_str_radix(text, 16).ok().map(u64::from);
    Some(half(high)? << 32 | half(low)?)
}

pub fn print_lsn(lsn: u64) -> String {
    format!("{:X}/{:X}", lsn >> 32, lsn & 0xFFFF_FFFF)
}

fn entry(line: &str) -> Option<Position> {
    let mut fields = line.split_ascii_whitespace();
    Some(Position { timeline: fields.next()?.parse().ok()?, lsn: parse_lsn(fields.next()?)? })
}

impl History {
    /// From the text of the timeline's history file. As in PostgreSQL, other lines are comments.
    pub fn parse(timeline: u32, text: &str) -> History {
        History { timeline, ends: text.lines().filter_map(entry).collect() }
    }

    /// Whether a server at this position can follow the timeline.
    pub fn contains(&self, position: Position) -> bool {
        position.timeline == self.timeline
            || self.ends.iter().any(|end| end.timeline == position.timeline && position.lsn <= end.lsn)
    }

    /// The LSN at which the timeline begins.
    pub fn begin(&self) -> u64 {
        self.ends.last().map_or(0, |it| it.lsn)
    }

    /// The timeline whose file has the complete WAL segment that ends at `lsn`.
    pub fn timeline_until(&self, lsn: u64) -> u32 {
        self.ends.iter().find(|end| lsn <= end.lsn).map_or(self.timeline, |end| end.timeline)
    }

    /// The history file of an earlier number, from the file of a later timeline. It is empty unless that is an ancestor.
    pub fn earlier_file(text: &str, timeline: u32) -> &str {
        let mut length = 0;
        for line in text.split_inclusive('\n') {
            if entry(line).is_some_and(|it| it.timeline == timeline) {
                // PostgreSQL adds an empty line before each entry
                let earlier = &text[..length];
                return if earlier.ends_with("\n\n") { &earlier[..length - 1] } else { earlier };
            }
            length += line.len();
        }
        ""
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TWO: &str = "1\t0/3000148\tno recovery target specified\n";
    const FIVE: &str =
        "1\t0/3000148\tno recovery target specified\n\n2\t1/A0\tno recovery target specified\n";

    #[test]
    fn only_positions_before_a_fork_are_contained() {
        let history = History::parse(5, FIVE);
        let has = |timeline, lsn| history.contains(Position { timeline, lsn: parse_lsn(lsn).unwrap() });
        assert!(has(1, "0/3000148") && has(2, "1/A0") && has(5, "7/0"));
        assert!(!has(1, "0/3000150") && !has(3, "0/0") && !has(6, "1/A0"));
        assert_eq!(print_lsn(history.begin()), "1/A0");
        assert_eq!([0x300_0000, 0x400_0000, 1 << 33].map(|it| history.timeline_until(it)), [1, 2, 5]);
    }

    #[test]
    fn the_files_of_ancestors_are_restored_exactly() {
        assert_eq!([2, 3, 4].map(|it| History::earlier_file(FIVE, it)), [TWO, "", ""]);
    }

    #[test]
    fn no_cut_of_a_file_is_a_problem() {
        let text = format!("# ü\n{FIVE}9\tX/0\n\t\n1/1\n");
        for end in (0..=text.len()).filter(|it| text.is_char_boundary(*it)) {
            assert!(History::parse(10, &text[..end]).ends.len() <= 2);
            assert!(text.starts_with(History::earlier_file(&text[..end], 2)));
        }
    }
}
