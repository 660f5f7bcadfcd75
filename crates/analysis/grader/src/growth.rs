//! Whether memory, descriptors or files keep growing.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{Check, Grader};

/// A shorter series shows no trend.
const FEWEST_SAMPLES: usize = 12;

/// What a node uses while the cluster is whole and idle.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Usage {
    pub node: String,
    /// Differs for each run of the daemon.
    pub process: String,
    pub memory_kib: u64,
    pub descriptors: u64,
    /// Without those whose number has a documented limit.
    pub files: u64,
}

impl Grader<'_> {
    /// `samples`: oldest first. The first quarter of a series is its warm-up. It grows if all of its last quarter is above all of the
    /// second, by more than a tenth and a fixed allowance.
    pub fn growth(&mut self, samples: &[Usage]) {
        let mut series: BTreeMap<(&str, &str, u64, &str), Vec<u64>> = BTreeMap::new();
        for it in samples {
            series.entry((&it.node, "KiB of memory", 1024, &it.process)).or_default().push(it.memory_kib);
            series.entry((&it.node, "descriptors", 2, &it.process)).or_default().push(it.descriptors);
            series.entry((&it.node, "files", 5, "")).or_default().push(it.files);
        }
        for ((node, what, allowance, _), values) in
            series.into_iter().filter(|it| it.1.len() >= FEWEST_SAMPLES)
        {
            let quarter = values.len() / 4;
            let before = values[quarter..2 * quarter].iter().max().copied().unwrap_or(0);
            let after = values[values.len() - quarter..].iter().min().copied().unwrap_or(0);
            let fault = (after > before + before / 10 + allowance)
                .then(|| format!("{node} went from {before} to {after} {what} in {} steps", values.len()));
            self.grades.judge(Check::Growth, fault);
        }
    }
}
