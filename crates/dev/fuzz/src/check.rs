//! The syntax of service checks.

use change::service_check::Check;
use random::Random;

use crate::target::Features;

const PARTS: [&str; 14] = [
    "http://",
    "https://",
    "tcp:",
    "script:",
    "localhost",
    "[::1]",
    "10.0.0.1",
    ":",
    "80",
    "/",
    "?",
    "@",
    "a",
    "ü",
];

pub fn generate(random: &mut Random) -> Vec<u8> {
    let mut input = String::from_iter((0..random.count(1, 8)).map(|_| random.word(&PARTS))).into_bytes();
    if random.chance(50) {
        input.insert(random.below(input.len()), random.draw().to_le_bytes()[0]);
    }
    input
}

pub fn feed(input: &[u8]) -> Features {
    let Ok(check) = String::from_utf8_lossy(input).parse::<Check>() else {
        return Features::from(["refused".to_owned()]);
    };
    let stored = check.to_string();
    assert_eq!(stored.parse(), Ok(check), "what is stored is read as another check");
    stored.split(':').take(1).map(str::to_owned).collect()
}
