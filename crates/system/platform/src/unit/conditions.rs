//! Whether systemd would skip or refuse the start of a unit, because of its `Condition...=` and `Assert...=` settings.

use std::process::{Command, Stdio};

use super::{Unit, values};

/// One such setting.
#[derive(Debug, PartialEq, Eq)]
struct Condition {
    /// As in a unit file, such as `ConditionPathExists=!/etc/off`.
    line: String,
    /// At the last start of the unit.
    has_failed: bool,
}

/// After the type and the count, each condition has a name, two flags (an alternative, negated), a value and a result.
fn parse(line: &str) -> Vec<Condition> {
    let words = values::words(line);
    let condition = |fields: &[String; 5]| {
        let mark = |at: usize, sign| if fields[at] == "true" { sign } else { "" };
        Condition {
            line: format!("{}={}{}{}", fields[0], mark(1, "|"), mark(2, "!"), fields[3]),
            has_failed: fields[4].starts_with('-'),
        }
    };
    words.get(2..).unwrap_or_default().as_chunks().0.iter().map(condition).collect()
}

/// Has systemd test them now. `None` if it cannot, as before version 243.
fn hold(conditions: &[Condition]) -> Option<bool> {
    let mut command = Command::new("systemd-analyze");
    command.args(["condition", "--"]).args(conditions.iter().map(|it| &it.line));
    let output = command.env("SYSTEMD_LOG_TARGET", "console").stdin(Stdio::null()).output().ok()?;
    let said = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    let has_failed = ["Conditions failed", "Asserts failed"].iter().any(|it| said.contains(it));
    (output.status.success() || has_failed).then_some(!has_failed)
}

impl Unit {
    /// The settings that would keep it from starting on this host now, such as `ConditionFileIsExecutable=/sbin/resolvconf`.
    /// `None` if it runs, or nothing is known to prevent its start. An `ExecCondition=` is never run here, so its last result counts.
    pub fn false_condition(&self) -> Option<String> {
        // some conditions become false by the start, such as the absence of a file that it creates
        if self.is_active() {
            return None;
        }
        if self.is_skipped_by_command() {
            return Some("ExecCondition=".to_owned());
        }
        let mut all = Vec::from_iter(self.conditions().ok()?.lines().flat_map(parse));
        // the cluster fulfils the condition of its guard when it starts the unit
        all.retain(|it| !it.line.contains(crate::unit_guard::PERMITS));
        if all.is_empty() {
            return None;
        }
        let has_failed_before = || self.get("ConditionResult") == "no" && all.iter().any(|it| it.has_failed);
        if hold(&all).unwrap_or_else(|| !has_failed_before()) {
            return None;
        }
        let is_false =
            |it: &&Condition| hold(std::slice::from_ref(*it)).map_or(it.has_failed, |holds| !holds);
        Some(Vec::from_iter(all.iter().filter(is_false).map(|it| &*it.line)).join(", "))
    }

    /// An exit status from 1 to 254 skips the start.
    fn is_skipped_by_command(&self) -> bool {
        let status =
            |line: &str| line.split_once("code=exited ; status=")?.1.split(['/', ' ']).next()?.parse().ok();
        self.lines("ExecCondition").into_iter().filter_map(status).any(|it: u8| (1..255).contains(&it))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn conditions_are_written_as_in_a_unit_file() {
        let line =
            r#"a(sbbsi) 2 "ConditionPathExists" true true "/a b" -1 "ConditionHost" false false "n1" 0"#;
        let found = Vec::from_iter(parse(line).into_iter().map(|it| (it.line, it.has_failed)));
        assert_eq!(found, [("ConditionPathExists=|!/a b".into(), true), ("ConditionHost=n1".into(), false)]);
        assert_eq!(parse("a(sbbsi) 0"), []);
    }

    #[test]
    fn the_last_result_of_a_command_counts() {
        for (end, expected) in [
            ("code=exited ; status=1 }", true),
            ("code=exited ; status=0 }", false),
            ("code=(null) ; status=0/0 }", false),
        ] {
            let unit = Unit::parse(&format!("ExecCondition={{ path=/bin/test ; pid=7 ; {end}"));
            assert_eq!(unit.is_skipped_by_command(), expected, "{end}");
        }
    }
}
