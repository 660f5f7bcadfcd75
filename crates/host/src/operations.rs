//! What this host does when it is asked, by another host or by a command of its own.

mod firewall;
mod leave;
pub mod qdevice;
mod turn;

use std::io;
use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::time::Duration;

use crate::hosts::Host;
use crate::identity::{Identity, Trust};
use crate::invitation::{Invalid, redeem};
use crate::wire::{Answer, File, Reason, Refusal, Reply, Request, Shared, THIS_HOST};
use crate::{Places, Secret, facts, files, fleet, online, pam, secrets, units};

/// Does it. Whoever may ask for it was decided before.
pub fn perform(places: &Places, request: Request) -> Reply {
    match request {
        Request::Enter { secret, name, host } => enter(places, &secret, &name, host),
        Request::Adopt { user, password, trust, name, address } => {
            adopt(places, &user, &password, trust, &name, &address)
        }
        Request::Check { addresses } => Ok(Answer::Facts(Box::new(facts::gather(places, &addresses)))),
        Request::Hosts(hosts) => {
            let merged = Identity::change(places, |identity| identity.merge(&hosts))?;
            Ok(Answer::Hosts(merged.trust.hosts))
        }
        Request::Fetch => Ok(Answer::Files(shared(places)?)),
        Request::Put { file, content, replaces } => put(places, file, &content, replaces.as_deref()),
        Request::PutCib(content) => put_cib(places, &content),
        Request::NameCluster(name) => name_cluster(places, &name),
        Request::FetchSecrets => Ok(Answer::Secrets(secrets::read(places)?)),
        Request::PutSecrets(all) => Ok(secrets::write(places, &all).map(|()| Answer::Done)?),
        Request::Certificate(job) => Ok(Answer::Content(qdevice::perform(places, job)?)),
        Request::Report { from, to, masks, with_logs } => report(places, &from, &to, &masks, with_logs),
        Request::OpenPorts => Ok(firewall::open().map_or(Answer::Done, Answer::Note)),
        Request::Run(job) => units::run(places, job).map(|()| Answer::Done),
        Request::SelfFencing { words } => self_fencing(places, &words),
        Request::AwaitOnline { seconds, seen } => {
            online::wait(&seen, Duration::from_secs(seconds))
                .map_err(|why| Refusal::new(Reason::Failed, why))?;
            Ok(Answer::Done)
        }
        Request::Leave { alone } => leave::leave(places, alone),
        Request::Forget { node } => forget(&node),
        Request::TakeTurn { holder, seconds } => turn::take(places, &holder, seconds),
        Request::EndTurn { holder } => turn::end(places, &holder),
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

fn enter(places: &Places, secret: &Secret, name: &str, host: Host) -> Reply {
    check_name(name)?;
    let hosts = Identity::load(places)?.trust.hosts;
    if hosts.get(name).is_some_and(|known| known.key != host.key) {
        return Err(denied(format!(
            "another host is called {name} here. If that one was reinstalled, type 'systole host forget {name}' on a \
             member first; else give this one a name of its own"
        )));
    }
    redeem(places, secret, &host.key)?.map_err(|why| {
        denied(match why {
            Invalid::Unknown => "this invitation is not known here",
            Invalid::Expired => {
                "this invitation has expired: 'systole host invite' on a member prints a new one"
            }
            Invalid::Used => {
                "this invitation was used by another host: 'systole host invite' on a member prints a new one"
            }
        })
    })?;
    admit(places, name, host)
}

/// Makes a host one of the known ones, here and on the others.
fn admit(places: &Places, name: &str, host: Host) -> Reply {
    let identity = Identity::change(places, |identity| {
        identity.trust.hosts.add(name, host);
        Ok(())
    })?;
    fleet::spread(places)?;
    Ok(Answer::Trust(identity.trust))
}

fn adopt(places: &Places, user: &str, password: &Secret, trust: Trust, name: &str, address: &str) -> Reply {
    check_name(name)?;
    if !pam::is_administrator(user) {
        return Err(denied(format!("user {user} is not in the group haclient there")));
    }
    pam::check(user, password).map_err(|why| match pam::has_password(user) {
        true => denied(format!("user or password is wrong ({why})")),
        false => denied(format!("user {user} has no password there: 'passwd {user}' on that host sets one")),
    })?;
    // a single host that logs in to a cluster comes to the cluster's hosts, and does not take a node away from them
    if let [(caller, host)] = trust.hosts.members().collect::<Vec<_>>()[..] {
        let (own, nodes) = (Identity::load(places)?, facts::nodes(places));
        let is_outsider = !own.others().is_empty() || !nodes.iter().any(|node| node == caller);
        if nodes.contains(&own.name) && caller != own.name && is_outsider {
            check_name(caller)?;
            return admit(places, caller, host.clone());
        }
    }
    let mut before = Vec::new();
    let identity = Identity::change(places, |identity| {
        if identity.trust.authority != trust.authority {
            before = identity.others();
        }
        identity.adopt(trust, name)?;
        identity.settle(name, address)
    })?;
    if !before.is_empty() {
        tracing::warn!(hosts = before.join(" "), "no longer one of these hosts");
    }
    Ok(Answer::Hosts(identity.trust.hosts))
}

/// Names stand in Corosync's configuration and in logs.
pub fn check_name(name: &str) -> Result<(), Refusal> {
    let is_fine = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
    match !name.is_empty() && name.len() <= 255 && name.chars().all(is_fine) && !name.starts_with('-') {
        true => Ok(()),
        false => Err(denied(format!("{name:?} cannot be the name of a host"))),
    }
}

fn put(places: &Places, file: File, content: &Secret, replaces: Option<&str>) -> Reply {
    let _lock = files::lock(&places.state())?;
    let path = file.path(places);
    let old = files::read(&path)?.map(Secret::from);
    if old.as_ref() == Some(content) {
        return Ok(Answer::Done);
    }
    if replaces.is_some_and(|expected| old.as_ref().map(Secret::digest).as_deref() != Some(expected)) {
        let text = format!("{} was changed meanwhile", path.display());
        return Err(Refusal::new(Reason::Changed, text));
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

/// The classic command does it all: node entries, status, what other nodes remember.
fn forget(node: &str) -> Reply {
    said(&mut itself(&["crm_node", "--force", "-R", node])).map(|_| Answer::Done)
}

/// The command checks its settings itself; what it does to disks is nobody else's business.
fn self_fencing(places: &Places, words: &[String]) -> Reply {
    if !matches!(words.first().map(String::as_str), None | Some("enable" | "disable" | "config" | "status")) {
        return Err(denied("only settings and state are asked for from afar"));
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
