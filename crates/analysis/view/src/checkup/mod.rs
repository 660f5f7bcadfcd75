//! Configurations that are valid and yet will hurt, each with the reason and a fix. [`tried`] tries the fixes.

mod experiments;
mod fencing;
pub(crate) mod hazards;
mod placement;
mod stack;
mod storage;
mod trial;

use std::collections::BTreeMap;

use cib::iso8601::{DateTime, Surroundings};
use cib::value::parse_interval;
use cluster_types::fencing::race::TIE_BREAKER;
use xml::NodeId;

use change::{Configuration, properties};
pub use hazards::{Harm, storage_hazards};
pub use trial::tried;

use crate::why::Remedy;

/// One thing that is better changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Advice {
    pub topic: Topic,
    /// What was found.
    pub what: String,
    pub fix: Remedy,
    /// The resource for which it can be accepted.
    pub resource: Option<String>,
    /// With one, the finding is critical, and `status` does not say that the services can fail over.
    pub harm: Option<Harm>,
}

impl Advice {
    pub fn new(topic: Topic, what: impl Into<String>, fix: Remedy) -> Advice {
        Advice { topic, what: what.into(), fix, resource: None, harm: None }
    }

    pub fn of(self, resource: &str) -> Advice {
        Advice { resource: Some(resource.to_owned()), ..self }
    }
}

/// What kind of trouble it makes. The numbers stay what they are, so that monitoring can leave one out.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Topic {
    FenceRace,
    SplitBrain,
    WatchdogWithoutQuorum,
    UnusedPriorityDelay,
    LeftByMove,
    /// The same of a ban on the promoted role, which may hold back a stale replica.
    LeftPromotionBan,
    PromotedUnwatched,
    Unwatched,
    ShortTimeout,
    MovesBack,
    ApartThoughOrdered,
    OnlyBmc,
    SameMachine,
    OutweighedColocation,
    DrbdWithoutNotify,
    MountBeforePromotion,
    WithoutDlm,
    LoneAddress,
    DiskTwice,
    AwayFromStorage,
    BeforeStorage,
    UnknownDevice,
}

impl Topic {
    pub fn number(self) -> u32 {
        match self {
            Topic::FenceRace => 21,
            Topic::SplitBrain => 22,
            Topic::WatchdogWithoutQuorum => 25,
            Topic::UnusedPriorityDelay => 26,
            Topic::LeftByMove | Topic::LeftPromotionBan => 31,
            Topic::PromotedUnwatched => 36,
            Topic::Unwatched => 32,
            Topic::ShortTimeout => 33,
            Topic::MovesBack => 34,
            Topic::ApartThoughOrdered => 35,
            Topic::OnlyBmc => 27,
            Topic::SameMachine => 30,
            Topic::OutweighedColocation => 37,
            Topic::DrbdWithoutNotify => 38,
            Topic::MountBeforePromotion => 39,
            Topic::WithoutDlm => 40,
            Topic::LoneAddress => 42,
            Topic::DiskTwice => 70,
            Topic::AwayFromStorage => 71,
            Topic::BeforeStorage => 72,
            Topic::UnknownDevice => 73,
        }
    }

    /// Why it matters.
    pub fn why(self) -> &'static str {
        match self {
            Topic::FenceRace => "if two nodes lose contact with each other, both fence, and both may go down",
            Topic::SplitBrain => "each partition of a split cluster runs all services, on the same data",
            Topic::WatchdogWithoutQuorum => {
                "after a split neither node resets itself, and each assumes that the other is fenced"
            }
            Topic::UnusedPriorityDelay => "it delays nothing while all nodes have the same priority",
            Topic::LeftByMove | Topic::LeftPromotionBan => {
                "it was meant to be temporary, and can prevent a failover"
            }
            Topic::Unwatched | Topic::PromotedUnwatched => "the cluster does not notice when it fails",
            Topic::ShortTimeout => {
                "an operation that takes a little longer fails; after a failed stop the node is fenced"
            }
            Topic::MovesBack => {
                "when its preferred node comes back it moves again, which is one more interruption"
            }
            Topic::ApartThoughOrdered => {
                "an order constraint does not affect placement: they may run on different nodes"
            }
            Topic::OnlyBmc => {
                "a BMC loses power with its host; there is then no failover until you confirm the fencing by hand"
            }
            Topic::SameMachine => "the fencing reports success while the lost node still runs its services",
            Topic::OutweighedColocation => "clients that come through it reach a replica",
            Topic::DrbdWithoutNotify => {
                "the agent refuses to run, or does not update its promotion score in time"
            }
            Topic::MountBeforePromotion => {
                "its start fails if DRBD is still secondary, and the demotion if the device is still in use"
            }
            Topic::WithoutDlm => "GFS2 cannot be mounted without the lock manager",
            Topic::LoneAddress => {
                "if the service is meant to answer on that address, clients do not reach it"
            }
            Topic::DiskTwice => "two hosts that open it at the same time destroy its data",
            Topic::AwayFromStorage => "on a node without its storage, it fails or uses the wrong data",
            Topic::BeforeStorage => {
                "its start fails if the storage is not ready, and the storage cannot stop while it is in use"
            }
            Topic::UnknownDevice => "the configuration does not show that, so this storage is not checked",
        }
    }

    /// Whether it may well be intended.
    pub fn is_note(self) -> bool {
        matches!(self, Topic::OnlyBmc | Topic::LoneAddress | Topic::UnknownDevice)
    }

    /// Whether a service is in danger, and not only somebody's time.
    pub fn is_grave(self) -> bool {
        matches!(self, Topic::SplitBrain | Topic::WatchdogWithoutQuorum)
    }
}

/// Looks at everything; `is_over` says of a constraint that it has ended by itself.
fn advice(configuration: &Configuration, is_over: impl Fn(NodeId) -> bool) -> Vec<Advice> {
    let mut found = Vec::new();
    found.extend(split_brain(configuration));
    found.extend(watchdog_without_quorum(configuration));
    found.extend(unused_priority_delay(configuration));
    found.extend(promoted_unwatched(configuration));
    found.extend(left_by_moves(configuration, is_over));
    found.extend(unwatched(configuration));
    found.extend(short_timeouts(configuration));
    found.extend(storage::advice(configuration));
    found
}

fn option(configuration: &Configuration, names: &[&str]) -> Option<String> {
    let all = properties::of_all_sets(configuration);
    all.into_iter().find(|(name, _)| names.contains(&name.as_str())).map(|(_, value)| value)
}

fn primitives(configuration: &Configuration) -> impl Iterator<Item = NodeId> {
    configuration.resources().into_iter().filter(|it| configuration.name(*it) == "primitive")
}

fn split_brain(configuration: &Configuration) -> Option<Advice> {
    let ignores = option(configuration, &["no-quorum-policy"]).as_deref() == Some("ignore");
    let what = "no-quorum-policy is 'ignore' in a cluster of more than two nodes";
    (ignores && configuration.node_names().len() > 2)
        .then(|| Advice::new(Topic::SplitBrain, what, Remedy::option("no-quorum-policy", "stop")))
}

fn watchdog_without_quorum(configuration: &Configuration) -> Option<Advice> {
    let timeout = option(configuration, &["fencing-watchdog-timeout", "stonith-watchdog-timeout"])?;
    let is_device =
        |it| configuration.is_fence_device(it) && configuration.attribute(it, "type") != "fence_watchdog";
    let applies = parse_interval(&timeout) != Some(0)
        && option(configuration, &["no-quorum-policy"]).as_deref() == Some("ignore")
        && configuration.node_names().len() == 2
        && !primitives(configuration).any(is_device);
    applies.then(|| {
        Advice::new(
            Topic::WatchdogWithoutQuorum,
            "two nodes have only watchdog fencing, and no-quorum-policy is 'ignore'",
            Remedy::Steps(
                "add a fence device, or a quorum device with no-quorum-policy=stop (docs/install/two-nodes.md)"
                    .to_owned(),
            ),
        )
    })
}

fn has_priority_delay(configuration: &Configuration) -> bool {
    option(configuration, &["priority-fencing-delay"]).and_then(|it| parse_interval(&it)) > Some(0)
}

/// Whether a resource or the defaults set a `priority`.
pub fn has_priorities(configuration: &Configuration) -> bool {
    let sections = ["resources", "rsc_defaults"].into_iter().filter_map(|name| configuration.section(name));
    let sets = sections
        .flat_map(|it| configuration.descendants(it))
        .filter(|it| configuration.name(*it) == "meta_attributes");
    sets.flat_map(|set| configuration.pairs(set)).any(|(name, value)| name == "priority" && value != "0")
}

fn unused_priority_delay(configuration: &Configuration) -> Option<Advice> {
    let breaks_ties = cib::value::is_true(option(configuration, &[TIE_BREAKER]).as_deref());
    (has_priority_delay(configuration) && !has_priorities(configuration) && !breaks_ties).then(|| {
        Advice::new(
            Topic::UnusedPriorityDelay,
            "priority-fencing-delay is set, but no resource has a priority",
            Remedy::ResourceDefault("priority", "1".to_owned()),
        )
    })
}

fn is_promoted(configuration: &Configuration, element: NodeId) -> bool {
    cib::value::Role::parse(configuration.attribute(element, "role")) == Some(cib::value::Role::Promoted)
}

fn is_promotable(configuration: &Configuration, primitive: NodeId) -> bool {
    let promotes = |it: NodeId| match configuration.name(it) {
        "master" => true,
        "bundle" => configuration.children(it).into_iter().any(|it| {
            ["promoted-max", "masters"]
                .iter()
                .any(|name| !["", "0"].contains(&configuration.attribute(it, name)))
        }),
        _ => cib::value::is_true(configuration.meta(it, "promotable").as_deref()),
    };
    std::iter::successors(configuration.container(primitive), |it| configuration.container(*it)).any(promotes)
}

fn add_monitor(id: &str, seconds: u64, role: Option<&str>) -> Remedy {
    let values =
        [("interval", format!("{seconds}s"))].into_iter().chain(role.map(|it| ("role", it.to_owned())));
    Remedy::AddOperation(id.to_owned(), "monitor".to_owned(), values.collect())
}

/// A monitor without a role covers only unpromoted instances.
fn promoted_unwatched(configuration: &Configuration) -> Vec<Advice> {
    let advice = |it: NodeId| {
        is_promotable(configuration, it).then_some(())?;
        let mut monitors = operations(configuration, it);
        monitors.retain(|it| configuration.attribute(*it, "name") == "monitor");
        // two monitors cannot have the same interval
        let longest = monitors
            .iter()
            .filter_map(|it| parse_interval(configuration.attribute(*it, "interval")))
            .max()?;
        let id = configuration.id(it);
        (!monitors.iter().any(|it| is_promoted(configuration, *it))).then(|| {
            Advice::new(
                Topic::PromotedUnwatched,
                format!("{id} has no monitor for the promoted role"),
                add_monitor(id, longest / 1000 + 1, Some("Promoted")),
            )
            .of(id)
        })
    };
    primitives(configuration).filter_map(advice).collect()
}

fn constraints(configuration: &Configuration, tag: &str) -> Vec<NodeId> {
    let all = configuration.section("constraints").map(|section| configuration.children(section));
    all.unwrap_or_default().into_iter().filter(|it| configuration.name(*it) == tag).collect()
}

/// The advice for a constraint that [`bans_promotion`].
pub const CHECK_REPLICATION: &str =
    "promoting a replica that is behind loses data: check the replication before you clear the ban";

/// Whether the constraint was made by a ban of the promoted role.
pub fn bans_promotion(configuration: &Configuration, constraint: NodeId) -> bool {
    change::moves::Way::of(configuration.id(constraint)) == Some(change::moves::Way::Ban)
        && configuration
            .children(constraint)
            .into_iter()
            .chain([constraint])
            .any(|it| is_promoted(configuration, it))
}

/// Whether a constraint that ends by itself has ended.
pub fn is_over(constraint: xml::Element<'_>, now: DateTime) -> bool {
    constraint
        .descendants()
        .filter(|it| it.name() == "date_expression")
        .filter_map(|it| DateTime::parse(it.attr("end")?, &Surroundings { now }).ok())
        .any(|end| end.compare(&now) != std::cmp::Ordering::Greater)
}

fn left_by_moves(configuration: &Configuration, is_over: impl Fn(NodeId) -> bool) -> Vec<Advice> {
    let is_left = |it: &NodeId| {
        let id = configuration.id(*it);
        let ends = configuration
            .descendants(*it)
            .iter()
            .any(|inner| configuration.name(*inner) == "date_expression");
        change::moves::Way::of(id).is_some() && (!ends || is_over(*it))
    };
    let advice = |it: NodeId| {
        let (id, resource) = (configuration.id(it), configuration.attribute(it, "rsc"));
        let what = format!("the constraint {id} is left over from a move or ban of {resource}");
        match bans_promotion(configuration, it) && !is_over(it) {
            true => Advice::new(Topic::LeftPromotionBan, what, Remedy::Steps(CHECK_REPLICATION.to_owned())),
            false => Advice::new(
                Topic::LeftByMove,
                what,
                Remedy::RemoveConstraint { constraint: id.to_owned(), ban: None },
            ),
        }
        .of(resource)
    };
    constraints(configuration, "rsc_location").into_iter().filter(is_left).map(advice).collect()
}

fn operations(configuration: &Configuration, primitive: NodeId) -> Vec<NodeId> {
    configuration.child(primitive, "operations").map(|it| configuration.children(it)).unwrap_or_default()
}

/// Agents whose guides say that they must have no recurring monitor.
const WITHOUT_MONITOR: [&str; 1] = ["SAPStartSrv"];

fn unwatched(configuration: &Configuration) -> Vec<Advice> {
    let interval = |it: &NodeId| parse_interval(configuration.attribute(*it, "interval")).unwrap_or(0);
    let is_enabled =
        |it: &NodeId| cib::value::parse_boolean(configuration.attribute(*it, "enabled")) != Some(false);
    let advice = |it: NodeId| {
        let id = configuration.id(it);
        let mut monitors = operations(configuration, it);
        monitors.retain(|it| configuration.attribute(*it, "name") == "monitor" && interval(it) > 0);
        let can_run = |monitor: &&NodeId| {
            configuration.attribute(**monitor, "role") != "Stopped"
                && (!is_promoted(configuration, **monitor) || is_promotable(configuration, it))
        };
        let (what, fix) = match monitors.iter().filter(can_run).max_by_key(|it| is_enabled(it)) {
            Some(monitor) if is_enabled(monitor) => return None,
            // `pcs resource unmanage --monitor` has done that
            Some(_)
                if std::iter::successors(Some(it), |it| configuration.container(*it)).any(|it| {
                    configuration.meta(it, "is-managed").is_some_and(|it| !cib::value::is_true(Some(&it)))
                }) =>
            {
                return None;
            }
            Some(monitor) => {
                let fix = Remedy::Attribute {
                    tag: "op",
                    id: configuration.id(*monitor).to_owned(),
                    name: "enabled",
                    value: "true".to_owned(),
                };
                (format!("the monitor of {id} is disabled (enabled=false)"), fix)
            }
            None if monitors.is_empty() => {
                (format!("{id} has no recurring monitor"), add_monitor(id, 30, None))
            }
            // two monitors cannot have the same interval
            None => {
                let seconds =
                    (30..).find(|seconds| monitors.iter().all(|it| interval(it) != seconds * 1000))?;
                (
                    format!("{id} has no recurring monitor for the role in which it runs"),
                    add_monitor(id, seconds, None),
                )
            }
        };
        Some(Advice::new(Topic::Unwatched, what, fix).of(id))
    };
    let needs_monitor = |it: &NodeId| {
        // templates bring operations of their own
        configuration.attribute(*it, "template").is_empty()
            && !configuration.is_fence_device(*it)
            && !WITHOUT_MONITOR.contains(&configuration.attribute(*it, "type"))
    };
    primitives(configuration).filter(needs_monitor).filter_map(advice).collect()
}

/// Milliseconds of the longest successful start and stop on record, by resource and operation.
fn measured(configuration: &Configuration) -> BTreeMap<(String, String), u64> {
    let document = &configuration.document;
    let status = document.child(document.root(), "status");
    let mut longest = BTreeMap::new();
    for history in status
        .into_iter()
        .flat_map(|it| document.descendants(it))
        .filter(|it| document.name(*it) == "lrm_resource")
    {
        let id = cib::base_name(configuration.id(history)).to_owned();
        // a failed operation may have been hanging, so it says nothing about the time that it needs
        let has_succeeded = |it: &NodeId| configuration.attribute(*it, "rc-code") == "0";
        for entry in document.children(history).filter(has_succeeded) {
            let (operation, time) =
                (configuration.attribute(entry, "operation"), configuration.attribute(entry, "exec-time"));
            if let Some(time) = time.parse::<u64>().ok().filter(|_| ["start", "stop"].contains(&operation)) {
                let known: &mut u64 = longest.entry((id.clone(), operation.to_owned())).or_default();
                *known = (*known).max(time);
            }
        }
    }
    longest
}

/// Milliseconds that an operation may take that says nothing about it.
const USUAL_TIMEOUT: u64 = 20_000;

/// The timeouts of operations, as far as no rule says otherwise.
pub struct Timeouts<'c> {
    configuration: &'c Configuration,
    resources: BTreeMap<&'c str, NodeId>,
    default: u64,
}

impl<'c> Timeouts<'c> {
    pub fn of(configuration: &'c Configuration) -> Timeouts<'c> {
        let all = configuration.section("op_defaults").map(|section| configuration.descendants(section));
        let pair =
            all.unwrap_or_default().into_iter().find(|it| configuration.attribute(*it, "name") == "timeout");
        let default = pair.and_then(|it| parse_interval(configuration.attribute(it, "value")));
        Timeouts { configuration, resources: by_id(configuration), default: default.unwrap_or(USUAL_TIMEOUT) }
    }

    /// In milliseconds; `None` if there is no such resource.
    pub fn get(&self, resource: &str, operation: &str, interval: u64) -> Option<u64> {
        self.resources.get(resource)?;
        let own = self.element(resource, operation, interval);
        Some(
            own.and_then(|it| parse_interval(self.configuration.attribute(it, "timeout")))
                .unwrap_or(self.default),
        )
    }

    /// The `op` of the resource, or of its template.
    fn element(&self, resource: &str, operation: &str, interval: u64) -> Option<NodeId> {
        let (configuration, primitive) = (self.configuration, self.resources.get(resource)?);
        let template = self.resources.get(configuration.attribute(*primitive, "template"));
        let mut all =
            std::iter::once(primitive).chain(template).flat_map(|it| operations(configuration, *it));
        all.find(|it| {
            configuration.attribute(*it, "name") == operation
                && parse_interval(configuration.attribute(*it, "interval")).unwrap_or(0) == interval
        })
    }
}

/// Resources and templates.
fn by_id(configuration: &Configuration) -> BTreeMap<&str, NodeId> {
    let top = configuration.section("resources").map(|it| configuration.children(it)).unwrap_or_default();
    top.into_iter().chain(configuration.resources()).map(|it| (configuration.id(it), it)).collect()
}

fn short_timeouts(configuration: &Configuration) -> Vec<Advice> {
    let timeouts = Timeouts::of(configuration);
    let measured = measured(configuration).into_iter();
    let advice = |((id, operation), time): ((String, String), u64)| {
        let limit = timeouts.get(&id, &operation, 0)?;
        // half of it taken once is too much for a bad day
        (time * 2 > limit).then_some(())?;
        let what = format!(
            "{operation} of {id} has taken {} s, and its timeout is {} s",
            time.div_ceil(1000),
            limit / 1000
        );
        let value = format!("{}s", (time * 4).div_ceil(1000));
        let fix = match timeouts.element(&id, &operation, 0) {
            Some(it) => {
                Remedy::Attribute { tag: "op", id: configuration.id(it).to_owned(), name: "timeout", value }
            }
            None => Remedy::AddOperation(
                id.clone(),
                operation,
                vec![("interval", "0s".to_owned()), ("timeout", value)],
            ),
        };
        Some(Advice::new(Topic::ShortTimeout, what, fix).of(&id))
    };
    measured.filter_map(advice).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(nodes: &str, resources: &str, rest: &str) -> Vec<(Topic, String)> {
        let text = format!(
            "<cib><configuration>{rest}<nodes>{nodes}</nodes><resources>{resources}</resources></configuration></cib>"
        );
        let configuration = Configuration::new(xml::Document::parse(&text).expect("well-formed"));
        advice(&configuration, |_| false)
            .into_iter()
            .map(|it| (it.topic, it.fix.command(crate::why::Manager::Systole)))
            .collect()
    }

    const TWO: &str = "<node id='1' uname='a'/><node id='2' uname='b'/>";

    fn db(more: &str) -> String {
        format!(
            "<primitive id='db' class='ocf'>{more}<operations><op id='m' name='monitor' interval='10s'/></operations>\
             </primitive>"
        )
    }

    #[test]
    fn a_sound_configuration_gets_no_advice() {
        assert_eq!(found(TWO, &db(""), ""), []);
    }

    #[test]
    fn what_a_ban_left_is_told_with_what_clears_it() {
        let ban = "<constraints><rsc_location id='cli-ban-db-on-a' rsc='db' node='a' score='-INFINITY'/></constraints>";
        assert_eq!(
            found(TWO, &db(""), ban),
            [(Topic::LeftByMove, "pcs constraint delete cli-ban-db-on-a".to_owned())]
        );
    }

    #[test]
    fn settings_that_do_not_protect_are_reported() {
        let topics = |resources: &str, options: &[(&str, &str)]| {
            let pairs: String = options
                .iter()
                .map(|(name, value)| format!("<nvpair name='{name}' value='{value}'/>"))
                .collect();
            let set =
                format!("<cluster_property_set id='cib-bootstrap-options'>{pairs}</cluster_property_set>");
            Vec::from_iter(
                found(TWO, resources, &format!("<crm_config>{set}</crm_config>")).into_iter().map(|it| it.0),
            )
        };
        let (device, delay) = ("<primitive id='f' class='stonith'/>", [("priority-fencing-delay", "15")]);
        assert_eq!(topics(device, &delay), [Topic::UnusedPriorityDelay]);
        let priority = db("<meta_attributes><nvpair name='priority' value='1'/></meta_attributes>");
        assert_eq!(topics(&(priority + device), &delay), []);
        let watchdog = [("stonith-watchdog-timeout", "10"), ("no-quorum-policy", "ignore")];
        assert_eq!(topics("", &watchdog), [Topic::WatchdogWithoutQuorum]);
        let promotable = format!("<master id='dbs'>{}</master>", db(""));
        assert_eq!(topics(&promotable, &[]), [Topic::PromotedUnwatched]);
        assert_eq!(topics(&promotable.replace("<op ", "<op role='Master' "), &[]), []);
    }

    #[test]
    fn unwatched_resources_are_told() {
        let command = "pcs resource op add x monitor interval=30s".to_owned();
        assert_eq!(found(TWO, "<primitive id='x'/>", ""), [(Topic::Unwatched, command)]);
        assert_eq!(found(TWO, "<primitive id='x' type='SAPStartSrv'/>", ""), []);
    }
}
