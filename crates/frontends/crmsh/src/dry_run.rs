//! `--dry-run` at the prompt or in a script. A dry run needs a process of its own, which works on a copy of the cluster.

use cib::patchset::Patchset;

use crate::levels::{Command, ended};
use crate::own;
use crate::scratch::Scratch;
use crate::shell::{Done, Given, Shell, Trouble};

fn is_option(word: &str) -> bool {
    word.split('=').next() == Some("--dry-run")
}

pub fn is_requested(given: &Given<'_>) -> bool {
    !commands::copies::are_used() && given.texts().into_iter().take_while(|word| *word != "--").any(is_option)
}

pub fn run(shell: &Shell, command: &Command, given: &Given<'_>) -> Done {
    let Some(work) = &shell.work else {
        let path = shell.path().iter().map(|level| level.name);
        return ended(own::run("crm", &Vec::from_iter(path.chain([command.name]).chain(given.texts()))));
    };
    if command.name != "commit" {
        return Err(Trouble::new("in 'configure', make the edits first, then run 'commit --dry-run'"));
    }
    // a patch, like the commit itself: a replacement would keep the data guards that the edits remove
    let nothing = Patchset { source: None, target: None, digest: None, changes: Vec::new() };
    let patch = Patchset::compare(&work.original, &work.edited, Default::default()).unwrap_or(nothing);
    let file = Scratch::of(&patch.to_document())?;
    let mut words = vec!["--patch", "--xml-file", file.path()];
    words.extend(given.texts().into_iter().filter(|word| is_option(word)));
    ended(own::run("cibadmin", &words))
}
