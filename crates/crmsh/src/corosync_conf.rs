//! Values in the text of `corosync.conf`: sections in braces, with lines of `NAME: VALUE`. What is not changed stays as
//! it is, comments included.

/// A line that says something, and where.
struct Entry<'a> {
    /// Its sections and its name, with points between them.
    path: String,
    value: &'a str,
    line: usize,
}

fn entries(text: &str) -> Vec<Entry<'_>> {
    let mut sections: Vec<&str> = Vec::new();
    let mut found = Vec::new();
    for (line, content) in text.lines().map(str::trim).enumerate() {
        if content.starts_with('#') {
            continue;
        }
        if let Some(name) = content.strip_suffix('{') {
            sections.push(name.trim());
        } else if content == "}" {
            sections.pop();
        } else if let Some((name, value)) = content.split_once(':') {
            let path = sections.iter().copied().chain([name.trim()]).collect::<Vec<_>>().join(".");
            found.push(Entry { path, value: value.trim(), line });
        }
    }
    found
}

/// All values with this path, such as `totem.cluster_name` or `nodelist.node.name`.
pub fn get(text: &str, path: &str) -> Vec<String> {
    entries(text).into_iter().filter(|entry| entry.path == path).map(|entry| entry.value.to_owned()).collect()
}

/// The text with another value at this path; a new one is written at the end of its section.
///
/// # Errors
/// There is no such section, or there are several values, of which one cannot be meant.
pub fn set(text: &str, path: &str, value: &str, index: Option<usize>) -> Result<String, String> {
    let entries = entries(text);
    let known: Vec<&Entry<'_>> = entries.iter().filter(|entry| entry.path == path).collect();
    let known = match index.filter(|index| *index > 0 || !known.is_empty()) {
        Some(index) => vec![*known.get(index).ok_or_else(|| format!("{path} has no index {index}"))?],
        None => known,
    };
    let (section, name) = path.rsplit_once('.').ok_or("SECTION.NAME is expected, such as totem.token")?;
    let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
    match known[..] {
        [entry] => {
            let old = &lines[entry.line];
            let indent: String = old.chars().take_while(|one| one.is_whitespace()).collect();
            lines[entry.line] = format!("{indent}{name}: {value}");
        }
        [] => {
            let end = end_of(text, section).ok_or_else(|| format!("there is no section {section}"))?;
            lines.insert(end, format!("{}{name}: {value}", "    ".repeat(section.split('.').count())));
        }
        _ => return Err(format!("{path} is there {} times: add an index, from 0", known.len())),
    }
    Ok(lines.join("\n") + "\n")
}

/// The line with the brace that ends a section.
fn end_of(text: &str, section: &str) -> Option<usize> {
    let mut sections: Vec<&str> = Vec::new();
    for (line, content) in text.lines().map(str::trim).enumerate() {
        if let Some(name) = content.strip_suffix('{') {
            sections.push(name.trim());
        } else if content == "}" {
            if sections.join(".") == section {
                return Some(line);
            }
            sections.pop();
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "# ours\ntotem {\n  cluster_name: a\n  interface {\n    linknumber: 0\n  }\n}\n\
                        nodelist {\n  node {\n    name: n1\n  }\n  node {\n    name: n2\n  }\n}\n";

    #[test]
    fn values_are_read_and_written_in_place() {
        assert_eq!(get(TEXT, "totem.cluster_name"), ["a"]);
        assert_eq!(get(TEXT, "nodelist.node.name"), ["n1", "n2"]);
        let text = set(TEXT, "totem.cluster_name", "b", None).unwrap();
        assert_eq!(text, TEXT.replace("cluster_name: a", "cluster_name: b"));
        let text = set(TEXT, "totem.token", "5000", None).unwrap();
        assert_eq!(get(&text, "totem.token"), ["5000"]);
        assert!(
            set(TEXT, "nodelist.node.name", "x", None).is_err() && set(TEXT, "nosuch.x", "1", None).is_err()
        );
        assert_eq!(set(TEXT, "nodelist.node.name", "x", Some(1)).unwrap(), TEXT.replace("n2", "x"));
    }
}
