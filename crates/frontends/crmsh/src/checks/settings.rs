//! Names of meta attributes, cluster options and defaults.

use cib::options::{CLUSTER_OPTIONS, OPERATION_ATTRIBUTES, OptionInfo, RESOURCE_META_ATTRIBUTES, find};
use xml::NodeId;

use super::{Context, Message, advice};
use language::Listed;

/// Names that sets of meta attributes hold beside those that the cluster reads.
const OTHER_META: [&str; 5] = ["description", "interval-origin", "restart-type", "clone-state", "master-max"];

/// Options that the cluster or its tools write.
const OTHER_OPTIONS: [&str; 4] = ["dc-version", "cluster-infrastructure", "last-lrm-refresh", "cluster-name"];

pub(super) fn meta(context: &Context<'_>, object: &Listed) -> Vec<Message> {
    let sets = context.children(object.element, "meta_attributes");
    sets.into_iter()
        .flat_map(|set| unknown(context, object, set, RESOURCE_META_ATTRIBUTES, &OTHER_META))
        .collect()
}

/// Agents keep values of their own in other sets than the usual one.
pub(super) fn properties(context: &Context<'_>, object: &Listed) -> Vec<Message> {
    if object.id != "cib-bootstrap-options" {
        return Vec::new();
    }
    unknown(context, object, object.element, CLUSTER_OPTIONS, &OTHER_OPTIONS)
}

pub(super) fn defaults(context: &Context<'_>, object: &Listed) -> Vec<Message> {
    let known = if object.kind == "op_defaults" { OPERATION_ATTRIBUTES } else { RESOURCE_META_ATTRIBUTES };
    unknown(context, object, object.element, known, &OTHER_META)
}

fn unknown(
    context: &Context<'_>,
    object: &Listed,
    set: NodeId,
    known: &'static [OptionInfo],
    others: &[&str],
) -> Vec<Message> {
    let pairs = context.children(set, "nvpair").into_iter();
    let names = pairs.filter_map(|pair| context.attribute(pair, "name"));
    let unknown = names.filter(|name| find(known, name).is_none() && !others.contains(name));
    unknown.map(|name| advice(format!("{}: unknown attribute '{name}'", object.id))).collect()
}
