//! The classic low-level tools (chapter 5a): each reads its command line, asks the cluster or edits a CIB,
//! and answers in text or XML. None of them decides anything about the cluster.

mod admin;
mod arguments;
mod attrd_updater;
mod attribute;
mod cibadmin;
mod describe;
mod diff;
mod dlm_stonith;
mod error;
mod iso8601;
mod listing;
mod mon;
mod node;
mod ping;
mod report;
mod resource;
mod rule;
mod secret;
mod shadow;
mod simulate;
mod stonith_admin;
mod target;
mod ticket;
mod verify;
mod wrappers;

use std::process::ExitCode;

use commands::Effect;
use commands::options::Table;

pub use describe::describe;

/// A tool: takes the words after its name.
pub type Run = fn(&[String]) -> ExitCode;

pub struct Tool {
    pub name: &'static str,
    pub effect: Effect,
    /// Options and help, unless the tool reads its command line in another way.
    pub table: Option<&'static Table>,
    pub run: Run,
    /// Options with which it has another effect.
    modes: &'static [(&'static str, Effect)],
}

impl Tool {
    pub fn effect_of(&self, arguments: &[String]) -> Effect {
        let mode = self.modes.iter().find(|(option, _)| arguments.iter().any(|it| it == option));
        mode.map_or(self.effect, |(_, effect)| *effect)
    }
}

const fn tool(table: &'static Table, run: Run) -> Tool {
    Tool { table: Some(table), ..without_table(table.tool, table.effect, run) }
}

const fn without_table(name: &'static str, effect: Effect, run: Run) -> Tool {
    Tool { name, effect, table: None, run, modes: &[] }
}

/// The tools by their names.
pub const TOOLS: &[Tool] = &[
    tool(&attrd_updater::TABLE, attrd_updater::run),
    tool(&cibadmin::TABLE, cibadmin::run),
    tool(&secret::TABLE, secret::run),
    tool(&attribute::TABLE, attribute::run),
    tool(&diff::TABLE, diff::run),
    tool(&error::TABLE, error::run),
    tool(&wrappers::FAILCOUNT, wrappers::failcount),
    tool(&wrappers::MASTER, wrappers::master),
    tool(&mon::TABLE, mon::run),
    Tool { name: "crm_mon.cgi", ..tool(&mon::TABLE, mon::run_cgi) },
    tool(&node::TABLE, node::run),
    tool(&report::TABLE, report::run),
    tool(&resource::TABLE, resource::run),
    tool(&rule::TABLE, rule::run),
    Tool { modes: shadow::MODES, ..tool(&shadow::TABLE, shadow::run) },
    without_table("crm_simulate", Effect::Local, simulate::run),
    tool(&wrappers::STANDBY, wrappers::standby),
    tool(&ticket::TABLE, ticket::run),
    tool(&verify::TABLE, verify::run),
    tool(&admin::TABLE, admin::run),
    without_table("dlm_stonith", Effect::Local, dlm_stonith::run),
    tool(&iso8601::TABLE, iso8601::run),
    tool(&stonith_admin::TABLE, stonith_admin::run),
];
