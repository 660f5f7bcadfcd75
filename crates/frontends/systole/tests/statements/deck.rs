//! The scenario of a seed: the cluster and the steps of the random test on real hosts, in the simulator's language.

use grader::{Service, Truth};
use simulator::Random;

const STEPS: usize = 4;

/// `;` separates events, which follow each other after `PAUSE` unless they say when. `|` begins what undoes the request.
const CARDS: [&str; 17] = [
    "stop NODE",
    "stop NODE;start NODE",
    "stop ALL;after 30s start ALL",
    "standby NODE|unstandby NODE",
    "property maintenance-mode=true|property maintenance-mode=false",
    "fail web",
    "fail db",
    "fail db on NODE",
    "fence NODE",
    "restart NODE",
    "kill NODE",
    "split NODE;heal",
    "split NODE",
    "pause NODE 5s",
    "power off NODE",
    "outage PAUSE NODE",
    "outage 40s ALL",
];

const PAUSES: [&str; 8] = ["100ms", "300ms", "500ms", "1s", "2s", "4s", "8s", "15s"];

const CONFIGURATION: &str = "\
primitive web-address Dummy op monitor interval=10s
primitive web Dummy op monitor interval=10s
group site web-address web meta resource-stickiness=100
primitive db Stateful op monitor interval=16s op monitor interval=10s role=Promoted
clone dbs db meta promotable=true
agent db start writes master-db=5
agent db promote writes master-db=10
agent db demote writes master-db=5
";

/// The text, and the truth before anything has happened.
pub fn draw(seed: u64) -> (String, Truth) {
    let mut random = Random::new(seed);
    let nodes = Vec::from_iter((1..=*random.choose(&[2, 3, 3, 5])).map(|number| format!("node{number}")));
    let (all, boot) = (nodes.join(" "), random.word(&["3s", "30s", "3m"]));
    let device = format!("primitive pdu stonith:fence_pdu params pcmk_host_list={}", nodes.join(","));
    let mut text =
        format!("nodes {all}\ncheck copies\n{device}\n{CONFIGURATION}boot takes {boot}\nstart\nrecover\n");
    for step in 0..STEPS {
        let mut undo = String::new();
        for number in 0..if step % 2 == 0 { 1 } else { random.between(2, 4) } {
            let card =
                random.word(&CARDS).replace("NODE", &nodes[random.below(nodes.len())]).replace("ALL", &all);
            let card = card.replace("PAUSE", random.word(&PAUSES));
            let (events, undoing) = card.split_once('|').unwrap_or((&card, ""));
            for (index, event) in events.split(';').enumerate() {
                let (pause, event) =
                    event.strip_prefix("after 30s ").map_or((random.word(&PAUSES), event), |it| ("30s", it));
                let when = if number == 0 && index == 0 { String::new() } else { format!("after {pause} ") };
                text += &format!("{when}try {event}\n");
            }
            undo += &if undoing.is_empty() { String::new() } else { format!("try {undoing}\n") };
        }
        // a request is revoked when the cluster runs again
        text += &if undo.is_empty() {
            "recover\n".to_owned()
        } else {
            format!("heal\npower on {all}\n{undo}recover\n")
        };
    }
    let service = |(id, family, interval): (&str, &str, u64)| Service {
        id: id.to_owned(),
        family: family.to_owned(),
        is_promotable: id == "db",
        limit: 1,
        noticed_within: Some(interval),
        ..Service::default()
    };
    let services =
        [("web-address", "web", 10_000), ("web", "web", 10_000), ("db", "db", 16_000)].map(service).into();
    (text, Truth { nodes, services, faults: Vec::new() })
}
