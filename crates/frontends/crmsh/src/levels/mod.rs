//! The levels of the shell, each a table of its commands.

mod cib;
mod cibstatus;
mod cluster;
mod configure;
mod corosync;
mod history;
mod maintenance;
mod node;
mod options;
mod ra;
mod resource;
mod root;
mod sbd;
mod script;
mod site;
mod template;

use commands::Effect;
use commands::effect::Declared;

use crate::shell::{Done, Given, Shell, Trouble};

/// One command of a level.
pub struct Command {
    pub name: &'static str,
    pub effect: Effect,
    /// Older or shorter names.
    pub other: &'static [&'static str],
    /// What may follow, as the help shows it; completion reads it as well.
    pub words: &'static str,
    /// How many words must follow.
    pub least: usize,
    pub about: &'static str,
    pub(crate) run: fn(&mut Shell, &Given<'_>) -> Done,
    /// A statement of the configure language.
    pub is_object: bool,
    /// A command of crmsh that this shell does not carry out.
    is_refused: bool,
}

const fn command(
    name: &'static str,
    effect: Effect,
    other: &'static [&'static str],
    words: &'static str,
    least: usize,
    about: &'static str,
    run: fn(&mut Shell, &Given<'_>) -> Done,
) -> Command {
    Command { name, effect, other, words, least, about, run, is_object: false, is_refused: false }
}

impl Command {
    /// How many words may follow.
    pub fn most(&self) -> usize {
        if self.is_object || self.words.contains(['…', '=']) {
            return usize::MAX;
        }
        // alternatives hold no more words than the longest of them
        self.words.split(" | ").map(|words| words.split_whitespace().count()).max().unwrap_or(0)
    }
}

/// How a tool's exit code ends a command; the tool has said the rest.
pub(crate) fn ended(code: u8) -> Done {
    if code == 0 { Ok(()) } else { Err(Trouble::told()) }
}

/// A level: a name to type, and what is there.
#[derive(Clone, Copy)]
pub struct Level {
    pub name: &'static str,
    pub about: &'static str,
    pub commands: &'static [Command],
    pub below: &'static [Level],
}

const fn level(name: &'static str, about: &'static str, commands: &'static [Command]) -> Level {
    Level { name, about, commands, below: &[] }
}

pub const ROOT: Level = Level { name: "", about: "", commands: root::COMMANDS, below: LEVELS };

const LEVELS: &[Level] = &[
    Level {
        name: "configure",
        about: "the configuration as text",
        commands: configure::COMMANDS,
        below: &[RA, CIB, CIB_STATUS, HISTORY, ASSIST, TEMPLATE],
    },
    level("resource", "start, stop and move resources", resource::COMMANDS),
    level("node", "nodes and their attributes", node::COMMANDS),
    level("cluster", "hosts and their cluster services", cluster::COMMANDS),
    CIB,
    CIB_STATUS,
    RA,
    Level { name: "site", about: "tickets", commands: &[], below: &[TICKET] },
    level("maintenance", "maintenance mode", maintenance::COMMANDS),
    HISTORY,
    level("script", "wizards for common services", script::COMMANDS),
    Level {
        name: "corosync",
        about: "configuration of the messaging layer",
        commands: corosync::COMMANDS,
        below: &[LINK],
    },
    level("sbd", "fencing by watchdog or shared disk", sbd::COMMANDS),
    level("options", "settings of this shell", options::COMMANDS),
];
const RA: Level = level("ra", "agents", ra::COMMANDS);
const CIB: Level =
    Level { name: "cib", about: "shadow copies", commands: cib::COMMANDS, below: &[CIB_STATUS] };
const CIB_STATUS: Level = level("cibstatus", "simulate changes of the cluster status", cibstatus::COMMANDS);
const LINK: Level = level("link", "networks between the nodes", corosync::links::COMMANDS);
const TICKET: Level = level("ticket", "tickets", site::TICKET);
const HISTORY: Level = level("history", "past events, from logs and transitions", history::COMMANDS);
const TEMPLATE: Level = level("template", "drafts made by wizards", template::COMMANDS);
const ASSIST: Level = level("assist", "constraints that take more than one object", configure::ASSIST);

/// Where a word leads.
pub enum Step {
    Below(Level),
    Up,
    Leave,
    Command(&'static Command),
    Unknown,
}

/// Words that every level takes.
const MOVES: [(&str, Move); 7] = [
    ("up", Move::Up),
    ("end", Move::Up),
    ("back", Move::Up),
    ("cd", Move::Up),
    ("quit", Move::Leave),
    ("bye", Move::Leave),
    ("exit", Move::Leave),
];

#[derive(Clone, Copy)]
enum Move {
    Up,
    Leave,
}

impl Level {
    /// What a word means here: a name, a beginning that only one name has, or letters of only one name in their order.
    pub fn step(&self, word: &str) -> Step {
        let plain = |name: &str| name.replace('_', "-").to_lowercase();
        let word = if word == ".." { "up".to_owned() } else { plain(word) };
        let names: Vec<(String, usize)> =
            self.names().into_iter().enumerate().map(|(index, (name, _))| (plain(name), index)).collect();
        let only = |fits: &dyn Fn(&str) -> bool| {
            let mut fitting = names.iter().filter(|(name, _)| fits(name)).map(|(_, index)| *index);
            fitting.next().filter(|_| fitting.next().is_none())
        };
        let exact = names.iter().find(|(name, _)| *name == word).map(|(_, index)| *index);
        let found = exact
            .or_else(|| only(&|name| name.starts_with(&word)))
            .or_else(|| only(&|name| has_letters(name, &word)));
        match found.and_then(|index| self.names().into_iter().nth(index)) {
            Some((_, step)) => step,
            None => Step::Unknown,
        }
    }

    /// The declaration that these words lead to. A level without a command reads a script, of which each line is checked
    /// when it runs.
    pub fn declared(&self, words: &[String]) -> Declared {
        match words.split_first().map(|(word, rest)| (self.step(word), rest)) {
            Some((Step::Below(level), rest)) => level.declared(rest),
            Some((Step::Command(command), _)) => self.declaration(command.name, command.effect),
            _ if self.commands.iter().any(|it| it.effect.has_preview()) => {
                self.declaration("", Effect::ActsOnCluster)
            }
            _ => self.declaration("", Effect::Local),
        }
    }

    pub(crate) fn declaration(&self, command: &str, effect: Effect) -> Declared {
        let words: Vec<&str> = ["crm", self.name, command].into_iter().filter(|it| !it.is_empty()).collect();
        Declared { name: words.join(" "), effect }
    }

    /// All that can be typed here, with where it leads.
    fn names(&self) -> Vec<(&'static str, Step)> {
        let mut names: Vec<(&'static str, Step)> =
            self.below.iter().map(|level| (level.name, Step::Below(*level))).collect();
        for command in self.commands.iter().chain([&root::HELP, &root::LIST]) {
            names.push((command.name, Step::Command(command)));
            names.extend(command.other.iter().map(|name| (*name, Step::Command(command))));
        }
        names.extend(MOVES.iter().map(|(name, to)| match to {
            Move::Up => (*name, Step::Up),
            Move::Leave => (*name, Step::Leave),
        }));
        // nothing is above the outermost level
        names.retain(|(_, step)| !self.name.is_empty() || !matches!(step, Step::Up));
        names
    }

    /// Names for somebody who looks for one, sorted.
    pub fn offered(&self) -> Vec<&'static str> {
        let commands = self.commands.iter().map(|command| command.name).filter(|name| !name.starts_with('_'));
        let names = self.below.iter().map(|level| level.name).chain(commands);
        let mut names: Vec<&str> = names.chain(["cd", "help", "ls", "quit"]).collect();
        if !self.name.is_empty() {
            names.push("up");
        }
        names.sort_unstable();
        names
    }

    /// `; did you mean …?` for a word that is nearly a command.
    pub fn near(&self, word: &str) -> String {
        let names = self.offered().into_iter();
        let most = (word.len() / 3).min(2);
        let close = names.filter(|name| strsim::damerau_levenshtein(name, word) <= most);
        let best = close.min_by_key(|name| strsim::damerau_levenshtein(name, word));
        best.map(|name| format!("; did you mean '{name}'?")).unwrap_or_default()
    }

    /// What stands before the names of its commands in messages.
    pub fn prefix(&self) -> String {
        match self.name {
            "" => String::new(),
            "assist" => "configure.assist.".to_owned(),
            name => format!("{name}."),
        }
    }
}

/// Whether a name begins with the first letter and has the others behind it, in their order.
fn has_letters(name: &str, letters: &str) -> bool {
    let mut rest = name.chars();
    !letters.is_empty()
        && name.chars().next() == letters.chars().next()
        && letters.chars().all(|letter| rest.any(|next| next == letter))
}

/// One line of usage.
pub fn usage(level: Level, command: &Command) -> String {
    let words = [level.name, command.name, command.words];
    let words: Vec<&str> = words.into_iter().filter(|word| !word.is_empty()).collect();
    format!("{}   {}", words.join(" "), command.about)
}

/// `instead` says why, and what to use.
const fn refused(name: &'static str, instead: &'static str) -> Command {
    let refusal =
        command(name, Effect::Reads, &[], "…", 0, instead, |_, given| Err(Trouble::new(given.about())));
    Command { is_refused: true, ..refusal }
}

/// Command lines without the word `crm`.
const EXAMPLES: &str = include_str!("examples.txt");

/// The usage with examples.
pub fn described(level: Level, command: &Command) -> String {
    let own = format!("{} {} ", level.name, command.name);
    let is_own = |line: &&str| {
        let below = line.split_once(' ').map(|(_, below)| below).filter(|_| !level.name.is_empty());
        below.into_iter().chain([*line]).any(|text| format!("{text} ").starts_with(own.trim_start()))
    };
    let mut examples: Vec<&str> = EXAMPLES.lines().filter(is_own).collect();
    let is_outermost = level.name.is_empty() || LEVELS.iter().any(|known| known.name == level.name);
    if examples.is_empty() && is_outermost && command.least == 0 && !command.is_object && !command.is_refused
    {
        examples.push(own.trim());
    }
    let examples = examples.into_iter().map(|line| format!("\nExample: crm {line}"));
    std::iter::once(usage(level, command)).chain(examples).collect()
}

/// What a level offers.
pub fn help(level: Level) -> String {
    let mut text = String::new();
    let mut line = |name: &str, words: &str, about: &str| {
        text.push_str(&format!("  {:<44} {about}\n", format!("{name} {words}").trim_end()));
    };
    level.below.iter().for_each(|below| line(below.name, "", below.about));
    level.commands.iter().for_each(|command| line(command.name, command.words, command.about));
    line("up", "", "back to the level above");
    line("quit", "", "leave the shell");
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    fn name(level: Level, word: &str) -> &'static str {
        match level.step(word) {
            Step::Below(level) => level.name,
            Step::Command(command) => command.name,
            Step::Up => "(up)",
            Step::Leave => "(leave)",
            Step::Unknown => "(unknown)",
        }
    }

    #[test]
    fn examples_are_commands_with_as_many_words_as_they_take() {
        for line in EXAMPLES.lines() {
            let statements = language::statements(line).unwrap();
            let (mut level, mut words) = (ROOT, statements[0].words.iter());
            let command = loop {
                match level.step(&words.next().expect(line).text) {
                    Step::Below(below) => level = below,
                    Step::Command(command) => break command,
                    _ => panic!("{line}"),
                }
            };
            assert!((command.least..=command.most()).contains(&words.len()), "{line}");
            assert!(described(level, command).contains(line), "{line}");
        }
    }

    #[test]
    fn every_command_has_an_example() {
        fn without(level: Level) -> Vec<String> {
            let own = level.commands.iter().filter(|command| !command.is_refused);
            let own = own.map(|command| described(level, command)).filter(|text| !text.contains("Example: "));
            own.chain(level.below.iter().copied().flat_map(without)).collect()
        }
        assert_eq!(without(ROOT), [""; 0]);
    }

    #[test]
    fn every_name_of_every_command_leads_to_its_effect() {
        let mut open = vec![(Vec::new(), ROOT)];
        while let Some((path, level)) = open.pop() {
            let with = |word: &str| [&path[..], &[word.to_owned()]].concat();
            for command in level.commands {
                for name in command.other.iter().chain([&command.name]) {
                    assert_eq!(ROOT.declared(&with(name)).effect, command.effect, "{path:?} {name}");
                }
            }
            open.extend(level.below.iter().map(|below| (with(below.name), *below)));
        }
    }

    #[test]
    fn words_may_be_short_or_old() {
        assert_eq!(name(ROOT, "conf"), "configure");
        assert_eq!(name(ROOT, "cfg"), "configure");
        assert_eq!(name(ROOT, "res"), "resource");
        assert_eq!(name(ROOT, "c"), "(unknown)");
        let Step::Below(resource) = ROOT.step("resource") else { panic!() };
        assert_eq!(name(resource, "migrate"), "move");
        assert_eq!(name(resource, "st"), "(unknown)");
        assert_eq!(name(resource, ".."), "(up)");
        let Step::Below(configure) = ROOT.step("configure") else { panic!() };
        assert_eq!(name(configure, "validate_all"), "validate-all");
        assert_eq!(name(configure, "rsctmpl"), "rsc_template");
    }
}
