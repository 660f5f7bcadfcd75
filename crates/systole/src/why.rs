//! `systole why`: why a resource is where it is or nowhere, and what to do about it.

use std::process::ExitCode;

use change::Configuration;
use commands::authors::Authors;
use commands::colour::{self, Colour};
use commands::files::{parse, read_file};
use commands::{Problem, Session};
use view::why::Facts;

use crate::fencing::Overview;
use crate::format::Format;
use crate::history;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole why Website            every node's score, and what it is made of\n  systole why Website node3      only that node\n  systole why Website -x cib.xml\n  systole why Website --json | jq '.[].obstacles[].command'"
)]
pub struct Arguments {
    /// A primitive, group, clone or bundle
    resource: String,
    /// Only this node
    node: Option<String>,
    /// A saved CIB instead of the running cluster's
    #[arg(short = 'x', long, value_name = "FILE")]
    xml_file: Option<String>,
    #[command(flatten)]
    format: Format,
}

pub fn run(arguments: &Arguments) -> ExitCode {
    match answer(arguments) {
        Ok(text) => {
            print!("{text}");
            ExitCode::SUCCESS
        }
        Err(problem) => {
            eprintln!("systole why: {problem}");
            ExitCode::from(problem.code)
        }
    }
}

fn answer(arguments: &Arguments) -> Result<String, Problem> {
    let mut authors = Authors::new();
    let (document, live) = match &arguments.xml_file {
        Some(path) => (parse(read_file(std::path::Path::new(path))?)?, None),
        None => {
            let mut session = Session::open(None)?;
            let live = if session.is_live() { session.client()?.status().ok() } else { None };
            authors = history::authors(&mut session);
            (session.cib()?, live)
        }
    };
    let configuration = Configuration::new(document);
    if let Some(node) = &arguments.node {
        let names = configuration.all_node_names();
        if !names.iter().any(|name| name.eq_ignore_ascii_case(node)) {
            return Err(Problem::new(
                105,
                format!("there is no node '{node}'; there are {}", names.join(", ")),
            ));
        }
    }
    let (cib, _) = cib::Cib::from_document(&configuration.document);
    let facts = Facts { authors, ..facts(&Overview::of(&configuration, &cib), live.as_ref()) };
    let (id, node) = (arguments.resource.as_str(), arguments.node.as_deref());
    let found = view::why::why_live(&cib, commands::clock::now().into(), id, node, &facts);
    let mut why = found.ok_or_else(|| unknown(&configuration, id))?;
    if let Some(failover) = live.and_then(|status| status.failover) {
        crate::failover::explain(&mut why, &failover);
    }
    Ok(match arguments.format.is_json() {
        true => format!("{:#}\n", view::why::json(&why)),
        false if colour::wanted() => colours(&view::why::text(&why)),
        false => view::why::text(&why),
    })
}

/// What only the running cluster and its fence devices tell.
pub fn facts(fencing: &Overview, live: Option<&api::Status>) -> Facts {
    commands::fencing::facts(fencing.devices(), live)
}

/// The answer with colours: the resource, the chosen node, what forbids, the words of the sum.
fn colours(text: &str) -> String {
    let line = |line: &str| {
        let colour = match line {
            line if !line.starts_with(' ') => Colour::Bold,
            line if line.starts_with("  > ") || line.starts_with("  after that") => Colour::Green,
            line if line.starts_with("    -> ") => Colour::Bold,
            line if line.starts_with("  ! ") || line.starts_with("  next: ") => Colour::Yellow,
            line if line.contains("-INFINITY") => Colour::Red,
            line if line.starts_with("      ") => Colour::Dim,
            _ => return format!("{line}\n"),
        };
        format!("{}\n", colour::paint(colour, line))
    };
    text.lines().map(line).collect()
}

fn unknown(configuration: &Configuration, id: &str) -> Problem {
    let resources = configuration.resources();
    let ids: Vec<&str> = resources.iter().map(|resource| configuration.id(*resource)).collect();
    let hint = match cib::options::closest(ids.iter().copied(), id) {
        Some(near) => format!("; did you mean '{near}'?"),
        None => format!("; there are: {}", ids.join(", ")),
    };
    Problem::new(105, format!("there is no resource '{id}'{hint}"))
}
