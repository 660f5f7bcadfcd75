//! Draws hosts, fencing and resources.

use std::collections::BTreeMap;

use random::Random;

pub(super) type Pairs = BTreeMap<&'static str, String>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Device,
    Connection,
    Service,
    Group,
    Clone,
    Bundle,
}

/// A statement that defines a resource.
#[derive(Clone, Debug)]
pub(super) struct Resource {
    pub id: &'static str,
    pub kind: Kind,
    /// What follows the ID: the agent, or the members.
    body: String,
    /// It is in no other resource.
    pub is_top: bool,
    pub params: Pairs,
    pub meta: Pairs,
    pub operations: Vec<(&'static str, Pairs)>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Cluster {
    pub nodes: Vec<String>,
    pub remotes: Vec<String>,
    pub guests: Vec<String>,
    pub resources: Vec<Resource>,
    /// Constraints, properties and defaults.
    pub statements: Vec<String>,
    /// Lines about hosts.
    hardware: Vec<String>,
}

pub(super) fn pairs(of: &[(&'static str, &str)]) -> Pairs {
    of.iter().map(|(name, value)| (*name, (*value).to_owned())).collect()
}

impl Resource {
    pub fn statement(&self) -> String {
        let keyword = match self.kind {
            Kind::Device | Kind::Connection | Kind::Service => "primitive",
            Kind::Group => "group",
            Kind::Clone => "clone",
            Kind::Bundle => "bundle",
        };
        let mut words = vec![format!("{keyword} {} {}", self.id, self.body)];
        let sets = [("params".to_owned(), &self.params), ("meta".to_owned(), &self.meta)];
        let operations = self.operations.iter().map(|(action, pairs)| (format!("op {action}"), pairs));
        for (title, pairs) in sets.into_iter().chain(operations).filter(|(_, pairs)| !pairs.is_empty()) {
            words.push(title);
            words.extend(pairs.iter().map(|(name, value)| format!("{name}={value}")));
        }
        words.join(" ")
    }

    pub fn has_roles(&self) -> bool {
        self.body == "Stateful"
    }

    /// The actions that its agent is asked for.
    pub fn actions(&self) -> Vec<&'static str> {
        let mut actions = vec!["start", "stop", "monitor"];
        if self.has_roles() {
            actions.extend(["promote", "demote"]);
        }
        if self.meta.contains_key("allow-migrate") {
            actions.extend(["migrate_to", "migrate_from"]);
        }
        actions
    }
}

/// Each adds one top-level resource, or a guest with a service.
const SHAPES: [fn(&mut Cluster, &mut Random); 9] = [
    |cluster, _| _ = cluster.service("web", false),
    |cluster, _| cluster.service("vm", false).meta = pairs(&[("allow-migrate", "true")]),
    |cluster, _| cluster.group("site", ["ip", "app"], false),
    |cluster, _| {
        cluster.service("disk", false);
        cluster.clone_of("disks", "disk", false);
    },
    |cluster, _| {
        cluster.service("db", true);
        cluster.clone_of("dbs", "db", true);
    },
    |cluster, random| {
        let has_roles = random.chance(60);
        cluster.group("stack", ["lower", "upper"], has_roles);
        cluster.clone_of("stacks", "stack", has_roles);
    },
    |cluster, random| {
        let has_roles = random.chance(30);
        cluster.service("shard", has_roles);
        let meta = pairs(&[("globally-unique", "true"), ("clone-max", "2"), ("clone-node-max", "2")]);
        cluster.clone_of("shards", "shard", has_roles).meta.extend(meta);
    },
    Cluster::guest,
    Cluster::bundle,
];

impl Cluster {
    pub fn draw(random: &mut Random) -> Cluster {
        let nodes = (1..=*random.choose(&[2, 2, 3, 3, 3, 3, 4, 5])).map(|number| format!("node{number}"));
        let mut cluster = Cluster { nodes: nodes.collect(), ..Cluster::default() };
        for name in &["far1", "far2"][..*random.choose(&[0, 0, 0, 0, 1, 2])] {
            cluster.remote(name, random);
        }
        if cluster.nodes.len() == 2 && random.chance(20) {
            cluster.hardware.push("quorum majority".to_owned());
            cluster.statements.push("property no-quorum-policy=ignore".to_owned());
        }
        cluster.fencing(random);
        let mut shapes = SHAPES.to_vec();
        for _ in 0..random.between(1, 3) {
            shapes.remove(random.below(shapes.len()))(&mut cluster, random);
        }
        cluster.constraints(random);
        cluster
    }

    /// The scenario's lines before the first event.
    pub fn lines(&self) -> Vec<String> {
        let mut lines = vec![format!("nodes {}", self.nodes.join(" "))];
        lines.extend((!self.remotes.is_empty()).then(|| format!("remotes {}", self.remotes.join(" "))));
        lines.extend(self.hardware.iter().cloned());
        lines.extend(self.resources.iter().map(Resource::statement));
        lines.extend(self.statements.iter().cloned());
        lines
    }

    pub fn hosts(&self) -> Vec<String> {
        [&self.nodes[..], &self.remotes, &self.guests].concat()
    }

    /// The resources that constraints are about.
    pub fn tops(&self) -> Vec<&'static str> {
        let tops = self
            .resources
            .iter()
            .filter(|it| it.is_top && !matches!(it.kind, Kind::Device | Kind::Connection));
        tops.map(|it| it.id).collect()
    }

    pub fn pick(&mut self, random: &mut Random, fits: impl Fn(&Resource) -> bool) -> Option<&mut Resource> {
        let at = random.below(self.resources.iter().filter(|it| fits(it)).count());
        self.resources.iter_mut().filter(|it| fits(it)).nth(at)
    }

    fn add(&mut self, kind: Kind, id: &'static str, body: &str) -> &mut Resource {
        for member in self.resources.iter_mut().filter(|it| body.split(' ').any(|word| word == it.id)) {
            member.is_top = false;
        }
        let (params, meta, operations) = Default::default();
        self.resources.push(Resource {
            id,
            kind,
            body: body.to_owned(),
            is_top: true,
            params,
            meta,
            operations,
        });
        self.resources.last_mut().expect("one was just added")
    }

    fn service(&mut self, id: &'static str, has_roles: bool) -> &mut Resource {
        let service = self.add(Kind::Service, id, if has_roles { "Stateful" } else { "Dummy" });
        service.operations.push(("monitor", pairs(&[("interval", "20s")])));
        if has_roles {
            service.operations.push(("monitor", pairs(&[("interval", "19s"), ("role", "Promoted")])));
        }
        service
    }

    fn group(&mut self, id: &'static str, members: [&'static str; 2], has_roles: bool) {
        for member in members {
            self.service(member, has_roles);
        }
        self.add(Kind::Group, id, &members.join(" "));
    }

    fn clone_of(&mut self, id: &'static str, member: &str, has_roles: bool) -> &mut Resource {
        if has_roles {
            self.promote_anywhere(id);
        }
        let clone = self.add(Kind::Clone, id, member);
        clone.meta.extend(has_roles.then(|| ("promotable", "true".to_owned())));
        clone
    }

    /// Simulated agents set no promotion scores.
    fn promote_anywhere(&mut self, id: &str) {
        self.statements.push(format!("location {id}-role {id} rule role=Promoted 10: defined #uname"));
    }

    fn remote(&mut self, name: &'static str, random: &mut Random) {
        self.remotes.push(name.to_owned());
        let connection = self.add(Kind::Connection, name, "ocf:pacemaker:remote");
        connection.operations.push(("monitor", pairs(&[("interval", "20s")])));
        connection.params.extend(random.chance(30).then(|| ("reconnect_interval", "40s".to_owned())));
    }

    fn guest(&mut self, random: &mut Random) {
        self.guests.push("guest1".to_owned());
        self.hardware.push("guest guest1 in machine".to_owned());
        let migrates = random.word(&["true", "false"]);
        self.service("machine", false).meta =
            pairs(&[("remote-node", "guest1"), ("allow-migrate", migrates)]);
        self.service("tenant", false);
        self.statements.push("location tenant-home tenant 50: guest1".to_owned());
    }

    fn bundle(&mut self, random: &mut Random) {
        let has_roles = random.chance(50);
        self.service("boxed", has_roles);
        let roles = if has_roles { " promoted-max=1" } else { "" };
        let body =
            format!("podman image=box replicas=2{roles} network ip-range-start=192.0.2.1 primitive boxed");
        self.add(Kind::Bundle, "box", &body);
        // containers mostly stay on cluster nodes
        if random.chance(85) {
            self.statements.push("location box-hosts box rule -inf: #kind ne cluster".to_owned());
        }
        for replica in 0..2 {
            self.hardware
                .push(format!("guest box-{replica} in box-podman-{replica} at 192.0.2.{}", replica + 1));
        }
    }

    fn device(&mut self, id: &'static str, agent: &str, targets: &[String]) -> &mut Resource {
        let device = self.add(Kind::Device, id, &format!("stonith:{agent}"));
        device.params.insert("pcmk_host_list", targets.join(","));
        device
    }

    fn fencing(&mut self, random: &mut Random) {
        let targets = if random.chance(10) { self.nodes.clone() } else { self.hosts() };
        match random.between(0, 9) {
            0 | 1 if self.nodes.len() > 2 && self.remotes.is_empty() => {
                self.hardware.push("watchdog 5s".to_owned());
                self.statements.push("property fencing-watchdog-timeout=10s".to_owned());
            }
            2 => {
                // guests are unfenced too
                let targets =
                    [self.hosts(), ["guest1", "box-0", "box-1"].map(str::to_owned).to_vec()].concat();
                self.device("san", "fence_simulated_fabric", &targets).meta =
                    pairs(&[("provides", "unfencing")])
            }
            3 => {
                self.device("ipmi", "fence_ipmi", &targets);
                self.device("pdu", "fence_pdu", &targets);
                self.statements.push("fencing_topology ipmi pdu".to_owned());
            }
            4 if self.remotes.is_empty() => {
                self.device("left", "fence_pdu", &targets);
                self.device("right", "fence_pdu", &targets);
                self.statements
                    .extend(["fencing_topology left,right", "supplies left right"].map(str::to_owned));
            }
            _ => _ = self.device("pdu", "fence_pdu", &targets),
        }
    }

    /// Adds a quorum device, and replaces the power switch by sbd with a disk, where they fit. Returns the events of their faults,
    /// without the last word.
    pub fn add_arbiters(&mut self, random: &mut Random) -> Vec<String> {
        let mut faults = Vec::new();
        if self.nodes.len().is_multiple_of(2)
            && self.hardware.iter().all(|it| !it.starts_with("quorum"))
            && random.chance(70)
        {
            self.hardware.push("quorum device".to_owned());
            faults.push("qdevice".to_owned());
        }
        let mut devices = Vec::from_iter(self.resources.iter_mut().filter(|it| it.kind == Kind::Device));
        if let [device] = &mut devices[..]
            && device.id == "pdu"
            && self.remotes.is_empty()
        {
            device.body = device.body.replace("fence_pdu", "fence_sbd");
            // msgwait has to fit into the shortest timeout that is drawn
            self.hardware.push("sbd 3s".to_owned());
            faults.push(format!("sbd-disk {}", random.choose(&self.nodes)));
        }
        faults
    }

    /// Keeps some neighbours from starting at the same time.
    pub fn serialize(&mut self, random: &mut Random) {
        for pair in self.tops().windows(2).filter(|pair| !pair.contains(&"machine") && random.chance(10)) {
            self.statements.push(format!("order {0}-{1}-apart Serialize: {0} {1}", pair[0], pair[1]));
        }
    }

    fn constraints(&mut self, random: &mut Random) {
        let (tops, hosts) = (self.tops(), self.hosts());
        for id in &tops {
            if random.chance(50) {
                self.statements.push(format!("location {id}-place {id} 100: {}", random.choose(&hosts)));
            }
        }
        // a guest that waits for a service inside it can never start
        for pair in tops.windows(2).filter(|pair| !pair.contains(&"machine")) {
            let (first, then) = (pair[0], pair[1]);
            if random.chance(30) {
                self.statements.push(format!("order {first}-{then} Mandatory: {first} {then}"));
            }
            if random.chance(30) {
                let score = random.word(&["inf", "500", "-500"]);
                self.statements.push(format!("colocation {then}-{first} {score}: {then} {first}"));
            }
        }
    }
}
