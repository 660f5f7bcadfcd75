//! Debian's own sbd starts with what `pcs stonith sbd enable` writes for it. It runs in namespaces of its own: a file is
//! its disk, and it has no watchdog and no way to reset anything.

use std::fs;
use std::process::Command;

use crate::host::{Tools, answer};

const SBD: &str = "/usr/sbin/sbd";

/// What Debian's package puts there.
const PACKAGED: &str = "SBD_PACEMAKER=yes\nSBD_STARTMODE=always\nSBD_DELAY_START=no\nSBD_WATCHDOG_DEV=/dev/watchdog\n\
                        SBD_WATCHDOG_TIMEOUT=5\nSBD_SYNC_RESOURCE_STARTUP=yes\nSBD_OPTS=\n";

const SHIM: &str = include_str!("../../../system-tests/machines/sbd-shim.c");

/// Everything ends with the first process of the namespace, sbd included.
const NAMESPACES: &str =
    "unshare --mount --pid --fork --kill-child --mount-proc setpriv --bounding-set=-sys_boot sh -ec";

/// `/etc/default` is a folder of the test, and the kernel's emergency keys are out of reach.
const PREPARE: &str = r#"
    mount --bind etc /etc/default
    for file in /proc/sysrq-trigger /proc/sys/kernel/sysrq; do [ ! -e $file ] || mount --bind /dev/null $file; done
"#;

struct Place(Tools);

impl Place {
    /// None where this cannot be played.
    fn new() -> Option<Place> {
        if !rustix::process::geteuid().is_root() || !std::path::Path::new(SBD).exists() {
            eprintln!("skipped: this needs root and the package sbd");
            return None;
        }
        let tools = Tools::new();
        fs::create_dir(tools.path("etc")).unwrap();
        tools.write("etc/sbd", PACKAGED);
        tools.write("links/systemctl", "#!/bin/sh\necho \"$*\" >>systemctl.log\n");
        let made = answer(tools.command("chmod +x links/systemctl; truncate -s 1M disk"));
        assert_eq!(made.code, 0, "{made:?}");
        tools.write("shim.c", SHIM);
        let built = Command::new("cc")
            .args(["-shared", "-fPIC", "-o"])
            .args([tools.path("shim.so"), tools.path("shim.c")])
            .status();
        assert!(built.unwrap().success());
        Some(Place(tools))
    }

    fn run(&self, script: &str) -> crate::host::Answer {
        answer(self.0.command(&format!("{NAMESPACES} '{PREPARE}{script}'")))
    }

    fn asked_of_systemd(&self) -> String {
        fs::read_to_string(self.0.path("systemctl.log")).unwrap_or_default()
    }
}

#[test]
fn sbd_starts_with_the_settings_that_are_written_for_it() {
    let Some(place) = Place::new() else { return };
    let started = place.run(
        r#"
        pcs stonith sbd enable device=$PWD/disk
        set -a
        . /etc/default/sbd
        LD_PRELOAD=$PWD/shim.so SBD_WATCHDOG_DEV=/dev/null
        /usr/sbin/sbd -d $PWD/disk create
        timeout 60 /usr/sbin/sbd -R -p $PWD/sbd.pid watch
        read pid <sbd.pid
        cat /proc/$pid/cmdline
        "#,
    );
    assert!(started.code == 0 && started.out.contains("sbd: inquisitor"), "{started:?}");
    assert_eq!(place.asked_of_systemd(), "enable sbd.service\n");
}

#[test]
fn without_disks_sbd_is_turned_off_because_it_would_not_start() {
    let Some(place) = Place::new() else { return };
    let enabled = place.run("pcs stonith sbd enable SBD_WATCHDOG_TIMEOUT=5; cat /etc/default/sbd");
    assert!(enabled.out.contains("\nSYSTOLE_WATCHDOG_DEVICE=/dev/watchdog\n"), "{enabled:?}");
    assert_eq!(place.asked_of_systemd(), "disable sbd.service\n");
}
