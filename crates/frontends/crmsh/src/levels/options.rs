//! Settings of this shell (rule 5e.9). `options NAME VALUE` and `options set SECTION.NAME VALUE` say the same.

use commands::Effect::{Local, Reads};

use super::{Command, command};
use crate::settings::{self, KNOWN, Known};
use crate::shell::{Done, Given, Shell, Trouble};

const fn setting(name: &'static str, other: &'static [&'static str], about: &'static str) -> Command {
    command(name, Local, other, "VALUE", 1, about, set_by_name)
}

pub const COMMANDS: &[Command] = &[
    command("show", Reads, &["list"], "[all|OPTION]", 0, "show the options that are set, or all", show),
    command("set", Local, &[], "OPTION VALUE", 2, "set an option", set),
    command("save", Local, &[], "", 0, "save the options", save),
    command("reset", Local, &[], "", 0, "restore the defaults", reset),
    setting("add-quotes", &["add_quotes"], "accepted for compatibility"),
    setting("check-frequency", &["check_frequency"], "when to check against agent metadata"),
    setting("check-mode", &["check_mode"], "strict or relaxed"),
    setting("editor", &[], "the editor for 'configure edit'"),
    setting("manage-children", &["manage_children"], "ask, never or always"),
    setting("output", &[], "colours"),
    setting("pager", &[], "accepted for compatibility"),
    setting("skill-level", &["skill_level"], "accepted for compatibility"),
    setting("sort-elements", &["sort_elements"], "yes or no"),
    Command { least: 0, ..setting("user", &[], "accepted for compatibility") },
    setting("colorscheme", &[], "accepted for compatibility"),
    setting("wait", &[], "wait after each change"),
];

fn show(shell: &mut Shell, given: &Given<'_>) -> Done {
    let wanted = given.word(0);
    let fits = |known: &&&Known| {
        wanted.is_none_or(|wanted| {
            wanted == "all" || known.name.starts_with(wanted) || known.name.ends_with(wanted)
        })
    };
    let all: Vec<&Known> = match wanted {
        None => shell.settings.configured(),
        Some(_) => KNOWN.iter().collect(),
    };
    for known in all.iter().filter(fits) {
        println!("{} = {}", known.name, shell.settings.get(known));
    }
    println!();
    Ok(())
}

fn set(shell: &mut Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    change(shell, words[0], words[1])
}

fn set_by_name(shell: &mut Shell, given: &Given<'_>) -> Done {
    let name = given.name().replace('-', "_");
    let known = KNOWN.iter().map(|known| known.name.trim_start_matches("core."));
    let name = known.chain(["output"]).find(|known| known.starts_with(&name)).unwrap_or_default().to_owned();
    change(shell, &name, given.word(0).unwrap_or_default())
}

/// A single command that sets something would set it for nobody if it were not kept.
fn change(shell: &mut Shell, name: &str, value: &str) -> Done {
    shell.settings.set(name, value).map_err(Trouble::new)?;
    if shell.interactive { Ok(()) } else { kept(&shell.settings) }
}

fn kept(settings: &settings::Settings) -> Done {
    settings.save().map_err(|error| Trouble::new(format!("cannot save the settings: {error}")))
}

fn save(shell: &mut Shell, _: &Given<'_>) -> Done {
    kept(&shell.settings)
}

fn reset(shell: &mut Shell, _: &Given<'_>) -> Done {
    shell.settings.reset();
    if shell.interactive { Ok(()) } else { kept(&shell.settings) }
}
