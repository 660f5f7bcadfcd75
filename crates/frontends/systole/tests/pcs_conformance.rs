//! Plays the command lines of `../shared/conformance/pcs` with the runner that comes with them. It compares exit code, CIB and
//! both outputs with the recorded answers of Debian's pcs; its option `--show REGEX` prints both sides.

use std::process::Command;

test_data::needs_shared!(
    "needs ../shared: recorded answers of pcs",
    program = "python3",
    #[test]
    fn only_the_listed_command_lines_differ() {
        let total = test_data::read(&test_data::shared("conformance/pcs/cases.jsonl")).lines().count();
        let output = Command::new("python3")
            .arg("-B")
            .arg(test_data::shared("conformance/pcs/run_cases.py"))
            // the answers were recorded without a corosync.conf; with another socket, `pcs config` ignores the host's
            .args(["--failing", "--bin"])
            .arg(format!("/usr/bin/env SYSTOLE_SOCKET=/nonexistent {} pcs", env!("CARGO_BIN_EXE_systole")))
            .output()
            .expect("python3 is installed");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let report = String::from_utf8(output.stdout).unwrap();
        let found: Vec<String> = report
            .lines()
            .map(|line| line.split_whitespace().collect::<Vec<_>>())
            .filter(|words| words.get(2) == Some(&"pcs"))
            .map(|words| words.join(" "))
            .collect();
        assert!(report.ends_with(&format!("\n{} of {total}\n", total - found.len())), "{report}");
        test_data::assert_known_differences(&found, include_str!("pcs-differences.txt"));
    }
);
