//! The single steps of setting up a quorum device's certificates, for automation. Input and output are Base64.

use std::process::ExitCode;

use base64::prelude::{BASE64_STANDARD, Engine};
use host::Secret;
use host::wire::{CertificateJob, Request};

use crate::words::{Options, Result};

/// `qdevice net-client setup`.
pub fn set_up_client() -> Result<ExitCode> {
    run(CertificateJob::ImportAuthority { authority: input("qnetd CA certificate")? })
}

/// `qdevice net-client import-certificate`.
pub fn import() -> Result<ExitCode> {
    run(CertificateJob::ImportIdentity { identity: input("qnetd client certificate")? })
}

/// `qdevice net-client destroy`.
pub fn destroy_client() -> Result<ExitCode> {
    run(CertificateJob::Remove)
}

/// `qdevice sign-net-cert-request --name CLUSTER`.
pub fn sign(options: &Options) -> Result<ExitCode> {
    let cluster = options.value("name").ok_or("Specify the cluster with --name")?.to_owned();
    run(CertificateJob::Sign { request: input("qnetd certificate request")?, cluster })
}

fn input(what: &str) -> Result<Secret> {
    let text: String = commands::text_file::read("-".as_ref())?.split_whitespace().collect();
    let bytes = BASE64_STANDARD.decode(text).ok().filter(|bytes| !bytes.is_empty());
    Ok(bytes.ok_or_else(|| format!("standard input is not a base64 encoded {what}"))?.into())
}

fn run(job: CertificateJob) -> Result<ExitCode> {
    let fleet = super::fleet()?;
    let result =
        fleet.content(&fleet.identity().name, &Request::Certificate(job)).map_err(|it| it.to_string())?;
    if !result.bytes().is_empty() {
        println!("{}", BASE64_STANDARD.encode(result.bytes()));
    }
    Ok(ExitCode::SUCCESS)
}
