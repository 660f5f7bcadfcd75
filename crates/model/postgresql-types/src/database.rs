//! A replicated database, as the parameters of its resource describe it.

use std::path::{Component, Path, PathBuf};

use serde::{Deserialize, Serialize};

use crate::{Root, RootKind};

/// PostgreSQL cuts longer names of standbys.
const MAX_NAME: usize = 63;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Database {
    /// The id of its primitive.
    pub resource: String,
    /// Random. Copies with another one neither vote nor are repaired.
    pub id: String,
    pub members: Vec<Member>,
    pub layout: Layout,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// Its node.
    pub name: String,
    /// Where the other members reach its server.
    pub address: String,
}

/// The same on all members.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Layout {
    pub bindir: PathBuf,
    pub datadir: PathBuf,
    /// `postgresql.conf`.
    pub config: PathBuf,
    pub logfile: Option<PathBuf>,
    pub port: u16,
    pub user: String,
    /// The systemd unit that would start the server without the cluster.
    pub unit: Option<String>,
}

impl Layout {
    /// A directory beside the data, such as `main.systole`.
    pub fn beside(&self, suffix: &str) -> PathBuf {
        self.root().beside(suffix)
    }

    pub fn root(&self) -> Root {
        Root { kind: RootKind::Data, path: self.datadir.clone() }
    }

    /// The agent's own files, and the copies of its repairs.
    pub fn state(&self) -> PathBuf {
        self.beside("systole")
    }

    pub fn check(&self) -> Result<(), String> {
        let paths = [("bindir", &self.bindir), ("datadir", &self.datadir), ("config", &self.config)];
        for (name, path) in paths.into_iter().chain(self.logfile.iter().map(|it| ("logfile", it))) {
            let is_plain = path.components().skip(1).all(|it| matches!(it, Component::Normal(_)));
            let has_control = path.to_string_lossy().contains(char::is_control);
            if !path.is_absolute() || path.file_name().is_none() || !is_plain || has_control {
                return Err(format!("{name} must be an absolute path without '..', not {path:?}"));
            }
        }
        check_word("user", &self.user, "._-")?;
        self.unit.iter().try_for_each(|it| check_word("unit", it, ".:@_\\-"))
    }
}

fn check_word(what: &str, word: &str, others: &str) -> Result<(), String> {
    let is_plain = word.chars().all(|it| it.is_ascii_alphanumeric() || others.contains(it));
    match is_plain && !word.is_empty() && !word.starts_with(['-', '.']) {
        true => Ok(()),
        false => Err(format!("{what} must consist of letters, digits and '{others}', unlike {word:?}")),
    }
}

impl Database {
    pub fn names(&self) -> Vec<String> {
        self.members.iter().map(|it| it.name.clone()).collect()
    }

    pub fn member(&self, name: &str) -> Option<&Member> {
        self.members.iter().find(|it| it.name == name)
    }

    /// The list in the parameter `members` or `addresses`.
    pub fn split(list: &str) -> Vec<String> {
        list.split([',', ' ']).filter(|it| !it.is_empty()).map(str::to_owned).collect()
    }

    /// The error names the parameter.
    pub fn of_parameters(resource: &str, get: impl Fn(&str) -> Option<String>) -> Result<Database, String> {
        let get = |name: &str| get(name).filter(|it| !it.is_empty());
        let required = |name: &str| get(name).ok_or_else(|| format!("the parameter {name} is missing"));
        let path = |text: String| Path::new(&text).components().collect::<PathBuf>();
        let (names, datadir) = (Database::split(&required("members")?), path(required("datadir")?));
        let addresses = get("addresses").map_or_else(|| names.clone(), |it| Database::split(&it));
        if addresses.len() != names.len() {
            return Err(format!(
                "addresses has {} entries, and members has {}",
                addresses.len(),
                names.len()
            ));
        }
        let port = get("port").unwrap_or_else(|| "5432".to_owned());
        let layout = Layout {
            bindir: path(required("bindir")?),
            config: get("config").map_or_else(|| datadir.join("postgresql.conf"), path),
            datadir,
            logfile: get("logfile").map(path),
            port: port
                .parse()
                .ok()
                .filter(|it| *it > 0)
                .ok_or(format!("port must be from 1 to 65535, not {port:?}"))?,
            user: get("user").unwrap_or_else(|| "postgres".to_owned()),
            unit: get("unit"),
        };
        let members =
            names.into_iter().zip(addresses).map(|(name, address)| Member { name, address }).collect();
        let database =
            Database { resource: resource.to_owned(), id: required("database_id")?, members, layout };
        database.check().map(|()| database)
    }

    pub fn parameters(&self) -> Vec<(&'static str, String)> {
        let (layout, text) = (&self.layout, |path: &Path| path.to_string_lossy().into_owned());
        let all = [
            ("database_id", Some(self.id.clone())),
            ("members", Some(self.names().join(","))),
            ("addresses", Some(Vec::from_iter(self.members.iter().map(|it| &*it.address)).join(","))),
            ("bindir", Some(text(&layout.bindir))),
            ("datadir", Some(text(&layout.datadir))),
            ("config", Some(text(&layout.config))),
            ("logfile", layout.logfile.as_deref().map(text)),
            ("port", Some(layout.port.to_string())),
            ("user", Some(layout.user.clone())),
            ("unit", layout.unit.clone()),
        ];
        all.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }

    /// These values become parts of SQL, of paths and of PostgreSQL's files.
    pub fn check(&self) -> Result<(), String> {
        check_word("database_id", &self.id, "_")?;
        if !(2..=5).contains(&self.members.len()) {
            return Err(format!("members must name two to five nodes, not {}", self.members.len()));
        }
        for (index, Member { name, address }) in self.members.iter().enumerate() {
            check_word("a member's name", name, "._-")?;
            check_word("a member's address", address, ".:_-")?;
            if name.len() > MAX_NAME {
                return Err(format!("the name of the member {name} has more than {MAX_NAME} characters"));
            }
            if self.members[..index]
                .iter()
                .any(|it| it.name.eq_ignore_ascii_case(name) || it.address == *address)
            {
                return Err(format!("the member {name} or its address is listed twice"));
            }
        }
        self.layout.check()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(changed: &str, value: &str) -> Result<Database, String> {
        let usual =
            [("database_id", "1f"), ("members", "a, b"), ("bindir", "/bin"), ("datadir", "/srv/my db/")];
        let all = [&[(changed, value)], &usual[..]].concat();
        Database::of_parameters("db", |name| all.iter().find(|it| it.0 == name).map(|it| it.1.to_owned()))
    }

    #[test]
    fn parameters_are_read_back() {
        let database = read("unit", "postgresql@15-main.service").unwrap();
        assert_eq!(database.layout.state(), Path::new("/srv/my db.systole"));
        let written = database.parameters();
        let get = |name: &str| written.iter().find(|it| it.0 == name).map(|it| it.1.clone());
        assert_eq!(Database::of_parameters("db", get), Ok(database));
    }

    #[test]
    fn a_bad_value_is_named() {
        for (name, value, text) in [
            ("database_id", "", "database_id is missing"),
            ("database_id", "../x", "database_id must"),
            ("members", "a", "two to five"),
            ("members", "a,b,c,d,e,f", "two to five"),
            ("members", "a,A", "twice"),
            ("members", "a,b'--", "member's name"),
            ("addresses", "10.0.0.1", "has 1 entries"),
            ("datadir", "/", "datadir must"),
            ("datadir", "/srv/../etc", "datadir must"),
            ("config", "postgresql.conf", "config must"),
            ("port", "0", "port must"),
            ("unit", "--now", "unit must"),
        ] {
            assert!(read(name, value).is_err_and(|it| it.contains(text)), "{name}={value}");
        }
    }
}
