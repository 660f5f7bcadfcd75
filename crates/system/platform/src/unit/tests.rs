use super::*;

fn service(program: &str, properties: &str) -> Unit {
    let start = format!(
        "ExecStart={{ path={program} ; argv[]={program} -c /etc/a.conf ; ignore_errors=no ; pid=0 }}"
    );
    Unit::parse(&format!("{}\nId=db.service\n{start}", properties.replace(", ", "\n")))
}

#[test]
fn paths_may_have_spaces() {
    let unit =
        service("/opt/My App/run", r#"Environment="A=-f /etc/b" B=$C, Wants="a\\x2db.mount" c.service"#);
    assert_eq!(unit.commands("ExecStart")[0].program, "/opt/My App/run");
    assert_eq!(unit.mentioned_paths(), ["/etc/a.conf", "/etc/b"]);
    assert_eq!(unit.list("Wants"), [r"a\x2db.mount", "c.service"]);
    let conditions =
        r#"a(sbbsi) 2 "ConditionPathExists" false true "/off" 0 "ConditionPathExists" false false "/a b" 0"#;
    assert_eq!(values::required_paths(conditions), ["/a b"]);
}

#[test]
fn units_that_cannot_be_controlled_are_recognised() {
    let wrapper = Fault::Wrapper(vec!["db@a.service".to_owned()]);
    for (program, properties, fault) in [
        ("/bin/db", "Type=simple, ConsistsOf=db@a.service", None),
        ("/bin/exportfs", "Type=oneshot, RemainAfterExit=yes, ConsistsOf=helper.service", None),
        (
            "/bin/true",
            "Type=oneshot, RemainAfterExit=yes, ConsistsOf=db@a.service, Wants=log.service",
            Some(wrapper),
        ),
        ("true", "Type=oneshot, RemainAfterExit=yes", Some(Fault::NoProgram)),
        ("/bin/db", "Type=oneshot", Some(Fault::Job)),
        ("/bin/db", "KillMode=none", Some(Fault::LeavesProcesses)),
        ("/etc/init.d/db", "Type=forking, RemainAfterExit=yes", Some(Fault::Untracked)),
        ("/etc/init.d/db", "Type=forking, RemainAfterExit=yes, PIDFile=/run/a", None),
    ] {
        assert_eq!(service(program, properties).fault(), fault, "{properties}");
    }
}

#[test]
fn timeouts_cover_each_step_up_to_the_limit() {
    let seconds = |properties| service("db", properties).operation_timeouts().map(|it| it.as_secs());
    assert_eq!(seconds("TimeoutStartUSec=1min 30.5s, TimeoutStopUSec=10min, ExecStop=a"), [100, 1210]);
    assert_eq!(seconds("TimeoutStartUSec=infinity, TimeoutStopUSec=2h"), [3610, 3610]);
    assert_eq!(seconds("TimeoutUSec=5min"), [310, 310]);
}

#[test]
fn logs_shares_and_empty_files_are_not_local_data() {
    let unit = service(
        "db",
        "StateDirectory=db, ReadWritePaths=-/srv/db /var/log/db /var, RequiresMountsFor=/opt /var/tmp",
    );
    assert_eq!(Vec::from_iter(unit.declared_data()), ["/srv/db", "/var/lib/db"].map(PathBuf::from));
    let mounts = "/dev/a / ext4 rw\nb:/ /srv nfs4 rw\n/dev/c /srv/own xfs rw";
    assert_eq!(
        ["/srv/db", "/srv/own/db", "/srv2"].map(|it| data::is_shared(mounts, Path::new(it))),
        [true, false, false]
    );
    let directory = tempfile::tempdir().unwrap();
    std::fs::create_dir(directory.path().join("a")).unwrap();
    for content in ["", "data"] {
        std::fs::write(directory.path().join("a/b"), content).unwrap();
        assert_eq!(data::has_content(directory.path(), &|_| true), !content.is_empty());
        assert!(!data::has_content(directory.path(), &|_| false));
    }
}

#[test]
fn every_quoted_word_is_read_back() {
    let parts = ["a", " ", "\"", "\\", "é", "9"];
    for number in 0..parts.len().pow(4) {
        let word =
            String::from_iter((0..4).map(|place| parts[number / parts.len().pow(place) % parts.len()]));
        assert_eq!(values::words(&format!("x {word:?} y")), ["x", &word, "y"]);
    }
}

#[test]
fn units_whose_stop_can_end_in_a_fencing_are_named() {
    let stop = |line: &str| {
        let program = line.split(' ').next().unwrap();
        format!("ExecStop={{ path={program} ; argv[]={line} ; ignore_errors=no }}")
    };
    for (program, properties, reason) in [
        ("/bin/db", stop("/bin/db stop --data /srv/docker"), None),
        ("/bin/db", "KillMode=process".to_owned(), None),
        ("/bin/db", "Type=oneshot, RemainAfterExit=yes".to_owned(), None),
        ("/bin/db", format!("Type=forking, GuessMainPID=no, {}", stop("/bin/db stop")), None),
        (
            "/bin/db",
            format!("Type=oneshot, RemainAfterExit=yes, {}", stop("/bin/db stop")),
            Some("has no main process"),
        ),
        ("/usr/bin/docker", "Type=simple".to_owned(), Some("runs its service through docker")),
        ("/bin/db", stop("/bin/sh -c cd /srv;podman stop db"), Some("runs its service through podman")),
        ("/bin/db", "SendSIGKILL=no".to_owned(), Some("is not killed by systemd (SendSIGKILL=no)")),
        ("/bin/db", "KillMode=none".to_owned(), Some("is not killed by systemd (KillMode=none)")),
    ] {
        let risk = service(program, &properties).stop_risk(None);
        assert_eq!(risk.as_deref().and_then(|it| it.split(',').next()), reason, "{properties}");
    }
}
