//! Which violations mean that a service runs twice or has two primaries. No other violation may hide one of them.

use super::copies::TOO_MANY;
use crate::world::World;

/// The violation of a world whose time cannot advance.
pub(crate) const STALLED: &str = "the cluster does not become idle: too many steps at one moment";

/// The violation with which a run with an injected bug is given up.
pub(crate) const ENDLESS: &str = "the injected bug keeps the cluster in a loop";

/// What the checks of single starts and promotions report.
const BEYOND_THE_LIMIT: [&str; 4] = [
    " while it may be active on ",
    " while it is active on ",
    " while it may be promoted on ",
    " before anybody knows its end on ",
];

/// Whether a resource was started or promoted beyond its limit, or without knowing that it has ended elsewhere.
#[must_use]
pub fn is_double_start(violation: &str) -> bool {
    violation.starts_with(TOO_MANY) || BEYOND_THE_LIMIT.iter().any(|it| violation.contains(it))
}

/// Whether it is a double start, or a second copy stays, or two sites may hold a ticket.
#[must_use]
pub fn is_second_copy(violation: &str) -> bool {
    let names_several_hosts =
        |words| violation.split_once(words).is_some_and(|(_, hosts)| hosts.contains(','));
    is_double_start(violation)
        || violation.contains("a limit stays exceeded")
        || violation.contains(" holds a ticket that was revoked")
        || [" is active on [", " is promoted on ["].into_iter().any(names_several_hosts)
}

/// With [`super::Watch::only_second_copies`], forgets the other violations, so that the run goes on if it can.
pub(crate) fn forget_other_violations(world: &mut World) {
    if world.watch.only_second_copies {
        world.violations.retain(|it| is_second_copy(it) || it == STALLED || it == ENDLESS);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_wording_of_a_second_copy_is_recognised() {
        for (violation, is_start, is_copy) in [
            ("too many copies of web: a, b (pending); the limit is 1", true, true),
            ("too many promoted copies of db: a, b; the limit is 1 (if nothing else happens)", true, true),
            ("web is started on a while it may be active on b", true, true),
            ("web is started on far while it is active on b", true, true),
            ("db is promoted on a while it may be promoted on b", true, true),
            ("web is started on node1 before anybody knows its end on node2", true, true),
            (
                "no recovery, a limit stays exceeded: too many copies of web: a, b; the limit is 1",
                false,
                true,
            ),
            (
                "no progress, a limit stays exceeded: too many copies of web: a, b; the limit is 1",
                false,
                true,
            ),
            (r#"web is active on ["a", "b"]"#, false, true),
            (r#"db runs on 3 nodes and is promoted on ["a", "b"]"#, false, true),
            ("a holds a ticket that was revoked", false, true),
            ("web is active on []", false, false),
            (r#"db runs on 2 nodes and is promoted on ["a"]"#, false, false),
            ("no recovery, a service lacks running copies: web has 0 of 1", false, false),
            (STALLED, false, false),
        ] {
            assert_eq!(
                (is_double_start(violation), is_second_copy(violation)),
                (is_start, is_copy),
                "{violation}"
            );
        }
    }
}
