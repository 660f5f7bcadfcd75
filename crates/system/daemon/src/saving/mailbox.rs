//! What waits for a thread that writes. Each [`Save`] replaces the earlier one of its kind, so a disk that hangs costs no memory.

use std::collections::VecDeque;
use std::mem::discriminant;
use std::sync::mpsc::RecvTimeoutError;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::driver::Save;

#[derive(Default)]
pub(super) struct Mailbox {
    waiting: Mutex<Waiting>,
    changed: Condvar,
}

#[derive(Default)]
struct Waiting {
    saves: VecDeque<Save>,
    is_closed: bool,
}

impl Mailbox {
    fn lock(&self) -> MutexGuard<'_, Waiting> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn put(&self, save: Save) {
        let saves = &mut self.lock().saves;
        match saves.iter_mut().find(|it| discriminant(&**it) == discriminant(&save)) {
            Some(earlier) => *earlier = save,
            None => saves.push_back(save),
        }
        self.changed.notify_one();
    }

    /// What waits can still be taken.
    pub fn close(&self) {
        self.lock().is_closed = true;
        self.changed.notify_one();
    }

    /// `Disconnected` when the mailbox is closed and empty.
    pub fn take(&self, timeout: Duration) -> Result<Save, RecvTimeoutError> {
        let is_idle = |it: &mut Waiting| it.saves.is_empty() && !it.is_closed;
        let waited = self.changed.wait_timeout_while(self.lock(), timeout, is_idle);
        let mut waiting = waited.unwrap_or_else(PoisonError::into_inner).0;
        let none = if waiting.is_closed { RecvTimeoutError::Disconnected } else { RecvTimeoutError::Timeout };
        waiting.saves.pop_front().ok_or(none)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_newest_of_each_kind_waits() {
        let mailbox = Mailbox::default();
        for number in 1..=1000 {
            mailbox.put(Save::QuorumRound(number));
            mailbox.put(Save::Changes(cluster::Changes::default()));
        }
        mailbox.close();
        let all = Vec::from_iter(std::iter::from_fn(|| mailbox.take(Duration::MAX).ok()));
        assert!(matches!(all[..], [Save::QuorumRound(1000), Save::Changes(_)]), "{all:?}");
    }
}
