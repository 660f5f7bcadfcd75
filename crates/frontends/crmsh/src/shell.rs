//! Lines of commands: from the command line, a script, or somebody who types.

use std::io::{BufRead, IsTerminal, Write};
use std::process::ExitCode;

use commands::Problem;

use crate::levels::{self, Command, Level, Step};
use crate::lookup::Installed;
use crate::options::Options;
use crate::past::Past;
use crate::say::Say;
use crate::settings::Settings;
use crate::work::Work;
use crate::{compose, prompt};
use language::{Statement, Word, object, statements};

/// Why a command failed. An empty message: it was told already.
#[derive(Debug)]
pub struct Trouble {
    pub message: String,
    /// It says by itself what it is about, without the command's name in front.
    is_general: bool,
}

impl Trouble {
    pub fn new(message: impl Into<String>) -> Trouble {
        Trouble { message: message.into(), is_general: false }
    }

    pub fn general(message: impl Into<String>) -> Trouble {
        Trouble { message: message.into(), is_general: true }
    }

    /// What is wrong with a statement, near which of its words.
    pub fn syntax(statement: &Statement, fault: &language::Fault) -> Trouble {
        let keyword = statement.words.first().map(|word| word.text.as_str()).unwrap_or_default();
        let near = statement.words.iter().find(|word| word.place == fault.place);
        let near = near.map(|word| format!(" near <{}>", word.text)).unwrap_or_default();
        let text = statement.text.trim();
        Trouble::general(format!("syntax in {keyword}: {}{near} parsing '{text}'", fault.message))
    }

    /// It was said what is wrong.
    pub fn told() -> Trouble {
        Trouble::general("")
    }
}

impl From<Problem> for Trouble {
    fn from(problem: Problem) -> Trouble {
        Trouble::new(problem.message)
    }
}

impl From<std::io::Error> for Trouble {
    fn from(error: std::io::Error) -> Trouble {
        Trouble::new(error.to_string())
    }
}

impl From<language::Fault> for Trouble {
    fn from(fault: language::Fault) -> Trouble {
        Trouble::new(fault.to_string())
    }
}

pub type Done = Result<(), Trouble>;

/// One run of the shell.
pub struct Shell {
    pub settings: Settings,
    pub say: Say,
    /// Where the prompt is, outermost first.
    path: Vec<Level>,
    /// The configuration being edited, while `configure` is open.
    pub work: Option<Work>,
    pub agents: Installed,
    /// Somebody types one line after the other.
    pub interactive: bool,
    /// Where and when `history` looks.
    pub past: Past,
    /// Changes of the status for `cibstatus run`, as options of `crm_simulate`.
    pub supposed: Vec<String>,
    /// Where `cibstatus` takes the status from, if not from the cluster: `shadow:NAME` or a file.
    pub status_origin: Option<String>,
    /// The draft that `template` works on.
    pub draft: Option<String>,
    refuse: bool,
    /// `-R`: each line is printed before it is carried out.
    pub echo: bool,
    left: bool,
}

pub fn run(options: Options, words: &[String]) -> ExitCode {
    let shadow = options.shadow.clone();
    let file = options.file.clone();
    let mut shell = Shell {
        settings: options.settings,
        say: Say::new(options.echo),
        path: Vec::new(),
        work: None,
        agents: Installed::default(),
        interactive: false,
        past: Past::default(),
        supposed: Vec::new(),
        status_origin: None,
        draft: None,
        refuse: options.refuse,
        echo: options.echo,
        left: false,
    };
    if let Some(Err(message)) = options.history.map(|source| shell.past.open(&source)) {
        shell.say.error(message);
        return ExitCode::FAILURE;
    }
    if let Some(shadow) = shadow {
        let words = ["cib", "use", &shadow].map(str::to_owned);
        if !shell.obey(&compose::statement(&words)) {
            return ExitCode::FAILURE;
        }
    }
    if !words.is_empty() && !shell.obey(&compose::command_line(words)) {
        return ExitCode::FAILURE;
    }
    // a level alone is entered, and the session begins there
    if !words.is_empty() && shell.path.is_empty() {
        return ExitCode::SUCCESS;
    }
    let succeeded = match file.filter(|path| path.as_os_str() != "-") {
        Some(path) => shell.file(&path),
        None if std::io::stdin().is_terminal() => prompt::talk(&mut shell),
        None => shell.lines(std::io::stdin().lock()),
    };
    if succeeded { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

impl Shell {
    /// The commands of a file: all of them are read before the first is carried out. A file of tests has mistakes on
    /// purpose: each of its lines is carried out as it comes, as from standard input.
    fn file(&mut self, path: &std::path::Path) -> bool {
        let text = commands::text_file::read(path).map_err(|error| format!("{}: {error}", path.display()));
        let read = match text {
            Ok(text) if self.echo => return self.lines(text.as_bytes()),
            text => text.and_then(|text| statements(&text).map_err(|fault| fault.to_string())),
        };
        match read {
            Ok(statements) if self.is_understood(&statements) => self.script(&statements),
            Ok(_) => {
                self.say.error(format!("{}: nothing was executed", path.display()));
                false
            }
            Err(message) => {
                self.say.error(message);
                false
            }
        }
    }

    /// Names the lines of a script that no level would understand.
    fn is_understood(&self, statements: &[Statement]) -> bool {
        let mut path = self.path.clone();
        let mut understood = true;
        for statement in statements {
            let line = statement.words.first().map(|word| word.place.line);
            if let Err(message) = self.follow(&mut path, statement) {
                self.say.at_line(line);
                self.say.error(message);
                understood = false;
            }
        }
        self.say.at_line(None);
        understood
    }

    /// Where a statement leads, without carrying it out.
    fn follow(&self, path: &mut Vec<Level>, statement: &Statement) -> Result<(), String> {
        let depth = path.len();
        for (index, word) in statement.words.iter().enumerate() {
            if is_idle(statement, index) {
                continue;
            }
            let level = path.last().copied().unwrap_or(levels::ROOT);
            match level.step(&word.text) {
                Step::Below(below) => path.push(below),
                Step::Up => {
                    path.pop();
                    return Ok(());
                }
                Step::Leave => return Ok(()),
                Step::Command(command) => {
                    path.truncate(depth);
                    let own = given(statement, index, command).as_statement();
                    let outcome = if command.is_object { object(&own, &self.agents).err() } else { None };
                    return outcome.map_or(Ok(()), |fault| Err(Trouble::syntax(&own, &fault).message));
                }
                Step::Unknown => {
                    path.truncate(depth);
                    return Err(format!(
                        "{}{}: No such command{}",
                        level.prefix(),
                        word.text,
                        level.near(&word.text)
                    ));
                }
            }
        }
        Ok(())
    }

    fn script(&mut self, statements: &[Statement]) -> bool {
        let mut succeeded = true;
        for statement in statements {
            self.say.at_line(statement.words.first().map(|word| word.place.line));
            succeeded &= self.obey(statement);
            if self.left {
                break;
            }
        }
        self.leave_configure() && succeeded
    }

    /// Commands, each carried out as it comes. A failure is told, and the next line is read.
    fn lines(&mut self, input: impl BufRead) -> bool {
        let mut succeeded = true;
        let mut pending = String::new();
        let mut first = 1;
        for (number, line) in (1u32..).zip(input.lines()) {
            let Ok(line) = line else {
                self.say.error(format!("line {number} is not UTF-8; 'crm -f FILE' reads other encodings"));
                return false;
            };
            if self.echo {
                println!(".INP: {line}");
            }
            pending.push_str(&line);
            pending.push('\n');
            if line.trim_end().ends_with('\\') {
                continue;
            }
            self.say.at_line(Some(first));
            succeeded &= self.text(&std::mem::take(&mut pending));
            first = number + 1;
            if self.left {
                break;
            }
        }
        if !self.left {
            succeeded &= self.text(&pending);
        }
        self.leave_configure() && succeeded
    }

    /// Carries out what a text says, up to the first failure.
    pub fn text(&mut self, text: &str) -> bool {
        match statements(text) {
            Ok(statements) => statements.iter().all(|statement| self.obey(statement)),
            Err(fault) => {
                self.say.error(fault.to_string());
                false
            }
        }
    }

    /// Levels from the outermost to the one where the shell is.
    pub fn path(&self) -> &[Level] {
        &self.path
    }

    pub fn has_left(&self) -> bool {
        self.left
    }

    /// The level where the shell is.
    pub fn level(&self) -> Level {
        self.path.last().copied().unwrap_or(levels::ROOT)
    }

    pub fn prompt(&self) -> String {
        let place = std::env::var("CIB_shadow").ok().filter(|name| !name.is_empty());
        let host = rustix::system::uname().nodename().to_string_lossy().into_owned();
        let level: Vec<&str> = self.path.iter().map(|level| level.name).collect();
        format!("crm({}/{host}){}# ", place.as_deref().unwrap_or("live"), level.join(" "))
    }

    /// One command, from the level where the shell is; what goes wrong is told.
    fn obey(&mut self, statement: &Statement) -> bool {
        let depth = self.path.len();
        let outcome = self.descend(statement);
        if let Err(trouble) = &outcome {
            self.tell(trouble);
        }
        match outcome {
            Ok(true) => true,
            // a command with its level in front leaves the shell where it was
            outcome => self.back_to(depth) && outcome.is_ok(),
        }
    }

    fn tell(&self, trouble: &Trouble) {
        if !trouble.message.is_empty() {
            self.say.error(&trouble.message);
        }
    }

    /// Whether a level was entered or left.
    fn descend(&mut self, statement: &Statement) -> Result<bool, Trouble> {
        for (index, word) in statement.words.iter().enumerate() {
            if is_idle(statement, index) {
                continue;
            }
            let level = self.level();
            match level.step(&word.text) {
                Step::Below(below) => self.enter(below, word, index + 1 == statement.words.len())?,
                Step::Up => {
                    let depth = self.path.len().saturating_sub(1);
                    return if self.back_to(depth) { Ok(true) } else { Err(Trouble::told()) };
                }
                Step::Leave => {
                    self.left = true;
                    return Ok(true);
                }
                Step::Command(command) => {
                    self.accepted(&word.text, command.name, command.other);
                    return self.carry_out(level, command, &given(statement, index, command)).map(|()| false);
                }
                Step::Unknown => {
                    let (path, near) = (level.prefix(), level.near(&word.text));
                    return Err(Trouble::new(format!("{path}{}: No such command{near}", word.text)));
                }
            }
        }
        Ok(true)
    }

    /// Who `stays` in the level `configure` gets the copy now; a single command takes it if it needs one, and help does not.
    fn enter(&mut self, below: Level, word: &Word, stays: bool) -> Done {
        self.accepted(&word.text, below.name, &[]);
        if below.name == "configure" && self.work.is_none() && stays {
            self.work = Some(Work::open()?);
        }
        self.path.push(below);
        Ok(())
    }

    /// Says by which name a word was taken that is no name itself.
    fn accepted(&self, word: &str, name: &str, old: &[&str]) {
        if old.contains(&word) && !word.starts_with(['-', '?']) {
            self.say.warning(format!("This command '{word}' is deprecated, please use '{name}'"));
        }
        if word != name && !word.starts_with(['-', '?']) {
            self.say.info(format!("\"{word}\" is accepted as \"{name}\""));
        }
    }

    fn carry_out(&mut self, level: Level, command: &Command, given: &Given<'_>) -> Done {
        // a command with options lists them itself
        let has_options = level.name == "cluster" && command.words.starts_with("[OPTIONS");
        if !has_options && given.words.len() == 1 && matches!(given.words[0].text.as_str(), "--help" | "-h") {
            println!("{}", levels::described(level, command));
            return Ok(());
        }
        let path = format!("{}{}", level.prefix(), command.name);
        if command.effect.has_preview() && crate::dry_run::is_requested(given) {
            return crate::dry_run::run(self, command, given);
        }
        let has_dry_run = given.words.iter().any(|word| word.text == "--dry-run");
        let declared = level.declaration(command.name, command.effect);
        let _guard = declared.admit(has_dry_run, false).map_err(|it| Trouble::general(it.message))?;
        if given.words.len() < command.least || given.words.len() > command.most() {
            return Err(Trouble::new(format!("{path}: usage: {}", levels::usage(level, command))));
        }
        client::invocation::begin();
        commands::validation::enable(!self.settings.force());
        (command.run)(self, given).map_err(|trouble| match trouble.is_general {
            true => trouble,
            false => Trouble::new(format!("{path}: {}", trouble.message)),
        })
    }

    /// Leaves levels until so many are left; whether all went well.
    fn back_to(&mut self, depth: usize) -> bool {
        while self.path.len() > depth {
            self.path.pop();
        }
        self.path.iter().any(|level| level.name == "configure") || self.leave_configure()
    }

    /// Uncommitted changes are committed; somebody who can be asked is asked (rule 5e.1.4).
    pub fn leave_configure(&mut self) -> bool {
        let Some(work) = self.work.take().filter(Work::is_changed) else { return true };
        if self.interactive && !self.ask("There are changes pending. Do you want to commit them") {
            return true;
        }
        match work.commit(self) {
            Ok(_) => true,
            Err(trouble) => {
                self.tell(&trouble);
                false
            }
        }
    }

    /// A question with yes or no. `--force` says yes; where nobody can be asked the answer is no.
    pub fn ask(&self, question: &str) -> bool {
        if self.settings.force() {
            self.say.info(format!("{question}? [YES]"));
            return true;
        }
        if self.refuse || !std::io::stdin().is_terminal() {
            return false;
        }
        print!("{question} (y/n)? ");
        // without the question nobody answers it
        let _ = std::io::stdout().flush();
        let mut answer = String::new();
        let read = std::io::stdin().lock().read_line(&mut answer);
        read.is_ok() && answer.trim_start().to_lowercase().starts_with('y')
    }

    /// Waits for the cluster's rest where that is wanted.
    pub fn after_change(&self) {
        if self.settings.wait() && commands::Session::open(None).is_ok_and(|session| session.is_live()) {
            crate::own::run("crm_resource", &["--wait"]);
        }
    }
}

/// `cd LEVEL` says no more than the level's name.
fn is_idle(statement: &Statement, index: usize) -> bool {
    index == 0 && statement.words[0].text == "cd" && statement.words.len() > 1
}

/// What a command was given.
pub struct Given<'a> {
    pub words: &'a [Word],
    pub statement: &'a Statement,
    /// Where the command's own word stands in the statement.
    index: usize,
    command: &'static str,
    about: &'static str,
}

fn given<'a>(statement: &'a Statement, index: usize, command: &Command) -> Given<'a> {
    Given {
        words: &statement.words[index + 1..],
        statement,
        index,
        command: command.name,
        about: command.about,
    }
}

impl<'a> Given<'a> {
    /// The command's name, however it was called.
    pub fn name(&self) -> &'static str {
        self.command
    }

    /// What its help says of the command.
    pub fn about(&self) -> &'static str {
        self.about
    }

    pub fn texts(&self) -> Vec<&'a str> {
        self.words.iter().map(|word| word.text.as_str()).collect()
    }

    pub fn word(&self, index: usize) -> Option<&'a str> {
        self.words.get(index).map(|word| word.text.as_str())
    }

    /// The command itself as a statement of the configure language.
    pub fn as_statement(&self) -> Statement {
        let mut words = self.statement.words[self.index..].to_vec();
        if let Some(keyword) = words.first_mut() {
            // it may have been typed in part
            self.command.clone_into(&mut keyword.text);
        }
        // what stands before it on the line is levels, which hold no quotes
        let before: usize = self.statement.words[..self.index].iter().map(|word| word.text.len() + 1).sum();
        let text = self.statement.text.trim_start().get(before..).unwrap_or_default().to_owned();
        Statement { comments: self.statement.comments.clone(), words, text }
    }
}
