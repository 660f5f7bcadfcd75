//! Remote and guest nodes in one command. crmsh has no such commands, so these take the words of `pcs cluster node`.

use crate::levels::ended;
use crate::own;
use crate::shell::{Done, Given, Shell, Trouble};

pub fn remote(shell: &mut Shell, given: &Given<'_>) -> Done {
    run("remote", shell, given)
}

pub fn guest(shell: &mut Shell, given: &Given<'_>) -> Done {
    run("guest", shell, given)
}

fn run(kind: &str, shell: &Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    let [verb @ ("add" | "remove"), rest @ ..] = &words[..] else {
        return Err(Trouble::new(format!("'{kind}' is followed by 'add' or 'remove'")));
    };
    let command = format!("{verb}-{kind}");
    let force = shell.settings.force().then_some("--force");
    ended(own::run("pcs", &[&["cluster", "node", &command], rest, force.as_slice()].concat()))
}
