//! `systole replay`: gives a node's recorded inputs to the same state machine again, and shows each decision. Nothing is
//! carried out, and no cluster needs to run.

use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use cluster::recording::{Replay, Step, other_release, time_of_step};
use cluster::{EventKind, Output};
use commands::{Problem, clock, exit};
use daemon::recording::{Batches, list};
use view::plain::plain;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole replay --since 03:10 --until 03:15       what this node saw and decided then\n  systole replay --since '1h ago' --step           wait for Enter after each transition\n  systole replay --until 03:12:07 --cib >then.xml  the CIB of that moment, for 'systole why -x'\n  systole replay ./recordings --inputs             those of another host, with every input\n\nA TIME is 03:10[:07] (the last one), '2026-12-24 03:10' or '20m ago'. Exits with 65 if a part could not be replayed."
)]
pub struct Arguments {
    /// A recording or a directory of them (default: this node's)
    path: Option<PathBuf>,
    /// Show nothing before this time
    #[arg(long, value_name = "TIME", value_parser = commands::clock::moment)]
    since: Option<i64>,
    /// End at this time
    #[arg(long, value_name = "TIME", value_parser = commands::clock::moment)]
    until: Option<i64>,
    /// Wait for Enter after each transition
    #[arg(long)]
    step: bool,
    /// Show each input too, as JSON, also from recordings of other releases; passwords are not hidden
    #[arg(long)]
    inputs: bool,
    /// Print only the CIB as the node had it at the end
    #[arg(long, conflicts_with_all = ["since", "step", "inputs", "json"])]
    cib: bool,
    /// Show each event as a line of JSON
    #[arg(long)]
    json: bool,
}

pub fn run(arguments: &Arguments) -> ExitCode {
    replay(arguments).unwrap_or_else(|problem| {
        eprintln!("systole replay: {problem}");
        ExitCode::from(problem.code)
    })
}

fn replay(arguments: &Arguments) -> Result<ExitCode, Problem> {
    let mut player = Player { arguments, replay: None, reached: None, has_shown: false };
    let mut code = 0;
    for path in files(arguments)? {
        if let Err(problem) = player.play(&path) {
            let rest = match player.reached {
                Some(at) => format!("It was replayed up to {}", clock::precise(at)),
                None => "None of it was replayed".to_owned(),
            };
            eprintln!(
                "systole replay: {}: {}. {rest}; other files do not depend on it",
                path.display(),
                plain(&problem)
            );
            code = exit::DATA;
        }
    }
    match player.replay.filter(|_| arguments.cib) {
        Some(replay) => println!("{}", replay.node().cib_text()),
        None if code == 0 && !player.has_shown => {
            return Err(Problem::new(exit::NO_INPUT, "no event was recorded in that time"));
        }
        None => {}
    }
    Ok(ExitCode::from(code))
}

/// The files that may have steps of the time that is asked for.
fn files(arguments: &Arguments) -> Result<Vec<PathBuf>, Problem> {
    let path = arguments.path.clone().unwrap_or_else(own_directory);
    let unreadable = |error| {
        let text = format!(
            "cannot read {}: {error}. Recordings are on each node, readable only by root",
            path.display()
        );
        Problem::new(exit::NO_INPUT, text)
    };
    let mut files = if path.is_file() { vec![path.clone()] } else { list(&path).map_err(unreadable)? };
    if let Some(until) = arguments.until {
        files.retain(|path| first_step(path).is_none_or(|at| at <= until));
    }
    if let Some(since) = if arguments.cib { Some(i64::MAX) } else { arguments.since } {
        let first = files.iter().rposition(|path| first_step(path).is_some_and(|at| at <= since));
        files.drain(..first.unwrap_or(0));
    }
    Ok(files)
}

/// Of the node that commands talk to.
fn own_directory() -> PathBuf {
    let (socket, system) = (client::Client::default_socket(), platform::Paths::system());
    let elsewhere = socket.parent().filter(|_| socket != system.socket);
    elsewhere.map_or(system, platform::Paths::below).recordings()
}

/// When a recording begins, in epoch milliseconds.
fn first_step(path: &Path) -> Option<i64> {
    let (_, mut batches) = open(path).ok()?;
    time_of_step(lines(&batches.read().ok()??).next()?).ok()
}

/// The first two lines of a recording, and the steps.
fn open(path: &Path) -> Result<(Vec<u8>, Batches), String> {
    let mut batches = Batches::open(path).map_err(|error| error.to_string())?;
    let beginning = batches.read().map_err(|error| error.to_string())?.ok_or("it is empty")?;
    Ok((beginning, batches))
}

fn lines(batch: &[u8]) -> impl Iterator<Item = &[u8]> {
    batch.split_inclusive(|byte| *byte == b'\n')
}

struct Player<'a> {
    arguments: &'a Arguments,
    /// The node of the latest file that could be opened.
    replay: Option<Replay>,
    /// Epoch milliseconds of the last step of the latest file.
    reached: Option<i64>,
    has_shown: bool,
}

impl Player<'_> {
    fn play(&mut self, path: &Path) -> Result<(), String> {
        self.reached = None;
        let (beginning, batches) = open(path)?;
        let mut beginning = lines(&beginning);
        let (header, state) = (beginning.next().unwrap_or_default(), beginning.next().unwrap_or_default());
        match other_release(header)?.filter(|_| self.arguments.inputs) {
            Some(release) => {
                let (path, release) = (path.display(), plain(&release));
                eprintln!(
                    "systole replay: {path}: only inputs are shown; events and transitions need Systole {release}"
                );
                self.list_inputs(batches)
            }
            None => self.execute(Replay::begin(header, state)?, batches, path),
        }
    }

    /// Prints the steps as they were recorded.
    fn list_inputs(&mut self, mut batches: Batches) -> Result<(), String> {
        let wanted = self.arguments.since.unwrap_or(i64::MIN)..=self.arguments.until.unwrap_or(i64::MAX);
        while let Some(batch) = batches.read().map_err(|error| error.to_string())? {
            for line in lines(&batch) {
                let at = time_of_step(line)?;
                if wanted.contains(&at) {
                    println!("{}", plain(String::from_utf8_lossy(line).trim_end()));
                    self.has_shown = true;
                }
                self.reached = Some(at);
            }
        }
        Ok(())
    }

    fn execute(&mut self, replay: Replay, mut batches: Batches, path: &Path) -> Result<(), String> {
        let mut screen =
            Screen { arguments: self.arguments, node: replay.node().status().name, path, day: None };
        let replay = self.replay.insert(replay);
        while let Some(batch) = batches.read().map_err(|error| error.to_string())? {
            for line in lines(&batch) {
                let step = replay.read(line)?;
                let at = step.now.epoch_ms;
                if self.arguments.until.is_some_and(|until| at > until) {
                    return Ok(());
                }
                if self.arguments.cib || self.arguments.since.is_some_and(|since| at < since) {
                    replay.take(step);
                } else {
                    screen.show(replay, step);
                    self.has_shown |= screen.day.is_some();
                }
                self.reached = Some(at);
            }
        }
        Ok(())
    }
}

/// Prints the steps of one file.
struct Screen<'a> {
    arguments: &'a Arguments,
    node: String,
    path: &'a Path,
    /// Of the last line.
    day: Option<String>,
}

impl Screen<'_> {
    fn show(&mut self, replay: &mut Replay, step: Step) {
        let at = step.now.epoch_ms;
        if self.arguments.inputs {
            self.show_day(at);
            println!("{}", plain(&serde_json::to_string(&step).unwrap_or_default()));
        }
        for output in replay.take(step) {
            let Output::Event(mut event) = output else { continue };
            self.show_day(at);
            let plan = match &mut event.kind {
                EventKind::Planned { summary, .. } if !self.arguments.json => Some(std::mem::take(summary)),
                _ => None,
            };
            crate::events::print(&daemon::describe(&self.node, event), self.arguments.json);
            if let Some(actions) = plan {
                self.show_plan(&actions);
            }
        }
    }

    fn show_day(&mut self, at: i64) {
        let day = clock::precise(at).split(' ').next().unwrap_or_default().to_owned();
        if self.day.as_ref() != Some(&day) && !self.arguments.json {
            println!("-- {day}, {}, from {}", plain(&self.node), self.path.display());
        }
        self.day = Some(day);
    }

    fn show_plan(&self, actions: &[String]) {
        actions.iter().for_each(|action| println!("{:17}{}", "", plain(action)));
        if self.arguments.step && std::io::stdin().is_terminal() {
            eprint!("Enter: next transition, Ctrl-C: quit ");
            let _ = std::io::stdin().read_line(&mut String::new());
        }
    }
}
