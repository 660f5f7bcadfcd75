//! The resource parameters that `cibsecret` keeps in files. A new node and a backup need them.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;

use crate::{Places, Secret, files};

/// Contents by resource and file name.
pub type Secrets = BTreeMap<String, BTreeMap<String, Secret>>;

pub fn read(places: &Places) -> io::Result<Secrets> {
    let mut secrets = Secrets::new();
    for resource in names(&places.secrets())? {
        let folder = places.secrets().join(&resource);
        for name in names(&folder)? {
            let content = files::read(&folder.join(&name))?.unwrap_or_default();
            secrets.entry(resource.clone()).or_default().insert(name, content.into());
        }
    }
    Ok(secrets)
}

/// Adds or replaces these; others stay.
pub fn write(places: &Places, secrets: &Secrets) -> io::Result<()> {
    check_names(secrets)?;
    for (resource, parameters) in secrets {
        let folder = places.secrets().join(resource);
        fs::DirBuilder::new().recursive(true).mode(0o700).create(&folder)?;
        for (name, content) in parameters {
            files::replace(&folder.join(name), content.bytes(), files::PRIVATE, None)?;
        }
    }
    Ok(())
}

pub fn remove(places: &Places, resource: &str, names: &[String]) -> io::Result<()> {
    check(names.iter().map(String::as_str).chain([resource]))?;
    names.iter().try_for_each(|name| files::remove(&places.secrets().join(resource).join(name)))
}

/// Refuses names of resources and parameters that cannot be file names.
pub fn check_names(secrets: &Secrets) -> io::Result<()> {
    check(secrets.keys().chain(secrets.values().flat_map(BTreeMap::keys)).map(String::as_str))
}

fn check<'n>(mut names: impl Iterator<Item = &'n str>) -> io::Result<()> {
    match names.find(|name| !is_name(name)) {
        Some(name) => Err(io::Error::other(format!("{name:?} is not the name of a resource or parameter"))),
        None => Ok(()),
    }
}

fn is_name(name: &str) -> bool {
    !name.is_empty() && !name.starts_with('.') && !name.contains('/')
}

fn names(folder: &Path) -> io::Result<Vec<String>> {
    if !folder.is_dir() {
        return Ok(Vec::new());
    }
    let entries = fs::read_dir(folder).map_err(files::named(folder))?.flatten();
    Ok(entries
        .filter_map(|entry| entry.file_name().into_string().ok())
        .filter(|name| is_name(name))
        .collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_come_back_and_stay_in_their_directory() {
        let root = tempfile::tempdir().unwrap();
        let places = Places::below(root.path());
        let one = |resource: &str, name: &str| {
            Secrets::from([(resource.into(), [(name.into(), "x".into())].into())])
        };
        write(&places, &one("db", "password")).unwrap();
        assert!(write(&places, &one("..", "a")).is_err() && write(&places, &one("db", "a/b")).is_err());
        assert!(remove(&places, "db", &["../db/password".to_owned()]).is_err());
        assert_eq!(read(&places).unwrap(), one("db", "password"));
    }
}
