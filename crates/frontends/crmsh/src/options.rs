//! Options of the `crm` command itself (rule 5e.1.1).

use std::path::PathBuf;
use std::process::ExitCode;

use commands::exit;

use crate::settings::Settings;

/// How this run of the shell behaves.
#[derive(Clone, Debug, Default)]
pub struct Options {
    pub settings: Settings,
    /// Answers all questions with no.
    pub refuse: bool,
    /// Where `history` reads, instead of this host.
    pub history: Option<String>,
    /// Repeats each line of a script before its answer.
    pub echo: bool,
    /// A shadow copy to work on.
    pub shadow: Option<String>,
    /// Commands come from this file (`-` is standard input).
    pub file: Option<PathBuf>,
}

const HELP: &str = "\
Usage: crm [OPTIONS] [LEVEL [COMMAND [ARGUMENTS]]]
Administer a cluster with crm shell syntax. Without a command: interactive, or a script from standard input.

Levels:
  configure    the configuration as text: primitive, group, location, order, show, edit, commit, ...
  resource     start, stop, move, clear, cleanup, meta, param, ...
  node         standby, online, maintenance, attribute, show, ...
  cluster      start, stop, status, health
  cib          shadow copies: new, use, commit, list, delete
  ra           agents: list, info, classes
  site         tickets
  maintenance  on and off, for everything or one resource
  script       wizards for common services
  history      past events, from logs and transitions
  corosync     the messaging layer's configuration
  options      settings of this shell

  status       what runs where
  verify       check the configuration

Options:
  -F, --force        answer questions with yes; commit despite errors
  -w, --wait         wait until the cluster is idle after each change
  -n, --no           answer questions with no
  -c, --cib=NAME     work on a shadow copy
  -f, --file=FILE    run the commands of a file, one per line ('-': standard input)
  -H, --history=DIR  read events from a report instead of this host
  -o, --opt=NAME=VAL set an option of the shell; 'crm options show all' lists them
  -h, --help         this text; 'crm help LEVEL' lists a level's commands
      --version      show the version

Examples:
  crm configure primitive VIP IPaddr2 params ip=192.168.0.120 op monitor interval=30s
  crm configure show
  crm resource move VIP node2
  crm -f cluster.crm
";

/// Takes the options from the front of a command line; help and version end the program.
pub fn read(arguments: &[String]) -> Result<(Options, &[String]), Stop> {
    let mut options = Options { settings: Settings::load(), ..Options::default() };
    let mut rest = arguments;
    while let Some((first, after)) =
        rest.split_first().filter(|(first, _)| first.starts_with('-') && first.len() > 1)
    {
        rest = after;
        let (name, attached) = match first.split_once('=') {
            Some((name, value)) if name.starts_with("--") => (name, Some(value.to_owned())),
            _ => (first.as_str(), None),
        };
        let mut value = || {
            let given = attached.clone().or_else(|| rest.first().cloned());
            if attached.is_none() && !rest.is_empty() {
                rest = &rest[1..];
            }
            given.ok_or_else(|| usage(&format!("{name} needs a value")))
        };
        match name {
            "-F" | "--force" => set(&mut options, "force=yes")?,
            "-w" | "--wait" => set(&mut options, "wait=yes")?,
            "-n" | "--no" => options.refuse = true,
            "-c" | "--cib" => options.shadow = Some(value()?),
            "-f" | "--file" => options.file = Some(value()?.into()),
            "-H" | "--history" => options.history = Some(value()?),
            "-D" | "--display" => set(&mut options, &format!("color.style={}", value()?))?,
            "-o" | "--opt" => set(&mut options, &value()?)?,
            "-R" | "--regression-tests" => options.echo = true,
            // taken, since scripts give them
            "-X" | "--scriptdir" => drop(value()?),
            "-d" | "--debug" => {}
            "-h" | "--help" => return Err(Stop::Answer(HELP)),
            "--version" => return Err(Stop::Answer("crm 4.4.0\n")),
            other => return Err(usage(&format!("unknown option {other}; 'crm --help' lists them"))),
        }
    }
    Ok((options, rest))
}

/// `NAME=VALUE`.
fn set(options: &mut Options, assignment: &str) -> Result<(), Stop> {
    let (name, value) = assignment
        .split_once('=')
        .ok_or_else(|| usage("-o takes SECTION.NAME=VALUE, such as core.wait=yes"))?;
    options.settings.set(name, value).map_err(|message| usage(&message))
}

fn usage(message: &str) -> Stop {
    Stop::Usage(message.to_owned())
}

/// Why no command runs.
pub enum Stop {
    Answer(&'static str),
    Usage(String),
}

impl Stop {
    pub fn print(self) -> ExitCode {
        match self {
            Stop::Answer(text) => {
                print!("{text}");
                ExitCode::SUCCESS
            }
            Stop::Usage(message) => {
                eprintln!("ERROR: {message}");
                ExitCode::from(exit::ERROR)
            }
        }
    }
}
