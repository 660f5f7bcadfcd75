//! `systole service sync`.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, IsTerminal, Write};
use std::path::PathBuf;

use commands::steps::Mode;
use commands::{Problem, exit};
use host::sync::{Failure, Flags, Sender, Voice};

/// A directory with more new files than this is shown in one line.
const LISTED: usize = 8;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole service sync nginx --diff\n  systole service sync nginx --approve\n  certbot renew --deploy-hook 'systole service sync nginx --certificates'\n  systole service sync --scripts\n\nIt needs root on a cluster node, and copies only paths that root has approved. The active node gets the files first. If a test, the reload or the service's check fails, the other hosts are restored.\nExits with 1 if it has failed, or has left out a node or a file that may have changed."
)]
pub struct Sync {
    /// The service, as 'systole service list' names it
    #[arg(required_unless_present = "scripts")]
    name: Option<String>,
    /// Copy the scripts of service checks, alerts and rolls instead
    #[arg(long, conflicts_with = "name")]
    scripts: bool,
    /// Copy only certificates and keys, as in a renewal hook. Other files cannot block it
    #[arg(long, conflicts_with_all = ["scripts", "delete", "keep_lines", "replace_lines"])]
    certificates: bool,
    /// Approve the new paths without asking. Do not use this in a hook
    #[arg(long)]
    approve: bool,
    /// Delete the files that only another host has
    #[arg(long)]
    delete: bool,
    /// Also replace files that were changed on another host, or by a sync that this host has missed
    #[arg(long)]
    overwrite_newer: bool,
    /// Copy and test the files, but leave the running service alone
    #[arg(long)]
    no_reload: bool,
    /// Let the other hosts keep the lines of this file that the command has asked about
    #[arg(long, value_name = "FILE")]
    keep_lines: Vec<PathBuf>,
    /// Replace the lines of this file that the command has asked about
    #[arg(long, value_name = "FILE")]
    replace_lines: Vec<PathBuf>,
    /// Test this host's files and show what would be copied, without changing anything
    #[arg(long)]
    dry_run: bool,
    /// A dry run that also shows the changed lines, except those of keys and certificates
    #[arg(long)]
    diff: bool,
}

fn failed(error: io::Error) -> Problem {
    Problem::new(exit::ERROR, Vec::from_iter(error.to_string().lines().map(commands::plain)).join("\n"))
}

/// A line for each path, or for each large directory of the service.
fn listed(paths: &BTreeSet<PathBuf>, trees: &BTreeSet<PathBuf>, all: bool) -> String {
    let mut groups: BTreeMap<&PathBuf, Vec<&PathBuf>> = BTreeMap::new();
    for path in paths {
        groups
            .entry(path.ancestors().filter_map(|it| trees.get(it)).last().unwrap_or(path))
            .or_default()
            .push(path);
    }
    let lines = groups.into_iter().map(|(tree, files)| match files.len() {
        count if count > LISTED && !all => {
            format!("  {}/ ({count} files; --dry-run lists them)\n", tree.display())
        }
        _ => String::from_iter(files.iter().map(|it| format!("  {}\n", it.display()))),
    });
    lines.collect()
}

struct Terminal;

impl Voice for Terminal {
    fn say(&self, line: &str) {
        // the hosts have to be restored also after the terminal has gone
        let _ = writeln!(io::stdout(), "  {}", commands::plain(line));
    }

    fn is_interrupted(&self) -> bool {
        crate::signals::came()
    }
}

impl Sync {
    pub(super) fn run(&self) -> Result<(), Problem> {
        crate::steps::require_root()?;
        let flags = Flags {
            delete: self.delete,
            overwrite_newer: self.overwrite_newer,
            dry_run: self.dry_run || self.diff,
            diff: self.diff,
            no_reload: self.no_reload,
            only_certificates: self.certificates,
            keep_lines: self.keep_lines.clone(),
            replace_lines: self.replace_lines.clone(),
        };
        let outcome = self.copy(&flags);
        if flags.dry_run {
            return outcome;
        }
        if outcome.is_err() && !io::stderr().is_terminal() {
            let failure = Failure { service: self.name.clone(), only_certificates: self.certificates };
            if let Err(error) = host::sync::note_failure(&host::Places::system(), failure) {
                eprintln!("Warning: the failure cannot be stored for 'systole status': {error}");
            }
        }
        crate::steps::refresh_checks();
        outcome
    }

    fn copy(&self, flags: &Flags) -> Result<(), Problem> {
        let mut sender =
            Sender::open(&host::Places::system(), self.name.clone(), flags, &Terminal).map_err(failed)?;
        sender.warnings.iter().for_each(|it| eprintln!("Warning: {}", commands::plain(it)));
        let mode = Mode { dry_run: flags.dry_run, yes: self.approve };
        self.get_approval(&mut sender, mode)?;
        if !flags.dry_run {
            crate::signals::note().map_err(failed)?;
        }
        let what = Sender::title(&self.name, self.certificates);
        mode.print_heading(&format!("Copying {what}:"));
        sender.run(flags, &Terminal).map_err(failed)?;
        match sender.gaps() {
            gaps if gaps.is_empty() => Ok(()),
            gaps => Err(Problem::new(exit::ERROR, gaps.join("\n"))),
        }
    }

    fn get_approval(&self, sender: &mut Sender, mode: Mode) -> Result<(), Problem> {
        let new = sender.unapproved();
        if new.is_empty() {
            return Ok(());
        }
        let title = if self.approve && !mode.dry_run {
            "Approving these paths"
        } else {
            "These paths need your approval"
        };
        print!("{title}:\n{}", listed(&new, sender.trees(), mode.dry_run));
        if self.approve || mode.dry_run {
            sender.approve();
        } else if mode.asks() && io::stderr().is_terminal() {
            if !mode.accepts("Copy them, now and in later runs?") {
                return Err(Problem::new(
                    exit::ERROR,
                    "not approved: nothing was changed; 'systole service files --exclude' leaves paths out",
                ));
            }
            sender.approve();
        }
        Ok(())
    }
}
