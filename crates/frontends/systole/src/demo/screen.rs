//! The demonstration on a terminal: the live view of its three nodes, the website and commands to try.

use std::path::PathBuf;
use std::process::{Command, ExitCode};
use std::sync::mpsc::{RecvTimeoutError, sync_channel};
use std::time::Duration;

use client::Client;
use commands::Problem;
use commands::place::{NODES, Place};

use super::Demo;
use super::website::Visitor;
use crate::live::{self, Commands, Feed, Frame, Message, Source, Timeline};
use crate::signals;

/// The first screen waits no longer for the website.
const WEBSITE_LIMIT: Duration = Duration::from_secs(20);

pub fn run(place: &Place) -> Result<ExitCode, Problem> {
    let demo = Demo::start(place, |line| println!("{line}"))?;
    let visitor = Visitor::start(demo.website);
    let console = console(place);
    // if the start fails, its events say why
    let since_ms = end_of_start(&demo, &visitor).map_or(0, |time| time + 1);
    let source =
        Source { journals: NODES.map(|node| place.socket(node)).to_vec(), since_ms, connect: newest };
    if commands::colour::has_screen() {
        on_terminal(&demo, &visitor, &console, &source)?;
    } else {
        as_text(&demo, &visitor, &console, &source);
    }
    drop(visitor);
    drop(demo);
    println!(
        "the demonstration and everything that it started has stopped; its logs are in {}",
        place.directory().display()
    );
    Ok(ExitCode::SUCCESS)
}

/// Starts the web console, and gives the link that opens it, or why there is none.
fn console(place: &Place) -> String {
    let sockets = NODES.map(|node| place.socket(node)).to_vec();
    let (sender, receiver) = sync_channel(1);
    std::thread::spawn(move || {
        let told = sender.clone();
        let ready = move |link: &str| _ = told.send(format!("Web console: {link}"));
        if let Err(problem) = crate::console::serve(console::Source::Live(sockets), 0, ready) {
            // nobody waits any more if it ended later
            let _ = sender.try_send(format!("no web console: {problem}"));
        }
    });
    receiver.recv_timeout(Duration::from_secs(5)).unwrap_or_else(|_| "no web console".to_owned())
}

/// Waits until the website answers and all nodes are idle. Gives the time of their last event.
fn end_of_start(demo: &Demo, visitor: &Visitor) -> Option<u64> {
    println!("waiting for the website to start");
    let is_idle = |node: &&str| {
        demo.place.client(node).is_ok_and(|mut client| client.status().is_ok_and(|it| it.settled))
    };
    let is_disturbed = || !NODES.iter().all(|node| demo.place.is_running(node));
    let is_over = || is_disturbed() || visitor.served_by().is_some() && NODES.iter().all(is_idle);
    super::wait(WEBSITE_LIMIT, "the website", is_over).ok()?;
    let last = |node| Some(demo.place.client(node).ok()?.past_events().ok()?.0.last()?.time_ms);
    NODES.into_iter().try_fold(0, |time, node| Some(time.max(last(node)?)))
}

/// The short form of `systole status`, without its hints at the end.
fn status(place: &Place) -> Option<String> {
    let mut command = Command::new(std::env::current_exe().ok()?);
    command.args(["status", "--brief"]).env("SYSTOLE_SOCKET", place.socket(NODES[0]));
    let text = String::from_utf8(command.output().ok()?.stdout).ok()?;
    Some(Vec::from_iter(text.split("\n\n").filter(|it| !it.starts_with("More:"))).join("\n"))
}

/// A client of the DC, else of any node that answers: a node that was cut off knows least.
fn newest(sockets: &[PathBuf]) -> Result<Client, Problem> {
    let place = sockets.first().and_then(|socket| socket.parent()?.parent()).map(Place::at);
    place.ok_or_else(|| Problem::new(1, "no demonstration"))?.any_client()
}

/// Whether nothing of the demonstration is left, or somebody wants it to end.
fn ended(demo: &Demo) -> bool {
    signals::came() || !NODES.iter().any(|node| demo.place.is_running(node)) && demo.place.was_stopped()
}

fn on_terminal(demo: &Demo, visitor: &Visitor, console: &str, source: &Source) -> Result<(), Problem> {
    let frame = Frame {
        title: "Systole: three nodes on this machine".to_owned(),
        pulse: Some(&|| pulse(demo, visitor)),
        commands: Some(commands(&demo.place, console)),
        ended: &|| ended(demo),
    };
    live::show(source, &frame)
}

/// Whether the website answers, and in what words.
fn pulse(demo: &Demo, visitor: &Visitor) -> (bool, String) {
    match visitor.served_by() {
        Some(node) => (true, format!("http://{}/ answers: Hello from {node}", demo.website)),
        None => (false, format!("http://{}/ does not answer", demo.website)),
    }
}

/// Without a terminal: the status and what to try, then one line an event, until the demonstration is ended.
fn as_text(demo: &Demo, visitor: &Visitor, console: &str, source: &Source) {
    if source.since_ms > 0 {
        println!("{}   the cluster is idle", commands::clock::time_of_day(source.since_ms));
    }
    let mut told = pulse(demo, visitor);
    println!("\n{}\n\n{}", status(&demo.place).unwrap_or_default(), told.1);
    let commands = commands(&demo.place, console);
    println!("{}:", commands.title);
    for line in &commands.list {
        println!("  {line}");
    }
    println!("an interrupt (Ctrl-C) or 'demo stop' ends the demonstration");
    let (sender, receiver) = sync_channel(1000);
    let feed = Feed::start(source, &sender, false);
    let mut timeline = Timeline::default();
    while !ended(demo) {
        match receiver.recv_timeout(Duration::from_millis(200)) {
            Ok(Message::Event(event)) => {
                if let Some(entry) = timeline.add(event) {
                    let (clock, mark, text) = live::line(entry);
                    println!("{clock} {mark} {text}");
                }
            }
            Ok(_) | Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => break,
        }
        let now = pulse(demo, visitor);
        if now != told {
            println!("{}", now.1);
            told = now;
        }
    }
    feed.stop();
}

/// What to try in another terminal.
fn commands(place: &Place, console: &str) -> Commands {
    let list = [
        "systole why Website         # why it runs where it does",
        "systole demo kill node1     # node1 is fenced, and the website moves",
        "systole demo start node1    # node1 joins the cluster again",
    ];
    Commands {
        title: format!("Try in another terminal, after:  {}", place.use_command()),
        list: std::iter::once(console).chain(list).map(str::to_owned).collect(),
    }
}
