//! No more agents run at once than `migration-limit`, `node-action-limit` and `batch-limit` allow.

use cib::options::ClusterOptions;

use super::operation::Operation;
use super::transition::options;
use crate::world::World;

/// An option, its value, and whether an operation shares it with the new one.
type Limit<'a> = (&'a str, fn(&ClusterOptions) -> i64, &'a dyn Fn(&Operation) -> bool);

/// The source and the target of a migration.
fn ends(operation: &Operation) -> [Option<&str>; 2] {
    let migrates = matches!(operation.action(), "migrate_to" | "migrate_from");
    ["migrate_source", "migrate_target"].map(|end| operation.job.meta(end).filter(|_| migrates))
}

/// `beside`: the operations that are running as `new` begins. Those that were planned under another limit do not count.
pub(super) fn broken_by(world: &World, new: &Operation, beside: &[&Operation]) -> Option<String> {
    let [source, target] = ends(new);
    let limits: [Limit<'_>; 4] = [
        ("migration-limit", |it| it.migration_limit.into(), &|it| {
            source.is_some() && ends(it).contains(&source)
        }),
        ("migration-limit", |it| it.migration_limit.into(), &|it| {
            target.is_some() && ends(it).contains(&target)
        }),
        ("node-action-limit", |it| it.node_action_limit.into(), &|it| it.executor == new.executor),
        ("batch-limit", |it| it.batch_limit.into(), &|_| true),
    ];
    limits.iter().find_map(|(name, value, shares)| {
        let limit = value(&new.transition.options);
        let most = usize::try_from(limit).ok().filter(|most| *most > 0)?;
        let others = beside.iter().filter(|it| shares(it) && value(&it.transition.options) == limit);
        let others: Vec<String> = others.map(ToString::to_string).collect();
        let is_current = |dc: &cluster::Node| value(&options(&dc.cib(), world.now(0))) == limit;
        (others.len() >= most && new.transition.dc.node(world).is_some_and(is_current))
            .then(|| format!("{name} is exceeded: {new} begins during {}", others.join(", ")))
    })
}
