//! The read-only commands on logs and reports, without a cluster.

use crate::changes::says;
use crate::host::{Answer, Tools, answer};

const LOG: &str = "Mar 12 03:10:01 a pacemaker-controld[1]: notice: Node b state is now lost
Mar 12 03:10:09 a pacemaker-controld[1]: notice: Peer b was terminated (reboot) by a on behalf of pacemaker-controld.1: OK
";

fn run(tools: &Tools, line: &str) -> Answer {
    answer(tools.command(&line.replace("systole ", concat!(env!("CARGO_BIN_EXE_systole"), " "))))
}

#[test]
fn a_log_is_read_from_a_file_or_a_pipe() {
    let tools = Tools::new();
    tools.write("text", LOG);
    for line in ["systole incidents text", "systole incidents <text", "tar -cz text | systole incidents -"] {
        let answer = run(&tools, line);
        says(&answer, 0, "b was lost");
        says(&answer, 0, "1 log (2 of 2 lines understood, 2 used)");
    }
    says(&run(&tools, "cut -c 17- text | systole incidents -"), 65, "no date and time");
    says(&run(&tools, "systole incidents text missing"), 66, "cannot read missing");
    says(&run(&tools, "TMPDIR=missing systole incidents - <text"), 66, "Set TMPDIR");
}

#[test]
fn a_killed_command_leaves_no_file() {
    let tools = Tools::new();
    tools.write("text", &LOG.repeat(20_000));
    // when `head` has ended, most of the archive has been read
    let script = "mkdir temporary; mkfifo pipe; tar -cf archive text; TMPDIR=temporary systole incidents pipe & \
        exec 3>pipe; head -c 3000000 archive >&3; ls -l /proc/$!/fd; kill -9 $!; wait; rmdir temporary";
    says(&run(&tools, script), 0, "/temporary/");
}

#[test]
fn a_reports_corosync_conf_gives_the_token_and_shows_a_leftover_node() {
    let tools = Tools::new();
    let nodes = [1, 2, 3].map(|id| format!("node {{\nname: n{id}\nnodeid: {id}\n}}\n")).concat();
    tools.write("corosync.conf", &format!("totem {{\ntoken: 5000\n}}\nnodelist {{\n{nodes}}}\n"));
    tools.write(
        "text",
        "node 1: n1\nnode 2: n2\nnode 3: n3\nnode 9: old\nprimitive pdu stonith:fence_x params pcmk_host_list=n1,n2,n3\n\
         primitive web ocf:pacemaker:Dummy op monitor interval=10\n",
    );
    let prepare = "mkdir report; mv corosync.conf report; cibadmin --empty >new.xml && CIB_file=new.xml systole apply text --force && \
        crm_simulate -x new.xml -S -q true -u n1 -u n2 -u n3 -d old -O report/cib.xml";
    says(&run(&tools, prepare), 0, "");
    for source in ["report", "report/cib.xml --corosync-conf report/corosync.conf"] {
        let out = run(&tools, &format!("systole survive -x {source}")).out;
        assert!(
            out.contains("token is 5000 ms")
                && out.contains("old is a leftover")
                && !out.contains("STAYS DOWN"),
            "{out}"
        );
    }
    let doctor = run(&tools, "systole doctor -x report");
    // a node that cannot be fenced blocks the next start of the cluster
    says(&doctor, 2, "[62] warning: old is a leftover");
    assert!(!doctor.out.contains("start old") && !doctor.out.contains("fence device for old"), "{doctor:#?}");
}

#[test]
fn a_report_with_only_an_empty_log_has_no_incidents_and_says_that_it_has_no_record() {
    for file in [
        ": >pacemaker.log",
        "echo hello >app.log.1",
        "echo '-- No entries --' >journalctl_--no-pager",
        "echo 'notice: no time' >messages",
        "echo hello | gzip | head -c 12 >syslog.2.gz",
        ": >ha-log.txt",
        ": >node1.jsonl",
        ": >cib.xml",
        ": >pe-input.last",
    ] {
        let tools = Tools::new();
        says(&run(&tools, &format!("mkdir -p r/n1 && (cd r/n1; {file}) && tar -czf r.tgz r")), 0, "");
        says(&run(&tools, "systole incidents r"), 0, "The source has no record");
        for source in ["r", "-x r.tgz", "- <r.tgz"] {
            let answer = run(&tools, &format!("systole incidents --json {source}"));
            for text in [r#""incidents": []"#, r#""from_ms": null"#, "what the cluster did: there is neither"]
            {
                says(&answer, 0, text);
            }
        }
    }
}

#[test]
fn a_source_that_is_not_a_report_is_refused() {
    let tools = Tools::new();
    says(&run(&tools, "mkdir r; touch r/other empty.log; systole incidents r"), 66, "contains no CIB");
    says(&run(&tools, "systole incidents empty.log"), 65, "contains no CIB");
    // this command takes any folder or archive
    says(&run(&tools, "tar -czf r.tgz r; systole crm history source r.tgz"), 0, "");
}

/// With a report in the folder `r`.
fn with_report() -> Tools {
    let tools = Tools::new();
    tools.write("text", LOG);
    let prepare = "mkdir r; mv text r; cibadmin --empty >new.xml && \
        echo 'primitive web ocf:pacemaker:Dummy' >web && CIB_file=new.xml systole apply web --force && \
        crm_simulate -x new.xml -S -q true -u a -O r/cib.xml";
    says(&run(&tools, prepare), 0, "");
    tools
}

#[test]
fn huge_sparse_files_in_a_report_are_skipped() {
    let tools = with_report();
    // more data than the limit of a header follows the hole
    let prepare = "truncate -s 1200G r/lastlog r/messages && seq 400000 >>r/lastlog && \
        for format in gnu pax; do tar --format=$format -Sczf $format r/lastlog r/messages r/text r/cib.xml; done && \
        tar -cf nested gnu";
    says(&run(&tools, prepare), 0, "");
    for source in ["r", "gnu", "pax", "nested"] {
        says(&run(&tools, &format!("systole incidents {source}")), 0, "b was lost");
        for command in ["why web", "status"] {
            let answer = run(&tools, &format!("systole {command} -x {source}"));
            assert!(answer.out.contains("web"), "{command} -x {source}: {answer:#?}");
        }
    }
    says(&run(&tools, "systole incidents gnu"), 0, "r/messages: it exceeds the limit of 4 GiB");
    says(&run(&tools, "gzip -d <gnu | head -c 1000000 >cut; systole incidents cut"), 65, "damaged");
    let bomb = "truncate -s 3T zeros; tar -c zeros | head -c 10240 >bomb; systole incidents bomb";
    says(&run(&tools, bomb), 65, "exceeds the limit");
}

#[test]
#[ignore = "takes long: cargo xtask soak runs it"]
fn a_hole_that_was_archived_as_zeros_is_skipped() {
    let script = "truncate -s 17G lastlog; \
        { tar -c lastlog | head -c 512; dd if=/dev/zero bs=1M count=17K; tar -c r; } | systole incidents -";
    says(&run(&with_report(), script), 0, "b was lost");
}
