//! `pcs cluster node add-remote`, `add-guest` and their removal: the part that the configuration has in it.

use change::catalog::{AdvertisedAction, AgentMetadata, AgentName, Catalog, NoMetadata, Parameter};
use change::sets::Place;
use change::{Change, Configuration};
use xml::NodeId;

use super::given::{check_names, check_new_id};
use super::resource;
use super::wording::{Told, apply, quoted};
use super::words::{Failure, Options, Result, pairs_as_given};

/// What describes a guest node among the meta attributes of what it runs in.
const GUEST: [&str; 3] = ["remote-addr", "remote-connect-timeout", "remote-port"];

/// The catalogue, and what a connection to a remote node has, which is no program.
struct WithConnections<'a>(&'a dyn Catalog);

impl Catalog for WithConnections<'_> {
    fn find(&self, kind: &str) -> Vec<AgentName> {
        self.0.find(kind)
    }

    fn metadata(&self, agent: &AgentName) -> std::result::Result<AgentMetadata, NoMetadata> {
        if agent.to_string() == "ocf:pacemaker:remote" { Ok(connection()) } else { self.0.metadata(agent) }
    }

    fn list(&self) -> Vec<AgentName> {
        self.0.list()
    }
}

fn connection() -> AgentMetadata {
    let parameter = |name: &str| Parameter { name: name.to_owned(), ..Parameter::default() };
    let action = |(name, interval, timeout): (&str, &str, &str)| {
        let attributes = [("interval", interval), ("timeout", timeout)];
        let attributes = attributes.map(|(name, value)| (name.to_owned(), value.to_owned())).to_vec();
        AdvertisedAction { name: name.to_owned(), attributes }
    };
    let actions = [
        ("start", "0s", "60s"),
        ("stop", "0s", "60s"),
        ("reload", "0s", "60s"),
        ("reload-agent", "0s", "60s"),
        ("monitor", "60s", "30s"),
        ("migrate_to", "0s", "60s"),
        ("migrate_from", "0s", "60s"),
    ];
    AgentMetadata {
        parameters: ["port", "reconnect_interval", "server"].map(parameter).to_vec(),
        actions: actions.map(action).to_vec(),
        ..AgentMetadata::default()
    }
}

const ON_A_FILE: &str = "because the command does not run on a live cluster (e.g. -f was used)";

/// What is left to do on the host, which this command does not reach.
pub fn left_to_do(node: &str, is_file: bool) -> Told {
    let mut told = Told::default();
    let why = if is_file { ON_A_FILE } else { "because the host is not known to pcs (see 'pcs host auth')" };
    told.stderr.push(format!(
        "Distribution of 'pacemaker authkey' to '{node}' was skipped {why}. Please, distribute the file(s) manually."
    ));
    told.stderr.push(format!(
        "Running action(s) 'pacemaker_remote enable', 'pacemaker_remote start' on '{node}' was skipped {why}. Please, run the action(s) manually."
    ));
    told
}

/// What is not looked at where only a file is changed.
fn tell_of_unchecked(options: &Options, told: &mut Told) {
    if options.file.is_some() {
        told.stderr
            .push(format!("Unable to check if there is a conflict with nodes set in corosync {ON_A_FILE}"));
    }
}

/// What is left to do on a host that is no node any more.
fn tell_of_the_end(node: &str, options: &Options, told: &mut Told) {
    if options.file.is_none() {
        return;
    }
    told.stderr.push(format!(
        "Running action(s) 'pacemaker_remote disable', 'pacemaker_remote stop' on '{node}' was skipped {ON_A_FILE}. Please, run the action(s) manually."
    ));
    told.stderr.push(format!(
        "Removing 'pacemaker authkey' from '{node}' was skipped {ON_A_FILE}. Please, remove the file(s) manually."
    ));
}

fn tell_of_address(node: &str, address: &str, told: &mut Told) {
    told.stderr.push(format!("No addresses specified for host '{node}', using '{address}'"));
}

/// `add-remote NAME [ADDRESS] [parameters] [op …] [meta …]`. `known`: the address from `pcs host auth`.
pub fn add_remote(
    configuration: &mut Configuration,
    catalog: &dyn Catalog,
    words: &[String],
    known: Option<&str>,
    options: &Options,
) -> Result<Told> {
    let [name, rest @ ..] = words else { return Err(Failure::words()) };
    let (address, rest) = match rest {
        [address, rest @ ..] if !address.contains('=') && !matches!(address.as_str(), "op" | "meta") => {
            (Some(address), rest)
        }
        rest => (None, rest),
    };
    if rest.iter().any(|word| word.starts_with("server=")) {
        return Err("invalid resource option 'server', give the address after the node name".into());
    }
    let mut line = vec![name.clone(), "ocf:pacemaker:remote".to_owned()];
    line.push(format!("server={}", address.map(String::as_str).or(known).unwrap_or(name)));
    line.extend(rest.iter().cloned());
    Told::of(|told| {
        tell_of_unchecked(options, told);
        if address.is_none() {
            tell_of_address(name, known.unwrap_or(name), told);
        }
        check_new_id(configuration, name, "node name", told);
        told.passed()?;
        told.add(resource::create_connection(configuration, &WithConnections(catalog), &line, options)?);
        Ok(())
    })
}

/// `add-guest NAME RESOURCE [remote-addr=…] [remote-port=…] [remote-connect-timeout=…]`.
pub fn add_guest(
    configuration: &mut Configuration,
    words: &[String],
    known: Option<&str>,
    options: &Options,
) -> Result<Told> {
    let [name, id, rest @ ..] = words else { return Err(Failure::words()) };
    let mut given = pairs_as_given(rest)?;
    Told::of(|told| {
        tell_of_unchecked(options, told);
        if !given.iter().any(|(name, _)| name == "remote-addr") {
            tell_of_address(name, known.unwrap_or(name), told);
            given.push(("remote-addr".to_owned(), known.unwrap_or(name).to_owned()));
        }
        let resource = configuration.resource(id);
        match resource.map(|resource| configuration.name(resource)) {
            None => told.object(format!("resource '{id}' does not exist")),
            Some("primitive") => {}
            Some(_) => told.object(format!("'{id}' is not a resource")),
        }
        if resource.is_some_and(|resource| configuration.meta(resource, "remote-node").is_some()) {
            told.object(format!("the resource '{id}' is already a guest node"));
        }
        check_names(&given, &GUEST, "guest ", None, told);
        check_guest(&given, told);
        told.passed()?;
        given.push(("remote-node".to_owned(), name.clone()));
        given.sort();
        if let Some(resource) = resource {
            configuration.put_values(resource, "meta_attributes", Place::First, &given);
        }
        Ok(())
    })
}

fn check_guest(given: &[(String, String)], told: &mut Told) {
    for (name, value) in given {
        let expected = match name.as_str() {
            "remote-port" if value.parse::<u16>().ok().is_none_or(|port| port == 0) => {
                "a port number (1..65535)"
            }
            "remote-connect-timeout" if cib::value::parse_interval(value).is_none() => {
                "time interval (e.g. 1, 2s, 3m, 4h, ...)"
            }
            _ => continue,
        };
        told.object(format!("'{value}' is not a valid {name} value, use {expected}"));
    }
}

/// `remove-guest NAME|ADDRESS|RESOURCE`: what it runs in is an ordinary resource again.
pub fn remove_guest(configuration: &mut Configuration, wanted: &str, options: &Options) -> Result<Told> {
    let is_meant = |resource: &NodeId| {
        let meta = |name: &str| configuration.meta(*resource, name);
        meta("remote-node").is_some_and(|node| {
            node == wanted
                || meta("remote-addr").as_deref() == Some(wanted)
                || configuration.id(*resource) == wanted
        })
    };
    let found: Vec<NodeId> = configuration.resources().into_iter().filter(is_meant).collect();
    if found.is_empty() {
        return Err(format!("guest node '{wanted}' does not appear to exist in configuration").into());
    }
    let none: Vec<(String, String)> =
        GUEST.iter().chain(&["remote-node"]).map(|name| ((*name).to_owned(), String::new())).collect();
    let mut told = refuse_several(wanted, found.iter().map(|it| configuration.id(*it)).collect(), options)?;
    for resource in found {
        let node = configuration.meta(resource, "remote-node").unwrap_or_default();
        tell_of_the_end(&node, options, &mut told);
        configuration.put_values(resource, "meta_attributes", Place::Last, &none);
    }
    Ok(told)
}

/// `remove-remote NAME|ADDRESS`: its connection goes, with what refers to it.
pub fn remove_remote(configuration: &mut Configuration, wanted: &str, options: &Options) -> Result<Told> {
    let is_meant = |resource: &NodeId| {
        let is = |name: &str, value: &str| configuration.attribute(*resource, name) == value;
        is("class", "ocf")
            && is("provider", "pacemaker")
            && is("type", "remote")
            && (configuration.id(*resource) == wanted
                || configuration.parameter(*resource, "server").as_deref() == Some(wanted))
    };
    let found = configuration.resources().into_iter().filter(is_meant);
    let resources: Vec<String> = found.map(|resource| configuration.id(resource).to_owned()).collect();
    if resources.is_empty() {
        return Err(format!("remote node '{wanted}' does not appear to exist in configuration").into());
    }
    let mut told = refuse_several(wanted, crate::strs(&resources), options)?;
    resources.iter().for_each(|node| tell_of_the_end(node, options, &mut told));
    told.add(apply(configuration, &Change::DeleteResources { resources }, false)?);
    Ok(told)
}

/// The name of one node may be the address of another.
fn refuse_several(wanted: &str, resources: Vec<&str>, options: &Options) -> Result<Told> {
    Told::of(|told| {
        if resources.len() > 1 {
            told.object_unless(
                options.force,
                format!("more than one resource for '{wanted}' found: {}", quoted(resources)),
            );
        }
        told.passed()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_virtual_machine_becomes_a_node_and_back() {
        let text = "<cib><configuration><resources><primitive id='vm' class='ocf' provider='x' type='y'/></resources></configuration></cib>";
        let mut cib = Configuration::new(xml::Document::parse(text).unwrap());
        let words: Vec<String> = ["guest", "vm", "remote-port=5"].map(str::to_owned).to_vec();
        add_guest(&mut cib, &words, None, &Options::default()).unwrap();
        let vm = cib.resource("vm").unwrap();
        assert_eq!(cib.meta(vm, "remote-node").as_deref(), Some("guest"));
        assert_eq!(cib.meta(vm, "remote-addr").as_deref(), Some("guest"));
        assert!(add_guest(&mut cib, &words, None, &Options::default()).is_err(), "it is one already");
        remove_guest(&mut cib, "guest", &Options::default()).unwrap();
        assert_eq!(cib.meta(vm, "remote-node"), None);
        assert!(remove_guest(&mut cib, "guest", &Options::default()).is_err());
    }
}
