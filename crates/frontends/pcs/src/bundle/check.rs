//! Whether the options of a bundle make sense.

use std::collections::BTreeSet;

use change::Configuration;
use change::configuration::check_id;

use super::{CONTAINER, NETWORK, PORT, Pairs, STORAGE, value};
use crate::given::check_names;
use crate::wording::Told;

/// The checks of one command: ids that it makes are taken for what comes after them.
pub(super) struct Checks<'a> {
    pub(super) configuration: &'a Configuration,
    /// Nothing is required, and an empty value removes.
    pub(super) is_update: bool,
    pub(super) force: bool,
    pub(super) ids: BTreeSet<String>,
}

impl Checks<'_> {
    /// Names that are known; in an update also those that are only removed.
    fn names(&self, given: &Pairs, allowed: &[&str], kind: &str, told: &mut Told) {
        let set: Pairs =
            given.iter().filter(|(_, value)| !(self.is_update && value.is_empty())).cloned().collect();
        check_names(&set, allowed, kind, Some(self.force), told);
    }

    /// The values that are given under a name, unless they remove it.
    fn given<'p>(&self, pairs: &'p Pairs, name: &str) -> Option<&'p str> {
        value(pairs, name).filter(|value| !(self.is_update && value.is_empty()))
    }

    fn number(&self, pairs: &Pairs, name: &str, least: u32, expected: &str, told: &mut Told) {
        let Some(value) = self.given(pairs, name) else { return };
        if value.parse::<u32>().ok().is_none_or(|number| number < least) {
            told.object(format!("'{value}' is not a valid {name} value, use {expected}"));
        }
    }

    fn port_number(&self, pairs: &Pairs, name: &str, told: &mut Told) {
        let Some(value) = self.given(pairs, name) else { return };
        if value.parse::<u16>().ok().is_none_or(|port| port == 0) {
            told.object(format!("'{value}' is not a valid {name} value, use a port number (1..65535)"));
        }
    }

    pub(super) fn container(&self, given: &Pairs, told: &mut Told) {
        self.names(given, &CONTAINER, "container ", told);
        match value(given, "image") {
            None if !self.is_update => told.object("required container option 'image' is missing"),
            Some("") => told.object("image cannot be empty, use image name"),
            _ => {}
        }
        let both = ["masters", "promoted-max"];
        both.iter().for_each(|name| self.number(given, name, 0, "a non-negative integer", told));
        if both.iter().all(|name| self.given(given, name).is_some()) {
            told.object("Only one of container options 'masters' and 'promoted-max' can be used");
        }
        for name in ["replicas", "replicas-per-host"] {
            self.number(given, name, 1, "a positive integer", told);
        }
        if self.given(given, "masters").is_some() {
            told.deprecate(
                "container option 'masters' is deprecated and should not be used, use 'promoted-max' instead",
            );
        }
    }

    pub(super) fn network(&self, given: &Pairs, told: &mut Told) {
        self.names(given, &NETWORK, "network ", told);
        self.port_number(given, "control-port", told);
        let mask = self.given(given, "host-netmask");
        if let Some(mask) = mask.filter(|mask| !mask.parse().is_ok_and(|bits| (1..=32).contains(&bits))) {
            let text = format!(
                "'{mask}' is not a valid host-netmask value, use a number of bits of the mask (1..32)"
            );
            told.object_unless(self.force, text);
        }
    }

    pub(super) fn port(&mut self, given: &Pairs, told: &mut Told) {
        check_names(given, &PORT, "port-map ", Some(self.force), told);
        self.id(given, "port-map", told);
        if value(given, "internal-port").is_some() && value(given, "port").is_none() {
            told.object(
                "If port-map option 'internal-port' is specified, port-map option 'port' must be specified as well",
            );
        }
        one_of(given, ["port", "range"], "port-map", told);
        self.port_number(given, "port", told);
        self.port_number(given, "internal-port", told);
        let port = |text: &str| text.parse::<u16>().ok().filter(|port| *port > 0);
        let is_range = |range: &&str| {
            let ends = range.split_once('-').and_then(|(from, to)| port(from).zip(port(to)));
            ends.is_some_and(|(from, to)| from <= to)
        };
        if let Some(range) = value(given, "range").filter(|range| !is_range(range)) {
            let text = format!("'{range}' is not a valid range value, use port-port");
            told.object_unless(self.force, text);
        }
    }

    pub(super) fn storage(&mut self, given: &Pairs, told: &mut Told) {
        check_names(given, &STORAGE, "storage-map ", Some(self.force), told);
        self.id(given, "storage-map", told);
        one_of(given, ["source-dir", "source-dir-root"], "storage-map", told);
        if value(given, "target-dir").is_none() {
            told.object("required storage-map option 'target-dir' is missing");
        }
    }

    fn id(&mut self, given: &Pairs, kind: &str, told: &mut Told) {
        let Some(id) = value(given, "id") else { return };
        if let Err(wrong) = check_id(id, &format!("{kind} id")) {
            told.object(wrong);
        } else if self.configuration.by_id(id).is_some() || !self.ids.insert(id.to_owned()) {
            told.object(format!("'{id}' already exists"));
        }
    }
}

fn one_of(given: &Pairs, [one, other]: [&str; 2], kind: &str, told: &mut Told) {
    match (value(given, one), value(given, other)) {
        (Some(_), Some(_)) => {
            told.object(format!("Only one of {kind} options '{one}' and '{other}' can be used"))
        }
        (None, None) => told.object(format!("{kind} option '{one}' or '{other}' has to be specified")),
        _ => {}
    }
}
