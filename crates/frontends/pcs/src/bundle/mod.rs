//! `pcs resource bundle …`: containers with what runs in them (rule 5d.3).

mod check;

use std::collections::BTreeSet;

use change::Configuration;
use change::sets::Place;
use xml::NodeId;

use super::given::check_new_id;
use super::wording::{Told, quoted};
use super::words::{Failure, Options, Result, pairs, sections};
use check::Checks;

const KINDS: [&str; 3] = ["docker", "podman", "rkt"];
const KEYWORDS: [&str; 5] = ["container", "network", "port-map", "storage-map", "meta"];
const CONTAINER: [&str; 8] = [
    "image",
    "masters",
    "network",
    "options",
    "promoted-max",
    "replicas",
    "replicas-per-host",
    "run-command",
];
const NETWORK: [&str; 4] = ["control-port", "host-interface", "host-netmask", "ip-range-start"];
const PORT: [&str; 4] = ["id", "internal-port", "port", "range"];
const STORAGE: [&str; 5] = ["id", "options", "source-dir", "source-dir-root", "target-dir"];

type Pairs = Vec<(String, String)>;

fn value<'p>(pairs: &'p Pairs, name: &str) -> Option<&'p str> {
    pairs.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
}

/// What is typed behind the id.
#[derive(Default)]
pub struct Wanted {
    kind: String,
    container: Pairs,
    network: Pairs,
    ports: Vec<Pairs>,
    storage: Vec<Pairs>,
    meta: Pairs,
}

/// The words of each keyword; only maps may be repeated by themselves.
fn parts(words: &[String]) -> Result<Vec<(&str, Vec<String>)>> {
    let (head, found) = sections(words, &KEYWORDS);
    if !head.is_empty() {
        return Err(Failure::words());
    }
    let mut parts: Vec<(&str, Vec<String>)> = Vec::new();
    for (keyword, words) in found {
        let is_map = matches!(keyword, "port-map" | "storage-map");
        match parts.iter_mut().find(|(known, _)| *known == keyword && !is_map) {
            Some((_, more)) => more.extend(words.iter().cloned()),
            None => parts.push((keyword, words.to_vec())),
        }
    }
    match parts.iter().find(|(_, words)| words.is_empty()) {
        Some((keyword, _)) => Err(format!("No {keyword} options specified").into()),
        None => Ok(parts),
    }
}

impl Wanted {
    pub fn read(words: &[String], with_kind: bool) -> Result<Wanted> {
        let mut wanted = Wanted::default();
        for (keyword, mut words) in parts(words)? {
            match keyword {
                "container" => {
                    if with_kind && !words[0].contains('=') {
                        wanted.kind = words.remove(0);
                    }
                    wanted.container = pairs(&words)?;
                }
                "network" => wanted.network = pairs(&words)?,
                "port-map" => wanted.ports.push(pairs(&words)?),
                "storage-map" => wanted.storage.push(pairs(&words)?),
                _ => wanted.meta = pairs(&words)?,
            }
        }
        Ok(wanted)
    }

    fn check(&self, configuration: &Configuration, force: bool, told: &mut Told) {
        let ids = BTreeSet::new();
        let mut checks = Checks { configuration, is_update: false, force, ids };
        checks.container(&self.container, told);
        checks.network(&self.network, told);
        self.ports.iter().for_each(|port| checks.port(port, told));
        self.storage.iter().for_each(|storage| checks.storage(storage, told));
    }

    /// Writes what a bundle without anything in it is to have.
    fn fill(&self, configuration: &mut Configuration, bundle: NodeId, options: &Options) {
        let id = configuration.id(bundle).to_owned();
        let element = configuration.document.append_element(bundle, &self.kind);
        set(configuration, element, &self.container);
        if !self.network.is_empty() || !self.ports.is_empty() {
            let element = configuration.document.append_element(bundle, "network");
            set(configuration, element, &self.network);
            self.ports.iter().for_each(|port| add_port(configuration, element, &id, port));
        }
        self.storage.iter().for_each(|storage| add_storage(configuration, bundle, &id, storage));
        configuration.add_set(bundle, "meta_attributes", &self.meta);
        disable(configuration, bundle, options);
    }
}

/// With `--disabled` it is not started.
fn disable(configuration: &mut Configuration, bundle: NodeId, options: &Options) {
    if options.flag("--disabled") {
        let stopped = [("target-role".to_owned(), "Stopped".to_owned())];
        configuration.put_values(bundle, "meta_attributes", Place::First, &stopped);
    }
}

/// `bundle create B container docker|podman image=… [network …] [port-map …]… [storage-map …]… [meta …]`.
pub fn create(configuration: &mut Configuration, words: &[String], options: &Options) -> Result<Told> {
    let [id, rest @ ..] = words else { return Err(Failure::words()) };
    let wanted = Wanted::read(rest, true)?;
    Told::of(|told| {
        check_new_id(configuration, id, "bundle name", told);
        if KINDS.contains(&wanted.kind.as_str()) {
            wanted.check(configuration, options.force, told);
        } else {
            told.object(format!(
                "'{}' is not a valid container type value, use {}",
                wanted.kind,
                quoted(KINDS)
            ));
        }
        told.passed()?;
        let section = configuration.section_or_new("resources");
        let bundle = configuration.document.append_element(section, "bundle");
        configuration.document.set_attribute(bundle, "id", id);
        wanted.fill(configuration, bundle, options);
        Ok(())
    })
}

/// `bundle reset B [container …] [network …] [port-map …]… [storage-map …]… [meta …]`: what is not given is as in a new
/// bundle. The kind of container and what runs in it stay.
pub fn reset(configuration: &mut Configuration, words: &[String], options: &Options) -> Result<Told> {
    let [id, rest @ ..] = words else { return Err(Failure::words()) };
    let mut wanted = Wanted::read(rest, false)?;
    let bundle = find(configuration, id)?;
    let kind = container(configuration, bundle)?;
    configuration.name(kind).clone_into(&mut wanted.kind);
    Told::of(|told| {
        let mut emptied = configuration.clone();
        empty(&mut emptied, bundle);
        wanted.check(&emptied, options.force, told);
        told.passed()?;
        empty(configuration, bundle);
        Update { wanted, ..Update::default() }.make(configuration, bundle)?;
        disable(configuration, bundle, options);
        Ok(())
    })
}

/// Takes out of a bundle what it says of itself. Its parts stay, empty: somebody may have rights on them alone.
fn empty(configuration: &mut Configuration, bundle: NodeId) {
    for part in configuration.children(bundle) {
        let kept = match configuration.name(part) {
            "primitive" => continue,
            "meta_attributes" => "id",
            _ => "image",
        };
        configuration.children(part).into_iter().for_each(|child| configuration.document.remove(child));
        let names = configuration.document.attributes(part).map(|(name, _)| name.to_owned());
        for name in names.filter(|name| name != kept).collect::<Vec<_>>() {
            configuration.document.remove_attribute(part, &name);
        }
    }
}

fn find(configuration: &Configuration, id: &str) -> Result<NodeId> {
    let found = configuration.resource(id).filter(|found| configuration.name(*found) == "bundle");
    found.ok_or_else(|| match configuration.resource(id) {
        Some(_) => format!("'{id}' is not a bundle").into(),
        None => format!("bundle '{id}' does not exist").into(),
    })
}

fn container(configuration: &Configuration, bundle: NodeId) -> Result<NodeId> {
    let found = KINDS.iter().find_map(|kind| configuration.child(bundle, kind));
    found.ok_or_else(|| {
        let id = configuration.id(bundle);
        let text = format!(
            "Bundle '{id}' uses unsupported container type, therefore it is not possible to set its container options. Supported container types are: {}",
            quoted(KINDS)
        );
        Told::default().refuse(text)
    })
}

/// `bundle update B [container …] [network …] [port-map (add …)|(delete ID…)]… [storage-map …]… [meta …]`.
pub fn update(configuration: &mut Configuration, words: &[String], force: bool) -> Result<Told> {
    let [id, rest @ ..] = words else { return Err(Failure::words()) };
    let change = Update::read(rest)?;
    let bundle = find(configuration, id)?;
    Told::of(|told| {
        change.check(configuration, bundle, force, told)?;
        told.passed()?;
        change.make(configuration, bundle)
    })
}

/// What an update changes.
#[derive(Default)]
struct Update {
    wanted: Wanted,
    /// Ids of mappings that go.
    without_ports: Vec<String>,
    without_storage: Vec<String>,
}

impl Update {
    fn read(words: &[String]) -> Result<Update> {
        let mut update = Update::default();
        for (keyword, words) in parts(words)? {
            let (added, removed) = match keyword {
                "container" => {
                    update.wanted.container = pairs(&words)?;
                    continue;
                }
                "network" => {
                    update.wanted.network = pairs(&words)?;
                    continue;
                }
                "meta" => {
                    update.wanted.meta = pairs(&words)?;
                    continue;
                }
                "port-map" => (&mut update.wanted.ports, &mut update.without_ports),
                _ => (&mut update.wanted.storage, &mut update.without_storage),
            };
            match words.split_first().map(|(verb, rest)| (verb.as_str(), rest)) {
                Some(("add", rest @ [_, ..])) => added.push(pairs(rest)?),
                Some(("delete" | "remove", ids @ [_, ..])) => removed.extend(ids.iter().cloned()),
                _ => {
                    return Err(format!(
                        "When using '{keyword}' you must specify either 'add' and options or either of 'delete' or 'remove' and id(s)"
                    )
                    .into());
                }
            }
        }
        Ok(update)
    }

    fn check(
        &self,
        configuration: &Configuration,
        bundle: NodeId,
        force: bool,
        told: &mut Told,
    ) -> Result<()> {
        let ids = BTreeSet::new();
        let mut checks = Checks { configuration, is_update: true, force, ids };
        if !self.wanted.container.is_empty() {
            let present = container(configuration, bundle)?;
            checks.container(&self.wanted.container, told);
            self.refuse_both_names(configuration, present, told);
        }
        checks.network(&self.wanted.network, told);
        checks.is_update = false;
        self.wanted.ports.iter().for_each(|port| checks.port(port, told));
        self.wanted.storage.iter().for_each(|storage| checks.storage(storage, told));
        for (kind, tag, ids) in [
            ("port-map", "port-mapping", &self.without_ports),
            ("storage-map", "storage-mapping", &self.without_storage),
        ] {
            for id in ids.iter().filter(|id| mapping(configuration, bundle, tag, id).is_none()) {
                told.object(match configuration.by_id(id) {
                    Some(_) => format!("'{id}' is not a {kind}"),
                    None => format!("there is no {kind} '{id}' in the bundle '{}'", configuration.id(bundle)),
                });
            }
        }
        Ok(())
    }

    /// The old name of an option beside the new one.
    fn refuse_both_names(&self, configuration: &Configuration, container: NodeId, told: &mut Told) {
        for (wanted, other) in [("masters", "promoted-max"), ("promoted-max", "masters")] {
            let is_set = value(&self.wanted.container, wanted).is_some_and(|value| !value.is_empty());
            let stays = configuration.document.attribute(container, other).is_some()
                && value(&self.wanted.container, other) != Some("");
            if is_set && stays {
                told.object(format!(
                    "Cannot set container option '{wanted}' because container option '{other}' is already set"
                ));
            }
        }
    }

    fn make(&self, configuration: &mut Configuration, bundle: NodeId) -> Result<()> {
        let id = configuration.id(bundle).to_owned();
        if !self.wanted.container.is_empty() {
            let element = container(configuration, bundle)?;
            set(configuration, element, &self.wanted.container);
        }
        let gone = [("port-mapping", &self.without_ports), ("storage-mapping", &self.without_storage)];
        for (tag, ids) in gone {
            for id in ids {
                if let Some(element) = mapping(configuration, bundle, tag, id) {
                    configuration.document.remove(element);
                }
            }
        }
        if !self.wanted.network.is_empty() || !self.wanted.ports.is_empty() {
            let element = network(configuration, bundle);
            set(configuration, element, &self.wanted.network);
            self.wanted.ports.iter().for_each(|port| add_port(configuration, element, &id, port));
        }
        self.wanted.storage.iter().for_each(|storage| add_storage(configuration, bundle, &id, storage));
        configuration.put_values(bundle, "meta_attributes", Place::First, &self.wanted.meta);
        Ok(())
    }
}

fn mapping(configuration: &Configuration, bundle: NodeId, tag: &str, id: &str) -> Option<NodeId> {
    let mut inside = configuration.descendants(bundle).into_iter();
    inside.find(|element| configuration.name(*element) == tag && configuration.id(*element) == id)
}

fn network(configuration: &mut Configuration, bundle: NodeId) -> NodeId {
    if let Some(network) = configuration.child(bundle, "network") {
        return network;
    }
    // right behind the container
    configuration.document.insert_element(bundle, 1, "network")
}

fn add_port(configuration: &mut Configuration, network: NodeId, bundle: &str, settings: &Pairs) {
    let what = value(settings, "port").or(value(settings, "range")).unwrap_or_default();
    let id = match value(settings, "id") {
        Some(id) => id.to_owned(),
        None => configuration.free_id(&format!("{bundle}-port-map-{what}")),
    };
    let element = configuration.document.append_element(network, "port-mapping");
    set_mapping(configuration, element, &id, settings);
}

fn add_storage(configuration: &mut Configuration, bundle_element: NodeId, bundle: &str, settings: &Pairs) {
    let id = match value(settings, "id") {
        Some(id) => id.to_owned(),
        None => configuration.free_id(&format!("{bundle}-storage-map")),
    };
    let storage = match configuration.child(bundle_element, "storage") {
        Some(storage) => storage,
        None => {
            let before = configuration.children(bundle_element);
            let is_before = |child: &&NodeId| {
                matches!(configuration.name(**child), "docker" | "podman" | "rkt" | "network")
            };
            let place = before.iter().take_while(is_before).count();
            configuration.document.insert_element(bundle_element, place, "storage")
        }
    };
    let element = configuration.document.append_element(storage, "storage-mapping");
    set_mapping(configuration, element, &id, settings);
}

fn set_mapping(configuration: &mut Configuration, element: NodeId, id: &str, settings: &[(String, String)]) {
    configuration.document.set_attribute(element, "id", id);
    set(configuration, element, settings);
}

fn set(configuration: &mut Configuration, element: NodeId, settings: &[(String, String)]) {
    for (name, value) in settings.iter().filter(|(name, _)| name != "id") {
        if value.is_empty() {
            configuration.document.remove_attribute(element, name);
        } else {
            configuration.document.set_attribute(element, name, value);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(text: &str) -> Vec<String> {
        text.split_whitespace().map(str::to_owned).collect()
    }

    fn resources(configuration: &Configuration) -> String {
        let text = configuration.document.to_string();
        text.split_once("<resources>").unwrap().1.split_once("</resources>").unwrap().0.to_owned()
    }

    #[test]
    fn a_bundle_is_made_and_changed() {
        let mut cib = Configuration::new(xml::Document::parse("<cib><configuration/></cib>").unwrap());
        let line = "B container podman image=web:1 replicas=2 network ip-range-start=10.0.0.5 port-map port=80 \
                    storage-map source-dir=/srv target-dir=/var/www meta target-role=Stopped";
        create(&mut cib, &words(line), &Options::default()).unwrap();
        assert_eq!(
            resources(&cib),
            r#"<bundle id="B"><podman image="web:1" replicas="2"/><network ip-range-start="10.0.0.5"><port-mapping id="B-port-map-80" port="80"/></network><storage><storage-mapping id="B-storage-map" source-dir="/srv" target-dir="/var/www"/></storage><meta_attributes id="B-meta_attributes"><nvpair id="B-meta_attributes-target-role" name="target-role" value="Stopped"/></meta_attributes></bundle>"#
        );
        let line = "B container image=web:2 port-map add range=8000-8010 port-map delete B-port-map-80";
        update(&mut cib, &words(line), false).unwrap();
        let text = resources(&cib);
        assert!(
            text.contains("web:2") && text.contains("B-port-map-8000-8010") && !text.contains("map-80\""),
            "{text}"
        );
        let line = "B container image=web:3 port-map port=443";
        reset(&mut cib, &words(line), &Options::default()).unwrap();
        assert_eq!(
            resources(&cib),
            r#"<bundle id="B"><podman image="web:3"/><network><port-mapping id="B-port-map-443" port="443"/></network><storage/><meta_attributes id="B-meta_attributes"/></bundle>"#
        );
        let refused = create(&mut cib, &words("C container jail image=x"), &Options::default()).unwrap_err();
        let text = refused.text("");
        assert!(
            text.contains("'jail' is not a valid container type value, use 'docker', 'podman', 'rkt'"),
            "{text}"
        );
    }
}
