//! Running resources (rule 5e.7).

use commands::Effect::{ActsOnCluster, ChangesCib, Local, Reads};
use commands::Session;

use super::{Command, command, ended};
use crate::own;
use crate::shell::{Done, Given, Shell, Trouble};
use crate::work::Work;

mod failures;
mod trace;

const SETTING: &str = "RSC set|delete|show NAME [VALUE]";

pub const COMMANDS: &[Command] = &[
    command("status", Reads, &["show", "list"], "[RSC…]", 0, "what runs, and where", status),
    command("start", ChangesCib, &[], "RSC…", 0, "start resources", start),
    command("stop", ChangesCib, &[], "RSC…", 0, "stop resources", stop),
    command("restart", ActsOnCluster, &[], "RSC…", 0, "restart resources", restart),
    command("promote", ChangesCib, &[], "RSC", 1, "promote an instance", promote),
    command("demote", ChangesCib, &[], "RSC", 1, "demote all instances", demote),
    command("manage", ChangesCib, &[], "RSC", 1, "let the cluster manage a resource", manage),
    command("unmanage", ChangesCib, &[], "RSC", 1, "stop managing a resource", unmanage),
    command(
        "maintenance",
        ChangesCib,
        &[],
        "RSC [on|off|true|false]",
        1,
        "set maintenance mode for a resource",
        maintenance,
    ),
    command(
        "move",
        ChangesCib,
        &["migrate"],
        "RSC [NODE] [LIFETIME] [force]",
        1,
        "move a resource to another node",
        go,
    ),
    command("ban", ChangesCib, &[], "RSC [NODE] [LIFETIME] [force]", 1, "ban a resource from a node", ban),
    command(
        "clear",
        ChangesCib,
        &["unmove", "unmigrate", "unban"],
        "RSC",
        1,
        "remove move and ban constraints",
        clear,
    ),
    command("cleanup", ActsOnCluster, &[], "[RSC] [NODE] [force]", 0, "clean up failures", cleanup),
    command(
        "refresh",
        ActsOnCluster,
        &["reprobe"],
        "[RSC] [NODE] [force]",
        0,
        "clear the operation history and reprobe",
        refresh,
    ),
    command("param", ChangesCib, &[], SETTING, 3, "parameters", parameter),
    command("meta", ChangesCib, &[], SETTING, 3, "meta attributes", meta),
    command("utilization", ChangesCib, &[], SETTING, 3, "utilization attributes", utilization),
    command(
        "secret",
        Local,
        &[],
        "RSC set|stash|unstash|delete|show|check NAME [VALUE]",
        3,
        "secret parameters",
        secret,
    ),
    command(
        "failcount",
        ActsOnCluster,
        &[],
        "RSC set|delete|show NODE [VALUE] [OPERATION] [INTERVAL]",
        3,
        "fail counts",
        failures::failcount,
    ),
    command("constraints", Reads, &[], "RSC", 1, "constraints of a resource", constraints),
    command("operations", Reads, &[], "[RSC] [NODE]", 0, "operation history", operations),
    command("locate", Reads, &[], "RSC…", 0, "show where a resource runs", locate),
    command("scores", Reads, &[], "", 0, "placement scores", scores),
    command(
        "trace",
        ChangesCib,
        &[],
        "RSC [OPERATION] [INTERVAL] [FOLDER]",
        1,
        "trace the resource agent",
        trace::trace,
    ),
    command("untrace", ChangesCib, &[], "RSC [OPERATION] [INTERVAL]", 1, "stop tracing", trace::untrace),
];

fn status(shell: &mut Shell, given: &Given<'_>) -> Done {
    if given.words.is_empty() {
        return ended(own::run("crm_resource", &["--list"]));
    }
    locate(shell, given)
}

fn locate(_: &mut Shell, given: &Given<'_>) -> Done {
    some(given)?;
    let locate = |id: &str| ended(own::run("crm_resource", &["--locate", "--resource", id]));
    given.texts().into_iter().try_for_each(locate)
}

fn some(given: &Given<'_>) -> Done {
    match given.words.is_empty() {
        true => Err(Trouble::new("Expected at least one resource as argument")),
        false => Ok(()),
    }
}

/// Sets a meta attribute of some resources as one change; while a configuration is being edited, in that one.
fn set(shell: &mut Shell, ids: &[&str], name: &str, value: &str) -> Done {
    let is_editing = shell.work.as_ref().is_some_and(Work::is_changed);
    let mut work = match shell.work.take() {
        Some(work) if is_editing => work,
        _ => Work::open()?,
    };
    let mut copy = work.edited.clone();
    let outcome = ids.iter().try_for_each(|id| crate::meta::set(&mut copy, shell, id, name, value));
    if outcome.is_ok() {
        work.edited = copy;
    }
    if is_editing {
        shell.say.info("Currently editing the CIB, changes will not be committed");
        shell.work = Some(work);
        return outcome;
    }
    outcome.and_then(|()| work.write(shell))
}

fn start(shell: &mut Shell, given: &Given<'_>) -> Done {
    some(given)?;
    set(shell, &given.texts(), "target-role", "Started")
}

fn stop(shell: &mut Shell, given: &Given<'_>) -> Done {
    some(given)?;
    set(shell, &given.texts(), "target-role", "Stopped")
}

fn restart(shell: &mut Shell, given: &Given<'_>) -> Done {
    some(given)?;
    // in a file or a shadow copy nothing would ever stop
    Session::open(None)?.client()?;
    let ids = given.texts();
    shell.say.info(format!("ordering {} to stop", ids.join(", ")));
    set(shell, &ids, "target-role", "Stopped")?;
    eprint!("waiting for stop to finish ...");
    let code = own::run("crm_resource", &["--wait"]);
    eprintln!(" done");
    ended(code)?;
    shell.say.info(format!("ordering {} to start", ids.join(", ")));
    set(shell, &ids, "target-role", "Started")
}

fn promote(shell: &mut Shell, given: &Given<'_>) -> Done {
    role(shell, given, "Promoted", "Master")
}

fn demote(shell: &mut Shell, given: &Given<'_>) -> Done {
    role(shell, given, "Unpromoted", "Slave")
}

/// Sets the role that a promotable clone shall have; older schemas get the older word.
fn role(shell: &mut Shell, given: &Given<'_>, new: &str, old: &str) -> Done {
    let id = given.words[0].text.as_str();
    let cib = change::Configuration::new(Session::open(None)?.cib()?);
    let is_promotable = cib.resource(id).is_some_and(|resource| {
        let promotable = cib.meta(resource, "promotable");
        let promotable = promotable.as_deref().and_then(cib::value::parse_boolean);
        cib.name(resource) == "master" || promotable == Some(true)
    });
    if !is_promotable {
        shell.say.error(format!("{id} is not a promotable resource"));
        return Err(Trouble::told());
    }
    let schema = cib.attribute(cib.document.root(), "validate-with").to_owned();
    let word = if schema.starts_with("pacemaker-3.") { old } else { new };
    let words = ["--meta", "--resource", id, "--set-parameter", "target-role", "--parameter-value", word];
    changed(shell, own::run("crm_resource", &words))
}

/// The end of a command whose tool has changed something.
fn changed(shell: &Shell, code: u8) -> Done {
    ended(code)?;
    shell.after_change();
    Ok(())
}

fn manage(shell: &mut Shell, given: &Given<'_>) -> Done {
    set(shell, &given.texts(), "is-managed", "true")
}

fn unmanage(shell: &mut Shell, given: &Given<'_>) -> Done {
    set(shell, &given.texts(), "is-managed", "false")
}

fn maintenance(shell: &mut Shell, given: &Given<'_>) -> Done {
    let value = match given.word(1).map(str::to_lowercase).as_deref() {
        None | Some("on" | "true") => "true",
        Some("off" | "false") => "false",
        Some(_) => return Err(Trouble::new("Expected <resource> [on|off|true|false]")),
    };
    set(shell, &given.texts()[..1], "maintenance", value)
}

fn go(shell: &mut Shell, given: &Given<'_>) -> Done {
    movement(shell, given, "Move")
}

fn ban(shell: &mut Shell, given: &Given<'_>) -> Done {
    movement(shell, given, "Ban")
}

/// `move` and `ban`: a node, a lifetime and `force`.
fn movement(shell: &mut Shell, given: &Given<'_>, kind: &str) -> Done {
    let words = given.texts();
    let mut options = match kind {
        "Ban" => vec!["--ban", "--resource", words[0]],
        _ => vec!["--quiet", "--move", "--resource", words[0]],
    };
    let nodes = change::Configuration::new(Session::open(None)?.cib()?).all_node_names();
    let mut target = None;
    let mut force = shell.settings.force();
    for word in &words[1..] {
        match *word {
            "force" => force = true,
            "forever" => {}
            node if nodes.iter().any(|known| known.eq_ignore_ascii_case(node)) => {
                options.extend(["--node", node]);
                target = Some(node);
            }
            "reboot" => {
                return Err(Trouble::new(
                    "a constraint cannot expire at reboot: give a duration such as PT1H",
                ));
            }
            lifetime
                if lifetime.starts_with('P') || lifetime.starts_with(|one: char| one.is_ascii_digit()) =>
            {
                options.extend(["--lifetime", lifetime]);
            }
            other => return Err(Trouble::new(format!("Not our node: {other}"))),
        }
    }
    if kind == "Move" && target.is_none() && !force {
        let text = "No target node: Move requires either a target node or 'force'";
        return Err(Trouble::new(text));
    }
    options.extend(force.then_some("--force"));
    ended(own::run("crm_resource", &options))?;
    let to = target.map(|node| format!(" to {node}")).unwrap_or_default();
    shell.say.info(format!("{kind} constraint created for {}{to}", words[0]));
    shell.say.info(format!("Use `crm resource clear {}` to remove this constraint", words[0]));
    shell.after_change();
    Ok(())
}

fn clear(shell: &mut Shell, given: &Given<'_>) -> Done {
    let id = given.words[0].text.as_str();
    ended(own::run("crm_resource", &["--quiet", "--clear", "--resource", id]))?;
    shell.say.info(format!("Removed migration constraints for {id}"));
    shell.after_change();
    Ok(())
}

fn cleanup(_: &mut Shell, given: &Given<'_>) -> Done {
    forget(given, "--cleanup")
}

fn refresh(_: &mut Shell, given: &Given<'_>) -> Done {
    forget(given, "--refresh")
}

fn forget(given: &Given<'_>, option: &str) -> Done {
    let words: Vec<&str> = given.texts().into_iter().filter(|word| *word != "force").collect();
    let mut options = vec![option];
    options.extend(words.first().into_iter().flat_map(|id| ["--resource", *id]));
    options.extend(words.get(1).into_iter().flat_map(|node| ["--node", *node]));
    options.extend(given.texts().contains(&"force").then_some("--force"));
    ended(own::run("crm_resource", &options))
}

fn parameter(shell: &mut Shell, given: &Given<'_>) -> Done {
    setting(shell, given, &[])
}

fn meta(shell: &mut Shell, given: &Given<'_>) -> Done {
    setting(shell, given, &["--meta"])
}

fn utilization(shell: &mut Shell, given: &Given<'_>) -> Done {
    setting(shell, given, &["--utilization"])
}

fn setting(shell: &mut Shell, given: &Given<'_>, kind: &[&str]) -> Done {
    let words = given.texts();
    let mut options = [kind, &["--resource", words[0]]].concat();
    match (words[1], words.get(3)) {
        ("set", Some(value)) => options.extend(["--set-parameter", words[2], "--parameter-value", value]),
        ("set", None) => return Err(Trouble::new("Missing value argument to set")),
        ("show", None) => {
            own::run("crm_resource", &[&options[..], &["--get-parameter", words[2]]].concat());
            return Ok(());
        }
        ("delete", None) => {
            let answer =
                own::ask("crm_resource", &[&options[..], &["--delete-parameter", words[2]]].concat());
            print!("{}", answer.stdout);
            // as with Pacemaker 2.1, it is no error that the value is not set
            if answer.code == commands::exit::NO_SUCH
                && change::Configuration::new(Session::open(None)?.cib()?).resource(words[0]).is_some()
            {
                return Ok(());
            }

            eprint!("{}", answer.stderr);
            return changed(shell, answer.code);
        }
        ("show" | "delete", Some(_)) => {
            return Err(Trouble::new(format!("Too many arguments to {}", words[1])));
        }
        (other, _) => {
            return Err(Trouble::new(format!("set, show or delete is expected, not '{other}'")));
        }
    }
    changed(shell, own::run("crm_resource", &options))
}

fn secret(_: &mut Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    let command = if words[1] == "show" { "get" } else { words[1] };
    ended(own::run("cibsecret", &[&[command, words[0]], &words[2..]].concat()))
}

fn constraints(_: &mut Shell, given: &Given<'_>) -> Done {
    ended(own::run("crm_resource", &["-a", "--resource", given.words[0].text.as_str()]))
}

fn operations(_: &mut Shell, given: &Given<'_>) -> Done {
    let mut options = vec!["--list-all-operations"];
    options.extend(given.word(0).into_iter().flat_map(|id| ["--resource", id]));
    options.extend(given.word(1).into_iter().flat_map(|node| ["--node", node]));
    ended(own::run("crm_resource", &options))
}

fn scores(_: &mut Shell, _: &Given<'_>) -> Done {
    ended(own::run("crm_simulate", &["-sUL"]))
}
