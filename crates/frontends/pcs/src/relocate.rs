//! `resource relocate`: moves resources that only their stickiness keeps from the nodes they prefer (rule 5d.3).

use change::Configuration;
use change::moves::{Way, Wish, remove};
use change::sets::Place;
use cib::Role;
use view::preview::{self, Preview, Trial};

use super::disable::inside;
use super::wording::Told;
use super::words::Result;
use super::{Context, moves};

pub(crate) fn show(context: &Context<'_>) -> Result<()> {
    let preview = without_stickiness(&context.configuration()?, &[])?;
    print!("{}", preview::text(&Preview { differences: Vec::new(), configuration: false, ..preview }));
    Ok(())
}

pub(crate) fn dry_run(context: &Context<'_>, ids: &[String]) -> Result<()> {
    wishes(&context.configuration()?, ids).map(|wishes| announce(&wishes))
}

pub(crate) fn relocate(context: &Context<'_>, ids: &[String]) -> Result<()> {
    let mut session = context.session()?;
    session.client()?;
    let wishes = wishes(&Configuration::new(session.cib()?), ids)?;
    announce(&wishes);
    let constraints = session.edit("pcs", |configuration: &mut Configuration| -> Result<Vec<String>> {
        Ok(wishes.iter().map(|wish| wish.write_temporary(configuration)).collect())
    })?;
    moves::wait_and_remove(&mut session, None, &constraints)
}

fn announce(wishes: &[Wish]) {
    for Wish { resource, node, promoted, .. } in wishes {
        let role = if *promoted { " role=Promoted" } else { "" };
        eprintln!("Creating location constraint: {resource} prefers {node}=INFINITY{role}");
    }
}

/// Takes out what an interrupted relocation by the original pcs has left.
pub(crate) fn clear(configuration: &mut Configuration) -> Result<Told> {
    let section = configuration.section("constraints");
    let all = section.map(|section| configuration.children(section)).unwrap_or_default();
    let ids: Vec<String> = all.into_iter().map(|it| configuration.id(it).to_owned()).collect();
    let mut told = Told::default();
    for id in ids.iter().filter(|id| id.starts_with("pcs-relocate-")) {
        remove(configuration, id);
        told.stderr.push(format!("Removing constraint {id}"));
    }
    Ok(told)
}

/// What would happen if these resources, or all, had no stickiness.
fn without_stickiness(configuration: &Configuration, ids: &[String]) -> Result<Preview> {
    if let Some(missing) = ids.iter().find(|id| configuration.resource(id).is_none()) {
        return Err(format!("unable to find a resource/clone/group: {missing}").into());
    }
    let named = inside(configuration, ids);
    let is_meant = |id: &str| ids.is_empty() || named.contains(id);
    let mut free = configuration.clone();
    let none = [("resource-stickiness".to_owned(), "0".to_owned())];
    for resource in configuration.resources().into_iter().filter(|it| is_meant(configuration.id(*it))) {
        free.put_values(resource, "meta_attributes", Place::Last, &none);
    }
    let mut trial = Trial::new(configuration.document.clone(), commands::clock::now().into());
    trial.replace(free.document);
    let mut preview = trial.finish();
    preview.services.retain(|service| is_meant(&service.resource));
    Ok(preview)
}

/// One preference for each start or promotion that would follow.
fn wishes(configuration: &Configuration, ids: &[String]) -> Result<Vec<Wish>> {
    let mut wishes = Vec::new();
    for service in without_stickiness(configuration, ids)?.services {
        let Some(element) = configuration.resource(&service.resource) else { continue };
        let resource =
            configuration.id(change::clones::clone_around(configuration, element).unwrap_or(element));
        for (node, role) in service.after {
            let promoted = role == Role::Promoted;
            let is_new = service.before.get(&node).is_none_or(|before| promoted && *before != role);
            let wish = Wish { way: Way::Prefer, resource: resource.to_owned(), node, promoted, until: None };
            if is_new && !wishes.contains(&wish) {
                wishes.push(wish);
            }
        }
    }
    Ok(wishes)
}
