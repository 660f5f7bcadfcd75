//! Recognises a file by its beginning.

use super::{supportconfig, text};
use crate::past::log;

/// Bytes that are looked at, after decompression.
pub(super) const HEAD: u64 = 64 << 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Log,
    /// Systole's, as lines of JSON.
    Events,
    /// Of the scheduler.
    Input,
    Cib,
    CorosyncConf,
    /// `changes.json` of Systole's `crm_report`.
    Changes,
    /// `report.summary`.
    Notes,
}

pub(super) enum Content {
    File(Kind),
    Archive,
    /// A file of supportconfig, which has many others in it.
    Sections,
    /// It would be of use in another form. The text says which.
    Unusable(&'static str),
    Other,
}

const BINARY_JOURNAL: &str = "it is a binary journal: convert it with 'journalctl -o short-iso --file FILE'";
const NO_TIMES: &str = "its lines have no date and time in a known format: try 'journalctl -o short-iso'";

/// These are not opened to be recognised: thousands of compressed inputs would be unpacked twice.
pub(super) fn by_name(name: &str) -> Option<Kind> {
    let (stem, ending) = name.split_once('.')?;
    let is_numbered = stem.starts_with("pe-") && stem.rsplit('-').next()?.parse::<u64>().is_ok();
    match name {
        "changes.json" => Some(Kind::Changes),
        "report.summary" => Some(Kind::Notes),
        "events.jsonl" | "events.1.jsonl" => Some(Kind::Events),
        _ => (is_numbered && ["bz2", "raw", "xml", "gz"].contains(&ending)).then_some(Kind::Input),
    }
}

/// Whether a user would expect this file to be read, and so has to be told if it is not.
pub(super) fn sounds_like_log(name: &str) -> bool {
    let is_of_cluster = ["pacemaker", "corosync", "systole", "cluster", "journal", "ha-"];
    is_of_cluster.iter().any(|it| name.starts_with(it))
        && (name.contains(".log") || name.contains("-log"))
        && !name.ends_with(".info")
        || matches!(name.split(['.', '-']).next(), Some("messages" | "syslog")) && !name.contains("conf")
}

/// Whether a folder or archive with this file counts as a report, whatever the file contains. Scripts depend on the exit code
/// that follows from these names, so the list may only grow.
pub(super) fn is_record_name(name: &str) -> bool {
    ["pe-", "cib", "journalctl", "messages", "syslog"].iter().any(|it| name.starts_with(it))
        || [".jsonl", "-log.txt"].iter().any(|it| name.ends_with(it))
        || name.contains(".log") && !name.ends_with(".info")
}

/// `is_named`: the user has named this file, and not a folder or archive that has it.
pub(super) fn recognise(name: &str, head: &[u8], is_named: bool) -> Content {
    if crate::archive::is_tar(head) {
        return Content::Archive;
    }
    if head.starts_with(b"LPKSHHRH") {
        return Content::Unusable(BINARY_JOURNAL);
    }
    // core files have lines of logs in them, and the two others are extracts of the logs beside them
    if head.starts_with(b"\x7fELF") || !is_named && matches!(name, "analysis.txt" | "events.txt") {
        return Content::Other;
    }
    let text = text::decode(head);
    let is_event = |line: &str| line.starts_with('{') && serde_json::from_str::<api::Event>(line).is_ok();
    let is_totem = |line: &str| line.trim_start().strip_prefix("totem").is_some_and(|it| it.trim() == "{");
    Content::File(match cib_tag(&text) {
        Some(_) if name.starts_with("pe-") => Kind::Input,
        Some(tag)
            if tag.contains("execution-date") && !name.starts_with("cib") && !name.starts_with("shadow.") =>
        {
            Kind::Input
        }
        Some(_) => Kind::Cib,
        None if text.lines().take(20).any(supportconfig::is_mark) => return Content::Sections,
        None if text.lines().take(20).any(is_event) => Kind::Events,
        None if log::is_log(&text) => Kind::Log,
        None if text.lines().any(is_totem) => Kind::CorosyncConf,
        None if is_named && ["notice: ", "warning: ", "[TOTEM ]"].iter().any(|it| text.contains(it)) => {
            return Content::Unusable(NO_TIMES);
        }
        // its first lines may be further on: rotation by copying can leave zeros
        None if sounds_like_log(name) && head.len() as u64 >= HEAD => Kind::Log,
        None if sounds_like_log(name) && text.contains("notice: ") => return Content::Unusable(NO_TIMES),
        None => return Content::Other,
    })
}

/// The attributes of the first element, if that is `<cib>`.
fn cib_tag(text: &str) -> Option<&str> {
    let mut rest = text.trim_start();
    while rest.starts_with("<?") || rest.starts_with("<!") {
        rest = rest.split_once(if rest.starts_with("<!--") { "-->" } else { ">" })?.1.trim_start();
    }
    let tag = rest.strip_prefix("<cib")?.split('>').next()?;
    tag.chars().next().is_none_or(char::is_whitespace).then_some(tag)
}
