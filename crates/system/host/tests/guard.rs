//! The guard holds for a whole process, so this test has its own.

use host::fleet::Fleet;
use host::guard::{Guard, Reason};
use host::wire::{File, Request};
use host::{Places, Secret};

#[test]
fn a_guarded_host_is_read_but_not_changed() {
    let root = tempfile::tempdir().unwrap();
    let places = Places::below(root.path());
    let ask = |request: &Request| {
        let fleet = Fleet::open(&places).unwrap();
        fleet.ask(&fleet.identity().name, request)
    };
    let put = Request::Put { file: File::CorosyncConf, content: Secret::from(b"#".to_vec()), replaces: None };
    for reason in [Reason::Demo, Reason::DryRun] {
        let _guard = Guard::new(reason);
        drop(Guard::new(Reason::DryRun));
        assert!(ask(&Request::Fetch).is_ok());
        assert!(ask(&put).unwrap_err().to_string().contains("refusing to write corosync.conf"));
        assert_eq!(root.path().read_dir().unwrap().count(), 0);
    }
    ask(&put).unwrap();
    assert!(places.corosync_conf().exists());
}
