//! The warning that a change of the configuration is not on this node's disk.

use axum::http::HeaderValue;
use axum::response::{IntoResponseParts, ResponseParts};

use super::caller::Caller;

/// The warning, if there is one, as a part of a response.
#[derive(Default)]
pub(super) struct NotStored(Option<String>);

impl NotStored {
    /// Waits until this version of the configuration is on disk, or until it is clear that it is not.
    pub async fn of(caller: &Caller, version: api::Version) -> NotStored {
        let problem = match &caller.context.stored {
            None => None,
            // a slow disk must not make an operation time out
            Some(stored) if caller.client.agent.is_some() => stored.known_problem(),
            Some(stored) => stored.problem_with(version).await,
        };
        NotStored(problem.map(|it| format!("the change is in effect, but is not stored on this node: {it}")))
    }
}

impl IntoResponseParts for NotStored {
    type Error = !;

    fn into_response_parts(self, mut parts: ResponseParts) -> Result<ResponseParts, !> {
        if let Some(value) = self.0.and_then(|text| HeaderValue::try_from(api::encoded(&text)).ok()) {
            parts.headers_mut().insert(api::NOT_STORED_HEADER, value);
        }
        Ok(parts)
    }
}
