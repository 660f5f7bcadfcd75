//! `--why`: what the configuration says against a resource that does not run (rule 5a.5.8).

use commands::Problem;
use commands::output::Output;
use scheduler::state::Health;
use view::markup::{Markup, boolean};
use view::status::monitor::primitives;
use view::status::{PrimitiveStatus, ResourceStatus, TargetRole};
use xml::Element;

use super::{Call, find};

pub fn why(call: &Call<'_>, out: &mut Output) -> Result<u8, Problem> {
    let node = call.given.value("node");
    let mut answer = Markup::new();
    let mut attributes = Vec::new();
    if let Some(id) = call.given.value("resource") {
        let instance = call.instance(id);
        let running = is_running(call, id, node);
        let host = node.map(|node| format!(" on host {node}")).unwrap_or_default();
        out.line(format!("Resource {instance} is {}running{host}", if running { "" } else { "not " }));
        match node {
            Some(node) if running => attributes.push(("running_on", node)),
            Some(_) => {}
            None => attributes.push(("running", boolean(running))),
        }
        check(call, id, &mut answer, out);
    } else {
        answer.open("resources", &[]);
        match node {
            Some(node) => all_on(call, node, &mut answer, out),
            None => all(call, &mut answer, out),
        }
        answer.close();
    }
    out.xml.open("reason", &attributes);
    out.xml.append(&answer);
    out.xml.close();
    Ok(0)
}

fn is_running(call: &Call<'_>, id: &str, node: Option<&str>) -> bool {
    let parts = call.active_parts(id);
    let mut nodes = parts.iter().flat_map(|part| &part.nodes);
    nodes.any(|on| node.is_none_or(|node| on.name == node))
}

fn all(call: &Call<'_>, answer: &mut Markup, out: &mut Output) {
    for common in call.status().resources.iter().map(ResourceStatus::common) {
        let running = is_running(call, &common.id, None);
        out.line(format!("Resource {} is {}running", common.id, if running { "" } else { "not " }));
        answer.open("resource", &[("id", &common.id), ("running", boolean(running))]);
        check(call, &common.id, answer, out);
        answer.close();
    }
}

/// What runs on a node, instance by instance.
fn all_on(call: &Call<'_>, node: &str, answer: &mut Markup, out: &mut Output) {
    let is_here = |part: &&PrimitiveStatus| part.nodes.iter().any(|on| on.name == node);
    for part in primitives(call.status()).into_iter().filter(is_here) {
        let id = &part.common.id;
        out.line(format!("Resource {id} is running on host {node}"));
        answer.open("resource", &[("id", id), ("running", "true"), ("host", node)]);
        check(call, id, answer, out);
        answer.close();
    }
}

/// Why a resource may stay stopped, after a command that is to bring it back.
pub fn reasons(call: &Call<'_>, id: &str, out: &mut Output) {
    if out.quiet {
        return;
    }
    let mut answer = Markup::new();
    check(call, id, &mut answer, out);
    out.xml.append(&answer);
}

/// The outermost collective; for what runs in a bundle the clone that the bundle makes of it.
fn whole(call: &Call<'_>, id: &str) -> String {
    let (base, top) = (call.base(id), call.top(call.base(id)));
    let bundle = call.element(&top).filter(|it| it.name() == "bundle" && top != base);
    let Some(bundle) = bundle else { return top };
    format!("{top}-{}", if promotes(bundle) { "master" } else { "clone" })
}

/// Whether what runs in a bundle can be promoted.
pub fn promotes(bundle: Element<'_>) -> bool {
    let number = |name: &str| bundle.children().find_map(|it| it.attr(name)?.parse::<u32>().ok());
    number("promoted-max").or_else(|| number("masters")).is_some_and(|number| number > 0)
}

/// What is said of a part is said of the whole.
fn check(call: &Call<'_>, id: &str, answer: &mut Markup, out: &mut Output) {
    let whole = whole(call, id);
    let parts = call.parts(id);
    let common = find(call.status(), id)
        .map(ResourceStatus::common)
        .or_else(|| parts.first().map(|part| &part.common));
    let mut attributes = vec![("id", &*whole)];
    match common.and_then(|common| common.target_role.as_ref()) {
        Some(TargetRole::Stopped) => {
            out.line(format!("Configuration specifies '{whole}' should remain stopped"));
            attributes.push(("remain_stopped", "true"));
        }
        Some(TargetRole::Unpromoted(_)) => {
            out.line(format!("Configuration specifies '{whole}' should not be promoted"));
            attributes.push(("promotable", "false"));
        }
        None => {}
    }
    if common.is_some_and(|common| !common.managed) {
        out.line(format!("Configuration prevents cluster from stopping or starting unmanaged '{whole}'"));
        attributes.push(("unmanaged", "true"));
    }
    if let Some(node) = parts.iter().find_map(|part| part.locked_to.as_deref()) {
        out.line(format!("'{whole}' is locked to node {node} due to shutdown"));
        attributes.push(("locked-to", node));
    }
    if let Some(strategy) = unhealthy(call) {
        out.line(format!("'{whole}' cannot run on unhealthy nodes due to node-health-strategy='{strategy}'"));
        attributes.push(("unhealthy", "true"));
    }
    answer.leaf("check", &attributes);
}

/// The strategy by which the node that is asked for, or every node, is too ill for resources.
fn unhealthy<'c>(call: &'c Call<'_>) -> Option<&'c str> {
    let options = call.document.root_element().child("configuration")?.child("crm_config")?;
    let option = options.descendants().find(|it| it.attr("name") == Some("node-health-strategy"))?;
    let strategy = option.attr("value")?;
    let is_ill = |health: Health| match strategy {
        "migrate-on-red" => health == Health::Red,
        "only-green" => health != Health::Green,
        _ => false,
    };
    let asked = call.given.value("node");
    let mut nodes = call.status().nodes.iter().filter(|node| asked.is_none_or(|asked| node.name == asked));
    nodes.all(|node| is_ill(node.health)).then_some(strategy)
}
