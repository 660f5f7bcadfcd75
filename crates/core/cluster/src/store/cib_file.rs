//! The stored configuration: when it is written, and what becomes of writes that fail.

use serde::{Deserialize, Serialize};

use crate::{CibWriteError, Severity};

/// Milliseconds after which a configuration that could not be written is written again.
const RETRY_DELAY: u64 = 10_000;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct CibFile {
    /// Number of the last write.
    serial: u64,
    /// A write is under way.
    is_writing: bool,
    /// The replica has changed since the last write was asked for.
    is_stale: bool,
    /// Somebody edited the file: it is never written again in this run (rule 4.23.8).
    is_disabled: bool,
    /// The last write failed: when the next is tried.
    retry_at: Option<u64>,
    /// Why what is on disk is old, as long as it is.
    trouble: Option<String>,
}

impl CibFile {
    /// The replica has something that the file has not.
    pub fn outdate(&mut self) {
        self.is_stale = true;
    }

    /// Begins a write if one is due. Returns its number.
    pub fn begin_write(&mut self, now: u64) -> Option<u64> {
        let has_to_wait = self.is_writing || self.is_disabled || self.retry_at.is_some_and(|at| at > now);
        if !self.is_stale || has_to_wait {
            return None;
        }
        self.is_stale = false;
        self.is_writing = true;
        self.serial += 1;
        Some(self.serial)
    }

    /// A write ended. Returns what there is to say about it.
    pub fn written(
        &mut self,
        serial: u64,
        error: Option<CibWriteError>,
        now: u64,
    ) -> Option<(Severity, String)> {
        if serial != self.serial {
            return None;
        }
        self.is_writing = false;
        let failed_before = self.retry_at.take().is_some();
        self.trouble = None;
        match error {
            None => {
                failed_before.then(|| (Severity::Info, "the CIB can be written to disk again".to_owned()))
            }
            Some(CibWriteError::Edited(error)) => {
                self.is_disabled = true;
                let text = format!("the CIB is no longer written to disk: {error}");
                self.trouble = Some(text.clone());
                Some((Severity::Error, text))
            }
            Some(CibWriteError::Failed(error)) => {
                self.is_stale = true;
                self.retry_at = Some(now + RETRY_DELAY);
                let text = format!(
                    "the CIB cannot be written to disk: {error}; fix the cause. Retrying every {} s; the cluster \
                     continues with the copy in memory",
                    RETRY_DELAY / 1000
                );
                self.trouble = Some(text.clone());
                (!failed_before).then_some((Severity::Error, text))
            }
        }
    }

    /// Why what is on disk is older than what the cluster has.
    pub fn problem(&self) -> Option<&str> {
        self.trouble.as_deref()
    }

    pub fn next_deadline(&self) -> Option<u64> {
        self.retry_at.filter(|_| !self.is_writing)
    }

    pub fn check(&self) {
        assert!(self.retry_at.is_none() || self.is_stale || self.is_writing, "a failed write is tried again");
        assert!(!(self.is_disabled && self.is_writing), "an edited file is left alone");
    }
}
