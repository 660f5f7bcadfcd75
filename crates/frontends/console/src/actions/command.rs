//! Wishes as commands, for the preview and for the history of the configuration.

use change::{Configuration, Pair};
use cib::mask::Mask;
use client::shell_word;

use super::{Owner, Wish, text};

/// Commands that do the same. `before` and `after` are masked configurations.
pub fn commands(wishes: &[Wish], before: &Configuration, after: &Configuration, mask: &Mask) -> Vec<String> {
    let commands: Option<Vec<String>> = wishes.iter().map(|wish| command(wish, mask)).collect();
    commands.unwrap_or_else(|| {
        let is_verb = |wish: &&Wish| {
            matches!(
                wish,
                Wish::ForgetFailures { .. }
                    | Wish::LookAgain { .. }
                    | Wish::Ticket { .. }
                    | Wish::Restart { .. }
                    | Wish::Move { stay: false, .. }
            )
        };
        let verbs = wishes.iter().filter(is_verb).filter_map(|wish| command(wish, mask));
        statements(before, after).into_iter().chain(verbs).collect()
    })
}

/// Any change of the configuration, as the objects that are different.
fn statements(before: &Configuration, after: &Configuration) -> Vec<String> {
    let (before, after) = (&before.document, &after.document);
    let (old, mut new) = (language::objects(before), language::objects(after));
    let gone = old.iter().filter(|it| !new.iter().any(|other| other.id == it.id));
    let mut commands: Vec<String> = gone.map(|it| format!("crm configure delete {}", it.id)).collect();
    new.retain(|it| {
        !old.iter().any(|other| other.id == it.id && before.same(other.element, after, it.element))
    });
    if !new.is_empty() {
        let text = text::show(after, &new).replace(" \\\n\t", " ");
        commands.push(format!("echo {} | crm configure load update -", shell_word(text.trim_end())));
    }
    commands
}

fn command(wish: &Wish, mask: &Mask) -> Option<String> {
    let pairs = |values: &[Pair]| {
        let pair = |(name, value): &Pair| shell_word(&format!("{name}={}", mask.value(name, value)));
        values.iter().map(pair).collect::<Vec<_>>().join(" ")
    };
    let only = |resource: &Option<String>, node: &Option<String>| {
        let node = node.iter().map(|node| format!(" node={}", shell_word(node)));
        resource.iter().map(|id| format!(" {id}")).chain(node).collect::<String>()
    };
    let word = |is: bool, word: &'static str| if is { word } else { "" };
    Some(match wish {
        Wish::Enable { resource } => format!("pcs resource enable {resource}"),
        Wish::Disable { resource } => format!("pcs resource disable {resource}"),
        Wish::HandsOff { resource, on: true } => format!("pcs resource meta {resource} maintenance=true"),
        Wish::HandsOff { resource, on: false } => {
            format!("pcs resource meta {resource} maintenance= is-managed=")
        }
        Wish::Restart { resource } => format!("pcs resource restart {resource}"),
        Wish::Rename { resource, name } => format!("crm configure rename {resource} {name}"),
        Wish::SetRunning { node, on } => {
            format!("pcs cluster {} {}", if *on { "start" } else { "stop" }, shell_word(node))
        }
        Wish::Move { resource, node, promoted, stay, away } => {
            let target = if *away { String::new() } else { format!(" {}", shell_word(node)) };
            let (how, role) = (word(*stay, "-with-constraint"), word(*promoted, " --promoted"));
            format!("pcs resource move{how} {resource}{target}{role}")
        }
        Wish::KeepOff { resource, node, promoted, minutes } => {
            let lifetime = minutes.map(|minutes| format!(" lifetime=PT{minutes}M")).unwrap_or_default();
            format!(
                "pcs resource ban {resource} {}{}{lifetime}",
                shell_word(node),
                word(*promoted, " --promoted")
            )
        }
        Wish::ForgetFailures { resource, node } => format!("pcs resource cleanup{}", only(resource, node)),
        Wish::LookAgain { resource, node } => format!("pcs resource refresh{}", only(resource, node)),
        Wish::Delete { resource } => format!("pcs resource delete {resource}"),
        Wish::Remove { id } => format!("crm configure delete {id}"),
        Wish::Set { of, id, values } => format!("pcs {} {}", setter(*of, &shell_word(id)), pairs(values)),
        Wish::Wizard { name, answers } if name == wizards::SERVICE.name => add_service(answers),
        Wish::Wizard { name, answers } => format!("crm script run {name} {}", pairs(answers)),
        Wish::Ticket { ticket, granted } => {
            format!(
                "crm_ticket --ticket {} --{} --force",
                shell_word(ticket),
                if *granted { "grant" } else { "revoke" }
            )
        }
        Wish::Drain { node, on } => format!("systole {}drain {}", word(!on, "un"), shell_word(node)),
        Wish::Standby { node, on } => format!("pcs node {}standby {}", word(!on, "un"), shell_word(node)),
        Wish::Maintenance { node, on } => {
            format!("pcs node {}maintenance {}", word(!on, "un"), shell_word(node))
        }
        Wish::Fence { node, off } => {
            format!("pcs stonith fence {}{}", shell_word(node), word(*off, " --off"))
        }
        Wish::TestFencing { node } => format!("systole fence test {}", shell_word(node)),
        Wish::ConfirmFenced { node } => format!("pcs stonith confirm {}", shell_word(node)),
        Wish::Undo { number } => format!("systole undo {number}"),
        Wish::Lose { node } => {
            format!("crm_simulate --live-check --simulate --node-fail {}", shell_word(node))
        }
        Wish::Fail { resource, node } => {
            format!("crm_resource --fail --resource {resource} --node {} --dry-run", shell_word(node))
        }
        Wish::Add(_)
        | Wish::Chain(_)
        | Wish::Clone { .. }
        | Wish::AddGroup { .. }
        | Wish::Define { .. }
        | Wish::Location { .. }
        | Wish::Write { .. }
        | Wish::GiveRole { .. }
        | Wish::SetOperations { .. }
        | Wish::SetMembers { .. }
        | Wish::SetLevels { .. } => return None,
    })
}

fn add_service(answers: &[Pair]) -> String {
    let value = |name| change::value_of(answers, name).unwrap_or_default().to_owned();
    let address = [value("ip"), value("cidr_netmask")].join("/").trim_end_matches('/').to_owned();
    let options = [
        ("name", value("id")),
        ("ip", address),
        ("gateway", value("gateway")),
        ("node", value("node")),
        ("check", value("check")),
    ];
    let options = options
        .iter()
        .filter(|it| !it.1.is_empty())
        .map(|(name, value)| format!(" --{name} {}", shell_word(value)));
    let force = if cib::value::is_true(Some(&value("force"))) { " --force" } else { "" };
    format!("systole service add {}{}{force}", shell_word(&value("unit")), String::from_iter(options))
}

fn setter(of: Owner, id: &str) -> String {
    match of {
        Owner::Parameters => format!("resource update {id}"),
        Owner::Meta => format!("resource meta {id}"),
        Owner::Utilization => format!("resource utilization {id}"),
        Owner::NodeAttributes => format!("node attribute {id}"),
        Owner::NodeUtilization => format!("node utilization {id}"),
        Owner::Options => "property set".to_owned(),
        Owner::ResourceDefaults => "resource defaults update".to_owned(),
        Owner::OperationDefaults => "resource op defaults update".to_owned(),
    }
}
