//! The twin test: a story plays on Systole, and its agents, its tools and its state must behave as they did under Pacemaker.
//!
//! ```text
//! SYSTOLE_LIVE=1 cargo test --workspace --test system -- twin:: --test-threads=8
//! UPDATE=1 SYSTOLE_LIVE=1 cargo test --workspace --test system -- twin:: --test-threads=6
//! ```
//!
//! The second command records the [`answers`] of Pacemaker 2.1 and 3.0 again. With `TWIN_PEER=2.1.5` or `3.0.0`, the first plays
//! that version against the record, which shows whether a story is steady. Each play leaves its facts, calls and logs in `target/twin`.
//! With `TWIN_PEER`, the second records only that version; in a new file, its answers stand for both. Commit only answers of both.
//!
//! A story is a [script](crate::script) in `twin/`, with the functions of `twin/story.sh`. It begins with idle nodes, no resources
//! and fencing off. The header `members COUNT` says how many hosts are cluster nodes, if not three. A fenced host stays off until
//! `on HOST` and `HOST$ rejoin`.
//!
//! After each step the test waits until the cluster is idle, and collects the step's [`facts`]. While the story holds an agent,
//! it only waits for a second without calls, and leaves out the state. Stories also have these lines:
//!
//! | line | meaning |
//! | --- | --- |
//! | `?` after a command | its exit code and standard output are a fact |
//! | `ordered NAME...` | the order of these resources' actions across nodes is a fact; with one name, notifications count too |
//! | `within SECONDS` | the step does not become idle, so it ends after this time |
//! | `varies PATTERN` | Pacemaker itself does not always give these facts the same value |
//!
//! A fact passes if it agrees with either version. [`verdict`] says which differences are harm, and [`lists`] how a row excuses one
//! value of a fact. On Systole, the [`epilogue`] then fails and moves each service that can still run, and is judged without answers.
//!
//! With `TWIN_STORIES=FOLDER`, the test program has only the stories of that folder, with answers in `FOLDER/answers` and the
//! usual exceptions. This command writes 100 [generated](generate) stories there:
//!
//! ```text
//! cargo test --workspace --test system -- write-stories FOLDER 100
//! ```

mod answers;
mod calls;
mod epilogue;
mod facts;
pub mod generate;
mod lists;
mod state;
mod story;
mod verdict;

use std::path::{Path, PathBuf};
use std::{fs, io};

use crate::cluster::{self, SYSTOLE};
use crate::script::{self, Test};
use lists::Exceptions;

/// The versions of Pacemaker whose answers are recorded: Debian 12's and Debian 13's.
const VERSIONS: [&str; 2] = ["2.1.5", "3.0.0"];

/// Plays a story, and gives the notes of a pass. The error lists the differences.
pub fn run(test: &Test, binary: &Path) -> io::Result<Vec<String>> {
    let name = test.name.trim_start_matches("twin::");
    let file = test.file.with_file_name(format!("answers/{name}.txt"));
    if std::env::var_os("UPDATE").is_some() {
        let record = |version| {
            let (steps, _) = story::play(test, binary, version)?;
            match steps.iter().find_map(|step| Some((&step.title, step.facts.get(facts::FAILED)?))) {
                Some((title, error)) => Err(io::Error::other(format!("under {version}: {title}: {error}"))),
                None => Ok(steps),
            }
        };
        let recorded = match std::env::var("TWIN_PEER") {
            Err(_) => [record(VERSIONS[0])?, record(VERSIONS[1])?],
            Ok(peer) => {
                let unknown =
                    || io::Error::other(format!("TWIN_PEER: cannot record {peer}, only {VERSIONS:?}"));
                let index = VERSIONS.iter().position(|version| *version == peer).ok_or_else(unknown)?;
                answers::with_version(answers::of(test, &file).ok(), index, record(VERSIONS[index])?)
            }
        };
        fs::write(file, answers::write(&recorded)?)?;
        return Ok(Vec::new());
    }
    let recorded = answers::of(test, &file)?;
    let peer = std::env::var("TWIN_PEER").unwrap_or_else(|_| SYSTOLE.to_owned());
    let exceptions = if peer == SYSTOLE { Exceptions::load()? } else { Exceptions::default() };
    let (played, epilogue) = story::play(test, binary, &peer)?;
    let mut differences = verdict::compare(&played, &recorded);
    differences.extend(epilogue.iter().flat_map(|outcome| outcome.harm.clone()));
    let note = epilogue.map(|outcome| outcome.note());
    match exceptions.judge(name, &differences) {
        Ok(notes) => Ok(notes.into_iter().chain(note).collect()),
        Err(error) => Err(io::Error::other(error + &note.unwrap_or_default())),
    }
}

/// The stories of a folder other than `twin/`. It is an error if there are none.
pub fn stories_in(folder: &Path) -> io::Result<Vec<Test>> {
    let mut stories = script::in_folders(&[folder.to_owned()])?;
    if stories.is_empty() {
        return Err(io::Error::other(format!("{}: no stories found", folder.display())));
    }
    for story in &mut stories {
        story.name = format!("twin::{}", story.name.rsplit("::").next().unwrap_or_default());
    }
    Ok(stories)
}

fn folder() -> PathBuf {
    cluster::folder().join("twin")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_story_has_answers_and_every_answer_a_story() {
        let mut stories = script::all().unwrap();
        stories.retain(|test| test.name.starts_with("twin::"));
        for test in &stories {
            answers::of(test, &folder().join("answers").join(test.file.file_name().unwrap())).unwrap();
        }
        assert_eq!(fs::read_dir(folder().join("answers")).unwrap().count(), stories.len());
        assert!(stories.iter().filter(|test| test.is_in_ci).count() >= 30);
        assert_eq!(Exceptions::load().unwrap().without_step(&stories), Vec::<String>::new());
    }
}
