//! `pcs constraint …`.

use std::process::ExitCode;

use crate::listing::{Detail, Expired};
use crate::recreate::Part;
use crate::words::{Failure, Result};
use crate::{Context, constraint, listing, print_lines};

impl Context<'_> {
    pub(crate) fn list_constraints(&self, only: Option<listing::Family>, names: &[&str]) -> Result<ExitCode> {
        let detail =
            Detail { ids: self.options.flag("--full"), expired: Expired::asked(self.options.flag("--all")) };
        match names {
            [] => self.list(Part::Constraints(only), |it| Ok(listing::constraints(it, only, detail))),
            _ if self.options.output_format.as_deref().is_some_and(|format| format != "text") => {
                Err("only the text format can be grouped by resources or nodes".into())
            }
            [by, names @ ..] if only == Some(listing::Family::Location) => {
                print_lines(&listing::locations(&self.configuration()?, *by == "nodes", names, detail))
            }
            _ => Err(Failure::words()),
        }
    }

    pub(crate) fn show_constraints(&self, family: &str, names: &[&str]) -> Result<ExitCode> {
        super::renamed(&format!("constraint {family} config"), || {
            self.list_constraints(listing::Family::named(family), names)
        })
    }

    /// `location RESOURCE prefers|avoids NODE…`.
    pub(crate) fn preference(&self, verb: &str, words: &[String]) -> Result<ExitCode> {
        let (force, live) = (self.options.force, self.options.file.is_none());
        self.change(|cib| constraint::location_preference(cib, &words[0], verb, &words[1..], force, live))
    }
}
