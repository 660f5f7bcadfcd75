//! `systole service sync`.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, IsTerminal};
use std::path::PathBuf;

use commands::{Problem, exit};
use host::sync::{Flags, Sender};

/// A directory with more new files than this is shown in one line.
const LISTED: usize = 8;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole service sync nginx --dry-run\n  systole service sync nginx --approve\n  certbot renew --deploy-hook 'systole service sync nginx'\n  systole service sync --scripts\n\nIt needs root on a cluster node, and copies only paths that root has approved. If a test or the reload fails, the other hosts are restored.\nExits with 1 if it has failed, or has left out a node or a file that may have changed."
)]
pub struct Sync {
    /// The service, as 'systole service list' names it
    #[arg(required_unless_present = "scripts")]
    name: Option<String>,
    /// Copy the scripts of service checks, alerts and rolls instead
    #[arg(long, conflicts_with = "name")]
    scripts: bool,
    /// Approve the new paths without asking. Do not use this in a hook
    #[arg(long)]
    approve: bool,
    /// Delete the files that only another host has
    #[arg(long)]
    delete: bool,
    /// Replace files that are newer on another host
    #[arg(long)]
    overwrite_newer: bool,
    /// Let the other hosts keep the lines of this file that the command has asked about
    #[arg(long, value_name = "FILE")]
    keep_lines: Vec<PathBuf>,
    /// Replace the lines of this file that the command has asked about
    #[arg(long, value_name = "FILE")]
    replace_lines: Vec<PathBuf>,
    /// Test this host's files and show what would be copied, without changing anything
    #[arg(long)]
    dry_run: bool,
}

fn failed(error: io::Error) -> Problem {
    Problem::new(exit::ERROR, Vec::from_iter(error.to_string().lines().map(commands::plain)).join("\n"))
}

/// A line for each path, or for each large directory of the service.
fn listed(paths: &BTreeSet<PathBuf>, trees: &BTreeSet<PathBuf>, all: bool) -> String {
    let mut groups: BTreeMap<&PathBuf, Vec<&PathBuf>> = BTreeMap::new();
    for path in paths {
        groups.entry(trees.iter().find(|it| path.starts_with(it)).unwrap_or(path)).or_default().push(path);
    }
    let lines = groups.into_iter().map(|(tree, files)| match files.len() {
        count if count > LISTED && !all => {
            format!("  {}/ ({count} files; --dry-run lists them)\n", tree.display())
        }
        _ => String::from_iter(files.iter().map(|it| format!("  {}\n", it.display()))),
    });
    lines.collect()
}

impl Sync {
    pub(super) fn run(&self) -> Result<(), Problem> {
        crate::steps::require_root()?;
        let mut sender = Sender::open(&host::Places::system(), self.name.clone()).map_err(failed)?;
        sender.warnings.iter().for_each(|it| eprintln!("Warning: {}", commands::plain(it)));
        let new = sender.unapproved();
        if !new.is_empty() {
            let title = if self.approve && !self.dry_run {
                "Approving these paths"
            } else {
                "These paths need your approval"
            };
            print!("{title}:\n{}", listed(&new, sender.trees(), self.dry_run));
            let asks = io::stdin().is_terminal() && io::stderr().is_terminal();
            if self.approve || self.dry_run {
                sender.approve();
            } else if asks {
                if !crate::trial::agrees("Copy them, now and in later runs?") {
                    return Err(Problem::new(
                        exit::ERROR,
                        "not approved: nothing was changed; 'systole service files --exclude' leaves paths out",
                    ));
                }
                sender.approve();
            }
        }
        let what = self
            .name
            .as_ref()
            .map_or_else(|| "the scripts".to_owned(), |it| format!("the configuration of {it}"));
        match self.dry_run {
            true => println!("Nothing was done. This is what would happen to {what}:"),
            false => println!("Copying {what}:"),
        }
        let flags = Flags {
            delete: self.delete,
            overwrite_newer: self.overwrite_newer,
            dry_run: self.dry_run,
            keep_lines: self.keep_lines.clone(),
            replace_lines: self.replace_lines.clone(),
        };
        let outcome = sender.run(&flags, &|line| println!("  {}", commands::plain(line)));
        if !self.dry_run {
            crate::steps::refresh_checks();
        }
        outcome.map_err(failed)?;
        let unapproved = (!sender.unapproved().is_empty()).then(|| {
            "the paths that need approval were not copied: run it at a terminal, or with --approve".to_owned()
        });
        let missed = (!sender.missed.is_empty()).then(|| format!("{} did not get the files: run it again later; 'systole verify' shows the difference until then", sender.missed.join(", ")));
        match Vec::from_iter(unapproved.into_iter().chain(missed).chain(sender.gaps)) {
            gaps if gaps.is_empty() => Ok(()),
            gaps => Err(Problem::new(exit::ERROR, gaps.join("\n"))),
        }
    }
}
