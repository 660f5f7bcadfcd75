//! Requests with which a limited user could act as the cluster itself.

use crate::changes::{CONFIGURATION, run, says};
use crate::host::Host;

const SETUP: &str = r#"set -e
pcs property set enable-startup-probes=false
for name in shop mail; do pcs resource create $name systemd:systole-test-$name meta service-check=tcp:1 --group g-$name --force; done
pcs acl role create r-operator read xpath /cib write xpath //status
pcs acl role create r-owner read xpath /cib write xpath //status write id g-shop
pcs acl role create r-admin write xpath /cib
for user in operator owner admin; do pcs acl user create $user r-$user; done
pcs acl enable
"#;

fn cluster() -> Host {
    let host = Host::start(CONFIGURATION);
    says(&run(&host, SETUP), 0, "");
    host
}

#[test]
fn only_a_user_who_could_configure_a_check_may_try_it() {
    let host = cluster();
    for (user, arguments, is_allowed) in [
        ("operator", "shop", true),
        ("operator", "shop tcp:2", false),
        ("owner", "mail tcp:2", false),
        ("owner", "shop tcp:3", true),
        ("admin", "mail tcp:4", true),
    ] {
        let answer = run(&host, &format!("CIB_user={user} systole service check {arguments} 2>&1"));
        assert_eq!(
            !answer.out.contains("only the configured service check"),
            is_allowed,
            "{user}: {arguments}: {answer:?}"
        );
    }
    let events = run(&host, "systole events").out;
    for trial in [
        "shop, tcp:1, requested by operator",
        "shop, tcp:3, requested by owner",
        "mail, tcp:4, requested by admin",
    ] {
        assert!(events.contains(trial), "{trial}: {events}");
    }
    assert!(!events.contains("tcp:2"), "{events}");
}

#[test]
fn the_clusters_own_attributes_are_reserved() {
    let host = cluster();
    let update =
        |user: &str, arguments: &str| run(&host, &format!("CIB_user={user} attrd_updater {arguments} 2>&1"));
    for name in ["discarded-configuration", "systole-check-failed-shop", "'#scheduler-problem'"] {
        says(&update("norole", &format!("-p -n {name} -U forged")), 4, "");
        says(&update("admin", &format!("-p -n {name} -U real")), 0, "");
        for user in ["norole", "operator"] {
            for how in ["-p -n", "-n", "-p -P"] {
                says(&update(user, &format!("{how} {name} -U forged")), 4, "");
            }
        }
        says(&update("norole", &format!("-p -n {name} -D")), 4, "");
        says(&update("admin", &format!("-n {name} -Q")), 0, "real");
    }
    says(&update("operator", "-n discarded-configuration -D"), 0, "");
    says(&update("norole", "-p -n lsn_location-db -U 7"), 0, "");
    says(&update("norole", "-n lsn_location-db -Q"), 0, "\"7\"");
}
