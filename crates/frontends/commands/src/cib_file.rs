//! The CIB as a file: what the cluster does with a request, done here (`CIB_file`, `-f`, shadow copies).

use std::path::Path;

use api::{CibChange, CibChanged, CibQuery, Version};
use change::findings::typos;
use cib::Edit;
use cib::acl::User;
use cib::document::{CibDocument, Origin, Query};
use cib::guard;
use cib::notice::NoticeKind;
use cib::origin::Origins;
use cib::refusal::Refusal;
use platform::users::Users;

use crate::files::read_cib_file;
use crate::{Problem, clock};

fn refused(refusal: Refusal) -> Problem {
    let lines = std::iter::once(refusal.to_string()).chain(refusal.details.iter().cloned());
    Problem::refused(refusal.code, lines.collect::<Vec<_>>().join("\n  "))
}

/// The user that access control is evaluated for, if it is one that it binds (rule 5c.10.1).
fn restricted() -> Option<User> {
    let name = std::env::var("CIB_user").ok().filter(|name| !name.is_empty())?;
    if ["root", "hacluster"].contains(&name.as_str()) {
        return None;
    }
    let groups = Users::now().groups_of(&name);
    Some(User { name, groups })
}

fn parse(text: String) -> Result<CibDocument, Problem> {
    xml::Document::parse_owned(text)
        .map_err(Refusal::from)
        .and_then(CibDocument::from_document)
        .map_err(refused)
}

/// Answers a query from a CIB's text.
pub fn query(text: String, query: &CibQuery) -> Result<String, Problem> {
    let document = parse(text)?;
    let query = Query {
        scope: query.section.clone(),
        xpath: query.xpath.clone(),
        paths_only: query.paths_only,
        no_children: query.no_children,
        restricted: restricted(),
    };
    document.query(&query).map_err(refused)
}

/// Of a CIB's text what the user may read.
pub fn readable(text: String) -> Result<String, Problem> {
    if restricted().is_none() { Ok(text) } else { query(text, &CibQuery::default()) }
}

/// Replaces the masks in an edited CIB with the values of `stored`, so that a comparison finds no change in them.
pub fn unmask(stored: &xml::Document, edited: &mut xml::Document) -> Result<(), Problem> {
    cib::unmask::document(stored, edited)
        .map_err(|refusal| Problem::refused(refusal.code, refusal.message).with_code(crate::exit::DATA))
}

/// Carries out a change on a file, completely or not at all. Unless a person reads them, its warnings are only about
/// probable typos: programs make one change after the other, and the states in between are incomplete.
pub fn change(path: &Path, change: &CibChange) -> Result<CibChanged, Problem> {
    write(path, change, true)
}

/// The same for a replacement that is an edit of what the file has now, so that its author has seen every guard.
pub(crate) fn write_edited(path: &Path, change: &CibChange) -> Result<CibChanged, Problem> {
    write(path, change, false)
}

fn write(path: &Path, change: &CibChange, may_be_older: bool) -> Result<CibChanged, Problem> {
    let mut document = parse(read_cib_file(path)?)?;
    let origins = Origins::default();
    let before =
        (!may_be_older && client::invocation::agent().is_none()).then(|| document.document().clone());
    let mut outcome =
        apply_and_warn(&mut document, change, may_be_older.then_some(&origins), crate::hint::is_read())?;
    if let Some(before) = before {
        outcome.guards.lost = guard::losses(&before, document.document(), &origins);
    }
    if outcome.is_new && !change.dry_run {
        crate::text_file::replace(path, &document.to_file())?;
    }
    crate::guards::warn(&outcome.guards.kept);
    // a preview lists them itself
    if !crate::copies::are_used() {
        crate::guards::warn(&outcome.guards.lost);
    }
    Ok(outcome.changed)
}

/// What a change did to a document.
pub struct Outcome {
    pub changed: CibChanged,
    /// The document is another one now.
    pub is_new: bool,
    pub guards: guard::Report,
}

/// Carries out a change on a document whose history is `origins`. A dry run changes the document as well.
pub fn apply(document: &mut CibDocument, change: &CibChange, origins: &Origins) -> Result<Outcome, Problem> {
    apply_and_warn(document, change, Some(origins), true)
}

/// Without `origins`, guards are not reviewed.
fn apply_and_warn(
    document: &mut CibDocument,
    change: &CibChange,
    origins: Option<&Origins>,
    of_all: bool,
) -> Result<Outcome, Problem> {
    // what a file needs is known to whoever loads it
    let origin = Origin { restricted: restricted(), in_file: true, ..Origin::default() };
    let typos_before = typos(document.document(), clock::now());
    let mut edit = Edit::of(change.clone()).ok_or_else(|| Problem::new(64, "the request has no XML"))?;
    cib::patchset::normalize(document.document(), &mut edit);
    let user = origin.restricted.as_ref();
    let mut edit = cib::unmask::request(document.document(), edit, user).map_err(refused)?;
    let origins = origins.filter(|_| client::invocation::agent().is_none());
    let guards =
        origins.map(|it| guard::review(document.document(), &mut edit, it, user)).unwrap_or_default();
    let applied = document.apply(&edit, &origin).map_err(refused)?;
    let version = Version {
        admin_epoch: applied.after.admin_epoch.into(),
        epoch: applied.after.epoch.into(),
        num_updates: applied.after.num_updates.into(),
    };
    let mut warnings: Vec<String> =
        applied.warnings.iter().filter(|_| of_all).map(ToString::to_string).collect();
    let configuration = applied.after.epoch != applied.before.epoch
        || applied.after.admin_epoch != applied.before.admin_epoch;
    if configuration && !change.dry_run {
        let found = typos(document.document(), clock::now());
        let found =
            if of_all { found } else { found.only(&[NoticeKind::Misspelt, NoticeKind::InvalidValue]) };
        // what was there before is no news
        warnings.extend(found.since(&typos_before));
    }
    let xml = change.dry_run.then(|| document.to_file());
    Ok(Outcome {
        changed: CibChanged { version, configuration, xml, warnings },
        is_new: applied.changed(),
        guards,
    })
}
