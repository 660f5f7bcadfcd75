//! The outages that the client of a system test sees. A step with the title `ROW: COLUMN` is one run of that cell.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::Stdio;

use test_support::program;

use super::figure::Figure;

pub fn figures(root: &Path, test: &str) -> Result<Vec<Figure>, String> {
    let mut command = program::cargo(root, &["test", "--workspace", "--test", "system"]);
    command.args(["--", "--exact", test]).stdout(Stdio::piped());
    command.env(test_support::LIVE, "1").env("SYSTOLE_TEST_BINARY", program::binary(root)?);
    let failed = |error: std::io::Error| format!("{test}: {error}");
    let mut child = command.spawn().map_err(failed)?;
    let lines = BufReader::new(child.stdout.take().expect("it is piped")).lines().map_while(Result::ok);
    let figures = read(lines.inspect(|line| println!("{line}")));
    match child.wait().map_err(failed)?.success() && !figures.is_empty() {
        true => Ok(figures),
        false => Err(format!("{test} has failed, or was skipped")),
    }
}

/// Adds up all downtimes of a step.
fn read(lines: impl Iterator<Item = String>) -> Vec<Figure> {
    let (mut figures, mut sum) = (Vec::new(), 0.0);
    for line in lines {
        if let Some((seconds, _)) = line.strip_prefix("  downtime ").and_then(|rest| rest.split_once(" s ")) {
            sum += seconds.parse().unwrap_or(f64::NAN);
        } else if let Some((title, _)) = line.strip_prefix("  ok: ").and_then(|rest| rest.rsplit_once(" (")) {
            figures.extend(title.split_once(": ").map(|(row, column)| Figure::new(row, column, sum)));
            sum = 0.0;
        }
    }
    figures
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_gets_all_its_gaps_and_none_of_the_setup() {
        let output = "  downtime 80.00 s (c); 1 records stored\n  ok: setup (96.9 s)\n  downtime 8.50 s (c); 2 records stored\n  \
                      downtime 0.50 s (c); 3 records stored\n  ok: early: power loss (17.6 s)";
        assert_eq!(read(output.lines().map(str::to_owned)), [Figure::new("early", "power loss", 9.0)]);
    }
}
