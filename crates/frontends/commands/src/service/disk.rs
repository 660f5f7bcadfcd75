//! What `systole disk` shares with the commands for services.

use change::Configuration;
use change::disks::{self, Ids, Mark};

use super::refusal;
use crate::Problem;

/// Only `systole disk` adds or removes the resources of a disk. Without its mount, a service would lose its data; with a mount that
/// comes back, it would get old data.
pub(super) fn check_kept(before: &Configuration, after: &Configuration) -> Result<(), Problem> {
    let unchanged = |text: String| Err(refusal(format!("{text}. Nothing was changed.")));
    let marks = Mark::with_ids(before);
    if let Some((mark, _)) = marks.iter().find(|(_, id)| !after.defines(id)) {
        let service = &mark.service;
        return unchanged(match mark.job {
            disks::Job::Add => format!(
                "'{}' has not finished: run it again, or 'systole disk remove {service}'",
                mark.command()
            ),
            disks::Job::Remove => format!("'{}' has not finished: run it again", mark.command()),
        });
    }
    let present = disks::services(before);
    for service in &present {
        let ids = Ids::of(service);
        let is_dropped = |id: &&str| before.resource(id).is_some() && after.resource(id).is_none();
        if ids.resources().into_iter().chain([service.as_str()]).any(|id| is_dropped(&id)) {
            return unchanged(format!(
                "the data of {service} is on a disk: first run 'systole disk remove {service}', which copies it back to a host"
            ));
        }
    }
    // a configuration that is applied to a new cluster may bring its disks along
    match disks::services(after).difference(&present).find(|it| before.defines(&Ids::of(it).home)) {
        Some(service) => unchanged(format!(
            "the disk of {service} was removed, so its data is out of date: 'systole disk add {service}' copies the present data to a blank disk"
        )),
        None => Ok(()),
    }
}
