//! Looks at the cluster and the hosts, and decides what `systole disk add` does. Nothing stays changed.

use std::collections::BTreeMap;
use std::path::PathBuf;

use change::disks::Job;
use commands::watch::{Snapshot, Watch};
use commands::{Problem, exit};
use host::disk::{Content, Disk, Inspection, Layout, Query, directory};
use postgresql_types::size;

use super::layout::{guess, inspect_all, layout, refuse_on_hosts};
use super::measure::{self, Kind};
use super::survey::{self, Units};
use super::{Add, PerNode};
use crate::disk::edits::Edits;
use crate::disk::hosts::States;
use crate::disk::{has_disk, interruption, is_replicated, local, refusal, unfinished};
use crate::preconditions::{of_cluster, refuse};

const DANGER: &str = "two hosts could write to the disk";

/// What the estimate of the outage assumes, for each of its two passes.
const BYTES_PER_SECOND: u64 = 100 << 20;
const FILES_PER_SECOND: u64 = 5000;

pub struct Plan {
    pub disk: Disk,
    pub overwrite: Vec<String>,
    /// Of the data.
    pub bytes: u64,
    pub files: u64,
    /// The volume group or DRBD is in the configuration.
    pub has_provider: bool,
    /// The disk is known to count.
    pub is_committed: bool,
    /// A line for each host's disk. Empty for a repeat.
    hosts: Vec<String>,
    /// The service's other data directories.
    left: Vec<PathBuf>,
    is_measured: bool,
}

impl Plan {
    /// `None` if the service has its disk.
    pub fn make(
        options: &Add,
        watch: &mut Watch<'_>,
        now: &Snapshot,
        name: &str,
    ) -> Result<Option<Plan>, Problem> {
        let job = unfinished(now, name);
        if job == Some(Job::Remove) {
            return Err(refusal(format!(
                "'systole disk remove {name}' has not finished: run it again first"
            )));
        }
        let states = States::ask(watch, now, name)?;
        let own = states
            .answered
            .iter()
            .filter_map(|(node, it)| it.record.as_ref().filter(|it| it.disk.origin == *node));
        // a record that only some hosts have, or whose data was copied back, is left over from a removed disk
        let is_current = |disk: &Disk| {
            let is_kept = |node: &String| {
                states.record(node).is_some_and(|it| it.disk.id == disk.id && !it.is_returned)
            };
            job.is_some()
                || has_disk(now, name)
                || disk.nodes().iter().all(is_kept) && !now.configuration.defines(&Edits::new(disk).ids.home)
        };
        match own.map(|it| &it.disk).find(|it| is_current(it)) {
            Some(disk) if has_disk(now, name) => check_same(options, disk).map(|()| None),
            None if has_disk(now, name) => Ok(None),
            Some(disk) => Plan::repeat(options, now, disk, &states).map(Some),
            None if job.is_some() => Err(refusal(format!(
                "the host that has the data of {name} does not answer, or has lost its record of the disk: 'systole why {name}' shows the host"
            ))),
            None => Plan::new(options, watch, now, name).map(Some),
        }
    }

    fn repeat(options: &Add, now: &Snapshot, disk: &Disk, states: &States) -> Result<Plan, Problem> {
        check_same(options, disk)?;
        if disk.origin != now.live.node {
            return Err(refusal(format!(
                "the data of {} is on {}: run this command there",
                disk.service, disk.origin
            )));
        }
        refuse(of_cluster(now, &disk.nodes(), DANGER))?;
        states.require(&disk.nodes())?;
        let state = &states.answered[&disk.origin];
        // the original is only renamed after the commit
        let is_committed = state.content == Some(Content::Committed)
            || state.record.as_ref().is_some_and(|it| it.is_set_aside);
        let data = if is_committed || !disk.directory.exists() {
            Default::default()
        } else {
            directory::inventory(&disk.directory).map_err(local)?
        };
        Ok(Plan {
            disk: disk.clone(),
            overwrite: options.overwrite.clone(),
            bytes: data.bytes,
            files: data.files,
            has_provider: now.configuration.resource(Edits::new(disk).provider()).is_some(),
            is_committed,
            hosts: Vec::new(),
            left: Vec::new(),
            is_measured: true,
        })
    }

    fn new(options: &Add, watch: &mut Watch<'_>, now: &Snapshot, name: &str) -> Result<Plan, Problem> {
        let (configuration, origin) = (&now.configuration, &now.live.node);
        let service = crate::service::find_service(configuration, name)?;
        let nodes = choose_nodes(options, now)?;
        let given = PerNode::parse("device", &options.device, &nodes)?;
        let links = PerNode::parse("link", &options.link, &nodes)?;
        let expected = expected_kind(options)?;
        refuse([survey::of_service(configuration, &service), of_cluster(now, &nodes, DANGER)].concat())?;
        match &commands::service::nodes_of(now, &service)[..] {
            [node] if node == origin => {}
            [] => eprintln!("Note: {name} is not running, so its data is taken from this host, {origin}."),
            others => {
                return Err(refusal(format!(
                    "{name} runs on {}, which has its data: run this command there",
                    others.join(", ")
                )));
            }
        }

        eprintln!("Checking {}...", nodes.join(", "));
        let units = Units::of(watch, configuration, &service, origin)?;
        let mut left = survey::data_directories(watch, &service, &units)?;
        let path = survey::choose_directory(options.data.as_deref(), &left, name)?;
        left.retain(|it| !it.starts_with(&path));
        directory::check(&host::Places::system(), &path).map_err(local)?;
        refuse(survey::other_owners(watch, configuration, &service, &path, origin)?)?;
        directory::refuse_interactive_users(&path).map_err(local)?;
        let data = directory::inventory(&path).map_err(local)?;

        let query = Query {
            service: name.to_owned(),
            overwrite: options.overwrite.clone(),
            directory: path.clone(),
            owners: data.owners.clone(),
            references: survey::references(configuration),
            ..Query::default()
        };
        let found = inspect_all(watch, origin, &nodes, &given, &links, query)?;
        let room = host::disk::room_needed(data.bytes, data.files);
        refuse_on_hosts(&found, |it| {
            let small = it.device.iter().filter(|it| it.bytes < room);
            let small = small
                .map(|it| format!("{} has {}, and the data needs {}", it.path, size(it.bytes), size(room)));
            it.errors.iter().cloned().chain(small).chain(survey::rivals(configuration, it)).collect()
        })?;
        let devices = BTreeMap::from_iter(
            found.iter().filter_map(|(node, it)| Some((node.clone(), it.device.as_ref()?.path.clone()))),
        );

        let kind = match options.dry_run {
            true => expected.unwrap_or_else(|| guess(&found)),
            false => measure::kind(watch, name, &devices, &options.overwrite)?,
        };
        let layout = layout(kind, expected, &found, &links)?;
        refuse(survey::of_fencing(configuration, kind == Kind::Replicated, &found[origin]))?;
        let id = host::disk::new_id().map_err(local)?;
        let disk = Disk {
            id,
            service: name.to_owned(),
            directory: path,
            origin: origin.clone(),
            devices,
            layout,
            units: units.names,
        };
        check_configuration(watch, now, &disk)?;
        Ok(Plan {
            hosts: found.iter().filter_map(|(node, it)| host_line(node, it, &disk)).collect(),
            disk,
            overwrite: options.overwrite.clone(),
            bytes: data.bytes,
            files: data.files,
            has_provider: false,
            is_committed: false,
            left,
            is_measured: !options.dry_run,
        })
    }

    pub fn title(&self) -> String {
        let kind = if is_replicated(&self.disk) { "replicated" } else { "shared" };
        format!(
            "{} a {kind} disk to {}:",
            if self.hosts.is_empty() { "Going on to add" } else { "Adding" },
            self.disk.service
        )
    }

    pub fn notes(&self) -> String {
        let (name, mut lines) = (&self.disk.service, Vec::new());
        if !self.hosts.is_empty() {
            lines.push(
                if is_replicated(&self.disk) { "The local disks:" } else { "The shared disk:" }.to_owned(),
            );
            lines.extend(self.hosts.iter().cloned());
        }
        if !self.is_measured {
            lines.push("That kind is assumed: only a real run writes the test blocks that show whether hosts share a disk.".to_owned());
        }
        if !self.is_committed {
            let seconds = 2 * (self.bytes / BYTES_PER_SECOND + self.files / FILES_PER_SECOND) + 5;
            let time =
                if seconds < 120 { format!("{seconds} s") } else { format!("{} minutes", seconds / 60) };
            lines.push(format!("{name} is down for about {time} at 100 MiB/s, plus its own stop and start."));
        }
        lines.push(interruption(name));
        lines.extend(
            self.left
                .iter()
                .map(|it| format!("{name} also has data in {}, which stays on each host.", it.display())),
        );
        if self.disk.units.is_empty() {
            lines.push(format!(
                "{name} has no systemd unit, so only the cluster keeps it from starting without the disk."
            ));
        }
        lines.join("\n")
    }
}

/// A repeat with other options would not do what they say.
fn check_same(options: &Add, disk: &Disk) -> Result<(), Problem> {
    let given = PerNode::parse("device", &options.device, &disk.nodes())?;
    let real = |path: &str| std::fs::canonicalize(path).ok();
    let here = rustix::system::uname().nodename().to_string_lossy().into_owned();
    let devices = given.of(&here).zip(disk.devices.get(&here));
    let differs = devices.is_some_and(|(given, own)| real(given) != real(own))
        || options
            .data
            .as_ref()
            .is_some_and(|it| it.canonicalize().unwrap_or_else(|_| it.clone()) != disk.directory)
        || if is_replicated(disk) { options.shared } else { options.replicated };
    let name = &disk.service;
    match differs {
        false => Ok(()),
        true => Err(refusal(format!(
            "{name} has a {} disk for {} already ({}), and a service can have only one: 'systole disk remove {name}' removes it",
            if is_replicated(disk) { "replicated" } else { "shared" },
            disk.directory.display(),
            disk.devices.get(&disk.origin).map_or("", String::as_str),
        ))),
    }
}

fn choose_nodes(options: &Add, now: &Snapshot) -> Result<Vec<String>, Problem> {
    let mut nodes = options.nodes.clone();
    if nodes.is_empty() {
        nodes.extend(now.live.members.iter().map(|it| it.name.clone()));
    }
    nodes.sort();
    nodes.dedup();
    let text = || {
        format!("a disk needs at least two nodes, and {}, which has the data, is one of them", now.live.node)
    };
    (nodes.len() >= 2 && nodes.contains(&now.live.node))
        .then_some(nodes)
        .ok_or_else(|| Problem::new(exit::USAGE, text()))
}

fn expected_kind(options: &Add) -> Result<Option<Kind>, Problem> {
    let usage = |text: &str| Err(Problem::new(exit::USAGE, text));
    match (options.shared, options.replicated) {
        _ if options.device.is_empty() => usage("name a blank disk with --device; 'lsblk' lists the disks"),
        (true, _) => Ok(Some(Kind::Shared)),
        (_, true) => Ok(Some(Kind::Replicated)),
        _ if options.dry_run || options.mode().asks() => Ok(None),
        _ => usage(
            "add --shared or --replicated: in a script or with --yes, nobody confirms which kind of disk was found",
        ),
    }
}

/// The finished configuration has to be valid, and the cluster has to manage the service.
fn check_configuration(watch: &mut Watch<'_>, now: &Snapshot, disk: &Disk) -> Result<(), Problem> {
    let (edits, mut after) = (Edits::new(disk), now.configuration.clone());
    edits.add_provider(&mut after)?;
    edits.join(&mut after)?;
    // this fails if the cluster does not manage the service now
    commands::service::Switch::of(now, &edits.service(&now.configuration)?)?;
    watch.idle().map(drop)
}

fn host_line(node: &str, found: &Inspection, disk: &Disk) -> Option<String> {
    let device = found.device.as_ref()?;
    let address = match &disk.layout {
        Layout::Replicated(link) => {
            format!(", replicated through {}", std::net::SocketAddr::new(link.addresses[node], link.port))
        }
        Layout::Shared => String::new(),
    };
    Some(format!(
        "  {node}: {}, {}, serial {}{address}",
        device.kernel_name,
        size(device.bytes),
        device.serial
    ))
}
