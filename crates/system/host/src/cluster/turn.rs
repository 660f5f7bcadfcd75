//! One host at a time changes the membership: it holds the turn at one node meanwhile.

use std::thread::sleep;
use std::time::{Duration, Instant};

use super::{Command, Failure, Result};
use crate::fleet::{Fleet, Trouble};
use crate::plan::{Action, Plan, Step};
use crate::wire::{File, Reason, Request};

/// How long the turn is held at most without being taken again, and waited for.
const TURN_SECONDS: u32 = 60;
const TURN_PATIENCE: Duration = Duration::from_secs(90);

/// The right to change the membership, given back when this is dropped.
pub(super) struct Turn {
    fleet: Fleet,
    keeper: String,
    holder: String,
    /// False in a dry run.
    is_taken: bool,
}

impl Turn {
    fn request(&self) -> Request {
        Request::TakeTurn { holder: self.holder.clone(), seconds: TURN_SECONDS }
    }

    /// What comes before may have taken long: the turn must be held when the configuration is replaced.
    pub fn renew_in(&self, plan: &mut Plan) {
        let writes =
            |step: &Step| matches!(step.action, Action::Ask(Request::Put { file: File::CorosyncConf, .. }));
        if let Some(at) = plan.steps.iter().position(writes) {
            let step = Step { hosts: vec![self.keeper.clone()], action: Action::Ask(self.request()) };
            plan.steps.insert(at, step);
        }
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        if !self.is_taken {
            return;
        }
        // it ends by itself if this does not arrive
        let _ = self.fleet.ask(&self.keeper, &Request::EndTurn { holder: self.holder.clone() });
    }
}

impl Command<'_> {
    /// Waits until the turn is free at `keeper`, and takes it for `holder`.
    pub(super) fn take_turn(&mut self, fleet: &Fleet, keeper: &str, holder: &str) -> Result<Turn> {
        let turn = Turn {
            fleet: fleet.clone(),
            keeper: keeper.to_owned(),
            holder: holder.to_owned(),
            is_taken: !self.dry_run,
        };
        if self.dry_run {
            return Ok(turn);
        }
        let request = turn.request();
        let begun = Instant::now();
        let mut told = String::new();
        loop {
            match fleet.ask(keeper, &request) {
                Ok(_) => return Ok(turn),
                Err(Trouble::Refused(refusal))
                    if refusal.reason == Reason::Changed && begun.elapsed() < TURN_PATIENCE =>
                {
                    if refusal.text != told {
                        self.voice.note(keeper, &format!("waiting: {}", refusal.text));
                        told = refusal.text;
                    }
                    sleep(Duration::from_millis(100));
                }
                Err(trouble) => return Err(Failure::Other(format!("{keeper}: {trouble}"))),
            }
        }
    }
}
