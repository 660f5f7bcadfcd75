//! `pcs constraint …`.

use std::process::ExitCode;

use crate::listing::{Detail, Expired};
use crate::recreate::Part;
use crate::words::{Failure, Result};
use crate::{Context, constraint, listing, print_lines, strs};

impl Context<'_> {
    pub(crate) fn constraint(&self, words: &[String]) -> Result<ExitCode> {
        match strs(words).as_slice() {
            ["location", rest @ ..] if !is_list(rest) => self.location(&words[1..]),
            ["order", rest @ ..] if !is_list(rest) => self.order(&words[1..]),
            ["colocation", rest @ ..] if !is_list(rest) => self.colocation(&words[1..]),
            ["ticket", rest @ ..] if !is_list(rest) => self.ticket(&words[1..]),
            ["rule", "add", _, ..] => self
                .change(|configuration| constraint::rule_add(configuration, &words[2..], self.options.force)),
            ["rule", "delete" | "remove", id, ..] => {
                self.change(|configuration| constraint::rule_delete(configuration, id))
            }
            ["ref", _, ..] => print_lines(&constraint::references(&self.configuration()?, &words[1..])),
            ["delete" | "remove", _, ..] => {
                self.change(|configuration| constraint::delete(configuration, &words[1..]))
            }
            [] | ["config"] => self.list_constraints(None, &[]),
            ["list" | "show"] => {
                outdated("constraint config");
                self.list_constraints(None, &[])
            }
            [family, verb_and_names @ ..] => {
                let Some(known) = listing::Family::named(family) else { return Err(Failure::words()) };
                if verb_and_names.first() == Some(&"show") {
                    outdated(&format!("constraint {family} config"));
                }
                self.list_constraints(Some(known), verb_and_names.get(1..).unwrap_or_default())
            }
        }
    }

    fn list_constraints(&self, only: Option<listing::Family>, names: &[&str]) -> Result<ExitCode> {
        let detail =
            Detail { ids: self.options.flag("--full"), expired: Expired::asked(self.options.flag("--all")) };
        match names {
            [] => self.list(Part::Constraints(only), |it| Ok(listing::constraints(it, only, detail))),
            _ if self.options.output_format.as_deref().is_some_and(|format| format != "text") => {
                Err("only the text format can be grouped by resources or nodes".into())
            }
            [by, names @ ..] if only == Some(listing::Family::Location) => {
                print_lines(&listing::locations(&self.configuration()?, *by == "nodes", names, detail))
            }
            _ => Err(Failure::words()),
        }
    }

    fn location(&self, words: &[String]) -> Result<ExitCode> {
        let force = self.options.force;
        let live = self.options.file.is_none();
        match strs(words).as_slice() {
            ["add", _, _, _, ..] => {
                self.change(|configuration| constraint::location_add(configuration, &words[1..], force, live))
            }
            ["add", ..] => Err(Failure::words()),
            ["delete" | "remove", id] => {
                self.change(|configuration| constraint::location_delete(configuration, id))
            }
            [resource, "rule", _, ..] => self.change(|configuration| {
                constraint::location_rule(configuration, resource, &words[2..], force)
            }),
            [resource, verb @ ("prefers" | "avoids"), _, ..] => self.change(|configuration| {
                constraint::location_preference(configuration, resource, verb, &words[2..], force, live)
            }),
            _ => Err(Failure::words()),
        }
    }

    fn order(&self, words: &[String]) -> Result<ExitCode> {
        let force = self.options.force;
        match strs(words).as_slice() {
            ["set", ..] => self.change(|configuration| {
                constraint::set_constraint(configuration, "order", &words[1..], force)
            }),
            ["remove" | "delete", _, ..] => {
                self.change(|configuration| constraint::remove_from_orders(configuration, &words[1..]))
            }
            _ => self.change(|configuration| constraint::order(configuration, words, force)),
        }
    }

    fn colocation(&self, words: &[String]) -> Result<ExitCode> {
        let force = self.options.force;
        match strs(words).as_slice() {
            ["add", _, _, _, ..] => {
                self.change(|configuration| constraint::colocation(configuration, &words[1..], force))
            }
            ["set", ..] => self.change(|configuration| {
                constraint::set_constraint(configuration, "colocation", &words[1..], force)
            }),
            ["remove" | "delete", one, other, ..] => {
                self.change(|configuration| constraint::remove_colocation(configuration, one, other))
            }
            _ => Err(Failure::words()),
        }
    }

    fn ticket(&self, words: &[String]) -> Result<ExitCode> {
        let force = self.options.force;
        match strs(words).as_slice() {
            ["add", ..] => self.change(|configuration| constraint::ticket(configuration, &words[1..], force)),
            ["set", ..] => self.change(|configuration| {
                constraint::set_constraint(configuration, "ticket", &words[1..], force)
            }),
            ["delete" | "remove", ticket, resource] => {
                self.change(|configuration| constraint::ticket_remove(configuration, ticket, resource))
            }
            _ => Err(Failure::words()),
        }
    }
}

fn is_list(words: &[&str]) -> bool {
    matches!(words, [] | ["config" | "show", ..])
}

/// A word about a command that has another name now.
pub(super) fn outdated(now: &str) {
    eprintln!(
        "Deprecation Warning: This command is deprecated and will be removed. Please use 'pcs {now}' instead."
    );
}
