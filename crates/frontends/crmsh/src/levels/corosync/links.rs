//! `crm corosync link`: changes reach all nodes (rule 6.11.3).

use change::Pair;
use commands::Effect::{ChangesHostByPlan, ReadsHost};

use super::nodes::OPTIONS;
use crate::hosts::call;
use crate::levels::{Command, command};
use crate::shell::{Done, Given, Shell, Trouble};

pub const COMMANDS: &[Command] = &[
    command("show", ReadsHost, &[], "", 0, "addresses and options of each link", show),
    command("add", ChangesHostByPlan, &[], "NODE=ADDRESS… [options NAME=VALUE…]", 1, "add a link", add),
    command(
        "update",
        ChangesHostByPlan,
        &[],
        "NUMBER [NODE=ADDRESS…] [options NAME=VALUE…]",
        2,
        "change a link",
        update,
    ),
    command("remove", ChangesHostByPlan, &[], "NUMBER [--dry-run]", 1, "remove a link", remove),
];

fn show(_: &mut Shell, _: &Given<'_>) -> Done {
    let mut conf = change::corosync::parse(&super::text()?).map_err(Trouble::new)?;
    host::node_names::complete(&host::Places::system(), &mut conf);
    for (at, link) in conf.links().into_iter().enumerate() {
        println!("Link {link}:\n  Nodes:");
        for member in conf.members() {
            println!(
                "    Node {}: {}\t{}",
                member.id,
                member.name,
                member.addresses.get(at).map_or("", String::as_str)
            );
        }
        println!("  Options:");
        conf.link_options(link).iter().for_each(|(name, value)| println!("    {name}:\t{value}"));
    }
    Ok(())
}

fn add(shell: &mut Shell, given: &Given<'_>) -> Done {
    call(shell, given, &OPTIONS, |call| {
        let (addresses, options) = pairs(&call.given.words)?;
        call.carry_out(|command| {
            command.reconfigure(false, &|conf| conf.add_link(&addresses, &options).map(drop))
        })
    })
}

fn update(shell: &mut Shell, given: &Given<'_>) -> Done {
    call(shell, given, &OPTIONS, |call| {
        let (link, (addresses, options)) = (number(&call.given.words)?, pairs(&call.given.words[1..])?);
        call.carry_out(|command| {
            command.reconfigure_later(&|conf| conf.update_link(link, &addresses, &options))
        })?;
        call.done("To apply the change, run 'crm cluster restart --all' at a convenient time");
        Ok(())
    })
}

fn remove(shell: &mut Shell, given: &Given<'_>) -> Done {
    call(shell, given, &OPTIONS, |call| {
        let link = number(&call.given.words)?;
        call.carry_out(|command| command.reconfigure(false, &|conf| conf.remove_link(link)))
    })
}

fn number(words: &[String]) -> Result<usize, Trouble> {
    words
        .first()
        .and_then(|word| word.parse().ok())
        .ok_or_else(|| Trouble::new("the number of a link is expected"))
}

/// Those before the word `options`, and those after it.
fn pairs(words: &[String]) -> Result<(Vec<Pair>, Vec<Pair>), Trouble> {
    let pair = |word: &String| match word.split_once('=') {
        Some((name, value)) => Ok((name.to_owned(), value.to_owned())),
        None => Err(Trouble::new(format!("NAME=VALUE is expected, not '{word}'"))),
    };
    let mut parts = words.splitn(2, |word| word == "options");
    let mut next = || parts.next().unwrap_or_default().iter().map(pair).collect::<Result<Vec<_>, _>>();
    Ok((next()?, next()?))
}
