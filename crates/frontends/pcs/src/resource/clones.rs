//! `resource clone`, `promotable` and `unclone`.

use change::catalog::Catalog;
use change::sets::Place;
use change::{Change, Configuration, Pair};
use xml::NodeId;

use super::{Command, Edit, Family};
use crate::wording::Told;
use crate::words::{Failure, Result, pairs};

/// The older kind of clone becomes one that says by an option what it is.
pub(super) fn modernize(configuration: &mut Configuration, clone: NodeId) {
    if configuration.name(clone) == "master" {
        configuration.document.set_name(clone, "clone");
        let promotable = [("promotable".to_owned(), "true".to_owned())];
        configuration.put_values(clone, "meta_attributes", Place::Last, &promotable);
    }
}

/// `resource clone|promotable R [ID] [meta] n=v`.
pub fn clone(
    configuration: &mut Configuration,
    catalog: &dyn Catalog,
    words: &[String],
    promotable: bool,
    force: bool,
) -> Result<Told> {
    let [id, rest @ ..] = words else { return Err(Failure::words()) };
    Told::of(|told| {
        Family::Resource.note_others(configuration, std::slice::from_ref(id), None, told);
        let mut edit = Edit::new(Command::Clone(id), force).with_agents(catalog);
        let resource = id.clone();
        let (id, meta) = read_clone(rest, promotable).or_else(|failure| {
            // a wrong resource is reported before wrong arguments
            _ = change::clones::clonable(configuration, id, &mut edit.review);
            edit.report(configuration, told).and(Err(failure))
        })?;
        edit.apply(configuration, &Change::Clone { resource, id, meta }, told)
    })
}

/// `[ID] [n=v]… [meta n=v…]`.
fn read_clone(words: &[String], promotable: bool) -> Result<(Option<String>, Vec<(String, String)>)> {
    let (id, rest) = match words {
        [word, rest @ ..] if !word.contains('=') && word != "meta" && word != "op" => {
            (Some(word.clone()), rest)
        }
        rest => (None, rest),
    };
    if rest.iter().any(|word| word == "op") {
        return Err("op settings must be changed on base resource, not the clone".into());
    }
    let words: Vec<String> = rest.iter().filter(|word| *word != "meta").cloned().collect();
    Ok((id, read_meta(&words, promotable)?))
}

/// The meta attributes of a new clone, sorted.
pub(super) fn read_meta(words: &[String], promotable: bool) -> Result<Vec<Pair>> {
    let mut meta = pairs(words)?;
    if promotable {
        if meta.iter().any(|(name, _)| name == "promotable") {
            return Err("you cannot specify both promotable option and promotable keyword".into());
        }
        meta.push(("promotable".into(), "true".into()));
        meta.sort();
    }
    Ok(meta)
}

/// `resource unclone ID`: what is in the clone stands alone, behind all other resources. A member of a
/// cloned group only leaves the group.
pub fn unclone(configuration: &mut Configuration, id: &str) -> Result<Told> {
    let change = Change::Unclone { resource: id.to_owned() };
    Told::of(|told| Edit::new(Command::Unclone, false).apply(configuration, &change, told))
}
