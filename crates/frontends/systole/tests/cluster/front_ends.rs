//! The same edits through pcs, crm, `systole apply` and the console.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, Stdio};

use serde_json::{Value, json};

use self::Verdict::{Accepted, Refused, Warned};
use crate::changes::{CONFIGURATION, run, says};
use crate::host::{Host, none_wrong};

const AGENTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden/inputs/agents");

const BASE: &str = "property stonith-enabled=true enable-startup-probes=false
primitive power stonith:fence_sample params ip=pdu port=1
primitive ip ocf:sample:full params address=a op monitor interval=25s
group g ip";

#[derive(Debug, Clone, Copy, PartialEq)]
enum Verdict {
    Accepted,
    Warned,
    Refused,
}

struct Case {
    pcs: &'static str,
    /// For crm and apply.
    text: &'static str,
    wish: &'static str,
    /// An XPath that matches once the edit is made.
    result: &'static str,
    /// A word of every warning or error.
    reason: &'static str,
    /// Of pcs, crm, apply and the console.
    verdicts: [Verdict; 4],
}

const CASES: &[Case] = &[
    Case {
        pcs: "resource create x ocf:sample:plain --group g",
        text: "primitive x ocf:sample:plain\ngroup g ip x",
        wish: r#"{"do":"add","id":"x","agent":"ocf:sample:plain","group":"g"}"#,
        result: "//group/primitive[@id='x']",
        reason: "",
        verdicts: [Accepted, Accepted, Accepted, Accepted],
    },
    Case {
        pcs: "resource create x ocf:sample:promo promotable",
        text: "primitive x ocf:sample:promo\nclone x-clone x meta promotable=true",
        wish: r#"{"do":"add","id":"x","agent":"ocf:sample:promo","shape":"promotable"}"#,
        result: "//clone//nvpair[@name='promotable']",
        reason: "",
        verdicts: [Accepted, Accepted, Accepted, Accepted],
    },
    Case {
        pcs: "resource create x ocf:sample:full address=b promotable",
        text: "primitive x ocf:sample:full params address=b\nclone x-clone x meta promotable=true",
        wish: r#"{"do":"add","id":"x","agent":"ocf:sample:full","shape":"promotable","parameters":[["address","b"]]}"#,
        result: "//clone//nvpair[@name='promotable']",
        reason: "promot",
        verdicts: [Refused, Warned, Warned, Refused],
    },
    Case {
        pcs: "resource meta ip remote-node=node1 --force",
        text: "primitive ip ocf:sample:full params address=a op monitor interval=25s meta remote-node=node1",
        wish: r#"{"do":"set","of":"meta","id":"ip","values":[["remote-node","node1"]]}"#,
        result: "//nvpair[@name='remote-node']",
        reason: "name of a cluster node",
        verdicts: [Warned, Warned, Warned, Warned],
    },
    Case {
        pcs: "resource meta power target-role=Stopped",
        text: "primitive power stonith:fence_sample params ip=pdu port=1 meta target-role=Stopped",
        wish: r#"{"do":"set","of":"meta","id":"power","values":[["target-role","Stopped"]]}"#,
        result: "//nvpair[@value='Stopped']",
        reason: "fence",
        verdicts: [Warned, Accepted, Warned, Refused],
    },
    Case {
        pcs: "resource create x ocf:sample:full",
        text: "primitive x ocf:sample:full",
        wish: r#"{"do":"add","id":"x","agent":"ocf:sample:full"}"#,
        result: "//primitive[@id='x']",
        reason: "address",
        verdicts: [Refused, Refused, Warned, Refused],
    },
    Case {
        pcs: "resource create x ocf:sample:plain typo=1",
        text: "primitive x ocf:sample:plain params typo=1",
        wish: r#"{"do":"add","id":"x","agent":"ocf:sample:plain","parameters":[["typo","1"]]}"#,
        result: "//primitive[@id='x']",
        reason: "typo",
        verdicts: [Refused, Refused, Warned, Refused],
    },
    Case {
        pcs: "resource create x ocf:sample:full address=a",
        text: "primitive x ocf:sample:full params address=a",
        wish: r#"{"do":"add","id":"x","agent":"ocf:sample:full","parameters":[["address","a"]]}"#,
        result: "//primitive[@id='x']",
        reason: "address",
        verdicts: [Refused, Refused, Warned, Refused],
    },
    Case {
        pcs: "resource create x ocf:sample:absent",
        text: "primitive x ocf:sample:absent",
        wish: r#"{"do":"add","id":"x","agent":"ocf:sample:absent"}"#,
        result: "//primitive[@id='x']",
        reason: "absent",
        verdicts: [Refused, Refused, Warned, Warned],
    },
    Case {
        pcs: "resource op add ip stop timeout=20ms",
        text: "primitive ip ocf:sample:full params address=a op monitor interval=25s op stop timeout=20ms",
        wish: r#"{"do":"set-operations","resource":"ip","original":[],"operations":[{"name":"stop","values":[["timeout","20ms"]]}]}"#,
        result: "//op[@timeout='20ms']",
        reason: "20ms",
        verdicts: [Accepted, Warned, Warned, Warned],
    },
    Case {
        pcs: "resource op add ip monitor interval=25 role=Stopped",
        text: "primitive ip ocf:sample:full params address=a op monitor interval=25s op monitor interval=25 role=Stopped",
        wish: r#"{"do":"set-operations","resource":"ip","original":[],"operations":[{"name":"monitor","values":[["interval","25"],["role","Stopped"]]}]}"#,
        result: "//op[@role='Stopped']",
        reason: "interval",
        verdicts: [Refused, Refused, Refused, Refused],
    },
    Case {
        pcs: "resource group add g A",
        text: "group g ip A",
        wish: r#"{"do":"set-members","group":"g","members":["ip","A"]}"#,
        result: "//group/primitive[@id='A']",
        reason: "",
        verdicts: [Accepted, Accepted, Accepted, Accepted],
    },
    Case {
        pcs: "resource group add g ghost",
        text: "group g ip ghost",
        wish: r#"{"do":"set-members","group":"g","members":["ip","ghost"]}"#,
        result: "//primitive[@id='x']",
        reason: "ghost",
        verdicts: [Refused, Refused, Refused, Refused],
    },
    Case {
        pcs: "resource ban A node1",
        text: "location cli-ban-A-on-node1 A role=Started -inf: node1",
        wish: r#"{"do":"keep-off","resource":"A","node":"node1"}"#,
        result: "//rsc_location[@id='cli-ban-A-on-node1']",
        reason: "INFINITY",
        verdicts: [Warned, Accepted, Accepted, Accepted],
    },
    Case {
        pcs: "stonith disable power",
        text: "primitive power stonith:fence_sample params ip=pdu port=1 meta target-role=Stopped",
        wish: r#"{"do":"disable","resource":"power"}"#,
        result: "//nvpair[@value='Stopped']",
        reason: "fence",
        verdicts: [Refused, Accepted, Warned, Refused],
    },
];

/// A console on loopback, with a session.
struct Console {
    process: Child,
    address: String,
    headers: String,
}

impl Console {
    fn start(host: &Host) -> Console {
        let mut command =
            host.tools.command(concat!("exec ", env!("CARGO_BIN_EXE_systole"), " console --port 0"));
        let process = command.stdout(Stdio::piped()).spawn().unwrap();
        let mut console = Console { process, address: String::new(), headers: String::new() };
        let mut lines = BufReader::new(console.process.stdout.as_mut().unwrap()).lines().map(Result::unwrap);
        let link = lines.find(|line| line.contains("http://")).unwrap();
        console.address = link.split('/').nth(2).unwrap().to_owned();
        let (head, body) = console.post("/session", &json!({ "key": link.rsplit(['=', '#']).next() }));
        let cookie = head.split_once("set-cookie: ").unwrap().1.split(';').next().unwrap();
        console.headers = format!("cookie: {cookie}\r\nx-systole-key: {}\r\n", body["key"].as_str().unwrap());
        console
    }

    fn post(&self, path: &str, body: &Value) -> (String, Value) {
        let (Console { address, headers, .. }, body) = (self, body.to_string());
        let mut stream = TcpStream::connect(address).unwrap();
        let content =
            format!("content-type: application/json\r\ncontent-length: {}\r\n\r\n{body}", body.len());
        write!(stream, "POST {path} HTTP/1.1\r\nhost: {address}\r\nconnection: close\r\n{headers}{content}")
            .unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        let (head, body) = answer.split_once("\r\n\r\n").unwrap();
        (head.to_owned(), serde_json::from_str(body).unwrap())
    }

    fn edit(&self, wish: &str) -> (Verdict, String) {
        let wishes = json!([wish.parse::<Value>().unwrap()]);
        let (_, preview) = self.post("/data/preview", &wishes);
        let Some(notes) = preview["notes"].as_array() else { return (Refused, preview.to_string()) };
        let (_, done) = self.post("/data/apply", &json!({ "wishes": wishes, "promise": preview["promise"] }));
        (if notes.is_empty() { Accepted } else { Warned }, format!("{notes:?} {done}"))
    }
}

impl Drop for Console {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

#[test]
fn all_front_ends_make_and_check_the_same_edits() {
    let host = Host::start(CONFIGURATION);
    std::os::unix::fs::symlink(AGENTS, host.tools.path("agents")).unwrap();
    host.tools.write("edit", BASE);
    says(&run(&host, "SYSTOLE_AGENTS=$HOME/agents systole apply edit"), 0, "");
    let configuration = || host.run("cibadmin --query --scope configuration").out;
    let (base, console, mut wrong) = (configuration(), Console::start(&host), Vec::new());
    let command = |line: &str| {
        let answer = run(&host, &format!("SYSTOLE_AGENTS=$HOME/agents {line}"));
        // `apply` rightly notices that this test has taken its last edit back
        let text = answer.out
            + &String::from_iter(
                answer.err.split_inclusive('\n').filter(|it| !it.contains("this overwrites change")),
            );
        let accepted = if text.to_lowercase().contains("warning") { Warned } else { Accepted };
        (if answer.code == 0 { accepted } else { Refused }, text)
    };
    for case in CASES {
        host.tools.write("edit", case.text);
        let pcs = format!("pcs {}", case.pcs);
        let lines =
            [Some(&*pcs), Some("systole crm configure load update edit"), Some("systole apply edit"), None];
        for (line, expected) in lines.into_iter().zip(case.verdicts) {
            host.load(&base);
            let (verdict, text) = line.map_or_else(|| console.edit(case.wish), command);
            let has_effect = match verdict {
                Refused => configuration() != base,
                _ => host.run(&format!("cibadmin --query --xpath \"{}\"", case.result)).code == 0,
            };
            let is_explained = verdict == Accepted || text.contains(case.reason);
            if verdict != expected || !is_explained || has_effect == (verdict == Refused) {
                let name = line.unwrap_or("console");
                wrong.push(format!("{pcs}, by {name}: {verdict:?}, effect: {has_effect}\n{text}"));
            }
        }
    }
    none_wrong(wrong);
}

#[test]
fn the_console_covers_members_and_warns_of_a_lost_guard() {
    let host = Host::start(CONFIGURATION);
    let setup = "pcs resource group add g A && pcs resource meta A maintenance=false \
                 && pcs constraint location add drbd-fence-g g node1 -- -INFINITY";
    says(&run(&host, setup), 0, "");
    let console = Console::start(&host);
    console.edit(r#"{"do":"hands-off","resource":"g","on":true}"#);
    says(&run(&host, "crm_mon --output-as=xml -r | grep 'resource id=.A'"), 0, r#"maintenance="true""#);
    console.edit(r#"{"do":"hands-off","resource":"g","on":false}"#);
    says(&run(&host, "systole maintenance list"), 0, "Nothing is in maintenance");
    let (_, notes) = console.edit(r#"{"do":"remove","id":"drbd-fence-g"}"#);
    assert_eq!(notes.matches("risk of data loss: location constraint drbd-fence-g").count(), 1, "{notes}");
    assert!(!host.cib().contains("drbd-fence-g"));
}

#[test]
fn pcs_removes_the_last_fence_device_only_by_force() {
    let host = Host::start(CONFIGURATION);
    let device = |id| format!("<primitive id='{id}' class='stonith' type='fence_sample'/>");
    let setup =
        format!("cibadmin -C -o resources -X \"<resources>{}{}</resources>\"", device("a"), device("b"));
    says(&run(&host, &setup), 0, "");
    let refusal = "no enabled means to fence";
    for command in ["stonith delete a b", "stonith disable a b", "resource safe-disable a b"] {
        says(&run(&host, &format!("pcs {command} 2>&1")), 1, refusal);
    }
    says(&run(&host, "pcs stonith disable a && pcs resource group add g b"), 0, "");
    says(&run(&host, "pcs resource disable g 2>&1"), 0, refusal);
    says(&run(&host, "pcs resource enable g && pcs stonith disable b --force 2>&1"), 0, refusal);
}

#[test]
fn a_conflict_is_reported_by_the_change_that_causes_it_and_later_by_doctor() {
    let host = Host::start(CONFIGURATION);
    let conflict = "'node1' is also the name of a cluster node";
    says(&run(&host, "crm_resource -r A --meta -p remote-node -v node1 2>&1"), 0, conflict);
    let later = run(&host, "pcs resource meta A priority=1");
    assert_eq!((later.code, later.err.contains(conflict)), (0, false), "{}", later.err);
    says(&run(&host, "systole doctor | grep '^.41'"), 0, conflict);
}

#[test]
fn all_front_ends_warn_once_of_a_change_that_is_not_stored() {
    const WARNING: &str = "the change is in effect, but is not stored on this node";
    let host = Host::start(CONFIGURATION);
    says(&run(&host, "rm node/cib/cib.last && mkdir node/cib/cib.last"), 0, "");
    host.tools.write("edit", "property batch-limit=3");
    for line in [
        "cibadmin --create --scope resources --xml-text '<primitive id=\"N\" class=\"ocf\" provider=\"pacemaker\" type=\"Dummy\"/>'",
        "crm_attribute --node node1 --name note --update 1",
        "crm_resource --resource A --meta --set-parameter priority --parameter-value 1",
        "pcs resource delete N",
        "pcs node standby node1",
        "systole crm configure property batch-limit=2",
        "systole apply edit",
        "systole undo 4",
    ] {
        let answer = run(&host, line);
        assert_eq!((answer.code, answer.err.matches(WARNING).count()), (0, 1), "{line}: {answer:#?}");
    }
    for line in [
        "crm_attribute --node node1 --lifetime reboot --name note --update 1",
        "pcs resource disable A --dry-run",
    ] {
        let answer = run(&host, line);
        assert!(answer.code == 0 && !answer.err.contains(WARNING), "{line}: {answer:#?}");
    }
    let (_, text) = Console::start(&host).edit(r#"{"do":"disable","resource":"A"}"#);
    assert!(text.contains(WARNING), "{text}");
}
