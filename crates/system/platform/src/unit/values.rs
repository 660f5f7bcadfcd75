//! The formats in which systemd's tools print values.

use std::time::Duration;

/// A command line of a unit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Command {
    pub program: String,
    /// Split at every space, because systemd prints them without quotes.
    pub arguments: Vec<String>,
    pub may_fail: bool,
}

impl Command {
    pub(super) fn parse(text: &str) -> Option<Command> {
        let (program, rest) = text.strip_prefix("{ path=")?.split_once(" ; argv[]=")?;
        let (line, rest) = rest.rsplit_once(" ; ignore_errors=")?;
        let arguments =
            line.strip_prefix(program).or(line.split_once(' ').map(|it| it.1)).unwrap_or_default();
        Some(Command {
            program: program.to_owned(),
            arguments: arguments.split_whitespace().map(str::to_owned).collect(),
            may_fail: rest.starts_with("yes"),
        })
    }
}

/// A word with special characters is in double quotes, with backslash escapes.
pub(super) fn words(text: &str) -> Vec<String> {
    let (mut all, mut word, mut is_quoted) = (Vec::new(), String::new(), false);
    let mut characters = text.chars();
    while let Some(next) = characters.next() {
        match next {
            '"' => is_quoted = !is_quoted,
            '\\' if is_quoted => word.extend(characters.next()),
            ' ' if !is_quoted => all.push(std::mem::take(&mut word)),
            other => word.push(other),
        }
    }
    all.into_iter().chain([word]).filter(|it| !it.is_empty()).collect()
}

/// Such as `1min 30s`, without fractions of a second. `None` for `infinity`, and for a week or more.
pub(super) fn duration(text: &str) -> Option<Duration> {
    let add = |sum: u64, part: &str| {
        let (number, unit) = part.split_at(part.find(char::is_alphabetic)?);
        let factors = [("us", 0), ("ms", 0), ("s", 1), ("min", 60), ("h", 3600), ("d", 86400)];
        let factor = factors.iter().find(|it| it.0 == unit)?.1;
        sum.checked_add(number.split('.').next()?.parse::<u64>().ok()?.checked_mul(factor)?)
    };
    text.split_whitespace().try_fold(0, add).map(Duration::from_secs)
}

/// After the type and the count, each condition has a name, two flags (an alternative, negated), a value and a result.
pub(super) fn required_paths(line: &str) -> Vec<String> {
    let words = words(line);
    let conditions = words.get(2..).unwrap_or_default().as_chunks::<5>().0.iter();
    let is_about_path =
        |name: &str| ["PathExists", "FileNotEmpty", "FileIsExecutable"].iter().any(|it| name.ends_with(it));
    conditions
        .filter(|it| is_about_path(&it[0]) && it[1..3] == ["false", "false"])
        .map(|it| it[3].clone())
        .collect()
}
