//! Which topmost modules of a crate use each other in a circle, as far as paths from the crate's root tell.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use crate::tidy::code_lines;

type Uses = BTreeMap<String, BTreeSet<String>>;

/// Each module of a circle with those in it that it uses.
pub fn find(sources: &[(PathBuf, String)]) -> Vec<String> {
    let uses = uses(sources);
    let in_circle: BTreeSet<&String> =
        uses.keys().filter(|name| reached(&uses, name).contains(*name)).collect();
    in_circle
        .iter()
        .map(|name| {
            let others = uses[*name].iter().filter(|other| in_circle.contains(other));
            format!("{name} uses {}", others.cloned().collect::<Vec<_>>().join(", "))
        })
        .collect()
}

/// Every module that one uses, by itself or through others.
fn reached(uses: &Uses, from: &str) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    let mut next = vec![from.to_owned()];
    while let Some(name) = next.pop() {
        let new = uses.get(&name).into_iter().flatten().filter(|used| found.insert((*used).clone()));
        next.extend(new.cloned().collect::<Vec<_>>());
    }
    found
}

fn uses(sources: &[(PathBuf, String)]) -> Uses {
    let mut uses = Uses::new();
    for (path, text) in sources {
        let place = place(path);
        let Some(module) = place.first() else { continue };
        let code: String = code_lines(text).map(|(_, line)| format!("{line} ")).collect();
        let root = "super::".repeat(place.len());
        let named = after(&code, "crate::").chain(after(&code, &root));
        uses.entry(module.clone()).or_default().extend(named.flat_map(names).filter(|name| name != module));
    }
    let known: BTreeSet<String> = uses.keys().cloned().collect();
    uses.values_mut().for_each(|names| names.retain(|name| known.contains(name)));
    uses
}

/// The path of a file's module: `src/a/b.rs` is `a`, `b`; nothing for the root.
pub fn place(path: &Path) -> Vec<String> {
    let parts = path.iter().map(|part| part.to_string_lossy().into_owned());
    let below = parts.skip_while(|part| part != "src").skip(1);
    let modules = below.map(|part| part.trim_end_matches(".rs").to_owned());
    modules.filter(|part| !["mod", "lib", "main"].contains(&part.as_str())).collect()
}

/// What follows each place where a path begins like this.
pub fn after<'c>(code: &'c str, begin: &str) -> impl Iterator<Item = &'c str> {
    code.match_indices(begin)
        .filter(|(at, _)| {
            !code[..*at].ends_with(|before: char| before.is_alphanumeric() || "_:".contains(before))
        })
        .map(|(at, found)| &code[at + found.len()..])
        .collect::<Vec<_>>()
        .into_iter()
}

/// The first names of a path: one, or those of a group.
fn names(path: &str) -> Vec<String> {
    let name = |text: &str| text.trim().chars().take_while(|c| c.is_alphanumeric() || *c == '_').collect();
    let Some(group) = path.strip_prefix('{') else { return vec![name(path)] };
    let mut depth = 0;
    let mut outermost = String::new();
    for c in group.chars() {
        depth += i32::from(c == '{') - i32::from(c == '}');
        if depth < 0 {
            break;
        }
        if depth == 0 {
            outermost.push(c);
        }
    }
    outermost.split(',').map(name).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_circle_is_found_through_files_and_groups() {
        let file = |path: &str, text: &str| (PathBuf::from(path), text.to_owned());
        let mut sources = vec![
            file("x/src/lib.rs", "mod a;"),
            file("x/src/a/mod.rs", "use crate::{Problem, b::C};"),
            file("x/src/b.rs", "use super::c; // crate::a"),
            file("x/src/c.rs", "fn f() { other::crate::a() }"),
        ];
        assert_eq!(find(&sources), Vec::<String>::new());
        sources.push(file("x/src/c/d.rs", "use super::super::a::E;"));
        assert_eq!(find(&sources), ["a uses b", "b uses c", "c uses a"]);
    }
}
