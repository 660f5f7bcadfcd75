//! `pcs property`, `node` and `tag`.

use std::process::ExitCode;

use change::Configuration;
use commands::Problem;

use crate::recreate::Part;
use crate::wording::Told;
use crate::words::{Failure, Result};
use crate::{Context, listing, machine, print_lines, property, sbd, strs, tag};

impl Context<'_> {
    pub(crate) fn set_properties(&self, words: &[String]) -> Result<ExitCode> {
        sbd::check_property(&mut self.session()?, &strs(words), self.options.force)?;
        self.change(|configuration| property::set(configuration, words, self.options.force))
    }

    pub(crate) fn property_defaults(&self, names: &[&str]) -> Result<ExitCode> {
        print_lines(&listing::property_defaults(&listing::known_properties(
            names,
            self.options.flag("--full"),
        )?))
    }

    pub(crate) fn describe_properties(&self, names: &[&str]) -> Result<ExitCode> {
        let full = self.options.flag("--full");
        match self.options.output_format.as_deref() {
            Some("json") if names.is_empty() => machine::property_metadata(),
            None | Some("text") => print_lines(&listing::described(&listing::known_properties(names, full)?)),
            Some(_) => Err("properties are described as 'text', or all of them as 'json'".into()),
        }
    }

    pub(crate) fn list_properties(&self, names: &[&str]) -> Result<ExitCode> {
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

    /// Lists the values in the nodes' sets with this tag, or changes them if values are given.
    pub(crate) fn node_values(
        &self,
        tag: &str,
        words: &[String],
        edit: impl Fn(&mut Configuration) -> Result<Told>,
    ) -> Result<ExitCode> {
        let (node, name) = (words.first().map(String::as_str), self.options.value("name"));
        let is_export = self.options.output_format.as_deref().is_some_and(|format| format != "text");
        match words {
            _ if is_export && (node.is_some() || name.is_some()) => {
                Err("filtering is not supported with --output-format=cmd|json".into())
            }
            [] | [_] => self.list(Part::Nodes(tag), |it| listing::nodes(it, tag, node, name)),
            _ if name.is_some() => Err(Failure::words()),
            _ => self.change(edit),
        }
    }

    pub(crate) fn old_node_mode(&self, verb: &str, nodes: &[&str]) -> Result<ExitCode> {
        eprintln!("Deprecation Warning: 'pcs cluster {verb}' is now 'pcs node {verb}'");
        self.node_mode(verb, nodes)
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

    pub(crate) fn list_tags(&self, names: &[&str]) -> Result<ExitCode> {
        self.list(Part::Tags(names), |configuration| {
            let lines = tag::list(configuration, names)?;
            if lines.is_empty() && self.options.output_format.is_none() {
                eprintln!(" No tags defined");
            }
            Ok(lines)
        })
    }
}
