//! Compares the report of a standby with that of the active node.

use std::collections::BTreeSet;

use api::{ComparedItem, HostChecks, HostIssue, Impact, IssueKind, Listener, ResourceChecks};

use super::files::is_same;
use super::hosts::{missing, other_owner};

/// The differences in the files that the table of the host checks names.
pub(super) struct Differences {
    pub plain: Vec<HostIssue>,
    /// Files that differ only in lines that name a host. That may be intended, so they do not block a drain or roll.
    pub in_host_lines: Vec<HostIssue>,
}

pub(super) fn of_items(
    own: &[ComparedItem],
    active: &[ComparedItem],
    active_node: &str,
    accepts: impl Fn(&HostIssue) -> bool,
) -> Differences {
    let [plain, mut in_host_lines] = [is_same_without_host_lines as Rule, is_same]
        .map(|is_same| by_rule(own, active, active_node, &accepts, is_same));
    in_host_lines.retain(|it| !plain.contains(it));
    for it in &mut in_host_lines {
        it.text += ", in lines that name a host";
        it.fix += ". If each host needs its own lines, 'systole service sync' with --keep-lines records that";
    }
    Differences { plain, in_host_lines }
}

/// Whether two lists of [versions](ComparedItem::versions) count as the same.
type Rule = fn(&[u32], &[u32]) -> bool;

fn is_same_without_host_lines(one: &[u32], other: &[u32]) -> bool {
    one.iter().zip(other).any(|(one, other)| one == other)
}

/// A pattern that differs is replaced by its files that do, unless it is accepted as a whole.
fn by_rule(
    own: &[ComparedItem],
    active: &[ComparedItem],
    active_node: &str,
    accepts: impl Fn(&HostIssue) -> bool,
    is_same: Rule,
) -> Vec<HostIssue> {
    let patterns = Vec::from_iter(own.iter().filter(|it| it.subject.contains('*')));
    let mut found = Vec::new();
    for it in own.iter().filter(|it| !patterns.iter().any(|pattern| covers(pattern, it))) {
        let Some(other) = counterpart(active, it) else { continue };
        let Some(issue) = compare(it, other, active_node, is_same) else { continue };
        // release 0.4.0 lists no files
        let lists = |pattern: &ComparedItem, all: &[ComparedItem]| {
            pattern.missing || all.iter().any(|it| covers(pattern, it))
        };
        let of_file = |file: &ComparedItem| {
            let absent = ComparedItem { missing: true, versions: Vec::new(), ..file.clone() };
            let [own, other] = [own, active].map(|all| counterpart(all, file).unwrap_or(&absent));
            compare(own, other, active_node, is_same)
        };
        let files =
            BTreeSet::from_iter(own.iter().chain(active).filter(|file| covers(it, file)).filter_map(of_file));
        match !files.is_empty() && lists(it, own) && lists(other, active) && !accepts(&issue) {
            true => found.extend(files),
            false => found.push(issue),
        }
    }
    found.sort();
    found.dedup();
    found
}

fn counterpart<'a>(all: &'a [ComparedItem], it: &ComparedItem) -> Option<&'a ComparedItem> {
    all.iter().find(|other| (&other.kind, &other.subject) == (&it.kind, &it.subject))
}

fn covers(pattern: &ComparedItem, file: &ComparedItem) -> bool {
    let middle = pattern
        .subject
        .split_once('*')
        .and_then(|(head, tail)| file.subject.strip_prefix(head)?.strip_suffix(tail));
    pattern.kind == file.kind && middle.is_some_and(|it| !it.contains(['/', '*']))
}

fn compare(it: &ComparedItem, other: &ComparedItem, active_node: &str, is_same: Rule) -> Option<HostIssue> {
    let text = match (it.missing, other.missing) {
        _ if is_same(&it.versions, &other.versions) => return None,
        _ if it.kind == IssueKind::UserIds.name() => {
            // a host that has just joined has no versions yet
            let is_known = !it.versions.is_empty() && !other.versions.is_empty();
            return is_known.then(|| other_owner(&it.subject, active_node));
        }
        (true, false) => return Some(missing(&it.kind, &it.subject, Impact::Doubt)),
        _ if it.versions.is_empty() => return None,
        (false, true) => format!("{} exists, but not on {active_node}", it.subject),
        _ if other.versions.is_empty() => return None,
        _ => format!("{} is different from that on {active_node}", it.subject),
    };
    let fix = format!("compare it with {active_node}, and correct the wrong copy");
    Some(HostIssue::of_item(&it.kind, &it.subject, Impact::Doubt, text, fix))
}

/// A note for each package of another version.
pub(super) fn of_packages(own: &ResourceChecks, active: &ResourceChecks, active_node: &str) -> Vec<String> {
    let note = |(name, version): &(String, String)| {
        let (_, other) = active.packages.iter().find(|it| it.0 == *name && it.1 != *version)?;
        Some(format!("the package {name} has version {version}, and {other} on {active_node}"))
    };
    own.packages.iter().filter_map(note).collect()
}

/// The ports of the resource that something else has on this host. Another resource gets only a note: constraints may keep the
/// two apart.
pub(super) fn of_ports(
    id: &str,
    own: &HostChecks,
    active: &HostChecks,
    issues: &mut Vec<HostIssue>,
    notes: &mut Vec<String>,
) {
    let is_ours = |it: &&Listener| it.resource.as_deref() == Some(id);
    let wanted = Vec::from_iter(active.listeners.iter().filter(is_ours));
    let overlaps = |it: &&Listener| {
        wanted.iter().any(|other| it.port == other.port && (includes(it, other) || includes(other, it)))
    };
    // one that is on the active node too can share the port
    let mut taken = Vec::from_iter(
        own.listeners.iter().filter(overlaps).filter(|it| !is_ours(it) && !active.listeners.contains(it)),
    );
    taken.dedup_by_key(|it| it.port.clone());
    for Listener { port, program, resource, .. } in taken {
        if let Some(other) = resource {
            notes.push(format!(
                "the resource {other} also uses port {port}, so the two cannot run on one node"
            ));
            continue;
        }
        let program = if program.is_empty() { "another program" } else { program };
        let text = format!("port {port} is taken by {program}");
        let fix = "stop and disable that program, or give it another port; 'ss -tulpn' shows it";
        issues.push(HostIssue::new(IssueKind::Port, port, Impact::Doubt, text, fix));
    }
}

fn includes(one: &Listener, other: &Listener) -> bool {
    one.address == other.address
        || one.address == "::"
        || one.address == "0.0.0.0" && !other.address.contains(':')
}
