use super::*;
use crate::past::log;

/// A folder in which the script has run, after `log` and `cib` were written.
fn folder(script: &str) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    let files = "echo 'Mar 02 03:10:02 n1 crmd[1]: notice: Up' >log; echo '<cib epoch=\"1\"><status><node_state/></status></cib>' >cib";
    let mut shell = std::process::Command::new("sh");
    assert!(
        shell.args(["-ec", &format!("{files}; {script}")]).current_dir(&folder).status().unwrap().success()
    );
    folder
}

/// The places of all lines, and the summary.
fn read(folder: &tempfile::TempDir, names: &[&str]) -> String {
    let paths = Vec::from_iter(names.iter().map(|it| folder.path().join(it)));
    let (report, mut lines) =
        (Report::open_all(&Vec::from_iter(paths.iter().map(|it| &**it))).unwrap(), Vec::new());
    log::read(&report, None, |it| {
        lines.push(format!("{}:{}", it.file.path().display(), it.number));
        false
    });
    lines.extend(report.summaries().iter().flat_map(Summary::lines));
    lines.join("\n").replace(&format!("{}/", folder.path().display()), "")
}

#[test]
fn files_are_found_by_content_in_nested_archives() {
    let folder = folder(
        "mkdir r; gzip <log >r/a; cp cib r/b; sed 's/epoch/execution-date/' cib >r/c; printf '\\177ELF\\n' | cat - log >r/core
         tar -b 4096 -czf inner r r; head -c 20 inner >cut; tar -cf pe-cluster.tar inner cut",
    );
    assert!(is_report(&folder.path().join("pe-cluster.tar")));
    let found = read(&folder, &["pe-cluster.tar"]);
    let expected = "inner/r/a:1\nRead pe-cluster.tar: 1 log (1 of 1 lines understood, 0 used), 1 scheduler input, 1 CIB\n  Not read: cut: it is damaged";
    assert!(found.starts_with(expected), "{found}");
    assert_eq!(Report::open(&folder.path().join("cut")).unwrap_err().code, exit::DATA);
}

#[test]
fn each_source_has_its_summary_and_counts_once() {
    let found = read(&folder("echo hello | tee other >>log"), &["log", "other", "log"]);
    assert_eq!(
        found,
        "log:1\nRead log: 1 log (1 of 2 lines understood, 0 used)\nRead other: no log, events, scheduler input or CIB"
    );
}

#[test]
fn the_sections_of_supportconfig_are_files() {
    let folder = folder(
        "part() { printf '#==[ Command ]====#\\n# %s\\n' \"$1\"; cat; }
         { part '/usr/sbin/cibadmin -Q' <cib; part '/var/log/messages - Last 500 Lines' <log
           printf 'totem {\\ntoken: 5000\\n}\\n' | part /etc/corosync/corosync.conf; sed s/1/2/ cib | part /root/draft.xml; } >ha.txt",
    );
    assert!(read(&folder, &["ha.txt"]).starts_with("ha.txt:6\n"));
    let report = Report::open(&folder.path().join("ha.txt")).unwrap();
    assert_eq!(report.latest_cib().unwrap().0.root_element().attr("epoch"), Some("1"));
    assert_eq!(report.corosync_confs()[0].values("totem.token"), ["5000"]);
}

#[test]
fn limits_are_named() {
    let folder = folder("cp log 0; for n in 1 2 3 4 5 6; do tar -cf $n $((n - 1)); done; truncate -s 5G log");
    assert!(read(&folder, &["5"]).starts_with("4/3/2/1/0:1"));
    assert!(read(&folder, &["6"]).ends_with("more than 5 archives deep"));
    assert!(Report::open(&folder.path().join("log")).unwrap_err().message.contains("limit of 4 GiB"));
}

#[test]
fn long_lines_and_zeros_keep_the_line_numbers() {
    let folder = folder(
        "{ head -c 3000000 /dev/zero; cat log; head -c 3000000 /dev/zero | tr '\\0' x; echo; tr '\\n' '\\0' <log; } >messages",
    );
    assert!(read(&folder, &["messages"]).starts_with("messages:1\nmessages:3\n"));
}
