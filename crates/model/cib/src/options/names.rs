//! Options with an older and a newer name. Both may be written, one is meant: whoever sets an option by one name
//! takes back what was set by the other.

use std::collections::BTreeMap;

use xml::{Document, NodeId};

use super::tables::{CLUSTER_OPTIONS, OptionInfo, OptionKind, RESOURCE_META_ATTRIBUTES};
use crate::value::{parse_boolean, parse_with_unit};

impl OptionInfo {
    /// The present name, then older ones.
    pub fn names(&self) -> impl Iterator<Item = &'static str> + use<> {
        std::iter::once(self.name).chain(self.legacy.iter().copied())
    }

    /// If the option is set by several names with different values: the name that counts, and the contradiction in
    /// words. The present name goes before older ones (rule 1.4.2), but what keeps services from running twice goes
    /// before what does not.
    pub fn contradiction<'v>(
        &self,
        value: impl Fn(&str) -> Option<&'v str>,
    ) -> Option<(&'static str, String)> {
        if self.legacy.is_empty() {
            return None;
        }
        let mut set = self.names().filter_map(|name| Some((name, value(name)?)));
        let first = set.next()?;
        let other = set.find(|other| !self.are_equal(first.1, other.1))?;
        let chosen = if self.risk(other.1) < self.risk(first.1) { other } else { first };
        let text = format!(
            "'{}' ({}) and '{}' ({}) are aliases of one option and contradict each other: remove one; until then '{}' is used",
            first.0, first.1, other.0, other.1, chosen.0
        );
        Some((chosen.0, text))
    }

    /// Whether two texts set the option alike.
    fn are_equal(&self, one: &str, other: &str) -> bool {
        let same = |read: fn(&str) -> Option<i64>| read(one).is_some() && read(one) == read(other);
        match self.kind {
            OptionKind::Boolean => same(|text| parse_boolean(text).map(i64::from)),
            OptionKind::Duration | OptionKind::Timeout => same(parse_with_unit),
            _ => one.eq_ignore_ascii_case(other),
        }
    }

    /// The lower the better: fencing rather than none; and of times after which a lost node is taken for dead none
    /// (0), the host's own (negative), then the longest.
    fn risk(&self, text: &str) -> i64 {
        match (self.name, parse_with_unit(text)) {
            ("fencing-enabled", _) => i64::from(parse_boolean(text) == Some(false)),
            ("fencing-watchdog-timeout", None | Some(0)) => i64::MIN,
            ("fencing-watchdog-timeout", Some(..0)) => i64::MIN + 1,
            ("fencing-watchdog-timeout", Some(wait)) => -wait,
            _ => 0,
        }
    }
}

/// Whether the option of this name has another name as well.
pub(crate) fn is_renamed(table: &[OptionInfo], name: &str) -> bool {
    renamed(table, name).is_some()
}

fn renamed<'t>(table: &'t [OptionInfo], name: &str) -> Option<&'t OptionInfo> {
    let mut renamed = table.iter().filter(|info| !info.legacy.is_empty());
    renamed.find(|info| info.name == name || info.legacy.contains(&name))
}

/// The options that a set of this element holds.
fn table(set: &str) -> &'static [OptionInfo] {
    match set {
        "cluster_property_set" => CLUSTER_OPTIONS,
        "meta_attributes" => RESOURCE_META_ATTRIBUTES,
        _ => &[],
    }
}

/// What has the options (`crm_config`, a resource), and the present name of one.
type Place = (String, String, &'static str);

/// Pairs that set options with two names, without those that hold only sometimes.
fn pairs(document: &Document) -> BTreeMap<Place, Vec<NodeId>> {
    let mut found: BTreeMap<Place, Vec<NodeId>> = BTreeMap::new();
    let configuration = document.child(document.root(), "configuration");
    let all = configuration.into_iter().flat_map(|configuration| document.descendants(configuration));
    for pair in all.filter(|element| document.name(*element) == "nvpair") {
        let Some(set) = document.parent(pair) else { continue };
        let name = document.attribute(pair, "name").unwrap_or_default();
        let Some(info) = renamed(table(document.name(set)), name) else { continue };
        let Some(owner) = document.parent(set).filter(|_| document.child(set, "rule").is_none()) else {
            continue;
        };
        let id = document.attribute(owner, "id").unwrap_or_default().to_owned();
        found.entry((document.name(owner).to_owned(), id, info.name)).or_default().push(pair);
    }
    found
}

fn setting(document: &Document, pair: NodeId) -> (&str, &str) {
    let value = |name| document.attribute(pair, name).unwrap_or_default();
    (value("name"), value("value"))
}

/// Removes from `new` what was set by another name than the one that has been set since `old`. Returns for each the
/// name that went and the one that is set.
pub(crate) fn take_back_other_names(old: &Document, new: &mut Document) -> Vec<(String, String)> {
    let mut conflicts = pairs(new);
    conflicts.retain(|_, pairs| {
        let first = setting(new, pairs[0]).0;
        pairs.iter().any(|pair| setting(new, *pair).0 != first)
    });
    if conflicts.is_empty() {
        return Vec::new();
    }
    let before = pairs(old);
    let mut gone = Vec::new();
    for (place, pairs) in conflicts {
        let known = before.get(&place).into_iter().flatten().map(|pair| setting(old, *pair));
        let known: Vec<(&str, &str)> = known.collect();
        let is_new = |pair: &&NodeId| !known.contains(&setting(new, **pair));
        let Some(name) = pairs.iter().find(is_new).map(|pair| setting(new, *pair).0.to_owned()) else {
            continue;
        };
        let others: Vec<NodeId> =
            pairs.iter().copied().filter(|pair| setting(new, *pair).0 != name).collect();
        // set by both names at once: which one is meant is not known
        if others.iter().any(|pair| is_new(&pair)) {
            continue;
        }
        for other in others {
            gone.push((setting(new, other).0.to_owned(), name.clone()));
            new.remove(other);
        }
    }
    gone
}
