//! The configuration of a new cluster.

use super::{Item, MAX_LINKS, Member, Section};
use crate::Pair;

/// What is said of a cluster that is to be made; everything else is Corosync's default.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Setup {
    pub name: String,
    /// Ids are given in this order.
    pub members: Vec<(String, Vec<String>)>,
    /// 32 hexadecimal digits.
    pub uuid: Option<String>,
    pub transport: Transport,
    pub transport_options: Vec<Pair>,
    /// One list of options for each link that has any.
    pub links: Vec<Vec<Pair>>,
    pub compression: Vec<Pair>,
    pub crypto: Crypto,
    pub totem: Vec<Pair>,
    pub quorum: Vec<Pair>,
    /// The directory of Corosync's log, which must exist.
    pub log_directory: String,
    /// The hosts are containers, where Corosync gets neither buffers of its size nor real time.
    pub is_contained: bool,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Transport {
    #[default]
    Knet,
    Udp,
    Udpu,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum Crypto {
    /// As strong as Corosync has it, where the transport can do it.
    #[default]
    Default,
    Given(Vec<Pair>),
}

/// Options of a link as users write them, and how the file has them.
const LINK_OPTIONS: [(&str, &str); 8] = [
    ("linknumber", "linknumber"),
    ("mcastport", "mcastport"),
    ("link_priority", "knet_link_priority"),
    ("ping_interval", "knet_ping_interval"),
    ("ping_precision", "knet_ping_precision"),
    ("ping_timeout", "knet_ping_timeout"),
    ("pong_count", "knet_pong_count"),
    ("transport", "knet_transport"),
];

/// Options of a link that only multicast and broadcast know.
const UDP_LINK_OPTIONS: [&str; 5] = ["bindnetaddr", "broadcast", "mcastaddr", "mcastport", "ttl"];

const QUORUM_OPTIONS: [&str; 4] =
    ["auto_tie_breaker", "last_man_standing", "last_man_standing_window", "wait_for_all"];

impl Transport {
    pub fn parse(word: &str) -> Option<Transport> {
        [Transport::Knet, Transport::Udp, Transport::Udpu].into_iter().find(|one| one.word() == word)
    }

    fn word(self) -> &'static str {
        match self {
            Transport::Knet => "knet",
            Transport::Udp => "udp",
            Transport::Udpu => "udpu",
        }
    }

    fn max_links(self) -> usize {
        if self == Transport::Knet { MAX_LINKS } else { 1 }
    }
}

impl Setup {
    /// All that speaks against it (rule 6.3.2).
    pub fn problems(&self) -> Vec<String> {
        let mut problems = Vec::new();
        let mut say = |is_wrong: bool, text: String| {
            if is_wrong {
                problems.push(text);
            }
        };
        say(self.name.is_empty(), "Cluster name cannot be empty".to_owned());
        say(self.name.len() > 256, "Cluster name is longer than 256 characters".to_owned());
        say(self.members.is_empty(), "At least one node must be specified".to_owned());
        for (at, (name, addresses)) in self.members.iter().enumerate() {
            let before = &self.members[..at];
            let is_twice = before.iter().any(|(other, _)| other == name);
            say(is_twice, format!("Node name '{name}' is used several times"));
            for address in addresses {
                let is_taken = before.iter().any(|(_, others)| others.contains(address));
                say(is_taken, format!("Address '{address}' is used by several nodes"));
            }
            let (count, most) = (addresses.len(), self.transport.max_links());
            say(
                count == 0 || count > most,
                format!(
                    "{count} addresses specified for node '{name}', transport '{}' takes 1 to {most}",
                    self.transport.word()
                ),
            );
            say(
                before.first().is_some_and(|(_, first)| first.len() != count),
                format!("All nodes must have the same number of addresses; node '{name}' has {count}"),
            );
        }
        let pairs = [&self.transport_options, &self.compression, &self.totem, &self.quorum].into_iter();
        for (name, value) in pairs.chain(&self.links).flatten().chain(self.crypto.given()) {
            let text = format!("{name}{value}");
            say(has_break(&text), format!("Option '{name}' must not contain braces or line breaks"));
        }
        say(has_break(&self.name), "Cluster name must not contain braces or line breaks".to_owned());
        self.option_problems(&mut say);
        problems
    }

    fn option_problems(&self, say: &mut impl FnMut(bool, String)) {
        let is_knet = self.transport == Transport::Knet;
        let transport = self.transport.word();
        say(
            !is_knet && !self.crypto.given().is_empty(),
            format!("Crypto options are not available with transport '{transport}'"),
        );
        say(
            !is_knet && !self.compression.is_empty(),
            format!("Compression options are not available with transport '{transport}'"),
        );
        for (name, _) in self.links.iter().flatten() {
            let known: Vec<&str> = match is_knet {
                true => LINK_OPTIONS.iter().map(|(name, _)| *name).collect(),
                false => UDP_LINK_OPTIONS.to_vec(),
            };
            let is_known = known.contains(&name.as_str());
            say(!is_known, format!("invalid link option '{name}', allowed options are: {}", list(&known)));
        }
        for (name, _) in &self.quorum {
            let is_known = QUORUM_OPTIONS.contains(&name.as_str());
            let known = list(&QUORUM_OPTIONS);
            say(!is_known, format!("invalid quorum option '{name}', allowed options are: {known}"));
        }
    }

    /// The file. Ask [`Setup::problems`] first.
    pub fn configuration(&self) -> Section {
        let mut whole = Section::default();
        whole.items.push(Item::Section(self.totem()));
        let mut nodes = Section::named("nodelist");
        for (id, (name, addresses)) in (1..).zip(&self.members) {
            let member = Member { name: name.clone(), id, addresses: addresses.clone() };
            nodes.items.push(Item::Section(node(&member, 0..)));
        }
        whole.items.push(Item::Section(nodes));
        let quorum = whole.section_mut("quorum");
        quorum.set("provider", "corosync_votequorum");
        // first the rule of two, which an option may end
        whole.fit_quorum();
        set_all(whole.section_mut("quorum"), "", &self.quorum);
        whole.fit_quorum();
        let logging = whole.section_mut("logging");
        logging.set("to_logfile", "yes");
        logging.set("logfile", &format!("{}/corosync.log", self.log_directory));
        logging.set("to_syslog", "yes");
        logging.set("timestamp", "on");
        if self.is_contained {
            let system = whole.section_mut("system");
            system.set("allow_knet_handle_fallback", "yes");
            system.set("sched_rr", "no");
            system.set("move_to_root_cgroup", "no");
        }
        whole
    }

    fn totem(&self) -> Section {
        let mut totem = Section::named("totem");
        totem.set("version", "2");
        totem.set("cluster_name", &self.name);
        totem.set("transport", self.transport.word());
        set_all(&mut totem, "", &self.totem);
        set_all(&mut totem, "", &self.transport_options);
        set_all(&mut totem, "knet_compression_", &self.compression);
        match &self.crypto {
            Crypto::Default if self.transport == Transport::Knet => {
                totem.set("crypto_cipher", "aes256");
                totem.set("crypto_hash", "sha256");
            }
            Crypto::Default => {}
            Crypto::Given(options) => set_all(&mut totem, "crypto_", options),
        }
        totem.set("cluster_uuid", self.uuid.as_deref().unwrap_or_default());
        totem.items.extend(self.interfaces().into_iter().map(Item::Section));
        totem
    }

    /// A block for each link that has more than its number.
    fn interfaces(&self) -> Vec<Section> {
        let number = |link: &[Pair]| {
            link.iter().find(|(name, _)| name == "linknumber").and_then(|(_, value)| value.parse().ok())
        };
        let taken: Vec<usize> = self.links.iter().filter_map(|link| number(link)).collect();
        let mut free = (0..).filter(|link| !taken.contains(link));
        let mut blocks = Vec::new();
        for link in &self.links {
            let number = number(link).or_else(|| free.next()).unwrap_or(0);
            blocks.extend(link_block(number, link).map(|block| (number, block)));
        }
        blocks.sort_by_key(|(number, _)| *number);
        blocks.into_iter().map(|(_, block)| block).collect()
    }
}

impl Crypto {
    fn given(&self) -> &[Pair] {
        match self {
            Crypto::Default => &[],
            Crypto::Given(options) => options,
        }
    }
}

/// The name of a link's option in the file.
pub(super) fn link_option(name: &str) -> &str {
    LINK_OPTIONS.iter().find(|(given, _)| *given == name).map_or(name, |(_, written)| written)
}

fn fits_link_option(name: &str, value: &str) -> bool {
    value.is_empty()
        || match name {
            "knet_transport" => ["udp", "sctp"].contains(&value),
            "bindnetaddr" | "mcastaddr" | "broadcast" => !has_break(value),
            _ => value.parse::<u32>().is_ok(),
        }
}

/// Link options by the names of pcs or of the file.
pub(super) fn check_link_options(options: &[Pair]) -> Result<(), String> {
    let mut known: Vec<&str> =
        LINK_OPTIONS.iter().map(|(_, written)| *written).chain(UDP_LINK_OPTIONS).collect();
    known.sort_unstable();
    known.dedup();
    match options.iter().find(|(name, value)| {
        !known.contains(&link_option(name)) || !fits_link_option(link_option(name), value)
    }) {
        Some((name, value)) => {
            Err(format!("invalid link option '{name}={value}', allowed options are: {}", list(&known)))
        }
        None => Ok(()),
    }
}

/// What a link has beyond its number; `None` if that is nothing.
pub(super) fn link_block(number: usize, options: &[Pair]) -> Option<Section> {
    let mut block = Section::named("interface");
    let mut written: Vec<Pair> = (options.iter())
        .filter(|(name, value)| name != "linknumber" && !value.is_empty())
        .map(|(name, value)| {
            let value = match (name.as_str(), value.as_str()) {
                ("broadcast", "1") => "yes",
                ("broadcast", "0") => "no",
                (_, value) => value,
            };
            (link_option(name).to_owned(), value.to_owned())
        })
        .collect();
    if written.is_empty() {
        return None;
    }
    written.push(("linknumber".to_owned(), number.to_string()));
    set_all(&mut block, "", &written);
    Some(block)
}

/// A node of the node list.
pub(super) fn node(member: &Member, links: impl Iterator<Item = usize>) -> Section {
    let mut node = Section::named("node");
    for (link, address) in links.zip(&member.addresses) {
        node.set(&format!("ring{link}_addr"), address);
    }
    node.set("name", &member.name);
    node.set("nodeid", &member.id.to_string());
    node
}

fn sorted(options: &[Pair]) -> Vec<Pair> {
    let mut options = options.to_vec();
    options.sort();
    options
}

fn set_all(section: &mut Section, prefix: &str, options: &[Pair]) {
    for (name, value) in sorted(options) {
        section.set(&format!("{prefix}{name}"), &value);
    }
}

/// What would end a line or a section of the file.
pub(super) fn has_break(text: &str) -> bool {
    text.contains(['{', '}', '\n', '\r'])
}

fn list(names: &[&str]) -> String {
    let mut names: Vec<String> = names.iter().map(|name| format!("'{name}'")).collect();
    names.sort();
    names.join(", ")
}
