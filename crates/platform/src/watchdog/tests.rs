use super::*;
use file::FileDevice;

fn wait(path: &Path, is: impl Fn(&str) -> bool) -> String {
    loop {
        let text = std::fs::read_to_string(path).unwrap_or_default();
        if is(&text) {
            return text;
        }
        std::thread::sleep(Duration::from_millis(5));
    }
}

fn keeping(path: &Path, stale: u64) -> Watchdog {
    let timing = WatchdogTiming { bound: 0, device: 0, stale, feed: 5, report: 1 };
    let device = Box::new(FileDevice { path: path.to_owned(), count: 0 });
    Watchdog::keeping(TimeoutAction::NONE, || Ok(Armed { device, timing, taken_over: false })).unwrap()
}

#[test]
fn it_is_fed_while_the_node_says_that_all_is_well_and_disarmed_at_an_orderly_end() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("watchdog");
    let watchdog = keeping(&path, u64::MAX);
    wait(&path, |text| text.starts_with("fed "));
    watchdog.well();
    watchdog.disarm();
    assert_eq!(std::fs::read_to_string(&path).unwrap(), "disarmed\n");
}

#[test]
fn it_starves_without_a_young_word() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("watchdog");
    let watchdog = keeping(&path, 20);
    // on a busy machine one report may be stale before the feeding thread runs
    let report_until_fed = |before: &str| {
        wait(&path, |text| {
            watchdog.well();
            text.starts_with("fed ") && text != before
        })
    };
    report_until_fed("");
    // no word: after a while the count stands still, however long one looks
    let last = loop {
        let before = std::fs::read_to_string(&path).unwrap();
        std::thread::sleep(Duration::from_millis(100));
        if std::fs::read_to_string(&path).unwrap() == before {
            break before;
        }
    };
    report_until_fed(&last);
    watchdog.disarm();
}

#[test]
fn a_node_that_ends_before_it_did_anything_disarms_only_what_it_armed() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("watchdog");
    for (before, after) in [("disarmed\n", "disarmed\n"), ("fed 7\n", "fed ")] {
        std::fs::write(&path, before).unwrap();
        let watchdog = Watchdog::arm(&path, 600_000).unwrap();
        wait(&path, |text| text == "fed 1\n");
        watchdog.disarm_unless_taken_over();
        assert!(std::fs::read_to_string(&path).unwrap().starts_with(after));
    }
}

#[test]
fn what_is_no_watchdog_is_refused_in_words() {
    let starved = |path: &str| starve(Path::new(path), 1, &mut |_| panic!("armed"));
    assert!(starved("/nonexistent/watchdog").is_err());
    assert!(starved("/proc/self/stat").is_err_and(|text| text.contains("not a watchdog device")));
    assert!(starved("/dev/null").is_err_and(|text| text.contains("timeout cannot be set")));
    let armed = |path: &str| Watchdog::arm(Path::new(path), 5000).err().unwrap_or_default();
    assert!(armed("/dev/null").contains("not a watchdog"));
    // no file is made there that would be believed
    let missing = "/dev/no-such-watchdog";
    assert!(armed(missing).contains("load the driver") && !Path::new(missing).exists());
}

#[test]
fn settings_are_read_as_sbd_reads_them() {
    let time = |text| sbd::watchdog_timeout(text);
    assert_eq!(
        ["5", "10s", "10000ms", "1min", "2900ms"].map(|text| time(Some(text)).unwrap()),
        [5000, 10_000, 10_000, 60_000, 2000]
    );
    assert_eq!(time(None), Ok(if cfg!(target_arch = "s390x") { 15_000 } else { 5000 }));
    for text in ["soon", "0", "-5", "900ms"] {
        assert!(time(Some(text)).unwrap_err().contains(text));
    }
    assert_eq!(sbd::disks(Some(" /dev/a ; /dev/b;;")), ["/dev/a", "/dev/b"]);
    assert!(sbd::disks(None).is_empty());
}

#[test]
fn rule_4_60_5_sbd_is_waited_for_but_not_for_ever() {
    let waits = ["true", "yes", "no", "false"].map(|text| sbd::is_awaited(Some(text)));
    assert_eq!((waits, sbd::is_awaited(None)), ([true, true, false, false], true));
    let looks = std::cell::Cell::new(0);
    let third = || {
        looks.set(looks.get() + 1);
        looks.get() == 3
    };
    assert_eq!(sbd::wait_for("/dev/a", third, || true), Ok(()));
    assert_eq!(looks.get(), 3);
    let told = sbd::wait_for("/dev/a", || false, || false).unwrap_err();
    assert!(told.contains("/dev/a") && told.contains("systemctl status sbd"), "{told}");
}

#[test]
fn rule_4_60_2_a_process_is_found_by_its_name_while_it_lives() {
    let directory = tempfile::tempdir().unwrap();
    let program = directory.path().join("sbd (by) name");
    std::fs::copy("/bin/sleep", &program).unwrap();
    let mut child = std::process::Command::new(&program).arg("600").spawn().unwrap();
    let found = || sbd::living("sbd (by) name");
    while found().is_empty() {
        std::thread::yield_now();
    }
    assert_eq!(found(), [child.id()]);
    child.kill().unwrap();
    // defunct until it is waited for, and as good as gone
    while !found().is_empty() {
        std::thread::yield_now();
    }
    child.wait().unwrap();
}

#[test]
fn the_timeout_is_read_from_a_disk_header() {
    let disk = tempfile::NamedTempFile::new().unwrap();
    // as `sbd -1 20 -4 40 create` writes it
    let mut header = b"SBD_SBD_\x02\xff\0\0\0\0\x02\0\0\0\0\x14\0\0\0\x02\0\0\0\x01\0\0\0\x28".to_vec();
    header.resize(512, 0);
    std::fs::write(&disk, header).unwrap();
    assert_eq!(sbd::stored_timeout(&[disk.path().display().to_string()]), Some(20_000));
}

#[test]
fn disks_may_also_be_given_as_options() {
    let setting =
        |name: &str| Ok(Some(if name == "SBD_OPTS" { "-n a-d -d /b -d/c" } else { "/a" }.to_owned()));
    assert_eq!(sbd::configured_disks(setting).unwrap(), ["/a", "/b", "/c"]);
}
