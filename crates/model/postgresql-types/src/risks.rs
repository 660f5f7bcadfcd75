//! What endangers the data of a working database. Each risk is one word of the [`Report`](crate::Report).

/// So many subscriptions are named in a report.
const NAMED: usize = 8;

/// PostgreSQL's archiver does not get past a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StuckArchiver {
    pub file: String,
    /// The server has counted a failure. It counts none for a command that hangs, is missing or is empty.
    pub has_failed: bool,
    /// The server has `archive_mode = always`.
    pub is_always: bool,
}

/// A logical subscription that confirms rows to its publisher before a standby has them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Subscription {
    pub database: String,
    /// Quoted for SQL.
    pub name: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Subscriptions {
    pub named: Vec<Subscription>,
    /// How many more there are.
    pub unnamed: usize,
}

impl StuckArchiver {
    pub fn text(&self) -> String {
        match self.has_failed {
            true => format!("archiving fails for {}", self.file),
            false => format!("archiving makes no progress at {}", self.file),
        }
    }

    pub fn remedy(&self, node: &str) -> String {
        let always = "; if the members share one archive, set archive_mode = on instead of always";
        format!(
            "see the server's log on {node}, and repair the archive or archive_command{}",
            if self.is_always { always } else { "" }
        )
    }

    pub(crate) fn word(&self) -> String {
        let state = if self.has_failed { "failing" } else { "stalled" };
        format!("{state},{}{}", encode(&self.file), if self.is_always { ",always" } else { "" })
    }

    pub(crate) fn parse(word: &str) -> Option<StuckArchiver> {
        let mut parts = word.split(',');
        let has_failed = parts.next()? == "failing";
        let file = decode(parts.next()?);
        Some(StuckArchiver { file, has_failed, is_always: parts.any(|it| it == "always") })
    }
}

impl Subscription {
    pub fn remedy(&self) -> String {
        format!(
            "in the database {}, run: ALTER SUBSCRIPTION {} SET (synchronous_commit = on)",
            self.database, self.name
        )
    }
}

impl Subscriptions {
    pub fn of(mut all: Vec<Subscription>) -> Subscriptions {
        let unnamed = all.len().saturating_sub(NAMED);
        all.truncate(NAMED);
        Subscriptions { named: all, unnamed }
    }

    /// Their number, and then the named ones.
    pub(crate) fn word(&self) -> Option<String> {
        let count = self.named.len().saturating_add(self.unnamed);
        let named = self.named.iter().map(|it| format!(",{}/{}", encode(&it.database), encode(&it.name)));
        (count > 0).then(|| format!("{count}{}", String::from_iter(named)))
    }

    pub(crate) fn parse(word: &str) -> Subscriptions {
        let mut parts = word.split(',');
        let count: usize = parts.next().and_then(|it| it.parse().ok()).unwrap_or(0);
        let named = Vec::from_iter(
            parts
                .filter_map(|it| it.split_once('/'))
                .map(|(database, name)| Subscription { database: decode(database), name: decode(name) }),
        );
        Subscriptions { unnamed: count.saturating_sub(named.len()), named }
    }
}

/// Percent-encodes all that could end a word or a part of it.
pub(crate) fn encode(text: &str) -> String {
    let encode_byte = |byte: u8| match byte.is_ascii_alphanumeric() || b"._-".contains(&byte) {
        true => char::from(byte).to_string(),
        false => format!("%{byte:02X}"),
    };
    text.bytes().map(encode_byte).collect()
}

pub(crate) fn decode(text: &str) -> String {
    let mut parts = text.split('%');
    let mut bytes = Vec::from(parts.next().unwrap_or_default());
    for (digits, rest) in parts.filter_map(|it| it.split_at_checked(2)) {
        bytes.extend(u8::from_str_radix(digits, 16).ok());
        bytes.extend(rest.bytes());
    }
    String::from_utf8_lossy(&bytes).into_owned()
}
