//! The cluster as a whole: its configuration, waiting for it, fencing its nodes.

use std::process::ExitCode;

use change::Configuration;
use commands::Problem;

use crate::words::{self, Result};
use crate::{Context, hosts, live, print_lines, print_verbatim, quorum, recreate, show};

impl Context<'_> {
    pub(crate) fn fence(&self, nodes: &[String]) -> Result<ExitCode> {
        let [node] = nodes else { return Err("must specify one (and only one) node to fence".into()) };
        live::fence(&mut self.session()?, node, self.options.flag("--off"))
    }

    pub(crate) fn confirm_fenced(&self, nodes: &[String]) -> Result<ExitCode> {
        let [node] = nodes else {
            return Err("must specify one (and only one) node to confirm fenced".into());
        };
        live::confirm_fenced(&mut self.session()?, self.options, node)
    }

    pub(crate) fn wait(&self, timeout: Option<&str>) -> Result<ExitCode> {
        let mut session = self.session()?;
        let timeout = timeout.map(words::seconds).transpose()?.filter(|it| *it > 0);
        session.client()?;
        live::wait_until_settled(&mut session, timeout)?;
        Ok(ExitCode::SUCCESS)
    }

    pub(crate) fn config(&self) -> Result<ExitCode> {
        if self.options.output_format.as_deref() == Some("cmd") {
            return print_verbatim(&recreate::whole(&self.configuration()?));
        }
        if self.options.output_format.as_deref() == Some("json") {
            return Err(
                "JSON is available for each part, as in 'pcs resource config --output-format=json'".into()
            );
        }
        let mut session = self.session()?;
        let mut configuration = Configuration::new(session.cib()?);
        if self.options.flag("--show-secrets") {
            let resources = configuration.section("resources");
            crate::secrets::reveal(&mut configuration, resources.as_slice());
        }
        let corosync = match hosts::configuration(self.options) {
            named if self.options.corosync_conf.is_some() => Some(named?),
            // another daemon, such as a demo's, does not use this host's file
            _ if std::env::var_os(client::SOCKET_VARIABLE).is_some() => None,
            of_host => of_host.ok(),
        };
        let (name, members) = match session.client() {
            _ if corosync.is_some() => {
                let whole = corosync.clone().unwrap_or_default();
                let members = whole.members().into_iter().map(|member| member.name).collect();
                (whole.cluster_name().unwrap_or_default().to_owned(), members)
            }
            Ok(client) => {
                let status = client.status().map_err(Problem::from)?;
                (
                    status.cluster.unwrap_or_default(),
                    status.members.into_iter().map(|member| member.name).collect(),
                )
            }
            Err(_) => {
                let set = change::properties::of_all_sets(&configuration);
                let name = set.into_iter().find(|(name, _)| name == "cluster-name").map(|(_, value)| value);
                (name.unwrap_or_default(), Vec::new())
            }
        };
        _ = print_lines(&show::config(&configuration, &name, &members))?;
        if let Some(whole) = corosync {
            println!("\nQuorum:");
            quorum::shown(&whole).lines().for_each(|line| println!("  {line}"));
        }
        Ok(ExitCode::SUCCESS)
    }
}
