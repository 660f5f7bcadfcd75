//! How the disks of `systole disk add` look in the configuration (`docs/reference/disk-layout.md`).

use std::collections::BTreeSet;

use cib::config::{self, Constraint};

use crate::Configuration;

/// The meta attribute of each resource of a disk. Its value is the name of the service.
pub const DISK_OF: &str = "service-disk";

/// Of the file that the monitor of the file system writes. The agent appends the id of its resource.
pub const STATUS_PREFIX: &str = ".alive-";

/// The ids that the disk of a service takes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ids {
    /// The file system on the data directory.
    pub files: String,
    /// The same on a private directory, while the data is copied.
    pub filling: String,
    /// The volume group of a shared disk.
    pub volume: String,
    /// The primitive and the clone of a replicated disk.
    pub drbd: String,
    pub clone: String,
    /// The constraint that keeps the service with its data after `systole disk remove`.
    pub home: String,
}

impl Ids {
    pub fn of(service: &str) -> Ids {
        let [files, filling, volume, drbd, clone, home] =
            ["files", "filling", "volume", "drbd", "drbd-clone", "data-is-local"]
                .map(|it| format!("{service}-{it}"));
        Ids { files, filling, volume, drbd, clone, home }
    }

    /// Those of resources.
    pub fn resources(&self) -> [&str; 5] {
        [&self.files, &self.filling, &self.volume, &self.drbd, &self.clone]
    }
}

/// # Errors
/// A service with this name cannot have a disk, because the name goes into those of files and volumes.
pub fn check_name(service: &str) -> Result<(), String> {
    let is_plain = service.chars().all(|it| it.is_ascii_alphanumeric() || "-_.".contains(it));
    match is_plain
        && service.len() <= 60
        && service.starts_with(|it: char| it.is_ascii_alphabetic() || it == '_')
    {
        true => Ok(()),
        false => Err(format!(
            "'{}' cannot have a disk: that needs a name of at most 60 letters, digits and - _ .",
            service.escape_default()
        )),
    }
}

/// The name of the volume group or of the DRBD resource.
pub fn storage_name(service: &str) -> String {
    format!("{}_disk", service.replace('.', "_"))
}

/// How the name of the file that the monitor writes begins. The agent appends `_` and the host's name.
pub fn status_file(service: &str) -> String {
    format!("{STATUS_PREFIX}{}", Ids::of(service).files)
}

/// The services that have a disk, or a part of one.
pub fn services(configuration: &Configuration) -> BTreeSet<String> {
    let all = configuration.resources().into_iter();
    all.filter_map(|it| configuration.meta(it, DISK_OF)).collect()
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Job {
    Add,
    Remove,
}

impl Job {
    pub fn name(self) -> &'static str {
        match self {
            Job::Add => "add",
            Job::Remove => "remove",
        }
    }
}

/// A constraint that exists only while a command is unfinished. It keeps a resource on the node with the data, or off all nodes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Mark {
    pub service: String,
    pub job: Job,
    pub stops: bool,
}

impl Mark {
    /// How its id begins. The id of the resource that it is about follows.
    fn prefix(&self) -> String {
        format!(
            "systole-disk-{}.{}.{}-",
            self.job.name(),
            self.service,
            if self.stops { "stops" } else { "pins" }
        )
    }

    pub fn id(&self, resource: &str) -> String {
        self.prefix() + resource
    }

    pub fn read(constraint: &Constraint) -> Option<Mark> {
        let Constraint::Location(location) = constraint else { return None };
        Mark::of_id(&location.id)
    }

    pub fn of_id(id: &str) -> Option<Mark> {
        let (job, rest) = id.strip_prefix("systole-disk-")?.split_once('.')?;
        let job = [Job::Add, Job::Remove].into_iter().find(|it| it.name() == job)?;
        let with =
            |word: &str, stops| Some(Mark { service: rest.split_once(word)?.0.to_owned(), job, stops });
        with(".stops-", true).or_else(|| with(".pins-", false))
    }

    pub fn all(configuration: &config::Configuration) -> impl Iterator<Item = Mark> {
        configuration.constraints.iter().filter_map(Mark::read)
    }

    /// Each with the id of its constraint.
    pub fn with_ids(configuration: &Configuration) -> Vec<(Mark, String)> {
        let all =
            configuration.section("constraints").map(|it| configuration.children(it)).unwrap_or_default();
        let ids = all.into_iter().map(|it| configuration.id(it));
        ids.filter_map(|id| Some((Mark::of_id(id)?, id.to_owned()))).collect()
    }

    /// The command that finishes the job.
    pub fn command(&self) -> String {
        format!("systole disk {} {}", self.job.name(), self.service)
    }
}

/// Adds a constraint that keeps a resource, or only one role of it, off all nodes except `node`. One with this id is replaced.
pub fn bar(
    configuration: &mut Configuration,
    id: &str,
    resource: &str,
    role: Option<&str>,
    node: Option<&str>,
) {
    if let Some(old) = configuration.by_id(id) {
        configuration.document.remove(old);
    }
    let section = configuration.section_or_new("constraints");
    let location = configuration.append(section, "rsc_location", &[("id", id), ("rsc", resource)]);
    let (rule_id, expression_id) = (format!("{id}-rule"), format!("{id}-expression"));
    let mut attributes = vec![("id", &*rule_id), ("score", "-INFINITY")];
    attributes.extend(role.map(|role| ("role", role)));
    let rule = configuration.append(location, "rule", &attributes);
    let mut attributes = vec![("id", &*expression_id), ("attribute", "#uname")];
    attributes.extend(
        node.map_or(vec![("operation", "defined")], |node| vec![("operation", "ne"), ("value", node)]),
    );
    configuration.append(rule, "expression", &attributes);
}

/// Makes the constraint `id` of DRBD's fence handler name `survivor`. The handler compares that constraint with its own text, and
/// fails if they differ, which blocks the promotion. So one that exists keeps its form, and a new one is added only if the promotion
/// is forced, because the handler does not run then.
pub fn hand_over(configuration: &mut Configuration, id: &str, clone: &str, survivor: &str, is_forced: bool) {
    let parts = configuration.by_id(id).map(|it| configuration.descendants(it)).unwrap_or_default();
    match parts.into_iter().find(|it| configuration.name(*it) == "expression") {
        Some(expression) => configuration.document.set_attribute(expression, "value", survivor),
        None if is_forced => bar(configuration, id, clone, Some("Master"), Some(survivor)),
        None => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_constraint_of_the_fence_handler_keeps_its_form() {
        let constraint = |role: &str, node: &str| {
            format!(
                "<rsc_location rsc='c' id='fence'><rule role='{role}' score='-INFINITY' id='rule'>\
                 <expression attribute='#uname' operation='ne' value='{node}' id='expr'/></rule></rsc_location>"
            )
        };
        let with = |constraints: &str| {
            let text =
                format!("<cib><configuration><constraints>{constraints}</constraints></configuration></cib>");
            Configuration::new(xml::Document::parse(&text).unwrap())
        };
        let after = |constraints: &str, is_forced: bool| {
            let mut configuration = with(constraints);
            hand_over(&mut configuration, "fence", "c", "b", is_forced);
            configuration
        };
        let text = |it: Configuration| it.document.to_string();
        for (role, is_forced) in
            [("Master", false), ("Master", true), ("Promoted", false), ("Promoted", true)]
        {
            assert_eq!(text(after(&constraint(role, "a"), is_forced)), text(with(&constraint(role, "b"))));
        }
        assert_eq!(text(after("", false)), text(with("")));
        let new = text(after("", true));
        assert!(new.contains(r#"role="Master""#) && new.contains(r#"value="b""#), "{new}");
    }

    #[test]
    fn a_mark_is_read_from_its_id() {
        for service in ["shop", "a.b-c", "disk-add"] {
            for (job, stops) in
                [(Job::Add, false), (Job::Add, true), (Job::Remove, false), (Job::Remove, true)]
            {
                let mark = Mark { service: service.to_owned(), job, stops };
                assert_eq!(Mark::of_id(&mark.id("shop-group")), Some(mark));
            }
        }
        assert_eq!(Mark::of_id("systole-disk-add"), None);
        assert_eq!(Mark::of_id("location-shop-node1"), None);
    }
}
