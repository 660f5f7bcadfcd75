//! Names of agent operations and fencing actions. Messages and files hold them as text.

use std::fmt;

use serde::{Deserialize, Serialize};

/// Defines an enum of known names with a variant `Other`, and its lossless conversion from and to text.
macro_rules! names {
    ($(#[$doc:meta])* $name:ident { $($(#[$variant_doc:meta])* $variant:ident = $text:literal,)* }) => {
        $(#[$doc])*
        #[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
        #[serde(from = "String")]
        pub enum $name {
            $($(#[$variant_doc])* $variant,)*
            /// Any other name.
            Other(Box<str>),
        }

        impl $name {
            #[must_use]
            pub fn as_str(&self) -> &str {
                match self {
                    $($name::$variant => $text,)*
                    $name::Other(text) => text,
                }
            }
        }

        /// The empty name.
        impl Default for $name {
            fn default() -> $name {
                $name::Other(Box::default())
            }
        }

        impl From<&str> for $name {
            fn from(text: &str) -> $name {
                match text {
                    $($text => $name::$variant,)*
                    other => $name::Other(other.into()),
                }
            }
        }

        impl From<String> for $name {
            fn from(text: String) -> $name {
                text.as_str().into()
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.pad(self.as_str())
            }
        }

        impl Serialize for $name {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_str(self.as_str())
            }
        }
    };
}

names! {
    /// An operation of a resource agent. Users may configure recurring ones with names of their own.
    Op {
        Start = "start",
        Stop = "stop",
        Monitor = "monitor",
        Promote = "promote",
        Demote = "demote",
        Notify = "notify",
        MigrateTo = "migrate_to",
        MigrateFrom = "migrate_from",
        Reload = "reload",
        ReloadAgent = "reload-agent",
        /// The monitor of an LSB script.
        Status = "status",
        MetaData = "meta-data",
        /// A failure that was reported without running an agent.
        AsyncMonitor = "asyncmon",
    }
}

impl Op {
    /// Whether it does something to the resource, when it runs at this interval.
    pub(crate) fn changes_state(&self, interval: u64) -> bool {
        interval == 0 && !matches!(self, Op::Monitor | Op::Notify)
    }

    pub(crate) fn is_reload(&self) -> bool {
        matches!(self, Op::Reload | Op::ReloadAgent)
    }

    /// The operation of an action in a transition graph.
    #[must_use]
    pub fn of(action: &transition::Head) -> Op {
        Op::from(&*action.operation)
    }

    /// Whether its result goes into the history (rule 4.29.7), whatever `record-pending` says.
    #[must_use]
    pub fn is_recorded(&self) -> bool {
        *self != Op::Notify
    }
}

names! {
    /// What a fence device is asked to do to a node.
    FenceAction {
        On = "on",
        Off = "off",
        Reboot = "reboot",
    }
}

impl FenceAction {
    /// What a fencing action in a transition graph asks for.
    #[must_use]
    pub fn of(action: &transition::Action) -> FenceAction {
        action.fence_operation().map_or(FenceAction::Reboot, |name| FenceAction::from(&**name))
    }

    #[must_use]
    pub fn takes_down(&self) -> bool {
        matches!(self, FenceAction::Off | FenceAction::Reboot)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_keep_their_text() {
        for (json, op) in [("\"migrate_to\"", Op::MigrateTo), ("\"Start\"", Op::Other("Start".into()))] {
            assert_eq!(serde_json::from_str::<Op>(json).unwrap(), op);
            assert_eq!(serde_json::to_string(&op).unwrap(), json);
        }
    }
}
