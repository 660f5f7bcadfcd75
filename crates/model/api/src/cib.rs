//! Reading and changing the CIB.

use serde::{Deserialize, Serialize};

/// Version of the configuration, compared in field order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Version {
    /// Set by administrators only.
    pub admin_epoch: u64,
    /// Counts changes of the configuration.
    pub epoch: u64,
    /// Counts changes of the status since the last change of the configuration.
    pub num_updates: u64,
}

/// What to do to the configuration.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum CibOperation {
    /// Add a new element; an existing one with its id is an error.
    Create,
    /// Merge into the element with the same id.
    Modify,
    /// Replace the existing element.
    Replace,
    /// Remove the element that matches (or all that match an XPath, with `delete_all`).
    Delete,
    /// Apply a patchset (`diff` element).
    Patch,
    /// Increment `epoch` without any other change.
    Bump,
    /// Upgrade the document to the newest schema.
    Upgrade,
    /// Empty the configuration.
    Erase,
    /// Several changes (`steps`) that take effect together or not at all.
    Commit,
}

/// `POST /v1/cib`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CibChange {
    /// What to do.
    pub operation: CibOperation,
    /// Section to which it applies (`resources`, `constraints`, …); none means the whole document.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub section: Option<String>,
    /// Target chosen by XPath instead of by section and id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub xpath: Option<String>,
    /// The element to create, merge, replace or remove, as text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub xml: Option<String>,
    /// `modify`: create what does not exist (`--allow-create`).
    #[serde(default)]
    pub allow_create: bool,
    /// `modify`: values `NAME++` and `NAME+=N` are arithmetic (`--score`).
    #[serde(default)]
    pub score_arithmetic: bool,
    /// `delete` by XPath: all matches, not just one (`--delete-all`).
    #[serde(default)]
    pub delete_all: bool,
    /// Has no effect. Accepted for compatibility with `cibadmin --force`.
    #[serde(default)]
    pub force: bool,
    /// `commit`: the changes, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(no_recursion))]
    pub steps: Vec<CibChange>,
    /// The version that the change was made for: refused if the configuration has changed since. `num_updates` is ignored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expect: Option<Version>,
    /// Validate the request without changing anything.
    #[serde(default)]
    pub dry_run: bool,
    /// Name of the tool, recorded in `update-client`.
    #[serde(default)]
    pub client: String,
}

impl CibChange {
    /// A request with everything optional left out.
    pub fn new(operation: CibOperation) -> Self {
        CibChange {
            operation,
            section: None,
            xpath: None,
            xml: None,
            allow_create: false,
            score_arithmetic: false,
            delete_all: false,
            force: false,
            steps: Vec::new(),
            expect: None,
            dry_run: false,
            client: String::new(),
        }
    }
}

/// Answer to an accepted [`CibChange`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CibChanged {
    /// Version after the change; unchanged if the request changed nothing.
    pub version: Version,
    /// Whether the configuration was changed, not only the status.
    pub configuration: bool,
    /// For a dry run: the resulting document.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub xml: Option<String>,
    /// Warnings about the accepted change.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// Query of `GET /v1/cib`; the answer is XML text.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
pub struct CibQuery {
    /// Only this section (`configuration`, `resources`, `status`, …).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub section: Option<String>,
    /// Only what this XPath selects; several results are wrapped in `xpath-query`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub xpath: Option<String>,
    /// Omit the children of the returned elements.
    #[serde(default)]
    pub no_children: bool,
    /// With `xpath`: only the paths of the matches.
    #[serde(default)]
    pub paths_only: bool,
}
