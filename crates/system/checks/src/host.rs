//! Looks for one thing on this host.

use std::collections::{BTreeSet, VecDeque};
use std::ffi::{CString, OsString};
use std::fs::{self, Metadata};
use std::io::ErrorKind;
use std::net::IpAddr;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use agents::{Agent, Class, SearchPath};
use api::{ComparedItem, HostIssue, Impact, IssueKind, shell_word};
use platform::users::{CLUSTER_USER, Users};
use postgresql_types::{PROVIDER, TYPE};

use crate::config::{self, Filter, MAX_BYTES};
use crate::files::policy;
use crate::files::record::Record;
use crate::needs::{Need, Wanted};
use crate::network::Network;
use crate::own_agent::other_release;
use crate::table::Kind;
use crate::{Found, Input, access, drbd, units};

/// The kernel's limit.
const MAX_LINKS: usize = 40;

/// The kernel reads so many bytes of a script's first line.
const MAX_SHEBANG: u64 = 256;

pub(crate) const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

pub(crate) struct Host {
    search: SearchPath,
    programs: Vec<PathBuf>,
    storage: BTreeSet<PathBuf>,
    provided: BTreeSet<String>,
    network: Option<Network>,
    /// Those that a parameter of a resource has.
    cluster_addresses: BTreeSet<IpAddr>,
    pub filter: Filter,
    /// The names of this node and of all nodes, without their domains.
    pub node: String,
    pub nodes: Vec<String>,
    pub units: std::collections::BTreeMap<String, crate::unit_resources::Settings>,
}

/// Where a path leads.
pub(crate) enum Place {
    Here(PathBuf, Metadata),
    Missing,
    /// Into the cluster's storage. It is never touched: an open file would keep it from being unmounted.
    Storage,
    Unreadable(std::io::Error),
}

impl Host {
    pub fn new(input: &Input, wanted: &Wanted) -> Host {
        let mut network = Network::of_host();
        network
            .iter_mut()
            .for_each(|it| it.addresses.retain(|(own, _)| !wanted.floating.contains(&own.to_string())));
        let addresses = network.iter().flat_map(|it| &it.addresses).map(|it| it.0.to_string());
        let names = wanted
            .nodes
            .iter()
            .filter_map(|it| it.split('.').next())
            .filter(|it| !it.is_empty())
            .map(str::to_owned);
        let nodes = Vec::from_iter(names);
        let node = input.node.split('.').next().unwrap_or_default().to_owned();
        let path = format!("{}:{PATH}", input.path);
        Host {
            search: SearchPath {
                ocf: input.ocf.clone(),
                fence: input.fence.clone(),
                ..SearchPath::default()
            },
            programs: std::env::split_paths(&path).filter(|it| it.is_absolute()).collect(),
            units: wanted.units.clone(),
            storage: wanted.storage.clone(),
            provided: wanted.provided.clone(),
            cluster_addresses: wanted.addresses.clone(),
            filter: Filter::new(&node, &nodes, &Vec::from_iter(addresses), Record::of_host()),
            node,
            nodes,
            network,
        }
    }

    /// Whether it is certain that neither this host has the address, nor a resource brings it.
    pub fn lacks_address(&self, address: IpAddr) -> bool {
        let is_own = |network: &Network| network.addresses.iter().any(|(own, _)| *own == address);
        !(self.network.as_ref().is_none_or(is_own)
            || self.cluster_addresses.contains(&address)
            || self.provided.contains("interfaces"))
    }

    pub fn check(&self, need: &Need) -> Found {
        let subject = &*need.subject;
        let exists = |is_there: bool| if is_there { present(need, Vec::new()) } else { missing(need) };
        match need.kind {
            Kind::Agent => self.agent(need),
            Kind::Alert => self.alert(subject),
            Kind::Program => self.program(need),
            Kind::User | Kind::Group => {
                exists(subject.parse::<u32>().is_ok() || has_account(need.kind, subject))
            }
            Kind::Interface => match self
                .network
                .as_ref()
                .is_none_or(|it| it.interfaces.contains(subject.split(':').next().unwrap_or(subject)))
            {
                false if self.provided.contains("interfaces") => {
                    elsewhere(need, "may be created by another resource")
                }
                is_there => exists(is_there),
            },
            Kind::Network => match self.network.as_ref().zip(subject.parse().ok()) {
                Some((network, address)) if !self.provided.contains("interfaces") => {
                    exists(network.has_network_of(address))
                }
                _ => Found::default(),
            },
            Kind::Device => self.device(need),
            Kind::Directory | Kind::File => self.path(need, Path::new(subject), |_, _| exists(true)),
            Kind::Config => self.config(need),
            Kind::Drbd => Found { issues: drbd::check(self, subject, &need.file), ..Found::default() },
            Kind::MountPoint => self.mount_point(need),
            Kind::Boot => units::at_boot(subject),
            Kind::Readable | Kind::Writable => self.access(need),
            Kind::Owner => crate::owners::check(need),
            Kind::Link | Kind::Provides | Kind::Test => Found::default(),
        }
    }

    /// Follows links by hand, so as to stop before the cluster's storage.
    pub fn find(&self, path: &Path) -> Place {
        let parts = |path: &Path| VecDeque::from_iter(path.iter().map(OsString::from));
        let (mut rest, mut reached, mut links) = (parts(path), PathBuf::new(), 0);
        while let Some(part) = rest.pop_front() {
            if part == ".." {
                reached.pop();
                continue;
            }
            reached.push(part);
            if self.storage.contains(&reached) || self.storage.iter().any(|it| path.starts_with(it)) {
                return Place::Storage;
            }
            if let Ok(target) = fs::read_link(&reached) {
                links += 1;
                if links > MAX_LINKS {
                    return Place::Missing;
                }
                reached.pop();
                parts(&target).into_iter().rev().for_each(|it| rest.push_front(it));
            }
        }
        match fs::metadata(&reached) {
            Ok(data) => Place::Here(reached, data),
            Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
                Place::Missing
            }
            Err(error) => Place::Unreadable(error),
        }
    }

    pub fn is_on_storage(&self, path: &Path) -> bool {
        matches!(self.find(path), Place::Storage)
    }

    /// A relative path is not checked: only the agent knows its base.
    fn path(&self, need: &Need, path: &Path, then: impl FnOnce(&Path, &Metadata) -> Found) -> Found {
        match path.is_absolute().then(|| self.find(path)) {
            None => Found::default(),
            Some(Place::Here(path, data)) => then(&path, &data),
            Some(Place::Missing) => missing(need),
            Some(Place::Storage) => elsewhere(need, "is on storage that the cluster mounts"),
            Some(Place::Unreadable(error)) => unreadable(need, &error),
        }
    }

    /// Empty for a missing file; `None` if it cannot be read.
    pub fn text(&self, path: &Path) -> Option<String> {
        match self.find(path) {
            Place::Here(path, _) => {
                Some(String::from_utf8_lossy(&config::read(&path, MAX_BYTES).ok()?).into_owned())
            }
            Place::Missing => Some(String::new()),
            _ => None,
        }
    }

    fn access(&self, need: &Need) -> Found {
        match self.find(Path::new(&need.subject)) {
            Place::Here(path, _) if path.is_absolute() => Found {
                items: Vec::from_iter(access::item(need, &path).map(|it| (it, Vec::new()))),
                ..Found::default()
            },
            Place::Missing if need.kind == Kind::Writable && need.user.is_some() || !need.optional => {
                missing(need)
            }
            _ => Found::default(),
        }
    }

    fn program(&self, need: &Need) -> Found {
        let mut found = self.executable(need);
        let head =
            found.programs.first().and_then(|it| config::read(it, MAX_SHEBANG).ok()).unwrap_or_default();
        let head = String::from_utf8_lossy(&head);
        let line = head.strip_prefix("#!").and_then(|it| it.split('\n').next()).unwrap_or_default();
        let mut words = line.split([' ', '\t']).filter(|it| !it.is_empty());
        let interpreter = match words.next() {
            // the service may have another PATH
            Some("/usr/bin/env") => {
                words.find(|it| !it.starts_with('-') && !it.contains('=')).map(|it| (it, true))
            }
            path => path.map(|it| (it, need.optional)),
        };
        if let Some((name, optional)) = interpreter {
            let mut other = self.executable(&Need::new(Kind::Program, name.replace('\r', "^M"), optional));
            other
                .issues
                .iter_mut()
                .for_each(|it| it.text += &format!(" (the interpreter of {})", need.subject));
            found.add(other);
        }
        found
    }

    /// The subject is a path, which may have spaces, or a command line.
    fn executable(&self, need: &Need) -> Found {
        let name = match self.find(Path::new(&need.subject)) {
            Place::Here(..) => &need.subject,
            _ => need.subject.split_whitespace().next().unwrap_or_default(),
        };
        let is_executable = |data: &Metadata| data.is_file() && data.mode() & 0o111 != 0;
        let at = |path: &Path| Found { programs: [path.to_owned()].into(), ..present(need, Vec::new()) };
        if name.contains('/') {
            return self.path(need, Path::new(name), |path, data| match is_executable(data) {
                true => at(path),
                false if need.optional => missing(need),
                false => failed(
                    need,
                    format!("the program {name} is not executable"),
                    format!("chmod +x {}", shell_word(name)),
                ),
            });
        }
        let within = |directory: &PathBuf| match self.find(&directory.join(name)) {
            Place::Here(path, data) if is_executable(&data) => Some(at(&path)),
            _ => None,
        };
        self.programs.iter().find_map(within).unwrap_or_else(|| missing(need))
    }

    fn agent(&self, need: &Need) -> Found {
        let Ok(agent) = need.subject.parse::<Agent>() else { return missing(need) };
        let file = |path: Option<PathBuf>| match path {
            Some(path) if fs::metadata(&path).is_ok_and(|it| it.mode() & 0o111 != 0) => Found::default(),
            Some(path) if path.exists() => failed(
                need,
                format!("the agent {} is not executable", need.subject),
                format!("chmod +x {}", shell_word(&path.to_string_lossy())),
            ),
            _ => missing(need),
        };
        let script = || {
            let mut found = file(Some(self.search.init_script(&agent.kind)));
            let pattern = format!("S*{}", agent.kind);
            let is_link = |it: &PathBuf| it.file_name().is_some_and(|it| it.len() == agent.kind.len() + 3);
            if (2..=5).any(|level| {
                config::matching(Path::new(&format!("/etc/rc{level}.d")), &pattern).iter().any(is_link)
            }) {
                let text = format!("the init script {} also starts at boot", agent.kind);
                found.issues.push(HostIssue::new(
                    IssueKind::Boot,
                    &agent.kind,
                    Impact::Risk,
                    text,
                    format!("systemctl disable {}", shell_word(&agent.kind)),
                ));
            }
            found
        };
        match agent.class {
            Class::Ocf => {
                let provider = agent.provider.as_deref().unwrap_or_default();
                let path = self.search.ocf_agent(provider, &agent.kind);
                let own = path.as_deref().filter(|_| (provider, &*agent.kind) == (PROVIDER, TYPE));
                own.and_then(|it| other_release(&need.subject, it))
                    .map_or_else(|| file(path.clone()), Found::issue)
            }
            Class::Stonith if agent.kind == agents::watchdog::AGENT => Found::default(),
            Class::Stonith => {
                self.search.fence_agent(&agent.kind).map_or_else(|| missing(need), |_| Found::default())
            }
            Class::Nagios => file(Some(self.search.nagios.join(&agent.kind))),
            Class::Lsb => script(),
            Class::Service => units::check(self, &agent.kind, &need.excluded).unwrap_or_else(script),
            Class::Systemd => units::check(self, &agent.kind, &need.excluded).unwrap_or_else(|| {
                failed(
                    need,
                    format!("the unit {} is not installed", agent.kind),
                    "install it, and run 'systemctl daemon-reload'",
                )
            }),
        }
    }

    /// Alert agents run as the cluster's user.
    fn alert(&self, path: &str) -> Found {
        let issue = |state: &str, fix: String| {
            Found::issue(HostIssue::new(
                IssueKind::Alert,
                path,
                Impact::Risk,
                format!("the alert agent {path} {state}"),
                fix,
            ))
        };
        // SAFETY: the call has no arguments, and cannot fail
        let user = Users::now().ids(CLUSTER_USER).filter(|_| unsafe { libc::geteuid() } == 0);
        let may_run = |data: &Metadata| {
            let bit = match user {
                Some((id, _)) if id == data.uid() => 0o100,
                Some((_, group)) if group == data.gid() => 0o010,
                Some(_) => 0o001,
                None => 0o111,
            };
            data.is_file() && data.mode() & bit != 0
        };
        match self.find(Path::new(path)) {
            Place::Missing => issue("is missing", "install it".to_owned()),
            Place::Here(_, data) if !may_run(&data) => issue(
                &format!("is not executable for {CLUSTER_USER}"),
                format!("chmod a+rx {}", shell_word(path)),
            ),
            _ => Found::default(),
        }
    }

    /// Also the source of a bind mount. Network file systems have none.
    fn device(&self, need: &Need) -> Found {
        let tags = [("UUID=", "uuid"), ("-U", "uuid"), ("LABEL=", "label"), ("-L", "label")];
        let tagged = |(tag, by): &(&str, &str)| {
            Some(format!("/dev/disk/by-{by}/{}", need.subject.strip_prefix(tag)?.trim().trim_matches('"')))
        };
        let path = tags.iter().find_map(tagged).unwrap_or_else(|| need.subject.clone());
        match self.find(Path::new(&path)) {
            _ if path.starts_with("//") || !path.starts_with('/') => Found::default(),
            Place::Missing if path.starts_with("/dev/") && self.provided.contains("devices") => {
                elsewhere(need, "may be created by another resource")
            }
            _ => self.path(need, Path::new(&path), |_, _| present(need, Vec::new())),
        }
    }

    fn config(&self, need: &Need) -> Found {
        let path = Path::new(&need.subject);
        let of_files = |files: Vec<PathBuf>| match files
            .iter()
            .map(|it| config::read(it, MAX_BYTES).map(|content| (it.clone(), content)))
            .collect::<Result<Vec<_>, _>>()
        {
            Ok(contents) => {
                let mut found = present(need, self.filter.digests(&contents, &need.ignored));
                for (file, content) in files.iter().zip(contents).filter(|_| need.subject.contains('*')) {
                    let name = path.with_file_name(file.file_name().unwrap_or_default());
                    let one = Need::new(need.kind, name.to_string_lossy(), true);
                    found.add(present(&one, self.filter.digests(&[content], &need.ignored)));
                }
                found
            }
            Err(error) => unreadable(need, &error),
        };
        let Some((directory, pattern)) =
            path.parent().zip(path.file_name().and_then(|it| it.to_str()).filter(|it| it.contains('*')))
        else {
            let mut found = self.path(need, path, |path, data| {
                if data.is_file() { of_files(vec![path.to_owned()]) } else { present(need, Vec::new()) }
            });
            // a file of variables that is absent equals one that has only comments
            if path.starts_with("/etc/default") || path.starts_with("/etc/sysconfig") {
                found
                    .items
                    .iter_mut()
                    .filter(|it| it.0.missing)
                    .for_each(|it| it.1 = self.filter.digests(&[], &[]));
            }
            return found;
        };
        self.path(need, directory, |directory, _| {
            let is_file = |it: &PathBuf| matches!(self.find(it), Place::Here(_, data) if data.is_file());
            let is_compared = |it: &PathBuf| {
                !policy::is_covered(&path.with_file_name(it.file_name().unwrap_or_default()), &need.excluded)
            };
            match Vec::from_iter(
                config::matching(directory, pattern).into_iter().filter(is_compared).filter(is_file),
            ) {
                files if files.is_empty() => missing(need),
                files => of_files(files),
            }
        })
    }

    /// The directory itself is only listed in its parent: a file system may be mounted on it.
    fn mount_point(&self, need: &Need) -> Found {
        let path = Path::new(&need.subject);
        let Some((parent, name)) = path.parent().zip(path.file_name()).filter(|_| path.is_absolute()) else {
            return Found::default();
        };
        let is_missing = match self.find(parent) {
            Place::Here(parent, _) => {
                fs::read_dir(parent).is_ok_and(|all| all.flatten().all(|it| it.file_name() != name))
            }
            place => matches!(place, Place::Missing),
        };
        let (subject, mut found) = (&need.subject, Found::default());
        if is_missing {
            // some versions of the agent create it
            let text = format!("the mount point {subject} is missing");
            found.issues.push(HostIssue::of_item(
                need.kind.name(),
                subject,
                Impact::Doubt,
                text,
                format!("mkdir -p {}", shell_word(subject)),
            ));
        }
        let fstab = config::read(Path::new("/etc/fstab"), MAX_BYTES).unwrap_or_default();
        if platform::mounts::is_mounted_at_boot(&String::from_utf8_lossy(&fstab), path) {
            let text = format!("/etc/fstab also mounts {subject} at boot");
            found.issues.push(HostIssue::new(
                IssueKind::Boot,
                subject,
                Impact::Risk,
                text,
                "remove that line, or add the option noauto",
            ));
        }
        found
    }
}

fn has_account(kind: Kind, name: &str) -> bool {
    let Ok(name) = CString::new(name) else { return false };
    let mut buffer = vec![0; 1 << 20];
    // SAFETY: the calls fill the entry and the buffer, whose length they are given
    unsafe {
        if kind == Kind::User {
            let (mut entry, mut found) = (std::mem::zeroed(), std::ptr::null_mut());
            libc::getpwnam_r(name.as_ptr(), &mut entry, buffer.as_mut_ptr(), buffer.len(), &mut found);
            !found.is_null()
        } else {
            let (mut entry, mut found) = (std::mem::zeroed(), std::ptr::null_mut());
            libc::getgrnam_r(name.as_ptr(), &mut entry, buffer.as_mut_ptr(), buffer.len(), &mut found)
                == libc::ERANGE
                || !found.is_null()
        }
    }
}

pub(crate) fn item(need: &Need, missing: bool) -> ComparedItem {
    ComparedItem {
        kind: need.kind.name().to_owned(),
        subject: need.subject.clone(),
        missing,
        versions: Vec::new(),
    }
}

fn present(need: &Need, digests: Vec<Vec<u8>>) -> Found {
    let is_compared = need.optional || !digests.is_empty();
    Found { items: Vec::from_iter(is_compared.then(|| (item(need, false), digests))), ..Found::default() }
}

fn missing(need: &Need) -> Found {
    match need.optional {
        true => Found { items: vec![(item(need, true), Vec::new())], ..Found::default() },
        false => Found::issue(view::health::hosts::missing(need.kind.name(), &need.subject, Impact::Failed)),
    }
}

fn failed(need: &Need, text: String, fix: impl Into<String>) -> Found {
    Found::issue(HostIssue::of_item(need.kind.name(), &need.subject, Impact::Failed, text, fix))
}

fn elsewhere(need: &Need, reason: &str) -> Found {
    let text = format!("{} {reason}", need.subject);
    Found::issue(HostIssue::of_item(
        need.kind.name(),
        &need.subject,
        Impact::Elsewhere,
        text,
        "nothing to do: it is checked by the start",
    ))
}

fn unreadable(need: &Need, error: &std::io::Error) -> Found {
    let text = format!("{} cannot be read ({error})", need.subject);
    Found::issue(HostIssue::of_item(
        need.kind.name(),
        &need.subject,
        Impact::Unknown,
        text,
        "check its permissions and its disk",
    ))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    fn impacts(host: &Host, kind: Kind, subject: &Path) -> Vec<Impact> {
        host.check(&Need::new(kind, subject.to_str().unwrap(), false))
            .issues
            .iter()
            .map(|it| it.impact)
            .collect()
    }

    #[test]
    fn the_clusters_storage_is_never_entered() {
        let root = tempfile::tempdir().unwrap();
        let [data, link, relative, circle] =
            ["data", "link", "relative", "circle"].map(|it| root.path().join(it));
        for (target, link) in
            [(data.join("etc"), &link), ("data/../data/etc".into(), &relative), (circle.clone(), &circle)]
        {
            symlink(target, link).unwrap();
        }
        let host =
            Host::new(&Input::default(), &Wanted { storage: [data.clone()].into(), ..Wanted::default() });
        for path in [data.join("a.conf"), link.join("a.conf"), relative.join("*.conf")] {
            assert_eq!(impacts(&host, Kind::Config, &path), [Impact::Elsewhere], "{path:?}");
        }
        assert_eq!(impacts(&host, Kind::Config, &circle), [Impact::Failed]);
        assert_eq!(impacts(&host, Kind::MountPoint, &data), [Impact::Doubt]);
        assert_eq!(impacts(&host, Kind::MountPoint, &data.join("inner")), []);
        fs::create_dir(&data).unwrap();
        assert_eq!(impacts(&host, Kind::MountPoint, &data), []);
    }

    #[test]
    fn an_excluded_file_does_not_change_the_digest_of_its_pattern() {
        let (root, host) = (tempfile::tempdir().unwrap(), Host::new(&Input::default(), &Wanted::default()));
        let [pattern, common, local] =
            ["*.conf", "common.conf", "local.conf"].map(|it| root.path().join(it).display().to_string());
        let items = |excluded: &[String]| {
            host.check(&Need { excluded: excluded.to_vec(), ..Need::new(Kind::Config, &pattern, true) }).items
        };
        fs::write(common, "a").unwrap();
        let without = items(&[]);
        fs::write(&local, "b").unwrap();
        assert_ne!(items(&[]), without);
        assert_eq!(items(&[local]), without);
    }

    #[test]
    fn a_shell_runs_the_remedies_for_any_path() {
        let (root, host) = (tempfile::tempdir().unwrap(), Host::new(&Input::default(), &Wanted::default()));
        for (kind, name) in [
            (Kind::MountPoint, "R&D data $(id)"),
            (Kind::Alert, "it's an alert;x.sh"),
            (Kind::Program, "a;b'`c`"),
        ] {
            let path = root.path().join(name);
            if kind != Kind::MountPoint {
                fs::write(&path, "").unwrap();
            }
            let fix = host.check(&Need::new(kind, path.to_str().unwrap(), false)).issues.remove(0).fix;
            std::process::Command::new("sh").args(["-c", &fix]).current_dir(&root).status().unwrap();
            assert_eq!(impacts(&host, kind, &path), [], "{fix}");
        }
    }

    #[test]
    fn a_script_needs_its_interpreter() {
        let (root, host) = (tempfile::tempdir().unwrap(), Host::new(&Input::default(), &Wanted::default()));
        let path = root.path().join("my app");
        for (line, count) in [("/bin/sh -e", 0), (" /no/such/shell", 1), ("/bin/sh\r", 1)] {
            fs::write(&path, format!("#!{line}\n")).unwrap();
            fs::set_permissions(&path, std::os::unix::fs::PermissionsExt::from_mode(0o755)).unwrap();
            assert_eq!(impacts(&host, Kind::Program, &path), vec![Impact::Failed; count], "{line}");
        }
    }

    #[test]
    fn what_is_missing_fails_unless_a_resource_may_create_it() {
        let plain = Host::new(&Input::default(), &Wanted::default());
        for (kind, there, absent) in [
            (Kind::User, "root", "no-such-user"),
            (Kind::Group, "root", "no-such-group"),
            (Kind::Interface, "lo", "no-such-nic"),
            (Kind::Program, "sh -c x", "/etc/passwd"),
            (Kind::Device, "filer:/data", "/dev/no-such/volume"),
            (Kind::Directory, "/etc", "/etc/passwd/x"),
        ] {
            assert_eq!(
                [there, absent].map(|it| impacts(&plain, kind, Path::new(it))),
                [vec![], vec![Impact::Failed]],
                "{kind:?}"
            );
        }
        let with_volumes = Host::new(
            &Input::default(),
            &Wanted { provided: ["devices".to_owned()].into(), ..Wanted::default() },
        );
        assert_eq!(
            impacts(&with_volumes, Kind::Device, Path::new("/dev/no-such/volume")),
            [Impact::Elsewhere]
        );
    }
}
