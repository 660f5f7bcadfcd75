//! The table of `systole verify` as text.

use api::{HostIssue, Impact, IssueKind};
use commands::colour::{self, Colour};
use view::health::effects::{Effects, OnReadiness};
use view::health::files::{NO_TEST, TIMED_OUT};
use view::health::hosts::{Cell, CellState, Table};
use view::plain::plain;
use view::why::{Manager, Remedy};

pub fn table(table: &Table, manager: Manager) -> String {
    if table.services.is_empty() {
        return format!("There are no services to check.\n{}", details(table, manager));
    }
    let now = commands::clock::now().timestamp();
    let header = std::iter::once("SERVICE".to_owned()).chain(table.nodes.iter().map(|it| it.name.clone()));
    let mut rows = vec![Vec::from_iter(header.map(|it| (it, None)))];
    for row in &table.services {
        let cells = table
            .nodes
            .iter()
            .map(|node| row.nodes.get(&node.name).map_or(("-".to_owned(), None), |it| cell(it, now)));
        rows.push(std::iter::once((row.id.clone(), None)).chain(cells).collect());
    }
    let widths = Vec::from_iter(
        (0..rows[0].len()).map(|at| rows.iter().map(|it| it[at].0.chars().count()).max().unwrap_or(0)),
    );
    let mut text = String::new();
    for row in rows {
        let padded = row.into_iter().zip(&widths).map(|((word, paint), width)| {
            let gap = " ".repeat(width + 2 - word.chars().count());
            paint.filter(|_| colour::wanted()).map_or(word.clone(), |it| colour::paint(it, &word)) + &gap
        });
        text += String::from_iter(padded).trim_end();
        text.push('\n');
    }
    text + &details(table, manager) + &drill(table).unwrap_or_default()
}

/// How to try a running service on a node where it has never run.
fn drill(table: &Table) -> Option<String> {
    let running =
        table.services.iter().filter(|row| row.nodes.values().any(|it| !it.untried && it.last_ran.is_some()));
    let cells = running.flat_map(|row| row.nodes.iter().map(move |(node, cell)| (&row.id, node, cell)));
    let is_fit = |it: &Cell| it.untried && it.issues.iter().all(|it| it.impact <= Impact::Risk);
    // a service's name is shorter than those of its address and sockets
    let (id, node, _) = cells.clone().filter(|it| is_fit(it.2)).min_by_key(|it| it.0.len())?;
    let has_data = cells.flat_map(|it| &it.2.issues).any(|it| it.is(IssueKind::LocalData));
    let caution =
        if has_data { "Share the local data first, or clients get the other node's data.\n" } else { "" };
    Some(format!(
        "\nUntried: the service has not run on that node with its present files, and only a start proves that it can. Both of these interrupt it briefly:\n  \
         systole roll    # a failover drill\n  systole service move {id} {}    # try one node\n{caution}",
        api::shell_word(&plain(node))
    ))
}

fn cell(cell: &Cell, now: i64) -> (String, Option<Colour>) {
    let past = match cell.last_ran.map(|at| (now - at).max(0)) {
        None => "no start on record".to_owned(),
        Some(age @ ..7200) => format!("ran {} min ago", age / 60),
        Some(age @ ..172_800) => format!("ran {} h ago", age / 3600),
        Some(age) => format!("ran {} days ago", age / 86_400),
    };
    match cell.state {
        // a host with release 0.6.0 reports this only as a note
        CellState::Ready if cell.notes.iter().any(|it| it == TIMED_OUT) => {
            ("files not compared".to_owned(), Some(Colour::Yellow))
        }
        CellState::Ready if cell.files_changed => ("untried (files changed)".to_owned(), None),
        CellState::Ready if cell.untried => ("untried".to_owned(), None),
        CellState::Unknown | CellState::Warning if cell.untried => {
            (format!("{} (untried)", cell.state.name()), Some(Colour::Yellow))
        }
        CellState::Ready => (format!("ready ({past})"), Some(Colour::Green)),
        CellState::Active => ("active".to_owned(), Some(Colour::Green)),
        CellState::Failed => ("FAILED".to_owned(), Some(Colour::Red)),
        other => (other.name().to_owned(), Some(Colour::Yellow)),
    }
}

fn lines(title: &str, node: &str, issue: &HostIssue) -> String {
    let fix = (issue.impact != Impact::Elsewhere).then(|| format!("  -> on {node}: {}\n", plain(&issue.fix)));
    format!("{title}: {}\n{}", plain(&issue.text), fix.unwrap_or_default())
}

fn details(table: &Table, manager: Manager) -> String {
    let mut all = Vec::new();
    for host in &table.nodes {
        all.extend(host.issues.iter().map(|it| lines(&host.name, &host.name, it)));
        all.extend(host.notes.iter().map(|it| format!("Note: {}: {}\n", host.name, plain(it))));
        let mut issues =
            table.services.iter().filter_map(|row| row.nodes.get(&host.name)).flat_map(|it| &it.issues);
        all.extend(
            issues
                .find(|it| it.is(IssueKind::Unchecked))
                .map(|it| format!("{} has not been checked: {}\n", host.name, it.text)),
        );
    }
    for (id, node, cell) in
        table.services.iter().flat_map(|row| row.nodes.iter().map(|(node, cell)| (&row.id, node, cell)))
    {
        let title = format!("{id} on {node}");
        for issue in cell.issues.iter().filter(|it| !it.is(IssueKind::Unchecked)) {
            let remedy = Remedy::Accept { resource: id.clone(), key: issue.key() };
            let may_last =
                issue.impact >= Impact::Risk || Effects::of(issue).readiness == OnReadiness::Incomplete;
            let accept = (may_last && !issue.is(IssueKind::TooManyCopies))
                .then(|| format!("     if it is intended: {}\n", remedy.command(manager)));
            all.push(lines(&title, node, issue) + &accept.unwrap_or_default());
        }
        let notes = cell.notes.iter().filter(|it| *it != NO_TEST);
        all.extend(notes.map(|it| format!("Note: {title}: {}\n", plain(it))));
        all.extend(cell.accepted.iter().map(|it| format!("{title}: {} (accepted)\n", plain(&it.text))));
    }
    let lacks_test = |it: &Cell| it.notes.iter().any(|it| it == NO_TEST);
    let untested = table.services.iter().filter(|row| row.nodes.values().any(lacks_test));
    all.extend(untested.map(|row| format!("Note: {}: {NO_TEST}\n", row.id)));
    if all.is_empty() { String::new() } else { format!("\n{}", all.concat()) }
}

pub(super) fn alerts(table: &Table) -> String {
    let of_host = |host: &view::health::hosts::Host| {
        let issues = String::from_iter(
            host.issues
                .iter()
                .filter(|it| it.is(IssueKind::Alert) || it.is(IssueKind::FailedAlert))
                .map(|it| lines(&host.name, &host.name, it)),
        );
        match host.checked {
            None => format!("{}: not tested\n", host.name),
            Some(_) if issues.is_empty() => format!("{}: no alert agent has failed\n", host.name),
            Some(_) => issues,
        }
    };
    table.nodes.iter().map(of_host).collect()
}
