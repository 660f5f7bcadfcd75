//! Nodes (rule 5e.8).

use change::Configuration;
use commands::Effect::{ActsOnCluster, ChangesCib, Reads};
use commands::Session;

use super::{Command, command, ended};
use crate::own;
use crate::shell::{Done, Given, Shell, Trouble};

const SETTING: &str = "NODE set|delete|show NAME [VALUE]";

pub const COMMANDS: &[Command] = &[
    command("show", Reads, &["list"], "[NODE]", 0, "nodes and their attributes", show),
    command(
        "standby",
        ActsOnCluster,
        &[],
        "[NODE…] [--all] [reboot|forever]",
        0,
        "put a node in standby",
        standby,
    ),
    command("online", ActsOnCluster, &[], "[NODE…] [--all]", 0, "end standby", online),
    command("maintenance", ChangesCib, &[], "[NODE]", 0, "put a node in maintenance mode", maintenance),
    command("ready", ChangesCib, &[], "[NODE]", 0, "end maintenance", ready),
    command("attribute", ChangesCib, &[], SETTING, 3, "permanent node attributes", attribute),
    command("status-attr", ActsOnCluster, &[], SETTING, 3, "transient node attributes", status_attribute),
    command("utilization", ChangesCib, &[], SETTING, 3, "node capacity", utilization),
    command("fence", ActsOnCluster, &[], "NODE", 1, "fence a node", fence),
    command("clearstate", ActsOnCluster, &[], "[NODE]", 0, "confirm that a node is down", clear_state),
    command("delete", ActsOnCluster, &[], "NODE", 1, "remove a node from the configuration", delete),
    command("server", Reads, &[], "[NODE…]", 0, "names of hosts", server),
];

/// This host's name, where no node is given.
fn local() -> Result<String, Trouble> {
    let ended = own::ask("crm_node", &["-n"]);
    match ended.code {
        0 => Ok(ended.stdout.trim().to_owned()),
        _ => {
            eprint!("{}", ended.stderr);
            Err(Trouble::told())
        }
    }
}

fn show(_: &mut Shell, given: &Given<'_>) -> Done {
    let cib = Configuration::new(Session::open(None)?.cib()?);
    let mut nodes = cib.section("nodes").map(|nodes| cib.children(nodes)).unwrap_or_default();
    nodes.sort_by(|one, other| cib.attribute(*one, "uname").cmp(cib.attribute(*other, "uname")));
    let states =
        cib.child(cib.document.root(), "status").map(|status| cib.children(status)).unwrap_or_default();
    let wanted = given.word(0);
    for node in nodes {
        let (name, id) = (cib.attribute(node, "uname"), cib.id(node));
        if wanted.is_some_and(|wanted| wanted != name) {
            continue;
        }
        let kind = match cib.attribute(node, "type") {
            "" | "normal" => "member",
            kind => kind,
        };
        let state = states.iter().find(|state| cib.attribute(**state, "uname") == name);
        let is_offline = state.is_some_and(|state| cib.attribute(*state, "crmd") == "offline");
        let offline = if is_offline { "(offline)" } else { "" };
        println!("{}: {kind}{offline}", if id == name { name.to_owned() } else { format!("{name}({id})") });
        let others =
            cib.document.attributes(node).filter(|(name, _)| !matches!(*name, "id" | "uname" | "type"));
        others.for_each(|(name, value)| println!("\t{name}: {}", commands::plain(value)));
        for set in commands::lifetime::current_sets(cib.document.element(node), "instance_attributes") {
            let pairs = cib.pairs(set.id()).into_iter().map(|(name, value)| format!("{name}={value}"));
            println!("\t{}", commands::plain(&pairs.collect::<Vec<_>>().join(" ")));
        }
    }
    Ok(())
}

/// The nodes that are meant: those named, all of them, or this host.
fn meant(given: &Given<'_>) -> Result<Vec<String>, Trouble> {
    let words = given.texts();
    let words = words.iter().filter(|word| !matches!(**word, "reboot" | "forever"));
    let named: Vec<String> = words.map(|word| (*word).to_owned()).collect();
    let known = Configuration::new(Session::open(None)?.cib()?).all_node_names();
    if named.iter().any(|word| word == "--all") {
        return Ok(known);
    }
    if let Some(stranger) = named.iter().find(|name| !known.contains(name)) {
        return Err(Trouble::new(format!("Node \"{stranger}\" is not a cluster node")));
    }
    if named.is_empty() { Ok(vec![local()?]) } else { Ok(named) }
}

fn standby(shell: &mut Shell, given: &Given<'_>) -> Done {
    let is_lifetime = |word: &&str| matches!(*word, "reboot" | "forever");
    let lifetime = given.texts().into_iter().find(is_lifetime).unwrap_or("forever");
    let nodes = meant(given)?;
    for node in &nodes {
        // one value in both places would leave it to chance which one counts
        if lifetime == "reboot" {
            own::ask("crm_standby", &["-N", node, "-D", "-l", "forever"]);
            ended(own::run("crm_standby", &["-N", node, "-v", "on", "-l", "reboot"]))?;
        } else {
            own::ask("crm_standby", &["-N", node, "-D", "-l", "reboot"]);
        }
    }
    if lifetime == "forever" {
        set_standby(&nodes, "on", |_| true)?;
    }
    told(shell, "standby", &nodes)
}

/// Turns off what is on, wherever it is set.
fn online(shell: &mut Shell, given: &Given<'_>) -> Done {
    let nodes = meant(given)?;
    for node in &nodes {
        let set = own::ask("crm_standby", &["-N", node, "-G", "-q", "-l", "reboot"]);
        if set.code == 0 && !matches!(set.stdout.trim(), "" | "off" | "false") {
            ended(own::run("crm_standby", &["-N", node, "-v", "off", "-l", "reboot"]))?;
        }
    }
    set_standby(&nodes, "off", |old| old.is_some())?;
    told(shell, "online", &nodes)
}

/// Writes a value that outlasts restarts for all nodes as one change, where the old value is `wanted` to go.
fn set_standby(nodes: &[String], value: &str, wanted: impl Fn(Option<&str>) -> bool) -> Done {
    const SET: &str = "instance_attributes";
    Session::open(None)?.edit("crm_shell", |configuration: &mut Configuration| -> Done {
        for node in nodes.iter().filter_map(|name| configuration.node_or_new(name)).collect::<Vec<_>>() {
            let sets = configuration.children(node).into_iter().filter(|set| configuration.name(*set) == SET);
            let mut pairs = sets.flat_map(|set| configuration.pairs(set));
            let old = pairs.find(|(name, _)| name == "standby").map(|(_, value)| value);
            if !wanted(old.as_deref()) {
                continue;
            }
            // an id cannot begin with a digit
            let id = configuration.id(node);
            let number = if id.starts_with(|first: char| first.is_ascii_digit()) { "num-" } else { "" };
            let set = format!("{number}{id}-{SET}");
            configuration.set_values(node, SET, &set, &[("standby".to_owned(), value.to_owned())]);
        }
        Ok(())
    })
}

fn told(shell: &Shell, what: &str, nodes: &[String]) -> Done {
    nodes.iter().for_each(|node| shell.say.info(format!("{what} node {node}")));
    shell.after_change();
    Ok(())
}

fn maintenance(shell: &mut Shell, given: &Given<'_>) -> Done {
    let node = given.word(0).map_or_else(local, |node| Ok(node.to_owned()))?;
    // first, so that no resource is managed in between
    mode(shell, given, "true")?;
    let mut session = Session::open(None)?;
    let going = crate::meta::conflicts_with_node(&session.cib()?, shell, &node)?;
    session.edit("crm_shell", |cib: &mut Configuration| {
        for id in &going {
            cib.by_id(id).into_iter().for_each(|pair| cib.document.remove(pair));
        }
        Ok(())
    })
}

fn ready(shell: &mut Shell, given: &Given<'_>) -> Done {
    mode(shell, given, "off")
}

fn mode(shell: &mut Shell, given: &Given<'_>, value: &str) -> Done {
    let node = given.word(0).map_or_else(local, |node| Ok(node.to_owned()))?;
    changed(shell, own::run("crm_attribute", &["-t", "nodes", "-N", &node, "-n", "maintenance", "-v", value]))
}

fn changed(shell: &Shell, code: u8) -> Done {
    ended(code)?;
    shell.after_change();
    Ok(())
}

fn attribute(shell: &mut Shell, given: &Given<'_>) -> Done {
    setting(shell, given, &["-t", "nodes"])
}

fn status_attribute(shell: &mut Shell, given: &Given<'_>) -> Done {
    setting(shell, given, &["-t", "status"])
}

fn utilization(shell: &mut Shell, given: &Given<'_>) -> Done {
    setting(shell, given, &["-z", "-t", "nodes"])
}

fn setting(shell: &mut Shell, given: &Given<'_>, place: &[&str]) -> Done {
    let words = given.texts();
    let mut options = [place, &["-N", words[0], "-n", words[2]]].concat();
    match (words[1], words.get(3)) {
        ("set", Some(value)) => options.extend(["-v", value]),
        ("set", None) => return Err(Trouble::new("Missing value argument to set")),
        ("show", None) => return ended(own::run("crm_attribute", &[&options[..], &["-G"]].concat())),
        ("delete", None) => options.push("-D"),
        ("show" | "delete", Some(_)) => {
            return Err(Trouble::new(format!("Too many arguments to {}", words[1])));
        }
        (other, _) => {
            return Err(Trouble::new(format!("set, show or delete is expected, not '{other}'")));
        }
    }
    changed(shell, own::run("crm_attribute", &options))
}

/// The hosts behind the nodes: of a remote node what its connection is made to.
fn server(_: &mut Shell, given: &Given<'_>) -> Done {
    let cib = Configuration::new(Session::open(None)?.cib()?);
    let wanted = given.texts();
    for name in cib.node_names().iter().filter(|name| wanted.is_empty() || wanted.contains(&name.as_str())) {
        let host = cib.resource(name).and_then(|connection| cib.parameter(connection, "server"));
        println!("{}", host.as_ref().unwrap_or(name));
    }
    Ok(())
}

fn fence(shell: &mut Shell, given: &Given<'_>) -> Done {
    let node = &given.words[0].text;
    let effect = "will shut down the node and migrate any resources that are running on it!";
    if !shell.ask(&format!("Fencing {node} {effect} Do you want to fence {node}")) {
        return Err(Trouble::new("not confirmed, so nothing was fenced ('crm --force' confirms)"));
    }
    ended(own::run("stonith_admin", &["--reboot", node]))
}

fn clear_state(shell: &mut Shell, given: &Given<'_>) -> Done {
    let node = given.word(0).map_or_else(local, |node| Ok(node.to_owned()))?;
    if !shell.ask(&format!("Do you really want to drop state for node {node}")) {
        return Err(Trouble::new("not confirmed, so nothing was dropped ('crm --force' confirms)"));
    }
    ended(own::run("stonith_admin", &["--confirm", &node]))
}

fn delete(_: &mut Shell, given: &Given<'_>) -> Done {
    ended(own::run("crm_node", &["--force", "-R", &given.words[0].text]))
}
