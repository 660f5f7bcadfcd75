use std::time::Duration;

use super::double::Driver;
use super::*;
use crate::process::boot_time;

fn wait(mut is_done: impl FnMut() -> bool) {
    let end = boot_time() + 60_000;
    while !is_done() {
        assert!(boot_time() < end);
        std::thread::sleep(Duration::from_millis(5));
    }
}

fn start(driver: &Driver, bound: u64, inherited: Option<u64>) -> Watchdog {
    Watchdog::start(Box::new(driver.clone()), TimeoutAction::NONE, bound, inherited).unwrap()
}

fn left_armed() -> Driver {
    let driver = Driver::softdog();
    driver.state.lock().unwrap().armed = true;
    driver
}

fn report_until_fed(watchdog: &Watchdog, driver: &Driver) {
    let before = driver.state().feedings;
    wait(|| {
        watchdog.well();
        driver.state().feedings > before && driver.state().is_open
    });
}

#[test]
fn a_file_is_fed_and_disarmed_at_an_orderly_end() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("watchdog");
    let text = || std::fs::read_to_string(&path).unwrap_or_default();
    let watchdog = Watchdog::arm(&path, 600_000, None).unwrap();
    wait(|| text() == "fed 1\n");
    assert!(!watchdog.taken_over);
    watchdog.disarm();
    assert_eq!(text(), "disarmed\n");
}

/// Otherwise the death of the daemon would close it, and so feed it after the deadline.
#[test]
fn it_is_closed_while_it_starves() {
    let driver = Driver::softdog();
    let watchdog = start(&driver, 6000, None);
    wait(|| {
        // a thread that the machine has stalled past the deadline must leave it open: try again
        let (is_late, is_open) = (boot_time() > watchdog.deadline() + 1000, driver.state().is_open);
        if is_late && is_open {
            watchdog.well();
        }
        !is_open
    });
    let starving = driver.state();
    wait(|| boot_time() > watchdog.deadline() + 1000);
    assert!(starving.armed && driver.state() == starving);
    report_until_fed(&watchdog, &driver);
    watchdog.disarm();
    assert!(!driver.state().armed);
}

#[test]
fn the_feeder_wakes_half_an_interval_before_the_deadline_or_earlier() {
    for until_deadline in 500..3000 {
        let pause = feeding::pause_after_feeding(500, until_deadline);
        assert!((250..=500).contains(&pause) && pause + 250 <= until_deadline, "{until_deadline}: {pause}");
    }
}

#[test]
fn a_successor_keeps_the_deadline() {
    let (driver, deadline) = (left_armed(), boot_time() + 100_000);
    let watchdog = start(&driver, 600_000, Some(deadline));
    assert!(watchdog.taken_over && driver.state().is_open);
    assert_eq!(watchdog.deadline(), deadline);
    watchdog.disarm();
    // somebody has disarmed it meanwhile
    let watchdog = start(&driver, 600_000, Some(0));
    assert!(!watchdog.taken_over && driver.state().armed && watchdog.deadline() > deadline);
    watchdog.disarm();
}

#[test]
fn a_successor_with_a_past_or_unknown_deadline_waits_for_a_report() {
    for inherited in [Some(boot_time()), None] {
        let driver = left_armed();
        let watchdog = start(&driver, 5000, inherited);
        std::thread::sleep(Duration::from_millis(600));
        assert!(watchdog.taken_over && !driver.state().opened);
        report_until_fed(&watchdog, &driver);
        watchdog.disarm();
    }
    let driver = left_armed();
    start(&driver, 5000, None).disarm();
    assert!(!driver.state().armed);
}

#[test]
fn the_watchdog_of_another_program_is_not_taken_over() {
    let busy = Box::new(Driver { busy: true, ..left_armed() });
    assert!(
        Watchdog::start(busy, TimeoutAction::NONE, 5000, None).is_err_and(|it| it.contains("is using it"))
    );
}

#[test]
fn what_is_no_watchdog_is_refused_in_words() {
    let starved = |path: &str| starve(Path::new(path), 1, &mut |_| panic!("armed"));
    assert!(starved("/nonexistent/watchdog").is_err());
    assert!(starved("/proc/self/stat").is_err_and(|text| text.contains("not a watchdog device")));
    assert!(starved("/dev/null").is_err_and(|text| text.contains("timeout cannot be set")));
    let armed = |path: &str| Watchdog::arm(Path::new(path), 5000, None).err().unwrap_or_default();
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
