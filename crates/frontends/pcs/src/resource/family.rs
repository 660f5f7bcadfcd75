//! `pcs resource` and `pcs stonith`: each takes what belongs to the other as well, with a word about it.

use change::Configuration;

use crate::wording::Told;

/// What the newer commands for resources say of a fence device.
pub const ACCEPTS_DEVICE: &str = "Ability of this command to accept stonith resource is deprecated and will be removed in a future release.";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Family {
    Resource,
    Stonith,
}

impl Family {
    pub fn name(self) -> &'static str {
        match self {
            Family::Resource => "resource",
            Family::Stonith => "stonith",
        }
    }

    /// Says that another command is there for some of these. `command` is its name, if it has the same.
    pub fn note_others(
        self,
        configuration: &Configuration,
        ids: &[String],
        command: Option<&str>,
        told: &mut Told,
    ) {
        let is_other = |id: &String| {
            configuration.resource(id).is_some_and(|found| {
                let is_device = configuration.is_fence_device(found);
                is_device != (self == Family::Stonith)
            })
        };
        if !ids.iter().any(is_other) {
            return;
        }
        let (what, right) = match self {
            Family::Resource => ("stonith resources", Family::Stonith),
            Family::Stonith => ("resources", Family::Resource),
        };
        let instead = command
            .map(|command| format!(" Please use 'pcs {} {command}' instead.", right.name()))
            .unwrap_or_default();
        told.stderr.push(format!(
            "Deprecation Warning: Ability of this command to accept {what} is deprecated and will be removed in a future release.{instead}"
        ));
    }
}
