//! `pcs config checkpoint …`: the configurations that this host had before (rule 5d.8.6).

use std::path::PathBuf;
use std::process::ExitCode;

use change::Configuration;
use commands::place::node_paths;

use super::words::Result;
use super::{Context, cib_file, print_lines, show};

/// The copies that the daemon keeps of each configuration: their numbers, sorted.
fn numbers() -> Result<Vec<u64>> {
    let folder = node_paths().cib;
    let entries = std::fs::read_dir(&folder)
        .map_err(|error| format!("unable to list checkpoints: {}: {error}", folder.display()))?;
    let names = entries.flatten().filter_map(|entry| entry.file_name().into_string().ok());
    let number = |name: String| name.strip_prefix("cib-")?.strip_suffix(".raw")?.parse().ok();
    let mut numbers: Vec<u64> = names.filter_map(number).collect();
    numbers.sort_unstable();
    Ok(numbers)
}

fn file(number: &str) -> PathBuf {
    node_paths().cib.join(format!("cib-{number}.raw"))
}

fn read(number: &str) -> Option<Configuration> {
    number.parse::<u64>().ok()?;
    let text = std::fs::read_to_string(file(number)).ok()?;
    Some(Configuration::new(commands::files::parse(text).ok()?))
}

pub(crate) fn view(number: &str) -> Result<ExitCode> {
    print_lines(&show::parts(&read(number).ok_or("unable to read the checkpoint")?))
}

impl Context<'_> {
    pub(crate) fn restore_checkpoint(&self, number: &str) -> Result<ExitCode> {
        read(number).ok_or_else(|| format!("unable to read the checkpoint: {}", file(number).display()))?;
        cib_file::replace(&mut self.session()?, &file(number).to_string_lossy())?;
        Ok(ExitCode::SUCCESS)
    }

    pub(crate) fn differences(&self, one: &str, other: &str) -> Result<ExitCode> {
        if one == other {
            return Err("cannot diff a checkpoint against itself".into());
        }
        let find = |number: &str| -> Result<Option<Vec<String>>> {
            Ok(match number {
                "live" => Some(show::parts(&self.configuration()?)),
                number => read(number).map(|found| show::parts(&found)),
            })
        };
        let (old, new) = (find(one)?, find(other)?);
        let missing: Vec<String> = [(one, &old), (other, &new)]
            .iter()
            .filter(|(_, found)| found.is_none())
            .map(|(number, _)| format!("unable to read checkpoint '{number}'"))
            .collect();
        let (Some(old), Some(new)) = (old, new) else { return Err(missing.join("\n").into()) };
        let name = |number: &str| match number {
            "live" => "live configuration".to_owned(),
            number => format!("checkpoint {number}"),
        };
        println!("Differences between {} (-) and {} (+):", name(one), name(other));
        print_lines(&compared(&old, &new))
    }
}

pub(crate) fn list() -> Result<ExitCode> {
    let numbers = numbers()?;
    if numbers.is_empty() {
        println!("No checkpoints available");
    }
    for number in numbers {
        let time = std::fs::metadata(file(&number.to_string())).and_then(|data| data.modified());
        let date = time.ok().and_then(|time| jiff::Timestamp::try_from(time).ok());
        let date = date.map(|date| date.to_zoned_datetime(platform::zone::local()));
        let date = date.map(|date| date.strftime("%Y-%m-%d %H:%M:%S").to_string());
        println!("checkpoint {number}: date {}", date.unwrap_or_else(|| "unknown".to_owned()));
    }
    Ok(ExitCode::SUCCESS)
}

/// All lines of both, with a sign for those that only one has; what is the same has a blank.
fn compared(old: &[String], new: &[String]) -> Vec<String> {
    // the table below grows with the square of the lines: those that both begin and end with stay out of it
    let same = |lines: &[String]| -> Vec<String> {
        lines.iter().map(|line| format!("  {line}").trim_end().to_owned()).collect()
    };
    let begin = old.iter().zip(new).take_while(|(left, right)| left == right).count();
    let ((head, old), new) = (old.split_at(begin), &new[begin..]);
    let end = old.iter().rev().zip(new.iter().rev()).take_while(|(left, right)| left == right).count();
    let ((old, tail), new) = (old.split_at(old.len() - end), &new[..new.len() - end]);
    [same(head), different(old, new), same(tail)].concat()
}

fn different(old: &[String], new: &[String]) -> Vec<String> {
    let mut longest = vec![vec![0_u32; new.len() + 1]; old.len() + 1];
    for (row, left) in old.iter().enumerate().rev() {
        for (column, right) in new.iter().enumerate().rev() {
            longest[row][column] = match left == right {
                true => longest[row + 1][column + 1] + 1,
                false => longest[row + 1][column].max(longest[row][column + 1]),
            };
        }
    }
    let (mut row, mut column, mut lines) = (0, 0, Vec::new());
    while row < old.len() || column < new.len() {
        if row < old.len() && column < new.len() && old[row] == new[column] {
            lines.push(format!("  {}", old[row]).trim_end().to_owned());
            (row, column) = (row + 1, column + 1);
        } else if column == new.len()
            || (row < old.len() && longest[row + 1][column] >= longest[row][column + 1])
        {
            lines.push(format!("- {}", old[row]));
            row += 1;
        } else {
            lines.push(format!("+ {}", new[column]));
            column += 1;
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn differences_stand_where_they_are() {
        let lines = |text: &str| text.split(' ').map(str::to_owned).collect::<Vec<_>>();
        assert_eq!(compared(&lines("a b c"), &lines("a x c d")), ["  a", "- b", "+ x", "  c", "+ d"]);
        assert_eq!(compared(&lines("a"), &[]), ["- a"]);
        assert_eq!(compared(&lines("a a b"), &lines("a b")), ["  a", "- a", "  b"]);
    }
}
