//! `resource move`, `ban` and `clear` (rule 5d.3).

use std::process::ExitCode;

use change::Configuration;
use change::moves::{Way, Wish, remove, select};
use commands::moves::{Forecast, forecast, is_fulfilled};
use commands::outlook::Outlook;
use commands::{Session, lifetime};
use view::preview::Trial;

use super::Context;
use super::live::{print_location, wait_until_settled};
use super::resource::{Command, Edit};
use super::wording::Told;
use super::words::{Failure, Options, Result};

/// `[NODE] [lifetime=L]`.
struct Target<'a> {
    node: Option<&'a str>,
    until: Option<String>,
}

impl<'a> Target<'a> {
    fn read(words: &[&'a str]) -> Result<Target<'a>> {
        let mut target = Target { node: None, until: None };
        for word in words {
            match word.split_once('=') {
                Some(("lifetime", "")) => {}
                Some(("lifetime", text)) => {
                    // a number alone was always enough
                    let text = match text.starts_with(|first: char| first.is_ascii_digit()) {
                        true => format!("P{text}"),
                        false => text.to_owned(),
                    };
                    let until = lifetime::end_of(&text)?;
                    eprintln!("Migration will take effect until: {until}");
                    target.until = Some(until);
                }
                Some((name, _)) => {
                    return Err(format!("invalid option '{name}', allowed option is: 'lifetime'").into());
                }
                None if target.node.is_none() => target.node = Some(word),
                None => return Err(Failure::words()),
            }
        }
        Ok(target)
    }
}

/// The resource of a command, and at most so many further words.
fn named<'w, 'a>(words: &'a [&'w str], verb: &str, most: usize) -> Result<(&'w str, &'a [&'w str])> {
    match words {
        [] => Err(format!("must specify a resource to {verb}").into()),
        [id, rest @ ..] if rest.len() <= most && nodes(rest) <= 1 => Ok((id, rest)),
        _ => Err(Failure::words()),
    }
}

fn nodes(words: &[&str]) -> usize {
    words.iter().filter(|word| !word.starts_with("lifetime=")).count()
}

fn only_promoted(options: &Options) -> bool {
    options.flag("--promoted") || options.flag("--master")
}

/// Checks that a move or ban can be about this resource.
fn check(configuration: &Configuration, id: &str, way: Way, promoted: bool) -> Result<Told> {
    let (mut edit, mut told) = (Edit::new(Command::Move, false), Told::default());
    if configuration.resource(id).is_some_and(|it| configuration.is_fence_device(it)) {
        told.deprecate(
            "Ability of this command to accept stonith device is deprecated and will be removed in a future release.",
        );
    }
    _ = change::moves::check(configuration, id, way, promoted, &mut edit.review);
    edit.report(configuration, &mut told).map(|()| told)
}

/// As since pcs 0.11.7, a whole clone or bundle can move if it has one instance.
fn check_movable(configuration: &Configuration, id: &str, promoted: bool) -> Result<Told> {
    let is_plain = |it: &xml::NodeId| {
        matches!(configuration.name(*it), "clone" | "bundle")
            && !change::clones::is_promotable(configuration, *it)
    };
    let Some(whole) = configuration.resource(id).filter(|it| !promoted && is_plain(it)) else {
        return check(configuration, id, Way::Prefer, promoted);
    };
    let is_single = configuration.name(whole) == "bundle"
        || configuration.meta(whole, "clone-max").as_deref() == Some("1");
    match Outlook::current(&configuration.document)?.active_on(id).len() {
        0 if !is_single => check(configuration, id, Way::Prefer, promoted),
        0 | 1 => Ok(Told::default()),
        _ => Err(Failure::from(format!(
            "more than one instance of resource '{id}' is running, thus the resource cannot be moved"
        ))
        .with_hint(format!("'pcs resource ban {id} NODE' moves the instance on that node away"))),
    }
}

fn print(told: Told) {
    told.stderr.iter().for_each(|line| eprintln!("{line}"));
}

/// A move to where it is already would only leave something behind.
fn refuse_move_to_itself(
    configuration: &Configuration,
    id: &str,
    node: Option<&str>,
    promoted: bool,
) -> Result<()> {
    let Some(node) = node.filter(|_| !promoted) else { return Ok(()) };
    match Outlook::of(&configuration.document)?.active_on(id).as_slice() {
        [only] if only == node => {
            Err(format!("error moving resource '{id}': it is already running on node '{node}'").into())
        }
        _ => Ok(()),
    }
}

fn check_node(configuration: &Configuration, node: &str) -> Result<()> {
    if configuration.all_node_names().iter().any(|known| known == node) {
        return Ok(());
    }
    Err(Told::default().refuse(format!("Node '{node}' does not appear to exist in configuration")))
}

/// The constraint for a node that is named, or away from the only one where the resource is.
fn wish(
    configuration: &Configuration,
    subject: &str,
    target: &Target<'_>,
    way: Way,
    promoted: bool,
) -> Result<Wish> {
    let mut present = Vec::new();
    if target.node.is_none() {
        let outlook = Outlook::current(&configuration.document)?;
        present = outlook.active_on(subject);
        // of a promotable clone the promoted instance is meant
        if let [node] = outlook.promoted_on(subject).as_slice() {
            present = vec![node.clone()];
        }
    }
    let (way, node) = match target.node {
        Some(node) => {
            check_node(configuration, node)?;
            (way, node.to_owned())
        }
        None => match present.as_slice() {
            [node] => (Way::Ban, node.clone()),
            [] => return Err("You must specify a node when moving/banning a stopped resource".into()),
            several => {
                let count = several.len();
                return Err(format!("'{subject}' is running on {count} nodes, specify one").into());
            }
        },
    };
    Ok(Wish { way, resource: subject.to_owned(), node, promoted, until: target.until.clone() })
}

fn write(session: &mut Session, wish: &Wish) -> Result<()> {
    session.edit("pcs", |configuration: &mut Configuration| -> Result<()> {
        wish.write(configuration);
        Ok(())
    })?;
    if wish.way == Way::Ban {
        let (id, resource, node) = (wish.id(), &wish.resource, &wish.node);
        let what = if wish.promoted { "being promoted" } else { "running" };
        eprintln!(
            "Warning: Creating location constraint '{id}' with a score of -INFINITY for resource {resource} on {node}.\n\
             \tThis will prevent {resource} from {what} on {node} until the constraint is removed\n\
             \tThis will be the case even if {node} is the last node in the cluster"
        );
    }
    Ok(())
}

/// `resource move-with-constraint R [N] [lifetime=L] [--promoted]`.
pub(crate) fn move_with_constraint(context: &Context<'_>, words: &[&str]) -> Result<ExitCode> {
    let (id, words) = named(words, "move", 2)?;
    let (session, options) = (&mut context.session_for_change()?, context.options);
    let configuration = Configuration::new(session.cib()?);
    let promoted = only_promoted(options);
    print(check_movable(&configuration, id, promoted)?);
    let target = Target::read(words)?;
    refuse_move_to_itself(&configuration, id, target.node, promoted)?;
    let wish = wish(&configuration, id, &target, Way::Prefer, promoted)?;
    write(session, &wish)?;
    if wish.way == Way::Prefer && wish.until.is_none() {
        eprintln!(
            "Warning: A move constraint has been created and the resource '{id}' may or may not move depending on other configuration"
        );
    }
    wait_and_tell(session, options, id, &wish.resource)
}

fn wait_and_tell(session: &mut Session, options: &Options, id: &str, subject: &str) -> Result<ExitCode> {
    if let Some(limit) = options.wait {
        wait_until_settled(session, limit)?;
        print_location(session, id, subject)?;
    }
    Ok(ExitCode::SUCCESS)
}

/// `resource move R [N]`: the resource moves and nothing is left behind.
pub(crate) fn move_resource(context: &Context<'_>, words: &[&str]) -> Result<ExitCode> {
    let (id, words) = named(words, "move", 1)?;
    let (session, options) = (&mut context.session_for_change()?, context.options);
    if !session.is_live() {
        return move_in_file(session, options, id, words);
    }
    let configuration = Configuration::new(session.cib()?);
    let promoted = only_promoted(options);
    print(check_movable(&configuration, id, promoted)?);
    let target = Target::read(words)?;
    if target.until.is_some() {
        return Err(
            "a move leaves no constraint that could expire; use 'pcs resource move-with-constraint'".into()
        );
    }
    refuse_move_to_itself(&configuration, id, target.node, promoted)?;
    if Outlook::current(&configuration.document)?.active_on(id).is_empty() {
        return Err(
            format!("It is not possible to move resource '{id}' as it is not running at the moment").into()
        );
    }
    let wish = wish(&configuration, id, &target, Way::Prefer, promoted)?;
    check_move(&configuration, &wish, options.flag("--strict"))?;
    let constraint = session.edit("pcs", |configuration: &mut Configuration| -> Result<String> {
        wish.remove_earlier(configuration);
        Ok(wish.write_temporary(configuration))
    })?;
    eprintln!("Location constraint to move resource '{id}' has been created");
    eprintln!("Waiting for the cluster to apply configuration changes...");
    wait_and_remove(session, options.wait.flatten(), &[constraint])?;
    eprintln!("Location constraint created to move resource '{id}' has been removed");
    eprintln!("Waiting for the cluster to apply configuration changes...");
    wait_until_settled(session, options.wait.flatten())?;
    print_location(session, id, id)?;
    match is_fulfilled(&wish, &session.cib()?)? {
        true => Ok(ExitCode::SUCCESS),
        false => Err(format!("resource '{id}' did not move as asked; 'systole why {id}' says why").into()),
    }
}

/// `resource move` on a file: there is no cluster to wait for, so the constraint stays.
fn move_in_file(session: &mut Session, options: &Options, id: &str, words: &[&str]) -> Result<ExitCode> {
    if let Some(option) = ["--strict", "--autodelete"].into_iter().find(|it| options.flag(it)) {
        return Err(format!("Cannot use '-f' together with '{option}'").into());
    }
    let (configuration, promoted) = (Configuration::new(session.cib()?), only_promoted(options));
    eprintln!(
        "Deprecation Warning: Using 'pcs resource move' on a file is deprecated, and leaves its constraint in place. Please use 'pcs resource move-with-constraint' instead."
    );
    // a whole clone is accepted here, as it is for a ban
    let is_inner = configuration.resource(id).and_then(|it| configuration.container(it)).is_some();
    print(check(&configuration, id, if is_inner { Way::Prefer } else { Way::Ban }, promoted)?);
    let target = Target::read(words)?;
    refuse_move_to_itself(&configuration, id, target.node, promoted)?;
    write(session, &wish(&configuration, id, &target, Way::Prefer, promoted)?)?;
    eprintln!("Location constraint to move resource '{id}' has been created");
    Ok(ExitCode::SUCCESS)
}

/// Waits for temporary constraints to take effect. They are gone afterwards, whether the DC or this command was first.
pub(crate) fn wait_and_remove(session: &mut Session, limit: Option<u64>, ids: &[String]) -> Result<()> {
    wait_until_settled(session, limit)
        .map_err(|it| it.with_hint("the cluster finishes the move and then removes its constraint"))?;
    session.edit("pcs", |configuration: &mut Configuration| {
        ids.iter().for_each(|id| _ = remove(configuration, id));
        Ok(())
    })
}

/// Tries the move on a copy: a service is not interrupted for a move that fails or is taken back at once.
fn check_move(configuration: &Configuration, wish: &Wish, is_strict: bool) -> Result<()> {
    let id = &wish.resource;
    let mut trial = Trial::new(configuration.document.clone(), commands::clock::now().into());
    let forecast = forecast(&mut trial, wish)?;
    if forecast == Forecast::HasNoEffect {
        return Err(format!(
            "Unable to move resource '{id}' using a location constraint: something else decides where it runs. 'systole why {id}' says what"
        )
        .into());
    }
    if forecast == Forecast::IsUndone {
        let services = change::services::Services::of(configuration);
        let hint = match services.find(id).filter(|it| it.is_database()) {
            Some(it) => format!("nothing was moved; 'systole service move {} NODE' switches over", it.name),
            None => {
                "nothing was moved; raise its resource-stickiness, or use 'pcs resource move-with-constraint'"
                    .to_owned()
            }
        };
        return Err(Failure::from(format!(
            "Unable to ensure that moved resource '{id}' will stay on the same node after a constraint used for moving it is removed"
        ))
        .with_hint(&hint));
    }
    let own = crate::disable::inside(configuration, std::slice::from_ref(id));
    let affected = if is_strict { trial.finish().services } else { Vec::new() };
    let others = affected.into_iter().filter(|it| !it.anyway && !own.contains(&it.resource));
    match others.map(|it| it.resource).collect::<Vec<_>>().join("', '") {
        none if none.is_empty() => Ok(()),
        others => Err(format!("Moving resource '{id}' affects resources: '{others}'").into()),
    }
}

/// `resource ban R [N] [lifetime=L] [--promoted]`.
pub(crate) fn ban(context: &Context<'_>, words: &[&str]) -> Result<ExitCode> {
    let (id, words) = named(words, "ban", 2)?;
    let (session, options) = (&mut context.session_for_change()?, context.options);
    let configuration = Configuration::new(session.cib()?);
    let promoted = only_promoted(options);
    print(check(&configuration, id, Way::Ban, promoted)?);
    let target = Target::read(words)?;
    let wish = wish(&configuration, id, &target, Way::Ban, promoted)?;
    write(session, &wish)?;
    wait_and_tell(session, options, id, &wish.resource)
}

/// `resource clear R [N] [--promoted] [--expired]`: removes what move and ban left.
pub(crate) fn clear(context: &Context<'_>, words: &[&str]) -> Result<ExitCode> {
    let (id, words) = named(words, "clear", 1)?;
    let (session, options) = (&mut context.session_for_change()?, context.options);
    let node = words.first().copied();
    let removed = session.edit("pcs", |configuration: &mut Configuration| -> Result<Vec<String>> {
        check(configuration, id, Way::Ban, only_promoted(options))?;
        node.map(|node| check_node(configuration, node)).transpose()?;
        let mut found = select(configuration, Some(id), node, only_promoted(options));
        found.retain(|it| {
            !options.flag("--expired") || lifetime::is_over(configuration.document.element(*it))
        });
        let mut ids: Vec<String> = found.into_iter().map(|it| configuration.id(it).to_owned()).collect();
        ids.sort();
        ids.iter().for_each(|id| _ = remove(configuration, id));
        Ok(ids)
    })?;
    for constraint in removed {
        eprintln!("Removing constraint: {constraint}");
    }
    wait_and_tell(session, options, id, id)
}
