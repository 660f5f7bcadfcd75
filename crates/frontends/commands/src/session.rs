//! Where a command's CIB comes from and goes to: the live cluster, a file (`CIB_file`, `-f`), or a shadow copy.

use std::path::{Path, PathBuf};

use change::Configuration;
use cib::origin::Origins;
use cib::patchset::{self, Patchset};
use client::Client;
use xml::Document;

use crate::Problem;
use crate::files::{parse, read_cib_file, well_formed};
use crate::remote_cib::{self, variable};
use crate::{conflicts, copies, pacemaker, validation};

/// Where the CIB of this command is.
enum Source {
    Live(Box<Client>),
    File(PathBuf),
}

/// One command's access to a CIB.
pub struct Session {
    source: Source,
    /// See [`Session::strict`].
    is_strict: bool,
}

/// How often a change is tried again when another one came between reading and writing.
const ATTEMPTS: usize = 50;

impl Session {
    /// The file that is named, else `CIB_file`, else the shadow copy `CIB_shadow`, else the live cluster. A dry run
    /// beside Pacemaker gets a copy of its CIB.
    pub fn open(file: Option<&str>) -> Result<Session, Problem> {
        if file.is_none() {
            remote_cib::refuse()?;
        }
        Session::open_locally(file)
    }

    /// The same for a tool that asks a local daemon under Pacemaker, and so ignores the variables of a remote CIB.
    pub fn open_locally(file: Option<&str>) -> Result<Session, Problem> {
        if let Some(path) = file.map(PathBuf::from).or_else(file_from_environment) {
            return Ok(Session::new(Source::File(copies::instead_of(path)?)));
        }
        match Client::connect(Client::default_socket()) {
            Err(_) if copies::are_used() && pacemaker::is_running() => {
                Ok(Session::new(Source::File(copies::of(pacemaker::cib)?)))
            }
            client => Ok(Session::of(client?)),
        }
    }

    /// What a shadow copy is a copy of: `CIB_file`, else the live cluster.
    pub fn original() -> Result<Session, Problem> {
        if let Some(path) = variable("CIB_file") {
            return Ok(Session::new(Source::File(copies::instead_of(path.into())?)));
        }
        remote_cib::refuse_regardless_of_files()?;
        let client = Client::connect(Client::default_socket())?;
        Ok(Session::new(Source::Live(Box::new(client))))
    }

    /// The live cluster, over a connection that is open already.
    pub fn of(client: Client) -> Session {
        Session::new(Source::Live(Box::new(client)))
    }

    fn new(source: Source) -> Session {
        Session { source, is_strict: false }
    }

    /// For edits that depend on the whole configuration: they are made again after any change in between, not only after
    /// one that conflicts.
    pub fn strict(self) -> Session {
        Session { is_strict: true, ..self }
    }

    pub fn is_live(&self) -> bool {
        matches!(self.source, Source::Live(_))
    }

    /// The file that stands for the cluster, if one does.
    pub fn file(&self) -> Option<&Path> {
        match &self.source {
            Source::Live(_) => None,
            Source::File(path) => Some(path),
        }
    }

    /// The client of the live cluster; a file cannot do what needs one.
    pub fn client(&mut self) -> Result<&mut Client, Problem> {
        match &mut self.source {
            Source::Live(client) => Ok(client),
            Source::File(_) if copies::are_used() && pacemaker::is_running() => Err(Problem::new(
                1,
                "this command has no dry run beside Pacemaker, because it needs the daemons",
            )),
            Source::File(path) => Err(Problem::new(
                1,
                format!("this needs the live cluster, but the CIB is the file {}", path.display()),
            )),
        }
    }

    /// What `cibadmin --query` asks for.
    pub fn query_cib(&mut self, query: &api::CibQuery) -> Result<String, Problem> {
        match &mut self.source {
            Source::Live(client) => Ok(client.cib(query)?),
            Source::File(path) => crate::cib_file::query(read_cib_file(path)?, query),
        }
    }

    /// One change in the words of `cibadmin`.
    pub fn change_cib(&mut self, change: &api::CibChange) -> Result<api::CibChanged, Problem> {
        match &mut self.source {
            Source::Live(client) => {
                validation::confirm(client, change)?;
                Ok(client.change_cib(change)?)
            }
            Source::File(path) => crate::cib_file::change(path, change),
        }
    }

    /// Runs a change that is sent as XML, and warns of the conflicts that it causes. [`Session::edit`] does that itself.
    pub fn checking<T>(
        &mut self,
        change: impl FnOnce(&mut Session) -> Result<T, Problem>,
    ) -> Result<T, Problem> {
        let before = self.configuration();
        let done = change(self)?;
        if let Some((before, after)) = before.zip(self.configuration()) {
            conflicts::warn(&before, &after);
        }
        Ok(done)
    }

    /// The CIB without its status, if the user may read it.
    fn configuration(&mut self) -> Option<Configuration> {
        let query = api::CibQuery { section: Some("configuration".to_owned()), ..Default::default() };
        let text = self.query_cib(&query).ok()?;
        well_formed(format!("<cib>{text}</cib>")).ok().map(Configuration::new)
    }

    /// The CIB as text.
    pub fn cib_text(&mut self) -> Result<String, Problem> {
        match &mut self.source {
            Source::Live(client) => Ok(client.cib(&api::CibQuery::default())?),
            Source::File(path) => crate::cib_file::readable(read_cib_file(path)?),
        }
    }

    /// The CIB, parsed, whatever the user of the environment may read.
    pub fn whole_cib(&mut self) -> Result<Document, Problem> {
        let text = match &mut self.source {
            Source::Live(client) => client.cib(&api::CibQuery::default())?,
            Source::File(path) => read_cib_file(path)?,
        };
        parse(text)
    }

    /// The CIB, parsed.
    pub fn cib(&mut self) -> Result<Document, Problem> {
        let text = self.cib_text()?;
        parse(text)
    }

    /// The history of the configuration. A file has none, and neither has a user who may not read it.
    pub fn history(&mut self) -> Vec<api::Change> {
        match &mut self.source {
            Source::Live(client) => client.changes(&api::ChangesQuery::default()).unwrap_or_default(),
            Source::File(_) => Vec::new(),
        }
    }

    /// Who wrote what, according to [`Session::history`].
    pub fn origins(&mut self) -> Origins {
        Origins::of(&self.history())
    }

    /// Makes a change, and prints its warnings in the name of the tool that asks for it.
    pub fn change_and_tell(&mut self, change: &api::CibChange) -> Result<(), Problem> {
        for warning in self.change_cib(change)?.warnings {
            eprintln!("{}: {warning}", change.client);
        }
        Ok(())
    }

    /// Applies `edit` to a copy of the CIB and writes the result; nothing is written if it fails or changes nothing.
    /// Warns of new conflicts, unless `edit` has [checked](Configuration::is_checked) them.
    pub fn edit<T, E: From<Problem>>(
        &mut self,
        client_name: &str,
        edit: impl Fn(&mut Configuration) -> Result<T, E>,
    ) -> Result<T, E> {
        self.edit_with(client_name, edit, without_xml)
    }

    /// The same for XML that the user wrote: a schema error keeps its path.
    pub fn edit_xml<T, E: From<Problem>>(
        &mut self,
        client_name: &str,
        edit: impl Fn(&mut Configuration) -> Result<T, E>,
    ) -> Result<T, E> {
        self.edit_with(client_name, edit, |problem, _, _| problem)
    }

    fn edit_with<T, E: From<Problem>>(
        &mut self,
        client_name: &str,
        edit: impl Fn(&mut Configuration) -> Result<T, E>,
        explain: fn(Problem, &Document, &Document) -> Problem,
    ) -> Result<T, E> {
        let mut last = None;
        for _ in 0..ATTEMPTS {
            let before = self.cib()?;
            copies::check(&before)?;
            let mut after = Configuration::new(before.clone());
            let outcome = edit(&mut after)?;
            crate::cib_file::unmask(&before, &mut after.document)?;
            let fitted = cib::fit::fit(&before, &mut after.document);
            if before.same(before.root(), &after.document, after.document.root()) {
                return Ok(outcome);
            }
            self.confirm(&before, &after.document, client_name)?;
            match self.write(&before, &after, client_name) {
                Ok(()) => {
                    fitted.iter().for_each(|text| eprintln!("Warning: {text}"));
                    if !after.is_checked {
                        conflicts::warn(&Configuration::new(before), &after);
                    }
                    return Ok(outcome);
                }
                // on what somebody else has changed meanwhile it may be right
                Err(problem) if self.is_other_than(&before)? => last = Some(problem),
                Err(problem) => return Err(explain(problem, &before, &after.document).into()),
            }
        }
        Err(last.unwrap_or_else(|| Problem::new(1, "the configuration keeps changing; try again")).into())
    }

    /// Runs the [`validation`] of an edit now, for a command that makes other changes first. Later changes are not validated.
    pub fn validate_first<T>(
        &mut self,
        client_name: &str,
        edit: impl Fn(&mut Configuration) -> Result<T, Problem>,
    ) -> Result<(), Problem> {
        if validation::is_wanted() {
            let before = self.cib()?;
            let mut after = Configuration::new(before.clone());
            edit(&mut after)?;
            self.confirm(&before, &after.document, client_name)?;
        }
        validation::enable(false);
        Ok(())
    }

    fn confirm(&mut self, before: &Document, after: &Document, client_name: &str) -> Result<(), Problem> {
        let Source::Live(client) = &mut self.source else { return Ok(()) };
        let change = validation::is_wanted().then(|| patch(before, after, client_name)).flatten();
        change.map_or(Ok(()), |it| validation::confirm(client, &it))
    }

    /// Whether the configuration is not what it was any more.
    fn is_other_than(&mut self, before: &Document) -> Result<bool, Problem> {
        let now = self.cib()?;
        let configuration = |document: &Document| document.child(document.root(), "configuration");
        Ok(match (configuration(before), configuration(&now)) {
            (Some(old), Some(new)) => !before.same(old, &now, new),
            (old, new) => old != new,
        })
    }

    fn write(&mut self, before: &Document, edited: &Configuration, client_name: &str) -> Result<(), Problem> {
        let after = &edited.document;
        match &mut self.source {
            Source::File(path) => {
                let mut change = api::CibChange::new(api::CibOperation::Replace);
                change.section = Some("configuration".to_owned());
                let configuration = after
                    .child(after.root(), "configuration")
                    .ok_or_else(|| Problem::new(1, "the CIB has no configuration element"))?;
                change.xml = Some(after.element_to_string(configuration));
                change.client = client_name.to_owned();
                let warnings = crate::cib_file::write_edited(path, &change)?.warnings;
                tell(&warnings, edited);
                Ok(())
            }
            Source::Live(client) => {
                let Some(mut change) = patch(before, after, client_name) else { return Ok(()) };
                change.expect = self.is_strict.then(|| cib::Version::of(before).into());
                tell(&client.change_cib(&change)?.warnings, edited);
                Ok(())
            }
        }
    }
}

/// Without versions: status changes in between do not matter, only what is changed must fit.
fn patch(before: &Document, after: &Document, client_name: &str) -> Option<api::CibChange> {
    let xml = Some(Patchset::compare(before, after, patchset::Options::default())?.to_document().to_string());
    Some(api::CibChange {
        xml,
        client: client_name.to_owned(),
        ..api::CibChange::new(api::CibOperation::Patch)
    })
}

/// Replaces a schema error about generated XML by what is wrong with the command.
fn without_xml(problem: Problem, before: &Document, after: &Document) -> Problem {
    if problem.cause != crate::Cause::Refused(cib::RefusalCode::Schema) {
        return problem;
    }
    let [old, mut new] = [before, after].map(change::findings::violations);
    new.retain(|it| !old.contains(it));
    if new.is_empty() { problem } else { Problem::refused(cib::RefusalCode::Schema, new.join("\n  ")) }
}

/// Prints the warnings about a change, but for what the command has warned of already.
fn tell(warnings: &[String], edited: &Configuration) {
    if warnings.is_empty() {
        return;
    }
    let told =
        change::findings::typos(&edited.document, crate::clock::now()).about(&edited.warned_of).texts();
    for warning in warnings.iter().filter(|warning| !told.contains(*warning)) {
        eprintln!("Warning: {warning}");
    }
}

/// A shadow copy goes before a file, as it always did.
fn file_from_environment() -> Option<PathBuf> {
    variable("CIB_shadow").map(|name| shadow_file(&name)).or_else(|| variable("CIB_file").map(PathBuf::from))
}

/// The file of a shadow copy (rule 5a.1.7).
pub fn shadow_file(name: &str) -> PathBuf {
    shadow_folder().join(format!("shadow.{name}"))
}

fn shadow_folder() -> PathBuf {
    if let Some(folder) = variable("CIB_shadow_dir") {
        return folder.into();
    }
    let users = std::fs::read_to_string("/etc/passwd").unwrap_or_default();
    let id = rustix::process::getuid().as_raw().to_string();
    let user =
        users.lines().map(|line| line.split(':').collect::<Vec<_>>()).find(|it| it.get(2) == Some(&&*id));
    match (user.as_deref(), variable("HOME")) {
        (Some([name, ..]), Some(home)) if !["root", "hacluster"].contains(name) => {
            let folder = Path::new(&home).join(".cib");
            // as Pacemaker does; if it fails, writing the copy reports that
            let _ = std::os::unix::fs::DirBuilderExt::mode(&mut std::fs::DirBuilder::new(), 0o700)
                .create(&folder);
            folder
        }
        _ => "/var/lib/pacemaker/cib".into(),
    }
}
