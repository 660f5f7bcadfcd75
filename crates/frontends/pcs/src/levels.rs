//! `pcs stonith level …`: which devices fence a node together, and in which order they are tried (rule 5d.4).

use std::process::ExitCode;

use change::Configuration;
use change::configuration::{check_id, sanitized};
use xml::NodeId;

use super::resource::Family;
use super::wording::{Told, quoted};
use super::words::{Failure, Result, sections, split_pair};

/// What a level is for.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Target {
    Node(String),
    Pattern(String),
    Attribute(String, String),
}

impl Target {
    /// `[node%]N`, `regexp%RE` or `attrib%NAME=VALUE`.
    fn read(text: &str) -> Result<Target> {
        Ok(match text.split_once('%') {
            None => Target::Node(text.to_owned()),
            Some(("node" | "", node)) => Target::Node(node.to_owned()),
            Some(("regexp", pattern)) => Target::Pattern(pattern.to_owned()),
            Some(("attrib", pair)) => {
                let (name, value) = split_pair(pair)?;
                Target::Attribute(name.to_owned(), value.to_owned())
            }
            Some((kind, _)) => {
                return Err(format!(
                    "'{kind}' is not an allowed type for '{text}', use attrib, node, regexp"
                )
                .into());
            }
        })
    }

    fn attributes(&self) -> Vec<(&'static str, &str)> {
        match self {
            Target::Node(node) => vec![("target", node)],
            Target::Pattern(pattern) => vec![("target-pattern", pattern)],
            Target::Attribute(name, value) => vec![("target-attribute", name), ("target-value", value)],
        }
    }

    /// As it is told.
    fn text(&self) -> String {
        match self {
            Target::Node(name) | Target::Pattern(name) => name.clone(),
            Target::Attribute(name, value) => format!("{name}={value}"),
        }
    }

    /// As it stands in the id of a level.
    fn name(&self) -> &str {
        match self {
            Target::Node(name) | Target::Pattern(name) | Target::Attribute(name, _) => name,
        }
    }
}

/// A level, as far as it is named; what is not named fits all.
#[derive(Debug, Default)]
struct Meant {
    level: Option<String>,
    target: Option<Target>,
    devices: Vec<String>,
}

impl Meant {
    fn found(&self, configuration: &Configuration) -> Vec<NodeId> {
        let target = self.target.as_ref().map(Target::attributes).unwrap_or_default();
        let devices = self.devices.join(",");
        let fits = |element: &NodeId| {
            let is = |name: &str, value: &str| configuration.attribute(*element, name) == value;
            self.level.as_ref().is_none_or(|level| is("index", level))
                && target.iter().all(|(name, value)| is(name, value))
                && (self.devices.is_empty() || is("devices", &devices))
        };
        all(configuration).into_iter().filter(fits).collect()
    }

    /// `Fencing level for 'T' at level 'N' with device(s) 'F'`.
    fn text(&self) -> String {
        let target = self.target.as_ref().map(|target| format!(" for '{}'", target.text()));
        let level = self.level.as_ref().map(|level| format!(" at level '{level}'"));
        let mut names = self.devices.clone();
        names.sort();
        let devices = (!names.is_empty()).then(|| format!(" with device(s) {}", quoted(names)));
        let parts = [target, level, devices].into_iter().flatten();
        std::iter::once("Fencing level".to_owned()).chain(parts).collect()
    }
}

fn all(configuration: &Configuration) -> Vec<NodeId> {
    let section = configuration.section("fencing-topology");
    section.map(|section| configuration.children(section)).unwrap_or_default()
}

/// Several devices may stand in one word, with commas between them.
fn devices(words: &[String], told: &mut Told) -> Vec<String> {
    if words.iter().any(|word| word.contains(',')) {
        told.deprecate(
            "Delimiting stonith devices with ',' is deprecated and will be removed. Please use a space to delimit stonith devices.",
        );
    }
    words.iter().flat_map(|word| word.split(',')).map(str::to_owned).collect()
}

/// `stonith level add LEVEL TARGET DEVICE…`.
pub fn add(configuration: &mut Configuration, words: &[String], force: bool) -> Result<Told> {
    let [number, target, names @ ..] = words else { return Err(Failure::words()) };
    let own_id = names.last().and_then(|word| word.strip_prefix("id=")).filter(|_| names.len() > 1);
    let names = &names[..names.len() - usize::from(own_id.is_some())];
    let target = Target::read(target)?;
    Told::of(|told| {
        own_id.into_iter().for_each(|id| crate::given::check_new_id(configuration, id, "level id", told));
        let devices = devices(names, told);
        let index = number.parse::<u32>().ok().filter(|number| *number > 0);
        if index.is_none() {
            told.object(format!("'{number}' is not a valid level value, use a positive integer"));
        }
        Family::Stonith.note_others(configuration, &devices, None, told);
        check_node(configuration, &target, Some(force), told);
        check_devices(configuration, &devices, Some(force), told);
        told.passed()?;
        let meant = Meant { level: Some(number.clone()), target: Some(target), devices };
        if !meant.found(configuration).is_empty() {
            return Err(told.refuse(format!("{} already exists", meant.text())));
        }
        write(configuration, &meant, index.unwrap_or_default(), own_id);
        Ok(())
    })
}

fn write(configuration: &mut Configuration, level: &Meant, index: u32, own_id: Option<&str>) {
    let Some(target) = &level.target else { return };
    let id = own_id.map_or_else(
        || configuration.free_id(&sanitized(&format!("fl-{}-{index}", target.name()))),
        str::to_owned,
    );
    let section = configuration.section_or_new("fencing-topology");
    let element = configuration.document.append_element(section, "fencing-level");
    let (index, devices) = (index.to_string(), level.devices.join(","));
    let own = [("index", index.as_str()), ("devices", &devices), ("id", &id)];
    for (name, value) in target.attributes().into_iter().chain(own) {
        configuration.document.set_attribute(element, name, value);
    }
}

fn check_node(configuration: &Configuration, target: &Target, force: Option<bool>, told: &mut Told) {
    let Target::Node(node) = target else { return };
    if !configuration.has_node(node) {
        let text = format!("Node '{node}' does not appear to exist in configuration");
        match force {
            Some(force) => told.object_unless(force, text),
            None => told.object(text),
        }
    }
}

fn check_devices(configuration: &Configuration, devices: &[String], force: Option<bool>, told: &mut Told) {
    let is_device = |id: &String| {
        // the cluster's own device for hosts that fence themselves
        id == "watchdog"
            || configuration.resource(id).is_some_and(|found| configuration.is_fence_device(found))
    };
    let mut missing = Vec::new();
    for id in devices {
        match check_id(id, "device id") {
            Err(wrong) => told.object(wrong),
            Ok(()) if !is_device(id) => missing.push(id),
            Ok(()) => {}
        }
    }
    if !missing.is_empty() {
        let text = format!("Stonith resource(s) {} do not exist", quoted(missing));
        match force {
            Some(force) => told.object_unless(force, text),
            None => told.object(text),
        }
    }
}

/// `stonith level delete LEVEL [target T] [stonith F…]`, or in the old form `LEVEL [T] [F…]`.
pub fn delete(configuration: &mut Configuration, words: &[String]) -> Result<Told> {
    let [level, rest @ ..] = words else { return Err(Failure::words()) };
    let level = Some(level.clone());
    if matches!(rest.first().map(String::as_str), Some("target" | "stonith")) {
        let (target, devices) = by_keywords(rest)?;
        return Told::of(|told| remove(configuration, &Meant { level, target, devices }, told));
    }
    let [name, names @ ..] = rest else {
        return Told::of(|told| remove(configuration, &Meant { level, ..Meant::default() }, told));
    };
    let target = Target::read(name)?;
    Told::of(|told| {
        told.deprecate(
            "Syntax 'pcs stonith level delete | remove <level> [<target>] [<stonith id>...]' is deprecated and will be removed. Please use 'pcs stonith level delete | remove <level> [target <target>] [stonith <stonith id>...]'.",
        );
        let own = devices(names, told);
        let named = Meant { level: level.clone(), target: Some(target.clone()), devices: own.clone() };
        let Target::Node(first) = target else { return remove(configuration, &named, told) };
        // the first word may be a device as well
        let devices = first.split(',').map(str::to_owned).chain(own).collect();
        let other = Meant { level, target: None, devices };
        let found = [named.found(configuration), other.found(configuration)];
        match found.into_iter().find(|found| !found.is_empty()) {
            Some(found) => found.into_iter().for_each(|level| configuration.document.remove(level)),
            None => {
                told.object(format!("{} does not exist", named.text()));
                return Err(told.refuse(format!("{} does not exist", other.text())));
            }
        }
        Ok(())
    })
}

fn remove(configuration: &mut Configuration, meant: &Meant, told: &mut Told) -> Result<()> {
    for id in &meant.devices {
        if let Err(wrong) = check_id(id, "stonith id") {
            told.object(wrong);
        }
    }
    let found = meant.found(configuration);
    if found.is_empty() {
        told.object(format!("{} does not exist", meant.text()));
    }
    told.passed()?;
    found.into_iter().for_each(|level| configuration.document.remove(level));
    Ok(())
}

/// `[target T] [stonith F…]`.
fn by_keywords(words: &[String]) -> Result<(Option<Target>, Vec<String>)> {
    let (_, parts) = sections(words, &["target", "stonith"]);
    let of = |wanted: &str| -> Option<Vec<String>> {
        let mut own = parts.iter().filter(|(keyword, _)| *keyword == wanted).peekable();
        own.peek()?;
        Some(own.flat_map(|(_, words)| words.to_vec()).collect())
    };
    let (targets, devices) = (of("target"), of("stonith"));
    if targets.as_ref().is_some_and(|targets| targets.len() > 1) {
        return Err("At most one target can be specified".into());
    }
    let given = [("'target'", &targets), ("'stonith'", &devices)];
    let empty = given.iter().filter(|(_, words)| words.as_ref().is_some_and(Vec::is_empty));
    let empty: Vec<&str> = empty.map(|(keyword, _)| *keyword).collect();
    if !empty.is_empty() {
        return Err(format!("Missing value after {}", empty.join(" and ")).into());
    }
    let target = targets.unwrap_or_default().first().map(|target| Target::read(target)).transpose()?;
    Ok((target, devices.unwrap_or_default()))
}

/// `stonith level clear [target T | stonith F…]`, or in the old form `[T | F,…]`. What is not there is no mistake.
pub fn clear(configuration: &mut Configuration, words: &[String]) -> Result<Told> {
    match words {
        [] => Told::of(|_| {
            all(configuration).into_iter().for_each(|level| configuration.document.remove(level));
            Ok(())
        }),
        [word] if !matches!(word.as_str(), "target" | "stonith") => clear_named(configuration, word),
        [word, ..] if matches!(word.as_str(), "target" | "stonith") => {
            let (target, devices) = by_keywords(words)?;
            if target.is_some() && !devices.is_empty() {
                return Err("Only one of 'target' and 'stonith' can be used".into());
            }
            Told::of(|told| remove(configuration, &Meant { level: None, target, devices }, told))
        }
        _ => Err(Failure::words()),
    }
}

fn clear_named(configuration: &mut Configuration, word: &str) -> Result<Told> {
    let target = Target::read(word)?;
    Told::of(|told| {
        told.deprecate(
            "Syntax 'pcs stonith level clear [<target> | <stonith id(s)>] is deprecated and will be removed. Please use 'pcs stonith level clear [target <target>] | [stonith <stonith id>...]'.",
        );
        let devices = matches!(target, Target::Node(_)).then(|| word.split(',').map(str::to_owned).collect());
        let of_target = Meant { target: Some(target), ..Meant::default() };
        let of_devices = devices.map(|devices| Meant { devices, ..Meant::default() });
        for meant in std::iter::once(of_target).chain(of_devices) {
            meant.found(configuration).into_iter().for_each(|level| configuration.document.remove(level));
        }
        Ok(())
    })
}

/// `stonith level verify`: all devices and nodes exist.
pub fn verify(configuration: &Configuration) -> Result<ExitCode> {
    let values = |name: &str| {
        let levels = all(configuration).into_iter();
        let values = levels.map(|level| configuration.attribute(level, name).to_owned());
        values.filter(|value| !value.is_empty()).collect::<Vec<_>>()
    };
    let sorted = |mut names: Vec<String>| {
        names.sort();
        names.dedup();
        names
    };
    let devices =
        values("devices").iter().flat_map(|all| all.split(',')).map(|id| id.trim().to_owned()).collect();
    let mut told = Told::default();
    check_devices(configuration, &sorted(devices), None, &mut told);
    for node in sorted(values("target")) {
        check_node(configuration, &Target::Node(node), None, &mut told);
    }
    told.passed()?;
    Ok(ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn configuration(devices: &[&str], levels: &str) -> Configuration {
        let device = |id: &&str| format!("<primitive id='{id}' class='stonith' type='fence_x'/>");
        let text = format!(
            "<cib><configuration><crm_config/><nodes><node id='1' uname='n1'/></nodes><resources>{}</resources>\
             <constraints/><fencing-topology>{levels}</fencing-topology></configuration><status/></cib>",
            devices.iter().map(device).collect::<String>()
        );
        Configuration::new(xml::Document::parse(&text).unwrap())
    }

    fn words(text: &str) -> Vec<String> {
        text.split_whitespace().map(str::to_owned).collect()
    }

    fn ids(configuration: &Configuration) -> String {
        let ids = all(configuration).into_iter().map(|id| configuration.id(id).to_owned());
        ids.collect::<Vec<_>>().join(" ")
    }

    const LEVELS: &str = "<fencing-level id='l1' target='n1' index='1' devices='a,b'/>\
                          <fencing-level id='l2' target-pattern='n.' index='1' devices='a'/>\
                          <fencing-level id='l3' target='n1' index='2' devices='c'/>";

    #[test]
    fn levels_are_deleted_by_number_target_and_devices() {
        let left = |line: &str| {
            let mut configuration = configuration(&["a", "b"], LEVELS);
            delete(&mut configuration, &words(line)).unwrap_or_else(|_| panic!("{line}"));
            ids(&configuration)
        };
        assert_eq!(left("1"), "l3");
        assert_eq!(left("1 target regexp%n."), "l1 l3");
        assert_eq!(left("1 target n1 stonith a b"), "l2 l3");
        assert_eq!(left("1 n1 a b"), "l2 l3");
        assert_eq!(left("1 a"), "l1 l3");
        assert!(delete(&mut configuration(&[], LEVELS), &words("1 stonith")).is_err());
    }

    #[test]
    fn levels_are_cleared_by_target_or_device() {
        let left = |line: &str| {
            let mut configuration = configuration(&["a", "b"], LEVELS);
            clear(&mut configuration, &words(line)).unwrap_or_else(|_| panic!("{line}"));
            ids(&configuration)
        };
        assert_eq!(left(""), "");
        assert_eq!(left("n1"), "l2");
        assert_eq!(left("c"), "l1 l2");
        assert_eq!(left("stonith a b"), "l2 l3");
        assert_eq!(left("nothing"), "l1 l2 l3");
    }

    #[test]
    fn levels_with_what_is_not_there_are_told() {
        let good = "<fencing-level id='l' target='n1' index='1' devices='a'/>";
        assert!(verify(&configuration(&["a"], good)).is_ok());
        let bad = "<fencing-level id='l' target='n9' index='1' devices='a,zz'/>";
        let text = verify(&configuration(&["a"], bad)).unwrap_err().text("");
        assert!(text.contains("'zz'") && text.contains("'n9'"), "{text}");
    }
}
