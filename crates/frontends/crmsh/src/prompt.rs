//! A session with somebody who types: a prompt, lines that can be edited and found again, and completion.

use std::cell::RefCell;
use std::fs::OpenOptions;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::PathBuf;

use rustyline::completion::{Completer, Pair};
use rustyline::error::ReadlineError;
use rustyline::history::DefaultHistory;
use rustyline::{CompletionType, Config, Context, Editor};

use crate::complete::{Place, candidates};
use crate::shell::Shell;

/// So many lines are kept for the next session.
const KEPT_LINES: usize = 500;

fn file() -> Option<PathBuf> {
    std::env::var_os("HOME").map(|home| PathBuf::from(home).join(".cache/crm/history"))
}

/// Reads and carries out lines until the end of the input or `quit`.
pub fn talk(shell: &mut Shell) -> bool {
    shell.interactive = true;
    if let Err(error) = read_and_run(&RefCell::new(shell)) {
        shell.say.error(format!("the terminal: {error}"));
    }
    let succeeded = shell.leave_configure();
    println!("bye");
    succeeded
}

fn read_and_run(shell: &RefCell<&mut Shell>) -> rustyline::Result<()> {
    let config = Config::builder()
        .completion_type(CompletionType::List)
        .completion_show_all_if_ambiguous(true)
        // pasted lines run one by one, as if typed
        .bracketed_paste(false)
        .auto_add_history(true)
        .max_history_size(KEPT_LINES)?
        .build();
    let mut editor = Editor::<_, DefaultHistory>::with_config(config)?;
    editor.set_helper(Some(Completion(shell)));
    for line in file().and_then(|path| std::fs::read_to_string(path).ok()).unwrap_or_default().lines() {
        editor.add_history_entry(line)?;
    }
    let mut pending = String::new();
    let result = loop {
        if shell.borrow().has_left() {
            break Ok(());
        }
        let prompt = if pending.is_empty() { shell.borrow().prompt() } else { "   > ".to_owned() };
        match editor.readline(&prompt) {
            Ok(text) => {
                pending.push_str(&text);
                pending.push('\n');
                if !text.trim_end().ends_with('\\') {
                    shell.borrow_mut().text(&std::mem::take(&mut pending));
                }
            }
            Err(ReadlineError::Interrupted) => pending.clear(),
            Err(ReadlineError::Eof) => break Ok(()),
            Err(error) => break Err(error),
        }
    };
    keep(editor.history());
    result
}

struct Completion<'a, 's>(&'a RefCell<&'s mut Shell>);

impl Completer for Completion<'_, '_> {
    type Candidate = Pair;

    fn complete(&self, line: &str, cursor: usize, _: &Context<'_>) -> rustyline::Result<(usize, Vec<Pair>)> {
        let shell = self.0.borrow();
        let edited = shell.work.as_ref().map(|work| work.edited.clone());
        let place = Place { path: shell.path().to_vec(), edited, agents: &shell.agents };
        let typed = &line[..cursor];
        let start = typed.trim_end_matches(|it: char| !it.is_whitespace()).len();
        let pairs = candidates(&place, typed).into_iter().map(|word| Pair {
            replacement: if word.ends_with(['=', ':']) { word.clone() } else { format!("{word} ") },
            display: word,
        });
        Ok((start, pairs.collect()))
    }
}

impl rustyline::Helper for Completion<'_, '_> {}
impl rustyline::highlight::Highlighter for Completion<'_, '_> {}
impl rustyline::validate::Validator for Completion<'_, '_> {}
impl rustyline::hint::Hinter for Completion<'_, '_> {
    type Hint = String;
}

/// What was typed is worth keeping, and not worth a failure. Only its author may read it: passwords are typed as well.
/// The file has plain lines, not the format of rustyline, because crmsh shares it.
fn keep(history: &DefaultHistory) {
    let last: Vec<&str> = history.into_iter().map(String::as_str).collect();
    if let Some(path) = file() {
        let folder = path.parent().map(std::fs::create_dir_all);
        if folder.is_some_and(|made| made.is_ok()) {
            let file = OpenOptions::new().create(true).write(true).truncate(true).mode(0o600).open(path);
            let _ = file.and_then(|mut file| file.write_all((last.join("\n") + "\n").as_bytes()));
        }
    }
}
