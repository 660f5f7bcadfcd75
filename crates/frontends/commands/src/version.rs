//! What the tools say of their version.

/// The reference's version that clients are told, because they choose what they use by it.
pub const COMPATIBLE: &str = "2.1.5";

/// The two lines of `--version` (rule 5a.1.2): other tools read the second word of the first.
pub fn print() {
    println!("Pacemaker {COMPATIBLE} (Systole {})", env!("CARGO_PKG_VERSION"));
    println!("Written by the Systole project");
}
