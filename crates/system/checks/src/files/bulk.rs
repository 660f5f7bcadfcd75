//! Directories with very many files, such as the zones of a name server. A host's report goes to all nodes every few
//! minutes, so it has one digest for each such directory, and not an item for each file.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use view::health::files::LARGE_DIRECTORY;

use super::policy;

/// The files of a service with at most so many paths are all listed.
const LISTED_PATHS: usize = 600;

/// The deepest directories with more than [`LARGE_DIRECTORY`] of these paths below them, outside other large directories.
pub(super) fn directories<'a>(paths: impl ExactSizeIterator<Item = &'a PathBuf>) -> BTreeSet<&'a Path> {
    let mut large = BTreeSet::new();
    if paths.len() <= LISTED_PATHS {
        return large;
    }
    let mut counts: BTreeMap<&Path, usize> = BTreeMap::new();
    for parent in paths.filter_map(|it| it.parent()) {
        *counts.entry(parent).or_default() += 1;
    }
    // a directory sorts before those below it
    while let Some((directory, count)) = counts.pop_last() {
        if count > LARGE_DIRECTORY && !policy::is_system_directory(directory) {
            large.insert(directory);
        } else if let Some(parent) = directory.parent() {
            *counts.entry(parent).or_default() += count;
        }
    }
    large
}

/// The nearest of the `large` directories above the path.
pub(super) fn above<'a>(path: &Path, large: &BTreeSet<&'a Path>) -> Option<&'a Path> {
    path.ancestors().skip(1).find_map(|it| large.get(it).copied())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn large(patterns: &[(&str, usize)]) -> Vec<String> {
        let paths = patterns.iter().flat_map(|(pattern, count)| {
            (0..*count).map(|number| PathBuf::from(pattern.replace('#', &number.to_string())))
        });
        let paths = BTreeSet::from_iter(paths);
        directories(paths.iter()).into_iter().map(|it| it.display().to_string()).collect()
    }

    #[test]
    fn only_the_large_directories_of_a_large_service_are_summed_up() {
        assert!(large(&[("/etc/bind/zones/#", 600)]).is_empty());
        assert_eq!(large(&[("/etc/bind/zones/#", 600), ("/etc/bind/#.conf", 9)]), ["/etc/bind/zones"]);
        assert_eq!(large(&[("/etc/letsencrypt/live/#/key.pem", 700)]), ["/etc/letsencrypt/live"]);
        assert!(large(&[("/etc/site#/a.conf", 700)]).is_empty());
    }
}
