//! Decides whether a hung service has ended. A successful stop command is not evidence for that.

use std::net::SocketAddr;

use platform::process::Identity;

use super::super::client::Failure;
use super::Hang;

/// What is left after the stop.
#[derive(Clone)]
pub(super) struct Evidence {
    /// The processes in the unit's control group, or why they are unknown.
    pub in_unit: Result<Vec<Identity>, String>,
    /// The recorded processes that are alive.
    pub survivors: Vec<Identity>,
    /// The recorded socket, if any process listens there.
    pub open_socket: Option<SocketAddr>,
    /// The check's result, if it was run.
    pub answer: Option<Result<(), Failure>>,
    /// Whether the unit has stopped without a failure, if systemd has said so.
    pub is_clean_stop: Option<bool>,
}

impl Default for Evidence {
    fn default() -> Evidence {
        Evidence {
            in_unit: Ok(Vec::new()),
            survivors: Vec::new(),
            open_socket: None,
            answer: None,
            is_clean_stop: None,
        }
    }
}

#[derive(Debug, PartialEq)]
pub(super) enum Verdict {
    Ended,
    /// At least one process. They are the unit's own, so they may be killed.
    InUnit(Vec<Identity>),
    /// With the reason. A process outside the unit is never killed: it may be only a proxy, whose end proves nothing.
    NotShown(String),
}

pub(super) fn judge(hang: &Hang, evidence: &Evidence) -> Verdict {
    match &evidence.in_unit {
        Err(error) => return Verdict::NotShown(format!("its control group cannot be read: {error}")),
        Ok(left) if !left.is_empty() => return Verdict::InUnit(left.clone()),
        Ok(_) => {}
    }
    if let Some(survivor) = evidence.survivors.first() {
        return Verdict::NotShown(format!("its server, process {}, is still running", survivor.pid));
    }
    if let Some(socket) = evidence.open_socket {
        return Verdict::NotShown(format!("a server still listens on {socket}"));
    }
    if hang.needs_clean_stop && evidence.is_clean_stop != Some(true) {
        return Verdict::NotShown(
            "it has no main process, and its stop command has not succeeded".to_owned(),
        );
    }
    match &evidence.answer {
        _ if !hang.needs_refusal => Verdict::Ended,
        Some(Err(Failure::Rejected(_))) => Verdict::Ended,
        Some(Ok(())) => Verdict::NotShown("it still passes its check".to_owned()),
        Some(Err(Failure::Unanswered(_))) => Verdict::NotShown("its check still hangs".to_owned()),
        Some(Err(Failure::Unusable(_))) | None => {
            Verdict::NotShown("its processes are unknown, and its check cannot run".to_owned())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PROCESS: Identity = Identity { pid: 7, started: 1 };

    fn has_ended(hang: &Hang, evidence: Evidence) -> bool {
        judge(hang, &evidence) == Verdict::Ended
    }

    #[test]
    fn each_remnant_of_the_service_outweighs_a_clean_stop_and_a_refused_check() {
        let hang = Hang { needs_refusal: true, needs_clean_stop: true, ..Hang::default() };
        let answer = Some(Err(Failure::Rejected(String::new())));
        let gone = || Evidence { answer: answer.clone(), is_clean_stop: Some(true), ..Evidence::default() };
        assert!(has_ended(&hang, gone()));
        for (case, evidence) in [
            ("it has closed its port, and lives on", Evidence { survivors: vec![PROCESS], ..gone() }),
            ("its engine has restarted it", Evidence { open_socket: "[::1]:80".parse().ok(), ..gone() }),
            ("the control group is unknown", Evidence { in_unit: Err(String::new()), ..gone() }),
            ("the stop command has failed", Evidence { is_clean_stop: Some(false), ..gone() }),
            ("systemd does not answer", Evidence { is_clean_stop: None, ..gone() }),
        ] {
            assert!(matches!(judge(&hang, &evidence), Verdict::NotShown(_)), "{case}");
        }
    }

    #[test]
    fn only_processes_in_the_unit_may_be_killed() {
        let outside = Identity { pid: 8, started: 1 };
        let evidence =
            Evidence { in_unit: Ok(vec![PROCESS]), survivors: vec![outside, PROCESS], ..Evidence::default() };
        assert_eq!(judge(&Hang::default(), &evidence), Verdict::InUnit(vec![PROCESS]));
    }

    #[test]
    fn a_service_without_known_processes_must_refuse_its_check() {
        let hang = Hang { needs_refusal: true, ..Hang::default() };
        let (silent, unusable) = (Failure::Unanswered(String::new()), Failure::Unusable(String::new()));
        for answer in [None, Some(Ok(())), Some(Err(silent)), Some(Err(unusable))] {
            let evidence = Evidence { answer, ..Evidence::default() };
            assert!(!has_ended(&hang, evidence.clone()));
            assert!(has_ended(&Hang::default(), evidence));
        }
    }
}
