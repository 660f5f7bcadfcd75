//! The words of a pcs command line: global options anywhere, keywords, `name=value` (rule 5d.1.1).

use std::collections::BTreeMap;

pub use change::operations::modern_role;

pub use super::told::{Failure, Result};

/// The global options, taken out of the words wherever they stand.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Options {
    pub file: Option<String>,
    pub corosync_conf: Option<String>,
    pub force: bool,
    /// `--wait` with its number of seconds, if given.
    pub wait: Option<Option<u64>>,
    pub output_format: Option<String>,
    pub flags: Vec<String>,
    /// How many words come before `--clone` or `--master`.
    pub words_before_clone: usize,
    /// Negative numbers among the words that no `--` stands before.
    pub unguarded: Vec<String>,
    /// Long options with a value that one command or another knows.
    pub values: BTreeMap<String, String>,
}

impl Options {
    /// Has a dangerous thing confirmed: by `--force` or `--yes`, else by an answer.
    ///
    /// # Errors
    /// Somebody says no, or there is nobody to answer.
    pub fn confirm(&self, warning: &str) -> Result<()> {
        if self.force || self.flag("--yes") {
            eprintln!("Warning: {warning}");
            return Ok(());
        }
        eprintln!("WARNING: {warning}");
        eprint!("Are you sure you want to continue? [y/N] ");
        let mut answer = String::new();
        let length =
            std::io::stdin().read_line(&mut answer).map_err(|error| format!("no answer: {error}"))?;
        match answer.trim().to_lowercase().as_str() {
            "y" | "yes" => Ok(()),
            _ if length == 0 => Err(format!("{warning}, use --force to override").into()),
            _ => Err("Canceled".into()),
        }
    }
}

const FLAGS: [&str; 44] = [
    "--help",
    "--version",
    "--fullhelp",
    "--no-expire-check",
    "--quiet",
    "--autodelete",
    "--all",
    "--full",
    "--force",
    "--skip-offline",
    "--yes",
    "--debug",
    "--future",
    "--disabled",
    "--no-default-ops",
    "--agent-validation",
    "--enable",
    "--start",
    "--local",
    "--hide-inactive",
    "--strict",
    "--monitor",
    "--off",
    "--clone",
    "--promoted",
    "--master",
    "--defaults",
    "--nodesc",
    "--groups",
    "--expired",
    "--config",
    "--simulate",
    "--safe",
    "--brief",
    "--no-strict",
    "--no-stop",
    "--show-secrets",
    "--no-cluster-uuid",
    "--no-keys-sync",
    "--pacemaker",
    "--corosync",
    "--overwrite",
    "--no-watchdog-validation",
    // of commands across hosts; with all others it never gets here
    "--dry-run",
];

const VALUES: [&str; 33] = [
    "--booth-conf",
    "--booth-key",
    "--group",
    "--before",
    "--after",
    "--name",
    "--node",
    "--request-timeout",
    "--from",
    "--to",
    "--operation",
    "--interval",
    "--username",
    "--password",
    // of `cluster setup` in the form of 0.9
    "--transport",
    "--token",
    "--token_coefficient",
    "--join",
    "--consensus",
    "--miss_count_const",
    "--fail_recv_const",
    "--netmtu",
    "--rrpmode",
    "--addr0",
    "--addr1",
    "--mcast0",
    "--mcast1",
    "--mcastport0",
    "--mcastport1",
    "--wait_for_all",
    "--auto_tie_breaker",
    "--last_man_standing",
    "--last_man_standing_window",
];

/// Splits a command line into global options and the remaining words.
///
/// # Errors
/// An option is not known, lacks its value or stands there twice.
pub fn split(arguments: &[String]) -> Result<(Options, Vec<String>)> {
    let mut options = Options::default();
    let mut words = Vec::new();
    let is_guarded = arguments.iter().any(|word| word == "--");
    let mut rest = arguments.iter();
    while let Some(word) = rest.next() {
        if word == "--" {
            words.extend(rest.by_ref().cloned());
            break;
        }
        if let Some(name) =
            word.strip_prefix(['–', '—']).filter(|it| long_options().any(|known| known[2..] == **it))
        {
            return Err(Failure::from(format!("'{word}' begins with a typographic dash"))
                .with_hint(format!("did you mean '--{name}'?")));
        }
        // a negative score such as -INFINITY or -5 is a word
        if !word.starts_with('-') || word == "-" || is_negative_score(word) {
            if is_negative_score(word) && !is_guarded {
                options.unguarded.push(word.clone());
            }
            words.push(word.clone());
            continue;
        }
        let (name, inline) = match word.split_once('=') {
            Some((name, value)) if name.starts_with("--") => (name, Some(value.to_owned())),
            _ => (word.as_str(), None),
        };
        let name = in_full(name);
        let needs_value =
            matches!(name, "-f" | "--corosync_conf" | "--output-format") || VALUES.contains(&name);
        if needs_value && inline.is_none() && rest.len() == 0 {
            return Err(Failure::from(format!("option {name} requires argument")).with_usage());
        }
        if options.given().iter().any(|given| given == name) {
            return Err(format!("{name} can only be used once").into());
        }
        let mut value = |what: &str| -> Result<String> {
            let next = inline.clone().or_else(|| rest.next().cloned());
            next.ok_or_else(|| Failure::from(format!("option {what} requires argument")).with_usage())
        };
        match name {
            "-f" => options.file = Some(value(name)?),
            "--corosync_conf" => options.corosync_conf = Some(value(name)?),
            "--output-format" => options.output_format = Some(value(name)?),
            "--wait" => options.wait = Some(inline.as_deref().map(seconds).transpose()?),
            "--force" => options.force = true,
            "-u" | "-p" => {
                let text = value(name)?;
                let name = if name == "-u" { "username" } else { "password" };
                options.values.insert(name.to_owned(), text);
            }
            "--clone" | "--master" => {
                options.flags.push(name.to_owned());
                options.words_before_clone = words.len();
            }
            known if FLAGS.contains(&known) => options.flags.push(known.to_owned()),
            known if VALUES.contains(&known) => {
                let text = value(known)?;
                options.values.insert(known.trim_start_matches('-').to_owned(), text);
            }
            unknown => {
                let failure = Failure::from(format!("option {unknown} not recognized"));
                let near =
                    cib::options::closest(long_options().map(|it| &it[2..]), unknown.trim_start_matches('-'));
                return Err(match near.filter(|_| unknown.len() > 4) {
                    Some(near) => failure.with_hint(format!("did you mean '--{near}'?")),
                    None => failure.with_usage(),
                });
            }
        }
    }
    Ok((options, words))
}

fn long_options() -> impl Iterator<Item = &'static str> + Clone {
    ["--corosync_conf", "--output-format", "--wait"].iter().chain(&FLAGS).chain(&VALUES).copied()
}

/// An option may be typed as far as it is the only one that begins so.
fn in_full(typed: &str) -> &str {
    let mut beginning = long_options().filter(|known| known.starts_with(typed));
    match (typed, beginning.next(), beginning.next()) {
        ("-h", ..) => "--help",
        (typed, ..) if !typed.starts_with("--") || long_options().any(|known| known == typed) => typed,
        (_, Some(known), None) => known,
        _ => typed,
    }
}

fn is_negative_score(word: &str) -> bool {
    word.strip_prefix('-').is_some_and(|rest| {
        rest.eq_ignore_ascii_case("infinity") || rest.bytes().all(|byte| byte.is_ascii_digit())
    })
}

/// A time to wait.
pub fn seconds(text: &str) -> Result<u64> {
    let (number, factor) = match text.strip_suffix(['s', 'm', 'h']) {
        Some(number) if text.ends_with('m') => (number, 60),
        Some(number) if text.ends_with('h') => (number, 3600),
        Some(number) => (number, 1),
        None => (text, 1),
    };
    number
        .parse::<u64>()
        .map(|number| number.saturating_mul(factor))
        .map_err(|_| format!("'{text}' is not a valid number of seconds to wait").into())
}

impl Options {
    pub fn flag(&self, name: &str) -> bool {
        self.flags.iter().any(|flag| flag == name)
    }

    pub fn value(&self, name: &str) -> Option<&str> {
        self.values.get(name).map(String::as_str)
    }

    /// The names of all that are given, as they are typed.
    pub fn given(&self) -> Vec<String> {
        let named = [
            ("-f", self.file.is_some()),
            ("--corosync_conf", self.corosync_conf.is_some()),
            ("--output-format", self.output_format.is_some()),
            ("--wait", self.wait.is_some()),
            ("--force", self.force),
        ];
        let named = named.into_iter().filter(|(_, given)| *given).map(|(name, _)| name.to_owned());
        named
            .chain(self.flags.iter().cloned())
            .chain(self.values.keys().map(|name| format!("--{name}")))
            .collect()
    }
}

/// Reads `name=value` words into pairs sorted by name; a name given twice with different values is refused.
pub fn pairs(words: &[String]) -> Result<Vec<(String, String)>> {
    let mut found = pairs_as_given(words)?;
    found.sort();
    Ok(found)
}

/// `name=value`.
pub fn split_pair(word: &str) -> Result<(&str, &str)> {
    match word.split_once('=') {
        None => Err(format!("missing value of '{word}' option").into()),
        Some(("", _)) => Err(format!("missing key in '{word}' option").into()),
        Some(pair) => Ok(pair),
    }
}

/// As [`pairs`], in the order of the words.
pub fn pairs_as_given(words: &[String]) -> Result<Vec<(String, String)>> {
    let mut found: Vec<(String, String)> = Vec::new();
    for word in words {
        let (name, value) = split_pair(word)?;
        match found.iter().find(|(known, _)| known == name) {
            None => found.push((name.to_owned(), value.to_owned())),
            Some((_, old)) if old == value => {}
            Some((_, old)) => {
                return Err(
                    format!("duplicate option '{name}' with different values '{old}' and '{value}'").into()
                );
            }
        }
    }
    Ok(found)
}

/// Values with blanks are quoted, by a mark that is not in them if there is one.
pub fn quoted(value: &str) -> String {
    match (value.contains('"'), value.contains('\'')) {
        _ if !value.is_empty() && !value.contains(char::is_whitespace) && !value.contains('"') => {
            value.to_owned()
        }
        (false, _) => format!("\"{value}\""),
        (true, false) => format!("'{value}'"),
        (true, true) => format!("\"{}\"", value.replace('"', "\\\"")),
    }
}

/// Splits words at keywords: what stands before the first, then each keyword with what follows it.
pub fn sections<'a>(words: &'a [String], keywords: &[&str]) -> (&'a [String], Vec<(&'a str, &'a [String])>) {
    let starts: Vec<usize> = words
        .iter()
        .enumerate()
        .filter(|(_, word)| keywords.contains(&word.as_str()))
        .map(|(index, _)| index)
        .collect();
    let head = &words[..starts.first().copied().unwrap_or(words.len())];
    let parts = starts
        .iter()
        .enumerate()
        .map(|(number, start)| {
            let end = starts.get(number + 1).copied().unwrap_or(words.len());
            (words[*start].as_str(), &words[*start + 1..end])
        })
        .collect();
    (head, parts)
}

/// Words by the keyword that they follow, with what stands before the first; a keyword stands there at most once.
pub fn keyword_groups<'w>(
    words: &'w [String],
    keywords: &[&str],
) -> Result<(&'w [String], BTreeMap<&'w str, &'w [String]>)> {
    let (head, parts) = sections(words, keywords);
    let mut groups = BTreeMap::new();
    for (keyword, words) in parts {
        if groups.insert(keyword, words).is_some() {
            return Err(format!("'{keyword}' cannot be used more than once").into());
        }
    }
    Ok((head, groups))
}

/// Booleans as digits, roles in the newer words.
pub fn operation_value(name: &str, value: &str) -> String {
    match (name, value) {
        ("enabled" | "record-pending" | "add-host", _) => match cib::value::parse_boolean(value) {
            Some(truth) => u8::from(truth).to_string(),
            None => value.to_owned(),
        },
        ("role", _) => modern_role(value).to_owned(),
        _ => value.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(text: &str) -> Vec<String> {
        text.split_whitespace().map(str::to_owned).collect()
    }

    #[test]
    fn options_may_stand_anywhere() {
        let (options, words) =
            split(&line("resource --force create A Dummy --group G x=1 --wait=2m -f /tmp/c")).expect("fine");
        assert_eq!(words, line("resource create A Dummy x=1"));
        assert!(options.force);
        assert_eq!(options.value("group"), Some("G"));
        assert_eq!(options.wait, Some(Some(120)));
        assert_eq!(options.file.as_deref(), Some("/tmp/c"));
    }

    #[test]
    fn negative_scores_are_words() {
        let (_, words) = split(&line("constraint colocation add A with B -INFINITY")).expect("fine");
        assert_eq!(words.last().map(String::as_str), Some("-INFINITY"));
        assert_eq!(split(&line("status --nope")).unwrap_err().message, "option --nope not recognized");
    }

    #[test]
    fn an_option_stands_there_once_and_may_be_shortened() {
        let (options, _) = split(&line("config --corosync_c=a")).expect("fine");
        assert_eq!(options.corosync_conf.as_deref(), Some("a"));
        let twice = split(&line("status --full --full")).unwrap_err();
        assert_eq!(twice.message, "--full can only be used once");
    }

    #[test]
    fn a_name_given_twice_is_refused() {
        assert_eq!(
            pairs(&line("x=a x=b")).unwrap_err().message,
            "duplicate option 'x' with different values 'a' and 'b'"
        );
        assert_eq!(pairs(&line("b=2 a=1")).expect("fine")[0].0, "a");
    }

    #[test]
    fn keywords_start_sections() {
        let words = line("a=1 op monitor interval=10s meta x=y op stop timeout=5s");
        let (head, parts) = sections(&words, &["op", "meta"]);
        assert_eq!(head.len(), 1);
        assert_eq!(parts.iter().map(|part| part.0).collect::<Vec<_>>(), ["op", "meta", "op"]);
    }
}
