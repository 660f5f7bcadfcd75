//! What nodes say and hear of each other.

use cluster::join::Hello;
use cluster::{Body, Input, Message};

use super::Sabotage;

pub fn misspeak(planted: Sabotage, message: &mut Message) {
    match &mut message.body {
        Body::Hello(hello) => misintroduce(planted, hello),
        Body::RemoteUp(up) if planted == Sabotage::RemoteNodesAreNotProbed => up.taken_over = true,
        Body::Results(results) if planted == Sabotage::RemoteLossIsUnseen => {
            results.retain(|result| !(result.repeated && result.agent.agent_type == "remote"));
        }
        _ => {}
    }
}

/// All members hear the same wrong thing, so that they go on agreeing.
fn misintroduce(planted: Sabotage, hello: &mut Hello) {
    match planted {
        Sabotage::AttributesAreLost => hello.attributes = Default::default(),
        Sabotage::OldestCibWins => hello.version.epoch = u32::MAX - hello.version.epoch,
        Sabotage::OperationsAreForgotten => hello.history.clear_operations(),
        Sabotage::AwayMeansDown => hello.ends.values_mut().for_each(|is_down| *is_down = true),
        Sabotage::StaleStatusWins if !hello.fresh && !hello.was_quorate => hello.quorum_round += 100,
        _ => {}
    }
}

pub fn mishear(planted: Sabotage, had_quorum: bool, input: &mut Input) {
    match input {
        Input::View(view) if planted == Sabotage::QuorumForAll => view.quorate = true,
        Input::View(view) if planted == Sabotage::OldRingHasQuorum => view.quorate |= had_quorum,
        _ => {}
    }
}
