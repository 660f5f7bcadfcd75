//! Reads what `twin/recorder` has written: one record when a call begins, and one when it ends.

use std::collections::{BTreeMap, HashMap};
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

pub type Fields = BTreeMap<String, String>;

/// The actions after which a monitor's result is news again.
pub const CHANGES: [&str; 8] =
    ["start", "stop", "promote", "demote", "probe", "reload", "reload-agent", "migrate_to"];

#[derive(Debug, Clone, Default)]
pub struct Call {
    pub kind: String,
    pub node: String,
    pub name: String,
    pub op: String,
    /// `env.NAME`, `process.NAME` and `stdin.NAME`.
    pub fields: Fields,
    pub time: f64,
    /// The number of its first record. Records are in the order of time.
    pub begun: usize,
    /// `None` if it was killed, or still runs.
    pub end: Option<End>,
    /// A recurring monitor with the same input and result as the one before.
    pub is_repeat: bool,
}

#[derive(Debug, Clone, Default)]
pub struct End {
    pub code: String,
    /// The output of the hook's `say`.
    pub said: String,
    pub time: f64,
    pub record: usize,
}

impl Call {
    pub fn field(&self, name: &str) -> &str {
        self.fields.get(name).map_or("", String::as_str)
    }

    pub fn interval(&self) -> &str {
        self.field("env.OCF_RESKEY_CRM_meta_interval")
    }

    fn repeats(&self, other: &Call) -> bool {
        let result = |call: &Call| call.end.clone().map(|end| (end.code, end.said));
        self.fields == other.fields && result(self) == result(other)
    }
}

pub struct Calls {
    pub all: Vec<Call>,
    file: File,
    unread: Vec<u8>,
    records: usize,
    open: HashMap<String, usize>,
    /// By node and resource: the last monitor of each interval.
    monitors: HashMap<(String, String), HashMap<String, usize>>,
}

impl Calls {
    pub fn open(path: &Path) -> io::Result<Calls> {
        let (open, monitors) = Default::default();
        Ok(Calls { all: Vec::new(), file: File::open(path)?, unread: Vec::new(), records: 0, open, monitors })
    }

    /// Reads the new records. True if there was anything but a repeated monitor.
    pub fn read(&mut self) -> io::Result<bool> {
        self.file.read_to_end(&mut self.unread)?;
        let complete = self.unread.iter().rposition(|byte| *byte == 0x1e).map_or(0, |last| last + 1);
        let bytes: Vec<u8> = self.unread.drain(..complete).collect();
        let mut has_news = false;
        for record in String::from_utf8_lossy(&bytes).split_terminator('\x1e') {
            let words: Vec<&str> = record.split('\x1f').collect();
            let fields: Fields = words
                .as_chunks()
                .0
                .iter()
                .map(|&[name, value]| (name.to_owned(), value.to_owned()))
                .collect();
            self.records += 1;
            has_news |= if fields.contains_key("rc") { self.end(fields) } else { self.begin(fields) };
        }
        Ok(has_news)
    }

    fn begin(&mut self, mut fields: Fields) -> bool {
        let [id, time, kind, node, name, op] =
            ["id", "time", "kind", "node", "name", "op"].map(|key| fields.remove(key).unwrap_or_default());
        if CHANGES.contains(&op.as_str()) {
            self.monitors.remove(&(node.clone(), name.clone()));
        }
        let (is_news, time, begun) = (op != "monitor", time.parse().unwrap_or_default(), self.records);
        self.open.insert(id, self.all.len());
        self.all.push(Call { kind, node, name, op, fields, time, begun, end: None, is_repeat: false });
        is_news
    }

    fn end(&mut self, mut fields: Fields) -> bool {
        let [id, time, code, said] =
            ["id", "time", "rc", "said"].map(|key| fields.remove(key).unwrap_or_default());
        let Some(index) = self.open.remove(&id) else { return false };
        self.all[index].end =
            Some(End { code, said, time: time.parse().unwrap_or_default(), record: self.records });
        let call = &self.all[index];
        if call.op == "monitor" {
            let known = self.monitors.entry((call.node.clone(), call.name.clone())).or_default();
            let last = known.insert(call.interval().to_owned(), index);
            self.all[index].is_repeat = last.is_some_and(|last| call.repeats(&self.all[last]));
        }
        !self.all[index].is_repeat
    }
}
