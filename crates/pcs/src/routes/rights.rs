//! `pcs acl …`.

use std::process::ExitCode;

use super::constraint::outdated;
use crate::words::{Failure, Result};
use crate::{Context, acl, print_lines, property, strs};

impl Context<'_> {
    pub(crate) fn acl(&self, words: &[String]) -> Result<ExitCode> {
        match strs(words).as_slice() {
            ["enable"] => self.enable_rights(true),
            ["disable"] => self.enable_rights(false),
            ["role", verb, _, ..] => self.acl_role(verb, &words[2..]),
            [kind @ ("user" | "group"), "create", _, ..] => {
                self.change(|configuration| acl::target_create(configuration, kind, &strs(&words[2..])))
            }
            [kind @ ("user" | "group"), "delete" | "remove", id] => {
                self.change(|configuration| acl::target_delete(configuration, kind, id))
            }
            ["permission", "add", _, _, _, _, ..] => {
                self.change(|configuration| acl::permission_add(configuration, &words[2..]))
            }
            ["permission", "delete" | "remove", id] => {
                self.change(|configuration| acl::permission_delete(configuration, id))
            }
            [] | ["config"] => self.list_rights(),
            ["show"] => {
                outdated("acl config");
                self.list_rights()
            }
            _ => Err(Failure::words()),
        }
    }

    fn enable_rights(&self, enabled: bool) -> Result<ExitCode> {
        self.change(|configuration| property::set(configuration, &[format!("enable-acl={enabled}")], false))
    }

    fn acl_role(&self, verb: &str, words: &[String]) -> Result<ExitCode> {
        let with_empty = self.options.flag("--autodelete");
        match (verb, strs(words).as_slice()) {
            ("create", _) => self.change(|configuration| acl::role_create(configuration, words)),
            ("delete" | "remove", [id]) => {
                self.change(|configuration| acl::role_delete(configuration, id, with_empty))
            }
            ("assign", rest) => self.change(|configuration| acl::assign(configuration, rest)),
            ("unassign", rest) => self.change(|configuration| acl::unassign(configuration, rest, with_empty)),
            _ => Err(Failure::words()),
        }
    }

    fn list_rights(&self) -> Result<ExitCode> {
        let configuration = self.configuration()?;
        let is_on = |(name, value): &(String, String)| {
            name == "enable-acl" && cib::value::parse_boolean(value) == Some(true)
        };
        let enabled = change::properties::configured(&configuration).iter().any(is_on);
        print_lines(&acl::config(&configuration, enabled))
    }
}
