//! What `systole database` asks of the agent on a host: `systole-postgresql host` reads one [`Job`], and prints its [`Outcome`].

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use crate::{Database, Layout, Member, Root};

/// The body of `POST /v1/database`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Order {
    pub nodes: Vec<String>,
    pub job: Job,
}

/// Its answer has one for each node.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Reply {
    pub node: String,
    pub outcome: Result<Outcome, String>,
    /// The host has not been reached.
    pub is_offline: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Job {
    /// Describe the server that runs here.
    Discover { port: Option<u16> },
    /// Whether this host could be a member. `first` has the data. The last two fields are filled in on the way.
    Check { origin: Origin, first: String, is_first: bool, hosts: Vec<Member> },
    /// Give the original server the role and the rules for these source addresses. It keeps running.
    Prepare { database: Database, name: String, sources: Vec<String> },
    /// What a new member needs. Only hosts may ask for it.
    Export { database: Database },
    /// Become a member without data. The bundle is filled in on the way, from the host `source`.
    Join { database: Database, name: String, source: String, replaces: Replaces, bundle: Option<Bundle> },
    /// Describe the copy, for an administrator who is to keep it.
    Describe { database: Database },
    /// Stop being a member. The data stays.
    Retire { database: Database },
    /// Become a plain server again. `keeps_access`: absent members can still see that it is a primary.
    Release { database: Database, keeps_access: bool },
    /// Do a step towards a new password of the role.
    Rotate { database: Database, step: Rotation },
    /// On the primary: have the standbys mirror its `ALTER SYSTEM`, or not.
    Mirror { database: Database, is_on: bool },
}

/// In their order. Each can be repeated.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Rotation {
    /// On the primary.
    Draw,
    /// On the standbys. The bundle is filled in on the way, from the host `source`.
    Store { source: String, bundle: Option<Bundle> },
    /// On the primary: change the role.
    Apply,
    /// On the standbys.
    Finish,
}

/// Which data a new member may set aside.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Replaces {
    /// A freshly installed instance.
    Empty,
    /// Any, except a copy of this database.
    UserData,
    Anything,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Outcome {
    Origin(Box<Origin>),
    Checked(Checked),
    Bundle(Bundle),
    /// Sentences for the administrator.
    Done(Vec<String>),
}

/// The server that has the data.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Origin {
    pub layout: Layout,
    /// That of an interrupted `add`, or a new one.
    pub id: String,
    pub major: u32,
    /// Of all databases.
    pub bytes: u64,
    /// The WAL directory, if that is apart, and the tablespaces. Each has its share of the bytes.
    #[serde(default)]
    pub volumes: Vec<(Root, u64)>,
    /// What the copies must have in common, such as the processor and the collation libraries.
    pub platform: BTreeMap<String, String>,
    pub locales: Vec<String>,
    /// Libraries, certificates and included files that no copy brings along.
    pub files: Vec<PathBuf>,
    /// `pg_hba.conf` lets clients connect from other hosts.
    pub has_client_rules: bool,
    pub errors: Vec<String>,
    pub warnings: Vec<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Checked {
    pub errors: Vec<String>,
    /// The instance that would be set aside.
    pub instance: Option<PathBuf>,
    pub has_user_data: bool,
    /// How many volumes the host has heard of. A program of release 0.6.0 on the way drops them.
    #[serde(default)]
    pub volumes: usize,
    /// By the name of each other member.
    pub routes: BTreeMap<String, Route>,
}

/// IP addresses.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Route {
    pub from: String,
    pub to: String,
}

/// The password and the configuration directory.
#[derive(Clone, Serialize, Deserialize)]
pub struct Bundle {
    pub system_id: String,
    pub password_file: String,
    /// During a rotation.
    #[serde(default)]
    pub next_password_file: Option<String>,
    pub files: Vec<ConfigFile>,
    #[serde(default)]
    pub volumes: Vec<Root>,
}

#[derive(Clone, Serialize, Deserialize)]
pub struct ConfigFile {
    /// Below the configuration directory.
    pub path: PathBuf,
    pub mode: u32,
    pub content: Content,
}

#[derive(Clone, Serialize, Deserialize)]
pub enum Content {
    Directory,
    Link(PathBuf),
    Hex(String),
}

impl fmt::Debug for Bundle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Bundle(secret)")
    }
}

impl Job {
    pub fn only_reads(&self) -> bool {
        matches!(self, Job::Discover { .. } | Job::Check { .. } | Job::Export { .. } | Job::Describe { .. })
    }
}

/// For logs: nothing that is secret.
impl fmt::Display for Job {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Job::Discover { .. } | Job::Check { .. } | Job::Describe { .. } => "inspect PostgreSQL",
            Job::Prepare { .. } => "prepare PostgreSQL for replication",
            Job::Export { .. } => "read PostgreSQL's configuration and replication password",
            Job::Join { .. } => "set PostgreSQL's data aside for a new copy",
            Job::Retire { .. } => "retire the copy of PostgreSQL",
            Job::Release { .. } => "make PostgreSQL a plain server",
            Job::Rotate { .. } => "change PostgreSQL's replication password",
            Job::Mirror { .. } => "change whether PostgreSQL's standbys mirror ALTER SYSTEM",
        })
    }
}
