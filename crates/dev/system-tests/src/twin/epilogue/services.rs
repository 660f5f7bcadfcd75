//! The services in a status, and what the scheduler would make of them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;
use std::{fs, io};

use xml::{Document, Element};

/// By the id of their primitive. Fence devices and connections to remote nodes are no services.
pub type Services = BTreeMap<String, Service>;

#[derive(Debug, Clone, Default)]
pub struct Service {
    /// Its own id, or that of the clone or group around it.
    pub outermost: String,
    /// The instances that run and have not failed. The promoted ones come first.
    pub running: Vec<Instance>,
    /// How many instances there may be.
    pub limit: usize,
    pub is_disabled: bool,
    pub is_unmanaged: bool,
}

impl Service {
    /// One for each instance, and one more if it is promoted.
    pub fn strength(&self) -> usize {
        self.running.iter().map(|one| 1 + usize::from(one.is_promoted)).sum()
    }
}

#[derive(Debug, Clone)]
pub struct Instance {
    pub name: String,
    pub outermost: String,
    pub node: String,
    pub is_promoted: bool,
}

impl Instance {
    /// Whether its node has it there, in at least this role.
    pub fn is_in(&self, services: &Services) -> bool {
        let mut others = services.get(&self.name).into_iter().flat_map(|service| &service.running);
        others.any(|other| other.node == self.node && (other.is_promoted || !self.is_promoted))
    }
}

/// Reads an element with the child `resources`.
pub fn services(status: Element<'_>) -> Services {
    // `crm_simulate` follows Pacemaker, for which a recovered instance has failed again once it is demoted
    let is_forecast = status.name() == "revised_cluster_status";
    let mut services = Services::new();
    for outermost in status.child("resources").into_iter().flat_map(Element::children) {
        for one in outermost.descendants() {
            let (text, is) =
                (|name| one.attr(name).unwrap_or_default(), |name| one.attr(name) == Some("true"));
            let agent = text("resource_agent");
            if one.name() != "resource" || agent.starts_with("stonith:") || agent.ends_with(":remote") {
                continue;
            }
            let service = services.entry(text("id").to_owned()).or_default();
            outermost.attr("id").unwrap_or_default().clone_into(&mut service.outermost);
            service.limit += usize::from(!is("orphaned"));
            service.is_disabled |= text("target_role").eq_ignore_ascii_case("stopped");
            service.is_unmanaged |= !is("managed") || is("blocked");
            let has_failed = is("failed") && (!is_forecast || is("blocked"));
            if !has_failed && text("role") != "Stopped" {
                let is_promoted = matches!(text("role"), "Promoted" | "Master");
                for node in one.children().filter_map(|node| node.attr("name")) {
                    let [name, outermost, node] = [text("id"), &service.outermost, node].map(str::to_owned);
                    service.running.push(Instance { name, outermost, node, is_promoted });
                }
                service.running.sort_by_key(|one| (!one.is_promoted, one.node.clone()));
            }
        }
    }
    services
}

/// The first service that has less in `after`.
pub fn loser<'a>(before: &'a Services, after: &Services) -> Option<&'a String> {
    let has_less =
        |(name, old): &(&String, &Service)| after.get(*name).map_or(0, Service::strength) < old.strength();
    before.iter().find(has_less).map(|(name, _)| name)
}

/// The answer of `crm_simulate`, which knows nothing of the interlock's proofs.
pub struct Forecast {
    pub services: Services,
    /// The resources with any action, without the numbers of instances.
    pub touched: BTreeSet<String>,
    pub fences: bool,
}

impl Forecast {
    pub fn of(binary: &Path, cib: &Document, failing: &[Instance]) -> io::Result<Forecast> {
        let file = tempfile::NamedTempFile::new()?;
        fs::write(&file, cib.to_string())?;
        let mut command = Command::new(binary);
        command.args(["crm_simulate", "--simulate", "--output-as=xml"]);
        for Instance { name, node, is_promoted, .. } in failing {
            // as `crm_resource --fail` records it
            command.arg(format!("--op-inject={name}_asyncmon_0@{node}={}", if *is_promoted { 9 } else { 1 }));
        }
        let output = command.arg("--xml-file").arg(file.path()).output()?;
        let text = String::from_utf8_lossy(&output.stdout);
        Forecast::parse(&text)
            .filter(|_| output.status.success())
            .ok_or_else(|| io::Error::other(format!("{command:?}: {}: {text}", output.status)))
    }

    pub fn touches(&self, instance: &Instance) -> bool {
        self.touched.contains(primitive(&instance.name))
    }

    fn parse(text: &str) -> Option<Forecast> {
        let document = Document::parse(text).ok()?;
        let root = document.root_element();
        let actions = || root.child("transition").into_iter().flat_map(Element::children);
        Some(Forecast {
            services: services(root.child("revised_cluster_status")?),
            touched: actions().filter_map(|one| Some(primitive(one.attr("resource")?).to_owned())).collect(),
            fences: actions().any(|one| one.name() == "fencing_action" && one.attr("op") != Some("on")),
        })
    }
}

/// Without the number of an instance.
fn primitive(name: &str) -> &str {
    name.split(':').next().unwrap_or_default()
}
