//! Signing in: how a program without rights of its own, such as the web console, asks for one of its users.

use std::fmt;

use serde::{Deserialize, Serialize};

/// Header with the key of a session: the request is its user's, whoever sends it.
pub const SESSION_HEADER: &str = "x-session";

/// A user's name and password.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SignIn {
    pub user: String,
    pub password: String,
    /// Address of the browser or program that signs in, for logging and rate limiting.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
}

/// The password gets into no log.
impl fmt::Debug for SignIn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "SignIn({:?} from {:?})", self.user, self.from)
    }
}

/// The session of a signed-in user.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Session {
    /// To be sent as `x-session` with each request. Valid only on this node, until its daemon exits.
    pub key: String,
    pub user: String,
    /// Seconds until the session expires.
    pub lifetime: u64,
}

impl fmt::Debug for Session {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Session({:?})", self.user)
    }
}

/// `GET /v1/rights`: a summary of what access control allows the caller. Each request is still checked by itself.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Rights {
    /// No part of the CIB is hidden.
    pub read_all: bool,
    /// Some part of it may be changed.
    pub write_some: bool,
    /// Permission to write `/cib`.
    pub write_all: bool,
}
