//! What this host does when it is asked, by another host or by a command of its own.

mod address;
mod admission;
pub(crate) mod copies;
pub(crate) mod firewall;
mod leave;
mod loaded;
mod nodes;
pub mod qdevice;
pub mod trust;
mod turn;
pub(crate) mod unit;
pub(crate) mod unit_guards;

use std::io;
use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::time::Duration;

use crate::identity::Identity;
use crate::wire::{Answer, File, Job, Reason, Refusal, Reply, Request, Shared, THIS_HOST};
use crate::{Places, Secret, facts, files, online, secrets, units};

/// Does it. Whoever may ask for it was decided before.
pub fn perform(places: &Places, request: Request) -> Reply {
    request.check_guard()?;
    match request.needs_host_mounts() {
        true => crate::host_mounts::enter(|| dispatch(places, request))?,
        false => dispatch(places, request),
    }
}

fn dispatch(places: &Places, request: Request) -> Reply {
    if matches!(
        request,
        Request::Run(Job::StopManager | Job::StopCorosync | Job::Kill) | Request::Leave { .. }
    ) {
        crate::roll::rejoin::cancel(places)?;
    }
    match request {
        Request::Enter { secret, name, host } => trust::enter(places, &secret, &name, host),
        Request::Adopt { user, password, meeting } => trust::log_in(places, &user, &password, meeting),
        Request::Unite(trust) => {
            Identity::change(places, |identity| identity.adopt(trust, &identity.name.clone()))?;
            Ok(Answer::Done)
        }
        Request::Check { addresses } => Ok(Answer::Facts(Box::new(facts::gather(places, &addresses)))),
        Request::Hosts(hosts) => trust::merge(places, &hosts),
        Request::Fetch => Ok(Answer::Files(shared(places)?)),
        Request::Put { file, content, replaces } => put(places, file, &content, replaces.as_deref()),
        Request::PutCib(content) => put_cib(places, &content),
        Request::NameCluster(name) => name_cluster(places, &name),
        Request::CheckLoaded => Ok(loaded::check(places)?.map_or(Answer::Done, Answer::Note)),
        Request::FetchBooth { name } => Ok(Answer::Booth(crate::booth::Booth::read(places, &name)?)),
        Request::PutBooth(booth) => Ok(booth.write(places).map(|()| Answer::Done)?),
        Request::FetchSecrets => Ok(Answer::Secrets(secrets::read(places)?)),
        Request::PutSecrets(all) => Ok(secrets::write(places, &all).map(|()| Answer::Done)?),
        Request::RemoveSecrets { resource, names } => {
            Ok(secrets::remove(places, &resource, &names).map(|()| Answer::Done)?)
        }
        Request::PutSites(sites) => Ok(crate::sites::write(places, sites.as_ref()).map(|()| Answer::Done)?),
        Request::Status { full, hide_inactive } => {
            let options = [full.then_some("--full"), hide_inactive.then_some("--hide-inactive")];
            said(itself(&["pcs", "status"]).args(options.into_iter().flatten())).map(Answer::Note)
        }
        Request::Certificate(job) => Ok(Answer::Content(qdevice::perform(places, job)?)),
        Request::Report { from, to, masks, with_logs } => report(places, &from, &to, &masks, with_logs),
        Request::OpenPorts => Ok(firewall::open().map_or(Answer::Done, Answer::Note)),
        Request::ExclusiveUnits { node, invitation } => {
            invitation.iter().try_for_each(|(secret, key)| trust::check_invitation(places, secret, key))?;
            Ok(Answer::Units(copies::exclusive(places, &node)?))
        }
        Request::FindCopies(units) => Ok(Answer::Units(copies::find(&units)?)),
        Request::StopCopies(units) => Ok(copies::stop(&units).map(|()| Answer::Done)?),
        Request::GuardUnits(units) => Ok(unit_guards::install(places, &units)),
        Request::Run(job @ Job::StopRemote) => units::run(places, job).map(|()| unit_guards::release(places)),
        Request::Run(job) => units::run(places, job).map(|()| Answer::Done),
        Request::SelfFencing { words } => self_fencing(places, &words),
        Request::AwaitOnline { seconds, seen } => {
            online::wait(&seen, Duration::from_secs(seconds))
                .map_err(|why| Refusal::new(Reason::Failed, why))?;
            Ok(Answer::Done)
        }
        Request::Leave { alone } => leave::leave(places, alone),
        Request::Forget { node, clean_up } => nodes::forget(&node, clean_up),
        Request::RestoreNode { node } => nodes::restore(places, &node),
        Request::TakeTurn { holder, seconds } => turn::take(places, &holder, seconds),
        Request::EndTurn { holder } => turn::end(places, &holder),
        Request::Unit { unit, action, address } => {
            let mut state = unit::perform(&unit, action)?;
            address.map(|it| address::look_for(it, &mut state)).transpose()?;
            Ok(Answer::Unit(state))
        }
        Request::Database(job) => Ok(Answer::Database(Box::new(crate::database::perform(&job)?))),
        Request::Job { node, job } => Ok(Answer::Job(crate::jobs::perform(places, node, job)?)),
        Request::Roll(job) => crate::roll::perform(places, job),
        Request::Sync(job) => crate::sync::perform(places, job),
        Request::Notify(job) => crate::notify::perform(places, job),
    }
}

/// The cluster's files as this host has them.
pub fn shared(places: &Places) -> io::Result<Shared> {
    let read = |file: File| Ok(files::read(&file.path(places))?.map(|content| (file, Secret::from(content))));
    File::ALL.into_iter().filter_map(|file| read(file).transpose()).collect()
}

fn denied(text: impl Into<String>) -> Refusal {
    Refusal::new(Reason::Denied, text)
}

fn put(places: &Places, file: File, content: &Secret, replaces: Option<&str>) -> Reply {
    let _lock = files::lock(&places.state())?;
    let path = file.path(places);
    let old = files::read(&path)?.map(Secret::from);
    if old.as_ref() == Some(content) {
        return Ok(Answer::Done);
    }
    if replaces.is_some_and(|expected| old.as_ref().map(Secret::digest).as_deref() != Some(expected)) {
        let text = format!("{} was changed in the meantime", path.display());
        return Err(Refusal::new(Reason::Changed, text));
    }
    // the command has checked this, unless it is of an earlier release
    if file == File::CorosyncKey
        && old.is_some()
        && units::running().0
        && facts::gather(places, &[]).keeps_old_key()
    {
        return Err(Refusal::new(Reason::Failed, crate::cluster::KEY_NEEDS_STOP));
    }
    let (mode, group) = match file {
        File::CorosyncConf => (0o644, None),
        File::CorosyncKey => (0o400, None),
        File::PacemakerKey => (0o640, files::group("haclient")),
    };
    if file == File::CorosyncConf {
        files::remove(&places.removed())?;
    }
    if let Some(old) = old {
        files::replace(&path.with_extension("before"), old.bytes(), mode, group)?;
    }
    files::replace(&path, content.bytes(), mode, group).map_err(files::named(&path))?;
    Ok(Answer::Done)
}

fn put_cib(places: &Places, content: &Secret) -> Reply {
    if units::running().1 {
        return Err(Refusal::new(Reason::Changed, "the cluster is running there"));
    }
    let path = places.cib().join("cib.xml");
    files::remove(&path.with_extension("xml.sig"))?;
    files::replace(&path, content.bytes(), files::PRIVATE, None).map_err(files::named(&path))?;
    let folder = std::fs::metadata(places.cib())?;
    std::os::unix::fs::chown(&path, Some(folder.uid()), Some(folder.gid()))?;
    Ok(Answer::Done)
}

fn name_cluster(places: &Places, name: &str) -> Reply {
    let (stored, value) = (places.cib().join("cib.xml"), format!("--update={name}"));
    let mut command = itself(&["crm_attribute", "--type=crm_config", "--name=cluster-name", &value]);
    match (units::running().1, stored.exists()) {
        (true, _) => said(&mut command)?,
        (false, true) => said(command.env("CIB_file", stored))?,
        (false, false) => String::new(),
    };
    Ok(Answer::Done)
}

fn report(places: &Places, from: &str, to: &str, masks: &[String], with_logs: bool) -> Reply {
    let folder = tempfile::tempdir_in(places.state())?;
    let archive = folder.path().join("report.tar.gz");
    let mut options =
        vec![format!("--from={from}"), format!("--to={to}"), format!("--dest={}", archive.display())];
    options.extend(masks.iter().map(|mask| format!("--mask={mask}")));
    options.extend((!with_logs).then(|| "--no-search".to_owned()));
    said(itself(&["crm_report", "--single-node"]).args(options))?;
    Ok(Answer::Content(std::fs::read(archive)?.into()))
}

/// The command checks its settings itself; what it does to disks is nobody else's business.
fn self_fencing(places: &Places, words: &[String]) -> Reply {
    if !matches!(words.first().map(String::as_str), None | Some("enable" | "disable" | "config" | "status")) {
        return Err(denied("only settings and status can be requested remotely"));
    }
    let name = Identity::load(places)?.name;
    said(itself(&["pcs", "stonith", "sbd"]).args(words).env(THIS_HOST, name)).map(Answer::Note)
}

/// A command of this program.
fn itself(words: &[&str]) -> Command {
    // not by its name: this service runs for months, and an upgrade puts another file there
    let mut command = Command::new("/proc/self/exe");
    command.arg0("systole").args(words);
    command
}

/// What a command prints, warnings included.
fn said(command: &mut Command) -> Result<String, Refusal> {
    let output = command.output()?;
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    match output.status.success() {
        true => Ok(text(&output.stdout) + &text(&output.stderr)),
        false => {
            Err(io::Error::other(text(&output.stderr).trim().trim_start_matches("Error: ").to_owned()).into())
        }
    }
}
