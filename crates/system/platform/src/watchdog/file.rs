//! A plain file that stands for a watchdog, where nodes share a machine and in tests: it counts feedings, and whoever
//! plays the hardware looks at when it last changed.

use std::io;
use std::path::PathBuf;

use super::device::{Abilities, Device, Port};

pub(super) struct FilePort {
    pub path: PathBuf,
}

impl Port for FilePort {
    fn stays_armed(&self) -> bool {
        false
    }

    fn is_armed(&self) -> Option<bool> {
        // it is empty for a moment during each feeding
        let text = std::fs::read_to_string(&self.path).ok().filter(|text| !text.is_empty())?;
        Some(text.starts_with("fed "))
    }

    fn may_be_busy(&self) -> bool {
        false
    }

    fn open(&self) -> Result<Box<dyn Device>, String> {
        let text = std::fs::read_to_string(&self.path).unwrap_or_default();
        let count = text.strip_prefix("fed ").and_then(|count| count.trim().parse().ok()).unwrap_or(0);
        Ok(Box::new(FileDevice { path: self.path.clone(), count }))
    }
}

struct FileDevice {
    path: PathBuf,
    count: u64,
}

impl Device for FileDevice {
    fn abilities(&self) -> io::Result<Abilities> {
        Ok(Abilities { outlives_daemon: true, alarm_only: false })
    }

    fn timeout(&self) -> io::Result<u64> {
        Err(io::ErrorKind::Unsupported.into())
    }

    fn set_timeout(&self, seconds: u64) -> io::Result<u64> {
        Ok(seconds)
    }

    fn feed(&mut self) -> io::Result<()> {
        self.count += 1;
        std::fs::write(&self.path, format!("fed {}\n", self.count))
    }

    fn disarm(&mut self) -> io::Result<()> {
        std::fs::write(&self.path, "disarmed\n")
    }
}
