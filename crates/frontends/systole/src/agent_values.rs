//! What `apply` and `undo` do about values that agents and hooks wrote.

use change::preserve::{Kept, Reason};
use cib::origin::Origins;

#[derive(Debug, clap::Args)]
pub struct Protection {
    /// Also change values that agents and hooks wrote. This can make a stale replica look current, and lose data
    #[arg(long)]
    overwrite_agent_values: bool,
}

impl Protection {
    /// Who wrote what, unless that is to be ignored. Without access to the history only the well-known names count.
    pub fn origins(&self, history: &[api::Change]) -> Option<Origins> {
        (!self.overwrite_agent_values).then(|| Origins::of(history))
    }
}

/// Lists what was left unchanged.
pub fn report(kept: &[Kept]) {
    kept.iter().for_each(|it| eprintln!("Warning: {}", view::plain::plain(&it.to_string())));
    if kept.iter().any(|it| matches!(it.reason, Reason::Agent(_))) {
        eprintln!("Warning: changing an agent's value can lose data, so it needs --overwrite-agent-values");
    }
}
