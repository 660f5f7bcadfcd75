//! Secrets in the free text of a change: a reason, a description, or a parameter with a command line.

use super::{MARK, leak};
use crate::changes::{CONFIGURATION, run, says};
use crate::host::{Host, none_wrong, wait};

const CHANGES: &str = r#"set -e
pcs resource create db ocf:pacemaker:Dummy passwd=S3CR-known --force
systole maintenance on db --reason 'new <b> disk, password=S3CR-1' -y
systole maintenance on node1 --reason 'new cable, token: S3CR-2 and S3CR-known' -y
systole maintenance on --cluster --reason 'new switch, --password S3CR-3 or S3CR-known' -y
pcs resource update A 'fake=run --password S3CR-4'
cibadmin -M -X '<primitive id="A" description="new login with S3CR-known"/>'
"#;

/// Each command, and a part of the text that it still shows.
const MASKING: &[(&str, &str)] = &[
    ("systole history", "--reason 'new <b> disk, password="),
    ("systole history", "db: maintenance-reason=new <b> disk, password=******"),
    ("systole history --json", "new switch, --password ****** or ******"),
    ("systole diff 1", "A: description=new login with ******"),
    ("systole diff 1 --json", "A: fake=run --password ******"),
    ("systole undo 2 --dry-run", "new <b> disk"),
    ("systole maintenance off node1 --dry-run=json", "new cable, token: ****** and ******"),
    ("systole maintenance on A --reason 'new fan, pw=S3CR-5' --dry-run", "new fan"),
    ("systole maintenance list", "node1: new cable"),
    ("systole maintenance list --json", "new <b> disk"),
    ("systole status", "new cable"),
    ("systole status --json", "db"),
    ("systole doctor", "new cable"),
    ("systole why db", "db"),
    ("systole events --json", "db"),
    ("cat daemon.log node/events.jsonl", "db"),
];

#[test]
fn a_secret_in_free_text_is_masked_wherever_a_change_is_shown() {
    let host = Host::start(CONFIGURATION);
    says(&run(&host, CHANGES), 0, "");
    wait("stored events", || host.tools.path("node/events.jsonl").exists().then_some(()));
    let mut wrong = Vec::new();
    for (line, kept) in MASKING {
        let shown = run(&host, &format!("exec 2>&1; {line}")).out;
        wrong.extend(leak(line, &shown, &[MARK]));
        wrong.extend((!shown.contains(kept)).then(|| format!("{line} lacks {kept}: {shown}")));
    }
    none_wrong(wrong);
    says(&run(&host, "cibadmin -Q"), 0, "password=S3CR-1");
}
