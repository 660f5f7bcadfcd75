//! The runner for commands that change hosts in several steps (`docs/internals/commands.md`).
//!
//! A command looks at the hosts and the configuration, and lists the [`Step`]s that are still missing. The runner prints that plan,
//! asks, shows the progress, and after a failure says what is left. A command can be killed at any moment, so each step has to be
//! safe to repeat.

pub mod hosts;
#[cfg(test)]
mod tests;

use std::io::IsTerminal;

use crate::watch::Watch;
use crate::{Problem, exit, hint, plain};

type Action<'a> = Box<dyn FnOnce(&mut Watch<'_>) -> Result<(), Problem> + 'a>;

/// The options `--dry-run` and `--yes` of a command.
#[derive(Clone, Copy, Debug)]
pub struct Mode {
    pub dry_run: bool,
    pub yes: bool,
}

impl Mode {
    /// Whether a person is there to answer questions, and wants to.
    pub fn asks(self) -> bool {
        !self.dry_run && !self.yes && std::io::stdin().is_terminal()
    }

    /// Asks about something optional. Without a question, the answer is no.
    pub fn accepts(self, offer: &str) -> bool {
        self.asks() && hint::agrees(offer)
    }

    /// Prints `title`, or the heading of a dry run.
    pub fn print_heading(self, title: &str) {
        println!("{}", if self.dry_run { "Nothing was done. This is what would happen now:" } else { title });
    }

    /// Asks whether to go on. Scripts and `--yes` go on without a question.
    ///
    /// # Errors
    /// The answer is no.
    pub fn confirm(self) -> Result<(), Problem> {
        match !self.asks() || hint::agrees("Continue?") {
            true => Ok(()),
            false => Err(Problem::new(exit::ERROR, "not confirmed: nothing was changed")),
        }
    }
}

/// The dry run of a command that makes a single change.
pub fn print_dry_run(change: &str) {
    Mode { dry_run: true, yes: false }.print_heading("");
    println!("  {}", plain(change));
}

/// One change of the hosts or the configuration, or one wait.
pub struct Step<'a> {
    text: String,
    action: Action<'a>,
    undo: Option<Action<'a>>,
    is_commit: bool,
    advice: Option<String>,
}

impl<'a> Step<'a> {
    /// `text` is its line in the plan and in the progress, such as `shop is stopped on node2`.
    pub fn new(
        text: impl Into<String>,
        action: impl FnOnce(&mut Watch<'_>) -> Result<(), Problem> + 'a,
    ) -> Self {
        Step { text: text.into(), action: Box::new(action), undo: None, is_commit: false, advice: None }
    }

    /// `undo` runs if this step or a later one fails, so it has to cope with an action that was not finished.
    #[must_use]
    pub fn with_undo(self, undo: impl FnOnce(&mut Watch<'_>) -> Result<(), Problem> + 'a) -> Self {
        Step { undo: Some(Box::new(undo)), ..self }
    }

    /// Once this step has succeeded, no failure undoes it or an earlier step.
    #[must_use]
    pub fn commits(self) -> Self {
        Step { is_commit: true, ..self }
    }
}

/// The missing steps of a command, in their order.
pub struct Steps<'a> {
    title: String,
    steps: Vec<Step<'a>>,
    notes: Vec<String>,
    needs_consent: bool,
    advice: Option<String>,
}

/// A step that has begun.
struct Begun<'a> {
    text: String,
    undo: Option<Action<'a>>,
}

impl<'a> Steps<'a> {
    /// `title` stands above the plan, such as `Adding shop:`.
    pub fn new(title: impl Into<String>) -> Self {
        Steps {
            title: title.into(),
            steps: Vec::new(),
            notes: Vec::new(),
            needs_consent: false,
            advice: None,
        }
    }

    pub fn push(&mut self, step: Step<'a>) {
        self.steps.push(Step { advice: self.advice.clone(), ..step });
    }

    /// Adds a step without an undo.
    pub fn then(
        &mut self,
        text: impl Into<String>,
        action: impl FnOnce(&mut Watch<'_>) -> Result<(), Problem> + 'a,
    ) {
        self.push(Step::new(text, action));
    }

    /// Ends the error of each step that is added from now on: the state that its failure leaves, and what to do.
    pub fn on_failure(&mut self, advice: impl Into<String>) {
        self.advice = Some(advice.into());
    }

    /// Adds lines below the steps of the plan. They are printed without further indentation.
    pub fn note(&mut self, text: &str) {
        self.notes.extend(text.lines().map(str::to_owned));
    }

    /// Has [`Steps::run`] ask at a terminal.
    pub fn ask_first(&mut self) {
        self.needs_consent = true;
    }

    pub fn is_empty(&self) -> bool {
        self.steps.is_empty()
    }

    /// Prints the plan, asks, and carries it out. Gives `false` after a dry run.
    ///
    /// # Errors
    /// The user has declined, or a step has failed.
    pub fn run(self, watch: &mut Watch<'_>, mode: Mode) -> Result<bool, Problem> {
        mode.print_heading(&self.title);
        self.steps.iter().for_each(|step| println!("  {}", plain(&step.text)));
        self.notes.iter().for_each(|line| println!("{}", plain(line)));
        if mode.dry_run {
            return Ok(false);
        }
        if self.needs_consent {
            mode.confirm()?;
        }
        self.carry_out(watch).map(|()| true)
    }

    /// Runs the steps, for a caller that has shown a preview and asked in another way. Their edits are one entry of the history.
    ///
    /// # Errors
    /// That of the first step that fails, followed by what was undone, what stays done, and what is left.
    pub fn carry_out(self, watch: &mut Watch<'_>) -> Result<(), Problem> {
        if let Ok(client) = watch.session.client() {
            client.combine_writes();
        }
        let count = self.steps.len();
        let mut begun: Vec<Begun<'a>> = Vec::new();
        let mut open = self.steps.into_iter();
        while let Some(step) = open.next() {
            (watch.say)(&format!("[{}/{count}] {}", begun.len() + 1, plain(&step.text)));
            begun.push(Begun { text: step.text, undo: step.undo });
            if let Err(problem) = (step.action)(watch) {
                let left = open.map(|it| it.text).collect();
                return Err(roll_back(watch, problem, begun, left, step.advice));
            }
            if step.is_commit {
                begun.iter_mut().for_each(|it| it.undo = None);
            }
        }
        Ok(())
    }
}

/// The last of `begun` has failed. Its undo runs first.
fn roll_back(
    watch: &mut Watch<'_>,
    mut problem: Problem,
    begun: Vec<Begun<'_>>,
    mut left: Vec<String>,
    advice: Option<String>,
) -> Problem {
    let failed = begun.len() - 1;
    let mut done = Vec::new();
    let mut undone = Vec::new();
    let mut stuck = Vec::new();
    for (index, Begun { text, undo }) in begun.into_iter().enumerate().rev() {
        let result = undo.map(|undo| undo(watch));
        if let Some(Err(other)) = &result {
            stuck.insert(0, format!("{text} ({other})"));
        }
        match result {
            _ if index == failed => left.insert(0, text),
            None => done.insert(0, text),
            Some(Ok(())) => undone.insert(0, text),
            Some(Err(_)) => {}
        }
    }
    if failed == 0 {
        // the plan says that already
        left.clear();
    }
    let lists = [("Done", &done), ("Undone", &undone), ("Could not be undone", &stuck), ("Not done", &left)];
    for (title, texts) in lists.into_iter().filter(|(_, texts)| !texts.is_empty()) {
        let lines = String::from_iter(texts.iter().map(|text| format!("\n  {}", plain(text))));
        problem = problem.followed_by(&format!("{title}:{lines}"));
    }
    // the advice describes the state after a complete undo
    match advice.filter(|_| stuck.is_empty()) {
        Some(advice) => problem.followed_by(&advice),
        None => problem,
    }
}
