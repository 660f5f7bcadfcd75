//! What the clusters of a comparison run: this build, another one, or Pacemaker.

use std::path::{Path, PathBuf};

use system_tests::cluster::SYSTOLE;
use system_tests::lab::INSTALLED;
use test_support::hosts::HIDDEN;
use test_support::packages;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Side {
    This,
    Reference,
    Baseline,
}

impl Side {
    pub fn peer(self) -> &'static str {
        if self == Side::Reference { INSTALLED } else { SYSTOLE }
    }

    pub fn name(self) -> &'static str {
        match self {
            Side::This => "systole",
            Side::Reference => "reference",
            Side::Baseline => "baseline",
        }
    }
}

#[derive(Default, clap::Args)]
pub struct Sides {
    /// Measure this program instead of the checkout's release build
    #[arg(long, value_name = "PROGRAM", value_parser = program)]
    pub this: Option<PathBuf>,
    /// Also measure this other build
    #[arg(long, value_name = "PROGRAM", value_parser = program)]
    pub baseline: Option<PathBuf>,
    /// Also measure Pacemaker
    #[arg(long)]
    pub reference: bool,
}

impl Sides {
    /// Installs what is needed, and returns the program of [`Side::This`].
    pub fn prepare(&self, root: &Path) -> Result<PathBuf, String> {
        packages::ready(if self.reference { &packages::REFERENCE } else { &[] })?;
        self.this.clone().map_or_else(|| test_support::program::binary(root), Ok)
    }

    /// In the order in which they play this run. Two builds take turns at being first.
    pub fn in_turn(&self, run: usize) -> Vec<Side> {
        let mut builds = [Some(Side::This), self.baseline.as_ref().map(|_| Side::Baseline)];
        builds.rotate_left(run % 2);
        builds.into_iter().flatten().chain(self.reference.then_some(Side::Reference)).collect()
    }

    pub fn program<'a>(&'a self, side: Side, this: &'a Path) -> &'a Path {
        self.baseline.as_deref().filter(|_| side == Side::Baseline).unwrap_or(this)
    }
}

/// The program that an option names.
pub fn program(path: &str) -> Result<PathBuf, String> {
    let found = Path::new(path).canonicalize().map_err(|error| error.to_string())?;
    match HIDDEN.iter().find(|folder| found.starts_with(folder)) {
        Some(folder) => Err(format!("the hosts have a {folder} of their own: put the program elsewhere")),
        None => Ok(found),
    }
}
