use super::arming::{arm, starve};
use super::device::Abilities;
use super::double::Driver;

/// The device's seconds, or why it is not used.
fn armed(driver: &Driver, bound: u64) -> Result<u64, String> {
    let found = arm(driver, bound, driver.state().armed)?;
    assert!(driver.state().armed);
    assert_eq!(found.timing.device, driver.state().timeout * 1000);
    assert!(found.timing.device + found.timing.stale <= bound);
    Ok(found.timing.device / 1000)
}

#[test]
fn a_device_is_set_to_what_it_can_do_within_the_bound() {
    assert_eq!(armed(&Driver::softdog(), 5000), Ok(2));
    // the documented SBD_WATCHDOG_TIMEOUT=5
    assert_eq!(armed(&Driver::itco(3), 5000), Ok(3));
    assert_eq!(armed(&Driver::itco(4), 5000), Ok(4));
    let in_steps = Driver { step: 4, ..Driver::softdog() };
    assert_eq!(armed(&in_steps, 5000), Ok(4));
    let short = Driver { takes: 1..=16, ..Driver::softdog() };
    assert_eq!(armed(&short, 60_000), Ok(16));
    let fixed = Driver { takes: 0..=0, ..Driver::softdog() };
    assert_eq!(armed(&fixed, 61_000), Ok(60));
}

#[test]
fn a_device_that_cannot_be_relied_on_is_disarmed_and_told_with_what_would_do() {
    let able = Abilities { outlives_daemon: true, alarm_only: false };
    let killed = Abilities { outlives_daemon: false, ..able };
    let alarm = Abilities { alarm_only: true, ..able };
    for (driver, bound, told) in [
        (Driver::itco(5), 5000, "set SBD_WATCHDOG_TIMEOUT=6 or more"),
        (Driver { step: 30, ..Driver::softdog() }, 10_000, "set SBD_WATCHDOG_TIMEOUT=31 or more"),
        (Driver { takes: 0..=0, ..Driver::softdog() }, 5000, "set SBD_WATCHDOG_TIMEOUT=61 or more"),
        (Driver { abilities: killed, ..Driver::softdog() }, 5000, "no magic close"),
        (Driver { abilities: alarm, ..Driver::softdog() }, 5000, "only raises an alarm"),
    ] {
        let problem = armed(&driver, bound).unwrap_err();
        assert!(problem.contains(told), "{problem}");
        assert!(driver.state().opened && !driver.state().armed, "{problem}");
    }
}

#[test]
fn what_opening_could_not_undo_is_not_opened() {
    let stays = Driver { stays_armed: true, ..Driver::softdog() };
    assert!(armed(&stays, 5000).unwrap_err().contains("nowayout=0"));
    let busy = Driver { busy: true, ..Driver::softdog() };
    assert!(armed(&busy, 5000).unwrap_err().contains("sbd (process 7) is using it"));
    let good = Driver::softdog();
    assert!(armed(&good, 1000).unwrap_err().contains("too short"));
    for driver in [stays, busy, good] {
        assert!(!driver.state().opened);
    }
}

#[test]
fn one_that_a_killed_daemon_left_armed_stays_so_when_it_cannot_be_used() {
    let driver = Driver::itco(5);
    driver.state.lock().unwrap().armed = true;
    assert!(armed(&driver, 5000).is_err());
    assert!(driver.state().armed);
    assert_eq!(armed(&driver, 6000), Ok(5));
}

#[test]
fn a_test_of_the_watchdog_that_cannot_begin_leaves_it_disarmed() {
    let driver = Driver { takes: 0..=0, ..Driver::softdog() };
    driver.state.lock().unwrap().timeout = 0;
    assert!(starve(&driver, 5, &mut |_| panic!("begun")).unwrap_err().contains("timeout cannot be set"));
    assert!(driver.state().opened && !driver.state().armed);
}
