//! Draws the steps of a seed from a shuffled deck, so that each kind comes before any comes again.

use random::Random;

use super::script::{Script, Step};

/// `HOST` is a node or a role, `NODE` and `OTHER` are two nodes, and `LOSS` and `BOOT` are times around Corosync's timeout.
const CARDS: [&str; 23] = [
    "stop HOST",
    "stop NODE,OTHER",
    "stop NODE; finish; start NODE",
    "restart HOST",
    "restart NODE,OTHER",
    "restart all",
    "standby HOST",
    "maintenance on",
    "fail web",
    "fail db",
    "fail db NODE",
    "fence HOST",
    "kill-daemon HOST",
    "kill-supervisor HOST",
    "kill-corosync HOST",
    "split HOST LOSS",
    "freeze HOST LOSS",
    "off HOST",
    "cycle HOST BOOT",
    "cycle all BOOT",
    "reboot HOST",
    "reinstall HOST",
    "delete-cib NODE",
];

/// No other event overlaps it.
const REATTACH: &str = "maintenance on; idle; detach all; finish; start all; idle; maintenance off";

/// They take the places of these cards in every second deck, so that both managers get the same steps otherwise.
const ONLY_SYSTOLE: [(&str, &str); 2] = [("standby HOST", "drain HOST"), ("restart NODE,OTHER", "roll")];

/// They take the places of these cards in every third deck. They draw no more numbers, so a seed keeps its other steps.
const RARE: [(&str, &str); 5] = [
    ("fail web", "hang web"),
    ("fail db", "hang db"),
    ("split HOST LOSS", "unplug HOST LOSS"),
    ("off HOST", "break-fencing LOSS; off HOST"),
    ("roll", "roll reboot"),
];

const LOSSES: [&str; 5] = ["1.5s", "4.5s", "6.5s", "13s", "18s"];
const BOOTS: [&str; 3] = ["0.5s", "0.5s", "14s"];
const PAUSES: [&str; 10] = ["0.05s", "0.1s", "0.2s", "0.35s", "0.5s", "1s", "2s", "4s", "8s", "15s"];

struct Dealer {
    random: Random,
    nodes: usize,
    has_systole: bool,
    deck: Vec<&'static str>,
    decks: usize,
    /// node1 is left alone, so that the growth of its daemon shows.
    spares_first: bool,
}

/// Half of the steps overlap two to four events, and one in eight begins with a node down. The last quarter spares node1.
pub fn draw(seed: u64, nodes: usize, count: usize, has_systole: bool) -> Script {
    let mut dealer = Dealer {
        random: Random::new(seed),
        nodes,
        has_systole,
        deck: Vec::new(),
        decks: 0,
        spares_first: false,
    };
    let step = |number: usize| {
        dealer.spares_first = number >= count - count / 4;
        Step::parse(&dealer.step(number % 2 == 1), nodes).expect("the cards are events")
    };
    Script { nodes, steps: (0..count).map(step).collect() }
}

impl Dealer {
    fn step(&mut self, overlaps: bool) -> String {
        let first = self.card(|it| !overlaps || it != REATTACH);
        if first == REATTACH {
            return first.to_owned();
        }
        let mut events = Vec::new();
        if self.random.chance(25) {
            events.push(self.fill("boot-after BOOT"));
        }
        let is_down = self.random.chance(12);
        if is_down {
            events.push(self.fill("stop NODE; idle"));
        }
        let mut cards = vec![first];
        events.push(self.fill(first));
        for _ in 0..if overlaps { self.random.between(1, 3) } else { 0 } {
            // one CIB must be left
            let card =
                self.card(|it| it != REATTACH && !(it.starts_with("delete-cib") && cards.contains(&it)));
            events.extend([format!("wait {}", self.random.word(&PAUSES)), self.fill(card)]);
            cards.push(card);
        }
        events.join("; ")
    }

    /// The next one that fits; the others stay in the deck.
    fn card(&mut self, fits: impl Fn(&str) -> bool) -> &'static str {
        loop {
            let is_spared = |it: &str| {
                it.contains(" all") || it == "restart NODE,OTHER" || self.nodes == 2 && it.contains("OTHER")
            };
            if let Some(at) =
                self.deck.iter().position(|it| fits(it) && !(self.spares_first && is_spared(it)))
            {
                return self.deck.remove(at);
            }
            self.decks += 1;
            let mut cards = Vec::from_iter(CARDS.into_iter().chain([REATTACH]));
            while !cards.is_empty() {
                self.deck.push(cards.remove(self.random.below(cards.len())));
            }
        }
    }

    fn fill(&mut self, card: &str) -> String {
        let mut nodes =
            Vec::from_iter((1 + usize::from(self.spares_first)..=self.nodes).map(|it| format!("node{it}")));
        let node = nodes.remove(self.random.below(nodes.len()));
        let other = self.random.pick(&nodes).unwrap_or(&node).clone();
        let role = self.random.word(&["dc", "web", "db"]);
        let host = if self.random.chance(50) && !self.spares_first { role } else { &node };
        let (loss, boot) = (self.random.word(&LOSSES), self.random.word(&BOOTS));
        let own = ONLY_SYSTOLE.iter().find(|it| it.0 == card && self.has_systole && self.decks % 2 == 1);
        let values = [("HOST", host), ("NODE", &node), ("OTHER", &other), ("LOSS", loss), ("BOOT", boot)];
        let card = own.map_or(card, |it| it.1);
        let card =
            RARE.iter().find(|it| it.0 == card && self.decks.is_multiple_of(3)).map_or(card, |it| it.1);
        values.iter().fold(card.to_owned(), |text, (name, value)| text.replace(name, value))
    }
}

#[cfg(test)]
mod tests {
    use super::super::script::SIZES;
    use super::*;

    #[test]
    fn a_hundred_steps_have_every_kind_of_event() {
        for (seed, nodes) in (1..20).zip(SIZES.into_iter().cycle()) {
            let script = draw(seed, nodes, 100, true);
            let text = script.to_string();
            let cards = CARDS.into_iter().chain([REATTACH, "drain", "roll", "boot-after", "idle"]);
            for verb in cards.filter_map(|it| it.split(' ').next()) {
                assert!(text.contains(verb), "seed {seed} has no {verb}");
            }
            assert_eq!(script.steps.iter().filter(|it| it.text.contains("wait ")).count(), 50);
            assert_eq!(Script::parse(&text).as_ref(), Ok(&script));
        }
    }

    #[test]
    fn the_long_runs_have_the_rare_events() {
        let text = String::from_iter(super::super::long_runs().map(|it| it.text()));
        for event in ["hang web", "hang db", "unplug", "break-fencing", "roll reboot"] {
            assert!(text.contains(event), "{event}");
        }
    }

    #[test]
    fn pacemaker_gets_the_same_steps_but_for_drain_and_roll() {
        let [own, theirs] = [true, false].map(|has_systole| draw(1, 3, 100, has_systole));
        assert!(own.needs_systole() && !theirs.needs_systole());
        for (own, theirs) in own.steps.iter().zip(&theirs.steps) {
            assert!(own == theirs || own.text.contains("drain") || own.text.contains("roll"), "{}", own.text);
        }
    }

    #[test]
    fn the_last_quarter_spares_the_first_node() {
        for step in &draw(1, 3, 100, true).steps[75..] {
            assert!(!step.text.contains("node1") && !step.text.contains(" all"), "{}", step.text);
        }
    }
}
