//! What each kind of a host's finding means for `doctor`, readiness, drains, rolls and notifications.

use api::{HostIssue, Impact, IssueKind};

/// One row of the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Effects {
    pub doctor: Doctor,
    pub readiness: OnReadiness,
    pub drain: OnDrain,
    pub roll: OnRoll,
    pub notify: OnNotify,
}

/// How `doctor` lists a finding that neither is an outage nor blocks a failover.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Doctor {
    /// The impact decides.
    ByImpact,
    /// The number in `docs/reference/doctor.md`, and why the finding matters.
    Finding(u32, &'static str),
}

/// What a finding means for "can fail over".
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnReadiness {
    /// For a finding about a resource, the impact decides. A finding about a host does not count against any resource.
    ByImpact,
    /// It is only shown, as a note of its cell.
    Note,
    /// A check was skipped or cut short, so the failover is unknown. Hosts report such a finding with the lowest impact, because
    /// any other would block a drain in releases that do not know its kind.
    Incomplete,
    /// The impact decides, on whichever node it is: a failover involves all members of a replicated database.
    AnyMember,
    /// A finding about a host, which counts against every service there.
    AllServices,
    /// A finding about a host, which counts against the systemd units there.
    Units,
    /// A finding about a host, which counts against the fence device in its subject.
    Device,
}

/// What a finding means for `drain` and `undrain`, also as steps of a roll.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnDrain {
    /// It blocks if it casts doubt on a start on a node that would get the service.
    ByImpact,
    /// As [`OnDrain::ByImpact`], but `--allow-differences` waives a mere difference.
    Difference,
    /// It blocks on the node that is taken out or brought back, because that node may reboot.
    BeforeReboot,
    /// It never blocks, but `drain` prints it for a node that would get the service.
    Warns,
}

/// What a finding means for a roll, besides its effect on each drain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnRoll {
    Continues,
    /// It records an event, so it stops a roll that has not seen it before.
    StopsIfNew,
    /// It stops a roll for as long as it lasts.
    Stops,
}

/// What a finding means for the messages of `systole notify`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnNotify {
    /// It is reported if it keeps a service down or blocks a failover.
    ByReadiness,
    /// It is also the cause of a move away from its node.
    NodeFault,
    /// It also makes a missing vote a fault.
    LostVote,
    /// The outage that it causes is planned work.
    Planned,
    /// It is reported as the task `service/sync`, although all services may be well.
    FailedSync,
}

/// The row of most kinds, and of those that a later release has added.
const USUAL: Effects = Effects {
    doctor: Doctor::ByImpact,
    readiness: OnReadiness::ByImpact,
    drain: OnDrain::ByImpact,
    roll: OnRoll::Continues,
    notify: OnNotify::ByReadiness,
};

fn finding(number: u32, why: &'static str) -> Effects {
    Effects { doctor: Doctor::Finding(number, why), ..USUAL }
}

/// The table. It has no wildcard, so a kind without a row does not compile.
fn row(kind: IssueKind) -> Effects {
    use IssueKind as Kind;
    let vital_sign = finding(59, "that host may not be able to take over from another one");
    match kind {
        // what a start needs
        Kind::Agent
        | Kind::Certificate
        | Kind::Device
        | Kind::Directory
        | Kind::File
        | Kind::Group
        | Kind::Interface
        | Kind::Library
        | Kind::MountPoint
        | Kind::Network
        | Kind::Owner
        | Kind::Port
        | Kind::Probe
        | Kind::Program
        | Kind::Readable
        | Kind::Test
        | Kind::User
        | Kind::Validation
        | Kind::Writable => USUAL,
        Kind::Config | Kind::Unit => Effects { drain: OnDrain::Difference, ..USUAL },
        // the service may not read that file
        Kind::ListenAddress => Effects { drain: OnDrain::Warns, ..USUAL },
        Kind::Carrier | Kind::Gateway => {
            Effects { notify: OnNotify::NodeFault, ..finding(55, "clients may not reach it there") }
        }

        // checks without a result
        Kind::Checks | Kind::Table | Kind::Timeout | Kind::Unchecked => USUAL,
        Kind::DiskUnknown | Kind::Search | Kind::Untested => {
            Effects { readiness: OnReadiness::Incomplete, drain: OnDrain::Warns, ..USUAL }
        }
        Kind::SkippedTest => Effects { readiness: OnReadiness::Note, ..USUAL },

        // how a resource is set up
        Kind::Boot => {
            Effects { drain: OnDrain::BeforeReboot, ..finding(53, "it runs twice after the next boot") }
        }
        Kind::CheckUnusable => finding(48, "a hung service would not be noticed"),
        Kind::Control | Kind::Socket => finding(43, "the cluster cannot reliably start, monitor or stop it"),
        Kind::DrbdFencing => finding(64, "a failover after a network failure can lose confirmed writes"),
        Kind::DrbdUnfencing => {
            finding(65, "the handler's constraint can stay after a resynchronisation, and prevent a failover")
        }
        Kind::Guard => finding(47, "something else can start a second copy there"),
        Kind::GuardLeft => finding(47, "the unit cannot be started on that host"),
        Kind::LocalData => finding(44, "after a move, clients get old data or none"),
        Kind::PulledIn => finding(50, "that unit does not move with the service"),
        Kind::SlowMonitor => finding(33, "one timeout restarts the service"),
        Kind::UnitStop => Effects {
            readiness: OnReadiness::Note,
            ..finding(49, "such a stop fails, because the service may still be running")
        },
        Kind::UserIds => finding(74, "its files on the shared storage would belong to someone else there"),
        Kind::UnitTimeout => finding(33, "a slow start fails, and a slow stop gets the node fenced"),

        // what the agent of a replicated database has found
        Kind::DatabaseMember => Effects {
            readiness: OnReadiness::AnyMember,
            roll: OnRoll::Stops,
            ..finding(76, "a failover may wait for that member, or it may not start again")
        },
        // a switchover loses nothing
        Kind::DatabaseCommits => Effects {
            readiness: OnReadiness::AnyMember,
            drain: OnDrain::Warns,
            ..finding(77, "only the primary may have them")
        },
        Kind::DatabaseSettings => Effects {
            readiness: OnReadiness::AnyMember,
            drain: OnDrain::Warns,
            ..finding(78, "a failover changes these settings")
        },

        // what has happened to a resource
        Kind::DiskSpace => finding(90, "writes fail when it is full, and a failover does not help"),
        Kind::FailCount | Kind::RestartLoop | Kind::TooManyCopies => USUAL,
        Kind::FailedMigration | Kind::FailedPromote | Kind::FailedStart => {
            finding(54, "nothing shows that the cause was repaired")
        }
        Kind::SecondCopy => Effects {
            roll: OnRoll::StopsIfNew,
            ..finding(54, "two copies can damage the data, and the cause can recur")
        },
        Kind::Check | Kind::Running => Effects { roll: OnRoll::Stops, ..USUAL },
        Kind::PackageUpgrade => Effects { notify: OnNotify::Planned, ..USUAL },

        // the host as a whole
        Kind::Clock | Kind::Daemon | Kind::Link | Kind::Stale => USUAL,
        Kind::Alert | Kind::FailedAlert => finding(56, "events from that node are not reported"),
        Kind::Notification => finding(57, "nobody is notified of an outage"),
        Kind::Sync => Effects {
            notify: OnNotify::FailedSync,
            ..finding(52, "other hosts may have old files, or a certificate that expires")
        },
        Kind::Selinux => {
            finding(63, "they may not connect to the daemon, and DRBD may then not be promoted there")
        }
        Kind::CorosyncDirectory | Kind::RuntimeDirectory | Kind::StateDirectory => {
            Effects { readiness: OnReadiness::AllServices, ..vital_sign }
        }
        Kind::Dbus | Kind::Systemd => Effects { readiness: OnReadiness::Units, ..vital_sign },
        Kind::FenceDevice => Effects { readiness: OnReadiness::Device, ..vital_sign },
        Kind::QuorumDevice => Effects { notify: OnNotify::LostVote, ..vital_sign },
    }
}

impl Effects {
    /// The row of an issue's kind.
    pub fn of(issue: &HostIssue) -> Effects {
        issue.known_kind().map_or(USUAL, row)
    }
}

impl Doctor {
    /// The number of the finding, and why it matters.
    pub fn finding(self, impact: Option<Impact>) -> (u32, &'static str) {
        match (self, impact) {
            (Doctor::Finding(number, why), _) => (number, why),
            (Doctor::ByImpact, Some(Impact::Failed)) => (51, "it would not start there"),
            (Doctor::ByImpact, Some(Impact::Doubt)) => {
                (52, "it may not start there, or may behave differently")
            }
            (Doctor::ByImpact, _) => (55, "the cluster has less redundancy, or less reliable information"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::findings::FINDINGS;

    #[test]
    fn each_kind_has_a_documented_finding() {
        for kind in IssueKind::ALL {
            let (number, _) = row(*kind).doctor.finding(None);
            assert!(FINDINGS.iter().any(|it| it.0 == number), "{kind}");
            assert_eq!(IssueKind::named(kind.name()), Some(*kind));
        }
    }

    #[test]
    fn the_impact_decides_for_a_kind_of_a_later_release() {
        let issue = HostIssue::of_item("later", "", Impact::Failed, "", "");
        assert_eq!((issue.known_kind(), Effects::of(&issue)), (None, USUAL));
        assert_eq!(Effects::of(&issue).doctor.finding(Some(issue.impact)).0, 51);
    }
}
