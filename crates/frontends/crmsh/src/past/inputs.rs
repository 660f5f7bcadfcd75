//! Saved inputs of plans, and the operations that are recorded in them.

use std::collections::BTreeMap;
use std::path::Path;

use commands::past::report::{File, Kind, Report};
use xml::{Document, NodeId};

use super::{Input, Past};

/// All inputs of the time that is looked at, the oldest first.
pub fn inputs(past: &Past) -> Vec<Input> {
    let report =
        past.report.clone().unwrap_or_else(|| Report::of_host(&[commands::place::node_paths().plans]));
    report.inputs().iter().filter(|input| past.covers(input.time)).cloned().collect()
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
    /// The timeout, or the agent's words.
    pub reason: String,
}

/// Operations that are recorded in the status of some documents, each once, the oldest first. One without a time gets that of the
/// first document that has it.
pub fn deeds(documents: impl IntoIterator<Item = (i64, Document)>) -> Vec<Deed> {
    let mut found: BTreeMap<Deed, i64> = BTreeMap::new();
    for (time, document) in documents {
        let Some(status) = document.child(document.root(), "status") else { continue };
        for state in document.children(status) {
            let node = document.attribute(state, "uname").unwrap_or_default();
            let operations = document.descendants(state).filter(|one| document.name(*one) == "lrm_rsc_op");
            operations
                .filter_map(|operation| deed(&document, operation, node))
                .for_each(|it| _ = found.entry(it).or_insert(time));
        }
    }
    let mut all = Vec::from_iter(
        found.into_iter().map(|(it, first)| Deed { time: if it.time == 0 { first } else { it.time }, ..it }),
    );
    all.sort();
    all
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
        time: attribute("last-rc-change").and_then(|it| it.parse().ok()).unwrap_or_default(),
        node: node.to_owned(),
        resource: resource.to_owned(),
        operation,
        code: attribute("rc-code").unwrap_or_default().to_owned(),
        reason: if attribute("op-status") == Some("2") {
            "timed out"
        } else {
            attribute("exit-reason").unwrap_or_default()
        }
        .to_owned(),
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
        input.name == word || number == Some(word) || input.file.path().as_os_str() == word
    };
    let file = Path::new(word);
    match all.iter().rev().find(is_meant) {
        Some(input) => Ok(input.clone()),
        None if file.is_file() => Ok(Input {
            time: 0,
            name: file.file_stem().unwrap_or_default().to_string_lossy().into_owned(),
            file: File::on_disk(file, Kind::Input),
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
        let deeds = deeds([(0, document.clone()), (0, document)]);
        let told: Vec<(i64, &str, &str)> =
            deeds.iter().map(|deed| (deed.time, &*deed.operation, &*deed.code)).collect();
        assert_eq!(told, [(90, "monitor every 10000ms", "7"), (100, "start", "0")]);
    }
}
