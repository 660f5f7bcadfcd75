//! What differs between two runs of the same tool: times, hosts, versions.

/// Parts of lines that are others each time: everything between these is replaced by one word.
const CHANGING: [(&str, &str, &str); 12] = [
    ("<crm_mon version=\"", "\"", "N"),
    ("Last updated: ", "", "NOW"),
    ("Last updated: </span><span>", "</span>", "NOW"),
    ("<last_update time=\"", "\"", "NOW"),
    ("api-version=\"", "\"", "N"),
    ("cib-last-written=\"", "\"", "NOW"),
    ("update-origin=\"", "\"", "HOST"),
    ("@cib-last-written=", ",", "NOW"),
    ("@update-origin=", ",", "HOST"),
    ("Current date/time: ", "", "NOW"),
    ("last-granted=\"179", "\"", "NOW"),
    ("\" author=\"", "\"", "AUTHOR"),
];

/// A line without what changes from run to run.
pub fn settle(line: &str) -> String {
    let mut line = line.to_owned();
    for (before, after, word) in CHANGING {
        let Some(begin) = line.find(before).map(|at| at + before.len()) else { continue };
        let end = if after.is_empty() {
            line.len()
        } else {
            line[begin..].find(after).map_or(line.len(), |at| begin + at)
        };
        if line[begin..].starts_with("</span>") {
            continue;
        }
        line.replace_range(begin..end, word);
    }
    line
}
