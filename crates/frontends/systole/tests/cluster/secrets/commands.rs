//! Commands, reports, logs and stored files.

use super::{HIDDEN, MARK, USERS, cluster, inputs, leak};
use crate::changes::{run, says};
use crate::host::{none_wrong, read, wait};

/// These show secrets to users who may read them.
const SHOWING: &[&str] = &[
    "cibadmin -Q",
    "cibadmin -Q --xpath //nvpair",
    "crm_resource -r db -g passwd",
    "crm_resource -r db --query-xml",
    "crm_attribute -N node1 -n password -G",
    "crm_attribute -N node1 -l reboot -n db_password -G",
    "attrd_updater -n db_password -Q -A",
    "attrd_updater -n own_password -Q",
    "crm_mon -1 -A --output-as xml",
    "crm_simulate -L --save-input $CIB_user.xml && cat $CIB_user.xml",
    "crm_shadow -b -f -c $CIB_user && cat shadow.$CIB_user",
    "pcs cluster cib",
    "pcs resource config",
    "pcs alert config",
    "pcs node attribute",
    "systole crm configure save -",
    "systole status -A",
];

/// These show them to nobody.
const MASKING: &[&str] = &[
    "systole history -n 100",
    "systole history -n 100 --json",
    "systole diff 1",
    "systole events --json",
    "systole why loud",
    "systole why shy",
    "pcs resource update shy pin=S3CR-4 url=ftp://joe:S3CR-5@example.org --force --dry-run",
    "systole status",
    "systole metrics",
    "systole undo 4 --dry-run",
    "pcs resource delete db --dry-run=json",
    "pcs resource update db passwd=other --force --dry-run",
    "crm_verify -L -V",
    "stonith_admin -L",
];

#[test]
fn no_command_shows_a_hidden_value() {
    let host = cluster();
    let output =
        |user: &str, line: &str| run(&host, &format!("export CIB_user={user}; exec 2>&1; {line}")).out;
    let mut wrong = Vec::new();
    for line in SHOWING.iter().chain(MASKING) {
        let of_root = output("root", line);
        if of_root.contains(MARK) != SHOWING.contains(line) {
            wrong.push(format!("root: {line}: {of_root}"));
        }
        for user in USERS {
            wrong.extend(leak(&format!("{user}: {line}"), &output(user, line), &[MARK, HIDDEN]));
        }
    }
    none_wrong(wrong);
    assert!(output("reader", "attrd_updater -n public -Q").contains("readable"));
}

#[test]
fn reports_and_logs_have_no_secrets() {
    let host = cluster();
    let old = "<nvpair name=\"passwd\" value=\"S3CR-gone\"/>\ncommunity=S3CR-other\ntoken: 3000\n";
    host.tools.write("old.log", old);
    wait("a saved input", || run(&host, &inputs("node")).out.find("S3CR-pin2"));
    says(&run(&host, "crm_report -S -d -M -l daemon.log -l old.log --dest report"), 0, "");
    for (file, text) in [("node.json", "extra"), ("daemon.log", "db_password"), ("old.log", "token: 3000")] {
        assert!(read(&host.tools.path("report/node1").join(file)).contains(text), "{file}");
    }
    says(&run(&host, "crm_simulate -x report/node1/cib.xml"), 0, "loud");
    wait("stored events", || host.tools.path("node/events.jsonl").exists().then_some(()));
    says(&run(&host, "grep -r S3CR report daemon.log node/events.jsonl"), 1, "");
    assert_eq!(leak("scheduler inputs", &run(&host, &inputs("report/node1")).out, &[MARK]), None);
    let readable_by_others = run(&host, "find node -type f -perm /044 -exec grep -l -e S3CR -e ^BZh {} +");
    assert_eq!(readable_by_others.out, "");
}

#[test]
fn a_stashed_value_leaves_the_history() {
    let host = cluster();
    let stash = "pcs resource update db fake=H1DD-2 op_sleep=0 --force && cibsecret stash db passwd && cibsecret stash db fake";
    says(&run(&host, stash), 0, "");
    let history = || std::fs::read_to_string(host.tools.path("node/changes.json")).ok();
    let history = wait("the history on disk", || history().filter(|it| it.contains("stash db fake")));
    assert_eq!(leak("changes.json", &history, &["S3CR-old", "S3CR-new", "H1DD-fake", "H1DD-2"]), None);
    says(&run(&host, "pcs resource update A fake=swordfish"), 0, "");
    wait("a saved input", || run(&host, &inputs("node")).out.find("swordfish"));
    says(&run(&host, "cibsecret stash A fake && crm_report -S -d -M --dest report"), 0, "");
    let saved = run(&host, &inputs("report/node1")).out;
    assert!(saved.contains("A-instance_attributes-fake"));
    assert_eq!(leak("scheduler inputs", &saved, &["swordfish", "H1DD-2"]), None);
    let undo = format!("systole undo {}", history.matches("\"number\"").count() - 2);
    says(&run(&host, &undo), 0, "");
    says(&run(&host, "! crm_resource -r db -q | grep op_sleep && cibsecret get db fake"), 0, "H1DD-2");
}

#[test]
fn only_the_drawing_of_crm_simulate_is_readable_by_others() {
    let host = crate::host::Host::start(crate::changes::CONFIGURATION);
    let line = "umask 022; crm_simulate -LS -I in -O out -G graph -D dot >&2; \
        stat -c %a in out graph dot";
    assert_eq!(run(&host, line).out, "600\n600\n600\n644\n");
}
