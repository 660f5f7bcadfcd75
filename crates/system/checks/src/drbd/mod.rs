//! Checks that a DRBD resource keeps its writes suspended until the cluster knows which copy is current
//! (`docs/guides/drbd-nfs.md`).

mod syntax;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use api::{HostIssue, Impact, IssueKind, shell_word};
use view::health::hosts::note;

use crate::config;
use crate::host::{Host, Place};
use syntax::Statement;

pub(crate) const AGENT: &str = "ocf:linbit:drbd";
pub(crate) const DEFAULT_FILE: &str = "/etc/drbd.conf";

/// A year, in seconds. The handler has no value for "never".
const LONG_TIMEOUT: u64 = 31_536_000;

/// The handler's timeouts: the long and the short option, and the default in seconds.
const TIMEOUTS: [(&str, &str, u64); 2] = [("--timeout", "-t", 90), ("--dc-timeout", "-d", 20)];

/// A top-level statement, and the file that has it.
struct Section {
    file: PathBuf,
    statement: Statement,
}

/// The sections whose settings apply to a resource: its own first, then its template's and the common ones.
struct Settings(Vec<Section>);

impl Settings {
    fn get(&self, keyword: &str) -> Option<(&str, &Path)> {
        self.0.iter().find_map(|it| Some((it.statement.find(keyword)?.word(1), it.file.as_path())))
    }

    fn value(&self, keyword: &str) -> Option<&str> {
        self.get(keyword).map(|(value, _)| value)
    }
}

/// The issues of the DRBD resource `name`, which `main_file` defines or includes. Another check reports a missing file.
pub(crate) fn check(host: &Host, name: &str, main_file: &Path) -> Vec<HostIssue> {
    if !main_file.is_absolute() || matches!(host.find(main_file), Place::Missing) {
        return Vec::new();
    }
    match settings(host, name, main_file) {
        Ok(settings) => issues(name, &settings),
        Err(reason) => {
            vec![note(
                IssueKind::SkippedTest,
                "",
                format!("DRBD's fence handler was not checked: {reason}"),
                "",
            )]
        }
    }
}

fn settings(host: &Host, name: &str, main_file: &Path) -> Result<Settings, String> {
    let mut all = read(host, main_file, &mut BTreeSet::new())?;
    let position =
        all.iter().position(|it| it.statement.word(0) == "resource" && it.statement.word(1) == name);
    let own = all.remove(position.ok_or_else(|| format!("{} has no resource {name}", main_file.display()))?);
    let template = match own.statement.find("template-file") {
        Some(it) => read(host, &beside(&own.file, it.word(1)), &mut BTreeSet::new())?,
        None => Vec::new(),
    };
    let common = template.into_iter().chain(all).filter(|it| it.statement.word(0) == "common");
    Ok(Settings(std::iter::once(own).chain(common).collect()))
}

/// The sections of a file and of those that it includes. Like DRBD, it reads each file once.
fn read(host: &Host, file: &Path, seen: &mut BTreeSet<PathBuf>) -> Result<Vec<Section>, String> {
    let unreadable = || format!("{} cannot be read", file.display());
    let Place::Here(real, _) = host.find(file) else { return Err(unreadable()) };
    if !seen.insert(real) {
        return Ok(Vec::new());
    }
    let text = host.text(file).ok_or_else(unreadable)?;
    let mut sections = Vec::new();
    for statement in syntax::parse(&text).map_err(|problem| format!("in {}, {problem}", file.display()))? {
        if statement.word(0) != "include" {
            sections.push(Section { file: file.to_owned(), statement });
            continue;
        }
        for included in expand(host, &beside(file, statement.word(1)))? {
            sections.extend(read(host, &included, seen)?);
        }
    }
    Ok(sections)
}

/// A relative path starts in the directory of the file that names it.
fn beside(file: &Path, path: &str) -> PathBuf {
    file.parent().unwrap_or(file).join(path)
}

fn expand(host: &Host, pattern: &Path) -> Result<Vec<PathBuf>, String> {
    let wildcards = pattern.to_string_lossy().matches(['*', '?', '[']).count();
    let name = pattern.file_name().unwrap_or_default().to_string_lossy();
    match pattern.parent() {
        _ if wildcards == 0 => Ok(vec![pattern.to_owned()]),
        Some(directory) if wildcards == 1 && name.contains('*') && !host.is_on_storage(directory) => {
            Ok(config::matching(directory, &name))
        }
        _ => Err(format!("the pattern {} is not supported", pattern.display())),
    }
}

fn issues(name: &str, settings: &Settings) -> Vec<HostIssue> {
    let Some(own) = settings.0.first() else { return Vec::new() };
    let issue = |kind, file: &Path, text: &str, fix: &str| {
        let file = file.to_string_lossy();
        HostIssue::new(kind, &file, Impact::Risk, format!("{file}: {text}"), format!("in {file}, {fix}"))
    };
    let long = format!("--timeout {LONG_TIMEOUT} --dc-timeout {LONG_TIMEOUT}");
    let suspends = settings.value("fencing") == Some("resource-and-stonith");
    let handler = settings.get("fence-peer").or_else(|| settings.get("outdate-peer"));
    // DRBD 9's quorum replaces the handler, and an asynchronous protocol accepts the loss of writes
    let needs_none = settings.value("quorum").is_some_and(|it| it != "off")
        || settings.value("protocol").is_some_and(|it| !it.eq_ignore_ascii_case("C"));
    if needs_none && !suspends {
        return Vec::new();
    }
    let Some((command, file)) = handler else {
        let text = format!("the DRBD resource {name} has no fence-peer handler");
        let fix = "add the fencing policy and the handlers of docs/guides/drbd-nfs.md";
        return vec![issue(IssueKind::DrbdFencing, &own.file, &text, fix)];
    };
    let mut found = Vec::new();
    if !suspends {
        let file = settings.get("fencing").map_or(own.file.as_path(), |(_, file)| file);
        let text =
            format!("the DRBD resource {name} does not suspend writes while its fence-peer handler runs");
        let fix =
            format!("set 'fencing resource-and-stonith;', and run 'drbdadm adjust {}'", shell_word(name));
        found.push(issue(IssueKind::DrbdFencing, file, &text, &fix));
    }
    // nothing is known about other handlers
    let Some((script, arguments)) = call_of(command, "crm-fence-peer") else { return found };
    let shortest =
        TIMEOUTS.iter().map(|(long, short, default)| option(&arguments, long, short).unwrap_or(*default));
    if shortest.min().is_some_and(|seconds| seconds < LONG_TIMEOUT) {
        let text = format!(
            "the fence-peer handler of {name} can time out and resume writes before the peer is fenced"
        );
        let fix = format!("add '{long}' as the last arguments of {script}, inside the quotation marks");
        found.push(issue(IssueKind::DrbdFencing, file, &text, &fix));
    }
    if settings.get("unfence-peer").is_none() {
        let unfence = format!("unfence-peer \"{}\";", script.replace("crm-fence-peer", "crm-unfence-peer"));
        let old =
            settings.get("after-resync-target").filter(|(command, _)| command.contains("crm-unfence-peer"));
        let (file, fix) = match old {
            Some((_, file)) => {
                (file, format!("run the unfence script from '{unfence}' instead of after-resync-target"))
            }
            None => (file, format!("add the handler '{unfence}'")),
        };
        found.push(issue(
            IssueKind::DrbdUnfencing,
            file,
            &format!("the DRBD resource {name} has no unfence-peer handler"),
            &fix,
        ));
    }
    found
}

/// The path and the arguments of a script in a shell command line.
fn call_of<'a>(command: &'a str, script: &str) -> Option<(&'a str, Vec<&'a str>)> {
    command.split([';', '&', '|']).find_map(|simple| {
        let words = simple.split_whitespace().map(|it| it.trim_matches(['\'', '"']));
        let mut words =
            words.skip_while(|it| !it.rsplit('/').next().is_some_and(|name| name.starts_with(script)));
        Some((words.next()?, words.collect()))
    })
}

/// The last value of an option. One that is not a number counts as 0, as in the handler.
fn option(arguments: &[&str], long: &str, short: &str) -> Option<u64> {
    let value = arguments.iter().enumerate().rev().find_map(|(index, word)| match word.split_once('=') {
        Some((name, value)) => (name == long).then_some(value),
        None => arguments.get(index + 1).copied().filter(|_| [long, short].contains(word)),
    });
    value.map(|it| it.parse().unwrap_or(0))
}
