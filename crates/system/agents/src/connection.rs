//! Connections to remote and guest nodes, which no agent makes but the cluster manager itself: the agent of that name only
//! describes their parameters.

use crate::{Agent, Outcome, Status, exit_code};

/// The answer to an action on a connection, none for other agents and for its description. It is active nowhere, so that it is stopped, and
/// a start fails in a way that is final on all nodes.
pub(crate) fn answer(agent: &Agent, action: &str) -> Option<Outcome> {
    let is_connection =
        agent.provider.as_deref() == Some("pacemaker") && agent.kind == "remote" && action != "meta-data";
    is_connection.then(|| match action {
        "stop" => Outcome::plain(Status::Done, exit_code::OK, ""),
        "monitor" => Outcome::plain(Status::Done, exit_code::NOT_RUNNING, ""),
        _ => Outcome::plain(
            Status::Done,
            exit_code::CONFIGURED,
            "no agent connects to remote nodes: the cluster manager does, where the resource is started by the cluster",
        ),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_connection_is_stopped_and_its_start_refused_for_good() {
        let agent = |kind| Agent::new("ocf", Some("pacemaker"), kind).unwrap();
        let codes =
            ["monitor", "start", "stop"].map(|action| answer(&agent("remote"), action).unwrap().exit_code);
        assert_eq!(codes, [7, 6, 0]);
        assert!(
            answer(&agent("Dummy"), "start").is_none() && answer(&agent("remote"), "meta-data").is_none()
        );
    }
}
