//! `dlm_stonith`: how the DLM, which knows nodes by number only, has one fenced, unless it was since it failed
//! (rule 4.62.4).

use std::io::BufRead;
use std::process::ExitCode;
use std::time::{Duration, Instant, SystemTime};

use api::{CibQuery, Fencing, Operation};
use client::Client;
use commands::fencing::connect;
use commands::files::parse;
use commands::{Problem, exit};

use super::target;

/// How long one request may take, in milliseconds.
const TIMEOUT_MS: u64 = 300_000;

/// Between two looks at a pending fencing.
const POLL: Duration = Duration::from_millis(200);

const HELP: &str = "dlm_stonith: fence a node for the DLM, unless it was fenced since it failed

  -n NODEID      number of the node (on standard input: node=NODEID)
  -t FAIL_TIME   second since the epoch at which it failed (fail_time=SECONDS)

Without options both are read from standard input, as dlm_controld gives them.";

/// Which node, and when it failed, in seconds since the epoch.
#[derive(Debug, Default, PartialEq, Eq)]
struct Asked {
    node: Option<u32>,
    fail_time: Option<i64>,
}

impl Asked {
    fn take(&mut self, name: &str, value: &str) -> Result<(), Problem> {
        let wrong = |_| Problem::new(exit::USAGE, format!("{name}={value}: not a number"));
        match name {
            "node" => self.node = Some(value.trim().parse().map_err(wrong)?),
            "fail_time" => self.fail_time = Some(value.trim().parse().map_err(wrong)?),
            // what else the DLM tells is of no use here
            _ => {}
        }
        Ok(())
    }

    fn from_words(words: &[String]) -> Result<Asked, Problem> {
        let mut asked = Asked::default();
        let mut words = words.iter();
        while let Some(word) = words.next() {
            let name = match word.get(..2) {
                Some("-n") => "node",
                Some("-t") => "fail_time",
                _ => return Err(Problem::new(exit::USAGE, format!("unknown option '{word}'\n{HELP}"))),
            };
            let rest = &word[2..];
            let value = if rest.is_empty() { words.next().map_or("", String::as_str) } else { rest };
            asked.take(name, value)?;
        }
        Ok(asked)
    }

    fn from_lines(lines: impl BufRead) -> Result<Asked, Problem> {
        let mut asked = Asked::default();
        for line in lines.lines().map_while(Result::ok) {
            if let Some((name, value)) = line.split_once('=') {
                asked.take(name.trim(), value)?;
            }
        }
        Ok(asked)
    }
}

pub fn run(words: &[String]) -> ExitCode {
    if words.iter().any(|word| word == "-h" || word == "--help") {
        println!("{HELP}");
        return ExitCode::SUCCESS;
    }
    let asked = match words.is_empty() {
        true => Asked::from_lines(std::io::stdin().lock()),
        false => Asked::from_words(words),
    };
    match asked.and_then(|asked| fence(&asked)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(problem) => {
            eprintln!("dlm_stonith: {problem}");
            ExitCode::from(problem.code)
        }
    }
}

fn fence(asked: &Asked) -> Result<(), Problem> {
    let id = asked.node.ok_or_else(|| Problem::new(exit::USAGE, format!("no node is given\n{HELP}")))?;
    let mut client = connect()?;
    let node = name_of(&mut client, id)?;
    if let Some(failed) = asked.fail_time
        && is_fenced_since(&node, failed, || Ok(client.status()?.fencing))?
    {
        return Ok(());
    }
    // the cluster's own fencing may finish before the request arrives
    let since_failure = asked.fail_time.and_then(|failed| {
        let failed = SystemTime::UNIX_EPOCH.checked_add(Duration::from_secs(failed.try_into().ok()?))?;
        failed.elapsed().ok()
    });
    client.set_timeout(Duration::from_millis(2 * TIMEOUT_MS));
    client.operate(&Operation::Fence {
        node,
        action: "reboot".to_owned(),
        timeout_ms: Some(TIMEOUT_MS),
        delay_ms: Some(0),
        tolerance_s: since_failure.unwrap_or_default().as_secs(),
        client: "dlm_stonith".to_owned(),
    })?;
    Ok(())
}

/// Waits for a pending fencing. DLM sees a failure with the membership that also ends the cluster's own fencing, so a request
/// would often come just too late to be merged with that one, and reset the host again.
fn is_fenced_since(
    node: &str,
    failed: i64,
    mut history: impl FnMut() -> Result<Vec<Fencing>, Problem>,
) -> Result<bool, Problem> {
    let deadline = Instant::now() + Duration::from_millis(TIMEOUT_MS);
    loop {
        let all = history()?;
        let is_fenced = last_fenced(&all, node) >= Some(failed);
        let is_pending = all.iter().any(|one| takes_down(one, node) && one.state == "pending");
        if is_fenced || !is_pending || Instant::now() > deadline {
            return Ok(is_fenced);
        }
        std::thread::sleep(POLL);
    }
}

fn takes_down(fencing: &Fencing, node: &str) -> bool {
    fencing.target.eq_ignore_ascii_case(node) && fencing.action != "on"
}

/// A node's name by its number; the number itself if no node has it.
pub fn name_of(client: &mut Client, id: u32) -> Result<String, Problem> {
    let xpath = Some(format!("/cib/configuration/nodes/node[@id='{id}']"));
    match client.cib(&CibQuery { xpath, no_children: true, ..CibQuery::default() }) {
        Ok(text) => {
            let found = parse(text)?;
            let nodes = target::elements(&found);
            let name = nodes.first().and_then(|node| node.attr("uname").map(str::to_owned));
            Ok(name.unwrap_or_else(|| id.to_string()))
        }
        Err(error) if error.exit_code() == exit::NO_SUCH => Ok(id.to_string()),
        Err(error) => Err(error.into()),
    }
}

/// When a node was last taken down, in seconds since the epoch.
pub fn last_fenced(all: &[Fencing], node: &str) -> Option<i64> {
    all.iter().filter(|one| takes_down(one, node) && one.state == "done").map(|one| one.at).max()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pending_fencing_counts_only_if_it_succeeds_after_the_failure() {
        let after = |target: &str, states: &[&str], at| {
            let mut states = states.iter();
            let history = || {
                let state = (*states.next().unwrap()).to_owned();
                let (target, action) = (target.to_owned(), "off".to_owned());
                Ok(vec![Fencing { target, action, state, at, ..Fencing::default() }])
            };
            is_fenced_since("node2", 100, history).ok()
        };
        assert_eq!(after("node2", &["pending", "done"], 100), Some(true));
        assert_eq!(after("node2", &["pending", "failed"], 100), Some(false));
        assert_eq!(after("node2", &["done"], 99), Some(false));
        assert_eq!(after("node3", &["pending"], 100), Some(false));
    }

    #[test]
    fn both_ways_to_ask_mean_the_same() {
        let words = |text: &str| {
            let words: Vec<String> = text.split_whitespace().map(str::to_owned).collect();
            Asked::from_words(&words)
        };
        let asked = Asked { node: Some(2), fail_time: Some(1_700_000_000) };
        assert_eq!(words("-n 2 -t 1700000000").ok().as_ref(), Some(&asked));
        assert_eq!(words("-n2 -t1700000000").ok().as_ref(), Some(&asked));
        let lines = "fence_type=x\nnode=2\nfail_time=1700000000\n";
        assert_eq!(Asked::from_lines(lines.as_bytes()).ok().as_ref(), Some(&asked));
        for wrong in ["-n two", "-n", "--node 2"] {
            assert!(words(wrong).is_err(), "{wrong}");
        }
    }
}
