//! What pcs does with a running cluster: status, waiting, fencing.

use std::io::{IsTerminal, Write};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use change::Configuration;
use commands::outlook::Outlook;
use commands::picture::{Asked, Picture};
use commands::{Problem, Session};
use view::status::tickets;

use super::resource::{self, Family};
use super::words::{Options, Result, pairs};

/// How long `--wait` without a number waits (rule 5d.1.6).
const DEFAULT_WAIT: Duration = Duration::from_secs(60 * 60);

/// How long a CIB that shows nothing to do is doubted while the cluster is not idle.
const UNRECORDED: Duration = Duration::from_secs(2);

/// Waits until the scheduler would change nothing and nothing is in progress; says meanwhile what it waits for.
pub fn wait_until_settled(session: &mut Session, limit: Option<u64>) -> Result<()> {
    settled_outlook(session, limit.map_or(DEFAULT_WAIT, Duration::from_secs)).map(drop)
}

/// The same, with the state that it has found settled. A later one may be in the middle of something new.
fn settled_outlook(session: &mut Session, limit: Duration) -> Result<Outlook> {
    look_until_settled(limit, || {
        let is_busy = session.client().is_ok_and(|client| client.status().is_ok_and(|it| !it.settled));
        Ok((is_busy, Outlook::of(&session.cib()?)?))
    })
}

/// `look` tells whether the cluster was busy, and gives its state after that. An action that the DC has sent just before a
/// change is not in the CIB yet, so the state alone can seem settled too early.
fn look_until_settled(limit: Duration, mut look: impl FnMut() -> Result<(bool, Outlook)>) -> Result<Outlook> {
    let begun = Instant::now();
    let (mut said, mut last_seen) = (String::new(), begun);
    loop {
        let (is_busy, outlook) = look()?;
        let waiting: Vec<String> = outlook.unsettled().iter().map(ToString::to_string).collect();
        if waiting.is_empty() {
            if !is_busy || last_seen.elapsed() > UNRECORDED || begun.elapsed() > limit {
                return Ok(outlook);
            }
            commands::clock::pause(Duration::from_millis(10));
            continue;
        }
        last_seen = Instant::now();
        if begun.elapsed() > limit {
            return Err(format!("waiting timeout, still to be done: {}", waiting.join(", ")).into());
        }
        let line = format!("waiting for: {}", waiting.join(", "));
        if std::io::stderr().is_terminal() && line != said && begun.elapsed() > Duration::from_secs(1) {
            eprintln!("{line}");
            said = line;
        }
        commands::clock::pause(Duration::from_millis(50));
    }
}

/// `pcs status`.
pub fn print_status(session: &mut Session, options: &Options) -> Result<ExitCode> {
    let document = session
        .cib()
        .map_err(|problem| format!("error running crm_mon, is pacemaker running?\n  {}", problem.message))?;
    let configured =
        options.corosync_conf.is_some().then(|| super::hosts::configuration(options)).transpose()?;
    let name = configured.and_then(|whole| whole.cluster_name().map(str::to_owned));
    println!("Cluster name: {}", name.unwrap_or_else(|| cluster_name(session, &document)));
    let warnings = commands::status::warnings(&document);
    if !warnings.is_empty() {
        println!("\nWARNINGS:\n{}\n", warnings.join("\n"));
    }
    let outlook = Outlook::current(&document)?;
    let full = options.flag("--full");
    let detail = commands::status::Detail { full, inactive: !options.flag("--hide-inactive") };
    print!("{}", commands::status::text(&outlook, &document, detail));
    if full {
        println!("\nTickets:");
        for ticket in &outlook.status.tickets {
            println!(
                "  {}",
                tickets::line(ticket, tickets::Detail::Attributes, &commands::clock::ctime).trim_end()
            );
        }
        crate::daemons::print_hosts(session);
    }
    crate::daemons::print_local(session);
    Ok(ExitCode::SUCCESS)
}

fn cluster_name(session: &mut Session, document: &xml::Document) -> String {
    let configured = change::properties::of_all_sets(&Configuration::new(document.clone()));
    if let Some((_, name)) = configured.into_iter().find(|(name, _)| name == "cluster-name") {
        return name;
    }
    session
        .client()
        .ok()
        .and_then(|client| client.status().ok())
        .and_then(|status| status.cluster)
        .unwrap_or_default()
}

/// `pcs status resources [ID] [node=N] [--hide-inactive]`, and the same of fence devices.
pub fn print_resources(
    session: &mut Session,
    options: &Options,
    words: &[&str],
    fence_devices: bool,
) -> Result<ExitCode> {
    let mut rest = words.to_vec();
    let id = words.iter().position(|word| !word.contains('=')).map(|at| rest.remove(at));
    let given = known_pairs(&rest, &["node"])?;
    if given.iter().any(|(_, node)| node.is_empty()) {
        return Err("missing value of 'node' option".into());
    }
    let nodes: Vec<&str> = given.iter().map(|(_, node)| node.as_str()).collect();
    let document = session.cib()?;
    let configuration = Configuration::new(document);
    let tag = |id: &str| {
        let tags = configuration.section("tags").map(|tags| configuration.children(tags)).unwrap_or_default();
        tags.into_iter().find(|tag| configuration.id(*tag) == id)
    };
    let mut wanted = Vec::new();
    if let Some(id) = id {
        match (configuration.resource(id), tag(id)) {
            (Some(_), _) => wanted.push(id.to_owned()),
            (None, Some(tag)) => {
                let members = configuration.children(tag).into_iter();
                wanted.extend(members.map(|member| configuration.id(member).to_owned()));
            }
            (None, None) => return Err(format!("resource or tag id '{id}' not found").into()),
        }
    }

    let wanted: Vec<&str> = wanted.iter().map(String::as_str).collect();
    let inactive = !options.flag("--hide-inactive");
    let outlook = Outlook::current(&configuration.document)?;
    let lines = commands::status::resource_lines(&outlook, &wanted, &nodes, inactive, fence_devices);
    if lines.is_empty() {
        println!(
            "{}",
            match fence_devices {
                _ if id.is_some() || !nodes.is_empty() || !inactive => "No active resources",
                true => "NO stonith devices configured",
                false => "NO resources configured",
            }
        );
        return Ok(ExitCode::SUCCESS);
    }
    lines.iter().for_each(|line| println!("{line}"));
    Ok(ExitCode::SUCCESS)
}

/// `pcs cluster status` and `pcs status cluster`.
pub fn print_cluster_status(session: &mut Session) -> Result<ExitCode> {
    let document = session.cib()?;
    let outlook = Outlook::current(&document)?;
    println!("Cluster Status:\n Cluster Summary:");
    for line in commands::status::summary_lines(&outlook, &document) {
        println!(" {line}");
    }
    println!(" Node List:");
    for line in commands::status::node_lines(&outlook) {
        println!("   {line}");
    }
    crate::daemons::print_hosts(session);
    Ok(ExitCode::SUCCESS)
}

/// `pcs status nodes`; with `config` those that are configured, else by their state.
pub fn print_nodes(session: &mut Session, options: &Options, what: Option<&str>) -> Result<ExitCode> {
    let document = session.cib()?;
    let configuration = Configuration::new(document);
    let members = super::show::member_names(&configuration);
    let line = |names: &[&str]| names.iter().map(|name| format!(" {name}")).collect::<String>();
    if what == Some("config") && options.corosync_conf.is_some() {
        let members = super::hosts::configuration(options)?.members();
        println!("Corosync Nodes:\n{}", line(&members.iter().map(|it| it.name.as_str()).collect::<Vec<_>>()));
    } else if matches!(what, Some("corosync" | "both" | "config")) {
        print_members(session, what == Some("config"), &line);
    }
    match what {
        Some("corosync") => return Ok(ExitCode::SUCCESS),
        Some("config") => {
            println!("Pacemaker Nodes:\n{}", line(&members));
            return Ok(ExitCode::SUCCESS);
        }
        _ => {}
    }
    let outlook = Outlook::of(&configuration.document)?;
    for (title, is_remote) in [("Pacemaker Nodes:", false), ("Pacemaker Remote Nodes:", true)] {
        println!("{title}");
        for (state, mut names) in outlook.nodes_by_state() {
            names.retain(|name| members.contains(name) != is_remote);
            println!(" {state}:{}", line(&names));
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// The nodes that Corosync has: all of them, or by whether they are there.
fn print_members(session: &mut Session, all: bool, line: &dyn Fn(&[&str]) -> String) {
    let status = session.client().ok().and_then(|client| client.status().ok());
    let members = status.map(|status| status.members).unwrap_or_default();
    let names = |is_wanted: &dyn Fn(&api::Member) -> bool| -> String {
        let wanted = members.iter().filter(|member| is_wanted(member));
        line(&wanted.map(|member| member.name.as_str()).collect::<Vec<_>>())
    };
    println!("Corosync Nodes:");
    if all {
        let all = names(&|_| true);
        if !all.is_empty() {
            println!("{all}");
        }
        return;
    }
    println!(" Online:{}\n Offline:{}", names(&|member| member.member), names(&|member| !member.member));
}

/// `pcs status xml`.
pub fn print_status_xml(session: &mut Session) -> Result<ExitCode> {
    let picture = Picture::take(session, &Asked::default())?;
    print!("{}", picture.complete_xml("crm_mon --one-shot --inactive --output-as xml"));
    Ok(ExitCode::SUCCESS)
}

pub fn print_location(session: &mut Session, id: &str, subject: &str) -> Result<()> {
    eprintln!("Resource '{id}' {}", whereabouts(&Outlook::of(&session.cib()?)?, subject));
    Ok(())
}

fn whereabouts(outlook: &Outlook, id: &str) -> String {
    let on = |nodes: &[String]| {
        format!("on node{} '{}'", if nodes.len() > 1 { "s" } else { "" }, nodes.join("', '"))
    };
    let (mut others, promoted) = (outlook.active_on(id), outlook.promoted_on(id));
    others.retain(|node| !promoted.contains(node));
    match (&promoted[..], &others[..]) {
        ([], []) => "is not running on any node".to_owned(),
        ([], _) => format!("is running {}", on(&others)),
        (_, []) => format!("is promoted {}", on(&promoted)),
        _ => format!("is promoted {}; unpromoted {}", on(&promoted), on(&others)),
    }
}

/// Where the resources are that a command with `--wait` was about; a mistake where it was to start or stop them and did not
/// (rule 5d.1.6).
pub fn check_location(session: &mut Session, ids: &[&str], running: Option<bool>) -> Result<()> {
    let configuration = Configuration::new(session.cib()?);
    let outlook = Outlook::of(&configuration.document)?;
    let mut wrong = Vec::new();
    // names of tags are nowhere
    for id in ids.iter().filter(|id| configuration.resource(id).is_some()) {
        let nodes = outlook.active_on(id);
        let place = whereabouts(&outlook, id);
        match running == Some(nodes.is_empty()) {
            true => wrong.push(format!("resource '{id}' {place}; 'systole why {id}' says why")),
            false => eprintln!("Resource '{id}' {place}"),
        }
    }
    if wrong.is_empty() { Ok(()) } else { Err(wrong.join("\nError: ").into()) }
}

/// `name=value` words that may only have these names.
pub fn known_pairs(words: &[&str], allowed: &[&str]) -> Result<Vec<(String, String)>> {
    let words: Vec<String> = words.iter().map(|word| (*word).to_owned()).collect();
    let given = pairs(&words)?;
    let unknown: Vec<&str> =
        given.iter().map(|(name, _)| name.as_str()).filter(|name| !allowed.contains(name)).collect();
    match unknown.as_slice() {
        [] => Ok(given),
        [one] => Err(format!("Unknown option '{one}'").into()),
        several => Err(format!("Unknown options '{}'", several.join("', '")).into()),
    }
}

/// Before a live resource is deleted it is stopped, so that nothing keeps running unmanaged.
pub fn stop_before_delete(session: &mut Session, ids: &[String], force: bool) -> Result<()> {
    let configuration = Configuration::new(session.cib()?);
    let outlook = Outlook::of(&configuration.document)?;
    let running: Vec<String> = ids
        .iter()
        .filter(|id| configuration.resource(id).is_some() && !outlook.active_on(id).is_empty())
        .cloned()
        .collect();
    if running.is_empty() {
        return Ok(());
    }
    for id in &running {
        eprint!("Attempting to stop: {id}... ");
    }
    let _ = std::io::stderr().flush();
    session.edit("pcs", |configuration: &mut Configuration| {
        resource::set_enabled(configuration, &running, false, Family::Resource)
    })?;
    let outlook = settled_outlook(session, Duration::from_secs(600))?;
    let left: Vec<String> = running.into_iter().filter(|id| !outlook.active_on(id).is_empty()).collect();
    if !left.is_empty() && !force {
        let left = left.join(", ");
        return Err(format!(
            "Unable to stop: {left}. If deleted, it would keep running unmonitored: 'systole why {left}' shows what blocks the stop. It stays disabled; use --force to override"
        )
        .into());
    }
    eprintln!("{}", if left.is_empty() { "Stopped" } else { "still running" });
    Ok(())
}

/// How long a fenced host is watched: Corosync takes a few seconds to see that it is gone.
const LEAVES_WITHIN: Duration = Duration::from_secs(5);

/// `pcs stonith fence N [--off]`.
pub fn fence(session: &mut Session, node: &str, off: bool) -> Result<ExitCode> {
    let action = if off { "off" } else { "reboot" };
    let observer = commands::fencing::observer::Observer::begin(session, node);
    match commands::fencing::fence_now(session.client()?, node, action, "pcs") {
        Ok(()) => {
            eprintln!("Node: {node} fenced");
            // whoever asks later is told that this node can be fenced; without it the fencing is as good
            let _ = observer.and_then(|observer| observer.keep_proof(session, LEAVES_WITHIN));
            Ok(ExitCode::SUCCESS)
        }
        Err(error) => Err(format!("unable to fence '{node}'\n{error}").into()),
    }
}

/// `pcs stonith confirm N`: an administrator swears that the node is down.
pub fn confirm_fenced(session: &mut Session, options: &Options, node: &str) -> Result<ExitCode> {
    options.confirm(&format!(
        "If node '{node}' is not powered off or it does have access to shared resources, data corruption and/or cluster failure may occur"
    ))?;
    send_confirmation(session, node)?;
    Ok(ExitCode::SUCCESS)
}

/// Tells the cluster that the node is off, without a question.
pub fn send_confirmation(session: &mut Session, node: &str) -> std::result::Result<(), Problem> {
    session.client()?.operate(&api::Operation::ConfirmFenced { node: node.to_owned() })?;
    println!("Node: {node} confirmed fenced");
    eprintln!("Keep {node} off while any other node is missing and not fenced.");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A disabled resource whose probe has ended with this code.
    fn disabled(code: u8) -> Outlook {
        let text = format!(
            r#"<cib validate-with="pacemaker-3.9" have-quorum="1" dc-uuid="1"><configuration>
            <crm_config><cluster_property_set id="p"><nvpair id="f" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
            <nodes><node id="1" uname="n1"/></nodes>
            <resources><primitive id="A" class="ocf" provider="pacemaker" type="Dummy">
              <meta_attributes id="m"><nvpair id="t" name="target-role" value="Stopped"/></meta_attributes>
            </primitive></resources><constraints/></configuration>
            <status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
              <lrm_resource id="A" class="ocf" provider="pacemaker" type="Dummy">
                <lrm_rsc_op id="A_last_0" operation="monitor" interval="0" call-id="1" op-status="0" rc-code="{code}" transition-key="1:1:7:x"/>
              </lrm_resource>
            </lrm_resources></lrm></node_state></status></cib>"#
        );
        Outlook::of(&xml::Document::parse(&text).unwrap()).unwrap()
    }

    #[test]
    fn a_start_that_the_cib_does_not_show_yet_is_waited_for() {
        let mut looks = [(true, 7), (true, 0), (false, 7), (true, 0)].into_iter();
        let look = || Ok(looks.next().map(|(is_busy, code)| (is_busy, disabled(code))).unwrap());
        let outlook = look_until_settled(DEFAULT_WAIT, look).unwrap();
        assert_eq!((outlook.active_on("A").len(), looks.len()), (0, 1));
    }

    #[test]
    fn a_busy_cluster_alone_causes_no_timeout() {
        for limit in [Duration::ZERO, DEFAULT_WAIT] {
            assert!(look_until_settled(limit, || Ok((true, disabled(7)))).is_ok());
        }
        assert!(look_until_settled(Duration::ZERO, || Ok((false, disabled(0)))).is_err());
    }
}
