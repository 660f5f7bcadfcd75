//! Compares the files that the hosts have found for a resource (`docs/guides/service-files.md`).

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use api::{ComparedItem, HostChecks, HostIssue, Impact, IssueKind, ResourceChecks};

use super::hosts::missing;

/// The kinds of items. This one says that a search has run; it is `missing` if the search has reached a limit.
pub const SEARCH: &str = "search";
/// A directory whose files are all listed.
pub const TREE: &str = "tree";
pub const CONFIG: &str = "config";
pub const CERTIFICATE: &str = "certificate";
/// A file of a tree whose content is not compared.
pub const GENERATED: &str = "generated";
/// Any other path that has to exist.
pub const FILE: &str = "file";
/// Its version is that of its owner.
pub const DIRECTORY: &str = "directory";
/// A directory in which the running service has a file open for writing.
pub const DATA: &str = "data";
/// Who may read a private key.
pub const OWNER: &str = "owner";
/// It is listed only if the unit's user cannot read the file.
pub const READABLE: &str = "readable";

/// A configuration file that only root can read. A host that lists those has a version in its [`SEARCH`] item.
pub const ROOT_ONLY: &str = "root-only";

/// A directory with users' data, such as uploads. Only the list for `systole service add` has these.
pub const LOCAL_DATA: &str = "local-data";

/// A directory with one version for all files below it, which are not listed.
pub const BULK: &str = "bulk";

/// A [`BULK`] directory has more paths than this.
pub const LARGE_DIRECTORY: usize = 200;

pub const NO_TEST: &str =
    "no configuration test is known for it, so only a start shows whether its files are valid";

pub const TIMED_OUT: &str = "the search for its files has timed out, so they were not compared";

/// Whether two copies of a file with these [versions](ComparedItem::versions) count as the same.
pub fn is_same<T: PartialEq>(one: &[T], other: &[T]) -> bool {
    // releases up to 0.6.0 have at most three, of which all but the first omit every line that names a host
    let is_exact = one.len() > 3 && one.len() == other.len();
    let counts = |at: usize| !is_exact || at == 0 || at + 2 >= one.len();
    one.iter().zip(other).enumerate().any(|(at, (one, other))| one == other && counts(at))
}

fn key(kind: &str, subject: &Path) -> String {
    HostIssue::of_item(kind, &subject.to_string_lossy(), Impact::Doubt, "", "").key()
}

/// Whether a difference of this file is accepted: by itself, by a pattern, or with its directory.
pub fn is_accepted(path: &Path, accepts: impl Fn(&str) -> bool) -> bool {
    let (any, ending) = (path.with_file_name("*"), path.extension().unwrap_or_default());
    let patterns = [any.with_extension(ending), path.with_extension(format!("{}*", ending.display())), any];
    [CONFIG, CERTIFICATE, FILE, OWNER, READABLE].iter().any(|kind| accepts(&key(kind, path)))
        || patterns.iter().any(|it| accepts(&key(CONFIG, it)))
        || path.ancestors().skip(1).any(|it| accepts(&key(DIRECTORY, it)) || accepts(&key(CONFIG, it)))
}

/// One host's list.
struct List<'a> {
    items: BTreeMap<(&'a str, &'a str), &'a ComparedItem>,
    /// All paths but trees, each with whether it exists.
    paths: BTreeMap<&'a str, bool>,
}

impl<'a> List<'a> {
    fn of(all: &'a [ComparedItem]) -> List<'a> {
        let files = all.iter().filter(|it| ![TREE, READABLE, DATA, BULK, ROOT_ONLY].contains(&&*it.kind));
        List {
            items: all.iter().map(|it| ((&*it.kind, &*it.subject), it)).collect(),
            paths: files.map(|it| (&*it.subject, !it.missing)).collect(),
        }
    }

    fn get(&self, kind: &'a str, subject: &'a str) -> Option<&'a ComparedItem> {
        self.items.get(&(kind, subject)).copied()
    }

    /// The nearest tree above the path, if it shows that the path does not exist.
    fn lacks(&self, path: &'a str) -> Option<&'a ComparedItem> {
        let is_complete = self.get(SEARCH, "").is_some_and(|it| !it.missing);
        let tree = Path::new(path).ancestors().skip(1).find_map(|it| self.get(TREE, it.to_str()?));
        let is_unlisted = || {
            Path::new(path).ancestors().any(|it| it.to_str().is_some_and(|it| self.get(BULK, it).is_some()))
        };
        tree.filter(|_| is_complete && !self.paths.contains_key(path) && !is_unlisted())
    }

    /// Whether it shows that the directory is too small to be a [`BULK`].
    fn has_few_files_in(&self, directory: &str) -> bool {
        let is_related =
            |path: &str| Path::new(path).starts_with(directory) || Path::new(directory).starts_with(path);
        self.get(SEARCH, "").is_some_and(|it| !it.missing)
            && !self.items.keys().any(|(kind, path)| *kind == BULK && is_related(path))
            && self.paths.keys().filter(|it| Path::new(it).starts_with(directory)).count() <= LARGE_DIRECTORY
    }
}

/// The differences from the active node, except those of the paths that the table of the host checks names.
pub(super) fn differences(
    own: &ResourceChecks,
    active: &ResourceChecks,
    id: &str,
    node: &str,
) -> Vec<HostIssue> {
    let mut found = compare(&own.files, &active.files, node);
    let named = own.items.iter().chain(&active.items).filter(|it| it.kind == CONFIG).map(|it| &it.subject);
    let known = BTreeSet::from_iter(named.chain(own.issues.iter().map(|it| &it.subject)));
    found.retain(|it| !known.contains(&it.subject));
    advise_sync(&mut found, id, node);
    if own.files.iter().chain(&active.files).any(|it| it.kind == SEARCH && it.missing) {
        let text = format!("only some of its files were compared with {node}, because there are too many");
        let fix = format!("'systole service files {id} --exclude DIRECTORY' leaves some out");
        found.push(HostIssue::new(IssueKind::Search, "files", Impact::Unknown, text, fix));
    }
    // what the active node has not examined cannot be compared
    let gaps = active.issues.iter().filter(|it| it.is(IssueKind::Search) || it.is(IssueKind::Timeout));
    found.extend(gaps.map(|it| HostIssue {
        impact: Impact::Unknown,
        text: format!("the comparison with {node} is incomplete: there, {}", it.text),
        fix: format!("nothing to do here; on {node}, {}", it.fix),
        ..it.clone()
    }));
    found
}

/// Adds the command to the advice for each file that it copies. `node` is the active node.
pub(super) fn advise_sync(issues: &mut [HostIssue], id: &str, node: &str) {
    for it in issues.iter_mut().filter(|it| matches!(&*it.kind, CONFIG | CERTIFICATE)) {
        it.fix += &format!("; 'systole service sync {id}' on {node} copies the service's files");
    }
}

/// The large directories that differ, or that only one of the hosts has summed up.
fn bulk_differences(here: &List<'_>, there: &List<'_>, node: &str) -> Vec<HostIssue> {
    let mut found = Vec::new();
    for (one, other) in [(here, there), (there, here)] {
        for it in one.items.values().filter(|it| it.kind == BULK) {
            let directory = &*it.subject;
            let differs = match other.get(BULK, directory) {
                Some(other) if it.versions.is_empty() || other.versions.is_empty() => continue,
                Some(other) if is_same(&it.versions, &other.versions) => continue,
                Some(_) => true,
                None => other.has_few_files_in(directory),
            };
            let fix = "'systole service sync' with --diff shows the differences";
            found.push(if differs {
                let text = format!("the files in {directory} are different from those on {node}");
                HostIssue::of_item(CONFIG, directory, Impact::Doubt, text, fix)
            } else {
                let text = format!(
                    "the files in {directory} were not compared with {node}, because there are too many"
                );
                HostIssue::new(IssueKind::Search, directory, Impact::Unknown, text, fix)
            });
        }
    }
    found
}

/// How the files of a host differ from the `active` ones, which are those of `node`.
pub fn compare(own: &[ComparedItem], active: &[ComparedItem], node: &str) -> Vec<HostIssue> {
    let (here, there, mut found) = (List::of(own), List::of(active), BTreeSet::new());
    let issue = |it: &ComparedItem, text: &str, fix: &str| {
        HostIssue::of_item(
            &it.kind,
            &it.subject,
            Impact::Doubt,
            format!("{} {text} on {node}", it.subject),
            fix,
        )
    };
    let correct = format!("compare it with {node}, and correct the wrong copy");
    let restore = "give it the owner and mode that it has on the active node";
    let is_content = |it: &&ComparedItem| [CONFIG, CERTIFICATE, GENERATED].contains(&&*it.kind);
    let absent =
        |kind: &str, path: &str| missing(if kind == GENERATED { CONFIG } else { kind }, path, Impact::Doubt);
    for other in
        active.iter().filter(|it| !it.missing && !["", SEARCH, DATA, BULK, ROOT_ONLY].contains(&&*it.kind))
    {
        let (kind, path) = (&*other.kind, &*other.subject);
        found.extend(match here.get(kind, path) {
            Some(it) if is_same(&it.versions, &other.versions) => None,
            Some(it) if it.missing && kind == TREE => Some(absent(DIRECTORY, path)),
            Some(it) if it.missing => Some(absent(kind, path)),
            Some(it) if it.versions.is_empty() || other.versions.is_empty() => None,
            Some(it) if matches!(kind, DIRECTORY | OWNER) => Some(HostIssue {
                kind: OWNER.to_owned(),
                ..issue(it, "has another owner or mode than", restore)
            }),
            Some(it) => Some(issue(it, "is different from that", &correct)),
            // a host cannot know what a missing path would be
            None if here.paths.get(path) == Some(&false) && kind != OWNER => {
                Some(absent(if kind == TREE { DIRECTORY } else { kind }, path))
            }
            None => {
                here.lacks(path).filter(|it| !it.missing && is_content(&other)).map(|_| absent(kind, path))
            }
        });
    }
    for it in own.iter().filter(is_content).filter(|it| !it.missing) {
        let other = there.get(&it.kind, &it.subject);
        let is_equal = other.is_some_and(|other| is_same(&it.versions, &other.versions));
        // the directory of a service that the active node does not have is not in use
        let is_surplus =
            other.is_some_and(|it| it.missing) || there.lacks(&it.subject).is_some_and(|it| !it.missing);
        if is_surplus && !is_equal && it.kind != GENERATED {
            found.insert(issue(it, "exists, but not", &correct));
        }
    }
    let unreadable =
        own.iter().filter(|it| it.kind == READABLE && there.get(READABLE, &it.subject).is_none());
    let unreadable = unreadable.filter(|it| there.paths.get(&*it.subject) == Some(&true));
    found.extend(unreadable.map(|it| missing(READABLE, &it.subject, Impact::Doubt)));
    // a server may give up root by itself before it reads the file, as BIND does
    let lists_root_only = there.get(SEARCH, "").is_some_and(|it| !it.versions.is_empty());
    for it in own.iter().filter(|it| it.kind == ROOT_ONLY && lists_root_only) {
        let is_named = here.get(READABLE, &it.subject).is_some();
        if there.paths.get(&*it.subject) == Some(&true)
            && there.get(ROOT_ONLY, &it.subject).is_none()
            && !is_named
        {
            let text = "can be read only by root, unlike that";
            found.insert(HostIssue { kind: OWNER.to_owned(), ..issue(it, text, restore) });
        }
    }
    found.extend(bulk_differences(&here, &there, node));
    Vec::from_iter(found)
}

/// A note for each script of an alert or roll that is not as on the first host.
pub(super) fn of_scripts(own: &HostChecks, first: &HostChecks) -> Vec<String> {
    let note =
        |it: HostIssue| format!("{}; 'systole service sync --scripts' copies one host's scripts", it.text);
    compare(&own.scripts, &first.scripts, &first.node).into_iter().map(note).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each word is `KIND:PATH:VERSION`. The version `-` is a missing path, and may be empty.
    fn found(own: &str, active: &str) -> String {
        let item = |word: &str| {
            let [kind, subject, version] = Vec::from_iter(word.split(':'))[..] else { unreachable!() };
            ComparedItem {
                kind: kind.into(),
                subject: subject.into(),
                missing: version == "-",
                versions: version.parse().into_iter().collect(),
            }
        };
        let [own, active] = [own, active].map(|it| Vec::from_iter(it.split_whitespace().map(item)));
        Vec::from_iter(compare(&own, &active, "n1").into_iter().map(|it| it.text)).join("; ")
    }

    #[test]
    fn a_tree_shows_changed_missing_and_surplus_files() {
        assert_eq!(
            found(
                "search:: tree:/a: config:/a/x:1 config:/a/z:1 file:/a/id:",
                "search:: tree:/a: config:/a/x:2 config:/a/y:1 config:/a/id:1"
            ),
            "/a/x is different from that on n1; the file /a/y is missing; /a/z exists, but not on n1"
        );
        assert_eq!(
            found("search:: tree:/a:- config:/a:-", "search:: tree:/a: config:/a/x:2"),
            "the directory /a is missing"
        );
    }

    #[test]
    fn a_list_that_is_absent_or_cut_short_proves_no_absence() {
        let active = "search:: tree:/a: config:/a/x:2 config:/named:1";
        assert_eq!(found("", active), "");
        assert_eq!(found(active, ""), "");
        assert_eq!(found("search::- tree:/a:", active), "");
        assert_eq!(found("search:: tree:/a: config:/a/x:2", active), "");
    }

    #[test]
    fn a_search_that_was_cut_short_on_either_host_makes_the_failover_unknown() {
        let host = |missing| ResourceChecks {
            files: vec![ComparedItem { kind: SEARCH.into(), missing, ..ComparedItem::default() }],
            ..ResourceChecks::default()
        };
        for (own, active) in [(false, false), (true, false), (false, true)] {
            let impacts =
                differences(&host(own), &host(active), "shop", "n1").into_iter().map(|it| it.impact);
            assert_eq!(Vec::from_iter(impacts), Vec::from_iter((own || active).then_some(Impact::Unknown)));
        }
    }

    #[test]
    fn a_large_directory_is_compared_as_a_whole() {
        let (large, differs) =
            ("search:: tree:/a: bulk:/a/b:1", "the files in /a/b are different from those on n1");
        assert_eq!(found(large, large), "");
        assert_eq!(found("search:: tree:/a: bulk:/a/b:2", large), differs);
        assert_eq!(found("search:: tree:/a: config:/a/b/x:1", large), differs);
        assert_eq!(found(large, "search:: tree:/a: config:/a/b/x:1"), differs);
        assert!(found("search::- tree:/a: config:/a/b/x:1", large).contains("were not compared"));
    }

    #[test]
    fn a_file_that_only_root_can_read_is_named_if_the_active_node_differs() {
        let (closed, open) = ("search::1 config:/a:1 root-only:/a:", "search::1 config:/a:1");
        assert_eq!(found(closed, open), "/a can be read only by root, unlike that on n1");
        assert_eq!(found(closed, closed) + &found(open, closed), "");
        assert_eq!(found(closed, "search:: config:/a:1"), "", "release 0.6.0 does not say");
    }

    #[test]
    fn directories_need_the_same_owner() {
        let active = "directory:/a:1 directory:/b:2 directory:/c:-";
        assert_eq!(
            found("directory:/a:- directory:/b:3 directory:/c:-", active),
            "the directory /a is missing; /b has another owner or mode than on n1"
        );
    }

    #[test]
    fn an_accepted_pattern_covers_its_files() {
        for accepted in
            ["config:/etc/a/b.conf", "config:/etc/a/_.conf", "config:/etc/a/_", "directory:/etc/a"]
        {
            assert!(is_accepted(Path::new("/etc/a/b.conf"), |it| it == accepted), "{accepted}");
            assert!(!is_accepted(Path::new("/etc/c/b.conf"), |it| it == accepted));
        }
    }
}
