//! `pcs stonith …`.

use std::process::ExitCode;

use crate::recreate::Part;
use crate::resource::{self, Family};
use crate::words::{Failure, Result};
use crate::{
    Context, describe, failures, levels, live, machine, print_lines, sbd, scsi, show, stonith, strs,
};

impl Context<'_> {
    pub(crate) fn stonith(&self, words: &[String]) -> Result<ExitCode> {
        let options = self.options;
        match strs(words).as_slice() {
            ["create", _, _, ..] => self.create(&words[1..], Family::Stonith),
            ["update", _, _, ..] => self.update(&words[1..], Family::Stonith),
            ["meta", _, _, ..] => self.meta(&words[1..], Family::Stonith),
            ["op", "defaults", ..] => self.defaults("op_defaults", &words[2..]),
            ["op", verb, ..] => self.operation(verb, &words[2..], Family::Stonith),
            ["defaults", ..] => self.defaults("rsc_defaults", &words[1..]),
            ["delete" | "remove", _, ..] => self.delete_resources(&words[1..], Family::Stonith),
            ["enable", ids @ ..] => self.change_running(ids, Some(true), |configuration| {
                resource::set_enabled(configuration, &words[1..], true, Family::Stonith)
            }),
            ["disable", ids @ ..] => {
                self.keep_means(&words[1..])?;
                self.change_running(ids, Some(false), |configuration| {
                    resource::set_enabled(configuration, &words[1..], false, Family::Stonith)
                })
            }
            ["failcount", rest @ ..] => failures::show(self, rest),
            ["history", rest @ ..] => stonith::history(&mut self.session()?, rest),
            ["sbd", rest @ ..] => sbd::run(rest, options),
            ["level", ..] => self.levels(&words[1..]),
            ["config", ..] => self.show_resources(&words[1..], true),
            ["show", ..] => self.show(&words[1..], Family::Stonith),
            ["fence", rest @ ..] => {
                let [node] = rest else {
                    return Err("must specify one (and only one) node to fence".into());
                };
                live::fence(&mut self.session()?, node, options.flag("--off"))
            }
            ["confirm", rest @ ..] => {
                let [node] = rest else {
                    return Err("must specify one (and only one) node to confirm fenced".into());
                };
                live::confirm_fenced(&mut self.session()?, options, node)
            }
            [verb @ ("cleanup" | "refresh"), rest @ ..] => failures::clear(self, verb, rest),
            ["get_fence_agent_info", names @ ..] => machine::agent(&self.catalog(), names, true),
            ["list"] => self.list_agents(None, true),
            ["list", filter] => self.list_agents(Some(filter), true),
            ["describe", agent] => {
                print_lines(&describe::lines(&self.catalog(), agent, true, options.flag("--full"))?)
            }
            ["status", _, _, _, ..] => Err(Failure::words()),
            ["status", filter @ ..] if !filter.is_empty() || options.flag("--hide-inactive") => {
                live::print_some_resources(&mut self.session()?, options, filter, true)
            }
            [] | ["status"] => {
                let code = live::print_resource_status(&mut self.session()?, true)?;
                print_lines(&show::level_section(&self.configuration()?))?;
                Ok(code)
            }
            ["update-scsi-devices", id, _, ..] => scsi::update(self, id, &words[2..]),
            _ => Err(Failure::words()),
        }
    }

    fn levels(&self, words: &[String]) -> Result<ExitCode> {
        match strs(words).as_slice() {
            [] | ["config"] => self.list(Part::Levels, |it| Ok(show::levels(it))),
            ["verify"] => levels::verify(&self.configuration()?),
            ["add", _, _, _, ..] => {
                self.change(|configuration| levels::add(configuration, &words[1..], self.options.force))
            }
            ["delete" | "remove", _, ..] => {
                self.change(|configuration| levels::delete(configuration, &words[1..]))
            }
            ["clear", ..] => self.change(|configuration| levels::clear(configuration, &words[1..])),
            _ => Err(Failure::words()),
        }
    }
}
