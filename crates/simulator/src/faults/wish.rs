//! Second thoughts: what administrators and agents ask for while the cluster still carries out what they asked before.

use cluster::{CibChange, Edit, Request};

use super::strike::{change, prefer, target_role};
use crate::configuration::{Configuration, Top};
use crate::world::World;
use random::Random;

/// One change of mind. All that it puts into the configuration has an id that begins with `wish-`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wish {
    /// The promotion score of the host. Most are equal, so that what is under way tips the balance.
    Promotion(&'static str),
    /// The resource's score for the host, in the place of its last one for any host.
    Location(Top, &'static str),
    Meta(Top, &'static str, &'static str),
    /// A new value of a parameter, for which the resource is restarted.
    Parameter(Top, u64),
    Standby(bool),
    /// The history of the resource is forgotten everywhere.
    Refresh(Top),
    Break(Top),
}

impl Wish {
    pub fn draw(configuration: &Configuration, random: &mut Random) -> Wish {
        let top = random.pick(&configuration.tops).copied().unwrap_or_default();
        let pick = |random: &mut Random, values: &[&'static str]| random.pick(values).copied().unwrap_or("");
        match random.between(0, 15) {
            0..=3 => Wish::Promotion(pick(random, &["5", "10", "10", "10", "20"])),
            4..=7 => Wish::Location(top, pick(random, &["0", "1000", "1000", "-INFINITY"])),
            8 | 9 => Wish::Meta(top, "target-role", pick(random, &["Stopped", "Started", "Started"])),
            10 => Wish::Meta(top, "is-managed", pick(random, &["false", "true", "true"])),
            11 => Wish::Parameter(top, random.between(0, 2)),
            12 | 13 => Wish::Standby(random.chance(40)),
            14 => Wish::Refresh(top),
            _ => Wish::Break(top),
        }
    }

    /// A service that can migrate is drawn to the host, or let go.
    pub fn draw_migration(configuration: &Configuration, random: &mut Random) -> Wish {
        let migrates = |top: &&Top| top.id == "machine" || top.id.starts_with("edge-");
        let tops: Vec<Top> = configuration.tops.iter().filter(migrates).copied().collect();
        let top = random.pick(&tops).copied().unwrap_or_default();
        Wish::Location(top, if random.chance(60) { "1000" } else { "0" })
    }

    /// Has it asked for on `host`.
    pub fn strike(self, world: &mut World, host: &str) {
        world.note(host, &format!("{self:?}"));
        match self {
            Wish::Promotion(score) => prefer(world, host, score),
            Wish::Location(Top { id, .. }, score) => {
                let xml = format!("<rsc_location id='wish-{id}' rsc='{id}' node='{host}' score='{score}'/>");
                change(world, host, &format!("<constraints>{xml}</constraints>"));
            }
            Wish::Meta(Top { id: "site", .. }, "target-role", role) => target_role(world, host, role),
            Wish::Meta(top, name, value) => {
                if (name, value) == ("is-managed", "false") {
                    // what is not managed is in no order
                    world.watch.orders.clear();
                }
                set(world, host, top, "meta_attributes", name, value);
            }
            Wish::Parameter(top, value) => {
                set(world, host, top, "instance_attributes", "fake", &value.to_string());
            }
            Wish::Standby(on) => {
                world.request(host, Request::Standby { node: host.to_owned(), on, until_restart: false });
            }
            Wish::Refresh(top) => {
                let (resource, node, operation, interval) = (Some(top.id.to_owned()), None, None, None);
                let only_failed = false;
                world.request(host, Request::Cleanup { resource, node, operation, interval, only_failed });
            }
            Wish::Break(top) => world.break_resource(host, top.first),
        }
    }
}

fn set(world: &mut World, host: &str, Top { tag, id, .. }: Top, set: &str, name: &str, value: &str) {
    let pair = format!("<nvpair id='wish-{id}-{name}' name='{name}' value='{value}'/>");
    let set = format!("<{set} id='wish-{id}-{set}'>{pair}</{set}>");
    change(world, host, &format!("<resources><{tag} id='{id}'>{set}</{tag}></resources>"));
}

/// Takes back all that keeps a resource from running.
pub fn lift(world: &mut World, host: &str) {
    let xpath = "(//rsc_location | //meta_attributes)[starts-with(@id, 'wish-')]".to_owned();
    let operation = Edit::DeleteXpath { xpath, all: true };
    world.request(host, Request::Change(CibChange { operation, dry_run: false }));
}
