//! `systole watch`: the cluster, drawn anew when something changes.

use std::io::Write;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use change::Configuration;
use client::Client;
use commands::Problem;
use commands::files::parse;
use commands::outlook::Outlook;

use crate::live::{self, Frame, Source};

/// How long the text may stay as it is while nothing happens, so that times stay true.
const IDLE: Duration = Duration::from_secs(5);

/// `systole watch` and `crm_mon` without `-1`.
pub fn run() -> ExitCode {
    match if commands::colour::has_screen() { show() } else { print() } {
        Ok(()) => ExitCode::SUCCESS,
        Err(problem) => {
            eprintln!("systole watch: {problem}");
            ExitCode::from(problem.code)
        }
    }
}

/// The live view. A node that ends while it is watched is waited for.
fn show() -> Result<(), Problem> {
    commands::remote_cib::refuse()?;
    let socket = Client::default_socket();
    let status = Client::connect(&socket)?.status()?;
    let cluster = status.cluster.map(|name| format!("{name} ")).unwrap_or_default();
    let source = Source { journals: vec![socket], since_ms: 0, connect: first };
    let frame = Frame {
        title: format!("{cluster}as {} sees it", status.node),
        pulse: None,
        commands: None,
        ended: &|| false,
    };
    live::show(&source, &frame)
}

fn first(sockets: &[PathBuf]) -> Result<Client, Problem> {
    let socket = sockets.first().ok_or_else(|| Problem::new(1, "no socket"))?;
    Ok(Client::connect(socket)?)
}

/// Not on a terminal: the whole status each time.
fn print() -> Result<(), Problem> {
    commands::remote_cib::refuse()?;
    print_once()?;
    loop {
        let client = Client::connect(Client::default_socket())?;
        let mut events = client.events(&api::EventQuery::default())?;
        while !events.ended() {
            if events.next_within(IDLE)?.is_none() {
                continue;
            }
            // what comes together is told once
            while events.next_within(Duration::from_millis(50))?.is_some() {}
            print_once()?;
        }
    }
}

fn print_once() -> Result<(), Problem> {
    let mut client = Client::connect(Client::default_socket())?;
    let status = client.status_with_checks().ok();
    let document = parse(client.cib(&api::CibQuery::default())?)?;
    let text = commands::status::text(
        &Outlook::current(&document)?,
        &document,
        commands::status::Detail { full: false, inactive: true },
    );
    let verdict = commands::health::assess(&Configuration::new(document), status.as_ref()).verdict();
    let mut out = std::io::stdout().lock();
    writeln!(out, "{verdict}\n\n{text}")
        .and_then(|()| out.flush())
        .map_err(|error| Problem::new(1, error.to_string()))
}
