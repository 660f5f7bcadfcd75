//! A quorum device that is added, changed or removed (rule 6.8).

use change::corosync::Section;

use super::preflight::{Looked, Problem, Weight};
use super::reconfigure::Edit;
use super::{Command, Failure, Result};
use crate::fleet::Fleet;
use crate::plan::{Action, Plan};
use crate::wire::{CertificateJob, Job, Request};

impl Command<'_> {
    /// Changes the quorum device in `corosync.conf`, and brings certificates and clients of all nodes in line with it.
    pub fn change_quorum_device(&mut self, edit: Edit) -> Result<Plan> {
        let mut change = self.prepare(edit)?;
        self.fit_tie_breaker(&mut change.new, &change.looked);
        let (hosts, mut plan) = (change.hosts(), Plan::default());
        if change.new.quorum_device().is_none() {
            plan.then(&hosts, Request::Run(Job::StopDevice));
            plan.then(&hosts, Request::Certificate(CertificateJob::Remove));
            change.spread(&mut plan);
            return self.commit(change, plan);
        }
        self.weigh(missing_clients(&change.looked))?;
        let has = |name| change.old.section("quorum").and_then(|quorum| quorum.get(name)) == Some("1");
        if has("auto_tie_breaker") || has("last_man_standing") {
            self.require_stopped(&change.looked)?;
        }
        if let Some(address) = tls_server(&change.new) {
            let is_certified = change.looked.values().any(|facts| facts.has_device_certificate);
            if is_certified && tls_server(&change.old) == Some(address) {
                plan.steps.extend(copy_certificate(&change.looked).steps);
            } else {
                let server = self.ready_server(&change.fleet, address)?;
                let cluster = change.new.cluster_name().unwrap_or_default().to_owned();
                plan.then(std::slice::from_ref(&server), Request::OpenPorts);
                plan.add(&hosts[..1], Action::Certify { server, cluster });
                plan.add(&hosts[1..], Action::CopyCertificate { from: hosts[0].clone() });
            }
        }
        change.spread(&mut plan);
        plan.then(&hosts, Request::Run(Job::StartDevice));
        self.commit(change, plan)
    }

    /// The known host with this name or address, if it can sign certificates.
    fn ready_server(&mut self, fleet: &Fleet, address: &str) -> Result<String> {
        let server = fleet.identity().hosts().find(address).unwrap_or(address).to_owned();
        self.look(fleet, std::slice::from_ref(&server), Vec::new(), false)?;
        match fleet.ask(&server, &Request::Certificate(CertificateJob::ServerAuthority)) {
            Ok(_) => Ok(server),
            Err(trouble) => Err(Failure::Other(format!(
                "{server} is not set up as a quorum device ({trouble}): install corosync-qnetd there, and run 'pcs qdevice \
                 setup model net --enable --start'"
            ))),
        }
    }
}

/// The host of the quorum device, unless it is reached without TLS.
fn tls_server(conf: &Section) -> Option<&str> {
    conf.quorum_device()?.section("net").filter(|net| net.get("tls") != Some("off"))?.get("host")
}

pub(super) fn missing_clients(looked: &Looked) -> Vec<Problem> {
    let lacking = looked.iter().filter(|(_, facts)| !facts.has_device_client);
    lacking
        .map(|(host, _)| {
            Problem::new(host, Weight::Fatal, "a quorum device needs the package corosync-qdevice there")
        })
        .collect()
}

/// From a node that has the certificate to those that lack it.
pub(super) fn copy_certificate(looked: &Looked) -> Plan {
    let (having, lacking): (Vec<String>, Vec<String>) =
        looked.keys().cloned().partition(|host| looked[host].has_device_certificate);
    let mut plan = Plan::default();
    if let Some(from) = having.into_iter().next() {
        plan.add(&lacking, Action::CopyCertificate { from });
    }
    plan
}
