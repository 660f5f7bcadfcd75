//! Small clusters of two nodes, from pieces of XML.

use cib::Cib;
use cib::iso8601::Zone;
use view::health::{Health, assess};
use view::why::{Facts, ResourceWhy, Why, prospect, why_live};

pub const A: &str = r#"<primitive id="A" class="ocf" provider="pacemaker" type="Dummy"/>"#;
const UP: &str = r#"in_ccm="true" crmd="online" join="member" expected="member""#;
pub const DOWN: &str = r#"in_ccm="false" crmd="offline" join="down" expected="down""#;
pub const LOST: &str = r#"in_ccm="false" crmd="offline" join="down" expected="member""#;

/// When it is asked, in epoch seconds.
const NOW: i64 = 1_000_000;

/// A cluster of two nodes.
pub struct Case {
    pub options: String,
    pub resources: String,
    pub constraints: String,
    /// The content of `rsc_defaults`.
    pub defaults: String,
    /// What the configuration says of the nodes.
    pub nodes: [String; 2],
    /// Their membership.
    pub members: [&'static str; 2],
    /// What their status holds.
    pub states: [String; 2],
    pub tickets: String,
    pub quorum: u8,
    pub facts: Facts,
}

impl Default for Case {
    fn default() -> Case {
        Case {
            options: pairs("o", &[("stonith-enabled", "false")]),
            resources: A.to_owned(),
            constraints: String::new(),
            defaults: String::new(),
            nodes: Default::default(),
            members: [UP, UP],
            states: Default::default(),
            tickets: String::new(),
            quorum: 1,
            facts: Facts::default(),
        }
    }
}

impl Case {
    pub fn why(&self, id: &str) -> Option<Why> {
        why_live(&self.cib(), Zone::UTC.at(NOW).into(), id, None, &self.facts)
    }

    pub fn health(&self) -> Health {
        assess(&self.cib(), Zone::UTC.at(NOW).into(), &self.facts)
    }

    pub fn problems(&self) -> Vec<view::findings::Problem> {
        let configuration = &change::Configuration::new(xml::Document::parse(&self.text()).unwrap());
        let (cib, health, now) = (&self.cib(), &self.health(), Zone::UTC.at(NOW).into());
        view::findings::problems(view::findings::Cluster {
            configuration,
            cib,
            health,
            now,
            has_status: true,
        })
    }

    pub fn is_solved_without_obstacles(&self, part: &ResourceWhy) -> bool {
        prospect(&self.cib(), Zone::UTC.at(NOW).into(), &[part.id.clone()].into(), &part.obstacles).is_some()
    }

    fn cib(&self) -> Cib {
        Cib::from_document(&xml::Document::parse(&self.text()).unwrap()).0
    }

    fn text(&self) -> String {
        let Case { options, resources, constraints, defaults, tickets, quorum, .. } = self;
        let node =
            |at: usize| format!(r#"<node id="{0}" uname="node{0}">{1}</node>"#, at + 1, self.nodes[at]);
        let state = |at: usize| {
            let (member, inside) = (self.members[at], &self.states[at]);
            format!(r#"<node_state id="{0}" uname="node{0}" {member}>{inside}</node_state>"#, at + 1)
        };
        format!(
            r#"<cib validate-with="pacemaker-3.9" have-quorum="{quorum}" dc-uuid="1" epoch="1" num_updates="0" admin_epoch="0">
<configuration><crm_config><cluster_property_set id="o">{options}</cluster_property_set></crm_config>
<nodes>{}{}</nodes><resources>{resources}</resources>
<constraints>
{constraints}
</constraints><rsc_defaults>{defaults}</rsc_defaults></configuration><status>{}{}{tickets}</status></cib>"#,
            node(0),
            node(1),
            state(0),
            state(1)
        )
    }
}

/// `nvpair` elements.
pub fn pairs(id: &str, pairs: &[(&str, &str)]) -> String {
    let pair = |(number, (name, value)): (usize, &(&str, &str))| {
        format!(r#"<nvpair id="{id}-{number}" name="{name}" value="{value}"/>"#)
    };
    pairs.iter().enumerate().map(pair).collect()
}

pub fn meta(id: &str, values: &[(&str, &str)]) -> String {
    format!(r#"<meta_attributes id="{id}-meta">{}</meta_attributes>"#, pairs(&format!("{id}-meta"), values))
}

pub fn dummy(id: &str, inside: &str) -> String {
    format!(r#"<primitive id="{id}" class="ocf" provider="pacemaker" type="Dummy">{inside}</primitive>"#)
}

/// Attributes of a node, for the configuration.
pub fn attributes(id: &str, values: &[(&str, &str)]) -> String {
    format!(r#"<instance_attributes id="{id}">{}</instance_attributes>"#, pairs(id, values))
}

/// Attributes of a node, for its status.
pub fn transient(id: &str, values: &[(&str, &str)]) -> String {
    format!(
        r#"<transient_attributes id="{id}">{}</transient_attributes>"#,
        attributes(&format!("s{id}"), values)
    )
}

/// An amount of memory, of a node or resource.
pub fn memory(id: &str, amount: u32) -> String {
    let amount = amount.to_string();
    format!(r#"<utilization id="{id}-u">{}</utilization>"#, pairs(&format!("{id}-u"), &[("memory", &amount)]))
}

/// What was done with a resource on node `node`: operations with their results, the oldest first.
pub fn history(node: u8, resource: &str, operations: &[(&str, i32)]) -> String {
    let entry = |(call, (task, rc)): (usize, &(&str, i32))| {
        let (expected, at) = (if *task == "probe" { 7 } else { 0 }, 900_000 + call);
        let task = if *task == "probe" { "monitor" } else { task };
        format!(
            r#"<lrm_rsc_op id="{resource}_{task}_{call}" operation_key="{resource}_{task}_0" operation="{task}" call-id="{call}" rc-code="{rc}" op-status="0" interval="0" transition-key="{call}:1:{expected}:x" transition-magic="0:{rc};{call}:1:{expected}:x" on_node="node{node}" last-rc-change="{at}"/>"#
        )
    };
    let entries: String = operations.iter().enumerate().map(entry).collect();
    format!(
        r#"<lrm id="{node}"><lrm_resources><lrm_resource id="{resource}" class="ocf" provider="pacemaker" type="Dummy">{entries}</lrm_resource></lrm_resources></lrm>"#
    )
}
