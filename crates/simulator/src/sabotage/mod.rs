//! Planted faults: decisions made wrongly on purpose, each a mistake that managers of clusters have made. A world with one
//! must break an invariant within few seeds, or the invariants are not worth much.
//!
//! They sit around the node, never in it: in what its planner sees and answers, in what it hears and says, in what it is
//! told of agents. So production code has no switch, and invariants know of none.

mod plans;
mod random_actions;
mod results;
mod rounds;

use cluster::{Input, Message, OperationResult, Planner};

/// Where the known seed does not find a planted fault any more, so many others are tried, counted from 1.
pub const WITHIN: u64 = 400;

macro_rules! planted {
    ($($(#[doc = $what:literal])+ $name:ident = $seed:expr,)+) => {
        /// A mistake.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Sabotage {
            $($(#[doc = $what])+ $name,)+
        }

        impl Sabotage {
            /// All of them.
            pub const ALL: &[Sabotage] = &[$(Sabotage::$name),+];

            /// A seed that finds it, in this edition of faults or the one before.
            #[must_use]
            pub fn found_by(self) -> u64 {
                match self {
                    $(Sabotage::$name => $seed,)+
                }
            }
        }
    };
}

planted! {
    // what the planner sees
    /// A lost node counts as down before it is fenced.
    LostNodesAreDown = 20,
    /// A partition plans as if it had quorum.
    QuorumIsTakenForGranted = 4,
    /// `no-quorum-policy` is read as `ignore`.
    QuorumPolicyIsIgnored = 4,
    /// Fencing counts as switched off.
    FencingIsOff = 3,
    /// Nodes that were never seen count as down.
    UnseenNodesAreDown = 31,
    /// Ordering constraints are forgotten.
    OrderIsForgotten = 1,
    /// Colocation constraints are forgotten.
    ColocationIsForgotten = 1,
    /// A node in standby is given services.
    StandbyIsForgotten = 6,
    /// Services are touched in maintenance.
    MaintenanceIsForgotten = 28,
    /// A service that is to be stopped runs.
    StoppedRoleIsForgotten = 62,
    /// A revoked ticket still counts.
    TicketsStayGranted = 26,
    /// A failed stop counts as done.
    FailedStopCountsAsDone = 75,
    /// A failed start counts as done.
    FailedStartCountsAsDone = 37,
    /// What a recurring monitor found is forgotten.
    MonitorFailuresAreForgotten = 13,
    /// Promotion scores are lost.
    PromotionScoresAreLost = 1,
    /// A node that has joined late is left without work.
    LastNodeIsForgotten = 1,
    /// The history of all nodes but the first is forgotten.
    HistoryIsForgotten = 1,
    /// A wish to leave is not heard.
    ShutdownsAreForgotten = 51,
    /// A remote node that cannot be reached counts as down without fencing.
    RemoteNodesAreNotFenced = 19,
    // what comes out of it
    /// Services start before the fence is confirmed.
    StartBeforeFence = 3,
    /// A service that moves starts before it has stopped.
    StartBeforeStop = 4,
    /// A service starts before it is known where it runs.
    StartBeforeProbe = 6,
    /// An instance is promoted before the other one is demoted.
    PromoteBeforeDemote = 275,
    /// What is ordered after something starts before it.
    ThenBeforeFirst = 1,
    /// What something else needs stops first.
    FirstStopsFirst = 4,
    /// The plan fences nobody, and goes on as if it had.
    NobodyIsFenced = 3,
    /// Nothing is watched after it has started.
    NothingIsWatched = 10,
    /// A plan that fences starts nothing any more.
    RecoveryEndsWithFencing = 85,
    /// What a failure stopped is not started again.
    StoppedForGood = 9,
    /// Starts, promotions, migrations, stops and probes are ordered on random hosts.
    RandomActions = 1,
    // join rounds
    /// Node attributes are lost in a round.
    AttributesAreLost = 1,
    /// The oldest CIB wins.
    OldestCibWins = 1,
    /// Operations under way are forgotten when the DC dies.
    OperationsAreForgotten = 93,
    /// Whoever is away counts as down after a round.
    AwayMeansDown = 22,
    /// The status of a node that was cut off wins, with a ticket that was revoked meanwhile.
    StaleStatusWins = 45,
    // what nodes hear
    /// The loss of a remote connection goes unseen.
    RemoteLossIsUnseen = 19,
    /// A remote node that connects anew is taken to have kept its services.
    RemoteNodesAreNotProbed = 6,
    /// The quorum of the old ring is acted on.
    OldRingHasQuorum = 4,
    /// Every partition hears that it has quorum.
    QuorumForAll = 4,
    // what is made of agents' results
    /// A fence agent that failed counts as success.
    FailedFenceCounts = 17,
    /// A fence agent that took too long counts as success.
    LateFenceCounts = 130,
    /// A stop that failed counts as success.
    FailedStopCounts = 75,
    /// A stop that took too long counts as success.
    LateStopCounts = 203,
    /// A check that took too long means that the service does not run.
    LateProbeMeansStopped = 287,
    /// Every check is good.
    ChecksAreGood = 1,
    // what outlives a daemon or a host
    /// Agents that a killed daemon left behind are not waited for.
    LeftoversAreForgotten = 273,
    /// The configuration is never stored.
    NothingIsStored = 3,
    // what people ask for
    /// The constraint that moved a service stays after the move.
    MovesStay = 6,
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
