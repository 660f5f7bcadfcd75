//! The metrics of disks. What no host has reported has no sample.

use api::Visibility;
use view::health::Health;
use view::health::replication::Kind;

use super::Page;

fn ratio(percent: u8) -> f64 {
    f64::from(percent) / 100.0
}

pub(super) fn add(page: &mut Page, health: &Health) {
    if health.facts.stale.is_none() {
        replicated(page, health);
        file_systems(page, health);
    }
}

fn replicated(page: &mut Page, health: &Health) {
    let all = health.services.iter().filter_map(|it| it.replication.as_ref());
    let all = Vec::from_iter(all.filter(|it| it.kind == Kind::Disk));
    if all.is_empty() {
        return;
    }
    let members = || all.iter().flat_map(|it| it.members.iter().map(|member| (&*it.id, member)));
    page.metric("disk_copy");
    for (id, it) in members() {
        page.sample("disk_copy", &[("service", id), ("node", &it.node), ("state", it.state)], 1);
    }
    page.metric("disk_current_copies");
    for (it, count) in all.iter().filter_map(|it| Some((it, it.current_copies()?))) {
        page.sample("disk_current_copies", &[("service", &it.id)], count);
    }
    page.metric("disk_lag_bytes");
    for (id, it, lag) in members().filter_map(|(id, it)| Some((id, it, it.lag?))) {
        page.sample("disk_lag_bytes", &[("service", id), ("node", &it.node)], lag);
    }
    page.metric("disk_resync_ratio");
    for (id, it, percent) in members().filter_map(|(id, it)| Some((id, it, it.progress?))) {
        page.sample("disk_resync_ratio", &[("service", id), ("node", &it.node)], ratio(percent));
    }
    page.metric("disk_writes_frozen");
    for it in all.iter().filter(|it| it.is_primary_reported) {
        page.sample("disk_writes_frozen", &[("service", &it.id)], u8::from(it.frozen.is_some()));
    }
}

fn file_systems(page: &mut Page, health: &Health) {
    if health.disks.is_empty() || health.hosts.is_none() {
        return;
    }
    let mounted = || health.disks.iter().filter_map(|it| Some((&*it.id, it.space?)));
    page.metric("disk_size_bytes");
    for (id, space) in mounted() {
        page.sample("disk_size_bytes", &[("service", id)], space.size_bytes);
    }
    page.metric("disk_used_ratio");
    for (id, space) in mounted() {
        for (unit, percent) in [("bytes", space.used_percent), ("inodes", space.inodes_used_percent)] {
            page.sample("disk_used_ratio", &[("service", id), ("unit", unit)], ratio(percent));
        }
    }
    page.metric("disk_visible");
    for disk in &health.disks {
        for (node, it) in disk.visibility.iter().filter(|(_, it)| **it != Visibility::Unknown) {
            page.sample(
                "disk_visible",
                &[("service", &disk.id), ("node", node)],
                u8::from(*it == Visibility::Visible),
            );
        }
    }
}
