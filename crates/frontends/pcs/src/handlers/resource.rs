//! `pcs resource …`.

use std::collections::BTreeSet;
use std::process::ExitCode;

use change::Configuration;
use change::catalog::{AgentName, Catalog};

use super::renamed;
use crate::recreate::Part;
use crate::resource::{self, Family};
use crate::wording::Told;
use crate::words::{Failure, Result};
use crate::{
    Context, bundle, defaults, disable, live, print_lines, print_told, property, relations, show, strs,
};

impl Context<'_> {
    pub(crate) fn resource_status(&self, filter: &[&str], family: Family) -> Result<ExitCode> {
        let is_stonith = family == Family::Stonith;
        let code = live::print_resources(&mut self.session()?, self.options, filter, is_stonith)?;
        if is_stonith && filter.is_empty() {
            _ = print_lines(&show::level_section(&self.configuration()?))?;
        }
        Ok(code)
    }

    pub(crate) fn set_enabled(&self, ids: &[String], enabled: bool, family: Family) -> Result<ExitCode> {
        self.change_running(&strs(ids), Some(enabled), |cib| resource::set_enabled(cib, ids, enabled, family))
    }

    pub(crate) fn clone_resource(&self, words: &[String], promotable: bool) -> Result<ExitCode> {
        let catalog = self.catalog();
        self.change_running(&[&words[0]], None, |cib| {
            resource::clone(cib, &catalog, words, promotable, self.options.force)
        })
    }

    pub(crate) fn relations(&self, id: &str) -> Result<ExitCode> {
        let configuration = self.configuration()?;
        let mut told = Told::default();
        told.stdout = relations::lines(&configuration, id, self.options.flag("--full"))?;
        if configuration.resource(id).is_some_and(|it| configuration.is_fence_device(it)) {
            told.deprecate(resource::ACCEPTS_DEVICE);
        }
        print_told(&told);
        Ok(ExitCode::SUCCESS)
    }

    /// `show` of pcs 0.9 did what three commands do now.
    pub(crate) fn show(&self, ids: &[String], family: Family) -> Result<ExitCode> {
        let is_stonith = family == Family::Stonith;
        let group = if is_stonith { "stonith" } else { "resource" };
        if self.options.flag("--groups") {
            return renamed("resource group list", || self.list_groups());
        }
        if !ids.is_empty() || self.options.flag("--full") {
            return renamed(&format!("{group} config"), || self.show_resources(ids, is_stonith));
        }
        if self.options.output_format.as_deref().is_some_and(|format| format != "text") {
            return Err(format!("'--output-format' needs 'pcs {group} config'").into());
        }
        renamed(&format!("{group} status"), || self.resource_status(&[], family))
    }

    pub(crate) fn disable(&self, ids: &[String], is_safe: bool) -> Result<ExitCode> {
        if ids.is_empty() {
            return Err("You must specify resource(s) to disable".into());
        }
        let wanted = disable::Wanted::read(self.options, is_safe)?;
        if wanted.simulate {
            return print_lines(&wanted.simulation(&mut self.session()?, ids)?);
        }
        self.change_running(&strs(ids), Some(false), |configuration| wanted.disable(configuration, ids))
    }

    pub(crate) fn list_groups(&self) -> Result<ExitCode> {
        print_lines(&resource::group_list(&self.configuration()?))
    }

    pub(crate) fn create_bundle(&self, words: &[String]) -> Result<ExitCode> {
        let running = !self.options.flag("--disabled");
        self.change_running(&[&words[0]], Some(running), |cib| bundle::create(cib, words, self.options))
    }

    pub(crate) fn utilization(&self, words: &[String]) -> Result<ExitCode> {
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

    pub(crate) fn create(&self, words: &[String], family: Family) -> Result<ExitCode> {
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

    pub(crate) fn update(&self, words: &[String], family: Family) -> Result<ExitCode> {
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

    /// Refuses parameters that the agent rejects, unless it rejects the present ones too.
    fn have_validated(&self, tried: &Configuration, id: &str) -> Result<()> {
        let Some(reason) = self.rejection(tried, id)? else { return Ok(()) };
        let lines: Vec<String> =
            reason.lines().filter(|it| !it.is_empty()).map(|it| format!("  {it}")).collect();
        let reason = lines.join("\n");
        if self.rejection(&self.configuration()?, id)?.is_some() {
            eprintln!("Warning: The resource was misconfigured before the update, and still is:\n{reason}");
        } else if self.options.force {
            eprintln!("Warning: Validation result from agent:\n{reason}");
        } else {
            return Err(Told::default()
                .refuse(format!("Validation result from agent (use --force to override):\n{reason}")));
        }
        Ok(())
    }

    /// Why the agent rejects a resource's parameters.
    fn rejection(&self, cib: &Configuration, id: &str) -> Result<Option<String>> {
        let Some(resource) = cib.resource(id).filter(|found| cib.name(*found) == "primitive") else {
            return Ok(None);
        };
        let (catalog, agent) = (self.catalog(), cib.agent(resource));
        let metadata = catalog.metadata(&agent).unwrap_or_default();
        if !metadata.actions.iter().any(|action| action.name == "validate-all") {
            return Ok(None);
        }
        let parameters = cib.child(resource, "instance_attributes").map(|set| cib.pairs(set));
        Ok(catalog.validate(&agent, id, &parameters.unwrap_or_default())?)
    }

    pub(crate) fn meta(&self, words: &[String], family: Family) -> Result<ExitCode> {
        self.change_running(&[&words[0]], None, |configuration| {
            resource::meta(configuration, words, family, self.options.force)
        })
    }

    pub(crate) fn list_defaults(&self, section: &str) -> Result<ExitCode> {
        self.list(Part::Defaults(section), |it| Ok(defaults::listed(it, section, self.options)))
    }

    /// `defaults NAME=VALUE…`.
    pub(crate) fn old_defaults(&self, section: &str, words: &[String]) -> Result<ExitCode> {
        if !words[0].contains('=') {
            return Err(Failure::words());
        }
        let kind = if section == "op_defaults" { "op defaults" } else { "defaults" };
        renamed(&format!("resource {kind} update"), || {
            self.change(|cib| defaults::update_only(cib, section, words))
        })
    }

    /// One part of the names of the agents of resources, sorted.
    pub(crate) fn agent_names(&self, part: impl Fn(AgentName) -> Option<String>) -> Vec<String> {
        let agents = self.catalog().list().into_iter().filter(|agent| agent.class != "stonith");
        agents.filter_map(part).collect::<BTreeSet<String>>().into_iter().collect()
    }

    /// `STANDARD[:PROVIDER]`.
    pub(crate) fn agents_of(&self, family: Option<&str>) -> Result<ExitCode> {
        let Some(family) = family else { return print_lines(&self.agent_names(|agent| Some(agent.kind))) };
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

    pub(crate) fn list_agents(&self, filter: Option<&str>, fence_devices: bool) -> Result<ExitCode> {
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
