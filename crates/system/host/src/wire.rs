//! What hosts say to each other: one request on a connection, one answer. Each is a length of four bytes and JSON.

use std::collections::BTreeMap;
use std::fmt;
use std::io;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

use crate::booth::Booth;
use crate::facts::Facts;
use crate::hosts::{Host, Hosts};
use crate::identity::Trust;
use crate::secrets::Secrets;
use crate::{Places, Secret};

/// Number of this protocol: hosts with another one refuse each other.
pub const PROTOCOL: u32 = 1;

/// Tells a command that others ask all hosts: it is for this one only. The value is this host's name.
pub const THIS_HOST: &str = "SYSTOLE_THIS_HOST";

/// Marks a line of [`Answer::Note`] as a warning. It is part of the protocol.
pub(crate) const WARNING: &str = "Warning: ";

/// Largest message of a known host, and of one that nobody knows yet.
pub const MAX_MESSAGE: u32 = 4 << 20;
pub const MAX_FIRST_MESSAGE: u32 = 64 << 10;

/// Largest message of a node of the host's own cluster, which may have the files of `service sync`.
pub(crate) const MAX_NODE_MESSAGE: u32 = 160 << 20;

/// Largest answer with a support bundle, whose bytes take two characters each.
const MAX_REPORT: u32 = 256 << 20;

/// Everything that a host can be asked for.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Request {
    /// Somebody unknown has an invitation.
    Enter {
        secret: Secret,
        name: String,
        host: Host,
    },
    /// Somebody unknown has the password of a user of this host, who may administer clusters.
    Adopt {
        user: String,
        password: Secret,
        meeting: Meeting,
    },
    /// The known hosts have been united with others, under their authority.
    Unite(Trust),
    /// What is the state of this host?
    Check {
        addresses: Vec<String>,
    },
    /// The hosts that the asking one knows; the answer has those that both know.
    Hosts(Hosts),
    /// The files that all nodes of a cluster share.
    Fetch,
    /// Replace a file. `replaces`: only if it still has this digest.
    Put {
        file: File,
        content: Secret,
        replaces: Option<String>,
    },
    /// Replace the stored CIB of a stopped node.
    PutCib(Secret),
    /// Set the property `cluster-name`, in the running cluster or in the stored CIB.
    NameCluster(String),
    /// Whether the running Corosync has the settings of its file.
    CheckLoaded,
    FetchBooth {
        name: String,
    },
    PutBooth(Booth),
    FetchSecrets,
    /// Guards these systemd units, and disables them at boot. From 0.5.0 on.
    GuardUnits(Vec<String>),
    /// The units that must not run on this new node. A host that is not known yet gives its invitation and its key. This and the
    /// next two exist from 0.6.0 on.
    ExclusiveUnits {
        node: String,
        invitation: Option<(Secret, String)>,
    },
    /// Which of these units run.
    FindCopies(Vec<String>),
    /// Stop and disable these units, on a host whose cluster manager does not run.
    StopCopies(Vec<String>),
    PutSecrets(Secrets),
    RemoveSecrets {
        resource: String,
        names: Vec<String>,
    },
    /// Store the sites of `pcs dr`, or forget them.
    PutSites(Option<crate::sites::Sites>),
    /// What `pcs status` prints there.
    Status {
        full: bool,
        hide_inactive: bool,
    },
    /// One step of giving the cluster a certificate for its quorum device.
    Certificate(CertificateJob),
    /// This host's part of a support bundle, as a compressed archive.
    Report {
        from: String,
        to: String,
        masks: Vec<String>,
        with_logs: bool,
    },
    /// Open the ports of the cluster in the firewall that runs, if one does.
    OpenPorts,
    /// Begin or end parts of the cluster on this host.
    Run(Job),
    /// `pcs stonith sbd` with these words: how this host fences itself.
    SelfFencing {
        words: Vec<String>,
    },
    /// Answer when the node is online and sees these others.
    AwaitOnline {
        seconds: u64,
        seen: Vec<String>,
    },
    /// Stop everything and put the configuration aside: this host is in no cluster then. `alone`: it also trusts no
    /// other host any more.
    Leave {
        alone: bool,
    },
    /// Forget a node that was removed: only a running cluster manager can.
    Forget {
        node: String,
        /// Also delete what only served that node.
        #[serde(default)]
        clean_up: bool,
    },
    /// Give a node its attributes from a restored backup.
    RestoreNode {
        node: String,
    },
    /// Nobody else may change the membership meanwhile.
    TakeTurn {
        holder: String,
        seconds: u32,
    },
    EndTurn {
        holder: String,
    },
    /// Inspect or change a user's systemd unit, and look for an address in the host's networks.
    Unit {
        unit: String,
        action: api::UnitAction,
        address: Option<std::net::IpAddr>,
    },
    Roll(crate::roll::Job),
    /// This and the next two exist from 0.6.0 on.
    Database(Box<postgresql_types::jobs::Job>),
    Sync(crate::sync::Job),
    Notify(crate::notify::Job),
    /// `node` is the name by which the cluster knows the asked host. Release 0.6.0 does not know this request.
    Job {
        node: String,
        job: crate::jobs::Job,
    },
}

/// A host that logs in, and what it calls the host that it logs in to.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Meeting {
    pub caller: String,
    /// The caller is in a cluster.
    pub is_node: bool,
    pub trust: Trust,
    pub name: String,
    pub address: String,
}

/// Files that are the same on all hosts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum File {
    CorosyncConf,
    CorosyncKey,
    PacemakerKey,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Job {
    Start,
    /// The cluster manager only: its resources are stopped or moved first.
    StopManager,
    StopCorosync,
    Enable,
    Disable,
    /// Corosync reads its configuration again, on all nodes.
    Reload,
    /// End everything at once; resources go on running.
    Kill,
    /// Restart the quorum device's client if Corosync runs, and enable it if Corosync is enabled.
    StartDevice,
    /// Stop and disable it.
    StopDevice,
    /// Enable and start the remote daemon.
    StartRemote,
    /// Stop and disable it, and remove its key.
    StopRemote,
}

/// In the order of rule 6.8.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum CertificateJob {
    /// On the server: the certificate of its authority.
    ServerAuthority,
    /// On one node: a new key, and a signing request for it.
    Request {
        authority: Secret,
        cluster: String,
    },
    /// On the server.
    Sign {
        request: Secret,
        cluster: String,
    },
    /// On the node that made the request.
    Accept {
        certificate: Secret,
    },
    /// On a node that has them: the authority's certificate; the cluster's key and certificate as PKCS #12.
    ExportAuthority,
    ExportIdentity,
    /// On the other nodes.
    Import {
        authority: Secret,
        identity: Secret,
    },
    /// The two halves of `Import`, as `pcs qdevice net-client` has them.
    ImportAuthority {
        authority: Secret,
    },
    ImportIdentity {
        identity: Secret,
    },
    Remove,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Answer {
    Done,
    /// Something was done, and this is worth knowing.
    Note(String),
    Trust(Trust),
    Hosts(Hosts),
    Facts(Box<Facts>),
    Files(Shared),
    Secrets(Secrets),
    Content(Secret),
    Booth(Booth),
    Unit(api::UnitOnHost),
    Units(Vec<String>),
    Database(Box<postgresql_types::jobs::Outcome>),
    Job(crate::jobs::Outcome),
}

/// A host's reason for not doing something.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refusal {
    pub reason: Reason,
    pub text: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reason {
    /// The asking host is not known here.
    Unknown,
    /// It was, and was removed.
    Removed,
    /// Password or invitation are wrong, or were tried too often.
    Denied,
    /// Something has changed since the asking host looked, or changes at present.
    Changed,
    /// It was tried, and did not work.
    Failed,
}

pub type Reply = Result<Answer, Refusal>;

/// First words of each connection.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Envelope<T> {
    pub protocol: u32,
    pub body: T,
}

impl Refusal {
    pub(crate) fn new(reason: Reason, text: impl Into<String>) -> Refusal {
        Refusal { reason, text: text.into() }
    }
}

impl From<io::Error> for Refusal {
    fn from(error: io::Error) -> Refusal {
        Refusal::new(Reason::Failed, error.to_string())
    }
}

impl Request {
    /// Refuses a request that changes a host while the [guard](crate::guard) is active. New kinds count as changes.
    pub(crate) fn check_guard(&self) -> Result<(), Refusal> {
        let only_reads = match self {
            Request::Check { .. }
            | Request::Fetch
            | Request::CheckLoaded
            | Request::FetchBooth { .. }
            | Request::FetchSecrets
            | Request::ExclusiveUnits { .. }
            | Request::FindCopies(_)
            | Request::Status { .. }
            | Request::Report { .. }
            | Request::AwaitOnline { .. }
            | Request::Unit { action: api::UnitAction::Inspect, .. }
            | Request::Roll(crate::roll::Job::Check(_))
            | Request::Certificate(CertificateJob::ServerAuthority | CertificateJob::ExportAuthority) => true,
            Request::Database(job) => job.only_reads(),
            Request::Sync(job) => job.only_reads(),
            Request::Job { job, .. } => job.only_reads(),
            Request::SelfFencing { words } => {
                matches!(words.first().map(String::as_str), None | Some("config" | "status"))
                    || words.iter().any(|word| word == "--dry-run")
            }
            _ => false,
        };
        if only_reads { Ok(()) } else { Ok(crate::guard::check(self)?) }
    }

    /// Whether only a node of the host's own cluster may ask for it. Known hosts may belong to other clusters.
    pub(crate) fn is_for_nodes(&self) -> bool {
        matches!(self, Request::Unit { .. } | Request::Roll(_) | Request::Database(_) | Request::Job { .. })
    }

    /// Whether it works with the files of the user's services, which can be [anywhere](crate::host_mounts).
    pub(crate) fn needs_host_mounts(&self) -> bool {
        matches!(self, Request::Unit { .. } | Request::Database(_) | Request::Sync(_) | Request::Job { .. })
    }

    /// Whether only root on a member of the host's own cluster may ask for it.
    pub(crate) fn is_for_members(&self) -> bool {
        matches!(self, Request::Sync(_) | Request::Notify(_))
    }

    /// How long the answer may take. Stopping the manager waits for its resources.
    pub(crate) fn patience(&self) -> Duration {
        Duration::from_secs(match self {
            Request::Leave { .. } | Request::Run(Job::StopManager) => 35 * 60,
            // SBD_DELAY_START can add minutes
            Request::Run(Job::Start) => 15 * 60,
            Request::Run(_) | Request::Forget { .. } | Request::SelfFencing { .. } => 150,
            Request::Report { .. } | Request::Certificate(_) | Request::Sync(_) => 300,
            Request::Notify(crate::notify::Job::Exchange(_)) => 10,
            Request::Unit { action: api::UnitAction::Stop, .. } | Request::StopCopies(_) => 30 * 60,
            Request::Database(_) => 30 * 60,
            Request::Job { job, .. } => job.timeout(),
            Request::AwaitOnline { seconds, .. } => seconds.saturating_add(30),
            _ => 60,
        })
    }

    pub(crate) fn largest_answer(&self) -> u32 {
        match self {
            Request::Report { .. } => MAX_REPORT,
            Request::Sync(_) => MAX_NODE_MESSAGE,
            _ => MAX_MESSAGE,
        }
    }

    /// What it is, for the log: nothing that is secret.
    pub(crate) fn summary(&self) -> String {
        match self {
            Request::Enter { name, .. } => format!("admit {name} by invitation"),
            Request::Adopt { user, meeting, .. } => {
                format!("trust {}, by the password of {user}", meeting.caller)
            }
            Request::Check { .. } => "report its status".to_owned(),
            Request::Hosts(_) => "compare known hosts".to_owned(),
            other => other.to_string(),
        }
    }
}

impl fmt::Display for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Request::Enter { .. } | Request::Adopt { .. } => "join the trusted hosts",
            Request::Check { .. } => "inspect the host",
            Request::Hosts(_) | Request::Unite(_) => "list the known hosts",
            Request::Fetch => "read the cluster's files",
            Request::Put { file, .. } => return write!(f, "write {file}"),
            Request::PutCib(_) => "write cib.xml",
            Request::NameCluster(_) => "set the property cluster-name",
            Request::CheckLoaded => "check that Corosync has loaded the file",
            Request::FetchBooth { .. } => "read booth's configuration",
            Request::PutBooth(_) => "write booth's configuration",
            Request::Run(Job::StartRemote) => "enable and start the remote daemon",
            Request::Run(Job::StopRemote) => "stop and disable the remote daemon, and remove its key",
            Request::FetchSecrets => "read the secret parameters",
            Request::GuardUnits(_) => "let only the cluster start the guarded units",
            Request::ExclusiveUnits { .. } => "list the units of the cluster's services",
            Request::FindCopies(_) => "look for copies of the cluster's services",
            Request::StopCopies(units) => return write!(f, "stop and disable {}", units.join(", ")),
            Request::RemoveSecrets { .. } => "remove a secret parameter",
            Request::PutSites(Some(_)) => "write the disaster-recovery configuration",
            Request::PutSites(None) => "remove the disaster-recovery configuration",
            Request::Status { .. } => "show the cluster's status",
            Request::PutSecrets(_) => "write the secret parameters",
            Request::Certificate(CertificateJob::Remove) => "remove the quorum device's certificate",
            Request::Certificate(_) => "set up the quorum device's certificate",
            Request::Report { .. } => "collect a report",
            Request::Run(Job::StartDevice) => "start the quorum device's client",
            Request::Run(Job::StopDevice) => "stop the quorum device's client",
            Request::OpenPorts => "open the cluster's ports in the firewall",
            Request::Run(Job::Start) => "start the cluster",
            Request::Run(Job::StopManager) => "stop the cluster manager and its resources",
            Request::Run(Job::StopCorosync) => "stop Corosync",
            Request::Run(Job::Enable) => "start the cluster at boot",
            Request::Run(Job::Disable) => "do not start the cluster at boot",
            Request::Run(Job::Reload) => "reload Corosync's configuration",
            Request::Run(Job::Kill) => "kill the cluster's processes",
            Request::SelfFencing { words } => return write!(f, "sbd {}", words.join(" ")),
            Request::AwaitOnline { .. } => "wait until online",
            Request::Leave { .. } => "stop the cluster and move its files aside",
            Request::RestoreNode { node } => return write!(f, "restore the attributes of {node}"),
            Request::Forget { node, clean_up: true } => {
                return write!(
                    f,
                    "remove node {node}, with its own fence device, fencing levels and preferences"
                );
            }
            Request::Forget { node, .. } => return write!(f, "remove node {node}"),
            Request::TakeTurn { .. } => "lock the membership",
            Request::EndTurn { .. } => "unlock the membership",
            Request::Unit { unit, action, .. } => {
                return write!(
                    f,
                    "{} the unit {}",
                    format!("{action:?}").to_lowercase(),
                    unit.escape_default()
                );
            }
            Request::Roll(job) => return job.fmt(f),
            Request::Database(job) => return job.fmt(f),
            Request::Sync(job) => return job.fmt(f),
            Request::Job { job, .. } => return job.fmt(f),
            Request::Notify(crate::notify::Job::Test(_)) => "send a test message",
            Request::Notify(_) => "compare the receivers of notifications",
        })
    }
}

impl File {
    pub const ALL: [File; 3] = [File::CorosyncConf, File::CorosyncKey, File::PacemakerKey];

    pub(crate) fn path(self, places: &Places) -> std::path::PathBuf {
        match self {
            File::CorosyncConf => places.corosync_conf(),
            File::CorosyncKey => places.corosync_key(),
            File::PacemakerKey => places.pacemaker_key(),
        }
    }
}

impl fmt::Display for File {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            File::CorosyncConf => "corosync.conf",
            File::CorosyncKey => "corosync authkey",
            File::PacemakerKey => "pacemaker authkey",
        })
    }
}

/// The files of a cluster that are there.
pub type Shared = BTreeMap<File, Secret>;

/// Digests of files.
pub type Digests = BTreeMap<File, String>;

pub(crate) async fn send<T: Serialize>(stream: &mut (impl AsyncWrite + Unpin), body: T) -> io::Result<()> {
    let text = serde_json::to_vec(&Envelope { protocol: PROTOCOL, body })?;
    let length = u32::try_from(text.len()).map_err(io::Error::other)?;
    stream.write_all(&length.to_be_bytes()).await?;
    stream.write_all(&text).await?;
    stream.flush().await
}

/// Reads a message of at most `most` bytes.
pub(crate) async fn receive<T: DeserializeOwned>(
    stream: &mut (impl AsyncRead + Unpin),
    most: u32,
) -> io::Result<T> {
    let length = stream.read_u32().await?;
    if length > most {
        return Err(io::Error::other(format!("a message of {length} bytes exceeds the limit of {most}")));
    }
    let mut text = vec![0; length as usize];
    stream.read_exact(&mut text).await?;
    // the rest of a later protocol may not be readable
    let envelope: Envelope<serde::de::IgnoredAny> = serde_json::from_slice(&text)?;
    if envelope.protocol != PROTOCOL {
        let (own, other) = (PROTOCOL, envelope.protocol);
        return Err(io::Error::other(format!(
            "the host service there speaks protocol {other}, this one {own}: install the same release of Systole on both"
        )));
    }
    Ok(serde_json::from_slice::<Envelope<T>>(&text)?.body)
}
