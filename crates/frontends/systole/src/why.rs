//! `systole why`: why a resource is where it is or nowhere, and what to do about it.

use std::process::ExitCode;

use change::Configuration;
use commands::Problem;
use commands::colour::{self, Colour};
use commands::source::{NO_STATUS, Source};
use view::why::{Cause, Facts, Obstacle, Style};

use crate::format::{Format, Saved};
use crate::history;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole why Website            every node's score, and what it is made of\n  systole why Website node3      only that node\n  systole why Website -x cib.xml\n  systole why Website --json | jq '.[].obstacles[].command'"
)]
pub struct Arguments {
    /// A primitive, group, clone or bundle; or a node
    resource: String,
    /// Only this node
    node: Option<String>,
    #[command(flatten)]
    saved: Saved,
    #[command(flatten)]
    format: Format,
}

pub fn run(arguments: &Arguments) -> ExitCode {
    match arguments.saved.open().and_then(|mut it| answer(arguments, &mut it)) {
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

fn answer(arguments: &Arguments, source: &mut Source) -> Result<String, Problem> {
    let (configuration, live) = (source.configuration(), source.live());
    let authors = source.session().map(history::authors).unwrap_or_default();
    if !source.has_status {
        eprintln!(
            "Note: {NO_STATUS}. This answer is for a cluster whose nodes are online and run nothing yet."
        );
    }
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
    let facts = Facts { authors, ..source.facts(&configuration, &cib, live.as_ref()) };
    if let Some(cause) = Cause::of_unsupported(&cib) {
        return Err(Problem::new(78, format!("{}: {}", cause.sentence(), cause.advice(facts.manager))));
    }
    let (id, node) = (arguments.resource.as_str(), arguments.node.as_deref());
    let now = source.now;
    let Some(mut why) = view::health::explain(&cib, now, id, node, &facts) else {
        let node = configuration.all_node_names().into_iter().find(|name| name.eq_ignore_ascii_case(id));
        let node = node.ok_or_else(|| unknown(&configuration, id))?;
        let fenced = live.and_then(|it| commands::fencing::history::last_cause(&it.fencing, &node));
        let fenced = before_fencing(&cib).into_iter().find(|it| it.0 == node).map(|it| it.1).or(fenced);
        return Ok(about_node(
            &node,
            &view::health::assess(&cib, now, &facts),
            fenced,
            arguments.format.is_json(),
        ));
    };
    for (node, text) in before_fencing(&cib) {
        why.parts
            .iter_mut()
            .filter(|it| it.active_on.contains(&node))
            .for_each(|it| it.remarks.push(text.clone()));
    }
    if let Some(failover) = live.and_then(|status| status.failover) {
        crate::failover::explain(&mut why, &failover);
    }
    Ok(match arguments.format.is_json() {
        true => format!("{:#}\n", view::why::json(&why)),
        false if colour::wanted() => view::why::lines(&why).into_iter().map(coloured).collect(),
        false => view::why::text(&why),
    })
}

/// Nodes that are online and have to be fenced, each with its last failure.
fn before_fencing(cib: &cib::Cib) -> Vec<(String, String)> {
    let status = commands::outlook::Outlook::of_cib(cib).status;
    let last_failure = |node: &view::status::NodeStatus| {
        let it = status
            .failures
            .iter()
            .filter(|it| it.node == node.name)
            .max_by_key(|it| (it.task == "stop", it.call))?;
        let words = it
            .exit_reason
            .as_deref()
            .filter(|it| !it.is_empty())
            .map(|it| format!(" ({})", commands::plain(it)));
        let text = format!(
            "{} is to be fenced: the {} of {} failed there{}",
            node.name,
            it.task,
            it.resource.as_deref()?,
            words.unwrap_or_default()
        );
        Some((node.name.clone(), text))
    };
    status.nodes.iter().filter(|it| it.unclean && it.online).filter_map(last_failure).collect()
}

/// What is wrong with a node, and why it was last fenced.
fn about_node(node: &str, health: &view::health::Health, fenced: Option<String>, as_json: bool) -> String {
    let causes = health
        .problems
        .iter()
        .chain(&health.risks)
        .chain(&health.wished)
        .map(|it| &it.cause)
        .filter(|it| it.node() == Some(node));
    let waits =
        health.facts.waiting.iter().filter(|it| it.nodes.iter().any(|it| it == node)).map(|it| it.cause());
    let obstacles =
        Vec::from_iter(causes.cloned().chain(waits).map(|cause| Obstacle { through: Vec::new(), cause }));
    let services = health.services.iter().filter(|it| it.hosts.iter().any(|host| host == node));
    let services: Vec<&str> = services.map(|it| it.id.as_str()).collect();
    if as_json {
        let obstacles = view::why::obstacles_as_json(&obstacles, health.facts.manager);
        let answer = serde_json::json!([{ "node": node, "services": services, "obstacles": obstacles, "fenced": fenced }]);
        return format!("{answer:#}\n");
    }
    let mut text = format!(
        "{node}: runs {}\n",
        if services.is_empty() { "no service".to_owned() } else { services.join(", ") }
    );
    text.extend(fenced.map(|line| format!("  {line}\n")));
    let has_replica = health.has_fragile_replica();
    text.extend(
        obstacles
            .iter()
            .filter_map(|it| health.facts.caution(&it.cause, has_replica))
            .map(|it| format!("  ! {it}\n")),
    );
    text.extend(obstacles.iter().map(|it| {
        format!("  ! {}\n    -> {}\n", it.sentence(), it.cause.labelled_advice(health.facts.manager))
    }));
    text
}

fn coloured((style, line): (Style, String)) -> String {
    let colour = match style {
        Style::Plain => return line + "\n",
        Style::Title | Style::Command => Colour::Bold,
        Style::Good => Colour::Green,
        Style::Notable => Colour::Yellow,
        Style::Bad => Colour::Red,
        Style::Detail => Colour::Dim,
    };
    colour::paint(colour, &line) + "\n"
}

pub fn unknown(configuration: &Configuration, id: &str) -> Problem {
    let resources = configuration.resources();
    let ids: Vec<&str> = resources.iter().map(|resource| configuration.id(*resource)).collect();
    let hint = match cib::options::closest(ids.iter().copied(), id) {
        Some(near) => format!("; did you mean '{near}'?"),
        None => format!("; there are: {}", ids.join(", ")),
    };
    Problem::new(105, format!("there is no resource '{id}'{hint}"))
}
