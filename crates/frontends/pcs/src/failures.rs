//! Failure counts: `failcount` shows them, `cleanup` and `refresh` clear them.

use std::collections::BTreeMap;
use std::process::ExitCode;

use change::Configuration;
use cib::Score;
use commands::Problem;

use super::Context;
use super::live::known_pairs;
use super::words::{Options, Result};

/// `[R] [node=N] [operation=O [interval=I]]`.
struct Filter {
    resource: Option<String>,
    node: Option<String>,
    operation: Option<String>,
    /// As typed, and in milliseconds.
    interval: Option<(String, u64)>,
}

impl Filter {
    fn read(words: &[&str], allowed: &[&str], options: &Options) -> Result<Filter> {
        let mut rest = words.to_vec();
        let resource = words.iter().position(|it| !it.contains('=')).map(|at| rest.remove(at).to_owned());
        let mut given: BTreeMap<String, String> = known_pairs(&rest, allowed)?.into_iter().collect();
        // pcs 0.10 had options for them
        let mut take = |name: &str| given.remove(name).or_else(|| options.value(name).map(str::to_owned));
        let (node, operation, interval) = (take("node"), take("operation"), take("interval"));
        if interval.is_some() && operation.is_none() {
            return Err(
                "If option 'interval' is specified, option 'operation' must be specified as well".into()
            );
        }
        let interval = interval.map(|text| match cib::value::parse_interval(&text) {
            Some(milliseconds) => Ok((text, milliseconds)),
            None => Err(format!(
                "'{text}' is not a valid interval value, use time interval (e.g. 1, 2s, 3m, 4h, ...)"
            )),
        });
        Ok(Filter { resource, node, operation, interval: interval.transpose()? })
    }

    fn takes(&self, count: &Count<'_>) -> bool {
        let fits = |wanted: &Option<String>, is: &str| wanted.as_ref().is_none_or(|wanted| wanted == is);
        fits(&self.resource, count.resource)
            && fits(&self.node, count.node)
            && fits(&self.operation, count.operation)
            && self.interval.as_ref().is_none_or(|(_, wanted)| *wanted == count.interval_ms)
    }

    /// ` for operation 'O' with interval 'I' of resource 'R' on node 'N'`.
    fn title(&self, resource: Option<&str>) -> String {
        let of = if self.operation.is_some() { "of" } else { "for" };
        let parts = [
            self.operation.as_ref().map(|operation| format!(" for operation '{operation}'")),
            self.interval.as_ref().map(|(interval, _)| format!(" with interval '{interval}'")),
            resource.map(|resource| format!(" {of} resource '{resource}'")),
            self.node.as_ref().map(|node| format!(" on node '{node}'")),
        ];
        parts.into_iter().flatten().collect()
    }
}

const ALL: [&str; 3] = ["interval", "node", "operation"];

/// `cleanup` and `refresh`: of the whole group or clone around a resource, unless `--strict` is given.
pub(crate) fn clear(context: &Context<'_>, verb: &str, words: &[&str]) -> Result<ExitCode> {
    let allowed: &[&str] = if verb == "cleanup" { &ALL } else { &["node"] };
    let Filter { mut resource, node, operation, interval } = Filter::read(words, allowed, context.options)?;
    let mut session = context.session()?;
    if let Some(id) = &mut resource {
        let configuration = Configuration::new(session.cib()?);
        let found = configuration.resource(id).ok_or_else(|| format!("Unable to find resource: {id}"))?;
        let top = std::iter::successors(Some(found), |it| configuration.container(*it)).last();
        if let Some(top) = top.filter(|_| !context.options.flag("--strict")) {
            configuration.id(top).clone_into(id);
        }
    }
    let request = match verb {
        "cleanup" => api::Operation::Cleanup {
            resource,
            node,
            action: operation,
            interval_ms: interval.map(|it| it.1),
        },
        _ => api::Operation::Refresh { resource, node },
    };
    let done = session.client()?.operate(&request).map_err(Problem::from)?;
    done.messages.iter().for_each(|message| eprintln!("{message}"));
    Ok(ExitCode::SUCCESS)
}

/// One attribute `fail-count-RESOURCE[:INSTANCE]#OPERATION_INTERVAL`.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Count<'c> {
    resource: &'c str,
    node: &'c str,
    operation: &'c str,
    interval_ms: u64,
    failures: i64,
}

fn counts(cib: &xml::Document) -> impl Iterator<Item = Count<'_>> {
    let states = cib.root_element().child("status").into_iter().flat_map(|status| status.children());
    states.flat_map(|state| {
        let values = state.children_named("transient_attributes").flat_map(|it| it.descendants());
        values.filter_map(move |value| {
            let (instance, key) = value.attr("name")?.strip_prefix("fail-count-")?.split_once('#')?;
            let (operation, interval) = key.rsplit_once('_')?;
            Some(Count {
                resource: cib::base_name(instance),
                node: state.attr("uname")?,
                operation,
                interval_ms: interval.parse().ok()?,
                failures: value.attr("value")?.parse().unwrap_or(Score::INFINITY.value().into()),
            })
        })
    })
}

fn sum(counts: &[Count<'_>]) -> String {
    match counts.iter().fold(0i64, |sum, count| sum.saturating_add(count.failures)) {
        sum if sum >= Score::INFINITY.value().into() => "INFINITY".to_owned(),
        sum => sum.to_string(),
    }
}

/// `failcount [show …]`; `--full` lists them by operation.
pub(crate) fn show(context: &Context<'_>, words: &[&str]) -> Result<ExitCode> {
    let filter = Filter::read(words, &ALL, context.options)?;
    let cib = context.session()?.cib()?;
    let mut counts: Vec<Count<'_>> = counts(&cib).filter(|count| filter.takes(count)).collect();
    counts.sort();
    if counts.is_empty() {
        println!("No failcounts{}", filter.title(filter.resource.as_deref()));
    }
    for of_resource in counts.chunk_by(|a, b| a.resource == b.resource) {
        println!("Failcounts{}", filter.title(Some(of_resource[0].resource)));
        for on_node in of_resource.chunk_by(|a, b| a.node == b.node) {
            if !context.options.flag("--full") {
                println!("  {}: {}", on_node[0].node, sum(on_node));
                continue;
            }
            println!("  {}:", on_node[0].node);
            for same in on_node.chunk_by(|a, b| (a.operation, a.interval_ms) == (b.operation, b.interval_ms))
            {
                println!("    {} {}ms: {}", same[0].operation, same[0].interval_ms, sum(same));
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}
