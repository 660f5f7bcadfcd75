//! What the shell says beside its answers (rule 5e.1.3): notes and warnings on standard output, errors on standard
//! error. Errors of a script name the line that they are about; with `-R` all do.

use std::cell::Cell;
use std::io::IsTerminal;

use commands::colour::{Colour, allowed, paint, wanted};

/// The shell's voice.
#[derive(Debug)]
pub struct Say {
    line: Cell<Option<u32>>,
    /// Notes and warnings name their line as well.
    all_numbered: bool,
}

impl Say {
    pub fn new(all_numbered: bool) -> Say {
        Say { line: Cell::new(None), all_numbered }
    }

    /// From now on messages are about this line of a script.
    pub fn at_line(&self, line: Option<u32>) {
        self.line.set(line);
    }

    pub fn info(&self, text: impl AsRef<str>) {
        println!("{}", self.marked("INFO", Colour::Green, wanted(), text.as_ref()));
    }

    pub fn warning(&self, text: impl AsRef<str>) {
        println!("{}", self.marked("WARNING", Colour::Yellow, wanted(), text.as_ref()));
    }

    pub fn error(&self, text: impl AsRef<str>) {
        let coloured = std::io::stderr().is_terminal() && allowed();
        eprintln!("{}", self.marked("ERROR", Colour::Red, coloured, text.as_ref()));
    }

    /// What a check of the whole configuration says: always on standard error.
    pub fn finding(&self, is_error: bool, text: &str) {
        let coloured = std::io::stderr().is_terminal() && allowed();
        let (level, colour) = if is_error { ("ERROR", Colour::Red) } else { ("WARNING", Colour::Yellow) };
        eprintln!("{}", self.marked(level, colour, coloured, text));
    }

    fn marked(&self, level: &str, colour: Colour, coloured: bool, text: &str) -> String {
        let level = if coloured { paint(colour, level) } else { level.to_owned() };
        let is_error = level.contains("ERROR");
        match self.line.get().filter(|_| is_error || self.all_numbered) {
            Some(line) => format!("{level}: {line}: {text}"),
            None => format!("{level}: {text}"),
        }
    }
}
