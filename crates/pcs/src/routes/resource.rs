//! `pcs resource …`.

use std::collections::BTreeSet;
use std::process::ExitCode;

use change::Configuration;
use change::catalog::{AgentName, Catalog};

use super::constraint::outdated;
use crate::recreate::Part;
use crate::resource::{self, Family};
use crate::wording::Told;
use crate::words::{Failure, Result};
use crate::{
    Context, bundle, by_hand, defaults, describe, disable, failures, live, machine, moves, print_lines,
    print_told, property, relations, relocate, stonith, strs,
};

impl Context<'_> {
    pub(crate) fn resource(&self, words: &[String]) -> Result<ExitCode> {
        let options = self.options;
        match strs(words).as_slice() {
            ["create", _, _, ..] => self.create(&words[1..], Family::Resource),
            ["update", _, _, ..] => self.update(&words[1..], Family::Resource),
            ["meta", _, _, ..] => self.meta(&words[1..], Family::Resource),
            ["op", "defaults", ..] => self.defaults("op_defaults", &words[2..]),
            ["op", verb, ..] => self.operation(verb, &words[2..], Family::Resource),
            ["defaults", ..] => self.defaults("rsc_defaults", &words[1..]),
            ["delete" | "remove", _, ..] => self.delete_resources(&words[1..], Family::Resource),
            ["enable", ids @ ..] => self.change_running(ids, Some(true), |configuration| {
                resource::set_enabled(configuration, &words[1..], true, Family::Resource)
            }),
            [verb @ ("disable" | "safe-disable"), ..] => self.disable(&words[1..], *verb == "safe-disable"),
            [verb @ ("manage" | "unmanage"), ..] => self.change(|configuration| {
                let with_monitors = options.flag("--monitor");
                resource::set_managed(configuration, &words[1..], *verb == "manage", with_monitors)
            }),
            [verb @ ("clone" | "promotable"), _, ..] => {
                let (promotable, catalog) = (*verb == "promotable", self.catalog());
                self.change_running(&[&words[1]], None, |configuration| {
                    resource::clone(configuration, &catalog, &words[1..], promotable, options.force)
                })
            }
            ["unclone", id] => self.change(|configuration| resource::unclone(configuration, id)),
            ["group", ..] => self.group(&words[1..]),
            ["ungroup", _, ..] => {
                self.change(|configuration| resource::group_remove(configuration, &words[1..]))
            }
            ["bundle", ..] => self.bundle(&words[1..]),
            ["config", ..] => self.show_resources(&words[1..], false),
            ["show", ..] => self.show(&words[1..], Family::Resource),
            ["status", _, _, _, ..] => Err(Failure::words()),
            ["status", filter @ ..] if !filter.is_empty() || options.flag("--hide-inactive") => {
                live::print_some_resources(&mut self.session()?, options, filter, false)
            }
            [] if options.flag("--hide-inactive") => {
                live::print_some_resources(&mut self.session()?, options, &[], false)
            }
            [] | ["status"] => live::print_resource_status(&mut self.session()?, false),
            ["move", rest @ ..] => moves::move_resource(self, rest),
            ["move-with-constraint", rest @ ..] => moves::move_with_constraint(self, rest),
            ["ban", rest @ ..] => moves::ban(self, rest),
            ["clear", rest @ ..] => moves::clear(self, rest),
            [verb @ ("cleanup" | "refresh"), rest @ ..] => failures::clear(self, verb, rest),
            ["failcount", rest @ ..] => failures::show(self, rest),
            ["relations", id] => {
                let configuration = self.configuration()?;
                let mut told = Told::default();
                told.stdout = relations::lines(&configuration, id, options.flag("--full"))?;
                if configuration.resource(id).is_some_and(|it| configuration.is_fence_device(it)) {
                    told.deprecate(resource::ACCEPTS_DEVICE);
                }
                print_told(&told);
                Ok(ExitCode::SUCCESS)
            }
            ["relocate", ..] => relocate::run(self, &words[1..]),
            ["utilization", ..] => self.utilization(&words[1..]),
            ["restart", rest @ ..] => by_hand::restart(self, rest),
            [verb, rest @ ..] if verb.starts_with("debug-") => by_hand::debug(self, verb, rest),
            ["list"] => self.list_agents(None, false),
            ["list", filter] => self.list_agents(Some(filter), false),
            ["describe", agent] => {
                print_lines(&describe::lines(&self.catalog(), agent, false, options.flag("--full"))?)
            }
            ["get_resource_agent_info", names @ ..] => machine::agent(&self.catalog(), names, false),
            ["standards"] => print_lines(&self.agent_names(|agent| Some(agent.class))),
            ["providers"] => print_lines(&self.agent_names(|agent| agent.provider)),
            ["agents"] => print_lines(&self.agent_names(|agent| Some(agent.kind))),
            ["agents", family] => self.agents_of(family),
            _ => Err(Failure::words()),
        }
    }

    /// `show` of pcs 0.9 did what three commands do now.
    pub(super) fn show(&self, ids: &[String], family: Family) -> Result<ExitCode> {
        let is_stonith = family == Family::Stonith;
        let group = if is_stonith { "stonith" } else { "resource" };
        if self.options.flag("--groups") {
            outdated("resource group list");
            return print_lines(&resource::group_list(&self.configuration()?));
        }
        if !ids.is_empty() || self.options.flag("--full") {
            outdated(&format!("{group} config"));
            return self.show_resources(ids, is_stonith);
        }
        if self.options.output_format.as_deref().is_some_and(|format| format != "text") {
            return Err(format!("'--output-format' needs 'pcs {group} config'").into());
        }
        outdated(&format!("{group} status"));
        let status = ["status".to_owned()];
        if is_stonith { self.stonith(&status) } else { self.resource(&status) }
    }

    fn disable(&self, ids: &[String], is_safe: bool) -> Result<ExitCode> {
        if ids.is_empty() {
            return Err("You must specify resource(s) to disable".into());
        }
        let wanted = disable::Wanted::read(self.options, is_safe)?;
        if wanted.simulate {
            return print_lines(&wanted.simulation(&mut self.session()?, ids)?);
        }
        self.keep_means(ids)?;
        self.change_running(&strs(ids), Some(false), |configuration| wanted.disable(configuration, ids))
    }

    fn group(&self, words: &[String]) -> Result<ExitCode> {
        match strs(words).as_slice() {
            [] => {
                outdated("resource group list");
                self.group(&["list".to_owned()])
            }
            ["list"] => print_lines(&resource::group_list(&self.configuration()?)),
            ["add", group, _, ..] => self.change_running(&[group], None, |configuration| {
                resource::group_add(configuration, &words[1..], self.options)
            }),
            ["remove" | "delete", _, ..] => {
                self.change(|configuration| resource::group_remove(configuration, &words[1..]))
            }
            _ => Err(Failure::words()),
        }
    }

    fn bundle(&self, words: &[String]) -> Result<ExitCode> {
        let options = self.options;
        match strs(words).as_slice() {
            ["create", id, ..] => {
                let running = !options.flag("--disabled");
                self.change_running(&[id], Some(running), |configuration| {
                    bundle::create(configuration, &words[1..], options)
                })
            }
            ["reset", _, ..] => {
                self.change(|configuration| bundle::reset(configuration, &words[1..], options))
            }
            ["update", _, ..] => {
                self.change(|configuration| bundle::update(configuration, &words[1..], options.force))
            }
            _ => Err(Failure::words()),
        }
    }

    fn utilization(&self, words: &[String]) -> Result<ExitCode> {
        match strs(words).as_slice() {
            [] | [_] => {
                let only = words.first().map(String::as_str);
                print_lines(&property::show_resource_utilization(&self.configuration()?, only)?)
            }
            _ => self.change(|configuration| {
                Told::of(|told| {
                    Family::Resource.note_others(configuration, &words[..1], None, told);
                    told.add(property::resource_utilization(configuration, words)?);
                    Ok(())
                })
            }),
        }
    }

    pub(super) fn create(&self, words: &[String], family: Family) -> Result<ExitCode> {
        let catalog = self.catalog();
        if self.options.flag("--agent-validation") {
            let mut tried = self.configuration()?;
            resource::create(&mut tried, &catalog, words, self.options, family)?;
            self.have_validated(&tried, &words[0])?;
        }
        let is_off = |word: &String| word.eq_ignore_ascii_case("target-role=Stopped");
        let running = !self.options.flag("--disabled") && !words.iter().any(is_off);
        self.change_running(&[&words[0]], Some(running), |configuration| {
            resource::create(configuration, &catalog, words, self.options, family)
        })
    }

    pub(super) fn update(&self, words: &[String], family: Family) -> Result<ExitCode> {
        let catalog = self.catalog();
        if self.options.flag("--agent-validation") {
            let mut tried = self.configuration()?;
            resource::update(&mut tried, &catalog, words, self.options, family)?;
            self.have_validated(&tried, &words[0])?;
        }
        self.change_running(&[&words[0]], None, |configuration| {
            resource::update(configuration, &catalog, words, self.options, family)
        })
    }

    /// Asks the agent what it thinks of a resource's parameters.
    fn have_validated(&self, tried: &Configuration, id: &str) -> Result<()> {
        let Some(resource) = tried.resource(id).filter(|found| tried.name(*found) == "primitive") else {
            return Ok(());
        };
        let (catalog, agent) = (self.catalog(), resource::agent_of(tried, resource));
        let metadata = catalog.metadata(&agent).unwrap_or_default();
        if !metadata.actions.iter().any(|action| action.name == "validate-all") {
            return Ok(());
        }
        let set = tried.child(resource, "instance_attributes");
        let parameters = set.map(|set| tried.pairs(set)).unwrap_or_default();
        let outcome = catalog.run_once(&agent, id, "validate-all", &parameters)?;
        if outcome.code == 0 {
            return Ok(());
        }
        let lines: Vec<String> = outcome.output.lines().map(|line| format!("  {line}")).collect();
        let mut told = Told::default();
        if self.options.force {
            eprintln!("Warning: Validation result from agent:\n{}", lines.join("\n"));
            return Ok(());
        }
        Err(told
            .refuse(format!("Validation result from agent (use --force to override):\n{}", lines.join("\n"))))
    }

    pub(super) fn meta(&self, words: &[String], family: Family) -> Result<ExitCode> {
        self.change_running(&[&words[0]], None, |configuration| {
            resource::meta(configuration, words, family, self.options.force)
        })
    }

    pub(super) fn operation(&self, verb: &str, words: &[String], family: Family) -> Result<ExitCode> {
        let is_complete = match verb {
            "add" => words.len() > 1,
            "remove" | "delete" => !words.is_empty(),
            _ => false,
        };
        if !is_complete {
            return Err(Failure::words());
        }
        self.change(|configuration| {
            resource::operation(configuration, verb, words, family, self.options.force)
        })
    }

    pub(super) fn defaults(&self, section: &str, words: &[String]) -> Result<ExitCode> {
        let options = self.options;
        match strs(words).as_slice() {
            [] | ["config"] => {
                self.list(Part::Defaults(section), |it| Ok(defaults::listed(it, section, options)))
            }
            ["update", ..] => {
                self.change(|configuration| defaults::update_only(configuration, section, &words[1..]))
            }
            ["set", ..] => self.change(|configuration| {
                defaults::change_sets(configuration, section, &words[1..], options.force)
            }),
            [first, ..] if first.contains('=') => {
                let kind = if section == "op_defaults" { "op defaults" } else { "defaults" };
                eprintln!(
                    "Deprecation Warning: This command is deprecated and will be removed. Please use 'pcs resource {kind} update' instead."
                );
                self.change(|configuration| defaults::update_only(configuration, section, words))
            }
            _ => Err(Failure::words()),
        }
    }

    /// One part of the names of the agents of resources, sorted.
    fn agent_names(&self, part: impl Fn(AgentName) -> Option<String>) -> Vec<String> {
        let agents = self.catalog().list().into_iter().filter(|agent| agent.class != "stonith");
        agents.filter_map(part).collect::<BTreeSet<String>>().into_iter().collect()
    }

    /// `STANDARD[:PROVIDER]`.
    fn agents_of(&self, family: &str) -> Result<ExitCode> {
        let (class, provider) = family.split_once(':').unwrap_or((family, ""));
        let names = self.agent_names(|agent| {
            let is_meant =
                agent.class == class && (provider.is_empty() || agent.provider.as_deref() == Some(provider));
            is_meant.then_some(agent.kind)
        });
        if names.is_empty() {
            return Err(format!("No agents found for {family}").into());
        }
        print_lines(&names)
    }

    /// On a file nothing is at stake yet.
    pub(super) fn keep_means(&self, going: &[String]) -> Result<()> {
        match self.session()?.is_live() {
            true => stonith::leaves_means(&self.configuration()?, going, self.options.force),
            false => Ok(()),
        }
    }

    pub(super) fn list_agents(&self, filter: Option<&str>, fence_devices: bool) -> Result<ExitCode> {
        let catalog = self.catalog();
        let mut is_empty = true;
        for agent in catalog.list() {
            if (agent.class == "stonith") != fence_devices {
                continue;
            }
            let name = if fence_devices { agent.kind.clone() } else { agent.to_string() };
            if filter.is_some_and(|filter| !name.to_lowercase().contains(&filter.to_lowercase())) {
                continue;
            }
            is_empty = false;
            match catalog.metadata(&agent) {
                Ok(metadata) if !self.options.flag("--nodesc") && !metadata.short.is_empty() => {
                    println!("{name} - {}", metadata.short);
                }
                _ => println!("{name}"),
            }
        }
        let kind = if fence_devices { "stonith" } else { "resource" };
        match filter {
            Some(_) if is_empty => Err(format!("No {kind} agents matching the filter.").into()),
            _ => Ok(ExitCode::SUCCESS),
        }
    }
}
