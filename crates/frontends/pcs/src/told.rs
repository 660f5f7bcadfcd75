//! What a command says: lines on both outputs, objections, and how it ends if it fails (rule 5d.1.2).

/// What a command tells beside its effect.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Told {
    pub stdout: Vec<String>,
    pub stderr: Vec<String>,
    /// Whether an objection is among the lines.
    is_refused: bool,
}

impl Told {
    /// What is told after it.
    pub fn add(&mut self, more: Told) {
        self.stdout.extend(more.stdout);
        self.stderr.extend(more.stderr);
        self.is_refused |= more.is_refused;
    }

    pub fn warn(&mut self, text: impl std::fmt::Display) {
        self.stderr.push(format!("Warning: {text}"));
    }

    pub fn deprecate(&mut self, text: impl std::fmt::Display) {
        self.stderr.push(format!("Deprecation Warning: {text}"));
    }

    /// Something that speaks against the command. The checks go on, so that everything is told at once.
    pub fn object(&mut self, text: impl std::fmt::Display) {
        self.stderr.push(format!("Error: {text}"));
        self.is_refused = true;
    }

    /// The same, but only a warning for somebody who insists.
    pub fn object_unless(&mut self, force: bool, text: impl std::fmt::Display) {
        if force {
            self.warn(text);
        } else {
            self.object(format!("{text}, use --force to override"));
        }
    }

    /// The end of the checks.
    ///
    /// # Errors
    /// All objections so far, among what else was told.
    pub fn passed(&mut self) -> Result<()> {
        self.end(Ending::Objections)
    }

    /// The same for the older commands, which have no line behind their objections.
    ///
    /// # Errors
    /// All objections so far, among what else was told.
    pub fn passed_without_end(&mut self) -> Result<()> {
        self.end(Ending::Nothing)
    }

    fn end(&mut self, ending: Ending) -> Result<()> {
        if !self.is_refused {
            return Ok(());
        }
        self.is_refused = false;
        let told = std::mem::take(&mut self.stderr);
        Err(Failure { told, ending, ..Failure::default() })
    }

    /// An objection without which not even the checks can go on: all so far, with this one.
    pub fn refuse(&mut self, text: impl std::fmt::Display) -> Failure {
        self.object(text);
        self.passed().err().unwrap_or_default()
    }

    /// Runs a command that tells while it works; what it told is not lost if it fails.
    ///
    /// # Errors
    /// What the command ends with.
    pub fn of(work: impl FnOnce(&mut Told) -> Result<()>) -> Result<Told> {
        let mut told = Told::default();
        match work(&mut told) {
            Ok(()) => Ok(told),
            Err(failure) => Err(failure.after(told)),
        }
    }
}

/// What follows the message of a failed command.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Ending {
    #[default]
    Nothing,
    /// The line that ends a list of objections.
    Objections,
    /// How the command is written.
    Usage,
}

/// A command that failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    /// Lines that come before the message.
    told: Vec<String>,
    /// Printed after `Error: `, unless it is empty.
    pub message: String,
    hint: String,
    ending: Ending,
    /// The code to exit with.
    pub code: u8,
    pub cause: commands::Cause,
}

impl Default for Failure {
    fn default() -> Failure {
        let (told, message, hint) = Default::default();
        Failure { told, message, hint, ending: Ending::Nothing, code: 1, cause: commands::Cause::Other }
    }
}

pub type Result<T> = std::result::Result<T, Failure>;

impl From<commands::Problem> for Failure {
    fn from(problem: commands::Problem) -> Failure {
        Failure { cause: problem.cause, ..problem.message.into() }
    }
}

impl Failure {
    /// The words do not make a command: how it is written.
    pub fn words() -> Failure {
        Failure { ending: Ending::Usage, ..Failure::default() }
    }

    pub fn with_hint(self, hint: impl Into<String>) -> Failure {
        Failure { hint: hint.into(), ..self }
    }

    pub fn with_code(self, code: u8) -> Failure {
        Failure { code, ..self }
    }

    pub fn with_usage(self) -> Failure {
        Failure { ending: Ending::Usage, ..self }
    }

    /// What the command told before it failed stands before its message.
    fn after(self, told: Told) -> Failure {
        Failure { told: [told.stderr, self.told].concat(), ..self }
    }

    /// All of it, as it goes to standard error; `usage` is that of the command.
    pub fn text(&self, usage: &str) -> String {
        let mut lines = self.told.clone();
        if !self.message.is_empty() {
            lines.push(format!("Error: {}", self.message));
        }
        if !self.hint.is_empty() {
            lines.push(format!("Hint: {}", self.hint));
        }
        match self.ending {
            Ending::Nothing => {}
            Ending::Objections => {
                lines.push("Error: Errors have occurred, therefore pcs is unable to continue".to_owned());
            }
            Ending::Usage => lines.push(usage.to_owned()),
        }
        lines.join("\n")
    }
}

impl From<String> for Failure {
    fn from(message: String) -> Failure {
        Failure { message, ..Failure::default() }
    }
}

impl From<&str> for Failure {
    fn from(message: &str) -> Failure {
        message.to_owned().into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_objections_are_told_in_their_place() {
        let refused = Told::of(|told| {
            told.warn("a");
            told.object_unless(true, "b");
            told.passed()?;
            told.object_unless(false, "c");
            told.object("d");
            told.passed()
        });
        let text = refused.map_err(|failure| failure.text("")).unwrap_err();
        assert_eq!(
            text,
            "Warning: a\nWarning: b\nError: c, use --force to override\nError: d\n\
             Error: Errors have occurred, therefore pcs is unable to continue"
        );
    }

    #[test]
    fn what_was_told_before_a_failure_is_not_lost() {
        let failed = Told::of(|told| {
            told.deprecate("a");
            Err("b".into())
        });
        let text = failed.map_err(|failure| failure.text("")).unwrap_err();
        assert_eq!(text, "Deprecation Warning: a\nError: b");
    }
}
