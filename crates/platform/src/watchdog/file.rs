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

    fn is_armed(&self) -> bool {
        std::fs::read_to_string(&self.path).is_ok_and(|text| text.starts_with("fed "))
    }

    fn open(&self) -> Result<Box<dyn Device>, String> {
        Ok(Box::new(FileDevice { path: self.path.clone(), count: 0 }))
    }
}

pub(super) struct FileDevice {
    pub path: PathBuf,
    pub count: u64,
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
