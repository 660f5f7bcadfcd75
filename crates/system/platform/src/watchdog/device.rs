//! What a watchdog is to the daemon: a device that is armed by being opened, and what it can do is known only then.

use std::io;

/// A watchdog that nobody has opened for us yet.
pub(super) trait Port: Send {
    /// Whether it goes on counting whatever it is told once it is open (the kernel's `nowayout`).
    fn stays_armed(&self) -> bool;
    /// Whether it counts already; `None` if that cannot be seen.
    fn is_armed(&self) -> Option<bool>;
    /// Whether another program may have it open.
    fn may_be_busy(&self) -> bool;
    /// Arms it.
    ///
    /// # Errors
    /// It is not there, or another program has it: in words, with what to do.
    fn open(&self) -> Result<Box<dyn Device>, String>;
}

/// A watchdog that is open, and resets the host when it is not fed. Setting its timeout feeds it too, and so does closing it,
/// also by the death of the process.
pub(super) trait Device: Send {
    fn abilities(&self) -> io::Result<Abilities>;
    /// Seconds after which it fires.
    fn timeout(&self) -> io::Result<u64>;
    /// Has it fire after so many seconds without being fed. Gives those that it took, which may be others.
    fn set_timeout(&self, seconds: u64) -> io::Result<u64>;
    fn feed(&mut self) -> io::Result<()>;
    /// From now on it need not be fed.
    fn disarm(&mut self) -> io::Result<()>;
}

/// What a kind of watchdog does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Abilities {
    /// It goes on counting when it is closed without a word, as by the end of the daemon's process.
    pub outlives_daemon: bool,
    /// It raises an alarm instead of resetting the host.
    pub alarm_only: bool,
}
