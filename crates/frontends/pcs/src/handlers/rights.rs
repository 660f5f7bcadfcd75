//! `pcs acl …`.

use std::process::ExitCode;

use crate::words::Result;
use crate::{Context, acl, print_lines, property};

impl Context<'_> {
    pub(crate) fn enable_rights(&self, enabled: bool) -> Result<ExitCode> {
        self.change(|configuration| property::set(configuration, &[format!("enable-acl={enabled}")], false))
    }

    pub(crate) fn list_rights(&self) -> Result<ExitCode> {
        let configuration = self.configuration()?;
        let is_on = |(name, value): &(String, String)| {
            name == "enable-acl" && cib::value::parse_boolean(value) == Some(true)
        };
        let enabled = change::properties::of_all_sets(&configuration).iter().any(is_on);
        print_lines(&acl::config(&configuration, enabled))
    }
}
