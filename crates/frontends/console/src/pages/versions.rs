//! The history of the configuration: who changed what, and what the configuration was then.

use change::Configuration;
use change::preserve::Kept;
use cib::difference::Difference;
use cib::mask::Mask;
use cib::origin::Origins;
use cib::patchset::Patchset;
use commands::Problem;
use serde::Serialize;

#[derive(Debug, Serialize)]
pub struct Version {
    number: u64,
    /// Epoch seconds.
    at: i64,
    user: Option<String>,
    program: String,
    node: String,
    command: Option<String>,
    differences: Vec<String>,
}

pub fn version(change: &api::Change, mask: &Mask) -> Version {
    Version {
        number: change.number,
        at: change.at,
        user: change.user.clone(),
        program: change.program.clone(),
        node: change.node.clone(),
        command: change.command.as_ref().map(|command| mask.text(command)),
        differences: change.differences.iter().map(|it| crate::secrets::difference(it, mask)).collect(),
    }
}

pub fn difference(it: &Difference, mask: &Mask) -> String {
    mask.changed_secret(&it.id, it.setting()).unwrap_or_else(|| mask.text(&it.to_string()))
}

pub fn differences(before: &Configuration, after: &Configuration, mask: &Mask) -> Vec<String> {
    cib::difference::differences(&before.document, &after.document)
        .iter()
        .map(|it| difference(it, mask))
        .collect()
}

pub fn numbered(changes: &[api::Change], number: u64) -> Result<&api::Change, Problem> {
    let change = changes.iter().find(|change| change.number == number);
    change.ok_or_else(|| Problem::new(105, format!("The history has no change {number}.")))
}

/// The configuration right after a change: today's without all later ones.
pub fn after(today: &Configuration, changes: &[api::Change], number: u64) -> Result<Configuration, Problem> {
    numbered(changes, number)?;
    let mut configuration = today.clone();
    let mut later = changes.iter().rev().take_while(|change| change.number > number);
    later.try_for_each(|change| undo(&mut configuration, change, None).map(drop))?;
    Ok(configuration)
}

/// Takes a change back, or says what is in the way.
pub fn undo(
    configuration: &mut Configuration,
    change: &api::Change,
    agents: Option<&Origins>,
) -> Result<Vec<Kept>, Problem> {
    let refuse =
        |reason: String| Problem::new(1, format!("Change {} cannot be undone: {reason}.", change.number));
    let patches = change.patches.as_ref().ok_or_else(|| refuse("it was too large to store".to_owned()))?;
    let read = |text: &str| {
        let document = xml::Document::parse(text).map_err(|error| refuse(error.to_string()))?;
        Patchset::parse(&document).map_err(|error| refuse(error.to_string()))
    };
    change::undo::undo(configuration, &read(&patches.forward)?, &read(&patches.backward)?, agents)
        .map_err(|conflicts| refuse(conflicts.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ")))
}
