//! `systole doctor` on saved CIBs: each printed command cures its finding and nothing else, and all commands agree on quorum and
//! fencing.

use serde_json::Value;

use crate::changes::{CONFIGURATION, run, says};
use crate::host::{Answer, Host, Tools, answer};

const BASE: &str =
    "node 1: node1\nnode 2: node2\nprimitive pdu stonith:fence_x params pcmk_host_list=\"node1 node2\"";

/// A saved cluster of two nodes that has started what this text in the crm language defines.
pub struct Saved(Tools);

impl Saved {
    pub fn new(delay: &str, text: &str) -> Saved {
        let saved = Saved(Tools::new());
        let text = text.replace("DUMMY", "ocf:pacemaker:Dummy op monitor interval=10").replace("; ", "\n");
        saved.0.write("text", &format!("{BASE} {delay}\n{text}\n"));
        let start = "CIB_file= cibadmin --empty >cib.xml && systole apply text --force && \
            crm_simulate -x cib.xml -S -q true -u node1 -u node2 -O new.xml && mv new.xml cib.xml";
        says(&saved.run(start), 0, "");
        saved
    }

    pub fn run(&self, line: &str) -> Answer {
        let program = concat!(env!("CARGO_BIN_EXE_systole"), " ");
        answer(self.0.command(&format!("export CIB_file=cib.xml; {}", line.replace("systole ", program))))
    }

    /// Number and command, without the notes and the untested fencing.
    fn findings(&self) -> Vec<(u64, String)> {
        let all: Vec<Value> =
            serde_json::from_str(&self.run("systole doctor --json --except 12 --except 5").out).unwrap();
        all.iter()
            .map(|it| (it["number"].as_u64().unwrap(), it["command"].as_str().unwrap().to_owned()))
            .collect()
    }
}

pub const DELAY: &str = "pcmk_delay_max=15s";

const DRBD: &str =
    "primitive disk ocf:linbit:drbd op monitor interval=10 op monitor interval=11 role=Promoted";

#[test]
fn each_printed_command_cures_its_finding() {
    let mount =
        "primitive fs Filesystem params device=/dev/drbd0 directory=/d fstype=xfs op monitor interval=10";
    for (number, text) in [
        (32, "primitive a ocf:pacemaker:Dummy".to_owned()),
        (32, "primitive a DUMMY enabled=false on-fail=block".to_owned()),
        (32, "primitive a ocf:pacemaker:Dummy op monitor interval=30 role=Promoted".to_owned()),
        (34, "primitive a DUMMY; location l a 50: node1".to_owned()),
        (34, "primitive a DUMMY; location l a inf: node1".to_owned()),
        (35, "primitive a DUMMY; primitive b DUMMY; order o a b".to_owned()),
        (38, format!("{DRBD}; clone disks disk meta promotable=true")),
        (
            39,
            format!(
                "{DRBD}; clone disks disk meta promotable=true notify=true target-role=Stopped; {mount} meta target-role=Stopped; \
                 colocation c inf: fs disks:Promoted"
            ),
        ),
        (42, "primitive a DUMMY; primitive ip IPaddr2 params ip=192.0.2.1 op monitor interval=10".to_owned()),
    ] {
        let saved = Saved::new(DELAY, &text);
        let before = saved.findings();
        let (_, command) =
            before.iter().find(|it| it.0 == number).unwrap_or_else(|| panic!("{text}: {before:?}"));
        says(&saved.run(command), 0, "");
        let others = Vec::from_iter(before.iter().filter(|it| it.0 != number).cloned());
        // a move that the fix has caused is pending
        assert_eq!(
            Vec::from_iter(saved.findings().into_iter().filter(|it| it.0 != 6)),
            others,
            "{text}: {command}"
        );
        assert_eq!(saved.run("grep -c on-fail cib.xml").out != "0\n", text.contains("on-fail"), "{command}");
    }
}

#[test]
fn a_stickiness_outweighs_the_preference_that_it_is_advised_for() {
    let saved = Saved::new(DELAY, "primitive a DUMMY; location l a inf: node1");
    says(&saved.run(&saved.findings()[0].1), 0, "");
    let away = "pcs node standby node1 && crm_simulate -x cib.xml -S -O new.xml && mv new.xml cib.xml && pcs node unstandby node1";
    says(
        &saved.run(&format!(
            "{away} && crm_simulate -x cib.xml -S -O new.xml && CIB_file=new.xml crm_resource -W -r a"
        )),
        0,
        "running on: node2",
    );
}

#[test]
fn what_belongs_to_one_host_raises_no_alarm() {
    let saved = Saved::new(
        DELAY,
        "primitive a DUMMY; primitive b DUMMY; location x a -inf: node1; location y b -inf: node2; order o a b symmetrical=false",
    );
    assert_eq!(saved.findings(), []);
    let alone = Saved::new("pcmk_delay_base=node1:15s", "primitive a DUMMY; location x a -inf: node1");
    says(&alone.run("systole survive"), 0, "a is bound to its host on purpose");
}

#[test]
fn a_finding_is_accepted_for_one_resource() {
    let saved = Saved::new(DELAY, "primitive a ocf:pacemaker:Dummy; primitive b ocf:pacemaker:Dummy");
    says(&saved.run("systole verify a --accept 32"), 0, "accepted");
    assert_eq!(saved.findings(), [(32, "pcs resource op add b monitor interval=30s".to_owned())]);
    says(&saved.run("systole verify c --accept 32"), 105, "there is no resource 'c'");
}

#[test]
fn doctor_and_survive_agree_on_the_fence_race() {
    for (delay, is_race) in [
        ("", true),
        ("pcmk_delay_max=1s", true),
        ("pcmk_delay_base=5s", true),
        ("pcmk_delay_base=\"node1:1s;node2:0s\"", true),
        ("pcmk_delay_base=node1:5s", false),
        (DELAY, false),
    ] {
        let saved = Saved::new(delay, "primitive a DUMMY");
        let verdicts = || {
            (
                saved.findings().iter().any(|it| it.0 == 21),
                saved.run("systole survive").out.contains("both may go down"),
            )
        };
        assert_eq!(verdicts(), (is_race, is_race), "{delay}");
        if let Some((_, command)) = saved.findings().iter().find(|it| it.0 == 21) {
            says(&saved.run(&format!("{command} --force")), 0, "");
            assert_eq!(verdicts(), (false, false), "{delay}: {command}");
        }
    }
}

#[test]
fn a_device_that_switches_nothing_off_is_no_fencing() {
    let saved = Saved::new(DELAY, "primitive a DUMMY");
    says(
        &saved.run("sed -i s/fence_x/fence_heuristics_ping/ cib.xml; systole status"),
        0,
        "node1 cannot be fenced",
    );
}

#[test]
fn apply_warns_of_a_value_that_was_changed_since() {
    let host = Host::start(CONFIGURATION);
    let apply = |text: &str| run(&host, &format!("echo 'node 1: node1 attributes {text}' | systole apply -"));
    assert_eq!(apply("site=a own-guard=0").err, "");
    assert_eq!(apply("site=b own-guard=0").err, "");
    says(&run(&host, "crm_attribute -N node1 -n site -v c"), 0, "");
    says(&apply("site=b own-guard=0"), 0, "this overwrites change");
    says(
        &run(&host, "pcs property set 'agent-values=x own-*'; crm_attribute -N node1 -n own-guard -v 1"),
        0,
        "",
    );
    says(&apply("site=b own-guard=0"), 0, "own-guard is left unchanged");
    says(&apply("site=b drbd-fenced_r0=0"), 0, "written by DRBD's fence-peer handler");
}

#[test]
fn a_bound_service_has_a_failover_state_but_is_no_finding() {
    let text = "primitive a DUMMY; location l a -inf: node2; primitive b DUMMY meta accepted-findings=bound; \
        colocation c inf: b a; primitive free DUMMY meta accepted-findings=bound";
    let saved = Saved::new(DELAY, text);
    let json = |line| serde_json::from_str::<Value>(&saved.run(line).out).unwrap();
    let (status, metrics) = (json("systole status --json"), saved.run("systole metrics").out);
    for (id, is_blocked) in [("a", true), ("b", true), ("free", false)] {
        let service = status["services"].as_array().unwrap().iter().find(|it| it["id"] == id).unwrap();
        let state = service["failover"]["state"].as_str().unwrap();
        assert!(service["bound_to"].is_string() && (state == "blocked") == is_blocked, "{service}");
        for series in [
            format!("failover{{service=\"{id}\",state=\"{state}\"}} 1"),
            format!("bound{{service=\"{id}\"}} 1"),
        ] {
            assert!(metrics.contains(&series), "{series}: {metrics}");
        }
    }
    assert!(json("systole why a --json").to_string().contains(r#""state":"blocked""#));
    assert!(status["can_fail_over"] != false && metrics.contains("systole_failover_blocked 0"), "{status}");
}

#[test]
fn only_a_successful_operation_asks_for_a_longer_timeout() {
    let saved = Saved::new(DELAY, "primitive a DUMMY");
    for (code, is_advised) in [(0, true), (1, false)] {
        let entry = format!("<lrm_rsc_op id=\"a_last_0\" exec-time=\"19000\" rc-code=\"{code}\"/>");
        let path = "//lrm_resource[@id='a']/*[@operation='start']";
        says(&saved.run(&format!("cibadmin --modify --xpath \"{path}\" --xml-text '{entry}'")), 0, "");
        assert_eq!(saved.findings().iter().any(|it| it.0 == 33), is_advised);
    }
}

#[test]
fn the_status_fits_a_terminal_and_shows_trouble_first() {
    let many = String::from_iter(
        (0..60).map(|it| format!("primitive a-service-with-a-very-long-name-that-needs-room-{it} DUMMY; ")),
    );
    let site = "primitive ip IPaddr2 params ip=192.0.2.1; primitive web DUMMY; group site ip web";
    let saved = Saved::new(DELAY, &format!("{many}{site}; location nowhere site rule -inf: defined #uname"));
    let terminal = |options: &str| {
        saved.run(&format!(
            "NO_COLOR=1 script -qec 'stty cols 80 rows 24; systole status {options}' /dev/null"
        ))
    };
    let screen = terminal("--exit-code");
    says(&screen, 1, "CRITICAL: site is down");
    let lines = Vec::from_iter(screen.out.lines());
    assert!(lines.len() <= 22 && lines.iter().all(|it| it.len() <= 80), "{}", screen.out);
    assert_eq!(Vec::from_iter(lines[3].split_whitespace()), ["site", "down", "-", "192.0.2.1", "-"]);
    assert_eq!(screen.out.matches("constraint nowhere keeps").count(), 1, "{}", screen.out);
    for full in [terminal("--full"), terminal("-A"), saved.run("systole status")] {
        says(&full, 0, "Full List of Resources");
    }
    assert_eq!(saved.run("LINES= systole status --brief").out.matches("\na-service").count(), 60);
}

#[test]
fn an_address_without_a_carrier_takes_its_group_down() {
    let text =
        "primitive ip IPaddr2 params ip=192.0.2.1 op monitor interval=10; primitive a DUMMY; group g ip a";
    let saved = Saved::new(DELAY, text);
    let offer = || offer(&saved, 45);
    says(&saved.run("systole survive --json"), 0, "no address follows its link");
    says(&saved.run(&offer().unwrap()), 0, "");
    says(&saved.run("systole survive --json"), 0, "\"carrier\"");
    assert_eq!(offer(), None);
    says(&saved.run("systole status --exit-code"), 0, "");
    let lose = "crm_attribute -N $(crm_resource -W -Q -r ip) -l reboot -n systole-link-ip -v down";
    says(&saved.run(&format!("{lose} && systole status --exit-code")), 1, "the link of ip has no carrier");
    says(&saved.run("systole service list | grep ' down '"), 0, "g  ");
}

/// The command of a finding, whatever its severity.
fn offer(saved: &Saved, number: u64) -> Option<String> {
    let all: Vec<Value> = serde_json::from_str(&saved.run("systole doctor --json").out).unwrap();
    all.iter().find(|it| it["number"] == number).map(|it| it["command"].as_str().unwrap().to_owned())
}

#[test]
fn only_the_gateway_of_service_add_changes_what_survive_tests_and_it_hides_no_offer() {
    let with_ping = |name: &str| {
        let address =
            |id, last| format!("primitive {id} IPaddr2 params ip=192.0.2.{last} op monitor interval=10");
        let ping =
            format!("primitive p ocf:pacemaker:ping params name={name} op monitor interval=10; clone c p");
        let rule = format!("location l a rule 100: not_defined {name} or {name} ne 0");
        Saved::new(DELAY, &[address("a", 1), address("b", 2), ping, rule].join("; "))
    };
    let (own, gateway) = (with_ping("pingd"), with_ping("systole-gateway-a"));
    says(&own.run("systole survive --json"), 0, "no address follows its link");
    says(&gateway.run("systole survive"), 3, "b does not follow its link");
    assert_eq!([offer(&own, 45).is_some(), offer(&gateway, 45).is_some()], [false, true]);
}

#[test]
fn doctor_names_a_group_whose_check_leaves_units_out() {
    let (check, monitor) = ("meta service-check=tcp:80", "op monitor interval=10s timeout=100s");
    for (web, group, number) in [
        (check, "web php".to_owned(), 66),
        (check, "php web".to_owned(), 67),
        ("", format!("web php {check}"), 66),
    ] {
        let units = format!("primitive web systemd:web {monitor} {web}\nprimitive php systemd:php {monitor}");
        let saved = Saved::new(DELAY, &format!("{units}\ngroup site {group}"));
        says(&saved.run(&offer(&saved, number).unwrap()), 0, "");
        says(&saved.run("systole crm configure show"), 0, "service-check-scope=group");
        assert_eq!([offer(&saved, 66), offer(&saved, 67)], [None, None]);
    }
}

#[test]
fn doctor_offers_a_shorter_interval_for_a_service_check() {
    let unit = "primitive a systemd:a op monitor interval=10s timeout=100s";
    assert_eq!(offer(&Saved::new(DELAY, unit), 58), None);
    let saved = Saved::new(DELAY, &format!("{unit} meta service-check=tcp:80"));
    says(&saved.run(&offer(&saved, 58).unwrap()), 0, "");
    says(&saved.run("systole crm configure show a"), 0, "interval=1s timeout=100s");
    assert_eq!(offer(&saved, 58), None);
}
