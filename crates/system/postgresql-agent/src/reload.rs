//! `systole-postgresql reload` and `hba`, for `systemctl reload postgresql`, `systole service sync` and administrators.

use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::hba::Hba;
use crate::instance::{Instance, RUNTIME};
use crate::notes::names_in;
use crate::process::{self, seconds, wait_for};
use crate::query::Access;
use crate::role::Rights;
use crate::server::{self, Process};
use crate::{config_test, setup};

/// The data directories of the servers that the agent has started on this host.
fn running() -> io::Result<Vec<PathBuf>> {
    let of_database = |id: &String| {
        // any user can start a process with such a command line
        let owner = Path::new(RUNTIME).join(id).metadata().ok().filter(|it| it.is_dir())?.uid();
        let is_meant = |it: &Process| {
            it.is_of_this_host()
                && it.command().contains(&format!("systole.member={id}/"))
                && std::fs::metadata(format!("/proc/{}", it.pid)).is_ok_and(|it| it.uid() == owner)
        };
        std::fs::read_link(format!("/proc/{}/cwd", Process::all().into_iter().find(is_meant)?.pid)).ok()
    };
    Ok(names_in(Path::new(RUNTIME))?.iter().filter_map(of_database).collect())
}

/// Repeats the command for each running member, in a process of its own, because they may have different owners.
pub fn for_all(command: &str) -> io::Result<String> {
    require_root()?;
    let (all, mut has_failed) = (running()?, false);
    for datadir in &all {
        has_failed |= !Command::new(std::env::current_exe()?).arg(command).arg(datadir).status()?.success();
    }
    match has_failed {
        true => Err(io::Error::other(format!("'{command}' has failed"))),
        false if all.is_empty() => Ok("no member of a replicated database runs on this host".to_owned()),
        false => Ok(String::new()),
    }
}

fn require_root() -> io::Result<()> {
    if process::is_root() { Ok(()) } else { Err(io::Error::other("this command needs root")) }
}

fn open(datadir: &Path) -> io::Result<Instance> {
    require_root().and_then(|()| setup::stored_instance(datadir))
}

pub fn print_hba(datadir: &Path) -> io::Result<String> {
    let instance = open(datadir)?;
    Ok(Hba::of(&instance).block(&instance)?.trim_end().to_owned())
}

/// Sends the signal even if a file has an error, as the packaged unit does: the server applies the other files.
pub fn reload(datadir: &Path) -> io::Result<String> {
    let instance = open(datadir)?;
    let Some(postmaster) = server::postmaster(&instance.layout().datadir) else {
        return Ok("its server is not running, and reads the files when it starts".to_owned());
    };
    let hba = Hba::of(&instance);
    // the report names a file that cannot be repaired
    if hba.is_intact(&instance).is_ok_and(|it| !it) && instance.is_managed() {
        let _ = hba.restore(&instance);
    }
    let mut own = instance.connect(&instance.name, Access::Plain, seconds(5)).ok();
    let load_time = |own: &mut crate::query::Server| own.session.column("SELECT pg_conf_load_time()");
    let before = own.as_mut().map(load_time).transpose()?;
    process::signal(postmaster.process.pid, libc::SIGHUP);
    let failed =
        |error: String| io::Error::other(format!("PostgreSQL's configuration does not load: {error}"));
    config_test::parse_settings(&instance)?.map_err(failed)?;
    let Some(mut own) = own else { return Ok("its server was asked to reload".to_owned()) };
    if Rights::of(&mut own.session)?.sees_files {
        let values = config_test::values(&mut own.session)?;
        config_test::other_error(&instance, &mut own.session, &values)?
            .map_or(Ok(()), |it| Err(failed(it)))?;
    }
    wait_for(seconds(10), || Ok((Some(load_time(&mut own)?) != before).then_some(())))?
        .ok_or_else(|| io::Error::other("the server has not reloaded within 10 s"))?;
    let pending = own.session.column("SELECT name FROM pg_settings WHERE pending_restart ORDER BY 1")?;
    Ok(match pending.is_empty() {
        true => "its server was reloaded".to_owned(),
        false => format!("its server was reloaded; 'systole roll' restarts it for {}", pending.join(", ")),
    })
}
