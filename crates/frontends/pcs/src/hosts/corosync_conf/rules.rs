//! Which options the sections of `corosync.conf` take, and what their values may be (rules 5d.8.2 and 5d.8.5).

use change::Pair;

use crate::given::check_names;
use crate::wording::unknown_names;
use crate::wording::{Told, quoted};

/// What a value may be.
#[derive(Debug, Clone, Copy)]
pub enum Takes {
    Words(&'static [&'static str]),
    Whole,
    Positive,
    Port,
    Range(u32, u32),
    Address,
    /// Anything but nothing; what it means.
    Something(&'static str),
}

const SWITCH: Takes = Takes::Words(&["0", "1"]);

/// Options that stand together: what they are called, and each with its values.
#[derive(Debug, Clone, Copy)]
pub struct Group {
    pub what: &'static str,
    pub options: &'static [(&'static str, Takes)],
}

pub const TOTEM: Group = Group {
    what: "totem",
    options: &[
        ("block_unlisted_ips", Takes::Words(&["no", "yes"])),
        ("consensus", Takes::Whole),
        ("downcheck", Takes::Whole),
        ("fail_recv_const", Takes::Whole),
        ("heartbeat_failures_allowed", Takes::Whole),
        ("hold", Takes::Whole),
        ("join", Takes::Whole),
        ("max_messages", Takes::Whole),
        ("max_network_delay", Takes::Whole),
        ("merge", Takes::Whole),
        ("miss_count_const", Takes::Whole),
        ("send_join", Takes::Whole),
        ("seqno_unchanged_const", Takes::Whole),
        ("token", Takes::Whole),
        ("token_coefficient", Takes::Whole),
        ("token_retransmit", Takes::Whole),
        ("token_retransmits_before_loss_const", Takes::Whole),
        ("window_size", Takes::Whole),
    ],
};

const IP_VERSION: (&str, Takes) = ("ip_version", Takes::Words(&["ipv4", "ipv4-6", "ipv6", "ipv6-4"]));

const KNET: Group = Group {
    what: "knet transport",
    options: &[
        IP_VERSION,
        ("knet_pmtud_interval", Takes::Whole),
        ("link_mode", Takes::Words(&["active", "passive", "rr"])),
    ],
};

const UDP: Group = Group { what: "udp/udpu transport", options: &[IP_VERSION, ("netmtu", Takes::Positive)] };

pub const COMPRESSION: Group = Group {
    what: "compression",
    options: &[
        ("level", Takes::Whole),
        ("model", Takes::Something("a compression model e.g. zlib, lz4 or bzip2")),
        ("threshold", Takes::Whole),
    ],
};

pub const CRYPTO: Group = Group {
    what: "crypto",
    options: &[
        ("cipher", Takes::Words(&["aes128", "aes192", "aes256", "none"])),
        ("hash", Takes::Words(&["md5", "none", "sha1", "sha256", "sha384", "sha512"])),
        ("model", Takes::Words(&["nss", "openssl"])),
    ],
};

const KNET_LINK: Group = Group {
    what: "link",
    options: &[
        ("link_priority", Takes::Range(0, 255)),
        ("mcastport", Takes::Port),
        ("ping_interval", Takes::Whole),
        ("ping_precision", Takes::Whole),
        ("ping_timeout", Takes::Whole),
        ("pong_count", Takes::Whole),
        ("transport", Takes::Words(&["sctp", "udp"])),
        ("linknumber", Takes::Range(0, 7)),
    ],
};

const UDP_LINK: Group = Group {
    what: "link",
    options: &[
        ("bindnetaddr", Takes::Address),
        ("broadcast", SWITCH),
        ("mcastaddr", Takes::Address),
        ("mcastport", Takes::Port),
        ("ttl", Takes::Range(0, 255)),
    ],
};

pub const QUORUM: Group = Group {
    what: "quorum",
    options: &[
        ("auto_tie_breaker", SWITCH),
        ("last_man_standing", SWITCH),
        ("last_man_standing_window", Takes::Positive),
        ("wait_for_all", SWITCH),
    ],
};

pub fn transport(is_knet: bool) -> Group {
    if is_knet { KNET } else { UDP }
}

pub fn link(is_knet: bool) -> Group {
    if is_knet { KNET_LINK } else { UDP_LINK }
}

impl Takes {
    /// What is wrong with a value.
    pub fn objection(self, name: &str, value: &str) -> Option<String> {
        let number = value.bytes().all(|byte| byte.is_ascii_digit()).then(|| value.parse::<u64>().ok());
        let number = number.flatten();
        let (is_right, wanted) = match self {
            Takes::Words(words) => (words.contains(&value), quoted(words)),
            Takes::Whole => (number.is_some(), "a non-negative integer".to_owned()),
            Takes::Positive => (number.is_some_and(|it| it > 0), "a positive integer".to_owned()),
            Takes::Port => {
                (number.is_some_and(|it| (1..=65535).contains(&it)), "a port number (1..65535)".to_owned())
            }
            Takes::Range(least, most) => {
                let range = u64::from(least)..=u64::from(most);
                (number.is_some_and(|it| range.contains(&it)), format!("{least}..{most}"))
            }
            Takes::Address => (value.parse::<std::net::IpAddr>().is_ok(), "an IP address".to_owned()),
            Takes::Something(meaning) => {
                return value.is_empty().then(|| format!("{name} cannot be empty, use {meaning}"));
            }
        };
        (!is_right).then(|| format!("'{value}' is not a valid {name} value, use {wanted}"))
    }
}

/// Whether an empty value is one, or removes the option.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Empty {
    Wrong,
    Removes,
}

impl Group {
    pub fn names(&self) -> Vec<&'static str> {
        self.options.iter().map(|(name, _)| *name).collect()
    }

    /// Objects to names and values that it does not take.
    pub fn check(&self, given: &[Pair], empty: Empty, told: &mut Told) {
        check_names(given, &self.names(), &format!("{} ", self.what), None, told);
        self.check_values(given, empty, told);
    }

    fn check_values(&self, given: &[Pair], empty: Empty, told: &mut Told) {
        for (name, takes) in self.options {
            let Some((_, value)) = given.iter().find(|(known, _)| known == name) else { continue };
            if value.is_empty() && empty == Empty::Removes {
                continue;
            }
            check_text(name, value, told);
            takes.objection(name, value).into_iter().for_each(|text| told.object(text));
        }
    }
}

/// Objects to what would end a line of the file, or open a section in it.
pub fn check_text(name: &str, value: &str, told: &mut Told) {
    if value.contains(['{', '}', '\n', '\r']) {
        told.object(format!("{name} cannot contain {{}}\\n\\r characters"));
    }
}

/// The value that counts: what is given, else what is there.
fn value<'p>(name: &str, given: &'p [Pair], there: &'p [Pair]) -> &'p str {
    let found = given.iter().chain(there).find(|(known, _)| known == name);
    found.map(|(_, value)| value.as_str()).unwrap_or_default()
}

/// Encryption goes with authentication.
pub fn check_crypto(given: &[Pair], there: &[Pair], empty: Empty, told: &mut Told) {
    CRYPTO.check(given, empty, told);
    let is_on = |name| !matches!(value(name, given, there), "" | "none");
    if is_on("cipher") && !is_on("hash") {
        told.object("If crypto option 'cipher' is enabled, crypto option 'hash' must be enabled as well");
    }
}

/// Options of the section `quorum`; a device decides ties itself.
pub fn check_quorum(given: &[Pair], there: &[Pair], has_device: bool, empty: Empty, told: &mut Told) {
    QUORUM.check(given, empty, told);
    let has_window = !value("last_man_standing_window", given, there).is_empty();
    if has_window && matches!(value("last_man_standing", given, there), "" | "0") {
        told.object(
            "If quorum option 'last_man_standing_window' is enabled, quorum option 'last_man_standing' must be \
             enabled as well",
        );
    }
    let breaks = ["auto_tie_breaker", "last_man_standing", "last_man_standing_window"];
    let mut against: Vec<&str> = given
        .iter()
        .filter(|(name, value)| breaks.contains(&name.as_str()) && !value.is_empty())
        .map(|(name, _)| name.as_str())
        .collect();
    against.sort_unstable();
    if has_device && !against.is_empty() {
        let names = quoted(against);
        told.object(format!("These options cannot be set when the cluster uses a quorum device: {names}"));
    }
}

/// Options of one link.
pub fn check_link(given: &[Pair], is_knet: bool, told: &mut Told) {
    let group = link(is_knet);
    group.check(given, Empty::Wrong, told);
    let has = |name: &str| given.iter().any(|(known, _)| known == name);
    for (one, other) in [("ping_interval", "ping_timeout"), ("ping_timeout", "ping_interval")] {
        if has(one) && !has(other) {
            told.object(format!(
                "If link option '{one}' is specified, link option '{other}' must be specified as well"
            ));
        }
    }
    if value("broadcast", given, &[]) == "1" && has("mcastaddr") {
        told.object("If link option 'mcastaddr' is enabled, link option 'broadcast' must be disabled");
    }
}

const DEVICE: Group = Group {
    what: "quorum device",
    options: &[("sync_timeout", Takes::Positive), ("timeout", Takes::Positive)],
};

const NET: Group = Group {
    what: "quorum device model",
    options: &[
        ("algorithm", Takes::Words(&["ffsplit", "lms"])),
        ("connect_timeout", Takes::Range(1000, 120_000)),
        ("force_ip_version", Takes::Words(&["0", "4", "6"])),
        ("host", Takes::Something("a qdevice host address")),
        ("port", Takes::Port),
        // the ids of the nodes, too
        ("tie_breaker", Takes::Words(&["highest", "lowest"])),
        ("tls", Takes::Words(&["off", "on", "required"])),
    ],
};

const HEURISTICS: Group = Group {
    what: "heuristics",
    options: &[
        ("mode", Takes::Words(&["off", "on", "sync"])),
        ("interval", Takes::Positive),
        ("sync_timeout", Takes::Positive),
        ("timeout", Takes::Positive),
    ],
};

/// What is said of a quorum device: of itself, of its model, and of its heuristics.
#[derive(Debug, Default)]
pub struct Device<'d> {
    pub generic: &'d [Pair],
    pub model: &'d [Pair],
    pub heuristics: &'d [Pair],
    /// Ids of the nodes, of which one may break ties.
    pub nodes: Vec<String>,
}

impl Device<'_> {
    /// Objects to what the model `net` does not take; others are not known, and anything goes.
    pub fn check(&self, is_net: bool, empty: Empty, force: bool, told: &mut Told) {
        for (name, value) in self.generic.iter().chain(self.model).chain(self.heuristics) {
            check_text(name, &format!("{name}{value}"), told);
        }
        if is_net {
            self.check_net(empty, force, told);
        }
        let names = DEVICE.names();
        check_names(self.generic, &names, "quorum device ", Some(force), told);
        forcible(&DEVICE, self.generic, empty, force, told);
        self.check_heuristics(empty, force, told);
    }

    fn check_net(&self, empty: Empty, force: bool, told: &mut Told) {
        let has = |name: &&&str| !self.model.iter().any(|(known, _)| known == **name);
        let missing: Vec<&&str> = ["algorithm", "host"].iter().filter(has).collect();
        match missing.as_slice() {
            _ if empty == Empty::Removes => {}
            [] => {}
            [one] => told.object(format!("required quorum device model option '{one}' is missing")),
            all => told.object(format!("required quorum device model options {} are missing", quoted(all))),
        }
        check_names(self.model, &NET.names(), "quorum device model ", Some(force), told);
        for (name, takes) in NET.options {
            let Some((_, value)) = self.model.iter().find(|(known, _)| known == name) else { continue };
            let must_be = ["algorithm", "host"].contains(name);
            match (value.as_str(), *name) {
                ("", "algorithm") => told.object("algorithm cannot be empty, use 'ffsplit', 'lms'"),
                ("", _) if !must_be && empty == Empty::Removes => {}
                (value, "tie_breaker") if self.nodes.iter().any(|id| id == value) => {}
                (value, "tie_breaker") if !["highest", "lowest"].contains(&value) => {
                    let words = self.nodes.iter().map(String::as_str).chain(["highest", "lowest"]);
                    let words = quoted(words);
                    told.object_unless(
                        force,
                        format!("'{value}' is not a valid tie_breaker value, use {words}"),
                    );
                }
                (value, _) => match takes.objection(name, value) {
                    Some(text) if value.is_empty() && must_be => told.object(text),
                    Some(text) => told.object_unless(force, text),
                    None => {}
                },
            }
        }
    }

    fn check_heuristics(&self, empty: Empty, force: bool, told: &mut Told) {
        let is_command = |name: &str| name.strip_prefix("exec_").is_some_and(|rest| !rest.is_empty());
        let is_plain =
            |name: &str| name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"/_-".contains(&byte));
        let odd: Vec<&str> =
            self.heuristics.iter().map(|(name, _)| name.as_str()).filter(|name| !is_plain(name)).collect();
        if !odd.is_empty() {
            let options = if odd.len() == 1 { "option" } else { "options:" };
            told.object(format!(
                "invalid heuristics {options} {}, heuristics options may contain a-z A-Z 0-9 /_- characters only",
                quoted(odd)
            ));
        }
        let names = self.heuristics.iter().map(|(name, _)| name.as_str());
        let others = names.filter(|name| !is_command(name) && is_plain(name));
        let mut known = HEURISTICS.names();
        known.sort_unstable();
        if let Some(text) = unknown_names(others, &known, "heuristics ") {
            told.object_unless(force, format!("{text} and options matching patterns: 'exec_NAME'"));
        }
        forcible(&HEURISTICS, self.heuristics, empty, force, told);
        for (name, _) in self.heuristics.iter().filter(|(name, value)| is_command(name) && value.is_empty()) {
            if empty == Empty::Wrong {
                told.object(format!("{name} cannot be empty, use a command to be run"));
            }
        }
    }
}

fn forcible(group: &Group, given: &[Pair], empty: Empty, force: bool, told: &mut Told) {
    for (name, takes) in group.options {
        let found = given.iter().find(|(known, _)| known == name);
        let Some((_, value)) = found.filter(|(_, value)| empty == Empty::Wrong || !value.is_empty()) else {
            continue;
        };
        takes.objection(name, value).into_iter().for_each(|text| told.object_unless(force, text));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pairs(text: &str) -> Vec<Pair> {
        let words = text.split_whitespace().filter_map(|word| word.split_once('='));
        words.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
    }

    fn told(check: impl FnOnce(&mut Told)) -> Vec<String> {
        let mut told = Told::default();
        check(&mut told);
        told.stderr
    }

    #[test]
    fn rule_5d_8_2_values_are_checked() {
        let wrong = told(|told| TOTEM.check(&pairs("token=x join=5"), Empty::Wrong, told));
        assert_eq!(wrong, ["Error: 'x' is not a valid token value, use a non-negative integer"]);
        assert!(told(|told| TOTEM.check(&pairs("token="), Empty::Removes, told)).is_empty());
        let half = told(|told| check_crypto(&pairs("cipher=aes256"), &[], Empty::Wrong, told));
        assert_eq!(half.len(), 1);
        assert!(
            told(|told| check_crypto(&pairs("cipher=aes256"), &pairs("hash=sha1"), Empty::Wrong, told))
                .is_empty()
        );
    }

    #[test]
    fn rule_5d_8_5_a_device_needs_a_host_and_an_algorithm() {
        let model = pairs("host=q");
        let device = Device { model: &model, ..Device::default() };
        let wrong = told(|told| device.check(true, Empty::Wrong, false, told));
        assert_eq!(wrong, ["Error: required quorum device model option 'algorithm' is missing"]);
        assert!(told(|told| device.check(false, Empty::Wrong, false, told)).is_empty());
    }

    #[test]
    fn nothing_ends_a_line_of_the_file() {
        let wrong = told(|told| TOTEM.check(&[("token".to_owned(), "5}".to_owned())], Empty::Wrong, told));
        assert_eq!(wrong.len(), 2);
        let model = pairs("host=q} algorithm=lms");
        let device = Device { model: &model, ..Device::default() };
        assert_eq!(told(|told| device.check(true, Empty::Wrong, true, told)).len(), 1);
    }
}
