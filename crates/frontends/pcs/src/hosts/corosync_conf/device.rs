//! The quorum device in `corosync.conf` (rule 5d.8.5).

use std::process::ExitCode;

use change::Pair;
use change::corosync::Section;

use super::device_words;
use super::rules::{Device, Empty};
use crate::hosts::{self, reconfigure::While};
use crate::wording::Told;
use crate::words::{Failure, Options, Result, pairs_as_given};

const NO_DEVICE: &str = "no quorum device is defined in this cluster";
const DISABLED: &str = "No exec_NAME options are specified, so heuristics are effectively disabled";

/// Options of the section `quorum` that a device takes over.
const TAKEN_OVER: [&str; 4] =
    ["auto_tie_breaker", "last_man_standing", "last_man_standing_window", "allow_downscale"];

/// `quorum device add [n=v…] model M [n=v…] [heuristics n=v…]`.
pub fn add(options: &Options, words: &[String]) -> Result<ExitCode> {
    let (head, model, heuristics) = device_words(words)?;
    let model = model.ok_or_else(Failure::words)?;
    let Some((name, rest)) = model.split_first() else { return Err("No model options specified".into()) };
    if name.contains('=') {
        return Err(Failure::words());
    }
    let generic = generic(head)?;
    let own = pairs_as_given(rest)?;
    let heuristics = heuristics_given(heuristics)?;
    let whole = hosts::configuration(options)?;
    // the same command again finishes an interrupted one
    let is_repeated = |device: &Section| {
        let has = |(option, value): &Pair| device.section(name).and_then(|it| it.get(option)) == Some(value);
        options.corosync_conf.is_none() && own.iter().all(has)
    };
    if whole.quorum_device().is_some_and(|device| !is_repeated(device)) {
        return Err("quorum device is already defined".into());
    }
    let nodes = whole.members().iter().map(|member| member.id.to_string()).collect();
    let mut told = Told::default();
    if name != "net" {
        told.object_unless(options.force, format!("'{name}' is not a valid model value, use 'net'"));
    }
    let asked = Device { generic: &generic, model: &own, heuristics: &heuristics, nodes };
    asked.check(name == "net", Empty::Wrong, options.force, &mut told);
    told.passed()?;
    warn_of_idle(None, &heuristics, &mut told);
    crate::print_told(&told);
    edit(options, |whole| {
        let quorum = whole.section_mut("quorum");
        TAKEN_OVER.iter().for_each(|option| quorum.set(option, ""));
        let device = quorum.section_mut("device");
        set_sorted(device, &generic);
        device.set("model", name);
        set_sorted(device.section_mut(name), &own);
        fit_votes(device);
        if !heuristics.is_empty() {
            set_sorted(device.section_mut("heuristics"), &heuristics);
        }
        whole.fit_quorum();
        Ok(())
    })
}

/// `quorum device update [n=v…] [model n=v…] [heuristics n=v…]`; an empty value removes an option.
pub fn update(options: &Options, words: &[String]) -> Result<ExitCode> {
    let (head, model, heuristics) = device_words(words)?;
    if head.is_empty() && model.is_none() && heuristics.is_none() {
        return Err(Failure::words());
    }
    let generic = generic(head)?;
    let own = match model {
        Some([]) => return Err("No model options specified".into()),
        words => pairs_as_given(words.unwrap_or_default())?,
    };
    let heuristics = heuristics_given(heuristics)?;
    let whole = hosts::configuration(options)?;
    let name = whole.quorum_device().ok_or(NO_DEVICE)?.get("model").unwrap_or("net").to_owned();
    let nodes = whole.members().iter().map(|member| member.id.to_string()).collect();
    let mut told = Told::default();
    let asked = Device { generic: &generic, model: &own, heuristics: &heuristics, nodes };
    asked.check(name == "net", Empty::Removes, options.force, &mut told);
    told.passed()?;
    warn_of_idle(whole.quorum_device().and_then(|it| it.section("heuristics")), &heuristics, &mut told);
    crate::print_told(&told);
    edit(options, |whole| {
        let device = whole.section_mut("quorum").section_mut("device");
        set_sorted(device, &generic);
        set_sorted(device.section_mut(&name), &own);
        fit_votes(device);
        if !heuristics.is_empty() {
            set_sorted(device.section_mut("heuristics"), &heuristics);
        }
        drop_empty(device, "heuristics");
        Ok(())
    })
}

/// `quorum device remove`.
pub fn remove(options: &Options) -> Result<ExitCode> {
    hosts::configuration(options)?.quorum_device().ok_or(NO_DEVICE)?;
    edit(options, |whole| {
        whole.section_mut("quorum").remove_section("device");
        whole.fit_quorum();
        Ok(())
    })
}

/// `quorum device heuristics remove`.
pub fn remove_heuristics(options: &Options) -> Result<ExitCode> {
    hosts::configuration(options)?.quorum_device().ok_or(NO_DEVICE)?;
    edit(options, |whole| {
        whole.section_mut("quorum").section_mut("device").remove_section("heuristics");
        Ok(())
    })
}

/// Changes the named file alone, or the cluster with its certificates and clients.
fn edit(
    options: &Options,
    change: impl Fn(&mut Section) -> std::result::Result<(), String>,
) -> Result<ExitCode> {
    if options.corosync_conf.is_some() {
        return super::edit(options, While::Running, change);
    }
    hosts::carry_out(options, |command| command.change_quorum_device(&change))?;
    Ok(ExitCode::SUCCESS)
}

fn generic(words: &[String]) -> Result<Vec<Pair>> {
    let generic = pairs_as_given(words)?;
    match generic.iter().any(|(name, _)| name == "model") {
        true => Err("Model cannot be specified in generic options".into()),
        false => Ok(generic),
    }
}

fn heuristics_given(words: Option<&[String]>) -> Result<Vec<Pair>> {
    match words {
        Some([]) => Err("No heuristics options specified".into()),
        words => pairs_as_given(words.unwrap_or_default()),
    }
}

/// Looks at the heuristics that result from the `present` and the `given` options.
fn warn_of_idle(present: Option<&Section>, given: &[Pair], told: &mut Told) {
    let mut result = present.cloned().unwrap_or_default();
    set_sorted(&mut result, given);
    let is_on = matches!(result.get("mode"), Some("on" | "sync"));
    if is_on && !result.settings().any(|(name, _)| name.starts_with("exec_")) {
        told.warn(DISABLED);
    }
}

fn set_sorted(section: &mut Section, pairs: &[Pair]) {
    let mut pairs = pairs.to_vec();
    pairs.sort();
    pairs.iter().for_each(|(name, value)| section.set(name, value));
}

/// With the algorithm `ffsplit` a device has one vote; with the other it counts by itself.
fn fit_votes(device: &mut Section) {
    let algorithm = device.section("net").and_then(|net| net.get("algorithm")).map(str::to_owned);
    match algorithm.as_deref() {
        Some("ffsplit") => device.set("votes", "1"),
        Some("lms") => device.set("votes", ""),
        _ => {}
    }
}

fn drop_empty(section: &mut Section, name: &str) {
    if section.section(name).is_some_and(|section| section.items.is_empty()) {
        section.remove_section(name);
    }
}
