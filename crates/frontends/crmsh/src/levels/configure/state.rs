//! The edited copy as a whole: checked, tried, given to the cluster, read again.

use cib::options::{CLUSTER_OPTIONS, OptionKind, find};
use cib::value::parse_boolean;

use super::with_work;
use crate::scratch::Scratch;
use crate::shell::{Done, Given, Shell, Trouble};
use crate::work::{Committed, Work};
use crate::{columns, own};

pub fn commit(shell: &mut Shell, given: &Given<'_>) -> Done {
    if let Some(word) = given.texts().into_iter().find(|word| !matches!(*word, "force" | "replace")) {
        return Err(Trouble::new(format!("force or replace is expected, not '{word}'")));
    }
    let before = shell.settings.clone();
    if given.texts().contains(&"force") {
        shell.settings.set("force", "yes").map_err(Trouble::new)?;
    }
    let outcome = with_work(shell, |work, shell| {
        if work.commit(shell)? == Committed::Unchanged {
            shell.say.info("apparently there is nothing to commit");
            shell.say.info("try changing something first");
        }
        *work = Work::open()?;
        Ok(())
    });
    shell.settings = before;
    outcome
}

pub fn verify(shell: &mut Shell, _: &Given<'_>) -> Done {
    with_work(shell, |work, shell| if work.verify(shell) { Ok(()) } else { Err(Trouble::told()) })
}

/// Whether each container has members, and each object its own id.
pub fn check_structure(shell: &mut Shell, _: &Given<'_>) -> Done {
    with_work(shell, |work, _| {
        let mut ids = std::collections::BTreeSet::new();
        for object in language::objects(&work.edited) {
            let is_container = matches!(object.kind.as_str(), "group" | "clone" | "ms");
            if is_container
                && !work.edited.element(object.element).descendants().any(|it| it.name() == "primitive")
            {
                return Err(Trouble::general(format!("{} {} is empty", object.kind, object.id)));
            }
            if !ids.insert((matches!(object.kind.as_str(), "node" | "acl_target"), object.id.clone())) {
                return Err(Trouble::general(format!("{} is defined twice", object.id)));
            }
        }
        Ok(())
    })
}

pub fn refresh(shell: &mut Shell, _: &Given<'_>) -> Done {
    let changed = shell.work.as_ref().is_some_and(Work::is_changed);
    if !changed || !shell.interactive || shell.ask("All changes will be dropped. Do you want to proceed") {
        shell.work = Some(Work::open()?);
    }
    Ok(())
}

/// The edited configuration with the cluster's status, through the scheduler.
pub fn simulate(shell: &mut Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    let is_known = |word: &str| {
        matches!(word, "nograph" | "scores" | "utilization" | "actions") || word.chars().all(|one| one == 'v')
    };
    if let Some(word) = words.iter().find(|word| !is_known(word)) {
        return Err(Trouble::new(format!(
            "nograph, scores, utilization, actions or v… is expected, not '{word}'"
        )));
    }
    let document = crate::levels::cibstatus::supposed(shell)?;
    if words.contains(&"actions") {
        actions(shell, &commands::trial::transition_summary(document));
        return Ok(());
    }
    let file = Scratch::of(&document)?;
    let mut options = vec!["-S", "-x", file.path()];
    options.extend(words.contains(&"scores").then_some("-s"));
    options.extend(words.contains(&"utilization").then_some("-U"));
    crate::levels::ended(own::run("crm_simulate", &options))
}

/// Only what would be done, from the summary of the transition.
fn actions(shell: &Shell, actions: &[String]) {
    if actions.is_empty() {
        shell.say.warning("No actions found.");
    }
    actions.iter().for_each(|action| println!("  * {action}"));
}

pub fn schema(shell: &mut Shell, given: &Given<'_>) -> Done {
    with_work(shell, |work, shell| {
        let root = work.edited.root();
        let current = work.edited.attribute(root, "validate-with").unwrap_or_default().to_owned();
        match given.word(0) {
            None => println!("{current}"),
            Some(new) if new == current => shell.say.info(format!("already using schema {new}")),
            Some(new) => {
                if !cib::upgrade::SCHEMAS.contains(&new) {
                    return Err(Trouble::general(format!("schema {new} does not exist")));
                }
                work.edited.set_attribute(root, "validate-with", new);
            }
        }
        Ok(())
    })
}

pub fn upgrade(shell: &mut Shell, given: &Given<'_>) -> Done {
    match given.word(0) {
        None if !shell.settings.force() => return Ok(()),
        None | Some("force") => {}
        Some(_) => return Err(Trouble::new("Expected 'force' or no argument")),
    }
    match own::run("cibadmin", &["--upgrade", "--force"]) {
        0 => Ok(()),
        _ => Err(Trouble::told()),
    }
}

/// Values of cluster options; with `-t` as true or false.
pub fn get_property(shell: &mut Shell, given: &Given<'_>) -> Done {
    let (flags, names): (Vec<&str>, Vec<&str>) =
        given.texts().into_iter().partition(|word| matches!(*word, "-t" | "--true"));
    if names.is_empty() {
        let known: Vec<&str> = CLUSTER_OPTIONS.iter().map(|option| option.name).collect();
        columns::print(&known);
        return Ok(());
    }
    with_work(shell, |work, _| {
        for name in names {
            let value = value(work, name);
            match (value, flags.is_empty()) {
                (Some(value), true) => println!("{value}"),
                (value, false) => {
                    println!("{}", value.as_deref().and_then(parse_boolean).unwrap_or_default());
                }
                (None, true) => return Err(Trouble::new(format!("{name}: Property not set"))),
            }
        }
        Ok(())
    })
}

fn value(work: &Work, name: &str) -> Option<String> {
    let configuration = change::Configuration::new(work.edited.clone());
    let sets = configuration.section("crm_config").map(|section| configuration.children(section));
    let pairs = Vec::from_iter(sets.into_iter().flatten().flat_map(|set| configuration.pairs(set)));
    change::properties::value_in(&pairs, name).map(str::to_owned).or_else(|| {
        let option = find(CLUSTER_OPTIONS, name)?;
        let default = option.default?;
        // a default without a value of its own says nothing
        (option.kind != OptionKind::Text || !default.is_empty()).then(|| default.to_owned())
    })
}
