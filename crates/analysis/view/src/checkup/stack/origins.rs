//! Which resource provides what another one needs.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::Part;
use super::agents::{Layer, Need, Source, Store};
use super::names::Device;

/// Numbers are indexes of parts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Origin {
    /// Each of these provides it by name.
    Named(Vec<usize>),
    /// One of these DRBD resources has that device number.
    Drbd(Vec<usize>),
    /// It may come from one of these, or be a plain disk.
    Possible(Vec<usize>),
}

pub(super) struct Link<'p> {
    pub user: usize,
    pub need: &'p Need,
    pub origin: Origin,
}

/// A need that no resource can provide has no link.
pub(super) fn links(parts: &[Part]) -> Vec<Link<'_>> {
    let mut providers = Providers { parts, by_store: BTreeMap::new(), with_layer: Vec::new() };
    for (index, part) in parts.iter().enumerate() {
        part.usage.provides.iter().for_each(|it| providers.by_store.entry(it).or_default().push(index));
        providers.with_layer.extend(part.usage.layer.map(|layer| (index, layer)));
    }
    let needs =
        parts.iter().enumerate().flat_map(|(user, it)| it.usage.needs.iter().map(move |need| (user, need)));
    needs
        .filter_map(|(user, need)| Some(Link { user, need, origin: providers.origin(user, &need.source)? }))
        .collect()
}

/// The providers that have a user: one that names them, or else one that runs with them and after them.
pub(super) fn in_use(parts: &[Part], links: &[Link<'_>]) -> BTreeSet<usize> {
    let mut found = BTreeSet::new();
    for link in links {
        match &link.origin {
            Origin::Named(all) => found.extend(all),
            Origin::Drbd(all) | Origin::Possible(all) => {
                found.extend(all.iter().filter(|it| parts[link.user].follows(&parts[**it])));
            }
        }
    }
    found
}

struct Providers<'p> {
    parts: &'p [Part],
    by_store: BTreeMap<&'p Store, Vec<usize>>,
    with_layer: Vec<(usize, Layer)>,
}

impl Providers<'_> {
    fn origin(&self, user: usize, source: &Source) -> Option<Origin> {
        match source {
            Source::Named(store) => self.named([store.clone()]),
            Source::Path(path) => self.of_path(user, path),
            Source::Device(device) => self.of_device(user, device),
            Source::Disks => self.up_to(user, Layer::Mapping).map(Origin::Possible),
        }
    }

    fn named(&self, stores: impl IntoIterator<Item = Store>) -> Option<Origin> {
        some(stores.into_iter().filter_map(|it| self.by_store.get(&it)).flatten().copied()).map(Origin::Named)
    }

    /// The innermost mount. The same path on a node that the mount never reaches is another directory.
    fn of_path(&self, user: usize, path: &Path) -> Option<Origin> {
        let can_meet = |it: &usize| *it != user && self.parts[*it].can_meet(&self.parts[user]);
        let mounts = |directory: &Path| {
            some(self.by_store.get(&Store::Directory(directory.to_owned()))?.iter().copied().filter(can_meet))
        };
        path.ancestors().filter(|it| it.parent().is_some()).find_map(mounts).map(Origin::Named)
    }

    fn of_device(&self, user: usize, device: &Device) -> Option<Origin> {
        if device.is_unnamed_drbd() {
            let all = self.with_layer.iter().map(|(index, _)| *index);
            return some(all.filter(|it| self.parts[*it].usage.when_promoted)).map(Origin::Drbd);
        }
        if let Some(resource) = device.drbd_resource() {
            return self.named([Store::Drbd(resource.to_owned())]);
        }
        let stores = [
            Some(Store::Device(device.clone())),
            device.without_partition().map(Store::Device),
            device.volume_group().map(|it| Store::VolumeGroup(it.to_owned())),
            device.pool().map(|it| Store::Pool(it.to_owned())),
        ];
        let highest = match device.volume_group() {
            _ if device.is_opaque() => Layer::Volume,
            // the host itself may activate a volume group when its disks appear
            Some(_) => Layer::Mapping,
            None => Layer::Disk,
        };
        self.named(stores.into_iter().flatten()).or_else(|| self.up_to(user, highest).map(Origin::Possible))
    }

    /// The providers of block devices that could lie below the user.
    fn up_to(&self, user: usize, highest: Layer) -> Option<Vec<usize>> {
        let own = &self.parts[user];
        let could_be_below = |index: &usize| {
            let other = &self.parts[*index];
            // a clone cannot get its disks from a single node
            let has_enough_nodes = own.reach.is_single() || !other.reach.is_single();
            *index != user && has_enough_nodes && !other.reach.is_after(&own.reach) && other.can_meet(own)
        };
        let low = self.with_layer.iter().filter(|(_, layer)| *layer <= highest);
        some(low.map(|(index, _)| *index).filter(could_be_below))
    }
}

fn some(indexes: impl Iterator<Item = usize>) -> Option<Vec<usize>> {
    Some(Vec::from_iter(indexes)).filter(|it| !it.is_empty())
}
