//! `--list-cts`: resources and colocations as the reference's test suite for whole clusters reads them. Its last two
//! columns are flags of the reference's own; what that suite looks at of them is here.

use commands::Problem;
use commands::output::Output;
use view::status::monitor::primitives_of;
use view::status::{BundleStatus, Common, PrimitiveStatus, ResourceStatus};

use super::Call;

const MANAGED: u64 = 0x2;
const UNIQUE: u64 = 0x20;
const PROMOTABLE: u64 = 0x80;
/// Every resource that has been read.
const ALWAYS: u64 = 0x8100;
const FAILED: u64 = 0x11000;
const NEEDS_QUORUM: u64 = 0x1000_0000;
const NEEDS_FENCING: u64 = 0x2000_0000;

pub fn list(call: &Call<'_>, out: &mut Output) -> Result<u8, Problem> {
    let needs = if call.outlook.fencing_enabled { NEEDS_FENCING } else { NEEDS_QUORUM };
    let mut lines = Lines { call, needs, out };
    for resource in &call.status().resources {
        lines.resource(resource, "NA", UNIQUE);
    }
    lines.constraints();
    Ok(0)
}

struct Lines<'l, 'c> {
    call: &'l Call<'c>,
    /// What must be there before a resource starts.
    needs: u64,
    out: &'l mut Output,
}

impl Lines<'_, '_> {
    fn resource(&mut self, resource: &ResourceStatus, parent: &str, kind: u64) {
        let nodes = primitives_of(resource).into_iter().find_map(|part| part.nodes.first());
        let host = nodes.map_or("NA", |on| &*on.name);
        match resource {
            ResourceStatus::Primitive(it) => self.primitive(it, parent, kind),
            ResourceStatus::Group(it) => {
                self.collective("group", &it.common, parent, host, kind);
                it.members.iter().for_each(|member| self.primitive(member, &it.common.id, kind));
            }
            ResourceStatus::Clone(it) => {
                let unique = if it.unique { UNIQUE } else { 0 };
                let kind = unique | if it.promotable { PROMOTABLE } else { 0 };
                self.collective("clone", &it.common, parent, host, kind);
                it.instances.iter().for_each(|one| self.resource(&one.resource, &it.common.id, kind));
            }
            ResourceStatus::Bundle(it) => self.bundle(it, parent, host),
        }
    }

    fn bundle(&mut self, it: &BundleStatus, parent: &str, host: &str) {
        self.collective("bundle", &it.common, parent, host, 0);
        for part in it.replicas.iter().flat_map(|replica| replica.parts()) {
            self.primitive(part, &it.common.id, UNIQUE);
        }
    }

    fn collective(&mut self, tag: &str, common: &Common, parent: &str, host: &str, kind: u64) {
        let flags = self.flags(common, kind);
        let id = &common.id;
        self.line(&format!("{tag} {id} {id} {parent} NA (null) (null) {host} 1 {flags} {flags:#018x}"));
    }

    fn primitive(&mut self, it: &PrimitiveStatus, parent: &str, kind: u64) {
        let flags = self.flags(&it.common, kind);
        let mut agent = it.agent.splitn(3, ':');
        let (class, second, third) = (agent.next().unwrap_or_default(), agent.next(), agent.next());
        let (provider, name) = if class == "ocf" { (second, third) } else { (None, second) };
        let host = it.nodes.first().map_or("NA", |on| &*on.name);
        let needs_quorum = u8::from(class != "stonith");
        self.line(&format!(
            "primitive {} {} {parent} {} {class} {} {host} {needs_quorum} {flags} {flags:#018x}",
            it.common.id,
            it.common.name,
            provider.unwrap_or("NA"),
            name.unwrap_or_default(),
        ));
    }

    fn flags(&self, common: &Common, kind: u64) -> u64 {
        let managed = if common.managed { MANAGED } else { 0 };
        let failed = if common.failed && !common.failure_ignored { FAILED } else { 0 };
        ALWAYS | self.needs | kind | managed | failed
    }

    fn line(&mut self, text: &str) {
        self.out.info(format!("Resource: {text}"));
    }

    fn constraints(&mut self) {
        let root = self.call.document.root_element();
        let section = root.child("configuration").and_then(|it| it.child("constraints"));
        for it in section.iter().flat_map(|section| section.children_named("rsc_colocation")) {
            let get = |name: &str| it.attr(name).unwrap_or("NA");
            if it.attr("rsc").is_some() {
                self.out.info(format!(
                    "Constraint rsc_colocation {} {} {} {} {} {}",
                    get("id"),
                    get("rsc"),
                    get("with-rsc"),
                    get("score"),
                    get("rsc-role"),
                    get("with-rsc-role")
                ));
            }
        }
    }
}
