//! The lines of a scenario's file. All that people wrote stays as it is, also the way in which lines end; only the trace,
//! lines that begin with `>`, is written anew.

/// What begins a line of the trace.
const MARK: char = '>';

/// A file, cut into lines that still have their ends.
pub(super) struct Lines<'a>(Vec<&'a str>);

impl<'a> Lines<'a> {
    pub fn of(text: &'a str) -> Lines<'a> {
        Lines(text.split_inclusive('\n').collect())
    }

    pub fn count(&self) -> u32 {
        u32::try_from(self.0.len()).unwrap_or(u32::MAX).max(1)
    }

    /// The text with an empty line for each of the trace, so that places stay the same.
    pub fn without_trace(&self) -> String {
        self.0.iter().map(|line| if is_trace(line) { "\n" } else { line }).collect()
    }

    /// The text with these traces: each below the statement that begins in the line of this number.
    pub fn with_traces(&self, places: &[u32], traces: &[Vec<String>]) -> String {
        let end = if self.0.iter().any(|line| line.ends_with("\r\n")) { "\r\n" } else { "\n" };
        let mut text = String::new();
        let mut next = 0;
        for (at, trace) in places.iter().zip(traces) {
            let last = self.last_line(*at as usize - 1);
            self.copy(next..=last, &mut text);
            next = last + 1;
            if !trace.is_empty() && !text.ends_with('\n') {
                text.push_str(end);
            }
            for line in trace {
                text.push_str(&format!("{MARK} {line}{end}"));
            }
        }
        self.copy(next..=self.0.len().saturating_sub(1), &mut text);
        text
    }

    /// The last line of a statement: lines go on after a backslash.
    fn last_line(&self, first: usize) -> usize {
        let goes_on = |line: &&&str| line.trim_end().ends_with('\\');
        let more = self.0.iter().skip(first).take_while(goes_on).count();
        (first + more).min(self.0.len().saturating_sub(1))
    }

    fn copy(&self, range: std::ops::RangeInclusive<usize>, text: &mut String) {
        let (from, until) = range.into_inner();
        let some = self.0.iter().take(until + 1).skip(from);
        some.filter(|line| !is_trace(line)).for_each(|line| text.push_str(line));
    }
}

fn is_trace(line: &str) -> bool {
    line.trim_start().starts_with(MARK)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_trace_changes() {
        let text = "# why\r\nstart \\\r\n  node1\r\n> old\r\n\r\n# then\r\nheal";
        let lines = Lines::of(text);
        assert_eq!(lines.without_trace(), "# why\r\nstart \\\r\n  node1\r\n\n\r\n# then\r\nheal");
        let traces = [vec!["a".to_owned(), "b".to_owned()], vec!["c".to_owned()]];
        let played = lines.with_traces(&[2, 7], &traces);
        assert_eq!(played, "# why\r\nstart \\\r\n  node1\r\n> a\r\n> b\r\n\r\n# then\r\nheal\r\n> c\r\n");
        assert_eq!(Lines::of(&played).with_traces(&[2, 8], &traces), played);
    }
}
