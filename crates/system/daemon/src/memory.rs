//! Gives freed memory back to the host. glibc keeps it otherwise, and a node would stay at the size of its busiest moment.

/// Milliseconds without an event after which memory is given back: then, and once more when plan inputs have been saved.
const AFTER: [u64; 2] = [5_000, 25_000];

/// When that is due.
#[derive(Debug, Default)]
pub(crate) struct Trimmer {
    last_event: u64,
    times: usize,
}

impl Trimmer {
    /// Never asks for a step of its own: the host's load is an input twice a minute.
    pub fn after_step(&mut self, now: u64, had_events: bool) {
        if had_events {
            *self = Trimmer { last_event: now, times: 0 };
        } else if AFTER.get(self.times).is_some_and(|wait| now >= self.last_event + wait) {
            self.times += 1;
            #[cfg(target_env = "gnu")]
            // SAFETY: it takes no pointer, and locks each arena that it looks at
            unsafe {
                libc::malloc_trim(0)
            };
        }
    }
}
