//! `pcs qdevice …`: the server of quorum devices on this host (rule 5d.8.5).

use std::process::{Command, ExitCode, Output};

use super::words::{Failure, Options, Result};

const UNIT: &str = "corosync-qnetd";
const CERTIFICATES: &str = "/etc/corosync/qnetd/nssdb";

pub fn run(options: &Options, words: &[&str]) -> Result<ExitCode> {
    let (verb, model, rest) = match words {
        ["setup", "model", model] => ("setup", model, None),
        ["status", model] => ("status", model, None),
        ["status", model, cluster] => ("status", model, Some(*cluster)),
        [verb @ ("destroy" | "start" | "stop" | "kill" | "enable" | "disable"), model] => {
            (*verb, model, None)
        }
        _ => return Err(Failure::words()),
    };
    if *model != "net" {
        return Err(format!("'{model}' is not a valid model value, use 'net'").into());
    }
    match verb {
        "setup" => setup(options)?,
        "status" => print!("{}", status(options.flag("--full"), rest)?),
        "destroy" => destroy(options)?,
        "kill" => {
            done("kill", &["systemctl", "kill", "--signal=KILL", UNIT])?;
            eprintln!("quorum device killed");
        }
        verb => control(verb)?,
    }
    Ok(ExitCode::SUCCESS)
}

fn setup(options: &Options) -> Result<()> {
    // Debian's package has made them already
    if !std::path::Path::new(CERTIFICATES).join("cert9.db").exists() {
        done("initialize", &["corosync-qnetd-certutil", "-i"])?;
        // the service runs in this group where there is one
        command(&["chgrp", "-R", "coroqnetd", CERTIFICATES])?;
    }
    eprintln!("Quorum device 'net' initialized");
    for (flag, verb) in [("--enable", "enable"), ("--start", "start")] {
        if options.flag(flag) {
            control(verb)?;
        }
    }
    Ok(())
}

/// Its certificates go with it: clusters that use it need new ones afterwards.
fn destroy(options: &Options) -> Result<()> {
    if is_running() {
        let clusters = tool(&["-l"])?;
        let used: Vec<&str> = clusters.lines().filter_map(|line| line.strip_prefix("Cluster ")).collect();
        if !used.is_empty() && !options.force {
            let names: Vec<String> =
                used.iter().map(|name| name.trim_end_matches(':').trim_matches('"').to_owned()).collect();
            return Err(format!(
                "Quorum device is currently being used by cluster(s): {}, use --force to override",
                super::wording::quoted(names)
            )
            .into());
        }
    }
    control("stop")?;
    control("disable")?;
    match std::fs::remove_dir_all(CERTIFICATES) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            return Err(format!("Unable to remove {CERTIFICATES}: {error}").into());
        }
        _ => {}
    }
    eprintln!("Quorum device 'net' configuration files removed");
    Ok(())
}

fn control(verb: &str) -> Result<()> {
    let (doing, past) = match verb {
        "enable" => ("Enabling", "enabled"),
        "disable" => ("Disabling", "disabled"),
        "start" => ("Starting", "started"),
        _ => ("Stopping", "stopped"),
    };
    eprintln!("{doing} quorum device...");
    done(verb, &["systemctl", verb, UNIT])?;
    eprintln!("quorum device {past}");
    Ok(())
}

fn is_running() -> bool {
    command(&["systemctl", "is-active", "--quiet", UNIT]).is_ok_and(|output| output.status.success())
}

/// `pcs qdevice status` and `pcs status qdevice`.
pub fn status(full: bool, cluster: Option<&str>) -> Result<String> {
    if !is_running() {
        return Err("Quorum device 'net' is not running".into());
    }
    let verbose = full.then_some("-v");
    let only = cluster.map(|cluster| ["-c", cluster]);
    let words = |first: &'static str| -> Vec<&str> {
        std::iter::once(first).chain(verbose).chain(only.into_iter().flatten()).collect()
    };
    let general: Vec<&str> = std::iter::once("-s").chain(verbose).collect();
    Ok(tool(&general)? + &tool(&words("-l"))?)
}

fn tool(words: &[&str]) -> Result<String> {
    let line: Vec<&str> = std::iter::once("corosync-qnetd-tool").chain(words.iter().copied()).collect();
    let output = command(&line)?;
    match output.status.success() {
        true => Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
        false => Err(format!(
            "Unable to get status of quorum device 'net': {}",
            String::from_utf8_lossy(&output.stderr).trim()
        )
        .into()),
    }
}

fn command(words: &[&str]) -> Result<Output> {
    let output = Command::new(words[0]).args(&words[1..]).output();
    output.map_err(|error| format!("{}: {error}; is the package corosync-qnetd installed?", words[0]).into())
}

fn done(what: &str, words: &[&str]) -> Result<()> {
    let output = command(words)?;
    match output.status.success() {
        true => Ok(()),
        false => {
            let complaint = String::from_utf8_lossy(&output.stderr).trim().to_owned();
            Err(format!("Unable to {what} quorum device 'net': {complaint}").into())
        }
    }
}
