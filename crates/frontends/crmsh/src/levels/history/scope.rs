//! Where and when `history` looks, and what it leaves out.

use cib::iso8601::{DateTime, Duration, Surroundings};
use commands::clock;

use crate::past::Past;
use crate::shell::{Done, Given, Shell, Trouble};
use crate::store::Store;

/// Each is a script of this level's commands.
const SESSIONS: Store = Store(".config/crm/sessions");

pub fn source(shell: &mut Shell, given: &Given<'_>) -> Done {
    match given.word(0) {
        None => println!("{}", shell.past.source()),
        Some(source) => shell.past.open(source).map_err(Trouble::new)?,
    }
    Ok(())
}

pub fn nodes(shell: &mut Shell, given: &Given<'_>) -> Done {
    shell.past.nodes = given.texts().into_iter().map(str::to_owned).collect();
    Ok(())
}

pub fn exclude(shell: &mut Shell, given: &Given<'_>) -> Done {
    let excluded = &mut shell.past.excluded;
    match given.word(0) {
        None => excluded.iter().for_each(|pattern| println!("{pattern}")),
        Some("clear") => excluded.clear(),
        Some(text) => {
            excluded.push(text.parse().map_err(|error| Trouble::new(format!("bad regex {text}: {error}")))?)
        }
    }
    Ok(())
}

pub fn detail(shell: &mut Shell, given: &Given<'_>) -> Done {
    shell.past.detailed = match given.words[0].text.as_str() {
        level @ ("0" | "1") => level == "1",
        other => return Err(Trouble::new(format!("Expected '0' or '1' (was '{other}')"))),
    };
    Ok(())
}

pub fn session(shell: &mut Shell, given: &Given<'_>) -> Done {
    let current = shell.past.session.clone();
    match (given.texts().as_slice(), &current.as_deref()) {
        ([], current) => println!("current session: {}", current.unwrap_or("None")),
        (["list"], _) => SESSIONS.names().iter().for_each(|name| println!("{name}")),
        (["delete", name], _) => std::fs::remove_file(SESSIONS.find(name)?)?,
        (["save", name], _) | (["update"], Some(name)) => {
            SESSIONS.write(name, &script(&shell.past))?;
            shell.past.session = Some((*name).to_owned());
        }
        (["load", name], _) => {
            if !shell.text(&std::fs::read_to_string(SESSIONS.find(name)?)?) {
                return Err(Trouble::told());
            }
            shell.past.session = Some((*name).to_owned());
        }
        _ => {
            return Err(Trouble::new(
                "save, load or delete with a name, list, or update of a loaded session is expected",
            ));
        }
    }
    Ok(())
}

/// The commands that lead to this scope.
fn script(past: &Past) -> String {
    let line = |command: &str, words: Vec<String>| {
        words.iter().fold(command.to_owned(), |line, word| format!("{line} {}", client::shell_word(word)))
            + "\n"
    };
    let source = std::fs::canonicalize(past.source()).ok().filter(|_| past.report.is_some());
    let fixed = [
        line("source", vec![source.map_or("live".to_owned(), |path| path.display().to_string())]),
        line("limit", past.from.into_iter().chain(past.to).map(clock::universal_time).collect()),
        line("setnodes", past.nodes.clone()),
        format!("detail {}\nexclude clear\n", u8::from(past.detailed)),
    ];
    fixed.into_iter().chain(past.excluded.iter().map(|it| line("exclude", vec![it.to_string()]))).collect()
}

pub fn limit(shell: &mut Shell, given: &Given<'_>) -> Done {
    let moment = |word: Option<&str>| word.map(|it| moment(it, shell.past.now())).transpose();
    let (from, to) = (moment(given.word(0))?, moment(given.word(1))?);
    (shell.past.from, shell.past.to) = (from, to);
    Ok(())
}

/// `-2H`, `-30M` and `-3D` count from now; others are dates.
fn moment(word: &str, now: DateTime) -> Result<i64, Trouble> {
    if let Some(back) = word.strip_prefix('-') {
        let time = if back.ends_with(['D', 'd']) { "" } else { "T" };
        if let Ok(duration) = Duration::parse(&format!("P{time}{}", back.to_uppercase())) {
            return Ok(now.timestamp() - duration.nominal_seconds());
        }
    }
    let date = DateTime::parse(&word.replace(' ', "T"), &Surroundings { now });
    date.map(|date| date.timestamp())
        .map_err(|_| Trouble::new(format!("'{word}' is not a time such as -2H or 2026-12-24T10:00")))
}
