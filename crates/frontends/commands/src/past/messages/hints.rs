//! What the lines show about the configuration. It stands in for a CIB, and for resources that have been deleted from it.

use std::collections::BTreeSet;

use view::incidents::Context;
use view::incidents::record::Outcome;

use super::Message;

const MAX_HINTS: usize = 20_000;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Promotable,
    Clone,
    FenceDevice,
    /// An attribute that exists only to be read by rules.
    Connectivity,
}

#[derive(Default)]
pub(in crate::past) struct Hints(BTreeSet<(Kind, String)>);

impl Hints {
    pub fn read(&mut self, message: &Message, text: &str) {
        let has_role =
            || text.split([' ', '(']).any(|it| ["Promoted", "Unpromoted", "Master", "Slave"].contains(&it));
        let (kind, name) = match message {
            _ if self.0.len() >= MAX_HINTS => return,
            Message::Planned(it) if it.resource.is_empty() => return,
            Message::Planned(it) if is_named_as_device(&it.resource) => (Kind::FenceDevice, &*it.resource),
            Message::Result(it) if is_named_as_device(&it.operation.resource) => {
                (Kind::FenceDevice, &*it.operation.resource)
            }
            Message::Planned(it) if has_role() => (Kind::Promotable, &*it.resource),
            Message::Planned(it) if text.contains(&format!("{}:", it.resource)) => {
                (Kind::Clone, &*it.resource)
            }
            Message::Result(it) => match &it.operation.outcome {
                Outcome::FoundPromoted => (Kind::Promotable, &*it.operation.resource),
                Outcome::Failed(failure) if failure.was_promoted => {
                    (Kind::Promotable, &*it.operation.resource)
                }
                _ => return,
            },
            Message::Notified(resource) => (Kind::Clone, &**resource),
            Message::Device(device) | Message::DeviceSucceeded { device, .. } => {
                (Kind::FenceDevice, &**device)
            }
            Message::Attribute { name, .. } => match name.strip_prefix("master-") {
                Some(resource) => (Kind::Promotable, cib::base_name(resource)),
                None if name.split(['_', '-']).any(|it| matches!(it, "ping" | "pingd" | "ethmonitor"))
                    && !name.contains("fail") =>
                {
                    (Kind::Connectivity, &**name)
                }
                None => return,
            },
            _ => return,
        };
        self.0.insert((kind, name.to_owned()));
    }

    /// Adds what the context lacks.
    pub fn apply(self, context: &mut Context) {
        for (kind, name) in self.0.into_iter().filter(|it| !context.services.contains_key(&it.1)) {
            match kind {
                Kind::Promotable => context.promotable.insert(name),
                Kind::Clone if !context.promotable.contains(&name) => context.clones.insert(name),
                Kind::FenceDevice => context.fence_devices.insert(name),
                Kind::Connectivity if context.nodes.is_empty() => context.attributes.insert(name),
                _ => continue,
            };
        }
    }
}

fn is_named_as_device(resource: &str) -> bool {
    const WORDS: [&str; 9] =
        ["stonith", "fence", "fencing", "vmfence", "sbd", "ipmi", "ipmilan", "ilo", "idrac"];
    let mut words = resource.split(|it: char| !it.is_ascii_alphabetic());
    words.any(|it| WORDS.iter().any(|word| it.eq_ignore_ascii_case(word)))
}
