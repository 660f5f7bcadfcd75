//! Keeps frequent events from pushing the others out of the files.

use cluster::{EventKind, ExitCode};

/// Probes that find nothing, until the cluster is idle. A large cluster starts with tens of thousands.
const MAX_PROBES: usize = 500;

/// Changes of attributes, until a plan has work. Some agents write one with each monitor.
const MAX_ATTRIBUTES: usize = 200;

#[derive(Default)]
pub(crate) struct Quota {
    probes: usize,
    attributes: usize,
}

impl Quota {
    pub fn admits(&mut self, event: &EventKind) -> bool {
        match event {
            EventKind::Settled => self.probes = 0,
            EventKind::Planned { .. } => self.attributes = 0,
            EventKind::OperationDone { exit_code, failed: false, .. }
                if *exit_code == ExitCode::NOT_RUNNING.0 =>
            {
                self.probes += 1;
                return self.probes <= MAX_PROBES;
            }
            EventKind::AttributeChanged { .. } => {
                self.attributes += 1;
                return self.attributes <= MAX_ATTRIBUTES;
            }
            _ => {}
        }
        true
    }
}
