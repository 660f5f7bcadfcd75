//! Wizards (rule 5e.11): usual services from a few answers. The catalogue itself is the crate `wizards`.

use std::collections::BTreeMap;

use change::{Configuration, Pair};
use commands::Effect::{ChangesCib, Local, Reads};
use commands::Session;
use wizards::{ALL, Category, Kind, Need, Parameter, Wizard, find};

mod json;

use super::{Command, command};
use crate::shell::{Done, Given, Shell, Trouble};
use crate::work::{Committed, Work};
use language::{select, show as statements};

pub const COMMANDS: &[Command] = &[
    command("list", Reads, &[], "[all] [names]", 0, "list the wizards", list),
    command(
        "show",
        Reads,
        &["info", "describe"],
        "WIZARD [all]",
        1,
        "describe a wizard and its parameters",
        show,
    ),
    command("verify", Reads, &[], "WIZARD NAME=VALUE…", 1, "show the resulting configuration", verify),
    command("run", ChangesCib, &[], "WIZARD NAME=VALUE…", 1, "run a wizard", run),
    command(
        "json",
        Local,
        &[],
        "'[\"list|show|verify|run\", …]'",
        1,
        "JSON interface for programs",
        json::run,
    ),
];

/// Answers of other versions about how a script is carried out.
const CONTROL: [&str; 4] = ["dry_run", "nodes", "action", "statefile"];

/// The one script of crmsh that checks the cluster instead of configuring it.
const HEALTH: &str = "health";

const STEP: &str = "Configure cluster resources";

fn list(_: &mut Shell, given: &Given<'_>) -> Done {
    if let Some(word) = given.texts().into_iter().find(|it| !matches!(*it, "all" | "names")) {
        return Err(Trouble::new(format!("Unexpected argument '{word}': expected [all|names]")));
    }
    if given.texts().contains(&"names") {
        let mut names: Vec<&str> = ALL.iter().map(|wizard| wizard.name).collect();
        names.sort_unstable();
        names.iter().for_each(|name| println!("{name}"));
        return Ok(());
    }
    let mut categories: BTreeMap<Category, Vec<&Wizard>> = BTreeMap::new();
    ALL.iter().for_each(|wizard| categories.entry(wizard.category).or_default().push(wizard));
    for (index, (category, wizards)) in categories.iter().enumerate() {
        println!("{}{}:\n", if index > 0 { "\n" } else { "" }, category.name());
        wizards.iter().for_each(|wizard| println!("{:<16} {}", wizard.name, wizard.title));
    }
    Ok(())
}

pub fn wizard(name: &str) -> Result<&'static Wizard, Trouble> {
    if name == HEALTH {
        return Err(Trouble::new("health has no parameters: 'script run health' runs 'systole doctor'"));
    }
    find(name).ok_or_else(|| {
        let names = ALL.iter().map(|wizard| wizard.name);
        let near = cib::options::closest(names, name).map(|near| format!("; did you mean '{near}'?"));
        Trouble::new(format!("Script not found: {name}{}", near.unwrap_or_default()))
    })
}

fn show(_: &mut Shell, given: &Given<'_>) -> Done {
    let wizard = wizard(&given.words[0].text)?;
    println!("{} ({})\n{}\n\n{}\n", wizard.name, wizard.category.name(), wizard.title, wizard.about);
    wizard.parameters.iter().for_each(|parameter| println!("{}", described(parameter)));
    let words: Vec<String> =
        wizard.example.iter().map(|(name, value)| crate::compose::assignment(name, value)).collect();
    println!("\nExample: crm script run {} {}", wizard.name, words.join(" "));
    Ok(())
}

/// `  NAME (required)  ABOUT (WHAT IT TAKES) [DEFAULT]`.
fn described(parameter: &Parameter) -> String {
    let takes = match parameter.kind {
        Kind::Choice(words) => format!(" ({})", words.join(", ")),
        Kind::YesNo => " (yes or no)".to_owned(),
        _ => String::new(),
    };
    let need = match parameter.need {
        Need::Required => " (required)".to_owned(),
        Need::Default(value) => format!(" [{value}]"),
        Need::Optional => String::new(),
    };
    format!("  {:<40} {}{takes}", format!("{}{need}", parameter.name), parameter.about)
}

pub fn pairs(words: &[&str]) -> Result<Vec<Pair>, Trouble> {
    let pair = |word: &&str| match word.split_once('=') {
        Some((name, value)) => Ok((name.to_owned(), value.to_owned())),
        None => Err(Trouble::new(format!("NAME=VALUE is expected, not '{word}'"))),
    };
    words.iter().map(pair).collect()
}

fn answers(wizard: &Wizard, given: &Given<'_>) -> Result<(Vec<Pair>, bool), Trouble> {
    let mut pairs = pairs(&given.texts()[1..])?;
    let is_dry =
        pairs.iter().any(|(name, value)| name == "dry_run" && matches!(value.as_str(), "yes" | "true"));
    let is_asked = |name: &str| wizard.parameters.iter().any(|parameter| parameter.name == name);
    pairs.retain(|(name, _)| is_asked(name) || !CONTROL.contains(&name.as_str()));
    Ok((pairs, is_dry))
}

/// The configuration with what the answers come to.
pub fn made(wizard: &Wizard, answers: &[Pair]) -> Result<Work, Trouble> {
    let changes = wizard.changes(answers).map_err(|mistakes| {
        let mistakes: Vec<String> = mistakes.iter().map(ToString::to_string).collect();
        Trouble::new(format!("{}; 'script show {}' lists all parameters", mistakes.join("; "), wizard.name))
    })?;
    let mut work = Work::open()?;
    let mut configuration = Configuration::new(work.edited.clone());
    for change in &changes {
        change::apply(&mut configuration, change, false)
            .map_err(|refusal| Trouble::new(refusal.to_string()))?;
    }
    work.edited = configuration.document;
    Ok(work)
}

/// What is new, in the configure language.
fn shown(work: &Work, shell: &Shell) -> String {
    let new = select(&work.edited, &work.original, &["changed"]).unwrap_or_default();
    statements(&work.edited, &new, &shell.settings.hidden(), &shell.agents)
}

fn tell_step(work: &Work, shell: &Shell) {
    println!("1. {STEP}\n");
    shown(work, shell).lines().for_each(|line| println!("\t{line}"));
}

fn verify(shell: &mut Shell, given: &Given<'_>) -> Done {
    let wizard = wizard(&given.words[0].text)?;
    let (answers, _) = answers(wizard, given)?;
    tell_step(&made(wizard, &answers)?, shell);
    Ok(())
}

fn run(shell: &mut Shell, given: &Given<'_>) -> Done {
    if given.texts() == [HEALTH] {
        return super::ended(crate::own::run("doctor", &[]));
    }
    let wizard = wizard(&given.words[0].text)?;
    let (answers, is_dry) = answers(wizard, given)?;
    let work = made(wizard, &answers)?;
    let nodes = Configuration::new(Session::open(None)?.cib()?).node_names();
    shell.say.info(wizard.title);
    shell.say.info(format!("Nodes: {}", nodes.join(", ")));
    if is_dry {
        tell_step(&work, shell);
        return Ok(());
    }
    if work.commit(shell)? == Committed::Written {
        println!("OK: {STEP}");
    }
    Ok(())
}
