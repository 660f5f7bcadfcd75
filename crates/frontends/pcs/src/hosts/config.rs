//! `corosync.conf` of all nodes: sent, read again (rules 5d.8.3 and 6.7).

use std::process::ExitCode;

use host::wire::{Answer, File, Job, Request};
use host::{Places, Secret};

use crate::words::{Options, Result};

/// `cluster sync [corosync]`: this host's file to all nodes.
pub fn sync(options: &Options) -> Result<ExitCode> {
    let members = super::members(&super::configuration(options)?)?;
    let hosts: Vec<String> = members.into_iter().map(|member| member.name).collect();
    let content = Secret::from(std::fs::read(Places::system().corosync_conf())?);
    let request = Request::Put { file: File::CorosyncConf, content, replaces: None };
    if options.flag("--dry-run") {
        return super::show(&hosts, [request]);
    }
    println!("Sending updated corosync.conf to nodes...");
    let mut code = ExitCode::SUCCESS;
    for (host, answer) in super::fleet()?.ask_all(&hosts, &request) {
        match answer {
            Ok(_) => println!("{host}: Succeeded"),
            Err(trouble) => {
                eprintln!("Error: {host}: {trouble}");
                code = ExitCode::FAILURE;
            }
        }
    }
    eprintln!(
        "Warning: Corosync configuration has been synchronized, please reload corosync daemon using 'pcs cluster \
         reload corosync' command."
    );
    Ok(code)
}

/// `cluster reload corosync`.
pub fn reload() -> Result<ExitCode> {
    let fleet = super::fleet()?;
    fleet.ask(&fleet.identity().name, &Request::Run(Job::Reload)).map_err(|trouble| trouble.to_string())?;
    println!("Corosync reloaded");
    Ok(ExitCode::SUCCESS)
}

/// `cluster corosync [N]`: the file as it is there.
pub fn print(host: Option<&str>) -> Result<ExitCode> {
    let fleet = super::fleet()?;
    let host = host.unwrap_or(&fleet.identity().name);
    match fleet.ask(host, &Request::Fetch).map_err(|trouble| format!("{host}: {trouble}"))? {
        Answer::Files(files) if files.contains_key(&File::CorosyncConf) => {
            print!("{}", String::from_utf8_lossy(files[&File::CorosyncConf].bytes()));
        }
        _ => return Err(format!("{host} has no corosync.conf: it is not in a cluster").into()),
    }
    Ok(ExitCode::SUCCESS)
}
