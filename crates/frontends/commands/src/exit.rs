//! Exit codes of the field.

pub const ERROR: u8 = 1;
/// Access control or the permissions of a file forbid it.
pub const DENIED: u8 = 4;
pub const USAGE: u8 = 64;
pub const DATA: u8 = 65;
pub const NO_INPUT: u8 = 66;
pub const CANNOT_CREATE: u8 = 73;
pub const IO: u8 = 74;
pub const CONFIG: u8 = 78;
pub const NOT_CONNECTED: u8 = 102;
pub const NO_SUCH: u8 = 105;
pub const UNSAFE: u8 = 107;
