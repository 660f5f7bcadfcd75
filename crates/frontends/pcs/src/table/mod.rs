//! Every command of pcs, declared once: words, number of arguments, effect, handler, options and help. Dispatch, the check
//! of options, usage, completion, `--dry-run` and the demo's guard all read these rows.

mod acl;
mod alert;
mod booth;
mod cib;
mod client;
mod cluster;
mod config;
mod constraint;
mod dr;
mod host;
mod node;
mod pcsd;
mod property;
mod qdevice;
mod quorum;
mod resource;
mod status;
mod stonith;
mod tag;

use std::ops::RangeInclusive;
use std::process::ExitCode;

use commands::Effect;
use commands::effect::{Declared, DryRun};

use crate::Context;
use crate::words::{Failure, Options, Result};

/// In the order of `pcs --help`.
pub static GROUPS: &[Group] = &[
    cluster::GROUP,
    resource::GROUP,
    stonith::GROUP,
    constraint::GROUP,
    property::GROUP,
    acl::GROUP,
    qdevice::GROUP,
    quorum::GROUP,
    booth::GROUP,
    status::GROUP,
    config::GROUP,
    pcsd::GROUP,
    host::GROUP,
    node::GROUP,
    alert::GROUP,
    client::GROUP,
    dr::GROUP,
    tag::GROUP,
    cib::GROUP,
];

/// The commands that have the same first word.
pub struct Group {
    pub name: &'static str,
    /// Its line in `pcs --help`.
    pub summary: &'static str,
    /// What follows the name in the usage line.
    pub syntax: &'static str,
    pub about: &'static str,
    /// The heading above the commands.
    pub heading: &'static str,
    /// In the order of the help.
    pub commands: &'static [Command],
    pub examples: &'static [&'static str],
}

/// Gets as many arguments as its row allows.
type Handler = fn(&Context<'_>, &[String]) -> Result<ExitCode>;

pub struct Command {
    /// The words after the group. `a|b` are synonyms, `*` is an argument, and a last `[word]` is optional if nothing follows.
    pub words: &'static str,
    arguments: RangeInclusive<usize>,
    pub effect: Effect,
    handler: Handler,
    options: &'static str,
    file_option: Option<&'static str>,
    ignores_other_options: bool,
    /// Empty for a hidden command.
    pub help: &'static [Help],
}

/// One entry of the help.
pub struct Help {
    /// Without `pcs GROUP`. Completion reads it as a grammar.
    pub syntax: &'static str,
    pub about: &'static str,
    /// A whole command line.
    pub example: &'static str,
}

/// No upper limit on the number of arguments.
const ANY: usize = usize::MAX;

const fn command(
    words: &'static str,
    arguments: RangeInclusive<usize>,
    effect: Effect,
    handler: Handler,
) -> Command {
    Command {
        words,
        arguments,
        effect,
        handler,
        options: "",
        file_option: None,
        ignores_other_options: false,
        help: &[],
    }
}

/// A read-only command that has always ignored options that it does not read. Scripts may pass them.
const fn lenient(
    words: &'static str,
    arguments: RangeInclusive<usize>,
    effect: Effect,
    handler: Handler,
) -> Command {
    Command { ignores_other_options: true, ..command(words, arguments, effect, handler) }
}

const fn help(syntax: &'static str, about: &'static str, example: &'static str) -> Help {
    Help { syntax, about, example }
}

impl Command {
    /// The options that the handler reads. All others are refused before it runs.
    const fn with_options(self, options: &'static str) -> Command {
        Command { options, ..self }
    }

    /// With this option, the command works on the named file instead of a host.
    const fn on_file_with(self, option: &'static str) -> Command {
        Command { file_option: Some(option), ..self }
    }

    const fn with_help(self, help: &'static [Help]) -> Command {
        Command { help, ..self }
    }

    /// The options that it accepts, besides `--help` and `--debug`.
    pub fn options(&self) -> impl Iterator<Item = &'static str> + use<> {
        let dry_run = (self.effect.dry_run() != DryRun::Unsupported).then_some("--dry-run");
        self.options.split_whitespace().chain(dry_run)
    }

    /// `typed`: the words after the group.
    fn matching(&'static self, group: &str, typed: &[String]) -> Option<Call> {
        let mut call =
            Call { command: self, name: format!("pcs {group}"), arguments: Vec::new(), keywords: Vec::new() };
        let mut typed = typed.iter();
        for pattern in self.words.split(' ') {
            match typed.next() {
                None if pattern.starts_with('[') => {}
                Some(word) if pattern == "*" => call.arguments.push(word.clone()),
                Some(word) if pattern.trim_matches(['[', ']']).split('|').any(|it| it == word) => {
                    call.name = format!("{} {word}", call.name);
                }
                _ => return None,
            }
            call.keywords.push(pattern != "*");
        }
        call.arguments.extend(typed.cloned());
        Some(call)
    }
}

impl Group {
    pub(crate) fn named(name: &str) -> Option<&'static Group> {
        GROUPS.iter().find(|group| group.name == name)
    }

    /// The help of all its commands.
    pub fn entries(&self) -> impl Iterator<Item = &'static Help> + use<> {
        self.commands.iter().flat_map(|command| command.help)
    }
}

/// A command line with the row that it matches.
pub(crate) struct Call {
    pub command: &'static Command,
    name: String,
    arguments: Vec<String>,
    /// For each word of the row: whether it is a keyword.
    keywords: Vec<bool>,
}

/// The most specific row wins: a keyword beats `*`, and more words beat fewer.
pub(crate) fn find(words: &[String]) -> Option<Call> {
    let (group, rest) = words.split_first()?;
    let calls = Group::named(group)?.commands.iter().filter_map(|command| command.matching(group, rest));
    calls.max_by(|one, other| one.keywords.cmp(&other.keywords))
}

impl Call {
    pub fn declared(&self) -> Declared {
        Declared { name: self.name.clone(), effect: self.command.effect }
    }

    /// Refuses options that the command would ignore.
    pub fn check_options(&self, options: &Options) -> Result<()> {
        // text is what every command prints
        let is_common = |name: &str| {
            name == "--debug" || name == "--output-format" && options.output_format.as_deref() == Some("text")
        };
        // an abbreviated `--dry-run` arrives here although no copy is in use
        let is_read = |name: &str| match name {
            "--dry-run" => self.command.effect.dry_run() == DryRun::ShowsPlan,
            _ => self.command.ignores_other_options || self.command.options().any(|known| known == name),
        };
        let others = options.given().into_iter().filter(|name| !is_common(name) && !is_read(name));
        match others.map(|name| format!("'{name}'")).collect::<Vec<_>>().as_slice() {
            [] => Ok(()),
            [one] => Err(format!("Specified option {one} is not supported in this command").into()),
            several => {
                Err(format!("Specified options {} are not supported in this command", several.join(", "))
                    .into())
            }
        }
    }

    pub fn run(&self, context: &Context<'_>) -> Result<ExitCode> {
        let given = context.options.given();
        let is_on_file = self.command.file_option.is_some_and(|option| given.iter().any(|it| it == option));
        let _guard = self.declared().admit(context.options.flag("--dry-run"), is_on_file)?;
        if !self.command.arguments.contains(&self.arguments.len()) {
            return Err(Failure::words());
        }
        (self.command.handler)(context, &self.arguments)
    }
}

fn first(arguments: &[String]) -> Option<&str> {
    arguments.first().map(String::as_str)
}

fn done(result: Result<()>) -> Result<ExitCode> {
    result.map(|()| ExitCode::SUCCESS)
}

fn printed(text: &str) -> Result<ExitCode> {
    print!("{text}");
    Ok(ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests;
