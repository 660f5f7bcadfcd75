//! The checks that run programs, and so run only on request: configuration tests, libraries and package versions.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;

use agents::process::{self, Control, End, Ended, Environment, Spec};
use api::{HostIssue, Impact, IssueKind, shell_word};
use serde::{Deserialize, Serialize};
use view::health::hosts::note;

use crate::host::PATH;
use crate::{Call, sandbox};

/// For each program.
const TIMEOUT: Duration = Duration::from_secs(60);

/// So many lines of a failed test are quoted.
const QUOTED_LINES: usize = 2;

/// The sandbox's reason, which the user's name follows.
pub(crate) const NO_USER: &str = "there is no user ";

const NOBODY: (u32, u32) = (65534, 65534);

/// A command that exits with 0 if the service's configuration is valid.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Test {
    pub program: String,
    pub arguments: Vec<String>,
    pub user: Option<String>,
    /// A missing program or user gives only a note.
    pub optional: bool,
    pub is_built_in: bool,
}

async fn run(
    program: &str,
    arguments: &[&str],
    input: Option<Vec<u8>>,
    identity: Option<(u32, u32)>,
) -> Ended {
    let mut environment = Environment::default();
    environment.set("PATH", PATH);
    let spec = Spec {
        program: program.into(),
        arguments: arguments.iter().map(Into::into).collect(),
        environment,
        input,
        timeout: TIMEOUT,
        spare_group: false,
        identity: identity.filter(|_| rustix::process::geteuid().is_root()),
    };
    process::execute(&spec, Control::default()).await
}

/// `words` may begin with variables.
async fn run_as_nobody(words: &[&str]) -> Ended {
    run("/usr/bin/env", &[&["--chdir=/", "--"], words].concat(), None, Some(NOBODY)).await
}

/// The standard output, also after a failure.
async fn output(words: &[&str]) -> String {
    String::from_utf8_lossy(&run_as_nobody(words).await.stdout).into_owned()
}

/// The missing libraries and the failed tests. Their texts quote programs, and may have secrets.
pub async fn issues(id: &str, call: &Call) -> Vec<HostIssue> {
    let mut found = Vec::new();
    for program in &call.programs {
        found.extend(libraries(id, program, call).await);
    }
    for it in &call.tests {
        found.extend(result_of(id, it, call).await);
    }
    if call.tests.is_empty() && call.has_config {
        found.push(note(IssueKind::SkippedTest, "", view::health::files::NO_TEST.to_owned(), ""));
    }
    found.into_iter().map(|it| allow_for_storage(it, call)).collect()
}

/// Release 0.5.0 ran an administrator's row without a user as root, so such a test may need that. The sandbox refuses it for a
/// hardened unit, whose files root would not see.
async fn result_of(id: &str, test: &Test, call: &Call) -> Option<HostIssue> {
    let issue = run_isolated(id, test, call, false).await?;
    let may_need_root = !test.is_built_in && test.user.is_none() && call.unit.is_some();
    if !may_need_root || issue.impact == Impact::Unknown || issue.is(IssueKind::SkippedTest) {
        return Some(issue);
    }
    match run_isolated(id, &Test { user: Some("root".to_owned()), ..test.clone() }, call, true).await {
        None => {
            let text =
                format!("{}; it passes as root, so add user=root to its row if it needs that", issue.text);
            Some(note(IssueKind::SkippedTest, &issue.subject, text, ""))
        }
        Some(as_root) if as_root.impact > issue.impact => Some(as_root),
        Some(_) => Some(issue),
    }
}

async fn run_isolated(id: &str, test: &Test, call: &Call, is_retry_as_root: bool) -> Option<HostIssue> {
    let job = sandbox::Job {
        test: test.clone(),
        unit: call.unit.clone(),
        storage: call.storage.clone(),
        is_retry_as_root,
    };
    let input = serde_json::to_vec(&job).ok();
    judge(id, test, call, &run(platform::program::RUNNING, &["internal", "run-test"], input, None).await)
}

fn allow_for_storage(mut issue: HostIssue, call: &Call) -> HostIssue {
    if call.lacks_storage && issue.impact == Impact::Failed {
        issue.impact = Impact::Elsewhere;
        issue.text = format!("perhaps because its storage is active elsewhere, {}", issue.text);
    }
    issue
}

/// `ldd` may run code of the program, so it has no privileges.
async fn libraries(id: &str, program: &Path, call: &Call) -> Vec<HostIssue> {
    let is_packaged = program.starts_with("/usr") && !program.starts_with("/usr/local");
    let Some(path) = call.library_path.as_deref().or(is_packaged.then_some("")) else { return Vec::new() };
    let name = program.to_string_lossy();
    let ended = run_as_nobody(&[&format!("LD_LIBRARY_PATH={path}"), "ldd", &name]).await;
    if !matches!(ended.end, End::Exited(_)) {
        let text = format!("the libraries of {name} were not checked, because ldd did not finish");
        return vec![note(IssueKind::Untested, &name, text, &format!("run 'systole verify {id}' again"))];
    }
    let listed = String::from_utf8_lossy(&ended.stdout);
    let missing =
        BTreeSet::from_iter(listed.lines().filter_map(|it| it.trim().strip_suffix(" => not found")));
    let issue = |library| {
        let text = format!("the library {library}, which {name} needs, is missing");
        let fix = format!("install its package, then run 'systole verify {id}'");
        HostIssue::new(IssueKind::Library, library, Impact::Failed, text, fix)
    };
    missing.into_iter().map(issue).collect()
}

/// Why a test has failed, if the sandbox is the cause.
fn sandbox_limit(said: &str) -> Option<String> {
    if ["unshare: ", "setpriv: ", "chroot: cannot", sandbox::PREFIX].iter().any(|it| said.starts_with(it)) {
        return Some(said.trim_start_matches(sandbox::PREFIX).to_owned());
    }
    if ["Read-only file system", "No space left on device"].iter().any(|it| said.contains(it)) {
        return Some(format!("its writes cannot be discarded ({said})"));
    }
    if said.contains("/run/credentials/") {
        return Some(format!("a test does not get the unit's credentials ({said})"));
    }
    let sockets = String::from_utf8_lossy(&std::fs::read("/proc/net/unix").unwrap_or_default()).into_owned();
    let mut paths =
        sockets.lines().filter_map(|it| it.split_whitespace().nth(7)).filter(|it| it.starts_with('/'));
    (said.contains("Failed to connect to bus") || paths.any(|it| said.contains(it)))
        .then(|| format!("a test cannot use the sockets of other services ({said})"))
}

fn judge(id: &str, test: &Test, call: &Call, ended: &Ended) -> Option<HostIssue> {
    let words = Vec::from_iter([&test.program].into_iter().chain(&test.arguments).map(String::as_str));
    let command = Vec::from_iter(words.iter().map(|it| shell_word(it))).join(" ");
    let name = test.program.rsplit('/').next().unwrap_or_default();
    let issue = |impact, result: &str| {
        let text = format!("the configuration test '{command}' {result}");
        Some(HostIssue::new(
            IssueKind::Test,
            name,
            impact,
            text,
            format!("fix that, then run 'systole verify {id}'"),
        ))
    };
    let unusable = |reason: &str| match test.optional {
        true => Some(note(
            IssueKind::SkippedTest,
            name,
            format!("the configuration test '{command}' is not available: {reason}"),
            "",
        )),
        false => issue(Impact::Risk, &format!("cannot run: {reason}")),
    };
    let said = errors(ended);
    if let Some(reason) = matches!(ended.end, End::Exited(1..)).then(|| sandbox_limit(&said)).flatten() {
        if reason.starts_with(NO_USER) {
            return unusable(&reason);
        }
        let text = format!("the configuration test '{command}' was skipped: {reason}");
        return Some(note(IssueKind::Untested, name, text, "run the test by hand, or try a start there"));
    }
    // nginx tries to bind its addresses
    let lacks_address = call.probe
        && said.contains("Cannot assign requested address")
        && said.split([' ', '[', ']']).any(|word| {
            call.floating.contains(word)
                || word.rsplit_once(':').is_some_and(|it| call.floating.contains(it.0))
        });
    match &ended.end {
        End::Exited(0) => None,
        End::Exited(_) if lacks_address => None,
        End::Exited(126 | 127) if ["/usr/bin/env:", "chroot:"].iter().any(|it| said.starts_with(it)) => {
            unusable("its program is missing or not executable")
        }
        // the sandbox's shell reports a signal in this way
        End::Exited(129..=159) => issue(Impact::Unknown, "was killed"),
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
    // BIND, Caddy and Squid report their progress before the error
    const MINOR: [&str; 6] =
        ["warn", "notice", r#""level":"info""#, "| startup:", "| processing", ": loaded serial "];
    let is_minor = |line: &&str| MINOR.iter().any(|it| line.to_lowercase().contains(it));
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
        let test = Test { program: program.to_owned(), optional, ..Test::default() };
        let ended = run("/usr/bin/env", &[program, "-c", script], None, None).await;
        judge("a", &test, &call, &ended).map(|it| allow_for_storage(it, &call)).map(|it| (it.impact, it.text))
    }

    #[tokio::test]
    async fn a_test_that_the_sandbox_has_stopped_is_skipped_with_the_reason() {
        let folder = tempfile::tempdir().unwrap();
        let socket = folder.path().join("db.sock");
        let _listener = std::os::unix::net::UnixListener::bind(&socket).unwrap();
        for said in [
            "unshare: not permitted",
            "/run/credentials/a.service/key: No such file",
            "/srv/a: Read-only file system",
            &format!("{}: refused", socket.display()),
        ] {
            let (impact, text) =
                result("sh", &format!("echo '{said}'; false"), true, Call::default()).await.unwrap();
            assert!(
                impact == Impact::Elsewhere && text.contains("was skipped") && text.contains(said),
                "{text}"
            );
        }
    }

    #[tokio::test]
    async fn a_failed_test_is_quoted_and_one_that_cannot_run_only_warns() {
        assert_eq!(result("sh", "true", false, Call::default()).await, None);
        let (impact, text) =
            result("sh", "echo Warning; echo bad line; false", true, Call::default()).await.unwrap();
        assert!(impact == Impact::Failed && text.ends_with("fails: bad line"), "{text}");
        assert_eq!(result("no-such-program", "", false, Call::default()).await.unwrap().0, Impact::Risk);
        let (impact, text) = result("no-such-program", "", true, Call::default()).await.unwrap();
        assert!(impact == Impact::Elsewhere && text.contains("is not available"), "{text}");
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
