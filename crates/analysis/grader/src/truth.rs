//! What really happened.

use serde::{Deserialize, Serialize};

use crate::Span;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Truth {
    pub nodes: Vec<String>,
    pub services: Vec<Service>,
    /// Oldest first.
    pub faults: Vec<Fault>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Service {
    pub id: String,
    /// Services of one family stop and move together.
    pub family: String,
    pub is_promotable: bool,
    /// How many copies may serve at once.
    pub limit: usize,
    /// The time within which the cluster must notice its failure; `None` if no monitor runs.
    pub noticed_within: Option<u64>,
    /// Its monitor or check notices a hang.
    pub sees_hangs: bool,
    /// How much later it notices a hang than a crash: the timeout of the monitor.
    #[serde(default)]
    pub hang_timeout: u64,
    pub copies: Vec<Copy>,
    /// When its client got no answer. That may be so although a copy runs.
    pub unserved: Vec<Span>,
}

/// From when it was first seen until it was last seen.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Copy {
    pub host: String,
    pub span: Span,
    /// An instance of a promotable clone is a replica. While it is promoted, its host has a second copy that is none.
    pub is_replica: bool,
}

/// An injected fault, an administrator's request, or an entry of the power switch's log. It lasts until it is repaired or revoked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fault {
    pub kind: Kind,
    /// `None` for the whole cluster.
    pub node: Option<String>,
    pub service: Option<String>,
    pub span: Span,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    PowerLoss,
    /// The node is cut off from the others.
    Split,
    Freeze,
    /// The node stays a member, but does not receive all messages.
    PacketLoss,
    /// Its interface to the clients has no carrier.
    LostCarrier,
    /// That interface has a carrier, but reaches neither the gateway nor the clients.
    LostGateway,
    LostQuorumDevice,
    /// A folder that the cluster needs is full or read-only.
    BrokenDisk,
    /// Something that only the manager uses does not respond, such as D-Bus. The services are healthy.
    BlindManager,
    KilledCorosync,
    KilledDaemon,
    /// The power switch has switched the host off.
    Fenced,
    FenceRequest,
    BrokenFenceDevice,
    FailedService,
    HungService,
    /// The package of a service stops it, and starts it again.
    ServiceUpgrade,
    /// A person has started a service behind the cluster's back.
    ExtraCopy,
    /// An orderly stop of the cluster on a node, also for a reboot.
    Stop,
    /// The same in maintenance mode, which leaves the services running.
    Detach,
    Start,
    Reinstall,
    /// Also a drain.
    Standby,
    Maintenance,
    Roll,
    /// Any other change of the configuration or of an attribute.
    Change,
}

impl Kind {
    /// The others lose the host without notice.
    #[must_use]
    pub fn is_loss(self) -> bool {
        matches!(
            self,
            Kind::PowerLoss
                | Kind::Split
                | Kind::Freeze
                | Kind::PacketLoss
                | Kind::KilledCorosync
                | Kind::Fenced
        )
    }

    /// Clients cannot reach the host, although the other nodes can.
    #[must_use]
    pub fn cuts_clients_off(self) -> bool {
        matches!(self, Kind::LostCarrier | Kind::LostGateway)
    }

    /// The node is out of the cluster until somebody starts it there.
    #[must_use]
    pub fn ends_manager(self) -> bool {
        matches!(self, Kind::PowerLoss | Kind::KilledCorosync | Kind::Fenced | Kind::Stop | Kind::Detach)
    }
}

impl Fault {
    #[must_use]
    pub fn hits(&self, node: &str) -> bool {
        self.node.as_deref().is_none_or(|it| it == node)
    }
}

impl Truth {
    #[must_use]
    pub fn service(&self, id: &str) -> Option<&Service> {
        self.services.iter().find(|it| it.id == id)
    }

    pub fn faults_at(&self, time: u64) -> impl Iterator<Item = &Fault> {
        self.faults.iter().filter(move |it| it.span.contains(time))
    }

    pub(crate) fn has_clients(&self, node: &str, time: u64) -> bool {
        !self.faults_at(time).any(|it| it.kind.cuts_clients_off() && it.hits(node))
    }

    /// Whether the fault is one of this service, or of its family.
    pub(crate) fn is_of_family(&self, fault: &Fault, service: &Service) -> bool {
        fault.service.as_deref().and_then(|id| self.service(id)).is_some_and(|it| it.family == service.family)
    }
}

impl Service {
    pub fn serving(&self) -> impl Iterator<Item = &Copy> {
        self.copies.iter().filter(|it| !it.is_replica)
    }

    #[must_use]
    pub fn hosts_at(&self, time: u64) -> Vec<&str> {
        self.serving().filter(|it| it.span.contains(time)).map(|it| &*it.host).collect()
    }

    /// The times in a period at which no copy served.
    #[must_use]
    pub fn down(&self, period: Span) -> Vec<Span> {
        period.without(self.serving().map(|it| it.span))
    }
}
