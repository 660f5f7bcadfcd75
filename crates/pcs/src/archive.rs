//! `pcs config backup` and `restore`: this host's configuration files in an archive, as pcs makes and reads them
//! (rule 5d.8.6).

use std::io::{Read, Write};
use std::path::Path;
use std::process::{Command, ExitCode, Stdio};

use commands::Session;
use host::wire::File;
use host::{Places, Secret};

use super::words::{Options, Result};

/// The number of the layout.
const VERSION: &str = "1";

const CIB: &str = "cib.xml";

/// The files of all nodes, and what the archive calls them.
const SHARED: [(File, &str); 3] = [
    (File::CorosyncConf, "corosync.conf"),
    (File::CorosyncKey, "corosync_authkey"),
    (File::PacemakerKey, "pacemaker_authkey"),
];

/// `config backup [FILE]`; without a file the archive goes to standard output.
pub fn backup(options: &Options, file: Option<&str>) -> Result<ExitCode> {
    let end = |file: &str| if file.ends_with(".tar.bz2") { "" } else { ".tar.bz2" };
    let file = file.map(|file| format!("{file}{}", end(file)));
    if let Some(file) = file.as_ref().filter(|file| !options.force && Path::new(file).exists()) {
        return Err(format!("'{file}' already exists, use --force to overwrite").into());
    }
    let places = Places::system();
    let failed = |error: &dyn std::fmt::Display| format!("unable to create tarball: {error}");
    let shared = host::cluster::shared(&places).map_err(|error| failed(&error))?;
    let cib = Session::open(None).and_then(|mut session| session.cib_text());
    let cib = cib.or_else(|_| Session::open(places.cib().join(CIB).to_str())?.cib_text());
    let cib = cib.map_err(|problem| failed(&problem.message))?;
    let folder = tempfile::tempdir().map_err(|error| failed(&error))?;
    let mut names = vec!["version.txt", CIB];
    let put = |name: &str, content: &[u8]| std::fs::write(folder.path().join(name), content);
    let mut written = put("version.txt", VERSION.as_bytes()).and_then(|()| put(CIB, cib.as_bytes()));
    for (kind, name) in SHARED {
        if let Some(content) = shared.get(&kind) {
            written = written.and_then(|()| put(name, content.bytes()));
            names.push(name);
        }
    }
    written.map_err(|error| failed(&error))?;
    let words = ["--create", "--bzip2", "--owner=root", "--group=root", "--file=-", "--directory"];
    let output = Command::new("tar").args(words).arg(folder.path()).args(names).output();
    let output = output.map_err(|error| failed(&format!("tar: {error}")))?;
    if !output.status.success() {
        return Err(failed(&String::from_utf8_lossy(&output.stderr).trim()).into());
    }
    match file {
        // the cluster's keys are in it
        Some(file) => commands::replace_private_file(Path::new(&file), &output.stdout)?,
        None => std::io::stdout().write_all(&output.stdout).map_err(|error| failed(&error))?,
    }
    Ok(ExitCode::SUCCESS)
}

/// `config restore [--local] [FILE]`: puts the files back on all nodes or on this one, while the cluster is stopped.
pub fn restore(options: &Options, file: Option<&str>) -> Result<ExitCode> {
    let unreadable = |error: &dyn std::fmt::Display| format!("unable to read the tarball: {error}");
    let content = match file {
        Some(file) => std::fs::read(file).map_err(|error| unreadable(&format!("{file}: {error}")))?,
        None => {
            let mut content = Vec::new();
            std::io::stdin().read_to_end(&mut content).map_err(|error| unreadable(&error))?;
            content
        }
    };
    let member = |name: &str| taken(&content, name);
    let version = member("version.txt").map_err(|error| unreadable(&error))?;
    if String::from_utf8_lossy(&version).trim() != VERSION {
        return Err("Unsupported version of the tarball, cannot restore the configuration".into());
    }
    // an incomplete or invalid archive changes nothing
    let cib = member(CIB).map_err(|error| unreadable(&error))?;
    commands::files::restorable(&cib)?;
    if let Ok(conf) = member("corosync.conf") {
        change::corosync::parse(&String::from_utf8_lossy(&conf))
            .map_err(|error| format!("corosync.conf in the backup is not valid: {error}"))?;
    }
    if !options.flag("--local") {
        let cib = Secret::from(cib);
        let shared =
            SHARED.iter().filter_map(|(kind, name)| Some((*kind, member(name).ok()?.into()))).collect();
        crate::hosts::carry_out(options, |command| command.put_back(&shared, cib))?;
        return Ok(ExitCode::SUCCESS);
    }
    if options.flag("--dry-run") {
        return Err("Only one of '--dry-run', '--local' can be used".into());
    }
    if host::running() != (false, false) {
        return Err("Cluster is currently running on this node. You need to stop the cluster in order to restore the configuration.".into());
    }
    let places = Places::system();
    host::guard::check("restore the cluster's files")?;
    let paths = [places.corosync_conf(), places.corosync_key(), places.pacemaker_key()];
    for ((kind, name), path) in SHARED.into_iter().zip(paths) {
        if let Ok(content) = member(name) {
            put_back(&path, &Secret::from(content), !matches!(kind, File::CorosyncConf))?;
        }
    }
    // a signature would be that of the old file
    let _ = std::fs::remove_file(places.cib().join("cib.xml.sig"));
    put_back(&places.cib().join(CIB), &Secret::from(cib), true)?;
    Ok(ExitCode::SUCCESS)
}

/// A file keeps its owner and mode; one that was not there is for root alone if it is private.
fn put_back(path: &Path, content: &Secret, is_private: bool) -> Result<()> {
    if let Some(folder) = path.parent() {
        std::fs::create_dir_all(folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    }
    match is_private {
        true => commands::replace_private_file(path, content.bytes())?,
        false => commands::replace_file(path, content.bytes())?,
    }
    Ok(())
}

/// One member of an archive.
fn taken(archive: &[u8], name: &str) -> std::result::Result<Vec<u8>, String> {
    let words = ["--extract", "--to-stdout", "--file=-", name];
    let mut child = Command::new("tar")
        .arg("--bzip2")
        .args(words)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .map_err(|error| format!("tar: {error}"))?;
    if let Some(mut input) = child.stdin.take() {
        // it may end before it has read everything
        let _ = input.write_all(archive);
    }
    let output = child.wait_with_output().map_err(|error| format!("tar: {error}"))?;
    match output.status.success() {
        true => Ok(output.stdout),
        false => Err(String::from_utf8_lossy(&output.stderr).trim().to_owned()),
    }
}
