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
        };
        Order { files: files.iter().map(|it| (it.0.into(), file(it.1))).collect(), ..Order::default() }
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
    let approved = BTreeSet::from(["/etc/le/archive/a/cert1.pem".into()]);
    assert!(approvals::is_successor(Path::new("/etc/le/archive/a/cert12.pem"), &approved));
    assert!(!approvals::is_successor(Path::new("/etc/le/archive/b/cert2.pem"), &approved));
}
