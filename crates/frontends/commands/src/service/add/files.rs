//! Compares the files of a new service between the hosts, before anything is changed.

use std::collections::{BTreeMap, BTreeSet};

use api::ComparedItem;
use client::Client;

use crate::steps::hosts::{Job, Outcome, Reply, ask};

/// So many differences are shown.
const MAX_SHOWN: usize = 20;

/// The result, as sentences that name their nodes.
#[derive(Debug, Default)]
pub(super) struct Comparison {
    /// The node with which the others were compared.
    reference: String,
    differences: Vec<String>,
    /// Why files were not compared.
    gaps: Vec<String>,
    /// The directories with users' data, such as uploads, on any host.
    pub local_data: BTreeSet<String>,
}

impl Comparison {
    /// A host that cannot be asked is a gap, and no error.
    pub fn take(client: &mut Client, units: Vec<String>, nodes: &[String], reference: &str) -> Comparison {
        match ask(client, nodes, Job::ListFiles { units, nodes: nodes.to_vec() }) {
            Ok(replies) => Comparison::of(replies, reference),
            Err(problem) => Comparison {
                gaps: vec![format!("The files were not compared: {problem}")],
                ..Comparison::default()
            },
        }
    }

    fn of(replies: Vec<Reply>, reference: &str) -> Comparison {
        let mut comparison = Comparison { reference: reference.to_owned(), ..Comparison::default() };
        let mut lists: BTreeMap<String, Vec<ComparedItem>> = BTreeMap::new();
        for Reply { node, outcome } in replies {
            match outcome {
                Ok(Outcome::Files(items)) => {
                    let mut items = Vec::from_iter(items.into_iter().map(|(item, _)| item));
                    let local_data = items.extract_if(.., |it| it.kind == view::health::files::LOCAL_DATA);
                    comparison.local_data.extend(local_data.map(|it| it.subject));
                    lists.insert(node, items);
                }
                Ok(Outcome::Disk(_)) => {}
                Err(reason) => {
                    comparison.gaps.push(format!("The files on {node} were not compared: {reason}"))
                }
            }
        }
        if lists.values().flatten().any(|it| it.kind == view::health::files::SEARCH && it.missing) {
            comparison.gaps.push("Only some files were compared, because there are too many".to_owned());
        }
        let Some(expected) = lists.remove(reference) else { return comparison };
        let mut nodes_by_text: BTreeMap<String, Vec<&str>> = BTreeMap::new();
        for (node, items) in &lists {
            for issue in view::health::files::compare(items, &expected, reference) {
                nodes_by_text.entry(issue.text).or_default().push(node);
            }
        }
        let line = |(text, nodes): (String, Vec<&str>)| format!("on {}: {text}", nodes.join(", "));
        comparison.differences = nodes_by_text.into_iter().map(line).collect();
        comparison
    }

    pub fn differs(&self) -> bool {
        !self.differences.is_empty()
    }

    /// For the plan of the service `id`. `starts_here`: the differences have decided where it starts.
    pub fn lines(&self, id: &str, starts_here: bool) -> Vec<String> {
        let node = &self.reference;
        let mut lines = Vec::new();
        if self.differs() {
            lines.push("Its files differ between the hosts:".to_owned());
            lines.extend(self.differences.iter().take(MAX_SHOWN).map(|it| format!("  {it}")));
            let hidden = self.differences.len().saturating_sub(MAX_SHOWN);
            lines.extend(
                (hidden > 0)
                    .then(|| format!("  and {hidden} more, which 'systole verify {id}' shows afterwards")),
            );
            lines.extend(starts_here.then(|| {
                format!("So it starts on {node}, where this command runs; --node names another node.")
            }));
            lines.push(format!(
                "Afterwards, 'systole service sync {id}' on {node} copies the configuration files from there."
            ));
        } else if self.gaps.is_empty() {
            lines.push("No differences were found between its files on the hosts.".to_owned());
        }
        lines.extend(self.gaps.iter().map(|it| format!("{it}.")));
        lines.push(format!(
            "The search can miss files, such as an application's own settings. 'systole service files {id}' lists them, and --add adds one."
        ));
        lines
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each host has one version of one file, or does not answer.
    fn lines(versions: [Option<u32>; 3]) -> String {
        let reply = |(index, version): (usize, Option<u32>)| {
            let item = |version| ComparedItem {
                kind: view::health::files::CONFIG.to_owned(),
                subject: "/etc/a".to_owned(),
                missing: false,
                versions: vec![version],
            };
            let outcome = version.map(|it| Outcome::Files(vec![(item(it), Vec::new())]));
            Reply { node: format!("n{}", index + 1), outcome: outcome.ok_or_else(|| "no answer".to_owned()) }
        };
        Comparison::of(versions.into_iter().enumerate().map(reply).collect(), "n1")
            .lines("a", false)
            .join("\n")
    }

    #[test]
    fn a_difference_names_all_its_hosts() {
        assert!(
            lines([Some(0), Some(1), Some(2)]).contains("on n2, n3: /etc/a is different from that on n1")
        );
    }

    #[test]
    fn no_differences_is_said_only_if_all_hosts_have_answered() {
        assert!(lines([Some(0); 3]).contains("No differences"));
        for versions in [[None, Some(0), Some(0)], [Some(0), Some(0), None]] {
            let text = lines(versions);
            assert!(
                text.contains("were not compared: no answer") && !text.contains("No differences"),
                "{text}"
            );
        }
    }
}
