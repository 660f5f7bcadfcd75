//! What the parameters of agents mean. The format is in `docs/reference/files.md`.

use std::collections::BTreeMap;
use std::path::Path;

use api::{HostIssue, Impact, IssueKind};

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
    /// A path that the service's user must be able to read; no row names it.
    Readable,
    /// The name of a DRBD resource, whose handlers are checked; no row names it.
    Drbd,
    /// A user whose numbers must be equal on all hosts; no row names it.
    Owner,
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
    /// A path that the service's user must be able to write.
    Writable,
    /// A command that tests the service's configuration.
    Test,
}

const KINDS: [(&str, Kind); 20] = [
    ("agent", Kind::Agent),
    ("alert", Kind::Alert),
    ("readable", Kind::Readable),
    ("drbd", Kind::Drbd),
    (api::IssueKind::UserIds.name(), Kind::Owner),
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
    ("writable", Kind::Writable),
    ("test", Kind::Test),
];

const CLASSES: [&str; 6] = ["ocf", "systemd", "service", "lsb", "stonith", "nagios"];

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
    /// Of a test, whose program is the subject.
    arguments: Vec<Vec<Part>>,
    /// Who runs the test, or needs access to the path.
    user: Option<Vec<Part>>,
    /// The file and line, unless the row is shipped.
    pub origin: Option<String>,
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

type Parameters = BTreeMap<String, String>;

fn expand(template: &[Part], parameters: &Parameters) -> Option<(String, bool)> {
    let (mut text, mut has_default) = (String::new(), false);
    for part in template {
        text += match part {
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
    Some((text, has_default))
}

impl Row {
    /// The subject, and whether a default was used. `None` if a parameter is unset or secret.
    pub fn expand(&self, parameters: &Parameters) -> Option<(String, bool)> {
        let is_complete = self.arguments.iter().chain(&self.user).all(|it| expand(it, parameters).is_some());
        expand(&self.template, parameters).filter(|_| is_complete)
    }

    /// The arguments of a test. The value of a parameter is never split.
    pub fn arguments(&self, parameters: &Parameters) -> Vec<String> {
        self.arguments.iter().filter_map(|it| Some(expand(it, parameters)?.0)).collect()
    }

    pub fn user(&self, parameters: &Parameters) -> Option<String> {
        Some(expand(self.user.as_ref()?, parameters)?.0)
    }

    fn parse(line: &str) -> Result<Row, String> {
        let [agent, kind, subject, ref options @ ..] = words(line)?[..] else {
            return Err("expected AGENT KIND SUBJECT".to_owned());
        };
        let known = || KINDS.iter().filter(|it| it.1 >= Kind::Program);
        let kind = known().find(|it| it.0 == kind).map(|it| it.1).ok_or_else(|| {
            format!("unknown kind '{kind}': use one of {}", Vec::from_iter(known().map(|it| it.0)).join(", "))
        })?;
        let command = if kind == Kind::Test { words(subject)? } else { vec![subject] };
        let (subject, arguments) =
            command.split_first().filter(|it| !it.0.is_empty()).ok_or("the subject is empty")?;
        check_subject(kind, subject)?;
        let mut row = Row {
            agent: agent_pattern(agent)?,
            kind,
            template: parts(subject)?,
            arguments: arguments.iter().map(|it| parts(it)).collect::<Result<_, _>>()?,
            user: None,
            origin: None,
            optional: false,
            ignored: Vec::new(),
        };
        for word in options {
            match word.split_once('=').map(|(name, value)| (name, value.trim_matches(QUOTES))) {
                Some(("ignore", names)) => {
                    row.ignored.extend(names.split(',').filter(|it| !it.is_empty()).map(str::to_owned))
                }
                Some(("user", name)) if !name.is_empty() => row.user = Some(parts(name)?),
                None if *word == "optional" => row.optional = true,
                _ => {
                    return Err(format!(
                        "unknown option '{word}': use optional, user=NAME or ignore=WORD,..., and quote a subject that has spaces"
                    ));
                }
            }
        }
        Ok(row)
    }

    /// A row names the whole agent, or only its type; `*` stands for any text.
    fn is_for(&self, agent: &str) -> bool {
        let kind = agent.splitn(if agent.starts_with("ocf:") { 3 } else { 2 }, ':').last().unwrap_or(agent);
        let is_same_unit = || {
            let unit = format!("systemd:{}", kind.trim_end_matches(".service"));
            matches(self.agent.trim_end_matches(".service"), &unit)
        };
        matches(&self.agent, agent)
            || agent.starts_with("ocf:") && self.agent == kind
            || (agent.starts_with("systemd:") || agent.starts_with("service:")) && is_same_unit()
    }
}

const QUOTES: [char; 2] = ['"', '\''];

/// The words before a comment. A word that begins with a quote ends at the next one.
fn words(line: &str) -> Result<Vec<&str>, String> {
    let (mut all, mut rest) = (Vec::new(), line.trim_start());
    while let Some(first) = rest.chars().next().filter(|it| *it != '#') {
        let (word, after) = match QUOTES.contains(&first) {
            true => rest[1..].split_once(first).ok_or_else(|| format!("the closing {first} is missing"))?,
            false => rest.split_at(rest.find(char::is_whitespace).unwrap_or(rest.len())),
        };
        if after.starts_with(|it: char| !it.is_whitespace()) {
            return Err("put the quotes around the whole word".to_owned());
        }
        all.push(word);
        rest = after.trim_start();
    }
    Ok(all)
}

/// Also takes `ocf::heartbeat:Dummy`, as older status output spells it.
fn agent_pattern(text: &str) -> Result<String, String> {
    let agent = text.replacen("::", ":", 1);
    match agent.split_once(':') {
        _ if agent.matches('*').count() > 1 => Err(format!("'{text}' has more than one *")),
        Some((class, _)) if !class.contains('*') && !CLASSES.contains(&class) => {
            Err(format!("unknown class '{class}': use one of {}", CLASSES.join(", ")))
        }
        Some(("ocf", rest)) if !rest.contains([':', '*']) => {
            Err(format!("'{text}' has no provider: write ocf:PROVIDER:{rest}, or only {rest}"))
        }
        _ => Ok(agent),
    }
}

/// Refuses a subject with which the row could have no effect.
fn check_subject(kind: Kind, subject: &str) -> Result<(), String> {
    let is_path = match kind {
        Kind::Directory | Kind::File | Kind::Config | Kind::MountPoint | Kind::Link | Kind::Writable => true,
        Kind::Program | Kind::Test => subject.contains('/'),
        _ => false,
    };
    let name = subject.rsplit('/').next().unwrap_or_default();
    let stars = usize::from(kind == Kind::Config && name.contains('*'));
    let error = match kind {
        _ if subject.matches('*').count() > stars => {
            "has a * too many: only the file name of a config may have one"
        }
        _ if subject.starts_with('$') => return Ok(()),
        _ if is_path && !subject.starts_with('/') => "is not an absolute path",
        Kind::Provides if !["devices", "interfaces"].contains(&subject) => {
            "is neither devices nor interfaces"
        }
        Kind::Network if !subject.contains('$') && subject.parse::<std::net::IpAddr>().is_err() => {
            "is not an IP address"
        }
        _ => return Ok(()),
    };
    Err(format!("'{subject}' {error}"))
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
        self.add_from(None, text)
    }

    fn add_from(&mut self, file: Option<&Path>, text: &str) -> Vec<(usize, String)> {
        let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n");
        let lines = (1..).zip(text.split(['\n', '\r']).map(str::trim));
        let mut errors = Vec::new();
        for (number, line) in lines.filter(|(_, it)| !it.is_empty() && !it.starts_with('#')) {
            match Row::parse(line) {
                Ok(row) => self
                    .rows
                    .push(Row { origin: file.map(|it| format!("line {number} of {}", it.display())), ..row }),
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
                    .add_from(Some(&file), &String::from_utf8_lossy(&bytes))
                    .first()
                    .map(|(line, error)| format!("line {line}: {error}")),
                Err(error) => Some(error.to_string()),
            };
            let path = file.display().to_string();
            let issue = |error| {
                HostIssue::new(
                    IssueKind::Table,
                    &path,
                    Impact::Risk,
                    format!("{path} is invalid ({error})"),
                    "correct it (docs/reference/files.md)",
                )
            };
            issues.extend(error.map(issue));
        }
        (table, issues)
    }

    /// Where each of the administrator's rows is from.
    pub(crate) fn origins(&self) -> impl Iterator<Item = &String> {
        self.rows.iter().filter_map(|it| it.origin.as_ref())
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
    fn each_need_that_can_be_missing_is_a_known_kind_of_issue() {
        let others = [Kind::Drbd, Kind::Provides];
        for (name, _) in KINDS.iter().filter(|(_, kind)| !others.contains(kind)) {
            assert!(IssueKind::named(name).is_some(), "{name}");
        }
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

    #[test]
    fn each_kind_of_line_end_ends_a_comment() {
        for end in ["\n", "\r\n", "\r"] {
            let errors = Table::default().add(&["# ours", "app confg /etc/app", ""].join(end));
            assert_eq!(Vec::from_iter(errors.iter().map(|it| it.0)), [2], "{end:?}");
        }
    }

    #[test]
    fn other_spellings_apply() {
        for (row, agent) in [
            ("ocf::heartbeat:Dummy file '/my app'", "ocf:heartbeat:Dummy"),
            ("systemd:shop.service file \"/my app\" # it's there", "systemd:shop"),
            ("'systemd:shop' file '/my app'", "systemd:shop.service"),
            ("systemd:shop file '/my app'", "service:shop"),
        ] {
            assert_eq!(expanded(row, agent, &[]), [("/my app".to_owned(), false)], "{row}");
        }
    }

    #[test]
    fn a_row_that_could_have_no_effect_is_an_error() {
        let rows = "heartbeat:a file /a\nocf:a file /a\n*:*:a file /a\na file etc/a\na file ~/a\na file '/a\na file '/a'/b\n\
            a config /*/a\na file /a*\na provides disks\na network eth0\na test nginx -t\na test ' '\na readable /b";
        rows.lines().for_each(|row| assert_eq!(Table::default().add(row).len(), 1, "{row}"));
    }

    #[test]
    fn a_parameter_is_one_argument_of_a_test() {
        let mut table = Table::default();
        table.add("a test \"check 'x y' -f ${file}\" user=${owner:-shop}");
        let (row, values) = (table.rows("ocf:x:a")[0], [("file".to_owned(), "b; c".to_owned())].into());
        assert_eq!(row.arguments(&values), ["x y", "-f", "b; c"]);
        assert_eq!(row.user(&values).as_deref(), Some("shop"));
        assert_eq!(row.expand(&Parameters::new()), None);
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]
        #[test]
        fn each_line_is_a_row_or_an_error(lines in proptest::collection::vec("a (user|test|config|x) [a$:{}é*'\" /#-]{1,9}( optional)?", 0..9)) {
            let mut table = Table::default();
            let errors = table.add(&lines.join("\n"));
            prop_assert_eq!(errors.len() + table.rows.len(), lines.len());
        }
    }
}
