//! The kinds of [`crate::HostIssue`]. What each one means for the commands is in `view::health::effects`.

macro_rules! kinds {
    ($($(#[$doc:meta])* $kind:ident = $name:literal,)*) => {
        /// The kinds that this release knows. Reports carry their names, and users store those in `accepted-findings`.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum IssueKind {
            $($(#[$doc])* $kind,)*
        }

        impl IssueKind {
            /// Each kind once.
            pub const ALL: &[IssueKind] = &[$(IssueKind::$kind),*];

            /// As in [`crate::HostIssue::kind`].
            pub const fn name(self) -> &'static str {
                match self {
                    $(IssueKind::$kind => $name,)*
                }
            }

            /// `None` for a kind of a later release.
            pub fn named(name: &str) -> Option<IssueKind> {
                match name {
                    $($name => Some(IssueKind::$kind),)*
                    _ => None,
                }
            }
        }
    };
}

kinds! {
    /// The agent or unit is missing, or cannot be loaded.
    Agent = "agent",
    /// An alert agent is missing, or cannot be executed.
    Alert = "alert",
    /// Something starts the resource at boot.
    Boot = "boot",
    /// The link of an address has no carrier.
    Carrier = "carrier",
    /// A certificate or key is missing or differs.
    Certificate = "certificate",
    /// The service fails its service check.
    Check = "check",
    /// The service check cannot run.
    CheckUnusable = "check-unusable",
    /// The passive checks could not run at all.
    Checks = "checks",
    /// The host's clock is wrong.
    Clock = "clock",
    /// A configuration file is missing or differs.
    Config = "config",
    /// systemd would interfere with the cluster, or hides the state of the service.
    Control = "control",
    /// Corosync cannot store its ring id in the subject, so it exits at the next change of the membership.
    CorosyncDirectory = "corosync-directory",
    /// The daemon keeps restarting.
    Daemon = "daemon",
    /// A replicated database may acknowledge commits that only its primary has.
    DatabaseCommits = "database-commits",
    /// A member of a replicated database may be unable to vote or to start, because of its files or a refused login.
    DatabaseMember = "database-member",
    /// The members of a replicated database have different settings from `ALTER SYSTEM`.
    DatabaseSettings = "database-settings",
    /// The system bus does not answer, but systemd does.
    Dbus = "dbus",
    /// A device or the source of a mount is missing.
    Device = "device",
    /// A directory is missing.
    Directory = "directory",
    /// A file system of the cluster is nearly full.
    DiskSpace = "disk-space",
    /// The host does not report the state of a DRBD resource or volume group.
    DiskUnknown = "disk-unknown",
    /// A DRBD resource can take writes before its peer is barred from promotion.
    DrbdFencing = "drbd-fencing",
    /// A DRBD resource lacks the handler `unfence-peer`.
    DrbdUnfencing = "drbd-unfencing",
    /// Its fail count keeps the resource off the node.
    FailCount = "fail-count",
    /// The last run of an alert agent failed.
    FailedAlert = "failed-alert",
    /// The last migration failed.
    FailedMigration = "failed-migration",
    /// The last promotion failed.
    FailedPromote = "failed-promote",
    /// The last start failed.
    FailedStart = "failed-start",
    /// The monitor action of the fence device in the subject fails on this host.
    FenceDevice = "fence-device",
    /// A file is missing.
    File = "file",
    /// The gateway of an address does not answer.
    Gateway = "gateway",
    /// A group does not exist.
    Group = "group",
    /// A unit lacks its guard.
    Guard = "guard",
    /// A unit that is no longer a resource still has its guard.
    GuardLeft = "guard-left",
    /// A network interface is missing or down.
    Interface = "interface",
    /// A library of a program is missing.
    Library = "library",
    /// A Corosync link is down. The subject is `LINK:PEER`.
    Link = "link",
    /// A configuration file listens on an address that the host will not have.
    ListenAddress = "listen-address",
    /// A unit keeps data on a local disk.
    LocalData = "local-data",
    /// A mount point is missing or not empty.
    MountPoint = "mount-point",
    /// No interface is in the network of an address.
    Network = "network",
    /// A message could not be delivered.
    Notification = "notification",
    /// A file or directory has another owner or mode.
    Owner = "owner",
    /// A package upgrade has stopped the unit, and its recovery waits.
    PackageUpgrade = "package-upgrade",
    /// Another program uses a port of the service.
    Port = "port",
    /// The agent's probe fails.
    Probe = "probe",
    /// A program is missing, or cannot be executed.
    Program = "program",
    /// The unit starts another unit that is not a resource.
    PulledIn = "pulled-in",
    /// The quorum device gives this host no vote.
    QuorumDevice = "quorum-device",
    /// The service's user cannot read a path.
    Readable = "readable",
    /// The resource keeps failing.
    RestartLoop = "restart-loop",
    /// A copy runs without the cluster's knowledge.
    Running = "running",
    /// The daemon cannot record operations in the subject, so it refuses starts and promotions.
    RuntimeDirectory = "runtime-directory",
    /// A comparison with the active node is incomplete.
    Search = "search",
    /// A second copy was found in the past.
    SecondCopy = "second-copy",
    /// SELinux is enforcing, and lacks Systole's policy module.
    Selinux = "selinux",
    /// A remark on what the checks leave out.
    SkippedTest = "skipped-test",
    /// A monitor takes most of its timeout.
    SlowMonitor = "slow-monitor",
    /// A socket unit can start the service.
    Socket = "socket",
    /// The host receives no messages of the cluster, but can still send this one.
    Stale = "stale",
    /// The daemon cannot store its state in the subject.
    StateDirectory = "state-directory",
    /// `systole service sync` has failed outside a terminal.
    Sync = "sync",
    /// systemd does not answer.
    Systemd = "systemd",
    /// A line in `/etc/systole/checks.d` is invalid.
    Table = "table",
    /// A configuration test has not passed.
    Test = "test",
    /// A passive check has timed out.
    Timeout = "timeout",
    /// The service has more copies than its configuration allows. It cannot be accepted.
    TooManyCopies = "too-many-copies",
    /// The host's report is missing or out of date.
    Unchecked = "unchecked",
    /// A unit differs, or systemd cannot be asked about it.
    Unit = "unit",
    /// A stop of the unit can end in a fencing.
    UnitStop = "unit-stop",
    /// A timeout of the resource is shorter than its unit's.
    UnitTimeout = "unit-timeout",
    /// A configuration test or the search for missing libraries could not be run.
    Untested = "untested",
    /// A user does not exist.
    User = "user",
    /// A user who owns data on shared storage has other numbers than on the active node.
    UserIds = "user-ids",
    /// The agent's `validate-all` fails.
    Validation = "validation",
    /// The service's user cannot write to a path.
    Writable = "writable",
}

impl std::fmt::Display for IssueKind {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(self.name())
    }
}
