//! What would start a unit without the cluster.

use std::collections::BTreeSet;
use std::io;

use super::{Unit, ask};

/// The properties that name the units whose start leads to that of this one.
const STARTED_BY: [&str; 5] = ["WantedBy", "RequiredBy", "BoundBy", "UpheldBy", "TriggeredBy"];

impl Unit {
    /// The sockets that activate it and are in use: enabled, listening, or started with it.
    pub fn sockets(&self) -> io::Result<Vec<Unit>> {
        let (mut all, needed) =
            (self.related(&["TriggeredBy"])?, self.lists(&["Requires", "Wants", "BindsTo"]));
        all.retain(|it| it.name().ends_with(".socket") && it.load() == "loaded");
        all.retain(|it| it.is_active() || it.is_enabled() || needed.iter().any(|name| name == it.name()));
        Ok(all)
    }

    /// The unit itself if it is enabled, the units that pull it in at boot, and the sockets, timers and paths that are active now
    /// or after a boot.
    pub fn starters(&self) -> io::Result<Vec<String>> {
        let mut found = Vec::from_iter(self.is_enabled().then(|| self.name().to_owned()));
        let triggers = self.list("TriggeredBy");
        for other in self.related(&STARTED_BY)? {
            let name = other.name().to_owned();
            if self.is_enabled() && name.ends_with(".target") {
                continue;
            }
            if other.is_active() && triggers.contains(&name) || other.starts_at_boot_without(self.name())? {
                found.push(name);
            }
        }
        Ok(found)
    }

    fn starts_at_boot_without(self, origin: &str) -> io::Result<bool> {
        let is_goal =
            |it: &Unit| it.list("Names").iter().any(|it| it == "default.target" || it == "multi-user.target");
        let (mut seen, mut level) = (BTreeSet::from([origin, self.name()].map(str::to_owned)), vec![self]);
        while !level.is_empty() && !level.iter().any(is_goal) {
            let next = level.iter().flat_map(|it| it.lists(&STARTED_BY)).filter(|it| seen.insert(it.clone()));
            level = ask(&[], &Vec::from_iter(next))?;
        }
        Ok(!level.is_empty())
    }
}
