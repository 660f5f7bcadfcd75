//! The closed list of differences between the cluster's plans and Pacemaker's. `docs/pacemaker/differences.md` describes each.

/// Whose plan the scheduler makes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Mode {
    /// The plan that the DC executes, with every [`Difference`].
    #[default]
    Cluster,
    /// Pacemaker's exact graph, which `crm_simulate` prints by default. No cluster executes it.
    Pacemaker,
    /// Pacemaker's graph with one difference: shows whether that one affects an input.
    Only(Difference),
}

impl Mode {
    pub fn applies(self, difference: Difference) -> bool {
        self == Mode::Cluster || self == Mode::Only(difference)
    }
}

/// Declares the enum together with its list and names, so that neither can miss a variant.
macro_rules! differences {
    ($($(#[$doc:meta])* $variant:ident = $name:literal,)*) => {
        /// One way in which the cluster plans differently from Pacemaker.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Difference {
            $($(#[$doc])* $variant,)*
        }

        impl Difference {
            pub const ALL: &[Difference] = &[$(Difference::$variant,)*];

            /// The name in the manual.
            pub fn name(self) -> &'static str {
                match self {
                    $(Difference::$variant => $name,)*
                }
            }
        }
    };
}

differences! {
    /// A promotion waits for the probes of its clone or bundle (rule 3.8.7).
    ProbeBeforePromotion = "probe-before-promotion",
    /// An action that waits for a collective's stop also waits for its members' probes (rule 3.8.7).
    MemberProbes = "member-probes",
    /// A guest in an unknown state is probed or stopped before its possible resources start (rule 3.8.7).
    UnknownGuest = "unknown-guest",
    /// A guest counts as fenced only when its launcher is known to run nowhere (rule 3.8.7).
    GuestFencing = "guest-fencing",
    /// Nothing is probed through a broken, unmanaged connection (rule 3.8.7).
    UnmanagedConnection = "unmanaged-connection",
    /// After an abandoned migration of a connection, actions are routed through its source (rule 3.43.8).
    ConnectionRouting = "connection-routing",
    /// A migration needs a working connection to its target (rule 1.14.10).
    MigrationConnection = "migration-connection",
    /// A resource may be active on the unreachable end of its migration (rule 1.14.10).
    MigrationUnreachable = "migration-unreachable",
    /// The source's history, not a comparison of clocks, decides after a failed `migrate_from` (rule 1.14.10).
    MigrationSource = "migration-source",
    /// A disabled device is not recorded as having unfenced a node, and a changed one that is unmanaged unfences it only once.
    DisabledUnfencing = "disabled-unfencing",
    /// An instance with an unmanaged, promoted member counts towards `promoted-max` (rule 2.21.11).
    UnmanagedPromoted = "unmanaged-promoted",
    /// A group member that is not promoted does not block the demotion of its group (rule 3.22.3).
    PartlyPromoted = "partly-promoted",
    /// A promotion waits for the demotions that make room for it (rule 3.29.6).
    PromotionLimit = "promotion-limit",
    /// Some failures expire only after their recovery (rule 1.18.4).
    UnrecoveredFailure = "unrecovered-failure",
    /// `multiple-active=stop_only` lasts until a cleanup (rule 2.6.7).
    StopOnly = "stop-only",
    /// The members of a cloned group stay together, whatever `collocated` says.
    ClonedGroup = "cloned-group",
    /// Without fencing, only the shutdown locks of an offline node count, not its history. Locks make no remote node look offline.
    OfflineHistory = "offline-history",
    /// A running container moves to a remote node only if a stopped one would start there.
    ContainerMove = "container-move",
    /// Without fencing, stops on a remote node wait for the recovery of its failed connection.
    BrokenConnection = "broken-connection",
    /// `migrate_from` never runs without its `migrate_to`.
    HalfMigration = "half-migration",
    /// A guest keeps its services while it migrates, although its connection is stopped.
    GuestMigration = "guest-migration",
    /// A guest keeps its services when the daemon that was connected to it restarts.
    GuestReconnection = "guest-reconnection",
    /// The instances of a clone that has become anonymous are stopped under their old names.
    FormerInstances = "former-instances",
    /// Both ends of an anonymous clone's migration are found in the history.
    CloneMigration = "clone-migration",
    /// The monitor of the promoted role is restarted by a promotion, not by a start.
    PromotedMonitor = "promoted-monitor",
    /// No location constraint places an unrelated resource in a bundle's container.
    BundleNode = "bundle-node",
    /// A resource that is active on several nodes does not migrate.
    MultipleActiveMigration = "multiple-active-migration",
    /// The containers of a bundle are probed in guest nodes, where they can be placed.
    BundleInGuest = "bundle-in-guest",
}
