//! Saved configurations: they are checked before anything is changed, and fit the cluster's schema.

use crate::changes::{CONFIGURATION, run, says};
use crate::host::Host;

fn with_master(schema: &str) -> String {
    let configuration = CONFIGURATION
        .replace("<primitive", "<master id='M'><primitive")
        .replace("</resources>", "</master></resources>");
    format!(
        "<cib validate-with='{schema}' admin_epoch='0' epoch='1' num_updates='0'>{configuration}<status/></cib>"
    )
}

#[test]
fn a_checkpoint_from_before_a_schema_upgrade_is_converted() {
    let host = Host::start(CONFIGURATION);
    says(&run(&host, "cibadmin --upgrade --force"), 0, "");
    host.tools.write("node/cib/cib-77.raw", &with_master("pacemaker-3.9"));
    says(&run(&host, "pcs config checkpoint restore 77 && pcs resource config"), 0, "promotable=true");
}

#[test]
fn a_dry_run_finds_an_invalid_backup() {
    let host = Host::start(CONFIGURATION);
    let cib = with_master("pacemaker-4.0");
    let backup =
        serde_json::json!({ "format": 1, "cluster": "c", "corosync_conf": "", "keys": {}, "cib": cib });
    host.tools.write("backup", &backup.to_string());
    let archive = commands::archive::bzip2_of(&[("version.txt", b"1\n"), ("cib.xml", cib.as_bytes())]);
    std::fs::write(host.tools.path("archive"), archive.unwrap()).unwrap();
    for line in ["systole restore backup --dry-run", "pcs config restore archive --dry-run"] {
        says(&run(&host, line), 1, "the CIB in the backup is not valid");
    }
}
