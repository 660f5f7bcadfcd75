//! What a command changed in a CIB: lines that went (`-`) and lines that came (`+`), as one reads them in a review.

use std::path::Path;

/// The lines of a CIB file, laid out alike whoever wrote it. Counters and times of the root are left out.
pub fn lines_of(path: &Path) -> Vec<String> {
    let text = std::fs::read_to_string(path).unwrap();
    let mut document = xml::Document::parse(&text).unwrap();
    let root = document.root();
    for name in ["epoch", "num_updates", "cib-last-written", "update-origin", "update-client", "update-user"]
    {
        document.remove_attribute(root, name);
    }
    document.to_pretty().lines().map(str::to_owned).collect()
}

/// The difference between two texts, in their order.
pub fn between(before: &[String], after: &[String]) -> Vec<String> {
    let first = before.iter().zip(after).take_while(|(old, new)| old == new).count();
    let (before, after) = (&before[first..], &after[first..]);
    let last = before.iter().rev().zip(after.iter().rev()).take_while(|(old, new)| old == new).count();
    let (before, after) = (&before[..before.len() - last], &after[..after.len() - last]);
    let common = common_lengths(before, after);
    let (mut old, mut new, mut changes) = (0, 0, Vec::new());
    while old < before.len() || new < after.len() {
        if old < before.len() && new < after.len() && before[old] == after[new] {
            (old, new) = (old + 1, new + 1);
        } else if new == after.len() || old < before.len() && common[old + 1][new] >= common[old][new + 1] {
            changes.push(format!("- {}", before[old]));
            old += 1;
        } else {
            changes.push(format!("+ {}", after[new]));
            new += 1;
        }
    }
    changes
}

/// How many lines two texts have in common from each pair of places on.
fn common_lengths(before: &[String], after: &[String]) -> Vec<Vec<usize>> {
    let mut common = vec![vec![0; after.len() + 1]; before.len() + 1];
    for old in (0..before.len()).rev() {
        for new in (0..after.len()).rev() {
            common[old][new] = if before[old] == after[new] {
                common[old + 1][new + 1] + 1
            } else {
                common[old + 1][new].max(common[old][new + 1])
            };
        }
    }
    common
}
