//! `systole events`: the node's journal, what happened and why.

mod subject;

use std::process::ExitCode;

use client::Client;
use commands::colour::{self, Colour};
use commands::{Problem, clock};

use subject::Subjects;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole events                  past events\n  systole events --follow         also new events as they happen\n  systole events --severity warning\n  systole events --since 03:00 --node node2\n  systole events --since '2h ago' --resource Website\n  systole events --json | jq .fields"
)]
pub struct Arguments {
    /// Keep running and show new events as they happen
    #[arg(short, long)]
    follow: bool,
    /// Minimum severity: debug, info, notice, warning, error
    #[arg(long, default_value = "info", value_parser = severity)]
    severity: api::Severity,
    /// Show only events from this time on: 03:10, '2026-12-24 03:10' or '20m ago'
    #[arg(long, value_name = "TIME", value_parser = clock::moment)]
    since: Option<i64>,
    /// Show only events up to this time
    #[arg(long, value_name = "TIME", value_parser = clock::moment, conflicts_with = "follow")]
    until: Option<i64>,
    /// Show only events about this resource, or a member of it
    #[arg(short, long, value_name = "ID")]
    resource: Vec<String>,
    /// Show only events about this node
    #[arg(short = 'N', long, value_name = "NAME")]
    node: Vec<String>,
    /// Show each event as a line of JSON
    #[arg(long)]
    json: bool,
}

fn severity(text: &str) -> Result<api::Severity, String> {
    serde_json::from_value(serde_json::Value::String(text.to_lowercase()))
        .map_err(|_| "expected one of debug, info, notice, warning, error".to_owned())
}

pub fn run(arguments: &Arguments) -> ExitCode {
    match show(arguments) {
        Ok(()) => ExitCode::SUCCESS,
        Err(problem) => {
            eprintln!("systole events: {problem}");
            ExitCode::from(problem.code)
        }
    }
}

/// The colour of what happened.
fn colour(event: &api::Event) -> Option<Colour> {
    match (event.severity, event.kind.as_str()) {
        (api::Severity::Error, _) => Some(Colour::Red),
        (api::Severity::Warning, _) => Some(Colour::Yellow),
        (api::Severity::Notice, _) => Some(Colour::Bold),
        (api::Severity::Debug, _) | (_, "action") => Some(Colour::Dim),
        (_, "settled") => Some(Colour::Green),
        _ => None,
    }
}

fn show(arguments: &Arguments) -> Result<(), Problem> {
    commands::remote_cib::refuse()?;
    let connect = || Client::connect(Client::default_socket());
    let mut listing = Listing {
        arguments,
        subjects: Subjects::new(&arguments.node, &arguments.resource),
        node: None,
        is_empty: true,
    };
    let mut client = connect().inspect_err(|_| {
        // a fenced host may have come back without its daemon
        daemon::event_log::read(&commands::place::node_paths().state)
            .into_iter()
            .for_each(|it| listing.show(it));
    })?;
    listing.node = client.status().ok().map(|it| it.node);
    let (past, last) = client.past_events()?;
    past.into_iter().for_each(|it| listing.show(it));
    if arguments.follow {
        for event in connect()?.events(&api::EventQuery { after: Some(last), no_follow: false })? {
            listing.show(event?);
        }
    } else if listing.is_empty {
        commands::hint::tell("no event matches");
    }
    Ok(())
}

struct Listing<'a> {
    arguments: &'a Arguments,
    subjects: Subjects,
    /// The node that is asked.
    node: Option<String>,
    is_empty: bool,
}

impl Listing<'_> {
    fn show(&mut self, event: api::Event) {
        self.subjects.select(event).into_iter().for_each(|it| self.show_selected(it));
    }

    fn show_selected(&mut self, mut event: api::Event) {
        let Arguments { severity, since, until, json, .. } = self.arguments;
        let is_in_time =
            (since.unwrap_or(0)..=until.unwrap_or(i64::MAX)).contains(&event.time_ms.cast_signed());
        if event.severity < *severity || !is_in_time {
            return;
        }
        self.is_empty = false;
        if !json {
            let day = clock::day(event.time_ms);
            if day != clock::day(clock::now().timestamp().unsigned_abs() * 1000) {
                print!("{day} ");
            }
            if self.node.as_ref().is_some_and(|own| *own != event.node) {
                event.message += &format!(" [recorded by {}]", event.node);
            }
        }
        print(&event, *json);
    }
}

pub fn print(event: &api::Event, json: bool) {
    if json {
        if let Ok(line) = serde_json::to_string(event) {
            println!("{line}");
        }
        return;
    }
    let colours = colour::wanted();
    let painted = |text: &str| match self::colour(event).filter(|_| colours) {
        Some(colour) => colour::paint(colour, text),
        None => text.to_owned(),
    };
    let time = clock::time_of_day(event.time_ms);
    let time = if colours { colour::paint(Colour::Dim, &time) } else { time };
    let mark = painted(&commands::colour::mark(event.severity).to_string());
    println!("{time} {mark} {}", painted(&view::plain::plain(&event.message)));
}
