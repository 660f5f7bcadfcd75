//! `crm_simulate`: what the cluster would do (rule 5a.10); the engine is [`view::simulation`].

use std::io::{IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use cib::iso8601::Clock;
use clap::Parser;
use commands::codes::exit_text;
use commands::output::request;
use commands::replace_file;
use commands::{Problem, Session, clock, exit};
use view::simulation::xml::Report;
use view::simulation::{Injections, Keep, Options, Outcome, TicketChange, carry_back, simulate};

use crate::arguments;

const EXAMPLES: &str = "\
OPSPEC is RESOURCE_TASK_INTERVAL@NODE=RC, the interval in milliseconds and RC an OCF exit status.
Without -L, -x or -p the CIB is read from standard input.

Examples:
  crm_simulate -LS                     what the running cluster would do now
  crm_simulate -LS -d node1            and if node1 went down
  crm_simulate -x cib.xml -R -s        a saved CIB, with scores
  crm_simulate -x cib.xml -S -i db_monitor_10000@node1=7 -F db_stop_0@node1=1 -O next.xml
                                       a failure, and a failure of its recovery; then continue with next.xml
  crm_simulate -x cib.xml -S -G graph.xml -D graph.dot
  crm_simulate -x cib.xml -R --output-as=xml
  crm_simulate -x cib.xml -R --explain why each resource is where it is
  crm_simulate -x pe-input-7.bz2 --cluster-plan
                                       the transition that the DC calculated from this saved input

Exit status: 0 done (with or without actions), 1 the transition failed, 64 wrong usage,
  65 unreadable input, 74 a file could not be written, 78 the configuration cannot be used";

#[derive(Debug, Parser)]
#[command(
    name = "crm_simulate",
    about = "Show what the cluster would do",
    disable_version_flag = true,
    // the last one counts, as the reference has it
    args_override_self = true,
    after_help = EXAMPLES
)]
pub struct Arguments {
    #[arg(hide = true)]
    ignored: Vec<String>,
    /// Calculate the transition and show it
    #[arg(short = 'R', long)]
    run: bool,
    /// Simulate the transition and show the resulting status
    #[arg(short = 'S', long)]
    simulate: bool,
    /// As --simulate, and write the result back to the file
    #[arg(short = 'X', long)]
    in_place: bool,
    /// Show the transition that this cluster executes, not Pacemaker's (implies --run)
    #[arg(long)]
    cluster_plan: bool,
    /// Show scores
    #[arg(short = 's', long)]
    show_scores: bool,
    /// Show capacities
    #[arg(short = 'U', long)]
    show_utilization: bool,
    /// Only scores and capacities
    #[arg(short = 'Q', long)]
    quiet: bool,
    /// Show node attributes
    #[arg(short = 'A', long)]
    show_attrs: bool,
    /// Show fail counts
    #[arg(short = 'c', long)]
    show_failcounts: bool,
    /// Output format: text or xml
    #[arg(long, value_name = "FORMAT", default_value = "text")]
    output_as: String,
    /// Write the output to this file, or - for standard output
    #[arg(long, value_name = "DEST", default_value = "-")]
    output_to: String,
    /// Accepted for compatibility: text has headings and bullets unless --quiet is given
    #[arg(long)]
    text_fancy: bool,
    /// Explain the placement of each resource
    #[arg(long)]
    explain: bool,
    /// The running cluster's configuration
    #[arg(short = 'L', long)]
    live_check: bool,
    /// This file, or - for standard input
    #[arg(short = 'x', long, value_name = "FILE")]
    xml_file: Option<String>,
    /// Standard input
    #[arg(short = 'p', long)]
    xml_pipe: bool,
    /// Time the scheduler on each saved input in this directory
    #[arg(short = 'P', long, value_name = "DIR")]
    profile: Option<String>,
    /// With --profile: number of repetitions
    #[arg(short = 'N', long, default_value_t = 1)]
    repeat: u32,
    /// Assume this time
    #[arg(short = 't', long, alias = "set-datetime", value_name = "DATE")]
    set_date: Option<String>,
    /// Bring a node up
    #[arg(short = 'u', long, value_name = "NODE")]
    node_up: Vec<String>,
    /// Take a node down cleanly
    #[arg(short = 'd', long, value_name = "NODE")]
    node_down: Vec<String>,
    /// Simulate a node failure
    #[arg(short = 'f', long, value_name = "NODE")]
    node_fail: Vec<String>,
    /// Inject a result, RSC_TASK_INTERVAL@NODE=RC
    #[arg(short = 'i', long, value_name = "OPSPEC")]
    op_inject: Vec<String>,
    /// Make an operation fail when it is executed
    #[arg(short = 'F', long, value_name = "OPSPEC")]
    op_fail: Vec<String>,
    /// Set quorum: true or false
    #[arg(short = 'q', long, value_name = "QUORUM")]
    quorum: Option<String>,
    /// Set whether a watchdog is present
    #[arg(short = 'w', long, value_name = "DEVICE")]
    watchdog: Option<String>,
    /// Grant a ticket
    #[arg(short = 'g', long, value_name = "TICKET")]
    ticket_grant: Vec<String>,
    /// Revoke a ticket
    #[arg(short = 'r', long, value_name = "TICKET")]
    ticket_revoke: Vec<String>,
    /// Put a ticket in standby
    #[arg(short = 'b', long, value_name = "TICKET")]
    ticket_standby: Vec<String>,
    /// Take a ticket out of standby
    #[arg(short = 'e', long, value_name = "TICKET")]
    ticket_activate: Vec<String>,
    /// Save the input here
    #[arg(short = 'I', long, value_name = "FILE")]
    save_input: Option<String>,
    /// Save the result here
    #[arg(short = 'O', long, value_name = "FILE")]
    save_output: Option<String>,
    /// Save the transition graph here
    #[arg(short = 'G', long, value_name = "FILE")]
    save_graph: Option<String>,
    /// Save the graph in DOT format here
    #[arg(short = 'D', long, value_name = "FILE")]
    save_dotfile: Option<String>,
    /// Draw all actions, also those that are not needed
    #[arg(short = 'a', long)]
    all_actions: bool,
    /// Accepted for compatibility: pending operations are always shown
    #[arg(short = 'j', long)]
    pending: bool,
    /// Draw action numbers; also report crm_verify's findings (always done on a terminal)
    #[arg(short = 'V', long, action = clap::ArgAction::Count)]
    verbose: u8,
}

pub fn run(words: &[String]) -> ExitCode {
    let arguments = match arguments::parse::<Arguments>("crm_simulate", words) {
        Ok(arguments) => arguments,
        Err(code) => return code,
    };
    commands::hint::ignored(&arguments.ignored);
    let outcome = match (check(&arguments), &arguments.profile) {
        (Err(problem), _) => Err(problem),
        (Ok(()), Some(folder)) => profile(folder, &arguments, words),
        (Ok(()), None) => one(&arguments, words),
    };
    match outcome {
        Ok(code) => code,
        Err(problem) => {
            let problem = problem.in_brief();
            eprintln!("crm_simulate: {problem}");
            ExitCode::from(problem.code)
        }
    }
}

/// What the options ask for together.
fn check(arguments: &Arguments) -> Result<(), Problem> {
    if !matches!(arguments.output_as.as_str(), "text" | "xml") {
        let message = format!("Error creating output format {}: Unknown output format", arguments.output_as);
        return Err(Problem::new(exit::NO_SUCH, message));
    }
    let wrong = if arguments.in_place && input_file(arguments).is_none() {
        Some("--in-place stores the result in the input: name a file with --xml-file")
    } else if arguments.explain && is_xml(arguments) {
        Some("--explain supports only text: omit --output-as=xml")
    } else {
        None
    };
    wrong.map_or(Ok(()), |message| Err(Problem::new(exit::USAGE, message.to_owned())))
}

/// The file that the input is read from; the running cluster's configuration may be a file or a shadow copy.
fn input_file(arguments: &Arguments) -> Option<PathBuf> {
    if arguments.live_check {
        return Session::open(None).ok()?.file().map(Path::to_path_buf);
    }
    arguments.xml_file.as_deref().filter(|path| *path != "-").map(PathBuf::from)
}

fn is_xml(arguments: &Arguments) -> bool {
    arguments.output_as == "xml"
}

/// What is said beside the answer: to a person who does not want it quiet, and to whoever asks for it.
fn told<'a>(arguments: &Arguments, outcome: &'a Outcome) -> impl Iterator<Item = &'a String> {
    let is_told = arguments.verbose > 0 || (commands::hint::is_read() && !arguments.quiet);
    outcome.warnings.iter().chain(&outcome.remarks).filter(move |_| is_told)
}

fn one(arguments: &Arguments, words: &[String]) -> Result<ExitCode, Problem> {
    let text = input(arguments)?;
    let mut document = xml::Document::parse_owned(text).map_err(|error| unreadable(&error.to_string()))?;
    fits_schema(&mut document)?;
    let mut answer = if arguments.explain { explain(&document) } else { String::new() };
    let mut outcome = simulate(document, &options(arguments, words));
    let code = u8::try_from(outcome.exit).unwrap_or(exit::ERROR);
    for warning in told(arguments, &outcome) {
        eprintln!("warning: {warning}");
    }
    if let Some(report) = outcome.report.take() {
        answer.push_str(&finished(report, code, &outcome.errors));
    } else {
        for (text, error) in outcome.in_order() {
            answer.push_str(text);
            let Some(error) = error else { continue };
            if arguments.output_to == "-" {
                put(arguments, &std::mem::take(&mut answer))?;
            }
            eprintln!("{error}");
        }
    }
    put(arguments, &answer)?;
    save(arguments, &outcome)?;
    Ok(ExitCode::from(code))
}

/// The input must fit its own schema or a later one, since it is upgraded anyway.
fn fits_schema(document: &mut xml::Document) -> Result<(), Problem> {
    if document.child(document.root(), "status").is_none() {
        document.append_element(document.root(), "status");
    }
    let errors = |document: &xml::Document| -> Vec<String> {
        let findings = cib::schema::validate(document).into_iter();
        findings.filter(|it| it.severity == cib::Severity::Error).map(|it| it.to_string()).collect()
    };
    let lines = errors(document);
    let rank = cib::upgrade::declared_schema(document).ok().and_then(cib::upgrade::schema_rank);
    let mut later = rank.into_iter().flat_map(|rank| &cib::upgrade::SCHEMAS[rank + 1..]);
    let fits = |schema: &&str| {
        let mut copy = document.clone();
        copy.set_attribute(copy.root(), "validate-with", schema);
        errors(&copy).is_empty()
    };
    if lines.is_empty() || later.any(fits) {
        Ok(())
    } else {
        Err(Problem::new(exit::CONFIG, lines.join("\n")))
    }
}

fn unreadable(detail: &str) -> Problem {
    Problem::new(exit::DATA, format!("Could not read input XML: Bad input value provided\n{detail}"))
}

/// The report's text, with how it ended.
fn finished(mut report: Report, code: u8, errors: &str) -> String {
    let errors: Vec<String> = errors.lines().map(str::to_owned).collect();
    report.finish(code, exit_text(code.into()), &errors);
    report.document.to_pretty()
}

/// Where the answer goes.
fn put(arguments: &Arguments, answer: &str) -> Result<(), Problem> {
    if arguments.output_to == "-" {
        print!("{answer}");
        // what is said on standard error comes after it; a reader who has enough is no failure
        let _ = std::io::stdout().flush();
        return Ok(());
    }
    replace_file(Path::new(&arguments.output_to), answer)
        .map_err(|problem| Problem::new(exit::CANNOT_CREATE, problem.message))
}

/// Each primitive's scores and reasons, before the plan.
fn explain(document: &xml::Document) -> String {
    let (cib, _) = cib::Cib::from_document(document);
    let mut clock = Clock::from(clock::now());
    if let Some(at) = cib.root.execution_date {
        clock.now = clock::LOCAL.at(at);
    }
    view::why::text(&view::why::all(&cib, clock))
}

fn input(arguments: &Arguments) -> Result<String, Problem> {
    if arguments.live_check {
        return Session::open(None)?.cib_text();
    }
    match arguments.xml_file.as_deref() {
        Some(path) if path != "-" => commands::text_file::read(Path::new(path))
            .map_err(|error| unreadable(&format!("{path}: {error}"))),
        _ => {
            if std::io::stdin().is_terminal() {
                eprintln!(
                    "crm_simulate: reading the CIB from standard input (-L takes the running cluster's)"
                );
            }
            commands::text_file::read("-".as_ref()).map_err(|error| unreadable(&error.to_string()))
        }
    }
}

fn options(arguments: &Arguments, words: &[String]) -> Options {
    let mut tickets = Vec::new();
    for (change, ids) in [
        (TicketChange::Grant, &arguments.ticket_grant),
        (TicketChange::Revoke, &arguments.ticket_revoke),
        (TicketChange::Standby, &arguments.ticket_standby),
        (TicketChange::Activate, &arguments.ticket_activate),
    ] {
        tickets.extend(ids.iter().map(|id| (change, id.clone())));
    }
    Options {
        cluster_plan: arguments.cluster_plan,
        plan: arguments.run
            || arguments.cluster_plan
            || arguments.save_graph.is_some()
            || arguments.save_dotfile.is_some(),
        execute: arguments.simulate || arguments.in_place,
        show_scores: arguments.show_scores,
        show_utilization: arguments.show_utilization,
        quiet: arguments.quiet,
        date: arguments.set_date.clone(),
        clock: clock::now().timestamp(),
        zone: clock::LOCAL,
        live: arguments.live_check,
        injections: Injections {
            up: arguments.node_up.clone(),
            down: arguments.node_down.clone(),
            fail: arguments.node_fail.clone(),
            operations: arguments.op_inject.clone(),
            quorum: arguments.quorum.clone(),
            watchdog: arguments.watchdog.clone(),
            tickets,
        },
        failures: arguments.op_fail.clone(),
        keep: Keep {
            input: arguments.save_input.is_some(),
            output: arguments.save_output.is_some() || arguments.in_place,
            graph: arguments.save_graph.is_some(),
            drawing: arguments.save_dotfile.is_some(),
        },
        draw_all: arguments.all_actions,
        draw_numbers: arguments.verbose > 0,
        show_attributes: arguments.show_attrs,
        show_failures: arguments.show_failcounts,
        xml_request: is_xml(arguments).then(|| request("crm_simulate", words)),
        local_time: Some(commands::clock::ctime),
    }
}

fn save(arguments: &Arguments, outcome: &Outcome) -> Result<(), Problem> {
    let put = |path: &str, text: &str| {
        commands::replace_private_file(Path::new(path), text)
            .map_err(|problem| Problem::new(exit::IO, problem.message))
    };
    if let (Some(path), Some(text)) = (&arguments.save_graph, &outcome.graph) {
        put(path, text)?;
    }
    // it has no parameters
    if let (Some(path), Some(text)) = (&arguments.save_dotfile, &outcome.dot) {
        commands::replace_file(Path::new(path), text)
            .map_err(|problem| Problem::new(exit::IO, problem.message))?;
    }
    let documents = [(&arguments.save_input, &outcome.input), (&arguments.save_output, &outcome.output)];
    for (path, document) in documents {
        if let (Some(path), Some(document)) = (path, document) {
            put(path, &document.to_pretty())?;
        }
    }
    match (input_file(arguments).filter(|_| arguments.in_place), &outcome.output) {
        (Some(path), Some(document)) if arguments.live_check => {
            let mut original = commands::files::parse(commands::files::read_cib_file(&path)?)?;
            carry_back(&mut original, document);
            commands::text_file::replace(&path, &original.to_pretty())
        }
        (Some(path), Some(document)) => commands::text_file::replace(&path, &document.to_pretty()),
        _ => Ok(()),
    }
}

/// Plans every saved input of a directory and says how long each took.
fn profile(folder: &str, arguments: &Arguments, words: &[String]) -> Result<ExitCode, Problem> {
    let entries = std::fs::read_dir(folder)
        .map_err(|error| Problem::new(exit::NO_INPUT, format!("cannot read {folder}: {error}")))?;
    let mut paths: Vec<_> = entries
        .flatten()
        .map(|entry| entry.path())
        .filter(|path| {
            path.extension()
                .is_some_and(|extension| ["xml", "bz2", "gz", "xz"].iter().any(|known| extension == *known))
        })
        .collect();
    // the last one first, as the field has it
    paths.sort_by(|a, b| b.cmp(a));
    let mut timings = Vec::new();
    for path in paths {
        let name = path.display();
        let text = match commands::text_file::read(&path) {
            Ok(text) => text,
            Err(error) => {
                eprintln!("crm_simulate: {name}: {error}");
                continue;
            }
        };
        let Ok(document) = xml::Document::parse(&text) else {
            eprintln!("crm_simulate: {name}: not well-formed XML");
            continue;
        };
        let options = Options { plan: true, quiet: true, ..options(arguments, words) };
        let begun = std::time::Instant::now();
        for _ in 0..arguments.repeat.max(1) {
            simulate(document.clone(), &options);
        }
        timings.push((name.to_string(), begun.elapsed().as_secs_f64()));
    }
    let answer = if is_xml(arguments) {
        let mut report = Report::new(&request("crm_simulate", words));
        report.timings(&timings);
        finished(report, 0, "")
    } else {
        let lines =
            timings.iter().map(|(file, seconds)| format!("  * Testing {file} ... {seconds:.2} secs\n"));
        format!("Timings:\n{}", lines.collect::<String>())
    };
    put(arguments, &answer)?;
    Ok(ExitCode::SUCCESS)
}
