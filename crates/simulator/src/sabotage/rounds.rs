//! What nodes say and hear of each other.

use cluster::join::Hello;
use cluster::{Body, Input, Message, ViewId};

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
        Sabotage::OperationsAreForgotten => hello.history.in_flight.clear(),
        Sabotage::AwayMeansDown => hello.ends.values_mut().for_each(|is_down| *is_down = true),
        Sabotage::StaleStatusWins if !hello.fresh && !hello.was_quorate => hello.quorum_round += 100,
        _ => {}
    }
}

pub fn mishear(planted: Sabotage, spoke_in: (ViewId, u32), had_quorum: bool, input: &mut Input) {
    match input {
        Input::View(view) if planted == Sabotage::QuorumForAll => view.quorate = true,
        Input::View(view) if planted == Sabotage::OldRingHasQuorum => view.quorate |= had_quorum,
        Input::Message(message) if !is_of_a_round(&message.body) => {
            let is_old_view = message.view < spoke_in.0;
            let is_old_round = message.view == spoke_in.0 && message.round < spoke_in.1;
            if planted == Sabotage::OldViewIsHeard && is_old_view
                || planted == Sabotage::OldRoundIsHeard && is_old_round
            {
                (message.view, message.round) = spoke_in;
            }
        }
        _ => {}
    }
}

fn is_of_a_round(body: &Body) -> bool {
    matches!(body, Body::Hello(_) | Body::CibCopy { .. } | Body::Proceed { .. })
}
