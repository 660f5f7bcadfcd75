//! A receiver whose files are in a temporary directory.

use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::path::Path;

use checks::files::{Entry, Role};

use super::tree::Tree;
use super::*;

struct Receiver {
    root: tempfile::TempDir,
    places: Places,
    service: Service,
}

impl Receiver {
    fn new() -> Receiver {
        let root = tempfile::tempdir().unwrap();
        let receiver = Receiver { places: Places::below(root.path()), root, service: Service::default() };
        receiver.write("/etc/shop/a.conf", "old");
        receiver.write("/etc/shadow", "root");
        ["/etc", "/etc/shop"].iter().for_each(|it| receiver.chmod(it, 0o755));
        receiver
    }

    fn at(&self, path: &str) -> PathBuf {
        self.root.path().join(&path[1..])
    }

    fn write(&self, path: &str, text: &str) {
        crate::files::replace(&self.at(path), text.as_bytes(), 0o644, None).unwrap();
    }

    fn chmod(&self, path: &str, mode: u32) {
        fs::set_permissions(self.at(path), fs::Permissions::from_mode(mode)).unwrap();
    }

    fn text(&self, path: &str) -> String {
        fs::read_to_string(self.at(path)).unwrap_or_else(|_| "missing".to_owned())
    }

    /// Its files are newer than any here. `-> TARGET` is a link.
    fn order(&self, files: &[(&str, &str)]) -> Order {
        let own = Tree::of(&self.places).read(Path::new("/etc/shadow")).unwrap().unwrap().attributes;
        let file = |text: &str| File {
            attributes: Attributes {
                mode: if text.starts_with("-> ") { 0o777 } else { 0o640 },
                ..own.clone()
            },
            is_link: text.starts_with("-> "),
            modified: (crate::now() / 1000 + 100, 0),
            content: Some(text.trim_start_matches("-> ").into()),
            xattrs: None,
        };
        let files = files.iter().map(|it| (it.0.into(), file(it.1))).collect();
        Order { files, knowledge: Some(Default::default()), ..Order::default() }
    }

    /// `None` if it has no such attribute.
    fn xattr(&self, path: &str, name: &str) -> Option<Vec<u8>> {
        let mut value = [0; 100];
        let length = rustix::fs::getxattr(self.at(path), name, &mut value[..]).ok()?;
        Some(value[..length].to_vec())
    }

    fn set_xattr(&self, path: &str, name: &str, value: &[u8]) {
        rustix::fs::setxattr(self.at(path), name, value, rustix::fs::XattrFlags::empty()).unwrap();
    }

    fn mode(&self, path: &str) -> u32 {
        self.at(path).metadata().unwrap().mode() & 0o777
    }

    fn apply(&self, order: &Order) -> io::Result<Report> {
        receive::apply(&self.places, &self.service, "1", order, || Ok(Report::default()))
    }
}

#[test]
fn modes_and_links_are_kept_and_a_second_copy_changes_nothing() {
    let host = Receiver::new();
    let mut order = host.order(&[
        ("/etc/shop/a.conf", "new"),
        ("/etc/shop/keys/b.pem", "key"),
        ("/etc/shop/live.pem", "-> keys/b.pem"),
    ]);
    let private = Attributes { mode: 0o710, ..order.files[Path::new("/etc/shop/a.conf")].attributes.clone() };
    order.directories.insert("/etc/shop/keys".into(), private);
    assert_eq!(host.apply(&order).unwrap().steps.len(), 3);
    assert_eq!([host.text("/etc/shop/a.conf"), host.text("/etc/shop/live.pem")], ["new", "key"]);
    assert_eq!(host.at("/etc/shop/live.pem").read_link().unwrap(), Path::new("keys/b.pem"));
    assert_eq!(
        ["/etc/shop/a.conf", "/etc/shop/keys"].map(|it| host.at(it).metadata().unwrap().mode() & 0o777),
        [0o640, 0o710]
    );
    assert_eq!(host.text("/var/lib/systole/host/replaced/1/files/etc/shop/a.conf"), "old");
    assert!(host.apply(&order).unwrap().steps.is_empty());
}

#[test]
fn the_receiver_writes_no_identity_shared_file_data_or_accepted_difference() {
    let mut host = Receiver::new();
    host.service.accepted.insert("config:/etc/shop/a.conf".to_owned());
    host.service.storage.insert("/srv/data".into());
    let paths = [
        "/etc/shadow",
        "/etc/shop/../shadow",
        "/etc/ssh/ssh_host_rsa_key",
        "/var/lib/shop/db",
        "/etc/shop/a.conf",
        "/srv/data/a.conf",
    ];
    let report = host.apply(&host.order(&paths.map(|it| (it, "new")))).unwrap();
    assert!(
        report.steps.len() == paths.len() && report.steps.values().all(|it| matches!(it, Step::Skip(_))),
        "{report:?}"
    );
    assert!(paths.iter().all(|it| host.text(it) != "new"));
}

#[test]
fn nothing_is_written_through_a_link_that_others_control() {
    let host = Receiver::new();
    host.write("/opt/real/b.conf", "old");
    symlink("/opt/real", host.at("/etc/shop/sub")).unwrap();
    symlink("/etc", host.at("/etc/shop/system")).unwrap();
    symlink("../shadow", host.at("/etc/shop/c.conf")).unwrap();
    host.chmod("/etc/shop", 0o777);
    let order = host.order(&[("/etc/shop/a.conf", "new"), ("/etc/shop/sub/b.conf", "new")]);
    assert!(host.apply(&order).unwrap_err().to_string().contains("which another user controls"));
    assert_eq!([host.text("/etc/shop/a.conf"), host.text("/opt/real/b.conf")], ["old", "old"]);
    // a link in the place of a file is replaced itself
    host.apply(&host.order(&[("/etc/shop/c.conf", "new")])).unwrap();
    assert_eq!([host.text("/etc/shop/c.conf"), host.text("/etc/shadow")], ["new", "root"]);
    // root's own link is followed, but not to a shared file
    host.chmod("/etc/shop", 0o755);
    host.apply(&host.order(&[("/etc/shop/sub/b.conf", "new"), ("/etc/shop/system/shadow", "new")])).unwrap();
    assert_eq!([host.text("/opt/real/b.conf"), host.text("/etc/shadow")], ["new", "root"]);
}

#[test]
fn a_newer_file_and_a_deletion_need_their_flags() {
    let mut host = Receiver::new();
    host.write("/etc/shop/extra.conf", "x");
    host.service
        .files
        .entries
        .insert("/etc/shop/extra.conf".into(), Entry { role: Role::Config, links: BTreeSet::new() });
    let mut order =
        Order { trees: ["/etc/shop".into()].into(), ..host.order(&[("/etc/shop/a.conf", "new")]) };
    order.files.values_mut().for_each(|it| it.modified = (1, 0));
    assert!(host.apply(&order).unwrap_err().to_string().contains("--overwrite-newer"));
    order.overwrite_newer = true;
    host.apply(&order).unwrap();
    assert_eq!([host.text("/etc/shop/a.conf"), host.text("/etc/shop/extra.conf")], ["new", "x"]);
    host.apply(&Order { delete: true, ..order }).unwrap();
    assert_eq!(host.text("/etc/shop/extra.conf"), "missing");
}

#[test]
fn a_failed_test_and_a_restore_leave_the_host_as_it_was() {
    let host = Receiver::new();
    let state = || {
        (
            Tree::of(&host.places).read(Path::new("/etc/shop/a.conf")).unwrap(),
            host.at("/etc/shop").read_dir().unwrap().count(),
        )
    };
    let (before, order) =
        (state(), host.order(&[("/etc/shop/a.conf", "new"), ("/etc/shop/more/b.conf", "new")]));
    let test = || Ok(Report { failure: Some(host.text("/etc/shop/a.conf")), ..Report::default() });
    let report = receive::apply(&host.places, &host.service, "1", &order, test).unwrap();
    assert_eq!((report.failure.as_deref(), state()), (Some("new"), before.clone()));
    host.apply(&order).unwrap();
    receive::restore(&host.places, "1").unwrap();
    assert_eq!(state(), before);
    assert!(receive::restore(&host.places, "../1").is_err());
}

#[test]
fn a_missing_owner_refuses_the_copy_and_no_log_has_a_content() {
    let host = Receiver::new();
    let mut order = host.order(&[("/etc/shop/a.conf", "hunter22")]);
    order.files.values_mut().for_each(|it| it.attributes.user = "no-such-user".to_owned());
    assert!(
        host.apply(&order).unwrap_err().to_string().contains("the user no-such-user, which does not exist")
    );
    let request = crate::wire::Request::Sync(Job::Apply { id: "1".to_owned(), order });
    let texts = format!("{request} {request:?} {}", request.summary());
    assert!(!texts.contains("hunter22") && !texts.contains(&hex::encode("hunter22")));
}

#[test]
fn only_digits_may_change_in_the_name_of_a_renewed_certificate() {
    let [approved, renewed, other] = ["/le/a/cert1.pem", "/le/a/cert12.pem", "/le/b/cert2.pem"]
        .map(|it| approvals::without_digits(Path::new(it)));
    assert!(approved == renewed && approved != other);
}

const ACL: &str = "system.posix_acl_access";
const DEFAULT_ACL: &str = "system.posix_acl_default";

/// The owner and one named user may read and write, and others nothing.
fn acl(group: u16, mask: u16) -> Vec<u8> {
    let user = rustix::process::geteuid().as_raw();
    let entries: [(u16, u16, u32); 5] =
        [(1, 6, !0), (2, 6, user), (4, group, !0), (0x10, mask, !0), (0x20, 0, !0)];
    let entries = entries.map(|(tag, permission, id)| {
        [&tag.to_le_bytes()[..], &permission.to_le_bytes(), &id.to_le_bytes()].concat()
    });
    [&2u32.to_le_bytes()[..], &entries.concat()].concat()
}

/// The order of a sender whose files have the mode 600, and an ACL with the mask `r`.
fn with_acls(mut order: Order) -> Order {
    order
        .files
        .values_mut()
        .for_each(|it| it.attributes = Attributes { mode: 0o600, mask: Some(4), ..it.attributes.clone() });
    order
}

#[test]
fn a_replaced_or_restored_file_keeps_its_acl_and_gets_no_default_acl() {
    let mut host = Receiver::new();
    let [replaced, deleted, plain] = ["/etc/shop/a.conf", "/etc/shop/deleted.conf", "/etc/shop/plain.conf"];
    [deleted, plain].iter().for_each(|it| host.write(it, "old"));
    [replaced, deleted].iter().for_each(|it| host.set_xattr(it, ACL, &acl(0, 6)));
    host.set_xattr("/etc/shop", DEFAULT_ACL, &acl(6, 6));
    host.service.files.entries.insert(deleted.into(), Entry { role: Role::Config, links: BTreeSet::new() });
    let order = with_acls(host.order(&[(replaced, "new"), (plain, "new")]));
    let order = Order { trees: ["/etc/shop".into()].into(), delete: true, ..order };
    let notes = changes::Plan::of(&host.places, &host.service, &order).unwrap().report.notes;
    assert!(notes.len() == 1 && notes[0].contains("plain.conf has an ACL here"), "{notes:?}");
    host.apply(&order).unwrap();
    assert_eq!([replaced, deleted].map(|it| host.text(it)), ["new", "missing"]);
    assert_eq!([replaced, plain].map(|it| host.xattr(it, ACL)), [Some(acl(0, 6)), None]);
    assert_eq!(host.mode(plain), 0o600);
    assert!(host.apply(&order).unwrap().steps.is_empty());
    receive::restore(&host.places, "1").unwrap();
    assert_eq!([replaced, deleted, plain].map(|it| host.text(it)), ["old"; 3]);
    assert_eq!(
        [replaced, deleted, plain].map(|it| host.xattr(it, ACL)),
        [Some(acl(0, 6)), Some(acl(0, 6)), None]
    );
    assert_eq!(host.mode(plain), 0o644);
}

#[test]
fn the_mask_of_an_acl_never_becomes_the_groups_permission() {
    let host = Receiver::new();
    let path = "/etc/shop/a.conf";
    host.set_xattr(path, ACL, &acl(0, 6));
    let read = Tree::of(&host.places).read(Path::new(path)).unwrap().unwrap().attributes;
    assert_eq!((read.mode, read.mask), (0o600, Some(6)));
    // release 0.6.0 sends 640 for such a file, but from a later one, that is the group's permission
    host.apply(&Order { knowledge: None, ..host.order(&[(path, "new")]) }).unwrap();
    assert_eq!(host.xattr(path, ACL), Some(acl(0, 6)));
    host.apply(&host.order(&[(path, "new")])).unwrap();
    assert_eq!(host.xattr(path, ACL), Some(acl(4, 6)));
    host.apply(&with_acls(host.order(&[("/etc/shop/first.key", "new")]))).unwrap();
    assert_eq!(host.mode("/etc/shop/first.key"), 0o600);
    host.set_xattr("/etc/shop", DEFAULT_ACL, &acl(6, 6));
    host.apply(&with_acls(host.order(&[("/etc/shop/second.key", "new")]))).unwrap();
    assert_eq!(host.xattr("/etc/shop/second.key", ACL), Some(acl(0, 4)));
}

#[test]
fn a_sender_with_release_0_6_0_cannot_reverse_an_edit() {
    let mut host = Receiver::new();
    host.service.own_words = vec!["node2".to_owned()];
    host.write("/etc/shop/a.conf", "server node1\nserver node2 backup\n");
    let order = host.order(&[("/etc/shop/a.conf", "server node1 backup\nserver node2\n")]);
    let mut sent = serde_json::to_value(Order { words: vec!["node1".to_owned()], ..order }).unwrap();
    sent.as_object_mut().unwrap().remove("knowledge");
    let order: Order = serde_json::from_value(sent).unwrap();
    let steps = changes::Plan::of(&host.places, &host.service, &order).unwrap().report.steps;
    let shown = format!("{steps:?}");
    assert!(shown.contains("there, line 2: server node2 backup") && shown.contains("upgrade it"), "{shown}");
    let logged = host.apply(&order).unwrap_err().to_string();
    assert!(logged.contains("lines that name a host") && !logged.contains("backup"), "{logged}");
}

#[test]
fn the_answers_and_backups_of_release_0_6_0_are_read() {
    let report: Report =
        serde_json::from_str(r#"{"is_banned":false,"steps":{"/a":"Replace"},"notes":[],"failure":null}"#)
            .unwrap();
    assert!(report.words.is_none() && report.steps.len() == 1);
    let host = Receiver::new();
    let Attributes { user, group, .. } = Tree::of(&host.places).directory(Path::new("/etc")).unwrap();
    let attributes = serde_json::json!({"user": user, "group": group, "mode": 0o640});
    let file =
        serde_json::json!({"attributes": attributes, "is_link": false, "modified": [1, 0], "content": "61"});
    let undo = serde_json::json!({"files": {"/etc/shop/a.conf": file}, "directories": []});
    host.write("/var/lib/systole/host/replaced/1/undo-1.json", &undo.to_string());
    receive::restore(&host.places, "1").unwrap();
    assert_eq!((host.text("/etc/shop/a.conf"), host.mode("/etc/shop/a.conf")), ("a".to_owned(), 0o640));
}

#[test]
fn the_record_has_the_real_paths_of_existing_files() {
    let host = Receiver::new();
    symlink("shop", host.at("/etc/link")).unwrap();
    let files = ["/etc/link/a.conf", "/etc/shop/deleted.conf"].map(|it| (it.into(), FileRecord::default()));
    own_lines::store(&host.places, &files.into()).unwrap();
    assert_eq!(
        Vec::from_iter(own_lines::load(&host.places).unwrap().files.keys()),
        [Path::new("/etc/shop/a.conf")]
    );
    forget(&host.places).unwrap();
    assert!(own_lines::load(&host.places).unwrap().files.is_empty());
}
