//! Bytes that no log shows: keys, passwords, contents of files.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

/// Hexadecimal in JSON, nothing in debug output. Clones share the bytes, of which `service sync` has many.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Secret(Arc<[u8]>);

impl Serialize for Secret {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        hex::serde::serialize(&*self.0, serializer)
    }
}

impl<'de> Deserialize<'de> for Secret {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Secret, D::Error> {
        hex::serde::deserialize(deserializer).map(|bytes: Vec<u8>| Secret(bytes.into()))
    }
}

impl Secret {
    /// So many random bytes.
    ///
    /// # Errors
    /// The system has no randomness.
    pub fn random(length: usize) -> std::io::Result<Secret> {
        use ring::rand::SecureRandom;
        let mut bytes = vec![0; length];
        ring::rand::SystemRandom::new()
            .fill(&mut bytes)
            .map_err(|_| std::io::Error::other("cannot get random bytes from the system"))?;
        Ok(Secret(bytes.into()))
    }

    pub fn bytes(&self) -> &[u8] {
        &self.0
    }

    /// SHA-256 in hexadecimal digits.
    pub fn digest(&self) -> String {
        digest(&self.0)
    }
}

impl<T: AsRef<[u8]>> From<T> for Secret {
    fn from(bytes: T) -> Secret {
        Secret(bytes.as_ref().into())
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("(secret)")
    }
}

/// SHA-256 in hexadecimal digits.
pub fn digest(bytes: &[u8]) -> String {
    hex::encode(ring::digest::digest(&ring::digest::SHA256, bytes))
}
