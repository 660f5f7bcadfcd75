//! `cluster uidgid`: who besides root may use Corosync on this host, one file each.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use change::corosync;
use host::Places;

use crate::words::Result;

/// A user, a group or both; empty is none.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Allowed {
    uid: String,
    gid: String,
}

pub fn folder() -> PathBuf {
    Places::system().corosync_conf().with_file_name("uidgid.d")
}

pub fn list(folder: &Path) -> Result<()> {
    let all = all(folder)?;
    all.iter().for_each(|(_, it)| println!("UID/GID: uid={} gid={}", it.uid, it.gid));
    if all.is_empty() {
        eprintln!("No uidgids configured");
    }
    Ok(())
}

pub fn read(options: &[&str]) -> Result<Allowed> {
    let mut allowed = Allowed::default();
    for option in options {
        match option.split_once('=') {
            Some(("uid", name)) => allowed.uid = name.to_owned(),
            Some(("gid", name)) => allowed.gid = name.to_owned(),
            Some((other, _)) => {
                return Err(format!("{other} is not a valid key, you must use uid or gid").into());
            }
            None => return Err("uidgid options must be of the form uid=<uid> gid=<gid>".into()),
        }
    }
    let is_name = |text: &str| !text.contains(|c: char| c.is_whitespace() || "{}#/".contains(c));
    match allowed {
        Allowed { uid, gid } if uid.is_empty() && gid.is_empty() => {
            Err("you must set either uid or gid".into())
        }
        Allowed { uid, gid } if !is_name(&uid) || !is_name(&gid) => {
            Err(format!("uid={uid} gid={gid} is not a valid user and group: give a name or a number").into())
        }
        allowed => Ok(allowed),
    }
}

/// What the files of a folder say, in the order of their names. No folder: nobody is allowed.
fn all(folder: &Path) -> Result<Vec<(PathBuf, Allowed)>> {
    let entries = match std::fs::read_dir(folder) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        Err(error) => return Err(format!("Unable to read {}: {error}", folder.display()).into()),
        Ok(entries) => entries,
    };
    let mut paths: Vec<PathBuf> = entries.filter_map(|entry| Some(entry.ok()?.path())).collect();
    paths.sort();
    let mut found = Vec::new();
    for path in paths.into_iter().filter(|path| path.is_file()) {
        let text = commands::text_file::read_with_comments(&path)
            .map_err(|error| format!("Unable to read {}: {error}", path.display()))?;
        // a file that Corosync cannot read allows nobody
        let section = corosync::parse(&text).ok().and_then(|parsed| parsed.section("uidgid").cloned());
        let Some(section) = section else { continue };
        let get = |name: &str| section.get(name).unwrap_or_default().to_owned();
        let allowed = Allowed { uid: get("uid"), gid: get("gid") };
        if allowed != Allowed::default() {
            found.push((path, allowed));
        }
    }
    Ok(found)
}

pub fn add(folder: &Path, new: &Allowed) -> Result<()> {
    let Allowed { uid, gid } = new;
    if all(folder)?.iter().any(|(_, known)| known == new) {
        return Err(format!("uidgid file with uid={uid} and gid={gid} already exists").into());
    }
    host::guard::check_path(folder)?;
    std::fs::create_dir_all(folder)
        .map_err(|error| format!("Unable to create {}: {error}", folder.display()))?;
    let lines = [("uid", uid), ("gid", gid)].into_iter().filter(|(_, value)| !value.is_empty());
    let lines: String = lines.map(|(name, value)| format!("  {name}: {value}\n")).collect();
    let path = folder.join(format!("pcs-uidgid-{uid}-{gid}"));
    commands::replace_file(&path, &format!("uidgid {{\n{lines}}}\n"))?;
    Ok(())
}

pub fn remove(folder: &Path, wanted: &Allowed) -> Result<()> {
    let found: Vec<PathBuf> =
        all(folder)?.into_iter().filter(|(_, known)| known == wanted).map(|(path, _)| path).collect();
    if found.is_empty() {
        return Err(format!("no uidgid files with uid={} and gid={} found", wanted.uid, wanted.gid).into());
    }
    for path in found {
        host::guard::check_path(&path)?;
        std::fs::remove_file(&path)
            .map_err(|error| format!("Unable to remove {}: {error}", path.display()))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn who_is_allowed_is_kept_in_files() {
        let place = tempfile::tempdir().unwrap();
        let folder = place.path().join("uidgid.d");
        assert!(all(&folder).unwrap().is_empty());
        let (both, group) = (read(&["uid=ann", "gid=ops"]).unwrap(), read(&["gid=ops"]).unwrap());
        add(&folder, &both).unwrap();
        add(&folder, &group).unwrap();
        assert_eq!(
            add(&folder, &group).unwrap_err().message,
            "uidgid file with uid= and gid=ops already exists"
        );
        remove(&folder, &both).unwrap();
        let left: Vec<Allowed> = all(&folder).unwrap().into_iter().map(|(_, allowed)| allowed).collect();
        assert_eq!(left, [group]);
        assert_eq!(
            remove(&folder, &both).unwrap_err().message,
            "no uidgid files with uid=ann and gid=ops found"
        );
    }

    #[test]
    fn only_users_and_groups_are_allowed() {
        let refused = |words: &[&str]| read(words).unwrap_err().message;
        assert_eq!(refused(&["ann"]), "uidgid options must be of the form uid=<uid> gid=<gid>");
        assert_eq!(refused(&["name=ann"]), "name is not a valid key, you must use uid or gid");
        assert_eq!(refused(&["uid="]), "you must set either uid or gid");
        assert!(refused(&["uid=../ann"]).contains("is not a valid user and group"));
    }
}
