//! Who is on the other end of a connection.

use std::sync::OnceLock;

use agents::process::further_groups;
use api::Problem;
use platform::users::{CLUSTER_USER, Users};
use tokio::net::UnixStream;

use crate::directory;

/// Members may use the cluster's tools.
const GROUP: &str = "haclient";

/// A connection's other end, as the kernel knows it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Peer {
    id: u32,
    /// May read and change everything.
    privileged: bool,
    /// May read and change what access control allows.
    member: bool,
    /// Has too many connections already.
    crowded: bool,
    user: Option<String>,
    /// Names of the groups the user is in.
    groups: Vec<String>,
}

impl Peer {
    pub(super) fn of(stream: &UnixStream) -> Peer {
        match stream.peer_cred() {
            Ok(peer) => {
                let groups = || [vec![peer.gid()], further_groups(stream)].concat();
                Peer::from_ids(peer.uid(), groups, rustix::process::getuid().as_raw())
            }
            Err(_) => Peer::nobody(u32::MAX),
        }
    }

    fn nobody(id: u32) -> Peer {
        Peer { id, privileged: false, member: false, crowded: false, user: None, groups: Vec::new() }
    }

    fn from_ids(id: u32, groups: impl FnOnce() -> Vec<u32>, own: u32) -> Peer {
        if id == 0 || id == own {
            // the frequent case must not cost reading the user tables
            let user = if id == 0 { Some("root".to_owned()) } else { own_name(own) };
            return Peer { privileged: true, member: true, user, ..Peer::nobody(id) };
        }
        let users = Users::now();
        let user = users.name(id).map(str::to_owned);
        let privileged = user.as_deref() == Some(CLUSTER_USER);
        let groups = users.groups(user.as_deref(), &groups());
        let member = privileged || groups.iter().any(|name| name == GROUP);
        Peer { privileged, member, user, groups, ..Peer::nobody(id) }
    }

    /// The same with the name that a directory has for it, if this host's own tables have none: access control and the
    /// journal go by names. Without any it is called by its number.
    pub(super) async fn named(self) -> Peer {
        if !self.member || self.user.is_some() {
            return self;
        }
        let Some(name) = directory::name(self.id).await else {
            let user = Some(format!("user {}", self.id));
            return Peer { user, ..self };
        };
        let mut groups = self.groups;
        groups.extend(directory::groups(&name).await);
        groups.sort();
        groups.dedup();
        Peer { user: Some(name), groups, ..self }
    }

    /// The number of its user.
    pub(super) fn id(&self) -> u32 {
        self.id
    }

    /// From now on it only hears that there is no place for it.
    pub(super) fn crowd_out(&mut self) {
        self.crowded = true;
    }

    /// Whether there is a place for its connection.
    pub(super) fn check_place(&self) -> Result<(), Problem> {
        let text = "too many connections are open, for this user or in total: close some";
        if self.crowded { Err(Problem::new("busy", 75, text)) } else { Ok(()) }
    }

    /// Whether this peer may use the interface at all.
    pub(super) fn check(&self) -> Result<(), Problem> {
        self.check_place()?;
        if self.member {
            return Ok(());
        }
        let mut problem = Problem::new(
            "permission-denied",
            4,
            "only root and members of group haclient may use the cluster",
        );
        problem
            .details
            .push(format!("add the user to the group: usermod -aG {GROUP} USER, then log in again"));
        Err(problem)
    }

    /// Whether it may do what root may.
    pub(super) fn is_privileged(&self) -> bool {
        self.privileged
    }

    /// Somebody who has shown that he is this user, who is in these groups.
    pub(super) fn signed_in(user: String, groups: Vec<String>) -> Peer {
        let privileged = user == CLUSTER_USER;
        let member = privileged || groups.iter().any(|name| name == GROUP);
        Peer { privileged, member, user: Some(user), groups, ..Peer::nobody(u32::MAX) }
    }

    /// The same at the end of this connection.
    pub(super) fn on(self, connection: &Peer) -> Peer {
        Peer { id: connection.id, crowded: connection.crowded, ..self }
    }

    /// Who may do everything may act as another user, by that one's rights (rule 5c.10.1). What others say of
    /// themselves counts for nothing.
    pub(super) async fn on_behalf_of(self, name: Option<&str>) -> Peer {
        let Some(name) = name.filter(|name| !name.is_empty() && self.privileged) else { return self };
        let user = Some(name.to_owned());
        if ["root", CLUSTER_USER].contains(&name) {
            return Peer { user, ..self };
        }
        let users = Users::now();
        let groups = match users.ids(name) {
            Some(_) => users.groups_of(name),
            None => directory::groups(name).await,
        };
        Peer { privileged: false, user, groups, ..self }
    }

    /// As what the cluster knows this peer, using this program.
    pub(super) fn client(self, program: String) -> cluster::Client {
        let (user, groups) = (self.user, self.groups);
        cluster::Client { program, user, groups, restricted: !self.privileged, ..Default::default() }
    }
}

/// The name of the user that the daemon runs as, if it is not root.
fn own_name(id: u32) -> Option<String> {
    static NAME: OnceLock<Option<String>> = OnceLock::new();
    NAME.get_or_init(|| Users::now().name(id).map(str::to_owned)).clone()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn peer(id: u32) -> Peer {
        Peer::from_ids(id, || vec![id], 500)
    }

    #[tokio::test]
    async fn only_the_privileged_act_as_another() {
        let client = |peer: Peer| peer.client("x".to_owned());
        let root = client(peer(0).on_behalf_of(Some("nobody-here")).await);
        assert!(root.restricted && root.user.as_deref() == Some("nobody-here"));
        let cluster = client(peer(0).on_behalf_of(Some(CLUSTER_USER)).await);
        assert!(!cluster.restricted && cluster.user.as_deref() == Some(CLUSTER_USER));
        assert!(!client(peer(0).on_behalf_of(None).await).restricted);
        let stranger = peer(4_000_000);
        assert_eq!(stranger.clone().on_behalf_of(Some("root")).await, stranger);
        assert_eq!(stranger.clone().on_behalf_of(Some("alice")).await, stranger);
    }

    #[tokio::test]
    async fn a_member_without_a_name_is_told_by_number() {
        let member = Peer { member: true, ..peer(4_000_000) };
        assert_eq!(member.named().await.user.as_deref(), Some("user 4000000"));
        assert_eq!(peer(4_000_000).named().await.user, None, "strangers are not worth a question");
    }

    #[test]
    fn root_and_the_daemons_user_are_privileged() {
        assert!(peer(0).privileged && peer(500).privileged);
        assert!(peer(4_000_000).check().is_err());
    }
}
