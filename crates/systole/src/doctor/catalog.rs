//! All findings, for the reference. A build with assertions fails when it reports one that is not listed here.

use super::Severity::{self, Critical, Note, Warning};

pub const FINDINGS: &[(u32, &[Severity], &str)] = &[
    (
        1,
        &[Warning, Critical],
        "The cluster has an active problem, such as a service that is down or a lost node.",
    ),
    (2, &[Warning], "A resource has a fail count."),
    (3, &[Note], "A node or resource is in maintenance."),
    (4, &[Warning, Critical], "A running service cannot fail over."),
    (5, &[Note], "It is unknown whether a service can fail over."),
    (6, &[Warning], "A standby or another deliberate setting keeps a service down."),
    (7, &[Note, Warning], "The cluster waits for something; a warning if that needs an administrator."),
    (11, &[Critical], "A node cannot be fenced."),
    (12, &[Warning], "Fencing of a node has not been tested with its present devices."),
    (13, &[Warning], "A daemon reports a problem on its node."),
    (14, &[Warning], "The nodes run different versions."),
    (15, &[Warning], "Corosync's token timeout is too short for the observed pauses."),
    (16, &[Note], "Corosync's token timeout could be shorter."),
    (17, &[Note], "Corosync's ping interval delays early fencing."),
    (21, &[Warning], "The nodes of a two-node cluster may fence each other at the same time."),
    (22, &[Critical], "The quorum and fencing settings allow a split brain."),
    (23, &[Note], "A setting waives a part of the interlock's guarantee."),
    (24, &[Warning], "A remote node has no fence device."),
    (25, &[Critical], "Watchdog fencing is unsafe, because both nodes keep running after a split."),
    (26, &[Warning], "`priority-fencing-delay` has no effect, because all nodes have the same priority."),
    (31, &[Warning], "A move or ban has left a constraint."),
    (32, &[Warning], "A resource has no monitor."),
    (33, &[Warning], "An operation's timeout is too short."),
    (34, &[Warning], "A resource will move back when its preferred node returns."),
    (35, &[Warning], "Ordered resources are not colocated."),
    (36, &[Warning], "The promoted role has no monitor."),
    (41, &[Warning], "The configuration has an invalid value or a probable typo."),
    (60, &[Warning], "An outage of the only sbd disk would reset this host."),
    (61, &[Warning], "A reboot does not wait long enough for resources to move."),
];
