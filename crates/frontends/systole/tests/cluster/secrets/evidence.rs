//! The evidence of a failure. That of a timeout names processes, so a process that is named after a secret stands in for a
//! unit that prints it. The secrets have their own mark, because the reports of other tests list these processes.

use std::os::unix::fs::PermissionsExt;

use crate::changes::{CONFIGURATION, run, says};
use crate::host::{Host, wait};

const HANGS: &str = r#"#!/bin/sh
case $1 in
start) for name in EV1D-other EV1D-private EV1D-stashed EV1D-device; do "$OCF_RESKEY_folder/$name" 60 & done; wait;;
monitor) exit 7;;
meta-data) echo '<resource-agent name="Hangs"><version>1.0</version><parameters>
    <parameter name="pin" private="1"/><parameter name="folder"/></parameters><actions/></resource-agent>';;
esac
"#;

const SETUP: &str = r#"set -e
for name in other private stashed device; do ln -s /bin/sleep EV1D-$name; done
pcs resource create other ocf:test:Hangs passwd=EV1D-other pin=EV1D-private code=lrm:// --disabled --force
mkdir -p node/secrets/other; echo EV1D-stashed >node/secrets/other/code
stonith_admin -R extra -a fence_none -o password=EV1D-device
pcs acl role create r-reader read xpath /cib
pcs acl role create r-operator read xpath /cib write xpath //resources
pcs acl role create r-admin write xpath /cib
for user in reader operator admin; do pcs acl user create $user r-$user; done
pcs acl enable
pcs resource create slow ocf:test:Hangs folder=$PWD op start timeout=3s --force
pcs property set stop-all-resources=false
"#;

const EVIDENCE: &str = "at the timeout of the start of slow";

#[test]
fn evidence_is_masked_stays_out_of_the_log_and_is_only_for_full_writers() {
    let host = Host::start(CONFIGURATION);
    let agent = host.tools.path("agents/ocf/resource.d/test/Hangs");
    std::fs::create_dir_all(agent.parent().unwrap()).unwrap();
    std::fs::write(&agent, HANGS).unwrap();
    std::fs::set_permissions(agent, std::fs::Permissions::from_mode(0o755)).unwrap();
    says(&run(&host, SETUP), 0, "");
    let stored = wait("the stored evidence", || {
        let events = std::fs::read_to_string(host.tools.path("node/events.jsonl")).ok()?;
        events.lines().find(|it| it.contains(EVIDENCE)).map(str::to_owned)
    });
    assert!(!stored.contains("EV1D") && stored.contains("****** was waiting"), "{stored}");
    says(&run(&host, "crm_resource --wait"), 0, "");

    // the first two read both the stored events and the stream
    for command in [
        "systole events",
        "systole incidents",
        "crm_report -f 2020-01-01 --dest r-$CIB_user >&2; tar -xOf r-$CIB_user*",
    ] {
        for (user, gets_it) in [("admin", true), ("operator", false), ("reader", false)] {
            let answer = run(&host, &format!("export CIB_user={user}; {command}"));
            assert!(answer.out.contains("slow"), "{user}: {command}: {answer:?}");
            assert_eq!(answer.out.contains(EVIDENCE), gets_it, "{user}: {command}");
        }
    }
    says(&run(&host, &format!("grep -c '{EVIDENCE}' daemon.log")), 1, "0");
}
