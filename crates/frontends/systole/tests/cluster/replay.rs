//! A daemon's recording, replayed; its configuration against storms.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use crate::changes::{CONFIGURATION, run, says};
use crate::host::{Host, wait};

#[test]
fn a_replay_shows_what_the_node_did_as_far_as_its_recording_is_whole() {
    let host = Host::start(CONFIGURATION);
    let replayed = |text: &str| {
        wait("the recording", || {
            Some(run(&host, "systole replay")).filter(|it| it.code == 0 && it.out.contains(text))
        })
    };
    replayed("probe A on node1");
    says(&run(&host, "attrd_updater -n rack -U seventeen"), 0, "");
    let events = run(&host, "systole events").out;
    // to the millisecond
    replayed(events.lines().find(|line| line.contains("seventeen")).unwrap());
    says(&run(&host, "systole replay --cib"), 0, "value=\"seventeen\"");
    says(&run(&host, "systole replay --until '2 days ago'"), 66, "no event was recorded");
    says(&run(&host, "systole replay --since noon"), 64, "expected 03:10");

    let file = host.tools.path("node/recordings/000001.jsonl.gz");
    assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);
    let whole = fs::read(file).unwrap();
    fs::write(host.tools.path("cut.gz"), &whole[..whole.len() - 9]).unwrap();
    let cut = run(&host, "systole replay cut.gz");
    for text in ["probe A on node1", "damaged from byte", "It was replayed up to"] {
        says(&cut, 65, text);
    }
    let other = r#"echo '{"systole_recording":1,"release":"0.0.1"}' | gzip >old.gz; systole replay old.gz"#;
    says(&run(&host, other), 65, "written by Systole 0.0.1");
    let step = r#"{"now":{"epoch_ms":5000},"inputs":["UnknownToday"]}"#;
    says(&run(&host, &format!("echo '{step}' | gzip >>old.gz; systole replay old.gz --inputs")), 0, step);
    says(&run(&host, "systole replay old.gz --inputs --since '1h ago'"), 66, "no event was recorded");
}

#[test]
fn storms_find_a_service_without_a_monitor() {
    let host = Host::start(CONFIGURATION);
    host.tools.write("cib.xml", &host.cib().replace("stop-all-resources", "symmetric-cluster"));
    says(&run(&host, "systole simulate --seeds 2"), 0, "A is not running, and is not tested");
    let found = run(&host, "systole simulate cib.xml --seeds 12 --minimise");
    for text in ["* A fails", "A STAYS DOWN: A has no monitor", "Assumed: "] {
        says(&found, 1, text);
    }
    says(&run(&host, "systole simulate cib.xml --record"), 64, "need a scenario");
}

#[test]
fn survive_has_an_exit_code_for_each_verdict() {
    let host = Host::start(&CONFIGURATION.replace("stop-all-resources", "symmetric-cluster"));
    says(&run(&host, "pcs status wait && systole survive"), 1, "A has no monitor");
    let database = include_str!("../../../../dev/test-data/reference/postgresql-healthy.xml");
    host.tools.write("db.xml", database);
    says(&run(&host, "systole survive -x db.xml --json"), 0, r#""verdict": "survives""#);
    for name in ["old.xml", "new.xml"] {
        host.tools.write(name, &host.cib());
    }
    says(&run(&host, "pcs -f new.xml constraint location A avoids node1"), 0, "");
    says(&run(&host, "systole survive old.xml --against new.xml"), 1, "worse:  A is down before any failure");
    says(
        &run(&host, "systole survive new.xml --against new.xml"),
        0,
        "A is down with and without the change",
    );
}

#[test]
fn a_standby_site_survives() {
    let host = Host::start(&CONFIGURATION.replace("stop-all-resources", "symmetric-cluster"));
    let site = "pcs resource create B ocf:pacemaker:Dummy && pcs constraint order A then B \
                && pcs constraint ticket add site A loss-policy=stop && pcs status wait";
    says(&run(&host, &format!("{site} && systole survive")), 0, "B is not running, and is not tested");
    says(&run(&host, "cibadmin -Q >same.xml && systole survive --against same.xml"), 0, "same result");
}
