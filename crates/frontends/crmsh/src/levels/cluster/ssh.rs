//! Commands and files on several hosts, through the caller's own ssh (rule 5e.8.2): the host service runs no arbitrary commands.

use std::io::{self, Write};
use std::os::unix::fs::PermissionsExt;
use std::process::{Command, Stdio};

use commands::options::{NO_SHORT, Table, flag};
use host::identity::host_name;

use crate::hosts::{Call, call};
use crate::levels::corosync::compare;
use crate::shell::{Done, Given, Shell, Trouble};

const OPTIONS: Table = Table {
    tool: "crm cluster",
    effect: commands::Effect::ChangesHost,
    about: "run on several hosts over ssh",
    options: &[],
    examples: &[],
};
const DIFF: Table =
    Table { options: &[flag(NO_SHORT, "checksum", "Compare only SHA-256 checksums")], ..OPTIONS };

/// What a script printed on a host, or why it failed.
type Answer = Result<Vec<u8>, String>;

pub fn run(shell: &mut Shell, given: &Given<'_>) -> Done {
    call(shell, given, &OPTIONS, |call| {
        let (script, hosts) = subject_and_hosts(call)?;
        tell(call, &hosts, on_all(&hosts, script, &[]))
    })
}

pub fn copy(shell: &mut Shell, given: &Given<'_>) -> Done {
    call(shell, given, &OPTIONS, |call| {
        let (file, mut hosts) = subject_and_hosts(call)?;
        hosts.retain(|host| *host != host_name());
        let read = || Ok((std::fs::read(file)?, std::fs::metadata(file)?.permissions().mode() & 0o777));
        let (content, mode) = read().map_err(|error: io::Error| Trouble::new(format!("{file}: {error}")))?;
        // all of it or nothing, and a file that is there keeps its owner
        let script = format!(
            "file=$(readlink -m {}) && new=$(mktemp \"$file.XXXXXX\") || exit; trap 'rm -f \"$new\"' EXIT; \
             cat >\"$new\" && [ $(wc -c <\"$new\") -eq {} ] && chmod {mode:o} \"$new\" && \
             {{ [ ! -e \"$file\" ] || chown --reference=\"$file\" \"$new\"; }} && mv -T \"$new\" \"$file\"",
            path_for_shell(file)?,
            content.len()
        );
        tell(call, &hosts, on_all(&hosts, &script, &content))
    })
}

pub fn diff(shell: &mut Shell, given: &Given<'_>) -> Done {
    call(shell, given, &DIFF, |call| {
        let (file, mut hosts) = subject_and_hosts(call)?;
        if hosts.len() == 1 {
            hosts.insert(0, host_name());
        }
        let answers = on_all(&hosts, &format!("cat {}", path_for_shell(file)?), &[]);
        let content = |(host, answer): (&String, Answer)| {
            answer.map_err(|why| Trouble::new(format!("[{host}]: {why}")))
        };
        let contents = hosts.iter().zip(answers).map(content).collect::<Result<Vec<_>, _>>()?;
        compare(&hosts, &contents, call.given.has("checksum"))
    })
}

/// The first word, and the hosts that the others name: all nodes if there are none.
fn subject_and_hosts<'c>(call: &'c Call) -> Result<(&'c str, Vec<String>), Trouble> {
    match &call.given.words[..] {
        [] => Err(Trouble::new("a file is expected")),
        [subject] => Ok((subject, call.with(|command| command.nodes())?)),
        [subject, hosts @ ..] => Ok((subject, hosts.to_vec())),
    }
}

fn path_for_shell(file: &str) -> Result<String, Trouble> {
    let path = std::path::absolute(file).map_err(|error| Trouble::new(format!("{file}: {error}")))?;
    Ok(client::shell_word(&path.to_string_lossy()))
}

fn tell(call: &Call, hosts: &[String], answers: Vec<Answer>) -> Done {
    for (host, answer) in hosts.iter().zip(&answers) {
        match answer {
            Ok(output) => {
                call.shell.say.info(format!("[{host}]"));
                print!("{}", String::from_utf8_lossy(output));
            }
            Err(why) => call.shell.say.error(format!("[{host}]: {why}")),
        }
    }
    if answers.iter().all(Result::is_ok) { Ok(()) } else { Err(Trouble::told()) }
}

fn on_all(hosts: &[String], script: &str, input: &[u8]) -> Vec<Answer> {
    std::thread::scope(|scope| {
        let runs: Vec<_> = hosts.iter().map(|host| scope.spawn(|| on(host, script, input))).collect();
        runs.into_iter().map(|run| run.join().unwrap_or_else(|_| Err("was interrupted".to_owned()))).collect()
    })
}

fn on(host: &str, script: &str, input: &[u8]) -> Answer {
    host::guard::check("run a shell command").map_err(|error| error.to_string())?;
    let ssh = ["-o", "BatchMode=yes", "-o", "ConnectTimeout=10", "--", host];
    let (program, words) = if host == host_name() { ("sh", &["-c"][..]) } else { ("ssh", &ssh[..]) };
    let mut command = Command::new(program);
    command.args(words).arg(script).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().map_err(|error| format!("{program}: {error}"))?;
    // a script that does not take it all says why by its exit code
    let _ = child.stdin.take().map(|mut stdin| stdin.write_all(input));
    let output = child.wait_with_output().map_err(|error| format!("{program}: {error}"))?;
    if output.status.success() {
        return Ok(output.stdout);
    }
    let (code, said) = (output.status.code().unwrap_or(255), String::from_utf8_lossy(&output.stderr));
    Err(format!("Exited with error code {code}. Error output: {}", said.trim_end()))
}
