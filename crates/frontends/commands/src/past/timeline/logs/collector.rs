//! Keeps the messages of log lines as they stream by, and the signs of life that the other lines give.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::path::PathBuf;
use std::rc::Rc;

use super::MAX_HOSTS;
use crate::past::log::{Level, Line, Stamp};
use crate::past::messages::hints::Hints;
use crate::past::messages::{self, Message};
use crate::past::newest::Newest;
use crate::past::pattern::Program;

pub(super) const MAX_MESSAGES: usize = 200_000;

/// A longer line has no known message, in bytes.
const MAX_LINE: usize = 1024;

/// A host writes nothing for at least so many milliseconds while it reboots.
const SILENCE: u64 = 5000;

/// A joining node learns all attributes within so many milliseconds, and logs them as new.
const SYNC: u64 = 2000;

pub(super) struct Logged {
    pub host: Rc<str>,
    pub message: Message,
    /// Of a mark for a boot: the line before it.
    pub previous: Option<Box<Stamp>>,
    /// Equal for the copies of one line in several files.
    pub hash: u64,
    /// Of these copies, the least has the best time and the most details.
    pub source: (bool, bool, usize),
    /// How often its host's time has gone back in the file, as it does where an excerpt is repeated.
    pub pass: u32,
}

/// What one host has written to the current file.
struct Writer {
    host: Rc<str>,
    last: Stamp,
    before_silence: Option<Stamp>,
    last_of_pacemaker: Option<Stamp>,
    last_of_others: Option<Stamp>,
    last_join_ms: u64,
    pass: u32,
    /// The time of its last known message, and the hash of that text.
    last_message: Option<(Stamp, u64)>,
}

pub(super) struct Collector {
    kept: Newest<Logged>,
    hints: Hints,
    /// The path and the number of the current file.
    file: (PathBuf, usize),
    writers: BTreeMap<Rc<str>, Writer>,
}

impl Collector {
    pub fn new() -> Collector {
        Collector {
            kept: Newest::new(MAX_MESSAGES),
            hints: Hints::default(),
            file: Default::default(),
            writers: BTreeMap::new(),
        }
    }

    /// Whether the line has a known message.
    pub fn read(&mut self, line: &Line<'_>) -> bool {
        if line.file.path().as_os_str() != self.file.0.as_os_str() {
            self.end_file();
            self.file = (line.file.path().to_owned(), self.file.1 + 1);
        }
        if !self.writers.contains_key(line.host) && self.writers.len() < MAX_HOSTS {
            self.writers.insert(line.host.into(), Writer::new(line));
        }
        let Some(writer) = self.writers.get_mut(line.host) else { return false };
        let program = Program::of(line.program);
        let is_readable = line.message.len() <= MAX_LINE && line.level != Some(Level::Debug);
        let message = program.filter(|_| is_readable).and_then(|it| Message::read(it, line.message));
        writer.note(line, program, message.as_ref(), &mut self.kept);
        let Some(mut message) = message else { return false };
        if let Message::Result(it) = &mut message {
            it.note_date(line.text);
        }
        self.hints.read(&message, line.message);
        let (hasher, kind) = (BuildHasherDefault::<DefaultHasher>::new(), std::mem::discriminant(&message));
        let this = (line.stamp, hasher.hash_one((kind, line.message)));
        let is_doubled = writer.last_message.replace(this) == Some(this);
        let is_hint = matches!(message, Message::Notified(_) | Message::Device(_));
        if !is_doubled && !is_hint && !writer.is_sync(line, &message) {
            let text = Vec::from_iter(messages::split(line.message).0.split_whitespace());
            let hash = hasher.hash_one((kind, text));
            let source = (!line.stamp.has_fraction(), line.function.is_empty(), self.file.1);
            self.kept.push(
                line.stamp,
                Logged {
                    host: writer.host.clone(),
                    previous: None,
                    message,
                    hash,
                    source,
                    pass: writer.pass,
                },
            );
        }
        true
    }

    pub fn finish(mut self) -> (Newest<Logged>, Hints) {
        self.end_file();
        (self.kept, self.hints)
    }

    fn end_file(&mut self) {
        for mut writer in std::mem::take(&mut self.writers).into_values() {
            writer.end_run(&mut self.kept);
            writer.keep(Some(writer.last), Message::HostAlive, &mut self.kept);
        }
    }
}

impl Writer {
    fn new(line: &Line<'_>) -> Writer {
        let host = line.host.into();
        Writer {
            host,
            last: line.stamp,
            before_silence: None,
            last_of_pacemaker: None,
            last_of_others: None,
            last_join_ms: 0,
            pass: 0,
            last_message: None,
        }
    }

    fn note(
        &mut self,
        line: &Line<'_>,
        program: Option<Program>,
        message: Option<&Message>,
        kept: &mut Newest<Logged>,
    ) {
        let silent_ms = line.stamp.approximate_ms().saturating_sub(self.last.approximate_ms());
        // before a file's first line, the mark does not say when the boot was
        let has_mark = line.follows_boot && line.stamp != self.last;
        if silent_ms >= SILENCE || has_mark {
            self.before_silence = Some(self.last);
        }
        if line.follows_boot || matches!(message, Some(Message::Booted { .. })) {
            self.end_run(kept);
            self.keep(self.before_silence, Message::HostAlive, kept);
        }
        if has_mark {
            let (message, previous) = (Message::Booted { within_ms: 0 }, Some(Box::new(self.last)));
            kept.push(
                line.stamp,
                Logged {
                    host: self.host.clone(),
                    message,
                    previous,
                    hash: 0,
                    source: Default::default(),
                    pass: 0,
                },
            );
        }
        match message {
            Some(Message::Started | Message::CorosyncStarted) => self.end_run(kept),
            Some(Message::Member(_)) => self.last_join_ms = line.stamp.approximate_ms(),
            _ => {}
        }
        match program {
            Some(Program::Corosync) => self.last_of_others = Some(line.stamp),
            Some(Program::Pacemakerd) if line.level >= Some(Level::Error) => {
                self.last_of_others = Some(line.stamp)
            }
            // it writes some lines before it announces its start
            Some(Program::Pacemakerd | Program::Pacemaker) => {}
            Some(it) if it.is_pacemaker() => {
                let is_first = self.last_of_pacemaker.replace(line.stamp).is_none();
                self.keep(is_first.then_some(line.stamp), Message::PacemakerAlive, kept);
            }
            _ => {}
        }
        self.pass += u32::from(line.stamp.approximate_ms() < self.last.approximate_ms());
        self.last = line.stamp;
    }

    fn end_run(&mut self, kept: &mut Newest<Logged>) {
        let (pacemaker, others) = (self.last_of_pacemaker.take(), self.last_of_others.take());
        self.keep(pacemaker, Message::PacemakerAlive, kept);
        self.keep(others, Message::HostAlive, kept);
    }

    fn keep(&self, stamp: Option<Stamp>, message: Message, kept: &mut Newest<Logged>) {
        if let Some(stamp) = stamp {
            kept.push(
                stamp,
                Logged {
                    host: self.host.clone(),
                    previous: None,
                    message,
                    hash: 0,
                    source: Default::default(),
                    pass: 0,
                },
            );
        }
    }

    fn is_sync(&self, line: &Line<'_>, message: &Message) -> bool {
        matches!(message, Message::Attribute { before: Some(before), .. } if before.is_empty())
            && line.stamp.approximate_ms().abs_diff(self.last_join_ms) <= SYNC
    }
}
