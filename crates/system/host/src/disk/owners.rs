//! The users and groups that own data. A disk stores their numbers, so each host has to have the same.

use std::io;

use serde::{Deserialize, Serialize};

use super::tools;

/// systemd gives these numbers out for `DynamicUser=`, and changes the owner of the data at each start.
const DYNAMIC: std::ops::RangeInclusive<u32> = 61184..=65519;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Owner {
    pub is_group: bool,
    pub name: String,
    pub number: u32,
}

/// The names and numbers that these keys have on this host.
fn look_up(is_group: bool, keys: &[String]) -> io::Result<Vec<Owner>> {
    if keys.is_empty() {
        return Ok(Vec::new());
    }
    let words = ["getent", "--", if is_group { "group" } else { "passwd" }];
    // it exits with 2 if it does not know one of them
    let output = tools::attempt(&Vec::from_iter(words.into_iter().chain(keys.iter().map(String::as_str))))?;
    let owner = |line: &str| {
        let [name, _, number, ..] = Vec::from_iter(line.split(':'))[..] else { return None };
        Some(Owner { is_group, name: name.to_owned(), number: number.parse().ok()? })
    };
    Ok(String::from_utf8_lossy(&output.stdout).lines().filter_map(owner).collect())
}

/// Those of these numbers that have a name on this host.
pub(super) fn named(is_group: bool, numbers: impl IntoIterator<Item = u32>) -> io::Result<Vec<Owner>> {
    let keys = numbers.into_iter().filter(|it| !DYNAMIC.contains(it)).map(|it| it.to_string());
    look_up(is_group, &Vec::from_iter(keys))
}

/// A sentence for each owner that this host lacks, or knows by another number.
pub(super) fn differences(owners: &[Owner]) -> io::Result<Vec<String>> {
    let mut all = Vec::new();
    for (is_group, kind) in [(false, "user"), (true, "group")] {
        let wanted = Vec::from_iter(owners.iter().filter(|it| it.is_group == is_group));
        let known = look_up(is_group, &Vec::from_iter(wanted.iter().map(|it| it.name.clone())))?;
        for Owner { name, number, .. } in wanted {
            let word = api::shell_word(name);
            let (add, change) = match is_group {
                true => {
                    (format!("groupadd --gid {number} {word}"), format!("groupmod --gid {number} {word}"))
                }
                false => (format!("useradd --uid {number} {word}"), format!("usermod --uid {number} {word}")),
            };
            all.extend(match known.iter().find(|it| it.name == *name).map(|it| it.number) {
                Some(own) if own == *number => None,
                Some(own) => Some(format!(
                    "the {kind} {name} has the number {own}, but the data belongs to {number}: run '{change}', and give its files on \
                     that host the new number"
                )),
                None => Some(format!("the {kind} {name}, which owns data, is missing: create it as with '{add}'")),
            });
        }
    }
    Ok(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_number_and_a_missing_name_are_differences() {
        let owner = |name: &str, number| Owner { is_group: false, name: name.to_owned(), number };
        assert_eq!(named(false, [0, 61185, 4_000_000_001]).unwrap(), [owner("root", 0)]);
        let found = differences(&[owner("root", 0), owner("root", 7), owner("nobody-has-this", 8)]).unwrap();
        assert!(
            found.len() == 2 && found[0].contains("usermod --uid 7 root") && found[1].contains("is missing")
        );
    }
}
