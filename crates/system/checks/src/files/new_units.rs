//! The files of units that are not resources yet, which `systole service add` compares between the hosts.

use std::collections::BTreeMap;
use std::path::Path;

use api::{ComparedItem, IssueKind};
use view::health::files::{CONFIG, LOCAL_DATA, TREE};

use super::{MAX_BYTES, Seeds, items, policy, search};
use crate::host::Host;
use crate::table::Table;
use crate::{Input, config, needs};

type Item = (ComparedItem, Vec<Vec<u8>>);

/// Searches this host, which is `node`. `units` are full names, and `now` is in epoch seconds. The search avoids the storage of
/// the `cib`. Each item has the digests of its content.
pub fn of_units(
    cib: Option<&str>,
    node: &str,
    nodes: Vec<String>,
    units: &[String],
    now: i64,
) -> Vec<(ComparedItem, Vec<String>)> {
    let input = Input { node: node.to_owned(), now, ..Input::default() };
    let document = cib.and_then(|it| xml::Document::parse(it).ok());
    let table = Table::of_host(&crate::tables()).0;
    let wanted = document.map(|it| needs::all(&cib::Cib::from_document(&it).0, &table, &input));
    let mut wanted = needs::Wanted { nodes, ..wanted.unwrap_or_default() };
    wanted.storage.extend(units.iter().filter_map(|it| platform::unit::mount_point(it)));
    let host = Host::new(&input, &wanted);
    let mut found: BTreeMap<(String, String), Item> = BTreeMap::new();
    for unit in units {
        let seeds = Seeds { unit: Some(unit.clone()), ..Seeds::default() };
        let report = items::report(&host, &seeds);
        let local_data = report.issues.into_iter().filter(|it| it.is(IssueKind::LocalData)).map(|it| {
            (
                ComparedItem { kind: LOCAL_DATA.to_owned(), subject: it.subject, ..ComparedItem::default() },
                Vec::new(),
            )
        });
        for (item, digests) in report.items.into_iter().chain(local_data).chain(unit_files(&host, &seeds)) {
            let is_missing = item.missing;
            let key = (item.kind.clone(), item.subject.clone());
            // one search that was cut short makes the whole list incomplete
            found.entry(key).or_insert((item, digests)).0.missing |= is_missing;
        }
    }
    found.into_values().map(|(item, digests)| (item, digests.iter().map(hex::encode).collect())).collect()
}

/// The report of a resource leaves these to the check of its unit.
fn unit_files(host: &Host, seeds: &Seeds) -> Vec<Item> {
    let Some(unit) = search::unit_of(seeds) else { return Vec::new() };
    let item = |kind: &str, path: &Path| ComparedItem {
        kind: kind.to_owned(),
        subject: path.display().to_string(),
        ..ComparedItem::default()
    };
    let drop_ins = Path::new("/etc/systemd/system").join(format!("{}.d", unit.name()));
    let own = unit.files().into_iter().filter(|it| policy::ban(it, false).is_none());
    let own = own.filter_map(|path| {
        let content = config::read(&path, MAX_BYTES).ok()?;
        Some((item(CONFIG, &path), host.filter.digests(&[(path, content)], &[])))
    });
    own.chain([(item(TREE, &drop_ins), Vec::new())]).collect()
}
