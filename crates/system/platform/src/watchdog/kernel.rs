//! `/dev/watchdog` (Linux, Documentation/watchdog/watchdog-api.rst): any byte feeds it, and `V` before closing
//! disarms it.

use std::fs::File;
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

use rustix::ioctl::{Getter, Opcode, Updater, ioctl, opcode};

use super::device::{Abilities, Device, Port};

/// `struct watchdog_info`.
#[repr(C)]
struct Info {
    options: u32,
    firmware: u32,
    identity: [u8; 32],
}

const GET_SUPPORT: Opcode = opcode::read::<Info>(b'W', 0);
const SET_TIMEOUT: Opcode = opcode::read_write::<i32>(b'W', 6);
const GET_TIMEOUT: Opcode = opcode::read::<i32>(b'W', 7);

const MAGIC_CLOSE: u32 = 0x0100;
const ALARM_ONLY: u32 = 0x0400;

pub(super) struct KernelPort {
    pub path: PathBuf,
}

impl KernelPort {
    /// What the kernel tells of the device without opening it; nothing if it does not tell.
    fn attribute(&self, name: &str) -> Option<String> {
        let path = self.path.canonicalize().ok()?;
        // the first of them goes by two names
        let device =
            path.file_name()?.to_str().map(|name| if name == "watchdog" { "watchdog0" } else { name })?;
        let text = std::fs::read_to_string(Path::new("/sys/class/watchdog").join(device).join(name)).ok()?;
        Some(text.trim().to_owned())
    }
}

impl Port for KernelPort {
    fn stays_armed(&self) -> bool {
        self.attribute("nowayout").as_deref() == Some("1")
    }

    fn is_armed(&self) -> Option<bool> {
        self.attribute("state").map(|state| state == "active")
    }

    fn may_be_busy(&self) -> bool {
        holder().is_some()
    }

    fn open(&self) -> Result<Box<dyn Device>, String> {
        let file = File::options().write(true).open(&self.path).map_err(|error| match error.kind() {
            ErrorKind::ResourceBusy => {
                let holder = holder().unwrap_or_else(|| "another program".to_owned());
                format!("{holder} is using it: only one program can feed it")
            }
            ErrorKind::NotFound => {
                "there is no such device: load the driver of this host's watchdog, or 'softdog' \
                                    where the hardware has none"
                    .to_owned()
            }
            _ => error.to_string(),
        })?;
        Ok(Box::new(KernelDevice(file)))
    }
}

/// The program that holds a watchdog open, as far as this can be seen.
fn holder() -> Option<String> {
    let is_watchdog = |link: &Path| link.to_str().is_some_and(|path| path.starts_with("/dev/watchdog"));
    let holds = |process: &PathBuf| {
        let files = std::fs::read_dir(process.join("fd")).into_iter().flatten().flatten();
        files.filter_map(|file| std::fs::read_link(file.path()).ok()).any(|link| is_watchdog(&link))
    };
    let mut processes = std::fs::read_dir("/proc").into_iter().flatten().flatten().map(|entry| entry.path());
    processes.find(holds).and_then(|process| {
        let name = std::fs::read_to_string(process.join("comm")).ok()?;
        Some(format!("{} (process {})", name.trim(), process.file_name()?.to_str()?))
    })
}

struct KernelDevice(File);

impl Device for KernelDevice {
    fn abilities(&self) -> io::Result<Abilities> {
        // SAFETY: WDIOC_GETSUPPORT writes one `struct watchdog_info`, which is what the opcode and `Info` are
        let info = unsafe { ioctl(&self.0, Getter::<GET_SUPPORT, Info>::new())? };
        let can = |flag| info.options & flag != 0;
        Ok(Abilities { outlives_daemon: can(MAGIC_CLOSE), alarm_only: can(ALARM_ONLY) })
    }

    fn timeout(&self) -> io::Result<u64> {
        // SAFETY: WDIOC_GETTIMEOUT writes one int, which is what the opcode is for
        let seconds = unsafe { ioctl(&self.0, Getter::<GET_TIMEOUT, i32>::new())? };
        u64::try_from(seconds).map_err(io::Error::other)
    }

    fn set_timeout(&self, seconds: u64) -> io::Result<u64> {
        let mut value = i32::try_from(seconds).unwrap_or(i32::MAX);
        // SAFETY: WDIOC_SETTIMEOUT reads and writes one int, which is what the opcode and `value` are
        unsafe { ioctl(&self.0, Updater::<SET_TIMEOUT, i32>::new(&mut value))? };
        u64::try_from(value).map_err(io::Error::other)
    }

    fn feed(&mut self) -> io::Result<()> {
        self.0.write_all(b"1")
    }

    fn disarm(&mut self) -> io::Result<()> {
        self.0.write_all(b"V")
    }
}
