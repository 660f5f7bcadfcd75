//! Corosync's maps of keys: its configuration and its statistics.

use std::ffi::{CStr, CString, c_char, c_int};

use super::ffi::{self, Code, Handle};

/// Longest name of a key, with its end.
const KEY: usize = 256;

/// An open connection to the keys.
pub(super) struct Keys {
    pub cmap: &'static ffi::Cmap,
    pub handle: Handle,
}

impl Keys {
    pub fn open(cmap: &'static ffi::Cmap) -> Result<Keys, Code> {
        let mut handle = 0;
        // SAFETY: the pointer lives through the call
        unsafe { (cmap.initialize)(&mut handle) }.result()?;
        Ok(Keys { cmap, handle })
    }

    /// `None` with Corosync 2.
    pub fn statistics(cmap: &'static ffi::Cmap) -> Result<Option<Keys>, Code> {
        let (Some(initialize_map), mut handle) = (cmap.initialize_map, 0) else { return Ok(None) };
        // SAFETY: the pointer lives through the call
        unsafe { initialize_map(&mut handle, ffi::CMAP_STATISTICS) }.result()?;
        Ok(Some(Keys { cmap, handle }))
    }

    pub fn set(&self, key: &CStr, value: &CStr) -> Result<(), Code> {
        // SAFETY: the handle is open, and both texts live through the call
        unsafe { (self.cmap.set_string)(self.handle, key.as_ptr(), value.as_ptr()) }.result()
    }

    /// Lets a user connect to Corosync, until Corosync ends.
    pub fn admit(&self, user: u32) -> Result<(), Code> {
        let key = CString::new(format!("uidgid.uid.{user}")).expect("a number has no NUL byte");
        // SAFETY: the handle is open, and the key lives through the call
        unsafe { (self.cmap.set_uint8)(self.handle, key.as_ptr(), 1) }.result()
    }

    pub fn number(&self, key: &str) -> Option<u64> {
        self.text(key)?.parse().ok()
    }

    pub fn below(&self, prefix: &CStr) -> Result<Vec<String>, Code> {
        let mut iterator = 0;
        // SAFETY: all pointers live through the call
        unsafe { (self.cmap.iter_init)(self.handle, prefix.as_ptr(), &mut iterator) }.result()?;
        let mut found = Vec::new();
        loop {
            let mut name: [c_char; KEY] = [0; KEY];
            let (mut length, mut kind): (usize, c_int) = (0, 0);
            // SAFETY: a key's name fits into the buffer by the library's own limit
            let code = unsafe {
                (self.cmap.iter_next)(self.handle, iterator, name.as_mut_ptr(), &mut length, &mut kind)
            };
            if code.result().is_err() {
                break;
            }
            let bytes = name.iter().take_while(|byte| **byte != 0).map(|byte| byte.to_ne_bytes()[0]);
            found.push(String::from_utf8_lossy(&bytes.collect::<Vec<u8>>()).into_owned());
        }
        // SAFETY: both handles are open
        unsafe { (self.cmap.iter_finalize)(self.handle, iterator) };
        Ok(found)
    }

    /// A text or a whole number, as text.
    pub fn text(&self, key: &str) -> Option<String> {
        const UNSIGNED_8: c_int = 2;
        const UNSIGNED_32: c_int = 6;
        const UNSIGNED_64: c_int = 8;
        const TEXT: c_int = 11;
        let key = CString::new(key).ok()?;
        let (mut buffer, mut length, mut kind) = ([0u8; 1024], 1024usize, 0);
        let value = buffer.as_mut_ptr().cast();
        // SAFETY: the buffer has the length that is passed
        let code = unsafe { (self.cmap.get)(self.handle, key.as_ptr(), value, &mut length, &mut kind) };
        code.result().ok()?;
        match kind {
            TEXT => {
                let bytes = buffer.iter().copied().take_while(|byte| *byte != 0).collect::<Vec<u8>>();
                String::from_utf8(bytes).ok()
            }
            UNSIGNED_8 => Some(buffer[0].to_string()),
            UNSIGNED_32 => Some(u32::from_ne_bytes(buffer[..4].try_into().ok()?).to_string()),
            UNSIGNED_64 => Some(u64::from_ne_bytes(buffer[..8].try_into().ok()?).to_string()),
            _ => None,
        }
    }
}

impl Drop for Keys {
    fn drop(&mut self) {
        // SAFETY: the handle is open
        unsafe { (self.cmap.finalize)(self.handle) };
    }
}
