//! `corosync.conf` changed by commands: in a file that is named, else on all nodes (rules 5d.8.2, 5d.8.5 and 6.7).

pub mod device;
pub mod listed;
pub mod rules;
pub mod setup;

use std::path::Path;
use std::process::ExitCode;

use change::Pair;
use change::corosync::Section;
use host::Secret;

use crate::hosts::{self, reconfigure::While};
use crate::wording::Told;
use crate::words::{Failure, Options, Result, keyword_groups, pairs_as_given, sections};
use rules::Empty;

/// Changes the file that `--corosync_conf` names, or that of all nodes.
pub fn edit(
    options: &Options,
    when: While,
    change: impl Fn(&mut Section) -> std::result::Result<(), String>,
) -> Result<ExitCode> {
    let Some(path) = &options.corosync_conf else {
        return hosts::reconfigure::reconfigure(options, when, change);
    };
    let mut whole = hosts::configuration(options)?;
    change(&mut whole)?;
    write(options, Path::new(path), &whole)
}

/// Writes the file that `--corosync_conf` names; with `--dry-run` it is only shown.
pub fn write(options: &Options, path: &Path, whole: &Section) -> Result<ExitCode> {
    let text = whole.to_string();
    match options.flag("--dry-run") {
        true => print!("{text}"),
        false => commands::replace_file(path, &text)?,
    }
    Ok(ExitCode::SUCCESS)
}

/// The settings of a section whose names begin so, without that beginning.
fn settings(section: Option<&Section>, prefix: &str) -> Vec<Pair> {
    let all = section.into_iter().flat_map(Section::settings);
    all.filter_map(|(name, value)| Some((name.strip_prefix(prefix)?.to_owned(), value.to_owned()))).collect()
}

pub fn is_knet(whole: &Section) -> bool {
    let transport = whole.section("totem").and_then(|totem| totem.get("transport"));
    !matches!(transport, Some("udp" | "udpu"))
}

/// `cluster config update [transport …] [compression …] [crypto …] [totem …]`; an empty value removes an option.
pub fn update(options: &Options, words: &[String]) -> Result<ExitCode> {
    const KEYWORDS: [&str; 4] = ["transport", "compression", "crypto", "totem"];
    let (head, parts) = sections(words, &KEYWORDS);
    if !head.is_empty() {
        return Err(Failure::words());
    }
    let mut given: [Vec<Pair>; 4] = Default::default();
    for (keyword, words) in parts {
        let at = KEYWORDS.iter().position(|known| *known == keyword).unwrap_or_default();
        given[at].extend(pairs_as_given(words)?);
    }
    let [transport, compression, crypto, totem] = &given;
    let whole = hosts::configuration(options)?;
    let mut told = Told::default();
    rules::TOTEM.check(totem, Empty::Removes, &mut told);
    let is_knet = is_knet(&whole);
    rules::transport(is_knet).check(transport, Empty::Removes, &mut told);
    if is_knet {
        rules::COMPRESSION.check(compression, Empty::Removes, &mut told);
        let there = settings(whole.section("totem"), "crypto_");
        rules::check_crypto(crypto, &there, Empty::Removes, &mut told);
    } else {
        refuse_knet_options(compression, crypto, &mut told);
    }
    told.passed()?;
    let needs_restart = transport.iter().any(|(name, _)| name == "ip_version" || name == "netmtu");
    edit(options, if needs_restart { While::Stopped } else { While::Running }, |whole| {
        let section = whole.section_mut("totem");
        for (prefix, pairs) in
            [("", totem), ("", transport), ("knet_compression_", compression), ("crypto_", crypto)]
        {
            let mut pairs = pairs.clone();
            pairs.sort();
            pairs.iter().for_each(|(name, value)| section.set(&format!("{prefix}{name}"), value));
        }
        Ok(())
    })
}

fn refuse_knet_options(compression: &[Pair], crypto: &[Pair], told: &mut Told) {
    for (what, _) in
        [("compression", compression), ("crypto", crypto)].iter().filter(|(_, it)| !it.is_empty())
    {
        told.object(format!(
            "The udp/udpu transport does not support '{what}' options, use 'knet' transport"
        ));
    }
}

/// `cluster config uuid generate`.
pub fn new_uuid(options: &Options) -> Result<ExitCode> {
    if hosts::configuration(options)?.cluster_uuid().is_some() {
        let mut told = Told::default();
        told.object_unless(options.force, "Cluster UUID has already been set");
        told.passed()?;
        crate::print_told(&told);
    }
    let uuid = uuid()?;
    edit(options, While::Running, |whole| {
        whole.section_mut("totem").set("cluster_uuid", &uuid);
        Ok(())
    })
}

/// 32 hexadecimal digits that no other cluster has.
pub fn uuid() -> Result<String> {
    Ok(Secret::random(16)?.bytes().iter().map(|byte| format!("{byte:02x}")).collect())
}

/// `quorum update n=v…`.
pub fn update_quorum(options: &Options, words: &[String]) -> Result<ExitCode> {
    let wanted = pairs_as_given(words)?;
    let whole = hosts::configuration(options)?;
    let quorum = whole.section("quorum");
    let has_device = quorum.is_some_and(|quorum| quorum.section("device").is_some());
    let mut told = Told::default();
    let there = settings(quorum, "");
    rules::check_quorum(&wanted, &there, has_device, Empty::Removes, &mut told);
    told.passed()?;
    edit(options, While::Stopped, |whole| {
        wanted.iter().for_each(|(name, value)| whole.section_mut("quorum").set(name, value));
        whole.fit_quorum();
        Ok(())
    })
}

/// Words behind `model` and `heuristics`, and those before both.
fn device_words(words: &[String]) -> Result<(&[String], Option<&[String]>, Option<&[String]>)> {
    let (head, groups) = keyword_groups(words, &["model", "heuristics"])?;
    Ok((head, groups.get("model").copied(), groups.get("heuristics").copied()))
}
