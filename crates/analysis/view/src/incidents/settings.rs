//! The facts in a change of the configuration.

use cib::difference::{self, Difference};

use super::Context;
use super::record::What;

/// The cluster sets these itself.
const OWN_OPTIONS: [&str; 5] =
    ["dc-version", "cluster-infrastructure", "have-watchdog", "cluster-name", "last-lrm-refresh"];

/// Nothing, if the scheduler reads none of the differences. `by`: such as `by ann with pcs on n1`.
pub fn configured(differences: &[Difference], by: String, context: &Context) -> Vec<What> {
    let scores = Vec::from_iter(differences.iter().filter_map(promotion_score));
    let all =
        Vec::from_iter(differences.iter().filter(|it| matters(it, context) && promotion_score(it).is_none()));
    if all.is_empty() {
        return scores;
    }
    let text = |it: &&Difference| {
        context.mask.changed_secret(&it.id, it.setting()).unwrap_or_else(|| it.to_string())
    };
    let subjects = Option::from_iter(all.iter().map(|it| subject(it, context))).unwrap_or_default();
    let change = What::Configured { differences: all.iter().map(text).collect(), subjects, by };
    [change].into_iter().chain(all.into_iter().filter_map(maintenance)).chain(scores).collect()
}

/// Agents keep time stamps and other notes in node attributes.
fn matters(it: &Difference, context: &Context) -> bool {
    match (&*it.kind, &it.what) {
        ("crm_config", difference::What::Setting { name, .. }) => !OWN_OPTIONS.contains(&&**name),
        ("node", difference::What::Setting { name, .. }) => context.is_decisive(name),
        (kind, _) => kind != "alert" && !kind.starts_with("acl_"),
    }
}

/// `None` if it may concern any resource.
fn subject(it: &Difference, context: &Context) -> Option<String> {
    // the constraint of a move is usually gone from the latest CIB
    let moved = it
        .id
        .strip_prefix("cli-prefer-")
        .or_else(|| Some(it.id.strip_prefix("cli-ban-")?.rsplit_once("-on-")?.0));
    let is_known = matches!(&*it.kind, "primitive" | "node")
        || context.members.get(&it.id).is_some_and(|it| !it.is_empty());
    is_known.then_some(&*it.id).or(moved).map(str::to_owned)
}

fn promotion_score(it: &Difference) -> Option<What> {
    let difference::What::Setting { name, before, after } = &it.what else { return None };
    let [before, value] = [before, after].map(|it| it.clone().unwrap_or_default());
    it.is_promotion_score().then(|| What::Attribute {
        node: it.id.clone(),
        name: name.clone(),
        before,
        value,
    })
}

fn maintenance(it: &Difference) -> Option<What> {
    let difference::What::Setting { name, after, .. } = &it.what else { return None };
    matches!(&**name, "maintenance" | "maintenance-mode").then(|| What::Maintenance {
        subject: Some(it.id.clone()).filter(|it| !it.is_empty()),
        is_on: cib::value::is_true(after.as_deref()),
    })
}
