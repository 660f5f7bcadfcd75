//! Saved inputs of plans, and the operations that are recorded in them.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use xml::{Document, NodeId};

use super::Past;

/// One saved input.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Input {
    /// Seconds since 1970.
    pub time: i64,
    /// `pe-input-12`.
    pub name: String,
    pub path: PathBuf,
}

impl Input {
    pub fn number(&self) -> Option<u64> {
        self.name.rsplit('-').next()?.parse().ok()
    }
}

/// All inputs of the time that is looked at, the oldest first.
pub fn inputs(past: &Past) -> Vec<Input> {
    let mut found = Vec::new();
    let folder = past.report.clone().unwrap_or_else(|| commands::place::node_paths().plans);
    collect(&folder, 4, &mut found);
    found.retain(|input| past.covers(input.time));
    found.sort_by_key(|input| (input.time, input.number()));
    found
}

/// Reports keep them in folders of their nodes.
fn collect(folder: &Path, depth: usize, found: &mut Vec<Input>) {
    for entry in std::fs::read_dir(folder).into_iter().flatten().flatten() {
        let path = entry.path();
        let name = entry.file_name().to_string_lossy().into_owned();
        if path.is_dir() && depth > 0 {
            collect(&path, depth - 1, found);
        } else if name.starts_with("pe-")
            && [".bz2", ".raw", ".xml", ".gz"].iter().any(|end| name.ends_with(end))
        {
            let written = entry.metadata().and_then(|metadata| metadata.modified());
            let since = written.ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok());
            let time = since.and_then(|since| i64::try_from(since.as_secs()).ok()).unwrap_or_default();
            let name = name.split('.').next().unwrap_or_default().to_owned();
            found.push(Input { time, name, path });
        }
    }
}

pub fn read(input: &Input) -> Result<Document, String> {
    let text = commands::text_file::read(&input.path)
        .map_err(|error| format!("{}: {error}", input.path.display()))?;
    Document::parse(&text).map_err(|error| format!("{}: {error}", input.path.display()))
}

/// An operation that ended.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Deed {
    pub time: i64,
    pub node: String,
    /// Orders the operations of one node within a second.
    pub call: i64,
    pub resource: String,
    /// `start`, or `monitor` with its interval.
    pub operation: String,
    pub code: String,
}

/// Operations that are recorded in the status of some documents, each once, the oldest first.
pub fn deeds<'a>(documents: impl IntoIterator<Item = &'a Document>) -> Vec<Deed> {
    let mut found: BTreeSet<Deed> = BTreeSet::new();
    for document in documents {
        let Some(status) = document.child(document.root(), "status") else { continue };
        for state in document.children(status) {
            let node = document.attribute(state, "uname").unwrap_or_default();
            let operations = document.descendants(state).filter(|one| document.name(*one) == "lrm_rsc_op");
            found.extend(operations.filter_map(|operation| deed(document, operation, node)));
        }
    }
    found.into_iter().collect()
}

fn deed(document: &Document, operation: NodeId, node: &str) -> Option<Deed> {
    let attribute = |name: &str| document.attribute(operation, name);
    let resource = document.parent(operation).and_then(|resource| document.attribute(resource, "id"))?;
    let interval = attribute("interval").filter(|interval| *interval != "0");
    // one that is pending has not ended
    let name = attribute("operation").filter(|_| attribute("op-status") != Some("-1"))?;
    let operation = interval.map_or(name.to_owned(), |interval| format!("{name} every {interval}ms"));
    Some(Deed {
        call: attribute("call-id").and_then(|it| it.parse().ok()).unwrap_or_default(),
        time: attribute("last-rc-change")?.parse().ok()?,
        node: node.to_owned(),
        resource: resource.to_owned(),
        operation,
        code: attribute("rc-code").unwrap_or_default().to_owned(),
    })
}

/// An input by its name, its number, its path, or how many it is before the latest (`-1`).
pub fn find(past: &Past, word: &str) -> Result<Input, String> {
    let all = inputs(past);
    let back = word.parse::<i64>().ok().filter(|number| *number <= 0).map(i64::unsigned_abs);
    let back = back.and_then(|back| usize::try_from(back).ok());
    if let Some(input) = back.and_then(|back| all.iter().rev().nth(back)) {
        return Ok(input.clone());
    }
    let is_meant = |input: &&Input| {
        let number = input.name.rsplit('-').next();
        input.name == word || number == Some(word) || input.path.as_os_str() == word
    };
    let file = Path::new(word);
    match all.iter().rev().find(is_meant) {
        Some(input) => Ok(input.clone()),
        None if file.is_file() => Ok(Input {
            time: 0,
            name: file.file_stem().unwrap_or_default().to_string_lossy().into_owned(),
            path: file.to_owned(),
        }),
        None => Err(format!("there is no scheduler input '{word}'; 'history transitions' lists them")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_operation_that_stands_in_two_inputs_happened_once() {
        let text = "<cib><status><node_state uname='ant'><lrm><lrm_resources><lrm_resource id='a'>\
                    <lrm_rsc_op operation='start' call-id='5' rc-code='0' interval='0' last-rc-change='100'/>\
                    <lrm_rsc_op operation='monitor' call-id='6' rc-code='7' interval='10000' last-rc-change='90'/>\
                    </lrm_resource></lrm_resources></lrm></node_state></status></cib>";
        let document = Document::parse(text).unwrap();
        let deeds = deeds([&document, &document]);
        let told: Vec<(i64, &str, &str)> =
            deeds.iter().map(|deed| (deed.time, &*deed.operation, &*deed.code)).collect();
        assert_eq!(told, [(90, "monitor every 10000ms", "7"), (100, "start", "0")]);
    }
}
