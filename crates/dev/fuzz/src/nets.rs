//! Clusters made up around constraints: nets of colocations and orderings in all directions, with scores at and
//! beside every bound. What they ask for may be nonsense; the plan must end soon and need little.

use std::fmt::Write;

use random::Random;

/// Scores at and beside bounds, and such whose products are.
const SCORES: &[&str] = &[
    "0",
    "1",
    "-1",
    "2",
    "-2",
    "100",
    "-100",
    "988",
    "-988",
    "1000",
    "-1000",
    "499999",
    "500000",
    "-500001",
    "999997",
    "999998",
    "-999998",
    "999999",
    "-999999",
    "1000000",
    "-1000000",
    "1000001",
    "-1000001",
    "INFINITY",
    "-INFINITY",
    "2147483647",
    "99999999999999999999",
    "-99999999999999999999",
];

/// The resources of most clusters, and of the few large ones.
const FEW: usize = 12;
const MANY: usize = 150;

/// A cluster as an administrator could never have meant it, but valid.
pub fn cluster(random: &mut Random) -> String {
    let nodes = 1 + random.below(6);
    let most = if random.below(20) == 0 { MANY } else { FEW };
    let count = 2 + random.below(most);
    let constraints = random.below(3 * count);
    let (mut resources, mut rules) = (String::new(), String::new());
    (0..count).for_each(|number| resource(random, number, &mut resources));
    (0..constraints).for_each(|number| constraint(random, number, count, nodes, &mut rules));
    let configured: String = (1..=nodes).map(|id| format!("<node id='{id}' uname='n{id}'/>")).collect();
    let states: String = (1..=nodes).map(|id| state(random, id, count)).collect();
    format!(
        "<cib crm_feature_set='3.16.1' validate-with='pacemaker-3.9' epoch='1' num_updates='0' admin_epoch='0' \
         have-quorum='1'><configuration><crm_config><cluster_property_set id='o'><nvpair id='o-f' \
         name='stonith-enabled' value='false'/></cluster_property_set></crm_config><nodes>{configured}</nodes>\
         <resources>{resources}</resources><constraints>{rules}</constraints></configuration>\
         <status>{states}</status></cib>"
    )
}

fn score<'s>(random: &mut Random) -> &'s str {
    random.pick(SCORES).copied().unwrap_or("0")
}

fn primitive(id: &str, meta: &str) -> String {
    format!("<primitive id='{id}' class='ocf' provider='pacemaker' type='Stateful'>{meta}</primitive>")
}

fn resource(random: &mut Random, number: usize, out: &mut String) {
    let id = format!("r{number}");
    let mut pairs = String::new();
    for name in ["resource-stickiness", "priority"] {
        if random.below(3) == 0 {
            let _ = write!(pairs, "<nvpair id='{id}-{name}' name='{name}' value='{}'/>", score(random));
        }
    }
    let meta = |more: &str| format!("<meta_attributes id='{id}-m'>{pairs}{more}</meta_attributes>");
    let flag = |name: &str| format!("<nvpair id='{id}-{name}' name='{name}' value='true'/>");
    let _ = match random.below(8) {
        0 => {
            let members: String = (0..3).map(|at| primitive(&format!("{id}-{at}"), "")).collect();
            write!(out, "<group id='{id}'>{}{members}</group>", meta(""))
        }
        1 => write!(
            out,
            "<clone id='{id}'>{}{}</clone>",
            meta(&flag("interleave")),
            primitive(&(id.clone() + "-p"), "")
        ),
        2 => write!(
            out,
            "<clone id='{id}'>{}{}</clone>",
            meta(&flag("promotable")),
            primitive(&(id.clone() + "-p"), "")
        ),
        _ => write!(out, "{}", primitive(&id, &meta(""))),
    };
}

fn constraint(random: &mut Random, number: usize, count: usize, nodes: usize, out: &mut String) {
    let (one, other) = (random.below(count), random.below(count));
    let score = score(random);
    let _ = match random.below(10) {
        0 | 1 => write!(
            out,
            "<rsc_location id='l{number}' rsc='r{one}' node='n{}' score='{score}'/>",
            1 + random.below(nodes)
        ),
        2 | 3 => {
            let kind = random.pick(&["Mandatory", "Optional", "Serialize"]).unwrap_or(&"Mandatory");
            write!(out, "<rsc_order id='o{number}' first='r{one}' then='r{other}' kind='{kind}'/>")
        }
        4 => {
            let members: String = (0..count)
                .filter(|_| random.below(2) == 0)
                .map(|member| format!("<resource_ref id='r{member}'/>"))
                .collect();
            write!(
                out,
                "<rsc_colocation id='s{number}' score='{score}'><resource_set id='s{number}-s'>\
                 <resource_ref id='r{one}'/>{}</resource_set></rsc_colocation>",
                members.replace(&format!("<resource_ref id='r{one}'/>"), "")
            )
        }
        _ => write!(out, "<rsc_colocation id='c{number}' rsc='r{one}' with-rsc='r{other}' score='{score}'/>"),
    };
}

/// The status of a node that runs some of the primitives.
fn state(random: &mut Random, node: usize, count: usize) -> String {
    let mut histories = String::new();
    for number in 0..count {
        let Some(code) = [Some(0), Some(0), Some(7), Some(1)].get(random.below(16)).copied().flatten() else {
            continue;
        };
        let _ = write!(
            histories,
            "<lrm_resource id='r{number}' class='ocf' provider='pacemaker' type='Stateful'><lrm_rsc_op \
             id='r{number}_last_0' operation_key='r{number}_monitor_0' operation='monitor' call-id='{number}' \
             transition-key='{number}:1:7:00000000-0000-4000-8000-000000000000' rc-code='{code}' op-status='0' \
             interval='0'/></lrm_resource>"
        );
    }
    format!(
        "<node_state id='{node}' uname='n{node}' in_ccm='true' crmd='online' join='member' expected='member'>\
         <lrm id='{node}'><lrm_resources>{histories}</lrm_resources></lrm></node_state>"
    )
}
