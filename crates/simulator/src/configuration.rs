//! Random configurations, and what each of them promises of a whole cluster that nothing disturbs any more.

use std::fmt::Write as _;

use crate::demo;
use crate::faults::Edition;
use crate::invariants::{Order, Watch};
use random::Random;

/// A service that needs a ticket.
pub const TICKETED: &str = "lease";

/// The ticket.
pub const TICKET: &str = "site-a";

/// A configuration with its promises.
#[derive(Clone, Debug, Default)]
pub struct Configuration {
    /// The configuration section.
    pub text: String,
    /// Resources that are active once, those of one entry on one host.
    pub together: Vec<Vec<&'static str>>,
    /// Clones with an instance on each host.
    pub everywhere: Vec<&'static str>,
    /// Those of them of which one instance is promoted.
    pub promotable: Vec<&'static str>,
    /// Fence devices that must all have switched a host off before it is: it has a power supply for each.
    pub supplies: Vec<&'static str>,
    /// Messaging gives either of two hosts quorum (`two_node`).
    pub two_node: bool,
    /// What runs only while something else does.
    pub orders: Vec<Order>,
    /// Without quorum nothing starts.
    pub needs_quorum: bool,
    /// Without quorum what runs goes on, and is moved.
    pub freezes: bool,
    pub remotes: Vec<RemoteNode>,
    /// What an administrator may have second thoughts about.
    pub tops: Vec<Top>,
}

/// A resource that is in no other.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Top {
    /// The name of its element.
    pub tag: &'static str,
    pub id: &'static str,
    /// The first primitive in it.
    pub first: &'static str,
}

/// A node that is no member.
#[derive(Clone, Copy, Debug)]
pub struct RemoteNode {
    pub name: &'static str,
    /// Of a guest: the resource that starts it.
    pub launcher: Option<&'static str>,
}

impl Configuration {
    /// The demonstration's, with its database or without.
    #[must_use]
    pub fn demo(database: bool) -> Configuration {
        let text = if database { demo::with_database() } else { demo::CONFIGURATION.to_owned() };
        let clones = if database { vec!["db"] } else { Vec::new() };
        Configuration {
            text,
            together: vec![demo::RESOURCES.to_vec()],
            everywhere: clones.clone(),
            promotable: clones,
            ..Configuration::default()
        }
    }

    /// One for so many hosts, out of several thousand: the demonstration's group, and around it by chance what clusters
    /// are made of.
    #[must_use]
    pub fn draw(edition: Edition, hosts: u32, random: &mut Random) -> Configuration {
        let mut parts = Configuration::draw_parts(hosts, random);
        if edition >= Edition::Hosts && random.chance(20) {
            parts.ticketed();
        }
        let has_machines = edition == Edition::Machines;
        if has_machines || edition >= Edition::Remotes && random.chance(35) {
            parts.remotes(has_machines, random);
        }
        if has_machines || edition >= Edition::Wishes && random.chance(60) {
            parts.machine(random);
        }
        parts.finish()
    }

    /// Fifty resources for five hosts.
    #[must_use]
    pub fn large() -> Configuration {
        let mut parts = Parts::default();
        parts.option("stonith-enabled", "true");
        parts.device("fence", "fence_list", &[]);
        parts.site();
        parts.resources.extend((1..=47).map(|number| Parts::primitive(&format!("r{number}"), "Dummy", "")));
        parts.finish()
    }

    /// What is looked at while a cluster with it runs.
    #[must_use]
    pub fn watch(&self) -> Watch {
        Watch {
            exclusive: self.together.iter().flatten().copied().collect(),
            orders: self.orders.clone(),
            needs_quorum: self.needs_quorum,
            freezes: self.freezes,
            is_on: true,
            ..Watch::default()
        }
    }

    fn draw_parts(hosts: u32, random: &mut Random) -> Parts {
        let mut parts = Parts::default();
        parts.options(hosts, random);
        parts.devices(hosts, random);
        parts.site();
        for (percent, add) in [
            (40, Parts::database as fn(&mut Parts, &mut Random)),
            (40, Parts::storage),
            (40, Parts::application),
            (40, Parts::batch),
            (30, Parts::single),
        ] {
            if random.chance(percent) {
                add(&mut parts, random);
            }
        }
        parts
    }
}

/// A configuration in the making.
#[derive(Default)]
struct Parts {
    options: String,
    resources: String,
    constraints: String,
    topology: String,
    made: Configuration,
}

impl Parts {
    fn option(&mut self, name: &str, value: &str) {
        let _ = write!(self.options, "<nvpair id='opt-{name}' name='{name}' value='{value}'/>");
    }

    fn options(&mut self, hosts: u32, random: &mut Random) {
        self.option("stonith-enabled", "true");
        self.made.two_node = hosts == 2 && random.chance(60);
        let policies: &[&str] = match hosts {
            2 if !self.made.two_node => &["ignore"],
            _ => &["stop", "stop", "stop", "freeze", "demote", "suicide"],
        };
        let policy = random.pick(policies).copied().unwrap_or("stop");
        self.option("no-quorum-policy", policy);
        self.made.needs_quorum = matches!(policy, "stop" | "demote");
        self.made.freezes = policy == "freeze";
        if random.chance(20) {
            self.option("priority-fencing-delay", "4s");
        }
        if random.chance(20) {
            self.option("concurrent-fencing", "false");
        }
        if random.chance(20) {
            self.option("stonith-action", "off");
        }
        if random.chance(10) {
            self.option("transition-delay", "1s");
        }
    }

    fn device(&mut self, id: &str, agent: &str, parameters: &[(&str, &str)]) {
        let _ = write!(
            self.resources,
            "<primitive id='{id}' class='stonith' type='{agent}'><instance_attributes id='{id}-params'>"
        );
        for (name, value) in parameters {
            let _ = write!(self.resources, "<nvpair id='{id}-{name}' name='{name}' value='{value}'/>");
        }
        let _ = write!(
            self.resources,
            "</instance_attributes><operations><op id='{id}-monitor' name='monitor' interval='60s' timeout='20s'/>\
             </operations></primitive>"
        );
    }

    /// One device for all hosts, one for each, two in turn, or two that both have to act.
    fn devices(&mut self, hosts: u32, random: &mut Random) {
        let names: Vec<String> = (1..=hosts).map(|host| format!("node{host}")).collect();
        let all = names.join(" ");
        let delay = ["0s", "0s", "0s", "1s", "6s"][random.between(0, 4) as usize];
        let parameters = [("pcmk_host_list", all.as_str()), ("pcmk_delay_base", delay)];
        match random.between(0, 5) {
            0 | 1 => self.device("fence", "fence_demo", &parameters),
            2 => self.device("fence", "fence_list", &parameters[1..]),
            3 => {
                for name in &names {
                    let id = format!("fence-{name}");
                    self.device(&id, "fence_demo", &[("pcmk_host_list", name)]);
                    let _ = write!(
                        self.constraints,
                        "<rsc_location id='{id}-elsewhere' rsc='{id}' node='{name}' score='-INFINITY'/>"
                    );
                }
            }
            4 => {
                self.device("fence", "fence_demo", &parameters);
                self.device("second", "fence_demo", &parameters);
                self.levels(&["fence", "second"]);
            }
            _ => {
                self.device("fence", "fence_demo", &parameters);
                self.device("second", "fence_demo", &parameters[..1]);
                self.levels(&["fence,second"]);
                self.made.supplies = vec!["fence", "second"];
            }
        }
    }

    fn levels(&mut self, levels: &[&str]) {
        for (index, devices) in (1..).zip(levels) {
            let _ = write!(
                self.topology,
                "<fencing-level id='level-{index}' target-pattern='^node' index='{index}' devices='{devices}'/>"
            );
        }
    }

    fn primitive(id: &str, agent: &str, more: &str) -> String {
        format!(
            "<primitive id='{id}' class='ocf' provider='systole' type='{agent}'>{more}<operations>\
             <op id='{id}-start' name='start' interval='0s' timeout='20s'/>\
             <op id='{id}-stop' name='stop' interval='0s' timeout='20s'/>\
             <op id='{id}-monitor' name='monitor' interval='10s' timeout='20s'/></operations></primitive>"
        )
    }

    /// A primitive by itself, which is active once.
    fn service(&mut self, id: &'static str, more: &str) {
        self.resources += &Parts::primitive(id, "Dummy", more);
        self.made.tops.push(Top { tag: "primitive", id, first: id });
    }

    fn group(&mut self, id: &'static str, members: &[&'static str]) {
        self.made.tops.push(Top { tag: "group", id, first: members[0] });
        let primitives: String = members.iter().map(|id| Parts::primitive(id, "Dummy", "")).collect();
        let _ = write!(self.resources, "<group id='{id}'>{primitives}</group>");
        self.made.together.push(members.to_vec());
        for pair in members.windows(2) {
            self.order(pair[0], pair[1], true);
        }
    }

    fn order(&mut self, first: &'static str, then: &'static str, together: bool) {
        self.made.orders.push(Order { first, then, promoted: false, together });
    }

    fn clone_of(&mut self, id: &str, meta: &[(&str, &str)], primitive: &str) {
        let meta = meta
            .iter()
            .map(|(name, value)| format!("<nvpair id='{id}-{name}' name='{name}' value='{value}'/>"));
        let meta: String = meta.collect();
        let _ = write!(
            self.resources,
            "<clone id='{id}'><meta_attributes id='{id}-meta'>{meta}</meta_attributes>{primitive}</clone>"
        );
    }

    /// First `first`, then `then`; the second where the first is.
    fn after(&mut self, first: &str, then: &str, role: &str) {
        let (action, role) = match role {
            "" => (String::new(), String::new()),
            role => {
                (" first-action='promote' then-action='start'".to_owned(), format!(" with-rsc-role='{role}'"))
            }
        };
        let _ = write!(
            self.constraints,
            "<rsc_order id='{first}-{then}' first='{first}' then='{then}'{action}/>\
             <rsc_colocation id='{then}-{first}' rsc='{then}' with-rsc='{first}'{role} score='INFINITY'/>"
        );
    }

    /// What the faults know.
    fn site(&mut self) {
        self.group("site", &demo::RESOURCES);
        self.constraints.push_str(
            "<rsc_location id='site-node1' rsc='site' node='node1' score='60'/>\
             <rsc_location id='site-node2' rsc='site' node='node2' score='45'/>",
        );
    }

    /// A promotable clone, perhaps with an address beside the promoted instance.
    fn database(&mut self, random: &mut Random) {
        let notify = if random.chance(50) { "true" } else { "false" };
        let monitor =
            "<op id='db-monitor-promoted' name='monitor' role='Promoted' interval='11s' timeout='20s'/>";
        let primitive = Parts::primitive("db", "Stateful", "")
            .replace("</operations>", &format!("{monitor}</operations>"));
        self.clone_of("dbs", &[("promotable", "true"), ("notify", notify)], &primitive);
        self.made.tops.push(Top { tag: "clone", id: "dbs", first: "db" });
        self.made.everywhere.push("db");
        self.made.promotable.push("db");
        if random.chance(50) {
            self.service("db-address", "");
            self.made.together.push(vec!["db-address"]);
            self.after("dbs", "db-address", "Promoted");
            self.made.orders.push(Order { first: "db", then: "db-address", promoted: true, together: true });
        }
    }

    /// A clone on which the site depends.
    fn storage(&mut self, random: &mut Random) {
        let interleave = if random.chance(50) { "true" } else { "false" };
        self.clone_of("disks", &[("interleave", interleave)], &Parts::primitive("disk", "Dummy", ""));
        self.made.tops.push(Top { tag: "clone", id: "disks", first: "disk" });
        self.made.everywhere.push("disk");
        self.after("disks", "site", "");
        self.order("disk", "VIP", true);
    }

    /// Two services that belong together without a group.
    fn application(&mut self, random: &mut Random) {
        self.service("queue", "");
        self.service("worker", "");
        self.made.together.push(vec!["queue", "worker"]);
        self.after("queue", "worker", "");
        self.order("queue", "worker", true);
        if random.chance(50) {
            self.constraints
                .push_str("<rsc_order id='site-queue' first='site' then='queue' kind='Optional'/>");
        }
    }

    /// A group that stays away from the site, and may follow it.
    fn batch(&mut self, random: &mut Random) {
        self.group("batch", &["job1", "job2", "job3"]);
        let score = if random.chance(50) { "-INFINITY" } else { "-500" };
        let _ = write!(
            self.constraints,
            "<rsc_colocation id='batch-site' rsc='batch' with-rsc='site' score='{score}'/>"
        );
        if random.chance(50) {
            self.constraints.push_str("<rsc_order id='site-batch' first='site' then='batch'/>");
            self.order("WEB", "job1", false);
        }
    }

    /// A service that leaves after failures, and forgets them.
    fn single(&mut self, _: &mut Random) {
        let meta = "<meta_attributes id='single-meta'>\
                    <nvpair id='single-threshold' name='migration-threshold' value='2'/>\
                    <nvpair id='single-timeout' name='failure-timeout' value='60s'/></meta_attributes>";
        self.service("single", meta);
        self.made.together.push(vec!["single"]);
    }

    /// A service that migrates, perhaps on the storage.
    fn machine(&mut self, random: &mut Random) {
        self.service("machine", &migrating("machine"));
        self.made.together.push(vec!["machine"]);
        if self.made.everywhere.contains(&"disk") && random.chance(60) {
            self.after("disks", "machine", "");
            self.order("disk", "machine", true);
        }
    }

    /// A service that runs while the site has its ticket.
    fn ticketed(&mut self) {
        self.service(TICKETED, "");
        let _ = write!(
            self.constraints,
            "<rsc_ticket id='{TICKETED}-{TICKET}' rsc='{TICKETED}' ticket='{TICKET}' loss-policy='stop'/>"
        );
        self.made.together.push(vec![TICKETED]);
    }

    /// A remote node, perhaps a guest too, each with a service that prefers it and may run anywhere.
    /// `migrates`: that service does.
    fn remotes(&mut self, migrates: bool, random: &mut Random) {
        self.device("pdu", "fence_demo", &[("pcmk_host_list", "far")]);
        self.resources += &Parts::primitive("far", "remote", "").replace("systole", "pacemaker");
        self.remote(RemoteNode { name: "far", launcher: None }, "edge-far", migrates);
        if random.chance(40) {
            let meta = "<meta_attributes id='vm-meta'><nvpair id='vm-node' name='remote-node' value='guest'/></meta_attributes>";
            self.resources += &Parts::primitive("vm", "Dummy", meta);
            self.made.together.push(vec!["vm"]);
            self.remote(RemoteNode { name: "guest", launcher: Some("vm") }, "edge-guest", migrates);
        }
    }

    fn remote(&mut self, node: RemoteNode, service: &'static str, migrates: bool) {
        let name = node.name;
        self.service(service, &if migrates { migrating(service) } else { String::new() });
        let _ = write!(
            self.constraints,
            "<rsc_location id='{service}-there' rsc='{service}' node='{name}' score='500'/>\
             <rsc_location id='{name}-only' rsc-pattern='!^edge-' node='{name}' score='-INFINITY' resource-discovery='never'/>"
        );
        self.made.together.push(vec![service]);
        self.made.remotes.push(node);
    }

    fn finish(self) -> Configuration {
        let text = format!(
            "<configuration><crm_config><cluster_property_set id='cib-bootstrap-options'>{}</cluster_property_set>\
             </crm_config><nodes/><resources>{}</resources><constraints>{}</constraints>\
             <fencing-topology>{}</fencing-topology><rsc_defaults><meta_attributes id='rsc-defaults'>\
             <nvpair id='stickiness' name='resource-stickiness' value='100'/></meta_attributes></rsc_defaults>\
             </configuration>",
            self.options, self.resources, self.constraints, self.topology
        );
        Configuration { text, ..self.made }
    }
}

/// The meta attributes of a service that migrates.
fn migrating(id: &str) -> String {
    format!(
        "<meta_attributes id='{id}-meta'><nvpair id='{id}-migrate' name='allow-migrate' value='true'/></meta_attributes>"
    )
}
