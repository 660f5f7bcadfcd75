//! `pcs qdevice …`: the server of quorum devices on this host (rule 5d.8.5).

use std::process::{Command, ExitCode, Output};

use super::words::{Options, Result};

const UNIT: &str = "corosync-qnetd";
const CERTIFICATES: &str = "/etc/corosync/qnetd/nssdb";

/// Runs a command if its device model is supported.
pub fn with_model(model: &str, run: impl FnOnce() -> Result<()>) -> Result<ExitCode> {
    if model != "net" {
        return Err(format!("'{model}' is not a valid model value, use 'net'").into());
    }
    run().map(|()| ExitCode::SUCCESS)
}

/// `MODEL [CLUSTER]`.
pub fn show_status(options: &Options, words: &[String]) -> Result<ExitCode> {
    let cluster = words.get(1).map(String::as_str);
    with_model(&words[0], || status(options.flag("--full"), cluster).map(|text| print!("{text}")))
}

pub fn kill() -> Result<()> {
    done("kill", &["systemctl", "kill", "--signal=KILL", UNIT])?;
    eprintln!("quorum device killed");
    Ok(())
}

pub fn setup(options: &Options) -> Result<()> {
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
pub fn destroy(options: &Options) -> Result<()> {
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

pub fn control(verb: &str) -> Result<()> {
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
fn status(full: bool, cluster: Option<&str>) -> Result<String> {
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
    host::guard::check(format_args!("{what} the quorum device"))?;
    let output = command(words)?;
    match output.status.success() {
        true => Ok(()),
        false => {
            let complaint = String::from_utf8_lossy(&output.stderr).trim().to_owned();
            Err(format!("Unable to {what} quorum device 'net': {complaint}").into())
        }
    }
}
