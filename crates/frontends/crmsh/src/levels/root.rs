//! Commands that need no level (rule 5e.12).

use commands::Effect::{Local, Reads};

use super::{Command, ROOT, Step, command, described, ended, help as listed};
use crate::own;
use crate::shell::{Done, Given, Shell, Trouble};

const STATUS: &str = "[bynode|inactive|ops|timing|failcounts|verbose|quiet|html|xml|simple|tickets|noheaders|detail|brief|full]…";

pub const COMMANDS: &[Command] = &[
    command("status", Reads, &[], STATUS, 0, "what runs where", status),
    command("verify", Reads, &[], "[scores]", 0, "check the configuration", verify),
    command("report", Local, &[], "[OPTIONS…] [NAME]", 0, "collect logs", report),
];

/// Both belong to every level.
pub const HELP: Command = command(
    "help",
    Reads,
    &["?", "-h", "--help"],
    "[LEVEL…] [COMMAND]",
    0,
    "show commands and their arguments",
    help,
);
pub const LIST: Command = command("ls", Reads, &[], "", 0, "list levels and commands", list);

fn status(_: &mut Shell, given: &Given<'_>) -> Done {
    let mut options = vec!["-1"];
    for word in given.texts() {
        options.extend(match word {
            "bynode" => vec!["-n"],
            "inactive" => vec!["-r"],
            "ops" | "operations" => vec!["-o"],
            "timing" => vec!["-t"],
            "failcounts" => vec!["-f"],
            "verbose" => vec!["-V"],
            "quiet" => vec!["-Q"],
            "html" => vec!["--output-as=html"],
            "xml" => vec!["--as-xml"],
            "simple" => vec!["-s"],
            "tickets" => vec!["-c"],
            "noheaders" => vec!["-D"],
            "detail" => vec!["-R"],
            "brief" => vec!["-b"],
            "full" => vec!["-ncrft"],
            option if option.starts_with('-') => vec![option],
            other => return Err(Trouble::new(format!("unknown argument '{other}'"))),
        });
    }
    if given.words.is_empty() {
        options.push("-r");
    }
    ended(own::run("crm_mon", &options))?;
    println!();
    Ok(())
}

fn verify(_: &mut Shell, given: &Given<'_>) -> Done {
    let code = own::run("crm_verify", &["-LVVV"]);
    let scores = given.word(0) == Some("scores");
    ended(own::run("crm_simulate", if scores { &["-LjVs"] } else { &["-LjV"] }))?;
    ended(code)
}

fn report(shell: &mut Shell, given: &Given<'_>) -> Done {
    let usual = shell.settings.report_options();
    let words: Vec<&str> = usual.split_whitespace().chain(given.texts()).collect();
    ended(own::run("crm_report", &words))
}

/// `help`, `help LEVEL`, `help COMMAND`, `help LEVEL COMMAND`.
fn help(shell: &mut Shell, given: &Given<'_>) -> Done {
    let mut level = shell.level();
    for word in given.texts() {
        let found = [level, ROOT].into_iter().map(|place| (place, place.step(word)));
        let known = found.into_iter().find(|(_, step)| !matches!(step, Step::Unknown));
        match known {
            Some((_, Step::Below(below))) => level = below,
            Some((place, Step::Command(command))) => {
                println!("{}", described(place, command));
                return Ok(());
            }
            Some(_) => break,
            None => {
                let near = level.near(word);
                return Err(Trouble::new(format!("unknown level or command '{word}'{near}")));
            }
        }
    }
    print!("{}", listed(level));
    Ok(())
}

fn list(shell: &mut Shell, _: &Given<'_>) -> Done {
    print!("{}", crate::columns::three(&shell.level().offered()));
    Ok(())
}
