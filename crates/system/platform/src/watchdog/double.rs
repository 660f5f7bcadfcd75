//! A watchdog for tests that refuses what the kernel's drivers refuse.

use std::io;
use std::ops::RangeInclusive;
use std::sync::{Arc, Mutex};

use super::device::{Abilities, Device, Port};

/// A driver and the state of its device.
#[derive(Clone)]
pub(super) struct Driver {
    /// Seconds that it can be set to; it answers others with an error.
    pub takes: RangeInclusive<u64>,
    /// It counts in steps of so many seconds, and rounds up.
    pub step: u64,
    pub abilities: Abilities,
    pub stays_armed: bool,
    /// Another program has it open.
    pub busy: bool,
    pub state: Arc<Mutex<State>>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct State {
    pub opened: bool,
    /// It will reset the host unless it is fed.
    pub armed: bool,
    pub timeout: u64,
    pub is_open: bool,
    /// How often its timer has begun again.
    pub feedings: u64,
}

impl Driver {
    /// Linux's `softdog`: takes any time.
    pub fn softdog() -> Driver {
        Driver {
            takes: 1..=65_535,
            step: 1,
            abilities: Abilities { outlives_daemon: true, alarm_only: false },
            stays_armed: false,
            busy: false,
            state: Arc::new(Mutex::new(State { timeout: 60, ..State::default() })),
        }
    }

    /// `iTCO_wdt` of Intel's chipsets, which refuses less than 3, 4 or 5 s, by its version.
    pub fn itco(shortest: u64) -> Driver {
        Driver { takes: shortest..=613, ..Driver::softdog() }
    }

    pub fn state(&self) -> State {
        *self.state.lock().unwrap()
    }
}

impl Port for Driver {
    fn stays_armed(&self) -> bool {
        self.stays_armed
    }

    fn is_armed(&self) -> Option<bool> {
        Some(self.state().armed)
    }

    fn may_be_busy(&self) -> bool {
        self.busy
    }

    fn open(&self) -> Result<Box<dyn Device>, String> {
        if self.busy {
            return Err("sbd (process 7) is using it: only one program can feed it".to_owned());
        }
        let mut state = self.state.lock().unwrap();
        (state.opened, state.armed, state.is_open) = (true, true, true);
        Ok(Box::new(Open { driver: self.clone(), said_goodbye: false }))
    }
}

struct Open {
    driver: Driver,
    /// The last thing written was `V`.
    said_goodbye: bool,
}

impl Device for Open {
    fn abilities(&self) -> io::Result<Abilities> {
        Ok(self.driver.abilities)
    }

    fn timeout(&self) -> io::Result<u64> {
        match self.driver.state().timeout {
            // the kernel's word for a time that it does not know
            0 => Err(io::ErrorKind::Unsupported.into()),
            seconds => Ok(seconds),
        }
    }

    fn set_timeout(&self, seconds: u64) -> io::Result<u64> {
        if !self.driver.takes.contains(&seconds) {
            return Err(io::ErrorKind::InvalidInput.into());
        }
        let taken = seconds.next_multiple_of(self.driver.step);
        let mut state = self.driver.state.lock().unwrap();
        (state.timeout, state.feedings) = (taken, state.feedings + 1);
        Ok(taken)
    }

    fn feed(&mut self) -> io::Result<()> {
        self.said_goodbye = false;
        self.driver.state.lock().unwrap().feedings += 1;
        Ok(())
    }

    fn disarm(&mut self) -> io::Result<()> {
        self.said_goodbye = true;
        Ok(())
    }
}

/// Closing: the end of the process closes it as well.
impl Drop for Open {
    fn drop(&mut self) {
        let stops = self.said_goodbye || !self.driver.abilities.outlives_daemon;
        let mut state = self.driver.state.lock().unwrap();
        state.armed = !stops || self.driver.stays_armed;
        (state.is_open, state.feedings) = (false, state.feedings + 1);
    }
}
