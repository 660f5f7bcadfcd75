//! What a command does to the world. Each command declares it once; `--dry-run` and the demo's guard follow from it.

use std::fmt;

use host::guard::{Guard, Reason};

use crate::place::Place;
use crate::{Problem, copies, exit, remote_cib};

/// The most that a command may do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Effect {
    /// Reads the CIB, the state of the cluster or agents' metadata.
    Reads,
    ChangesCib,
    /// Asks the running cluster for more than a change of the CIB: fencing, cleanup, transient attributes.
    ActsOnCluster,
    /// Does something here that a copy of the cluster cannot stand in for: writes the user's files, runs an editor, an
    /// agent or a daemon.
    Local,
    /// Reads the files or services of hosts, which the demo's nodes do not have.
    ReadsHost,
    /// Changes the files or services of hosts.
    ChangesHost,
    /// The same, and the handler shows its plan if it gets `--dry-run`.
    ChangesHostByPlan,
    /// The same, and in the demo the handler acts on the demo's nodes instead.
    StartsOrStopsNodes,
}

/// How a command supports `--dry-run`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DryRun {
    /// It runs on a copy of the cluster, and never sees the option.
    OnCopy,
    ShowsPlan,
    Unsupported,
}

impl Effect {
    pub fn dry_run(self) -> DryRun {
        match self {
            Effect::Reads | Effect::ChangesCib | Effect::ActsOnCluster => DryRun::OnCopy,
            Effect::ChangesHostByPlan | Effect::StartsOrStopsNodes => DryRun::ShowsPlan,
            Effect::Local | Effect::ReadsHost | Effect::ChangesHost => DryRun::Unsupported,
        }
    }

    pub fn works_in_demo(self) -> bool {
        match self {
            Effect::Reads
            | Effect::ChangesCib
            | Effect::ActsOnCluster
            | Effect::Local
            | Effect::ReadsHost
            | Effect::StartsOrStopsNodes => true,
            Effect::ChangesHost | Effect::ChangesHostByPlan => false,
        }
    }

    fn changes_hosts(self) -> bool {
        matches!(self, Effect::ChangesHost | Effect::ChangesHostByPlan | Effect::StartsOrStopsNodes)
    }

    /// Whether a dry run gives a preview of the cluster's reaction.
    pub fn has_preview(self) -> bool {
        matches!(self, Effect::ChangesCib | Effect::ActsOnCluster)
    }
}

impl fmt::Display for Effect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Effect::Reads => "reads",
            Effect::ChangesCib => "changes the CIB",
            Effect::ActsOnCluster => "acts on the running cluster",
            Effect::Local => "writes local files or runs programs",
            Effect::ReadsHost => "reads a host",
            Effect::ChangesHost | Effect::ChangesHostByPlan => "changes a host",
            Effect::StartsOrStopsNodes => "starts or stops nodes",
        })
    }
}

/// The declaration that a command line resolves to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Declared {
    /// For messages, such as `pcs cluster kill`.
    pub name: String,
    pub effect: Effect,
}

impl Declared {
    /// Call this before the handler, and keep the result while it runs. `has_dry_run`: the handler gets `--dry-run`.
    /// `is_on_file`: an option names a file to use instead of the host.
    ///
    /// # Errors
    /// The command cannot run on the copy that is in use, or in the demo; or it would change hosts while a remote CIB is meant.
    pub fn admit(&self, has_dry_run: bool, is_on_file: bool) -> Result<Option<Guard>, Problem> {
        let dry_run = self.effect.dry_run();
        if copies::are_used() && dry_run != DryRun::OnCopy {
            return Err(Problem::new(exit::ERROR, self.no_dry_run()));
        }
        if self.effect.changes_hosts() && !is_on_file {
            remote_cib::refuse()?;
        }
        if has_dry_run && dry_run == DryRun::ShowsPlan {
            return Ok(Some(Guard::new(Reason::DryRun)));
        }
        if !self.effect.works_in_demo() && !is_on_file && Place::shown().is_some() {
            return Err(Problem::new(
                exit::ERROR,
                format!(
                    "'{}' would act on this real host, but this terminal is set up for the demo: nothing was done. \
                 'systole demo --help' lists the commands for its nodes; for the real host, use another terminal",
                    self.name
                ),
            ));
        }
        if self.effect == Effect::ReadsHost && !is_on_file && Place::shown().is_some() {
            eprintln!("Note: '{}' reads this real host, not a node of the demo", self.name);
        }
        Ok(None)
    }

    /// The message that refuses `--dry-run`.
    pub fn no_dry_run(&self) -> String {
        format!("'{}' does not support --dry-run: nothing was done", self.name)
    }
}
