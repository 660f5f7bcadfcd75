//! `systole undo`: one change of the configuration back, the later ones stay.

use std::process::ExitCode;

use api::Change;
use change::Configuration;
use change::undo::{Conflict, undo};
use cib::patchset::Patchset;
use commands::files::well_formed;
use commands::service::remove::Removal;
use commands::{Problem, Session, exit};

use crate::history::{changes, title};
use crate::{agent_values, service, trial};

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole history                the numbers of the changes\n  systole undo 14 --dry-run      what would happen, and for how long services are interrupted\n  systole undo 14\n  systole undo 15                an undo is a change as well, and can be undone\n\nIf a later change conflicts, nothing is undone and that change is reported."
)]
pub struct Arguments {
    /// Number of the change, from 'systole history'
    number: u64,
    #[command(flatten)]
    agent_values: agent_values::Protection,
    #[command(flatten)]
    _options: trial::Options,
}

pub fn run(arguments: &Arguments) -> ExitCode {
    match take_back(arguments.number, &arguments.agent_values) {
        Ok(text) => {
            println!("{text}");
            ExitCode::SUCCESS
        }
        Err(problem) => {
            eprintln!("systole undo: {problem}");
            ExitCode::from(problem.code)
        }
    }
}

fn take_back(number: u64, options: &agent_values::Protection) -> Result<String, Problem> {
    let mut session = Session::open(None)?;
    let known = changes(&mut session, number.saturating_sub(1), true)?;
    let (found, later) = match known.split_first() {
        Some((first, later)) if first.number == number => (first, later),
        _ => {
            let text = format!("the history has no change {number}; 'systole history' shows all");
            return Err(Problem::new(exit::NO_SUCH, text));
        }
    };
    let patches = found.patches.as_ref().ok_or_else(|| {
        Problem::new(
            exit::ERROR,
            format!("change {number} is not stored in full on this node: try a node that was online when it was made"),
        )
    })?;
    let (forward, backward) = (patch(&patches.forward)?, patch(&patches.backward)?);
    let origins = options.origins(&session.history());
    let edit = |configuration: &mut Configuration| {
        let before = configuration.document.clone();
        let kept = undo(configuration, &forward, &backward, origins.as_ref())
            .map_err(|conflicts| refusal(number, &conflicts, later))?;
        let after = &configuration.document;
        Ok::<_, Problem>((before != *after, kept))
    };
    let before = Configuration::new(session.cib()?);
    let (removal, mut after) = (Removal::of(&before, edit)?, before.clone());
    edit(&mut after)?;
    if let Some(id) = commands::service::only_in(&after, &before) {
        let text = format!(
            "the copies of {id} are retired: 'systole database add' replicates it again. Nothing was changed."
        );
        return Err(Problem::new(exit::ERROR, text));
    }
    let mut watch = crate::steps::watch(&mut session, service::STOP_WAIT);
    let (is_changed, kept) = match removal.has_guard() || removal.needs_stop {
        true => removal.carry_out(&mut watch, "systole", edit)?,
        false => watch.session.edit("systole", edit)?,
    };
    let what = format!("change {number} ({})", title(found));
    agent_values::report(&kept);
    if !is_changed && !kept.is_empty() {
        return Err(Problem::new(
            exit::ERROR,
            format!("{what} contains only values written by agents; nothing was changed"),
        ));
    }
    let left = String::from_iter(
        removal.leftovers(&mut watch).iter().map(|it| format!("\n{}", commands::plain(it))),
    );
    Ok(if is_changed {
        format!("Undone: {what}{left}")
    } else {
        format!("Nothing is left to undo of {what}")
    })
}

fn patch(text: &str) -> Result<Patchset, Problem> {
    Patchset::parse(&well_formed(text.to_owned())?)
        .map_err(|refusal| Problem::new(exit::ERROR, refusal.to_string()))
}

/// All conflicts, each with the later change that made it.
fn refusal(number: u64, conflicts: &[Conflict], later: &[Change]) -> Problem {
    let mut text = format!("change {number} cannot be undone on its own; nothing was changed:");
    for conflict in conflicts {
        text.push_str(&format!("\n  {conflict}"));
        if let Some(change) = later.iter().rev().find(|it| touches(it, conflict.id())) {
            text.push_str(&format!("\n    by change {}: {}", change.number, title(change)));
        }
    }
    Problem::new(exit::ERROR, text)
}

fn touches(change: &Change, id: &str) -> bool {
    let quoted = [format!("'{id}'"), format!("\"{id}\"")];
    let patches = change.patches.iter().any(|it| quoted.iter().any(|id| it.forward.contains(id.as_str())));
    patches || change.differences.iter().any(|it| it.id == id || it.setting.as_deref() == Some(id))
}
