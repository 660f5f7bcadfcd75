//! `pcs cluster node add-remote`, `add-guest` and their removal: the order of the steps, and the part on the host.

use std::process::ExitCode;

use change::Configuration;
use host::Places;
use host::fleet::Fleet;

use super::hosts::{known_address, with_command};
use super::wording::Told;
use super::words::Result;
use super::{Context, live, remote_nodes};

impl Context<'_> {
    pub(crate) fn add_remote(&self, words: &[String]) -> Result<ExitCode> {
        let (catalog, address) = (self.catalog(), known_address(&words[0]));
        self.add_host(&words[0], |cib| {
            remote_nodes::add_remote(cib, &catalog, words, address.as_deref(), self.options)
        })
    }

    pub(crate) fn add_guest(&self, words: &[String]) -> Result<ExitCode> {
        let address = known_address(&words[0]);
        self.add_host(&words[0], |cib| remote_nodes::add_guest(cib, words, address.as_deref(), self.options))
    }

    /// Whether this command can prepare a host: one from `pcs host auth`, in a live cluster.
    fn reaches(&self, name: &str) -> bool {
        self.session().is_ok_and(|it| it.is_live())
            && host::identity::known_address(&Places::system(), name).is_some()
    }

    /// The change is checked first and made last, so the cluster connects only to a host that is ready.
    fn add_host(&self, name: &str, edit: impl Fn(&mut Configuration) -> Result<Told>) -> Result<ExitCode> {
        if self.reaches(name) {
            self.checked(&edit, &mut self.configuration()?, true)?;
            with_command(self.options, |command| command.prepare_remote(name))?;
            return self.change(edit);
        }
        let done = self.change(edit)?;
        crate::print_told(&remote_nodes::left_to_do(name, self.options.file.is_some()));
        Ok(done)
    }

    /// The daemon there ends only after the cluster has stopped the host's resources.
    pub(crate) fn remove_hosts(&self, edit: impl Fn(&mut Configuration) -> Result<Told>) -> Result<ExitCode> {
        let mut session = self.session()?;
        if !session.is_live() {
            return self.change(edit);
        }
        let mut after = self.configuration()?;
        let before = after.remote_node_names();
        edit(&mut after)?;
        let left = after.remote_node_names();
        let removed: Vec<String> = before.into_iter().filter(|name| !left.contains(name)).collect();
        let known: Vec<String> = removed.iter().filter(|name| self.reaches(name)).cloned().collect();
        if !known.is_empty() && !self.options.flag("--skip-offline") {
            with_command(self.options, |command| {
                command.look(&Fleet::open(command.places)?, &known, Vec::new(), false)
            })?;
        }
        _ = self.change(edit)?;
        eprintln!("Waiting for the cluster to stop the node's resources...");
        live::wait_until_settled(&mut session, self.options.wait.flatten())?;
        for node in removed {
            match session.client()?.operate(&api::Operation::RemoveNode { node: node.clone() }) {
                // one that never connected has no state
                Err(error) if error.exit_code() != cib::RefusalCode::NotFound.exit_status() => {
                    return Err(commands::Problem::from(error).into());
                }
                _ => {}
            }
            match known.contains(&node) {
                true => drop(with_command(self.options, |command| command.release_remote(&node))?),
                false => eprintln!(
                    "Host '{node}' is not known to pcs: stop and disable pacemaker_remote there, and remove /etc/pacemaker/authkey"
                ),
            }
        }
        Ok(ExitCode::SUCCESS)
    }
}
