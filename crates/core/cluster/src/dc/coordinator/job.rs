//! Turns the action of a transition into a job for an executor.

use transition::Action;

use crate::Incarnation;
use crate::executor::Job;
use crate::join::FEATURE_SET;
use crate::operation::{AgentName, ExitCode, Op};
use crate::planner::executor_key;

/// Time limit of a one-time operation that has none, in milliseconds: about when the DC gives up waiting for it.
const WITHOUT_LIMIT: u64 = 60_000;

/// The order for a planned operation, with the exit code that the plan expects of it (rule 4.3.5).
pub(super) fn order(action: &Action, transition: u64, incarnation: &Incarnation) -> Job {
    let primitive = action.primitive.as_ref();
    let text = |value: Option<&transition::Name>| value.map(ToString::to_string);
    let pairs = action.attributes.iter().chain(&action.numbered);
    let expected = ExitCode(action.expected_status());
    Job {
        resource: primitive.map(|one| one.id.to_string()).unwrap_or_default(),
        agent: AgentName {
            class: primitive.and_then(|one| text(one.class.as_ref())).unwrap_or_default(),
            provider: primitive.and_then(|one| text(one.provider.as_ref())),
            agent_type: primitive.and_then(|one| text(one.kind.as_ref())).unwrap_or_default(),
        },
        operation: Op::of(action),
        key: executor_key(action),
        interval: u64::from(action.interval()),
        timeout: time_limit(action.timeout(), action.interval()),
        start_delay: u64::from(action.start_delay()),
        parameters: pairs.map(|(name, value)| (name.to_string(), value.to_string())).collect(),
        expected,
        transition_key: transition_key(action, transition, incarnation),
        feature_set: action
            .attribute("crm_feature_set")
            .map_or_else(|| FEATURE_SET.to_owned(), ToString::to_string),
        on_node: action.node.as_ref().map(|node| node.name.to_string()).unwrap_or_default(),
        container: text(action.meta("container")),
        shutdown_lock: action.shutdown_lock,
        anonymous: is_anonymous(action),
        awaited: true,
        is_for_proof: false,
    }
}

pub(super) fn transition_key(action: &Action, transition: u64, incarnation: &Incarnation) -> String {
    format!("{}:{transition}:{}:{incarnation}", action.id, action.expected_status())
}

/// An operation's time limit; one that has none, or 0, has its interval (rule 4.10.8). All in milliseconds.
fn time_limit(own: Option<u32>, interval: u32) -> u64 {
    let given = [own.unwrap_or(0), interval].into_iter().find(|limit| *limit > 0);
    given.map_or(WITHOUT_LIMIT, u64::from)
}

/// An instance of a clone whose copies are interchangeable.
fn is_anonymous(action: &Action) -> bool {
    action.meta("clone").is_some()
        && action.meta("globally_unique").is_none_or(|text| !cib::value::is_true(Some(text)))
}

/// The resource in the key of an action without primitive (`RSC_clear_failcount_0`).
pub(super) fn history_name(action: &Action) -> Option<String> {
    let suffix = format!("_{}_{}", action.operation, action.interval());
    let from_key = action.key.strip_suffix(suffix.as_str()).map(str::to_owned);
    from_key.or_else(|| action.instance.as_ref().map(ToString::to_string))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rule_4_10_8_an_operation_without_time_limit_has_its_interval() {
        assert_eq!(time_limit(Some(5), 10), 5);
        assert_eq!([time_limit(Some(0), 10), time_limit(None, 10)], [10, 10]);
        assert_eq!(time_limit(Some(0), 0), WITHOUT_LIMIT);
    }
}
