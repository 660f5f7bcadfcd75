//! The `pcs` way of working: the same words, effects and messages, on this cluster.

mod acl;
mod alert;
mod archive;
mod booth;
mod bundle;
mod by_hand;
mod capabilities;
mod checkpoint;
mod cib_file;
mod cluster;
mod complete;
mod constraint;
mod daemons;
mod defaults;
mod describe;
mod description;
mod disable;
mod failures;
mod given;
mod handlers;
mod hosts;
mod levels;
mod listing;
mod live;
mod machine;
mod moves;
mod older;
mod property;
mod qdevice;
mod query;
mod quorum;
mod recreate;
mod relations;
mod relocate;
mod remote_hosts;
mod remote_nodes;
mod resource;
mod rule;
mod rule_text;
mod sbd;
mod scsi;
mod secrets;
mod show;
mod stonith;
pub mod syntax;
mod table;
mod tag;
mod told;
pub mod usage;
mod wording;
mod words;

use std::process::ExitCode;

use change::Configuration;
use commands::local_agents::LocalAgents;
use commands::{Cause, Session};

pub use complete::candidates;
pub use table::{Command, GROUPS, Group, Help};
use wording::Told;
use words::{Failure, Options, Result};

/// Runs one pcs command line (without the word `pcs`).
pub fn run(arguments: &[String]) -> ExitCode {
    let (options, mut words) = match words::split(arguments) {
        Ok(split) => split,
        Err(failure) => return told_of(&failure, &[]),
    };
    if !options.unguarded.is_empty() {
        eprintln!(
            "Deprecation Warning: Using '{}' without '--' is deprecated, those parameters will be considered position independent options in future pcs versions",
            options.unguarded.join("', '")
        );
    }
    if let Some(today) = older::today(&words) {
        eprintln!("Deprecation Warning: 'pcs {}' is now 'pcs {}'", words.join(" "), today.join(" "));
        words = today;
    }
    dispatch(&options, &words).unwrap_or_else(|failure| told_of(&failure, &words))
}

/// The declaration of a command line; `None` if it only leads to help or a syntax error.
pub fn declared(arguments: &[String]) -> Option<commands::effect::Declared> {
    let (options, words) = words::split(arguments).ok()?;
    let words = older::today(&words).unwrap_or(words);
    table::find(&words).filter(|_| asked_for(&options, &words).is_none()).map(|call| call.declared())
}

fn told_of(failure: &Failure, words: &[String]) -> ExitCode {
    eprintln!("{}", failure.text(&usage::of_command(words)));
    ExitCode::from(failure.code)
}

fn dispatch(options: &Options, words: &[String]) -> Result<ExitCode> {
    if let Some(text) = asked_for(options, words) {
        println!("{text}");
        return Ok(ExitCode::SUCCESS);
    }
    let read = || Session::open(options.file.as_deref()).ok()?.cib().ok().map(Configuration::new);
    let words = &older::resolve_masters(words, read);
    let call = table::find(words).ok_or_else(Failure::words)?;
    let is_older = matches!(
        strs(words).as_slice(),
        ["resource" | "stonith", "update", ..]
            | ["resource" | "stonith", "op", "add" | "delete" | "remove", ..]
            | ["constraint", "location", _, "rule", ..]
            | ["constraint", "rule", ..]
    );
    let upgraded = match is_older {
        true => "Cluster CIB has been upgraded to latest version",
        false => "CIB has been upgraded to the latest schema version.",
    };
    let context = Context { options, words: &strs(words), upgraded };
    call.check_options(options)?;
    if options.flag("--debug") {
        client::trace();
    }
    check_format(options)?;
    hosts::set_request_timeout(options)?;
    if options.flag("--master") && words.get(1).is_some_and(|verb| verb != "create") {
        eprintln!(
            "Deprecation Warning: Option '--master' is deprecated and has been replaced by option '--promoted' "
        );
    }
    commands::validation::enable(!options.force);
    call.run(&context)
}

/// The version, or how commands are written.
fn asked_for(options: &Options, words: &[String]) -> Option<String> {
    match strs(words).as_slice() {
        _ if options.flag("--version") => Some(capabilities::version(options.flag("--full"))),
        _ if options.flag("--fullhelp") => Some(usage::complete()),
        ["help", ..] => Some(usage::main()),
        [] if options.flag("--help") => Some(usage::main()),
        [group, rest @ ..] if options.flag("--help") => Some(usage::asked(group, rest)),
        [group, "help", rest @ ..] => Some(usage::asked(group, rest)),
        _ => None,
    }
}

fn check_format(options: &Options) -> Result<()> {
    match options.output_format.as_deref() {
        Some("cmd" | "json") if options.flag("--show-secrets") => Err("'--show-secrets' is supported only with '--output-format=text'".into()),
        None | Some("cmd" | "json" | "text") => Ok(()),
        Some(other) => Err(format!(
            "Unknown value '{other}' for '--output-format' option. Supported values are: 'cmd', 'json', 'text'"
        )
        .into()),
    }
}

/// One command line being carried out.
struct Context<'a> {
    options: &'a Options,
    /// The whole command line without its options.
    words: &'a [&'a str],
    /// What is said when the configuration needs the newest schema for what the command writes (rule 5d.1.5).
    upgraded: &'static str,
}

/// Schemas to which a command upgrades when it has to. Those of Pacemaker 2 come first: 4.0 rewrites the configuration,
/// and closes the way back.
const UPGRADES: [&str; 3] = [cib::upgrade::DEFAULT, "pacemaker-3.10", cib::upgrade::NEWEST];

/// The request for the first upgrade after which a change fits.
fn upgrade_for(
    document: &xml::Document,
    edit: impl Fn(&mut Configuration) -> Result<Told>,
) -> Option<api::CibChange> {
    let is_error = |finding: &cib::schema::Finding| finding.severity == cib::notice::Severity::Error;
    let upgraded = UPGRADES.into_iter().find_map(|schema| {
        let mut upgraded = document.clone();
        cib::upgrade::upgrade_to(&mut upgraded, schema).ok()?;
        let mut tried = Configuration::new(upgraded.clone());
        (edit(&mut tried).is_ok() && !cib::schema::validate(&tried.document).iter().any(is_error))
            .then_some(upgraded)
    })?;
    let patch = cib::patchset::Patchset::compare(document, &upgraded, Default::default())?;
    let xml = Some(patch.to_document().to_string());
    Some(api::CibChange { xml, client: "pcs".to_owned(), ..api::CibChange::new(api::CibOperation::Patch) })
}

fn strs(words: &[String]) -> Vec<&str> {
    words.iter().map(String::as_str).collect()
}

fn print_told(told: &Told) {
    for line in &told.stderr {
        eprintln!("{line}");
    }
    for line in &told.stdout {
        println!("{line}");
    }
}

/// For shells and programs: these quote values in their own way.
fn print_verbatim(lines: &[String]) -> Result<ExitCode> {
    for line in lines {
        println!("{line}");
    }
    Ok(ExitCode::SUCCESS)
}

/// Lines for people, with values of the configuration in them: none of those begins a line or steers the terminal.
fn print_lines(lines: &[String]) -> Result<ExitCode> {
    print_verbatim(&lines.iter().map(|line| commands::plain(line).into_owned()).collect::<Vec<_>>())
}

impl Context<'_> {
    fn session(&self) -> Result<Session> {
        Ok(Session::open(self.options.file.as_deref())?)
    }

    /// Refuses `--wait` on a file before anything is changed.
    fn session_for_change(&self) -> Result<Session> {
        if let Some(path) = self.options.file.as_deref() {
            cib_file::create_if_missing(path.as_ref())?;
        }
        let session = self.session()?;
        if self.options.wait.is_some() && !session.is_live() {
            return Err("Cannot use '-f' together with '--wait'".into());
        }
        Ok(session)
    }

    fn configuration(&self) -> Result<Configuration> {
        Ok(Configuration::new(self.session()?.cib()?))
    }

    /// Makes an edit, and checks its result.
    fn checked(
        &self,
        edit: impl Fn(&mut Configuration) -> Result<Told>,
        configuration: &mut Configuration,
        is_live: bool,
    ) -> Result<Told> {
        let before = configuration.clone();
        let given = self.words.iter().filter_map(|word| word.strip_prefix("id="));
        configuration.reserved_ids.extend(given.map(str::to_owned));
        let origin = resource::Origin { words: self.words, options: self.options, is_live };
        Told::of(|told| {
            told.add(edit(configuration)?);
            configuration.is_checked = true;
            origin.check(&before, configuration, &self.catalog(), told)
        })
    }

    /// Changes the configuration, prints what the command tells, and waits if asked to.
    fn change(&self, edit: impl Fn(&mut Configuration) -> Result<Told>) -> Result<ExitCode> {
        let mut session = self.session_for_change()?;
        let is_live = session.is_live();
        let edit = |configuration: &mut Configuration| self.checked(&edit, configuration, is_live);
        let told = match session.edit("pcs", edit) {
            Err(refused) if refused.cause == Cause::Refused(cib::RefusalCode::Schema) => {
                let upgrade = upgrade_for(&session.cib()?, edit).ok_or(refused)?;
                session.change_cib(&upgrade)?;
                eprintln!("{}", self.upgraded);
                session.edit("pcs", edit)?
            }
            done => done?,
        };
        print_told(&told);
        if let Some(limit) = self.options.wait {
            live::wait_until_settled(&mut session, limit)?;
        }
        Ok(ExitCode::SUCCESS)
    }

    /// The same, of resources of which something is told when it waits; `running`: whether they are to run then.
    fn change_running(
        &self,
        ids: &[&str],
        running: Option<bool>,
        edit: impl Fn(&mut Configuration) -> Result<Told>,
    ) -> Result<ExitCode> {
        let done = self.change(edit)?;
        if self.options.wait.is_some() {
            live::check_location(&mut self.session()?, ids, running)?;
        }
        Ok(done)
    }

    fn catalog(&self) -> LocalAgents {
        LocalAgents::default()
    }
}
