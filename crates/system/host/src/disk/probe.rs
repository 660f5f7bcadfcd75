//! Test blocks, which show whether hosts share a disk. Each host has a slot of its own.
//!
//! A probe says what it is, so one that a killed command has left behind does not make the disk count as used.

use std::io;

use super::device::{self, BLOCK, Direct};
use super::record::Store;
use super::refusal;
use crate::files;

const MAGIC: &[u8] = b"Test block of 'systole disk add': ";
const FIRST_SLOT: u64 = 8 << 20;
const SLOTS: usize = 64;

fn offset(slot: usize) -> io::Result<u64> {
    (slot < SLOTS)
        .then(|| FIRST_SLOT + (slot * BLOCK) as u64)
        .ok_or_else(|| refusal("there are too many hosts"))
}

/// The token, if this block is a probe.
pub(super) fn token(block: &[u8]) -> Option<String> {
    let rest = block.strip_prefix(MAGIC)?;
    let (token, zeros) = rest.split_at(rest.iter().position(|it| *it == 0)?);
    zeros.iter().all(|it| *it == 0).then(|| String::from_utf8_lossy(token).into_owned())
}

/// Bytes that the user has allowed to overwrite are saved first.
pub(super) fn write(
    store: &Store,
    path: &str,
    slot: usize,
    text: &str,
    overwrite: &[String],
) -> io::Result<()> {
    let serial = device::find(path, None)?.serial;
    let mut direct = Direct::open(path, true)?;
    let old = direct.read(offset(slot)?, BLOCK)?;
    if *old == [0; BLOCK] {
        files::remove(&store.file("block"))?;
    } else if token(old).is_none() {
        if !overwrite.contains(&serial) {
            return Err(refusal(format!("{path} is no longer blank")));
        }
        files::replace(&store.file("block"), old, files::PRIVATE, None)?;
    }
    let text = String::from_iter(text.chars().take(100));
    direct.write(offset(slot)?, &[MAGIC, text.as_bytes()].concat())
}

pub(super) fn read(path: &str, slots: usize) -> io::Result<Vec<Option<String>>> {
    device::check_name(path)?;
    let mut direct = Direct::open(path, false)?;
    (0..slots).map(|slot| Ok(token(direct.read(offset(slot)?, BLOCK)?))).collect()
}

pub(super) fn erase(store: &Store, path: &str, slot: usize) -> io::Result<()> {
    device::check_name(path)?;
    let mut direct = Direct::open(path, true)?;
    if token(direct.read(offset(slot)?, BLOCK)?).is_some() {
        let saved = files::read(&store.file("block"))?.filter(|it| it.len() == BLOCK);
        direct.write(offset(slot)?, &saved.unwrap_or_default())?;
    }
    files::remove(&store.file("block"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_whole_probe_is_one() {
        let mut block = [MAGIC, b"abc", &[0; 100]].concat();
        assert_eq!(token(&block).as_deref(), Some("abc"));
        block.push(1);
        assert_eq!(token(&block), None);
        assert_eq!(token(&[0; BLOCK]), None);
    }
}
