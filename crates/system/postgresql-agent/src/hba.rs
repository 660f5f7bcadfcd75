//! The agent's lines in `pg_hba.conf`. They come first, and are put back when a new file lacks them.

use std::fs;
use std::io;
use std::net::{IpAddr, ToSocketAddrs};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use crate::instance::{Instance, Role};
use crate::notes::{self, Durable, named};
use crate::process::seconds;
use crate::query::{Access, ROLE};

const BEGIN: &[u8] = b"# BEGIN systole: the members of the replicated database. Keep these lines first.\n";
const END: &[u8] = b"# END systole\n";

const METHOD: &str = "scram-sha-256";

pub fn rules(sources: &[IpAddr]) -> String {
    let line = |place: &str| {
        let (kind, address) = place.split_once(' ').unwrap_or((place, ""));
        let databases = if kind == "local" { "postgres" } else { "postgres,replication" };
        format!("{kind} {databases} {ROLE} {address} {METHOD}\n").replace("  ", " ")
    };
    let hosts = sources.iter().map(|it| line(&format!("host {it}/{}", if it.is_ipv4() { 32 } else { 128 })));
    // a later line for all users must not admit this role from elsewhere
    let others = ["local all,replication systole reject\n", "host all,replication systole all reject\n"]
        .map(str::to_owned);
    [line("local")].into_iter().chain(hosts).chain(others).collect()
}

fn fields(line: &str) -> Vec<&str> {
    line.split('#').next().unwrap_or_default().split_whitespace().collect()
}

fn is_ours(fields: &[&str]) -> bool {
    fields.get(2) == Some(&ROLE)
}

/// The file with these rules as its block, or without a block. A line for another role that was put into the block stays.
pub fn with_block(file: &[u8], rules: Option<&str>) -> Vec<u8> {
    let lines = Vec::from_iter(file.split_inclusive(|it| *it == b'\n'));
    let find = |mark: &[u8]| lines.iter().position(|it| it.trim_ascii() == mark.trim_ascii());
    let rest = match find(BEGIN).zip(find(END)) {
        Some((begin, end)) if begin < end => {
            let is_foreign = |it: &&[u8]| !is_ours(&fields(&String::from_utf8_lossy(it)));
            let inside = Vec::from_iter(lines[begin + 1..end].iter().copied().filter(is_foreign));
            [&lines[..begin], &inside, &lines[end + 1..]].concat().concat()
        }
        _ => file.to_vec(),
    };
    rules.map_or_else(|| rest.clone(), |rules| [BEGIN, rules.as_bytes(), END, &rest].concat())
}

/// The role's own rules, up to the first other one that may apply to it.
fn leading_rules(file: &str) -> Vec<Vec<&str>> {
    let is_other_role = |name: &str| {
        !["all", ROLE].contains(&name)
            && name.chars().all(|it| it.is_ascii_alphanumeric() || "_-".contains(it))
    };
    let is_for_others = |rule: &[&str]| {
        rule.len() > 3
            && !rule[1].contains('"')
            && !rule[1].ends_with(',')
            && rule[2].split(',').all(is_other_role)
    };
    let rules = file.lines().map(fields).filter(|it| !it.is_empty() && !is_for_others(it));
    rules.take_while(|it| is_ours(it)).collect()
}

/// Whether the file treats the role as `rules` do. It may demand TLS, and admit further addresses.
fn has_rules(file: &str, rules: &str, allows_trust: bool) -> bool {
    let plain = |rule: &Vec<&str>| {
        let words = rule.iter().map(|word| match *word {
            "hostssl" if !rule.contains(&"reject") => "host",
            "trust" if allows_trust => METHOD,
            word => word,
        });
        Vec::from_iter(words).join(" ")
    };
    let found = Vec::from_iter(leading_rules(file).iter().map(plain));
    let admitting = Vec::from_iter(found.iter().take_while(|it| !it.ends_with(" reject")));
    let has = |rule: String| {
        if rule.ends_with(" reject") { found.contains(&rule) } else { admitting.contains(&&rule) }
    };
    rules.lines().map(|it| plain(&fields(it))).all(has)
}

/// The rules of a file that `add` has written, also that of release 0.6.0.
fn rules_in(file: &str) -> Option<String> {
    let (_, block) = file.split_once(String::from_utf8_lossy(BEGIN).trim_end())?;
    let rules = leading_rules(block.split_once(String::from_utf8_lossy(END).trim_end())?.0);
    let is_usable = ["local", "host"]
        .iter()
        .all(|kind| rules.iter().any(|it| it[0].starts_with(kind) && it.contains(&METHOD)));
    (is_usable && rules.iter().all(|it| !it.contains(&"trust")))
        .then(|| rules.iter().map(|it| it.join(" ") + "\n").collect())
}

/// A member's `pg_hba.conf`.
pub struct Hba {
    pub path: PathBuf,
}

impl Hba {
    pub fn of(instance: &Instance) -> Hba {
        let configured = instance.configured("hba_file").map(PathBuf::from);
        Hba { path: configured.unwrap_or_else(|_| instance.layout().config.with_file_name("pg_hba.conf")) }
    }

    fn read(&self) -> io::Result<Vec<u8>> {
        fs::read(&self.path).map_err(named(&self.path))
    }

    /// A member remembers the lines that it has first seen. If there were none, it admits the members' addresses.
    fn wanted(&self, instance: &Instance) -> io::Result<String> {
        if let Some(stored) = instance.durable.get(Durable::Rules) {
            return Ok(stored);
        }
        if let Some(found) = rules_in(&String::from_utf8_lossy(&self.read()?)) {
            return instance.durable.set(Durable::Rules, &found).map(|()| found);
        }
        let mut sources = Vec::new();
        for member in &instance.database.members {
            sources.extend((&*member.address, 0).to_socket_addrs()?.map(|it| it.ip()));
        }
        instance.durable.set(Durable::Rules, &rules(&sources)).map(|()| rules(&sources))
    }

    /// For a template of the file.
    pub fn block(&self, instance: &Instance) -> io::Result<String> {
        Ok(String::from_utf8_lossy(&with_block(b"", Some(&self.wanted(instance)?))).into_owned())
    }

    /// Without a primary, nobody can reset the role's password. An administrator may then let the members in with `trust`.
    pub fn is_intact(&self, instance: &Instance) -> io::Result<bool> {
        let (file, wanted) = (self.read()?, self.wanted(instance)?);
        let file = String::from_utf8_lossy(&file);
        let has_primary = || {
            instance.role() == Some(Role::Primary) || instance.survey(seconds(2)).iter().any(|it| it.leads())
        };
        Ok(has_rules(&file, &wanted, false) || has_rules(&file, &wanted, true) && !has_primary())
    }

    /// Gives whether the server may have loaded the file without the lines. Otherwise a reload would only apply somebody's draft.
    pub fn restore(&self, instance: &Instance) -> io::Result<bool> {
        let real = self.path.canonicalize().map_err(named(&self.path))?;
        let changed = fs::metadata(&real)?.ctime();
        write(&real, Some(&self.wanted(instance)?))?;
        instance.log(format!("restored the lines for the role {ROLE} in {}", self.path.display()));
        let loaded = instance
            .connect(&instance.name, Access::Plain, seconds(5))
            .and_then(|mut it| it.session.row("SELECT extract(epoch FROM pg_conf_load_time())::bigint"));
        Ok(!loaded.is_ok_and(|[time]| time.parse().is_ok_and(|time: i64| time < changed)))
    }
}

pub fn write(path: &Path, rules: Option<&str>) -> io::Result<()> {
    notes::write(path, &with_block(&fs::read(path).map_err(named(path))?, rules), true)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn two() -> String {
        rules(&["192.0.2.1".parse().unwrap(), "2001:db8::1".parse().unwrap()])
    }

    #[test]
    fn the_block_comes_first_and_leaves_no_trace() {
        let rules = two();
        assert!(rules.starts_with("local postgres systole scram-sha-256\nhost postgres,replication systole 192.0.2.1/32 scram-sha-256\n"));
        assert!(rules.contains(" 2001:db8::1/128 "));
        for file in [&b""[..], b"# caf\xe9\r\nlocal all all peer", b"# END systole\nhost all all all trust\n"]
        {
            let once = with_block(file, Some(&rules));
            assert!(once.starts_with(BEGIN) && once.ends_with(file));
            assert_eq!(with_block(&once, Some(&rules)), once);
            assert_eq!(with_block(&once, None), file);
            assert_eq!(rules_in(&String::from_utf8_lossy(&once)), Some(rules.clone()));
        }
    }

    #[test]
    fn a_repair_keeps_other_lines_inside_the_block() {
        let file = with_block(b"last\n", Some("host all app all md5\nlocal all systole trust\n"));
        assert_eq!(
            with_block(&file, Some(&two())),
            with_block(b"host all app all md5\nlast\n", Some(&two()))
        );
    }

    #[test]
    fn a_template_with_the_same_effect_is_left_alone() {
        let rules = two();
        for file in [
            format!(
                "# managed\nlocal all postgres peer\nhost shop app,web all md5\n{rules}host all all all md5"
            ),
            rules.replace(' ', "\t ").replace('\n', " # why\r\n"),
            rules.replace("host postgres", "hostssl postgres"),
            format!("host replication systole 192.0.2.9/32 scram-sha-256\n{rules}"),
        ] {
            assert!(has_rules(&file, &rules, false), "{file}");
        }
    }

    #[test]
    fn lines_that_are_missing_or_come_too_late_are_noticed() {
        let (rules, trusting) = (two(), two().replace(METHOD, "trust"));
        let earlier =
            ["local all all peer", "host all +admins all ldap", "host all a,systole all md5", "include x"];
        let files = earlier.map(|it| format!("{it}\n{rules}")).into_iter().chain([
            String::new(),
            format!("host all systole all reject\n{rules}"),
            rules.replace("192.0.2.1", "192.0.2.2"),
            rules.replace("host all,replication systole all reject\n", ""),
            trusting.clone(),
        ]);
        files.for_each(|file| assert!(!has_rules(&file, &rules, false), "{file}"));
        assert!(has_rules(&trusting, &rules, true));
        assert_eq!(rules_in(&String::from_utf8_lossy(&with_block(b"", Some(&trusting)))), None);
    }
}
