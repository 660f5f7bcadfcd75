//! `systole roll`: takes each node out of service in turn, and updates or reboots it (`docs/operate/patching.md`).
//!
//! This command checks, asks and shows progress. A [`leader`] in the background does the work.

mod hosts;
pub mod leader;
mod plan;
mod report;

use std::process::ExitCode;
use std::time::Duration;

use api::CheckAction;
use change::Configuration;
use commands::roll::{FORMAT, Roll, State, Step};
use commands::watch::{Snapshot, Watch};
use commands::{Problem, Session, clock, exit};

use self::hosts::failed;
use crate::drain::mark::Mark;
use crate::drain::{Options, alarms, steps};
use crate::format::Format;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole roll                          a failover drill\n  systole roll --run update --reboot    run /etc/systole/roll.d/update on each node, and reboot it\n  systole roll --reboot --dry-run       the order, and the interruptions to expect\n  systole roll --watch                  follow a roll, or show the report of the last one\n\nExits with 0 when the roll is complete, 1 if it has stopped, and 107 if it would not be safe to begin."
)]
pub struct Arguments {
    /// Only these nodes. Default: all cluster nodes
    #[arg(conflicts_with = "mode")]
    nodes: Vec<String>,
    /// Run this file of /etc/systole/roll.d on each node
    #[arg(long, value_name = "NAME", value_parser = host::roll::check_name, conflicts_with = "mode")]
    run: Option<String>,
    /// Reboot each node
    #[arg(long, conflicts_with = "mode")]
    reboot: bool,
    /// Follow the roll in progress, or show the report of the last one
    #[arg(long, group = "mode", conflicts_with = "dry_run")]
    watch: bool,
    /// Continue a roll that has stopped
    #[arg(long, group = "mode", conflicts_with = "dry_run")]
    resume: bool,
    /// End a roll, and put its current node back
    #[arg(long, group = "mode", conflicts_with = "dry_run")]
    abort: bool,
    /// Do not ask
    #[arg(short, long)]
    yes: bool,
    #[command(flatten)]
    options: Options,
    #[command(flatten)]
    format: Format,
}

const POLL: Duration = Duration::from_millis(200);

pub fn run(arguments: &Arguments) -> ExitCode {
    let outcome = permit(arguments)
        .and_then(|()| if arguments.watch { follow(arguments, None) } else { act(arguments) });
    crate::steps::finish("roll", outcome)
}

fn permit(arguments: &Arguments) -> Result<(), Problem> {
    match hosts::shares_machine() {
        true if arguments.run.is_some() || arguments.reboot => Err(failed(
            "these nodes share one machine, so --run and --reboot are not possible; without them, it is a drill",
        )),
        false if !rustix::process::geteuid().is_root() => {
            Err(Problem::new(exit::DENIED, "only root can do this"))
        }
        _ => Ok(()),
    }
}

fn act(arguments: &Arguments) -> Result<(), Problem> {
    let mut session = Session::open(None).map_err(explain_absence)?.strict();
    let live = session.client().map_err(explain_absence)?.status()?;
    if !live.quorate && (arguments.abort || arguments.resume) {
        let advice =
            commands::roll::quorum_advice(live.members.iter().filter(|it| !it.online).map(|it| &*it.name));
        let text =
            format!("this node has no quorum, so nothing was done.\n{advice}. Then repeat this command.");
        return Err(Problem::new(exit::UNSAFE, text));
    }
    if !live.quorate || !live.members.iter().any(|it| it.name == live.node && it.joined && live.node_id != 0)
    {
        return Err(Problem::new(
            exit::UNSAFE,
            "run this on a cluster node that is a member, and has quorum",
        ));
    }
    let timeout = Duration::from_secs(arguments.options.seconds().into());
    let mut watch =
        Watch { session: &mut session, timeout, say: &|line| eprintln!("{line}"), guard: &|_| Ok(()) };
    match arguments {
        Arguments { abort: true, .. } => abort(&mut watch, arguments),
        Arguments { resume: true, .. } => resume(&mut watch, arguments, live.node),
        _ => begin(&mut watch, arguments, live.node),
    }
}

fn explain_absence(problem: Problem) -> Problem {
    match !hosts::shares_machine() && host::roll::is_out(&host::Places::system()) {
        true => problem.followed_by(
            "A roll has stopped the cluster here. Run this on another node, or after 'pcs cluster start' here.",
        ),
        false => problem,
    }
}

fn confirm(arguments: &Arguments, question: &str) -> Result<(), Problem> {
    match arguments.yes || crate::trial::agrees(question) {
        true => Ok(()),
        false => Err(failed("not confirmed: nothing was done. Use -y in a script")),
    }
}

fn no_other(configuration: &Configuration) -> Result<(), Problem> {
    let Some(other) = Roll::of(configuration)? else { return Ok(()) };
    Err(Problem::new(exit::UNSAFE, format!("only one roll runs at a time. {}", other.summary(|_| true))))
}

fn begin(watch: &mut Watch<'_>, arguments: &Arguments, node: String) -> Result<(), Problem> {
    no_other(&Configuration::new(watch.session.cib()?))?;
    let mut roll = Roll {
        format: FORMAT,
        id: hosts::new_token()?,
        leader: node,
        token: hosts::new_token()?,
        script: arguments.run.clone(),
        reboot: arguments.reboot,
        allow_differences: arguments.options.allow_differences,
        timeout: arguments.options.seconds(),
        ..Roll::default()
    };
    let action = if arguments.options.dry_run { CheckAction::Passive } else { CheckAction::Agents };
    if !arguments.options.dry_run {
        crate::drain::steps::await_resync(watch, None).map_err(|it| it.followed_by("Nothing was done."))?;
    }
    let expected = plan::make(watch, &mut roll, &arguments.nodes, action)
        .map_err(|it| it.followed_by("Nothing was done."))?;
    let text = plan::text(&roll, &expected);
    if arguments.options.dry_run {
        match arguments.format.is_json() {
            true => println!("{:#}", plan::json(&roll, &expected)),
            false => print!("Nothing was done. {text}"),
        }
        return Ok(());
    }
    eprint!("{text}");
    confirm(arguments, "Begin?")?;
    roll.seen = Some(alarms::keys(watch.session)?);
    roll.began = clock::now().timestamp();
    watch.session.edit(steps::CLIENT, |it| no_other(it).map(|()| roll.write(it)))?;
    launch(watch, arguments, roll)
}

fn existing(configuration: &Configuration) -> Result<Roll, Problem> {
    Roll::of(configuration)?
        .ok_or_else(|| Problem::new(exit::NO_SUCH, "no roll is in progress, or has stopped"))
}

/// A leader that is still alive sees the new token, and exits.
fn resume(watch: &mut Watch<'_>, arguments: &Arguments, node: String) -> Result<(), Problem> {
    let mut shown = existing(&Configuration::new(watch.session.cib()?))?;
    report::add_alarms(watch.session, &mut shown)?;
    shown.findings.iter().for_each(|text| eprintln!("During this roll: {}", commands::plain(text)));
    let left =
        Vec::from_iter(shown.nodes.iter().filter(|it| it.step != Step::Done).map(|it| &*it.node)).join(", ");
    eprint!("{}", plan::text(&shown, &[]).replace(":\n", &format!(". Left: {}\n", commands::plain(&left))));
    confirm(arguments, "Continue?")?;
    let token = hosts::new_token()?;
    let roll = watch.session.edit(steps::CLIENT, |configuration| {
        let mut roll = existing(configuration)?;
        if (&roll.id, &roll.script, roll.reboot) != (&shown.id, &shown.script, shown.reboot) {
            return Err(failed("the roll has changed in the meantime: nothing was done"));
        }
        (roll.leader, roll.token) = (node.clone(), token.clone());
        let (had_stopped, drained) =
            (roll.state != State::Running, crate::drain::mark::drained(configuration));
        (roll.state, roll.error, roll.ended) = (State::Running, None, None);
        roll.services.clear();
        (roll.findings, roll.seen) = (shown.findings.clone(), shown.seen.clone());
        roll.allow_differences |= arguments.options.allow_differences;
        roll.timeout = arguments.options.timeout.unwrap_or(roll.timeout);
        // the node may be in service again
        roll.nodes
            .iter_mut()
            .filter(|it| (Step::Drain..=Step::Update).contains(&it.step))
            // a host that has run the script and rejoined is not stopped again: the quorum may need it
            .filter(|it| had_stopped || it.step != Step::Update || !drained.contains(&it.node))
            .for_each(|it| it.step = Step::Drain);
        roll.write(configuration);
        Ok(roll)
    })?;
    launch(watch, arguments, roll)
}

fn launch(watch: &mut Watch<'_>, arguments: &Arguments, mut roll: Roll) -> Result<(), Problem> {
    if let Err(error) = hosts::files().lead(&roll.order()) {
        (roll.state, roll.error) = (State::Stopped, Some(format!("its leader cannot be started: {error}")));
        watch.session.edit(steps::CLIENT, |it| existing(it).map(|_| roll.write(it)))?;
        return conclude(arguments, &roll);
    }
    eprintln!("It continues if this terminal is lost; 'systole roll --watch' on any node follows it.");
    follow(arguments, Some(roll))
}

fn abort(watch: &mut Watch<'_>, arguments: &Arguments) -> Result<(), Problem> {
    // this ends the leader
    let stopped = watch.session.edit(steps::CLIENT, |configuration| match existing(configuration) {
        Err(problem) if problem.code == exit::DATA => {
            Roll::remove(configuration);
            Ok(None)
        }
        Err(problem) => Err(problem),
        Ok(roll) => {
            Roll { state: State::Stopped, error: Some("it is being aborted".to_owned()), ..roll.clone() }
                .write(configuration);
            Ok(Some(roll))
        }
    })?;
    let Some(mut roll) = stopped else {
        println!("The damaged state of a roll was removed. 'systole undrain NODE' puts a drained node back.");
        return Ok(());
    };
    if let Some(index) = roll.current() {
        put_back(watch, &roll, index)?;
        report::measure(&mut roll.nodes[index], &watch.idle()?);
    }
    report::finish(watch, &mut roll, State::Aborted)?;
    show(arguments, &roll);
    Ok(())
}

fn put_back(watch: &mut Watch<'_>, roll: &Roll, index: usize) -> Result<(), Problem> {
    let (node, step) = (&roll.nodes[index].node, roll.nodes[index].step);
    if !watch.until(|_| Ok(None))?.is_online(node) {
        let started = match step {
            Step::Stop | Step::Start | Step::Undrain => leader::start_cluster(node),
            _ => Err(failed("it may still be updating or rebooting")),
        };
        if let Err(why) = started {
            eprintln!(
                "Warning: {node} is offline ({why}). If it rejoins by itself, it is in standby: then run \
                 'pcs node unstandby {node}'. Otherwise run 'pcs cluster start {node}' when it is ready."
            );
        }
    }
    watch.session.edit(steps::CLIENT, |it| {
        steps::remove_constraints(it)?;
        Mark::of(it, node).map_or(Ok(()), |mark| mark.remove(it, node))
    })
}

/// Prints each step until the roll ends. The cluster on this node may be stopped meanwhile.
fn follow(arguments: &Arguments, mut last: Option<Roll>) -> Result<(), Problem> {
    explain_interrupt();
    let (mut shown, mut detail) = (0, String::new());
    loop {
        let now =
            Session::open(None).and_then(|mut it| Snapshot::of(&mut it)).ok().filter(Snapshot::has_joined);
        let active = now.as_ref().map(|it| Roll::of(&it.configuration)).transpose()?;
        let is_same = |it: &Roll| last.as_ref().is_none_or(|last| last.id == it.id);
        let roll = match active {
            Some(Some(roll)) if is_same(&roll) => Some(roll),
            Some(_) => Some(hosts::record()?.filter(is_same).ok_or_else(no_report)?),
            None if last.is_none() => {
                return Err(Session::open(None)
                    .err()
                    .unwrap_or_else(|| failed("this node has not joined the cluster yet")));
            }
            // only a record of the present leader is news
            None => hosts::record()?.filter(|it| last.as_ref().is_some_and(|last| last.token == it.token)),
        };
        if let Some(roll) = &roll {
            if last.is_some() || roll.state == State::Running {
                let lines = progress(roll);
                lines.iter().skip(shown).for_each(|line| eprintln!("{line}"));
                shown = lines.len();
            }
            if roll.state != State::Running {
                return conclude(arguments, roll);
            }
        }
        last = roll.or(last);
        let awaited = last.as_ref().and_then(|roll| awaited(roll, now.as_ref())).filter(|it| *it != detail);
        if let Some(awaited) = awaited {
            eprintln!("  {awaited}");
            detail = awaited;
        }
        std::thread::sleep(POLL);
    }
}

/// Ctrl-C ends only this command, which has to say so.
fn explain_interrupt() {
    use tokio::signal::unix::{SignalKind, signal};
    const INTERRUPTED: i32 = 130;
    std::thread::spawn(|| -> Option<()> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build().ok()?;
        runtime.block_on(async { signal(SignalKind::interrupt()).ok()?.recv().await })?;
        eprintln!(
            "\nThe roll continues. 'systole roll --watch' follows it, and 'systole roll --abort' ends it."
        );
        std::process::exit(INTERRUPTED)
    });
}

fn no_report() -> Problem {
    Problem::new(exit::NO_SUCH, "no roll is in progress, and this host has no report of one")
}

/// A line for each step that has begun.
fn progress(roll: &Roll) -> Vec<String> {
    let of_node = |index: usize| {
        roll.steps()
            .into_iter()
            .filter(move |it| *it <= roll.nodes[index].step)
            .map(move |it| roll.line(index, it))
    };
    (0..roll.nodes.len()).flat_map(of_node).collect()
}

/// What the lines of the steps do not say.
fn awaited(roll: &Roll, now: Option<&Snapshot>) -> Option<String> {
    let Some(now) = now else {
        return Some(format!(
            "the cluster is stopped on this node, or does not answer; {} leads the roll",
            roll.leader
        ));
    };
    if !now.live.quorate {
        return Some(
            roll.without_quorum(now.live.members.iter().filter(|it| !it.online).map(|it| &*it.name)),
        );
    }
    if !now.is_online(&roll.leader) {
        return Some(roll.summary(|_| false));
    }
    if let Some(note) = &roll.inhibited {
        return Some(format!("waiting, because {}", commands::plain(note)));
    }
    if let Some(note) = roll.rejoined(|node| now.is_online(node)) {
        return Some(note);
    }
    let visit =
        Some(&roll.nodes[roll.current()?]).filter(|it| it.step == Step::Undrain && now.live.settled)?;
    let mark = Mark::of(&now.configuration, &visit.node)
        .filter(|_| !crate::drain::mark::is_standby(&now.configuration, &visit.node))?;
    let (missing, behind) = steps::shortfall(now, &mark, &visit.node);
    Some(format!("waiting for {}", missing.or(behind)?))
}

fn show(arguments: &Arguments, roll: &Roll) {
    match arguments.format.is_json() {
        true => println!("{:#}", serde_json::json!(roll)),
        false => print!("{}", report::text(roll)),
    }
}

fn conclude(arguments: &Arguments, roll: &Roll) -> Result<(), Problem> {
    show(arguments, roll);
    let error = roll.error.as_deref().unwrap_or_default().lines().map(commands::plain);
    match roll.state {
        State::Done | State::Running => Ok(()),
        State::Aborted => Err(failed("the roll was aborted")),
        State::Stopped => Err(failed(Vec::from_iter(error).join("\n")).followed_by(
            "After the repair, 'systole roll --resume' continues. 'systole roll --abort' ends the roll, and puts the node back.",
        )),
    }
}
