//! Fallbacks for answers and stored events that lack a code, because they come from release 0.2.0 or earlier. The texts here
//! are those of the old releases: do not change them when a message is reworded.

use crate::{Event, Problem};

pub(crate) fn is_masked_value(problem: &Problem) -> bool {
    problem.message.contains(" is the mask ******, ")
}

pub(crate) fn is_failover_summary(event: &Event) -> bool {
    event.message.starts_with("the fail-over from ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failover_summary_is_known_by_its_topic_or_its_old_text() {
        let event = |message: &str, topic: Option<&str>| Event {
            sequence: 1,
            time_ms: 0,
            node: "a".into(),
            severity: crate::Severity::Info,
            kind: "notice".into(),
            message: message.into(),
            fields: topic.map(|it| ("topic".into(), it.into())).into_iter().collect(),
        };
        assert!(event("reworded", Some("failover")).is_failover_summary());
        assert!(event("the fail-over from b took 4 s", None).is_failover_summary());
        assert!(!event("another notice", None).is_failover_summary());
    }
}
