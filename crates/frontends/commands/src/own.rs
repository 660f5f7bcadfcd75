//! The classic tools of this program, as the dialects use them.

use std::process::{Command, Stdio};

use crate::{itself, trial};

/// How a tool ended.
pub struct Ended {
    pub code: u8,
    pub stdout: String,
    pub stderr: String,
}

fn command(name: &str, words: &[&str]) -> std::io::Result<Command> {
    let mut command = itself::command()?;
    command.arg(name).args(words);
    trial::hand_over(&mut command);
    client::invocation::share(&mut command);
    crate::validation::share(&mut command);
    Ok(command)
}

/// Runs a tool whose answer is the command's answer; its exit code.
pub fn run(name: &str, words: &[&str]) -> u8 {
    run_on(None, name, words)
}

/// The same on a CIB file, if one is given.
pub fn run_on(file: Option<&std::path::Path>, name: &str, words: &[&str]) -> u8 {
    let status = command(name, words).and_then(|mut command| {
        if let Some(file) = file {
            command.env("CIB_file", file).env_remove("CIB_shadow");
        }
        command.status()
    });
    trial::take_back();
    status.ok().and_then(|status| status.code()).and_then(|code| u8::try_from(code).ok()).unwrap_or(1)
}

/// Runs a tool and keeps its answer.
pub fn ask(name: &str, words: &[&str]) -> Ended {
    let output = command(name, words).and_then(|mut command| command.stdin(Stdio::null()).output());
    trial::take_back();
    match output {
        Ok(output) => Ended {
            code: output.status.code().and_then(|code| u8::try_from(code).ok()).unwrap_or(1),
            stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
            stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
        },
        Err(error) => Ended { code: 1, stdout: String::new(), stderr: format!("{name}: {error}\n") },
    }
}
