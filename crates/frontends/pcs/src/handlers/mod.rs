//! Handlers that are too long for their row in the table: they open the CIB, call the code of their topic, and print.

mod cluster;
mod constraint;
mod resource;
mod rights;
mod settings;

use std::process::ExitCode;

use change::Configuration;

use super::recreate::Part;
use super::resource::{self as resources, Family};
use super::wording::Told;
use super::words::Result;
use super::{Context, live, print_lines, print_told, recreate, show};

/// Runs a deprecated command, after a warning that names its successor.
pub(crate) fn renamed(now: &str, run: impl FnOnce() -> Result<ExitCode>) -> Result<ExitCode> {
    eprintln!(
        "Deprecation Warning: This command is deprecated and will be removed. Please use 'pcs {now}' instead."
    );
    run()
}

/// What several groups of commands share.
impl Context<'_> {
    pub(crate) fn delete_resources(&self, ids: &[String], family: Family) -> Result<ExitCode> {
        let mut session = self.session()?;
        let mut guarded = Vec::new();
        if session.is_live() {
            // what cannot be deleted is not stopped for it
            let tried =
                |cib: &mut Configuration| resources::delete(cib, ids, family).map(|_| Told::default());
            let mut configuration = Configuration::new(session.cib()?);
            guarded = commands::service_guard::guarded_units(&configuration, ids);
            print_told(&self.checked(tried, &mut configuration, true)?);
            if self.options.flag("--no-stop") {
                eprintln!(
                    "Warning: Resources are not stopped before their deletion, which may leave orphaned resources"
                );
            } else {
                live::stop_before_delete(&mut session, ids, self.options.force)?;
            }
        }
        let told = session
            .edit("pcs", |configuration: &mut Configuration| resources::delete(configuration, ids, family))?;
        print_told(&told);
        commands::service_guard::warn_of_kept_guards(&mut session, &guarded);
        Ok(ExitCode::SUCCESS)
    }

    /// Prints a part of the configuration in the format that is asked for.
    pub(crate) fn list(
        &self,
        part: Part<'_>,
        text: impl FnOnce(&Configuration) -> Result<Vec<String>>,
    ) -> Result<ExitCode> {
        let configuration = self.configuration()?;
        // also for other formats: it refuses names that are not there
        let text = text(&configuration)?;
        let with_expired = self.options.flag("--all") || self.options.flag("--no-expire-check");
        let elements = part.elements(&configuration, with_expired);
        match self.options.output_format.as_deref() {
            Some("cmd") => crate::print_verbatim(&part.commands(&configuration, &elements)),
            Some("json") => crate::print_verbatim(&[part.object(&configuration, &elements).to_string()]),
            _ => print_lines(&text),
        }
    }

    pub(crate) fn show_resources(&self, ids: &[String], fence_devices: bool) -> Result<ExitCode> {
        let mut configuration = self.configuration()?;
        if self.options.flag("--show-secrets") {
            let shown = show::chosen(&configuration, ids, fence_devices);
            crate::secrets::reveal(&mut configuration, &shown);
        }
        let what = if fence_devices { "stonith device" } else { "resource" };
        let mut missing = false;
        for id in ids {
            let found = configuration.resource(id);
            if found.is_none_or(|found| configuration.is_fence_device(found) != fence_devices) {
                eprintln!("Warning: Unable to find {what} '{id}'");
                missing = true;
            }
        }
        if missing && show::chosen(&configuration, ids, fence_devices).is_empty() {
            return Err(format!("No {what} found").into());
        }
        let levels = if fence_devices { show::level_section(&configuration) } else { Vec::new() };
        match self.options.output_format.as_deref() {
            Some(format @ ("cmd" | "json")) => {
                if fence_devices {
                    eprintln!("Warning: Only 'text' output format is supported for stonith levels");
                }
                if format == "json" {
                    println!("{}", recreate::object(&configuration, ids, fence_devices));
                    return Ok(ExitCode::SUCCESS);
                }
                crate::print_verbatim(&recreate::commands(&configuration, ids, fence_devices))
            }
            _ => {
                let mut lines = show::resources(&configuration, ids, fence_devices);
                lines.extend(levels);
                print_lines(&lines)
            }
        }
    }
}
