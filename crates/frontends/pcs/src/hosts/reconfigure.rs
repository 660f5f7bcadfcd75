//! Changes of `corosync.conf` that reach all nodes at once (rules 6.4.3, 6.7 and 6.8).

use std::process::ExitCode;

use change::Pair;
use change::corosync::Section;
use host::Secret;
use host::cluster::setup::KEY;

use super::corosync_conf::is_knet;
use super::corosync_conf::rules::{self, Empty};
use crate::wording::Told;
use crate::words::{Options, Result, pairs_as_given, sections};

/// Whether the cluster may run meanwhile.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum While {
    Running,
    Stopped,
}

/// Changes the file on all nodes.
pub fn reconfigure(
    options: &Options,
    when: While,
    edit: impl Fn(&mut Section) -> std::result::Result<(), String>,
) -> Result<ExitCode> {
    super::carry_out(options, |command| command.reconfigure(when == While::Stopped, &edit))?;
    Ok(ExitCode::SUCCESS)
}

/// `cluster link add N=A… [options …]`.
pub fn add_link(options: &Options, words: &[String]) -> Result<ExitCode> {
    let (addresses, given) = link_words(options, words, Empty::Wrong)?;
    reconfigure(options, While::Running, |whole| whole.add_link(&addresses, &given).map(drop))
}

/// `cluster link remove L…`.
pub fn remove_links(options: &Options, words: &[String]) -> Result<ExitCode> {
    let links: Vec<usize> = words.iter().map(|word| link_number(word)).collect::<Result<_>>()?;
    reconfigure(options, While::Running, |whole| links.iter().try_for_each(|link| whole.remove_link(*link)))
}

/// `cluster link update L [N=A…] [options …]`.
pub fn update_link(options: &Options, link: &str, words: &[String]) -> Result<ExitCode> {
    let (link, (addresses, given)) = (link_number(link)?, link_words(options, words, Empty::Removes)?);
    reconfigure(options, While::Stopped, |whole| whole.update_link(link, &addresses, &given))
}

fn link_number(word: &str) -> Result<usize> {
    word.parse().map_err(|_| format!("'{word}' is not the number of a link").into())
}

/// Addresses by node, and checked options.
fn link_words(options: &Options, words: &[String], empty: Empty) -> Result<(Vec<Pair>, Vec<Pair>)> {
    let (head, parts) = sections(words, &["options"]);
    let given = parts.first().map_or(Ok(Vec::new()), |(_, words)| pairs_as_given(words))?;
    let (addresses, mut told) = (pairs_as_given(head)?, Told::default());
    rules::link(is_knet(&super::configuration(options)?)).check(&given, empty, &mut told);
    told.passed()?;
    Ok((addresses, given))
}

/// `cluster authkey corosync [FILE]`.
pub fn new_key(options: &Options, file: Option<&str>) -> Result<ExitCode> {
    let read = |file| std::fs::read(file).map_err(|error| format!("Unable to read {file}: {error}"));
    let key = file.map(read).transpose()?;
    if let Some(key) = key.as_ref().filter(|key| key.len() != KEY && !options.force) {
        let length = key.len();
        return Err(
            format!("The key has {length} bytes, and should have {KEY}, use --force to override").into()
        );
    }
    super::carry_out(options, |command| command.replace_key(key.map(Secret::from)))?;
    Ok(ExitCode::SUCCESS)
}

/// `cluster rename NAME`.
pub fn rename(options: &Options, name: &str) -> Result<ExitCode> {
    if super::carry_out(options, |command| command.rename(name, true))? {
        eprintln!(
            "Warning: GFS2 file systems carry the cluster's name: change it on each with 'tunegfs2 -o locktable='"
        );
    }
    Ok(ExitCode::SUCCESS)
}
