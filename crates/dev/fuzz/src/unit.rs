//! The output of `systemctl show`.

use platform::unit::{MAX_TIMEOUT, Unit};
use random::Random;

use crate::target::Features;

const PARTS: &str = "\nId=|\nType=oneshot\n|\nWants=|\nEnvironment=|\nTimeoutStopUSec=|\nExecStop=|\nExecStart={ path=| ; argv[]=|\
    \x20; ignore_errors=|/bin/true|a|@|.service|18446744073709551615|1.5|s|min| |\"|\\|ü";

pub fn generate(random: &mut Random) -> Vec<u8> {
    let parts = Vec::from_iter(PARTS.split('|'));
    String::from_iter((0..random.count(1, 30)).map(|_| random.word(&parts))).into_bytes()
}

pub fn feed(input: &[u8]) -> Features {
    let unit = Unit::parse(&String::from_utf8_lossy(input));
    assert!(unit.operation_timeouts().iter().all(|it| !it.is_zero() && *it < MAX_TIMEOUT * 2));
    assert!(unit.mentioned_paths().iter().all(|it| it.starts_with('/')));
    Features::from([unit.fault().map_or("none", |it| it.fix()).to_owned()])
}
