//! `pcs cluster cib`, `cib-push`, `cib-upgrade` and `edit`: the configuration as a file (rule 5d.8.4).

use std::os::unix::fs::DirBuilderExt;
use std::process::{Command, ExitCode};

use change::Configuration;
use cib::guard::Source;
use cib::patchset::{self, Patchset};
use commands::files::parse;
use commands::{Session, guards};
use xml::Document;

use super::words::{Failure, Options, Result, pairs};

/// Parts of the configuration that can be asked for.
const SCOPES: [&str; 10] = [
    "acls",
    "alerts",
    "configuration",
    "constraints",
    "crm_config",
    "fencing-topology",
    "nodes",
    "op_defaults",
    "resources",
    "rsc_defaults",
];

/// `[FILE] [scope=S | --config]` and, for a push, `diff-against=ORIG`.
struct Asked<'w> {
    file: Option<&'w str>,
    scope: Option<String>,
    original: Option<String>,
}

impl<'w> Asked<'w> {
    fn read(words: &[&'w str], options: &Options, with_original: bool) -> Result<Asked<'w>> {
        let (named, plain): (Vec<&str>, Vec<&'w str>) = words.iter().partition(|word| word.contains('='));
        let named: Vec<String> = named.into_iter().map(str::to_owned).collect();
        let mut asked = Asked { file: plain.first().copied(), scope: None, original: None };
        for (name, value) in pairs(&named)? {
            match name.as_str() {
                "scope" => asked.scope = Some(value),
                "diff-against" if with_original => asked.original = Some(value),
                _ => return Err(Failure::words()),
            }
        }
        let is_known = |scope: &&String| scope.as_str() == "tags" || SCOPES.contains(&scope.as_str());
        if let Some(scope) = asked.scope.as_ref().filter(|scope| !is_known(scope)) {
            return Err(format!("invalid CIB scope '{scope}'").into());
        }
        if options.flag("--config") {
            if asked.scope.is_some() {
                return Err("Cannot use both scope and --config".into());
            }
            asked.scope = Some("configuration".to_owned());
        }
        match (&asked.scope, &asked.original) {
            (Some(_), Some(_)) => Err(Failure::words()),
            _ if plain.len() > 1 => Err(Failure::words()),
            _ => Ok(asked),
        }
    }
}

/// `cluster cib [FILE] [scope=S | --config]`.
pub fn cib(session: &mut Session, words: &[&str], options: &Options) -> Result<ExitCode> {
    let asked = Asked::read(words, options, false)?;
    let text = text_of(session, asked.scope.as_deref())?;
    match asked.file {
        Some(file) => {
            commands::replace_file(std::path::Path::new(file), &text)
                .map_err(|problem| format!("Unable to write CIB to '{file}': {problem}"))?;
        }
        None => print!("{text}"),
    }
    Ok(ExitCode::SUCCESS)
}

fn text_of(session: &mut Session, scope: Option<&str>) -> Result<String> {
    let text = session.cib_text()?;
    let Some(scope) = scope else { return Ok(text) };
    let configuration = Configuration::new(parse(text)?);
    let section = if scope == "configuration" {
        configuration.child(configuration.document.root(), scope)
    } else {
        configuration.section(scope)
    };
    let section = section.ok_or_else(|| format!("unable to get cib, scope '{scope}' not present in cib"))?;
    Ok(configuration.document.element_to_pretty(section))
}

/// `cluster cib-push FILE [scope=S | --config | diff-against=ORIG]`.
pub fn push(session: &mut Session, words: &[&str], options: &Options) -> Result<ExitCode> {
    push_copy(session, words, options, None)
}

/// `base` is the CIB of which the file is an edited copy, if that is known.
fn push_copy(
    session: &mut Session,
    words: &[&str],
    options: &Options,
    base: Option<&Document>,
) -> Result<ExitCode> {
    let asked = Asked::read(words, options, true)?;
    let Some(file) = asked.file else { return Err(Failure::words()) };
    let new = read(file, "new")?;
    let is_changed = match asked.original {
        Some(original) => push_difference(session, &read(&original, "original")?, &new)?,
        None => {
            push_whole(session, file, asked.scope.as_deref(), &Configuration::new(new), base)?;
            true
        }
    };
    if !is_changed {
        eprintln!("The new CIB is the same as the original CIB, nothing to push.");
        return Ok(ExitCode::SUCCESS);
    }
    eprintln!("CIB updated");
    if let Some(limit) = options.wait {
        super::live::wait_until_settled(session, limit)?;
    }
    Ok(ExitCode::SUCCESS)
}

fn read(file: &str, which: &str) -> Result<Document> {
    let text = commands::text_file::read(file.as_ref())
        .map_err(|error| format!("unable to parse {which} cib: {file}: {error}"))?;
    Ok(parse(text)?)
}

/// Makes of the cluster's configuration what was made of the copy; what others changed meanwhile stays.
fn push_difference(session: &mut Session, original: &Document, new: &Document) -> Result<bool> {
    let Some(patch) = Patchset::compare(original, new, patchset::Options::default()) else {
        return Ok(false);
    };
    session.edit_xml("pcs", |configuration: &mut Configuration| -> Result<()> {
        let patched = patch.apply(&configuration.document).map_err(|refusal| {
            format!("the changes no longer apply to the cluster's configuration: {refusal}")
        })?;
        let patched = Configuration::new(patched);
        let source = patched.child(patched.document.root(), "configuration");
        let source = source.ok_or("the new CIB has no configuration element")?;
        let root = configuration.document.root();
        replace_child(configuration, root, "configuration", &patched.document, source);
        Ok(())
    })?;
    Ok(true)
}

/// Takes the configuration of a file instead of the present one, converted if the cluster has a newer schema by now.
pub fn replace(session: &mut Session, file: &str) -> Result<()> {
    let (mut old, present) = (read(file, "new")?, session.cib()?);
    let schema = cib::upgrade::declared_schema(&present).ok().filter(|it| *it != cib::upgrade::NO_SCHEMA);
    if let Some(schema) = schema {
        let upgraded =
            cib::upgrade::upgrade_to(&mut old, schema).map_err(|error| format!("{file}: {error}"))?;
        if !upgraded.warnings.is_empty() {
            return Err(
                format!("{file} cannot be converted to {schema}: {}", upgraded.warnings.join("; ")).into()
            );
        }
    }
    push_whole(session, file, Some("configuration"), &Configuration::new(old), None)
}

const OLDER: &str = "Unable to push to the CIB because pushed configuration is older than existing one. If you are sure \
                     you want to push this configuration, try to use --config to replace only configuration part instead \
                     of whole CIB. Otherwise get current configuration by running command 'pcs cluster cib' and update \
                     that.";

/// Whether somebody has changed the configuration since the copy was made. The status may have moved on: it stays.
fn is_older(copy: &Document, present: &Document) -> bool {
    let is_versioned = copy.attribute(copy.root(), "epoch").is_some();
    let version = |document| {
        let version = cib::Version::of(document);
        (version.admin_epoch, version.epoch)
    };
    is_versioned && version(copy) < version(present)
}

fn push_whole(
    session: &mut Session,
    file: &str,
    scope: Option<&str>,
    new: &Configuration,
    base: Option<&Document>,
) -> Result<()> {
    let root = new.document.root();
    let copy = base.map_or(Source::File(new.document.root_element()), Source::Original);
    let is_live = session.is_live();
    let kept = session.edit_xml("pcs", |configuration: &mut Configuration| -> Result<Vec<String>> {
        let present = configuration.document.clone();
        if scope.is_none() && is_older(&new.document, &configuration.document) {
            return Err(OLDER.into());
        }
        match scope.filter(|scope| *scope != "configuration") {
            None if !matches!(new.name(root), "cib" | "configuration") => {
                let name = new.name(root);
                return Err(
                    format!("{file} is not a CIB: its outermost element is '{name}', not 'cib'").into()
                );
            }
            None => {
                let source = (new.name(root) == "configuration").then_some(root);
                let source = source.or_else(|| new.child(root, "configuration"));
                let source = source.ok_or("the new CIB has no configuration element")?;
                let root = configuration.document.root();
                replace_child(configuration, root, "configuration", &new.document, source);
            }
            Some(scope) => {
                let source = (new.name(root) == scope).then_some(root).or_else(|| new.section(scope));
                let source = source
                    .ok_or_else(|| format!("unable to push cib, scope '{scope}' not present in new cib"))?;
                let parent = configuration.configuration();
                configuration.section_or_new(scope);
                replace_child(configuration, parent, scope, &new.document, source);
            }
        }
        // read after the CIB, so that it covers every guard in it
        let origins = if is_live { Session::original()?.origins() } else { Default::default() };
        Ok(guards::keep(&present, &mut configuration.document, copy, &origins))
    })?;
    guards::warn(&kept);
    Ok(())
}

fn replace_child(
    configuration: &mut Configuration,
    parent: xml::NodeId,
    tag: &str,
    from: &Document,
    source: xml::NodeId,
) {
    let children = configuration.children(parent);
    let index = children.iter().position(|child| configuration.name(*child) == tag);
    if let Some(index) = index {
        configuration.document.remove(children[index]);
    }
    configuration.document.import(parent, index, from, source);
}

/// `cluster cib-upgrade`: the newest schema.
pub fn upgrade(session: &mut Session) -> Result<ExitCode> {
    commands::files::refuse_to_drop_plugins(&session.cib()?)?;
    let change = api::CibChange::new(api::CibOperation::Upgrade);
    session.change_cib(&change).map_err(|problem| format!("unable to upgrade cib: {}", problem.message))?;
    eprintln!("Cluster CIB has been upgraded to latest version");
    Ok(ExitCode::SUCCESS)
}

/// `cluster edit [scope=S | --config]`: the configuration in an editor.
pub fn edit(session: &mut Session, words: &[&str], options: &Options) -> Result<ExitCode> {
    let editor = std::env::var("EDITOR").ok().filter(|editor| !editor.trim().is_empty());
    let editor = editor.ok_or("$EDITOR environment variable is not set")?;
    let asked = Asked::read(words, options, false)?;
    let base = session.cib()?;
    let text = text_of(session, asked.scope.as_deref())?;
    let folder = std::env::temp_dir().join(format!("pcs-edit-{}", std::process::id()));
    let file = folder.join("cib.xml");
    let failed = |error: std::io::Error| format!("unable to edit the CIB in {}: {error}", folder.display());
    // passwords of fence devices are in it
    std::fs::DirBuilder::new().mode(0o700).create(&folder).map_err(failed)?;
    let edited = std::fs::write(&file, &text).and_then(|()| {
        let mut words = editor.split_whitespace();
        let program = words.next().unwrap_or_default();
        Command::new(program).args(words).arg(&file).status()?;
        std::fs::read_to_string(&file)
    });
    let result = edited.map_err(|error| Failure::from(failed(error))).and_then(|edited| {
        if edited == text {
            eprintln!("CIB not updated, no changes detected");
            return Ok(ExitCode::SUCCESS);
        }
        let name = file.display().to_string();
        match asked.scope.as_deref() {
            Some(scope) => {
                push_copy(session, &[&name, &format!("scope={scope}")], &Options::default(), Some(&base))
            }
            None => push_copy(session, &[&name], &Options::default(), Some(&base)),
        }
    });
    // what did not fit stays for another try
    if result.is_ok() {
        let _ = std::fs::remove_dir_all(&folder);
    } else {
        eprintln!("Your edits are saved in {}", file.display());
    }
    result
}

/// `-f` with a new name starts an empty configuration.
pub fn create_if_missing(path: &std::path::Path) -> Result<()> {
    const EMPTY: &str = "<cib admin_epoch=\"0\" epoch=\"1\" num_updates=\"1\" validate-with=\"pacemaker-3.1\"><configuration>\
                         <crm_config/><nodes/><resources/><constraints/></configuration><status/></cib>\n";
    if path.exists() || path.as_os_str() == "-" {
        return Ok(());
    }
    commands::copies::refuse_to_write(path)?;
    std::fs::write(path, EMPTY)
        .map_err(|error| format!("Unable to write to file: '{}': '{error}'", path.display()).into())
}
