//! Keeps what a command prints, since most of it tells of things that it has not done.

use std::io::{self, Read, Seek, Write};
use std::process::ExitCode;

use rustix::io::dup;
use rustix::stdio::{dup2_stderr, dup2_stdout};

/// What a command printed.
pub struct Said {
    answer: String,
    remarks: String,
}

/// Runs the command; what it prints goes nowhere yet.
pub fn during(command: impl FnOnce() -> ExitCode) -> io::Result<(ExitCode, Said)> {
    let (mut answer, mut remarks) = (tempfile::tempfile()?, tempfile::tempfile()?);
    let (stdout, stderr) = (dup(io::stdout())?, dup(io::stderr())?);
    io::stdout().flush()?;
    dup2_stdout(&answer)?;
    dup2_stderr(&remarks)?;
    let code = command();
    let flushed = io::stdout().flush();
    dup2_stdout(&stdout)?;
    dup2_stderr(&stderr)?;
    flushed?;
    Ok((code, Said { answer: whole(&mut answer)?, remarks: whole(&mut remarks)? }))
}

fn whole(file: &mut std::fs::File) -> io::Result<String> {
    let mut bytes = Vec::new();
    file.rewind()?;
    file.read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

impl Said {
    pub fn print(&self) {
        eprint!("{}", self.remarks);
        print!("{}", self.answer);
    }

    pub fn print_answer(&self) {
        print!("{}", self.answer);
        if self.answer.is_empty() {
            eprintln!("Nothing was done, and nothing would change.");
        }
    }

    /// Only what is true of the change itself.
    pub fn print_warnings(&self) {
        let begins =
            |line: &str| line.to_ascii_lowercase().starts_with("warning") || line.starts_with("Deprecation");
        for line in self.remarks.lines().filter(|line| begins(line)) {
            eprintln!("{line}");
        }
    }
}
