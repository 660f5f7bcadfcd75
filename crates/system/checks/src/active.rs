//! The checks that run programs, and so run only on request: configuration tests, libraries and package versions.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;

use agents::process::{self, Control, End, Ended, Environment, Spec};
use api::{HostIssue, Impact, shell_word};
use platform::users::Users;
use serde::{Deserialize, Serialize};

use crate::Call;
use crate::host::PATH;

/// For each program.
const TIMEOUT: Duration = Duration::from_secs(60);

/// So many lines of a failed test are quoted.
const QUOTED_LINES: usize = 2;

const NOBODY: (u32, u32) = (65534, 65534);

/// A command that exits with 0 if the service's configuration is valid.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Test {
    pub program: String,
    pub arguments: Vec<String>,
    pub user: Option<String>,
    /// It is skipped where the program or the user does not exist.
    pub optional: bool,
}

/// `words` may begin with variables.
async fn run(words: &[&str], identity: Option<(u32, u32)>) -> Ended {
    let mut environment = Environment::default();
    environment.set("PATH", PATH);
    // SAFETY: the call has no arguments, and cannot fail
    let is_root = unsafe { libc::geteuid() } == 0;
    let spec = Spec {
        program: "/usr/bin/env".into(),
        arguments: ["--chdir=/", "--"].iter().chain(words).map(Into::into).collect(),
        environment,
        input: None,
        timeout: TIMEOUT,
        spare_group: false,
        identity: identity.filter(|_| is_root),
    };
    process::execute(&spec, Control::default()).await
}

/// The standard output, also after a failure.
async fn output(words: &[&str]) -> String {
    String::from_utf8_lossy(&run(words, Some(NOBODY)).await.stdout).into_owned()
}

/// The missing libraries and the failed tests. Their texts quote programs, and may have secrets.
pub async fn issues(id: &str, call: &Call) -> Vec<HostIssue> {
    let mut found = Vec::new();
    for program in &call.programs {
        found.extend(libraries(id, program, call).await);
    }
    for it in &call.tests {
        found.extend(test(id, it, call).await);
    }
    for it in found.iter_mut().filter(|it| call.lacks_storage && it.impact == Impact::Failed) {
        it.impact = Impact::Elsewhere;
        it.text = format!("perhaps because its storage is active elsewhere, {}", it.text);
    }
    found
}

/// `ldd` may run code of the program, so it has no privileges.
async fn libraries(id: &str, program: &Path, call: &Call) -> Vec<HostIssue> {
    let is_packaged = program.starts_with("/usr") && !program.starts_with("/usr/local");
    let Some(path) = call.library_path.as_deref().or(is_packaged.then_some("")) else { return Vec::new() };
    let name = program.to_string_lossy();
    let listed = output(&[&format!("LD_LIBRARY_PATH={path}"), "ldd", &name]).await;
    let missing =
        BTreeSet::from_iter(listed.lines().filter_map(|it| it.trim().strip_suffix(" => not found")));
    let issue = |library| {
        let text = format!("the library {library}, which {name} needs, is missing");
        let fix = format!("install its package, then run 'systole verify {id}'");
        HostIssue::new("library", library, Impact::Failed, text, fix)
    };
    missing.into_iter().map(issue).collect()
}

async fn test(id: &str, test: &Test, call: &Call) -> Option<HostIssue> {
    let words = Vec::from_iter([&test.program].into_iter().chain(&test.arguments).map(String::as_str));
    let command = Vec::from_iter(words.iter().map(|it| shell_word(it))).join(" ");
    let issue = |impact, result: &str| {
        let text = format!("the configuration test '{command}' {result}");
        let name = test.program.rsplit('/').next().unwrap_or_default();
        Some(HostIssue::new("test", name, impact, text, format!("fix that, then run 'systole verify {id}'")))
    };
    let unusable =
        |reason: &str| issue(Impact::Risk, &format!("cannot run: {reason}")).filter(|_| !test.optional);
    let identity = match test.user.as_ref().map(|name| (name, Users::now().ids(name))) {
        Some((name, None)) => return unusable(&format!("the user {name} is not in /etc/passwd")),
        known => known.and_then(|it| it.1),
    };
    let ended = run(&words, identity).await;
    let said = errors(&ended);
    // nginx tries to bind its addresses
    let lacks_address = call.probe
        && said.contains("Cannot assign requested address")
        && said.split([' ', '[', ']']).any(|word| {
            call.floating.contains(word)
                || word.rsplit_once(':').is_some_and(|it| call.floating.contains(it.0))
        });
    match ended.end {
        End::Exited(0) => None,
        End::Exited(_) if lacks_address => None,
        End::Exited(126 | 127) if said.starts_with("/usr/bin/env:") => {
            unusable("its program is missing or not executable")
        }
        End::Exited(code) if said.is_empty() => {
            issue(Impact::Failed, &format!("fails with exit code {code}"))
        }
        End::Exited(_) => issue(Impact::Failed, &format!("fails: {said}")),
        End::TimedOut => issue(Impact::Unknown, &format!("has timed out after {} s", TIMEOUT.as_secs())),
        End::NotStarted(error) => issue(Impact::Unknown, &format!("cannot run: {error}")),
        _ => issue(Impact::Unknown, "was killed"),
    }
}

/// The first lines of its output, with warnings only if it has nothing else.
fn errors(ended: &Ended) -> String {
    let text = String::from_utf8_lossy(if ended.stderr.is_empty() { &ended.stdout } else { &ended.stderr });
    let is_minor = |line: &&str| ["warn", "notice"].iter().any(|it| line.to_lowercase().contains(it));
    let (minor, major): (Vec<_>, Vec<_>) =
        text.lines().map(str::trim).filter(|it| !it.is_empty()).partition(is_minor);
    let lines = if major.is_empty() { minor } else { major };
    lines[..lines.len().min(QUOTED_LINES)].join(" ")
}

/// The name and version of the package of each program that dpkg or rpm knows.
pub async fn packages(programs: BTreeSet<PathBuf>) -> BTreeMap<PathBuf, (String, String)> {
    let paths = Vec::from_iter(programs.iter().filter_map(|it| it.to_str()));
    if !paths.is_empty() && Path::new("/var/lib/dpkg/status").exists() {
        return debian_packages(&paths).await;
    }
    let mut found = BTreeMap::new();
    for path in paths {
        let answer = output(&["rpm", "--query", "--queryformat", "%{NAME}\t%{EVR}\n", "--file", path]).await;
        let package = answer.lines().find_map(|it| it.split_once('\t'));
        found.extend(package.map(|(name, version)| (path.into(), (name.to_owned(), version.to_owned()))));
    }
    found
}

async fn debian_packages(paths: &[&str]) -> BTreeMap<PathBuf, (String, String)> {
    // dpkg may know /usr/bin/ip as /bin/ip
    let short = Vec::from_iter(paths.iter().map(|it| it.strip_prefix("/usr").unwrap_or(it)));
    let owners = output(&[&["dpkg-query", "--search"], paths, &short].concat()).await;
    let owners = BTreeMap::from_iter(
        owners.lines().filter_map(|it| it.split_once(": ")).map(|(name, path)| (path, name)),
    );
    let names = Vec::from_iter(owners.values().copied());
    let versions = output(&[&["dpkg-query", "--show"], &names[..]].concat()).await;
    let versions = BTreeMap::from_iter(versions.lines().filter_map(|it| it.split_once('\t')));
    let package = |(path, short): (&&str, &&str)| {
        let name = *owners.get(path).or(owners.get(short))?;
        Some((PathBuf::from(path), (name.to_owned(), (*versions.get(name)?).to_owned())))
    };
    paths.iter().zip(&short).filter_map(package).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn result(program: &str, script: &str, optional: bool, call: Call) -> Option<(Impact, String)> {
        let arguments = vec!["-c".to_owned(), script.to_owned()];
        let tests = vec![Test { program: program.to_owned(), arguments, user: None, optional }];
        issues("a", &Call { tests, ..call }).await.pop().map(|it| (it.impact, it.text))
    }

    #[tokio::test]
    async fn a_failed_test_is_quoted_and_one_that_cannot_run_only_warns() {
        assert_eq!(result("sh", "true", false, Call::default()).await, None);
        let (impact, text) =
            result("sh", "echo Warning; echo bad line; false", true, Call::default()).await.unwrap();
        assert!(impact == Impact::Failed && text.ends_with("fails: bad line"), "{text}");
        assert_eq!(result("no-such-program", "", false, Call::default()).await.unwrap().0, Impact::Risk);
        assert_eq!(result("no-such-program", "", true, Call::default()).await, None);
    }

    #[tokio::test]
    async fn a_standby_lacks_the_storage_and_the_address() {
        let call = Call { lacks_storage: true, ..Call::default() };
        assert_eq!(result("sh", "false", false, call).await.unwrap().0, Impact::Elsewhere);
        let script = "echo 'bind() to 10.0.0.12:80 failed (99: Cannot assign requested address)'; false";
        for (address, fails) in [("10.0.0.12", false), ("10.0.0.1", true)] {
            let call = Call { probe: true, floating: [address.to_owned()].into(), ..Call::default() };
            assert_eq!(result("sh", script, false, call).await.is_some(), fails);
        }
    }
}
