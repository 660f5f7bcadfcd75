//! What earlier releases left on disk opens, whole. The samples are in `crates/dev/test-data/state`, and larger ones in
//! `../shared/state`, beside the checkout.

#![allow(clippy::unwrap_used)]

mod three_nodes;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use client::Client;
use serde_json::Value;
use three_nodes::Cluster;

/// Starts a cluster from a sample, once after a clean stop and once after a crash. `check` also gets the folder with what the
/// old release showed.
fn with_archive(archive: &Path, check: impl Fn(&Cluster, &Path)) {
    with_folder(unpacked(archive), check);
}

fn with_folder(directory: tempfile::TempDir, check: impl Fn(&Cluster, &Path)) {
    with_nodes(&directory, "node", 3, check);
}

fn with_nodes(
    directory: &tempfile::TempDir,
    prefix: &'static str,
    count: usize,
    check: impl Fn(&Cluster, &Path),
) {
    let expected = directory.path().join("expected");
    for state in [directory.path().to_owned(), directory.path().join("crashed")] {
        // they are on the nodes that have been DC
        let folders = (1..=count)
            .filter_map(|number| fs::read_dir(state.join(format!("{prefix}{number}/pengine"))).ok());
        let files = folders.flatten().map(|file| file.unwrap().path());
        let plans = Vec::from_iter(files.filter(|it| it.extension().is_some_and(|it| it == "bz2")));
        assert!(!plans.is_empty());
        let cluster = Cluster::start_nodes(&state, prefix, count);
        let saved = fs::read_to_string(expected.join("cib-live.xml")).unwrap();
        assert_eq!(configuration(&cluster.run("cibadmin --query")), configuration(&saved));
        for plan in plans {
            let plan = plan.strip_prefix(&state).unwrap().display();
            assert!(
                cluster.run(&format!("crm_simulate -x {plan}")).contains(&format!("{prefix}1")),
                "{plan}"
            );
        }
        check(&cluster, &expected);
    }
}

fn with_sample(name: &str, check: impl Fn(&Cluster, &Path)) {
    with_folder(shared_sample(name), check);
}

fn shared_sample(name: &str) -> tempfile::TempDir {
    unpacked(&test_data::shared(&format!("state/{name}/state-{name}.tar.gz")))
}

fn unpacked(archive: &Path) -> tempfile::TempDir {
    let directory = tempfile::tempdir().unwrap();
    commands::archive::unpack(fs::File::open(archive).unwrap(), directory.path(), 1).unwrap();
    directory
}

/// Oldest first.
fn own_samples() -> Vec<PathBuf> {
    let files = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../dev/test-data/state"))
        .unwrap()
        .map(|it| it.unwrap().path());
    let mut all = Vec::from_iter(files.filter(|it| it.extension().is_some_and(|it| it == "xz")));
    let numbers = |path: &PathBuf| {
        Vec::from_iter(
            path.file_name().unwrap().to_str().unwrap().split(['.', '-']).map(|it| it.parse::<u32>().ok()),
        )
    };
    all.sort_by_key(numbers);
    all
}

/// With `RECORD_STATE=FILE`, the sample of this release is written first.
#[test]
fn the_sample_of_each_release_opens() {
    if let Some(file) = std::env::var_os("RECORD_STATE") {
        record(own_samples().last().unwrap(), Path::new(&file));
    }
    let all = own_samples();
    assert!(all.len() >= 3, "{all:?}");
    with_archive(&all[0], |cluster, _| _ = cluster.run("crm_attribute --name my-property --update changed"));
    (all[1..].iter().rev().take(test_data::sample::size(1, all.len())))
        .for_each(|archive| with_archive(archive, check_history_events_maintenance_and_recordings));
}

fn record(newest: &Path, file: &Path) {
    let (old, new) = (unpacked(newest), tempfile::tempdir().unwrap());
    let mut cluster = Cluster::start(old.path());
    cluster.run(concat!("crm_attribute --name sample-of --update ", env!("CARGO_PKG_VERSION")));
    let mut client = Client::connect(cluster.socket(1)).unwrap();
    three_nodes::wait("an idle cluster", || {
        Client::connect(cluster.socket(1)).unwrap().status().unwrap().settled
    });
    let expected = [
        ("cib-live.xml", cluster.run("cibadmin --query")),
        ("history.json", cluster.run("history --json -n 500")),
        ("maintenance.json", cluster.run("maintenance list --json")),
        ("api-events-stored.json", client.get_text("/events/stored", &[]).unwrap()),
    ];
    let sample = new.path().join("sample");
    fs::create_dir_all(sample.join("expected")).unwrap();
    expected.iter().for_each(|(name, text)| fs::write(sample.join("expected").join(name), text).unwrap());
    // what the daemon creates at its start, and secrets, are left out
    let copy = |to: &Path| {
        let script = "mkdir -p \"$1\"; tar -c --exclude=agents --exclude=bin --exclude=host --exclude='*.sock' --exclude='node[23]/recordings' \
            --warning=none bus node1 node2 node3 | tar -xC \"$1\"";
        assert!(
            Command::new("sh")
                .args(["-c", script, "sh"])
                .arg(to)
                .current_dir(&old)
                .status()
                .unwrap()
                .success()
        );
    };
    // the daemons write their events and history in the background
    std::thread::sleep(std::time::Duration::from_secs(3));
    copy(&sample.join("crashed"));
    (1..=3).rev().for_each(|number| cluster.stop_node(number));
    copy(&sample);
    let packed = Command::new("tar")
        .args(["--owner=0", "--group=0", "--sort=name", "-cJf"])
        .arg(file)
        .arg("sample")
        .current_dir(&new)
        .status();
    assert!(packed.unwrap().success());
}

fn configuration(cib: &str) -> Vec<&str> {
    let section = cib.split_once("<configuration>").unwrap().1.split_once("</configuration>").unwrap().0;
    lasting_lines(section)
}

/// Without the properties that describe the running DC.
fn lasting_lines(text: &str) -> Vec<&str> {
    text.lines()
        .filter(|line| !["dc-version", "have-watchdog"].iter().any(|name| line.contains(name)))
        .collect()
}

fn json(text: &str) -> Vec<Value> {
    serde_json::from_str(text).unwrap()
}

fn check_history_events_and_maintenance(cluster: &Cluster, expected: &Path) {
    let saved = |name: &str| json(&fs::read_to_string(expected.join(name)).unwrap());
    assert_eq!(json(&cluster.run("history --json -n 500")), saved("history.json"));

    let events = json(&Client::connect(cluster.socket(1)).unwrap().get_text("/events/stored", &[]).unwrap());
    for event in saved("api-events-stored.json") {
        assert!(events.contains(&event), "{event}");
    }

    let sessions = |all: Vec<Value>| -> BTreeSet<_> {
        all.iter()
            .map(|one| ["name", "reason", "until", "user", "change"].map(|key| one[key].to_string()))
            .collect()
    };
    assert_eq!(sessions(json(&cluster.run("maintenance list --json"))), sessions(saved("maintenance.json")));
}

fn check_history_events_maintenance_and_recordings(cluster: &Cluster, expected: &Path) {
    check_history_events_and_maintenance(cluster, expected);
    assert!(cluster.run("replay node1/recordings/000001.jsonl.gz --inputs").contains("east-ticket"));

    assert!(cluster.run("pcs node attribute node2").contains("rack"));
    cluster.run("undo -y 2");
    assert!(!cluster.run("pcs node attribute node2").contains("rack"));
}

test_data::needs_shared!(
    "needs ../shared: saved state of format 1",
    #[test]
    fn format_1_opens() {
        with_sample("2026-12", |cluster, _| {
            cluster.run("crm_attribute --name my-property --update changed");
            assert_eq!(cluster.run("crm_attribute --name my-property --query --quiet"), "changed\n");
        });
    }
);

test_data::needs_shared!(
    "needs ../shared: saved state of format 2",
    #[test]
    fn format_2_opens_with_history_events_maintenance_and_recordings() {
        with_sample("b948fccf", check_history_events_maintenance_and_recordings);
    }
);

test_data::needs_shared!(
    "needs ../shared: saved state of release 0.3.0",
    #[test]
    fn release_0_3_0_opens_with_agents_changes_and_a_large_undo() {
        with_sample("8add5814", check_agents_changes_and_a_large_undo);
    }
);

test_data::needs_shared!(
    "needs ../shared: saved state of release 0.4.0",
    #[test]
    fn release_0_4_0_opens_with_incidents_a_roll_and_accepted_findings() {
        with_sample("a9bda2c3", check_incidents_a_roll_and_accepted_findings);
    }
);

test_data::needs_shared!(
    "needs ../shared: saved state of release 0.4.0",
    #[test]
    fn the_checkpoints_of_release_0_4_0_are_taken_over_in_the_same_boot() {
        check_checkpoints("a9bda2c3");
    }
);

test_data::needs_shared!(
    "needs ../shared: saved state of release 0.5.0",
    #[test]
    fn release_0_5_0_opens_with_a_service_check_and_the_events_of_all_nodes() {
        with_sample("e9e05a9b", |cluster, expected| {
            let services = json(&cluster.run("service list --json"));
            let shop = services.iter().find(|it| it["name"] == "Shop").unwrap();
            assert_eq!(shop["check"], "http://localhost:8080/health?full=1");
            check_cluster_events(cluster, expected, "node1");
            check_incidents_a_roll_and_accepted_findings(cluster, expected);
        });
    }
);

test_data::needs_shared!(
    "needs ../shared: saved state of release 0.5.0",
    #[test]
    fn the_checkpoints_of_release_0_5_0_are_taken_over_in_the_same_boot() {
        check_checkpoints("e9e05a9b");
    }
);

test_data::needs_shared!(
    "needs ../shared: saved state of release 0.6.0",
    #[test]
    #[allow(unused_attributes, reason = "without ../shared, it is ignored for that reason")]
    #[ignore = "needs root and --include-ignored"]
    fn release_0_6_0_opens_with_a_database_service_files_and_receivers() {
        if std::env::var_os(ISOLATED).is_none() {
            return run_isolated("release_0_6_0_opens_with_a_database_service_files_and_receivers");
        }
        let sample = shared_sample("9c36ad40");
        check_receivers(sample.path());
        // the DC records that it now runs without Corosync
        for (file, before) in
            [("cib-live.xml", "infrastructure\" value=\""), ("pcs-config.txt", "infrastructure: ")]
        {
            let path = sample.path().join("expected").join(file);
            let text = fs::read_to_string(&path).unwrap();
            fs::write(path, text.replace(&format!("{before}corosync"), &format!("{before}embedded")))
                .unwrap();
        }
        with_nodes(&sample, "n", 2, check_the_packaged_cluster);
    }
);

/// Is set for the test program that [`run_isolated`] starts.
const ISOLATED: &str = "SAVED_STATE_ISOLATED";

/// Runs a test again in new namespaces, because its sample names real units, addresses and data directories.
fn run_isolated(test: &str) {
    let script = r#"set -e
        for directory in /run /var/lib /etc/systemd; do [ ! -d $directory ] || mount -t tmpfs none $directory; done
        ip link set lo up
        "$@""#;
    let output = Command::new("unshare")
        .args([
            "--mount",
            "--net",
            "--uts",
            "--ipc",
            "--pid",
            "--kill-child",
            "--mount-proc",
            "sh",
            "-c",
            script,
            "sh",
        ])
        .arg(std::env::current_exe().unwrap())
        .args([test, "--exact", "--include-ignored"])
        .env(ISOLATED, "1")
        .output()
        .unwrap();
    let said = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(output.status.success() && said.contains("1 passed"), "{said}");
}

fn check_receivers(sample: &Path) {
    let receivers = host::notify::Receivers::load(&host::Places::below(&sample.join("packaged/n2"))).unwrap();
    let now = receivers.all().map(|(name, target)| [name.clone(), target.kind().to_owned(), target.shown()]);
    let saved = json(&fs::read_to_string(sample.join("expected/notify-list.json")).unwrap());
    let saved =
        saved.iter().map(|it| ["name", "kind", "target"].map(|key| it[key].as_str().unwrap().to_owned()));
    assert_eq!(Vec::from_iter(now), Vec::from_iter(saved));
}

/// Without systemd its units fail, so only the stored state is compared.
fn check_the_packaged_cluster(cluster: &Cluster, expected: &Path) {
    let saved = |name: &str| fs::read_to_string(expected.join(name)).unwrap();
    let configuration = saved("pcs-config.txt");
    // that last section comes from corosync.conf
    let (configuration, _) = configuration.split_once("\nQuorum:").unwrap();
    assert_eq!(lasting_lines(&cluster.run("pcs config")), lasting_lines(configuration));
    assert_eq!(json(&cluster.run("history --all --json -n 500")), json(&saved("history-all.json")));
    check_history_events_and_maintenance(cluster, expected);
    check_cluster_events(cluster, expected, "n1");

    let lost_host = |text: &str| {
        let all = object(text);
        let lost = all["incidents"].as_array().unwrap().iter().find(|it| it["kind"] == "lost-node").unwrap();
        ["time_ms", "cause", "outages"].map(|key| lost[key].clone())
    };
    assert_eq!(lost_host(&cluster.run("incidents --all --json")), lost_host(&saved("incidents.json")));

    let offline =
        cluster.command("database status --json").env("CIB_file", expected.join("cib-live.xml")).output();
    let database =
        |text: &str| ["primary", "commits", "members", "address"].map(|key| json(text)[0][key].clone());
    let offline = String::from_utf8(offline.unwrap().stdout).unwrap();
    assert_eq!(database(&offline), database(&saved("offline-database-status.json")));

    let has_paths = || cluster.run("cibadmin --query").contains("/opt/shop/settings");
    assert!(has_paths());
    cluster.run("undo -y 11");
    assert!(!has_paths());
}

/// No event is lost, and the new daemon on this first node knows how the previous one ended.
fn check_cluster_events(cluster: &Cluster, expected: &Path, node: &str) {
    let events = |text: &str| object(text)["events"].as_array().unwrap().clone();
    let now = events(&Client::connect(cluster.socket(1)).unwrap().get_text("/events/cluster", &[]).unwrap());
    for event in events(&fs::read_to_string(expected.join("api-events-cluster.json")).unwrap()) {
        assert!(now.contains(&event), "{event}");
    }
    let started = now
        .iter()
        .rfind(|it| it["node"] == node && it["kind"] == "daemon" && it["fields"]["what"] == "started");
    let has_crashed = cluster.socket(1).starts_with(expected.with_file_name("crashed"));
    assert_eq!(started.unwrap()["fields"]["previous"], if has_crashed { "abrupt" } else { "left" });
}

fn check_incidents_a_roll_and_accepted_findings(cluster: &Cluster, expected: &Path) {
    let saved = |name: &str| fs::read_to_string(expected.join(name)).unwrap();
    assert_eq!(lasting_lines(&cluster.run("pcs config")), lasting_lines(&saved("pcs-config.txt")));
    check_incidents(&cluster.run("incidents --all --json"), &saved("incidents.json"));
    assert_eq!(object(&answer(cluster, "roll --watch --json")), object(&saved("roll.json")));
    let failed_start = "Picky on node2: the last start of Picky failed";
    three_nodes::wait(failed_start, || answer(cluster, "verify --passive").contains(failed_start));
    check_agents_changes_and_a_large_undo(cluster, expected);

    let is_reported = || {
        let all = json(&answer(cluster, "doctor --json"));
        all.iter().any(|it| it["number"] == 36 && it.to_string().contains("Legacy"))
    };
    assert!(!is_reported());
    cluster.run("cibadmin --delete --xpath //nvpair[@name='accepted-findings'][@value='36']");
    assert!(is_reported());
}

fn check_checkpoints(name: &str) {
    let sample = shared_sample(name);
    let state = sample.path().join("crashed");
    let boot = fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap();
    for number in 1..=3 {
        let path = state.join(format!("node{number}/running/checkpoint"));
        let text = fs::read_to_string(&path).unwrap();
        fs::write(path, text.replacen("00000000-0000-0000-0000-000000000000", boot.trim(), 1)).unwrap();
    }
    let cluster = Cluster::start(&state);
    three_nodes::wait("the fail count", || {
        answer(&cluster, "crm_failcount --query --resource Broken --node node2").contains("value=1\n")
    });
}

fn check_agents_changes_and_a_large_undo(cluster: &Cluster, expected: &Path) {
    let saved = |name: &str| fs::read_to_string(expected.join(name)).unwrap();
    assert_eq!(json(&cluster.run("history --all --json -n 500")), json(&saved("history-all.json")));
    check_history_events_maintenance_and_recordings(cluster, expected);

    let tags = || cluster.run("cibadmin --query").matches("<tag ").count();
    let before = tags();
    cluster.run("undo -y 11");
    assert_eq!(tags(), before + 110);
}

/// The failures of the sample are still there, with their evidence. The new run may add its own.
fn check_incidents(now: &str, saved: &str) {
    let failures = |text: &str| {
        let all = object(text);
        let failures = all["incidents"].as_array().unwrap().iter().filter(|it| it["kind"] == "failure");
        Vec::from_iter(failures.map(|it| {
            (it["time_ms"].as_u64().unwrap(), ["cause", "evidence"].map(|key| it[key].to_string()))
        }))
    };
    let (now, saved) = (failures(now), failures(saved));
    assert!(saved.len() == 3 && saved[0].1[1].contains("the start of Hangs"), "{saved:?}");
    assert!(now.len() >= saved.len(), "{now:?}");
    for (now, saved) in now.iter().zip(&saved) {
        // the saved time is that of one node; now it is the earliest of all
        assert!(now.1 == saved.1 && (saved.0 - 200..=saved.0).contains(&now.0), "{now:?}, not {saved:?}");
    }
}

/// The output of a command whose exit code reports findings.
fn answer(cluster: &Cluster, arguments: &str) -> String {
    String::from_utf8(cluster.command(arguments).output().unwrap().stdout).unwrap()
}

fn object(text: &str) -> Value {
    serde_json::from_str(text).unwrap()
}

#[test]
fn a_node_that_was_down_has_the_events_of_that_time() {
    let directory = tempfile::tempdir().unwrap();
    let mut bus = Command::new(three_nodes::PROGRAM);
    assert!(
        bus.args(["bus", "create", "bus", "test", "node1", "node2", "node3"])
            .current_dir(&directory)
            .status()
            .unwrap()
            .success()
    );
    let mut cluster = Cluster::start(directory.path());
    cluster.run("pcs property set stonith-enabled=false");
    cluster.kill_node(1);
    cluster.wait_for_members(2, 2);
    cluster.start_node(1);
    cluster.wait_for_members(1, 3);
    // which survivor sends it depends on when they joined
    let loss = "lost: node1; quorum [recorded by node";
    three_nodes::wait("the missed events", || {
        cluster
            .run("events")
            .split_once(loss)
            .is_some_and(|(_, later)| later.contains("missed events received"))
    });
    let events = cluster.run("events --node node1");
    assert_eq!(events.matches(loss).count(), 1, "{events}");
}
