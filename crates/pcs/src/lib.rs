//! The `pcs` way of working: the same words, effects and messages, on this cluster.

mod acl;
mod alert;
mod archive;
mod booth;
mod bundle;
mod by_hand;
mod checkpoint;
mod cib_file;
mod cluster;
mod complete;
mod constraint;
mod declared;
mod defaults;
mod describe;
mod disable;
mod failures;
mod given;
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
mod routes;
mod rule;
mod rule_text;
mod sbd;
mod scsi;
mod show;
mod stonith;
pub mod syntax;
mod tag;
mod told;
mod usage;
mod wording;
mod words;

use std::process::ExitCode;

use change::Configuration;
use commands::local_agents::LocalAgents;
use commands::{Problem, Session};

pub use complete::candidates;
use wording::Told;
use words::{Failure, Options, Result};

impl From<Problem> for Failure {
    fn from(problem: Problem) -> Failure {
        problem.message.into()
    }
}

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

fn told_of(failure: &Failure, words: &[String]) -> ExitCode {
    eprintln!("{}", failure.text(words));
    ExitCode::from(failure.code)
}

fn dispatch(options: &Options, words: &[String]) -> Result<ExitCode> {
    if let Some(text) = asked_for(options, words) {
        println!("{text}");
        return Ok(ExitCode::SUCCESS);
    }
    let Some((group, rest)) = words.split_first() else { return Err(Failure::words()) };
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
    let context = Context { options, upgraded };
    declared::check(options, words)?;
    // again, now that the values of options cannot pass for words
    if commands::copies::are_used()
        && let Some(refusal) = commands::trial::refusal("pcs", words)
    {
        return Err(refusal.into());
    }
    let is_on_paper =
        options.corosync_conf.is_some() || options.value("booth-conf").is_some() || options.flag("--dry-run");
    if !is_on_paper && let Some(refusal) = commands::beside_demo::refusal("pcs", words) {
        return Err(refusal.into());
    }
    if options.flag("--debug") {
        client::trace();
    }
    check_format(options)?;
    hosts::set_request_timeout(options)?;
    if options.flag("--master") && rest.first().is_some_and(|verb| verb != "create") {
        eprintln!(
            "Deprecation Warning: Option '--master' is deprecated and has been replaced by option '--promoted' "
        );
    }
    match group.as_str() {
        "resource" => context.resource(rest),
        "stonith" => context.stonith(rest),
        "constraint" => context.constraint(rest),
        "property" => context.property(rest),
        "node" => context.node(rest),
        "tag" => context.tag(rest),
        "cluster" => context.cluster(rest),
        "status" => context.status(rest),
        "config" => context.config(rest),
        "acl" => context.acl(rest),
        "alert" => context.alert(rest),
        "quorum" => quorum::run(&strs(rest), options),
        "host" | "pcsd" => hosts::host(options, group, rest),
        "booth" => context.booth(rest),
        "qdevice" => qdevice::run(options, &strs(rest)),
        "client" => hosts::client(options, &strs(rest)),
        "dr" => hosts::recovery::run(options, &strs(rest)),
        _ => Err(Failure::words()),
    }
}

/// The version, or how commands are written.
fn asked_for(options: &Options, words: &[String]) -> Option<String> {
    match strs(words).as_slice() {
        _ if options.flag("--version") => Some("0.11.5".to_owned()),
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
    /// What is said when the configuration needs the newest schema for what the command writes (rule 5d.1.5).
    upgraded: &'static str,
}

/// Schemas to which a command upgrades when it has to. Those of Pacemaker 2 come first: 4.0 rewrites the configuration,
/// and closes the way back.
const UPGRADES: [&str; 3] = ["pacemaker-3.9", "pacemaker-3.10", cib::upgrade::NEWEST];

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

    /// Changes the configuration, prints what the command tells, and waits if asked to.
    fn change(&self, edit: impl Fn(&mut Configuration) -> Result<Told>) -> Result<ExitCode> {
        let mut session = self.session_for_change()?;
        let told = match session.edit("pcs", &edit) {
            Err(refused) if refused.message.contains("does not conform to the configured schema") => {
                let upgrade = upgrade_for(&session.cib()?, &edit).ok_or(refused)?;
                session.change_cib(&upgrade)?;
                eprintln!("{}", self.upgraded);
                session.edit("pcs", &edit)?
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

    fn cluster(&self, words: &[String]) -> Result<ExitCode> {
        let is_in_the_cib = matches!(
            strs(words).as_slice(),
            ["node", verb, ..] if verb.ends_with("-guest") || verb.ends_with("-remote")
        );
        if !is_in_the_cib && let Some(done) = hosts::cluster(self.options, words) {
            return done;
        }
        match strs(words).as_slice() {
            [verb @ ("standby" | "unstandby"), nodes @ ..] => {
                eprintln!("Deprecation Warning: 'pcs cluster {verb}' is now 'pcs node {verb}'");
                self.node_mode(verb, nodes)
            }
            ["status"] => live::print_cluster_status(&mut self.session()?),
            ["cib", rest @ ..] => cib_file::cib(&mut self.session()?, rest, self.options),
            ["cib-push", _, ..] => cib_file::push(&mut self.session()?, &strs(&words[1..]), self.options),
            ["cib-upgrade"] => cib_file::upgrade(&mut self.session()?),
            ["edit", rest @ ..] => cib_file::edit(&mut self.session()?, rest, self.options),
            ["node", verb, ..] if verb.ends_with("-guest") || verb.ends_with("-remote") => {
                self.remote_node(verb, &words[2..])
            }
            ["verify"] => cluster::verify(&mut self.session()?, self.options.flag("--full")),
            ["verify" | "cib-push" | "cib-upgrade", ..] => Err(Failure::words()),
            _ => Err(Failure::words()),
        }
    }

    fn status(&self, words: &[String]) -> Result<ExitCode> {
        if let ["query", "resource", rest @ ..] = strs(words).as_slice() {
            return query::resource(&self.configuration()?, self.options.flag("--quiet"), rest);
        }
        match strs(words).as_slice() {
            ["corosync"] => return quorum::members(),
            ["quorum"] => return quorum::run(&["status"], self.options),
            ["qdevice", rest @ ..] => {
                return qdevice::run(self.options, &[&["status"], rest].concat());
            }
            ["booth"] => return self.booth(&["status".to_owned()]),
            ["pcsd", names @ ..] => {
                return hosts::host(
                    self.options,
                    "pcsd",
                    &[&["status"], names].concat().into_iter().map(str::to_owned).collect::<Vec<_>>(),
                );
            }
            [] | ["status" | "cluster" | "groups" | "xml"] | ["resources" | "nodes" | "wait", ..] => {}
            _ => return Err(Failure::words()),
        }
        let mut session = self.session()?;
        match strs(words).as_slice() {
            [] | ["status"] => live::print_status(&mut session, self.options),
            ["resources"] if !self.options.flag("--hide-inactive") => {
                live::print_resource_status(&mut session, false)
            }
            ["resources", filter @ ..] => {
                live::print_some_resources(&mut session, self.options, filter, false)
            }
            ["cluster"] => live::print_cluster_status(&mut session),
            ["nodes", what @ ..] if what.len() < 2 => {
                live::print_nodes(&mut session, self.options, what.first().copied())
            }
            ["groups"] => print_lines(&resource::group_list(&Configuration::new(session.cib()?))),
            ["xml"] => live::print_status_xml(&mut session),
            ["wait", limit @ ..] if limit.len() < 2 => {
                let limit = limit.first().map(|text| words::seconds(text)).transpose()?.filter(|it| *it > 0);
                session.client()?;
                live::wait_until_settled(&mut session, limit)?;
                Ok(ExitCode::SUCCESS)
            }
            _ => Err(Failure::words()),
        }
    }

    fn config(&self, words: &[String]) -> Result<ExitCode> {
        if self.options.output_format.as_deref() == Some("cmd") && matches!(strs(words)[..], [] | ["show"]) {
            return print_verbatim(&recreate::whole(&self.configuration()?));
        }
        if self.options.output_format.as_deref() == Some("json") {
            return Err(
                "JSON is there for each part, as in 'pcs resource config --output-format=json'".into()
            );
        }
        match strs(words).as_slice() {
            [] | ["show"] => {}
            ["checkpoint", rest @ ..] => return self.checkpoint(rest),
            ["backup", file @ ..] if file.len() < 2 => {
                return archive::backup(self.options, file.first().copied());
            }
            ["restore", file @ ..] if file.len() < 2 => {
                return archive::restore(self.options, file.first().copied());
            }
            _ => return Err(Failure::words()),
        }
        let mut session = self.session()?;
        let configuration = Configuration::new(session.cib()?);
        let corosync = self.options.corosync_conf.is_some().then(|| hosts::configuration(self.options));
        let corosync = corosync.transpose()?;
        let (name, members) = match session.client() {
            _ if corosync.is_some() => {
                let whole = corosync.clone().unwrap_or_default();
                let members = whole.members().into_iter().map(|member| member.name).collect();
                (whole.cluster_name().unwrap_or_default().to_owned(), members)
            }
            Ok(client) => {
                let status = client.status().map_err(Problem::from)?;
                (
                    status.cluster.unwrap_or_default(),
                    status.members.into_iter().map(|member| member.name).collect(),
                )
            }
            Err(_) => {
                let set = change::properties::configured(&configuration);
                let name = set.into_iter().find(|(name, _)| name == "cluster-name").map(|(_, value)| value);
                (name.unwrap_or_default(), Vec::new())
            }
        };
        print_lines(&show::config(&configuration, &name, &members))?;
        if let Some(whole) = corosync {
            println!("\nQuorum:");
            quorum::shown(&whole).lines().for_each(|line| println!("  {line}"));
        }
        Ok(ExitCode::SUCCESS)
    }
}
