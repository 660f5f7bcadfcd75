//! What mends a cause: the command to type, and the same as a change of the CIB, so that it can be tried on a copy.

use api::shell_word;
use cluster_types::fencing::race::{DEFAULT_HEAD_START, TIE_BREAKER};

use super::cause::NodeTrouble;
use crate::health::subjects::ACCEPTED;

/// The cluster manager under which a command has to work.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Manager {
    #[default]
    Systole,
    Pacemaker,
}

impl Manager {
    fn unit(self) -> &'static str {
        match self {
            Manager::Systole => "systole",
            Manager::Pacemaker => "pacemaker",
        }
    }
}

/// A copy on which remedies are tried: a typed CIB for those of causes, and the XML for those of configuration advice.
pub trait Target {
    /// `None` if the object is missing, or the remedy changes nothing in such a copy.
    fn take(&mut self, remedy: &Remedy) -> Option<()>;
}

/// One thing that an administrator can do.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Remedy {
    /// The cluster does it by itself.
    Wait,
    /// Work outside the CIB, which [`super::Cause::explanation`] describes.
    Manual,
    /// Work in words, or a command that is not tried on a copy.
    Steps(String),
    ShowWarnings,
    ShowFencing,
    /// Shows why the resource has failed, and then cleans it up.
    ReviewFailures(String),
    TestFencing {
        node: String,
        status_only: bool,
    },
    /// Declares a finding as intended.
    Accept {
        resource: String,
        key: String,
    },
    /// As a preview, where the manager has one. Without a name, for the whole cluster.
    EndMaintenance {
        name: Option<String>,
        is_node: bool,
    },
    ResourceDefault(&'static str, String),
    /// A resource, and one of its meta attributes.
    Meta(String, &'static str, String),
    /// Decides the fence race of two nodes.
    TieBreaker,
    /// A resource, the operation's name, and its other attributes.
    AddOperation(String, String, Vec<(&'static str, String)>),
    /// One attribute of an element, by tag and id. `pcs resource update` would reset the others.
    Attribute {
        tag: &'static str,
        id: String,
        name: &'static str,
        value: String,
    },
    /// The dependent resource and its primary.
    Colocate(String, String),
    /// Makes `user` run with `provider`, start after it, or both. `promoted`: with its promoted role, and after its promotion.
    Follow {
        user: String,
        provider: String,
        promoted: bool,
        colocate: bool,
        order: bool,
    },
    AddFenceDevice,
    Option {
        name: String,
        value: String,
    },
    /// Quorum comes back with the missing nodes, or by giving up to wait for them.
    Quorum {
        missing: Vec<String>,
        unblock: bool,
    },
    Ticket {
        ticket: String,
        standby: bool,
    },
    /// Takes back a `target-role`.
    Enable {
        resource: String,
        promote: bool,
    },
    /// Takes back `is-managed=false` or `maintenance=true`.
    Manage {
        resource: String,
        setting: String,
    },
    /// Brings a node back from this state.
    Node {
        node: String,
        state: NodeTrouble,
    },
    ConfirmFenced {
        node: String,
    },
    /// Forgets what failed, on these nodes; on all if there are none.
    Cleanup {
        resource: String,
        nodes: Vec<String>,
    },
    /// Gives a node more of something.
    Capacity {
        node: String,
        attribute: String,
        more: i32,
    },
    /// `ban`: whom it keeps off which node.
    RemoveConstraint {
        constraint: String,
        ban: Option<(String, String)>,
    },
    /// One of several rules of a location constraint.
    RemoveRule(String),
    Allow {
        resource: String,
        node: String,
        exclusive: bool,
    },
    Avoid {
        resource: String,
        node: String,
    },
    Health {
        node: String,
        attributes: Vec<String>,
    },
    PromotionScore {
        resource: String,
        node: String,
        attribute: String,
    },
    Unlock {
        resource: String,
        node: String,
    },
    /// Allows more instances.
    More {
        resource: String,
        setting: String,
        value: i32,
    },
}

impl Remedy {
    pub(crate) fn option(name: &str, value: &str) -> Remedy {
        Remedy::Option { name: name.to_owned(), value: value.to_owned() }
    }

    /// The test that resets the node.
    pub fn test_fencing(node: &str) -> Remedy {
        Remedy::TestFencing { node: node.to_owned(), status_only: false }
    }

    /// Does to a copy what the command does to the cluster. False if it cannot.
    pub fn apply(&self, target: &mut impl Target) -> bool {
        target.take(self).is_some()
    }

    /// What to type; what has to be done first, or can be done instead, is said around it.
    pub fn command(&self, manager: Manager) -> String {
        let special = (manager == Manager::Pacemaker).then(|| self.for_pacemaker()).flatten();
        special.unwrap_or_else(|| self.usual_command(manager))
    }

    /// Where the usual command needs Systole's daemon.
    fn for_pacemaker(&self) -> Option<String> {
        Some(match self {
            Remedy::Wait => "crm_mon".to_owned(),
            Remedy::ShowWarnings => "systole incidents".to_owned(),
            Remedy::TieBreaker => format!(
                "pcs resource defaults update priority=1; pcs property set priority-fencing-delay={}s",
                DEFAULT_HEAD_START / 1000
            ),
            Remedy::ShowFencing => "pcs stonith config".to_owned(),
            Remedy::AddFenceDevice => "pcs stonith create …".to_owned(),
            Remedy::TestFencing { node, status_only } => {
                format!(
                    "stonith_admin --{} {}",
                    if *status_only { "list" } else { "reboot" },
                    shell_word(node)
                )
            }
            Remedy::Accept { resource, key } => format!("pcs resource meta {resource} {ACCEPTED}={key}"),
            Remedy::EndMaintenance { name: None, .. } => "pcs property set maintenance-mode=false".to_owned(),
            Remedy::EndMaintenance { name: Some(node), is_node: true } => {
                format!("pcs node unmaintenance {}", shell_word(node))
            }
            Remedy::Manage { setting, .. } if setting == "is-managed" => return None,
            Remedy::EndMaintenance { name: Some(resource), .. } | Remedy::Manage { resource, .. } => {
                format!("pcs resource meta {resource} maintenance=false")
            }
            _ => return None,
        })
    }

    fn usual_command(&self, manager: Manager) -> String {
        match self {
            Remedy::Steps(text) => text.clone(),
            Remedy::ShowWarnings => "systole events --severity warning".to_owned(),
            Remedy::ShowFencing => "systole fence status".to_owned(),
            Remedy::ReviewFailures(resource) => {
                format!("{}; pcs resource cleanup {resource}", Remedy::ShowWarnings.command(manager))
            }
            Remedy::TestFencing { node, status_only } => {
                format!(
                    "systole fence test {}{}",
                    shell_word(node),
                    if *status_only { " --status-only" } else { "" }
                )
            }
            Remedy::Accept { resource, key } => format!("systole verify {resource} --accept {key}"),
            Remedy::EndMaintenance { name: None, .. } => {
                "pcs property set maintenance-mode=false --dry-run".to_owned()
            }
            Remedy::EndMaintenance { name: Some(name), .. } => {
                format!("systole maintenance off {} --dry-run", shell_word(name))
            }
            Remedy::ResourceDefault(name, value) => format!("pcs resource defaults update {name}={value}"),
            Remedy::Meta(id, name, value) => format!("pcs resource meta {id} {name}={value}"),
            Remedy::TieBreaker => format!("pcs property set {TIE_BREAKER}=true"),
            Remedy::AddOperation(id, action, values) => {
                let values = String::from_iter(values.iter().map(|(name, value)| format!(" {name}={value}")));
                format!("pcs resource op add {id} {action}{values}")
            }
            Remedy::Attribute { tag, id, name, value } => {
                format!("cibadmin --modify --xml-text '<{tag} id=\"{id}\" {name}=\"{value}\"/>'")
            }
            Remedy::Colocate(dependent, primary) => {
                format!("pcs constraint colocation add {dependent} with {primary}")
            }
            Remedy::Follow { user, provider, promoted, colocate, order } => {
                let (role, action) = if *promoted { ("Promoted ", "promote") } else { ("", "start") };
                let commands = [
                    colocate.then(|| format!("pcs constraint colocation add {user} with {role}{provider}")),
                    order.then(|| format!("pcs constraint order {action} {provider} then start {user}")),
                ];
                Vec::from_iter(commands.into_iter().flatten()).join("; ")
            }
            Remedy::Wait => cluster_types::FOLLOW.to_owned(),
            Remedy::Manual => "see docs/operate/troubleshooting.md".to_owned(),
            Remedy::AddFenceDevice => "pcs stonith create …, or: systole fence setup".to_owned(),
            Remedy::Option { name, value } => format!("pcs property set {name}={value}"),
            Remedy::Quorum { missing, unblock } => quorum(missing, *unblock),
            Remedy::Ticket { ticket, standby: true } => format!(
                "running at two sites corrupts data, and a ticket is put in standby to hand it over. Check that no other \
                 site has {ticket} before you activate it"
            ),
            Remedy::Ticket { ticket, standby: false } => format!(
                "running at two sites corrupts data, and another site may have {ticket} ('booth list' shows which). It \
                 must be revoked there, and the data here must be current, before it is granted here"
            ),
            Remedy::Enable { resource, promote: false } => format!("pcs resource enable {resource}"),
            Remedy::Enable { resource, promote: true } => {
                format!("pcs resource meta {resource} target-role=Promoted")
            }
            Remedy::Manage { resource, setting } if setting == "is-managed" => {
                format!("pcs resource manage {resource}")
            }
            Remedy::Manage { resource, .. } => format!("systole maintenance off {resource}"),
            Remedy::Node { node, state } => bring_back(node, *state, manager),
            Remedy::ConfirmFenced { node } => await_fencing(node),
            Remedy::Cleanup { resource, .. } => format!("pcs resource cleanup {resource}"),
            Remedy::Capacity { node, attribute, more } => {
                format!(
                    "pcs node utilization {node} {attribute}=…, {more} more than now",
                    node = shell_word(node),
                    attribute = shell_word(attribute)
                )
            }
            Remedy::RemoveConstraint { constraint, ban: Some((resource, node)) }
                if constraint.starts_with("cli-") =>
            {
                format!("pcs resource clear {resource} {node}", node = shell_word(node))
            }
            Remedy::RemoveConstraint { constraint, .. } => format!("pcs constraint delete {constraint}"),
            Remedy::RemoveRule(id) => format!("cibadmin --delete --xml-text '<rule id=\"{id}\"/>'"),
            Remedy::Allow { resource, node, exclusive: false } => {
                format!("pcs constraint location {resource} prefers {node}=0", node = shell_word(node))
            }
            Remedy::Allow { resource, node, exclusive: true } => format!(
                "pcs constraint location add {resource}-on-{node} {resource} {node} 0 resource-discovery=exclusive",
                node = shell_word(node)
            ),
            Remedy::Avoid { resource, node } => {
                format!("pcs constraint location {resource} avoids {node}", node = shell_word(node))
            }
            Remedy::Health { node, attributes } => format!(
                "fix the problem on {node} that is reported in {}; resources return when it is green again",
                super::words::list(attributes)
            ),
            Remedy::PromotionScore { resource, .. } => format!(
                "the cluster cannot know which replica has the newest data, and choosing one by hand can lose data. \
                 Check the replication of {resource} and the log of its agent, and follow the agent's guide"
            ),
            Remedy::Unlock { resource, node } => format!("start {node}, or: pcs resource refresh {resource}"),
            Remedy::More { resource, setting, value } if setting == "replicas-per-host" => {
                format!("pcs resource bundle update {resource} container {setting}={value}")
            }
            Remedy::More { resource, setting, value } => {
                format!("pcs resource meta {resource} {setting}={value}")
            }
        }
    }
}

fn quorum(missing: &[String], unblock: bool) -> String {
    let start = match missing {
        [] => "check 'pcs quorum status'".to_owned(),
        nodes => format!("start {}", super::words::list(nodes)),
    };
    match unblock {
        true => format!(
            "{start}. Unblocking quorum by hand corrupts data if a missing node still runs (docs/operate/troubleshooting.md)"
        ),
        false => start,
    }
}

fn await_fencing(node: &str) -> String {
    format!(
        "wait until {node} is fenced. Confirming that by hand corrupts data if it still runs (docs/operate/troubleshooting.md)"
    )
}

fn bring_back(node: &str, state: NodeTrouble, manager: Manager) -> String {
    let unit = manager.unit();
    match state {
        NodeTrouble::Offline => format!("start {node}: systemctl start {unit} there"),
        NodeTrouble::Joining => {
            format!("start the daemon on {node} if it is not starting: systemctl start {unit} there")
        }
        NodeTrouble::Rolling => "wait for the roll; 'systole roll --watch' follows it".to_owned(),
        NodeTrouble::Leaving => format!("wait until it is down, then start {node} again"),
        NodeTrouble::Standby => format!("pcs node unstandby {node}", node = shell_word(node)),
        NodeTrouble::StandbyOnFail => format!("pcs resource cleanup node={node}", node = shell_word(node)),
        NodeTrouble::Maintenance => format!("pcs node unmaintenance {node}", node = shell_word(node)),
        NodeTrouble::Unclean | NodeTrouble::Failed => await_fencing(node),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Unlike an id, the name of a node may be any text.
    #[test]
    fn the_name_of_a_node_is_one_word() {
        let (resource, node) = ("web".to_owned(), "a;b".to_owned());
        assert_eq!(bring_back(&node, NodeTrouble::Standby, Manager::Systole), "pcs node unstandby 'a;b'");
        assert_eq!(
            Remedy::Avoid { resource, node }.command(Manager::Systole),
            "pcs constraint location web avoids 'a;b'"
        );
    }
}
