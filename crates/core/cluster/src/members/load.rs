//! How busy this host is, and what it has said of that.

use serde::{Deserialize, Serialize};

use crate::Load;
use crate::load::Sample;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct HostLoad {
    /// What was measured last.
    sample: Option<Sample>,
    announced: Load,
}

impl HostLoad {
    pub fn measure(&mut self, sample: Sample) {
        self.sample = Some(sample);
    }

    pub fn announced(&self) -> Load {
        self.announced
    }

    /// The load that is to be announced, if it is another than before.
    pub fn news(&mut self, cores: u32, threshold: u32) -> Option<Load> {
        let load = self.sample?.load(cores, threshold);
        let is_news = load != self.announced;
        self.announced = load;
        is_news.then_some(load)
    }
}
