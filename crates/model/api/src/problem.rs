//! Errors, as the API reports them.

use serde::{Deserialize, Serialize};

use crate::legacy;

/// An error: the body of every non-2xx response.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Problem {
    /// Stable error code, such as `permission-denied`, `no-such-object`, `invalid-xml`, `schema`, `old-version`.
    pub code: String,
    /// A stable code that refines `code`, if there is one: `masked-value`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Exit code of the classic tools for this error (4 permission, 105 no such object, …).
    pub exit_code: u8,
    /// Human-readable error message.
    pub message: String,
    /// Further lines: the location and a suggested fix.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub details: Vec<String>,
    /// Position in the XML that was sent, if the problem has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub place: Option<Place>,
}

/// A position in a text; line and column start at 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Place {
    /// Line.
    pub line: u32,
    /// Column.
    pub column: u32,
}

impl Problem {
    /// The `reason` when the input has a mask for which no single value is stored.
    pub const MASKED_VALUE: &str = "masked-value";

    /// Whether the reason is [`Problem::MASKED_VALUE`].
    pub fn is_masked_value(&self) -> bool {
        self.reason.as_deref().map_or_else(|| legacy::is_masked_value(self), |it| it == Self::MASKED_VALUE)
    }

    /// A problem without details.
    pub fn new(code: impl Into<String>, exit_code: u8, message: impl Into<String>) -> Self {
        Problem {
            code: code.into(),
            reason: None,
            exit_code,
            message: message.into(),
            details: Vec::new(),
            place: None,
        }
    }
}

impl std::fmt::Display for Problem {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.message)?;
        if let Some(place) = self.place {
            write!(f, " (line {}, column {})", place.line, place.column)?;
        }
        self.details.iter().try_for_each(|line| write!(f, "\n  {line}"))
    }
}

impl std::error::Error for Problem {}
