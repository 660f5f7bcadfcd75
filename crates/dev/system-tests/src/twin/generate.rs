//! Generates stories in which a change or a fault interrupts an action.
//!
//! A story has a chain of resources: `base`, then `main` in some [`Shape`], then `top`. A command begins a transition, one action
//! of `main` is held, something happens, and the action ends. The chain makes all resources related, because Systole lets
//! unrelated ones go ahead. Every resource ranks the nodes, so that no tie decides a placement.

use std::path::Path;
use std::{fs, io};

use random::Random;

/// The seeds hold these actions in turn, so that a small batch has them all.
#[rustfmt::skip]
const HELD: [&str; 25] = [
    "start", "stop", "promote", "demote", "monitor", "pre-start", "post-start", "migrate_to", "probe",
    "start", "stop", "promote", "demote", "monitor", "pre-stop", "post-stop", "migrate_from", "reload-agent",
    "start", "stop", "pre-promote", "post-promote", "pre-demote", "post-demote", "migrate_to",
];

/// Pacemaker 2.1 moves an instance, chosen by its number, to a free node with a better location or promotion score.
const STICKY: &str = "resource-stickiness=10000";

/// Writes the stories of the seeds from 1 to `count`, as `generated-001.txt` and so on.
pub fn write(folder: &Path, count: u64) -> io::Result<()> {
    fs::create_dir_all(folder.join("answers"))?;
    (1..=count).try_for_each(|seed| fs::write(folder.join(format!("generated-{seed:03}.txt")), story(seed)))
}

fn story(seed: u64) -> String {
    let random = &mut Random::new(seed);
    let op = HELD[(seed % HELD.len() as u64) as usize];
    let (mut chain, mut cases) = loop {
        let chain = Chain::new(random);
        let cases = chain.cases(op);
        if !cases.is_empty() {
            break (chain, cases);
        }
    };
    let (trigger, action) = cases.swap_remove(random.below(cases.len()));
    // probes and first monitors run beside other actions, and it is open which of them would get a node's only slot
    if trigger.command.is_none() || op == "monitor" {
        chain.below.retain(|statement| !statement.contains("node-action-limit"));
    }
    let events = chain.events(&trigger, action);
    let (title, event) = random.choose(&events);
    let header = format!("; Generated from the seed {seed}.\nhosts namespaces 3\n");
    [header, chain.first_step(&trigger, event), chain.interruption(&trigger, action, title, event)].join("\n")
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Shape {
    Primitive,
    Group,
    Migratable,
    Clone,
    Promotable,
}

/// An action of `main`.
#[derive(Clone, Copy)]
struct Action {
    op: &'static str,
    node: &'static str,
    /// For a first monitor, the action before it.
    after: Option<&'static str>,
}

impl Action {
    /// From `OP@NODE`, or `BEFORE+OP@NODE`.
    fn new(word: &'static str) -> Action {
        let (ops, node) = word.split_once('@').expect("the triggers name a node for each action");
        let (after, op) = ops.split_once('+').map_or((None, ops), |(after, op)| (Some(after), op));
        Action { op, node, after }
    }

    fn is_notification(self) -> bool {
        self.op.starts_with("pre-") || self.op.starts_with("post-")
    }
}

/// A command that begins a transition.
#[derive(Clone)]
struct Trigger {
    /// Statements that the first configuration needs for it.
    needs: Option<String>,
    /// `None` adds `main` and `top`, which the first configuration then lacks.
    command: Option<String>,
    undo: Option<String>,
    /// The actions of that transition that can be held. None is on node3.
    actions: &'static str,
}

/// What happens while the action is held.
enum Event {
    Command(String),
    ActionFails,
    Joins,
    Leaves,
    LosesPower(&'static str),
}

struct Chain {
    shape: Shape,
    /// The top-level resource that contains `main`.
    parent: &'static str,
    notifies: bool,
    is_ordered: bool,
    has_cloned_base: bool,
    /// The statements for `base` and the options.
    below: Vec<String>,
    /// The statements for `main` and `top`.
    above: Vec<String>,
}

impl Chain {
    fn new(random: &mut Random) -> Chain {
        use Shape::{Clone, Group, Migratable, Primitive, Promotable};
        let shape = *random.choose(&[
            Primitive, Group, Migratable, Migratable, Clone, Clone, Promotable, Promotable, Promotable,
        ]);
        let is_clone = matches!(shape, Clone | Promotable);
        let parent = match shape {
            Primitive | Migratable => "main",
            Group => "main-group",
            Clone | Promotable => "main-clone",
        };
        let mut chain = Chain {
            shape,
            parent,
            notifies: is_clone && random.chance(65),
            is_ordered: is_clone && random.chance(20),
            has_cloned_base: random.chance(40),
            below: vec!["op_defaults timeout=300s".to_owned()],
            above: Vec::new(),
        };
        chain.add_base(random);
        chain.add_main(random);
        chain.add_top(random);
        // among the instances of a clone, chance would decide which action gets the only slot
        let limits =
            if is_clone || chain.has_cloned_base { "migration-limit=1" } else { "node-action-limit=1" };
        chain.below.extend(random.chance(35).then(|| format!("property {limits}")));
        let default = random.word(&["resource-stickiness=100", "migration-threshold=1"]);
        chain.below.extend(random.chance(35).then(|| format!("rsc_defaults {default}")));
        chain
    }

    fn is_clone(&self) -> bool {
        matches!(self.shape, Shape::Clone | Shape::Promotable)
    }

    fn base(&self) -> &'static str {
        if self.has_cloned_base { "base-clone" } else { "base" }
    }

    /// No trigger moves or stops it, so its monitor can find a failure at any time.
    fn add_base(&mut self, random: &mut Random) {
        let (base, parent) = (self.base(), self.parent);
        self.below.push("service base params hard=1".to_owned());
        if self.has_cloned_base {
            self.below.push(format!("clone base-clone base meta interleave=true {STICKY}"));
            self.above.push(format!("colocation with-base inf: {parent} {base}"));
        } else {
            self.below.push(format!("prefer base on {}", random.word(&["node1 node2", "node3 node2"])));
        }
        self.above.push(format!("order after-base Mandatory: {base} {parent}"));
    }

    fn add_main(&mut self, random: &mut Random) {
        let main = "main params hard=1 soft=1";
        let options = format!(
            "notify={} ordered={} interleave={} {STICKY}",
            self.notifies,
            self.is_ordered,
            random.chance(60)
        );
        let statements = match self.shape {
            Shape::Primitive => vec![format!("service {main}")],
            Shape::Migratable => vec![format!("service {main} meta allow-migrate=true")],
            Shape::Group => {
                let members = random.word(&["main member", "member main"]);
                vec![
                    format!("service {main}"),
                    "service member".to_owned(),
                    format!("group main-group {members}"),
                ]
            }
            Shape::Clone => vec![format!("service {main}"), format!("clone main-clone main meta {options}")],
            Shape::Promotable => vec![format!("database {main} clone-meta {options}")],
        };
        self.above.splice(..0, statements);
        self.above.push(format!("prefer {}", self.parent));
    }

    fn add_top(&mut self, random: &mut Random) {
        let parent = self.parent;
        if self.shape == Shape::Promotable {
            return self.above.push("address top main".to_owned());
        }
        let migrates = self.shape == Shape::Migratable && random.chance(50);
        self.above.push(format!("service top meta allow-migrate={migrates}"));
        self.above.push("prefer top".to_owned());
        self.above.push(format!("order after-main Mandatory: {parent} top"));
        self.above.extend(random.chance(60).then(|| format!("colocation with-main inf: top {parent}")));
    }

    /// The ways to make `main` run this action.
    fn cases(&self, op: &str) -> Vec<(Trigger, Action)> {
        let mut cases = Vec::new();
        for trigger in self.triggers() {
            cases.extend(trigger.actions.split(' ').map(|word| (trigger.clone(), Action::new(word))));
        }
        cases.retain(|(_, action)| action.op == op && (self.notifies || !action.is_notification()));
        cases
    }

    fn triggers(&self) -> Vec<Trigger> {
        let parent = self.parent;
        let run = |command: &str, undo: Option<&str>, actions| Trigger {
            needs: None,
            command: Some(command.to_owned()),
            undo: undo.map(str::to_owned),
            actions,
        };
        let add = |actions| Trigger { needs: None, command: None, undo: None, actions };
        let restart = |actions| run("param main hard 2", Some("param main hard 1"), actions);
        let reload = run("param main soft 2", Some("param main soft 1"), "reload-agent@node1");
        let [stopped, started] =
            ["Stopped", "Started"].map(|role| format!("meta {parent} target-role {role}"));
        let disable = |actions| run(&stopped, Some(&started), actions);
        let away = |node| format!("location away {parent} -inf: {node}");
        let ban = |node, actions| run(&format!("add '{}'", away(node)), Some("delete away"), actions);
        let allow = |actions| Trigger {
            needs: Some(away("node2")),
            ..run("delete away", Some(&format!("add '{}'", away("node2"))), actions)
        };
        let mut triggers = match self.shape {
            Shape::Primitive | Shape::Group => {
                vec![ban("node1", "stop@node1 start@node2 start+monitor@node2")]
            }
            Shape::Migratable => {
                vec![ban(
                    "node1",
                    "migrate_to@node1 migrate_from@node2 stop@node1 migrate_from+monitor@node2",
                )]
            }
            Shape::Clone | Shape::Promotable => vec![
                ban("node2", "pre-stop@node1 pre-stop@node2 stop@node2 post-stop@node1"),
                allow("pre-start@node1 start@node2 post-start@node1 post-start@node2 start+monitor@node2"),
                add("probe@node2"),
            ],
        };
        if self.shape == Shape::Promotable {
            let actions = "pre-demote@node1 pre-demote@node2 demote@node1 post-demote@node1 post-demote@node2 \
                           pre-promote@node1 pre-promote@node2 promote@node2 post-promote@node1 post-promote@node2 \
                           promote+monitor@node2";
            triggers.push(run("score node2 1000 main", Some("score node2 200 main"), actions));
            triggers
                .push(ban("node1", "pre-demote@node2 demote@node1 stop@node1 post-stop@node2 promote@node2"));
        }
        // Pacemaker numbers the instances in the order in which the nodes have joined, and an ordered clone follows the numbers
        triggers.extend(match self.shape {
            _ if self.is_ordered => Vec::new(),
            // a reload of a promoted instance is an accepted difference
            Shape::Promotable => vec![
                add("start@node1 post-start@node2 pre-promote@node2 promote@node1 post-promote@node1"),
                restart("demote@node1 stop@node2 start@node1 promote@node1"),
                disable("pre-demote@node1 demote@node1 post-demote@node2 pre-stop@node2 stop@node1"),
            ],
            Shape::Clone => vec![
                add("start@node1 post-start@node2 start+monitor@node1"),
                restart("pre-stop@node1 stop@node2 start@node1 post-start@node1"),
                disable("pre-stop@node2 stop@node1"),
                reload,
            ],
            _ => vec![
                add("probe@node1 probe@node2 start@node1 start+monitor@node1"),
                restart("stop@node1 start@node1 start+monitor@node1"),
                run("becomes main stopped node1", None, "stop@node1"),
                disable("stop@node1"),
                reload,
            ],
        });
        triggers
    }

    fn events(&self, trigger: &Trigger, Action { op, node, .. }: Action) -> Vec<(&'static str, Event)> {
        let (base, parent) = (self.base(), self.parent);
        let delete = |id: &str| {
            let tests = ["id", "rsc", "with-rsc", "first", "then"].map(|name| format!("@{name}='{id}'"));
            format!("cibadmin --delete-all --force --xpath \"//configuration//*[{}]\"", tests.join(" or "))
        };
        let place = if self.has_cloned_base { node } else { "any" };
        let mut commands = vec![
            ("its parameter changes", "param main hard 3".to_owned()),
            ("a parameter of the base changes", "param base hard 2".to_owned()),
            ("it is disabled", format!("meta {parent} target-role Stopped")),
            ("the base is disabled", format!("meta {base} target-role Stopped")),
            ("it is banned from that node", format!("crm_resource -r {parent} --ban -N {node}")),
            ("that node goes into standby", format!("standby {node}")),
            ("the base fails", format!("becomes base stopped {place}")),
            ("the base is refreshed", "erase_history -r base --refresh".to_owned()),
            ("all failures are cleaned up", "erase_history --cleanup".to_owned()),
            (
                "an attribute bans it from that node",
                format!("attrd_updater -N {node} -n unfit -U 1; await has_attribute {node} unfit"),
            ),
            (
                "a resource is added",
                format!("add 'service new' 'prefer new' 'order before-new Mandatory: {parent} new'"),
            ),
            // erasing its history would abort the next transition at any point, and notifications would be repeated
            match self.notifies {
                true => ("the top is disabled", "meta top target-role Stopped".to_owned()),
                false => ("the top is deleted", delete("top")),
            },
            ("it is deleted", delete(parent)),
        ];
        commands.extend(trigger.undo.clone().map(|undo| ("the change is undone", undo)));
        if self.shape == Shape::Promotable {
            commands.push(("node3 gets the best score", "score node3 2000 main".to_owned()));
            commands.push(("a score changes without effect", "score node3 50 main".to_owned()));
        } else {
            commands.push(("its reloadable parameter changes", "param main soft 3".to_owned()));
            commands.push(("it is refreshed", "erase_history -r main --refresh".to_owned()));
        }
        if self.is_clone() {
            commands.push((
                "its third instance is declared failed",
                "crm_resource --fail -r main -N node3".to_owned(),
            ));
        } else {
            commands.push(("it is moved to node3", format!("crm_resource -r {parent} --move -N node3")));
            commands.push(("it is declared failed", format!("crm_resource --fail -r main -N {node}")));
        }
        commands.retain(|(_, command)| trigger.command.as_ref() != Some(command));
        let mut events: Vec<_> =
            commands.into_iter().map(|(title, command)| (title, Event::Command(command))).collect();
        // how a failed reload is listed is an accepted difference
        if op != "reload-agent" {
            events.extend([(); 3].map(|()| ("it fails", Event::ActionFails)));
        }
        events.push(("node3 joins", Event::Joins));
        events.push(("that node loses power", Event::LosesPower(node)));
        if self.is_clone() {
            events.push(("node3 shuts down", Event::Leaves));
            events.push(("node3 loses power", Event::LosesPower("node3")));
        }
        events
    }

    fn first_step(&self, trigger: &Trigger, event: &Event) -> String {
        let host = host(event);
        let mut lines = vec!["# the cluster is configured".to_owned()];
        match event {
            Event::Joins => lines.push("node3$ stop_manager".to_owned()),
            Event::Leaves => lines.push("node3$ resign".to_owned()),
            Event::LosesPower(node) => lines.push(format!("{node}$ resign\n{host}$ fencing; settle")),
            Event::Command(_) | Event::ActionFails => {}
        }
        lines.extend((self.shape == Shape::Promotable).then(|| format!("{host}$ scores main")));
        let mut statements = self.below.clone();
        statements.extend(trigger.command.iter().flat_map(|_| self.upper_statements()));
        statements.extend(trigger.needs.clone());
        lines.push(format!("{host}$ {}", add(&statements)));
        lines.join("\n")
    }

    fn upper_statements(&self) -> Vec<String> {
        [&self.above[..], &[format!("location unfit {} rule -inf: defined unfit", self.parent)]].concat()
    }

    /// The step in which the action is held, and the one in which it ends.
    fn interruption(&self, trigger: &Trigger, action: Action, title: &str, event: &Event) -> String {
        let (host, Action { op, node, after }) = (host(event), action);
        let call = format!("main {op} {node}");
        let hold = match event {
            Event::ActionFails => format!("once {call} 'pause; exit 1'"),
            _ => format!("hold {call}"),
        };
        let command = trigger.command.clone().unwrap_or_else(|| add(&self.upper_statements()));
        let begin = match after.map(|op| format!("main {op} {node}")) {
            // an earlier hook could catch the old recurring monitor
            Some(before) => format!("hold {before}; {command}\n held {before}; {hold}; release {before}"),
            None => format!("{hold}; {command}"),
        };
        // the rest of the transition gets as far as it can, so that the event always finds it at the same point
        let begin = format!("# during {op} on {node}, {title}\n{host}$ {begin}\n held {call}; sleep 3");
        let end = format!("# the action ends\n{host}$ release {call}");
        // a change of membership can end a later transition at any point
        let lists = "varies meta.notify_* in *";
        let lines = match event {
            Event::Command(command) => format!(" {command}; sleep 1\n{end}{}", self.order()),
            Event::ActionFails => format!("{end}{}", self.order()),
            Event::Joins => format!(
                "; Pacemaker 3 completes the join only after the transition\n\
                 node3$ start_manager; await shows 'Current DC: node'; [ $PEER = 3.0.0 ] || online node1 node2 node3; sleep 2\n\
                 {end}\n{lists}"
            ),
            Event::Leaves => {
                format!("node3$ signal TERM manager; sleep 2\n{end}\nnode3$ await has_ended manager")
            }
            // the action is lost with its node, so the recovery does not wait
            Event::LosesPower(lost) if *lost == node => {
                format!("off {lost}\n{host}$ await corosync_has 2; release {call}\n{lists}")
            }
            // Systole fences at once, and Pacemaker after the action
            Event::LosesPower(lost) => format!(
                "off {lost}\n{host}$ await corosync_has 2; sleep 2\nvaries calls F@*\n{end}\nvaries calls F@*\n{lists}"
            ),
        };
        format!("{begin}\n{lines}\n")
    }

    /// The line `ordered`, for resources whose actions do not run in parallel.
    fn order(&self) -> &'static str {
        match self.shape {
            _ if self.notifies => "\nordered main",
            Shape::Primitive | Shape::Group if !self.has_cloned_base => "\nordered base main",
            _ => "",
        }
    }
}

/// The node on which the story types its commands.
fn host(event: &Event) -> &'static str {
    if matches!(event, Event::LosesPower("node1")) { "node2" } else { "node1" }
}

fn add(statements: &[String]) -> String {
    format!("add '{}'", statements.join("' \\\n   '"))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn a_seed_gives_one_story() {
        assert!((1..=100).all(|seed| story(seed) == story(seed)));
        let body = |seed| story(seed).split_once('\n').unwrap().1.to_owned();
        assert!((1..=100).map(body).collect::<BTreeSet<_>>().len() > 95);
    }

    #[test]
    fn a_batch_can_be_read_and_holds_every_kind_of_action() {
        let folder = tempfile::tempdir().unwrap();
        write(folder.path(), 100).unwrap();
        let stories = super::super::stories_in(folder.path()).unwrap();
        assert_eq!((stories.len(), stories[6].name.as_str()), (100, "twin::generated-007"));
        for op in HELD {
            let title = format!("during {op} on ");
            assert!(stories.iter().any(|story| story.script.steps[1].title.starts_with(&title)), "{op}");
        }
        assert!(super::super::stories_in(&folder.path().join("answers")).is_err());
    }
}
