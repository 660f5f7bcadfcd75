//! `stonith update-scsi-devices`: other disks for `fence_scsi` or `fence_mpath` without a restart of services.
//!
//! A changed device has all nodes unfenced again, which restarts what runs there. So services are in maintenance until
//! that is over. The maintenance has an end, in case this command dies.

use std::collections::BTreeSet;
use std::process::ExitCode;

use change::{Configuration, maintenance};
use commands::lifetime;
use view::preview::Trial;

use super::Context;
use super::live::wait_until_settled;
use super::words::{Failure, Result, keyword_groups};

/// Seconds that the unfencing may take. The maintenance lasts for two attempts, with a margin.
const PATIENCE: u64 = 300;
const MAINTENANCE: &str = "PT15M";

/// `set DISK…`, or `add DISK…` and `delete|remove DISK…`.
struct Wanted<'w> {
    keeps_others: bool,
    added: Vec<&'w str>,
    removed: Vec<&'w str>,
}

impl<'w> Wanted<'w> {
    fn read(words: &'w [String]) -> Result<Wanted<'w>> {
        let (head, groups) = keyword_groups(words, &["set", "add", "delete", "remove"])?;
        let keeps_others = !groups.contains_key("set");
        if !head.is_empty()
            || groups.values().any(|disks| disks.is_empty())
            || (!keeps_others && groups.len() > 1)
        {
            return Err(Failure::words().with_hint(
                "You must specify either list of set devices or at least one device for add or delete/remove devices",
            ));
        }
        let of = |keywords: [&str; 2]| -> Vec<&'w str> {
            keywords
                .iter()
                .filter_map(|keyword| groups.get(*keyword).copied())
                .flatten()
                .map(String::as_str)
                .collect()
        };
        Ok(Wanted { keeps_others, added: of(["set", "add"]), removed: of(["delete", "remove"]) })
    }

    /// The new value of the parameter `devices`.
    fn applied_to(&self, present: &str) -> Result<String> {
        let mut disks: BTreeSet<&str> = present.split(',').filter(|_| self.keeps_others).collect();
        if let Some(disk) = self.added.iter().find(|disk| !disks.insert(**disk)) {
            return Err(format!("Cannot add device '{disk}', it is already present").into());
        }
        if let Some(disk) = self.removed.iter().find(|disk| !disks.remove(**disk)) {
            return Err(format!("Cannot remove device '{disk}', it is not present").into());
        }
        if disks.is_empty() {
            return Err("Cannot remove all devices".into());
        }
        Ok(Vec::from_iter(disks).join(","))
    }
}

pub(crate) fn update(context: &Context<'_>, id: &str, words: &[String]) -> Result<ExitCode> {
    let wanted = Wanted::read(words)?;
    let mut session = context.session()?;
    session.client()?;
    let before = Configuration::new(session.cib()?);
    let old = disks(&before, id)?;
    let new = wanted.applied_to(&old)?;
    let (services, until) = (services(&before), lifetime::end_of(MAINTENANCE)?);
    let reason = format!("the disks of {id} are being changed");
    let begin = |it: &mut Configuration| -> Result<()> {
        services.iter().try_for_each(|service| maintenance::begin(it, service, &reason, Some(&until)))?;
        set_disks(it, id, &new)
    };
    let end = |it: &mut Configuration| -> Result<()> {
        Ok(services
            .iter()
            .try_for_each(|service| maintenance::end(it, service, commands::clock::now().into()).map(drop))?)
    };
    refuse_interruption(&before, [&begin, &end])?;
    session.edit("pcs", begin)?;
    let unfenced = wait_until_settled(&mut session, Some(PATIENCE));
    if unfenced.is_err() {
        session.edit("pcs", |it: &mut Configuration| set_disks(it, id, &old))?;
        wait_until_settled(&mut session, Some(PATIENCE)).map_err(|it| {
            it.with_hint(format!("the old disks are restored; services stay in maintenance until {until}"))
        })?;
    }
    session.edit("pcs", end)?;
    unfenced.map(|()| ExitCode::SUCCESS).map_err(|it| it.with_hint("the old disks are restored"))
}

fn disks(configuration: &Configuration, id: &str) -> Result<String> {
    let is_for_disks =
        |it: &xml::NodeId| matches!(configuration.attribute(*it, "type"), "fence_scsi" | "fence_mpath");
    let device = configuration.resource(id).filter(is_for_disks);
    let device =
        device.ok_or_else(|| format!("'{id}' is not a stonith resource of fence_scsi or fence_mpath"))?;
    configuration
        .parameter(device, "devices")
        .ok_or_else(|| format!("no devices option configured for stonith device '{id}'").into())
}

fn set_disks(configuration: &mut Configuration, id: &str, disks: &str) -> Result<()> {
    let device = configuration.resource(id).ok_or_else(|| format!("'{id}' was deleted meanwhile"))?;
    configuration.set_parameters(device, &[("devices".to_owned(), disks.to_owned())]);
    Ok(())
}

/// The outermost resources that hold no fence device and are not in maintenance already.
fn services(configuration: &Configuration) -> Vec<String> {
    let resting = maintenance::all(configuration, commands::clock::now().into());
    let all = configuration.resources().into_iter().filter(|it| configuration.container(*it).is_none());
    all.filter(|it| {
        !configuration.descendants(*it).into_iter().any(|part| configuration.is_fence_device(part))
    })
    .map(|it| configuration.id(it).to_owned())
    .filter(|id| !resting.iter().any(|rest| !rest.is_node && rest.of == *id))
    .collect()
}

type Step<'s> = &'s dyn Fn(&mut Configuration) -> Result<()>;

fn refuse_interruption(before: &Configuration, steps: [Step<'_>; 2]) -> Result<()> {
    let mut trial = Trial::new(before.document.clone(), commands::clock::now().into());
    for step in steps {
        let mut copy = Configuration::new(trial.document().clone());
        step(&mut copy)?;
        trial.replace(copy.document);
        trial.settle();
    }
    let preview = trial.finish();
    match preview.interrupts() {
        true => Err(format!(
            "nothing was changed, because services would be interrupted:\n{}",
            view::preview::text(&preview)
        )
        .into()),
        false => Ok(()),
    }
}
