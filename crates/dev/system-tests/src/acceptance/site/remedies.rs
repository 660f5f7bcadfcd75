//! The commands that a status prints against its obstacles, as an administrator would read them.

use serde_json::Value;

/// A command that begins with one of these is typed.
const PROGRAMS: [&str; 6] = ["systole ", "pcs ", "crm ", "crm_", "systemctl ", "stonith_admin "];

#[derive(Debug, PartialEq, Eq)]
pub struct Command {
    /// `None` if the advice names no host.
    pub host: Option<String>,
    pub line: String,
}

/// The advice for each problem of `status --json`, and for each obstacle of a service or its failover.
pub fn advice(status: &Value) -> Vec<String> {
    let items = |list: &Value| list.as_array().cloned().unwrap_or_default();
    let mut obstacles = items(&status["root_causes"]);
    // the others are not obstacles, such as fencing that was never tested
    obstacles.retain(|it| !items(&it["resources"]).is_empty());
    for service in items(&status["services"]) {
        obstacles.extend(items(&service["obstacles"]));
        obstacles.extend(items(&service["failover"]["obstacles"]));
    }
    let mut all: Vec<String> = Vec::new();
    for text in obstacles.iter().filter_map(|it| it["command"].as_str()) {
        if all.iter().all(|known| known != text) {
            all.push(text.to_owned());
        }
    }
    all
}

/// The advice itself if it is a command, or else the commands that it quotes. `on NODE` after a command, or before the whole
/// advice, says where. So does `start NODE: COMMAND there`.
pub fn commands(advice: &str, nodes: &[String]) -> Vec<Command> {
    let host_in = |text: &str| {
        let rest = text.trim_start().strip_prefix("on ")?;
        nodes.iter().find(|it| rest.starts_with(*it)).cloned()
    };
    let is_command =
        |text: &str| PROGRAMS.iter().any(|it| text.starts_with(it)) && !text.contains("--follow");
    if let Some((node, line)) = advice.strip_prefix("start ").and_then(|it| it.split_once(": ")) {
        let line = line.split(" there").next().unwrap_or(line).to_owned();
        return vec![Command { host: Some(node.to_owned()), line }];
    }
    let host = host_in(advice);
    let rest = advice.split_once(": ").filter(|_| host.is_some()).map_or(advice, |it| it.1);
    if is_command(rest) {
        return vec![Command { host, line: rest.to_owned() }];
    }
    let quoted = rest.match_indices('\'').filter_map(|(at, _)| rest[at + 1..].split_once('\''));
    let command = |(line, after): (&str, &str)| Command {
        host: host_in(after).or_else(|| host.clone()),
        line: line.to_owned(),
    };
    quoted.filter(|(line, _)| is_command(line)).map(command).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_are_found_with_their_hosts() {
        let found = |advice: &str| {
            let all = commands(advice, &["n1".to_owned(), "n2".to_owned()]).into_iter();
            Vec::from_iter(all.map(|it| format!("{}$ {}", it.host.unwrap_or_default(), it.line)))
        };
        assert_eq!(
            found("pcs node unstandby n2  # may interrupt"),
            ["$ pcs node unstandby n2  # may interrupt"]
        );
        assert_eq!(found("on n2: systemctl disable a"), ["n2$ systemctl disable a"]);
        assert_eq!(
            found(
                "on n2: fix the unit's file, and run 'systole verify a'; 'systole service sync a' on n1 copies it"
            ),
            ["n2$ systole verify a", "n1$ systole service sync a"]
        );
        assert_eq!(found("start n2: systemctl start systole there"), ["n2$ systemctl start systole"]);
        assert!(found("on n2: correct the option 'bind'").is_empty());
    }
}
