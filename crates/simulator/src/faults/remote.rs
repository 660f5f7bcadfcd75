//! Faults of remote and guest nodes and of their connections.

use cluster::Request;

use super::strike::{change, fence};
use crate::world::World;
use random::Random;

/// One thing that happens to a remote or guest node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RemoteFault {
    /// Connections stay half open.
    PowerOff,
    /// Power, network and daemon are back.
    Repair,
    /// The daemon is killed and started again; services go on.
    Crash,
    Cut,
    /// Packets take so many milliseconds more.
    Delay(u64),
    /// The daemon is stopped in an orderly way.
    Leave,
    /// Another cluster with the same key connects.
    Claim,
    BreakAll,
    Standby(bool),
    /// The connection is moved to the host at which that is asked for.
    MoveConnection,
    Fence,
}

impl RemoteFault {
    pub fn draw(random: &mut Random) -> RemoteFault {
        match random.between(0, 13) {
            0 => RemoteFault::PowerOff,
            1 | 2 => RemoteFault::Repair,
            3 => RemoteFault::Crash,
            4 | 5 => RemoteFault::Cut,
            6 => RemoteFault::Delay(random.between(1, 3000)),
            7 => RemoteFault::Leave,
            8 => RemoteFault::Claim,
            9 => RemoteFault::BreakAll,
            10 => RemoteFault::Standby(random.chance(50)),
            11 | 12 => RemoteFault::MoveConnection,
            _ => RemoteFault::Fence,
        }
    }

    /// Lets it happen to `remote`. Commands are typed on `host`.
    pub fn strike(self, world: &mut World, remote: &str, host: &str) {
        world.note(remote, &format!("{self:?}"));
        let Some(target) = world.remotes.get_mut(remote) else { return };
        match self {
            RemoteFault::PowerOff => world.power_off_remote(remote),
            RemoteFault::Repair => {
                (target.delay, target.cut) = (0, false);
                world.power_on_remote(remote);
            }
            RemoteFault::Crash => world.crash_remote(remote),
            RemoteFault::Cut => target.cut = true,
            RemoteFault::Delay(delay) => target.delay = delay,
            RemoteFault::Leave => world.leave_remote(remote),
            RemoteFault::Claim => world.claim_remote(remote),
            RemoteFault::BreakAll => target.active.clear(),
            RemoteFault::Standby(on) => {
                world.request(host, Request::Standby { node: remote.to_owned(), on, until_restart: true });
            }
            RemoteFault::MoveConnection => {
                let xml = format!("<rsc_location id='far-moved' rsc='far' node='{host}' score='500'/>");
                change(world, host, &format!("<constraints>{xml}</constraints>"));
            }
            RemoteFault::Fence => fence(world, host, remote, "reboot"),
        }
    }
}
