//! The same on all hosts of the cluster, where they know each other.

use std::process::ExitCode;

use host::Places;
use host::fleet::Fleet;
use host::wire::{Answer, Request, THIS_HOST};

use crate::hosts::{carry_out, configuration, show, with_command};
use crate::words::{Options, Result};

/// The hosts that a command is for, and the way to them. `None`: this one only, because it was asked by another, or has
/// none.
pub fn all(options: &Options) -> Option<(Fleet, Vec<String>)> {
    // a host without an identity must not be given one by a look
    if std::env::var_os(THIS_HOST).is_some() || !Places::system().identity().exists() {
        return None;
    }
    let members = configuration(options).ok()?.members();
    let fleet = Fleet::open(&Places::system()).ok()?;
    let known = fleet.identity().hosts().names();
    let names: Vec<String> = members.into_iter().map(|member| member.name).collect();
    (names.len() > 1 && names.iter().all(|name| known.contains(name))).then_some((fleet, names))
}

/// Nothing is changed unless all can do it; what the others have is shown even if one is off.
pub fn run(fleet: &Fleet, hosts: &[String], words: &[&str], options: &Options) -> Result<ExitCode> {
    let passed = options
        .given()
        .into_iter()
        .filter(|name| ["--force", "--full", "--no-watchdog-validation"].contains(&name.as_str()));
    let line: Vec<String> = words.iter().map(|word| (*word).to_owned()).chain(passed).collect();
    if !matches!(words, ["enable" | "disable", ..]) {
        return Ok(ask(fleet, hosts, line));
    }
    let named = words.iter().filter(|word| word.starts_with("watchdog=") || word.starts_with("device="));
    if let Some((_, node)) = named
        .filter_map(|word| word.rsplit_once('@'))
        .find(|(_, node)| !hosts.iter().any(|host| host == node))
    {
        return Err(format!("Node '{node}' does not appear to exist in configuration").into());
    }
    let looked =
        with_command(options, |command| command.look(fleet, hosts, Vec::new(), command.skip_offline))?;
    let hosts: Vec<String> = looked.into_keys().collect();
    let check = [&line[..], &["--dry-run".to_owned()]].concat();
    if ask(fleet, &hosts, check) != ExitCode::SUCCESS {
        return Err("Nothing was changed".into());
    }
    let is_diskless = words[0] == "enable" && !words.iter().any(|word| word.starts_with("device="));
    if is_diskless && configuration(options)?.needs_tie_breaker() {
        eprintln!("Warning: auto_tie_breaker quorum option will be enabled to make SBD fencing effective");
        carry_out(options, |command| {
            command.reconfigure_later(&|conf| {
                conf.set_tie_breaker();
                Ok(())
            })
        })?;
    }
    if options.flag("--dry-run") {
        return show(&hosts, [Request::SelfFencing { words: line }]);
    }
    if !is_diskless {
        super::waiting::turn_off(words[0] == "disable" && !options.force)?;
    }
    let code = ask(fleet, &hosts, line);
    eprintln!("{}", super::RESTART);
    Ok(code)
}

fn ask(fleet: &Fleet, hosts: &[String], words: Vec<String>) -> ExitCode {
    let mut code = ExitCode::SUCCESS;
    let is_status = words.first().is_some_and(|word| word == "status");
    let mut notes = Vec::new();
    for (host, answer) in fleet.ask_all(hosts, &Request::SelfFencing { words }) {
        match answer {
            Ok(Answer::Note(text)) => notes.push(text),
            Ok(_) => {}
            Err(trouble) => {
                eprintln!("Error: {host}: {trouble}");
                code = ExitCode::FAILURE;
            }
        }
    }
    print!("{}", if is_status { merge_status(&notes) } else { notes.concat() });
    code
}

/// The row of every host, then each distinct paragraph. Older releases send the header too.
fn merge_status(notes: &[String]) -> String {
    let (mut rows, mut details) = (String::new(), Vec::new());
    for note in notes {
        let mut paragraphs = note.trim_start_matches(super::STATUS_HEADER).trim_end().split("\n\n");
        rows.extend(paragraphs.next().map(|row| format!("{row}\n")));
        for paragraph in paragraphs.map(|text| format!("\n{text}\n")) {
            if !details.contains(&paragraph) {
                details.push(paragraph);
            }
        }
    }
    rows + &details.concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_status_of_all_hosts_is_one_table() {
        let old = format!("{}b: YES\n\nMessages\n0 a\n\nWarning\n", crate::sbd::STATUS_HEADER);
        let merged = merge_status(&["a: YES\n\nMessages\n0 a\n".to_owned(), old]);
        assert_eq!(merged, "a: YES\nb: YES\n\nMessages\n0 a\n\nWarning\n");
    }
}
