//! The tools as clap commands, for manual pages and completion. These do not parse command lines.

use clap::{Arg, ArgAction, Command, CommandFactory};
use commands::options::{NO_SHORT, Table, Takes};

/// The options and examples of a tool; `None` for other names, and for a tool that only programs call.
pub fn describe(name: &str) -> Option<Command> {
    let tool = crate::TOOLS.iter().find(|tool| tool.name == name)?;
    match name {
        "crm_simulate" => Some(crate::simulate::Arguments::command()),
        _ => Some(of_table(tool.table?).name(tool.name)),
    }
}

fn of_table(table: &Table) -> Command {
    let mut command = Command::new(table.tool).about(table.about).disable_help_flag(true);
    for option in table.documented() {
        // a tool's own options hide the common ones
        if command.get_arguments().any(|it| it.get_id() == option.long) {
            continue;
        }
        let owner = table.options.iter().find(|it| it.short == option.short);
        let has_short = option.short != NO_SHORT && owner.is_none_or(|it| it.long == option.long);
        let argument = Arg::new(option.long)
            .long(option.long)
            .short(has_short.then_some(option.short))
            .help(option.help);
        command = command.arg(match option.takes {
            Takes::Nothing => argument.action(ArgAction::SetTrue),
            Takes::Value(name) => argument.value_name(name),
            Takes::Maybe(name) => argument.value_name(name).num_args(0..=1).require_equals(true),
        });
    }
    command.after_help(format!("Examples:\n  {}", table.examples.join("\n  ")))
}
