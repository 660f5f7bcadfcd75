//! Who wanted the configuration to be as it is.

use std::collections::BTreeMap;

use api::Change;
use cib::origin::Origins;

use crate::clock;

/// Who set something so, and when, by object and setting.
pub type Authors = BTreeMap<(String, String), String>;

/// The last who touched each setting; `changes` are in the order in which they were made.
pub fn authors(changes: &[Change]) -> Authors {
    let mut authors = Authors::new();
    for change in changes {
        let Some(user) = change.agent.as_ref().or(change.user.as_ref()) else { continue };
        let author = format!("{user}, {}", clock::short(change.at));
        for it in &change.differences {
            let key = (
                it.id.clone(),
                cib::maintenance::setting_of(it.setting.as_deref().unwrap_or_default()).to_owned(),
            );
            authors.insert(key, author.clone());
        }
    }
    authors
}

/// Whether a person or an agent wrote each value; `changes` are in the order in which they were made.
pub fn origins(changes: &[Change]) -> Origins {
    Origins::of(changes)
}
