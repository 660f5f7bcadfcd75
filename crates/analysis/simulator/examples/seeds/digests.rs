//! `seeds digest`: one line for each run, to be compared with those of another build.

use std::error::Error;
use std::fs;
use std::path::Path;

use simulator::scenario::digest;

use super::folders::{LEVELS, at_level, scenarios};
use super::wide::{Sources, number};

pub const USAGE: &str = "\
seeds digest scenarios|regressions|FIRST COUNT  print a hash of all outputs of each run; also works with --release";

pub fn run(arguments: &[&str], sources: &Sources) -> Result<bool, Box<dyn Error>> {
    match arguments {
        ["scenarios"] => {
            let folder = sources.folder.join("scenarios");
            for (name, text) in scenarios(&folder)? {
                print(&name, &text, &folder)?;
            }
        }
        ["regressions"] => {
            for (name, text) in scenarios(&sources.folder.join("regressions"))? {
                for level in LEVELS.rev() {
                    print(
                        &format!("{name} at level {level}"),
                        &at_level(&name, &text, level)?,
                        &sources.folder,
                    )?;
                }
            }
        }
        [first, count] => {
            for seed in (number::<u64>(first)?..).take(number(count)?) {
                print(&format!("wide-{seed}"), &(sources.wide)(seed), &sources.folder)?;
            }
        }
        _ => return Err(format!("usage:\n{USAGE}").into()),
    }
    Ok(true)
}

/// `folder` has the files that the scenario names.
fn print(name: &str, text: &str, folder: &Path) -> Result<(), String> {
    let read = |file: &str| fs::read_to_string(folder.join(file)).map_err(|error| error.to_string());
    println!("{name}: {}", digest(text, &read).map_err(|fault| format!("{name}: {fault}"))?);
    Ok(())
}
