//! What users are told to do about a cause (rule 5b.17). A command is offered only if it is safe for the data.

use super::words::list;
use super::{Cause, FenceTrouble, Guard, Manager, NodeTrouble, Remedy};

/// What a remedy can cost.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Risk {
    #[default]
    Safe,
    /// Running services may move or restart.
    Interrupts,
    /// It is explained, and never offered as a command or button.
    DataLoss,
}

impl Risk {
    /// The advice with its risk. After a command that is a comment, so that the line can be pasted.
    pub fn label(self, advice: &str) -> String {
        match self {
            Risk::Safe => advice.to_owned(),
            Risk::Interrupts => format!("{advice}  # may interrupt a service"),
            Risk::DataLoss => format!("[risk of data loss] {advice}"),
        }
    }
}

impl Cause {
    /// What to do: a command that is safe to run, or else the [explanation](Cause::explanation).
    pub fn advice(&self, manager: Manager) -> String {
        self.offered_remedy(manager).command(manager)
    }

    /// The same as data.
    pub fn offered_remedy(&self, manager: Manager) -> Remedy {
        self.explanation(manager).map_or_else(|| self.remedy(), Remedy::Steps)
    }

    /// Whether it gets an explanation in place of a command.
    pub fn has_explanation(&self) -> bool {
        self.explanation(Manager::default()).is_some()
    }

    /// [`Cause::advice`] with its risk.
    pub fn labelled_advice(&self, manager: Manager) -> String {
        self.risk().label(&self.advice(manager))
    }

    /// The risk of removing the cause by hand.
    pub fn risk(&self) -> Risk {
        if self.data_warning(Manager::default()).is_some() {
            return Risk::DataLoss;
        }
        match (self, self.remedy()) {
            _ if self.issue_kind() == Some(api::IssueKind::Stale) => Risk::Safe,
            (Cause::StaleCopy { trouble: super::CopyTrouble::SplitBrain, .. }, _) => Risk::DataLoss,
            (Cause::Database { trouble: super::DatabaseTrouble::NoMajority, .. }, _) => Risk::DataLoss,
            (
                Cause::Fencing {
                    trouble: FenceTrouble::Failed { .. } | FenceTrouble::Distrusted { .. }, ..
                }
                | Cause::FencingLoop { .. }
                | Cause::Misconfigured { .. }
                | Cause::Host { issue: api::HostIssue { impact: api::Impact::Outage, .. }, .. }
                | Cause::Waiting { .. },
                _,
            ) => Risk::Interrupts,
            (
                Cause::StopAll
                | Cause::TargetRole { .. }
                | Cause::FenceRace
                | Cause::Unrunnable { unpromotable: None, .. }
                | Cause::NoQuorum { .. }
                | Cause::Node { state: NodeTrouble::Joining | NodeTrouble::Rolling, .. },
                _,
            )
            | (_, Remedy::Wait | Remedy::Manual | Remedy::AddFenceDevice) => Risk::Safe,
            // whatever opens a node to a resource can move it, or what depends on it
            _ => Risk::Interrupts,
        }
    }

    /// What is shown where there is no command or button.
    pub fn explanation(&self, manager: Manager) -> Option<String> {
        self.data_warning(manager).or_else(|| self.manual_steps(manager))
    }

    /// Work that no single command does.
    fn manual_steps(&self, manager: Manager) -> Option<String> {
        Some(match self {
            Cause::Banned { guard: Some(Guard::Attributes { values, .. }), node, .. } => format!(
                "check what sets {} on {node}, and fix the condition that it reports; the rule follows the value",
                list(&values.keys().cloned().collect::<Vec<_>>())
            ),
            Cause::Health { .. } => self.remedy().command(manager),
            Cause::Fencing { node, trouble, .. } => repair_fencing(node, trouble, manager),
            Cause::FencingLoop { node, details } => format!(
                "{}fix the cause on {node}. Then run 'pcs stonith history cleanup {node}' and start the cluster there",
                if details.kept_out {
                    ""
                } else {
                    "stop the loop with 'pcs property set fencing-loop-action=keep-out', and "
                },
                node = api::shell_word(node)
            ),
            Cause::Recovering { resource, node, unlimited_failures: Some(count), .. } => format!(
                "{resource} has failed {count} times on {node} and will never move by itself, because no \
                 migration-threshold applies. Fix the cause, or move it with 'pcs resource ban {resource} {node}'",
                node = api::shell_word(node)
            ),
            Cause::QuorumUnknown => "run 'systole survive' to check this with corosync.conf".to_owned(),
            Cause::Waiting { advice, .. } => advice.clone(),
            Cause::Host { node, issue } => format!("on {node}: {}", crate::plain::plain(&issue.fix)),
            Cause::Database { fix, .. }
            | Cause::StaleCopy { fix, .. }
            | Cause::FrozenWrites { fix, .. }
            | Cause::Misconfigured { fix, .. } => crate::plain::plain(fix).into_owned(),
            Cause::Unfinished { command, .. } => format!("if that command is no longer running, run it again: {command}"),
            Cause::Bound { resource, .. } => format!(
                "nothing to do if {resource} belongs to that host. Otherwise prepare another host first, and then change the constraints"
            ),
            Cause::Unchecked { .. } | Cause::Detour { .. } => "run 'systole verify'".to_owned(),
            Cause::Silent { node } => format!("check the power and the network of {node}"),
            Cause::Stale { .. } => {
                format!("ask another node for the status, and {}", api::vital_signs::STALE_FIX)
            }
            Cause::NoQuorum { missing, votes: Some(super::Votes { lacks_device: true, .. }) } => {
                let start =
                    if missing.is_empty() { String::new() } else { format!(". Or start {}", list(missing)) };
                format!("{}{start}", api::vital_signs::QUORUM_DEVICE_FIX)
            }
            Cause::PromotedLater { .. } => "test the failover with a standby of the active node".to_owned(),
            Cause::NoNode { .. } => {
                "change these constraints, or move the resources that they name, so that one node satisfies all of them".to_owned()
            }
            Cause::Unrunnable { constraint, unpromotable: None, .. } => {
                let constraint = constraint.as_deref().unwrap_or("its order constraints");
                format!("check the resources and actions in {constraint}")
            }
            Cause::OrderCycle { constraints, .. } if constraints.is_empty() => {
                "no order constraint causes this: report it as a bug".to_owned()
            }
            Cause::OrderCycle { constraints, .. } if constraints.len() > 1 => {
                format!("find out which of {} is wrong, and remove it with 'pcs constraint delete'", list(constraints))
            }
            Cause::NoOtherNode => "add a node that can run it".to_owned(),
            Cause::NotAssessed => "run 'systole why RESOURCE' to assess a single service".to_owned(),
            Cause::Unsupported { .. } => "upgrade Systole on this host".to_owned(),
            Cause::Unexplained { resource } => {
                format!("check the scores in 'systole why {resource}', and report this as a bug")
            }
            _ => return None,
        })
    }

    /// Why forcing the obstacle away can lose data, and what to do instead. Whoever set an obstacle to a promotion may have
    /// known that the replica is behind, so all of them count.
    fn data_warning(&self, manager: Manager) -> Option<String> {
        Some(match self {
            Cause::Banned { guard: Some(Guard::Drbd { current }), node, .. } => format!(
                "promoting this copy can lose data, so leave the constraint in place. DRBD lifts it by itself after the \
                 resync, which needs {}, {node} and the replication link to be up. If 'drbdadm cstate all' says StandAlone, \
                 no resync will come before the split brain is repaired (docs/operate/disks.md)",
                list(current)
            ),
            Cause::Banned { promoted: true, guard: Some(Guard::Attributes { .. }), .. } => {
                format!("promoting a replica that is behind loses data; {}", self.manual_steps(manager)?)
            }
            Cause::Fencing { node, needed: true, .. } => format!(
                "fix the fence device, then run 'pcs stonith fence {node}'. Or power {node} off yourself, and only then run \
                 'pcs stonith confirm {node}': confirming a node that still runs corrupts data",
                node = api::shell_word(node)
            ),
            Cause::Banned { promoted: true, constraint, node, .. }
            | Cause::Banned { guard: Some(Guard::Replica), constraint, node, .. }
            | Cause::Apart { promoted: true, constraint, node, .. }
            | Cause::Tied { constraint, node, .. } => format!(
                "promoting a replica that is behind loses data. Find out why {constraint} was set, and whether {node} \
                 has the newest data, before you change it"
            ),
            Cause::TargetRole { on, role, .. } if role != "Stopped" => format!(
                "a second primary, or one that is behind, loses data. Find out why {on} is held back, and check its \
                 replication, before you change its target-role"
            ),
            Cause::NoPromotionScore { score: Some(..0), resource, .. } => format!(
                "the agent refuses on purpose, and promoting this replica may lose committed data. Bring back the last \
                 primary or repair the replication of {resource}; the agent then raises the score"
            ),
            Cause::RunsTwice { resource, .. } => format!(
                "find out which copy of {resource} has the current data, and what has started the other. Stop that one by hand, \
                 and check the data"
            ),
            Cause::NoStandby { resource } => format!(
                "bring back a standby of {resource} or repair its replication. Turning off synchronous replication also \
                 releases the commits, but a failover can then lose them"
            ),
            Cause::UnmetOrder { constraint, .. } => format!(
                "starting or stopping out of order can damage data. Check the actions in {constraint} against the \
                 clone-min of the resources that it names"
            ),
            // these remedies have no command in any case
            Cause::NoPromotionScore { .. }
            | Cause::Ticket { .. }
            | Cause::FencingAwaited { .. }
            | Cause::Node { state: NodeTrouble::Unclean | NodeTrouble::Failed, .. }
            | Cause::NoQuorum { votes: Some(super::Votes { wait_for_all: true, .. }), .. } => {
                self.remedy().command(manager)
            }
            Cause::Full { unique: false, resource, .. } => format!(
                "nothing to do: two instances of {resource} on one node would share their data. More instances need \
                 more nodes"
            ),
            _ => return None,
        })
    }
}

fn repair_fencing(node: &str, trouble: &FenceTrouble, manager: Manager) -> String {
    let test = |status_only| Remedy::TestFencing { node: node.to_owned(), status_only }.command(manager);
    match trouble {
        FenceTrouble::Impossible { disabled: Some(device), .. } => format!("pcs stonith enable {device}"),
        FenceTrouble::Impossible { .. } => {
            format!(
                "add or enable a fence device for {node}; '{}' shows what is missing",
                Remedy::ShowFencing.command(manager)
            )
        }
        FenceTrouble::Distrusted { devices } => format!(
            "correct the address or plug of {} with 'pcs stonith update', or repair the device. Then start the cluster on \
             {node} and run '{}', which resets the node",
            list(devices),
            test(false)
        ),
        FenceTrouble::Failed { .. } => {
            format!("fix the fence device, then run '{}', which resets the node", test(false))
        }
        FenceTrouble::Unverified => format!("run '{}'", test(true)),
    }
}
