//! How `node_state` says that a node is a member and online (rule 4.24.1).
//!
//! Scripts written for Pacemaker 2.1.5, such as DRBD's fence handlers, compare `in_ccm` and `crmd` with words. Members of
//! protocol level 1 write times there, and all replicas must be equal, so the form depends on the cluster's level.

use cib::status::{MEMBER_SINCE, MemberState, NodeState};
use xml::{Document, NodeId, NodeKind};

use crate::protocol::Feature;
use crate::text::Fragment;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StateForm {
    Times,
    /// The time at which a node became a member is in [`MEMBER_SINCE`].
    Words,
}

impl StateForm {
    pub fn of_level(level: u16) -> StateForm {
        if Feature::StatesInWords.is_in(level) { StateForm::Words } else { StateForm::Times }
    }

    /// Writes `in_ccm`, `crmd` (remote nodes have none) and `others`, in Pacemaker's order. `member` and `online` are epoch
    /// seconds; 1 stands for an unknown time, 0 for "no".
    pub fn write(self, state: &mut Fragment, member: i64, online: Option<i64>, others: &[(&str, &str)]) {
        let (in_ccm, crmd) = match self {
            StateForm::Times => (member.to_string(), online.map(|since| since.to_string())),
            StateForm::Words => ((member > 0).to_string(), online.map(|since| online_word(since).to_owned())),
        };
        state.attribute("in_ccm", in_ccm);
        for (name, value) in crmd.as_deref().map(|value| ("crmd", value)).iter().chain(others) {
            state.attribute(name, value);
        }
        if self == StateForm::Words {
            state.attribute(MEMBER_SINCE, member);
        }
    }

    /// The membership as all members read it: those of level 1 do not know [`MEMBER_SINCE`].
    pub fn member(self, state: &NodeState) -> MemberState {
        match self {
            StateForm::Times => state.member,
            StateForm::Words => state.dated_member(),
        }
    }
}

fn online_word(since: i64) -> &'static str {
    if since > 0 { "online" } else { "offline" }
}

/// Converts each `node_state` at or below `top` to words, in a copy that is made for a reader.
pub fn convert_to_words(document: &mut Document, top: NodeId) {
    let is_state =
        |id: &NodeId| document.kind(*id) == NodeKind::Element && document.name(*id) == "node_state";
    for state in document.subtree(top).filter(is_state).collect::<Vec<_>>() {
        let [member, online] =
            ["in_ccm", "crmd"].map(|name| document.attribute(state, name)?.parse::<i64>().ok());
        if let Some(since) = member {
            document.set_attribute(state, "in_ccm", &(since > 0).to_string());
            document.set_attribute(state, MEMBER_SINCE, &since.to_string());
        }
        if let Some(since) = online {
            document.set_attribute(state, "crmd", online_word(since));
        }
    }
}
