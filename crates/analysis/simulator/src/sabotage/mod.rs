//! Planted faults: decisions made wrongly on purpose, each a mistake that managers of clusters have made. A world with one
//! must break an invariant in a scenario of `tests/injected-bugs`, or the invariants are not worth much.
//!
//! They sit around the node, never in it: in what its planner sees and answers, in what it hears and says, in what it is
//! told of agents. So production code has no switch, and invariants know of none.

mod plans;
mod random_actions;
mod results;
mod rounds;

use cluster::{Input, Message, OperationResult, Planner};

macro_rules! planted {
    ($($(#[doc = $what:literal])+ $name:ident,)+) => {
        /// A mistake.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Sabotage {
            $($(#[doc = $what])+ $name,)+
        }

        impl Sabotage {
            /// All of them.
            pub const ALL: &[Sabotage] = &[$(Sabotage::$name),+];
        }
    };
}

planted! {
    // what the planner sees
    /// A lost node counts as down before it is fenced.
    LostNodesAreDown,
    /// A partition plans as if it had quorum.
    QuorumIsTakenForGranted,
    /// `no-quorum-policy` is read as `ignore`.
    QuorumPolicyIsIgnored,
    /// Fencing counts as switched off.
    FencingIsOff,
    /// Nodes that were never seen count as down.
    UnseenNodesAreDown,
    /// Ordering constraints are forgotten.
    OrderIsForgotten,
    /// Colocation constraints are forgotten.
    ColocationIsForgotten,
    /// A node in standby is given services.
    StandbyIsForgotten,
    /// Services are touched in maintenance.
    MaintenanceIsForgotten,
    /// A service that is to be stopped runs.
    StoppedRoleIsForgotten,
    /// A revoked ticket still counts.
    TicketsStayGranted,
    /// A failed stop counts as done.
    FailedStopCountsAsDone,
    /// A failed start counts as done.
    FailedStartCountsAsDone,
    /// What a recurring monitor found is forgotten.
    MonitorFailuresAreForgotten,
    /// Promotion scores are lost.
    PromotionScoresAreLost,
    /// A node that has joined late is left without work.
    LastNodeIsForgotten,
    /// The history of all nodes but the first is forgotten.
    HistoryIsForgotten,
    /// A wish to leave is not heard.
    ShutdownsAreForgotten,
    /// A remote node that cannot be reached counts as down without fencing.
    RemoteNodesAreNotFenced,
    // what comes out of it
    /// Services start before the fence is confirmed.
    StartBeforeFence,
    /// A service that moves starts before it has stopped.
    StartBeforeStop,
    /// A service starts before it is known where it runs.
    StartBeforeProbe,
    /// An instance is promoted before the other one is demoted.
    PromoteBeforeDemote,
    /// What is ordered after something starts before it.
    ThenBeforeFirst,
    /// What something else needs stops first.
    FirstStopsFirst,
    /// The plan fences nobody, and goes on as if it had.
    NobodyIsFenced,
    /// Nothing is watched after it has started.
    NothingIsWatched,
    /// A plan that fences starts nothing any more.
    RecoveryEndsWithFencing,
    /// What a failure stopped is not started again.
    StoppedForGood,
    /// Starts, promotions, migrations, stops and probes are ordered on random hosts.
    RandomActions,
    // join rounds
    /// Node attributes are lost in a round.
    AttributesAreLost,
    /// The oldest CIB wins.
    OldestCibWins,
    /// Operations under way are forgotten when the DC dies.
    OperationsAreForgotten,
    /// Whoever is away counts as down after a round.
    AwayMeansDown,
    /// The status of a node that was cut off wins, with a ticket that was revoked meanwhile.
    StaleStatusWins,
    // what nodes hear
    /// The loss of a remote connection goes unseen.
    RemoteLossIsUnseen,
    /// A remote node that connects anew is taken to have kept its services.
    RemoteNodesAreNotProbed,
    /// The quorum of the old ring is acted on.
    OldRingHasQuorum,
    /// Every partition hears that it has quorum.
    QuorumForAll,
    // what is made of agents' results
    /// A fence agent that failed counts as success.
    FailedFenceCounts,
    /// A fence agent that took too long counts as success.
    LateFenceCounts,
    /// A stop that failed counts as success.
    FailedStopCounts,
    /// A stop that took too long counts as success.
    LateStopCounts,
    /// A check that took too long means that the service does not run.
    LateProbeMeansStopped,
    /// Every check is good.
    ChecksAreGood,
    // what outlives a daemon or a host
    /// Agents that a killed daemon left behind are not waited for.
    LeftoversAreForgotten,
    /// The configuration is never stored.
    NothingIsStored,
    // what people ask for
    /// The constraint that moved a service stays after the move.
    MovesStay,
}

impl Sabotage {
    /// The bugs in plans and status. The others break what the interlock assumes: true quorum and true results of agents.
    pub fn in_plans_or_status() -> impl Iterator<Item = Sabotage> {
        Sabotage::ALL.iter().copied().take_while(|bug| *bug != Sabotage::OldRingHasQuorum)
    }

    /// A planner that makes the mistake.
    #[must_use]
    pub fn planner(self, sound: Box<dyn Planner>) -> Box<dyn Planner> {
        match self {
            Sabotage::RandomActions => Box::new(random_actions::RandomPlanner::new(sound)),
            planted => Box::new(plans::Saboteur { sound, planted }),
        }
    }

    /// What a node says.
    pub fn misspeak(self, message: &mut Message) {
        rounds::misspeak(self, message);
    }

    /// What a node hears. `had_quorum`: before this.
    pub fn mishear(self, had_quorum: bool, input: &mut Input) {
        rounds::mishear(self, had_quorum, input);
    }

    /// What a node is told of an agent's end.
    pub fn misread(self, action: &str, is_fencing: bool, result: &mut OperationResult) {
        results::misread(self, action, is_fencing, result);
    }
}
