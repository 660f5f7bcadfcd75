//! Draws what happens to a cluster: faults of a few kinds, moves that keep it busy, and the recovery.

use random::Random;

use super::cluster::{Cluster, Kind, Resource};
use super::options::Setting;
use crate::scenario::QUIRKS;

/// Kinds of faults, each with its variants. In a variant `;` separates events that happen at once, and `|` begins those that
/// follow later. Words in capitals are filled in by [`placeholder`]; a variant that lacks one is not used.
const FAULTS: &[(&str, &[&str])] = &[
    ("power loss", &["power off NODE|power on NODE"]),
    ("blackout", &["power off ALL|power on MOST|power on ALL"]),
    ("killed stack", &["kill NODE|start NODE"]),
    ("crashed daemon", &["crash NODE|start NODE"]),
    ("quick restart", &["kill NODE;start NODE", "crash NODE;start NODE"]),
    ("restart of all daemons", &["kill ALL|start MOST|start ALL", "kill ALL;start ALL"]),
    ("shutdown", &["stop NODE|start NODE"]),
    ("cluster stop", &["stop ALL|start ALL", "stop NODE|stop MOST;stop node1|start ALL"]),
    ("partial cluster start", &["stop ALL|start MOST|start ALL"]),
    ("hang", &["hang NODE|resume NODE"]),
    ("partition", &["split NODE|heal", "split node1 node2|heal"]),
    (
        "lost messages",
        &["messages get lost;split NODE|heal|messages arrive", "messages get lost;kill NODE|start NODE"],
    ),
    ("remote host lost", &["power off REMOTE|power on REMOTE", "cut REMOTE|heal", "cut GUEST|heal"]),
    ("remote daemon", &["kill REMOTE", "kill GUEST", "stop REMOTE|power on REMOTE"]),
    ("connection moves", &["location REMOTE-place REMOTE SCORE: NODE"]),
    (
        "service crash",
        &[
            "fail SERVICE",
            "fail SERVICE on HOST",
            "agent STATEFUL promote verifies;fail STATEFUL",
            "rsc_defaults fast-detection=true|fail SERVICE|fail SERVICE",
            "rsc_defaults fast-detection=true|fail SERVICE silently|alarm SERVICE",
            "rsc_defaults fast-detection=true|MOVE;alarm SERVICE|alarm SERVICE",
        ],
    ),
    (
        "failing agent",
        &[
            "agent SERVICE ACTION fails on HOST|agent SERVICE ACTION works",
            "agent SERVICE ACTION fails;MOVE|agent SERVICE ACTION works",
            "agent SERVICE start fails with CODE on HOST;MOVE",
        ],
    ),
    (
        "agent fails halfway",
        &[
            "agent SERVICE ACTION fails halfway;MOVE|agent SERVICE ACTION works",
            "agent SERVICE ACTION fails halfway on HOST;MOVE",
        ],
    ),
    (
        "broken migration",
        &["agent MIGRANT migrate_to fails halfway;MOVE", "agent MIGRANT migrate_to retries;MOVE|fence HOST"],
    ),
    ("agent timeout", &["agent SERVICE ACTION takes 5m;MOVE|agent SERVICE ACTION works"]),
    (
        "fence device",
        &["agent DEVICE SWITCH fails;kill NODE|agent DEVICE SWITCH works", "agent DEVICE SWITCH takes 8s"],
    ),
    ("manual fencing", &["fence HOST", "fence NODE off|power on NODE", "power off NODE;confirm NODE"]),
    ("standby", &["standby HOST|unstandby HOST"]),
    ("cleanup", &["cleanup", "refresh", "refresh SERVICE", "refresh SERVICE on HOST"]),
    ("maintenance", &["property maintenance-mode=true|property maintenance-mode=false"]),
    ("node maintenance", &["node NODE attributes maintenance=true|node NODE attributes maintenance=false"]),
    (
        "unmanaged",
        &["META is-managed=false|META is-managed=true", "META maintenance=true|META maintenance=false"],
    ),
    ("disabled", &["META target-role=Stopped|META target-role=Started"]),
    ("deletion", &["delete SINGLE|DEFINITION"]),
    (
        "discovery",
        &[
            "location TOP-probes TOP resource-discovery=never 200: HOST",
            "location TOP-probes TOP resource-discovery=exclusive 200: NODE",
        ],
    ),
    ("started by hand", &["launch SINGLE on HOST|refresh SINGLE"]),
    (
        "moved in maintenance",
        &["property maintenance-mode=true|fail SINGLE;launch SINGLE on HOST|property maintenance-mode=false"],
    ),
    (
        "ticket",
        &["grant site-a;rsc_ticket TOP-ticket site-a: TOP loss-policy=LOSS|revoke site-a|grant site-a"],
    ),
    ("health", &["attribute NODE \"#health-disk=red\"|attribute NODE \"#health-disk=green\""]),
    ("attributes", &["count NODE;count NODE|count NODE", "attribute NODE pingd=SCORE dampened SPAN"]),
    ("power cycle", &["power cycle NODE|start NODE", "outage SPAN MOST", "outage SPAN ALL"]),
    ("stalled host", &["pause NODE SPAN"]),
    ("death within a step", &["interrupt NODE STEPS;MOVE|start NODE"]),
    ("forced shutdown", &["escalate NODE|start NODE"]),
    ("upgrade", &["stop NODE;release NODE next|start NODE", "release NODE next;kill NODE|start NODE"]),
    (
        "clock jump",
        &["clock NODE JUMP ahead|clock NODE 0s ahead", "clock NODE JUMP behind|clock NODE 0s ahead"],
    ),
    ("full disk", &["disk NODE full;MOVE|disk NODE works"]),
    ("damaged disk", &["mark DEVICE|disk NODE corrupt", "mark DEVICE|disk NODE loses WRITES"]),
    (
        "change in a partition",
        &["at NODE mark DEVICE|split NODE|heal", "split NODE;at NODE mark DEVICE|heal"],
    ),
    ("crash of all services", &["services fail on HOST"]),
    (
        "unreliable agents",
        &[
            "agents hang 3%;MOVE|agents hang 0%",
            "agents fail 10%;MOVE|agents fail 0%",
            "agents on NODE QUIRK;MOVE|agents on NODE normal",
            "agents on NODE QUIRK;MOVE|agents on NODE normal",
        ],
    ),
    (
        "unreliable fence device",
        &[
            "devices fail 40%;kill NODE|devices fail 0%",
            "devices fail 100%;power off NODE|confirm NODE if off|devices fail 0%",
            "devices lag SPAN;fence NODE|devices lag 0s",
        ],
    ),
    ("remote network", &["packets REMOTE take LATENCY|repair REMOTE", "claim REMOTE"]),
];

/// Orders of starts and stops without quorum. Only some seeds have them, beside their other kinds.
const RESTARTS: &[&str] = &[
    "stop NODE|corosync NODE|start NODE",
    "stop MOST|corosync node2|start node2|start ALL",
    "stop MOST|restart node1|start node2|start ALL",
    "stop MOST|start node2|stop node1|start ALL",
];

/// A device that reports success and does nothing. Only some seeds have it, too.
const LIES: &[&str] = &[
    "agent DEVICE reboot lies;fence NODE|agent DEVICE reboot works",
    "agent DEVICE reboot lies;kill NODE|agent DEVICE reboot works",
    "agent DEVICE reboot lies;split NODE|heal;agent DEVICE reboot works",
];

/// Beginnings of a cluster whose nodes have no configuration on their disks.
const LOADS: &[&str] = &[
    "start|load",
    "start node1|load|try start MOST",
    "start node1|load|stop node1|try start MOST|start node1",
];

/// What a seed has beside its kinds of faults.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Extra {
    Restarts,
    Lies,
    Load,
}

/// The kinds in [`FAULTS`] in which nothing fails.
const ROUTINE: [&str; 9] = [
    "shutdown",
    "cluster stop",
    "standby",
    "cleanup",
    "maintenance",
    "node maintenance",
    "unmanaged",
    "disabled",
    "connection moves",
];

/// Ordinary work, for faults to interrupt.
const MOVES: &[&str] =
    &["MOVE", "MOVE", "attribute HOST master-STATEFUL=SCORE", "attribute REPLICA master-boxed=SCORE"];

/// The events of one variant: groups that happen at once.
type Sequence = Vec<Vec<String>>;

fn is_service(resource: &Resource) -> bool {
    resource.kind == Kind::Service
}

/// The resource that a variant is about.
fn subject(variant: &str, cluster: &mut Cluster, random: &mut Random) -> Option<Resource> {
    let subjects: [(&str, fn(&Resource) -> bool); 5] = [
        ("STATEFUL", Resource::has_roles),
        ("MIGRANT", |it| it.meta.contains_key("allow-migrate")),
        ("SINGLE", |it| is_service(it) && it.is_top && !it.meta.contains_key("remote-node")),
        ("DEVICE", |it| it.kind == Kind::Device),
        ("META", |it| !matches!(it.kind, Kind::Device | Kind::Bundle)),
    ];
    let named = subjects.iter().find(|(name, _)| variant.contains(name));
    cluster.pick(random, |it| named.map_or(is_service(it), |(_, fits)| fits(it))).cloned()
}

fn placeholder(name: &str, subject: &Resource, cluster: &Cluster, random: &mut Random) -> Option<String> {
    Some(match name {
        "NODE" => random.pick(&cluster.nodes)?.clone(),
        "REMOTE" => random.pick(&cluster.remotes)?.clone(),
        "GUEST" => random.pick(&cluster.guests)?.clone(),
        "HOST" => random.pick(&cluster.hosts())?.clone(),
        "REPLICA" => cluster.tops().contains(&"box").then(|| format!("box-{}", random.below(2)))?,
        "ALL" => cluster.nodes.join(" "),
        "MOST" => cluster.nodes[1..].join(" "),
        "SERVICE" | "STATEFUL" | "MIGRANT" | "SINGLE" | "DEVICE" => subject.id.to_owned(),
        "TOP" if subject.is_top => subject.id.to_owned(),
        "TOP" => random.word(&cluster.tops()).to_owned(),
        "DEFINITION" => subject.statement(),
        "ACTION" => random.word(&subject.actions()).to_owned(),
        "SWITCH" => random.word(&["reboot", "reboot", "off", "on"]).to_owned(),
        "CODE" => random.word(&["2", "5", "6", "7"]).to_owned(),
        "LOSS" => random.word(&["stop", "demote", "fence", "freeze"]).to_owned(),
        "SPAN" => format!("{}ms", 100 * random.between(1, 400)),
        "LATENCY" => format!("{}ms", random.between(1, 3000)),
        "JUMP" => random.word(&["2s", "40s", "10m", "2h"]).to_owned(),
        "STEPS" => random.between(1, 200).to_string(),
        "WRITES" => random.word(&["1", "1", "2", "5"]).to_owned(),
        "QUIRK" => random.choose(&QUIRKS[1..]).0.to_owned(),
        "SCORE" => random.between(1, 2000).to_string(),
        "WEIGHT" => random.word(&["1000", "inf", "-inf"]).to_owned(),
        _ => name.to_owned(),
    })
}

/// One of these variants for this cluster. A placeholder has the same value throughout.
fn fill(variants: &[&'static str], cluster: &mut Cluster, random: &mut Random) -> Option<Sequence> {
    let variant = random.word(variants).replace("MOVE", "location TOP-place TOP WEIGHT: HOST");
    let mut subject = subject(&variant, cluster, random)?;
    let mut text = variant.clone();
    for name in variant.split(|one: char| !one.is_ascii_uppercase()).filter(|name| name.len() > 1) {
        text = text.replace(name, &placeholder(name, &subject, cluster, random)?);
    }
    let mut event = |text: &str| match text.strip_prefix("META ").and_then(|pair| pair.split_once('=')) {
        Some((name, value)) => {
            let option = cib::options::find(cib::options::RESOURCE_META_ATTRIBUTES, name)?;
            subject.meta.insert(option.name, value.to_owned());
            Some(subject.statement())
        }
        None => Some(text.to_owned()),
    };
    text.split('|').map(|group| group.split(';').map(&mut event).collect()).collect()
}

/// When an event happens: mostly while the cluster is still busy with the one before.
fn moment(random: &mut Random) -> String {
    match random.between(0, 9) {
        0 | 1 => String::new(),
        2..=4 => format!("after {} deliveries ", random.between(1, 30)),
        5..=7 => format!("after {}ms ", 100 * random.between(0, 40)),
        _ => format!("after {}s ", random.between(4, 45)),
    }
}

/// The speed of hosts, network and agents.
fn speeds(cluster: &mut Cluster, random: &mut Random) -> Vec<String> {
    let mut lines = vec![format!("boot takes {}", random.word(&["3s", "10s", "30s", "3m"]))];
    lines.extend(random.chance(40).then(|| format!("messages take {}ms", random.between(1, 40))));
    if random.chance(30) {
        let stalls = random.word(&["", " without stalling"]);
        lines.extend([
            format!("seed {}", random.between(2, 9999)),
            format!("agents take 1ms to {}ms", random.between(20, 3000)),
            format!("detection takes {}s{stalls}", random.between(0, 10)),
            "messages get lost sometimes".to_owned(),
            "checkpoints get lost".to_owned(),
        ]);
    }
    for _ in 0..random.between(0, 3) {
        let slow = fill(&["agent SERVICE ACTION takes 4s", "agent SERVICE ACTION takes 9s"], cluster, random);
        lines.extend(slow.into_iter().flatten().flatten());
    }
    lines
}

/// All lines after the configuration. `late`: options that are set on the way.
pub(super) fn draw(
    cluster: &mut Cluster,
    mut late: Vec<Setting>,
    has_faults: bool,
    extra: Option<Extra>,
    random: &mut Random,
) -> Vec<String> {
    let mut lines = speeds(cluster, random);
    lines.extend(super::writers::of_states(cluster, random));
    let beginning = (extra == Some(Extra::Load)).then(|| fill(LOADS, cluster, random)).flatten();
    lines.extend(beginning.map_or_else(|| vec!["start".to_owned()], |it| it.concat()));
    let mut possible: Vec<_> = FAULTS
        .iter()
        .filter(|(name, it)| (has_faults || ROUTINE.contains(name)) && fill(it, cluster, random).is_some())
        .collect();
    let mut kinds = vec![MOVES];
    kinds.extend((0..random.between(2, 5)).map(|_| possible.remove(random.below(possible.len())).1));
    kinds.extend((extra == Some(Extra::Restarts)).then_some(RESTARTS));
    kinds.extend((extra == Some(Extra::Lies)).then_some(LIES));
    let (mut left, mut open) = (random.between(4, 10), Vec::<Sequence>::new());
    let mut deleted: Vec<String> = Vec::new();
    let mut waits = random.chance(80);
    // the last faults stay until the cluster has done what it can
    let faults_stay = has_faults && random.chance(40);
    while left > 0 || !open.is_empty() && !faults_stay {
        let mut sequence = if !open.is_empty() && (left == 0 || random.chance(40)) {
            open.remove(random.below(open.len()))
        } else if let Some(setting) = late.pop_if(|_| random.chance(30)) {
            vec![Vec::from_iter(setting.apply(cluster))]
        } else {
            left -= 1;
            let variants = *random.choose(&kinds);
            let Some(sequence) = fill(variants, cluster, random) else { continue };
            sequence
        };
        let mut when = if std::mem::take(&mut waits) { String::new() } else { moment(random) };
        for event in sequence.remove(0) {
            // no line may name a resource while it is deleted
            deleted.retain(|id| !event.starts_with(&format!("primitive {id} ")));
            if event.split(' ').any(|word| deleted.iter().any(|id| id == word)) {
                continue;
            }
            deleted.extend(event.strip_prefix("delete ").map(str::to_owned));
            lines.push(format!("{}try {event}", std::mem::replace(&mut when, "after 0s ".to_owned())));
        }
        open.extend((!sequence.is_empty()).then_some(sequence));
    }
    let mut when = if faults_stay { String::new() } else { moment(random) };
    if has_faults && random.chance(50) {
        let mut nodes = cluster.nodes.clone();
        let count = random.count(1, ((nodes.len() - 1) / 2).max(1));
        let down: Vec<String> = (0..count).map(|_| nodes.remove(random.below(nodes.len()))).collect();
        lines.push(format!("{}recover without {}", std::mem::take(&mut when), down.join(" ")));
    }
    lines.push(format!("{when}recover"));
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_variant_of_every_kind_of_fault_fits_some_cluster() {
        let fits = |variant| {
            (0..100)
                .map(Random::new)
                .any(|mut random| fill(&[variant], &mut Cluster::draw(&mut random), &mut random).is_some())
        };
        let never: Vec<_> =
            FAULTS.iter().filter(|(_, variants)| !variants.iter().copied().all(fits)).collect();
        assert!(never.is_empty(), "never drawn: {never:?}");
    }
}
