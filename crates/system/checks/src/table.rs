//! What the parameters of agents mean. The format is in `docs/operate/health.md`.

use std::collections::BTreeMap;
use std::path::Path;

use api::{HostIssue, Impact};

/// The shipped rows.
pub const SHIPPED: &str = include_str!("agents.conf");

/// The largest table file, in bytes.
const MAX_FILE: u64 = 1 << 20;

/// What a row's subject is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// The resource's own; no row names it.
    Agent,
    /// The program of an alert; no row names it.
    Alert,
    Program,
    User,
    Group,
    Interface,
    /// An address, which needs a network on this host.
    Network,
    Device,
    Directory,
    File,
    Config,
    /// The resource mounts storage there.
    MountPoint,
    /// The resource makes this path lead to its storage.
    Link,
    /// A unit that must not be enabled.
    Boot,
    /// The resource creates `devices` or `interfaces`.
    Provides,
}

const KINDS: [(&str, Kind); 15] = [
    ("agent", Kind::Agent),
    ("alert", Kind::Alert),
    ("program", Kind::Program),
    ("user", Kind::User),
    ("group", Kind::Group),
    ("interface", Kind::Interface),
    ("network", Kind::Network),
    ("device", Kind::Device),
    ("directory", Kind::Directory),
    ("file", Kind::File),
    ("config", Kind::Config),
    ("mount-point", Kind::MountPoint),
    ("link", Kind::Link),
    ("boot", Kind::Boot),
    ("provides", Kind::Provides),
];

impl Kind {
    pub fn name(self) -> &'static str {
        KINDS.iter().find(|it| it.1 == self).map_or("", |it| it.0)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    agent: String,
    pub kind: Kind,
    template: Vec<Part>,
    /// It may be missing, if it is missing on the active node too.
    pub optional: bool,
    /// Lines that begin with one of these words are not compared.
    pub ignored: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Part {
    Text(String),
    Parameter { name: String, default: Option<String> },
}

#[derive(Clone, Debug, Default)]
pub struct Table {
    rows: Vec<Row>,
}

impl Row {
    /// The subject, and whether a default was used. `None` if a parameter is unset or secret.
    pub fn expand(&self, parameters: &BTreeMap<String, String>) -> Option<(String, bool)> {
        let (mut subject, mut has_default) = (String::new(), false);
        for part in &self.template {
            subject += match part {
                Part::Text(text) => text,
                Part::Parameter { name, default } => match parameters.get(name).filter(|it| !it.is_empty()) {
                    Some(value)
                        if value == api::STASHED || api::sounds_secret(name) && !value.starts_with('/') =>
                    {
                        return None;
                    }
                    Some(value) => value,
                    None => {
                        has_default = true;
                        default.as_ref()?
                    }
                },
            };
        }
        Some((subject, has_default))
    }

    fn parse(line: &str) -> Result<Row, String> {
        let mut words = line.split_whitespace();
        let (Some(agent), Some(kind), Some(template)) = (words.next(), words.next(), words.next()) else {
            return Err("expected AGENT KIND SUBJECT".to_owned());
        };
        let known = &KINDS[2..];
        let kind = known.iter().find(|it| it.0 == kind).map(|it| it.1).ok_or_else(|| {
            format!(
                "unknown kind '{kind}': use one of {}",
                Vec::from_iter(known.iter().map(|it| it.0)).join(", ")
            )
        })?;
        let mut row = Row {
            agent: agent.to_owned(),
            kind,
            template: parts(template)?,
            optional: false,
            ignored: Vec::new(),
        };
        for word in words.take_while(|it| !it.starts_with('#')) {
            match word.strip_prefix("ignore=") {
                Some(names) => {
                    row.ignored.extend(names.split(',').filter(|it| !it.is_empty()).map(str::to_owned))
                }
                None if word == "optional" => row.optional = true,
                None => return Err(format!("unknown option '{word}': use optional or ignore=WORD,...")),
            }
        }
        Ok(row)
    }

    /// A row names the whole agent, or only its type; `*` stands for any text.
    fn is_for(&self, agent: &str) -> bool {
        let kind = agent.splitn(if agent.starts_with("ocf:") { 3 } else { 2 }, ':').last().unwrap_or(agent);
        matches(&self.agent, agent) || agent.starts_with("ocf:") && self.agent == kind
    }
}

/// A pattern has at most one `*`.
pub(crate) fn matches(pattern: &str, text: &str) -> bool {
    match pattern.split_once('*') {
        Some((head, tail)) => text.strip_prefix(head).is_some_and(|rest| rest.ends_with(tail)),
        None => pattern == text,
    }
}

fn parts(mut rest: &str) -> Result<Vec<Part>, String> {
    let mut all = Vec::new();
    while let Some((text, after)) = rest.split_once('$') {
        let braced = after.strip_prefix('{').and_then(|it| it.split_once('}'));
        let (inner, after) =
            braced.filter(|it| !it.0.is_empty()).ok_or("write a parameter as ${NAME} or ${NAME:-DEFAULT}")?;
        let (name, default) =
            inner.split_once(":-").map_or((inner, None), |(name, it)| (name, Some(it.to_owned())));
        all.extend([Part::Text(text.to_owned()), Part::Parameter { name: name.to_owned(), default }]);
        rest = after;
    }
    all.push(Part::Text(rest.to_owned()));
    Ok(all)
}

impl Table {
    /// Adds the valid rows. Returns the others' line numbers, with what is wrong.
    pub fn add(&mut self, text: &str) -> Vec<(usize, String)> {
        let lines = (1..).zip(text.trim_start_matches('\u{feff}').lines().map(str::trim));
        let mut errors = Vec::new();
        for (number, line) in lines.filter(|(_, it)| !it.is_empty() && !it.starts_with('#')) {
            match Row::parse(line) {
                Ok(row) => self.rows.push(row),
                Err(error) => errors.push((number, error)),
            }
        }
        errors
    }

    /// The shipped rows and those of the files `*.conf` in a directory, with an issue for each file that has errors.
    pub fn of_host(directory: &Path) -> (Table, Vec<HostIssue>) {
        let (mut table, mut issues) = (Table::default(), Vec::new());
        table.add(SHIPPED);
        let entries = std::fs::read_dir(directory).into_iter().flatten().flatten().map(|it| it.path());
        let mut files = Vec::from_iter(entries.filter(|it| it.extension().is_some_and(|it| it == "conf")));
        files.sort();
        for file in files {
            let error = match crate::config::read(&file, MAX_FILE + 1) {
                Ok(bytes) if bytes.len() as u64 > MAX_FILE => {
                    Some(format!("it is larger than {MAX_FILE} bytes"))
                }
                Ok(bytes) if bytes.contains(&0) => Some("it is not UTF-8 text".to_owned()),
                Ok(bytes) => table
                    .add(&String::from_utf8_lossy(&bytes))
                    .first()
                    .map(|(line, error)| format!("line {line}: {error}")),
                Err(error) => Some(error.to_string()),
            };
            let path = file.display().to_string();
            let issue = |error| {
                HostIssue::new(
                    "table",
                    &path,
                    Impact::Risk,
                    format!("{path} is invalid ({error})"),
                    "correct it (docs/operate/health.md)",
                )
            };
            issues.extend(error.map(issue));
        }
        (table, issues)
    }

    /// `agent`: such as `ocf:heartbeat:IPaddr2`. A later row replaces an earlier one of the same kind and subject.
    pub fn rows(&self, agent: &str) -> Vec<&Row> {
        let mut found: Vec<&Row> = Vec::new();
        for row in self.rows.iter().filter(|it| it.is_for(agent)) {
            found.retain(|it| (it.kind, &it.template) != (row.kind, &row.template));
            found.push(row);
        }
        found
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn expanded(text: &str, agent: &str, values: &[(&str, &str)]) -> Vec<(String, bool)> {
        let mut table = Table::default();
        assert_eq!(table.add(text), []);
        let parameters = values.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect();
        table.rows(agent).iter().filter_map(|it| it.expand(&parameters)).collect()
    }

    #[test]
    fn the_shipped_table_is_valid() {
        assert_eq!(Table::default().add(SHIPPED), []);
    }

    #[test]
    fn rows_take_parameters_and_defaults() {
        let text = "\u{feff}# own\r\napp config ${dir:-/etc/app}/a.conf ignore=id # why\r\nocf:own:* user ${user}\r\n";
        assert_eq!(expanded(text, "ocf:own:app", &[]), [("/etc/app/a.conf".to_owned(), true)]);
        let all = expanded(text, "ocf:own:app", &[("dir", "/opt"), ("user", "u")]);
        assert_eq!(all, [("/opt/a.conf".to_owned(), false), ("u".to_owned(), false)]);
        assert_eq!(expanded(text, "systemd:app", &[]), []);
        assert_eq!(expanded("a user ${user}", "ocf:x:a", &[("user", api::STASHED)]), []);
    }

    #[test]
    fn a_bad_line_is_named_and_the_others_count() {
        let mut table = Table::default();
        let errors = table.add("a user u\na usr u\na user\na user $u\na user u often\n");
        assert_eq!(Vec::from_iter(errors.iter().map(|it| it.0)), [2, 3, 4, 5]);
        assert_eq!(table.rows("ocf:x:a").len(), 1);
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]
        #[test]
        fn each_line_is_a_row_or_an_error(lines in proptest::collection::vec("a (user|x) [a$:{}é*-]{1,9}( optional)?", 0..9)) {
            let mut table = Table::default();
            let errors = table.add(&lines.join("\n"));
            prop_assert_eq!(errors.len() + table.rows.len(), lines.len());
        }
    }
}
