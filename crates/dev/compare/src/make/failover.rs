//! Ordinary running clusters just after one event. The other generators rarely reach a promotion or a live migration.

use random::Random;

use super::NOW;
use super::resources::NO_PARAMETERS;

const CONSTRAINTS: [&str; 7] = [
    r#"rsc_colocation rsc="web" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY""#,
    r#"rsc_colocation rsc="vm" with-rsc="web" score="-200""#,
    r#"rsc_colocation rsc="vm" with-rsc="db-clone" score="INFINITY""#,
    r#"rsc_order first="db-clone" first-action="promote" then="web" then-action="start""#,
    r#"rsc_order first="db-clone" then="vm""#,
    r#"rsc_location rsc="vm" node="node2" score="150""#,
    r#"rsc_location rsc="db-clone" role="Promoted" node="node2" score="150""#,
];

/// What has happened to node1, which runs everything.
#[derive(Clone, Copy, PartialEq)]
enum Event {
    None,
    Standby,
    Shutdown,
    Lost,
    Failed(&'static str),
}

/// A promotable database, a group, and a virtual machine that can migrate.
pub fn document(seed: u64) -> String {
    let random = &mut Random::new(seed);
    let event = *random.choose(&[
        Event::None,
        Event::Standby,
        Event::Shutdown,
        Event::Lost,
        Event::Failed("db"),
        Event::Failed("ip"),
    ]);
    let (mut nodes, mut status, mut constraints) = (String::new(), String::new(), String::new());
    for node in 1..=random.count(2, 3) {
        nodes += &format!("<node id=\"{node}\" uname=\"node{node}\"/>\n");
        status += &node_state(random, node, if node == 1 { event } else { Event::None });
    }
    for (number, constraint) in CONSTRAINTS.iter().enumerate().filter(|_| random.chance(45)) {
        constraints += &format!("<{constraint} id=\"c{number}\"/>\n");
    }
    let clone = pairs(
        "db",
        &[
            ("promotable", "true"),
            ("promoted-max", random.word(&["1", "1", "2"])),
            ("notify", random.word(&["true", "false"])),
            ("ordered", random.word(&["true", "false", "false"])),
        ],
    );
    let defaults = pairs(
        "defaults",
        &[
            ("resource-stickiness", random.word(&["0", "1", "100"])),
            ("migration-threshold", random.word(&["1", "3"])),
        ],
    );
    let on_fail = random.word(&["restart", "demote"]);
    let [db, ip, app, vm] = ["db", "ip", "app", "vm"].map(agent);
    format!(
        r#"<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="1" admin_epoch="0" have-quorum="1" dc-uuid="2" execution-date="{NOW}">
<configuration><crm_config/><nodes>{nodes}</nodes><resources>
<primitive id="power" class="stonith" type="fence_dummy"/>
<clone id="db-clone"><meta_attributes id="db-meta">{clone}</meta_attributes><primitive {db}><operations>
<op id="db-10" name="monitor" interval="10s" role="Promoted" on-fail="{on_fail}"/>
<op id="db-11" name="monitor" interval="11s" role="Unpromoted"/></operations></primitive></clone>
<group id="web"><primitive {ip}><operations><op id="ip-10" name="monitor" interval="10s"/></operations></primitive>
<primitive {app}/></group>
<primitive {vm}><meta_attributes id="vm-meta"><nvpair id="live" name="allow-migrate" value="true"/></meta_attributes></primitive>
</resources><constraints>{constraints}</constraints>
<rsc_defaults><meta_attributes id="defaults">{defaults}</meta_attributes></rsc_defaults>
</configuration><status>{status}</status></cib>
"#
    )
}

fn node_state(random: &mut Random, node: usize, event: Event) -> String {
    let id = format!("status{node}");
    let score = ("master-db", random.word(&["5", "10", "1000"]));
    let attributes = match event {
        Event::Standby => pairs(&id, &[score, ("standby", "on")]),
        Event::Shutdown => pairs(&id, &[score, ("shutdown", &NOW.to_string())]),
        Event::Failed(resource) => {
            pairs(&id, &[score, (&format!("fail-count-{resource}#monitor_10000"), "1")])
        }
        Event::None | Event::Lost => pairs(&id, &[score]),
    };
    let membership = match event {
        Event::Lost => r#"in_ccm="false" crmd="offline" join="down""#,
        _ => r#"in_ccm="true" crmd="online" join="member""#,
    };
    let histories = ["db", "ip", "app", "vm"].map(|resource| history(resource, node, event)).concat();
    format!(
        r#"<node_state id="{node}" uname="node{node}" {membership} expected="member">
<transient_attributes id="{node}"><instance_attributes id="{id}">{attributes}</instance_attributes></transient_attributes>
<lrm id="{node}"><lrm_resources>{histories}</lrm_resources></lrm></node_state>
"#
    )
}

fn history(resource: &'static str, node: usize, event: Event) -> String {
    let entry = |name: &str, call: u32, task: &str, interval: u32, expected: u8, code: u8| {
        let key = format!("{call}:1:{expected}:00000000-0000-0000-0000-000000000000");
        format!(
            r#"<lrm_rsc_op id="{resource}_{name}_0" operation_key="{resource}_{task}_{interval}" operation="{task}" interval="{interval}"
 call-id="{call}" rc-code="{code}" op-status="0" transition-key="{key}" transition-magic="0:{code};{key}" on_node="node{node}"
 last-rc-change="{NOW}" op-digest="{NO_PARAMETERS}"/>"#
        )
    };
    let mut entries = match (resource, node) {
        ("db", 1) => entry("last", 1, "promote", 0, 0, 0),
        ("db", _) | (_, 1) => entry("last", 1, "start", 0, 0, 0),
        _ => entry("last", 1, "monitor", 0, 7, 7),
    };
    if event == Event::Failed(resource) {
        let (expected, code) = if resource == "db" { (8, 9) } else { (0, 1) };
        entries += &entry("last_failure", 2, "monitor", 10_000, expected, code);
    }
    format!("<lrm_resource {}>{entries}</lrm_resource>\n", agent(resource))
}

fn agent(resource: &str) -> String {
    let kind = if resource == "db" { "Stateful" } else { "Dummy" };
    format!(r#"id="{resource}" class="ocf" provider="pacemaker" type="{kind}""#)
}

fn pairs(id: &str, pairs: &[(&str, &str)]) -> String {
    let numbered = pairs.iter().enumerate();
    numbered
        .map(|(number, (name, value))| {
            format!(r#"<nvpair id="{id}-{number}" name="{name}" value="{value}"/>"#)
        })
        .collect()
}
