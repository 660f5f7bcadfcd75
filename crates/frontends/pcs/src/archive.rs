//! `pcs config backup` and `restore`: this host's configuration files in an archive, as pcs makes and reads them
//! (rule 5d.8.6).

use std::io::Write;
use std::path::Path;
use std::process::ExitCode;

use commands::{Session, archive};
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
    let mut files = vec![("version.txt", VERSION.as_bytes()), (CIB, cib.as_bytes())];
    files.extend(SHARED.iter().filter_map(|(kind, name)| Some((*name, shared.get(kind)?.bytes()))));
    let packed = archive::bzip2_of(&files).map_err(|error| failed(&error))?;
    match file {
        // the cluster's keys are in it
        Some(file) => commands::replace_private_file(Path::new(&file), &packed)?,
        None => std::io::stdout().write_all(&packed).map_err(|error| failed(&error))?,
    }
    Ok(ExitCode::SUCCESS)
}

/// `config restore [--local] [FILE]`: puts the files back on all nodes or on this one, while the cluster is stopped.
pub fn restore(options: &Options, file: Option<&str>) -> Result<ExitCode> {
    let unreadable = |error: &dyn std::fmt::Display| format!("unable to read the tarball: {error}");
    let files = match file {
        Some(file) => std::fs::File::open(file)
            .and_then(archive::files)
            .map_err(|error| unreadable(&format!("{file}: {error}")))?,
        None => archive::files(std::io::stdin()).map_err(|error| unreadable(&error))?,
    };
    let member = |name: &str| files.get(Path::new(name)).cloned().ok_or_else(|| format!("{name} is missing"));
    let version = member("version.txt").map_err(|error| unreadable(&error))?;
    if String::from_utf8_lossy(&version).trim() != VERSION {
        return Err("Unsupported version of the tarball, cannot restore the configuration".into());
    }
    // an incomplete or invalid archive changes nothing
    let mut cib = member(CIB).map_err(|error| unreadable(&error))?;
    let mut document = commands::files::restorable(&cib)?;
    if commands::guards::keep_stored(&mut document) {
        cib = document.to_pretty().into_bytes();
        commands::files::restorable(&cib)?;
    }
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
