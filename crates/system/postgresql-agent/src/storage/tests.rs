use std::collections::BTreeMap;

use super::swap::{self, new_copy, old_copy};
use super::*;

/// A member with a WAL directory and two tablespaces, each in a directory that stands for a file system.
struct Host {
    folder: tempfile::TempDir,
    storage: Storage,
    roots: Vec<Root>,
}

fn file_of(root: &Root) -> &'static str {
    match root.kind {
        RootKind::Data => "base/5/1259",
        RootKind::Wal => "000000010000000000000001",
        RootKind::Tablespace => "PG_15_1/5/16400",
    }
}

fn put(path: &Path, content: &str) {
    fs::create_dir_all(path.parent().unwrap()).and_then(|()| fs::write(path, content)).unwrap();
}

impl Host {
    fn with(count: usize) -> Host {
        let folder = tempfile::tempdir().unwrap();
        let all = [
            (RootKind::Data, "a/main"),
            (RootKind::Wal, "b/wal"),
            (RootKind::Tablespace, "c/one"),
            (RootKind::Tablespace, "d/t=2"),
        ];
        let roots =
            Vec::from_iter(all[..count].iter().map(|it| Root { kind: it.0, path: folder.path().join(it.1) }));
        fs::create_dir_all(roots[0].state()).unwrap();
        let durable = Notes::new(roots[0].state());
        let storage = Storage {
            data: roots[0].clone(),
            durable,
            database_id: "1f".to_owned(),
            user: "postgres".to_owned(),
        };
        let host = Host { folder, storage, roots };
        host.write(|it| it.path.clone(), "first");
        host.storage.adopt().unwrap();
        host
    }

    fn write(&self, place: fn(&Root) -> PathBuf, content: &str) {
        let datadir = place(&self.roots[0]);
        put(&datadir.join("PG_VERSION"), "15\n");
        fs::create_dir(datadir.join("pg_tblspc")).unwrap();
        for (number, root) in self.roots.iter().enumerate() {
            put(&place(root).join(file_of(root)), content);
            match root.kind {
                RootKind::Data => {}
                RootKind::Wal => symlink(place(root), datadir.join("pg_wal")).unwrap(),
                RootKind::Tablespace => {
                    symlink(place(root), datadir.join(format!("pg_tblspc/{number}"))).unwrap()
                }
            }
        }
        let _ = fs::create_dir(datadir.join("pg_wal"));
    }

    /// As `pg_basebackup` and the steps after it.
    fn fetch(&self, content: &str) {
        self.write(new_copy, content);
        swap::correct_links(&self.storage, &self.roots[1..]).unwrap();
        swap::begin(&self.storage, &self.roots).unwrap();
    }

    /// What a server on this data directory would read in each root.
    fn seen_from(&self, datadir: &Path) -> Vec<String> {
        let roots =
            [vec![Root { kind: RootKind::Data, path: datadir.to_owned() }], volumes_of(datadir).unwrap()]
                .concat();
        roots.iter().map(|it| fs::read_to_string(it.path.join(file_of(it))).unwrap_or_default()).collect()
    }

    fn assert_has(&self, current: &str, old: &str) {
        assert_eq!(self.seen_from(&self.roots[0].path), vec![current; self.roots.len()]);
        assert_eq!(self.seen_from(&old_copy(&self.roots[0])), vec![old; self.roots.len()]);
        assert_eq!(self.storage.roots().unwrap(), self.roots);
        assert!(!swap::is_pending(&self.storage) && !self.storage.durable.has(Durable::Broken));
        assert_eq!(self.storage.presence().unwrap(), Presence::Whole);
        let is_left = |it: &PathBuf| ["new", "discarded", swap::TOKEN].iter().any(|name| it.ends_with(name));
        assert_eq!(self.files().into_keys().find(is_left), None);
    }

    fn files(&self) -> BTreeMap<PathBuf, String> {
        let (mut all, mut left) = (BTreeMap::new(), vec![self.folder.path().to_owned()]);
        while let Some(path) = left.pop() {
            if !path.is_symlink() && path.is_dir() {
                left.extend(names_in(&path).unwrap().iter().map(|it| path.join(it)));
            }
            let link = fs::read_link(&path).map(|it| it.display().to_string());
            all.insert(path.clone(), link.or_else(|_| fs::read_to_string(&path)).unwrap_or_default());
        }
        all
    }

    /// The file system of this root is not mounted meanwhile.
    fn without(&self, number: usize, test: impl FnOnce()) {
        let (mount, away) = (self.roots[number].path.parent().unwrap(), self.folder.path().join("away"));
        fs::rename(mount, &away).and_then(|()| fs::create_dir(mount)).unwrap();
        test();
        fs::remove_dir_all(mount).and_then(|()| fs::rename(&away, mount)).unwrap();
    }

    fn assert_waits(&self) {
        let before = self.files();
        assert!(matches!(self.storage.presence().unwrap(), Presence::Missing(_)));
        assert!(self.storage.require_whole().is_err() && swap::finish(&self.storage).is_err());
        self.storage.adopt().unwrap();
        assert_eq!(self.files(), before);
    }

    /// Fails at a moment before or after a rename, which are counted from 0. Gives whether that moment has come.
    fn interrupt(&self, moment: usize) -> bool {
        let mut count = 0;
        let mut pass = || {
            count += 1;
            if count > moment { Err(io::Error::other("interrupted")) } else { Ok(()) }
        };
        let mut rename = |from: &Path, to: &Path, root: &Root| {
            pass()?;
            data::rename(from, to, root)?;
            pass()
        };
        swap::finish_with(&self.storage, &mut rename)
            .inspect_err(|it| assert_eq!(it.to_string(), "interrupted"))
            .is_err()
    }
}

#[test]
fn a_swap_that_is_interrupted_at_any_rename_goes_forward_when_all_volumes_are_there() {
    for (count, has_streamed) in [(1, true), (1, false), (4, true), (4, false)] {
        for moment in 0..=4 * count {
            let host = Host::with(count);
            host.fetch("second");
            swap::finish(&host.storage).unwrap();
            if has_streamed {
                host.storage.durable.clear(Durable::Unproven).unwrap();
            }
            host.fetch("third");
            assert_eq!(host.interrupt(moment), moment < 4 * count);
            let seen = host.seen_from(&host.roots[0].path);
            assert!(seen.iter().all(|it| *it == seen[0]), "a mix of copies at moment {moment}: {seen:?}");
            (1..count).for_each(|it| host.without(it, || host.assert_waits()));
            host.interrupt(1);
            swap::finish(&host.storage).unwrap();
            host.assert_has("third", if has_streamed { "second" } else { "first" });
            assert!(host.storage.durable.has(Durable::Unproven));
        }
    }
}

#[test]
fn a_swap_stops_if_a_part_of_the_new_copy_is_gone() {
    for moment in [0, 3, 9] {
        let host = Host::with(4);
        host.fetch("second");
        host.interrupt(moment);
        fs::remove_dir_all(new_copy(&host.roots[1])).unwrap();
        let before = host.files();
        assert_eq!(swap::finish(&host.storage).unwrap_err().kind(), io::ErrorKind::InvalidData);
        assert_eq!(host.files(), before);
    }
}

#[test]
fn a_swap_of_release_0_6_0_is_finished_from_each_of_its_states() {
    for renames in 0..=2 {
        let host = Host::with(1);
        let root = &host.roots[0];
        host.write(new_copy, "second");
        put(&root.state().join("swap"), "");
        for (from, to) in
            [(root.path.clone(), old_copy(root)), (new_copy(root), root.path.clone())].iter().take(renames)
        {
            fs::rename(from, to).unwrap();
        }
        assert!(swap::is_pending(&host.storage));
        host.interrupt(1);
        swap::finish(&host.storage).unwrap();
        host.assert_has("second", "first");
        assert!(host.storage.durable.has(Durable::Unproven));
    }
}

#[test]
fn an_incomplete_copy_is_deleted_and_a_later_format_is_left_alone() {
    let host = Host::with(4);
    let before = host.files();
    host.write(new_copy, "second");
    host.storage.durable.set(Durable::Swap, r#"{"format": 2}"#).unwrap();
    assert!(swap::is_pending(&host.storage) && swap::finish(&host.storage).is_err());
    assert!(host.roots.iter().all(|it| new_copy(it).exists()));
    host.storage.durable.clear(Durable::Swap).unwrap();
    swap::finish(&host.storage).unwrap();
    assert_eq!(host.files(), before);
}

#[test]
fn a_tablespace_that_was_not_fetched_fails_the_copy() {
    let host = Host::with(3);
    host.write(new_copy, "second");
    symlink(host.folder.path(), new_copy(&host.roots[0]).join("pg_tblspc/9")).unwrap();
    let error = swap::correct_links(&host.storage, &host.roots[1..]).unwrap_err();
    assert!(error.to_string().contains("was created meanwhile"), "{error}");
}

#[test]
fn an_empty_or_stale_directory_under_a_mount_point_is_a_missing_volume() {
    let host = Host::with(4);
    for (number, root) in host.roots.iter().enumerate().skip(1) {
        host.without(number, || {
            fs::create_dir(&root.path).unwrap();
            host.assert_waits();
            put(&root.path.join(file_of(root)), "stale");
            host.assert_waits();
        });
    }
    // also when the data directory no longer names it
    fs::remove_dir_all(&host.roots[0].path).unwrap();
    host.without(1, || host.assert_waits());
    assert_eq!(host.storage.roots().unwrap(), host.roots);
}

#[test]
fn a_volume_without_its_files_is_damaged_and_keeps_the_old_copy() {
    let host = Host::with(4);
    host.fetch("second");
    swap::finish(&host.storage).and_then(|()| host.storage.durable.clear(Durable::Unproven)).unwrap();
    fs::remove_dir_all(&host.roots[2].path).unwrap();
    assert_eq!(host.storage.presence().unwrap(), Presence::Emptied(host.roots[2].clone()));
    assert!(host.storage.require_whole().is_err());
    host.fetch("third");
    swap::finish(&host.storage).unwrap();
    host.assert_has("third", "first");
}

#[test]
fn a_deleted_label_returns_and_a_dropped_tablespace_is_forgotten() {
    let host = Host::with(4);
    fs::remove_dir_all(host.roots[1].state()).unwrap();
    host.storage.adopt().unwrap();
    // some file systems do not store the time of creation
    assert_eq!(host.storage.is_labelled(&host.roots[1]), birth(&host.roots[1].path).is_some());
    let host = Host::with(4);
    fs::remove_file(host.roots[0].path.join("pg_tblspc/3")).unwrap();
    host.without(3, || assert_eq!(host.storage.presence().unwrap(), Presence::Whole));
    host.storage.adopt().unwrap();
    assert_eq!(host.storage.listed().unwrap().len(), 2);
}

#[test]
fn a_new_tablespace_gets_a_directory_only_below_one_of_the_owner() {
    let host = Host::with(1);
    let root = |path: &str| Root { kind: RootKind::Tablespace, path: host.folder.path().join(path) };
    assert_eq!(host.storage.provide(&root("a/later")).unwrap(), Ok(()));
    assert!(host.storage.is_labelled(&root("a/later")) && root("a/later").path.is_dir());
    let before = host.files();
    assert!(
        host.storage
            .provide(&root("ssd/later"))
            .unwrap()
            .is_err_and(|it| it.contains("install -d -o postgres"))
    );
    assert_eq!(host.files(), before);
    put(&root("a/used").path.join("PG_15_1/5/1"), "of another server");
    assert_eq!(host.storage.provide(&root("a/used")).unwrap(), Ok(()));
    assert!(!host.storage.is_labelled(&root("a/used")));
}
