//! Files that commands read: CIBs, saved inputs of plans, whatever an option names.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use xml::Document;

use crate::{Problem, text_file};

/// A file that stands for the cluster (`-` is standard input); that it is missing is as if the cluster were
/// (rule 5b.2.1).
pub fn read_cib_file(path: &Path) -> Result<String, Problem> {
    read_repeatably(path).map_err(|error| {
        let denied = error.kind() == std::io::ErrorKind::PermissionDenied;
        let code = if denied { cib::RefusalCode::Denied } else { cib::RefusalCode::NotFound };
        Problem::unreadable_file(code, &format!("cannot read {}: {error}", path.display()))
    })
}

/// A command may query its CIB many times, but standard input and pipes can be read only once.
fn read_repeatably(path: &Path) -> std::io::Result<String> {
    static STREAMS: Mutex<BTreeMap<PathBuf, String>> = Mutex::new(BTreeMap::new());
    if path.as_os_str() != "-" && path.is_file() {
        return text_file::read(path);
    }
    let mut streams = STREAMS.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(text) = streams.get(path) {
        return Ok(text.clone());
    }
    let text = text_file::read(path)?;
    streams.insert(path.to_owned(), text.clone());
    Ok(text)
}

pub fn read_file(path: &Path) -> Result<String, Problem> {
    text_file::read(path)
        .map_err(|error| Problem::new(66, format!("cannot read {}: {error}", path.display())))
}

pub fn parse(text: String) -> Result<Document, Problem> {
    let document = well_formed(text)?;
    tell_if_useless(&document);
    Ok(document)
}

/// Checks that the CIB of a backup is complete and conforms to the schema that it declares.
fn check_restorable(cib: &Document) -> Result<(), String> {
    let findings = cib::schema::validate(cib).into_iter().filter(|it| it.severity == cib::Severity::Error);
    let mut errors: Vec<String> = findings.map(|it| it.to_string()).collect();
    if errors.is_empty() && cib.child(cib.root(), "configuration").is_none() {
        errors.push("it has no configuration element".to_owned());
    }
    match errors.is_empty() {
        true => Ok(()),
        false => Err(format!("the CIB in the backup is not valid: {}", errors.join("\n  "))),
    }
}

/// The CIB of a backup, parsed and checked against its schema.
pub fn restorable(text: &[u8]) -> Result<Document, String> {
    let unreadable = |error: &dyn std::fmt::Display| format!("the CIB in the backup cannot be read: {error}");
    let text = std::str::from_utf8(text).map_err(|error| unreadable(&error))?;
    let cib = Document::parse(text).map_err(|error| unreadable(&error))?;
    check_restorable(&cib).map(|()| cib)
}

/// What the tools that look at the cluster's state say of a CIB that switches its own checks off.
pub fn unchecked(document: &Document) -> Option<&'static str> {
    let is_unchecked = document.attribute(document.root(), "validate-with") == Some("none");
    is_unchecked.then_some(view::simulation::VALIDATION_DISABLED)
}

pub fn tell_if_unchecked(document: &Document) {
    unchecked(document).into_iter().for_each(|remark| eprintln!("{remark}"));
}

/// Says once why a CIB shows no nodes and resources although it has them.
fn tell_if_useless(document: &Document) {
    static TOLD: std::sync::Once = std::sync::Once::new();
    if let Some(reason) = cib::typed::useless(document) {
        TOLD.call_once(|| eprintln!("warning: this CIB cannot be used: {reason}"));
    }
}

/// The document, whether or not it can be used.
pub fn well_formed(text: String) -> Result<Document, Problem> {
    Document::parse_owned(text)
        .map_err(|error| Problem::new(78, format!("the CIB is not well-formed XML: {error}")))
}

/// Refuses an upgrade to the newest schema that monitoring plugins would not survive.
pub fn refuse_to_drop_plugins(cib: &xml::Document) -> Result<(), Problem> {
    let plugins = cib::upgrade::plugins(cib).join(", ");
    if plugins.is_empty() {
        return Ok(());
    }
    let text = format!(
        "not upgraded: the newest schema has no monitoring plugins (class nagios); replace these first: {plugins}"
    );
    Err(Problem::new(crate::exit::CONFIG, text))
}

/// For starting a program whose files other users must not read (rule 4.2.1). A stricter umask stays. It affects all threads.
pub fn with_agents_umask<T>(start: impl FnOnce() -> T) -> T {
    let least = rustix::fs::Mode::from_bits_truncate(0o026);
    let own = rustix::process::umask(least);
    rustix::process::umask(own | least);
    let result = start();
    rustix::process::umask(own);
    result
}

/// Lets all users read the files that this process creates from now on, whatever its umask was.
pub fn make_new_files_public() {
    rustix::process::umask(rustix::fs::Mode::from_bits_truncate(0o022));
}
