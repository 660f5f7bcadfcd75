//! `pcs property`, `node`, `tag` and `alert`.

use std::process::ExitCode;

use change::Configuration;
use commands::Problem;

use super::constraint::outdated;
use crate::recreate::Part;
use crate::words::{Failure, Result};
use crate::{Context, alert, listing, machine, print_lines, property, sbd, strs, tag};

impl Context<'_> {
    pub(crate) fn property(&self, words: &[String]) -> Result<ExitCode> {
        let force = self.options.force;
        let known = |names: &[&str]| listing::known_properties(names, self.options.flag("--full"));
        match strs(words).as_slice() {
            ["set", rest @ ..] if !rest.is_empty() => {
                sbd::check_property(&mut self.session()?, rest, force)?;
                self.change(|configuration| property::set(configuration, &words[1..], force))
            }
            ["unset", _, ..] => {
                self.change(|configuration| property::unset(configuration, &words[1..], force))
            }
            ["defaults", names @ ..] => print_lines(&listing::property_defaults(&known(names)?)),
            ["describe", names @ ..] => match self.options.output_format.as_deref() {
                Some("json") if names.is_empty() => machine::property_metadata(),
                None | Some("text") => print_lines(&listing::described(&known(names)?)),
                Some(_) => Err("properties are described as 'text', or all of them as 'json'".into()),
            },
            ["get_cluster_properties_definition"] => machine::properties(),
            names @ [] | ["config", names @ ..] => self.list_properties(names),
            ["show" | "list", names @ ..] => {
                outdated("property config");
                self.list_properties(names)
            }
            _ => Err(Failure::words()),
        }
    }

    fn list_properties(&self, names: &[&str]) -> Result<ExitCode> {
        let (all, defaults) = (self.options.flag("--all"), self.options.flag("--defaults"));
        if all && defaults {
            return Err("you cannot specify both --all and --defaults".into());
        }
        if (all || defaults) && !names.is_empty() {
            return Err("you cannot specify a property when using --all or --defaults".into());
        }
        if self.options.output_format.is_some() && (all || defaults || !names.is_empty()) {
            return Err("'--output-format' cannot be used with a property, '--all' or '--defaults'".into());
        }
        let wanted = match (all, defaults) {
            (true, _) => listing::Properties::All,
            (_, true) => listing::Properties::Defaults,
            _ if names.is_empty() => listing::Properties::Set,
            _ => listing::Properties::Named(names),
        };
        self.list(Part::Properties, |it| Ok(listing::properties(it, wanted)))
    }

    pub(crate) fn node(&self, words: &[String]) -> Result<ExitCode> {
        let name = self.options.value("name");
        match strs(words).as_slice() {
            [verb @ ("standby" | "unstandby" | "maintenance" | "unmaintenance"), nodes @ ..] => {
                self.node_mode(verb, nodes)
            }
            ["attribute" | "utilization", _, _, ..] if name.is_some() => Err(Failure::words()),
            [what @ ("attribute" | "utilization"), rest @ ..] if rest.len() < 2 => {
                let tag = if *what == "attribute" { "instance_attributes" } else { "utilization" };
                print_lines(&listing::nodes(&self.configuration()?, tag, rest.first().copied(), name)?)
            }
            ["attribute", ..] => self.change(|configuration| {
                property::node_attribute(configuration, &words[1..], self.options.force)
            }),
            ["utilization", ..] => {
                self.change(|configuration| property::node_utilization(configuration, &words[1..]))
            }
            _ => Err(Failure::words()),
        }
    }

    /// `node standby` and the like, for the named nodes, all, or the local one.
    pub(crate) fn node_mode(&self, verb: &str, nodes: &[&str]) -> Result<ExitCode> {
        let all = self.options.flag("--all");
        if all && !nodes.is_empty() {
            return Err("Cannot specify both --all and a list of nodes.".into());
        }
        if !all && nodes.is_empty() && self.options.file.is_some() {
            return Err("Node(s) must be specified if -f is used".into());
        }
        let mut session = self.session()?;
        let nodes: Vec<String> = if all {
            Configuration::new(session.cib()?).all_node_names()
        } else if nodes.is_empty() {
            vec![session.client()?.status().map_err(Problem::from)?.node]
        } else {
            nodes.iter().map(|node| (*node).to_owned()).collect()
        };
        let name = if verb.ends_with("standby") { "standby" } else { "maintenance" };
        let value = if verb.starts_with("un") { "" } else { "on" };
        self.change(|configuration| property::set_node_mode(configuration, &nodes, name, value))
    }

    pub(crate) fn tag(&self, words: &[String]) -> Result<ExitCode> {
        match strs(words).as_slice() {
            ["create", id, _, ..] => {
                self.change(|configuration| tag::create(configuration, id, &strs(&words[2..])))
            }
            ["delete" | "remove", _, ..] => {
                self.change(|configuration| tag::delete(configuration, &strs(&words[1..])))
            }
            ["update", id, ..] => {
                self.change(|configuration| tag::update(configuration, id, &words[2..], self.options))
            }
            [] => self.list_tags(&[]),
            ["config", names @ ..] => self.list_tags(names),
            ["list", names @ ..] => {
                outdated("tag config");
                self.list_tags(names)
            }
            _ => Err(Failure::words()),
        }
    }

    fn list_tags(&self, names: &[&str]) -> Result<ExitCode> {
        self.list(Part::Tags(names), |configuration| {
            let lines = tag::list(configuration, names)?;
            if lines.is_empty() && self.options.output_format.is_none() {
                eprintln!(" No tags defined");
            }
            Ok(lines)
        })
    }

    pub(crate) fn alert(&self, words: &[String]) -> Result<ExitCode> {
        let force = self.options.force;
        match strs(words).as_slice() {
            ["create", _, ..] => self.change(|configuration| alert::create(configuration, &words[1..])),
            ["update", _, ..] => self.change(|configuration| alert::update(configuration, &words[1..])),
            ["delete" | "remove", _, ..] => {
                self.change(|configuration| alert::delete(configuration, &words[1..]))
            }
            ["recipient", "add", _, _, ..] => {
                self.change(|configuration| alert::recipient_add(configuration, &words[2..], force))
            }
            ["recipient", "update", _, ..] => {
                self.change(|configuration| alert::recipient_update(configuration, &words[2..], force))
            }
            ["recipient", "delete" | "remove", _, ..] => {
                self.change(|configuration| alert::recipient_delete(configuration, &words[2..]))
            }
            ["get_all_alerts"] => machine::alerts(&self.configuration()?),
            [] | ["config"] => self.list(Part::Alerts, |it| Ok(listing::alerts(it))),
            ["show"] => {
                outdated("alert config");
                print_lines(&listing::alerts(&self.configuration()?))
            }
            _ => Err(Failure::words()),
        }
    }
}
